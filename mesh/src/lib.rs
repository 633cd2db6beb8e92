//! QUIC links between nodes.

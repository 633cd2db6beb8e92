//! Integration tests over QUIC on loopback.

#[cfg(test)]
mod conflicts;
mod levels;

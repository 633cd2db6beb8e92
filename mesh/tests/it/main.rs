//! Integration tests over QUIC on loopback.

#[cfg(test)]
mod levels;

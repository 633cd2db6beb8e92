//! Integration tests over QUIC on loopback.

#[cfg(test)]
mod conflicts;
#[cfg(test)]
mod levels;

//! The only source of randomness in push.

/// Bytes from which the cluster's keys are made.
pub(crate) fn seed() -> [u8; 32] {
    rand::random()
}

//! Identifiers such as `AS_` and 24 hexadecimal digits. They are not guessable.

use aws_lc_rs::digest;

const BYTES: usize = 12;

/// A new one.
#[must_use]
pub fn random(prefix: &str) -> String {
    format!("{prefix}_{}", hex::encode(rand::random::<[u8; BYTES]>()))
}

/// The same one for the same `parts`, so that a repeated command makes nothing twice.
#[must_use]
pub fn derived(prefix: &str, parts: &[&[u8]]) -> String {
    let mut hash = digest::Context::new(&digest::SHA256);
    for part in [prefix.as_bytes()].iter().chain(parts) {
        hash.update(&(part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    format!("{prefix}_{}", hex::encode(hash.finish().as_ref().get(..BYTES).unwrap_or_default()))
}

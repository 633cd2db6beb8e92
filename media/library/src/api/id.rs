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

/// The ids of the assets that one key of a client creates, each after the last was deleted. Who
/// knows one of them cannot tell the next.
#[derive(Clone, Debug)]
pub struct AssetIds {
    first: String,
    /// What the others are derived from; `None`: the first is random.
    seed: Option<String>,
}

impl AssetIds {
    /// Most assets of one key.
    pub const MAX: u32 = 1_000;

    /// For a request without a key.
    #[must_use]
    pub fn random() -> Self {
        Self { first: random("AS"), seed: None }
    }

    /// The same ones for the same `parts`.
    #[must_use]
    pub fn derived(parts: &[&[u8]]) -> Self {
        Self { first: derived("AS", parts), seed: Some(derived("later assets", parts)) }
    }

    /// The only one, if no asset can have had it.
    #[must_use]
    pub(crate) fn fresh(&self) -> Option<&str> {
        self.seed.is_none().then_some(self.first.as_str())
    }

    /// All of them, in the order of their use.
    pub(crate) fn in_order(self) -> impl Iterator<Item = String> {
        let later = self.seed.into_iter().flat_map(|seed| {
            (1..Self::MAX).map(move |turn| derived("AS", &[seed.as_bytes(), &turn.to_be_bytes()]))
        });
        std::iter::once(self.first).chain(later)
    }
}

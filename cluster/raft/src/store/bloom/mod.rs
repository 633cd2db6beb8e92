//! Bloom filter over the keys on disk. Most lookups of absent keys are for the idempotency keys of
//! new messages.
//!
//! It has no false negatives, and grows by layers: when one is full, new keys go into a larger
//! one. Keys are added as they are written; existing keys are loaded in the background, and
//! until then it rules out nothing.

#[cfg(test)]
mod tests;

use std::sync::{
    OnceLock,
    atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering},
};

use super::cache::Key;

/// The words of each layer, all powers of two. The first has 512 KiB, which is all that a small
/// node needs. Together they have 240 MiB, for 250 million keys; a message has two. The last layer
/// takes all further ones, and rules out less and less.
const LAYER_WORDS: [usize; LAYERS_MAX] = [1 << 16, 1 << 21, 1 << 22, 1 << 23, 1 << 24];
const LAYERS_MAX: usize = 5;
/// A layer is full at a key for each byte. It then costs a search for 3 % of the absent keys.
const KEYS_PER_WORD: usize = 8;
/// Words of one line of the processor's cache: all bits of a key in a layer are in one.
const LINE_WORDS: usize = 8;

/// The filter of one generation of rows.
pub(super) struct BloomFilter {
    layers: [OnceLock<Layer>; LAYERS_MAX],
    layer_words: [usize; LAYERS_MAX],
    is_complete: AtomicBool,
}

impl BloomFilter {
    /// A filter of nothing; complete when there are no rows yet.
    pub(super) fn new(is_complete: bool) -> Self {
        Self {
            layers: Default::default(),
            layer_words: LAYER_WORDS,
            is_complete: AtomicBool::new(is_complete),
        }
    }

    /// From now on everything there is was shown to it.
    pub(super) fn complete(&self) {
        self.is_complete.store(true, Ordering::Release);
    }

    pub(super) fn is_complete(&self) -> bool {
        self.is_complete.load(Ordering::Acquire)
    }

    /// Notes a key that is, or is about to be, on disk.
    pub(super) fn add(&self, key: Key<'_>) {
        for (number, (layer, words)) in self.layers.iter().zip(self.layer_words).enumerate() {
            // Zeroing a new layer holds up the caller, once for each layer.
            let layer = layer.get_or_init(|| Layer::new(words));
            // Even a false positive will do, because no bit is ever cleared.
            if layer.contains(key) {
                return;
            }
            if layer.has_room() || number == LAYERS_MAX - 1 {
                layer.add(key);
                return;
            }
        }
    }

    /// Whether a key is certainly not on disk.
    pub(super) fn is_absent(&self, key: Key<'_>) -> bool {
        self.is_complete()
            && !self.layers.iter().map_while(OnceLock::get).any(|layer| layer.contains(key))
    }
}

/// A Bloom filter of a fixed size.
struct Layer {
    words: Vec<AtomicU64>,
    keys: AtomicUsize,
}

impl Layer {
    fn new(length: usize) -> Self {
        let mut words = Vec::new();
        words.resize_with(length, AtomicU64::default);
        Self { words, keys: AtomicUsize::new(0) }
    }

    fn has_room(&self) -> bool {
        self.keys.load(Ordering::Relaxed) < self.words.len() * KEYS_PER_WORD
    }

    fn add(&self, key: Key<'_>) {
        self.keys.fetch_add(1, Ordering::Relaxed);
        for (word, bit) in self.places(key) {
            word.fetch_or(bit, Ordering::AcqRel);
        }
    }

    fn contains(&self, key: Key<'_>) -> bool {
        self.places(key).all(|(word, bit)| word.load(Ordering::Acquire) & bit != 0)
    }

    /// Three bits of one line, by parts of the hash that do not overlap.
    fn places(&self, key: Key<'_>) -> impl Iterator<Item = (&AtomicU64, u64)> {
        let hash = usize::try_from(key.hash).unwrap_or(0);
        let line = hash & (self.words.len() / LINE_WORDS - 1);
        [hash >> 24, hash >> 36, hash >> 48].into_iter().filter_map(move |bit| {
            let word = self.words.get(line * LINE_WORDS + (bit / 64) % LINE_WORDS)?;
            Some((word, 1 << (bit % 64)))
        })
    }
}

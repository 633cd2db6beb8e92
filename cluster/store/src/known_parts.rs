//! A cache of the rows of parts, for reads.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use state_cluster::objects::{Part, PartName};

/// Parts whose size and checksum are remembered. Beyond that, their rows are read again.
const KNOWN_PARTS_MAX: usize = 4_096;

/// The sizes and checksums of parts that were read lately. They never change, so a segment of a
/// video needs no row.
#[derive(Default)]
pub(crate) struct KnownParts(Mutex<BTreeMap<PartName, Part>>);

impl KnownParts {
    pub(crate) fn get(&self, name: &PartName) -> Option<Part> {
        self.0.lock().get(name).copied()
    }

    pub(crate) fn insert(&self, name: &PartName, part: Part) {
        let mut parts = self.0.lock();
        if parts.len() >= KNOWN_PARTS_MAX {
            parts.clear();
        }
        parts.insert(name.clone(), part);
    }
}

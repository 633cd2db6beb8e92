//! The checks of whole copies that are under way on this node, and their verdicts.

use std::{collections::BTreeMap, io, sync::Arc};

use parking_lot::Mutex;
use platform_files::checked::BlockSums;
use state_cluster::objects::PartName;
use tokio::sync::{Semaphore, watch};

/// Large copies that are read at once for those checks.
const CONCURRENT_CHECKS_MAX: usize = 4;

/// The checks that reads have asked for. All readers of a copy share one.
pub(crate) struct Checks {
    pub(crate) by_part: Mutex<BTreeMap<PartName, watch::Receiver<Option<Verdict>>>>,
    pub(crate) turns: Semaphore,
}

/// What a whole copy turned out to be.
#[derive(Clone)]
pub(crate) enum Verdict {
    Sound(BlockSums),
    Missing,
    Damaged {
        inode: u64,
        cause: &'static str,
    },
    /// It cannot be judged, as when the process has too many open files.
    Unknown(Arc<io::Error>),
}

impl Default for Checks {
    fn default() -> Self {
        Self { by_part: Mutex::default(), turns: Semaphore::new(CONCURRENT_CHECKS_MAX) }
    }
}

impl Checks {
    pub(crate) fn forget(&self, name: &PartName) {
        self.by_part.lock().remove(name);
    }
}

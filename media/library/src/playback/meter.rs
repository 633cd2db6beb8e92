//! Counts what is sent, for the metrics and the statistics of assets.

use state_library::library::Plays;

use crate::{AssetRecord, Library, api::Permit};

/// Counts what one request is sent.
#[derive(Clone)]
pub(crate) enum Meter {
    /// A download by the REST API is no play, and neither is the owner's preview.
    BackEnd,
    Viewer {
        library: Box<Library>,
        owner: String,
        asset: String,
    },
}

impl Meter {
    pub(crate) fn of_viewer(library: &Library, record: &AssetRecord, _: Permit) -> Self {
        let (owner, asset) = (record.scope.library.clone(), record.asset.id.clone());
        Self::Viewer { library: Box::new(library.clone()), owner, asset }
    }

    /// Playback begins.
    pub(crate) fn count_play(&self) {
        self.add(Plays { count: 1, ..Plays::default() });
    }

    /// `bytes` of a segment or file are sent, which has `whole_bytes` and lasts `whole_ms`.
    pub(crate) fn count_sent(&self, bytes: usize, (whole_bytes, whole_ms): (u64, u64)) {
        let bytes = bytes as u64;
        metrics::counter!("stoa_library_sent_bytes_total").increment(bytes);
        let share_ms = bytes.saturating_mul(whole_ms).saturating_add(whole_bytes / 2);
        self.add(Plays { count: 0, duration_ms: share_ms / whole_bytes.max(1), bytes });
    }

    fn add(&self, plays: Plays) {
        if let Self::Viewer { library, owner, asset } = self {
            library.count_plays(owner, asset, plays);
        }
    }
}

//! How far a source has been played, across the attempts to read it.

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use super::PullError;

/// Lets each attempt to read a playlist or a file go on where the one before has stopped. Clones
/// share it.
#[derive(Clone, Debug, Default)]
pub struct PullProgress(Arc<Mutex<Progress>>);

#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The number of the segment that is played next, in the variant and in its separate audio.
    pub(super) next_segments: [Option<u64>; 2],
    /// The frames of a file that have been played.
    pub(super) frames_played: u64,
    /// A finished source is not played again.
    pub(super) has_ended: bool,
    pub(super) has_unread: bool,
}

impl PullProgress {
    /// For a source that has been played to its end before.
    pub(super) fn after_end() -> Self {
        Self(Arc::new(Mutex::new(Progress { has_ended: true, ..Progress::default() })))
    }

    /// What another node knows from the saved text of [`Self::describe`].
    pub(super) fn after_fault(fault: &str) -> Self {
        let has_ended = fault.starts_with(&PullError::Ended.to_string());
        if has_ended { Self::after_end() } else { Self::default() }
    }

    /// The fault of a pull whose last attempt has failed. It goes on saying that the source has
    /// ended, because nothing else of the progress outlasts a restart.
    pub(super) fn describe(&self, error: &PullError) -> String {
        if self.lock().has_ended && !matches!(error, PullError::Ended) {
            format!("{}; the last attempt since then: {error}", PullError::Ended)
        } else {
            error.to_string()
        }
    }

    /// Whether the source is known to have more than was played: the rest of a file or of a
    /// finished playlist, or a segment that could not be fetched. A live source that has just gone
    /// has not.
    #[must_use]
    pub fn has_unread(&self) -> bool {
        self.lock().has_unread
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Progress> {
        self.0.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::{PullError, PullProgress};

    #[test]
    fn the_end_of_a_source_outlasts_a_later_failure_and_a_restart() {
        for (progress, has_ended) in
            [(PullProgress::after_end(), true), (PullProgress::default(), false)]
        {
            let fault = progress.describe(&PullError::Stalled);
            assert!(fault.ends_with(&PullError::Stalled.to_string()), "{fault}");
            assert_eq!(PullProgress::after_fault(&fault).lock().has_ended, has_ended);
        }
    }
}

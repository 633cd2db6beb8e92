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
    frames_played: u64,
    /// The number of the latest key frame of video among them.
    key_frame: Option<u64>,
    /// The frames that had been played when the latest attempt began.
    played_before: u64,
    /// A finished source is not played again.
    pub(super) has_ended: bool,
    pub(super) has_unread: bool,
}

impl Progress {
    /// The number of the frame with which a new attempt begins a file. That is the latest key
    /// frame, without which the following pictures are lost. After an attempt that got no further,
    /// nothing is repeated, so a damaged file does not play in a loop.
    pub(super) fn resume(&mut self) -> u64 {
        let has_advanced = self.frames_played > self.played_before;
        self.played_before = self.frames_played;
        self.key_frame.filter(|_| has_advanced).unwrap_or(self.frames_played)
    }

    /// Notes that the frame of a file with this number has been played.
    pub(super) fn note_played(&mut self, number: u64, is_key_frame: bool) {
        self.frames_played = self.frames_played.max(number + 1);
        if is_key_frame {
            self.key_frame = Some(number);
        }
    }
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
    use super::{Progress, PullError, PullProgress};

    #[test]
    fn a_file_resumes_at_its_latest_key_frame_unless_that_has_not_helped() {
        let mut progress = Progress::default();
        let mut play_until = |end: u64| {
            let first = progress.resume();
            (first..end).for_each(|number| progress.note_played(number, number.is_multiple_of(10)));
            first
        };
        assert_eq!([25, 27, 27, 27, 35, 40].map(&mut play_until), [0, 20, 20, 27, 27, 30]);
    }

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

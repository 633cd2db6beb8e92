//! Frames that an output has left out, and why.

/// Why an output leaves frames out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DropCause {
    /// Video cannot be decoded from where the output had to begin anew.
    #[error("video that went on after a pause or a change had to wait for a key frame")]
    NoKeyframe,
    /// Tracks can only be added or replaced at a key frame.
    #[error("a track began or changed its format, and the audio had to wait for a key frame")]
    AudioChange,
    /// The output had gone on without their track.
    #[error("one track came seconds later than the other")]
    Late,
    /// The GOP cache no longer had them.
    #[error("it fell behind the stream, and skipped to a key frame")]
    Behind,
    /// The configuration or the disk is to blame, and a fault of its own says how.
    #[error("nothing could be written")]
    Unwritable,
}

/// A count of frames that were left out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Dropped {
    /// Frames of audio and of video.
    pub frames: u64,
    /// Why the latest were; `None`: none was.
    pub cause: Option<DropCause>,
}

impl Dropped {
    /// Counts frames, of which there may be none.
    pub fn add(&mut self, frames: usize, cause: DropCause) {
        self.merge(Self { frames: frames as u64, cause: Some(cause) });
    }

    /// Adds a later count.
    pub fn merge(&mut self, later: Self) {
        if later.frames > 0 {
            *self = Self { frames: self.frames.saturating_add(later.frames), ..later };
        }
    }
}

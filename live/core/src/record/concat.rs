//! MP4 concatenation, and repair of truncated files.

use super::{Finalization, name};
use crate::{
    media::Time,
    mp4::{
        AUDIO_TRACK, Index, VIDEO_TRACK,
        read::{FileHeader, Moof},
    },
};

/// Why files cannot be one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConcatError {
    /// Their audio or video configurations differ; joining them would need transcoding.
    #[error(
        "the recordings are coded differently: joining requires the same codecs, resolutions and sample rates"
    )]
    Differs,
}

/// Puts the fragments of several files behind each other. The head of the first is the head of all.
/// Given one truncated file, whose fragments stay as they are, it tells how to finish that.
#[derive(Debug)]
pub struct Mp4Concat {
    first: FileHeader,
    /// What is added to the times of the file that is read.
    later: Time,
    /// When the leading track of the result ends, and its latest.
    leading_ends: Time,
    ends: Time,
    sequence: u32,
    bytes: u64,
    index: Index,
}

impl Mp4Concat {
    /// Begins with the head of the first file, whose bytes are written as they are.
    #[must_use]
    pub const fn new(first: FileHeader) -> Self {
        Self {
            bytes: first.len,
            index: Index::new(first.has_video),
            later: Time(0),
            leading_ends: Time(0),
            ends: Time(0),
            sequence: 0,
            first,
        }
    }

    /// The next file begins.
    ///
    /// # Errors
    /// It is coded differently.
    pub fn next(&mut self, head: &FileHeader) -> Result<(), ConcatError> {
        let same = head.coding == self.first.coding && head.audio_hz == self.first.audio_hz;
        if !same || head.has_video != self.first.has_video {
            return Err(ConcatError::Differs);
        }
        // A file ends where its successor begins, at a video frame. The audio extends past that
        // point.
        self.later = self.leading_ends;
        Ok(())
    }

    /// The next fragment of `len` bytes: what to write instead of its `moof`. Its media follow as
    /// they are.
    pub fn fragment(&mut self, moof: Moof, len: u64) -> Vec<u8> {
        let leading = if self.first.has_video { VIDEO_TRACK } else { AUDIO_TRACK };
        let placed = |end: Time| Time(end.0.saturating_add(self.later.0));
        let leads = moof.ends(&self.first, leading).map(placed).unwrap_or_default();
        let audio = moof.ends(&self.first, AUDIO_TRACK).map(placed).unwrap_or_default();
        self.leading_ends = self.leading_ends.max(leads);
        self.ends = self.ends.max(leads).max(audio);
        if let Some(begins) = moof.start(&self.first) {
            let later = self.later.as_ticks(self.first.hz(leading));
            self.index.push(begins.saturating_add(later), self.bytes);
        }
        self.index.gaps.push(self.bytes, moof.gap_ms());
        self.bytes = self.bytes.saturating_add(len);
        self.sequence = self.sequence.wrapping_add(1);
        moof.moved(self.sequence, self.later, &self.first)
    }

    /// How the result is finished.
    #[must_use]
    pub fn end(&self, name: String) -> Finalization {
        Finalization {
            name,
            index: self.index.bytes(),
            lasts_at: self.first.lasts_at,
            lasts_ms: u32::try_from(self.ends.as_ms()).unwrap_or(u32::MAX),
            began_s: self.first.made_s,
        }
    }

    /// How to finish the file called `growing`, behind its last whole fragment. `None`: that is no
    /// growing file.
    #[must_use]
    pub fn end_truncated(&self, growing: &str) -> Option<Finalization> {
        let made_ms = self.first.made_s.saturating_mul(1_000);
        let end_ms = made_ms.saturating_add(self.ends.as_ms());
        let end_ms = end_ms.saturating_add(self.index.gaps.total_ms());
        Some(self.end(name::finished(growing, end_ms)?))
    }
}

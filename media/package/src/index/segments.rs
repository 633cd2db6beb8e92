//! The samples of a stream's segments, one segment at a time and on the stream's own clock.

use platform_formats::mp4::boxes;

use super::{Track, fragment, movie::Movie};
use crate::PackageError;

/// Samples of one segment: ten minutes at 120 frames a second with audio.
const SAMPLES_MAX: usize = 1 << 17;

/// Finds the samples of the segments that share an initialization segment.
#[derive(Debug)]
pub(crate) struct SegmentIndexer {
    movie: Movie,
}

impl SegmentIndexer {
    pub(crate) fn new(init: &[u8]) -> Result<Self, PackageError> {
        let moov = boxes(init).find(|found| found.is(b"moov"));
        let moov = moov.ok_or(PackageError::Damaged("moov box"))?;
        Ok(Self { movie: Movie::read(moov.body, SAMPLES_MAX)? })
    }

    /// Replaces the samples of all tracks by those of a segment. Their offsets count from its
    /// start, and are unchecked.
    pub(crate) fn read(&mut self, segment: &[u8]) -> Result<(), PackageError> {
        self.movie.tracks.iter_mut().for_each(|stored| stored.track.samples.clear());
        self.movie.samples_left = SAMPLES_MAX;

        let mut has_fragment = false;
        for moof in boxes(segment).filter(|found| found.is(b"moof")) {
            fragment::read(&mut self.movie, moof.body, moof.start as u64)?;
            has_fragment = true;
        }
        if has_fragment { Ok(()) } else { Err(PackageError::Damaged("segment")) }
    }

    /// Why [`Self::tracks`] lacks the stream's video or its audio.
    pub(crate) fn left_out(&self) -> Option<String> {
        self.movie.left_out()
    }

    /// Each track, with the ticks that its edit list adds to the times of its samples. Unlike
    /// those of a file, it may have no samples, and may begin with any frame.
    pub(crate) fn tracks(&self) -> impl Iterator<Item = (&Track, i64)> {
        self.movie.tracks.iter().map(|stored| (&stored.track, stored.edit.at - stored.edit.from))
    }
}

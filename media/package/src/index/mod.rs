//! The tracks and samples of an MP4 or MOV file, progressive or fragmented.

mod entry;
mod fragment;
mod movie;
mod segments;
mod table;
mod timeline;
mod track;

use std::ops::Range;

use bytes::Bytes;
use platform_formats::mp4::BoxHeader;

use self::movie::Movie;
pub use self::track::{Media, Track};
pub(crate) use self::{segments::SegmentIndexer, track::Sample};
use crate::{PackageError, RangeReader};

/// The largest `moov` or `moof`: about a day of video with audio.
const INDEX_BYTES_MAX: u64 = 96 << 20;
/// Boxes at the top of a file: a day with ten fragments a second.
const BOXES_MAX: u32 = 1 << 21;
/// What is read at a box of unknown size: it holds most `moof`s with the header behind them.
const WINDOW_BYTES: u64 = 16 << 10;
/// Behind a fragment below `SMALL_BOX_BYTES`, reading through the media is cheaper than a request
/// for each `moof`.
const SCAN_BYTES: u64 = 2 << 20;
const SMALL_BOX_BYTES: u64 = 128 << 10;

/// Finds the tracks of a file.
#[derive(Debug)]
pub struct Indexer {
    file_bytes: u64,
    /// Begins at a box; empty: the index is complete.
    wanted: Range<u64>,
    boxes: u32,
    samples_max: usize,
    movie: Option<Movie>,
}

impl Indexer {
    /// For a file of this size.
    #[must_use]
    pub fn new(file_bytes: u64) -> Self {
        let wanted = 0..file_bytes.min(WINDOW_BYTES);
        Self { file_bytes, wanted, boxes: 0, samples_max: movie::SAMPLES_MAX, movie: None }
    }

    /// The same with another limit for the samples of all tracks.
    pub(crate) fn with_samples_max(self, samples_max: usize) -> Self {
        Self { samples_max, ..self }
    }

    /// Why [`Self::finish`] will lack the file's video or its audio.
    pub(crate) fn left_out(&self) -> Option<String> {
        self.movie.as_ref()?.left_out()
    }

    /// The first video track and the audio tracks, on one timeline that begins at 0. Tracks in
    /// other codecs are left out.
    ///
    /// # Errors
    /// There is no track to play, or its times are invalid.
    pub fn finish(self) -> Result<Vec<Track>, PackageError> {
        let movie = self.movie.ok_or(PackageError::Damaged("moov box"))?;
        timeline::arrange(movie, self.file_bytes)
    }

    /// Reads the boxes in `window`; returns where to go on, and how much to read there.
    fn scan(&mut self, mut window: &[u8]) -> Result<(u64, u64), PackageError> {
        let (mut at, done) = (self.wanted.start, (self.file_bytes, 0));
        loop {
            let left = self.file_bytes - at;
            let Some(header) = BoxHeader::read(window) else { return Ok(done) };
            let Some(size) = header.checked_size(left).filter(|size| *size <= left) else {
                return Ok(done);
            };
            let end = usize::try_from(size).unwrap_or(usize::MAX);
            if matches!(&header.name, b"moov" | b"moof") {
                if size > INDEX_BYTES_MAX {
                    return Err(PackageError::TooLarge("the size of its index"));
                }
                let Some(body) = window.get(usize::from(header.bytes)..end) else {
                    return Ok((at, size + WINDOW_BYTES));
                };
                match (&mut self.movie, &header.name) {
                    (None, b"moov") => self.movie = Some(Movie::read(body, self.samples_max)?),
                    (Some(movie), b"moof") => fragment::read(movie, body, at)?,
                    _ => {}
                }
            }
            self.boxes += 1;
            if self.boxes > BOXES_MAX {
                return Err(PackageError::TooLarge("the number of boxes"));
            }
            if self.movie.as_ref().is_some_and(|movie| !movie.is_fragmented) {
                return Ok(done);
            }
            at += size;
            window = window.get(end..).unwrap_or_default();
            if window.len() < usize::from(BoxHeader::BYTES_MAX) {
                let is_small = size < SMALL_BOX_BYTES;
                return Ok((at, if is_small { SCAN_BYTES } else { WINDOW_BYTES }));
            }
        }
    }
}

impl RangeReader for Indexer {
    fn wanted(&self) -> Option<Range<u64>> {
        Some(self.wanted.clone()).filter(|range| !range.is_empty())
    }

    fn feed(&mut self, bytes: &Bytes) -> Result<(), PackageError> {
        if bytes.len() as u64 != self.wanted.end - self.wanted.start {
            return Err(PackageError::Damaged("length"));
        }
        let (at, count) = self.scan(bytes)?;
        self.wanted = at..self.file_bytes.min(at.saturating_add(count));
        Ok(())
    }
}

//! The `mdat` boxes: what is no audio or video in them becomes zeros.
//!
//! Drones and action cameras write their route as a track of subtitles or metadata. Dash cameras
//! write it between the samples, where no track names it.

use std::ops::Range;

use super::{
    boxes::IsoBox,
    samples::{self, Chunks},
};
use crate::{Error, edits::Edits, source::Source};

/// Chunks of all tracks that are held in memory before a further track is read.
pub(super) const CHUNKS_MAX: usize = 1 << 19;

/// A file's `mdat` boxes, in order.
pub(super) struct MediaData(pub(super) Vec<IsoBox>);

impl MediaData {
    /// The part of `range` that is in the box where it starts, if any.
    pub(super) fn clamp(&self, range: Range<u64>) -> Range<u64> {
        let holder = self.0.get(self.0.partition_point(|data| data.body.end <= range.start));
        let holder = holder.filter(|data| data.body.contains(&range.start));
        holder.map_or(0..0, |data| range.start..data.body.end.min(range.end))
    }

    /// Zeroes ranges, which may overlap.
    pub(super) fn zero(
        &self,
        source: &mut Source<'_>,
        edits: &mut Edits,
        mut ranges: Vec<Range<u64>>,
    ) -> Result<(), Error> {
        ranges.sort_by_key(|range| range.start);
        let mut done = 0;
        for range in ranges {
            let range = self.clamp(range.start.max(done)..range.end);
            done = done.max(range.end);
            edits.zero(source, range)?;
        }
        Ok(())
    }

    /// All that lies outside the chunks of the `kept` tracks, each with whether it is audio. `None`
    /// if their tables leave a doubt. The `removed` ranges are known to be none of theirs.
    pub(super) fn unused(
        &self,
        source: &mut Source<'_>,
        kept: &[(&IsoBox, bool)],
        removed: &[Range<u64>],
    ) -> Result<Option<Vec<Range<u64>>>, Error> {
        // Where each chunk starts, and where the bytes that must stay end, if that is known.
        let mut chunks: Vec<_> = removed.iter().map(|one| (one.start, Some(one.start))).collect();
        for (trak, is_audio) in kept {
            let Chunks { ranges, has_common_size, .. } = match samples::chunks(source, trak) {
                Ok(track) if track.is_complete && chunks.len() <= CHUNKS_MAX => track,
                Ok(_) | Err(Error::Damaged(_)) => return Ok(None),
                Err(error @ Error::Io(_)) => return Err(error),
            };
            let is_exact = !(*is_audio && has_common_size);
            chunks.extend(ranges.iter().map(|range| (range.start, is_exact.then_some(range.end))));
        }

        // A chunk of unknown length reaches to the next, so it is the last of those at its offset.
        chunks.sort_by_key(|(start, end)| (*start, end.is_none()));
        let mut used: Vec<Range<u64>> = Vec::new();
        let mut chunks = chunks.into_iter().peekable();
        while let Some((start, end)) = chunks.next() {
            let next = chunks.peek().map_or(u64::MAX, |(next, _)| *next);
            used.push(start..end.unwrap_or(next));
        }
        Ok(Some(self.outside(used)))
    }

    /// The parts of the boxes that are in none of the `used` ranges, which are sorted by start.
    fn outside(&self, used: Vec<Range<u64>>) -> Vec<Range<u64>> {
        let mut used = used.into_iter().peekable();
        let mut gaps = Vec::new();
        let mut at = 0;
        for data in &self.0 {
            at = at.max(data.body.start);
            while let Some(range) = used.next_if(|range| range.start < data.body.end) {
                gaps.push(at..range.start);
                at = at.max(range.end);
            }
            gaps.push(at..data.body.end);
        }
        gaps.retain(|gap| !gap.is_empty());
        gaps
    }
}

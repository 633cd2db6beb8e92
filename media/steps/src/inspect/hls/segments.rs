//! Rules over the packets on both sides of a boundary between segments.

use std::ops::Range;

use super::media::Listed;
use crate::inspect::{catalogue::Kind, episodes::Episodes};

/// A shorter segment, in seconds, may lack a stream by chance.
const COUNTED_S_MIN: f64 = 1.0;

/// A packet of any video or audio stream.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SegmentPacket {
    /// Where it is in the file.
    pub(crate) offset: u64,
    pub(crate) stream: u32,
    /// The decoding and the presentation time, if it is of the leading track.
    pub(crate) times: Option<[f64; 2]>,
}

#[derive(Debug)]
struct Segment {
    listed: Listed,
    bytes: Range<u64>,
    /// A bit for each stream that has a packet in it.
    streams: u64,
    /// The least and the greatest decoding time, and the same of presentation times.
    times: Option<[Range<f64>; 2]>,
}

#[derive(Debug, Default)]
pub(crate) struct SegmentRules(Vec<Segment>);

impl SegmentRules {
    pub(super) fn new(listed: Vec<Listed>, bytes: &[Range<u64>]) -> Self {
        let segment = |(listed, bytes)| Segment { listed, bytes, streams: 0, times: None };
        Self(listed.into_iter().zip(bytes.iter().cloned()).map(segment).collect())
    }

    pub(crate) fn add(&mut self, SegmentPacket { offset, stream, times }: SegmentPacket) {
        let index = self.0.partition_point(|segment| segment.bytes.end <= offset);
        let Some(segment) = self.0.get_mut(index).filter(|it| it.bytes.contains(&offset)) else {
            return;
        };
        segment.streams |= 1_u64.checked_shl(stream).unwrap_or(0);
        let Some(times) = times else { return };
        let spans = segment.times.get_or_insert_with(|| times.map(|time| time..time));
        for (span, time) in spans.iter_mut().zip(times) {
            *span = span.start.min(time)..span.end.max(time);
        }
    }

    /// After the last packet.
    pub(crate) fn finish(&self, episodes: &mut Episodes) {
        let is_counted = |it: &&Segment| it.streams != 0 && it.listed.duration >= COUNTED_S_MIN;
        let counted = || self.0.iter().filter(is_counted);
        for (before, after) in counted().zip(counted().skip(1)) {
            let (was, is) = (before.streams.count_ones(), after.streams.count_ones());
            if was != is {
                let (kind, at) = (Kind::HLSMediaSegmentsStreamNumChange, after.listed.start);
                episodes.mark(kind, at..at, format!("from {was} to {is}"));
            }
        }
        for (before, after) in self.0.iter().zip(self.0.iter().skip(1)) {
            if !after.listed.is_discontinuous {
                judge_times(before, after, episodes);
            }
        }
    }
}

/// Times jump if they follow neither from the last packet nor from the playlist. The first alone
/// would blame a long frame, and the second an inexact `EXTINF`.
fn judge_times(before: &Segment, after: &Segment, episodes: &mut Episodes) {
    let kinds =
        [Kind::HLSMediaSegmentsDTSJitterDeviation, Kind::HLSMediaSegmentsPTSJitterDeviation];
    let Some((earlier, later)) = before.times.as_ref().zip(after.times.as_ref()) else { return };
    let at = after.listed.start;
    for (kind, (was, is)) in kinds.into_iter().zip(earlier.iter().zip(later)) {
        let jump = is.start - was.start - (at - before.listed.start);
        if jump.abs().min((is.start - was.end).abs()) > episodes.settings.threshold(kind) {
            episodes.mark(kind, at..at, format!("by {jump:.2} s"));
        }
    }
}

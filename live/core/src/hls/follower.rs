//! Keeps the segments of a rendition in step with those of its source.
//!
//! Players change between variants without a gap when the same moment has the same time stamp,
//! media sequence number, discontinuity sequence number and date in all (RFC 8216 6.2.4).

use proto::media::MediaKind;

use super::{Segmenter, segment::Segment};
use crate::media::{Time, Unit};

/// Segments that begin this close are the same one: audio may come before the first key frame.
const APART_US_MAX: u64 = 100_000;

/// Feeds the segmenter of a rendition that has the source's time stamps and key frames.
#[derive(Debug, Default)]
pub struct Follower {
    video: Option<Unit>,
    audio: Option<Unit>,
    has_begun: bool,
}

impl Follower {
    /// Passes a unit to `own`, as [`Segmenter::push`] does. The rendition begins with the first key
    /// frame at which a segment of `source` does, and begins again there if it gets out of step.
    pub fn push(
        &mut self,
        own: &mut Segmenter,
        source: &Segmenter,
        unit: Unit,
        wall_ms: u64,
    ) -> bool {
        let before = own.edge();
        match &unit {
            Unit::Video(_) => self.video = Some(unit.clone()),
            Unit::Audio(_) => self.audio = Some(unit.clone()),
            Unit::Frame(frame) if frame.keyframe && frame.kind == MediaKind::Video => {
                let is_in_step = self.has_begun && own.is_in_step_with(source);
                if !is_in_step && let Some(next) = source.follower(own, frame.dts, wall_ms) {
                    (*own, self.has_begun) = (next, true);
                    for config in self.video.iter().chain(&self.audio) {
                        own.push(config.clone(), wall_ms);
                    }
                }
            }
            Unit::Frame(_) | Unit::Data(_) => {}
        }
        if self.has_begun {
            own.push(unit, wall_ms);
        }
        own.edge() != before
    }
}

impl Segmenter {
    /// The segment that begins at a time, with its discontinuity sequence number.
    fn segment_at(&self, at: Time) -> Option<(&Segment, u64)> {
        let mut sequence = self.discontinuity_sequence;
        let found = self.listed().chain(&self.open).find(|segment| {
            sequence += u64::from(segment.discontinuity);
            segment.begins.0.abs_diff(at.0) <= APART_US_MAX
        });
        Some((found?, sequence))
    }

    fn is_in_step_with(&self, source: &Self) -> bool {
        let Some(open) = &self.open else { return true };
        let numbers = |of: &Self| of.segment_at(open.begins).map(|(it, at)| (it.number, at));
        numbers(self) == numbers(source)
    }

    /// What replaces `before`, with a first segment that is like the one here at `at`.
    fn follower(&self, before: &Self, at: Time, wall_ms: u64) -> Option<Self> {
        let (segment, sequence) = self.segment_at(at)?;
        let mut next = Self::new(before.settings, wall_ms);
        // Files keep their bytes, also when two beginnings fall into one millisecond.
        next.session = format!("{}{wall_ms:x}.{:x}", before.secret, segment.number);
        next.secret.clone_from(&before.secret);
        (next.next_number, next.discontinuity_sequence) = (segment.number, sequence);
        (next.target_s, next.has_parts) = (self.target_s, self.has_parts);
        next.first_wall_ms = Some(segment.wall_ms);
        Some(next)
    }
}

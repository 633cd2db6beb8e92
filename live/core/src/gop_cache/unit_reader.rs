//! Unit-by-unit GOP cache reader, for consumers that cannot wait for a full chunk.

use std::collections::VecDeque;

use proto::time::Instant;
use serde::{Deserialize, Serialize};

use super::GopCache;
use crate::media::{Frame, Time, Unit};

/// Most Opus that is kept beside a stream: a second, for one reader that takes each frame as it
/// comes.
const OPUS_FRAMES_MAX: usize = 50;

/// The position of a reader that takes each unit as it arrives.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UnitReader {
    /// The chunk, counted as a [`super::ViewerCursor`] does, and how many of its units are known;
    /// `None`: nothing is.
    next: Option<(u64, usize)>,
    opus: u64,
}

/// Units added since the last read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewUnits {
    /// Units as they were published. A new or lagging reader gets the newest key frame and what
    /// came since, behind its configurations.
    pub units: Vec<Unit>,
    /// The same audio once more as Opus, if the publisher sends it.
    pub opus: Vec<Frame>,
}

impl NewUnits {
    /// Whether there is nothing.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.units.is_empty() && self.opus.is_empty()
    }
}

/// Opus beside the stream's own audio.
#[derive(Debug, Default)]
pub(super) struct Opus {
    frames: VecDeque<Frame>,
    /// How many there were before those kept.
    first: u64,
}

impl Opus {
    fn push(&mut self, frame: Frame) {
        self.frames.push_back(frame);
        if self.frames.len() > OPUS_FRAMES_MAX {
            self.frames.pop_front();
            self.first += 1;
        }
    }

    fn after(&self, known: u64) -> impl Iterator<Item = &Frame> {
        let known = usize::try_from(known.saturating_sub(self.first)).unwrap_or(usize::MAX);
        self.frames.iter().skip(known)
    }
}

impl GopCache {
    /// Adds a frame of the Opus rendition of the audio. Only unit readers get it.
    pub fn push_opus(&mut self, mut frame: Frame) {
        // Before the stream's first frame there is no timeline to put it on.
        let Some(dts) = self.ingest.timeline().read(frame.kind, frame.dts) else { return };
        (frame.pts, frame.dts) = (Time(dts.0.saturating_add(frame.pts.since(frame.dts))), dts);
        self.opus.push(frame);
    }

    /// Everything that is new; `None`: the stream has ended.
    pub fn follow(&self, now: Instant, tail: &mut UnitReader) -> Option<NewUnits> {
        let open = self.end();
        let mut fresh = NewUnits::default();
        let is_newcomer = tail.next.is_none();
        let (chunk, known) = match tail.next.filter(|(chunk, _)| *chunk >= self.first) {
            Some(next) => next,
            None => {
                let start = if self.open.is_start() { Some(open) } else { self.newest_start() };
                let start = start.unwrap_or(open);
                let head = self.chunk(start).map_or_else(|| self.open.before(), |c| c.before());
                fresh.units.extend(head);
                (start, 0)
            }
        };
        let sealed = (chunk..open).filter_map(|at| self.chunk(at)).flat_map(|chunk| chunk.units());
        fresh.units.extend(sealed.chain(self.open.units()).skip(known).cloned());
        // Opus is produced on demand, so cached frames may be stale, or of the last broadcast.
        let begins_at = fresh.units.iter().find_map(|unit| match unit {
            Unit::Frame(frame) if is_newcomer => Some(frame.dts),
            _ => None,
        });
        let opus = self.opus.after(tail.opus);
        let is_fresh = |frame: &&Frame| begins_at.map_or(!is_newcomer, |at| frame.dts >= at);
        fresh.opus.extend(opus.filter(is_fresh).cloned());
        *tail = UnitReader {
            next: Some((open, self.open.units().len())),
            opus: self.opus.first + self.opus.frames.len() as u64,
        };
        (!fresh.is_empty() || !self.is_over(now)).then_some(fresh)
    }
}

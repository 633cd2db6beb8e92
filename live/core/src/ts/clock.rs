//! The 33-bit clock of a program.

use crate::{ingest::TimestampUnwrapper, media::Time};

/// Ticks a second.
const HZ: u32 = 90_000;
/// Bits of a timestamp: it wraps after 26.5 hours.
pub(super) const BITS: u32 = 33;

/// The timestamps of a PES packet, in ticks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Timestamps {
    pub(super) pts: u64,
    pub(super) dts: u64,
}

/// Unwraps the timestamps of all streams of a program.
#[derive(Clone, Debug)]
pub(super) struct ProgramClock(TimestampUnwrapper<BITS>);

impl Default for ProgramClock {
    fn default() -> Self {
        // Streams that begin near zero have frames just before the wrap. Starting one period in
        // leaves room for those, whichever frame comes first.
        let mut unwrapper = TimestampUnwrapper::default();
        unwrapper.extend(1 << BITS);
        Self(unwrapper)
    }
}

impl ProgramClock {
    /// When a frame is decoded, and when it is shown, which is never earlier.
    pub(super) fn unwrap_times(&mut self, Timestamps { pts, dts }: Timestamps) -> (Time, Time) {
        let dts = self.0.extend(dts);
        let pts = self.0.extend(pts).max(dts);
        (Time::from_ticks(dts, HZ), Time::from_ticks(pts, HZ))
    }
}

//! Rules over when the packets of a live stream arrive.

use crate::inspect::{
    catalogue::Kind,
    episodes::{Episodes, Evidence, Verdict},
    packets::change,
};

/// Frames are counted over this many seconds.
const WINDOW_S: f64 = 5.0;
/// Shorter pauses, in seconds, are no stall, whatever a template says.
const STALL_S_MIN: f64 = 1.0;

/// It counts the seconds that the caller says have passed, so a node that was itself held up blames
/// no stream.
#[derive(Debug, Default)]
pub(crate) struct ArrivalRules {
    /// Seconds since the last packet.
    idle: f64,
    window: f64,
    frames: f64,
    /// The frames a second of the last window.
    rate: Option<f64>,
}

impl ArrivalRules {
    pub(crate) fn on_packet(&mut self, is_video: bool, episodes: &mut Episodes) {
        self.idle = 0.0;
        self.frames += f64::from(u8::from(is_video));
        episodes.close(Kind::StreamStalled);
    }

    /// `at` is the time of the last packet.
    pub(crate) fn on_time(
        &mut self,
        passed: f64,
        at: f64,
        has_video: bool,
        episodes: &mut Episodes,
    ) {
        (self.idle, self.window) = (self.idle + passed, self.window + passed);
        if self.idle >= STALL_S_MIN {
            let stalled = Verdict::Holds(Evidence::certain(""));
            episodes.judge(Kind::StreamStalled, at..at + self.idle, stalled);
        }
        if self.window < WINDOW_S {
            return;
        }
        let rate = std::mem::take(&mut self.frames) / std::mem::take(&mut self.window);
        let before = self.rate.replace(rate);
        // Without any frame the fault is a stall, or a missing track.
        let verdict = |holds: bool| match holds && has_video && rate > 0.0 {
            true => Verdict::Holds(Evidence::certain(format!("{rate:.1} a second"))),
            false => Verdict::Clear,
        };
        let limit = |kind| episodes.settings.threshold(kind);
        let is_slow = rate < limit(Kind::ReceiveFpsTooSmall);
        let is_uneven = before.is_some_and(|was| change(was, rate) > limit(Kind::ReceiveFpsJitter));
        episodes.judge(Kind::ReceiveFpsTooSmall, at - WINDOW_S..at, verdict(is_slow));
        episodes.judge(Kind::ReceiveFpsJitter, at - WINDOW_S..at, verdict(is_uneven));
    }
}

//! Chooses the key frames that become snapshots, and wraps each in an MP4 of its own. Pure.

use std::{sync::Arc, time::Duration};

use live_core::{
    media::{Frame, Time, Unit, VideoConfig},
    mp4::{Fragmenter, Tracks},
};
use proto::media::MediaKind;

/// A key frame that comes this many microseconds early is on time: encoders round.
const EARLY_US: u64 = 50_000;

pub(crate) struct Sampler {
    interval_us: u64,
    /// When the next snapshot is due, in the stream's time.
    due: Option<Time>,
    video: Option<Arc<VideoConfig>>,
}

impl Sampler {
    pub(crate) fn new(interval: Duration) -> Self {
        let interval_us = interval.as_micros().try_into().unwrap_or(u64::MAX);
        Self { interval_us, due: None, video: None }
    }

    /// The MP4 of this unit, if it is to be a snapshot.
    pub(crate) fn push(&mut self, unit: &Unit) -> Option<Vec<u8>> {
        match unit {
            Unit::Video(config) => self.video = Some(Arc::clone(config)),
            Unit::Frame(frame) if frame.kind == MediaKind::Video && frame.keyframe => {
                let tracks = Tracks { video: Some(self.video.clone()?), audio: None };
                return self.is_due(frame.dts).then(|| wrap(&tracks, frame))?;
            }
            Unit::Frame(_) | Unit::Audio(_) | Unit::Data(_) => {}
        }
        None
    }

    /// A late key frame does not delay the next snapshot, and those missed are not made up for.
    fn is_due(&mut self, at: Time) -> bool {
        let due = self.due.unwrap_or(at);
        let Some(late) = at.0.saturating_add(EARLY_US).checked_sub(due.0) else { return false };
        let passed = late - late.checked_rem(self.interval_us).unwrap_or(0);
        self.due = Some(Time(due.0.saturating_add(passed).saturating_add(self.interval_us)));
        true
    }
}

fn wrap(tracks: &Tracks, frame: &Frame) -> Option<Vec<u8>> {
    let mut fragmenter = Fragmenter::new(tracks, frame.dts);
    fragmenter.push(&Frame { pts: frame.dts, ..frame.clone() });
    Some([tracks.init_segment(0).ok()?.bytes, fragmenter.cut(None)?.bytes].concat())
}

#[cfg(test)]
mod tests {
    use super::{Duration, Sampler, Time};

    #[test]
    fn snapshots_keep_their_interval_whatever_the_key_frames_have() {
        let taken = |interval_s, key_frames_ms: &[u64]| -> Vec<u64> {
            let mut sampler = Sampler::new(Duration::from_secs(interval_s));
            key_frames_ms.iter().copied().filter(|ms| sampler.is_due(Time::from_ms(*ms))).collect()
        };
        assert_eq!(taken(3, &[0, 2_000, 4_000, 6_000, 8_000, 10_000]), [0, 4_000, 6_000, 10_000]);
        assert_eq!(taken(2, &[500, 2_499, 3_000, 4_498]), [500, 2_499, 4_498]);
        assert_eq!(taken(2, &[0, 61_000, 61_500, 62_000]), [0, 61_000, 62_000]);
    }
}

//! Joins the runs of the encoder on one time line, which has no gap where it did not run. Pure.

use std::time::Duration;

use live_core::media::{Frame, Time, Unit};
use proto::media::MediaKind;

/// The length of an AAC frame at 48 kHz, less what rounding to milliseconds takes.
const AUDIO_STEP_US_MIN: u64 = 20_000;

#[derive(Debug)]
pub(crate) struct Splice {
    frame_rate: u32,
    /// Video frames so far. The encoder's frame rate is constant.
    frames: u64,
    /// The first video frame of this run, by the encoder's clock and on the time line.
    run: Option<(Time, Time)>,
    audio_from: Time,
    video_config: Option<Unit>,
    audio_config: Option<Unit>,
}

impl Splice {
    pub(crate) const fn new(frame_rate: u32) -> Self {
        let (video_config, audio_config) = (None, None);
        Self { frame_rate, frames: 0, run: None, audio_from: Time(0), video_config, audio_config }
    }

    /// What follows is from another run.
    pub(crate) const fn cut(&mut self) {
        self.run = None;
    }

    pub(crate) fn duration(&self) -> Duration {
        Duration::from_micros(self.end().0)
    }

    /// The unit on the time line; `None`: it is left out.
    pub(crate) fn place(&mut self, unit: Unit) -> Option<Unit> {
        let known = match unit {
            Unit::Frame(frame) => return self.place_frame(frame).map(Unit::Frame),
            Unit::Data(_) => return None,
            Unit::Video(_) => &mut self.video_config,
            Unit::Audio(_) => &mut self.audio_config,
        };
        (known.replace(unit.clone()).as_ref() != Some(&unit)).then_some(unit)
    }

    fn place_frame(&mut self, frame: Frame) -> Option<Frame> {
        let at = match frame.kind {
            MediaKind::Video => {
                let at = self.end();
                self.run.get_or_insert((frame.dts, at));
                self.frames += 1;
                at
            }
            MediaKind::Audio => {
                let (theirs, ours) = self.run?;
                let at = Time(ours.0 + frame.dts.0.checked_sub(theirs.0)?);
                if at < self.audio_from {
                    return None;
                }
                self.audio_from = Time(at.0 + AUDIO_STEP_US_MIN);
                at
            }
        };
        Some(Frame { dts: at, pts: at, ..frame })
    }

    fn end(&self) -> Time {
        Time::from_ticks(self.frames, self.frame_rate)
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proto::media::MediaKind::{self, Audio, Video};

    use super::{Frame, Splice, Time, Unit};

    fn place(splice: &mut Splice, frames: &[(MediaKind, u64)]) -> Vec<(MediaKind, u64)> {
        let placed = frames.iter().filter_map(|&(kind, ms)| {
            let (dts, pts) = (Time::from_ms(ms), Time::from_ms(ms));
            splice.place(Unit::Frame(Frame { kind, dts, pts, keyframe: true, data: Bytes::new() }))
        });
        let time =
            |unit| if let Unit::Frame(it) = unit { (it.kind, it.dts.as_ms()) } else { panic!() };
        placed.map(time).collect()
    }

    #[test]
    fn a_run_goes_on_where_the_last_ended_with_its_audio_in_step() {
        let mut splice = Splice::new(25);
        let first = [(Audio, 980), (Video, 1_000), (Audio, 1_001), (Video, 1_040), (Audio, 1_079)];
        assert_eq!(place(&mut splice, &first), [(Video, 0), (Audio, 1), (Video, 40), (Audio, 79)]);
        splice.cut();
        let second = [(Audio, 290), (Video, 300), (Audio, 311), (Audio, 332), (Video, 340)];
        assert_eq!(place(&mut splice, &second), [(Video, 80), (Audio, 112), (Video, 120)]);
        assert_eq!(splice.duration().as_millis(), 160);
    }
}

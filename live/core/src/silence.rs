//! Silence for pushes to other platforms, many of which refuse or stall on video without audio,
//! and for HLS, whose players stall when a track goes away.

use std::{ops::Range, sync::Arc};

use bytes::Bytes;
use proto::media::MediaKind;

use crate::{
    aac::{self, AudioSpecificConfig},
    dropped::{DropCause, Dropped},
    media::{AudioCodec, AudioConfig, Frame, Time, Unit, VideoConfig},
    parameter_sets::is_interchangeable,
};

/// Audio has stopped when video goes on without it for this long, in microseconds.
const STOPPED_US: u64 = 3_000_000;
/// The same for HLS, which takes audio that is later. The interleaver ends a track after 5 s.
const STOPPED_IN_SEGMENTS_US: u64 = 3_900_000;
/// How long video waits for audio that silence can replace. Players need both in order.
const AUDIO_AWAITED_US: u64 = 5_000_000;
/// Timestamps cost a publisher nothing. Silence may be this far ahead of the wall clock, counting
/// each frame as the shortest that AAC has.
const AHEAD_MS_MAX: u64 = 30_000;
const FRAME_MS_MIN: u64 = 10;
/// A shorter hole in the audio is filled as its fragment is written.
const HOLE_US_MIN: u64 = 500_000;
/// Most silence in front of one video frame, in microseconds. What is longer stays a gap.
const FILLED_US_MAX: u64 = 10_000_000;

const FRAME_SAMPLES: u32 = 1_024;
/// Frames of AAC-LC that have no spectral data, and so are silent at any sample rate: a single
/// channel element or a channel pair element, and the end (ISO/IEC 14496-3 4.4.2.1).
const SILENT_MONO: &[u8] = &[0x01, 0x18, 0x20, 0x07];
const SILENT_STEREO: &[u8] = &[0x21, 0x10, 0x04, 0x60, 0x8C, 0x1C];

/// Adds silent AAC to a stream that has no audio, or whose audio has stopped.
#[derive(Debug, Default)]
pub struct SilenceFiller {
    /// How the audio is coded that goes out.
    config: Option<Arc<AudioConfig>>,
    /// Whether the stream has audio of its own, which is waited for.
    has_audio: bool,
    /// The latest video frame, and how far the stream was when its audio last came.
    video_at: Time,
    heard_at: Option<Time>,
    /// Where the audio that went out ends.
    audio_until: Option<Time>,
    /// Where the added silence ends.
    filled_until: Time,
    dropped: Dropped,
}

impl SilenceFiller {
    /// Appends the next units of the stream to `out`, with silence between them where it is due.
    pub fn fill(&mut self, units: &[Unit], out: &mut Vec<Unit>) {
        let brings_audio = units.iter().any(|unit| matches!(unit, Unit::Audio(_)));
        for unit in units {
            match unit {
                Unit::Audio(config) => {
                    self.config = Some(Arc::clone(config));
                    self.has_audio = true;
                }
                Unit::Video(_) if self.config.is_none() && !brings_audio => {
                    let config = Arc::new(aac::STEREO);
                    out.push(Unit::Audio(Arc::clone(&config)));
                    self.config = Some(config);
                }
                Unit::Frame(frame) if frame.kind == MediaKind::Audio => {
                    self.heard_at = Some(self.video_at.max(frame.dts));
                    if frame.dts < self.filled_until {
                        self.dropped.add(1, DropCause::Late);
                        continue;
                    }
                    let rate_hz = self.config.as_ref().map_or(1, |config| config.rate_hz);
                    self.audio_until = Some(next_frame(frame.dts, rate_hz));
                }
                Unit::Frame(frame) => self.on_video(frame.dts, out),
                Unit::Video(_) | Unit::Data(_) => {}
            }
            out.push(unit.clone());
        }
    }

    /// The stream's own audio that came after silence had taken its place, since the last call.
    pub fn take_dropped(&mut self) -> Dropped {
        std::mem::take(&mut self.dropped)
    }

    fn on_video(&mut self, at: Time, out: &mut Vec<Unit>) {
        self.video_at = at;
        let heard_at = *self.heard_at.get_or_insert(at);
        let from = *self.audio_until.get_or_insert(at);
        if self.has_audio && at.since(heard_at) <= STOPPED_US {
            return;
        }
        let Some(config) = &self.config else { return };
        let until = fill(config, from..at, |frame| out.push(Unit::Frame(frame)));
        if let Some(until) = until {
            (self.audio_until, self.filled_until) = (Some(until), until);
        }
    }
}

/// Fills long pauses of a stream's own audio, during which its video goes on.
#[derive(Debug, Default)]
pub(crate) struct PauseFiller {
    config: Option<Arc<AudioConfig>>,
    /// Whether a silent frame is known for that configuration.
    has_silence: bool,
    video: Option<Arc<VideoConfig>>,
    video_at: Time,
    /// The wall time by which the silence so far has played, in milliseconds since 1970.
    played_at_ms: u64,
    /// `None` until audio has come with the latest configurations.
    heard: Option<HeardAudio>,
}

#[derive(Clone, Copy, Debug)]
struct HeardAudio {
    /// How far the stream was when its audio last came.
    at: Time,
    /// The latest frame of that audio.
    dts: Time,
    /// Where the silence ends that was added since.
    filled_until: Option<Time>,
}

impl PauseFiller {
    /// How long video should wait for the audio of its time, in microseconds.
    pub(crate) const fn patience_us(&self) -> u64 {
        if self.has_silence && self.heard.is_some() { AUDIO_AWAITED_US } else { 0 }
    }

    /// Emits the silence that is due before a unit. `false`: silence has taken the unit's place.
    pub(crate) fn admit(&mut self, unit: &Unit, wall_ms: u64, mut emit: impl FnMut(Frame)) -> bool {
        if self.played_at_ms > wall_ms.saturating_add(AHEAD_MS_MAX) {
            self.heard = None;
        }
        let mut played_at_ms = self.played_at_ms.max(wall_ms);
        let emit = |frame| {
            played_at_ms += FRAME_MS_MIN;
            emit(frame);
        };

        let mut is_admitted = true;
        match unit {
            Unit::Audio(config) => self.configure_audio(config),
            Unit::Video(config) => self.configure_video(config),
            Unit::Frame(frame) if frame.kind == MediaKind::Audio => {
                is_admitted = self.on_audio(frame.dts, emit);
            }
            Unit::Frame(frame) => self.on_video(frame.dts, emit),
            Unit::Data(_) => {}
        }
        self.played_at_ms = played_at_ms;
        is_admitted
    }

    /// Audio that comes back after a long pause repeats its configuration.
    fn configure_audio(&mut self, config: &Arc<AudioConfig>) {
        if self.config.as_ref() != Some(config) {
            self.has_silence = silent_frame(config).is_some();
            (self.config, self.heard) = (Some(Arc::clone(config)), None);
        }
    }

    /// Unless it only has new parameter sets, it may be of another publisher, who has no audio.
    fn configure_video(&mut self, config: &Arc<VideoConfig>) {
        let known = self.video.replace(Arc::clone(config));
        if known.is_none_or(|known| known == *config || !is_interchangeable(&known, config)) {
            self.heard = None;
        }
    }

    fn on_audio(&mut self, dts: Time, emit: impl FnMut(Frame)) -> bool {
        let at = self.video_at.max(dts);
        if let Some(heard) = &mut self.heard
            && heard.filled_until.is_some_and(|until| (heard.dts..until).contains(&dts))
        {
            heard.at = at;
            return false;
        }

        let before = self.heard.replace(HeardAudio { at, dts, filled_until: None });
        if let Some((before, config)) = before.zip(self.config.as_ref())
            && before.filled_until.is_none()
            && (HOLE_US_MIN..AUDIO_AWAITED_US).contains(&dts.since(before.dts))
        {
            let frame_us = next_frame(Time(0), config.rate_hz).0;
            fill(
                config,
                next_frame(before.dts, config.rate_hz)..Time(dts.0.saturating_sub(frame_us / 2)),
                emit,
            );
        }
        true
    }

    fn on_video(&mut self, dts: Time, emit: impl FnMut(Frame)) {
        let before = std::mem::replace(&mut self.video_at, dts);
        // After a pause of everything, the audio is about to come too.
        if dts.since(before) > STOPPED_IN_SEGMENTS_US
            && self.heard.is_some_and(|heard| dts.since(heard.at) > STOPPED_IN_SEGMENTS_US)
        {
            self.heard = None;
        }

        let Some((heard, config)) = self.heard.as_mut().zip(self.config.as_ref()) else { return };
        if before.since(heard.at) > STOPPED_IN_SEGMENTS_US {
            let from = heard.filled_until.unwrap_or_else(|| next_frame(heard.dts, config.rate_hz));
            heard.filled_until = fill(config, from..dts, emit).or(heard.filled_until);
        }
    }
}

/// Emits silent frames for a time, and returns where they end. `None`: there were none.
fn fill(config: &AudioConfig, time: Range<Time>, mut emit: impl FnMut(Frame)) -> Option<Time> {
    let silence = silent_frame(config).filter(|_| !time.is_empty())?;
    let mut dts = time.start.max(Time(time.end.0.saturating_sub(FILLED_US_MAX)));
    while dts < time.end {
        let data = Bytes::from_static(silence);
        emit(Frame { kind: MediaKind::Audio, dts, pts: dts, keyframe: true, data });
        dts = next_frame(dts, config.rate_hz).max(Time(dts.0 + 1));
    }
    Some(dts)
}

/// The time of the frame after one at `at`. It is counted in samples, so that no rounding adds up.
fn next_frame(at: Time, rate_hz: u32) -> Time {
    Time::from_ticks(at.as_ticks(rate_hz).saturating_add(FRAME_SAMPLES.into()), rate_hz)
}

/// `None`: no silent frame is known for such audio.
pub(crate) fn silent_frame(config: &AudioConfig) -> Option<&'static [u8]> {
    let specific = AudioSpecificConfig::read(&config.record)?;
    let is_plain = config.codec == AudioCodec::Aac
        && (specific.object_type, specific.frame_samples) == (aac::LC, FRAME_SAMPLES)
        && (8_000..=96_000).contains(&config.rate_hz);
    match specific.channels {
        1 if is_plain => Some(SILENT_MONO),
        2 if is_plain => Some(SILENT_STEREO),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::{
        Bytes, Frame, MediaKind, PauseFiller, SILENT_MONO, SILENT_STEREO, SilenceFiller, Time,
        Unit, aac,
    };
    use crate::{
        dropped::{DropCause, Dropped},
        media::{AudioConfig, VideoCodec, VideoConfig},
        rtp::opus_config,
    };

    /// Ten seconds of video, with audio of 32 ms a frame while `is_heard`, which comes `late_ms`
    /// behind it. Returns the configurations and the audio frames that go out, and what does not.
    fn push(
        audio: Option<AudioConfig>,
        late_ms: u64,
        is_heard: fn(u64) -> bool,
    ) -> (Vec<AudioConfig>, Vec<Frame>, Dropped) {
        let frame = |kind, ms| {
            let dts = Time::from_ms(ms);
            Unit::Frame(Frame { kind, dts, pts: dts, keyframe: true, data: "own".into() })
        };
        let video =
            VideoConfig { codec: VideoCodec::Vp8, record: Bytes::new(), width: 2, height: 2 };
        let mut head = vec![Unit::Video(video.into())];
        head.extend(audio.map(|config| Unit::Audio(config.into())));

        let mut filler = SilenceFiller::default();
        let mut out = Vec::new();
        filler.fill(&head, &mut out);
        for ms in (0..10_000).step_by(32) {
            filler.fill(&[frame(MediaKind::Video, ms)], &mut out);
            if let Some(ms) = ms.checked_sub(late_ms).filter(|ms| is_heard(*ms)) {
                filler.fill(&[frame(MediaKind::Audio, ms)], &mut out);
            }
        }

        let mut configs = Vec::new();
        let mut frames = Vec::new();
        for unit in out {
            match unit {
                Unit::Audio(config) => configs.push(AudioConfig::clone(&config)),
                Unit::Frame(frame) if frame.kind == MediaKind::Audio => frames.push(frame),
                _ => {}
            }
        }
        (configs, frames, filler.take_dropped())
    }

    fn is_gapless(frames: &[Frame], rate_hz: u32) -> bool {
        (0..).zip(frames).all(|(number, frame)| frame.dts.as_ticks(rate_hz) == number * 1_024)
    }

    #[test]
    fn video_without_audio_gets_silence_from_its_first_frame_on() {
        let (configs, frames, _) = push(None, 0, |_| false);
        assert_eq!(configs, [aac::config(48_000, 2).unwrap()]);
        assert_eq!(frames.len(), 468);
        assert!(is_gapless(&frames, 48_000) && frames.iter().all(|it| it.data == SILENT_STEREO));
    }

    #[test]
    fn a_long_pause_is_filled_in_the_format_of_the_audio() {
        let mono = aac::config(32_000, 1);
        let (configs, frames, _) = push(mono, 0, |ms| !(2_000..7_000).contains(&ms));
        assert_eq!((configs.len(), frames.len()), (1, 313));
        assert!(is_gapless(&frames, 32_000));
        let is_silent = |number: usize| frames[number].data == SILENT_MONO;
        assert_eq!([62, 63, 218, 219].map(is_silent), [false, true, true, false]);
    }

    #[test]
    fn audio_whose_place_silence_has_taken_is_counted_as_dropped() {
        let (_, frames, dropped) = push(aac::config(32_000, 2), 4_000, |_| true);
        assert!(is_gapless(&frames, 32_000));
        assert_eq!(dropped, Dropped { frames: 125, cause: Some(DropCause::Late) });
    }

    /// How many silent frames HLS gets for video at these times, after one frame of audio.
    fn silence_in_segments(video_ms: impl Iterator<Item = u64>) -> usize {
        let frame = |kind, ms| {
            let dts = Time::from_ms(ms);
            Unit::Frame(Frame { kind, dts, pts: dts, keyframe: true, data: "own".into() })
        };
        let audio = [Unit::Audio(aac::STEREO.into()), frame(MediaKind::Audio, 0)];
        let mut filler = PauseFiller::default();
        let mut frames = 0;
        for unit in audio.into_iter().chain(video_ms.map(|ms| frame(MediaKind::Video, ms))) {
            assert!(filler.admit(&unit, 0, |_| frames += 1));
        }
        frames
    }

    #[test]
    fn hls_gets_no_silence_for_a_pause_of_everything_or_far_ahead_of_the_clock() {
        assert_eq!(silence_in_segments((0..=6_000).step_by(40)), 281);
        assert_eq!(silence_in_segments([0, 6_000, 6_040, 6_080].into_iter()), 0);
        let ahead = silence_in_segments((0..1_000_000).step_by(1_000));
        assert!((3_000..3_100).contains(&ahead), "{ahead}");
    }

    #[test]
    fn audio_that_is_only_late_or_has_no_known_silence_is_left_alone() {
        let (_, late, _) = push(aac::config(32_000, 2), 2_560, |_| true);
        assert!(is_gapless(&late, 32_000) && late.iter().all(|frame| frame.data == "own"));

        let (_, paused, _) = push(Some(opus_config()), 0, |ms| ms < 320);
        assert_eq!(paused.len(), 10);
    }
}

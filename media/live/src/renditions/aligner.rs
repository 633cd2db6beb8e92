//! Puts renditions on the time line that the source has on this node, with its audio. Pure.
//!
//! A node's copy of a stream counts from where that node began to pull it. Landmarks tell how far
//! that is from the maker's time line.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use live_core::media::{AudioConfig, Frame, Time, Unit};
use proto::media::MediaKind;

use crate::renditions::feed::{Landmark, Message};

const LANDMARKS_MAX: usize = 64;
/// Audio frames that wait for the encoder: about 40 s.
const AUDIO_MAX: usize = 2_048;
/// Units of one rendition that wait for the source.
const VIDEO_MAX: usize = 1_024;
/// A rendition begins at a key frame for which the source has a segment. So its first key frames
/// wait until the source is this far past them, in microseconds; later ones add no latency.
const HEAD_START_US: u64 = 500_000;
const HELD_KEY_FRAMES: u32 = 6;
/// Audio that is this far past the source's video, in microseconds, goes on without it. The
/// source's segments get a still picture from then on, and so do the rendition's.
const VIDEO_PAUSE_US_MAX: u64 = live_core::mp4::GAP_US_MAX;
/// So many frames of audio show that it has not paused with the video, which would be about to
/// come.
const AUDIO_ALONE_MIN: usize = 25;

#[derive(Debug)]
pub(crate) struct Aligner {
    /// The maker's time less this node's.
    offset_us: Option<i64>,
    theirs: VecDeque<Landmark>,
    ours: VecDeque<Landmark>,
    /// How far the source's video is here.
    until: Time,
    audio_config: Option<Arc<AudioConfig>>,
    audio: VecDeque<(Arc<AudioConfig>, Frame)>,
    tracks: BTreeMap<u32, Track>,
}

#[derive(Debug, Default)]
struct Track {
    waiting: VecDeque<Unit>,
    key_frames: u32,
    /// Earlier audio was passed on.
    audio_from: Option<Time>,
    audio_config: Option<Arc<AudioConfig>>,
}

impl Aligner {
    /// For the renditions of these heights.
    pub(crate) fn new(heights: impl Iterator<Item = u32>, is_made_here: bool) -> Self {
        Self {
            offset_us: is_made_here.then_some(0),
            theirs: VecDeque::new(),
            ours: VecDeque::new(),
            until: Time(0),
            audio_config: None,
            audio: VecDeque::new(),
            tracks: heights.map(|height| (height, Track::default())).collect(),
        }
    }

    pub(crate) fn on_source(&mut self, unit: &Unit) {
        match unit {
            Unit::Video(_) => self.tracks.values_mut().for_each(|track| track.key_frames = 0),
            Unit::Audio(config) => self.audio_config = Some(Arc::clone(config)),
            Unit::Frame(frame) if frame.kind == MediaKind::Audio => {
                if let Some(config) = self.audio_config.clone() {
                    push(&mut self.audio, (config, frame.clone()), AUDIO_MAX);
                }
            }
            Unit::Frame(frame) => {
                self.until = frame.dts;
                if frame.keyframe {
                    push(&mut self.ours, Landmark::of(frame), LANDMARKS_MAX);
                    self.find_offset();
                }
            }
            Unit::Data(_) => {}
        }
    }

    /// The source has ended: nothing waits for it any more.
    pub(crate) const fn on_source_ended(&mut self) {
        self.until = Time(u64::MAX);
    }

    pub(crate) fn on_message(&mut self, message: Message) {
        match message {
            Message::Landmark(landmark) => {
                push(&mut self.theirs, landmark, LANDMARKS_MAX);
                self.find_offset();
            }
            Message::Video(height, unit) => {
                let Some(track) = self.tracks.get_mut(&height) else { return };
                if track.waiting.len() >= VIDEO_MAX {
                    track.waiting.retain(|unit| !matches!(unit, Unit::Frame(_)));
                }
                push(&mut track.waiting, unit, VIDEO_MAX);
            }
        }
    }

    /// By the latest key frame that both have. A still picture may repeat one, so an offset that
    /// fits is kept.
    fn find_offset(&mut self) {
        let offsets = |theirs: &Landmark| -> Vec<i64> {
            let same = self.ours.iter().rev().filter(|ours| ours.checksum == theirs.checksum);
            same.map(|ours| theirs.at.0.wrapping_sub(ours.at.0).cast_signed()).collect()
        };
        let is_repeated = |it: &Landmark| {
            self.theirs.iter().filter(|other| other.checksum == it.checksum).count() > 1
        };
        let usable =
            self.theirs.iter().rev().filter(|it| self.offset_us.is_none() || !is_repeated(it));
        let found = usable.map(offsets).find(|offsets| !offsets.is_empty()).unwrap_or_default();
        if self.offset_us.is_none_or(|known| !found.contains(&known)) {
            self.offset_us = found.first().copied().or(self.offset_us);
        }
    }

    /// Hands over what is ready, each unit with the height of its rendition.
    pub(crate) fn drain(&mut self, mut out: impl FnMut(u32, Unit)) {
        let Some(offset_us) = self.offset_us else { return };
        let here = |at: Time| at.0.checked_add_signed(offset_us.saturating_neg()).map(Time);
        let is_paused = self.is_video_paused();
        for (height, track) in &mut self.tracks {
            while let Some(unit) = track.waiting.pop_front() {
                let Unit::Frame(frame) = unit else {
                    out(*height, unit);
                    continue;
                };
                let (Some(dts), Some(pts)) = (here(frame.dts), here(frame.pts)) else { continue };
                let is_held = frame.keyframe && track.key_frames < HELD_KEY_FRAMES;
                let head_start_us = if is_held && !is_paused { HEAD_START_US } else { 0 };
                if dts.0.saturating_add(head_start_us) > self.until.0 {
                    track.waiting.push_front(Unit::Frame(frame));
                    break;
                }
                track.key_frames += u32::from(is_held);
                track.pass_audio(&self.audio, dts, |unit| out(*height, unit));
                out(*height, Unit::Frame(Frame { dts, pts, ..frame }));
            }
            if is_paused && track.audio_from.is_some() {
                track.pass_audio(&self.audio, Time(u64::MAX), |unit| out(*height, unit));
            }
        }
    }

    /// Whether the source's audio goes on without its video.
    fn is_video_paused(&self) -> bool {
        let with_video = self.audio.partition_point(|(_, frame)| frame.dts <= self.until);
        let ahead_us = self.audio.back().map_or(0, |(_, frame)| frame.dts.since(self.until));
        ahead_us > VIDEO_PAUSE_US_MAX && self.audio.len() - with_video >= AUDIO_ALONE_MIN
    }
}

impl Track {
    /// Passes on the audio before a video frame, and the configuration of what follows it.
    fn pass_audio(
        &mut self,
        audio: &VecDeque<(Arc<AudioConfig>, Frame)>,
        until: Time,
        mut out: impl FnMut(Unit),
    ) {
        let from = *self.audio_from.get_or_insert(until);
        for (config, frame) in audio.range(audio.partition_point(|(_, it)| it.dts < from)..) {
            if self.audio_config.as_ref() != Some(config) {
                self.audio_config = Some(Arc::clone(config));
                out(Unit::Audio(Arc::clone(config)));
            }
            if frame.dts >= until {
                return;
            }
            self.audio_from = Some(Time(frame.dts.0 + 1));
            out(Unit::Frame(frame.clone()));
        }
    }
}

fn push<T>(queue: &mut VecDeque<T>, item: T, most: usize) {
    if queue.len() >= most {
        queue.pop_front();
    }
    queue.push_back(item);
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use bytes::Bytes;
    use live_core::media::AudioCodec;
    use proto::media::MediaKind::{self, Audio, Video};

    use super::{Aligner, AudioConfig, Frame, Landmark, Message, Time, Unit};

    fn frame(kind: MediaKind, ms: u64, key: &'static str) -> Frame {
        let (at, data) = (Time::from_ms(ms), Bytes::from(key));
        Frame { kind, dts: at, pts: at, keyframe: !key.is_empty(), data }
    }

    fn drain(aligner: &mut Aligner) -> Vec<(MediaKind, u64)> {
        let mut frames = Vec::new();
        aligner.drain(|_, unit| {
            if let Unit::Frame(frame) = unit {
                frames.push((frame.kind, frame.dts.as_ms()));
            }
        });
        frames
    }

    #[test]
    fn a_rendition_of_another_node_gets_the_times_and_the_audio_of_the_copy_here() {
        let mut aligner = Aligner::new([360].into_iter(), false);
        for (ms, key) in [(8_000, "a"), (10_000, "b"), (10_040, ""), (11_000, "")] {
            let made = frame(Video, ms, key);
            if made.keyframe {
                aligner.on_message(Message::Landmark(Landmark::of(&made)));
            }
            aligner.on_message(Message::Video(360, Unit::Frame(made)));
        }
        assert_eq!(drain(&mut aligner), []);
        let (codec, record) = (AudioCodec::Aac, Bytes::new());
        let config = AudioConfig { codec, record, rate_hz: 48_000, channels: 2 };
        aligner.on_source(&Unit::Audio(Arc::new(config)));
        for (kind, ms, key) in [(Video, 0, "b"), (Audio, 10, ""), (Audio, 50, ""), (Video, 600, "")]
        {
            aligner.on_source(&Unit::Frame(frame(kind, ms, key)));
        }
        assert_eq!(drain(&mut aligner), [(Video, 0), (Audio, 10), (Video, 40)]);
        aligner.on_source_ended();
        assert_eq!(drain(&mut aligner), [(Audio, 50), (Video, 1_000)]);
    }

    #[test]
    fn audio_goes_on_after_five_seconds_without_video_unless_it_has_paused_too() {
        let passed_audio = |audio_ms: std::ops::Range<u64>| {
            let mut aligner = Aligner::new([360].into_iter(), true);
            aligner.on_source(&Unit::Audio(Arc::new(live_core::aac::STEREO)));
            aligner.on_source(&Unit::Frame(frame(Video, 0, "a")));
            aligner.on_message(Message::Video(360, Unit::Frame(frame(Video, 0, "a"))));
            for ms in audio_ms.step_by(20) {
                aligner.on_source(&Unit::Frame(frame(Audio, ms, "")));
            }
            drain(&mut aligner).iter().filter(|(kind, _)| *kind == Audio).count()
        };

        assert_eq!([0..5_000, 0..6_000, 6_000..6_100].map(passed_audio), [0, 300, 0]);
    }

    #[test]
    fn a_repeated_key_frame_does_not_move_the_time_line() {
        let mut aligner = Aligner::new([360].into_iter(), true);
        aligner.on_source(&Unit::Frame(frame(Video, 0, "still")));
        for ms in [0, 2_000] {
            aligner.on_message(Message::Landmark(Landmark::of(&frame(Video, ms, "still"))));
        }
        assert_eq!(aligner.offset_us, Some(0));
    }
}

//! One input of a switcher: whether it works, and the frames with which it could go on air.

use std::{collections::VecDeque, time::Duration};

use proto::{media::MediaKind, time::Instant};

use super::format::Configs;
use crate::{
    gop_cache::KEPT_BYTES_MAX,
    media::{Frame, Time, Unit},
};

/// An input has failed after so long without a frame.
const FAILED_AFTER: Duration = Duration::from_secs(1);
/// Video without audio may be sparse, and gets twice its own interval, up to this.
const FAILED_AFTER_MAX: Duration = Duration::from_secs(10);
/// Video has frozen if only audio comes for so long, and for twice the video's own interval.
const FROZEN_AFTER: Duration = Duration::from_secs(5);
/// An encoder that has stalled first sends what it owes, faster than real time. That would add the
/// stall to the latency of every viewer, so for this long its key frames are passed over.
const CATCHES_UP_WITHIN: Duration = Duration::from_secs(1);
/// Audio that is kept because it may come before the video of the same moment: over 3 s.
const EARLY_AUDIO_MAX: usize = 160;
/// Most frames that wait behind a key frame. Beyond it, the input starts at its next one.
const WAITING_MAX: usize = 2_048;

/// The connection of an input's encoder.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Link {
    /// There is none, or it broke.
    #[default]
    Absent,
    /// It is open, whether frames come or not.
    Connected,
    /// The encoder has said that this is the end.
    Stopped,
    /// The back end has ended the encoder, and so no slate may stand in for it.
    Evicted,
}

/// A key frame and what came after it.
#[derive(Debug)]
pub(super) struct Start {
    pub(super) arrived_at: Instant,
    pub(super) key_frame: Frame,
    pub(super) rest: Vec<Frame>,
    /// When the last of them arrived.
    pub(super) heard_at: Instant,
    bytes: usize,
}

/// What is known of one input.
#[derive(Debug, Default)]
pub(super) struct Feed {
    pub(super) link: Link,
    /// The configurations of the tracks that its encoder sends.
    pub(super) configs: Configs,
    /// Those from before a pause, until a frame shows that their track is still there.
    former: Configs,
    /// When its last frame came; `None`: its encoder has sent none yet.
    heard_at: Option<Instant>,
    /// Its latest video frame, and the intervals before the latest two.
    video_at: Option<Time>,
    video_steps_us: [u64; 2],
    /// When that frame came.
    video_heard_at: Option<Instant>,
    /// Since when it has worked without a failure.
    steady_since: Option<Instant>,
    catches_up_until: Option<Instant>,
    early_audio: VecDeque<Frame>,
    start: Option<Start>,
}

impl Feed {
    /// Takes note of a configuration.
    pub(super) fn configure(&mut self, now: Instant, config: &Unit) {
        if self.heard_at.is_some() && !self.is_heard(now) {
            // Most likely an encoder that has connected anew, and it may have fewer tracks.
            let former = std::mem::take(&mut self.configs);
            *self = Self { link: self.link, former, ..Self::default() };
        }

        self.start = None;
        match config {
            Unit::Video(config) => self.configs.video = Some(config.clone()),
            Unit::Audio(config) => {
                self.configs.audio = Some(config.clone());
                self.early_audio.clear();
            }
            Unit::Frame(_) | Unit::Data(_) => {}
        }
    }

    /// Takes note of a frame's arrival.
    pub(super) fn hear(&mut self, now: Instant, frame: &Frame) {
        if !self.is_heard(now) {
            self.catches_up_until = self.heard_at.map(|_| now + CATCHES_UP_WITHIN);
            self.steady_since = Some(now);
            self.start = None;
        }
        self.heard_at = Some(now);

        match frame.kind {
            MediaKind::Video => {
                self.configs.video = self.configs.video.take().or_else(|| self.former.video.take());
                if self.is_frozen(now) {
                    self.steady_since = Some(now);
                }
                self.video_heard_at = Some(now);
                let before = self.video_at.replace(frame.dts).unwrap_or(frame.dts);
                let [_, last_us] = self.video_steps_us;
                self.video_steps_us = [last_us, frame.dts.since(before)];
            }
            MediaKind::Audio => {
                self.configs.audio = self.configs.audio.take().or_else(|| self.former.audio.take());
            }
        }
    }

    /// Keeps a frame of an input that is not on air, if it could go on air with it.
    pub(super) fn keep(&mut self, now: Instant, frame: Frame) {
        let is_audio = frame.kind == MediaKind::Audio;
        let is_key = frame.keyframe && is_audio == self.configs.video.is_none();
        let is_catching_up = self.catches_up_until.is_some_and(|until| now < until);

        if let Some(start) = &mut self.start {
            start.bytes += frame.data.len();
            start.rest.push(frame.clone());
            start.heard_at = now;
            if start.bytes > KEPT_BYTES_MAX || start.rest.len() > WAITING_MAX {
                self.start = None;
            }
        } else if is_key && !is_catching_up {
            let early = self.early_audio.iter().filter(|audio| audio.dts >= frame.dts);
            let rest = early.cloned().collect();
            let key_frame = frame.clone();
            self.start = Some(Start { arrived_at: now, key_frame, rest, heard_at: now, bytes: 0 });
        }

        if is_audio {
            if self.early_audio.len() == EARLY_AUDIO_MAX {
                self.early_audio.pop_front();
            }
            self.early_audio.push_back(frame);
        }
    }

    /// Forgets the key frame that it kept: viewers have seen a later moment.
    pub(super) fn forget_start(&mut self) {
        self.start = None;
    }

    pub(super) const fn has_start(&self) -> bool {
        self.start.is_some()
    }

    pub(super) fn take_start(&mut self) -> Option<Start> {
        self.early_audio.clear();
        self.start.take()
    }

    /// Whether it delivers frames.
    pub(super) fn works(&self, now: Instant) -> bool {
        !matches!(self.link, Link::Stopped | Link::Evicted) && self.is_heard(now)
    }

    /// How long it has worked without a failure.
    pub(super) fn steady_for(&self, now: Instant) -> Duration {
        self.steady_since.map_or(Duration::ZERO, |since| now.since(since))
    }

    /// Whether its video has ceased, whatever its audio does.
    pub(super) fn is_frozen(&self, now: Instant) -> bool {
        let patience = self.two_video_steps().max(FROZEN_AFTER);
        self.video_heard_at.is_some_and(|heard_at| now.since(heard_at) >= patience)
    }

    fn is_heard(&self, now: Instant) -> bool {
        let patience = match self.configs.audio {
            Some(_) => FAILED_AFTER,
            None => self.two_video_steps().clamp(FAILED_AFTER, FAILED_AFTER_MAX),
        };
        self.heard_at.is_some_and(|heard_at| now.since(heard_at) < patience)
    }

    fn two_video_steps(&self) -> Duration {
        let [before_us, last_us] = self.video_steps_us;
        Duration::from_micros(before_us.max(last_us).saturating_mul(2))
    }
}

//! WebRTC compatibility check of a stream's codecs. Pure.

use std::sync::Arc;

use live_core::media::{AudioCodec, AudioConfig, Time, Unit, VideoConfig};
use proto::{ingress::IngressFault, media::MediaKind};

/// Frames needed to detect reordering (B-frames).
const PROBE_FRAMES: u32 = 3;

/// How a stream is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// It is not known yet how the stream is coded.
    Starting,
    /// It can be sent.
    Live { video: bool, audio: bool },
    /// It cannot be sent over WebRTC as it is.
    Unsupported(IngressFault),
    /// The stream has ended.
    Ended,
}

/// What is known of how a stream is coded.
#[derive(Debug, Default)]
pub(super) struct StreamCodecs {
    /// The video configuration.
    pub(super) video: Option<Arc<VideoConfig>>,
    /// The stream's own audio.
    audio: Option<Arc<AudioConfig>>,
    /// The same audio comes as Opus, or will.
    pub(super) has_opus: bool,
    frames_seen: u32,
    latest: Time,
    is_reordered: bool,
}

impl StreamCodecs {
    pub(super) fn learn(&mut self, unit: &Unit) {
        match unit {
            // Said again, because nothing had come for a while.
            Unit::Video(config) if self.video.as_ref() == Some(config) => {}
            Unit::Video(config) => {
                let (audio, has_opus) = (self.audio.take(), self.has_opus);
                let video = Some(Arc::clone(config));
                *self = Self { video, audio, has_opus, ..Self::default() };
            }
            Unit::Audio(config) => self.audio = Some(Arc::clone(config)),
            Unit::Frame(frame) if frame.kind == MediaKind::Video => {
                self.is_reordered |= frame.pts < self.latest;
                self.latest = self.latest.max(frame.pts);
                self.frames_seen = self.frames_seen.saturating_add(1);
            }
            Unit::Frame(_) | Unit::Data(_) => {}
        }
    }

    /// Whether the stream's own audio can be sent.
    pub(super) fn is_opus(&self) -> bool {
        self.audio.as_ref().is_some_and(|config| config.codec == AudioCodec::Opus)
    }

    /// How the stream's own audio is coded, if it cannot be sent.
    pub(super) fn aac(&self) -> Option<Arc<AudioConfig>> {
        self.audio.clone().filter(|config| config.codec == AudioCodec::Aac)
    }

    /// Whether there is audio that can be sent.
    pub(super) fn has_audio(&self) -> bool {
        self.has_opus || self.is_opus()
    }

    /// `is_sendable`: the video codec has a packetizer.
    pub(super) fn state(&self, is_sendable: bool) -> State {
        let audio = self.has_audio();
        if self.video.is_none() {
            return match self.audio {
                _ if audio => State::Live { video: false, audio },
                Some(_) => State::Unsupported(IngressFault::Audio),
                None => State::Starting,
            };
        }
        if !is_sendable {
            return State::Unsupported(IngressFault::Codec);
        }
        if self.is_reordered {
            return State::Unsupported(IngressFault::Reordered);
        }
        if self.frames_seen < PROBE_FRAMES {
            return State::Starting;
        }
        State::Live { video: true, audio }
    }
}

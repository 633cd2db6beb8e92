//! RTP depacketizer. The caller supplies packets in order and reports gaps.

mod av1;
mod h264;
mod opus;
mod vp8;
mod vp9;

use std::sync::Arc;

use bytes::Bytes;
use proto::media::{Codec, RtpTime};

pub use self::opus::config as opus_config;
use self::{av1::Av1, h264::H264, opus::Opus, vp8::Vp8, vp9::Vp9};
use crate::{
    media::{AudioConfig, VideoConfig},
    worker_protocol::Packet,
};

/// Longest frame that is put together; a 1080p key frame at 10 Mbit/s is far below.
const FRAME_BYTES_MAX: usize = 4 * 1024 * 1024;

/// How frames are coded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Config {
    Video(Arc<VideoConfig>),
    Audio(Arc<AudioConfig>),
}

/// A whole frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DepacketizedFrame {
    pub(super) keyframe: bool,
    pub(super) data: Bytes,
    pub(super) config: Config,
    /// Ticks by which it is older than the packet that brought it.
    pub(super) age: u32,
}

/// The depacketizer of one codec.
#[derive(Clone, Debug)]
pub(super) enum Depacketizer {
    Audio(Opus),
    Video(FrameAssembler),
    /// H.265 is forwarded in calls, and yields no frames.
    Unsupported,
}

impl Depacketizer {
    pub(super) fn new(codec: Codec) -> Self {
        let coding = match codec {
            Codec::Opus | Codec::OpusRed => return Self::Audio(Opus::new(codec)),
            Codec::Vp8 => Coding::Vp8(Vp8::default()),
            Codec::Vp9 => Coding::Vp9(Vp9::default()),
            Codec::H264 => Coding::H264(H264::default()),
            Codec::Av1 => Coding::Av1(Av1::default()),
            Codec::H265 => return Self::Unsupported,
        };
        Self::Video(FrameAssembler { codec, coding, time: None, state: State::Between, len: 0 })
    }

    /// Whether it is made for a codec.
    pub(super) fn is_for(&self, codec: Codec) -> bool {
        match self {
            Self::Audio(opus) => opus.codec == codec,
            Self::Video(video) => video.codec == codec,
            Self::Unsupported => codec == Codec::H265,
        }
    }

    /// Takes the next packet, and appends the frames that it completes.
    pub(super) fn push(&mut self, packet: &Packet, out: &mut Vec<DepacketizedFrame>) {
        match self {
            _ if packet.payload.is_empty() => {} // Padding.
            Self::Audio(opus) => opus.push(packet, out),
            Self::Video(video) => video.push(packet, out),
            Self::Unsupported => {}
        }
    }

    /// Packets are missing before the next one.
    pub(super) fn lose(&mut self) {
        if let Self::Video(video) = self {
            video.coding.clear();
            video.state = State::Corrupt;
        }
    }
}

/// Assembles video frames: the payloads of one RTP time, up to the marker.
#[derive(Clone, Debug)]
pub(super) struct FrameAssembler {
    codec: Codec,
    coding: Coding,
    /// Of the frame that is being put together.
    time: Option<RtpTime>,
    state: State,
    len: usize,
}

/// How far a frame has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The last one was ended, and nothing is missing since.
    Between,
    /// It has begun and nothing of it is missing.
    Whole,
    /// Something is missing, or cannot be read.
    Corrupt,
}

#[derive(Clone, Debug)]
enum Coding {
    Vp8(Vp8),
    Vp9(Vp9),
    H264(H264),
    Av1(Av1),
}

impl FrameAssembler {
    fn push(&mut self, packet: &Packet, out: &mut Vec<DepacketizedFrame>) {
        if self.time != Some(packet.time) {
            if self.state == State::Whole {
                // Not every sender marks the last packet.
                let age = self.time.map_or(0, |time| packet.time.distance_from(time));
                self.end(age.max(0).unsigned_abs(), out);
            }
            (self.time, self.len) = (Some(packet.time), 0);
        }
        self.len += packet.payload.len();
        // After a loss a frame is only believed to be whole from a packet on that says it is the
        // first.
        let begins = match self.state {
            State::Whole => false,
            State::Between | State::Corrupt => true,
        };
        let sure = self.state != State::Corrupt;
        let taken = self.len <= FRAME_BYTES_MAX
            && self.coding.take(&packet.payload, begins, sure).is_some();
        if taken {
            self.state = State::Whole;
        } else {
            self.coding.clear();
            self.state = State::Corrupt;
        }
        if packet.marker {
            self.end(0, out);
        }
    }

    fn end(&mut self, age: u32, out: &mut Vec<DepacketizedFrame>) {
        if self.state == State::Whole {
            out.extend(self.coding.end().map(|frame| DepacketizedFrame { age, ..frame }));
            self.state = State::Between;
        }
        self.time = None;
    }
}

impl Coding {
    /// Takes a payload, the first of its frame if it `begins` one; `sure`: nothing is missing
    /// before it. `None`: the frame is corrupt.
    fn take(&mut self, payload: &[u8], begins: bool, sure: bool) -> Option<()> {
        match self {
            Self::Vp8(vp8) => vp8.take(payload, begins),
            Self::Vp9(vp9) => vp9.take(payload, begins),
            Self::H264(h264) => h264.take(payload),
            Self::Av1(av1) => av1.take(payload, begins, sure),
        }
    }

    /// Ends a frame; `None`: it cannot be decoded.
    fn end(&mut self) -> Option<DepacketizedFrame> {
        let (keyframe, data, config) = match self {
            Self::Vp8(vp8) => vp8.end()?,
            Self::Vp9(vp9) => vp9.end()?,
            Self::H264(h264) => h264.end()?,
            Self::Av1(av1) => av1.end()?,
        };
        Some(DepacketizedFrame { keyframe, data, config: Config::Video(config), age: 0 })
    }

    fn clear(&mut self) {
        match self {
            Self::Vp8(vp8) => vp8.clear(),
            Self::Vp9(vp9) => vp9.clear(),
            Self::H264(h264) => h264.clear(),
            Self::Av1(av1) => av1.clear(),
        }
    }
}

/// A whole frame: whether it is a key frame, its bytes, and how it is coded.
type AssembledFrame = (bool, Bytes, Arc<VideoConfig>);

/// Keeps the configuration that is known if nothing of it changed.
fn renew(known: &mut Option<Arc<VideoConfig>>, config: VideoConfig) {
    if known.as_deref() != Some(&config) {
        *known = Some(Arc::new(config));
    }
}

/// Takes bytes from the front.
fn byte(rest: &mut &[u8]) -> Option<u8> {
    let (first, behind) = rest.split_first()?;
    *rest = behind;
    Some(*first)
}

/// Takes `count` bytes from the front.
fn bytes<'a>(rest: &mut &'a [u8], count: usize) -> Option<&'a [u8]> {
    let (taken, behind) = rest.split_at_checked(count)?;
    *rest = behind;
    Some(taken)
}

#[cfg(test)]
mod tests;

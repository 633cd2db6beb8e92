//! The body of a media packet. Hot path.
//!
//! | bytes | content |
//! |---|---|
//! | 0 | flags: the marker, and which optional fields follow |
//! | 1 | codec (high four bits), part of a key frame (two), quality (two) |
//! | 2-5, 6-9, 10-13 | alias; extended sequence number; RTP time |
//! | 14.. | by flag: audio level 1, age 2, sender clock 12; then, each behind a byte of length: |
//! | | capture time, dependency descriptor, padding |
//! | rest | the payload as it came, which may be encrypted end to end |
//!
//! Header extensions cross as values, because their ids belong to one connection.

use std::sync::Arc;

use proto::media::{Codec, MediaKind, Quality, RtpTime, SeqNo};
use sfu_core::SenderClock;
use sfu_rtp::{
    outbound::{CaptureTime, ForwardedExtensions, SharedContent},
    packet::AudioLevel,
};

use crate::reader::Reader;

const FIXED_LEN: usize = 14;

const MARKER: u8 = 1;
const LEVEL: u8 = 1 << 1;
const AGE: u8 = 1 << 3;
const CLOCK: u8 = 1 << 4;
const CAPTURE_TIME: u8 = 1 << 5;
const DESCRIPTOR: u8 = 1 << 6;
const PADDING: u8 = 1 << 7;

/// A track's name on a link. The receiving shard chooses it, and never uses it again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Alias(pub u32);

/// A video packet's place in a key frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyframePart {
    /// None, as far as is known.
    None = 0,
    /// The first packet.
    First = 1,
    /// A later packet. The sending link finds these itself.
    Rest = 2,
}

/// An RTP packet as it crosses a link.
#[derive(Clone, Debug)]
pub struct RelayedPacket {
    /// Its encoding.
    pub quality: Quality,
    /// Extended sequence number. It arrives folded into 32 bits: steps and jumps are kept.
    pub seq: SeqNo,
    pub time: RtpTime,
    /// Marker bit.
    pub marker: bool,
    /// Codec of the payload.
    pub codec: Codec,
    /// Its place in a key frame.
    pub keyframe: KeyframePart,
    /// How long before its arrival at the origin it was live.
    pub age_ms: u16,
    /// The encoding's latest sender report.
    pub sender_clock: Option<SenderClock>,
    /// Payload and header extensions.
    pub content: Arc<SharedContent>,
}

impl RelayedPacket {
    pub(crate) fn is_audio(&self) -> bool {
        self.codec.kind() == MediaKind::Audio
    }

    /// Length of the body without padding.
    pub(crate) fn len(&self) -> usize {
        let SharedContent { payload, extensions } = &*self.content;
        FIXED_LEN
            + usize::from(extensions.audio_level.is_some())
            + 2 * usize::from(self.age_ms > 0)
            + 12 * usize::from(self.sender_clock.is_some())
            + extensions.abs_capture_time.map_or(0, |time| 1 + time.as_slice().len())
            + extensions.dependency_descriptor.as_ref().map_or(0, |bytes| 1 + bytes.len())
            + payload.len()
    }

    pub(crate) fn write(&self, alias: Alias, padding: usize, out: &mut Vec<u8>) {
        let SharedContent { payload, extensions } = &*self.content;
        let (start, mut flags) = (out.len(), if self.marker { MARKER } else { 0 });
        out.extend([
            0,
            codec_code(self.codec) << 4 | (self.keyframe as u8) << 2 | quality_code(self.quality),
        ]);
        for word in [alias.0, fold(self.seq), self.time.0] {
            out.extend(word.to_be_bytes());
        }
        if let Some(AudioLevel { level, voice }) = extensions.audio_level {
            flags |= LEVEL;
            out.push(u8::from(voice) << 7 | level & 0x7f);
        }
        if self.age_ms > 0 {
            flags |= AGE;
            out.extend(self.age_ms.to_be_bytes());
        }
        if let Some(clock) = self.sender_clock {
            flags |= CLOCK;
            out.extend(clock.wallclock_us.to_be_bytes());
            out.extend(clock.time.0.to_be_bytes());
        }
        for (flag, bytes) in [
            (CAPTURE_TIME, extensions.abs_capture_time.as_ref().map(CaptureTime::as_slice)),
            (DESCRIPTOR, extensions.dependency_descriptor.as_deref()),
            (PADDING, padding.checked_sub(1).and_then(|len| [0; 255].get(..len))),
        ] {
            if let Some(bytes) = bytes
                && let Ok(len) = u8::try_from(bytes.len())
            {
                flags |= flag;
                out.push(len);
                out.extend_from_slice(bytes);
            }
        }
        out.extend_from_slice(payload);
        if let Some(first) = out.get_mut(start) {
            *first = flags;
        }
    }

    pub(crate) fn read(body: &[u8]) -> Option<(Alias, Self)> {
        let mut reader = Reader(body);
        let [flags, codes] = reader.array()?;
        let has = |flag: u8| flags & flag != 0;
        let (codec, quality) = (codec_of(codes >> 4)?, quality_of(codes & 3)?);
        let parts = [KeyframePart::None, KeyframePart::First, KeyframePart::Rest];
        let keyframe = *parts.get(usize::from(codes >> 2 & 3))?;
        let alias = Alias(reader.u32()?);
        let (seq, time) = (SeqNo(reader.u32()?.into()), RtpTime(reader.u32()?));
        let level = reader.optional(has(LEVEL), Reader::u8)?;
        let age_ms = reader.optional(has(AGE), Reader::u16)?.unwrap_or(0);
        let sender_clock = reader.optional(has(CLOCK), |reader| {
            Some(SenderClock { wallclock_us: reader.u64()?, time: RtpTime(reader.u32()?) })
        })?;
        let captured = reader.optional(has(CAPTURE_TIME), |r| CaptureTime::new(r.prefixed()?))?;
        let descriptor = reader.optional(has(DESCRIPTOR), Reader::prefixed)?;
        reader.optional(has(PADDING), Reader::prefixed)?;
        let extensions = ForwardedExtensions {
            audio_level: level.map(|byte| AudioLevel { level: byte & 0x7f, voice: byte > 0x7f }),
            abs_capture_time: captured,
            dependency_descriptor: descriptor.map(Arc::from),
        };
        let content = Arc::new(SharedContent { payload: Arc::from(reader.0), extensions });
        let marker = has(MARKER);
        Some((
            alias,
            Self { quality, seq, time, marker, codec, keyframe, age_ms, sender_clock, content },
        ))
    }
}

/// A change of the high half becomes a jump, which the receiver takes for a new stream.
#[expect(clippy::cast_possible_truncation, reason = "the two halves are taken apart")]
const fn fold(seq: SeqNo) -> u32 {
    (seq.0 as u32).wrapping_add(((seq.0 >> 32) as u32).wrapping_mul(0x9e37_79b1))
}

const fn codec_code(codec: Codec) -> u8 {
    match codec {
        Codec::Opus => 0,
        Codec::OpusRed => 1,
        Codec::Vp8 => 2,
        Codec::Vp9 => 3,
        Codec::H264 => 4,
        Codec::Av1 => 5,
        Codec::H265 => 6,
    }
}

fn codec_of(code: u8) -> Option<Codec> {
    Codec::ALL.get(usize::from(code)).copied()
}

pub(crate) const fn quality_code(quality: Quality) -> u8 {
    match quality {
        Quality::Low => 0,
        Quality::Medium => 1,
        Quality::High => 2,
    }
}

pub(crate) fn quality_of(code: u8) -> Option<Quality> {
    Quality::ALL.get(usize::from(code)).copied()
}

//! RTP packetizer.

mod h264;

use std::sync::Arc;

use proto::media::{Codec, MediaKind, RtpTime, SeqNo};

use self::h264::H264;
use crate::media::{AudioCodec, Frame, Time, Unit, VideoCodec, VideoConfig};

/// Longest payload, in bytes: with all headers it fits into a datagram on every path.
const PAYLOAD_BYTES_MAX: usize = 1_200;

/// A packet without its header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PacketizedPayload {
    /// One more with each packet, from 0.
    pub seq: SeqNo,
    /// The frame's `pts` in the codec's clock.
    pub time: RtpTime,
    /// The last packet of a video frame.
    pub marker: bool,
    pub codec: Codec,
    /// The frame's `pts`.
    pub pts: Time,
    /// At most 1200 bytes.
    pub payload: Arc<[u8]>,
}

/// Packetizes the video or the audio of a stream: H.264 without frame reordering, VP8, Opus.
#[derive(Clone, Debug)]
pub struct Packetizer {
    kind: MediaKind,
    coding: Option<Coding>,
    seq: u64,
}

#[derive(Clone, Debug)]
enum Coding {
    H264(H264),
    /// The picture ID, 15 bits.
    Vp8(u16),
    Opus,
}

impl Packetizer {
    /// A packetizer for video or for audio.
    #[must_use]
    pub const fn new(kind: MediaKind) -> Self {
        Self { kind, coding: None, seq: 0 }
    }

    /// The codec of the packets; `None`: no configuration has come, or it is of a codec that is not
    /// sent so.
    #[must_use]
    pub const fn codec(&self) -> Option<Codec> {
        match self.coding {
            None => None,
            Some(Coding::H264(_)) => Some(Codec::H264),
            Some(Coding::Vp8(_)) => Some(Codec::Vp8),
            Some(Coding::Opus) => Some(Codec::Opus),
        }
    }

    /// Takes the next piece of the stream, and appends its packets. The other kind is passed over.
    pub fn push(&mut self, unit: &Unit, out: &mut Vec<PacketizedPayload>) {
        match unit {
            Unit::Video(config) if self.kind == MediaKind::Video => self.configure(config),
            Unit::Audio(config) if self.kind == MediaKind::Audio => {
                self.coding = (config.codec == AudioCodec::Opus).then_some(Coding::Opus);
            }
            Unit::Frame(frame) if self.kind == frame.kind => self.pack(frame, out),
            Unit::Video(_) | Unit::Audio(_) | Unit::Frame(_) | Unit::Data(_) => {}
        }
    }

    fn configure(&mut self, config: &VideoConfig) {
        self.coding = match (config.codec, self.coding.take()) {
            (VideoCodec::H264, _) => H264::new(&config.record).map(Coding::H264),
            (VideoCodec::Vp8, Some(Coding::Vp8(number))) => Some(Coding::Vp8(number)),
            (VideoCodec::Vp8, _) => Some(Coding::Vp8(0)),
            (VideoCodec::Hevc | VideoCodec::Av1 | VideoCodec::Vp9, _) => None,
        };
    }

    fn pack(&mut self, frame: &Frame, out: &mut Vec<PacketizedPayload>) {
        let (Some(codec), Some(coding)) = (self.codec(), self.coding.as_mut()) else { return };
        let payloads = match coding {
            Coding::H264(h264) => h264.payloads(frame),
            Coding::Vp8(number) => {
                *number = (*number + 1) & 0x7FFF;
                vp8(&frame.data, *number)
            }
            Coding::Opus if frame.data.len() > PAYLOAD_BYTES_MAX => Vec::new(),
            Coding::Opus => vec![Arc::from(&frame.data[..])],
        };
        let ticks = frame.pts.as_ticks(codec.clock_hz()) & u64::from(u32::MAX);
        let time = RtpTime(u32::try_from(ticks).unwrap_or(0));
        let last = payloads.len();
        for (number, payload) in (1..).zip(payloads) {
            let seq = SeqNo(self.seq);
            self.seq += 1;
            // The marker of audio says that it begins after silence (RFC 7587 section 4.1).
            let marker = self.kind == MediaKind::Video && number == last;
            out.push(PacketizedPayload { seq, time, marker, codec, pts: frame.pts, payload });
        }
    }
}

/// A frame of VP8 in parts (RFC 7741 section 4.2), with a picture id of 15 bits.
fn vp8(data: &[u8], number: u16) -> Vec<Arc<[u8]>> {
    let [high, low] = (number | 0x8000).to_be_bytes();
    let part = |(at, part): (usize, &[u8])| {
        let first = if at == 0 { 0x90 } else { 0x80 };
        [&[first, 0x80, high, low], part].concat().into()
    };
    data.chunks(PAYLOAD_BYTES_MAX - 4).enumerate().map(part).collect()
}

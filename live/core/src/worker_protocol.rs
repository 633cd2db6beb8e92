//! Worker protocol between a node and its mixer process.
//!
//! Postcard messages with a 4-byte big-endian length prefix, over the worker's standard input and
//! output.

use bytes::{Buf, Bytes, BytesMut};
use proto::{
    egress::EgressSpec,
    id::{Identity, TrackKey},
    media::{Codec, Quality, RtpTime, SeqNo, TrackInfo},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    media::{Frame, Unit},
    mix::Channel,
};

/// Longest message: a 1080p key frame at 10 Mbit/s is far below.
pub const MESSAGE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// From the node to its mixer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToMixer {
    /// The egress spec. Comes first, and again with every change.
    Spec(Box<EgressSpec>),
    /// A participant joined or was renamed.
    Member {
        /// The participant's identity.
        identity: Identity,
        /// Display name; the identity where there is none.
        name: String,
    },
    /// A participant left; their tracks end with them.
    Left {
        /// The participant's identity.
        identity: Identity,
    },
    /// A track begins, or what is known of it changed.
    Track(TrackInfo),
    /// A track ended.
    TrackEnded { track: TrackKey },
    /// A packet of a track, in order of arrival.
    Rtp(Packet),
    /// An image that the next specs may name: PNG or JPEG.
    Image {
        /// The name of its file.
        name: String,
        /// The file's contents.
        file: Bytes,
    },
    /// Whether [`FromMixer::Opus`] is of use; at first it is not.
    Opus {
        /// There are WebRTC viewers.
        wanted: bool,
    },
    /// End after what is in the encoder has been sent.
    Stop,
    /// An audio track that has just begun is heard on one channel.
    Channel { track: TrackKey, channel: Channel },
    /// The participants that are live streams have these roles.
    Roles(Roles),
    /// This track is the whiteboard.
    Board { track: TrackKey },
}

/// The roles of the live streams in a mix or a call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roles {
    /// Who is laid out first, in this order. All others follow as they have joined.
    pub order: Vec<Identity>,
    /// Whose SEI user data goes into the output. That of a guest is meant for other viewers.
    pub host: Option<Identity>,
}

/// From a mixer to its node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromMixer {
    /// A piece of the mixed stream. Audio comes as [`EgressSpec::audio_coding`] says.
    Unit(Unit),
    /// A decoder cannot go on without a key frame.
    Keyframe {
        track: TrackKey,
        /// The encoding.
        quality: Quality,
    },
    /// Which encodings of a track are of use: the smallest that fills its box; `None`: it is not
    /// seen.
    View {
        track: TrackKey,
        /// The largest of use.
        quality_max: Option<Quality>,
    },
    /// Statistics, once a second.
    Stats(WorkerStats),
    /// The same audio once more for viewers over WebRTC, while [`ToMixer::Opus`] wants it: Opus at
    /// 48 kHz, 20 ms each, on the stream's timeline.
    Opus(Frame),
    /// What the stream shows, as JPEG: as often as [`EgressSpec::screenshots`] says.
    Screenshot(Bytes),
    /// What [`ToMixer::Image`] brought cannot be shown.
    NoImage {
        /// The name of its file.
        name: String,
    },
}

/// One RTP packet, decrypted, without its header extensions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Packet {
    pub track: TrackKey,
    /// Which encoding; each has sequence numbers and RTP time of its own.
    pub quality: Quality,
    /// Extended sequence number.
    pub seq: SeqNo,
    pub time: RtpTime,
    /// Marker bit: the last packet of a video frame.
    pub marker: bool,
    /// How the payload is coded.
    pub codec: Codec,
    /// When it arrived, in microseconds of the node's clock.
    pub arrived_us: u64,
    /// The sender's clock, from the latest sender report of this encoding.
    pub sender_clock: Option<SenderClock>,
    /// The payload, as RFC 7741, 9628, 6184, 7587 and the AV1 specification describe it.
    pub payload: Bytes,
}

/// A pair of clocks from a sender report (RFC 3550 section 6.4.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SenderClock {
    /// The sender's wall clock, in microseconds since any fixed epoch; the same for all tracks of
    /// one sender.
    pub wallclock_us: u64,
    /// The same moment in RTP time.
    pub time: RtpTime,
}

/// Statistics of a mixer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerStats {
    /// Frames encoded since the last report.
    pub frames: u32,
    /// Frames left out since then because the processor was late.
    pub frames_late: u32,
    /// Inputs that are decoded.
    pub inputs: u32,
    /// Packets that were missed and did not come in time, since then.
    pub packets_lost: u32,
    /// Boxes whose camera has not sent a picture yet.
    pub blank_tiles: u32,
}

/// Why a message could not be written or read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// Longer than [`MESSAGE_BYTES_MAX`].
    #[error("a message of {0} bytes is too long")]
    TooLong(usize),
    /// Not a message.
    #[error("the message is malformed")]
    Malformed,
}

/// Appends a message with its length.
///
/// # Errors
/// [`WireError::TooLong`]; `out` is unchanged then.
pub fn write<M: Serialize>(message: &M, out: &mut Vec<u8>) -> Result<(), WireError> {
    let body = postcard::to_vec(message).map_err(|_| WireError::Malformed)?;
    let len = u32::try_from(body.len()).ok().filter(|_| body.len() <= MESSAGE_BYTES_MAX);
    let len = len.ok_or(WireError::TooLong(body.len()))?;
    out.extend_from_slice(&len.to_be_bytes());
    out.extend_from_slice(&body);
    Ok(())
}

/// Takes the next message out of what has come; `None`: it is not whole yet.
///
/// # Errors
/// The peer uses another protocol: nothing after it can be read.
pub fn read<M: DeserializeOwned>(buffer: &mut BytesMut) -> Result<Option<M>, WireError> {
    let Some(head) = buffer.first_chunk::<4>() else { return Ok(None) };
    let len = u32::from_be_bytes(*head) as usize;
    if len > MESSAGE_BYTES_MAX {
        return Err(WireError::TooLong(len));
    }
    if buffer.len() < 4 + len {
        return Ok(None);
    }
    buffer.advance(4);
    let body = buffer.split_to(len);
    postcard::from_bytes(&body).map(Some).map_err(|_| WireError::Malformed)
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;

    use super::{FromMixer, WireError, read, write};
    use crate::worker_protocol::WorkerStats;

    #[test]
    fn a_message_is_read_when_its_last_byte_has_come() {
        let message = FromMixer::Stats(WorkerStats { frames: 30, ..WorkerStats::default() });
        let mut bytes = Vec::new();
        write(&message, &mut bytes).unwrap();
        let mut buffer = BytesMut::new();
        for byte in &bytes[..bytes.len() - 1] {
            buffer.extend_from_slice(&[*byte]);
            assert_eq!(read::<FromMixer>(&mut buffer), Ok(None));
        }
        buffer.extend_from_slice(&bytes[bytes.len() - 1..]);
        assert_eq!(read(&mut buffer), Ok(Some(message)));
        assert!(buffer.is_empty());
    }

    #[test]
    fn a_length_that_no_message_has_is_refused_before_it_is_waited_for() {
        let mut buffer = BytesMut::from(&[0xFF; 4][..]);
        assert_eq!(read::<FromMixer>(&mut buffer), Err(WireError::TooLong(0xFFFF_FFFF)));
    }
}

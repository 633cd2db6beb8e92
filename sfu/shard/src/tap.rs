//! Packet types for taps (unmodified packets for mixers and recorders) and for injected tracks.

use std::{sync::Arc, time::Instant as StdInstant};

use proto::{
    id::TrackKey,
    media::{Codec, Quality, RtpTime, SeqNo},
    time::Instant,
};
pub use sfu_core::SenderClock;

/// Identifies a packet consumer outside the shards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TapId(pub u64);

/// Packets that came together, in order of arrival.
#[derive(Clone, Debug, Default)]
pub struct TapBurst {
    /// At least one; of any tapped tracks of one shard.
    pub packets: Vec<TapPacket>,
}

/// A packet of a tapped track, with the numbers its publisher gave it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TapPacket {
    pub track: TrackKey,
    /// Which encoding; each has sequence numbers and RTP time of its own.
    pub quality: Quality,
    /// Extended sequence number.
    pub seq: SeqNo,
    pub time: RtpTime,
    /// Marker bit.
    pub marker: bool,
    /// How the payload is coded.
    pub codec: Codec,
    /// When it arrived. All shards of a node share this clock.
    pub arrived_at: Instant,
    /// The sender's clock, from its latest report on this encoding; `None` before the first.
    pub sender_clock: Option<SenderClock>,
    /// The payload, shared among all recipients; empty for padding.
    pub payload: Arc<[u8]>,
}

/// A packet of a track that no peer publishes.
#[derive(Clone, Debug)]
pub struct InjectedPacket {
    /// Sequence number, one more with each packet of the track.
    pub seq: SeqNo,
    /// RTP time in the codec's clock.
    pub time: RtpTime,
    /// Marker bit: the last packet of a frame.
    pub marker: bool,
    /// How the payload is coded.
    pub codec: Codec,
    /// When this was live, by the machine's clock; not in the future. Audio and video are
    /// synchronised by it, so tracks of one source count it from one moment.
    pub live_at: StdInstant,
    /// How loud audio is (RFC 6464), 0..=127 in -dBov. Without it the track never counts as
    /// speaking.
    pub audio_level: Option<u8>,
    /// The payload, at most 1200 bytes so that it fits into a datagram everywhere.
    pub payload: Arc<[u8]>,
}

//! Inputs from the shard to the core.

use proto::{
    id::TrackKey,
    media::{Codec, Encoding, MediaKind, Quality, RtpTime, SeqNo, Source, ViewSettings},
    time::Instant,
    unit::Bitrate,
};

use crate::encodings::{Availability, LinkDemand};

/// A subscriber, dense, chosen and reused by the shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SubscriberId(pub u32);

/// One subscription (subscriber x track), dense per core, chosen and reused by the shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SlotId(pub u32);

/// A link to another shard or node that takes packets unrewritten, chosen by the shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LinkId(pub u32);

/// An input to the core. After any number of `Rtp` inputs (at most [`crate::BURST_MAX`]) or of
/// other inputs, but not a mix of both, the outputs must be drained.
#[derive(Clone, Debug)]
pub enum CoreInput<'a> {
    /// A packet arrived on an encoding of a track. It gets the next index of the burst, from 0
    /// after each drain.
    Rtp {
        track: TrackKey,
        /// The encoding.
        quality: Quality,
        /// Everything but the payload.
        packet: &'a Packet,
    },
    /// A track begins here.
    AddTrack {
        track: TrackKey,
        /// The track's properties.
        spec: Track,
    },
    /// A track ends, with its subscriptions and links.
    RemoveTrack { track: TrackKey },
    /// When any packet last arrived from a track's publisher. Reported periodically for timeout
    /// detection; tracks for which it is never reported are not monitored.
    PublisherActivity {
        track: TrackKey,
        /// Time of the last activity.
        at: Instant,
    },
    /// A track is muted: nothing is forwarded, nothing is allocated.
    Mute {
        track: TrackKey,
        /// The new state.
        muted: bool,
    },
    /// Adds a subscriber.
    AddSubscriber { subscriber: SubscriberId },
    /// The subscriber prefers late video to none: its lowest encodings are forwarded even without
    /// bandwidth for them.
    NeverPauseVideo { subscriber: SubscriberId },
    /// Removes a subscriber and its slots.
    RemoveSubscriber { subscriber: SubscriberId },
    /// A subscriber is to receive a track.
    Subscribe {
        subscriber: SubscriberId,
        /// The slot's id.
        slot: SlotId,
        track: TrackKey,
    },
    /// A slot ends.
    Unsubscribe { slot: SlotId },
    /// What a slot's viewer wants.
    View {
        slot: SlotId,
        /// The viewer's settings.
        settings: ViewSettings,
    },
    /// A link is to receive a track's encodings up to a quality; `None`: no longer any.
    Link {
        link: LinkId,
        track: TrackKey,
        /// Up to which encoding.
        quality_max: Option<Quality>,
    },
    /// A link is to receive a set of a track's encodings.
    LinkDemand {
        link: LinkId,
        track: TrackKey,
        /// `None`: no longer any.
        demand: Option<LinkDemand>,
    },
    /// What the node that a track comes from can send of it.
    Available {
        track: TrackKey,
        /// Its encodings there.
        available: Availability,
    },
    /// A track has another origin, with unrelated sequence numbers. Its slots go on with the next
    /// key frame, and its demand is reported again.
    Restart { track: TrackKey },
    /// A subscriber's bandwidth estimate.
    Estimate {
        subscriber: SubscriberId,
        /// Estimate of everything that can be sent to it; `None`: unknown, send what is wanted.
        estimate: Option<Bitrate>,
    },
    /// The response to [`crate::CoreOutput::ReplayGop`]: an encoding's cached packets since its
    /// last key frame, in sequence order, as if they all arrived now. If empty, or not a key
    /// frame and its successors, a new key frame is requested.
    CachedGop {
        slot: SlotId,
        /// The encoding.
        quality: Quality,
        /// At most [`crate::BURST_MAX`]; their positions here are their indices in forwards.
        packets: &'a [Packet],
    },
    /// A subscriber asks for a key frame on a slot (PLI or FIR).
    KeyframeRequest { slot: SlotId },
    /// A link asks for a key frame of an encoding.
    LinkKeyframeRequest {
        track: TrackKey,
        /// The encoding.
        quality: Quality,
    },
    /// A viewer that is still connecting will subscribe to a track.
    ExpectViewer { track: TrackKey },
    /// Time passed.
    Timeout,
}

/// Announced properties of a track.
#[derive(Clone, Debug)]
pub struct Track {
    /// Audio or video.
    pub kind: MediaKind,
    /// Where it comes from; decides default priority.
    pub source: Source,
    /// Announced encodings by quality; `None` where not announced.
    pub encodings: [Option<Encoding>; 3],
    /// Whether it is muted.
    pub muted: bool,
    /// Whether it originates here. Otherwise it comes over a link: speakers are detected
    /// elsewhere, and [`crate::CoreOutput::Demand`] replaces [`crate::CoreOutput::WantedLayers`].
    pub home: bool,
}

/// A packet without its payload, as the core sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Packet {
    pub arrived_at: Instant,
    /// Extended sequence number.
    pub seq: SeqNo,
    /// RTP timestamp.
    pub time: RtpTime,
    /// RTP marker bit.
    pub marker: bool,
    /// Codec of the payload.
    pub codec: Codec,
    /// Payload length in bytes.
    pub payload_len: u16,
    /// Frame information from the payload descriptor.
    pub frame: FrameInfo,
    /// Audio level (RFC 6464), 0..=127 in -dBov, 127 is silence.
    pub audio_level: Option<u8>,
    /// Latest sender report of this encoding, if one came.
    pub sender_clock: Option<SenderClock>,
}

impl Packet {
    /// Whether a key frame begins with it. Audio can begin anywhere.
    #[must_use]
    pub const fn starts_keyframe(&self) -> bool {
        if self.payload_len == 0 {
            return false;
        }
        match self.frame {
            FrameInfo::Opaque { keyframe } => keyframe,
            FrameInfo::Vp8(vp8) => vp8.keyframe && vp8.start,
            FrameInfo::Vp9(Vp9 { layer, .. }) | FrameInfo::Av1(layer) => layer.keyframe,
        }
    }
}

/// A pair of clocks from a sender report (RFC 3550 section 6.4.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SenderClock {
    /// The sender's wall clock, in microseconds since any fixed epoch.
    pub wallclock_us: u64,
    /// The same moment in RTP time.
    pub time: RtpTime,
}

/// Frame information from the payload descriptor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FrameInfo {
    /// Audio, or a codec whose descriptor is not rewritten.
    Opaque {
        /// First packet of a key frame. Always true for audio.
        keyframe: bool,
    },
    /// VP8 (RFC 7741 section 4.2).
    Vp8(Vp8),
    /// VP9 (RFC 9628 section 4.2), flexible or not.
    Vp9(Vp9),
    /// AV1 with a dependency descriptor (AV1 RTP specification 1.0 appendix A), which is forwarded
    /// unchanged.
    Av1(Layer),
}

impl FrameInfo {
    /// The packet's SVC layer; `None`: the codec has no spatial layers, or the packet does not
    /// signal one.
    #[must_use]
    pub const fn layer(&self) -> Option<&Layer> {
        match self {
            Self::Vp9(Vp9 { layer, .. }) | Self::Av1(layer) => Some(layer),
            Self::Opaque { .. } | Self::Vp8(_) => None,
        }
    }
}

/// The fields of a VP8 payload descriptor that must be continuous for a decoder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Vp8 {
    /// First packet of a key frame.
    pub keyframe: bool,
    /// First packet of a frame.
    pub start: bool,
    /// Picture id as carried (7 or 15 bits), if there is one.
    pub picture_id: Option<PictureId>,
    /// TL0PICIDX, if there is one.
    pub tl0: Option<u8>,
    /// Temporal layer, if there is one.
    pub temporal: Option<u8>,
    /// Whether the temporal layer may be switched to here (the Y bit).
    pub sync: bool,
    /// KEYIDX, 5 bits, if there is one.
    pub key_index: Option<u8>,
}

/// A packet's position in an SVC stream. The spatial layers of a frame share one timestamp, lowest
/// first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layer {
    /// First packet of a key frame, which is in the lowest spatial layer.
    pub keyframe: bool,
    /// First packet of a frame.
    pub start: bool,
    /// Last packet of one spatial layer of a frame.
    pub end: bool,
    /// Switching-up point: later frames of higher temporal layers do not depend on earlier frames
    /// of those layers.
    pub switch_up: bool,
    /// Temporal layer.
    pub temporal: u8,
    /// Spatial layer.
    pub spatial: u8,
}

/// The fields of a VP9 payload descriptor that matter here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Vp9 {
    /// The packet's layer.
    pub layer: Layer,
    /// Picture id as carried, if there is one.
    pub picture_id: Option<PictureId>,
    /// TL0PICIDX, if there is one.
    pub tl0: Option<u8>,
}

/// A picture id and its width on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PictureId {
    /// 0..=127.
    Short(u8),
    /// 0..=32767.
    Long(u16),
}

//! Outputs from the core to the shard.

use proto::{
    id::TrackKey,
    media::{Quality, RtpTime, SeqNo},
    time::Instant,
    unit::Bitrate,
};

use crate::{
    encodings::LinkDemand,
    input::{LinkId, PictureId, SlotId, SubscriberId},
};

/// What the shard is to do. Polled until [`CoreOutput::Timeout`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum CoreOutput {
    /// Send a packet of the burst to a subscriber. All packets of one subscriber come in a row, in
    /// order.
    Forward(Forward),
    /// Send a packet without content, so that the subscriber learns of a muted track. It comes
    /// only before the slot's first [`Self::Forward`].
    Filler { subscriber: SubscriberId, slot: SlotId },
    /// Hand a packet of the burst to a link, unchanged.
    Relay {
        link: LinkId,
        /// Index in the burst.
        packet: u16,
    },
    /// Pass in an encoding's cached GOP as [`crate::CoreInput::CachedGop`], before any other input.
    ReplayGop {
        slot: SlotId,
        track: TrackKey,
        /// The encoding.
        quality: Quality,
    },
    /// Ask the publisher (or the home shard) for a key frame; already throttled.
    RequestKeyframe {
        track: TrackKey,
        /// The encoding.
        quality: Quality,
    },
    /// A slot was paused by congestion, or goes on.
    StreamState {
        slot: SlotId,
        /// Whether it is paused.
        paused: bool,
    },
    /// The encodings of a track wanted by this core's slots and links changed.
    WantedLayers {
        track: TrackKey,
        /// The highest wanted; `None`: none is wanted.
        quality_max: Option<Quality>,
    },
    /// What this core's slots and links need of a track from elsewhere changed.
    Demand {
        track: TrackKey,
        /// `None`: nothing.
        demand: Option<LinkDemand>,
    },
    /// An encoding of a track with links appeared or stopped: see [`crate::Core::availability`].
    EncodingsChanged { track: TrackKey },
    /// Target rates for a subscriber's estimator.
    Bitrates {
        subscriber: SubscriberId,
        /// Rate to sustain with padding, so that the next layer can start.
        minimum: Bitrate,
        /// Rate that everything wanted would take.
        desired: Bitrate,
    },
    /// A track that should be sending timed out, or resumed.
    TrackTimeout {
        track: TrackKey,
        /// Whether it has timed out.
        is_silent: bool,
    },
    /// Audio level of a speaking track changed.
    Speaker {
        track: TrackKey,
        /// Audio level, 0..=8 eighths of full scale.
        eighths: u8,
        /// Whether it counts as speaking.
        active: bool,
    },
    /// Nothing more; call again at this time or with the next input.
    Timeout(Instant, WakeReason),
}

/// Why the core wants to be woken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WakeReason {
    /// Nothing is pending.
    Idle,
    /// Speakers are measured.
    Speakers,
    /// A key frame did not come and must be asked for again.
    Keyframe,
    /// Slots of muted tracks get filler.
    Filler,
    /// Bandwidth is reallocated.
    Allocate,
}

/// One packet to one subscriber, in its own sequence number, timestamp and picture id space.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forward {
    pub subscriber: SubscriberId,
    pub slot: SlotId,
    /// Index in the burst.
    pub packet: u16,
    /// Extended sequence number towards the subscriber; the first of a slot is below 65536.
    pub seq: SeqNo,
    /// RTP timestamp towards the subscriber.
    pub time: RtpTime,
    /// Marker bit (set on the last packet of what the subscriber gets of a frame).
    pub marker: bool,
    /// New values for the payload descriptor.
    pub rewrite: Rewrite,
}

/// Payload descriptor fields to rewrite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rewrite {
    /// The payload goes out as it came.
    None,
    /// VP8 or VP9 descriptor fields; each has the width it came with.
    Descriptor {
        /// New picture id, if the descriptor has one.
        picture_id: Option<PictureId>,
        /// New TL0PICIDX, if the descriptor has one.
        tl0: Option<u8>,
        /// New KEYIDX (VP8), if the descriptor has one.
        key_index: Option<u8>,
    },
}

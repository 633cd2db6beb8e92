//! A peer: one client with its connections, publications and subscriptions. The only interface to
//! str0m: its types do not leave this folder.

mod burst;
mod config;
mod connection;
mod connection_quality;
mod data;
mod downlink;
mod extension;
mod final_flight;
mod incoming;
mod keys;
mod media;
mod messages;
mod migration;
mod negotiation;
mod simulcast_ssrcs;
mod stream_continuity;
mod tracks;
mod unnominated;
mod uplink;

pub(crate) use burst::{Burst, BurstPacket};
pub(crate) use config::{ConnectionDefaults, ProcessCrypto};
pub(crate) use connection::{Connection, ConnectionEvent, Sink};
pub(crate) use connection_quality::QualityMeter;
pub(crate) use data::Payload;
pub(crate) use downlink::SectionTrack;
pub(crate) use incoming::Incoming;
use proto::{
    id::{PeerId, TrackKey},
    media::{Codec, MediaKind, ViewSettings},
    time::Instant,
    unit::Bitrate,
};
use sfu_core::input::SlotId;
pub(crate) use uplink::Binding;

use crate::{
    api::{PeerConfig, PeerMode, TrackNames},
    measurement::Sampler,
};

/// Tracks one peer may publish at most.
pub(crate) const PUBLICATIONS_MAX: usize = 64;

/// One client.
#[derive(Debug)]
pub(crate) struct Peer {
    pub(crate) id: PeerId,
    pub(crate) config: PeerConfig,
    /// Slot of the connection the client offers on.
    pub(crate) publisher: usize,
    /// Slot of the connection the shard offers on, in dual mode.
    pub(crate) subscriber: Option<usize>,
    pub(crate) subscriptions: Vec<Subscription>,
    /// Sections requested and not offered yet: audio, video.
    pub(crate) sections_requested: (u32, u32),
    /// The client was asked to offer again and has not yet.
    pub(crate) reoffer_requested: bool,
    /// It is listed among the peers whose descriptions may have to be renewed.
    pub(crate) stale: bool,
    /// The shard's next offer restarts ICE.
    pub(crate) restart: bool,
    pub(crate) meter: QualityMeter,
    /// `None` until one of its connections has come up.
    pub(crate) sampler: Option<Sampler>,
    /// Its bandwidth estimate.
    pub(crate) estimate: Option<Bitrate>,
    /// Until when the estimate is not trusted below the start rate; `None` before it is connected.
    pub(crate) starts_until: Option<Instant>,
    /// That time has passed.
    pub(crate) started: bool,
    /// Its bandwidth cap, if any.
    pub(crate) limit: Option<Bitrate>,
}

/// A track that a peer is to receive.
#[derive(Clone, Debug)]
pub(crate) struct Subscription {
    pub(crate) track: TrackKey,
    pub(crate) kind: MediaKind,
    pub(crate) stereo: bool,
    pub(crate) is_encrypted: bool,
    pub(crate) msid: TrackNames,
    pub(crate) view: ViewSettings,
    pub(crate) state: SubscriptionState,
    /// The codec that the client was found to lack.
    pub(crate) lacks: Option<Codec>,
    /// Its slot is paused for lack of bandwidth.
    pub(crate) is_paused: bool,
}

impl Subscription {
    /// Whether it waits for a section. One whose codec the client lacks gets none, because the
    /// client would show a track that stays black.
    pub(crate) fn needs_section(&self) -> bool {
        self.state == SubscriptionState::Waiting && self.lacks.is_none()
    }
}

/// Negotiation state of a subscription.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SubscriptionState {
    /// No section for it yet.
    Waiting,
    /// It has a section, which the client does not know yet.
    Assigned,
    /// The client knows; packets flow on this slot.
    Active(SlotId),
}

impl Peer {
    /// Slot of the connection that carries what the client receives.
    pub(crate) fn downlink(&self) -> usize {
        self.subscriber.unwrap_or(self.publisher)
    }

    /// Slots of all connections of the peer.
    pub(crate) fn connections(&self) -> impl Iterator<Item = usize> + use<> {
        [Some(self.publisher), self.subscriber].into_iter().flatten()
    }

    /// Whether a video that it wants is paused for lack of bandwidth.
    pub(crate) fn has_paused_video(&self) -> bool {
        let is_active = |it: &Subscription| matches!(it.state, SubscriptionState::Active(_));
        self.subscriptions.iter().any(|it| it.is_paused && is_active(it))
    }

    pub(crate) fn is_dual(&self) -> bool {
        self.config.mode == PeerMode::Dual
    }

    pub(crate) fn subscription(&mut self, track: TrackKey) -> Option<&mut Subscription> {
        self.subscriptions.iter_mut().find(|subscription| subscription.track == track)
    }
}

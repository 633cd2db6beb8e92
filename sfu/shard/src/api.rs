//! What the node says to a shard and what it hears back. Both directions are bounded queues.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use bytes::Bytes;
use proto::{
    id::{PeerId, ShardId, TrackKey},
    media::{
        Codec, ConnectionQuality, Delivery, Encoding, MediaKind, Mid, Quality, Source, ViewSettings,
    },
    unit::Bitrate,
};
use tokio::sync::mpsc::Sender;

pub use crate::{
    flow::Flow,
    tap::{FeedPacket, SenderClock, TapBurst, TapId, TapPacket},
};

/// Which of a peer's connections is meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Pc {
    /// The one the client offers on: carries what it publishes, and in single mode everything.
    Publisher,
    /// The one the shard offers on in dual mode: carries what the client subscribes to.
    Subscriber,
}

/// How a peer is connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerMode {
    /// One connection, the client offers; subscriptions use sections the client made.
    Single,
    /// Two connections; the shard offers on the subscriber's.
    Dual,
}

/// What is known of a peer when it comes.
#[derive(Clone, Debug)]
pub struct PeerConfig {
    /// One connection or two.
    pub mode: PeerMode,
    /// Codecs the client may be sent and may send.
    pub codecs: Vec<Codec>,
    /// Whether data channels are opened on the subscriber connection in dual mode.
    pub data: bool,
}

/// What the media plane needs to know of a publication.
#[derive(Clone, Debug)]
pub struct TrackSpec {
    /// What it carries.
    pub kind: MediaKind,
    /// Where it comes from; decides default priority.
    pub source: Source,
    /// Announced encodings, smallest first; may be empty.
    pub encodings: Vec<Encoding>,
    /// Redundant audio must not be used.
    pub disable_red: bool,
    /// Nothing is forwarded while muted.
    pub muted: bool,
    /// The publisher may not pause sending in silence (Opus DTX is left out of the answer).
    pub disable_dtx: bool,
    /// Two channels of sound: both ends are told so, and the publisher gets a higher rate.
    pub stereo: bool,
}

/// The names a subscribed track gets in SDP: `a=msid:{stream} {track}`. Token characters, at most
/// 64 each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Msid {
    /// Stream id.
    pub stream: Arc<str>,
    /// Track id.
    pub track: Arc<str>,
}

/// A request of the node to the shard that owns the peer or track it names.
#[derive(Debug)]
pub enum Command {
    /// A peer comes.
    Open {
        /// Its id, chosen by the node.
        peer: PeerId,
        /// What is known of it.
        config: PeerConfig,
    },
    /// A peer goes; everything it published or received ends.
    Close {
        /// Which.
        peer: PeerId,
    },
    /// The client's offer on its publisher connection. Answered by [`Event::Answer`] or
    /// [`Event::Refused`].
    Offer {
        /// Whose.
        peer: PeerId,
        /// Echoed in the answer.
        request: u32,
        /// The description.
        sdp: String,
        /// What the client wishes to send pictures by, for each section; by what it offers first
        /// where nothing is said.
        codecs: Vec<(Mid, Codec)>,
    },
    /// The client's answer to the shard's last offer.
    Answer {
        /// Whose.
        peer: PeerId,
        /// The description.
        sdp: String,
    },
    /// A candidate of the client, in `candidate:` form; an empty one is ignored.
    Candidate {
        /// Whose.
        peer: PeerId,
        /// For which connection.
        pc: Pc,
        /// The candidate.
        candidate: String,
    },
    /// The client lost its network or signalling: in dual mode the shard offers again with new ICE
    /// credentials.
    Restart {
        /// Whose.
        peer: PeerId,
    },
    /// What arrives on `mid` of the publisher connection is `track`. May come before the offer that
    /// makes the section.
    Publish {
        /// Whose.
        peer: PeerId,
        /// On which section.
        mid: Mid,
        /// The track's key, chosen by the node.
        track: TrackKey,
        /// What is known of it.
        spec: TrackSpec,
    },
    /// A track ends; every subscription to it ends too.
    Unpublish {
        /// Which.
        track: TrackKey,
    },
    /// Media of a track stops or goes on by wish of its publisher or a moderator.
    Mute {
        /// Which.
        track: TrackKey,
        /// The new state.
        muted: bool,
    },
    /// A peer of this shard is to receive a track that may be published on another shard.
    Subscribe {
        /// Who.
        peer: PeerId,
        /// What.
        track: TrackKey,
        /// Where it is published.
        home: ShardId,
        /// What is known of it.
        spec: TrackSpec,
        /// Its names in SDP.
        msid: Msid,
    },
    /// A peer no longer receives a track.
    Unsubscribe {
        /// Who.
        peer: PeerId,
        /// What.
        track: TrackKey,
    },
    /// What a track is sent by, for the peers of this shard that are to receive it. Those that
    /// cannot are told of by [`Event::CodecMissing`]; they stay subscribed, and receive it when
    /// its codec changes to one that they have.
    Codec {
        /// Which track.
        track: TrackKey,
        /// Its codec.
        codec: Codec,
    },
    /// What a peer wants of a track.
    View {
        /// Who.
        peer: PeerId,
        /// What.
        track: TrackKey,
        /// How.
        settings: ViewSettings,
    },
    /// A peer would rather have pictures late than none: they are never paused for want of
    /// bandwidth.
    KeepPictures {
        /// Who.
        peer: PeerId,
    },
    /// A data message to several peers of this shard.
    Send {
        /// To whom.
        peers: Vec<PeerId>,
        /// How.
        delivery: Delivery,
        /// What.
        payload: Bytes,
        /// Clients that take less than [`Patience::waited_for`] may miss it. Otherwise a reliable
        /// message waits for as long as it takes.
        may_miss: bool,
    },
    /// Somebody outside the shards is to get packets as they came. One id may be opened on every
    /// shard, with clones of one queue; a full queue loses packets, which are counted. It ends
    /// when its receiver is dropped.
    Tap {
        /// Its id, chosen by the node.
        tap: TapId,
        /// Where packets go.
        out: Sender<TapBurst>,
    },
    /// A tap is to get a track of this shard, published already or not. Nothing comes while it is
    /// muted, and nothing after it ended.
    TapTrack {
        /// Which tap.
        tap: TapId,
        /// What.
        track: TrackKey,
        /// All encodings up to this; `None`: no longer any.
        quality_max: Option<Quality>,
    },
    /// A tap needs a key frame of a track of this shard.
    TapKeyframe {
        /// Of which track.
        track: TrackKey,
        /// Of which encoding.
        quality: Quality,
    },
    /// A tap ends.
    Untap {
        /// Which.
        tap: TapId,
    },
    /// A track begins here that no peer publishes: its packets come by [`Command::FeedPackets`]. It
    /// is subscribed to, muted and ended as any other.
    Feed {
        /// The track's key, chosen by the node.
        track: TrackKey,
        /// What is known of it.
        spec: TrackSpec,
    },
    /// Packets of a fed track, in order.
    FeedPackets {
        /// Of which track.
        track: TrackKey,
        /// The packets; best a whole picture at once, at most a few hundred.
        packets: Vec<FeedPacket>,
    },
    /// A fault for tests and demonstrations: caps what the peer is sent. `None` lifts the cap.
    LimitBandwidth {
        /// Whose.
        peer: PeerId,
        /// The cap.
        limit: Option<Bitrate>,
    },
    /// Ends the thread after closing every peer.
    Stop,
}

/// A media section as it is assigned after a negotiation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Section {
    /// Which.
    pub mid: Mid,
    /// What it carries.
    pub kind: MediaKind,
    /// Whether the client sends on it.
    pub inbound: bool,
    /// What the client receives on it, and its names; `None`: nothing.
    pub outbound: Option<(TrackKey, Msid)>,
}

/// Something the node should know.
#[derive(Debug)]
pub enum Event {
    /// The answer to [`Command::Offer`]. Names of outbound tracks are already in the text.
    Answer {
        /// For whom.
        peer: PeerId,
        /// Of which request.
        request: u32,
        /// The description.
        sdp: String,
        /// What each media section carries, in SDP order.
        sections: Vec<Section>,
    },
    /// A description could not be used.
    Refused {
        /// Whose.
        peer: PeerId,
        /// Of which request; `None` for an answer or candidate.
        request: Option<u32>,
        /// Why.
        error: crate::Error,
    },
    /// The shard's offer on the subscriber connection. One is outstanding at a time.
    Offer {
        /// For whom.
        peer: PeerId,
        /// The description.
        sdp: String,
        /// What each media section carries, in SDP order.
        sections: Vec<Section>,
    },
    /// In single mode the client must add this many receiving sections and offer again; 0 and 0:
    /// only offer again.
    SectionsNeeded {
        /// Who.
        peer: PeerId,
        /// How many for sound.
        audio: u32,
        /// How many for pictures.
        video: u32,
    },
    /// A connection came up (ICE and DTLS).
    Connected {
        /// Whose.
        peer: PeerId,
        /// Which.
        pc: Pc,
    },
    /// A connection was up and lost its path; it may come back.
    Disconnected {
        /// Whose.
        peer: PeerId,
        /// Which.
        pc: Pc,
    },
    /// The peer's transport failed for good; the shard has dropped it.
    Failed {
        /// Whose.
        peer: PeerId,
        /// Why.
        error: crate::Error,
    },
    /// A data message from a peer.
    Data {
        /// Whose.
        peer: PeerId,
        /// How it came.
        delivery: Delivery,
        /// What.
        payload: Bytes,
        /// Counts what the client has under way: it is held back as long as too much of what it
        /// counted exists.
        flow: Flow,
    },
    /// The first packet of an encoding arrived.
    MediaStarted {
        /// Of which track.
        track: TrackKey,
        /// Which encoding.
        quality: Quality,
        /// Codec that arrives.
        codec: Codec,
    },
    /// Loudness of speaking tracks changed. Only changes; active false ends one.
    Speakers {
        /// What changed.
        changes: Vec<SpeakerChange>,
    },
    /// The encodings of a track that somebody wants changed (highest wanted; `None`: nobody wants
    /// any).
    Wanted {
        /// Which track.
        track: TrackKey,
        /// The largest encoding wanted by anybody.
        quality_max: Option<Quality>,
    },
    /// A track's publisher fell silent though it should send, or is back. Mutes, shared screens on
    /// which nothing moves and pauses in speech are no silence.
    Silence {
        /// Which track.
        track: TrackKey,
        /// Whether it is silent.
        is_silent: bool,
    },
    /// Congestion paused a subscription, or it goes on.
    StreamState {
        /// Whose.
        peer: PeerId,
        /// What.
        track: TrackKey,
        /// Whether it is paused.
        paused: bool,
    },
    /// A peer does not receive a track because it has not offered its codec.
    CodecMissing {
        /// Who.
        peer: PeerId,
        /// What.
        track: TrackKey,
        /// The codec.
        codec: Codec,
    },
    /// A viewer of a fed track waits for a key frame.
    FeedKeyframe {
        /// Which track.
        track: TrackKey,
    },
    /// A subscription's first packet was sent.
    Subscribed {
        /// Who.
        peer: PeerId,
        /// What.
        track: TrackKey,
    },
    /// Connection quality of a peer changed.
    Quality {
        /// Whose.
        peer: PeerId,
        /// How good it is.
        quality: ConnectionQuality,
        /// Score, 1.0..=5.0 like a mean opinion score.
        score: f32,
    },
}

/// Loudness of one track.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SpeakerChange {
    /// Whose sound.
    pub track: TrackKey,
    /// Loudness, 0.0..=1.0, in eighths.
    pub level: f32,
    /// Whether it counts as speaking.
    pub active: bool,
}

/// How long a shard waits for clients that fall silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Patience {
    /// A publisher that should send and did not for so long is told of as silent.
    pub silent_after: Duration,
    /// A client of which nothing at all came for so long is given up.
    pub gone_after: Duration,
    /// Data messages that a client may miss do not wait for it when it takes less than this for
    /// some seconds.
    pub waited_for: Bitrate,
}

impl Default for Patience {
    fn default() -> Self {
        Self {
            silent_after: Duration::from_secs(15),
            gone_after: Duration::from_secs(90),
            waited_for: Bitrate::from_kbps(64),
        }
    }
}

/// Where a shard listens.
#[derive(Clone, Debug)]
pub struct ShardConfig {
    /// This shard.
    pub shard: ShardId,
    /// How many shards the node runs.
    pub shards: u8,
    /// The UDP address to bind; its port is this shard's own.
    pub udp: SocketAddr,
    /// Addresses put into candidates, each with this shard's UDP port (the bound address when
    /// empty).
    pub announce: Vec<SocketAddr>,
    /// Addresses of the shared ICE-TCP listener put into candidates; empty: no TCP.
    pub announce_tcp: Vec<SocketAddr>,
    /// Rate that a peer's bandwidth estimation starts from; `None`: no estimation (benchmarks).
    pub bwe_start: Option<Bitrate>,
    /// How long it waits for clients that fall silent.
    pub patience: Patience,
}

//! Commands from the node to a shard, and events back. Both directions are bounded queues.

use std::sync::Arc;

use bytes::Bytes;
use proto::{
    id::{DataTrackId, NodeId, PeerId, ShardId, TrackKey},
    media::{
        Codec, ConnectionQuality, Delivery, Encoding, MediaKind, Mid, PlayoutDelay, Quality,
        Source, ViewSettings,
    },
    unit::Bitrate,
};
use tokio::sync::mpsc::Sender;

pub use crate::{
    config::{ShardConfig, Timeouts},
    data_track::{DataRoute, DataSource},
    flow::Flow,
    measurement::Measurement,
    relay::*,
    tap::{InjectedPacket, SenderClock, TapBurst, TapId, TapPacket},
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

/// Configuration of a new peer.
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
    /// Audio or video.
    pub kind: MediaKind,
    /// Where it comes from; decides default priority.
    pub source: Source,
    /// Announced encodings, smallest first; may be empty.
    pub encodings: Vec<Encoding>,
    /// The publisher is not to send redundant audio.
    pub disable_red: bool,
    /// Frames are encrypted end to end. Subscribers then get no RED: browsers decrypt a packet
    /// before they unwrap it.
    pub is_encrypted: bool,
    /// Nothing is forwarded while muted.
    pub muted: bool,
    /// The publisher may not pause sending in silence (Opus DTX is left out of the answer).
    pub disable_dtx: bool,
    /// Stereo audio: signalled to both ends, and the publisher gets a higher rate.
    pub stereo: bool,
}

/// The names a subscribed track gets in SDP: `a=msid:{stream} {track}`. Token characters, at most
/// 64 each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrackNames {
    /// Stream id.
    pub stream: Arc<str>,
    /// Track id.
    pub track: Arc<str>,
}

/// A request of the node to the shard that owns the peer or track it names.
#[derive(Debug)]
pub enum ShardCommand {
    /// Adds a peer.
    Open {
        /// Its id, chosen by the node.
        peer: PeerId,
        /// The peer's configuration.
        config: PeerConfig,
    },
    /// Removes a peer; everything it published or received ends.
    Close { peer: PeerId },
    /// The client's offer on its publisher connection. Answered by [`ShardEvent::Answer`] or
    /// [`ShardEvent::Refused`].
    Offer {
        peer: PeerId,
        /// Echoed in the answer.
        request: u32,
        /// The description.
        sdp: String,
        /// The client's preferred video codec per section; by default the first it offers.
        codecs: Vec<(Mid, Codec)>,
    },
    /// The client's answer to the shard's last offer.
    Answer {
        peer: PeerId,
        /// The description.
        sdp: String,
    },
    /// A candidate of the client, in `candidate:` form; an empty one is ignored.
    Candidate {
        peer: PeerId,
        /// The connection.
        pc: Pc,
        candidate: String,
    },
    /// The client lost its network or signalling: in dual mode the shard offers again with new ICE
    /// credentials.
    Restart { peer: PeerId },
    /// Before the first offer: the client's one connection comes from another node.
    Restore {
        peer: PeerId,
        /// The name of the track that it receives in each section.
        sections: Vec<(Mid, String)>,
        /// Label and SCTP stream of its data channels.
        channels: Vec<(String, u16)>,
        /// The other node's last [`ShardEvent::SimulcastSsrcs`].
        ssrcs: String,
    },
    /// [`Self::Close`] without a word to the client, which goes on at another node.
    Abandon { peer: PeerId },
    /// What arrives on `mid` of the publisher connection is `track`. May come before the offer that
    /// makes the section. A known track changes its origin or its section, as with
    /// [`Self::RelayTrack`].
    Publish {
        peer: PeerId,
        /// The media section's id.
        mid: Mid,
        /// The track's key, chosen by the node.
        track: TrackKey,
        /// The track's properties.
        spec: TrackSpec,
    },
    /// A track ends; every subscription to it ends too.
    Unpublish { track: TrackKey },
    /// The publisher or a moderator mutes or unmutes a track.
    Mute {
        track: TrackKey,
        /// The new state.
        muted: bool,
    },
    /// A peer of this shard is to receive a track that may be published on another shard.
    Subscribe {
        peer: PeerId,
        track: TrackKey,
        /// Where it is published.
        home: ShardId,
        /// The track's properties.
        spec: TrackSpec,
        /// Its names in SDP.
        msid: TrackNames,
        /// Its codec, if known: see [`Self::Codec`].
        codec: Option<Codec>,
    },
    /// A peer no longer receives a track.
    Unsubscribe { peer: PeerId, track: TrackKey },
    /// A track's codec, for its subscribers on this shard. Those that lack it are reported by
    /// [`ShardEvent::CodecMissing`]; they stay subscribed, and receive the track when its codec
    /// changes to one they support.
    Codec { track: TrackKey, codec: Codec },
    /// To every shard: a track has other encodings than it began with.
    Encodings {
        track: TrackKey,
        /// Smallest first.
        encodings: Vec<Encoding>,
    },
    /// What a peer wants of a track.
    View {
        peer: PeerId,
        track: TrackKey,
        /// The viewer's settings.
        settings: ViewSettings,
    },
    /// The peer prefers late video to none: it is never paused for lack of bandwidth.
    NeverPauseVideo { peer: PeerId },
    /// Bounds the playout delay of the video that a peer receives.
    PlayoutDelay {
        peer: PeerId,
        /// `None`: it follows the path alone.
        delay: Option<PlayoutDelay>,
    },
    /// A data message to several peers of this shard.
    Send {
        /// The recipients.
        peers: Vec<PeerId>,
        /// Reliable or lossy.
        delivery: Delivery,
        /// The message.
        payload: Bytes,
        /// Whether it goes to a whole room. Its sender then does not wait for clients that are
        /// slower than [`Timeouts::data_rate_min`].
        is_broadcast: bool,
    },
    /// Says where the packets of a data track go from this shard, in place of what was said before.
    RouteDataTrack {
        track: DataTrackId,
        /// `None`: the shard has nothing to do with it any more.
        route: Option<Box<DataRoute>>,
    },
    /// Before the first offer: the client does not open its data channels in band (RFC 8832).
    NegotiateChannels {
        peer: PeerId,
        /// Label and SCTP stream of each.
        channels: Vec<(String, u16)>,
    },
    /// The peer reads packet trailers, so they stay on the video that it receives.
    KeepPacketTrailers { peer: PeerId },
    /// The peer gets each encrypted track in a section that has carried no other.
    AvoidUsedSections { peer: PeerId },
    /// Opens a tap: a consumer outside the shards that receives unmodified packets. One id may be
    /// opened on every shard, with clones of one queue; a full queue loses packets, which are
    /// counted. It ends when its receiver is dropped.
    Tap {
        /// Its id, chosen by the node.
        tap: TapId,
        /// Where packets go.
        out: Sender<TapBurst>,
    },
    /// A tap is to get a track of this shard, published already or not. Nothing comes while it is
    /// muted, and nothing after it ended.
    TapTrack {
        tap: TapId,
        track: TrackKey,
        /// All encodings up to this; `None`: no longer any.
        quality_max: Option<Quality>,
    },
    /// A tap needs a key frame of a track of this shard.
    TapKeyframe {
        track: TrackKey,
        /// The encoding.
        quality: Quality,
    },
    /// A tap ends.
    Untap { tap: TapId },
    /// A track begins here that no peer publishes: its packets come by
    /// [`ShardCommand::InjectPackets`]. It is subscribed to, muted and ended as any other.
    InjectTrack {
        /// The track's key, chosen by the node.
        track: TrackKey,
        /// The track's properties.
        spec: TrackSpec,
    },
    /// Packets of an injected track, in order.
    InjectPackets {
        track: TrackKey,
        /// The packets; best a whole frame at once, at most a few hundred.
        packets: Vec<InjectedPacket>,
    },
    /// Concerns the links to another node.
    Relay {
        /// The other node.
        node: NodeId,
        /// What to do.
        command: RelayCommand,
    },
    /// A track of another node enters this one here. A known track changes its origin: subscribers
    /// keep their SSRC and section, and go on with the next key frame.
    RelayTrack {
        /// The track's key on this node.
        track: TrackKey,
        /// Where it is published.
        node: NodeId,
        /// The track's properties.
        spec: TrackSpec,
    },
    /// To every shard: a track has begun at another home. Its taps must be set up again there.
    MoveTrack {
        track: TrackKey,
        /// Its new home.
        home: ShardId,
    },
    /// A fault for tests and demonstrations: caps what the peer is sent. `None` lifts the cap.
    LimitBandwidth {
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
    /// The media section's id.
    pub mid: Mid,
    /// Audio or video.
    pub kind: MediaKind,
    /// Whether the client sends on it.
    pub inbound: bool,
    /// What the client receives on it, and its names; `None`: nothing.
    pub outbound: Option<(TrackKey, TrackNames)>,
}

/// Something the node should know.
#[derive(Debug)]
pub enum ShardEvent {
    /// The answer to [`ShardCommand::Offer`]. Names of outbound tracks are already in the text.
    Answer {
        peer: PeerId,
        /// The request id.
        request: u32,
        /// The description.
        sdp: String,
        /// What each media section carries, in SDP order.
        sections: Vec<Section>,
    },
    /// A description could not be used.
    Refused {
        peer: PeerId,
        /// Of which request; `None` for an answer or candidate.
        request: Option<u32>,
        /// The cause.
        error: crate::Error,
    },
    /// The shard's offer on the subscriber connection. One is outstanding at a time.
    Offer {
        peer: PeerId,
        /// The description.
        sdp: String,
        /// What each media section carries, in SDP order.
        sections: Vec<Section>,
    },
    /// In single mode the client must add this many receiving sections and offer again; 0 and 0:
    /// only offer again.
    SectionsNeeded {
        peer: PeerId,
        /// Number of audio sections.
        audio: u32,
        /// Number of video sections.
        video: u32,
    },
    /// A connection came up (ICE and DTLS).
    Connected {
        peer: PeerId,
        /// The connection.
        pc: Pc,
    },
    /// A connection was up and lost its path; it may come back.
    Disconnected {
        peer: PeerId,
        /// The connection.
        pc: Pc,
    },
    /// The peer's transport failed for good; the shard has dropped it.
    Failed {
        peer: PeerId,
        /// The cause.
        error: crate::Error,
    },
    /// A data message from a peer.
    Data {
        peer: PeerId,
        /// Reliable or lossy.
        delivery: Delivery,
        /// The message.
        payload: Bytes,
        /// Accounts for the client's messages in flight: backpressure applies while too many
        /// counted bytes are alive.
        flow: Flow,
    },
    /// The first packet of an encoding arrived.
    MediaStarted {
        track: TrackKey,
        /// The encoding.
        quality: Quality,
        /// Codec that arrives.
        codec: Codec,
    },
    /// Audio level of speaking tracks changed. Only changes; active false ends one.
    Speakers {
        /// What changed.
        changes: Vec<SpeakerChange>,
    },
    /// A track's wanted encodings changed (dynacast).
    WantedLayers {
        track: TrackKey,
        /// The highest wanted encoding; `None`: none is wanted.
        quality_max: Option<Quality>,
    },
    /// A track that should be sending timed out, or resumed. Muted tracks, static screen shares and
    /// pauses in speech do not time out.
    TrackTimeout {
        track: TrackKey,
        /// Whether it has timed out.
        is_silent: bool,
    },
    /// Congestion paused a subscription, or it goes on.
    StreamState {
        peer: PeerId,
        track: TrackKey,
        /// Whether it is paused.
        paused: bool,
    },
    /// A peer's simulcast encodings have new SSRCs.
    SimulcastSsrcs {
        peer: PeerId,
        /// All of them, for [`ShardCommand::Restore`].
        ssrcs: String,
    },
    /// A peer does not receive a track because it has not offered its codec.
    CodecMissing { peer: PeerId, track: TrackKey, codec: Codec },
    /// A viewer of an injected track waits for a key frame.
    InjectedKeyframeRequest { track: TrackKey },
    /// A subscriber is ready for a track's packets. Agents send none before they hear of it.
    Subscribed { peer: PeerId, track: TrackKey },
    /// Concerns the links to another node.
    Relay(RelayEvent),
    /// The connections of some peers over the last seconds. It may be lost.
    Measured(Vec<(PeerId, Measurement)>),
    /// Connection quality of a peer changed.
    Quality {
        peer: PeerId,
        /// How good it is.
        quality: ConnectionQuality,
        /// Score, 1.0..=5.0 like a mean opinion score.
        score: f32,
    },
}

/// Audio level of one track.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SpeakerChange {
    /// The audio track.
    pub track: TrackKey,
    /// Audio level, 0.0..=1.0, in eighths.
    pub level: f32,
    /// Whether it counts as speaking.
    pub active: bool,
}

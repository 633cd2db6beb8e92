//! Interface between the handlers of calls and the control loop: requests, replies and session
//! events.
//!
//! The handlers hold no room state. They send [`ControlLoopRequest`]s over one bounded queue and
//! receive each session's [`SessionEvent`]s over a bounded queue of its own; a session that does
//! not drain its queue is ended by the node with [`Leave`] and a counter, never buffered without
//! bound.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use bytes::Bytes;
pub use proto::error::NodeError;
use proto::{
    grant::Grant,
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    media::{Codec, ConnectionQuality, Delivery, MediaKind, Mid, Quality, ViewSettings},
    room::{
        Device, LeaveReason, Participant, Publication, Room, RoomSettings,
        command::TokenDates,
        model::{Audience, TrackAccess},
    },
};
use tokio::sync::{mpsc, oneshot};

mod call;
mod client;
mod data_tracks;
mod migration;
mod observer;
mod room_policy;
mod roster;
mod viewer;

pub use self::{
    call::{AdminAnswer, AdminCall},
    client::RoomsClient,
    data_tracks::{DataTrackMessage, ReceivedDataTrack},
    migration::{ClientState, Migration},
    observer::RoomObserver,
    room_policy::{HistoryPolicy, RoomPolicy},
    roster::{EncodeOnce, RosterEntry, RosterUpdate},
    viewer::ViewerMessage,
};

/// The queue towards the node.
pub type Requests = mpsc::Sender<ControlLoopRequest>;

/// Reply channel. Dropped without a reply if the node is stopping.
pub type Reply<T> = oneshot::Sender<Result<T, NodeError>>;

/// A request from a handler to the control loop.
#[derive(Debug)]
pub enum ControlLoopRequest {
    /// A participant joins.
    Join {
        /// The join parameters.
        join: Box<Join>,
        /// Answered when the participant is in the room.
        reply: Reply<JoinedSession>,
    },
    /// A participant of another node goes on here.
    Migrate {
        /// The session and its state.
        migration: Box<Migration>,
        /// Answered when this node is the host.
        reply: Reply<JoinedSession>,
    },
    /// The node stops: its participants are to go to other nodes.
    Drain {
        /// The wait before the first batch.
        start_after: Duration,
        /// Answered when none is left.
        reply: Reply<()>,
    },
    /// Whether a stopping node leaves a resuming session to another node.
    Release {
        session: ParticipantSid,
        /// The resume came through another node.
        is_forwarded: bool,
        /// Answered at once.
        reply: Reply<bool>,
    },
    /// What a resuming session would find if it joined now.
    Resync {
        session: ParticipantSid,
        /// Answered at once; `None` if the session has ended.
        reply: Reply<Option<JoinedSession>>,
    },
    /// Whether a join would be admitted; nothing changes.
    Validate {
        room: RoomName,
        /// The joining identity.
        identity: Identity,
        /// Its rights and description.
        grant: Box<Grant>,
        /// How old its token is.
        token: TokenDates,
        /// Answered at once.
        reply: Reply<()>,
    },
    /// A message of a session that joined. Not answered; results come as [`SessionEvent`]s.
    Session { session: ParticipantSid, message: SessionMessage },
    /// A call of an administrator or back end; rights were already checked.
    Api {
        call: AdminCall,
        /// Answered when done.
        reply: Reply<AdminAnswer>,
    },
    /// A request that is part of a sampled trace.
    Traced {
        /// The parent of its proposals' spans.
        parent: platform_telemetry::traces::Parent,
        request: Box<Self>,
    },
}

impl ControlLoopRequest {
    /// Carries the caller's trace through the queue, if it is sampled.
    #[must_use]
    pub fn in_current_trace(self) -> Self {
        let parent = platform_telemetry::traces::Parent::current();
        if parent.is_sampled() { Self::Traced { parent, request: Box::new(self) } } else { self }
    }
}

/// A join request whose token was already verified.
#[derive(Debug)]
pub struct Join {
    /// The room to join.
    pub room: RoomName,
    /// The participant's identity.
    pub identity: Identity,
    /// Its rights and description.
    pub grant: Grant,
    /// How old its token is; `None`: something else than a token lets it in, which cannot be
    /// revoked.
    pub token: Option<TokenDates>,
    /// One peer connection or two.
    pub single_pc: bool,
    /// Whether others' tracks are subscribed by themselves.
    pub auto_subscribe: bool,
    /// Opaque client-to-client protocol number.
    pub client_protocol: i32,
    /// Opaque client-to-client capabilities.
    pub capabilities: Vec<i32>,
    /// What the client says of itself.
    pub device: Device,
    /// Codecs the client is allowed to use here.
    pub codecs: Vec<Codec>,
    /// Settings for the room if it has to be opened; `None`: the configured defaults.
    pub create: Option<RoomSettings>,
    /// Where the session's events go.
    pub events: mpsc::Sender<SessionEvent>,
}

/// The result of a successful join.
#[derive(Debug)]
pub struct JoinedSession {
    /// The joined participant.
    pub participant: Participant,
    pub room: Room,
    /// All other visible participants.
    pub others: Vec<RosterEntry>,
}

/// Which peer connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Pc {
    /// The one the client offers on.
    Publisher,
    /// The one the node offers on, in dual mode.
    Subscriber,
}

/// A track that a client is about to publish.
#[derive(Clone, Debug)]
pub struct PublishIntent {
    /// The client's own id of the track, also found in its offer.
    pub cid: String,
    /// What will be published; `sid` is minted by the node and empty here.
    pub publication: Publication,
    /// The publication this cid belongs to as a second codec, if it is one.
    pub backup_of: Option<BackupOf>,
}

/// The publication that a backup codec is announced for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupOf {
    pub track: TrackSid,
    /// Its publisher wants to send both codecs at once, instead of changing to the backup.
    pub is_simulcast: bool,
}

/// A message of a session.
#[derive(Debug)]
pub enum SessionMessage {
    /// The client's offer; `sending` maps its sending sections to the client's track ids.
    Offer {
        /// Echoed in [`SessionEvent::Answer`].
        request: u32,
        sdp: String,
        /// Sections the client sends on, with its track id and kind.
        sending: Vec<(Mid, String, MediaKind)>,
        /// Preferred video codecs, for the sections that have one.
        codecs: Vec<(Mid, Codec)>,
    },
    /// The client's answer to the node's last offer.
    Answer { sdp: String },
    /// A candidate of the client.
    Candidate {
        /// For which connection.
        pc: Pc,
        /// In `candidate:` form.
        candidate: String,
    },
    /// A track will come. Answered by [`SessionEvent::Published`] or
    /// [`SessionEvent::PublishRefused`].
    Publish(Box<PublishIntent>),
    /// A track of its own ends.
    Unpublish { track: TrackSid },
    /// A track of its own is muted or unmuted.
    Mute {
        track: TrackSid,
        /// The new state.
        muted: bool,
    },
    /// Subscribes or unsubscribes.
    Subscribe {
        tracks: BTreeSet<TrackSid>,
        /// The new state.
        subscribed: bool,
    },
    /// What it wants of tracks it receives.
    View {
        tracks: Vec<TrackSid>,
        /// The subscription settings.
        settings: ViewSettings,
    },
    /// Never pause subscribed video for lack of bandwidth: the client prefers delay.
    DisableVideoPause,
    /// The client reads packet trailers, so they stay on the video that it receives.
    KeepPacketTrailers,
    /// Before the first offer: label and SCTP stream of channels that the client does not open in
    /// band.
    NegotiateChannels(Vec<(String, u16)>),
    /// Concerns data tracks.
    DataTracks(DataTrackMessage),
    /// Who may subscribe to its tracks.
    SetAudience {
        /// The new audience.
        audience: Audience,
        /// Allowed subscribers that are given by sid.
        by_session: BTreeMap<ParticipantSid, TrackAccess>,
    },
    /// Changes its own name, data or attributes. Answered by [`SessionEvent::Updated`].
    Update {
        /// Echoed in the answer.
        request: u32,
        /// New name, if any.
        name: Option<String>,
        /// New metadata, if any.
        metadata: Option<String>,
        /// Attributes to set; empty values delete.
        attributes: BTreeMap<String, String>,
    },
    /// Audio features of a track of its own.
    UpdateTrack {
        track: TrackSid,
        /// As the client numbers them.
        audio_features: Vec<i32>,
    },
    /// A data message, already rewritten for its receivers.
    Data {
        /// Reliable or lossy.
        delivery: Delivery,
        /// Recipients; if `to_sids` is empty too, all other participants.
        to: Vec<Identity>,
        /// To which sessions.
        to_sids: Vec<ParticipantSid>,
        payload: Bytes,
    },
    /// The client resumed on a new socket: an ICE restart follows from its side, or is wanted from
    /// ours in dual mode.
    Resumed,
    /// The participant leaves.
    Leave { reason: LeaveReason },
    /// A fault for demonstrations, only in `--dev`.
    Simulate(Simulation),
}

/// Faults a client may ask for in `--dev`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Simulation {
    /// Every participant in the room seems to speak for this many seconds.
    Speakers {
        /// The duration.
        seconds: u32,
    },
    /// The node forgets the session, as if it had died.
    NodeFailure,
    /// Caps what the session is sent, in bits per second; 0 lifts the cap.
    SubscriberBandwidth {
        /// The cap.
        bps: u64,
    },
}

/// A media section as negotiated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Section {
    /// The section's mid.
    pub mid: Mid,
    /// What it carries.
    pub kind: MediaKind,
    /// Whether the client sends on it.
    pub inbound: bool,
    /// What the client receives on it: its owner and itself.
    pub outbound: Option<(ParticipantSid, TrackSid)>,
}

/// Something a session's client should know.
#[derive(Clone, Debug)]
pub enum SessionEvent {
    /// The answer to the client's offer. Names of outbound tracks are already in the text.
    Answer {
        /// The request id.
        request: u32,
        sdp: String,
        /// What each section carries, in SDP order.
        sections: Vec<Section>,
    },
    /// The node's offer (dual mode).
    Offer {
        sdp: String,
        /// What each section carries, in SDP order.
        sections: Vec<Section>,
    },
    /// The client should add receiving sections and offer again; 0 and 0: only offer again (single
    /// mode).
    SectionsNeeded {
        /// Audio sections.
        audio: u32,
        /// Video sections.
        video: u32,
    },
    /// A session description or candidate was refused.
    NegotiationRefused {
        /// Of which request, for an offer.
        request: Option<u32>,
        refusal: NodeError,
    },
    /// A track of its own was accepted.
    Published {
        /// The client's own id.
        cid: String,
        /// The publication with its sid.
        publication: Publication,
    },
    /// A track of its own was refused.
    PublishRefused {
        /// The client's own id.
        cid: String,
        refusal: NodeError,
    },
    /// A track of its own ended by decision of the node or a moderator.
    Unpublished { track: TrackSid },
    /// A moderator muted or unmuted a track of its own.
    Muted {
        track: TrackSid,
        /// The new state.
        muted: bool,
    },
    /// Its own participant changed.
    OwnParticipant(Participant),
    /// Participants joined, changed or left. The whole room gets the same update, so the session
    /// must skip its own entry.
    Roster(RosterUpdate),
    /// The room changed.
    Room(EncodeOnce<Room>),
    /// Its rights changed: itself, with the new ones.
    Permission(Participant),
    /// Loudness of others (and itself) changed.
    Speakers(Vec<Speaker>),
    /// Connection quality of participants.
    Quality(Vec<(ParticipantSid, ConnectionQuality, f32)>),
    /// Congestion paused tracks it receives, or they go on.
    StreamState(Vec<(ParticipantSid, TrackSid, bool)>),
    /// One of its tracks got its first subscriber.
    FirstSubscriber { track: TrackSid },
    /// The highest quality of one of its tracks that any subscriber needs (dynacast); `None` if
    /// there is no demand.
    SubscribedQuality {
        track: TrackSid,
        codec: Option<Codec>,
        /// The largest wanted.
        quality_max: Option<Quality>,
    },
    /// A publisher allowed or forbade it a track.
    Access {
        publisher: ParticipantSid,
        track: TrackSid,
        /// Whether it is allowed.
        allowed: bool,
    },
    /// A subscription cannot be served.
    SubscriptionRefused { track: TrackSid, refusal: NodeError },
    /// The answer to [`SessionMessage::Update`].
    Updated {
        /// The request id.
        request: u32,
        /// Done, or why not.
        result: Result<(), NodeError>,
    },
    /// A data message of this session's own client, to be rewritten and sent back as
    /// [`SessionMessage::Data`].
    DataFromClient {
        /// How it came.
        delivery: Delivery,
        payload: Bytes,
    },
    /// One of its data tracks could not be published or unpublished.
    DataTrackRefused {
        /// The client's handle.
        handle: u16,
        refusal: NodeError,
    },
    /// All data tracks that it receives from now on.
    DataTracksReceived(Vec<ReceivedDataTrack>),
    /// It has been moved to another room; everything of the old room is void. The client keeps its
    /// connections.
    Moved(Box<Moved>),
    /// What another node needs to tell its simulcast encodings apart; opaque.
    SimulcastSsrcs(String),
    /// The node stops: the client should resume, which may take it to another node.
    HandOver,
    /// The session is over; nothing follows.
    Leave(Leave),
}

/// Where a session was moved.
#[derive(Clone, Debug)]
pub struct Moved {
    /// The new room.
    pub room: Room,
    /// Itself, with its new sid.
    pub participant: Participant,
    /// The other participants there.
    pub others: Vec<RosterEntry>,
}

/// How loud a participant is.
#[derive(Clone, Debug, PartialEq)]
pub struct Speaker {
    pub sid: ParticipantSid,
    /// Loudness, 0.0..=1.0.
    pub level: f32,
    /// Whether it speaks.
    pub active: bool,
}

/// How a session ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leave {
    pub reason: LeaveReason,
    /// Whether the client should join again by itself.
    pub rejoin: bool,
}

//! Signalling state machine of a participant: client requests and node events in, responses and
//! messages for the node out. Pure: no sockets, no clocks, no waiting.
//!
//! Call one `handle_*`, then take [`Signal::poll_output`] until it is empty, then wait until
//! [`Signal::poll_timeout`]. The first response on a socket is `join`, or `reconnect` after a
//! resume. Changes during a disconnection are sent afterwards as one full update, and the few
//! responses that a client would wait for are buffered.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, VecDeque},
    time::Duration,
};

use bytes::Bytes;
use livekit_protocol as pb;
use pb::signal_response::Message as Response;
use platform_auth::{Description, JOB_CLAIM, SESSION_CLAIM, Token};
use prost::Message as _;
use proto::{
    grant::{ParticipantKind, Permission},
    id::{Identity, ParticipantSid, RoomName},
    media::{MediaKind, Source},
    room::{LeaveReason, Participant, Room},
    time::{Instant, LogTime},
};

use self::{
    data_blobs::DataBlobQueue,
    data_tracks::OwnDataTrack,
    migration::{Migration, SSRCS_CLAIM},
    missed::MissedEvents,
};
pub use self::{
    data_blobs::{DataBlobAnswer, DataBlobRequest},
    profile::{Failover, MeetingRights, Profile},
};
use super::{convert, negotiate::Uplink, roster_frames};
use crate::node_api::{ClientState, JoinedSession, RosterEntry, SessionMessage};

mod channels;
mod data_blobs;
mod data_tracks;
mod event;
mod migration;
mod missed;
mod profile;
mod request;
#[cfg(test)]
mod tests;

/// Ping interval of a single node, in seconds.
pub const PING_EVERY_S: i32 = 5;
/// Ping timeout of a single node, in seconds.
pub const PING_AFTER_MAX_S: i32 = 15;
/// A participant gets a fresh token this often.
pub const REFRESH_EVERY: Duration = Duration::from_secs(300);
/// What changes of a participant is in a fresh token too, but tokens are signed no more often than
/// this.
pub const REFRESH_PAUSE: Duration = Duration::from_secs(1);
/// A fresh token is valid this long: twice [`REFRESH_EVERY`], so that one may be missed. A join
/// token with a later expiry keeps it, so that a laptop that slept for an hour can reconnect.
pub const REFRESHED_FOR: Duration = Duration::from_secs(600);
/// Responses kept for a client that is away.
pub const MISSED_MAX: usize = 64;
/// Most departures buffered for a disconnected client.
pub const DEPARTED_MAX: usize = proto::room::model::PARTICIPANTS_MAX as usize;
/// Changes of its own description a client may have under way.
pub const UPDATES_MAX: usize = 32;
/// The protocol number we speak.
pub const PROTOCOL: i32 = 18;
/// The LiveKit server version that clients gate their behaviour on. Not our version.
pub const DIALECT_VERSION: &str = "1.13.5";

/// Where tracks may come from.
const SOURCES: [Source; 5] = [
    Source::Unknown,
    Source::Camera,
    Source::Microphone,
    Source::ScreenShare,
    Source::ScreenShareAudio,
];

/// A frame that is not a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the signal frame could not be read")]
pub struct FrameError;

/// Reads one binary frame. `None`: a request that we do not know, or an empty one.
///
/// # Errors
/// [`FrameError`] when it is not a request at all.
pub fn decode_frame(frame: &[u8]) -> Result<Option<pb::signal_request::Message>, FrameError> {
    pb::SignalRequest::decode(frame).map(|request| request.message).map_err(|_| FrameError)
}

/// The two clocks at one moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Moment {
    /// For timers.
    pub at: Instant,
    /// For timestamps in responses and tokens.
    pub wall: LogTime,
}

/// What the session wants done, in order.
#[derive(Debug)]
pub enum SignalOutput {
    /// Send this to the client.
    Send(Box<Response>),
    /// Send this encoded response to the client.
    Frame(Bytes),
    /// Send the client the frame of [`roster_frames::join`].
    Join {
        /// The response without the other participants.
        response: Box<pb::JoinResponse>,
        /// The other participants.
        others: Vec<RosterEntry>,
    },
    /// Sign this and send it as the client's fresh token.
    Refresh(Box<Token>),
    /// Sign the token, put it into the response and send that; the session has a new sid.
    Moved {
        /// The new sid.
        sid: ParticipantSid,
        /// The response without its token.
        response: Box<pb::RoomMovedResponse>,
        token: Box<Token>,
    },
    /// Send this to the node.
    Node(Box<SessionMessage>),
    /// Ask the node for the room and its participants, then call [`Signal::handle_roster`].
    Resync,
    /// Have the node take the participant over before anything that follows; if it cannot, call
    /// [`Signal::fail_migration`].
    Migrate(Box<ClientState>),
    /// Carry this out for the participant, then call [`Signal::handle_data_blob`]. No other
    /// follows until then.
    DataBlob {
        /// The participant's room.
        room: RoomName,
        request: Box<DataBlobRequest>,
    },
    /// Close the socket after what was sent; the session goes on.
    Close,
    /// The session is over: send what is waiting, close the socket, forget it.
    End,
}

/// One participant's signalling.
#[derive(Debug)]
pub struct Signal {
    profile: Profile,
    me: SelfInfo,
    rights: MeetingRights,
    link: SocketState,
    uplink: Uplink,
    /// Its own data tracks, by the client's handle.
    data_tracks: BTreeMap<u16, OwnDataTrack>,
    updates: Updates,
    data_blobs: DataBlobQueue,
    offers: u32,
    /// The peer connections whose candidates were trickled.
    trickled: BTreeSet<i32>,
    data_sequence: u32,
    refresh_at: Instant,
    refreshed_at: Option<Instant>,
    fault: Option<ResumeFault>,
    migration: Option<Box<Migration>>,
    missed: MissedEvents,
    outputs: VecDeque<SignalOutput>,
}

/// The session's own participant.
#[derive(Debug)]
struct SelfInfo {
    sid: ParticipantSid,
    identity: Identity,
    kind: ParticipantKind,
    permission: Permission,
    description: Description,
    room: RoomName,
}

/// Whether there is a socket.
#[derive(Debug)]
enum SocketState {
    /// The first one is expected.
    Expected {
        joined: Box<JoinedSession>,
        opening: Vec<pb::signal_request::Message>,
        until: Instant,
    },
    /// There is one.
    Up,
    /// It was lost, and may come back until then.
    Lost { until: Instant },
    /// The session is over.
    Over,
}

/// A fault asked for by a simulation, for the next resume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ResumeFault {
    AfterReconnect,
    BeforeAnyMessage,
}

/// Changes of its own description that the node has not answered yet, by our number.
#[derive(Debug, Default)]
struct Updates {
    last: u32,
    pending: HashMap<u32, pb::UpdateParticipantMetadata>,
}

impl Signal {
    /// A session that was admitted and whose first socket is expected. `opening` is handled right
    /// after `join`.
    #[must_use]
    pub fn new(
        now: Moment,
        mut profile: Profile,
        joined: JoinedSession,
        opening: Vec<pb::signal_request::Message>,
    ) -> Self {
        profile.token.date_if_undated(joined.participant.joined_at.as_secs());
        let uplink = Uplink::new(profile.codecs.clone());
        let until = now.at + profile.resume_after_max;
        Self {
            me: SelfInfo::of(&joined.participant, &joined.room),
            rights: MeetingRights::default(),
            link: SocketState::Expected { joined: Box::new(joined), opening, until },
            uplink,
            data_tracks: BTreeMap::new(),
            updates: Updates::default(),
            data_blobs: DataBlobQueue::default(),
            offers: 0,
            trickled: BTreeSet::new(),
            data_sequence: 0,
            refresh_at: now.at + REFRESH_EVERY,
            refreshed_at: None,
            fault: None,
            migration: None,
            missed: MissedEvents::default(),
            outputs: VecDeque::new(),
            profile,
        }
    }

    /// A socket connected, for the join or a resume.
    pub fn handle_connected(&mut self, now: Moment) {
        match std::mem::replace(&mut self.link, SocketState::Up) {
            SocketState::Expected { joined, .. } if self.profile.failover == Failover::Migrated => {
                self.begin_migration(now, joined.participant);
            }
            SocketState::Up | SocketState::Lost { .. } if self.migration.is_some() => {
                self.send_reconnect();
            }
            SocketState::Expected { joined, opening, until: _ } => {
                self.profile.token.other.remove(SSRCS_CLAIM);
                self.send_join(*joined);
                self.refresh(now);
                self.configure_downlink();
                self.negotiate_channels();
                self.subscribe_to_data_tracks();
                opening.into_iter().for_each(|message| self.on_request(now, message));
            }
            SocketState::Up | SocketState::Lost { .. } => self.on_resumed(now),
            SocketState::Over => self.end(),
        }
    }

    /// The socket broke or was closed without a good-bye.
    pub fn handle_disconnected(&mut self, now: Moment) {
        if matches!(self.link, SocketState::Up) {
            self.link = SocketState::Lost { until: now.at + self.profile.resume_after_max };
        }
    }

    /// A request of the client.
    pub fn handle_request(&mut self, now: Moment, request: pb::signal_request::Message) {
        if matches!(self.link, SocketState::Up) {
            match self.migration.take() {
                Some(migration) => self.on_migration_request(now, migration, request),
                None => self.on_request(now, request),
            }
        }
    }

    /// An event of the node.
    pub fn handle_event(&mut self, now: Moment, event: crate::node_api::SessionEvent) {
        if !matches!(self.link, SocketState::Over) {
            self.on_event(now, event);
        }
    }

    /// The answer to [`SignalOutput::Resync`]: the room and its participants, as they are now.
    pub fn handle_roster(&mut self, current: Option<&JoinedSession>) {
        let MissedEvents { responses, mut departed } = std::mem::take(&mut self.missed);
        let others = current.iter().flat_map(|current| &current.others);
        let others: Vec<_> = others.filter(|other| self.sees(other)).collect();
        for other in &others {
            departed.remove(&other.sid);
        }

        // Clients know others by identity, so one that has joined again must come last.
        let own = current.map(|current| self.info(&current.participant).encode_to_vec());
        let mut infos: Vec<_> = departed.values().map(roster_frames::info).collect();
        infos.extend(own.as_deref());
        infos.extend(others.into_iter().map(roster_frames::info));
        if !infos.is_empty() {
            self.send_frame(roster_frames::update(&infos));
        }

        if let Some(JoinedSession { participant, room, .. }) = current {
            self.me.permission = participant.permission.clone();
            self.me.description = Description::of(participant);
            self.send(Response::RoomUpdate(pb::RoomUpdate { room: Some(convert::room(room)) }));
        }
        for response in responses {
            self.send(response);
        }
        self.start_data_blob_request();
    }

    /// The time of [`Self::poll_timeout`] has come.
    pub fn handle_timeout(&mut self, now: Moment) {
        if self.migration.as_ref().is_some_and(|migration| migration.until <= now.at) {
            return self.fail_migration("timeout");
        }
        match &self.link {
            SocketState::Expected { until, .. } | SocketState::Lost { until }
                if *until <= now.at =>
            {
                self.send_to_node(SessionMessage::Leave { reason: LeaveReason::SignalLost });
                self.end();
            }
            SocketState::Up if self.refresh_at <= now.at => self.refresh(now),
            SocketState::Expected { .. }
            | SocketState::Lost { .. }
            | SocketState::Up
            | SocketState::Over => {}
        }
    }

    /// Takes the rights that the participant has now, for the request or event that follows.
    pub fn update_rights(&mut self, rights_of: impl FnOnce(&RoomName, &Identity) -> MeetingRights) {
        self.rights = rights_of(&self.me.room, &self.me.identity);
    }

    /// The participant's room and identity.
    #[must_use]
    pub fn room_and_identity(&self) -> (&str, &str) {
        (self.me.room.as_str(), self.me.identity.as_str())
    }

    /// What is to be done next.
    pub fn poll_output(&mut self) -> Option<SignalOutput> {
        self.outputs.pop_front()
    }

    /// When [`Self::handle_timeout`] wants to be called; `None` when the session is over.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        if let Some(migration) = &self.migration {
            return Some(migration.until);
        }
        match &self.link {
            SocketState::Expected { until, .. } | SocketState::Lost { until } => Some(*until),
            SocketState::Up => Some(self.refresh_at),
            SocketState::Over => None,
        }
    }

    /// Tells the node how the client wants its video.
    fn configure_downlink(&mut self) {
        if self.profile.never_pause_video {
            self.send_to_node(SessionMessage::DisableVideoPause);
        }
        if self.profile.reads_packet_trailers {
            self.send_to_node(SessionMessage::KeepPacketTrailers);
        }
    }

    fn negotiate_channels(&mut self) {
        let channels = channels::negotiated(&self.profile);
        if !channels.is_empty() {
            self.send_to_node(SessionMessage::NegotiateChannels(channels));
        }
    }

    fn on_resumed(&mut self, now: Moment) {
        let fault = self.fault.take();
        if fault == Some(ResumeFault::BeforeAnyMessage) {
            self.outputs.push_back(SignalOutput::Close);
            return;
        }
        self.send_reconnect();
        if fault == Some(ResumeFault::AfterReconnect) {
            self.outputs.push_back(SignalOutput::Close);
            return;
        }
        self.outputs.push_back(SignalOutput::Resync);
        self.send_to_node(SessionMessage::Resumed);
        self.refresh(now);
    }

    fn send_reconnect(&mut self) {
        self.send(Response::Reconnect(pb::ReconnectResponse {
            ice_servers: self.profile.ice_servers.clone(),
            client_configuration: self.profile.configuration.clone(),
            server_info: Some(self.profile.server.clone()),
            last_message_seq: self.data_sequence,
        }));
    }

    fn send_join(&mut self, joined: JoinedSession) {
        let response = Box::new(self.join_response(&joined));
        let mut others = joined.others;
        others.retain(|other| self.sees(other));
        self.outputs.push_back(SignalOutput::Join { response, others });
    }

    fn join_response(&self, joined: &JoinedSession) -> pb::JoinResponse {
        let codecs = convert::codec_list(&self.profile.codecs);
        let (ping_interval, ping_timeout) = self.profile.failover.pings_s();
        pb::JoinResponse {
            room: Some(pb::Room { enabled_codecs: codecs.clone(), ..convert::room(&joined.room) }),
            participant: Some(self.info(&joined.participant)),
            server_version: DIALECT_VERSION.to_owned(),
            ice_servers: self.profile.ice_servers.clone(),
            subscriber_primary: !self.profile.single_pc && self.me.permission.can_subscribe,
            client_configuration: self.profile.configuration.clone(),
            server_region: self.profile.server.region.clone(),
            ping_timeout,
            ping_interval,
            server_info: Some(self.profile.server.clone()),
            enabled_publish_codecs: codecs,
            fast_publish: self.me.permission.can_publish,
            ..pb::JoinResponse::default()
        }
    }

    /// A participant in wire form. The client's own permissions list only sources that have codecs:
    /// clients then reject other tracks at once instead of waiting in vain for an answer.
    fn info(&self, participant: &Participant) -> pb::ParticipantInfo {
        let mut info = convert::participant_info(participant);
        let has = |kind| self.profile.codecs.iter().any(|codec| codec.kind() == kind);
        let is_possible = |source: &Source| match source {
            Source::Camera | Source::ScreenShare => has(MediaKind::Video),
            Source::Microphone | Source::ScreenShareAudio => has(MediaKind::Audio),
            Source::Unknown => true,
        };
        if participant.sid == self.me.sid
            && !SOURCES.iter().all(is_possible)
            && let Some(permission) = &mut info.permission
        {
            let sources =
                SOURCES.iter().filter(|source| participant.permission.allows_source(**source));
            let sources = sources.filter(|source| is_possible(source));
            permission.can_publish_sources =
                sources.map(|source| convert::track_source(*source).into()).collect();
            // No source at all would mean every one.
            permission.can_publish &= !permission.can_publish_sources.is_empty();
        }
        info
    }

    /// Whether the client is shown a participant as another one. The node filters them too; this is
    /// defence in depth.
    fn sees(&self, participant: &Participant) -> bool {
        !participant.permission.hidden && participant.sid != self.me.sid
    }

    /// The token's API key was revoked: the client needs a token of another one to resume.
    pub fn handle_key_revoked(&mut self, now: Moment) {
        self.replace_token(self.profile.token.for_room_only());
        self.refresh(now);
    }

    /// The token from which the client's fresh ones are made.
    #[must_use]
    pub const fn token(&self) -> &Token {
        &self.profile.token
    }

    /// Makes the client's fresh tokens from another one.
    pub fn replace_token(&mut self, token: Token) {
        let ssrcs = self.profile.token.other.remove_entry(SSRCS_CLAIM);
        self.profile.token = token;
        self.profile.token.other.extend(ssrcs);
    }

    /// What a token says of the participant has changed: a fresh one is due.
    fn refresh_soon(&mut self, now: Moment) {
        match self.refreshed_at.map(|at| at + REFRESH_PAUSE) {
            Some(at) if now.at < at => self.refresh_at = self.refresh_at.min(at),
            Some(_) | None => self.refresh(now),
        }
    }

    fn refresh(&mut self, now: Moment) {
        self.refresh_at = now.at + REFRESH_EVERY;
        self.refreshed_at = Some(now.at);
        let token = self.fresh_token(now);
        if matches!(self.link, SocketState::Up) {
            self.outputs.push_back(SignalOutput::Refresh(Box::new(token)));
        }
    }

    fn fresh_token(&self, now: Moment) -> Token {
        let expires = (now.wall + REFRESHED_FOR).as_secs();
        let mut token =
            self.profile.token.refreshed(&self.me.permission, &self.me.description, expires);
        if token.other.contains_key(JOB_CLAIM) {
            token.other.insert(SESSION_CLAIM.to_owned(), self.me.sid.as_str().into());
        }
        token
    }

    fn send(&mut self, response: Response) {
        match self.link {
            SocketState::Up => self.outputs.push_back(SignalOutput::Send(Box::new(response))),
            SocketState::Lost { .. } => self.missed.keep(response),
            SocketState::Expected { .. } | SocketState::Over => {}
        }
    }

    /// Sends what the full update after a resume would repeat.
    fn send_frame(&mut self, frame: Bytes) {
        if matches!(self.link, SocketState::Up) {
            self.outputs.push_back(SignalOutput::Frame(frame));
        }
    }

    fn send_to_node(&mut self, message: SessionMessage) {
        self.outputs.push_back(SignalOutput::Node(Box::new(message)));
    }

    /// Sends the client away; the session is over.
    fn leave(&mut self, reason: pb::DisconnectReason, action: pb::leave_request::Action) {
        self.send(Response::Leave(leave_request(reason, action)));
        self.end();
    }

    fn end(&mut self) {
        self.link = SocketState::Over;
        self.outputs.push_back(SignalOutput::End);
    }
}

impl SelfInfo {
    fn of(participant: &Participant, room: &Room) -> Self {
        Self {
            sid: participant.sid.clone(),
            identity: participant.identity.clone(),
            kind: participant.kind,
            permission: participant.permission.clone(),
            description: Description::of(participant),
            room: room.name.clone(),
        }
    }
}

/// The last message of a session, or of a socket whose session is unknown.
#[must_use]
pub fn leave_request(
    reason: pb::DisconnectReason,
    action: pb::leave_request::Action,
) -> pb::LeaveRequest {
    pb::LeaveRequest {
        can_reconnect: action != pb::leave_request::Action::Disconnect,
        reason: reason.into(),
        action: action.into(),
        regions: None,
    }
}

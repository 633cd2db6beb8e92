//! Live chat: ephemeral messages for an audience. Only a pinned one is persisted.
//!
//! Pure: time is an argument, frames leave through resume buffers, and peer messages and lease
//! requests are collected until the shell drains them.
//!
//! One node, the holder, has a room's lease (`lease`) and runs its `Sequencer`. Every node with
//! members, the holder included, has an `Edge`. The edge reports member and like totals, forwards
//! its members' messages, and fans out the sequencer's broadcasts, encoded once. Frames between
//! nodes may be lost: totals are repeated, offsets reveal gaps, and every request has a timeout.
//!
//! A node that loses the holder takes over the lease by compare-and-swap on the epoch, and
//! continues from its own state under a new epoch. A holder that loses its links to a quorum stops
//! sequencing until the log confirms its lease.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    fmt,
    sync::Arc,
    time::Duration,
};

use prost::Message as _;
use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, NodeId, RoomName},
    im::live_chat::LiveChatId,
};
use tokio::{sync::oneshot, time::Instant};

mod attendance;
mod audience_counts;
mod deletion;
mod edge;
mod events;
pub mod gifts;
mod lease;
mod node_batches;
mod pins;
mod rate_limits;
mod reactions;
mod renewal;
mod reply;
mod ring;
mod sequencer;
mod slow_mode;
#[cfg(test)]
mod tests;
mod viewer_pass;

pub use attendance::LivePosition;
pub use audience_counts::ReadRequest;
use cluster_http::Error;
pub use deletion::Deletion;
use edge::Edge;
pub use lease::LeaseRequest;
use lease::Leases;
use node_batches::NodeBatches;
use platform_auth::Claims;
pub use reactions::Reactions;
use reactions::{Reaction, ReactionCounter};
use reply::Waiter;
use sequencer::Sequencer;
pub use viewer_pass::ViewerPass;

use super::{
    resume_buffer::{Close, ResumeBuffer},
    wire::{PeerMessage, pb},
};

/// Most messages replayed to a joining client.
pub const RING_MAX: usize = 200;
/// Most bytes replayed to a joining client: the buffers of ten thousand rooms must fit in memory.
pub const RING_BYTES_MAX: usize = 64 * 1024;
/// Broadcast interval.
pub const TICK_EVERY: Duration = Duration::from_millis(100);
/// Most live chats with members on one node.
pub const ROOMS_MAX: usize = 10_000;
/// Most sequencers on one node: those of empty rooms are kept for a while.
pub const SEQUENCERS_MAX: usize = 20_000;
/// Live chats of one session at once.
pub const ROOMS_PER_SESSION_MAX: usize = 8;
/// An empty room is remembered for this long.
pub const EMPTY_KEPT: Duration = Duration::from_mins(10);
/// Largest message, in bytes.
pub const MESSAGE_BYTES_MAX: usize = 4 * 1024;
/// Bytes allowed in a message for the sender's names.
const NAMES_BYTES_MAX: usize = 1024;
/// Likes of one session in one frame.
const LIKES_MAX: u32 = 100;
/// Timeout of requests to the holder.
pub const ANSWER_AFTER_MAX: Duration = Duration::from_secs(5);
/// A holder without a link has this long to get one back.
pub const TAKE_AFTER: Duration = Duration::from_millis(500);
/// A lease that was not answered for is asked for again.
pub const SEEK_EVERY: Duration = Duration::from_secs(1);
/// Frames of another node in one batch.
const FRAMES_MAX: usize = 65_536;

/// Why something was not done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LiveChatError {
    /// Rate-limited: retry after this.
    Throttled(Duration),
    /// The chat is in slow mode, and the sender must wait this long.
    SlowMode(Duration),
    /// Not in the room.
    NotJoined,
    /// May listen only.
    ReadOnly,
    /// Muted until then, in milliseconds since 1970.
    Muted(u64),
    /// Banned until then, in milliseconds since 1970.
    Banned(u64),
    /// The live chat belongs to a call, and the room token is missing or revoked.
    Closed,
    /// Too many rooms, of the session or of the node.
    TooManyRooms,
    /// The message is too large.
    TooLarge,
    /// The room has no sequencer now; the request had no effect.
    Unavailable,
    /// The sequencer was lost; the outcome is unknown.
    Unknown,
}

impl From<LiveChatError> for Error {
    fn from(error: LiveChatError) -> Self {
        match error {
            LiveChatError::Throttled(after) => Self::LiveThrottled { after },
            // Without a retry field: clients would send the message by themselves, minutes later.
            LiveChatError::SlowMode(wait) => {
                let message = format!("slow mode: the user may write in {} ms", wait.as_millis());
                Self::Refused(NodeError::new(ErrorCode::LiveSlowMode, message))
            }
            LiveChatError::NotJoined => Self::LiveNotJoined,
            LiveChatError::ReadOnly => Self::GrantMissing("canPublishData"),
            LiveChatError::Muted(until_ms) => Self::LiveMuted { until_ms },
            LiveChatError::Banned(until_ms) => Self::LiveOut { until_ms },
            LiveChatError::Closed => Self::GrantMissing("roomJoin"),
            LiveChatError::TooManyRooms => Self::RateLimited { after: Duration::from_secs(60) },
            LiveChatError::TooLarge => Self::TooLarge { limit: MESSAGE_BYTES_MAX },
            LiveChatError::Unavailable => Self::LiveUnavailable { unknown: false },
            LiveChatError::Unknown => Self::LiveUnavailable { unknown: true },
        }
    }
}

/// A member's credential for the live chat of a call.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum AccessProof {
    /// None: enough only for live chats that belong to no call.
    #[default]
    Nothing,
    /// A viewer's chat token.
    ViewerToken(Box<ViewerPass>),
    /// The token of this identity in the call.
    Token(Identity),
}

impl AccessProof {
    fn identity(&self) -> Option<&Identity> {
        match self {
            Self::Nothing => None,
            Self::ViewerToken(pass) => pass.identity.as_ref(),
            Self::Token(identity) => Some(identity),
        }
    }
}

/// The token with which a participant came, which can end while it is a member.
#[derive(Clone, Debug, PartialEq)]
pub struct RoomToken(pub Arc<Claims>);

// JSON has no number that differs from itself.
impl Eq for RoomToken {}

/// A token, as it was sent, that may make a member a host. It is verified for each message, since
/// hosts are made and unmade.
#[derive(Clone, PartialEq, Eq)]
pub struct HostProof(pub Arc<str>);

impl fmt::Debug for HostProof {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("HostProof")
    }
}

/// What a [`RoomToken`] is good for in a live chat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenRight {
    /// Nothing any more.
    Ended,
    /// Only reading.
    Read,
    /// Also writing.
    Write,
}

/// A member of a live chat.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChatMember {
    /// The account, or the identity in the call.
    pub id: String,
    /// The name in the call; accounts have profiles.
    pub name: String,
    /// It came with the token of a call.
    pub guest: bool,
    /// Its credential, if the live chat belongs to a call.
    pub proof: AccessProof,
    /// The token behind [`AccessProof::Token`].
    pub room_token: Option<RoomToken>,
    /// That token, or the one that a viewer has presented beside its pass.
    pub host_proof: Option<HostProof>,
    /// When the token or pass that an account has presented expires, in seconds since 1970. A
    /// guest's whole session ends with its token.
    pub proof_expires_at_s: Option<u64>,
    /// It gets no message after this one until it is in the call.
    pub absent_since: Option<LivePosition>,
    /// May send messages.
    pub may_send: bool,
    /// Join time, in milliseconds since 1970.
    pub at: u64,
}

impl ChatMember {
    /// Its pass, if it is a stream's viewer.
    #[must_use]
    pub fn pass(&self) -> Option<&ViewerPass> {
        match &self.proof {
            AccessProof::ViewerToken(pass) => Some(pass),
            AccessProof::Nothing | AccessProof::Token(_) => None,
        }
    }

    fn alias(&self) -> Option<&LiveChatId> {
        self.pass()?.alias.as_ref()
    }
}

/// All live chats of a node.
#[derive(Debug)]
pub struct LiveChats {
    me: NodeId,
    edges: BTreeMap<LiveChatId, Edge>,
    sequencers: BTreeMap<LiveChatId, Sequencer>,
    /// The seconds of every chat in the cluster that is in slow mode.
    slow_modes: BTreeMap<LiveChatId, u32>,
    /// The pinned message of every chat in the cluster that has one.
    pins: BTreeMap<LiveChatId, Arc<pb::LiveMessage>>,
    /// Rooms of each session.
    joined: HashMap<u128, Vec<LiveChatId>>,
    /// Nodes with a link.
    up: BTreeSet<NodeId>,
    has_quorum: bool,
    post: NodeBatches,
    leases: Leases,
    dirty: Dirty,
    wakes: Wakes,
    reactions: ReactionCounter,
    /// Next request id or incarnation; never reused, even across restarts of this node.
    next: u64,
}

/// Rooms where something happened.
#[derive(Debug, Default)]
struct Dirty {
    edges: BTreeSet<LiveChatId>,
    holds: BTreeSet<LiveChatId>,
    at: Option<Instant>,
}

/// Per-room timers.
#[derive(Debug, Default)]
struct Wakes {
    at: BTreeSet<(Instant, LiveChatId)>,
    of: HashMap<LiveChatId, Instant>,
}

impl Wakes {
    fn set(&mut self, room: &LiveChatId, at: Option<Instant>) {
        if self.of.get(room).copied() == at {
            return;
        }
        if let Some(before) = self.of.remove(room) {
            self.at.remove(&(before, room.clone()));
        }
        if let Some(at) = at {
            self.of.insert(room.clone(), at);
            self.at.insert((at, room.clone()));
        }
    }
}

impl LiveChats {
    /// No rooms yet. `start_ms`: when the process began, in milliseconds since 1970.
    #[must_use]
    pub fn new(me: NodeId, start_ms: u64) -> Self {
        Self {
            me,
            edges: BTreeMap::new(),
            sequencers: BTreeMap::new(),
            slow_modes: BTreeMap::new(),
            pins: BTreeMap::new(),
            joined: HashMap::new(),
            up: BTreeSet::new(),
            has_quorum: true,
            post: NodeBatches::default(),
            leases: Leases::default(),
            dirty: Dirty::default(),
            wakes: Wakes::default(),
            reactions: ReactionCounter::default(),
            next: start_ms << 16,
        }
    }

    fn number(&mut self) -> u64 {
        self.next += 1;
        self.next
    }

    /// Joins a session to a room. Recent messages and counts are sent in reply to `rid`, perhaps
    /// later.
    ///
    /// # Errors
    /// [`LiveChatError`]; there is no other answer then.
    pub fn join(
        &mut self,
        now: Instant,
        (resume_buffer, rid): (Arc<ResumeBuffer>, u32),
        room: &LiveChatId,
        speaker: ChatMember,
    ) -> Result<(), LiveChatError> {
        let session = resume_buffer.id;
        let joined = self.joined.get(&session).map_or(&[][..], Vec::as_slice);
        let is_in = joined.contains(room);
        if (!is_in && joined.len() >= ROOMS_PER_SESSION_MAX) || !self.has_room_for(room) {
            return Err(LiveChatError::TooManyRooms);
        }
        let edge = self.edge(now, room);
        let restriction =
            edge.restriction(&speaker, speaker.at).filter(|restriction| restriction.out);
        if let Some(until) = restriction.map(|restriction| restriction.until.0) {
            self.mark_edge(now, room);
            return Err(LiveChatError::Banned(until));
        }
        edge.join(now, (resume_buffer, rid), speaker, room.as_str())?;
        if !is_in {
            self.joined.entry(session).or_default().push(room.clone());
        }
        self.mark_edge(now, room);
        self.schedule_wake(now, room);
        Ok(())
    }

    fn has_room_for(&self, room: &LiveChatId) -> bool {
        let is_full = self.edges.len() >= ROOMS_MAX || self.sequencers.len() >= SEQUENCERS_MAX;
        !is_full || self.edges.contains_key(room)
    }

    fn edge(&mut self, now: Instant, room: &LiveChatId) -> &mut Edge {
        let life = self.number();
        let slow_mode_s = self.slow_modes.get(room).copied().unwrap_or(0);
        let new = || Edge::new(now, life, slow_mode_s, self.pins.get(room).cloned());
        self.edges.entry(room.clone()).or_insert_with(new)
    }

    /// A client asks to leave. A join that still waits is refused, or the client would repeat it on
    /// its next socket.
    pub fn handle_leave(&mut self, now: Instant, session: u128, room: &LiveChatId) {
        if let Some(edge) = self.edges.get_mut(room) {
            edge.refuse_joins_of(session);
        }
        self.leave(now, session, room);
    }

    /// A session leaves a room.
    pub fn leave(&mut self, now: Instant, session: u128, room: &LiveChatId) {
        if let Some(joined) = self.joined.get_mut(&session) {
            joined.retain(|other| other != room);
            if joined.is_empty() {
                self.joined.remove(&session);
            }
        }
        if self.edges.get_mut(room).is_some_and(|edge| edge.leave(session)) {
            self.mark_edge(now, room);
        }
    }

    /// The live chat now belongs to a call: removes members without a credential for it.
    pub fn require_room_token(&mut self, now: Instant, room: &LiveChatId) {
        self.kick(now, room, |speaker| speaker.proof == AccessProof::Nothing);
    }

    /// Removes the members without a credential for whom `is_foreign(user, room)` holds.
    pub fn remove_foreign_members(
        &mut self,
        now: Instant,
        is_foreign: impl Fn(&str, &str) -> bool,
    ) {
        let rooms: Vec<LiveChatId> = self.edges.keys().cloned().collect();
        for room in rooms {
            self.kick(now, &room, |member| {
                member.proof == AccessProof::Nothing && is_foreign(&member.id, room.as_str())
            });
        }
    }

    /// Removes a participant whom a moderator removed from the call. It may rejoin on the same
    /// terms as the call.
    pub fn follow_removal(&mut self, now: Instant, room: &LiveChatId, identity: &Identity) {
        let is_it =
            |opens: &AccessProof| matches!(opens, AccessProof::Token(own) if own == identity);
        self.kick(now, room, |speaker| is_it(&speaker.proof));
    }

    /// Removes the viewers whose passes have ended from one live chat, or from all for `None`.
    pub fn end_passes(
        &mut self,
        now: Instant,
        room: Option<&LiveChatId>,
        has_ended: impl Fn(&ViewerPass) -> bool,
    ) {
        let rooms: Vec<LiveChatId> = match room {
            Some(room) => vec![room.clone()],
            None => self.edges.keys().cloned().collect(),
        };
        for room in rooms {
            let Some(edge) = self.edges.get(&room) else { continue };
            for session in edge.end_passes(room.as_str(), &has_ended) {
                self.leave(now, session, &room);
            }
        }
    }

    /// The live chat that a session means by a name, which may be its [alias](ViewerPass::alias).
    #[must_use]
    pub fn resolve(&self, session: u128, name: LiveChatId) -> LiveChatId {
        let has_alias = |room: &&LiveChatId| {
            let member = self.edges.get(*room).and_then(|edge| edge.speaker(session));
            member.and_then(ChatMember::alias) == Some(&name)
        };
        let aliased = self.joined.get(&session).and_then(|rooms| rooms.iter().find(has_alias));
        aliased.cloned().unwrap_or(name)
    }

    /// Gives the participants in the live chats of a meeting what their tokens are good for now.
    /// `right_of` answers `None` for a token that has not changed.
    pub fn follow_rights(
        &mut self,
        now: Instant,
        meeting: &RoomName,
        right_of: impl Fn(&Claims) -> Option<TokenRight>,
    ) {
        for room in self.chats_of_meeting(meeting) {
            let right = |member: &ChatMember| right_of(&member.room_token.as_ref()?.0);
            let mut has_ended = false;
            for (_, member) in self.edges.get_mut(&room).into_iter().flat_map(Edge::speakers_mut) {
                let Some(right) = right(member) else { continue };
                member.may_send = right == TokenRight::Write;
                has_ended |= right == TokenRight::Ended;
            }
            if has_ended {
                self.kick(now, &room, |member| right(member) == Some(TokenRight::Ended));
            }
        }
    }

    /// Removes the members whose credentials have lapsed, from the live chats in which that is so
    /// for one session, or from all for `None`.
    pub fn end_lapsed(
        &mut self,
        now: Instant,
        session: Option<u128>,
        is_lapsed: impl Fn(&ChatMember) -> bool + Copy,
    ) {
        let rooms: Vec<LiveChatId> = match session {
            None => self.edges.keys().cloned().collect(),
            Some(session) => {
                let speaker = |room| self.edges.get(room)?.speaker(session);
                let joined = self.joined.get(&session).into_iter().flatten();
                joined.filter(|room| speaker(*room).is_some_and(is_lapsed)).cloned().collect()
            }
        };
        for room in rooms {
            self.kick(now, &room, is_lapsed);
        }
    }

    fn kick(&mut self, now: Instant, room: &LiveChatId, is_meant: impl Fn(&ChatMember) -> bool) {
        let Some(edge) = self.edges.get(room) else { return };
        let why = |speaker: &ChatMember| is_meant(speaker).then_some(LiveChatError::Closed);
        for session in edge.kick(room.as_str(), why) {
            self.leave(now, session, room);
        }
    }

    /// A session is over: it leaves every room.
    pub fn leave_all(&mut self, now: Instant, session: u128) {
        for room in self.joined.remove(&session).unwrap_or_default() {
            self.leave(now, session, &room);
        }
    }

    /// Sends a message. Its offset or an error is sent in reply to `rid`, perhaps later.
    ///
    /// # Errors
    /// [`LiveChatError`]; there is no other answer then.
    pub fn send(
        &mut self,
        now: Instant,
        (session, rid): (u128, u32),
        room: &LiveChatId,
        mut message: pb::LiveMessage,
    ) -> Result<(), LiveChatError> {
        self.prepare(session, room, &mut message)?;
        let edge = self.edges.get(room).ok_or(LiveChatError::NotJoined)?;
        let resume_buffer = edge.resume_buffer(session).ok_or(LiveChatError::NotJoined)?;
        // Also if the chat throttles it: a burst is what matters.
        if let Some(speaker) = edge.speaker(session) {
            self.reactions.count(now, room, speaker, Reaction::Message);
        }
        let holder = edge.ready().ok_or(LiveChatError::Unavailable)?;
        self.submit(now, room, holder, message, Waiter::Client(resume_buffer, rid));
        Ok(())
    }

    /// Names the sender in a member's message, as [`Self::send`] does.
    ///
    /// # Errors
    /// The member may not send it.
    pub fn prepare(
        &self,
        session: u128,
        room: &LiveChatId,
        message: &mut pb::LiveMessage,
    ) -> Result<(), LiveChatError> {
        let edge = self.edges.get(room).ok_or(LiveChatError::NotJoined)?;
        let speaker = edge.speaker(session).ok_or(LiveChatError::NotJoined)?;
        if !speaker.may_send {
            return Err(LiveChatError::ReadOnly);
        }
        if message.encoded_len() > MESSAGE_BYTES_MAX {
            return Err(LiveChatError::TooLarge);
        }
        (message.sender, message.name) = (speaker.id.clone(), speaker.name.clone());
        (message.guest, message.system) = (speaker.guest, false);
        message.viewer = speaker.pass().is_some();
        if let Some(restriction) = edge.restriction(speaker, message.at) {
            return Err(LiveChatError::Muted(restriction.until.0));
        }
        Ok(())
    }

    /// Sends a back-end message, even to an empty room. Not rate-limited.
    pub fn announce(
        &mut self,
        now: Instant,
        room: &LiveChatId,
        mut message: pb::LiveMessage,
        back: oneshot::Sender<Result<pb::LiveSent, LiveChatError>>,
    ) {
        let who = Waiter::Caller(back);
        if message.encoded_len() > MESSAGE_BYTES_MAX {
            return who.reply(Err(LiveChatError::TooLarge));
        }
        if !self.has_room_for(room) {
            return who.reply(Err(LiveChatError::TooManyRooms));
        }
        message.system = true;
        let edge = self.edge(now, room);
        match edge.ready() {
            Some(holder) => self.submit(now, room, holder, message, who),
            None => edge.defer(now, message, who),
        }
        self.mark_edge(now, room);
        self.schedule_wake(now, room);
    }

    /// Returns a room's newest messages and counts to a back end.
    pub fn read_state(&mut self, now: Instant, room: &LiveChatId, back: ReadRequest) {
        if self.has_room_for(room) {
            self.edge(now, room).read_state(now, room.as_str(), back);
            self.mark_edge(now, room);
            self.schedule_wake(now, room);
        }
    }

    /// Submits a message to the sequencer.
    fn submit(
        &mut self,
        now: Instant,
        room: &LiveChatId,
        (node, epoch): (NodeId, u64),
        message: pb::LiveMessage,
        who: Waiter,
    ) {
        if node == self.me {
            let said = self.append(now, room, epoch, message);
            if said.is_ok() {
                self.mark_sequencer(now, room);
            }
            return who.reply(said.map(|offset| pb::LiveSent { offset, epoch }));
        }
        let ticket = self.number();
        let Some(edge) = self.edges.get_mut(room) else {
            return who.reply(Err(LiveChatError::Unavailable));
        };
        if let Err(who) = edge.wait(now, ticket, who) {
            metrics::counter!("stoa_im_live_refused_total").increment(1);
            return who.reply(Err(LiveChatError::Unavailable));
        }
        let ask = pb::LiveAsk { ticket, message: Some(message) };
        if !self.post(now, node, room, epoch, pb::live_frame::What::Ask(ask))
            && let Some(who) = self.edges.get_mut(room).and_then(|edge| edge.answered(ticket))
        {
            who.reply(Err(LiveChatError::Unavailable));
        }
        self.schedule_wake(now, room);
    }

    /// Gives a message to this node's sequencer of an epoch, and returns its offset.
    fn append(
        &mut self,
        now: Instant,
        room: &LiveChatId,
        epoch: u64,
        message: pb::LiveMessage,
    ) -> Result<u64, LiveChatError> {
        let pause = self.pause_for(room, &message);
        let hold = self.sequencers.get_mut(room).filter(|hold| hold.epoch == epoch);
        hold.ok_or(LiveChatError::Unavailable)?.append(now, message, pause)
    }

    /// Likes a room, some times at once.
    pub fn like(&mut self, now: Instant, session: u128, room: &LiveChatId, count: u32) {
        let Some(edge) = self.edges.get_mut(room) else { return };
        if let Some(speaker) = edge.speaker(session) {
            self.reactions.count(now, room, speaker, Reaction::Like);
            edge.like(count.clamp(1, LIKES_MAX));
            self.mark_edge(now, room);
        }
    }

    /// As whom a session is in a live chat.
    #[must_use]
    pub fn member(&self, session: u128, room: &LiveChatId) -> Option<&ChatMember> {
        self.edges.get(room)?.speaker(session)
    }

    /// How many of this node's members have reacted in the chats of streams and calls since the
    /// last call, which should be a second ago.
    pub fn take_reactions(&mut self, now: Instant) -> BTreeMap<LiveChatId, Reactions> {
        self.reactions.take(now)
    }

    /// Closes all members' sessions at shutdown. Guests are registered nowhere else.
    pub fn close_all(&self, close: Close) {
        self.edges.values().for_each(|edge| edge.close_all(close));
    }

    /// Closes the sessions in the live chats whose application `is_shut_out`.
    pub fn close_shut_out(&self, is_shut_out: &dyn Fn(&str) -> bool) {
        for (_, edge) in self.edges.iter().filter(|(room, _)| is_shut_out(room.as_str())) {
            edge.close_all(Close::Suspended);
        }
    }

    /// The numbers of local edges and sequencers.
    #[must_use]
    pub fn counts(&self) -> (usize, usize) {
        (self.edges.len(), self.sequencers.len())
    }

    /// Drains the peer messages that are due and the lease requests.
    pub fn drain(&mut self, now: Instant) -> (Vec<PeerMessage>, Vec<LeaseRequest>) {
        (self.post.flush(now), self.leases.drain())
    }

    /// When [`Self::handle_timeout`] has something to do.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        let wake = self.wakes.at.first().map(|(at, _)| *at);
        self.dirty.at.into_iter().chain(self.post.flush_at).chain(wake).min()
    }

    /// Broadcasts if the tick is due, and runs the rooms' timers.
    pub fn handle_timeout(&mut self, now: Instant) {
        let due = self.wakes.at.iter().take_while(|(at, _)| *at <= now);
        let due: Vec<LiveChatId> = due.map(|(_, room)| room.clone()).collect();
        for room in due {
            self.on_wake(now, &room);
            self.schedule_wake(now, &room);
        }
        if self.dirty.at.is_some_and(|at| at <= now) {
            self.dirty.at = None;
            for room in std::mem::take(&mut self.dirty.edges) {
                self.report_audience(now, &room);
            }
            for room in std::mem::take(&mut self.dirty.holds) {
                self.broadcast(now, &room);
            }
        }
    }

    fn mark_edge(&mut self, now: Instant, room: &LiveChatId) {
        self.dirty.edges.insert(room.clone());
        self.dirty.at.get_or_insert(now + TICK_EVERY);
    }

    fn mark_sequencer(&mut self, now: Instant, room: &LiveChatId) {
        self.dirty.holds.insert(room.clone());
        self.dirty.at.get_or_insert(now + TICK_EVERY);
    }

    fn post(
        &mut self,
        now: Instant,
        node: NodeId,
        room: &LiveChatId,
        epoch: u64,
        what: pb::live_frame::What,
    ) -> bool {
        let frame = pb::LiveFrame { room: room.to_string(), epoch, what: Some(what) };
        self.post.put(now, node, frame)
    }
}

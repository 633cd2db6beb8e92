//! I/O shell around chat's pure parts: queues to and from the node, locks and timers.

use std::{
    collections::BTreeMap,
    ops::Deref,
    sync::{Arc, OnceLock},
};

use cluster_http::{
    ApiState, Error, Provenance, idempotency::IdempotencyCache, rate_limit::RequestLimits,
};
use futures_util::future::BoxFuture;
use im_core::{
    config::{Config, Limits, Secret},
    hub::Hub,
    links::{LinkLogin, Links},
    live_chat::{ChatMember, LeaseRequest, LiveChats, Reactions, TokenRight},
    open_rooms::OpenRoomEvent,
    requests::RequestError,
    resume_buffer::{Close, InFlight, ResumeBuffer},
    token::{Bearer, TokenOrigin, Tokens, User},
    wire::{PeerMessage, pb},
};
use parking_lot::Mutex;
use platform_auth::{Claims, Reloadable, secret::Secrets};
use platform_http::password::Hasher;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    im::{LiveChatId, LiveChatLease, account::AccountState, id::UserId, reject::Reject},
};
use state_chat::{
    chat_invitations::ChatInvitations,
    model::{
        Answer, ChatAction, ChatCommand, ChatReply, Query,
        command::Actor,
        event::ChatEvent,
        query::{Access, QueryKind},
    },
};
use state_cluster::operators::Operators;
use state_machine::{applications::Applications, egress::Egresses, rooms::Rooms};
use state_streams::stream_bans::StreamBans;
use tokio::{
    sync::{Notify, oneshot},
    time::{Instant, sleep_until},
};

use crate::{
    blocks::block_cache,
    file_access::link_generation,
    mint::Mint,
    queue::{CommandReply, CompletedCommand, NodeEvent, NodeEvents, Request, Requests},
    review::{Reviewer, order::ReviewOrder},
};

/// Node events handled per acquisition of the hub's lock.
const EVENTS_PER_BATCH: usize = 128;

/// Chat on a node. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Chat(Arc<Inner>);

/// What all sockets and requests share; opaque.
#[derive(Debug)]
pub struct Inner {
    pub(crate) shared: ApiState,
    /// Asks the application's back end about requests.
    pub(crate) reviewer: OnceLock<Arc<dyn Reviewer>>,
    pub(crate) config: Config,
    /// The limits in force; `config` has those of the start.
    pub(crate) limits: Reloadable<Limits>,
    pub(crate) tokens: Reloadable<Tokens>,
    /// Signs links to files.
    pub links: Links,
    /// Hashes and checks the passwords of accounts.
    pub hasher: Hasher,
    pub(crate) mint: Mint,
    /// Requests, and refreshes of tokens.
    pub(crate) attempts: RequestLimits,
    /// Logins and sign-ups, which cost a hash each.
    pub(crate) entries: RequestLimits,
    /// Wrong passwords and refresh tokens, by network.
    pub(crate) failures: RequestLimits,
    pub(crate) replays: IdempotencyCache,
    requests: Requests,
    hub: Mutex<Hub>,
    live: Mutex<LiveChats>,
    /// Requests that wait for a review.
    pub(super) order: ReviewOrder,
    /// A timer may have become earlier.
    earlier: Notify,
}

impl Deref for Chat {
    type Target = Inner;

    fn deref(&self) -> &Inner {
        &self.0
    }
}

/// A request that was put into the node's queue.
pub(crate) enum PendingReply {
    Change(oneshot::Receiver<Result<ChatReply, RequestError>>),
    Question(oneshot::Receiver<Result<Box<Answer>, RequestError>>),
}

impl Chat {
    /// Chat that reaches the node through `requests`. [`Self::run`] must run.
    #[must_use]
    pub fn new(api: &ApiState, config: Config, requests: Requests, mint: Mint) -> Self {
        let shared = api.clone();
        let live = LiveChats::new(config.node, shared.clock.now().0);
        let tokens = Tokens::new(&config.secret, shared.keys.clone());
        let (secrets, clock) =
            (Secrets { current: config.secret.clone(), earlier: Vec::new() }, shared.clock.clone());
        let prefix = Arc::clone(&shared.path_prefix);
        let log = shared.log.clone();
        let links = Links::new(secrets, move || clock.now())
            .with_generations(move |file| link_generation(&log, file))
            .under(move || cluster_http::path_prefix::current_or(&prefix));
        let hub = Hub::new(config.offline_after)
            .with_links(links.clone())
            .with_blocks(block_cache(shared.log.clone()));
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        Self(Arc::new(Inner {
            shared,
            reviewer: OnceLock::new(),
            limits: Reloadable::new(config.limits),
            tokens: Reloadable::new(tokens),
            hasher: Hasher::new(processors),
            mint,
            attempts: RequestLimits::default(),
            entries: RequestLimits::default(),
            failures: RequestLimits::default(),
            replays: IdempotencyCache::default(),
            requests,
            hub: Mutex::new(hub),
            links,
            live: Mutex::new(live),
            order: ReviewOrder::default(),
            earlier: Notify::new(),
            config,
        }))
    }

    /// Changes the limits. Open sockets keep those that were announced to their clients.
    pub fn set_limits(&self, limits: Limits) {
        self.limits.set(limits);
    }

    /// Changes the secret that signs access tokens. Those of earlier ones stay valid.
    /// Refresh tokens derive from `lasting`.
    pub fn set_secrets(&self, secrets: &Secrets, lasting: &Secret) {
        let tokens = Tokens::new(&secrets.current, self.shared.keys.clone());
        self.tokens.set(tokens.accepting(&secrets.earlier).refreshing_by(lasting));
        self.links.set_secrets(secrets.clone());
    }

    /// Signs the links to files for a reader with these makers.
    pub(crate) fn links_for(&self, reader: &Provenance) -> Links {
        self.links.ending_with(reader)
    }

    /// Delivers node events and runs timers. Ends when the node closes its queue.
    ///
    /// The future is boxed so that it is compiled here, and not in the caller.
    pub fn run(self, notices: NodeEvents) -> BoxFuture<'static, ()> {
        Box::pin(self.deliver(notices))
    }

    async fn deliver(self, mut notices: NodeEvents) {
        let mut taken = Vec::with_capacity(EVENTS_PER_BATCH);
        let mut invitations = self.shared.log.subscribe::<ChatInvitations>();
        let mut rooms = self.shared.log.subscribe::<Rooms>();
        let mut egresses = self.shared.log.subscribe::<Egresses>();
        let mut operators = self.shared.log.subscribe::<Operators>();
        let mut stream_bans = self.shared.log.subscribe::<StreamBans>();
        let mut applications = self.shared.log.subscribe::<Applications>();
        let mut gifts = Box::pin(self.push_gifts());
        let mut moderation = Box::pin(self.follow_live_moderation());
        loop {
            let hub_at = self.hub.lock().poll_timeout();
            let live_at = self.live.lock().poll_timeout();
            let due = hub_at.into_iter().chain(live_at).min();
            tokio::select! {
                count = notices.recv_many(&mut taken, EVENTS_PER_BATCH) => {
                    if count == 0 {
                        break;
                    }
                    self.on_node_events(taken.drain(..));
                }
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {}
                () = self.earlier.notified() => {}
                news = self.config.calls.next() => self.on_calls(news),
                update = invitations.next() => self.push_calls(update),
                update = rooms.next() => self.follow_attendance(update),
                update = egresses.next() => self.follow_broadcasts(update),
                _rights_lost = operators.next() => self.check_room_tokens(None),
                update = stream_bans.next() => self.follow_stream_bans(update),
                _owners_changed = applications.next() => self.follow_applications(),
                never = &mut gifts => match never {},
                never = &mut moderation => match never {},
            }
            let now = Instant::now();
            self.hub(|hub| hub.handle_timeout(now));
            self.live(|live| live.handle_timeout(now));
        }
        self.close_all(Close::Draining);
    }

    /// Closes every session, so that clients reconnect to another node.
    pub fn close_all(&self, close: Close) {
        self.hub(|hub| hub.close_all(close));
        self.live(|live| live.close_all(close));
    }

    /// Users and sessions that are connected here.
    #[must_use]
    pub fn counts(&self) -> (usize, usize) {
        self.hub.lock().counts()
    }

    /// As [`LiveChats::take_reactions`].
    #[must_use]
    pub fn take_reactions(&self) -> BTreeMap<LiveChatId, Reactions> {
        self.live.lock().take_reactions(Instant::now())
    }

    fn on_calls(&self, news: Vec<OpenRoomEvent>) {
        let now = Instant::now();
        self.live(|live| {
            for news in news {
                match news {
                    OpenRoomEvent::Opened(room) if self.is_for_its_call(&room) => {
                        live.require_room_token(now, &room);
                    }
                    OpenRoomEvent::Opened(_) => {}
                    OpenRoomEvent::Removed(room, identity) => {
                        live.follow_removal(now, &room, &identity);
                    }
                    OpenRoomEvent::RightsChanged(meeting, bearer) => {
                        live.follow_rights(now, &meeting, |token| {
                            let is_meant = bearer.is_none() || bearer == token.identity;
                            is_meant.then(|| self.right_in_live_chat(token))
                        });
                    }
                }
            }
        });
    }

    /// Checks the room tokens and passes of one session, or of all. Each ping does that for its
    /// session, since they expire without an event, and a snapshot skips events.
    pub(crate) fn check_room_tokens(&self, session: Option<u128>) {
        let is_lapsed = |member: &ChatMember| self.has_lapsed(member);
        self.live(|live| live.end_lapsed(Instant::now(), session, is_lapsed));
    }

    fn has_lapsed(&self, member: &ChatMember) -> bool {
        let token = member.room_token.as_ref().map(|token| &*token.0);
        let needs_no_token = token.is_some() && self.config.live_in_calls_open;
        let has_expired =
            !needs_no_token && member.proof_expires_at_s.is_some_and(|at_s| at_s <= self.now_s());
        // A call refreshes its participants' tokens, and clients need not present each of them.
        let is_in_call = || {
            let bearer = token.and_then(|own| own.grant.room.as_ref().zip(own.identity.as_ref()));
            bearer.is_some_and(|(room, who)| self.shared.log.state().meeting(room).contains(who))
        };

        (has_expired && !is_in_call())
            || token.is_some_and(|token| self.right_in_live_chat(token) == TokenRight::Ended)
    }

    /// What the token of a participant is good for now.
    pub(crate) fn right_in_live_chat(&self, token: &Claims) -> TokenRight {
        let Ok(of_token) = self.shared.authenticator.current_permission(token) else {
            return TokenRight::Ended;
        };

        // A host may have changed what a back end's token says, for as long as its bearer stays.
        let state = self.shared.log.state();
        let bearer = token.grant.room.as_ref().zip(token.identity.as_ref());
        let participant = bearer.and_then(|(room, bearer)| {
            state.rooms.participant(room, bearer).or_else(|| state.meeting(room).session(bearer))
        });
        let permission = participant.map_or(&of_token, |participant| &participant.permission);
        let is_closed = bearer.is_some_and(|(room, bearer)| {
            state.rules_for(room, bearer).only_hosts_write
                && !self.shared.authenticator.is_host(token)
        });
        if permission.can_publish_data && !is_closed { TokenRight::Write } else { TokenRight::Read }
    }

    /// Whether a live chat belongs to a call and requires its room token. A waiting room guards it
    /// between meetings too.
    pub(crate) fn is_for_its_call(&self, room: &LiveChatId) -> bool {
        let Config { live_in_calls, live_in_calls_open, calls, .. } = &self.config;
        let has_waiting_room = || {
            let state = self.shared.log.state();
            state.admissions.of(&room.as_str().into()).is_some_and(|own| own.waiting_room)
        };
        *live_in_calls && !live_in_calls_open && (calls.is_open(room) || has_waiting_room())
    }

    fn on_node_events(&self, notices: impl Iterator<Item = NodeEvent>) {
        let now = Instant::now();
        let (mut for_live, mut answers) = (Vec::new(), Vec::new());
        let ((), asleep) = self.hub_quietly(|hub| {
            for notice in notices {
                match notice {
                    NodeEvent::Applied(events, answered) => {
                        count_messages(&events);
                        for event in &events {
                            hub.handle_event(event);
                            self.follow_block(hub, event);
                        }
                        for_live.extend(events.into_iter().filter_map(live_chat_events));
                        answers.extend(answered);
                    }
                    NodeEvent::Skipped => {
                        // No finding: the clients connect again.
                        tracing::warn!("log gap after snapshot; disconnecting all chat sessions");
                        hub.close_all(Close::Draining);
                        for_live.push(LiveChatEvent::Skipped);
                    }
                    NodeEvent::FromPeer { from, frame } => {
                        let frames = hub.handle_peer_message(now, from, &frame);
                        for_live.extend(frames.map(|frames| LiveChatEvent::Frames(from, frames)));
                    }
                    NodeEvent::NodeUp(node) => {
                        hub.node_up(now, node);
                        for_live.push(LiveChatEvent::Up(node));
                    }
                    NodeEvent::NodeDown(node) => {
                        hub.node_down(now, node);
                        for_live.push(LiveChatEvent::Down(node));
                    }
                    NodeEvent::Quorum(has) => for_live.push(LiveChatEvent::Quorum(has)),
                }
            }
        });
        if !for_live.is_empty() {
            self.live(|live| {
                for_live.into_iter().for_each(|news| notify_live_chats(live, now, news));
            });
        }
        // Replies first, then wake-ups for events: a session that gets both writes once.
        for CompletedCommand { back, reply } in answers {
            back.send(reply);
        }
        wake(&asleep);
    }

    /// Runs `ask` on the hub and sends the resulting peer messages, best effort.
    pub(crate) fn hub<T>(&self, ask: impl FnOnce(&mut Hub) -> T) -> T {
        let (answer, asleep) = self.hub_quietly(ask);
        wake(&asleep);
        answer
    }

    /// As [`Self::hub`], but returns the sessions to wake.
    fn hub_quietly<T>(&self, ask: impl FnOnce(&mut Hub) -> T) -> (T, Vec<Arc<ResumeBuffer>>) {
        let mut hub = self.hub.lock();
        let before = hub.poll_timeout();
        let answer = ask(&mut hub);
        let (relays, after) = (hub.drain_peer_messages(), hub.poll_timeout());
        let asleep = hub.drain_asleep();
        drop(hub);
        self.send_to_peers(relays);
        self.hurry(before, after);
        (answer, asleep)
    }

    /// Runs `ask` on the live chats and sends the resulting peer messages and lease requests.
    pub(crate) fn live<T>(&self, ask: impl FnOnce(&mut LiveChats) -> T) -> T {
        let mut live = self.live.lock();
        let before = live.poll_timeout();
        let answer = ask(&mut live);
        let (relays, leases) = live.drain(Instant::now());
        let after = live.poll_timeout();
        drop(live);
        self.send_to_peers(relays);
        for lease in leases {
            spawn::task(self.clone().ask_lease(lease));
        }
        self.hurry(before, after);
        answer
    }

    /// Soft state that does not get through is lost.
    fn send_to_peers(&self, relays: Vec<PeerMessage>) {
        for relay in relays {
            if self.requests.try_send(Request::SendToPeer(relay)).is_err() {
                metrics::counter!("stoa_im_node_messages_dropped_total").increment(1);
            }
        }
    }

    async fn ask_lease(self, ask: LeaseRequest) {
        let action = ChatAction::Live { room: ask.room.clone(), action: ask.action.clone() };
        let reply = self.change(ChatCommand { actor: Self::by_backend(None), action }).await;
        let answer = match reply {
            Ok(ChatReply::Live(lease)) => Some(lease),
            Ok(_) | Err(_) => None,
        };
        self.live(|live| live.handle_answer(Instant::now(), &ask, answer));
    }

    fn hurry(&self, before: Option<Instant>, after: Option<Instant>) {
        if after.is_some_and(|after| before.is_none_or(|before| after < before)) {
            self.earlier.notify_one();
        }
    }

    /// Puts a change into the node's queue, in order.
    pub(crate) async fn start_command(&self, command: ChatCommand) -> Result<PendingReply, Error> {
        self.start_command_for(Provenance::default(), command).await
    }

    /// As [`Self::start_command`]. What the change makes ends with the makers behind its request.
    pub(crate) async fn start_command_for(
        &self,
        provenance: Provenance,
        command: ChatCommand,
    ) -> Result<PendingReply, Error> {
        self.admit(&command)?;
        let (back, reply) = oneshot::channel();
        let back = CommandReply::Caller(back);
        let parent = platform_telemetry::traces::Parent::current();
        self.put(Request::Propose { command: Box::new(command), provenance, back, parent }).await?;
        Ok(PendingReply::Change(reply))
    }

    /// Whether the node's queue has room.
    pub(crate) fn has_room(&self) -> bool {
        self.requests.capacity() > 0
    }

    /// Puts a session's change into the node's queue, in order, if there is room. Its answer goes
    /// into the resume buffer.
    pub(crate) fn change_now(
        &self,
        command: ChatCommand,
        make_in_flight: impl FnOnce() -> InFlight,
    ) -> Result<(), Error> {
        use tokio::sync::mpsc::error::TrySendError;
        self.admit(&command)?;
        let place = self.requests.try_reserve().map_err(|error| match error {
            TrySendError::Full(()) => {
                metrics::counter!("stoa_im_requests_refused_total").increment(1);
                Error::Overloaded
            }
            TrySendError::Closed(()) => Error::Draining,
        })?;
        // Made only now: if it were dropped, it would tell the client that the outcome is unknown.
        let back = CommandReply::Session(make_in_flight());
        let parent = platform_telemetry::traces::Parent::default();
        let provenance = Provenance::default();
        place.send(Request::Propose { command: Box::new(command), provenance, back, parent });
        Ok(())
    }

    /// Puts a query into the node's queue, in order.
    pub(crate) async fn start_query(&self, query: Query) -> Result<PendingReply, Error> {
        let (back, answer) = oneshot::channel();
        self.put(Request::Query { query: Box::new(query), back }).await?;
        Ok(PendingReply::Question(answer))
    }

    async fn put(&self, request: Request) -> Result<(), Error> {
        use tokio::sync::mpsc::error::{SendTimeoutError, TrySendError};
        let request = match self.requests.try_send(request) {
            Ok(()) => return Ok(()),
            Err(TrySendError::Full(request) | TrySendError::Closed(request)) => request,
        };
        let patience = self.shared.limits.answer_after_max;
        self.requests.send_timeout(request, patience).await.map_err(|error| match error {
            SendTimeoutError::Timeout(_) => {
                metrics::counter!("stoa_im_requests_refused_total").increment(1);
                Error::Overloaded
            }
            SendTimeoutError::Closed(_) => Error::Draining,
        })
    }

    /// Proposes a command and waits for its reply.
    pub(crate) async fn change(&self, command: ChatCommand) -> Result<ChatReply, Error> {
        self.wait_for_reply(self.start_command(command).await?).await
    }

    /// Waits for the reply to a command that was started.
    pub(super) async fn wait_for_reply(&self, pending: PendingReply) -> Result<ChatReply, Error> {
        let PendingReply::Change(reply) = pending else { return Err(Error::Internal) };
        self.reply(reply).await
    }

    /// Runs a query and waits for its result.
    pub(crate) async fn query(&self, query: Query) -> Result<Box<Answer>, Error> {
        let PendingReply::Question(answer) = self.start_query(query).await? else {
            return Err(Error::Internal);
        };
        self.answer(answer).await
    }

    /// A change may have been made even if its answer does not come.
    pub(crate) async fn reply(
        &self,
        reply: oneshot::Receiver<Result<ChatReply, RequestError>>,
    ) -> Result<ChatReply, Error> {
        let patience = self.shared.limits.answer_after_max;
        match tokio::time::timeout(patience, reply).await {
            Ok(Ok(reply)) => Ok(reply?),
            Ok(Err(_)) | Err(_) => Err(Error::OutcomeUnknown),
        }
    }

    pub(crate) async fn answer(
        &self,
        answer: oneshot::Receiver<Result<Box<Answer>, RequestError>>,
    ) -> Result<Box<Answer>, Error> {
        let patience = self.shared.limits.answer_after_max;
        match tokio::time::timeout(patience, answer).await {
            Ok(Ok(answer)) => Ok(answer?),
            Ok(Err(_)) => Err(Error::Draining),
            Err(_) => Err(Error::Overloaded),
        }
    }

    /// Waits until this node has what any node has acknowledged. Without a leader it does not.
    pub(crate) async fn catch_up(&self) -> Result<(), Error> {
        self.shared.log.catch_up_or_refuse().await?;
        Ok(())
    }

    /// Whether a user's token is still valid: login not ended, epoch current, account active, not
    /// issued before a revocation. Returns the account's epoch.
    pub(crate) async fn check_access(&self, user: &User) -> Result<u32, Error> {
        self.shared.log.require_active(user.user.as_str())?;
        let access = self.current_access(user).await?;

        let name = || user.user.clone();
        match access.state {
            None | Some(AccountState::Deleted) => {
                Err(Reject::AccountNotFound { user: name() }.into())
            }
            Some(AccountState::Disabled) => Err(Reject::AccountDisabled { user: name() }.into()),
            Some(AccountState::Active) if access.good => {
                self.shared.log.count_active(std::slice::from_ref(&user.user));
                Ok(access.epoch)
            }
            // The back end must learn that a fresh token of the same form will not help.
            Some(AccountState::Active) if user.epoch.is_none() && user.issued_at_s.is_none() => {
                let message = "this account's earlier tokens were revoked, so a token needs the \
                               claim iat";
                Err(NodeError::new(ErrorCode::SessionEnded, message).into())
            }
            Some(AccountState::Active) => Err(Reject::SessionEnded.into()),
        }
    }

    /// The login behind a user's token, for a link that must end with it.
    ///
    /// # Errors
    /// The token is no longer valid, or the rows cannot be read.
    pub async fn link_login(&self, user: &User) -> Result<LinkLogin, Error> {
        let epoch = self.check_access(user).await?;
        Ok(LinkLogin { user: user.user.clone(), session: user.login, epoch })
    }

    /// Whether the login of a link has ended, or its account's tokens were revoked.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn has_login_ended(&self, login: LinkLogin) -> Result<bool, Error> {
        let user = User {
            user: login.user,
            device: None,
            login: login.session,
            epoch: Some(login.epoch),
            issued_at_s: None,
            expires_at_s: u64::MAX,
        };
        Ok(!self.current_access(&user).await?.good)
    }

    async fn current_access(&self, user: &User) -> Result<Access, Error> {
        let access = self.access(user).await?;
        if access.good {
            return Ok(access);
        }

        // Another node may have made the account or the login a moment ago.
        self.catch_up().await?;
        self.access(user).await
    }

    async fn access(&self, user: &User) -> Result<Access, Error> {
        let kind = QueryKind::Access {
            user: user.user.clone(),
            session: user.login,
            epoch: user.epoch,
            issued_at_s: user.issued_at_s,
        };
        let answer = self.query(Query { viewer: None, kind }).await?;
        let Answer::Access(access) = *answer else { return Err(Error::Internal) };
        Ok(access)
    }

    /// Fetches a user's groups for the hub.
    pub(crate) async fn load(&self, name: &UserId) -> Result<(), Error> {
        let query = Query { viewer: None, kind: QueryKind::Memberships(name.clone()) };
        let answer = self.query(query).await?;
        let Answer::Memberships(groups) = *answer else { return Err(Error::Internal) };
        self.hub(|hub| hub.load(name, groups));
        Ok(())
    }

    /// Verifies a chat token: a login's, or an API key's with `im` or `imAdmin`. An account's token
    /// outlasts a removal from a room, whose host has no say over accounts; [`Self::check_access`]
    /// knows whether it is revoked.
    pub(crate) fn verify(&self, token: &str) -> Result<(Bearer, TokenOrigin), Error> {
        let authenticator = &self.shared.authenticator;
        let tokens = self.tokens.get();
        let (bearer, origin) = tokens.verify_with(token, self.now_s(), |claims| {
            authenticator.check_not_revoked(claims).map(|()| authenticator.provenance(claims))
        })?;

        // Of a maker with many logins, some are removed only a moment after its end.
        let is_of_login = origin.key.is_none() && !origin.provenance.is_empty();
        if is_of_login && origin.provenance.has_ended(&self.shared.log.state()) {
            return Err(Reject::SessionEnded.into());
        }
        Ok((bearer, origin))
    }

    /// Seconds since 1970.
    pub(crate) fn now_s(&self) -> u64 {
        self.shared.clock.now().as_secs()
    }

    /// A change by the back end.
    pub(crate) const fn by_backend(user: Option<UserId>) -> Actor {
        Actor::Backend { user }
    }
}

fn wake(asleep: &[Arc<ResumeBuffer>]) {
    asleep.iter().for_each(|resume_buffer| resume_buffer.wake_for_items());
}

fn count_messages(events: &[ChatEvent]) {
    let messages = events.iter().filter(|event| matches!(event, ChatEvent::Message { .. })).count();
    if messages > 0 {
        let messages = u64::try_from(messages).unwrap_or(u64::MAX);
        metrics::counter!("stoa_im_messages_total").increment(messages);
    }
}

/// An event for the live chats, handled in order.
enum LiveChatEvent {
    Frames(NodeId, pb::LiveFrames),
    Held(LiveChatId, LiveChatLease),
    Ended(LiveChatId, u64, bool),
    Up(NodeId),
    Down(NodeId),
    Quorum(bool),
    Skipped,
}

fn live_chat_events(event: ChatEvent) -> Option<LiveChatEvent> {
    match event {
        ChatEvent::LiveHeld { room, lease } => Some(LiveChatEvent::Held(room, lease)),
        ChatEvent::LiveEnded { room, epoch, closed } => {
            Some(LiveChatEvent::Ended(room, epoch, closed))
        }
        _ => None,
    }
}

fn notify_live_chats(live: &mut LiveChats, now: Instant, news: LiveChatEvent) {
    match news {
        LiveChatEvent::Frames(from, frames) => live.handle_frames(now, from, frames),
        LiveChatEvent::Held(room, lease) => live.handle_lease(now, &room, &lease, true),
        LiveChatEvent::Ended(room, epoch, closed) => live.handle_end(now, &room, epoch, closed),
        LiveChatEvent::Up(node) => live.node_up(now, node),
        LiveChatEvent::Down(node) => live.node_down(now, node),
        LiveChatEvent::Quorum(has) => live.set_quorum(now, has),
        LiveChatEvent::Skipped => live.lose_track(now),
    }
}

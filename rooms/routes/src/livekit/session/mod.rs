//! Signalling session task, one per participant. It outlives its socket so that clients can resume.
//!
//! The loop takes one input, passes it to [`Signal`], performs the outputs and waits. It makes no
//! decisions itself.

use std::time::Duration;

use bytes::Bytes;
use cluster_log::EndingWatch;
use livekit_protocol as pb;
use pb::signal_response::Message as Response;
use platform_auth::{KeySnapshot, Token};
use platform_runtime::spawn;
use prost::Message as _;
use proto::{
    error::NodeError,
    grant::ParticipantKind,
    id::{ParticipantSid, RoomName},
    room::LeaveReason,
};
use rooms_signal::{
    livekit::{
        captions::CaptionReader,
        roster_frames,
        signal::{
            DataBlobAnswer, MeetingRights, Moment, Profile, Signal, SignalOutput, leave_request,
        },
    },
    node_api::{
        ClientState, ControlLoopRequest, Join, JoinedSession, Leave, Migration, SessionEvent,
        SessionMessage,
    },
};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep_until},
};
use tokio_util::task::AbortOnDropHandle;

use super::agents::orphans;
use crate::{
    sessions::{Arrival, Handle},
    state::CallState,
};

mod captions;
mod data_blobs;
mod signal_socket;

use data_blobs::DataBlobTask;
use signal_socket::{Incoming, SignalSocket};

/// How often the session of a verified name looks whether its login has ended. The log cannot end
/// such a session, because only the token says which of an account's logins it came from.
const LOGIN_CHECK_EVERY: Duration = Duration::from_secs(2);

/// What a session starts with.
pub(crate) struct Entry {
    pub(crate) profile: Profile,
    pub(crate) joined: JoinedSession,
    pub(crate) opening: Vec<pb::signal_request::Message>,
    /// The API key that signs its fresh tokens.
    pub(crate) key: String,
    pub(crate) keys: KeySnapshot,
    /// The API keys and the operator behind its token.
    pub(crate) makers: EndingWatch,
    pub(crate) events: mpsc::Receiver<SessionEvent>,
    /// The request to the node, if another node still hosts the participant.
    pub(crate) migration: Option<Box<Join>>,
}

/// Starts a session. Its first socket goes to the sender that is returned.
pub(crate) fn start(shared: &CallState, entry: Entry) -> mpsc::Sender<Arrival> {
    let (arrivals_tx, arrivals) = mpsc::channel(1);
    let handle = Handle {
        room: entry.joined.room.name.clone(),
        identity: entry.joined.participant.identity.clone(),
        arrivals: arrivals_tx.clone(),
    };
    let sid = entry.joined.participant.sid.clone();
    shared.sessions.insert(sid.clone(), handle);
    let is_agent = entry.joined.participant.kind == ParticipantKind::Agent;
    let now = moment(shared);
    metrics::gauge!("stoa_gateway_sessions").increment(1.0);
    let signal = Signal::new(now, entry.profile, entry.joined, entry.opening);
    let has_account = signal.token().lineage().is_some_and(|lineage| lineage.account.is_some());
    let session = Session {
        shared: shared.clone(),
        registered: RegistryGuard { shared: shared.clone(), sid },
        signal,
        key: entry.key,
        keys: entry.keys,
        makers: entry.makers,
        login_check_at: has_account.then(|| Instant::now() + LOGIN_CHECK_EVERY),
        is_key_successor: false,
        events: entry.events,
        arrivals,
        link: None,
        greeted: false,
        migration: entry.migration,
        captions: is_agent.then(Box::default),
        is_agent,
        orphan_watch: None,
        data_blob_task: DataBlobTask::default(),
    };
    spawn::task(session.run());
    arrivals_tx
}

/// Notifies a client that its session is unknown, so that it rejoins.
pub(crate) async fn reject_unknown(arrival: Arrival, sid: &ParticipantSid) {
    tracing::info!(participant = %sid, "unknown session; client must rejoin");
    let leave =
        leave_request(pb::DisconnectReason::StateMismatch, pb::leave_request::Action::Reconnect);
    signal_socket::send_and_close(arrival, encode(Response::Leave(leave))).await;
}

struct Session {
    shared: CallState,
    registered: RegistryGuard,
    signal: Signal,
    key: String,
    keys: KeySnapshot,
    makers: EndingWatch,
    /// `None`: its token came from no account.
    login_check_at: Option<Instant>,
    /// Whether `key` only stands in for one that was removed or changed.
    is_key_successor: bool,
    events: mpsc::Receiver<SessionEvent>,
    arrivals: mpsc::Receiver<Arrival>,
    link: Option<SignalSocket>,
    greeted: bool,
    migration: Option<Box<Join>>,
    /// Only agents send captions.
    captions: Option<Box<CaptionReader>>,
    is_agent: bool,
    /// Runs while an agent has no socket.
    orphan_watch: Option<AbortOnDropHandle<()>>,
    data_blob_task: DataBlobTask,
}

/// Whether the session goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Flow {
    On,
    Over,
}

enum Input {
    Arrival(Arrival),
    Event(Option<SessionEvent>),
    Socket(Incoming),
    DataBlob(Result<DataBlobAnswer, NodeError>),
    /// Holds the key that signs from here on.
    KeyRevoked(String),
    MakerEnded,
    LoginCheck,
    Timeout,
}

impl Session {
    async fn run(mut self) {
        while self.perform().await == Flow::On {
            let input = self.next_input().await;
            let now = moment(&self.shared);
            match input {
                Input::Arrival(arrival) => self.on_arrival(now, arrival),
                Input::Event(Some(event)) => self.on_event(now, event),
                Input::Event(None) => self.signal.handle_event(now, node_is_gone()),
                Input::Socket(Incoming::Request(request)) => {
                    tracing::trace!(participant = %self.registered.sid, request = name_of(&*request), "received");
                    if matches!(*request, pb::signal_request::Message::AddTrack(_)) {
                        self.update_rights();
                    }
                    self.signal.handle_request(now, *request);
                }
                Input::Socket(Incoming::Ignored) => {}
                Input::Socket(Incoming::Lost) => self.on_lost(now),
                Input::DataBlob(answer) => self.signal.handle_data_blob(answer),
                Input::MakerEnded => self.on_maker_ended(now).await,
                Input::LoginCheck => self.check_login(now).await,
                // A revoked key also leaves the keys, and no successor may sign for it.
                Input::KeyRevoked(_)
                    if self.makers.provenance().has_ended(&self.shared.log.state()) => {}
                Input::KeyRevoked(successor) => {
                    self.key = successor;
                    self.is_key_successor = true;
                    self.signal.handle_key_revoked(now);
                }
                Input::Timeout => self.signal.handle_timeout(now),
            }
        }
        tracing::debug!(participant = %self.registered.sid, "session over");
        if let Some(link) = self.link.take() {
            link.close();
        }
    }

    async fn next_input(&mut self) -> Input {
        let deadline = self.signal.poll_timeout().map(|at| instant(&self.shared, at));
        tokio::select! {
            Some(arrival) = self.arrivals.recv() => Input::Arrival(arrival),
            // Until `join` was sent, events wait in their queue.
            event = self.events.recv(), if self.greeted => Input::Event(event),
            incoming = signal_socket::next(&mut self.link) => Input::Socket(incoming),
            answer = self.data_blob_task.answer() => Input::DataBlob(answer),
            Some(key) = self.keys.until_revoked(&self.key) => Input::KeyRevoked(key),
            () = self.makers.ended() => Input::MakerEnded,
            () = wait_until(self.login_check_at) => Input::LoginCheck,
            () = wait_until(deadline) => Input::Timeout,
        }
    }

    async fn check_login(&mut self, now: Moment) {
        let has_ended = self.shared.authenticator.has_account_ended(self.signal.token());
        self.login_check_at = (!has_ended).then(|| Instant::now() + LOGIN_CHECK_EVERY);
        if has_ended {
            self.on_maker_ended(now).await;
        }
    }

    /// The room hears of no removal, which would keep the person out with a good token too.
    async fn on_maker_ended(&mut self, now: Moment) {
        tracing::info!(participant = %self.registered.sid, "the key, operator or login behind a token has ended");
        self.send_to_node(SessionMessage::Leave { reason: LeaveReason::SignalLost }).await;
        let leave = Leave { reason: LeaveReason::Removed, rejoin: false };
        self.signal.handle_event(now, SessionEvent::Leave(leave));
    }

    fn update_rights(&mut self) {
        let state = self.shared.log.state();
        self.signal.update_rights(|room, identity| MeetingRights {
            is_co_host: state.host_roles(room, identity).is_co_host,
            is_chat_closed: state.rules_for(room, identity).only_hosts_write,
        });
    }

    fn on_event(&mut self, now: Moment, event: SessionEvent) {
        if matches!(event, SessionEvent::DataFromClient { .. }) {
            self.update_rights();
        }
        if let SessionEvent::Moved(moved) = &event {
            let authenticator = &self.shared.authenticator;
            let room = &moved.room.name;
            if let Some(new) = authenticator.readmit(self.signal.token(), room, &moved.participant)
            {
                self.signal.replace_token(new);
            }
        }
        self.signal.handle_event(now, event);
    }

    /// A newer socket replaces an older one, which is half-dead in a way that only its client has
    /// noticed.
    fn on_arrival(&mut self, now: Moment, arrival: Arrival) {
        let Arrival { socket, permit, opening } = arrival;
        self.greeted = true;
        self.orphan_watch = None;
        self.link = Some(SignalSocket::new(socket, permit, &self.shared.limits));
        self.signal.handle_connected(now);
        for request in opening {
            self.signal.handle_request(now, request);
        }
    }

    fn on_lost(&mut self, now: Moment) {
        tracing::info!(participant = %self.registered.sid, "signalling connection lost");
        self.link = None;
        if self.is_agent {
            let room = self.signal.room_and_identity().0.into();
            let sid = self.registered.sid.clone();
            self.orphan_watch = Some(orphans::watch(self.shared.clone(), room, sid));
        }
        self.signal.handle_disconnected(now);
    }

    async fn perform(&mut self) -> Flow {
        while let Some(output) = self.signal.poll_output() {
            match output {
                SignalOutput::Send(mut response) => {
                    if let Response::Reconnect(reconnect) = &mut *response {
                        reconnect.ice_servers.extend(self.turn_server());
                    }
                    self.send(*response);
                }
                SignalOutput::Frame(frame) => self.send_frame(frame),
                SignalOutput::Join { mut response, others } => {
                    response.ice_servers.extend(self.turn_server());
                    self.send_frame(roster_frames::join(&response, &others));
                }
                SignalOutput::Refresh(token) => {
                    if let Some(token) = self.sign(&token) {
                        self.send(Response::RefreshToken(token));
                    }
                }
                SignalOutput::Moved { sid, mut response, token } => {
                    let room = response.room.as_ref().map(|room| room.name.as_str().into());
                    self.registered.rename(sid, room);
                    response.token = self.sign(&token).unwrap_or_default();
                    self.send(Response::RoomMoved(*response));
                }
                SignalOutput::Node(message) => {
                    if let SessionMessage::Data { to, payload, .. } = &*message
                        && self.shared.back_end_rpcs.answer(to, payload)
                    {
                        continue;
                    }
                    let captions = self.final_captions(&message);
                    if self.send_to_node(*message).await == Flow::Over {
                        return Flow::Over;
                    }
                    captions.into_iter().for_each(|review| drop(spawn::task(review.run())));
                }
                SignalOutput::Resync => self.resync().await,
                SignalOutput::Migrate(client) => self.migrate(*client).await,
                SignalOutput::DataBlob { room, request } => {
                    self.start_data_blob_task(room, *request);
                }
                SignalOutput::Close => {
                    if let Some(link) = self.link.take() {
                        link.close();
                    }
                    self.signal.handle_disconnected(moment(&self.shared));
                }
                SignalOutput::End => return Flow::Over,
            }
        }
        Flow::On
    }

    /// The embedded TURN server, with fresh credentials.
    fn turn_server(&self) -> Option<pb::IceServer> {
        let turn = self.shared.config.ice.turn.as_ref()?;
        let (room, identity) = self.signal.room_and_identity();
        let crate::config::IceServer { urls, username, credential } =
            turn.issue(room, identity, self.shared.clock.now());
        Some(pb::IceServer { urls, username, credential })
    }

    fn send(&mut self, response: Response) {
        self.send_frame(encode(response));
    }

    fn send_frame(&mut self, frame: Bytes) {
        let Some(link) = &self.link else { return };
        tracing::trace!(participant = %self.registered.sid, response = name_in(&frame), "sent");
        if link.push(frame).is_err() {
            metrics::counter!("stoa_gateway_sockets_slow_total").increment(1);
            tracing::warn!(participant = %self.registered.sid, "closed a signalling socket that did not drain");
            self.on_lost(moment(&self.shared));
        }
    }

    async fn migrate(&mut self, client: ClientState) {
        let Some(join) = self.migration.take() else { return };
        let sid = self.registered.sid.clone();
        let migration = Box::new(Migration { sid, join: *join, client });
        if let Err(error) =
            self.shared.rooms.ask(|reply| ControlLoopRequest::Migrate { migration, reply }).await
        {
            tracing::info!(participant = %self.registered.sid, %error, "migration refused");
            self.signal.fail_migration("refused");
        }
    }

    async fn send_to_node(&self, message: SessionMessage) -> Flow {
        let session = self.registered.sid.clone();
        let sent =
            self.shared.requests.send(ControlLoopRequest::Session { session, message }).await;
        if sent.is_ok() { Flow::On } else { Flow::Over }
    }

    fn sign(&self, token: &Token) -> Option<String> {
        // A key that has left the files may still be revoked, and the token must end then.
        let vouch = || self.shared.authenticator.vouch(token.clone(), self.makers.provenance());
        let vouched = self.is_key_successor.then(vouch);
        let signed = self.keys.sign(&self.key, vouched.as_ref().unwrap_or(token));
        signed
            // No finding: the key of one session is gone.
            .inspect_err(|error| tracing::error!(%error, key = self.key, "token not refreshed"))
            .ok()
    }

    /// Events that wait in their queue meanwhile are sent afterwards; their versions say which is
    /// newer.
    async fn resync(&mut self) {
        let session = self.registered.sid.clone();
        let current =
            self.shared.rooms.ask(|reply| ControlLoopRequest::Resync { session, reply }).await;
        self.signal.handle_roster(current.ok().flatten().as_ref());
    }
}

/// A session's entry in the registry, gone with it.
struct RegistryGuard {
    shared: CallState,
    sid: ParticipantSid,
}

impl RegistryGuard {
    fn rename(&mut self, sid: ParticipantSid, room: Option<RoomName>) {
        self.shared.sessions.rename(&self.sid, sid.clone(), room);
        self.sid = sid;
    }
}

impl Drop for RegistryGuard {
    fn drop(&mut self) {
        metrics::gauge!("stoa_gateway_sessions").decrement(1.0);
        self.shared.sessions.remove(&self.sid);
    }
}

/// Never ends without a deadline.
async fn wait_until(deadline: Option<Instant>) {
    match deadline {
        Some(at) => sleep_until(at).await,
        None => std::future::pending().await,
    }
}

/// The node dropped the session's queue without a word: it stops, or gave the session up.
const fn node_is_gone() -> SessionEvent {
    SessionEvent::Leave(Leave { reason: LeaveReason::ServerShutdown, rejoin: true })
}

/// The variant's name alone: contents hold tokens, SDP and user messages.
fn name_of(message: &impl std::fmt::Debug) -> String {
    let text = format!("{message:?}");
    text.split('(').next().unwrap_or_default().to_owned()
}

/// The name of an encoded response.
fn name_in(frame: &[u8]) -> Option<String> {
    pb::SignalResponse::decode(frame).ok()?.message.as_ref().map(name_of)
}

fn encode(response: Response) -> Bytes {
    pb::SignalResponse { message: Some(response) }.encode_to_vec().into()
}

fn moment(shared: &CallState) -> Moment {
    let since = Instant::now().saturating_duration_since(shared.started);
    let micros = u64::try_from(since.as_micros()).unwrap_or(u64::MAX);
    Moment { at: proto::time::Instant(micros), wall: shared.clock.now() }
}

fn instant(shared: &CallState, at: proto::time::Instant) -> Instant {
    shared.started + Duration::from_micros(at.0)
}

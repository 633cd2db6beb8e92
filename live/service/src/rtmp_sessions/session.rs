//! The task of one session: its participant, its addresses, and its client's view.

use std::{
    collections::HashMap,
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use live_core::media::Unit;
use platform_runtime::spawn;
use proto::{
    grant::Permission,
    id::{Identity, ParticipantSid, RoomName},
    media::MediaKind,
    room::LeaveReason,
};
use rooms_control::{IngressRequest, InjectedTrack};
use rooms_signal::node_api::{JoinedSession, Leave, SessionEvent, SessionMessage};
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Notify, mpsc, oneshot, watch},
    time::{Instant, MissedTickBehavior, interval, timeout},
};

use super::{
    Refusal, RtmpSessions,
    ended::EndedSession,
    feed,
    keys::SessionKey,
    quota::{self, QuotaPermit, Quotas},
    roster::{self, PlayableStream, StreamTracks},
    token::TokenRefresher,
    uplink::Uplink,
    view::{RtmpParticipant, RtmpSession, RtmpStream, RtmpTrackState},
};

/// Most streams that a session plays at once. A phone has no room for more.
const PLAYERS_MAX: usize = 9;
/// Requests that may wait for a session.
const REQUESTS_MAX: usize = 16;
/// A request that waits for a change is answered after this at the latest.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// A client has vanished if it makes no request and moves no media for this long.
const ABSENT_MAX: Duration = Duration::from_secs(25);
/// No event says that a back end has changed a subscription, or that a track has stalled.
const TICK: Duration = Duration::from_millis(500);

/// The way to a session.
pub(super) struct SessionHandle {
    requests: mpsc::Sender<SessionRequest>,
    view: watch::Receiver<RtmpSession>,
    /// Ends the request that waits for a change, when another one comes.
    newer_wait: Notify,
    /// The client has shown a sign of life since the last tick.
    is_present: AtomicBool,
}

/// Changes the mutes that it names.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct RtmpMutes {
    pub(super) microphone_muted: Option<bool>,
    pub(super) camera_muted: Option<bool>,
}

/// What a client asks with its session's key.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) enum ClientRequest {
    /// Waits for a version after this one.
    View {
        after: u64,
    },
    Mute(RtmpMutes),
    Leave,
}

type Reply<T> = oneshot::Sender<Result<T, Refusal>>;

enum SessionRequest {
    Push { key: String, reply: Reply<mpsc::Sender<Unit>> },
    Play { key: String, reply: Reply<mpsc::Receiver<Unit>> },
    Mute { mutes: RtmpMutes, reply: Reply<()> },
    Leave,
}

/// A player's right to its stream. It ends when the session drops its [`PlayAddress`].
pub(super) struct PlayerTicket(Arc<Weak<SessionHandle>>);

/// The address of one stream for one session.
struct PlayAddress {
    key: SessionKey,
    /// The other half of its latest player's ticket.
    player: Option<PlayerTicket>,
    is_video_muted: bool,
    /// That player has begun while the video was muted. Players look for video only at their
    /// start.
    is_played_without_video: bool,
}

/// What a session starts with.
pub(super) struct SessionParts {
    pub(super) joined: JoinedSession,
    pub(super) events: mpsc::Receiver<SessionEvent>,
    pub(super) feeds: mpsc::Receiver<InjectedTrack>,
    pub(super) token: TokenRefresher,
    pub(super) quotas: Quotas,
    pub(super) permit: QuotaPermit,
    /// What its addresses begin with.
    pub(super) base_url: String,
    pub(super) mutes: RtmpMutes,
}

struct Session {
    sessions: Arc<RtmpSessions>,
    handle: Arc<SessionHandle>,
    view: watch::Sender<RtmpSession>,
    key: SessionKey,
    room: RoomName,
    identity: Identity,
    sid: ParticipantSid,
    permission: Permission,
    token: TokenRefresher,
    quotas: Quotas,
    base_url: String,
    push_key: Option<SessionKey>,
    uplink: Uplink,
    addresses: HashMap<StreamTracks, PlayAddress>,
    present_at: Instant,
}

impl SessionHandle {
    /// Answers a request of the client, if `key` is the session's own and not that of an address.
    pub(super) async fn answer(
        &self,
        key: &str,
        request: ClientRequest,
    ) -> Result<RtmpSession, Refusal> {
        let mut view = self.view.clone();
        if view.borrow().key != key {
            return Err(Refusal::UnknownKey);
        }
        self.is_present.store(true, Ordering::Relaxed);

        // A session that has ended takes no requests, and its view says so.
        match request {
            ClientRequest::View { after } => {
                self.newer_wait.notify_waiters();
                let changed = view.wait_for(|view| view.version > after || view.ended.is_some());
                tokio::select! {
                    _ = timeout(WAIT_MAX, changed) => {}
                    () = self.newer_wait.notified() => {}
                }
            }
            ClientRequest::Mute(mutes) => {
                let _ended = self.ask(|reply| SessionRequest::Mute { mutes, reply }).await;
            }
            ClientRequest::Leave => {
                let _ended = self.requests.send(SessionRequest::Leave).await;
                self.requests.closed().await;
            }
        }
        Ok(self.view.borrow().clone())
    }

    pub(super) async fn push(&self, key: &str) -> Result<mpsc::Sender<Unit>, Refusal> {
        self.ask(|reply| SessionRequest::Push { key: key.to_owned(), reply }).await
    }

    pub(super) async fn play(&self, key: &str) -> Result<mpsc::Receiver<Unit>, Refusal> {
        self.ask(|reply| SessionRequest::Play { key: key.to_owned(), reply }).await
    }

    async fn ask<T>(&self, request: impl FnOnce(Reply<T>) -> SessionRequest) -> Result<T, Refusal> {
        let (reply, answer) = oneshot::channel();
        self.requests.send(request(reply)).await.map_err(|_| Refusal::UnknownKey)?;
        answer.await.map_err(|_| Refusal::UnknownKey)?
    }
}

impl PlayerTicket {
    /// Two halves, of which each is valid while the other exists.
    fn pair(session: &Arc<SessionHandle>) -> (Self, Self) {
        let shared = Arc::new(Arc::downgrade(session));
        (Self(Arc::clone(&shared)), Self(shared))
    }

    pub(super) fn is_valid(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    /// A player that keeps up is a sign of life: in the background a mini program makes no request.
    pub(super) fn note_progress(&self) {
        if let Some(session) = self.0.upgrade() {
            session.is_present.store(true, Ordering::Relaxed);
        }
    }
}

/// Starts the session of a participant who has joined, and returns its first view.
pub(super) fn start(sessions: &Arc<RtmpSessions>, parts: SessionParts) -> RtmpSession {
    let SessionParts { joined, events, feeds, token, quotas, permit, base_url, mutes } = parts;
    let (view, viewed) = watch::channel(RtmpSession::default());
    let (requests, mut requested) = mpsc::channel(REQUESTS_MAX);
    let handle = Arc::new(SessionHandle {
        requests,
        view: viewed,
        newer_wait: Notify::new(),
        is_present: AtomicBool::new(false),
    });
    let key = sessions.keys.mint(&handle);
    view.send_modify(|view| key.as_str().clone_into(&mut view.key));

    let own = joined.participant;
    let mut session = Session {
        sessions: Arc::clone(sessions),
        handle,
        view,
        key,
        room: joined.room.name,
        identity: own.identity,
        uplink: Uplink::new(&own.sid, &sessions.transcoders),
        sid: own.sid,
        permission: own.permission,
        token,
        quotas,
        base_url,
        push_key: None,
        addresses: HashMap::new(),
        present_at: Instant::now(),
    };
    session.set_mutes(mutes);
    session.refresh();
    let first = session.view.borrow().clone();

    spawn::task(async move {
        metrics::gauge!("stoa_rtmp_sessions").increment(1.0);
        let leave = session.run(events, feeds, &mut requested).await;
        let (log, may_rejoin) = (session.sessions.api.log.clone(), leave.rejoin);
        let ended = session.end(leave);
        drop((requested, permit));
        metrics::gauge!("stoa_rtmp_sessions").decrement(1.0);

        ended.linger(&log, may_rejoin).await;
    });
    first
}

impl Session {
    async fn run(
        &mut self,
        mut events: mpsc::Receiver<SessionEvent>,
        mut feeds: mpsc::Receiver<InjectedTrack>,
        requests: &mut mpsc::Receiver<SessionRequest>,
    ) -> Leave {
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let end = tokio::select! {
                event = events.recv() => self.on_event(event, events.is_empty()),
                Some(request) = requests.recv() => self.on_request(request),
                _ = ticks.tick() => self.on_tick(),
                Some(feed) = feeds.recv() => {
                    self.uplink.on_feed(feed);
                    None
                }
                fresh = self.uplink.next() => {
                    if !fresh.is_empty() {
                        self.present_at = Instant::now();
                    }
                    self.uplink.send(fresh, &self.sessions.links.shards);
                    None
                }
                () = self.token.until_maker_ends() => {
                    Some(Leave { reason: LeaveReason::SignalLost, rejoin: false })
                }
            };

            if let Some(leave) = end {
                // The control loop ignores this if it has ended the session itself.
                self.tell_room(SessionMessage::Leave { reason: leave.reason }).await;
                return leave;
            }
            while let Some(message) = self.uplink.poll_message(&self.permission) {
                self.tell_room(message).await;
            }
        }
    }

    /// Returns how the session ends, if it does. The view follows after the last event of a batch.
    fn on_event(&mut self, event: Option<SessionEvent>, is_last: bool) -> Option<Leave> {
        let Some(event) = event else {
            return Some(Leave { reason: LeaveReason::SignalLost, rejoin: true });
        };
        self.uplink.on_event(&event);
        match event {
            SessionEvent::Leave(leave) => return Some(leave),
            SessionEvent::Moved(moved) => {
                self.token.on_moved(&self.sessions.api, &moved.room.name, &moved.participant);
                self.room = moved.room.name;
                self.sid = moved.participant.sid;
            }
            _ => {}
        }
        if is_last {
            self.refresh();
        }
        None
    }

    fn on_request(&mut self, request: SessionRequest) -> Option<Leave> {
        // No address may be used on the strength of a view that is out of date.
        self.refresh();
        match request {
            SessionRequest::Push { key, reply } => {
                let is_own = self.push_key.as_ref().is_some_and(|own| own.as_str() == key);
                drop(reply.send(is_own.then(|| self.uplink.connect()).ok_or(Refusal::UnknownKey)));
            }
            SessionRequest::Play { key, reply } => drop(reply.send(self.add_player(&key))),
            SessionRequest::Mute { mutes, reply } => {
                self.set_mutes(mutes);
                self.refresh();
                let _gone = reply.send(Ok(()));
            }
            SessionRequest::Leave => {
                return Some(Leave { reason: LeaveReason::ClientInitiated, rejoin: false });
            }
        }
        None
    }

    fn on_tick(&mut self) -> Option<Leave> {
        if self.handle.is_present.swap(false, Ordering::Relaxed) {
            self.present_at = Instant::now();
        }
        self.refresh();
        let has_vanished = self.present_at.elapsed() >= ABSENT_MAX;
        has_vanished.then_some(Leave { reason: LeaveReason::SignalLost, rejoin: true })
    }

    const fn set_mutes(&mut self, mutes: RtmpMutes) {
        if let Some(is_muted) = mutes.microphone_muted {
            self.uplink.set_muted(MediaKind::Audio, is_muted);
        }
        if let Some(is_muted) = mutes.camera_muted {
            self.uplink.set_muted(MediaKind::Video, is_muted);
        }
    }

    /// An address has one player. A new one replaces it, since the old may be half dead.
    fn add_player(&mut self, key: &str) -> Result<mpsc::Receiver<Unit>, Refusal> {
        let is_played = |address: &&PlayAddress| {
            address.key.as_str() != key
                && address.player.as_ref().is_some_and(PlayerTicket::is_valid)
        };
        let other_players = self.addresses.values().filter(is_played).count();
        let found = self.addresses.iter_mut().find(|(_, address)| address.key.as_str() == key);
        let (tracks, address) = found.ok_or(Refusal::UnknownKey)?;
        if other_players >= PLAYERS_MAX {
            quota::count_refusal("players");
            return Err(Refusal::TooManyPlayers);
        }

        let (kept, ticket) = PlayerTicket::pair(&self.handle);
        address.player = Some(kept);
        address.is_played_without_video = address.is_video_muted;
        feed::add_player(&self.sessions, tracks, &self.quotas, ticket)
    }

    /// Makes the addresses and the view equal to the replicated state. Addresses that the
    /// participant has no more right to end here, and their connections with them.
    fn refresh(&mut self) {
        let state = self.sessions.api.log.state();
        let own = state.rooms.participant(&self.room, &self.identity);
        let Some(own) = own.filter(|own| own.sid == self.sid) else {
            // The event of its departure or its move is on its way.
            return self.addresses.clear();
        };
        self.permission.clone_from(&own.permission);
        self.uplink.mute_forbidden(&self.permission);

        let [microphone, camera] = self.uplink.devices(&self.permission);
        if microphone.allowed || camera.allowed {
            self.push_key.get_or_insert_with(|| self.sessions.keys.mint(&self.handle));
        } else {
            self.push_key = None;
            self.uplink.disconnect();
        }

        let mut former = std::mem::take(&mut self.addresses);
        let mut participants = Vec::new();
        for (other, streams) in roster::others(&state, &self.room, &self.identity) {
            participants.push(RtmpParticipant {
                identity: other.identity.to_string(),
                name: other.name.clone(),
                streams: streams.into_iter().map(|it| self.offer(it, &mut former)).collect(),
            });
        }

        let view = RtmpSession {
            key: self.key.as_str().to_owned(),
            version: self.view.borrow().version,
            room: self.room.to_string(),
            identity: self.identity.to_string(),
            token: self.token.current(&self.sessions.api, own).to_owned(),
            push_url: self.push_key.as_ref().map(|key| self.url_of(key)),
            push_fault: self.uplink.fault(),
            microphone,
            camera,
            participants,
            participant_count: state.rooms.room(&self.room).map_or(0, |room| room.participants),
            draining: self.sessions.api.draining(),
            ended: None,
        };
        if *self.view.borrow() != view {
            self.view.send_replace(RtmpSession { version: view.version + 1, ..view });
        }
    }

    /// Gives a stream its former address, or a new one.
    fn offer(
        &mut self,
        stream: PlayableStream,
        former: &mut HashMap<StreamTracks, PlayAddress>,
    ) -> RtmpStream {
        let PlayableStream { source, tracks, video, audio } = stream;
        let is_video_muted = video == RtmpTrackState::Muted;
        let new = || PlayAddress {
            key: self.sessions.keys.mint(&self.handle),
            player: None,
            is_video_muted,
            is_played_without_video: false,
        };
        let kept =
            former.remove(&tracks).filter(|it| is_video_muted || !it.is_played_without_video);
        let address = kept.map_or_else(new, |kept| PlayAddress { is_video_muted, ..kept });

        let url = self.url_of(&address.key);
        let fault = self.sessions.feeds.fault(&tracks);
        self.addresses.insert(tracks, address);
        RtmpStream { source, url, video, audio, fault }
    }

    fn url_of(&self, key: &SessionKey) -> String {
        format!("{}/{}", self.base_url, key.as_str())
    }

    /// Ends all addresses, and returns what the client needs to learn of that.
    fn end(self, leave: Leave) -> EndedSession {
        self.view.send_modify(|view| {
            *view = RtmpSession {
                key: std::mem::take(&mut view.key),
                version: view.version + 1,
                room: self.room.to_string(),
                identity: self.identity.to_string(),
                // What a host has decided while the phone was away must hold when it joins again.
                token: if leave.rejoin { std::mem::take(&mut view.token) } else { String::new() },
                microphone: std::mem::take(&mut view.microphone),
                camera: std::mem::take(&mut view.camera),
                ended: Some(leave.into()),
                ..RtmpSession::default()
            };
        });
        let Self { key, view, room, identity, sid, .. } = self;
        EndedSession { key, view, room, identity, sid }
    }

    /// It is lost only when the node stops.
    async fn tell_room(&self, message: SessionMessage) {
        let request = IngressRequest::Message { session: self.sid.clone(), message };
        let _ = self.sessions.links.control.send(request).await;
    }
}

//! A cluster of two nodes. This module stands in for `im-server` and for consensus: it carries
//! frames and commands between the real parts, each step with a delay that a script sets.

mod log;
mod node;
mod socket;

use std::{collections::BTreeMap, time::Duration};

use cluster_http::Error;
use im_core::{
    requests::FrameGuard,
    resume_buffer::{Close, Owner, ResumeBuffer},
    wire::Codec,
};
use proto::{
    error::ErrorCode,
    im::{UserId, account::Settings},
};
use sdk_core::pb::{self, client_frame::Body as Request, server_frame::Body as Response};
use tokio::time::Instant;

pub(crate) use self::log::Log;
use self::{
    node::Node,
    socket::{Route, Socket},
};
use crate::{
    DeviceName, Fault, Rule, Stage, Violation,
    agenda::{Agenda, Fifo},
    event::{Caller, DeviceEvent, ServerEvent, SocketEvent},
    script::is_browser,
};

pub(crate) const NODES: usize = 2;
/// The server gives up a silent socket after two pings.
const SILENCE_MS: u64 = 50_000;
/// A session waits for its client for this long.
const RESUME_MS: u64 = 60_000;

/// The cluster, and the network that leads to it.
#[derive(Debug)]
pub(crate) struct Server {
    pub(crate) log: Log,
    nodes: Vec<Node>,
    routes: BTreeMap<DeviceName, Route>,
    sockets: BTreeMap<u64, Socket>,
    /// When housekeeping is next woken, in Unix milliseconds.
    housekeeping_at: Option<u64>,
    /// The hub takes instants, of which only the differences matter.
    origin: Instant,
}

#[expect(clippy::indexing_slicing, reason = "nodes are numbered below NODES")]
impl Server {
    pub(crate) fn new(agenda: &Agenda) -> Result<Self, Violation> {
        let log = Log::with_accounts(agenda.now())?;
        let mut nodes: Vec<Node> = (0..NODES).map(|_| Node::new()).collect();
        for node in &mut nodes {
            node.apply(&log, log.entries.len());
            node.push(&log, log.entries.len());
        }

        Ok(Self {
            log,
            nodes,
            routes: BTreeMap::new(),
            sockets: BTreeMap::new(),
            housekeeping_at: None,
            origin: Instant::now(),
        })
    }

    /// Begins to open a socket, and returns its id.
    pub(crate) fn dial(&mut self, agenda: &mut Agenda, device: DeviceName) -> u64 {
        let id = agenda.unique();
        let &mut Route { node, latency_ms, down_until_ms, .. } = self.route(device);
        let mut socket = Socket {
            id,
            device,
            node,
            codec: if is_browser(device) { Codec::Json } else { Codec::Protobuf },
            token_life: None,
            session: None,
            loses_uplink: false,
            loses_downlink: false,
            uplink: Fifo::default(),
            downlink: Fifo::default(),
        };

        if agenda.now_ms < down_until_ms {
            socket.tell_client(agenda, latency_ms, SocketEvent::Closed(None));
        } else {
            socket.tell_client(agenda, latency_ms, SocketEvent::Opened);
            self.sockets.insert(id, socket);
        }
        id
    }

    /// Takes a client's frame, or with `None` the end of its socket.
    pub(crate) fn transmit(&mut self, agenda: &mut Agenda, id: u64, frame: Option<Vec<u8>>) {
        let Some(socket) = self.sockets.get_mut(&id).filter(|own| !own.loses_uplink) else {
            return;
        };
        let event = match frame {
            Some(bytes) => ServerEvent::Frame { socket: id, bytes },
            None => ServerEvent::SocketEnded(id),
        };
        let delay_ms = socket.uplink.delay(agenda, self.routes[socket.device].latency_ms);
        agenda.for_server(delay_ms, event);
    }

    /// Whether a socket carries frames both ways.
    pub(crate) fn is_sound(&self, id: u64) -> bool {
        self.sockets.get(&id).is_some_and(|socket| !socket.loses_downlink)
    }

    pub(crate) fn inject(&mut self, agenda: &mut Agenda, device: DeviceName, fault: Fault) {
        let route = self.route(device);
        match fault {
            Fault::Latency(latency_ms) => route.latency_ms = latency_ms,
            Fault::Stall(duration_ms) => {
                route.stalled_until_ms = agenda.now_ms + duration_ms;
                agenda.for_server(duration_ms, ServerEvent::Wake);
            }
            Fault::Cut(duration_ms) => {
                route.down_until_ms = agenda.now_ms + duration_ms;
                self.break_sockets(agenda, device, fault);
            }
            Fault::Move => {
                route.node = (route.node + 1) % NODES;
                self.break_sockets(agenda, device, fault);
            }
            Fault::BlackHole | Fault::Deafen => self.break_sockets(agenda, device, fault),
            _ => route.pending.push(fault),
        }
    }

    pub(crate) fn set_lag(&mut self, node: usize, stage: Stage, lag_ms: u64) {
        self.nodes[node % NODES].lags_ms.insert(stage, lag_ms);
    }

    /// Ends all faults. Sockets that are broken stay so, for their clients to find out.
    pub(crate) fn heal(&mut self, agenda: &mut Agenda) {
        self.nodes.iter_mut().for_each(|node| node.lags_ms.clear());
        self.routes.values_mut().for_each(|route| *route = Route::to(route.node));
        agenda.for_server(0, ServerEvent::Wake);
    }

    /// Executes a command that comes by no socket. It may be refused.
    pub(crate) fn execute(
        &mut self,
        agenda: &mut Agenda,
        user: &UserId,
        request: Request,
    ) -> Result<(), Violation> {
        self.log.execute(agenda.now(), user, request)?;
        self.replicate(agenda, None);
        Ok(())
    }

    pub(crate) fn erase(&mut self, agenda: &mut Agenda, user: &UserId) {
        self.log.erase(agenda.now(), user);
        self.replicate(agenda, None);
    }

    pub(crate) fn trim(&mut self, agenda: &mut Agenda, keep_ms: u64) -> Result<(), Violation> {
        for retention in [Some(Duration::from_millis(keep_ms)), None] {
            self.log.configure(agenda.now(), Settings { retention, ..Settings::default() })?;
        }
        self.replicate(agenda, None);
        Ok(())
    }

    pub(crate) fn handle(
        &mut self,
        agenda: &mut Agenda,
        event: ServerEvent,
    ) -> Result<(), Violation> {
        match event {
            ServerEvent::Frame { socket, bytes } => self.on_frame(agenda, socket, &bytes)?,
            ServerEvent::SocketEnded(id) => self.end_socket(agenda, id),
            ServerEvent::SessionEnded { node, session, socket_number } => {
                if session.socket() == socket_number {
                    self.nodes[node].hub.detach(&session);
                }
            }
            ServerEvent::Propose { node, user, request, guard, caller } => {
                let response = self.log.execute_guarded(agenda.now(), &user, *request, guard);
                let response = response.unwrap_or_else(|error| log::refusal(&error));
                self.replicate(agenda, Some((node, caller, response)));
            }
            ServerEvent::Apply { node, entries, reply } => {
                self.nodes[node].apply(&self.log, entries);
                let delay_ms = self.nodes[node].delay(agenda, Stage::Push);
                agenda.for_server(delay_ms, ServerEvent::Push { node, entries, reply });
            }
            ServerEvent::Push { node, entries, reply } => {
                self.nodes[node].push(&self.log, entries);
                if let Some((caller, response)) = reply {
                    self.respond(agenda, caller, *response);
                }
            }
            ServerEvent::Respond(caller, response) => self.respond(agenda, caller, *response),
            ServerEvent::Wake => {
                if self.housekeeping_at.take_if(|at| *at <= agenda.now().unix_ms).is_some() {
                    self.log.keep_house(agenda.now())?;
                    self.replicate(agenda, None);
                }
            }
        }

        self.flush(agenda);
        Ok(())
    }

    /// Ada's phone begins on the first node, and all other devices on the second.
    fn route(&mut self, device: DeviceName) -> &mut Route {
        self.routes.entry(device).or_insert_with(|| Route::to(usize::from(device != "ada/phone")))
    }

    fn break_sockets(&mut self, agenda: &mut Agenda, device: DeviceName, fault: Fault) {
        for socket in self.sockets.values_mut().filter(|socket| socket.device == device) {
            socket.loses_downlink = true;
            socket.loses_uplink |= fault != Fault::Deafen;
            agenda.for_server(SILENCE_MS, ServerEvent::SocketEnded(socket.id));

            if let Fault::Cut(_) | Fault::Move = fault {
                let closed = DeviceEvent::Socket(socket.id, SocketEvent::Closed(None));
                agenda.for_device(0, device, closed);
            }
        }
    }

    /// Has the nodes follow the log. One of them may then answer the command that came through it.
    fn replicate(&mut self, agenda: &mut Agenda, mut reply: Option<(usize, Caller, Response)>) {
        let entries = self.log.entries.len();
        for (number, node) in self.nodes.iter_mut().enumerate() {
            let own = reply.take_if(|(node, ..)| *node == number);
            let reply = own.map(|(_, caller, response)| (caller, Box::new(response)));
            let delay_ms = node.delay(agenda, Stage::Apply);
            agenda.for_server(delay_ms, ServerEvent::Apply { node: number, entries, reply });
        }

        let due = self.log.next_due(agenda.now());
        if let Some(due) = due.filter(|due| self.housekeeping_at.is_none_or(|at| *due < at)) {
            self.housekeeping_at = Some(due);
            agenda.for_server(due.saturating_sub(agenda.now().unix_ms), ServerEvent::Wake);
        }
    }

    fn on_frame(&mut self, agenda: &mut Agenda, id: u64, bytes: &[u8]) -> Result<(), Violation> {
        let Some(socket) = self.sockets.get(&id).filter(|own| !own.loses_uplink) else {
            return Ok(());
        };

        let pb::ClientFrame { rid, key, as_of, body } = socket.codec.decode(bytes)?;
        match (socket.session.clone(), body) {
            (None, Some(Request::Connect(connect))) => self.connect(agenda, id, rid, &connect)?,
            (Some((session, _)), Some(Request::Ack(ack))) => session.acknowledge(ack.push),
            (Some((session, _)), Some(Request::Ping(_))) => {
                session.put_answer(rid, Response::Done(pb::Done {}));
            }
            (Some((session, _)), Some(Request::Renew(renew))) => {
                session.put_answer(rid, self.renew(agenda, id, &session.owner, &renew.token)?);
            }
            (Some((session, _)), Some(Request::PresenceSubscribe(_))) => {
                session.put_answer(rid, Response::Presences(pb::Presences::default()));
            }
            (Some((session, _)), Some(request)) => {
                let user = &session.owner.user;
                Rule::OwnUser.check(socket.device.starts_with(&format!("{user}/")), || {
                    format!("{} asks as {user}: {request:?}", socket.device)
                })?;
                let caller = Caller { socket: id, rid, fault: None };
                self.serve(agenda, caller, &session, request, FrameGuard::read(&key, as_of)?)?;
            }
            (_, body) => return Err(Rule::NoError.broken(format!("out of place: {body:?}"))),
        }
        Ok(())
    }

    fn connect(
        &mut self,
        agenda: &mut Agenda,
        id: u64,
        rid: u32,
        connect: &pb::Connect,
    ) -> Result<(), Violation> {
        let Some(socket) = self.sockets.get_mut(&id) else { return Ok(()) };
        let node = &mut self.nodes[socket.node];
        let now = self.origin + agenda.now().uptime;
        let (user, expires_at_s) = read_token(&connect.token)?;
        let owner = Owner { user, device: connect.device.parse()?, login: None, epoch: None };

        let resumed = connect.resume.as_ref().and_then(|resume| node.resume(now, &owner, resume));
        let is_resumed = resumed.is_some();
        let (session, missed) = resumed
            .unwrap_or_else(|| (node.begin_session(now, id, owner, socket.codec), Vec::new()));

        socket.accept_token(agenda, expires_at_s);
        let body =
            Response::Connected(node::connected(agenda.now(), &session, is_resumed, expires_at_s));
        let connected = socket.codec.encode(&pb::ServerFrame { rid, push: 0, body: Some(body) });
        for frame in std::iter::once(connected.into()).chain(missed) {
            let latency_ms = self.routes[socket.device].latency_ms;
            socket.tell_client(agenda, latency_ms, SocketEvent::Frame(frame));
        }

        let socket_number = session.reopen();
        socket.session = Some((session, socket_number));
        Ok(())
    }

    fn renew(
        &mut self,
        agenda: &mut Agenda,
        id: u64,
        owner: &Owner,
        token: &str,
    ) -> Result<Response, Violation> {
        let (user, expires_at_s) = read_token(token)?;
        if user != owner.user {
            return Ok(log::refusal(&Error::Malformed("the token belongs to another session")));
        }

        if let Some(socket) = self.sockets.get_mut(&id) {
            socket.check_renewal(agenda.now().unix_ms)?;
            socket.accept_token(agenda, expires_at_s);
        }
        Ok(Response::Done(pb::Done {}))
    }

    fn serve(
        &mut self,
        agenda: &mut Agenda,
        mut caller: Caller,
        session: &ResumeBuffer,
        mut request: Request,
        guard: FrameGuard,
    ) -> Result<(), Violation> {
        let &Socket { device, node, .. } = &self.sockets[&caller.socket];
        let route = self.route(device);
        if route.take(Fault::RateLimit) {
            let limited = Error::RateLimited { after: Duration::from_millis(700) };
            self.respond(agenda, caller, log::refusal(&limited));
            return Ok(());
        }

        caller.fault = [Fault::LoseResponse, Fault::Doubt].into_iter().find(|own| route.take(*own));
        if let Request::Sync(sync) = &mut request
            && route.take(Fault::Reset)
        {
            // The change log has no such position.
            sync.user_seq = u64::MAX;
        }

        let user = session.owner.user.clone();
        let parsed = log::parse(&user, request.clone())?;
        if parsed.action.is_some() {
            let delay_ms = self.nodes[node].delay(agenda, Stage::Propose);
            let request = Box::new(request);
            agenda
                .for_server(delay_ms, ServerEvent::Propose { node, user, request, guard, caller });
        } else {
            // A node catches up before it reads. Only the Rust core is also tried without that.
            if is_browser(device) {
                self.nodes[node].apply(&self.log, self.log.entries.len());
            }
            let response = log::query(&self.nodes[node].rows.read(), agenda.now(), &user, parsed);
            let response = response.unwrap_or_else(|error| log::refusal(&error));
            let stage = match request {
                Request::Pull(_)
                | Request::RevisionsGet(_)
                | Request::ThreadGet(_)
                | Request::ThreadList(_) => Stage::ReadHistory,
                _ => Stage::ReadState,
            };
            let delay_ms = self.nodes[node].delay(agenda, stage);
            agenda.for_server(delay_ms, ServerEvent::Respond(caller, Box::new(response)));
        }
        Ok(())
    }

    fn respond(&mut self, agenda: &mut Agenda, caller: Caller, response: Response) {
        let Some(socket) = self.sockets.get(&caller.socket) else { return };
        let Some((session, _)) = &socket.session else { return };
        match caller.fault {
            // The TypeScript client relies on a sound socket to bring every response.
            Some(Fault::LoseResponse) if is_browser(socket.device) => {
                self.break_sockets(agenda, socket.device, Fault::Deafen);
            }
            Some(Fault::LoseResponse) => {}
            Some(_) => session.put_answer(caller.rid, log::refusal(&Error::OutcomeUnknown)),
            None => session.put_answer(caller.rid, response),
        }
    }

    /// Writes what the sessions hold to their sockets, and ends those that are closed or replaced.
    fn flush(&mut self, agenda: &mut Agenda) {
        let now = self.origin + agenda.now().uptime;
        let mut ended = Vec::new();
        for socket in self.sockets.values_mut() {
            let Some((session, number)) = socket.session.clone() else { continue };
            let route = &self.routes[socket.device];

            let replaced = (session.socket() != number).then_some(Close::Replaced);
            let expired =
                socket.token_life.as_ref().filter(|life| life.end <= agenda.now().unix_ms);
            if replaced.is_none() && expired.is_some() {
                session.close(Close::Unauthorized(ErrorCode::TokenExpired));
            }
            if let Some(close) = replaced.or_else(|| session.closed()) {
                let closed = SocketEvent::Closed(Some(close.code()));
                socket.tell_client(agenda, route.latency_ms, closed);
                ended.push(socket.id);
            } else if agenda.now_ms >= route.stalled_until_ms {
                while let Some(frame) = session.take(now) {
                    socket.tell_client(agenda, route.latency_ms, SocketEvent::Frame(frame.into()));
                }
            }
        }
        ended.into_iter().for_each(|id| self.end_socket(agenda, id));
    }

    fn end_socket(&mut self, agenda: &mut Agenda, id: u64) {
        let Some(Socket { node, session, .. }) = self.sockets.remove(&id) else { return };
        let Some((session, socket_number)) = session else { return };

        self.nodes[node].hub.disconnected(self.origin + agenda.now().uptime, &session.owner.user);
        if session.socket() == socket_number {
            session.close(Close::Gone);
            let is_resumable = session.closed().is_some_and(Close::resumable);
            let delay_ms = if is_resumable { RESUME_MS } else { 0 };
            agenda.for_server(delay_ms, ServerEvent::SessionEnded { node, session, socket_number });
        }
    }
}

/// The user of a token, and its expiry in Unix seconds or 0.
fn read_token(token: &str) -> Result<(UserId, u64), Violation> {
    let mut parts = token.split('.');
    let user = parts.next().unwrap_or_default().parse()?;
    Ok((user, parts.next_back().unwrap_or_default().parse()?))
}

//! Test fixtures: a gateway on a loopback port, tokens, and a fake node.

use std::sync::{Arc, Mutex};

pub(crate) use gateway_core::fixtures::{KEY, NOW_S, keys, participant, publication, room};
use proto::{
    egress::{self, Egress},
    error::{ErrorCode, Retry},
    id::EgressId,
    ingress::{self, Ingress},
    time::LogTime,
};
use tokio::{net::TcpListener, sync::mpsc};

use crate::{
    Clock, Config, Gateway,
    auth::{Token, VideoGrant},
    node_api::{Answer, Call, NodeError, Request},
};

pub(crate) fn config() -> Config {
    Config { keys: keys(), ..Config::default() }
}

pub(crate) fn clock() -> Clock {
    Clock::new(|| LogTime(NOW_S * 1000))
}

/// A served gateway: its address, and what it asks of the node.
pub(crate) struct Served {
    pub(crate) url: String,
    pub(crate) gateway: Gateway,
    pub(crate) requests: mpsc::Receiver<Request>,
}

/// Serves all endpoints on a loopback port for as long as the test's runtime lives.
pub(crate) async fn serve(config: Config) -> Served {
    serve_at(config, clock()).await
}

pub(crate) async fn serve_at(config: Config, clock: Clock) -> Served {
    let (requests_in, requests) = mpsc::channel(64);
    let gateway = Gateway::new(config, requests_in, clock);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let served = gateway.clone();
    tokio::spawn(async move {
        served.serve(listener, axum::Router::new(), std::future::pending()).await.unwrap();
    });
    Served { url, gateway, requests }
}

/// The calls a node was asked for, in order.
#[derive(Clone, Default)]
pub(crate) struct Calls(Arc<Mutex<Vec<String>>>);

impl Calls {
    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.0.lock().unwrap())
    }
}

/// Answers calls as `answer` says and keeps their text.
pub(crate) fn answer_calls(
    mut requests: mpsc::Receiver<Request>,
    answer: impl Fn(&Call) -> Result<Answer, NodeError> + Send + 'static,
) -> Calls {
    let calls = Calls::default();
    let seen = calls.clone();
    tokio::spawn(async move {
        while let Some(request) = requests.recv().await {
            let Request::Api { call, reply } = request else { panic!("{request:?}") };
            seen.0.lock().unwrap().push(format!("{call:?}"));
            let _ = reply.send(answer(&call));
        }
    });
    calls
}

/// A signed token with the given rights, valid at [`NOW_S`] for ten minutes.
pub(crate) fn token(identity: &str, video: VideoGrant) -> String {
    let token = Token {
        sub: identity.to_owned(),
        exp: Some(NOW_S + 600),
        video: Some(video),
        ..Token::default()
    };
    keys().sign(Some(KEY), &token).unwrap()
}

/// May join a room.
pub(crate) fn joiner(identity: &str, room: &str) -> String {
    let room = Some(room.to_owned());
    token(identity, VideoGrant { room_join: Some(true), room, ..VideoGrant::default() })
}

/// May do everything the server API offers, in `room`.
pub(crate) fn administrator(room: &str) -> String {
    let yes = Some(true);
    let video = VideoGrant {
        room_create: yes,
        room_list: yes,
        room_admin: yes,
        room: Some(room.to_owned()),
        destination_room: Some("elsewhere".to_owned()),
        ..VideoGrant::default()
    };
    token("", video)
}

/// A minimal fake node that applies egress commands.
pub(crate) fn egresses() -> impl Fn(&Call) -> Result<Answer, NodeError> + Send + 'static {
    let mixes = Mutex::new(Vec::<Egress>::new());
    let refuse = |code: ErrorCode| {
        Err(NodeError { code, message: code.text().to_owned(), retry: Retry::Never })
    };
    move |call| {
        let mut mixes = mixes.lock().unwrap();
        let command = match call {
            Call::Egresses { room } => {
                let is_meant = |mix: &&Egress| room.as_ref().is_none_or(|room| *room == mix.room);
                return Ok(Answer::Egresses(mixes.iter().filter(is_meant).cloned().collect()));
            }
            Call::Egress(command) => command,
            other => panic!("{other:?} is not about mixes"),
        };
        if let egress::command::Action::Start(start) = &command.action {
            if start.room.as_str() == "busy" {
                return refuse(ErrorCode::AlreadyLive);
            }
            mixes.push(egress(&command.egress, start));
        }
        let mix = mixes.iter_mut().find(|mix| mix.id == command.egress);
        let Some(mix) = mix else { return refuse(ErrorCode::MixNotFound) };
        match &command.action {
            egress::command::Action::Update { version, .. } if *version != Some(mix.version) => {
                return refuse(ErrorCode::MixChanged);
            }
            egress::command::Action::Update { spec, .. } => {
                mix.spec = (**spec).clone();
                mix.version += 1;
                mix.pushes.resize(mix.spec.targets.len(), egress::Push::default());
            }
            egress::command::Action::Stop => {
                mix.state = egress::EgressState::Ended(egress::EndReason::Stopped);
            }
            _ => {}
        }
        Ok(Answer::Egress(Box::new(mix.clone())))
    }
}

fn egress(id: &EgressId, start: &egress::command::Start) -> Egress {
    let (egress::command::StreamNaming::Exactly(stream)
    | egress::command::StreamNaming::Again { or: stream }) = &start.stream;
    let timed_out =
        egress::Push { state: egress::PushState::TimedOut, since: LogTime(NOW_S * 1000) };
    Egress {
        id: id.clone(),
        room: start.room.clone(),
        stream: stream.clone(),
        account: start.account.clone(),
        spec: start.spec.clone(),
        version: 1,
        state: egress::EgressState::Live,
        since: LogTime(NOW_S * 1000),
        created_at: LogTime(NOW_S * 1000),
        holder: None,
        room_closed_at: None,
        pushes: vec![timed_out; start.spec.targets.len()],
        outputs: egress::EgressOutputs::default(),
        missing: Vec::new(),
    }
}

/// A minimal fake node that applies ingress commands.
pub(crate) fn ingresses() -> impl Fn(&Call) -> Result<Answer, NodeError> + Send + 'static {
    let all = Mutex::new(Vec::<Ingress>::new());
    move |call| {
        let mut all = all.lock().unwrap();
        let command = match call {
            Call::Ingresses => return Ok(Answer::Ingresses(all.clone())),
            Call::Ingress(command) => command,
            other => panic!("{other:?} is not about ingresses"),
        };
        let id = &command.ingress;
        match &command.action {
            ingress::Action::Create { input, guest } => all.push(Ingress {
                id: id.clone(),
                input: input.clone(),
                guest: (**guest).clone(),
                state: ingress::State::Waiting,
                since: LogTime(NOW_S * 1000),
                created_at: LogTime(NOW_S * 1000),
            }),
            ingress::Action::Update { guest } => {
                let one = all.iter_mut().find(|one| one.id == *id).unwrap();
                one.guest = (**guest).clone();
            }
            ingress::Action::Delete => all.retain(|one| one.id != *id),
            ingress::Action::Report { .. } => {}
        }
        let found = all.iter().find(|one| one.id == *id).cloned();
        Ok(found.map_or(Answer::Done, |one| Answer::Ingress(Box::new(one))))
    }
}

/// A token that allows egresses: of one room, or a back end's for all.
pub(crate) fn recorder(room: Option<&str>) -> String {
    let room = room.map(str::to_owned);
    token("", VideoGrant { room_record: Some(true), room, ..VideoGrant::default() })
}

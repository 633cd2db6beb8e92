//! Test fixtures: a gateway on a loopback port, tokens, a log in memory, and a fake node.

use std::sync::Arc;

use cluster_http::Clock;
use cluster_log::LogClient;
use im_server::{Chat, Mint};
use parking_lot::Mutex;
pub(crate) use platform_auth::fixtures::{KEY, NOW_S, keys};
use platform_auth::{Token, VideoGrant, secret::Secret};
use proto::{
    egress::{
        EgressCommand, PushState,
        command::{EgressAction, EgressHealth},
    },
    id::NodeId,
    room,
    time::LogTime,
};
pub(crate) use rooms_signal::fixtures::{participant, publication, room};
use rooms_signal::node_api::{AdminAnswer, AdminCall, ControlLoopRequest, NodeError};
use state_machine::{egress::Egresses, rooms::Rooms};
use state_registry::DOMAINS;
use tokio::{net::TcpListener, sync::mpsc};

use crate::{Config, Gateway};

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
    pub(crate) log: LogClient,
    pub(crate) requests: mpsc::Receiver<ControlLoopRequest>,
}

/// Serves all endpoints on a loopback port for as long as the test's runtime lives.
pub(crate) async fn serve(config: Config) -> Served {
    serve_at(config, clock()).await
}

pub(crate) async fn serve_at(config: Config, clock: Clock) -> Served {
    let (requests_in, requests) = mpsc::channel(64);
    let log = log().await;
    let gateway = Gateway::new(config, requests_in, log.clone(), clock);
    let config = im_server::Config::new(Secret::from("a secret of chat"));
    let chat = Chat::new(&gateway.state().api, config, mpsc::channel(1).0, Mint::system());
    let gateway = gateway.with_chat(chat);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let served = gateway.clone();
    tokio::spawn(async move {
        served.serve(listener, axum::Router::new(), std::future::pending()).await.unwrap();
    });
    Served { url, gateway, log, requests }
}

/// The calls a node was asked for, in order.
#[derive(Clone, Default)]
pub(crate) struct Calls(Arc<Mutex<Vec<String>>>);

impl Calls {
    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.0.lock())
    }
}

/// Answers calls as `answer` says and keeps their text.
pub(crate) fn answer_calls(
    mut requests: mpsc::Receiver<ControlLoopRequest>,
    answer: impl Fn(&AdminCall) -> Result<AdminAnswer, NodeError> + Send + 'static,
) -> Calls {
    let calls = Calls::default();
    let seen = calls.clone();
    tokio::spawn(async move {
        while let Some(request) = requests.recv().await {
            let ControlLoopRequest::Api { call, reply } = request else { panic!("{request:?}") };
            seen.0.lock().push(format!("{call:?}"));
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

/// A log with the open rooms `hall`, `loft` and `yard`.
async fn log() -> LogClient {
    let log = LogClient::in_memory(DOMAINS, NodeId(1), || LogTime(NOW_S * 1000));
    for name in ["hall", "loft", "yard"] {
        let (sid, settings) = (format!("RM_{name}").into(), room::RoomSettings::default());
        let action = room::command::RoomAction::Create { sid, settings };
        log.submit::<Rooms>(&room::RoomCommand { room: name.into(), action }).await.unwrap();
    }
    log
}

/// Reports as the worker of the only egress that it is live, and that its pushes timed out.
pub(crate) async fn report_live(log: &LogClient) {
    let egress = log.state().egresses.egresses().next().unwrap().id.clone();
    let submit = |action| log.submit::<Egresses>(&EgressCommand { egress: egress.clone(), action });
    let claim = EgressAction::Claim { node: log.node(), instead_of: None };
    let held = submit(claim).await.unwrap().unwrap();
    let (epoch, version) = (held.holder.unwrap().epoch, held.version);
    let pushes = vec![PushState::TimedOut; held.pushes.len()];
    submit(EgressAction::Report { epoch, health: EgressHealth::Live, version, pushes })
        .await
        .unwrap();
}

/// A token that allows egresses: of one room, or a back end's for all.
pub(crate) fn recorder(room: Option<&str>) -> String {
    let room = room.map(str::to_owned);
    token("", VideoGrant { room_record: Some(true), room, ..VideoGrant::default() })
}

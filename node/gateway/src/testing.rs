//! Test fixtures: a gateway on a loopback port, tokens, a log in memory, and a fake node.

use std::{
    ops::{Deref, DerefMut, Range},
    sync::Arc,
};

use bytes::Bytes;
use cluster_http::{
    ApiState, Clock, Error,
    part::{Part as _, Routes},
};
use cluster_log::LogClient;
use cluster_mesh::{MemoryNetwork, Mesh};
use futures_util::future::BoxFuture;
use im_server::{Announcer, Chat, Mint};
use live_service::{
    LiveLinks,
    routes::{LiveApi, LiveChats, LiveConfig},
};
use parking_lot::Mutex;
use phone_service::Telephone;
pub(crate) use platform_auth::fixtures::{KEY, NOW_S, keys};
use platform_auth::{Token, VideoGrant, secret::Secret};
use proto::{
    egress::{
        EgressCommand, PushState,
        command::{EgressAction, EgressHealth},
    },
    id::{NodeId, RoomName},
    room,
    time::LogTime,
};
use rooms_routes::{CallConfig, CallLinks, RoomsApi, SlideStore};
pub(crate) use rooms_signal::fixtures::{participant, publication, room};
use rooms_signal::node_api::{AdminAnswer, AdminCall, ControlLoopRequest, NodeError};
use serde_json::Value;
use state_machine::{egress::Egresses, rooms::Rooms};
use state_registry::DOMAINS;
use tokio::{
    net::TcpListener,
    sync::{mpsc, watch},
};

use crate::{Gateway, MeshForwarder, config::Schema};

/// The configurations of the gateway and of the parts behind it. Dereferences to the first.
pub(crate) struct Config {
    pub(crate) gateway: crate::Config,
    pub(crate) calls: CallConfig,
    pub(crate) live: LiveConfig,
}

impl Deref for Config {
    type Target = crate::Config;

    fn deref(&self) -> &crate::Config {
        &self.gateway
    }
}

impl DerefMut for Config {
    fn deref_mut(&mut self) -> &mut crate::Config {
        &mut self.gateway
    }
}

pub(crate) fn config() -> Config {
    let schema = Schema { json: proto_chat::JSON_SCHEMAS, files: proto_chat::PROTO_FILES };
    let gateway = crate::Config { keys: keys(), schema, ..crate::Config::default() };
    Config { gateway, calls: CallConfig::default(), live: LiveConfig::default() }
}

pub(crate) fn clock() -> Clock {
    Clock::new(|| LogTime(NOW_S * 1000))
}

/// A served gateway: its address, and what it asks of the node.
pub(crate) struct Served {
    pub(crate) url: String,
    pub(crate) gateway: Gateway,
    pub(crate) api: ApiState,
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
    let api = config.api_state(log.clone(), clock);
    let mesh = Mesh::in_memory(&MemoryNetwork::default(), log.node());
    let forwarder = Arc::new(MeshForwarder::new(mesh.clone()));
    let rooms = RoomsApi::new(api.clone(), config.calls, requests_in, forwarder.clone());
    let routes = start_parts(rooms, config.live, mesh);
    let gateway = Gateway::new(config.gateway, api.clone(), forwarder, routes);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let served = gateway.clone();
    tokio::spawn(async move {
        served.serve(listener, axum::Router::new(), std::future::pending()).await.unwrap();
    });
    Served { url, gateway, api, log, requests }
}

/// Starts calls, chat, the routes of streams and a telephone that is off.
fn start_parts(rooms: RoomsApi, live: LiveConfig, mesh: Mesh) -> Routes {
    let live = LiveApi::new(rooms.clone(), live, false);
    let egresses = Arc::new(live.clone());
    let phone = Telephone::new(rooms.clone(), egresses.clone(), None);
    let config = im_server::Config::new(Secret::from("a secret of chat"));
    let chat = Chat::new(&rooms, config, mpsc::channel(1).0, Mint::system());
    let captions = Arc::new(chat.clone());
    let attributes = Arc::new(phone.clone());
    let links = CallLinks { egresses, captions, attributes };
    let calls =
        rooms_routes::Calls::start(rooms, links, mesh, Arc::new(NoSlides), watch::channel(false).0);

    let chats = Arc::new(ChatsOf(Announcer::new(Some(chat.clone()))));
    let links = LiveLinks { chats, posters: Arc::new(NoSlides), web_egresses: None };
    let others = [calls.routes(), phone.routes(), chat.routes()];
    others.into_iter().fold(live_service::api_routes(&live, links), Routes::merge)
}

struct NoSlides;

impl SlideStore for NoSlides {
    fn store(&self, _: Bytes) -> BoxFuture<'static, Result<String, NodeError>> {
        unreachable!()
    }

    fn read<'a>(&'a self, _: &'a str, _: Range<u64>) -> BoxFuture<'a, Result<Bytes, NodeError>> {
        unreachable!()
    }

    fn abandon(&self, _: &str) {}
}

struct ChatsOf(Announcer);

impl LiveChats for ChatsOf {
    fn rooms_have_chat(&self) -> bool {
        self.0.rooms_have_chat()
    }

    fn signal<'a>(
        &'a self,
        room: &'a RoomName,
        kind: &'a str,
        data: &'a Value,
    ) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(self.0.signal(room, kind, data))
    }

    fn end<'a>(&'a self, room: &'a RoomName) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(self.0.end(room))
    }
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

/// Brings a participant into a room of the log, with its tracks.
pub(crate) async fn enter(log: &LogClient, room: &str, participant: room::Participant) {
    use room::command::{ParticipantAction, RoomAction};

    let submit = |action| log.submit::<Rooms>(&room::RoomCommand { room: room.into(), action });
    let room_sid = "RM_1".into();
    let create = Some(room::RoomSettings::default());
    let join = RoomAction::Join { room_sid, create, participant: Box::new(participant.clone()) };
    submit(join).await.unwrap();

    let tracks = participant.publications.into_values().map(Box::new);
    let publishing = tracks.map(|publication| ParticipantAction::Publish { publication });
    for action in [ParticipantAction::Activate].into_iter().chain(publishing) {
        let identity = participant.identity.clone();
        submit(RoomAction::Participant { identity, sid: None, action }).await.unwrap();
    }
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

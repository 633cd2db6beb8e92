//! Fake node, whose replies the test controls.

use std::time::Duration;

use cluster_http::Clock;
use cluster_log::LogClient;
use gateway::{Config, Gateway};
use platform_auth::{Keys, Token};
use proto::{
    id::{NodeId, ParticipantSid},
    room::{Participant, Room, RoomSettings},
    time::LogTime,
};
use rooms_signal::node_api::{
    ControlLoopRequest, Join, JoinedSession, NodeError, SessionEvent, SessionMessage,
};
use state_registry::DOMAINS;
use tokio::{net::TcpListener, sync::mpsc, time::timeout};

pub(crate) const NOW_S: u64 = 1_800_000_000;
/// Everything expected happens within this; it is long because machines that run tests are busy.
pub(crate) const PATIENCE: Duration = Duration::from_secs(20);

pub(crate) struct Node {
    pub(crate) address: String,
    pub(crate) gateway: Gateway,
    requests: mpsc::Receiver<ControlLoopRequest>,
    joined: u32,
}

pub(crate) struct Peer {
    pub(crate) sid: ParticipantSid,
    pub(crate) join: Box<Join>,
}

impl Peer {
    pub(crate) async fn tell(&self, event: SessionEvent) {
        self.join.events.send(event).await.unwrap();
    }
}

pub(crate) fn config() -> Config {
    Config { keys: keys(), dev: true, ..Config::default() }
}

pub(crate) fn keys() -> Keys {
    [("devkey", "secret")].into_iter().collect()
}

pub(crate) fn token(identity: &str) -> String {
    keys().sign(None, &Token::join(identity, "standup", NOW_S + 600)).unwrap()
}

impl Node {
    pub(crate) async fn start(config: Config) -> Self {
        let (requests_in, requests) = mpsc::channel(64);
        let now = || LogTime(NOW_S * 1000);
        let log = LogClient::in_memory(DOMAINS, NodeId(1), now);
        let gateway = Gateway::new(config, requests_in, log, Clock::new(now));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let served = gateway.clone();
        tokio::spawn(async move {
            served.serve(listener, axum::Router::new(), std::future::pending()).await.unwrap();
        });
        Self { address, gateway, requests, joined: 0 }
    }

    pub(crate) async fn next(&mut self) -> ControlLoopRequest {
        timeout(PATIENCE, self.requests.recv()).await.expect("no request came").unwrap()
    }

    /// Admits the next join request.
    pub(crate) async fn admit(&mut self) -> Peer {
        let ControlLoopRequest::Join { join, reply } = self.next().await else {
            panic!("not a join")
        };
        self.joined += 1;
        let sid = ParticipantSid::from(format!("PA_{}", self.joined));
        let participant = participant(&sid, &join);
        let room = room(&join);
        reply.send(Ok(JoinedSession { participant, room, others: Vec::new() })).unwrap();
        Peer { sid, join }
    }

    pub(crate) async fn refuse(&mut self, refusal: NodeError) {
        let ControlLoopRequest::Join { reply, .. } = self.next().await else {
            panic!("not a join")
        };
        let _ = reply.send(Err(refusal));
    }

    /// The next message of a session.
    pub(crate) async fn message(&mut self) -> (ParticipantSid, SessionMessage) {
        match self.next().await {
            ControlLoopRequest::Session { session, message } => (session, message),
            other => panic!("not a session message: {other:?}"),
        }
    }

    /// A peer and its room, as the node sees them.
    pub(crate) fn describe(&self, peer: &Peer) -> (Room, Participant) {
        (room(&peer.join), participant(&peer.sid, &peer.join))
    }

    /// Answers the query of a resuming session.
    pub(crate) async fn resync(&mut self, peer: &Peer) {
        let ControlLoopRequest::Resync { reply, .. } = self.next().await else {
            panic!("not a resync")
        };
        let (room, participant) = self.describe(peer);
        reply.send(Ok(Some(JoinedSession { participant, room, others: Vec::new() }))).unwrap();
    }
}

fn participant(sid: &ParticipantSid, join: &Join) -> Participant {
    Participant {
        name: join.grant.name.clone(),
        metadata: join.grant.metadata.clone(),
        attributes: join.grant.attributes.clone(),
        kind: join.grant.kind,
        permission: join.grant.permission.clone(),
        joined_at: LogTime(NOW_S * 1000),
        version: 1,
        auto_subscribe: join.auto_subscribe,
        client: proto::room::model::ClientTraits {
            protocol: join.client_protocol,
            capabilities: join.capabilities.clone(),
        },
        ..Participant::new(sid.clone(), join.identity.clone())
    }
}

fn room(join: &Join) -> Room {
    Room {
        sid: "RM_1".into(),
        name: join.room.clone(),
        settings: RoomSettings::default(),
        created_at: LogTime(NOW_S * 1000),
        participants: 1,
        publishers: 0,
        recording: false,
    }
}

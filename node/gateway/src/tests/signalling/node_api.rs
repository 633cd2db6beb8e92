//! Fake node, whose replies the test controls.

use std::time::Duration;

use cluster_http::{ApiState, Clock, rate_limit::Limits};
use platform_auth::{Keys, Token};
use proto::{
    id::ParticipantSid,
    room::{Participant, Room, RoomSettings},
    time::LogTime,
};
use rooms_signal::node_api::{
    ControlLoopRequest, Join, JoinedSession, NodeError, SessionEvent, SessionMessage,
};
use tokio::{sync::mpsc, time::timeout};

use crate::testing;

pub(crate) const NOW_S: u64 = 1_800_000_000;
/// Everything expected happens within this; it is long because machines that run tests are busy.
pub(crate) const PATIENCE: Duration = Duration::from_secs(20);

pub(crate) struct Node {
    pub(crate) address: String,
    pub(crate) api: ApiState,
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

/// The settings that these tests vary.
pub(crate) struct Config {
    pub(crate) limits: Limits,
    pub(crate) resume_after_max: Duration,
    pub(crate) dual_pc_agents: Vec<String>,
}

pub(crate) fn config() -> Config {
    let testing::Config { gateway, calls, .. } = testing::config();
    Config {
        limits: gateway.limits,
        resume_after_max: calls.resume_after_max,
        dual_pc_agents: Vec::new(),
    }
}

pub(crate) fn keys() -> Keys {
    [("devkey", "secret")].into_iter().collect()
}

pub(crate) fn token(identity: &str) -> String {
    keys().sign(None, &Token::join(identity, "standup", NOW_S + 600)).unwrap()
}

impl Node {
    pub(crate) async fn start(config: Config) -> Self {
        let mut all = testing::config();
        (all.gateway.keys, all.gateway.limits) = (keys(), config.limits);
        all.calls.dev = true;
        all.calls.resume_after_max = config.resume_after_max;
        all.calls.dual_pc_agents = config.dual_pc_agents;
        let testing::Served { url, api, requests, .. } =
            testing::serve_at(all, Clock::new(|| LogTime(NOW_S * 1000))).await;
        Self { address: url.replace("http://", ""), api, requests, joined: 0 }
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

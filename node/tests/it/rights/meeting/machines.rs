//! The participants that are no people: agents with their tokens, and ingresses with their keys.

use rand::RngExt as _;
use serde_json::{Value, json};

use super::{
    model::{Kind, MAIN_ROOM, Model},
    steps::Meeting,
};
use crate::{
    harness::{ChatSocket, SignalSocket},
    rights::{
        sequences::{Probe, is_accepted, string},
        validate,
    },
    rooms::agents::worker::Worker,
};

#[derive(Default)]
pub(super) struct Machines {
    /// The last one is that of the running agent, if there is one.
    agent_tokens: Vec<String>,
    /// One for each token.
    agent_chats: Vec<ChatSocket>,
    agent: Option<Agent>,
    ingress_keys: Vec<IngressKey>,
}

struct Agent {
    dispatch: Value,
    socket: SignalSocket,
    _worker: Worker,
}

struct IngressKey {
    key: String,
    /// The place in the model of the token that made it, unless the back end has signed that.
    maker: Option<usize>,
    /// The bearer of that token, whoever has signed it.
    host: String,
    is_valid: bool,
}

impl Machines {
    pub(super) const fn has_agent(&self) -> bool {
        self.agent.is_some()
    }

    pub(super) fn end_ingresses_of_host(&mut self, person: &str) {
        self.ingress_keys.iter_mut().for_each(|ingress| ingress.is_valid &= ingress.host != person);
    }

    /// An ingress that has ended with its maker's token does not come back with it.
    pub(super) fn follow_makers(&mut self, model: &Model) {
        for ingress in &mut self.ingress_keys {
            let maker = ingress.maker.map(|place| &model.credentials[place]);
            ingress.is_valid &=
                !maker.is_some_and(|it| it.has_lost_source() || it.has_lost_operator());
        }
    }
}

impl Meeting<'_> {
    pub(super) async fn step_of_machine(&mut self) -> Option<String> {
        if self.rng.random_bool(0.5) {
            return self.make_ingress().await;
        }
        match self.machines.agent.take() {
            Some(agent) => self.end_agent(agent).await,
            None => self.start_agent().await,
        }
    }

    pub(super) async fn probe_machines(&self) -> Vec<Probe> {
        let Machines { agent_tokens, agent, ingress_keys, .. } = &self.machines;
        let mut probes = Vec::new();
        for (place, token) in agent_tokens.iter().enumerate() {
            let runs = agent.is_some() && place + 1 == agent_tokens.len();
            let joins = is_accepted(validate(self.node, token).await);
            probes.push(Probe::new(format!("a join of agent {place}"), joins, runs));
            let path = format!("/v1/rooms/{}/audience", self.rooms[MAIN_ROOM]);
            let status = self.node.anonymous().with_token(token).get(&path).await.status;
            probes.push(Probe::new(
                format!("a request of agent {place}"),
                is_accepted(status),
                runs,
            ));
        }
        for (place, chat) in self.machines.agent_chats.iter().enumerate() {
            let runs = agent.is_some() && place + 1 == agent_tokens.len();
            let is_open = chat.pushes("liveEnded").is_empty();
            probes.push(Probe::new(format!("the chat of agent {place}"), is_open, runs));
        }

        let endpoint = format!("/whip/{}", self.rooms[MAIN_ROOM]);
        for IngressKey { key, maker, is_valid, .. } in ingress_keys {
            // A known key gets as far as the missing offer.
            let offer = self.node.anonymous().with_token(key).post(&endpoint, Value::Null).await;
            probes.push(Probe::new(
                format!("a key by token {maker:?}"),
                offer.status != 401,
                *is_valid,
            ));
        }
        probes
    }

    async fn make_ingress(&mut self) -> Option<String> {
        let host = self.pick_host_of_main_room()?;
        let path = format!("/v1/rooms/{}/ingress", self.rooms[MAIN_ROOM]);
        let ingress = self.client(&host).post(&path, json!({ "input": "whip" })).ok().await;

        let place = self.model.credentials.iter().position(|one| one.token == host.token);
        let maker = place.filter(|_| matches!(host.kind, Kind::Derived(_)));
        let key = string(&ingress["streamKey"]);
        self.machines.ingress_keys.push(IngressKey {
            key,
            maker,
            host: host.bearer().into(),
            is_valid: true,
        });
        Some(format!("{} makes an ingress", host.bearer()))
    }

    async fn start_agent(&mut self) -> Option<String> {
        let room = &self.rooms[MAIN_ROOM];
        let name = format!("tutor-{}-of-{room}", self.machines.agent_tokens.len());
        let worker = Worker::named(self.node, &name).await;
        let request = json!({ "room": room, "agentName": name });
        let back_end = self.node.room_admin(room);
        let dispatch = back_end.twirp("AgentDispatchService/CreateDispatch", request).ok().await;

        let token = string(&worker.nth("assignment", 0).await["token"]);
        let socket = SignalSocket::join(self.node, &token).await;
        let chat = ChatSocket::connect(&self.node.anonymous().with_token(&token), "agent").await;
        chat.ok(json!({ "liveJoin": { "room": room } })).await;
        self.machines.agent_chats.push(chat);
        self.machines.agent_tokens.push(token);
        self.machines.agent = Some(Agent { dispatch, socket, _worker: worker });
        Some("an agent joins".to_owned())
    }

    async fn end_agent(&mut self, agent: Agent) -> Option<String> {
        let room = &self.rooms[MAIN_ROOM];
        let back_end = self.node.room_admin(room);
        if self.rng.random_bool(0.5) {
            let who = json!({ "room": room, "identity": agent.socket.participant()["identity"] });
            back_end.twirp("RoomService/RemoveParticipant", who).ok().await;
            return Some("the agent is removed".to_owned());
        }

        let which = json!({ "room": room, "dispatchId": agent.dispatch["id"] });
        back_end.twirp("AgentDispatchService/DeleteDispatch", which).ok().await;
        agent.socket.leave("CLIENT_INITIATED").await;
        Some("the agent's dispatch is deleted".to_owned())
    }
}

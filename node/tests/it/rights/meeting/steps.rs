//! The things that give or take a right, done to a node and to the model alike.

use std::collections::BTreeMap;

use rand::{RngExt as _, rngs::StdRng, seq::IteratorRandom as _};
use serde_json::{Value, json};

use super::model::{Credential, Kind, MAIN_ROOM, Model};
use crate::harness::{Client, Node, SignalSocket, host_token, join_token};

/// Few, so that the same person comes again.
const DEVICES: usize = 2;

/// One meeting at a node.
pub(super) struct Meeting<'a> {
    pub(super) node: &'a Node,
    /// The main room, and two breakout rooms.
    pub(super) rooms: Vec<String>,
    pub(super) model: Model,
    /// The socket of each person inside, and the token that it has last been given.
    visits: BTreeMap<String, (SignalSocket, Credential)>,
    /// Keeps the main room open.
    _porter: SignalSocket,
    rng: StdRng,
}

fn string(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no string")).to_owned()
}

impl<'a> Meeting<'a> {
    pub(super) async fn open(node: &'a Node, room: String, rng: StdRng) -> Self {
        let porter = SignalSocket::join(node, &join_token(&room, "porter")).await;
        let mut model = Model::default();
        for (name, is_host) in [("teacher", true), ("pupil", false)] {
            let token = if is_host { host_token(&room, name) } else { join_token(&room, name) };
            let kind = Kind::Signed(MAIN_ROOM);
            model.credentials.push(Credential::new(token, kind, is_host, vec![name.to_owned()]));
        }

        let visits = BTreeMap::new();
        let mut meeting = Self { node, rooms: vec![room], model, visits, _porter: porter, rng };
        let opened = meeting.manage("PUT", "breakouts", json!({ "titles": ["a", "b"] })).await;
        meeting.rooms.extend([0, 1].map(|place| string(&opened["rooms"][place]["room"])));
        meeting
    }

    /// Does one thing, and says what. `None`: it was not possible.
    pub(super) async fn step(&mut self) -> Option<String> {
        match self.rng.random_range(0..20) {
            0..3 => self.make_link().await,
            3..7 => self.knock().await,
            7..11 => self.join().await,
            11 => self.leave().await,
            12 => self.revoke_links().await,
            13 => self.remove().await,
            14 => self.decide(false).await,
            15 => self.decide(true).await,
            16 => self.silence().await,
            _ => self.assign().await,
        }
    }

    pub(super) fn client(&self, credential: &Credential) -> Client {
        self.node.anonymous().with_token(&credential.token)
    }

    /// Ends the meeting.
    pub(super) async fn close(self) {
        let room = &self.rooms[MAIN_ROOM];
        self.node
            .room_admin(room)
            .twirp("RoomService/DeleteRoom", json!({ "room": room }))
            .ok()
            .await;
    }

    async fn manage(&self, method: &str, path: &str, body: Value) -> Value {
        let room = &self.rooms[MAIN_ROOM];
        let path = format!("/v1/rooms/{room}/{path}");
        self.node.room_admin(room).request(method, &path, body).ok().await
    }

    fn pick_valid(&mut self, fits: impl Fn(&Credential) -> bool) -> Option<Credential> {
        let credentials = self.model.credentials.iter();
        credentials.filter(|one| fits(one) && self.model.holds(one)).choose(&mut self.rng).cloned()
    }

    fn pick_person(&mut self) -> Option<String> {
        let tokens = self.model.credentials.iter().filter(|one| one.kind != Kind::Link);
        Some(tokens.choose(&mut self.rng)?.bearer().to_owned())
    }

    fn pick_inside(&mut self) -> Option<String> {
        self.model.inside.keys().choose(&mut self.rng).cloned()
    }

    fn pick_role(&mut self) -> &'static str {
        if self.rng.random_bool(0.6) { "host" } else { "guest" }
    }

    async fn make_link(&mut self) -> Option<String> {
        let role = self.pick_role();
        let spec = json!({ "role": role });
        let host = self.pick_valid(|one| one.is_host && one.kind != Kind::Link);
        let (link, mut chain) = match host.filter(|_| self.rng.random_bool(0.8)) {
            Some(host) => {
                let path = format!("/v1/rooms/{}/invite-links", self.rooms[host.room()?]);
                (self.client(&host).post(&path, spec).ok().await, host.chain)
            }
            None => (self.manage("POST", "invite-links", spec).await, Vec::new()),
        };

        chain.push(format!("{role} link"));
        let what = format!("a link is made: {chain:?}");
        let link = Credential::new(string(&link["token"]), Kind::Link, role == "host", chain);
        self.model.credentials.push(link);
        Some(what)
    }

    async fn knock(&mut self) -> Option<String> {
        let link = self.pick_valid(|one| one.kind == Kind::Link)?;
        let device = format!("the secret of device {}", self.rng.random_range(0..DEVICES));
        let path = format!("/v1/rooms/{}/knock", self.rooms[MAIN_ROOM]);
        let answer = self.client(&link).post(&path, json!({ "device": device })).ok().await;

        let person = string(&answer["identity"]);
        let has_token = answer["token"].is_string();
        assert_eq!(has_token, self.model.gets_token_from_link(&person), "{answer}");
        let what = format!("{person} knocks with {:?}", link.chain);
        if has_token {
            let chain = [link.chain, vec![person]].concat();
            let token = string(&answer["token"]);
            let token = Credential::new(token, Kind::Derived(MAIN_ROOM), link.is_host, chain);
            self.model.credentials.push(token);
        }
        Some(what)
    }

    async fn join(&mut self) -> Option<String> {
        let inside = self.model.inside.clone();
        let token =
            self.pick_valid(|one| one.kind != Kind::Link && !inside.contains_key(one.bearer()))?;
        let person = token.bearer().to_owned();
        let room = token.room()?;

        let socket = SignalSocket::join(self.node, &token.token).await;
        if matches!(token.kind, Kind::Derived(_)) {
            let may_publish = socket.participant()["permission"]["canPublish"] == true;
            assert_eq!(may_publish, self.model.may_publish(&person), "{person}");
        }
        let refreshed = token.successor(string(&socket.told("refreshToken", |_| true).await), room);
        self.model.credentials.push(refreshed.clone());
        self.model.join(&person, room);
        self.visits.insert(person.clone(), (socket, refreshed));
        Some(format!("{person} joins room {room}"))
    }

    async fn leave(&mut self) -> Option<String> {
        let person = self.pick_inside()?;
        self.model.inside.remove(&person);
        self.visits.remove(&person)?.0.leave("CLIENT_INITIATED").await;
        Some(format!("{person} leaves"))
    }

    async fn revoke_links(&mut self) -> Option<String> {
        let role = self.pick_role();
        self.manage("DELETE", &format!("invite-links/{role}"), Value::Null).await;
        self.model.end(&format!("{role} link"));
        Some(format!("the {role} links are revoked"))
    }

    /// The request names the person's room, or the main room.
    async fn remove(&mut self) -> Option<String> {
        let person = self.pick_inside()?;
        let room = if self.rng.random_bool(0.5) { self.model.inside[&person] } else { MAIN_ROOM };
        let who = json!({ "room": self.rooms[room], "identity": person });
        let backend = self.node.room_admin(&self.rooms[room]);
        backend.twirp("RoomService/RemoveParticipant", who).ok().await;

        self.visits.remove(&person)?.0.told("leave", |_| true).await;
        self.model.remove(&person);
        Some(format!("the server API removes {person} from room {room}"))
    }

    async fn decide(&mut self, is_admitted: bool) -> Option<String> {
        let person = self.pick_person()?;
        let decision = json!({ "admitted": is_admitted });
        self.manage("PATCH", &format!("visitors/{person}"), decision).await;

        if is_admitted {
            self.model.admit(&person);
            return Some(format!("{person} is admitted"));
        }
        if let Some((socket, _)) = self.visits.remove(&person) {
            socket.told("leave", |_| true).await;
        }
        self.model.keep_out(&person);
        Some(format!("{person} is kept out"))
    }

    async fn silence(&mut self) -> Option<String> {
        let person = self.pick_inside()?;
        let room = &self.rooms[self.model.inside[&person]];
        let permission = json!({ "canSubscribe": true, "canPublishData": true });
        let update = json!({ "room": room, "identity": person, "permission": permission });
        self.node.room_admin(room).twirp("RoomService/UpdateParticipant", update).ok().await;
        self.model.silence(&person);
        Some(format!("{person} loses canPublish"))
    }

    async fn assign(&mut self) -> Option<String> {
        let person = self.pick_person()?;
        let room = self.rng.random_range(0..self.rooms.len());
        let moves_before = self.visits.get(&person).map(|visit| visit.0.all("roomMoved").len());
        let path = format!("breakouts/participants/{person}");
        self.manage("PUT", &path, json!({ "room": self.rooms[room] })).await;

        let is_moved = self.model.inside.get(&person).is_some_and(|own| *own != room);
        if let Some((socket, token)) = self.visits.get(&person).filter(|_| is_moved) {
            let newest = async || socket.all("roomMoved").get(moves_before?).cloned();
            let moved = crate::harness::until("the move", newest).await;
            self.model.credentials.push(token.successor(string(&moved["token"]), room));
        }
        self.model.assign(&person, room);
        Some(format!("{person} is assigned to room {room}"))
    }
}

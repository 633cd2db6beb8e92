//! The things that give or take a right, done to a node and to the model alike.

use std::{collections::BTreeMap, time::Duration};

use rand::{RngExt as _, rngs::StdRng, seq::IteratorRandom as _};
use serde_json::{Value, json};

use super::{
    broadcasts::Broadcasts,
    callers::Callers,
    console::Operator,
    machines::Machines,
    model::{Credential, Kind, MAIN_ROOM, Model},
};
use crate::{
    harness::{ChatSocket, Client, Node, SignalSocket, host_token, join_token, pass},
    rights::{sequences::string, telephone::Carrier},
};

/// The participant whom egresses show.
pub(super) const PORTER: &str = "porter";
/// Few, so that the same person comes again.
const DEVICES: usize = 2;
/// Longer than all steps take, apart from the recess.
pub(super) const BRIEF_LINK_S: u64 = 30;
/// Longer than a brief link lasts, with the minute that is allowed for wrong clocks, and the half
/// minute after which an open chat is checked again.
const RECESS: Duration = Duration::from_secs(BRIEF_LINK_S + 60 + 35);

/// One meeting at a node.
pub(super) struct Meeting<'a> {
    pub(super) node: &'a Node,
    pub(super) carrier: &'a Carrier,
    /// The main room, and two breakout rooms.
    pub(super) rooms: Vec<String>,
    pub(super) model: Model,
    pub(super) broadcasts: Broadcasts,
    pub(super) operator: Operator,
    pub(super) machines: Machines,
    pub(super) callers: Callers,
    /// For each credential of the model, its socket in the chat of its room.
    pub(super) chats: Vec<Option<ChatSocket>>,
    pub(super) rng: StdRng,
    /// The socket of each person inside, and the token that it has last been given.
    visits: BTreeMap<String, (SignalSocket, Credential)>,
    porter: SignalSocket,
    has_had_recess: bool,
}

impl<'a> Meeting<'a> {
    pub(super) async fn open(
        node: &'a Node,
        carrier: &'a Carrier,
        room: String,
        rng: StdRng,
    ) -> Self {
        // It must stay open through the recess: the model has no token that is older than the room,
        // and that the lock would therefore keep from routes and chat.
        let lasting = json!({ "name": room, "departureTimeout": 600 });
        node.room_admin(&room).twirp("RoomService/CreateRoom", lasting).ok().await;
        let mut model = Model::default();
        model.credentials.extend([
            Credential::signed(host_token(&room, "teacher"), "teacher").with_host(true),
            Credential::signed(join_token(&room, "pupil"), "pupil"),
        ]);

        let mut meeting = Self {
            node,
            carrier,
            porter: SignalSocket::join(node, &host_token(&room, PORTER)).await,
            rooms: vec![room],
            model,
            broadcasts: Broadcasts::default(),
            operator: Operator::default(),
            machines: Machines::default(),
            callers: Callers::default(),
            chats: Vec::new(),
            rng,
            visits: BTreeMap::new(),
            has_had_recess: false,
        };
        let opened = meeting.manage("PUT", "breakouts", json!({ "titles": ["a", "b"] })).await;
        meeting.rooms.extend([0, 1].map(|place| string(&opened["rooms"][place]["room"])));
        meeting
    }

    /// Does one thing, and says what. `None`: it was not possible.
    pub(super) async fn step(&mut self) -> Option<String> {
        match self.rng.random_range(0..96) {
            0..5 => self.make_link().await,
            5..14 => self.knock().await,
            14..23 => self.join().await,
            23..25 => self.leave().await,
            25..27 => self.revoke_links().await,
            27..30 => self.remove().await,
            30..32 => self.decide(false).await,
            32..34 => self.decide(true).await,
            34..37 => self.silence().await,
            37..42 => self.assign().await,
            42..44 => self.switch_lock().await,
            44 => self.take_recess().await,
            45..55 => self.step_of_egress().await,
            55..60 => self.step_of_operator().await,
            60..70 => self.step_of_hosting().await,
            70..74 => self.step_of_machine().await,
            _ => self.step_of_caller().await,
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

    pub(super) async fn manage(&self, method: &str, path: &str, body: Value) -> Value {
        let room = &self.rooms[MAIN_ROOM];
        let path = format!("/v1/rooms/{room}/{path}");
        self.node.room_admin(room).request(method, &path, body).ok().await
    }

    pub(super) fn pick_valid(&mut self, fits: impl Fn(&Credential) -> bool) -> Option<Credential> {
        let credentials = self.model.credentials.iter();
        credentials.filter(|one| fits(one) && self.model.holds(one)).choose(&mut self.rng).cloned()
    }

    fn pick_person(&mut self) -> Option<String> {
        let tokens = self.model.credentials.iter().filter(|one| one.kind != Kind::Link);
        Some(tokens.choose(&mut self.rng)?.bearer().to_owned())
    }

    pub(super) fn pick_inside(&mut self) -> Option<String> {
        self.model.inside.keys().choose(&mut self.rng).cloned()
    }

    pub(super) fn pick_host_of_main_room(&mut self) -> Option<Credential> {
        self.pick_valid(|one| one.is_host && one.room() == Some(MAIN_ROOM))
    }

    pub(super) fn pick_role(&mut self) -> &'static str {
        if self.rng.random_bool(0.6) { "host" } else { "guest" }
    }

    async fn make_link(&mut self) -> Option<String> {
        let role = self.pick_role();
        let is_brief = role == "guest" && self.rng.random_bool(0.5);
        let spec = json!({ "role": role, "validFor": is_brief.then_some(BRIEF_LINK_S) });
        let host = self.pick_valid(|one| one.is_host && one.kind != Kind::Link);

        let link = match host.filter(|_| self.rng.random_bool(0.8)) {
            Some(host) => {
                let path = format!("/v1/rooms/{}/invite-links", self.rooms[host.room()?]);
                let request = self.client(&host).post(&path, spec);
                if !self.model.may_make_link(&host) {
                    assert_eq!(request.await.status, 401, "{:?} makes a link", host.chain);
                    return Some(format!("{:?} gets no link", host.chain));
                }
                let token = string(&request.ok().await["token"]);
                host.derive(token, Kind::Link, &format!("{role} link")).with_host(role == "host")
            }
            None => {
                let token = string(&self.manage("POST", "invite-links", spec).await["token"]);
                Credential::link(token, role)
            }
        };
        let what = format!("a link is made: {:?}, brief: {is_brief}", link.chain);
        self.model.credentials.push(if is_brief { link.brief() } else { link });
        Some(what)
    }

    async fn knock(&mut self) -> Option<String> {
        let link = self.pick_valid(|one| one.kind == Kind::Link)?;
        let device = format!("the secret of device {}", self.rng.random_range(0..DEVICES));
        let path = format!("/v1/rooms/{}/knock", self.rooms[MAIN_ROOM]);
        // In a new tab, the browser's next user may have taken over the name.
        let is_new_tab = self.rng.random_bool(0.3);
        let knock = json!({ "device": device, "dropRole": is_new_tab });
        let answer = self.client(&link).post(&path, knock).ok().await;

        let person = string(&answer["identity"]);
        if is_new_tab && !link.is_host {
            self.model.co_hosts.remove(&person);
        }
        let has_token = answer["token"].is_string();
        assert_eq!(has_token, self.model.gets_token_from_link(&person, &link), "{answer}");
        let what = format!("{person} knocks with {:?}", link.chain);
        if has_token {
            let token = link.derive(string(&answer["token"]), Kind::Derived(MAIN_ROOM), &person);
            self.model.credentials.push(token);
        }
        Some(what)
    }

    async fn join(&mut self) -> Option<String> {
        let inside = self.model.inside.clone();
        let token =
            self.pick_valid(|one| one.kind != Kind::Link && !inside.contains_key(one.bearer()));
        self.join_with(token?).await
    }

    async fn join_with(&mut self, token: Credential) -> Option<String> {
        if !self.model.may_join(&token) {
            return None;
        }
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
        self.leave_as(&person).await
    }

    async fn leave_as(&mut self, person: &str) -> Option<String> {
        self.model.leave(person);
        self.visits.remove(person)?.0.leave("CLIENT_INITIATED").await;
        Some(format!("{person} leaves"))
    }

    pub(super) async fn end_visits_of_operator(&mut self) {
        let ended = self.visits.extract_if(.., |_, (_, token)| token.is_of_operator());
        for (person, (socket, _)) in ended.collect::<Vec<_>>() {
            socket.told("leave", |_| true).await;
            self.model.leave(&person);
        }
    }

    /// Leaves, and comes back with any earlier token that still joins.
    async fn reload(&mut self, person: &str) -> Option<String> {
        self.leave_as(person).await?;
        let token = self.pick_valid(|one| one.bearer() == person)?;
        self.join_with(token).await
    }

    async fn switch_lock(&mut self) -> Option<String> {
        self.model.switch_lock();
        self.manage("PATCH", "admission", json!({ "locked": self.model.is_locked })).await;
        Some(format!("locked: {}", self.model.is_locked))
    }

    /// Participants without media would not outlast it, so all leave first.
    async fn take_recess(&mut self) -> Option<String> {
        let is_attended = self.machines.has_agent() || self.callers.is_anybody_inside();
        if self.has_had_recess || !self.broadcasts.is_idle() || is_attended {
            return None;
        }
        while self.leave().await.is_some() {}
        self.porter.leave("CLIENT_INITIATED").await;
        // The model does not follow the chats of breakout rooms through a recess.
        for (credential, chat) in self.model.credentials.iter().zip(&mut self.chats) {
            chat.take_if(|_| credential.room() != Some(MAIN_ROOM));
        }

        pass(RECESS).await;
        self.has_had_recess = true;
        self.model.expire_brief_links();
        let token = host_token(&self.rooms[MAIN_ROOM], PORTER);
        self.porter = SignalSocket::join(self.node, &token).await;
        Some("all leave, and brief links expire".to_owned())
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
        self.end_egress_of_host(&person);
        self.machines.end_ingresses_of_host(&person);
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
        self.end_egress_of_host(&person);
        self.machines.end_ingresses_of_host(&person);
        Some(format!("{person} is kept out"))
    }

    async fn silence(&mut self) -> Option<String> {
        let person = self.pick_inside()?;
        let room = &self.rooms[self.model.inside[&person]];
        let permission = json!({ "canSubscribe": true, "canPublishData": true });
        let update = json!({ "room": room, "identity": person, "permission": permission });
        self.node.room_admin(room).twirp("RoomService/UpdateParticipant", update).ok().await;
        self.model.silence(&person);
        let reloaded = self.reload(&person).await.unwrap_or_else(|| "leaves".to_owned());
        Some(format!("{person} loses canPublish, and {reloaded}"))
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
            // The visit's copy knows nothing of what has ended since the join.
            let current = self.model.credentials.iter().rfind(|own| own.token == token.token)?;
            self.model.credentials.push(current.successor(string(&moved["token"]), room));
        }
        self.model.assign(&person, room);
        Some(format!("{person} is assigned to room {room}"))
    }
}

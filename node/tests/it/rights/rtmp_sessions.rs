//! A model test of the credentials of RTMP sessions: their keys, addresses and fresh tokens. After
//! each step, every one that anybody ever got is tried, and so is every open connection.

use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Value, json};

use super::{
    sequences::{Probe, assert_as_promised, is_accepted, run_sequences, string},
    validate,
};
use crate::harness::{
    Node, RtmpConnection, RtmpSession, SECOND, SignalSocket, host_token, join_token, pass,
};

const STEPS: usize = 12;
const PEOPLE: [&str; 2] = ["ada", "bob"];
/// The host whom everybody in the main room may play.
const SPEAKER: &str = "speaker";

/// One session, and what the manual promises of it.
struct Visit {
    person: &'static str,
    session: RtmpSession,
    is_inside: bool,
    is_in_main_room: bool,
    may_publish: bool,
    may_subscribe: bool,
    is_revoked: bool,
    addresses: Vec<Address>,
}

struct Address {
    url: Value,
    is_push: bool,
    /// One that has ended never comes back, even with its permission.
    is_valid: bool,
    connection: Option<RtmpConnection>,
}

struct Call<'a> {
    node: &'a Node,
    room: String,
    breakout: Value,
    speaker: RtmpSession,
    pusher: RtmpConnection,
    visits: Vec<Visit>,
    rng: StdRng,
}

#[test]
fn every_address_of_an_rtmp_session_opens_what_the_manual_says_and_no_more() {
    run_sequences(async |node, _, seed| {
        let mut call = Call::open(node, seed).await;
        let mut story = vec![format!("seed {seed}")];
        while story.len() <= STEPS {
            story.push(call.step().await);
            assert_as_promised(&call.probe().await, &story);
        }

        story.push("the meeting is ended for all".to_owned());
        call.manage("DELETE", "meeting", Value::Null).await;
        call.visits.iter_mut().for_each(|visit| visit.is_inside = false);
        assert_as_promised(&call.probe().await, &story);
    });
}

impl<'a> Call<'a> {
    async fn open(node: &'a Node, seed: u64) -> Self {
        let room = format!("call-{seed}");
        let speaker = RtmpSession::join(node, &host_token(&room, SPEAKER)).await;
        let pusher = RtmpConnection::push(&speaker.joined["pushUrl"]).await.unwrap();
        let rng = StdRng::seed_from_u64(seed);
        let mut call =
            Self { node, room, breakout: Value::Null, speaker, pusher, visits: Vec::new(), rng };

        let mut opened = call.manage("PUT", "breakouts", json!({ "titles": ["a"] })).await;
        call.breakout = opened["rooms"][0]["room"].take();
        call
    }

    async fn manage(&self, method: &str, path: &str, body: Value) -> Value {
        let path = format!("/v1/rooms/{}/{path}", self.room);
        self.node.room_admin(&self.room).request(method, &path, body).ok().await
    }

    /// Does one thing to one person, and says what.
    async fn step(&mut self) -> String {
        let person = PEOPLE[self.rng.random_range(0..PEOPLE.len())];
        let inside = self.visits.iter().position(|one| one.person == person && one.is_inside);
        let what = match (inside, self.rng.random_range(0..12)) {
            (None, _) => self.join(person).await,
            (Some(place), 0..5) => self.change_permission(place).await,
            (Some(place), 5..7) => self.change_room(place).await,
            (Some(place), way) => self.end(place, way).await,
        };
        format!("{person} {what}")
    }

    async fn join(&mut self, person: &'static str) -> String {
        let assignment = json!({ "room": self.room });
        self.manage("PUT", &format!("breakouts/participants/{person}"), assignment).await;
        self.visits.push(Visit {
            person,
            session: RtmpSession::join(self.node, &join_token(&self.room, person)).await,
            is_inside: true,
            is_in_main_room: true,
            may_publish: true,
            may_subscribe: true,
            is_revoked: false,
            addresses: Vec::new(),
        });
        "joins".to_owned()
    }

    fn room_of(&self, place: usize) -> String {
        if self.visits[place].is_in_main_room { self.room.clone() } else { string(&self.breakout) }
    }

    async fn change_permission(&mut self, place: usize) -> String {
        let room = self.room_of(place);
        let visit = &mut self.visits[place];
        visit.may_publish = self.rng.random_bool(0.5);
        visit.may_subscribe = self.rng.random_bool(0.5);

        let permission =
            json!({ "canPublish": visit.may_publish, "canSubscribe": visit.may_subscribe });
        let update = json!({ "room": room, "identity": visit.person, "permission": permission });
        self.node.room_admin(&room).twirp("RoomService/UpdateParticipant", update).ok().await;
        format!("gets {permission}")
    }

    async fn change_room(&mut self, place: usize) -> String {
        self.visits[place].is_in_main_room ^= true;
        let room = self.room_of(place);
        let path = format!("breakouts/participants/{}", self.visits[place].person);
        self.manage("PUT", &path, json!({ "room": room })).await;
        format!("is moved to {room}")
    }

    async fn end(&mut self, place: usize, way: u32) -> String {
        let person = self.visits[place].person;
        let room = self.room_of(place);
        self.visits[place].is_inside = false;
        match way {
            7 => {
                self.visits[place].session.leave().await;
                "leaves".to_owned()
            }
            8 => {
                let browser = SignalSocket::join(self.node, &join_token(&room, person)).await;
                browser.leave("CLIENT_INITIATED").await;
                "joins from a browser".to_owned()
            }
            9 => {
                let path = format!("visitors/{person}");
                self.manage("PATCH", &path, json!({ "admitted": false })).await;
                self.manage("PATCH", &path, json!({ "admitted": true })).await;
                self.visits[place].is_revoked = true;
                "is kept out, and admitted again".to_owned()
            }
            10 => {
                self.visits[place].session.leave().await;
                pass(SECOND).await;
                let who = json!({ "room": room, "identity": person });
                let back_end = self.node.room_admin(&room);
                assert_eq!(back_end.twirp("RoomService/RemoveParticipant", who).await.status, 404);
                self.visits[place].is_revoked = true;
                "leaves, and is removed".to_owned()
            }
            _ => {
                let who = json!({ "room": room, "identity": person });
                self.node.room_admin(&room).twirp("RoomService/RemoveParticipant", who).ok().await;
                self.visits[place].is_revoked = true;
                "is removed".to_owned()
            }
        }
    }

    async fn probe(&mut self) -> Vec<Probe> {
        self.pusher.speak();
        self.speaker.view().await;
        // Tokens are dated by the second, and the next one must be later than a removal.
        pass(SECOND).await;

        let mut probes = Vec::new();
        for (place, visit) in self.visits.iter_mut().enumerate() {
            for mut probe in visit.probe(self.node).await {
                probe.what = format!("{} of session {place}, {}'s", probe.what, visit.person);
                probes.push(probe);
            }
        }
        probes
    }
}

impl Visit {
    async fn probe(&mut self, node: &Node) -> Vec<Probe> {
        let may_push = self.is_inside && self.may_publish;
        let may_play = self.is_inside && self.may_subscribe && self.is_in_main_room;
        for address in &mut self.addresses {
            address.is_valid &= if address.is_push { may_push } else { may_play };
        }

        let view = self.session.api.get("/v1/rtmp-session").await.json;
        let mut others = view["participants"].as_array().into_iter().flatten();
        let speaker = others.find(|other| other["identity"] == SPEAKER).unwrap_or(&Value::Null);
        let has_token = view["token"].as_str().is_some_and(|token| !token.is_empty());
        let mut probes = vec![Probe::new("a fresh token", has_token, self.is_inside)];

        let offers =
            [(&view["pushUrl"], true, may_push), (&speaker["streams"][0]["url"], false, may_play)];
        for (url, is_push, is_due) in offers {
            probes.push(Probe::new(format!("the offer of {url}"), url.is_string(), is_due));
            if url.is_string() && self.addresses.iter().all(|known| known.url != *url) {
                self.addresses.push(Address {
                    url: url.clone(),
                    is_push,
                    is_valid: true,
                    connection: None,
                });
            }
        }
        for address in &mut self.addresses {
            probes.extend(address.probe().await);
        }
        if self.is_revoked {
            let joins = is_accepted(validate(node, &string(&self.session.joined["token"])).await);
            probes.push(Probe::new("a join with the first token", joins, false));
        }
        probes
    }
}

impl Address {
    async fn probe(&mut self) -> Vec<Probe> {
        let kind = if self.is_push { "pusher" } else { "player" };
        let mut probes = Vec::new();
        if let Some(mut open) = self.connection.take() {
            probes.push(Probe::new(format!("an open {kind}"), open.is_open(), self.is_valid));
        }

        self.connection = if self.is_push {
            RtmpConnection::push(&self.url).await.ok()
        } else {
            RtmpConnection::play(&self.url).await.ok()
        };
        probes.push(Probe::new(format!("a new {kind}"), self.connection.is_some(), self.is_valid));
        probes
    }
}

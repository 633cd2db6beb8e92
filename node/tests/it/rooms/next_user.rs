//! What does not pass to the next meeting of a room, the next user of a browser or another login.

use serde_json::{Value, json};

use super::string;
use crate::harness::{Client, MINUTE, Node, SignalSocket, pass, simulate, until};

const DEVICE: &str = "the secret of a library's computer";

/// An owned room with its owner inside.
struct Lesson<'a> {
    node: &'a Node,
    account: Client,
    room: String,
    host: Client,
    link: Client,
}

impl<'a> Lesson<'a> {
    async fn begin(node: &'a Node) -> (Self, SignalSocket) {
        let [account] = node.enroll(["ada"]).await;
        let created = account.post("/v1/owned-rooms", Value::Null).ok().await;
        let room = string(&created["room"]).to_owned();
        let code = json!({ "code": created["code"] });
        let link = node.anonymous().post("/v1/short-links/open", code).ok().await;
        let link = node.anonymous().with_token(string(&link["token"]));

        let token = owner_token(&account, &room).await;
        let host = node.anonymous().with_token(&token);
        (Self { node, account, room, host, link }, SignalSocket::join(node, &token).await)
    }

    fn route(&self, rest: &str) -> String {
        format!("/v1/rooms/{}/{rest}", self.room)
    }

    /// Knocks with one and the same secret, under any name.
    async fn knock(&self, name: &str) -> Value {
        let knock = json!({ "name": name, "device": DEVICE });
        self.link.post(&self.route("knock"), knock).ok().await
    }

    async fn decide(&self, knock: &Value, decision: Value) {
        let visitor = self.route(&format!("visitors/{}", string(&knock["identity"])));
        self.host.patch(&visitor, decision).ok().await;
    }

    async fn enter(&self, name: &str) -> (Client, SignalSocket) {
        let answer = self.knock(name).await;
        let token = string(&answer["token"]);
        (self.node.anonymous().with_token(token), SignalSocket::join(self.node, token).await)
    }

    async fn enter_as_co_host(&self, name: &str) -> (Client, SignalSocket) {
        let knock = self.knock(name).await;
        self.decide(&knock, json!({ "admitted": true })).await;
        let entered = self.enter(name).await;
        self.decide(&knock, json!({ "coHost": true })).await;
        entered
    }

    async fn is_host(&self, client: &Client) -> bool {
        client.get(&self.route("admission")).await.status == 200
    }
}

fn config() -> Value {
    json!({
        "meetings": { "owners": "all" },
        "egress": { "worker": "/bin/true" },
        "live": { "play": { "keys": ["a key for viewers, long enough to be one"] } },
    })
}

async fn owner_token(login: &Client, room: &str) -> String {
    let answer = login.post(&format!("/v1/owned-rooms/{room}/token"), Value::Null).ok().await;
    string(&answer["token"]).to_owned()
}

/// When the signature of an egress's URLs expires.
fn urls_expire_at_s(egress: &Value) -> u64 {
    let (_, until_s) = string(&egress["playback"]["hls"]).split_once("txTime=").unwrap();
    u64::from_str_radix(until_s.split('&').next().unwrap(), 16).unwrap()
}

#[test]
fn the_next_meeting_gets_neither_the_last_ones_egress_nor_its_name() {
    simulate(async |world| {
        let node = world.node(config()).await;
        let (lesson, _first) = Lesson::begin(&node).await;
        let egress = lesson.route("egress");
        let spec = json!({ "onAir": true, "recording": {} });
        let started = lesson.host.post(&egress, spec).ok().await;
        lesson.host.delete(&egress).ok().await;
        let ended = lesson.host.get(&egress).ok().await;
        assert!(urls_expire_at_s(&ended) < urls_expire_at_s(&started) / 2);

        lesson.host.delete(&lesson.route("meeting")).ok().await;
        pass(MINUTE / 60).await;
        let token = owner_token(&lesson.account, &lesson.room).await;
        let _second = SignalSocket::join(&node, &token).await;
        let (bob, _inside) = lesson.enter_as_co_host("Bob").await;
        let named = format!("{egress}/{}", string(&started["id"]));
        for path in [&egress, &named] {
            assert_eq!(bob.get(path).await.status, 404);
        }
        let list = bob.twirp("Egress/ListEgress", json!({})).await;
        assert!(list.status == 200 && !list.text().contains(string(&started["id"])));
        assert_eq!(bob.post(&egress, json!({ "stream": started["stream"] })).await.status, 403);

        let of_back_end = node.room_admin(&lesson.room).get(&named).ok().await;
        assert!(urls_expire_at_s(&of_back_end) >= urls_expire_at_s(&started));
    });
}

#[test]
fn a_guest_is_their_secret_under_any_name_and_another_secret_is_a_newcomer() {
    simulate(async |world| {
        let node = world.node(config()).await;
        let (lesson, _host) = Lesson::begin(&node).await;
        let (bob, socket) = lesson.enter_as_co_host("Bob").await;
        let identity = lesson.knock("Bob").await["identity"].clone();
        let rename = json!({ "room": lesson.room, "identity": identity, "name": "Robert" });
        lesson.host.twirp("RoomService/UpdateParticipant", rename).ok().await;
        lesson.host.patch(&lesson.route("admission"), json!({ "locked": true })).ok().await;
        for name in ["Bob", "Robert", " "] {
            assert_eq!(lesson.knock(name).await["state"], "admitted");
            assert!(lesson.is_host(&bob).await, "a knock leaves him the call and the role");
        }
        socket.leave("CLIENT_INITIATED").await;

        let next_user = json!({ "name": "Bob", "device": "the secret of the next user" });
        let answer = lesson.link.post(&lesson.route("knock"), next_user).ok().await;
        assert_eq!(answer["state"], "locked");

        let new_tab = json!({ "name": "Bob", "device": DEVICE, "dropRole": true });
        let knock = lesson.link.post(&lesson.route("knock"), new_tab).ok().await;
        lesson.decide(&knock, json!({ "admitted": true })).await;
        let (bob, _inside) = lesson.enter("Bob").await;
        assert!(!lesson.is_host(&bob).await);

        lesson.decide(&knock, json!({ "admitted": false })).await;
        assert_eq!(lesson.knock("Erik").await["state"], "removed");
    });
}

#[test]
fn the_waiting_list_has_the_name_of_the_last_knock_that_had_one() {
    simulate(async |world| {
        let node = world.node(config()).await;
        let (lesson, _host) = Lesson::begin(&node).await;
        for name in ["Alice", "Bob", " "] {
            assert_eq!(lesson.knock(name).await["state"], "waiting");
        }
        let admission = lesson.host.get(&lesson.route("admission")).ok().await;
        assert_eq!(admission["waiting"].as_array().unwrap().len(), 1);
        assert_eq!(admission["waiting"][0]["name"], "Bob");
    });
}

#[test]
fn a_logout_on_the_phone_leaves_the_laptop_its_call_and_its_links() {
    simulate(async |world| {
        let node = world.node(config()).await;
        let (lesson, _laptop) = Lesson::begin(&node).await;
        let login = json!({ "user": "ada", "device": "phone" });
        let login = node.backend().post("/v1/sessions", login).ok().await;
        let phone = node.anonymous().with_token(string(&login["accessToken"]));
        let of_phone = node.anonymous().with_token(&owner_token(&phone, &lesson.room).await);

        let mut links = Vec::new();
        for maker in [&lesson.host, &of_phone] {
            let link = maker.post(&lesson.route("invite-links"), json!({ "role": "host" }));
            links.push(node.anonymous().with_token(string(&link.ok().await["token"])));
        }
        phone.delete("/v1/sessions/current").ok().await;

        assert_eq!(lesson.host.get(&lesson.route("meeting")).ok().await["hosts"], json!(["ada"]));
        assert!(!lesson.is_host(&of_phone).await);
        for (link, status) in links.iter().zip([200, 401]) {
            let knock = json!({ "device": "the secret of a substitute" });
            assert_eq!(link.post(&lesson.route("knock"), knock).await.status, status);
        }
    });
}

#[test]
fn a_co_hosts_role_ends_when_everybody_has_left_and_the_room_closes() {
    simulate(async |world| {
        let node = world.node(config()).await;
        let (lesson, host) = Lesson::begin(&node).await;
        let (_, socket) = lesson.enter_as_co_host("Bob").await;
        socket.leave("CLIENT_INITIATED").await;
        host.leave("CLIENT_INITIATED").await;
        pass(MINUTE).await;

        let (bob, _alone) = lesson.enter("Bob").await;
        assert!(!lesson.is_host(&bob).await);
    });
}

#[test]
fn those_who_wait_by_a_link_leave_the_list_when_it_ends() {
    simulate(async |world| {
        let node = world.node(config()).await;
        let (lesson, _host) = Lesson::begin(&node).await;
        let admission = lesson.route("admission");
        let is_listed = async || lesson.host.get(&admission).await.text().contains("Bob");

        lesson.knock("Bob").await;
        assert!(is_listed().await);
        let replace = format!("/v1/owned-rooms/{}/link", lesson.room);
        lesson.account.post(&replace, Value::Null).ok().await;
        assert!(!is_listed().await);

        let link = lesson.host.post(&lesson.route("invite-links"), json!({})).ok().await;
        let guest = node.anonymous().with_token(string(&link["token"]));
        let knock = json!({ "name": "Bob", "device": "the secret of a phone" });
        guest.post(&lesson.route("knock"), knock).ok().await;
        assert!(is_listed().await);
        lesson.host.delete(&lesson.route("invite-links/guest")).ok().await;
        until("the list to be empty", async || (!is_listed().await).then_some(())).await;
    });
}

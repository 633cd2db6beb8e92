//! The hosts' tools: badges, co-hosts, rules, the end for all, and the timer of breakout rooms.

use std::time::Duration;

use serde_json::{Value, json};

use super::{HALL, LinkBearer, manage, present, refusal, string};
use crate::harness::{
    ChatSocket, Client, Node, SignalSocket, claims_of, host_token, join_token, pass, simulate,
    skip, text, until,
};

const ADMISSION: &str = "/v1/rooms/hall/admission";
const MEETING: &str = "/v1/rooms/hall/meeting";
const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);

/// Somebody in the call of [`HALL`], with a token of the back end.
struct Attendee {
    api: Client,
    tab: SignalSocket,
}

impl Attendee {
    async fn host(node: &Node, identity: &str) -> Self {
        Self::join(node, &host_token(HALL, identity)).await
    }

    async fn guest(node: &Node, identity: &str) -> Self {
        Self::join(node, &join_token(HALL, identity)).await
    }

    async fn join(node: &Node, token: &str) -> Self {
        Self { api: node.anonymous().with_token(token), tab: SignalSocket::join(node, token).await }
    }

    async fn decide(&self, identity: &str, change: Value) -> u16 {
        self.api
            .request("PATCH", &format!("/v1/rooms/hall/visitors/{identity}"), change)
            .await
            .status
    }

    /// Announces a track, and returns it as the server has taken it; `None` if it is refused.
    async fn announce(&self, cid: &str, source: &str) -> Option<Value> {
        let kind = if source == "MICROPHONE" { "AUDIO" } else { "VIDEO" };
        self.tab.say(json!({ "addTrack": { "cid": cid, "type": kind, "source": source } }));
        let answer = async || {
            let taken = self.tab.all("trackPublished").into_iter().find(|one| one["cid"] == cid);
            let is_refusal =
                |one: &Value| one["addTrack"]["cid"] == cid && one["reason"] == "NOT_ALLOWED";
            let is_refused = self.tab.all("requestResponse").iter().any(is_refusal);
            (is_refused || taken.is_some()).then(|| taken.map(|one| one["track"].clone()))
        };
        until("the answer to a track", answer).await
    }

    /// Waits for its move of this number, from 0, and returns a client with the token of that.
    async fn moved(&self, number: usize) -> Client {
        let moved = until("a move", async || self.tab.all("roomMoved").get(number).cloned()).await;
        self.api.with_token(string(&moved["token"]))
    }
}

async fn open_breakout(node: &Node, closes_in_s: u32) -> String {
    let spec = json!({ "titles": ["Red"], "closesIn": closes_in_s });
    string(&manage(node, "PUT", "breakouts", spec).await["rooms"][0]["room"]).to_owned()
}

async fn assign(node: &Node, identity: &str, room: &str) {
    let path = format!("breakouts/participants/{identity}");
    manage(node, "PUT", &path, json!({ "room": room })).await;
}

#[test]
fn the_list_of_hosts_follows_the_token_of_each_join_and_changes_no_attribute() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let teacher = Attendee::host(&node, "teacher").await;
        let pupil = Attendee::guest(&node, "pupil").await;
        assert_eq!(pupil.api.get(MEETING).ok().await, json!({ "hosts": ["teacher"] }));
        assert_eq!(teacher.tab.participant().get("attributes"), None);

        let red = open_breakout(&node, 0).await;
        assign(&node, "teacher", &red).await;
        assert_eq!(pupil.api.get(MEETING).ok().await, json!({ "hosts": ["teacher"] }));

        let _demoted = Attendee::guest(&node, "teacher").await;
        assert_eq!(pupil.api.get(MEETING).ok().await, json!({}));
    });
}

#[test]
fn a_co_host_acts_at_once_on_any_node_and_gets_nothing_that_outlasts_the_role() {
    simulate(async |world| {
        let [node, other, _] = world.cluster(json!({})).await;
        let teacher = Attendee::host(&node, "teacher").await;
        let helper = Attendee::guest(&other, "helper").await;
        let pupil = Attendee::guest(&other, "pupil").await;
        assert_eq!(helper.decide("helper", json!({ "coHost": true })).await, 403);
        assert_eq!(teacher.decide("absent", json!({ "coHost": true })).await, 404);
        assert_eq!(teacher.decide("helper", json!({ "coHost": true })).await, 200);

        assert_eq!(pupil.api.get(MEETING).ok().await["coHosts"], json!(["helper"]));
        assert_eq!(helper.decide("pupil", json!({ "muted": true })).await, 200);
        let links = "/v1/rooms/hall/invite-links";
        helper.api.post(links, json!({ "role": "guest" })).ok().await;

        let about = |identity| json!({ "room": HALL, "identity": identity, "permission": {} });
        let revocation = json!({ "room": HALL, "identity": "absent", "revokeTokenTs": 1 });
        let ban = json!({ "who": "teacher", "guest": true, "forMs": 1000 });
        let ban_of_account = json!({ "who": "teacher", "forMs": 1000 });
        let set = |key: &str| {
            let change = json!({ "room": HALL, "identity": "teacher", "attributes": { key: "" } });
            helper.api.twirp("RoomService/UpdateParticipant", change)
        };
        set("stoa.hand").ok().await;
        let refused = [
            set("role"),
            helper.api.put("/v1/rooms/hall/live/mutes-and-bans", ban_of_account),
            helper.api.post(links, json!({ "role": "host" })),
            helper.api.delete(&format!("{links}/host")),
            helper.api.get("/v1/rooms/hall/ingress"),
            helper.api.delete(MEETING),
            helper.api.put("/v1/rooms/hall/live/mutes-and-bans", ban),
            helper.api.twirp("RoomService/UpdateParticipant", about("teacher")),
            helper.api.twirp("RoomService/RemoveParticipant", about("teacher")),
            helper.api.twirp("RoomService/RemoveParticipant", revocation),
            helper.api.twirp("AgentDispatchService/CreateDispatch", json!({ "room": HALL })),
        ];
        for request in refused {
            let answer = request.await.text();
            assert!(answer.contains("a co-host cannot"), "{answer}");
        }
        for (identity, change) in [
            ("teacher", json!({ "admitted": false })),
            ("teacher", json!({ "muted": true })),
            ("absent", json!({ "admitted": false })),
            ("pupil", json!({ "coHost": true })),
        ] {
            assert_eq!(helper.decide(identity, change).await, 403, "{identity}");
        }

        // The role outlasts a reload, and is in no token.
        helper.tab.leave("CLIENT_INITIATED").await;
        let helper = Attendee::guest(&node, "helper").await;
        let fresh = helper.tab.told("refreshToken", |_| true).await;
        assert_eq!(claims_of(string(&fresh))["video"].get("roomAdmin"), None);
        let refreshed = helper.api.with_token(string(&fresh));
        refreshed.get(ADMISSION).ok().await;

        assert_eq!(teacher.decide("helper", json!({ "coHost": false })).await, 200);
        assert_eq!(refreshed.get(ADMISSION).await.status, 403);
    });
}

#[test]
fn a_co_host_the_rules_and_the_timer_outlast_a_restart() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _before = Attendee::guest(&node, "helper").await;
        manage(&node, "PATCH", "visitors/helper", json!({ "coHost": true })).await;
        manage(&node, "PATCH", "admission", json!({ "onlyHostsShare": true })).await;
        open_breakout(&node, 600).await;

        node.restart().await;
        let helper = Attendee::guest(&node, "helper").await;
        assert_eq!(helper.api.get(ADMISSION).ok().await["onlyHostsShare"], true);
        let breakouts = manage(&node, "GET", "breakouts", Value::Null).await;
        assert!(breakouts["closesInMs"].is_u64(), "{breakouts}");
    });
}

#[test]
fn a_co_host_denies_those_who_wait_and_the_role_ends_with_the_meeting() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let helper = Attendee::guest(&node, "helper").await;
        manage(&node, "PATCH", "visitors/helper", json!({ "coHost": true })).await;
        helper.api.request("PATCH", ADMISSION, json!({ "waitingRoom": true })).ok().await;
        assert_eq!(refusal(&node, &join_token(HALL, "late")).await, "AwaitingAdmission");
        assert_eq!(helper.decide("late", json!({ "admitted": false })).await, 200);

        helper.tab.leave("CLIENT_INITIATED").await;
        pass(11 * MINUTE).await;
        assert_eq!(refusal(&node, &join_token(HALL, "helper")).await, "AwaitingAdmission");
        manage(&node, "PATCH", "admission", json!({ "waitingRoom": false })).await;
        let next_day = Attendee::guest(&node, "helper").await;
        assert_eq!(next_day.api.get(ADMISSION).await.status, 403);
    });
}

#[test]
fn a_co_host_who_has_left_has_no_rights_until_they_are_back_in_the_call() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let teacher = Attendee::host(&node, "teacher").await;
        let helper = Attendee::guest(&node, "helper").await;
        assert_eq!(teacher.decide("helper", json!({ "coHost": true })).await, 200);

        helper.tab.leave("CLIENT_INITIATED").await;
        let has_left = async || (present(&node, HALL, "identity").await.len() == 1).then_some(());
        until("the departure", has_left).await;
        assert_eq!(helper.api.get(ADMISSION).await.status, 403);
        assert_eq!(helper.api.post("/v1/rooms/hall/egress", json!({})).await.status, 403);

        teacher.api.request("PATCH", ADMISSION, json!({ "locked": true })).ok().await;
        let helper = Attendee::guest(&node, "helper").await;
        helper.api.get(ADMISSION).ok().await;
    });
}

#[test]
fn rules_bind_guests_who_are_inside_and_in_breakout_rooms_but_no_host() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let teacher = Attendee::host(&node, "teacher").await;
        let pupil = Attendee::guest(&node, "pupil").await;
        let chat = ChatSocket::connect(&pupil.api, "browser").await;
        chat.ok(json!({ "liveJoin": { "room": HALL } })).await;
        let line = json!({ "liveSend": { "room": HALL, "content": text("hello") } });
        let board = "/v1/rooms/hall/board";
        chat.ok(line.clone()).await;

        let rules = json!({
            "onlyHostsShare": true, "onlyHostsWrite": true, "onlyHostsDraw": true,
            "mutedOnEntry": true,
        });
        assert_eq!(pupil.api.request("PATCH", ADMISSION, rules.clone()).await.status, 403);
        teacher.api.request("PATCH", ADMISSION, rules).ok().await;
        assert_eq!(pupil.api.get(MEETING).ok().await["onlyHostsWrite"], true);
        assert!(chat.ask(line.clone()).await.is_err());
        assert_eq!(pupil.api.request("PATCH", board, json!({ "open": true })).await.status, 403);
        assert_eq!(pupil.announce("screen", "SCREEN_SHARE").await, None);
        assert!(pupil.announce("camera", "CAMERA").await.is_some());
        assert_eq!(pupil.announce("voice", "MICROPHONE").await.unwrap()["muted"], true);
        assert!(teacher.announce("screen", "SCREEN_SHARE").await.is_some());
        assert_eq!(teacher.announce("voice", "MICROPHONE").await.unwrap().get("muted"), None);

        teacher.decide("pupil", json!({ "coHost": true })).await;
        chat.ok(line.clone()).await;
        teacher.decide("pupil", json!({ "coHost": false })).await;
        assert!(chat.ask(line).await.is_err());

        assign(&node, "pupil", &open_breakout(&node, 0).await).await;
        pupil.moved(0).await;
        assert_eq!(pupil.announce("in-red", "SCREEN_SHARE").await, None);
        manage(&node, "PATCH", "admission", json!({ "onlyHostsShare": false })).await;
        assert!(pupil.announce("allowed", "SCREEN_SHARE").await.is_some());
    });
}

#[test]
fn guests_wait_for_a_host_by_a_rule_that_lasts_as_long_as_a_waiting_room() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        manage(&node, "PATCH", "admission", json!({ "waitForHost": true })).await;
        let [pupil, latecomer] = LinkBearer::invite(&node, "guest", ["pupil", "latecomer"]).await;
        let answer = pupil.knock(&node).await;
        assert_eq!(json!([answer["state"], answer["awaitsHost"]]), json!(["waiting", true]));
        assert_eq!(refusal(&node, &join_token(HALL, "other")).await, "AwaitingAdmission");

        let teacher = Attendee::host(&node, "teacher").await;
        let tab = pupil.enter(&node).await;
        teacher.tab.leave("CLIENT_INITIATED").await;
        assert_eq!(latecomer.knock(&node).await["state"], "waiting");
        // A reload needs no host.
        tab.leave("CLIENT_INITIATED").await;
        assert_eq!(pupil.knock(&node).await["state"], "admitted");

        pass(11 * MINUTE).await;
        skip(29 * DAY).await;
        pass(MINUTE).await;
        assert_eq!(refusal(&node, &join_token(HALL, "other")).await, "AwaitingAdmission");
        skip(DAY).await;
        pass(MINUTE).await;
        assert_eq!(manage(&node, "GET", "admission", Value::Null).await, json!({}));
    });
}

#[test]
fn the_end_for_all_closes_every_room_and_only_a_host_or_time_opens_the_meeting_again() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [pupil] = LinkBearer::invite(&node, "guest", ["pupil"]).await;
        let teacher = Attendee::host(&node, "teacher").await;
        let in_red = Attendee::guest(&node, "in-red").await;
        assign(&node, "in-red", &open_breakout(&node, 600).await).await;
        let tab = pupil.enter(&node).await;

        assert_eq!(in_red.api.delete(MEETING).await.status, 403);
        teacher.api.delete(MEETING).ok().await;
        for tab in [&tab, &in_red.tab, &teacher.tab] {
            assert_eq!(tab.told("leave", |_| true).await["reason"], "ROOM_DELETED");
        }
        let answer = pupil.knock(&node).await;
        assert_eq!(json!([answer["state"], answer["ended"]]), json!(["waiting", true]));
        assert_eq!(refusal(&node, &join_token(HALL, "in-red")).await, "AwaitingAdmission");

        let teacher = Attendee::host(&node, "teacher").await;
        let answer = pupil.knock(&node).await;
        assert_eq!(json!([answer["state"], answer["ended"]]), json!(["admitted", null]));

        teacher.api.delete(MEETING).ok().await;
        pass(11 * MINUTE).await;
        assert_eq!(pupil.knock(&node).await["state"], "admitted");
    });
}

#[test]
fn breakout_rooms_close_at_the_end_of_their_extended_timer_without_a_host() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _pupil = Attendee::guest(&node, "pupil").await;
        let red = open_breakout(&node, 10).await;
        assign(&node, "pupil", &red).await;

        let extended = manage(&node, "PATCH", "breakouts", json!({ "closesIn": 30 })).await;
        assert!(extended["closesInMs"].as_u64() > Some(20_000), "{extended}");
        pass(Duration::from_secs(20)).await;
        assert_eq!(present(&node, &red, "identity").await, ["pupil"]);
        pass(Duration::from_secs(15)).await;
        assert_eq!(present(&node, HALL, "identity").await, ["pupil"]);
        let closed = manage(&node, "GET", "breakouts", Value::Null).await;
        assert_eq!(json!([closed["rooms"], closed["closesInMs"]]), json!([null, null]));
    });
}

#[test]
fn a_pupil_reads_the_message_calls_for_help_and_steps_out_of_a_breakout_room_and_back() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let teacher = Attendee::host(&node, "teacher").await;
        let pupil = Attendee::guest(&node, "pupil").await;
        let red = open_breakout(&node, 0).await;
        let help = json!({ "room": red });
        assert_eq!(pupil.api.post("/v1/rooms/hall/breakouts/help", help).await.status, 403);
        assign(&node, "pupil", &red).await;
        let in_red = pupil.moved(0).await;
        let breakouts = format!("/v1/rooms/{red}/breakouts");

        let messages = "/v1/rooms/hall/breakouts/messages";
        let too_long = teacher.api.post(messages, json!({ "text": "é".repeat(501) })).await;
        assert_eq!(too_long.json["name"], "FieldLength");
        teacher.api.post(messages, json!({ "text": "Two minutes left" })).ok().await;
        in_red.post(&format!("{breakouts}/help"), json!({})).ok().await;
        let seen = in_red.get(&breakouts).ok().await;
        assert_eq!(seen["message"], "Two minutes left");
        assert_eq!(seen["rooms"][0]["needsHelp"], true);
        assign(&node, "teacher", &red).await;
        assert_eq!(in_red.get(&breakouts).ok().await["rooms"][0].get("needsHelp"), None);

        in_red.put(&format!("{breakouts}/participants/pupil"), json!({ "room": HALL })).ok().await;
        assert_eq!(present(&node, HALL, "identity").await, ["pupil"]);
        let own = "/v1/rooms/hall/breakouts/participants/pupil";
        pupil.api.put(own, json!({ "room": red })).ok().await;
        assert_eq!(present(&node, &red, "identity").await, ["pupil", "teacher"]);

        // A host's move still ends the assignment.
        assign(&node, "pupil", HALL).await;
        assert_eq!(pupil.api.put(own, json!({ "room": red })).await.status, 403);
    });
}

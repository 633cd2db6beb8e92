//! A call on air: who gets its stream and its chat, and what ends with it.

use live_core::url_signing;
use serde_json::{Value, json};

use super::{ChatSeat, PLAY_KEY, SIGNED_UNTIL_S, string};
use crate::harness::{
    ChatSocket, Client, MINUTE, Node, Request, SECOND, SignalSocket, host_token, now_ms, pass,
    simulate, until,
};

const EGRESS: &str = "/v1/rooms/hall/egress";

/// A host who is in the call.
struct Host {
    client: Client,
    visit: SignalSocket,
}

impl Host {
    async fn join(node: &Node) -> Self {
        Self::with_token(node, &host_token("hall", "ada")).await
    }

    async fn with_token(node: &Node, token: &str) -> Self {
        let visit = SignalSocket::join(node, token).await;
        Self { client: node.anonymous().with_token(token), visit }
    }
}

fn back_end(node: &Node) -> Client {
    node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }))
}

/// Starts an egress that needs no mixer.
fn start(client: &Client, mut spec: Value) -> Request {
    spec["identity"] = "ada".into();
    spec["transcode"] = false.into();
    client.post(EGRESS, spec)
}

/// Asks with a signature of the back end. Those of the node go by the simulated clock.
fn ask_for_pass(node: &Node, egress: &Value) -> Request {
    let stream = string(&egress["stream"]);
    let signature = url_signing::sign(PLAY_KEY, stream, SIGNED_UNTIL_S);
    let path = format!("/v1/streams/{stream}/pass?{signature}");
    node.anonymous().post(&path, json!({ "name": "Eve" }))
}

/// Whether the signature in the URLs of an egress is still valid.
fn has_valid_urls(egress: &Value) -> bool {
    let (_, until_s) = string(&egress["playback"]["flv"]).split_once("txTime=").unwrap();
    u64::from_str_radix(until_s.split('&').next().unwrap(), 16).unwrap() > now_ms() / 1_000
}

#[test]
fn only_a_back_end_can_play_a_recording_and_nobody_gets_a_pass_for_it() {
    for is_open in [false, true] {
        simulate(async move |world| {
            let play = json!({ "open": is_open, "keys": [PLAY_KEY] });
            let node = world.node(json!({ "live": { "play": play } })).await;
            let host = Host::join(&node).await;
            let broadcast = start(&host.client, json!({})).ok().await;
            host.client.delete(EGRESS).ok().await;

            let recording =
                start(&host.client, json!({ "recording": {}, "onAir": false })).ok().await;
            assert_ne!(recording["stream"], broadcast["stream"]);
            assert!(!has_valid_urls(&recording));
            let listed = host.client.get("/v1/streams").ok().await;
            assert!(!has_valid_urls(&listed["lives"][0]));
            let unsigned = format!("/live/{}.m3u8", string(&recording["stream"]));
            assert_eq!(node.anonymous().get(&unsigned).await.status, 403);
            let audience = host.client.get("/v1/rooms/hall/audience").ok().await;
            assert_eq!((&audience["recording"], &audience["onAir"]), (&json!(true), &Value::Null));

            let for_back_end = back_end(&node).get(EGRESS).ok().await;
            assert!(has_valid_urls(&for_back_end));
            assert_eq!(ask_for_pass(&node, &for_back_end).await.status, 404);
            assert_eq!(host.client.patch(EGRESS, json!({ "onAir": true })).await.status, 400);
        });
    }
}

#[test]
fn a_request_to_record_is_on_air_by_default_only_with_a_token_of_the_back_end() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let signed_host = Host::join(&node).await;
        let role = json!({ "role": "host" });
        let link = node.room_admin("hall").post("/v1/rooms/hall/invite-links", role).ok().await;
        let bearer = node.anonymous().with_token(string(&link["token"]));
        let knock = json!({ "name": "Bob", "device": "the secret of the device of Bob" });
        let admitted = bearer.post("/v1/rooms/hall/knock", knock).ok().await;
        let link_host = Host::with_token(&node, string(&admitted["token"])).await;

        for (host, is_on_air) in [(&link_host, false), (&signed_host, true)] {
            let egress = start(&host.client, json!({ "recording": {} })).ok().await;
            assert_eq!(egress["spec"]["onAir"], is_on_air);
            assert_eq!(has_valid_urls(&egress), is_on_air);
            host.client.delete(EGRESS).ok().await;
        }
    });
}

#[test]
fn a_name_is_used_again_for_a_back_end_but_not_after_a_hosts_end_or_in_the_next_meeting() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let host = Host::join(&node).await;
        let first = start(&host.client, json!({})).ok().await;
        host.client.delete(EGRESS).ok().await;

        let go_live = async || start(&host.client, json!({ "onAir": true })).await;
        let (one, other) = tokio::join!(go_live(), go_live());
        assert_eq!((one.status.min(other.status), one.status.max(other.status)), (201, 409));
        let second = host.client.delete(EGRESS).ok().await;
        assert_ne!(second["stream"], first["stream"]);

        // A program of an earlier release keeps the name, unless it may mean a private recording.
        for (spec, is_same) in [(json!({}), true), (json!({ "recording": {} }), false)] {
            let again = start(&host.client, spec).ok().await;
            assert_eq!(again["stream"] == second["stream"], is_same);
            host.client.delete(EGRESS).ok().await;
        }
        let last = host.client.get(EGRESS).ok().await;

        // A recording in between does not hide the last broadcast.
        start(&host.client, json!({ "recording": {}, "onAir": false })).ok().await;
        host.client.delete(EGRESS).ok().await;
        assert_eq!(start(&back_end(&node), json!({})).ok().await["stream"], last["stream"]);

        let delete = json!({ "room": "hall" });
        let creator = node.anonymous().with_claims(json!({ "video": { "roomCreate": true } }));
        creator.twirp("RoomService/DeleteRoom", delete).ok().await;
        host.visit.closed().await;
        pass(SECOND).await;
        let _next_call = Host::join(&node).await;
        assert_eq!(back_end(&node).get(EGRESS).ok().await["reason"], "room_closed");
        assert_ne!(start(&back_end(&node), json!({})).ok().await["stream"], last["stream"]);
    });
}

#[test]
fn a_chosen_name_reaches_the_next_meeting_only_if_it_is_chosen_again() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let go_live = async |host: &Host| {
            pass(SECOND).await;
            start(&host.client, json!({ "onAir": true })).ok().await;
            host.client.delete(EGRESS).ok().await["stream"].take()
        };
        let choose = async || {
            start(&back_end(&node), json!({ "stream": "show" })).ok().await;
            back_end(&node).delete(EGRESS).ok().await;
        };

        let host = Host::join(&node).await;
        choose().await;
        assert_eq!(go_live(&host).await, "show");

        let hall = json!({ "room": "hall" });
        node.room_admin("hall").twirp("RoomService/DeleteRoom", hall).ok().await;
        host.visit.closed().await;
        pass(SECOND).await;
        let host = Host::join(&node).await;
        assert_ne!(go_live(&host).await, "show");
        pass(SECOND).await;
        choose().await;
        assert_eq!(go_live(&host).await, "show");
    });
}

#[test]
fn a_show_and_its_chat_wait_for_an_absent_host_and_then_end_with_their_room() {
    simulate(async |world| {
        let config = json!({ "live": { "play": { "keys": [PLAY_KEY] } } });
        let node = world.node(config).await;
        let host = Host::join(&node).await;
        let broadcast = start(&host.client, json!({})).ok().await;
        let viewers_pass = ask_for_pass(&node, &broadcast).ok().await;
        let viewer = ChatSeat::with_pass(&node, &viewers_pass).await;

        host.visit.leave("CLIENT_INITIATED").await;
        pass(MINUTE).await;
        let host = Host::join(&node).await;
        viewer.say("welcome back").await;
        assert_eq!(host.client.get(EGRESS).ok().await["reason"], Value::Null);

        host.visit.leave("CLIENT_INITIATED").await;
        pass(MINUTE + 25 * SECOND).await;
        assert_eq!(back_end(&node).get(EGRESS).ok().await["reason"], "room_closed");
    });
}

#[test]
fn viewers_get_only_what_is_written_on_air_and_leave_with_its_end_on_every_node() {
    simulate(async |world| {
        let config = json!({ "live": { "play": { "keys": [PLAY_KEY] } } });
        let [first, second, _] = world.cluster(config).await;
        let host = Host::join(&first).await;
        let in_call = ChatSeat::join(&first, &host_token("hall", "ada"), "hall").await;
        in_call.say("before").await;
        pass(SECOND).await;

        let broadcast = start(&host.client, json!({})).ok().await;
        assert_eq!(host.client.get("/v1/rooms/hall/audience").ok().await["onAir"], true);
        pass(SECOND).await;
        let viewers_pass = ask_for_pass(&second, &broadcast).ok().await;
        let viewer = ChatSeat::with_pass(&second, &viewers_pass).await;
        let [bob] = first.enroll(["bob"]).await;
        let account = ChatSocket::connect(&bob.at(&second), "phone").await;
        let join = json!({ "liveJoin": { "room": "hall", "token": viewers_pass["token"] } });
        assert_eq!(account.ok(join.clone()).await["state"]["messages"], Value::Null);

        in_call.say("on air").await;
        viewer.say("hello").await;
        until("both lines", async || (in_call.messages().len() == 3).then_some(())).await;
        let marks: Value = in_call.messages().iter().map(|it| it["viewer"].clone()).collect();
        assert_eq!(marks, json!([null, null, true]));
        pass(SECOND).await;

        host.client.delete(EGRESS).ok().await;
        in_call.say("after").await;
        assert_eq!(viewer.socket.closed().await, 4401);
        account.push("liveEnded", |_| true).await;
        pass(SECOND).await;
        assert_eq!(viewer.texts(), json!(["on air", "hello"]));
        assert!(!json!(account.pushes("live")).to_string().contains("after"));

        // Not even the same stream's next broadcast takes the pass, or shows the last one's chat.
        let next = start(&back_end(&first), json!({})).ok().await;
        assert_eq!(next["stream"], broadcast["stream"]);
        pass(SECOND).await;
        assert_eq!(account.refused(join).await["name"], "TokenExpired");
        let accept = json!({ "invitation": "any" });
        let refusal = viewer.client.post("/v1/rooms/hall/invitations/accept", accept).await;
        assert!(string(&refusal.json["detail"]).contains("broadcast"), "{refusal:?}");
        let returned = ChatSeat::with_pass(&second, &ask_for_pass(&second, &next).ok().await).await;
        assert_eq!(returned.texts(), json!([]));
    });
}

#[test]
fn a_viewer_claims_only_the_red_envelopes_that_were_opened_on_air() {
    simulate(async |world| {
        let node = world.node(json!({ "live": { "play": { "keys": [PLAY_KEY] } } })).await;
        let host = Host::join(&node).await;
        let open = async |id: &str| {
            pass(SECOND).await;
            let envelope = json!({ "id": id, "amount": 8, "shares": 1 });
            node.backend().post("/v1/rooms/hall/live/envelopes", envelope).ok().await;
        };
        open("before").await;
        let broadcast = start(&host.client, json!({})).ok().await;
        open("on air").await;

        let viewers_pass = ask_for_pass(&node, &broadcast).ok().await;
        let [bob] = node.enroll(["bob"]).await;
        let bob = ChatSocket::connect(&bob, "phone").await;
        bob.ok(json!({ "liveJoin": { "room": "hall", "token": viewers_pass["token"] } })).await;
        let claim = |id| json!({ "liveEnvelopeClaim": { "room": "hall", "envelope": id } });
        assert_eq!(bob.refused(claim("before")).await["name"], "NotFound");
        assert_eq!(bob.ok(claim("on air")).await["amount"], "8");
    });
}

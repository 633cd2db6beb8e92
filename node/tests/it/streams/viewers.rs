//! What is derived from a viewer's right to play a stream: it hides the same, and ends with it.

use live_core::url_signing;
use serde_json::{Value, json};

use super::{ChatSeat, PLAY_KEY, SIGNED_UNTIL_S, string};
use crate::harness::{
    Answer, ChatSocket, Client, DAY, MINUTE, Node, SECOND, StandIn, World, claims_of, host_token,
    pass, simulate, skip,
};

/// A node whose back end admits every viewer on these terms.
async fn start(world: &World, terms: Value) -> Node {
    let backend = StandIn::start(move |_| Answer::json(terms.clone())).await;
    let before = json!([{ "url": backend.url(), "kinds": ["play"], "timeout_ms": 5_000 }]);
    let play = json!({ "keys": [PLAY_KEY] });
    world.node(json!({ "live": { "play": play }, "callbacks": { "before": before } })).await
}

fn back_end(node: &Node) -> Client {
    node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }))
}

fn signature(stream: &str) -> String {
    url_signing::sign(PLAY_KEY, stream, SIGNED_UNTIL_S)
}

async fn get_pass(node: &Node, stream: &str) -> Value {
    let path = format!("/v1/streams/{stream}/pass?{}", signature(stream));
    node.anonymous().post(&path, json!({ "name": "Eve" })).ok().await
}

/// Has the host of the room `party` make an ingress of the stream `show`, and returns its path.
async fn make_ingress(host: &Client, identity: &str) -> String {
    let spec = json!({ "stream": "show", "identity": identity });
    let path = format!("/v1/rooms/party/ingress?{}", signature("show"));
    format!("/v1/rooms/party/ingress/{}", string(&host.post(&path, spec).ok().await["id"]))
}

#[test]
fn a_viewer_chats_in_a_hidden_stream_without_learning_its_name() {
    simulate(async |world| {
        let node = start(world, json!({ "allow": true, "stream": "hidden" })).await;
        back_end(&node).put("/v1/streams/hidden/details", json!({ "chat": true })).ok().await;

        let path = format!("/v1/streams/ticket-1/details?{}", signature("ticket-1"));
        let details = node.anonymous().get(&path).ok().await;
        let one_pass = get_pass(&node, "ticket-1").await;
        assert_eq!(details["room"], one_pass["room"]);
        let one = ChatSeat::with_pass(&node, &one_pass).await;
        let other = ChatSeat::with_pass(&node, &get_pass(&node, "ticket-2").await).await;
        one.say("hello").await;
        pass(SECOND).await;
        assert_eq!(other.texts(), json!(["hello"]));

        back_end(&node).delete("/v1/streams/hidden/details").ok().await;
        one.socket.push("liveEnded", |_| true).await;
        let tokens =
            [&one_pass["token"], &details["reminderToken"]].map(|it| claims_of(string(it)));
        let told = json!([details, one_pass, tokens, one.joined, one.socket.unasked_frames()]);
        assert!(!told.to_string().contains("hidden"), "{told}");
    });
}

#[test]
fn a_ban_of_a_viewer_ends_its_pass_and_its_ingress() {
    for viewer in ["viewer=eve", "address=203.0.113.7"] {
        simulate(async move |world| {
            let node = start(world, json!({ "allow": true, "viewer": "eve" })).await;
            back_end(&node).put("/v1/streams/show/details", json!({ "chat": true })).ok().await;
            let eve = node.anonymous().with_address("203.0.113.7");
            let path = format!("/v1/streams/show/pass?{}", signature("show"));
            let seat = ChatSeat::with_pass(&node, &eve.post(&path, json!({})).ok().await).await;
            let host = eve.with_token(&host_token("party", "eve"));
            let ingress = make_ingress(&host, "tv").await;

            let ban = async |stream: &str| {
                let path = format!("/v1/streams/{stream}/viewers/ban?{viewer}");
                back_end(&node).put(&path, json!({})).ok().await;
            };
            ban("other").await;
            assert_eq!(host.get(&ingress).ok().await["state"], "waiting");
            seat.say("still here").await;

            ban("show").await;
            assert_eq!(host.get(&ingress).ok().await["state"], "failed");
            assert_eq!(seat.socket.closed().await, 4401);
            let again = ChatSocket::connect(&seat.client, "page").await;
            let join = json!({ "liveJoin": { "room": seat.room } });
            assert_eq!(again.refused(join).await["name"], "StreamDenied");
        });
    }
}

#[test]
fn a_pass_and_an_ingress_last_no_longer_than_the_right_to_play() {
    simulate(async |world| {
        let node = start(world, json!({ "allow": true, "lifetime": 120 })).await;
        back_end(&node).put("/v1/streams/show/details", json!({ "chat": true })).ok().await;
        let seat = ChatSeat::with_pass(&node, &get_pass(&node, "show").await).await;
        let host = node.anonymous().with_token(&host_token("party", "eve"));
        let ingress = make_ingress(&host, "tv").await;
        let of_back_end = make_ingress(&back_end(&node), "stage").await;

        pass(MINUTE).await;
        assert_eq!(host.get(&ingress).ok().await["state"], "waiting");
        assert_eq!(seat.socket.close_code(), None);

        pass(2 * MINUTE).await;
        let ended = host.get(&ingress).ok().await;
        assert!(string(&ended["fault"]).contains("expired"), "{ended}");
        assert_eq!(seat.socket.close_code(), Some(4401));
        assert_eq!(host.get(&of_back_end).ok().await["state"], "waiting");
    });
}

#[test]
fn a_ban_covers_the_recorded_past_at_every_node_unless_it_is_asked_not_to() {
    simulate(async |world| {
        let [first, second, _] =
            world.cluster(json!({ "live": { "play": { "open": true } } })).await;
        // Nothing is recorded, so a viewer who is let in finds nothing.
        let status_after = async |terms: Value| {
            back_end(&first).put("/v1/streams/show/ban", terms).ok().await;
            pass(SECOND).await;
            second.anonymous().get("/live/show/recorded/index.m3u8").await.status
        };

        assert_eq!(status_after(json!({})).await, 403);
        assert_eq!(status_after(json!({ "reason": "claim 17" })).await, 403);
        assert_eq!(status_after(json!({ "coversRecordings": false })).await, 404);
        assert_eq!(status_after(json!({ "reason": "claim 18" })).await, 404);
        assert_eq!(status_after(json!({ "coversRecordings": true })).await, 403);
    });
}

#[test]
fn a_ban_without_an_end_lasts_until_it_is_lifted() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let bans = ["/v1/streams/show/ban", "/v1/streams/show/viewers/ban?viewer=eve"];
        for path in bans {
            back_end(&node).put(path, json!({})).ok().await;
        }

        skip(400 * DAY).await;
        pass(10 * SECOND).await;
        for path in bans {
            assert_eq!(back_end(&node).get(path).ok().await["until"], 253_402_300_799_999_u64);
        }
    });
}

#[test]
fn a_list_of_viewers_names_the_nodes_that_it_lacks() {
    simulate(async |world| {
        let [first, _, third] = world.cluster(json!({})).await;
        let client = back_end(&first);
        let unknown_viewer = "/v1/streams/show/viewers?id=VW_0000000000000007";

        let list = client.get("/v1/streams/show/viewers").ok().await;
        assert_eq!(list, json!({ "viewers": [], "unreachedNodes": [] }));
        assert_eq!(client.delete(unknown_viewer).await.status, 404);
        assert_eq!(client.get("/v1/streams/show/viewers?label=eve").await.status, 400);
        assert_eq!(client.get("/v1/streams/show/health").await.status, 404);

        third.cut_off(true);
        let list = client.get("/v1/streams/show/viewers").ok().await;
        assert_eq!(list["unreachedNodes"], json!([third.id().0]));
        assert_eq!(client.delete(unknown_viewer).await.status, 503);
    });
}

//! A limit refuses what is new, ends nothing, and is announced at 80 and 100 %.

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::{BLOG, SHOP, two_applications, write};
use crate::{
    chat::support::{send, string, table},
    harness::{
        Answer, ChatSocket, MINUTE, RtmpConnection, RtmpSession, SECOND, SignalSocket, StandIn,
        join_token, pass, simulate, text,
    },
};

const LIMIT_REACHED: &str = "ApplicationLimitReached";

/// A configuration in which both applications have these limits, and the shop's receiver.
async fn limited(limits: Value) -> (Value, StandIn) {
    let receiver = StandIn::start(|_| Answer::status(204)).await;
    let mut config = two_applications();
    config["applications"]["blog"]["limits"] = limits.clone();
    config["applications"]["shop"]["limits"] = limits;
    config["applications"]["shop"]["webhook_urls"] = json!([receiver.url()]);
    (config, receiver)
}

/// The name, use and share in each webhook about a limit.
async fn announcements(receiver: &StandIn) -> Value {
    receiver.call("a full limit", |call| call.json["limit"]["percent"] == 100).await;
    pass(SECOND * 2).await;
    let events = receiver.calls().into_iter().map(|call| call.json);
    let events: Value = events.filter(|event| event["event"] == "application_limit").collect();
    table(&events, &["limit/name", "limit/used", "limit/percent"])
}

#[test]
fn of_sixty_joins_at_once_on_three_nodes_a_limit_of_fifty_admits_exactly_fifty() {
    simulate(async |world| {
        let (config, receiver) = limited(json!({ "participants": 50 })).await;
        let nodes = world.cluster(config).await;
        let [first, second, _] = &nodes;
        let room_of = |number: usize| format!("hall{}", number % 10);
        let token_of = |number: usize| SHOP.join_token(&room_of(number), &format!("guest{number}"));
        let guest = |number: usize| nodes[number % 3].anonymous().with_token(&token_of(number));

        let guests: Vec<_> = (0..60).map(guest).collect();
        let joins = join_all(guests.iter().map(SignalSocket::open)).await;
        let mut admitted = Vec::new();
        for (number, join) in joins.into_iter().enumerate() {
            match join {
                Ok(socket) => admitted.push((number, socket)),
                Err(refusal) => assert!(refusal.text().contains(LIMIT_REACHED), "{refusal:?}"),
            }
        }
        assert_eq!(admitted.len(), 50);
        let _blogger = SignalSocket::join(second, &BLOG.join_token("hall0", "ada")).await;

        let (number, _replaced) = admitted.pop().unwrap();
        let rejoined = SignalSocket::join(first, &token_of(number)).await;
        let room = SHOP.prefixed(&room_of(number));
        let video = json!({ "roomAdmin": true, "room": room, "destinationRoom": "shop--annex" });
        let admin = first.anonymous().with_token(&SHOP.sign(json!({ "video": video })));
        let identity = format!("guest{number}");
        let whereto =
            json!({ "room": room, "identity": identity, "destinationRoom": "shop--annex" });
        admin.twirp("RoomService/MoveParticipant", whereto).ok().await;
        assert!(SignalSocket::refused(first, &token_of(60)).await.text().contains(LIMIT_REACHED));

        rejoined.leave("CLIENT_INITIATED").await;
        pass(SECOND).await;
        let _successor = SignalSocket::join(first, &token_of(60)).await;
        let list = SHOP.backend(first).get("/v1/applications").ok().await;
        assert_eq!(table(&list["applications"], &["name", "limits/0/used"]), json!([["shop", 50]]));
        let expected = json!([["participants", 40, 80], ["participants", 50, 100]]);
        assert_eq!(announcements(&receiver).await, expected);
        assert!(admitted.iter().all(|(_, socket)| !socket.is_closed()));
    });
}

#[test]
fn an_encoder_beyond_the_limit_of_streams_is_refused() {
    simulate(async |world| {
        let (mut config, receiver) = limited(json!({ "streams": 1 })).await;
        config["live"] = json!({ "push": { "open": true } });
        let node = world.node(config.clone()).await;
        // Only a session tells the free port that the node has taken.
        let session = RtmpSession::join(&node, &join_token("hall", "ada")).await;
        let host = string(&session.joined["pushUrl"]).split('/').nth(2).unwrap();
        let url = |stream: &str| json!(format!("rtmp://{host}/live/{stream}"));

        let mut show = RtmpConnection::push(&url("shop--show")).await.unwrap();
        let refusal = RtmpConnection::push(&url("shop--more")).await.err().expect("a refusal");
        assert!(refusal.contains(LIMIT_REACHED), "{refusal}");

        // A stream with a failover counts before its first frame.
        BLOG.backend(&node).put("/v1/streams/blog--show/failover", json!({})).ok().await;
        pass(SECOND).await;
        let _of_blog = RtmpConnection::push(&url("blog--show")).await.unwrap();
        let refusal = RtmpConnection::push(&url("blog--more")).await.err().expect("a refusal");
        assert!(refusal.contains(LIMIT_REACHED), "{refusal}");

        assert!(show.is_open());
        assert_eq!(
            announcements(&receiver).await,
            json!([["streams", 1, 80], ["streams", 1, 100]])
        );

        config["applications"]["blog"] = Value::Null;
        config["keys"][BLOG.key()] = Value::Null;
        node.reload(config).await;
        let refusal = RtmpConnection::push(&url("blog--more")).await.err().expect("a refusal");
        assert!(refusal.contains("was removed"), "{refusal}");
    });
}

#[test]
fn messages_beyond_the_months_limit_are_refused_until_a_reload_raises_it() {
    simulate(async |world| {
        let (mut config, receiver) = limited(json!({ "messages_a_month": 5 })).await;
        let node = world.node(config.clone()).await;
        let [ada, _] = SHOP.enroll(&node, ["ada", "bob"]).await;
        let [blogger, _] = BLOG.enroll(&node, ["ada", "bob"]).await;
        let first = json!({ "user": "shop--bob", "cmid": "AQEBAQEBAQEBAQEBAQEBAQ==", "content": text("hi") });
        ada.post("/v1/messages", first.clone()).ok().await;
        for _ in 1..5 {
            write(&ada, "shop--bob", "hello").ok().await;
            pass(MINUTE).await;
        }

        let phone = ChatSocket::connect(&ada, "phone").await;
        assert_eq!(phone.refused(send("shop--bob", "more")).await["name"], LIMIT_REACHED);
        assert_eq!(write(&ada, "shop--bob", "more").refused().await, (403, 1073));
        assert_eq!(ada.post("/v1/messages", first).ok().await["duplicate"], true);
        let call = ada.post("/v1/conversations/c:shop--ada:shop--bob/call", json!({}));
        assert_eq!(call.refused().await, (403, 1073));
        ada.get("/v1/conversations").ok().await;
        write(&blogger, "blog--bob", "hello").ok().await;
        let expected = json!([["messages_a_month", 4, 80], ["messages_a_month", 5, 100]]);
        assert_eq!(announcements(&receiver).await, expected);

        config["applications"]["shop"]["limits"]["messages_a_month"] = 100.into();
        node.reload(config).await;
        phone.send("shop--bob", "more").await;
    });
}

#[test]
fn the_recording_of_an_egress_gets_the_prefix_once() {
    simulate(async |world| {
        let (mut config, _receiver) = limited(json!({})).await;
        config["egress"] = json!({ "worker": "/bin/true" });
        let node = world.node(config).await;
        let backend = SHOP.backend(&node);

        for (room, input_name, names) in
            [("shop--hall", "", "{inputName}"), ("shop--yard", "blog--a", "shop--{inputName}")]
        {
            let create = "/twirp/livekit.RoomService/CreateRoom";
            backend.post(create, json!({ "name": room })).ok().await;
            let spec = json!({ "recording": { "names": "{inputName}", "inputName": input_name } });
            let egress = backend.post(&format!("/v1/rooms/{room}/egress"), spec).ok().await;
            assert!(egress.to_string().contains(&format!(r#""names":"{names}""#)), "{egress}");
        }
    });
}

#[test]
fn a_full_store_refuses_each_way_to_store_more() {
    simulate(async |world| {
        let (mut config, _receiver) = limited(json!({ "stored_bytes": 0 })).await;
        config["egress"] = json!({ "worker": "/bin/true" });
        let node = world.node(config).await;
        let backend = SHOP.backend(&node);
        let egress = "/v1/rooms/shop--hall/egress";
        backend
            .post("/twirp/livekit.RoomService/CreateRoom", json!({ "name": "shop--hall" }))
            .ok()
            .await;

        let requests = [
            backend.post("/v1/assets", json!({ "name": "talk" })),
            backend.put("/v1/streams/shop--show/recording", json!({})),
            backend.post(egress, json!({ "recording": {} })),
            backend.post(egress, json!({ "screenshots": {} })),
        ];
        for request in requests {
            assert_eq!(request.refused().await, (403, 1073));
        }

        backend.post(egress, json!({})).ok().await;
        assert_eq!(backend.patch(egress, json!({ "recording": {} })).refused().await, (403, 1073));
    });
}

#[test]
fn no_token_joins_uncounted_as_the_input_of_a_mix() {
    simulate(async |world| {
        let (config, _receiver) = limited(json!({ "participants": 0 })).await;
        let node = world.node(config).await;
        let video = json!({ "roomJoin": true, "room": "stoa-mix-shop--hall" });
        let token = SHOP.sign(json!({ "sub": "ada", "kind": "ingress", "video": video }));
        assert!(SignalSocket::refused(&node, &token).await.text().contains("NotForApplications"));
    });
}

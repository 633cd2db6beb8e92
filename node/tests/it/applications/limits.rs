//! A limit refuses what is new, ends nothing, and is announced at 80 and 100 %.

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::{BLOG, SHOP, two_applications, write};
use crate::{
    chat::support::{assert_says, send, string, table},
    harness::{
        Answer, ChatSocket, Client, MINUTE, Request, RtmpConnection, RtmpSession, SECOND,
        SignalSocket, StandIn, join_token, pass, simulate, text,
    },
};

const LIMIT_REACHED: &str = "ApplicationLimitReached";
const FILE_UPLOADS: &str = "/v1/uploads";
const ASSET_UPLOADS: &str = "/v1/assets/uploads";

/// A configuration in which both applications have these limits, and the shop's receiver.
async fn limited(limits: Value) -> (Value, StandIn) {
    let receiver = StandIn::start(|_| Answer::status(204)).await;
    let mut config = two_applications();
    config["applications"]["blog"]["limits"] = limits.clone();
    config["applications"]["shop"]["limits"] = limits;
    config["applications"]["shop"]["webhook_urls"] = json!([receiver.url()]);
    (config, receiver)
}

/// As [`limited`], for nodes that take uploads however little space their folders have.
async fn taking_uploads(limits: Value) -> (Value, StandIn) {
    let (mut config, receiver) = limited(limits).await;
    config["files"] = json!({ "limits": { "reserve_bytes": 1_000_000 } });
    config["library"] = json!({ "storage": { "reserve_bytes": 1_000_000 } });
    config["media"] = json!({ "tasks": { "run_steps": false } });
    (config, receiver)
}

fn tus(caller: &Client, method: &str, path: &str) -> Request {
    caller.request(method, path, Value::Null).header("tus-resumable", "1.0.0")
}

/// Begins an upload, and returns its address. `None`: the limit has refused it.
async fn begin(caller: &Client, path: &str, length: Option<usize>) -> Option<String> {
    let creation = tus(caller, "POST", path);
    let response = match length {
        Some(length) => creation.header("upload-length", &length.to_string()).await,
        None => creation.header("upload-defer-length", "1").await,
    };
    assert!(response.status == 201 || response.json["name"] == LIMIT_REACHED, "{response:?}");
    response.header("location").map(str::to_owned)
}

fn append(caller: &Client, upload: &str, offset: usize, bytes: usize) -> Request {
    let chunk = tus(caller, "PATCH", upload).header("upload-offset", &offset.to_string());
    chunk.body("application/offset+octet-stream", vec![b'a'; bytes])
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
        assert!(refusal.contains("is suspended"), "{refusal}");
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
fn a_full_store_lets_a_recorded_broadcast_finish_and_records_no_new_one() {
    simulate(async |world| {
        let (mut config, receiver) = limited(json!({ "stored_bytes": 1_000_000 })).await;
        config["live"] = json!({ "push": { "open": true } });
        let node = world.node(config.clone()).await;
        let session = RtmpSession::join(&node, &join_token("hall", "ada")).await;
        let host = string(&session.joined["pushUrl"]).split('/').nth(2).unwrap();
        let url = |stream: &str| json!(format!("rtmp://{host}/live/{stream}"));
        for stream in ["shop--early", "shop--late"] {
            let path = format!("/v1/streams/{stream}/recording");
            SHOP.backend(&node).put(&path, json!({})).ok().await;
        }

        let _early = RtmpConnection::push(&url("shop--early")).await.unwrap();
        config["applications"]["shop"]["limits"] = json!({ "stored_bytes": 0 });
        node.reload(config).await;
        pass(11 * SECOND).await;
        let _late = RtmpConnection::push(&url("shop--late")).await.unwrap();
        pass(11 * SECOND).await;

        let mut faults = Vec::from_iter(receiver.calls().iter().map(|call| call.json.to_string()));
        faults.retain(|event| event.contains("has reached stored_bytes"));
        assert!(matches!(&faults[..], [only] if only.contains("shop--late")), "{faults:?}");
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
fn of_uploads_that_begin_at_once_on_three_nodes_only_those_that_fit_are_taken() {
    simulate(async |world| {
        let (config, _receiver) = taking_uploads(json!({ "stored_bytes": 1_000 })).await;
        let nodes = world.cluster(config).await;
        SHOP.enroll(&nodes[0], ["ada"]).await;
        let users = nodes.iter().map(|node| (SHOP.user(node, "ada"), FILE_UPLOADS));
        let backends = nodes.iter().map(|node| (SHOP.backend(node), ASSET_UPLOADS));
        let callers: Vec<_> = users.chain(backends).collect();
        for (caller, path) in &callers {
            assert_eq!(begin(caller, path, Some(1_001)).await, None);
        }

        let begun = join_all(callers.iter().map(|(caller, path)| begin(caller, path, Some(300))));
        let begun = begun.await.into_iter().zip(&callers);
        let taken: Vec<_> = begun.filter_map(|(url, (caller, _))| Some((caller, url?))).collect();
        assert_eq!(taken.len(), 3);
        assert!(begin(&BLOG.backend(&nodes[0]), ASSET_UPLOADS, Some(1_000)).await.is_some());

        // Nothing stays reserved for what was refused or given up.
        for (caller, upload) in taken {
            tus(caller, "DELETE", &upload).ok().await;
        }
        for (caller, path) in [&callers[0], &callers[3]] {
            let upload = begin(caller, path, Some(1_000)).await.unwrap();
            tus(caller, "DELETE", &upload).ok().await;
        }
    });
}

#[test]
fn a_complete_upload_counts_once_before_and_after_the_meter_has_seen_it() {
    simulate(async |world| {
        let (config, _receiver) = taking_uploads(json!({ "stored_bytes": 1_000 })).await;
        let node = world.node(config).await;
        let [ada] = SHOP.enroll(&node, ["ada"]).await;
        let backend = SHOP.backend(&node);
        for (caller, path) in [(&ada, FILE_UPLOADS), (&backend, ASSET_UPLOADS)] {
            let upload = begin(caller, path, Some(400)).await.unwrap();
            append(caller, &upload, 0, 400).ok().await;
        }

        for _ in 0..2 {
            assert_eq!(begin(&ada, FILE_UPLOADS, Some(201)).await, None);
            let last = begin(&ada, FILE_UPLOADS, Some(200)).await.unwrap();
            tus(&ada, "DELETE", &last).ok().await;
            pass(2 * MINUTE).await;
        }
    });
}

#[test]
fn an_upload_without_an_announced_length_stops_at_the_limit() {
    simulate(async |world| {
        let (config, _receiver) = taking_uploads(json!({ "stored_bytes": 1_000 })).await;
        let node = world.node(config).await;
        let [ada] = SHOP.enroll(&node, ["ada"]).await;
        let backend = SHOP.backend(&node);

        let video = begin(&backend, ASSET_UPLOADS, None).await.unwrap();
        append(&backend, &video, 0, 600).ok().await;
        assert_eq!(append(&backend, &video, 600, 401).refused().await, (403, 1073));

        let asset = backend.post("/v1/assets", json!({ "name": "talk" })).ok().await;
        let put =
            backend.put(&format!("/v1/assets/{}/original", string(&asset["id"])), Value::Null);
        assert_eq!(put.body("video/mp4", vec![b'a'; 401]).refused().await, (403, 1073));

        let file = begin(&ada, FILE_UPLOADS, None).await.unwrap();
        assert_eq!(append(&ada, &file, 0, 401).await.status, 413);
        append(&ada, &file, 0, 400).header("upload-length", "400").ok().await;
    });
}

#[test]
fn the_library_stops_playing_at_its_limit_and_the_health_says_who_is_refused() {
    simulate(async |world| {
        let (mut config, _receiver) = taking_uploads(json!({ "played_bytes_a_month": 500 })).await;
        config["library"]["play"] = json!({ "open": true });
        let node = world.node(config).await;
        let mut urls = Vec::new();
        for backend in [SHOP.backend(&node), BLOG.backend(&node)] {
            let asset = backend.post("/v1/assets", json!({ "name": "talk" })).ok().await;
            let id = string(&asset["id"]);
            let put = backend.put(&format!("/v1/assets/{id}/original"), Value::Null);
            put.body("video/mp4", vec![b'a'; 600]).ok().await;
            let files = backend.get(&format!("/v1/assets/{id}/files")).ok().await;
            urls.push(format!("/library/{id}/{}/a.mp4", string(&files["files"][0]["id"])));
        }
        let refusals = async || {
            let health = node.operator().get("/v1/health").ok().await;
            let mut findings = health["findings"].as_array().unwrap().clone();
            findings.retain(|finding| finding["name"] == "applicationLimited");
            findings
        };

        assert_eq!(node.anonymous().get(&urls[0]).await.body.len(), 600);
        pass(2 * MINUTE).await;
        assert!(refusals().await.is_empty());
        assert_eq!(node.anonymous().get(&urls[0]).refused().await, (403, 1073));
        assert_eq!(node.anonymous().get(&urls[1]).await.status, 200);

        pass(MINUTE).await;
        let [finding] = &refusals().await[..] else { panic!("one finding is expected") };
        assert_eq!(finding["severity"], "warning");
        assert_says(&finding["text"], "shop was refused at its limit played_bytes_a_month = 500");
        let labels = [("application", "shop"), ("limit", "played_bytes_a_month")];
        assert_eq!(node.metric("stoa_application_limit_refusals_total", &labels).await, 1);
        assert_eq!(node.metric("stoa_application_refusals_total", &[]).await, 1);

        // One refusal ends before the alert for warnings fires.
        pass(3 * MINUTE + 30 * SECOND).await;
        assert!(refusals().await.is_empty());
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

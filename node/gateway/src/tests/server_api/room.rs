//! Tests of the Twirp `RoomService`.

use livekit_protocol as pb;
use platform_auth::{Token, VideoGrant};
use prost::Message;
use proto::{
    error::{ErrorCode, Retry},
    media::Source,
};
use rooms_signal::node_api::{AdminAnswer, AdminCall, NodeError};
use serde_json::{Value, json};

use crate::testing::{self, Calls};

fn answer(call: &AdminCall) -> Result<AdminAnswer, NodeError> {
    let camera = || testing::publication("TR_VC1", Source::Camera);
    let ada = || {
        let mut ada = testing::participant("ada", &[("TR_VC1", Source::Camera)]);
        // A client announced something newer than we know.
        ada.client.capabilities = vec![1, 4711];
        ada
    };
    Ok(match call {
        AdminCall::ListRooms { .. } => AdminAnswer::Rooms(vec![testing::room("a")]),
        AdminCall::Ready
        | AdminCall::CatchUp
        | AdminCall::RemoveParticipant { .. }
        | AdminCall::SendData { .. }
        | AdminCall::ForwardParticipant { .. }
        | AdminCall::MoveParticipant { .. } => AdminAnswer::Done,
        AdminCall::ListParticipants { .. } => AdminAnswer::Participants(vec![ada()]),
        AdminCall::Participant { identity, .. } if identity.as_str() == "nobody" => {
            return Err(NodeError {
                code: ErrorCode::ParticipantNotFound,
                message: "participant does not exist: nobody".to_owned(),
                retry: Retry::Never,
            });
        }
        AdminCall::Participant { .. } => AdminAnswer::Participant(Box::new(ada())),
        AdminCall::MuteTrack { .. } => AdminAnswer::Track(Box::new(camera())),
    })
}

struct Api {
    url: String,
    log: cluster_log::LogClient,
    calls: Calls,
    client: reqwest::Client,
}

impl Api {
    async fn new() -> Self {
        let served = testing::serve(testing::config()).await;
        let calls = testing::answer_calls(served.requests, answer);
        Self { url: served.url, log: served.log, calls, client: reqwest::Client::new() }
    }

    async fn post(&self, path: &str, token: &str, kind: &str, body: Vec<u8>) -> reqwest::Response {
        let request = self.client.post(format!("{}/twirp/{path}", self.url));
        let request = request.header("content-type", kind).bearer_auth(token).body(body);
        request.send().await.unwrap()
    }

    async fn json(&self, method: &str, token: &str, body: &Value) -> (u16, Value) {
        let path = format!("livekit.RoomService/{method}");
        let kind = "application/json;charset=UTF-8";
        let response = self.post(&path, token, kind, body.to_string().into_bytes()).await;
        assert_eq!(response.headers()["content-type"], "application/json");
        let status = response.status().as_u16();
        (status, serde_json::from_slice(&response.bytes().await.unwrap()).unwrap())
    }
}

#[tokio::test]
async fn the_lists_reach_the_control_loop_and_are_answered_in_json() {
    let table = [
        (
            "ListRooms",
            json!({"names": ["a"]}),
            "ListRooms { names: [a] }",
            "/rooms/0/sid",
            json!("RM_1"),
        ),
        (
            "ListParticipants",
            json!({"room": "a"}),
            "ListParticipants { room: a }",
            "/participants/0/tracks/0/sid",
            json!("TR_VC1"),
        ),
    ];
    check(&table).await;
}

#[tokio::test]
async fn methods_on_participants_reach_the_control_loop_and_are_answered_in_json() {
    let table = [
        (
            "GetParticipant",
            json!({"room": "a", "identity": "ada"}),
            "Participant { room: a, identity: ada }",
            "/capabilities",
            json!(["CAP_PACKET_TRAILER"]),
        ),
        (
            "RemoveParticipant",
            json!({"room": "a", "identity": "ada"}),
            "RemoveParticipant { room: a, identity: ada, revoke_before_s: None }",
            "",
            json!({}),
        ),
        (
            "RemoveParticipant",
            json!({"room": "a", "identity": "ada", "revoke_token_ts": "1800000000"}),
            "RemoveParticipant { room: a, identity: ada, revoke_before_s: Some(1800000000) }",
            "",
            json!({}),
        ),
        (
            "MutePublishedTrack",
            json!({"room": "a", "identity": "ada", "trackSid": "TR_VC1", "muted": true}),
            "MuteTrack { room: a, identity: ada, track: TR_VC1, muted: true }",
            "/track/source",
            json!("CAMERA"),
        ),
        (
            "MoveParticipant",
            json!({"room": "a", "identity": "ada", "destinationRoom": "elsewhere"}),
            "MoveParticipant { room: a, identity: ada, destination: elsewhere }",
            "",
            json!({}),
        ),
    ];
    check(&table).await;
}

/// Makes a change, and checks that its answer has waited for the control loop.
async fn change(api: &Api, method: &str, body: Value) -> Value {
    let (status, answer) = api.json(method, &testing::administrator("a"), &body).await;
    assert_eq!(status, 200, "{method}: {answer}");
    assert_eq!(api.calls.take(), ["CatchUp"], "{method}");
    answer
}

#[tokio::test]
async fn changes_of_a_room_go_straight_to_the_log() {
    let api = Api::new().await;
    let request = json!({"name": "a", "emptyTimeout": 7, "max_participants": 3});
    assert_eq!(change(&api, "CreateRoom", request).await["name"], "a");
    let settings = api.log.state().rooms.room(&"a".into()).unwrap().settings;
    assert_eq!((settings.empty_timeout.as_secs(), settings.participants_max), (7, 3));

    let updated = change(&api, "UpdateRoomMetadata", json!({"room": "a", "metadata": "m"})).await;
    assert_eq!(updated["metadata"], "m");
    assert_eq!(change(&api, "DeleteRoom", json!({"room": "a"})).await, json!({}));
    assert!(api.log.state().rooms.room(&"a".into()).is_none());

    let again = api.json("DeleteRoom", &testing::administrator("a"), &json!({"room": "a"})).await;
    assert_eq!((again.0, &again.1["meta"]["name"]), (404, &json!("RoomNotFound")));
}

#[tokio::test]
async fn a_room_opens_together_with_its_agents() {
    let api = Api::new().await;
    let request = json!({"name": "a", "metadata": "m", "agents": [{"agentName": "scribe"}]});
    assert_eq!(change(&api, "CreateRoom", request).await["metadata"], "m");
    assert_eq!(api.log.state().agents.dispatches(&"a".into()).len(), 1);
}

#[tokio::test]
async fn changes_of_a_participant_go_straight_to_the_log() {
    let api = Api::new().await;
    let tracks = [("TR_1", Source::Camera), ("TR_2", Source::Microphone)];
    testing::enter(&api.log, "a", testing::participant("bob", &tracks)).await;
    let mut ada = testing::participant("ada", &[]);
    ada.auto_subscribe = false;
    testing::enter(&api.log, "a", ada).await;

    let permission = json!({"canSubscribe": true});
    let request = json!({"room": "a", "identity": "ada", "name": "Ada", "permission": permission});
    assert_eq!(change(&api, "UpdateParticipant", request).await["name"], "Ada");
    let request = json!({
        "room": "a", "identity": "ada", "subscribe": true,
        "track_sids": ["TR_2"], "participantTracks": [{"trackSids": ["TR_1"]}],
    });
    assert_eq!(change(&api, "UpdateSubscriptions", request).await, json!({}));

    let state = api.log.state();
    let room = "a".into();
    let ada = "ada".into();
    assert!(!state.rooms.participant(&room, &ada).unwrap().permission.can_publish);
    assert!(tracks.iter().all(|(sid, _)| state.rooms.is_subscribed(&room, &ada, &(*sid).into())));
}

/// A method, its body, the call it becomes, where to look in the answer, and what is there.
type Row<'a> = (&'a str, Value, &'a str, &'a str, Value);

async fn check(table: &[Row<'_>]) {
    let api = Api::new().await;
    let token = testing::administrator("a");
    for (method, body, call, pointer, expected) in table {
        let (status, answer) = api.json(method, &token, body).await;
        assert_eq!(status, 200, "{method}: {answer}");
        assert_eq!(api.calls.take(), [*call], "{method}");
        assert_eq!(answer.pointer(pointer), Some(expected), "{method}: {answer}");
    }
}

#[tokio::test]
async fn protobuf_is_answered_in_protobuf() {
    let api = Api::new().await;
    let request = pb::ListParticipantsRequest { room: "a".to_owned() };
    let path = "livekit.RoomService/ListParticipants";
    let kind = "application/protobuf";
    let token = testing::administrator("a");
    let response = api.post(path, &token, kind, request.encode_to_vec()).await;
    assert_eq!(response.status(), 200);
    assert_eq!(response.headers()["content-type"], kind);
    let answer = response.bytes().await.unwrap();
    let answer = pb::ListParticipantsResponse::decode(answer).unwrap();
    assert_eq!(answer.participants[0].identity, "ada");
}

#[tokio::test]
async fn a_missing_grant_is_named_and_told_as_unauthenticated() {
    let api = Api::new().await;
    let grant = |change: fn(&mut VideoGrant)| {
        let mut video = VideoGrant { room: Some("a".to_owned()), ..VideoGrant::default() };
        change(&mut video);
        testing::token("", video)
    };
    let in_a = json!({"room": "a", "identity": "ada"});
    let moved = json!({"room": "a", "identity": "ada", "destinationRoom": "b"});
    let moderator = grant(|v| v.room_admin = Some(true));
    let table = [
        (
            "CreateRoom",
            grant(|v| v.room_list = Some(true)),
            json!({"name": "a"}),
            "roomCreate",
            "1006",
        ),
        ("ListRooms", grant(|v| v.room_create = Some(true)), json!({}), "roomList", "1006"),
        (
            "DeleteRoom",
            grant(|v| v.room_admin = Some(true)),
            json!({"room": "a"}),
            "roomCreate",
            "1006",
        ),
        ("GetParticipant", grant(|v| v.room_join = Some(true)), in_a.clone(), "roomAdmin", "1006"),
        ("RemoveParticipant", testing::administrator("b"), in_a, "another room", "1007"),
        ("MoveParticipant", moderator.clone(), moved.clone(), "destinationRoom", "1006"),
        ("ForwardParticipant", moderator, moved, "destinationRoom", "1006"),
    ];
    for (method, token, body, said, code) in table {
        let (status, answer) = api.json(method, &token, &body).await;
        assert_eq!(status, 401, "{method}");
        assert_eq!(answer["code"], "unauthenticated", "{method}");
        assert_eq!(answer["meta"]["code"], code, "{method}: {answer}");
        assert!(answer["msg"].as_str().unwrap().contains(said), "{method}: {answer}");
    }
    assert!(api.calls.take().is_empty(), "the node must not hear of any of these");
}

#[tokio::test]
async fn an_operator_moderates_every_room_unless_the_token_names_one() {
    let api = Api::new().await;
    let video = |room: Option<&str>| VideoGrant {
        room_admin: Some(true),
        room: room.map(str::to_owned),
        ..VideoGrant::default()
    };
    let operator = |room: Option<&str>| {
        let other = [("nodeAdmin".to_owned(), json!(true))].into();
        let exp = Some(testing::NOW_S + 60);
        let token = Token { exp, video: Some(video(room)), other, ..Token::default() };
        testing::keys().sign(None, &token).unwrap()
    };
    let in_a = json!({"room": "a"});
    let (status, answer) = api.json("ListParticipants", &operator(None), &in_a).await;
    assert_eq!(status, 200, "{answer}");
    let (_, answer) = api.json("ListParticipants", &operator(Some("b")), &in_a).await;
    assert_eq!(answer["meta"]["code"], "1007", "{answer}");
    let (_, answer) = api.json("ListParticipants", &testing::token("", video(None)), &in_a).await;
    assert_eq!(answer["meta"]["code"], "1006", "{answer}");
}

#[tokio::test]
async fn faults_of_a_call_have_their_codes_and_statuses() {
    let api = Api::new().await;
    let token = testing::administrator("a");
    let mute = json!({"room": "a", "identity": "ada", "track_sid": "TR_VC1"});
    let in_a = json!({"room": "a", "identity": "ada", "destination_room": "elsewhere"});
    let long = "x".repeat(257);
    let table = [
        ("CreateRoom", json!({}), 400, "invalid_argument"),
        ("CreateRoom", json!({"name": long}), 400, "invalid_argument"),
        ("CreateRoom", json!({"name": 5}), 400, "malformed"),
        ("CreateRoom", json!([]), 400, "malformed"),
        ("GetParticipant", json!({"room": "a", "identity": "nobody"}), 404, "not_found"),
        ("MutePublishedTrack", mute, 412, "failed_precondition"),
        ("ForwardParticipant", json!({"room": "a", "identity": "ada"}), 400, "invalid_argument"),
        ("PerformRpc", in_a, 400, "invalid_argument"),
        ("MakeCoffee", json!({}), 404, "bad_route"),
    ];
    for (method, body, status, code) in table {
        let (got, answer) = api.json(method, &token, &body).await;
        assert_eq!((got, answer["code"].as_str()), (status, Some(code)), "{method}: {answer}");
        assert!(answer["meta"]["name"].is_string(), "{method}: {answer}");
    }
}

#[tokio::test]
async fn routes_services_and_bodies_that_are_not_ours_are_refused_in_json() {
    let api = Api::new().await;
    let token = testing::administrator("a");
    let table = [
        ("livekit.SIP/ListSIPTrunk", "application/json", 401, "unauthenticated"),
        ("livekit.Connector/DialWhatsAppCall", "application/protobuf", 501, "unimplemented"),
        ("livekit.Coffee/Make", "application/json", 404, "bad_route"),
        ("livekit.RoomService", "application/json", 404, "bad_route"),
        ("livekit.RoomService/ListRooms", "text/plain", 404, "bad_route"),
    ];
    for (path, kind, status, code) in table {
        let response = api.post(path, &token, kind, b"{}".to_vec()).await;
        assert_eq!(response.status().as_u16(), status, "{path}");
        assert_eq!(response.headers()["content-type"], "application/json");
        let answer: Value = serde_json::from_slice(&response.bytes().await.unwrap()).unwrap();
        assert_eq!(answer["code"], code, "{path}");
    }
    let path = "livekit.RoomService/ListRooms";
    let missing = api.client.post(format!("{}/twirp/{path}", api.url)).send().await.unwrap();
    assert_eq!(missing.status(), 401);
    let got = api.client.get(format!("{}/twirp/{path}", api.url)).send().await.unwrap();
    assert_eq!(got.status(), 404);
    assert_eq!(got.headers()["access-control-allow-origin"], "*");
}

#[tokio::test]
async fn a_body_beyond_the_limit_is_refused() {
    let mut config = testing::config();
    config.limits.body_bytes_max = 1000;
    let served = testing::serve(config).await;
    let calls = testing::answer_calls(served.requests, answer);
    let api = Api { url: served.url, log: served.log, calls, client: reqwest::Client::new() };
    let body = json!({"name": "a", "metadata": "x".repeat(1000)});
    let (status, answer) = api.json("CreateRoom", &testing::administrator("a"), &body).await;
    assert_eq!((status, answer["meta"]["name"].as_str()), (400, Some("RequestTooLarge")));
}

#[tokio::test]
async fn data_is_wrapped_for_clients_and_a_nonce_is_used_once() {
    let api = Api::new().await;
    let token = testing::administrator("a");
    let body = json!({
        "room": "a", "data": "aGk=", "kind": "LOSSY", "topic": "t",
        "destinationIdentities": ["ada"], "destination_sids": ["PA_1"],
        "nonce": "AAECAwQFBgcICQoLDA0ODw==",
    });
    for _ in 0..2 {
        let (status, answer) = api.json("SendData", &token, &body).await;
        assert_eq!((status, answer), (200, json!({})));
    }
    let calls = api.calls.take();
    assert_eq!(calls.len(), 1, "the second one is the same message");
    assert!(
        calls[0].starts_with(
            "SendData { room: a, delivery: Lossy, to: [ada], to_sids: [PA_1], payload: b\""
        ),
        "{}",
        calls[0]
    );
}

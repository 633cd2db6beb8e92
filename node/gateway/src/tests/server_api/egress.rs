//! Tests of the Twirp `Egress` service.

use platform_auth::VideoGrant;
use serde_json::{Value, json};

use crate::testing;

struct Api {
    url: String,
    log: cluster_log::LogClient,
    client: reqwest::Client,
    token: String,
}

impl Api {
    async fn new(token: String) -> Self {
        let served = testing::serve(testing::config()).await;
        Self { url: served.url, log: served.log, client: reqwest::Client::new(), token }
    }

    async fn call(&self, method: &str, body: Value) -> (u16, Value) {
        let request = self.client.post(format!("{}/twirp/livekit.Egress/{method}", self.url));
        let request = request.header("content-type", "application/json").bearer_auth(&self.token);
        let response = request.body(body.to_string()).send().await.unwrap();
        let status = response.status().as_u16();
        (status, serde_json::from_slice(&response.bytes().await.unwrap()).unwrap())
    }

    async fn done(&self, method: &str, body: Value) -> Value {
        let (status, answer) = self.call(method, body).await;
        assert_eq!(status, 200, "{method}: {answer}");
        answer
    }
}

#[tokio::test]
async fn a_room_composite_is_an_egress_that_the_other_calls_change() {
    let api = Api::new(testing::recorder(None)).await;
    let output = json!([{"protocol": "RTMP", "urls": ["rtmp://a.example/live/one"]}]);
    let start = json!({"roomName": "hall", "layout": "grid-dark", "streamOutputs": output});
    let begun = api.done("StartRoomCompositeEgress", start).await;
    // EGRESS_STARTING is the default, which JSON leaves out.
    assert_eq!((&begun["status"], &begun["roomName"]), (&Value::Null, &json!("hall")));
    testing::report_live(&api.log).await;
    let id = &begun["egressId"];
    let layout = json!({"egressId": id, "layout": "speaker"});
    let changed = api.done("UpdateLayout", layout).await;
    assert_eq!(changed["roomComposite"]["layout"], "speaker");
    assert_eq!(changed["status"], "EGRESS_ACTIVE");
    let urls = json!({
        "egressId": id,
        "addOutputUrls": ["rtmp://b.example/live/two"],
        "removeOutputUrls": ["rtmp://a.example/live/one"],
    });
    let changed = api.done("UpdateStream", urls).await;
    assert_eq!(changed["streamResults"][0]["url"], "rtmp://b.example/live/***");
    let ended = api.done("StopEgress", json!({"egressId": id})).await;
    assert_eq!(ended["status"], "EGRESS_COMPLETE");
    let (status, again) = api.call("StopEgress", json!({"egressId": id})).await;
    assert_eq!((status, &again["code"]), (412, &json!("failed_precondition")));
    let all = api.done("ListEgress", json!({"roomName": "hall"})).await;
    assert_eq!(all["items"].as_array().unwrap().len(), 1);
    let active = api.done("ListEgress", json!({"active": true})).await;
    assert_eq!(active.pointer("/items/0"), None, "{active}");
}

#[tokio::test]
async fn a_file_output_is_a_recording() {
    let api = Api::new(testing::recorder(None)).await;
    let file = json!({"filepath": "calls/{room_name}-{time}.mp4"});
    let begun =
        api.done("StartRoomCompositeEgress", json!({"roomName": "hall", "file": file})).await;
    let output = &begun["roomComposite"]["fileOutputs"][0];
    assert_eq!(output["filepath"], "calls_{inputName}-{startTime}", "{begun}");
}

#[tokio::test]
async fn what_is_not_supported_or_allowed_is_said() {
    let api = Api::new(testing::recorder(Some("hall"))).await;
    let rows = [
        ("StartRoomCompositeEgress", json!({"roomName": "yard"}), "unauthenticated"),
        (
            "StartRoomCompositeEgress",
            json!({"roomName": "hall", "layout": "round"}),
            "invalid_argument",
        ),
        (
            "StartRoomCompositeEgress",
            json!({"roomName": "hall", "audioOnly": true, "fileOutputs": [{"filepath": "a.ogg"}]}),
            "unauthenticated",
        ),
        (
            "StartRoomCompositeEgress",
            json!({"roomName": "hall", "file": {"filepath": "{track_id}.mp4"}}),
            "invalid_argument",
        ),
        (
            "StartRoomCompositeEgress",
            json!({"roomName": "hall", "streamOutputs": [{"destinations": [{"id": "cdn"}]}]}),
            "unimplemented",
        ),
        ("UpdateStream", json!({"addDestinations": [{"id": "cdn"}]}), "unimplemented"),
        ("StartEgress", json!({}), "invalid_argument"),
        ("UpdateEgress", json!({}), "unimplemented"),
        ("StopEgress", json!({"egressId": "EG_1"}), "not_found"),
        ("MakeCoffee", json!({}), "bad_route"),
    ];
    for (method, body, code) in rows {
        let (_, answer) = api.call(method, body).await;
        assert_eq!(answer["code"], code, "{method}: {answer}");
    }
    let joiner = Api::new(testing::joiner("ada", "hall")).await;
    let (status, answer) = joiner.call("ListEgress", json!({})).await;
    assert_eq!((status, &answer["code"]), (401, &json!("unauthenticated")), "{answer}");
}

#[tokio::test]
async fn an_output_that_cannot_be_made_is_refused_with_its_field() {
    let api = Api::new(testing::recorder(None)).await;
    let ogg = json!({"filepath": "a.ogg"});
    let stream = json!([{"urls": ["rtmp://a.example/live/one"]}]);
    let rows = [
        (
            json!({"file": {"s3": {"bucket": "elsewhere", "secret": "hush"}}}),
            "s3.bucket is neither",
        ),
        (json!({"file": {"s3": {"bucket": "b", "tagging": "a=b"}}}), "s3.tagging"),
        (json!({"file": {"gcp": {"bucket": "b"}}}), "gcp"),
        (json!({"file": {"fileType": "MP3"}}), "file_type"),
        (json!({"file": ogg}), "holds no video"),
        (json!({"file": ogg}), "an egress of the audio track"),
        (json!({"file": {"filepath": "../a.ogg"}, "audioOnly": true}), "filepath"),
        (json!({"file": ogg, "audioOnly": true, "streamOutputs": stream}), "need AAC"),
        (json!({"fileOutputs": [ogg, ogg]}), "file_outputs"),
        (json!({"segmentOutputs": [{}]}), "segment_outputs need a bucket"),
        (json!({"file": ogg, "audioOnly": true, "advanced": {"audioCodec": "AC_MP3"}}), "AC_MP3"),
        (json!({"videoOnly": true, "advanced": {"videoCodec": "VP8"}}), "video_codec"),
        (json!({"videoOnly": true, "webhooks": [{"url": "ftp://a.example"}]}), "webhooks[0].url"),
    ];
    for (mut body, cause) in rows {
        body["roomName"] = "hall".into();
        let (_, answer) = api.call("StartRoomCompositeEgress", body).await;
        let msg = answer["msg"].as_str().unwrap_or_default();
        assert!(msg.contains(cause) && !msg.contains("hush"), "{cause}: {answer}");
    }
}

#[tokio::test]
async fn a_media_source_that_no_egress_can_take_is_refused_with_its_field() {
    let api = Api::new(testing::recorder(None)).await;
    let left = json!({"routes": [{"trackId": "TR_1", "channel": "AUDIO_CHANNEL_LEFT"}]});
    let all = json!({"captureAll": true});
    let screen = json!({"identity": "ada", "preferScreenShare": true});
    let rows = [
        (json!({"media": {}}), "no audio and no video"),
        (json!({"media": {"audio": left}}), "both channels"),
        (json!({"media": {"audio": all, "videoTrackId": "TR_1"}}), "same participant"),
        (json!({"media": {"participantVideo": screen}}), "prefer_screen_share"),
        (json!({"media": {"audio": all}, "preset": "PASSTHROUGH"}), "one track"),
        (json!({"template": {}, "storage": {"gcp": {}}}), "gcp"),
    ];
    for (mut body, cause) in rows {
        body["roomName"] = "hall".into();
        body["outputs"] = json!([{"file": {}}]);
        let (_, answer) = api.call("StartEgress", body).await;
        assert!(answer["msg"].as_str().unwrap_or_default().contains(cause), "{cause}: {answer}");
    }
}

#[tokio::test]
async fn a_plain_composite_is_not_refused_for_an_option_without_effect() {
    let api = Api::new(testing::recorder(None)).await;
    let start = json!({
        "roomName": "hall",
        "file": {"filepath": "a.mp4"},
        "advanced": {"videoCodec": "H264_HIGH", "audioFrequency": 44_100},
        "webhooks": [{"url": "https://a.example/hook", "signingKey": "unknown"}],
    });
    api.done("StartRoomCompositeEgress", start).await;
}

#[tokio::test]
async fn a_participant_who_may_create_their_room_starts_no_automatic_egress() {
    let yes = Some(true);
    let room = Some("hall".to_owned());
    let grant = VideoGrant { room_join: yes, room_create: yes, room, ..VideoGrant::default() };
    let api = Api::new(testing::token("ada", grant)).await;

    let request = api.client.post(format!("{}/twirp/livekit.RoomService/CreateRoom", api.url));
    let request = request.header("content-type", "application/json").bearer_auth(&api.token);
    let body = json!({"name": "hall", "egress": {"tracks": {}}}).to_string();
    assert_eq!(request.body(body).send().await.unwrap().status(), 401);
}

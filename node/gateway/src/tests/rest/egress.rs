//! Tests of the egress endpoints.

use cluster_log::LogClient;
use platform_runtime::conditions;
use reqwest::{Client, Method, header::HeaderMap};
use serde_json::{Value, json};

use crate::{testing, testing::Config};

struct Api {
    url: String,
    log: LogClient,
    client: Client,
}

impl Api {
    async fn new() -> Self {
        Self::with(testing::config()).await
    }

    async fn with(config: Config) -> Self {
        let testing::Served { url, log, .. } = testing::serve(config).await;
        Self { url, log, client: Client::new() }
    }

    async fn ask(
        &self,
        (method, path): (Method, &str),
        token: &str,
        headers: &[(&'static str, &str)],
        body: Value,
    ) -> (u16, HeaderMap, Value) {
        let request = self.client.request(method, format!("{}/v1{path}", self.url));
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let mut request = request.bearer_auth(token).body(body);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let response = request.send().await.unwrap();
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        (status, headers, serde_json::from_str(&response.text().await.unwrap()).unwrap())
    }

    async fn post(&self, room: &str, token: &str, body: Value) -> (u16, Value) {
        let path = format!("/rooms/{room}/egress");
        let (status, _, answer) = self.ask((Method::POST, &path), token, &[], body).await;
        (status, answer)
    }
}

#[tokio::test]
async fn an_egress_begins_is_changed_and_ends() {
    let api = Api::new().await;
    let token = testing::recorder(Some("hall"));
    let body = json!({"layout": "speaker", "targets": ["rtmp://a.example/live/secret"]});
    let (status, begun) = api.post("hall", &token, body).await;
    assert_eq!(status, 201, "{begun}");
    let stream = begun["stream"].as_str().unwrap();
    let host = api.url.strip_prefix("http://").unwrap();
    assert_eq!(begun["playback"]["rtmp"], format!("rtmp://127.0.0.1:1935/live/{stream}"));
    assert_eq!(begun["playback"]["flv"], format!("http://{host}/live/{stream}.flv"));
    assert_eq!(begun["playback"]["hls"], format!("http://{host}/live/{stream}.m3u8"));
    assert_eq!(begun["playback"]["whep"], format!("http://{host}/whep/live/{stream}"));
    assert_eq!(begun["spec"]["video"]["width"], 1280);
    assert_eq!(begun["targets"][0]["url"], "rtmp://a.example/live/***");
    assert!(!begun.to_string().contains("secret"), "{begun}");

    let path = format!("/rooms/hall/egress/{}", begun["id"].as_str().unwrap());
    testing::report_live(&api.log).await;
    let (_, _, shown) = api.ask((Method::GET, &path), &token, &[], Value::Null).await;
    assert_eq!(shown["targets"][0]["fault"]["knownAs"], 6012);
    let change = json!({"layout": "single", "identity": "ada", "names": true});
    let (status, headers, changed) =
        api.ask((Method::PATCH, &path), &token, &[("if-match", "\"1\"")], change.clone()).await;
    assert_eq!((status, headers["etag"].to_str().unwrap()), (200, "\"2\""), "{changed}");
    assert_eq!(changed["spec"]["identity"], "ada");
    assert_eq!(changed["targets"][0]["url"], "rtmp://a.example/live/***", "what is left out stays");
    let (status, _, refused) =
        api.ask((Method::PATCH, &path), &token, &[("if-match", "\"1\"")], change).await;
    assert_eq!((status, &refused["name"]), (412, &json!("MixChanged")));

    let newest = (Method::DELETE, "/rooms/hall/egress");
    let (status, _, ended) = api.ask(newest, &token, &[], Value::Null).await;
    assert_eq!(
        (status, &ended["state"], &ended["reason"]),
        (200, &json!("ended"), &json!("stopped"))
    );
}

#[tokio::test]
async fn a_recording_begins_and_ends_with_a_change_and_stays_with_others() {
    let api = Api::new().await;
    let token = testing::recorder(Some("hall"));
    let (_, begun) = api.post("hall", &token, json!({"recording": {}})).await;
    assert_eq!(begun["spec"]["recording"]["fileMinutes"], 90, "{begun}");
    let change = async |body: Value| {
        let path = (Method::PATCH, "/rooms/hall/egress");
        let (status, _, changed) = api.ask(path, &token, &[], body).await;
        assert_eq!(status, 200, "{changed}");
        changed["spec"].clone()
    };
    assert_eq!(change(json!({"names": true})).await["recording"]["fileMinutes"], 90);
    let longer = json!({"fileMinutes": 120, "names": "{inputName}_{number}"});
    let changed = change(json!({"recording": longer, "screenshots": {"everySeconds": 5}})).await;
    assert_eq!(
        (&changed["recording"], &changed["screenshots"]["everySeconds"]),
        (&longer, &json!(5))
    );
    let changed = change(json!({"recording": null})).await;
    assert_eq!(
        (&changed["recording"], &changed["screenshots"]["everySeconds"]),
        (&Value::Null, &json!(5))
    );
}

#[tokio::test]
async fn pictures_of_the_nodes_folder_are_shown_and_others_refused() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("logo.png"), b"\x89PNG and more").unwrap();
    std::fs::write(folder.path().join("notes.txt"), "no picture").unwrap();
    let mut config = testing::config();
    config.live.images = folder.path().to_owned();
    let api = Api::with(config).await;
    let token = testing::recorder(Some("hall"));
    let logo = json!({"image": "logo.png", "corner": "top_right", "size": 20});
    let body = json!({"logo": logo, "backgroundImage": "logo.png"});
    let (status, begun) = api.post("hall", &token, body).await;
    assert_eq!(status, 201, "{begun}");
    assert_eq!(begun["spec"]["logo"]["opacity"], 100);
    let change = async |body: Value| {
        let path = (Method::PATCH, "/rooms/hall/egress");
        let (status, _, changed) = api.ask(path, &token, &[], body).await;
        (status, changed)
    };
    let (_, changed) = change(json!({"names": true})).await;
    assert_eq!(changed["spec"]["logo"]["corner"], "top_right", "what is left out stays");
    let (_, changed) = change(json!({"logo": null, "backgroundImage": null})).await;
    let left = (&changed["spec"]["logo"], &changed["spec"]["backgroundImage"]);
    assert_eq!(left, (&Value::Null, &Value::Null));
    for name in ["nowhere.png", "notes.txt"] {
        let (status, refused) = change(json!({"backgroundImage": name})).await;
        assert_eq!((status, &refused["name"]), (400, &json!("MixSpecInvalid")), "{refused}");
        assert!(refused["detail"].as_str().unwrap().contains(name), "{refused}");
    }
}

#[tokio::test]
async fn one_persons_tracks_go_out_as_they_are_sent() {
    let api = Api::new().await;
    let token = testing::recorder(Some("hall"));
    let person = json!({"layout": "single", "identity": "ada", "transcode": false});
    let (status, begun) = api.post("hall", &token, person).await;
    assert_eq!((status, &begun["spec"]["source"]), (201, &json!("camera")), "{begun}");
    let camera = json!({"identity": "ada", "transcode": false, "alone": true});
    let (status, begun) = api.post("loft", &testing::recorder(None), camera).await;
    assert_eq!((status, &begun["spec"]["alone"]), (201, &json!(true)), "{begun}");
    let audio = json!({"identity": "ada", "transcode": false, "audioOnly": true});
    let (status, begun) = api.post("yard", &testing::recorder(None), audio).await;
    assert_eq!((status, &begun["spec"]["source"]), (201, &json!("microphone")), "{begun}");
    assert_eq!(begun["spec"]["video"], Value::Null);
}

#[tokio::test]
async fn only_who_may_record_a_room_egresses_it() {
    let api = Api::new().await;
    let joiner = testing::joiner("ada", "hall");
    let elsewhere = testing::recorder(Some("yard"));
    for (token, status, name) in [
        (joiner.as_str(), 403, "GrantMissing"),
        (elsewhere.as_str(), 403, "WrongRoom"),
        ("", 401, "TokenMissing"),
    ] {
        let (found, answer) = api.post("hall", token, json!({})).await;
        assert_eq!((found, &answer["name"]), (status, &json!(name)), "{answer}");
    }
    for (room, token) in
        [("yard", testing::recorder(None)), ("hall", testing::administrator("hall"))]
    {
        assert_eq!(api.post(room, &token, json!({})).await.0, 201);
    }
}

#[tokio::test]
async fn a_refusal_also_has_the_number_that_other_platforms_know() {
    let api = Api::new().await;
    assert_eq!(api.post("hall", &testing::recorder(None), json!({})).await.0, 201);
    let (status, answer) = api.post("hall", &testing::recorder(None), json!({})).await;
    assert_eq!((status, &answer["code"]), (409, &json!(4101)), "{answer}");
    assert_eq!(answer["known_as"], 40_000_415);
}

#[tokio::test]
async fn without_a_mixer_only_passthrough_starts() {
    let mut config = testing::config();
    config.live.is_mixing_disabled = true;
    let (api, token) = (Api::with(config).await, testing::recorder(None));
    let (status, refused) = api.post("hall", &token, json!({})).await;
    assert_eq!((status, &refused["name"]), (501, &json!("LiveDisabled")));
    assert!(conditions::current().iter().any(|(found, _)| found.name == "mixerMissing"));
    let passthrough = json!({"identity": "ada", "transcode": false});
    assert_eq!(api.post("hall", &token, passthrough.clone()).await.0, 201);
    let (status, refused) = api.post("closed", &token, passthrough).await;
    assert_eq!((status, &refused["name"]), (404, &json!("RoomNotFound")));
}

#[tokio::test]
async fn each_identity_has_its_own_rate_limit() {
    let mut config = testing::config();
    config.limits.rest_user_per_second = 1;
    let (api, ada) = (Api::with(config).await, testing::joiner("ada", "hall"));
    let requests = (0..40).map(|_| api.post("hall", &ada, json!({})));
    let answers = futures_util::future::join_all(requests).await;
    assert!(answers.iter().any(|(status, _)| *status == 429));
    assert_eq!(api.post("hall", &testing::joiner("bob", "hall"), json!({})).await.0, 403);
}

#[tokio::test]
async fn the_same_key_makes_one_egress() {
    let api = Api::new().await;
    let token = testing::recorder(None);
    let key = [("idempotency-key", "one")];
    let post =
        |room| (Method::POST, if room == 1 { "/rooms/hall/egress" } else { "/rooms/yard/egress" });
    let (_, _, first) = api.ask(post(1), &token, &key, json!({})).await;
    let (status, _, second) = api.ask(post(1), &token, &key, json!({})).await;
    assert_eq!((status, &second), (201, &first));
    let (status, _, other) = api.ask(post(2), &token, &key, json!({})).await;
    assert_eq!((status, &other["name"]), (409, &json!("KeyReused")));
    let (_, _, lives) = api.ask((Method::GET, "/streams"), &token, &[], Value::Null).await;
    assert_eq!(lives["lives"].as_array().unwrap().len(), 1, "{lives}");
    assert_eq!(lives["lives"][0]["bypass"], first["id"]);
}

#[tokio::test]
async fn what_cannot_be_read_is_named() {
    let api = Api::new().await;
    let token = testing::recorder(None);
    for (body, part) in [
        (json!({"layout": "circle"}), "layout"),
        (json!({"background": "red"}), "background"),
        (json!({"video": {"encoder": "mpeg"}}), "encoder"),
        (json!({"boxes": [{"width": 70_000}]}), "out of range"),
        (json!({"boxes": [{"fit": "stretch"}]}), "fit"),
        (json!({"logo": {"image": "a.png", "corner": "middle"}}), "corner"),
        (json!({"names": 3}), "names: true or false"),
        (json!({"source": "camera"}), "transcoded"),
        (json!({"alone": true}), "transcoded"),
        (json!({"identity": "ada", "transcode": false, "source": "window"}), "source"),
    ] {
        let (status, answer) = api.post("hall", &token, body).await;
        let detail = answer["detail"].as_str().unwrap();
        assert!(status == 400 && detail.contains(part), "{part}: {answer}");
    }
}

#[tokio::test]
async fn a_rooms_token_leaves_egresses_to_other_rooms() {
    let mut config = testing::config();
    config.live.quota.egresses = 6;
    let api = Api::with(config).await;
    let host = testing::recorder(Some("hall"));
    let named = |number: u32| json!({"stream": format!("show-{number}")});

    let burst = (0..8).map(|number| api.post("hall", &host, named(number)));
    let answers = futures_util::future::join_all(burst).await;
    assert_eq!(answers.iter().filter(|(status, _)| *status == 201).count(), 3);
    assert_eq!(api.post("yard", &testing::recorder(Some("yard")), json!({})).await.0, 201);
    assert_eq!(api.post("hall", &testing::recorder(None), named(8)).await.0, 201);
}

#[tokio::test]
async fn a_rooms_token_cannot_fill_the_table_with_ended_egresses() {
    let mut config = testing::config();
    config.limits.rest_user_per_second = 10_000;
    config.limits.rest_backend_per_second = 10_000;
    let api = Api::with(config).await;
    let host = testing::recorder(Some("hall"));
    let named = |number: u32| json!({"stream": format!("show-{number}")});
    for number in 0..200 {
        let (_, begun) = api.post("hall", &host, named(number)).await;
        let path = format!("/rooms/hall/egress/{}", begun["id"].as_str().unwrap());
        api.ask((Method::DELETE, &path), &host, &[], Value::Null).await;
    }

    let (_, refused) = api.post("hall", &host, named(200)).await;
    assert_eq!(refused["name"], "TooManyMixes");
    assert_eq!(api.post("hall", &host, named(7)).await.0, 201, "it replaces an ended one");
    assert_eq!(api.post("hall", &testing::recorder(None), named(200)).await.0, 201);
}

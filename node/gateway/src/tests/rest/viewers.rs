//! Tests of viewer chat tokens and invitations.

use std::sync::Arc;

use cluster_log::LogClient;
use futures_util::future::BoxFuture;
use live_service::stream_api::{Origin, Playback, Stream, StreamClient};
use parking_lot::Mutex;
use platform_auth::VideoGrant;
use proto::{
    id::{NodeId, StreamName},
    link_keys::LinkMaker,
};
use reqwest::{Client, Method};
use rooms_signal::node_api::{NodeError, ViewerMessage};
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::testing::{self, NOW_S};

/// An origin that admits clients with a secret word and records their other details.
#[derive(Debug, Default)]
struct FakeOrigin(Mutex<Vec<String>>);

impl Playback for FakeOrigin {
    fn admits(&self, stream: &StreamName, watcher: &StreamClient<'_>) -> bool {
        let StreamClient { query, referer, address, .. } = watcher;
        self.0.lock().push(format!("{stream} {referer:?} {address}"));
        *query == "word=friend"
    }

    fn watch<'a>(
        &'a self,
        _: &'a StreamName,
        _: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>> {
        unreachable!("nobody watches over WebRTC here")
    }
}

impl Origin for FakeOrigin {
    fn sign(&self, _: &StreamName, _: u64, _: &LinkMaker) -> String {
        "word=friend".to_owned()
    }

    fn may_own(&self, _: &StreamName, client: &StreamClient<'_>) -> bool {
        client.query == "word=owner"
    }

    fn refuses_target<'a>(&'a self, _: &'a str) -> BoxFuture<'a, bool> {
        Box::pin(async { false })
    }

    fn cluster_viewers(&self, stream: &StreamName) -> [u32; 4] {
        if stream.as_str() == "show" { [1, 2, 14, 0] } else { [0; 4] }
    }

    fn streams(&self) -> Vec<Stream> {
        let (name, node, faults) = ("show".into(), NodeId(1), Vec::new());
        vec![Stream { name, live: true, viewers: 5, node, pull: None, faults }]
    }

    fn publish<'a>(
        &'a self,
        _: &'a StreamName,
        _: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>> {
        unreachable!("nobody sends over WebRTC here")
    }
}

struct Api {
    url: String,
    log: LogClient,
    endpoint: Arc<FakeOrigin>,
}

impl Api {
    async fn new() -> Self {
        let (endpoint, mut config) = (Arc::<FakeOrigin>::default(), testing::config());
        config.live.origin = Some(Arc::clone(&endpoint) as Arc<dyn Origin>);
        let testing::Served { url, log, .. } = testing::serve(config).await;
        Self { url, log, endpoint }
    }

    async fn ask(&self, method: Method, path: &str, token: &str, body: Value) -> (u16, Value) {
        let mut request = Client::new().request(method, format!("{}/v1{path}", self.url));
        if !token.is_empty() {
            request = request.bearer_auth(token);
        }
        let response =
            request.header("referer", "https://a.example/").body(body.to_string()).send();
        let response = response.await.unwrap();
        let status = response.status().as_u16();
        (status, serde_json::from_str(&response.text().await.unwrap()).unwrap())
    }

    async fn go_live(&self) {
        let token = testing::recorder(Some("hall"));
        let begun = self.ask(
            Method::POST,
            "/rooms/hall/egress?word=owner",
            &token,
            json!({"stream": "show"}),
        );
        assert_eq!(begun.await.0, 201);
        testing::report_live(&self.log).await;
    }
}

#[tokio::test]
async fn whoever_may_watch_gets_a_pass_for_the_rooms_chat_and_nothing_else() {
    let api = Api::new().await;
    api.go_live().await;
    let ask = |query: &'static str, token: String| {
        let path = format!("/streams/show/pass{query}");
        let api = &api;
        async move { api.ask(Method::POST, &path, &token, json!({"name": "Eve"})).await }
    };
    let (status, refused) = ask("", String::new()).await;
    assert_eq!((status, &refused["name"]), (403, &json!("StreamDenied")));
    assert_eq!(api.endpoint.0.lock()[0], "show Some(\"https://a.example/\") 127.0.0.1");
    let (status, pass) = ask("?word=friend", String::new()).await;
    assert_eq!((status, &pass["room"]), (200, &json!("hall")), "{pass}");

    let token = pass["token"].as_str().unwrap();
    let read = testing::keys().verify(token, NOW_S).unwrap();
    assert_eq!(read.grant.name, "Eve");
    assert!(!read.grant.room_join && !read.grant.room_admin && !read.grant.room_record);
    assert!(!read.grant.permission.can_publish && !read.grant.permission.can_subscribe);
    let (_, again) = ask("?word=friend", token.to_owned()).await;
    assert_eq!(again["identity"], pass["identity"], "who comes back is known");
    let (_, another) = ask("?word=friend", String::new()).await;
    assert_ne!(another["identity"], pass["identity"]);
    let nothing = api.ask(Method::POST, "/streams/other/pass?word=friend", "", json!({})).await;
    assert_eq!(nothing.0, 404);
}

#[tokio::test]
async fn everybody_in_a_room_may_know_that_it_is_watched() {
    let api = Api::new().await;
    let ask = |token: String| {
        let api = &api;
        async move { api.ask(Method::GET, "/rooms/hall/audience", &token, json!({})).await }
    };
    let ada = testing::joiner("ada", "hall");
    assert_eq!(ask(ada.clone()).await, (200, json!({})));
    api.go_live().await;
    let since = (NOW_S * 1_000).to_string();
    assert_eq!(
        ask(ada).await,
        (200, json!({"live": true, "onAir": true, "since": since, "viewers": 17}))
    );
    assert_eq!(ask(testing::joiner("ada", "other")).await.0, 403);
    let room = Some("hall".to_owned());
    let nothing = testing::token("ada", VideoGrant { room, ..VideoGrant::default() });
    assert_eq!(ask(nothing).await.0, 403);
}

#[tokio::test]
async fn only_a_host_of_the_room_lets_viewers_in() {
    let api = Api::new().await;
    let eve = json!({"identity": "viewer-1"});
    let recorder = testing::recorder(Some("hall"));
    for token in [testing::joiner("ada", "hall"), recorder, testing::administrator("other")] {
        let (status, _) =
            api.ask(Method::POST, "/rooms/hall/invitations", &token, eve.clone()).await;
        assert_eq!(status, 403);
        let path = "/rooms/hall/invitations/viewer-1";
        assert_eq!(api.ask(Method::DELETE, path, &token, json!({})).await.0, 403);
    }
}

#[tokio::test]
async fn targets_and_screenshots_are_announced_although_the_room_is_not_live() {
    let api = Api::new().await;
    let token = testing::recorder(Some("hall"));
    let spec = json!({"targets": ["rtmp://a.example/live/k"], "screenshots": {"everySeconds": 5}});
    assert_eq!(api.ask(Method::POST, "/rooms/hall/egress", &token, spec).await.0, 201);

    let (_, audience) = api.ask(Method::GET, "/rooms/hall/audience", &token, json!({})).await;
    let flags = ["live", "pushed", "recording"].map(|flag| audience[flag].as_bool());
    assert_eq!(flags, [None, Some(true), Some(true)]);
}

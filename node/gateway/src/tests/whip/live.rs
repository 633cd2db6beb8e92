//! Tests of the WebRTC endpoints of live streams.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use live_service::stream_api::{Origin, Playback, Stream, StreamClient};
use proto::{
    error::{ErrorCode, Retry},
    id::StreamName,
    link_keys::LinkMaker,
};
use reqwest::{Client, Response};
use rooms_signal::{
    node_api::{NodeError, ViewerMessage},
    whip::fixtures::{SENDING, receiving},
};
use tokio::sync::mpsc;

use crate::testing;

const FRAGMENT: &str = "application/trickle-ice-sdpfrag";

/// An origin with one stream, which hands its viewers' queues to the test.
#[derive(Debug)]
struct Show(mpsc::Sender<mpsc::Receiver<ViewerMessage>>);

impl Playback for Show {
    fn admits(&self, _: &StreamName, watcher: &StreamClient<'_>) -> bool {
        watcher.query == "word=friend"
    }

    fn watch<'a>(
        &'a self,
        stream: &'a StreamName,
        _: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>> {
        Box::pin(async move {
            if stream.as_str() != "show" {
                return Err(ErrorCode::StreamEnded.into());
            }
            let (messages, inbox) = mpsc::channel(8);
            self.0.try_send(inbox).unwrap();
            Ok(messages)
        })
    }
}

impl Origin for Show {
    fn sign(&self, _: &StreamName, _: u64, _: &LinkMaker) -> String {
        String::new()
    }

    fn may_own(&self, _: &StreamName, client: &StreamClient<'_>) -> bool {
        client.query == "word=owner"
    }

    fn refuses_target<'a>(&'a self, _: &'a str) -> BoxFuture<'a, bool> {
        Box::pin(async { false })
    }

    fn streams(&self) -> Vec<Stream> {
        Vec::new()
    }

    fn publish<'a>(
        &'a self,
        stream: &'a StreamName,
        who: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>> {
        Box::pin(async move {
            if !self.admits(stream, who) {
                let code = ErrorCode::StreamDenied;
                return Err(NodeError {
                    code,
                    message: code.text().to_owned(),
                    retry: Retry::Never,
                });
            }
            self.watch(stream, who).await
        })
    }
}

/// Serves a gateway; returns where streams are watched, and the viewers as the node sees them.
async fn stage() -> (String, mpsc::Receiver<mpsc::Receiver<ViewerMessage>>) {
    let (shown, viewers) = mpsc::channel(8);
    let mut config = testing::config();
    config.live.origin = Some(Arc::new(Show(shown)));
    (format!("{}/whep/live", testing::serve(config).await.url), viewers)
}

async fn post(url: String, offer: String) -> Response {
    let request = Client::new().post(url).header("content-type", "application/sdp");
    request.body(offer).send().await.unwrap()
}

/// Answers the next offer as a node does, and returns it.
async fn answer(viewer: &mut mpsc::Receiver<ViewerMessage>, ufrag: &str) -> String {
    let Some(ViewerMessage::Offer { sdp, reply }) = viewer.recv().await else {
        panic!("no offer came");
    };
    let text = format!("v=0\r\nm=video 9 RTP 96\r\na=mid:1\r\na=ice-ufrag:{ufrag}\r\n");
    reply.send(Ok(format!("{text}a=ice-pwd:passwordpassword\r\n"))).unwrap();
    sdp
}

#[tokio::test]
async fn a_stream_is_watched_without_a_token_until_its_resource_is_deleted() {
    let (url, mut viewers) = stage().await;
    let posted = tokio::spawn(post(format!("{url}/show?word=friend"), receiving()));
    let mut viewer = viewers.recv().await.unwrap();
    assert_eq!(answer(&mut viewer, "one1").await, receiving());
    let response = posted.await.unwrap();
    assert_eq!(response.status(), 201);
    let place = response.headers()["location"].to_str().unwrap().to_owned();
    let etag = response.headers()["etag"].to_str().unwrap().to_owned();
    let place = format!("{}{}", url.trim_end_matches("/whep/live"), place);
    assert!(response.text().await.unwrap().contains("a=ice-ufrag:one1"));

    let patch = |body: &'static str| {
        let request = Client::new().patch(&place).header("content-type", FRAGMENT);
        request.header("if-match", &etag).body(body).send()
    };
    let trickled = patch("a=ice-ufrag:abcd\r\na=candidate:1 1 udp 1 192.0.2.1 5 typ host\r\n");
    assert_eq!(trickled.await.unwrap().status(), 204);
    let Some(ViewerMessage::Candidate { candidate }) = viewer.recv().await else { panic!() };
    assert_eq!(candidate, "candidate:1 1 udp 1 192.0.2.1 5 typ host");

    let restart = patch("a=ice-ufrag:efgh\r\na=ice-pwd:9876543210987654321098\r\n");
    let restarted = tokio::spawn(restart);
    assert!(answer(&mut viewer, "two2").await.contains("a=ice-ufrag:efgh"));
    let restarted = restarted.await.unwrap().unwrap();
    assert_eq!(restarted.status().as_u16(), 200);
    assert_eq!(restarted.headers()["etag"], "\"ice-2\"");
    assert!(restarted.text().await.unwrap().contains("a=ice-ufrag:two2"));
    assert_eq!(patch("a=ice-ufrag:abcd\r\n").await.unwrap().status(), 412);

    assert_eq!(Client::new().delete(&place).send().await.unwrap().status(), 200);
    assert!(viewer.recv().await.is_none(), "the node hears that the viewer is gone");
    assert_eq!(Client::new().delete(&place).send().await.unwrap().status(), 404);
}

#[tokio::test]
async fn a_viewer_whose_connection_ended_has_no_resource() {
    let (url, mut viewers) = stage().await;
    let posted = tokio::spawn(post(format!("{url}/show?word=friend"), receiving()));
    let mut viewer = viewers.recv().await.unwrap();
    answer(&mut viewer, "one1").await;
    let place = posted.await.unwrap().headers()["location"].to_str().unwrap().to_owned();
    drop(viewer);
    let place = format!("{}{}", url.trim_end_matches("/whep/live"), place);
    while Client::new().patch(&place).send().await.unwrap().status() != 404 {
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn who_may_not_watch_or_comes_too_late_is_told_why() {
    let (url, _viewers) = stage().await;
    for (path, offer, status, name) in [
        ("show", receiving(), 403, "StreamDenied"),
        ("gone?word=friend", receiving(), 410, "StreamEnded"),
        ("show?word=friend", SENDING.to_owned(), 422, "SdpUnacceptable"),
    ] {
        let response = post(format!("{url}/{path}"), offer).await;
        assert_eq!(response.status(), status, "{path}");
        assert!(response.text().await.unwrap().contains(name), "{path}");
    }
}

#[tokio::test]
async fn a_stream_is_sent_by_whoever_has_its_signature() {
    let (url, mut viewers) = stage().await;
    let url = url.replace("/whep/", "/whip/");
    assert_eq!(post(format!("{url}/show"), SENDING.to_owned()).await.status(), 403);
    assert_eq!(post(format!("{url}/show?word=friend"), receiving()).await.status(), 406);
    let posted = tokio::spawn(post(format!("{url}/show?word=friend"), SENDING.to_owned()));
    let mut encoder = viewers.recv().await.unwrap();
    assert_eq!(answer(&mut encoder, "one1").await, SENDING);
    let response = posted.await.unwrap();
    let place = response.headers()["location"].to_str().unwrap();
    let place = format!("{}{place}", url.trim_end_matches("/whip/live"));
    assert_eq!(Client::new().delete(&place).send().await.unwrap().status(), 200);
    assert!(encoder.recv().await.is_none(), "the node hears that this was all");
}

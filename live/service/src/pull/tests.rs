//! Tests of stream pulls.

use std::{future::Future, net::SocketAddr, sync::Arc, time::Duration};

use bytes::Bytes;
use live_core::{
    media::{AudioCodec, AudioConfig, Frame, Time, Unit},
    url_signing::{AccessRules, StreamAccess},
};
use live_origin::{Hls, StreamRegistry, hls, http, registry, rtmp};
use proto::media::MediaKind;
use tokio::{net::TcpListener, time::timeout};

use super::{PullState, Pulls, StartResult};

/// Everything expected happens within this; it is long because machines that run tests are busy.
const WITHIN: Duration = Duration::from_secs(20);

/// Another server, with RTMP and HTTP of its own.
struct Server {
    registry: StreamRegistry,
    rtmp: SocketAddr,
    http: SocketAddr,
}

impl Server {
    async fn new() -> Self {
        let open = AccessRules { open: true, ..AccessRules::default() };
        let access = StreamAccess { push: open.clone(), play: open };
        let registry =
            StreamRegistry::new(registry::Config { access, ..registry::Config::default() });
        let listen = async || TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (by_rtmp, by_http) = (listen().await, listen().await);
        let (rtmp, http) = (by_rtmp.local_addr().unwrap(), by_http.local_addr().unwrap());
        tokio::spawn(rtmp::serve(by_rtmp, registry.clone(), 0));
        let routes =
            http::router(registry.clone(), Hls::new(registry.clone(), hls::Config::default()));
        tokio::spawn(async move { axum::serve(by_http, routes).await });
        Self { registry, rtmp, http }
    }

    /// Sends audio under a name, until the task is aborted.
    fn send(&self, name: &str) -> tokio::task::JoinHandle<()> {
        let publisher = self.registry.publish_as(&name.into()).unwrap();
        let record = Bytes::from_static(&[0x11, 0x90]);
        let config = AudioConfig { codec: AudioCodec::Aac, record, rate_hz: 48_000, channels: 2 };
        publisher.push(Unit::Audio(Arc::new(config)));
        tokio::spawn(async move {
            let mut ticks = tokio::time::interval(Duration::from_millis(20));
            for at in (0..).step_by(20).map(Time::from_ms) {
                ticks.tick().await;
                let (kind, data) = (MediaKind::Audio, Bytes::from_static(&[1, 2, 3]));
                publisher.push(Unit::Frame(Frame { kind, dts: at, pts: at, keyframe: true, data }));
            }
        })
    }
}

async fn within<T>(what: &str, future: impl Future<Output = T>) -> T {
    timeout(WITHIN, future).await.unwrap_or_else(|_| panic!("never: {what}"))
}

/// Waits until a pull does so.
async fn becomes(pulls: &Pulls, name: &str, is: impl Fn(&PullState) -> bool) {
    let mut state = pulls.running().get(name).unwrap().state.clone();
    within("the state", state.wait_for(is)).await.unwrap();
}

#[tokio::test]
async fn streams_are_fetched_by_rtmp_and_by_http_until_somebody_ends_that() {
    let (server, data) = (Server::new().await, tempfile::tempdir().unwrap());
    let here = StreamRegistry::new(registry::Config::default());
    let pulls = Pulls::open(&here, data.path(), true).unwrap();
    let _sending = server.send("show");
    let sources = [
        ("one", format!("rtmp://{}/live/show", server.rtmp)),
        ("two", format!("http://{}/live/show.flv", server.http)),
    ];
    for (name, url) in &sources {
        assert_eq!(pulls.begin((*name).into(), url.parse().unwrap()), StartResult::Started);
        becomes(&pulls, name, |state| *state == PullState::Live).await;
        let mut viewer = here.watch_as(&(*name).into()).unwrap();
        assert!(within("something to watch", viewer.next()).await.is_some());
        assert!(pulls.end(name));
        within("the end", async { while viewer.next().await.is_some() {} }).await;
        assert!(!pulls.end(name));
    }
}

#[tokio::test]
async fn a_source_that_breaks_off_is_told_with_its_reason_and_fetched_again() {
    let (server, data) = (Server::new().await, tempfile::tempdir().unwrap());
    let pulls =
        Pulls::open(&StreamRegistry::new(registry::Config::default()), data.path(), true).unwrap();
    let source = || format!("rtmp://{}/live/show", server.rtmp).parse().unwrap();
    assert_eq!(pulls.begin("show".into(), source()), StartResult::Started);
    let says = |state: &PullState, word| match state {
        PullState::Failed { reason } => reason.contains(word),
        PullState::Connecting | PullState::Live => false,
    };
    becomes(&pulls, "show", |state| says(state, "no such live stream")).await;
    let _sending = server.send("show");
    becomes(&pulls, "show", |state| *state == PullState::Live).await;
    assert_eq!(pulls.begin("show".into(), source()), StartResult::Unchanged);
    let other = "rtmp://other.example/live/show".parse().unwrap();
    assert_eq!(pulls.begin("show".into(), other), StartResult::Conflict);
}

#[tokio::test]
async fn what_is_fetched_is_remembered_and_nothing_is_fetched_from_within_the_house() {
    let data = tempfile::tempdir().unwrap();
    let here = StreamRegistry::new(registry::Config::default());
    let pulls = Pulls::open(&here, data.path(), false).unwrap();
    pulls.begin("show".into(), "rtmp://127.0.0.1/live/secret".parse().unwrap());
    pulls.persist().await.unwrap();
    assert!(pulls.end("show"));
    let again = Pulls::open(&here, data.path(), false).unwrap();
    becomes(&again, "show", |state| match state {
        PullState::Failed { reason } => reason.contains("private network"),
        PullState::Connecting | PullState::Live => false,
    })
    .await;
    assert_eq!(again.list()["show"].source, "rtmp://127.0.0.1/live/***");
}

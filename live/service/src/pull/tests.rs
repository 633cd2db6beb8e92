//! Tests of stream pulls.

use std::{collections::BTreeMap, fs, net::SocketAddr, path::Path};

use cluster_http::Provenance;
use cluster_log::{LogClient, jobs::Worker as _};
use live_core::{
    mp4::Mp4Demuxers,
    url_signing::{AccessRules, StreamAccess},
};
use live_origin::{Hls, StreamRegistry, hls, http, registry, rtmp};
use proto::time::LogTime;
use tokio::net::TcpListener;

use super::{Pulls, SealingKeys, StartResult, timed::TimedPulls};
use crate::{
    stream_api::PullState,
    testing::{memory_log, new_registry, send, until, within},
    timed::TimedTask,
};

/// Another server, with RTMP and HTTP of its own.
struct Server {
    registry: StreamRegistry,
    rtmp: SocketAddr,
    http: SocketAddr,
}

impl Server {
    fn url(&self, stream: &str) -> String {
        format!("rtmp://{}/live/{stream}", self.rtmp)
    }

    async fn new() -> Self {
        let open = AccessRules { open: true, ..AccessRules::default() };
        let access = StreamAccess { push: open.clone(), play: open };
        let registry =
            StreamRegistry::new(registry::Config { access, ..registry::Config::default() });
        let listen = async || TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (by_rtmp, by_http) = (listen().await, listen().await);
        let (rtmp, http) = (by_rtmp.local_addr().unwrap(), by_http.local_addr().unwrap());
        tokio::spawn(rtmp::RtmpServer::new(registry.clone(), 0).serve(by_rtmp));
        let routes =
            http::router(registry.clone(), Hls::new(registry.clone(), hls::Config::default()));
        tokio::spawn(async move { axum::serve(by_http, routes).await });
        Self { registry, rtmp, http }
    }
}

fn open(log: &LogClient, data: &Path, secret: &str, private: bool) -> (Pulls, StreamRegistry) {
    let (here, keys) = (new_registry(), [("shop".to_owned(), secret.to_owned())].into());
    let mp4 = Mp4Demuxers { open_file: |_| panic!("no MP4"), open_segments: |_| panic!("no MP4") };
    (Pulls::open(log, &here, data, &keys, private, 3, mp4).unwrap(), here)
}

async fn begin(pulls: &Pulls, url: &str) -> StartResult {
    pulls.begin(&Provenance::of_key("shop"), "shop", "show", &url.parse().unwrap()).await.unwrap()
}

async fn is_live(pulls: &Pulls) {
    until("the pull is live", || pulls.list()[0].2.state == PullState::Live).await;
}

async fn fails(pulls: &Pulls, words: &str) {
    let says = |state| matches!(state, PullState::Failed { reason } if reason.contains(words));
    until(words, || says(pulls.list().remove(0).2.state)).await;
}

#[tokio::test]
async fn a_pull_beyond_the_limit_is_refused_with_the_name_of_its_key() {
    let server = Server::new().await;
    let data = tempfile::tempdir().unwrap();
    let (pulls, _) = open(&memory_log().1, data.path(), "secret", true);
    let source = server.url("show").parse().unwrap();
    for stream in ["a", "b", "c", "a"] {
        pulls.begin(&Provenance::of_key("shop"), "shop", stream, &source).await.unwrap();
    }

    let refusal = pulls.begin(&Provenance::of_key("shop"), "shop", "d", &source).await.unwrap_err();
    assert!(refusal.to_string().contains("live.pulls_max"), "{refusal}");
}

#[tokio::test]
async fn a_task_that_waits_keeps_its_place_from_later_pulls() {
    let (server, data) = (Server::new().await, tempfile::tempdir().unwrap());
    let (_memory, log) = memory_log();
    let (pulls, _) = open(&log, data.path(), "secret", true);
    let tasks = TimedPulls { log: log.clone(), pulls: pulls.clone() };
    let work = tasks.pull_of("shop", &"later".into(), &server.url("show")).await.unwrap();
    let time = LogTime(log.now().0 + 3_600_000)..LogTime(log.now().0 + 7_200_000);
    let labels = BTreeMap::new();
    let task = TimedTask { id: 1, stream: "later".into(), time, is_deleted: false, labels, work };
    let provenance = Provenance::of_key("shop");
    tasks.put(&provenance, task).await.unwrap();

    let source = server.url("show").parse().unwrap();
    for (stream, has_place) in [("a", true), ("b", true), ("c", false)] {
        let begun = pulls.begin(&provenance, "shop", stream, &source).await;
        assert_eq!(begun.is_ok(), has_place, "{stream}");
    }
}

#[tokio::test]
async fn a_pull_that_finds_no_place_says_so() {
    let (server, data) = (Server::new().await, tempfile::tempdir().unwrap());
    let (pulls, _) = open(&memory_log().1, data.path(), "secret", true);
    let _of_ingresses = pulls.worker.slots.try_acquire_many(3).unwrap();

    begin(&pulls, &server.url("show")).await;
    fails(&pulls, "live.pulls_max").await;
}

#[tokio::test]
async fn streams_are_fetched_by_rtmp_and_by_http_until_somebody_ends_that() {
    let (server, data) = (Server::new().await, tempfile::tempdir().unwrap());
    let (pulls, here) = open(&memory_log().1, data.path(), "secret", true);
    let _sending = send(&server.registry, "show");
    for url in [server.url("show"), format!("http://{}/live/show.flv", server.http)] {
        assert_eq!(begin(&pulls, &url).await, StartResult::Started);
        is_live(&pulls).await;
        let mut viewer = here.watch_as(&"show".into()).unwrap();
        assert!(within("something to watch", viewer.next()).await.is_some());
        assert!(pulls.end("show").await.unwrap());
        within("the end", async { while viewer.next().await.is_some() {} }).await;
        assert!(!pulls.end("show").await.unwrap());
    }
}

#[tokio::test]
async fn a_refused_pull_does_not_ask_its_source() {
    let server = Server::new().await;
    let data = tempfile::tempdir().unwrap();
    let (pulls, here) = open(&memory_log().1, data.path(), "secret", true);
    here.limit_sources(|_, _| Err("the application was removed".to_owned()));

    // The source would answer that it has no such stream.
    assert_eq!(begin(&pulls, &server.url("show")).await, StartResult::Started);
    fails(&pulls, "was removed").await;
}

#[tokio::test]
async fn a_source_that_breaks_off_is_told_with_its_reason_and_fetched_again() {
    let (server, data) = (Server::new().await, tempfile::tempdir().unwrap());
    let (pulls, _) = open(&memory_log().1, data.path(), "secret", true);
    assert_eq!(begin(&pulls, &server.url("show")).await, StartResult::Started);
    fails(&pulls, "no such live stream").await;
    let _sending = send(&server.registry, "show");
    is_live(&pulls).await;
    assert_eq!(begin(&pulls, &server.url("show")).await, StartResult::Unchanged);
    assert_eq!(begin(&pulls, &server.url("other")).await, StartResult::Conflict);
}

#[tokio::test]
async fn a_pull_in_a_file_is_imported_into_the_log_and_sealed() {
    let (server, data) = (Server::new().await, tempfile::tempdir().unwrap());
    let ((_memory, log), file) = (memory_log(), data.path().join("pulls.json"));
    let (_sending, url) = (send(&server.registry, "password"), server.url("password"));
    fs::write(&file, format!(r#"{{"show":"{url}"}}"#)).unwrap();

    let (pulls, _) = open(&log, data.path(), "secret", true);
    until("the file is removed", || !file.exists()).await;
    is_live(&pulls).await;
    let row = postcard::to_vec(log.state().jobs.all().next().unwrap()).unwrap();
    assert!(!String::from_utf8_lossy(&row).contains("password"));
    assert_eq!(pulls.list()[0].2.source, server.url("***"));
}

#[tokio::test]
async fn the_node_that_takes_a_pull_over_applies_its_own_address_guard() {
    let (server, data, (_, log)) =
        (Server::new().await, tempfile::tempdir().unwrap(), memory_log());
    let (first, _) = open(&log, data.path(), "secret", true);
    begin(&first, &server.url("show")).await;
    first.stop().await;
    fails(&open(&log, data.path(), "secret", false).0, "private network").await;
}

#[tokio::test]
async fn a_pull_of_another_secret_is_not_claimed_until_it_is_started_again() {
    let (server, data, (_, log)) =
        (Server::new().await, tempfile::tempdir().unwrap(), memory_log());
    let _sending = send(&server.registry, "show");
    let (first, _) = open(&log, data.path(), "secret", true);
    begin(&first, &server.url("show")).await;
    first.stop().await;
    let (pulls, _) = open(&log, data.path(), "rotated", true);
    fails(&pulls, "API key shop").await;
    let spec = pulls.jobs.job("show").unwrap().spec::<super::PullJob>().unwrap();
    assert!(!pulls.worker.can_run("show", &spec));
    assert_eq!(begin(&pulls, &server.url("show")).await, StartResult::Started);
    is_live(&pulls).await;
}

#[test]
fn a_sealed_text_opens_only_for_its_own_stream() {
    let keys = SealingKeys::derive(&[("shop".to_owned(), "secret".to_owned())].into());
    let sealed = keys.seal("shop", "show", "text").unwrap();
    assert_eq!(keys.open("show", &sealed).as_deref(), Some("text"));
    assert_eq!(keys.open("other", &sealed), None);
}

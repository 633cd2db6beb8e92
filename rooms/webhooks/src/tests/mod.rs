//! Tests of webhook delivery.

mod egresses;
mod set_aside;

use std::sync::{
    Mutex,
    atomic::{AtomicU64, Ordering},
};

use axum::{
    Router,
    body::Bytes,
    extract::State,
    http::{HeaderMap, StatusCode},
    routing::post,
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use cluster_log::MemoryLog;
use livekit_protocol as pb;
use platform_auth::fixtures::{KEY, NOW_S};
use proto::{
    id::NodeId,
    media::Source,
    recorded_file::RecordingSource,
    room::{self, RoomSettings, command::RoomAction},
    time::LogTime,
};
use rooms_signal::fixtures;
use serde_json::{Value, json};
use state_machine::rooms::Rooms;
use state_registry::DOMAINS;
use tokio::{net::TcpListener, sync::Semaphore};

use super::*;

const PATIENCE: Duration = Duration::from_secs(60);

type Received = (HeaderMap, Bytes);

/// A fake back end: reports what it receives, responds as scripted, and can be stalled.
#[derive(Clone)]
struct Receiver {
    out: mpsc::Sender<Received>,
    answers: Arc<Mutex<Vec<StatusCode>>>,
    gate: Arc<Semaphore>,
}

struct BackEnd {
    url: String,
    received: mpsc::Receiver<Received>,
    gate: Arc<Semaphore>,
}

impl BackEnd {
    /// Answers with `answers`, last first, and then with 200.
    async fn new(answers: &[StatusCode]) -> Self {
        let (out, received) = mpsc::channel(1000);
        let gate = Arc::new(Semaphore::new(Semaphore::MAX_PERMITS));
        let answers = Arc::new(Mutex::new(answers.to_vec()));
        let state = Receiver { out, answers, gate: Arc::clone(&gate) };
        let router = Router::new().route("/hook", post(receive)).with_state(state);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/hook", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
        Self { url, received, gate }
    }

    fn hold(&self) {
        let permits = self.gate.available_permits();
        self.gate.forget_permits(permits);
    }

    fn release(&self) {
        self.gate.add_permits(1_000_000);
    }

    async fn next(&mut self) -> (HeaderMap, Bytes, pb::WebhookEvent) {
        let received = timeout(PATIENCE, self.received.recv());
        let (headers, body) = received.await.expect("an event in time").unwrap();
        let event = serde_json::from_slice(&body).unwrap();
        (headers, body, event)
    }

    async fn names(&mut self, count: usize) -> Vec<String> {
        let mut names = Vec::new();
        for _ in 0..count {
            names.push(self.next().await.2.event);
        }
        names
    }

    async fn json(&mut self) -> Value {
        serde_json::from_slice(&self.next().await.1).unwrap()
    }
}

async fn receive(State(state): State<Receiver>, headers: HeaderMap, body: Bytes) -> StatusCode {
    state.out.send((headers, body)).await.unwrap();
    state.gate.acquire().await.unwrap().forget();
    state.answers.lock().unwrap().pop().unwrap_or(StatusCode::OK)
}

fn memory_log() -> (Arc<MemoryLog>, LogClient) {
    MemoryLog::start(DOMAINS, NodeId(1), || LogTime(NOW_S * 1_000))
}

fn start(urls: &[&str], log: &LogClient) -> Webhooks {
    let urls = urls.iter().map(|url| (*url).to_owned()).collect();
    Webhooks::start(
        Config { urls, api_key: KEY.to_owned(), ..Config::default() },
        platform_auth::fixtures::keys(),
        log,
    )
    .unwrap()
}

fn webhooks(urls: &[&str]) -> Webhooks {
    start(urls, &memory_log().1)
}

async fn hall(log: &LogClient, action: RoomAction) {
    log.submit::<Rooms>(&room::RoomCommand { room: "hall".into(), action }).await.unwrap();
}

fn create() -> RoomAction {
    RoomAction::Create { sid: "RM_1".into(), settings: RoomSettings::default() }
}

async fn fill_hall(log: &LogClient, participants: u32) {
    hall(log, create()).await;
    for number in 0..participants {
        let participant =
            Participant::new(format!("PA_{number}").into(), format!("{number}").into());
        let participant = Box::new(participant);
        hall(log, RoomAction::Join { room_sid: "RM_1".into(), create: None, participant }).await;
    }
}

async fn until(condition: impl Fn() -> bool) {
    let mut polls = tokio::time::interval(POLL);
    let met = async {
        while !condition() {
            polls.tick().await;
        }
    };
    timeout(PATIENCE, met).await.expect("the condition in time");
}

#[tokio::test]
async fn an_event_is_signed_over_its_body_as_receivers_check_it() {
    let mut back_end = BackEnd::new(&[]).await;
    let webhooks = webhooks(&[&back_end.url]);
    let mut ada = fixtures::participant("ada", &[("TR_VC1", Source::Camera)]);
    ada.client.capabilities = vec![4711];
    let camera = fixtures::publication("TR_VC1", Source::Camera);
    let room = fixtures::room("a");
    webhooks.notify(WebhookKind::TrackPublished, &room, Some(&ada), Some(&camera));
    let (headers, body, event) = back_end.next().await;

    assert_eq!(headers["content-type"], "application/webhook+json");
    assert!(headers["user-agent"].to_str().unwrap().starts_with("stoa/"));
    let token = headers["authorization"].to_str().unwrap();
    let claims = platform_auth::fixtures::keys().verify(token, NOW_S).unwrap();
    assert_eq!((claims.key.as_str(), claims.expires_at_s), (KEY, NOW_S + 300));
    let hash = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, &body);
    assert_eq!(claims.sha256, Some(STANDARD.encode(hash)));

    assert_eq!(event.event, "track_published");
    assert!(event.id.starts_with("EV_"));
    assert_eq!(event.created_at, i64::try_from(NOW_S).unwrap());
    assert_eq!(event.room.unwrap().name, "a");
    assert_eq!(event.participant.unwrap().identity, "ada");
    assert_eq!(event.track.unwrap().sid, "TR_VC1");
}

#[tokio::test]
async fn an_event_is_sent_again_until_the_receiver_recovers_and_order_is_kept() {
    let broken = StatusCode::SERVICE_UNAVAILABLE;
    let mut back_end = BackEnd::new(&[broken, broken]).await;
    let webhooks = webhooks(&[&back_end.url]);
    let room = fixtures::room("a");
    let order = [
        WebhookKind::RoomStarted,
        WebhookKind::ParticipantJoined,
        WebhookKind::ParticipantLeft,
        WebhookKind::RoomFinished,
    ];
    for kind in order {
        webhooks.notify(kind, &room, None, None);
    }
    let mut seen = Vec::new();
    for _ in 0..order.len() + 2 {
        seen.push(back_end.next().await.2);
    }
    let names: Vec<_> = seen.iter().map(|event| event.event.as_str()).collect();
    let expected: Vec<_> = order.iter().map(|kind| kind.event()).collect();
    assert_eq!(names[..3], ["room_started"; 3], "two attempts failed");
    assert_eq!(names[2..], expected);
    assert_eq!(seen[0].id, seen[2].id, "a repetition can be recognised");
    webhooks.drain(PATIENCE).await;
    assert_eq!(webhooks.counts(), WebhookCounts { sent: 4, refused: 0, dropped: 0, set_aside: 0 });
}

#[tokio::test]
async fn what_the_receiver_refuses_is_not_sent_again_and_told_in_the_next() {
    let mut back_end = BackEnd::new(&[StatusCode::FORBIDDEN]).await;
    let webhooks = webhooks(&[&back_end.url]);
    webhooks.notify(WebhookKind::RoomStarted, &fixtures::room("a"), None, None);
    webhooks.notify(WebhookKind::RoomFinished, &fixtures::room("a"), None, None);
    assert_eq!(back_end.next().await.2.event, "room_started");
    let (_, _, second) = back_end.next().await;
    assert_eq!(second.event, "room_finished");
    #[expect(deprecated, reason = "receivers still read it")]
    let dropped = second.num_dropped;
    assert_eq!(dropped, 1);
    webhooks.drain(PATIENCE).await;
    assert_eq!(webhooks.counts(), WebhookCounts { sent: 1, refused: 1, dropped: 0, set_aside: 0 });
}

#[tokio::test]
async fn a_filter_holds_events_back_without_calling_them_lost() {
    let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
    let only = Config { include_events: names(&["room_finished"]), ..Config::default() };
    let except = Config { exclude_events: names(&["track_resumed"]), ..Config::default() };
    for filter in [only, except] {
        let mut back_end = BackEnd::new(&[]).await;
        let config = Config { urls: vec![back_end.url.clone()], api_key: KEY.to_owned(), ..filter };
        let keys = platform_auth::fixtures::keys();
        let webhooks = Webhooks::start(config, keys, &memory_log().1).unwrap();
        webhooks.notify(WebhookKind::TrackResumed, &fixtures::room("a"), None, None);
        webhooks.notify(WebhookKind::RoomFinished, &fixtures::room("a"), None, None);

        let body = back_end.json().await;
        assert_eq!((&body["event"], body.get("numDropped")), (&json!("room_finished"), None));
        webhooks.drain(PATIENCE).await;
        assert_eq!(webhooks.counts(), WebhookCounts { sent: 1, ..WebhookCounts::default() });
    }
}

#[tokio::test]
async fn a_receiver_that_hangs_delays_neither_other_receivers_nor_other_rooms() {
    let mut slow = BackEnd::new(&[]).await;
    let mut good = BackEnd::new(&[]).await;
    slow.hold();
    let webhooks = start(&[&slow.url, &good.url], &memory_log().1);
    for room in ["a", "b"] {
        webhooks.notify(WebhookKind::RoomStarted, &fixtures::room(room), None, None);
        webhooks.notify(WebhookKind::RoomFinished, &fixtures::room(room), None, None);
    }
    for _ in 0..4 {
        good.next().await;
    }
    let mut rooms = [slow.next().await.2, slow.next().await.2].map(|e| e.room.unwrap().name);
    rooms.sort();
    assert_eq!(rooms, ["a", "b"]);
    until(|| webhooks.counts().sent == 4).await;
    webhooks.drain(Duration::ZERO).await;
    let counts = webhooks.counts();
    assert_eq!((counts.sent, counts.dropped), (4, 0), "the rest stays in the outbox");
}

#[tokio::test]
async fn an_event_that_cannot_be_delivered_grows_too_old() {
    let mut back_end = BackEnd::new(&[StatusCode::TOO_MANY_REQUESTS; 100]).await;
    let now = Arc::new(AtomicU64::new(0));
    let clock = Arc::clone(&now);
    let (_memory, log) =
        MemoryLog::start(DOMAINS, NodeId(1), move || LogTime(clock.load(Ordering::Relaxed)));
    let webhooks = start(&[&back_end.url], &log);
    webhooks.notify(WebhookKind::RoomStarted, &fixtures::room("a"), None, None);
    back_end.next().await;
    now.store((LogTime(0) + outbox::AGE_MAX).0, Ordering::Relaxed);
    webhooks.drain(PATIENCE).await;
    assert_eq!(webhooks.counts(), WebhookCounts { sent: 0, refused: 0, dropped: 1, set_aside: 0 });
}

#[tokio::test]
async fn a_successor_repeats_the_unanswered_event_and_sends_what_happened_meanwhile() {
    let mut back_end = BackEnd::new(&[]).await;
    back_end.hold();
    let (_, log) = memory_log();
    let first = start(&[&back_end.url], &log);
    first.registered().await;
    hall(&log, create()).await;
    let unanswered = back_end.json().await;
    first.drain(Duration::ZERO).await;
    assert_eq!(first.counts(), WebhookCounts::default());
    assert!(log.state().jobs.all().all(|job| job.lease().is_none()), "it has handed over");

    let without_urls = start(&[], &log);
    without_urls.notify(WebhookKind::TrackResumed, &fixtures::room("hall"), None, None);
    without_urls.drain(PATIENCE).await;
    hall(&log, RoomAction::Close).await;
    back_end.release();
    let _second = start(&[&back_end.url], &log);
    assert_eq!(back_end.json().await, unanswered);
    assert_eq!(back_end.names(2).await, ["track_resumed", "room_finished"]);
}

#[tokio::test]
async fn events_before_the_registration_arrive_ahead_of_later_ones() {
    let mut back_end = BackEnd::new(&[]).await;
    let (_, log) = memory_log();
    let webhooks = start(&[&back_end.url], &log);
    hall(&log, create()).await;
    assert!(!webhooks.endpoints.are_registered(&log));

    webhooks.registered().await;
    hall(&log, RoomAction::Close).await;

    assert_eq!(back_end.names(2).await, ["room_started", "room_finished"]);
    webhooks.drain(PATIENCE).await;
    assert_eq!(webhooks.counts(), WebhookCounts { sent: 2, ..WebhookCounts::default() });
}

#[tokio::test]
async fn more_events_than_one_batch_before_the_registration_arrive_in_order() {
    let mut back_end = BackEnd::new(&[]).await;
    let (_, log) = memory_log();
    fill_hall(&log, 300).await;
    let webhooks = start(&[&back_end.url], &log);
    hall(&log, RoomAction::Close).await;
    assert!(!webhooks.endpoints.are_registered(&log));

    for remaining in (0..300).rev() {
        assert_eq!(back_end.next().await.2.room.unwrap().num_participants, remaining);
    }
    assert_eq!(back_end.names(1).await, ["room_finished"]);
    webhooks.drain(PATIENCE).await;
    assert_eq!(webhooks.counts(), WebhookCounts { sent: 301, ..WebhookCounts::default() });
}

#[tokio::test]
async fn an_event_before_the_registration_reaches_old_and_new_receivers_once() {
    let (mut old, mut new) = (BackEnd::new(&[]).await, BackEnd::new(&[]).await);
    let (_, log) = memory_log();
    start(&[&old.url], &log).drain(PATIENCE).await;
    let webhooks = start(&[&old.url, &new.url], &log);
    hall(&log, create()).await;
    assert!(!webhooks.endpoints.are_registered(&log));
    webhooks.drain(PATIENCE).await;
    assert_eq!([old.names(1).await, new.names(1).await], [["room_started"]; 2]);
    assert_eq!(webhooks.counts().sent, 2);
}

#[tokio::test]
async fn without_a_leader_a_node_starts_and_its_events_wait_in_a_bounded_queue() {
    let mut back_end = BackEnd::new(&[]).await;
    let (memory, log) = memory_log();
    memory.set_has_leader(false);
    let webhooks = start(&[&back_end.url], &log);
    for number in 0..UNSUBMITTED_MAX + 2 {
        webhooks.notify_stream_fault(&"cam".into(), "hls", &number.to_string());
    }
    webhooks.registered().await;
    memory.set_has_leader(true);
    for number in 0..300 {
        let fault = json!({ "stream": "cam", "stage": "hls", "reason": number.to_string() });
        assert_eq!(back_end.json().await["fault"], fault);
    }
    assert_eq!(webhooks.counts().dropped, 2);
}

#[tokio::test]
async fn a_room_of_a_thousand_closes_without_a_loss() {
    let mut back_end = BackEnd::new(&[]).await;
    let (_, log) = memory_log();
    fill_hall(&log, 1_000).await;
    let webhooks = start(&[&back_end.url], &log);
    webhooks.registered().await;
    hall(&log, RoomAction::Close).await;
    for remaining in (0..1_000).rev() {
        let event = back_end.next().await.2;
        assert_eq!(event.room.unwrap().num_participants, remaining);
        let reason = event.participant.unwrap().disconnect_reason();
        assert_eq!(reason, pb::DisconnectReason::RoomDeleted);
    }
    assert_eq!(back_end.names(1).await, ["room_finished"]);
}

#[tokio::test]
async fn a_recording_has_its_released_fields() {
    let mut back_end = BackEnd::new(&[]).await;
    let webhooks = webhooks(&[&back_end.url]);
    let (stream, egress, room) = (Some("cam".into()), Some("MX_1".into()), Some("hall".into()));
    let source = RecordingSource { stream, egress, room };
    let file = RecordedFile {
        source,
        location: "/a".into(),
        ..RecordedFile::new("a.mp4".into(), 9, 2, 3)
    };
    webhooks.notify_recording(WebhookKind::RecordingFinished, &file);
    let body = back_end.json().await;
    let expected = json!({
        "stream": "cam", "bypass": "MX_1", "room": "hall", "name": "a.mp4", "bytes": 9,
        "beganAt": 2_000, "lastsMs": 3, "location": "/a",
    });
    assert_eq!(body["recording"], expected);
    assert_eq!(body["egressInfo"]["fileResults"][0]["filename"], "a.mp4");

    let failed = RecordedFile::failed(RecordingSource::default(), LogTime(1), "full".into());
    webhooks.notify_recording(WebhookKind::RecordingFailed, &failed);
    let body = back_end.json().await;
    assert_eq!((&body["recording"]["fault"], body.get("egressInfo")), (&json!("full"), None));
}

#[tokio::test]
async fn a_configuration_that_cannot_work_is_refused() {
    let (_, log) = memory_log();
    let new = |url: &str, api_key: &str| {
        let config =
            Config { urls: vec![url.to_owned()], api_key: api_key.to_owned(), ..Config::default() };
        Webhooks::start(config, platform_auth::fixtures::keys(), &log).map(drop)
    };
    for url in ["", "a", "ftp://a/", "file:///etc/passwd", "https://"] {
        assert!(matches!(new(url, KEY), Err(WebhookError::Address { index: 0 })), "{url}");
    }
    assert!(new("https://a.example/hook", KEY).is_ok());
    assert!(Webhooks::start(Config::default(), platform_auth::fixtures::keys(), &log).is_ok());
    let urls = vec!["http://a/".to_owned(); outbox::RECEIVERS_MAX + 1];
    let many = Webhooks::start(
        Config { urls, api_key: KEY.to_owned(), ..Config::default() },
        platform_auth::fixtures::keys(),
        &log,
    );
    assert!(matches!(many, Err(WebhookError::TooMany)));
}

#[tokio::test]
async fn a_stopping_node_writes_to_the_archive_at_once_and_a_failure_loses_nothing() {
    let (_memory, log) = memory_log();
    let archive = ArchiveConfig { location: "logs".into(), ..ArchiveConfig::default() };
    let config = Config { archive, ..Config::default() };
    let webhooks = Webhooks::start(config, Keys::default(), &log).unwrap();
    let (out, mut written) = mpsc::channel(8);
    let answers = Mutex::new(vec![Err("logs is away".to_owned())]);
    webhooks.write_archive_with(move |object| {
        out.try_send(object).unwrap();
        std::future::ready(answers.lock().unwrap().pop().unwrap_or(Ok(())))
    });
    webhooks.registered().await;
    hall(&log, create()).await;

    // The clock stands still, so neither the interval nor the job's back-off ever ends.
    let draining = tokio::spawn(async move { webhooks.drain(PATIENCE).await });
    let object = timeout(PATIENCE, written.recv()).await.unwrap().unwrap();
    let event: Value = serde_json::from_slice(&object.content).unwrap();
    assert_eq!((object.location.as_str(), &event["event"]), ("logs", &json!("room_started")));

    until(|| outbox::failures(&log.state()) == ["events cannot be archived: logs is away"]).await;
    let receiver =
        log.state().jobs.of_kind(Delivery::KIND).next().unwrap().spec::<Delivery>().unwrap();
    assert_eq!(log.read(move |rows| outbox::backlog(rows, receiver).entries).await, Ok(1));
    draining.abort();
}

//! Tests of callbacks in Tencent's format.

use cluster_log::MemoryLog;
use proto::{
    id::NodeId,
    recorded_file::{RecordedFile, RecordingSource},
    time::LogTime,
    utc::Utc,
};
use serde_json::json;
use state_machine::outbox::{Payload, Subject};
use state_registry::DOMAINS;
use state_streams::stream_sessions::{
    Change, ChangeKind, Feed, ReportId, Source, StreamSessionCommand, StreamSessions, Video,
};

use super::*;
use crate::{Config, Receivers};

const NOW_S: u64 = 1_800_000_000;
const MIDNIGHT_S: u64 = NOW_S - NOW_S % 86_400;
const NOW: LogTime = LogTime(NOW_S * 1_000);

fn receiver(events: &[&str]) -> TencentReceiver {
    TencentReceiver {
        url: "http://back-end.example/live".to_owned(),
        key: "key".to_owned(),
        events: events.iter().map(|name| (*name).to_owned()).collect(),
        app_id: 7,
        domain: "push.example.org".to_owned(),
    }
}

fn template(events: &[&str]) -> Template {
    Template::parse(receiver(events)).unwrap()
}

fn of_session(kind: WebhookKind, session: &Value) -> Webhook {
    let fields = vec![(stream_sessions::WEBHOOK_FIELD.to_owned(), session.to_string())];
    let payload = Payload { fields, ..Payload::new(kind, "show".into(), Subject::None) };
    Webhook { id: 1, created_at: NOW, payload }
}

fn screenshot(taken_s: u64) -> Webhook {
    of_file(WebhookKind::ScreenshotTaken, RecordedFile::new("a.jpg".to_owned(), 9, taken_s, 0))
}

fn of_file(kind: WebhookKind, file: RecordedFile) -> Webhook {
    let source = RecordingSource { stream: Some("show".into()), ..RecordingSource::default() };
    let payload = crate::body::recording(kind, &RecordedFile { source, ..file }, None);
    Webhook { id: 1, created_at: NOW, payload }
}

#[test]
fn the_end_of_a_push_has_its_cause_and_a_sequence_that_fits_a_signed_integer() {
    let session = json!({
        "id": "SS_ffffffffffffffff", "stream": "show", "node": 2, "address": "192.0.2.7",
        "query": "user=ada", "video": {"codec": "h264", "width": 160, "height": 120},
        "reason": "banned", "durationMs": 1_500,
    });
    let webhook = of_session(WebhookKind::StreamEnded, &session);

    let body = Callback::of(&template(&[]), &webhook).unwrap().signed(&template(&[]), None, NOW);

    let expected = json!({
        "event_type": 0, "appid": 7, "app": "push.example.org", "appname": "live",
        "stream_id": "show", "channel_id": "show", "event_time": NOW_S,
        "sequence": i64::MAX.to_string(), "node": "2", "user_ip": "192.0.2.7",
        "stream_param": "user=ada", "width": 160, "height": 120, "errcode": 10,
        "errmsg": "banned", "push_duration": "1500",
        "t": 1_800_000_600, "sign": "02904d9969790ed3bca635f8b8464a82",
    });
    assert_eq!(body, expected);
}

#[test]
fn a_later_attempt_has_a_later_signature_and_the_same_time_of_the_event() {
    let template = template(&[]);
    let webhook = of_session(WebhookKind::StreamStarted, &json!({"stream": "show"}));
    let callback = Callback::of(&template, &webhook).unwrap();

    let first = callback.signed(&template, None, NOW);
    let later = callback.signed(&template, None, NOW + Duration::from_hours(1));

    assert_eq!(later["t"], NOW_S + 3_600 + 600);
    assert_ne!(later["sign"], first["sign"]);
    assert_eq!(later["event_time"], first["event_time"]);
}

#[test]
fn a_receiver_gets_only_the_callbacks_that_it_names() {
    let gets = |events: &[&str], kind| {
        Callback::of(&template(events), &of_session(kind, &json!({"stream": "show"}))).is_some()
    };

    assert!(gets(&["end"], WebhookKind::StreamEnded));
    assert!(!gets(&["end"], WebhookKind::StreamStarted));
    assert!(!gets(&[], WebhookKind::StreamInterrupted));
}

#[tokio::test]
async fn a_file_has_the_size_and_query_of_its_own_session_and_of_no_later_one() {
    let (_memory, log) = MemoryLog::start(DOMAINS, NodeId(1), || NOW);
    let feed = Feed {
        source: Some(Source { query: "user=ada".to_owned(), ..Source::default() }),
        video: Some(Video { codec: "h264".to_owned(), width: 160, height: 120 }),
        ..Feed::default()
    };
    let kind = ChangeKind::Live(feed);
    let changes = vec![Change { stream: "show".into(), age_ms: 0, peak_viewers: 0, kind }];
    let id = ReportId { node: NodeId(1), incarnation: 1, sequence: 1 };
    log.submit::<StreamSessions>(&StreamSessionCommand::Report { id, changes }).await.unwrap();

    let own = body(&log, &template(&[]), &screenshot(NOW_S)).await.unwrap().unwrap();
    let older = body(&log, &template(&[]), &screenshot(NOW_S - 60)).await.unwrap().unwrap();

    assert_eq!((&own["width"], &own["stream_param"]), (&json!(160), &json!("user=ada")));
    assert_eq!((&older["width"], &older["stream_param"]), (&json!(0), &json!("")));

    // Each has 8 s of video. The first went on in this session, and the last over midnight.
    for (began_s, named_s, end_s, query) in [
        (NOW_S - 13, NOW_S + 4, NOW_S + 4, "user=ada"),
        (NOW_S - 30, NOW_S - 1, NOW_S - 1, ""),
        (NOW_S - 10, NOW_S - 1, NOW_S - 2, ""),
        (MIDNIGHT_S - 20, MIDNIGHT_S + 5, MIDNIGHT_S + 5, ""),
    ] {
        let [start, end] = [began_s, named_s].map(|s| Utc::from_unix_ms(s * 1_000).compact());
        let file = RecordedFile::new(format!("show_{start}_{end}.mp4"), 9, began_s, 8_000);
        let webhook = of_file(WebhookKind::RecordingFinished, file);
        let body = body(&log, &template(&[]), &webhook).await.unwrap().unwrap();
        assert_eq!((&body["end_time"], &body["stream_param"]), (&json!(end_s), &json!(query)));
    }
}

#[test]
fn a_receiver_that_cannot_work_is_refused_with_its_place_and_the_cause() {
    let refusal = |second: TencentReceiver| {
        let config = Config { tencent: vec![receiver(&[]), second], ..Config::default() };
        Receivers::parse(config).err().unwrap().to_string()
    };
    let other = || TencentReceiver { url: "http://other.example/".to_owned(), ..receiver(&[]) };

    for (second, cause) in [
        (TencentReceiver { key: " ".to_owned(), ..other() }, "its key is empty"),
        (TencentReceiver { events: vec!["start".to_owned()], ..other() }, "its events"),
        (TencentReceiver { url: "ftp://other.example/".to_owned(), ..other() }, "its url is not"),
        (receiver(&["end"]), "an earlier one"),
    ] {
        let refusal = refusal(second);
        assert!(refusal.contains("webhook.tencent[1]") && refusal.contains(cause), "{refusal}");
    }
}

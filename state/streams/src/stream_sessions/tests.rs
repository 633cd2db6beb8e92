//! Tests of sessions, by the webhooks that a receiver is owed.

use alloc::{format, string::String, vec, vec::Vec};
use core::time::Duration;

use proptest::prelude::*;
use proto::id::NodeId;
use serde_json::{Value, json};
use state_machine::{
    outbox::{self, Outbox, ReceiverId},
    testing::Replica,
};
use state_registry::DOMAINS;

use super::{
    Change, ChangeKind, ClientName, EndReason, Feed, KEPT_FOR, RESUME_WITHIN, ReportId, Source,
    StreamSessionCommand, StreamSessions, Video, open_sessions, rows, session,
};
use crate::stream_bans::{self, StreamBans, Target};

const RECEIVER: ReceiverId = ReceiverId(1);
const LOST: ChangeKind = ChangeKind::Lost(EndReason::Timeout);
const STOPPED: ChangeKind = ChangeKind::Ended(EndReason::Stopped);

struct Cluster {
    replica: Replica,
    incarnation: u64,
    sequence: u64,
}

impl Cluster {
    fn new() -> Self {
        let mut replica = Replica::new(DOMAINS);
        let register = outbox::OutboxCommand::Register { receivers: vec![RECEIVER], seed: 1 };
        replica.apply::<Outbox>(&register).unwrap();
        Self { replica, incarnation: 1, sequence: 0 }
    }

    fn report(&mut self, node: u16, kind: ChangeKind) {
        self.report_all(node, vec![change(kind)]);
    }

    fn report_all(&mut self, node: u16, changes: Vec<Change>) -> StreamSessionCommand {
        self.sequence += 1;
        let id =
            ReportId { node: NodeId(node), incarnation: self.incarnation, sequence: self.sequence };
        let command = StreamSessionCommand::Report { id, changes };
        self.replica.apply::<StreamSessions>(&command).unwrap();
        command
    }

    fn pass(&mut self, time: Duration, reachable: &[u16]) {
        self.replica.at = self.replica.at + time;
        self.replica.tick(reachable);
    }

    fn webhooks(&self) -> Vec<(String, Value)> {
        let entries = outbox::front(&self.replica.rows, RECEIVER, &"streams/show".into(), 1_000);
        let payloads = entries.into_iter().map(|entry| entry.webhook.payload);
        payloads.map(|it| (it.event, serde_json::from_str(&it.fields[0].1).unwrap())).collect()
    }

    /// The webhooks' names without `stream_`, each with its node.
    fn events(&self) -> String {
        let name = |(event, session): (String, Value)| {
            format!("{}@{}", event.trim_start_matches("stream_"), session["node"])
        };
        self.webhooks().into_iter().map(name).collect::<Vec<_>>().join(" ")
    }

    fn last(&self) -> Value {
        self.webhooks().pop().unwrap().1
    }
}

fn change(kind: ChangeKind) -> Change {
    Change { stream: "show".into(), age_ms: 0, peak_viewers: 0, kind }
}

fn feed() -> Feed {
    let source = Source {
        protocol: "rtmp".into(),
        address: "192.0.2.7".into(),
        query: "a=1".into(),
        client_name: None,
    };
    let video = Video { codec: "h264".into(), width: 160, height: 120 };
    Feed { source: Some(source), input: None, video: Some(video), audio: Some("aac".into()) }
}

fn live() -> ChangeKind {
    ChangeKind::Live(feed())
}

const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

#[test]
fn the_end_has_the_source_the_duration_and_the_peak() {
    let mut cluster = Cluster::new();
    cluster.pass(seconds(1), &[1]);
    cluster.report(1, live());
    let id = cluster.last()["id"].clone();
    cluster.pass(seconds(30), &[1]);
    cluster.report_all(1, vec![Change { age_ms: 2_000, peak_viewers: 3, ..change(STOPPED) }]);

    assert_eq!(cluster.events(), "started@1 ended@1");
    let expected = json!({
        "id": id, "stream": "show", "state": "ended", "node": 1,
        "protocol": "rtmp", "address": "192.0.2.7", "query": "a=1",
        "video": {"codec": "h264", "width": 160, "height": 120}, "audio": {"codec": "aac"},
        "startedAt": 1_000, "stoppedAt": 29_000, "durationMs": 28_000,
        "peakViewers": 3, "reason": "stopped",
    });
    assert_eq!(cluster.last(), expected);
}

#[test]
fn a_session_keeps_the_application_of_its_latest_encoder() {
    let mut in_app = feed();
    let client_name = ClientName { app: "shop".into(), stream: "cam".into() };
    in_app.source.as_mut().unwrap().client_name = Some(client_name);

    let mut cluster = Cluster::new();
    cluster.report(1, ChangeKind::live(in_app));
    let source = Some(Source { protocol: "egress".into(), ..Source::default() });
    cluster.report(1, ChangeKind::Live(Feed { source, input: Some("egress".into()), ..feed() }));
    assert_eq!([&cluster.last()["protocol"], &cluster.last()["query"]], ["egress", "a=1"]);
    cluster.report(1, STOPPED);
    assert_eq!([&cluster.last()["app"], &cluster.last()["streamInApp"]], ["shop", "cam"]);

    cluster.report(1, live());
    cluster.report(1, STOPPED);
    assert_eq!(cluster.last().get("app"), None);
}

#[test]
fn a_session_without_a_publisher_ends_once_and_is_forgotten_later() {
    let mut cluster = Cluster::new();
    cluster.report(1, live());
    cluster.report(1, LOST);
    cluster.pass(RESUME_WITHIN - Duration::from_millis(1), &[1]);
    assert_eq!(cluster.events(), "started@1 interrupted@1");

    cluster.pass(seconds(1), &[1]);
    cluster.replica.apply::<StreamSessions>(&StreamSessionCommand::Expire).unwrap();
    assert_eq!(cluster.events(), "started@1 interrupted@1 ended@1");
    assert_eq!(cluster.last()["reason"], "timeout");
    assert!(open_sessions(&cluster.replica.rows).is_empty());
    assert!(session(&cluster.replica.rows, "show").is_some());

    cluster.pass(KEPT_FOR, &[1]);
    assert_eq!(session(&cluster.replica.rows, "show"), None);
    assert_eq!(rows::count(&cluster.replica.rows), 0);
}

#[test]
fn a_silent_publisher_keeps_its_session() {
    let mut cluster = Cluster::new();
    cluster.report(1, live());
    cluster.report(1, ChangeKind::Silent);
    cluster.pass(seconds(25), &[1]);
    cluster.report(1, live());
    assert_eq!(cluster.events(), "started@1 interrupted@1 resumed@1");
}

#[test]
fn the_leader_ends_the_sessions_of_a_dead_node() {
    let mut cluster = Cluster::new();
    cluster.report(1, live());
    cluster.pass(seconds(3), &[2, 3]);
    cluster.pass(RESUME_WITHIN, &[2, 3]);
    cluster.report(1, STOPPED);

    assert_eq!(cluster.events(), "started@1 interrupted@1 ended@1");
    assert_eq!(cluster.last()["reason"], "node_lost");
    assert_eq!(cluster.replica.tick(&[2, 3]), 0);
}

#[test]
fn a_node_that_was_down_for_an_hour_neither_counts_that_time_nor_resumes() {
    let mut cluster = Cluster::new();
    cluster.report(1, live());
    cluster.pass(seconds(3_600), &[1]);
    cluster.incarnation = 2;
    cluster.report(1, live());

    assert_eq!(cluster.events(), "started@1 interrupted@1 ended@1 started@1");
    assert_eq!(cluster.webhooks()[2].1["durationMs"], 60_000);
    assert_ne!(cluster.webhooks()[0].1["id"], cluster.last()["id"]);
}

#[test]
fn a_change_of_node_gives_the_same_events_whichever_report_comes_first() {
    for reports in [[(1, LOST), (2, live())], [(2, live()), (1, LOST)]] {
        let mut cluster = Cluster::new();
        cluster.report(1, live());
        reports.into_iter().for_each(|(node, kind)| cluster.report(node, kind));
        cluster.pass(RESUME_WITHIN, &[2]);

        assert_eq!(cluster.events(), "started@1 interrupted@1 resumed@2");
        assert_eq!(cluster.webhooks()[0].1["id"], cluster.last()["id"]);
    }
}

#[test]
fn the_late_reports_of_an_earlier_publisher_do_not_disturb_a_later_one() {
    let mut cluster = Cluster::new();
    cluster.pass(seconds(30), &[2]);
    cluster.report(2, live());
    let late = [live(), STOPPED].map(|kind| Change { age_ms: 20_000, ..change(kind) });
    cluster.report_all(1, late.to_vec());
    assert_eq!(cluster.events(), "started@2");
}

#[test]
fn a_repeated_report_changes_nothing() {
    let mut cluster = Cluster::new();
    let report = cluster.report_all(1, vec![change(live()), change(STOPPED)]);
    cluster.replica.apply::<StreamSessions>(&report).unwrap();
    assert_eq!(cluster.events(), "started@1 ended@1");
}

#[test]
fn another_input_is_a_switch_and_a_slate_keeps_the_encoder_before_it() {
    let mut cluster = Cluster::new();
    for (input, source) in [("primary", feed().source), ("primary", None), ("slate", None)] {
        cluster.report(1, ChangeKind::Live(Feed { input: Some(input.into()), source, ..feed() }));
    }
    assert_eq!(cluster.events(), "started@1 switched@1");
    assert_eq!(cluster.last()["input"], "slate");
    assert_eq!(cluster.last()["address"], "192.0.2.7");
}

#[test]
fn a_disconnection_ends_the_session_whatever_is_reported_next() {
    let disconnect = stream_bans::StreamBanCommand::Disconnect(Target::stream("show".into()));
    for (before, after, events) in [
        (live(), (1, STOPPED), "started@1 ended@1"),
        (live(), (1, LOST), "started@1 ended@1"),
        (live(), (2, live()), "started@1 ended@1 started@2"),
        (LOST, (1, STOPPED), "started@1 interrupted@1 ended@1"),
    ] {
        let mut cluster = Cluster::new();
        cluster.report(1, live());
        cluster.report(1, before);
        cluster.replica.apply::<StreamBans>(&disconnect).unwrap();
        cluster.report(after.0, after.1);

        assert_eq!(cluster.events(), events);
        assert!(cluster.webhooks().iter().any(|(_, session)| session["reason"] == "disconnected"));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn every_session_starts_once_and_ends_once_whatever_nodes_report(
        steps in prop::collection::vec((1..3_u16, 0..7_u8, 0..12_000_u64), 0..40),
    ) {
        let mut cluster = Cluster::new();
        for (node, step, ms) in steps {
            let kinds = [live(), live(), ChangeKind::Silent, LOST, STOPPED];
            match kinds.into_iter().nth(step.into()) {
                Some(kind) => {
                    cluster.report_all(node, vec![Change { age_ms: ms, ..change(kind) }]);
                }
                None if step == 5 => cluster.incarnation += 1,
                None => cluster.pass(Duration::from_millis(ms), &[node]),
            }
        }
        cluster.pass(seconds(0), &[3]);
        cluster.pass(RESUME_WITHIN, &[3]);

        let mut before = (String::from("stream_ended"), Value::Null);
        for (event, session) in cluster.webhooks() {
            let allowed: &[&str] = match before.0.as_str() {
                "stream_ended" => &["stream_started"],
                "stream_interrupted" => &["stream_resumed", "stream_ended"],
                _ => &["stream_interrupted", "stream_ended"],
            };
            prop_assert!(allowed.contains(&event.as_str()), "{}", cluster.events());
            prop_assert_eq!(session["id"] != before.1["id"], event == "stream_started");
            before = (event, session);
        }
        prop_assert_eq!(before.0, "stream_ended");
    }
}

//! Tests of what requests are read as, and of the answers.

use proto::{id::NodeId, time::LogTime};
use serde_json::{Value, json};
use state_streams::{
    stream_sessions::{EndReason, Feed, Session, SessionState},
    stream_viewers::{Minute, Viewing},
};

use super::Action;
use crate::Buckets;

/// 2027-01-15T08:00:00Z.
const NOW: LogTime = LogTime(1_800_000_000_000);

struct NoBuckets;

impl Buckets for NoBuckets {
    fn location(&self, _: &str) -> Option<String> {
        None
    }

    fn bucket(&self, _: &str) -> (String, String) {
        Default::default()
    }
}

fn read(name: &str, body: &Value) -> Result<Action, String> {
    let action = Action::read(&NoBuckets, name, body.to_string().as_bytes());
    action.map_err(|failure| format!("{}: {failure}", failure.code()))
}

fn session(stream: &str, state: SessionState) -> Session {
    Session {
        id: String::new(),
        stream: stream.into(),
        node: NodeId(1),
        state,
        started_at: NOW,
        resumed_at: NOW,
        ordered_end: None,
        feed: Feed::default(),
        peak_viewers: 0,
    }
}

/// The points for a request, if 2 viewers by RTMP and 1 by WHEP watched in the last whole minute.
fn points(request: &Value) -> Value {
    let Ok(Action::DescribePlayback(query)) = read("DescribeStreamPlayInfoList", request) else {
        panic!("{request} is refused");
    };
    let viewing = |peak_viewers, bytes| Viewing { peak_viewers, watched_s: 60, bytes };
    let protocols = [viewing(2, 15_000_000), viewing(0, 0), viewing(0, 0), viewing(1, 7_500_000)];
    let history = [Minute { number: Minute::number_at(NOW) - 1, peak_viewers: 3, protocols }];
    query.answer(&query.time(NOW).unwrap(), &history)["DataInfoList"].clone()
}

#[test]
fn what_is_wrong_or_not_carried_out_is_refused_by_name() {
    let two_days = json!({"StartTime": "2027-01-01 00:00:00", "EndTime": "2027-01-03 00:00:00"});
    for (name, body, refusal) in [
        ("DropLiveStream", json!({"AppName": "live"}), "MissingParameter: StreamName"),
        ("DropLiveStream", json!({"StreamName": "a/b"}), "InvalidParameter.InvalidStreamName"),
        ("DropLiveStream", json!({"AppName": "tv"}), "UnsupportedOperation: AppName"),
        ("ResumeLiveStream", json!({"Reason": "a"}), "UnknownParameter: Reason"),
        (
            "ForbidLiveStream",
            json!({"StreamName": "a", "ResumeTime": "2027-01-15 16:00:00"}),
            "InvalidParameterValue: ResumeTime",
        ),
        (
            "DescribeLiveStreamOnlineList",
            json!({"PageSize": 300_001}),
            "InvalidParameterValue: PageSize",
        ),
        ("DescribeStreamPlayInfoList", json!({}), "MissingParameter: StartTime"),
        ("DescribeStreamPlayInfoList", json!({"StartTime": "1800000000"}), "InvalidParameterValue"),
        ("DescribeStreamPlayInfoList", two_days, "InvalidParameterValue: EndTime"),
        ("CreateCommonMixStream", json!({}), "UnsupportedOperation"),
    ] {
        let error = read(name, &body).unwrap_err();
        assert!(error.starts_with(refusal), "{name} {body}: {error}");
    }
}

#[test]
fn the_end_of_a_ban_may_have_any_offset() {
    for time in ["2027-01-15T08:00:00Z", "2027-01-15T09:00:00+01:00"] {
        let action = read("ForbidLiveStream", &json!({"StreamName": "a", "ResumeTime": time}));
        let expected = Action::Ban { stream: "a".into(), until: Some(NOW), reason: String::new() };
        assert_eq!(action, Ok(expected), "{time}");
    }
}

#[test]
fn only_streams_with_a_publisher_are_counted_and_paged() {
    let request = json!({"PageNum": 2, "PageSize": 2});
    let Ok(Action::ListOnline(query)) = read("DescribeLiveStreamOnlineList", &request) else {
        panic!("it is refused");
    };
    let lost = SessionState::Interrupted { since: NOW, until: NOW, reason: EndReason::Timeout };
    let sessions = vec![
        session("a", SessionState::Live),
        session("b", lost),
        session("c", SessionState::Silent { since: NOW }),
        session("d", SessionState::Live),
    ];

    let expected = json!({
        "TotalNum": 3, "TotalPage": 2, "PageNum": 2, "PageSize": 2,
        "OnlineInfo": [{
            "StreamName": "d", "AppName": "live", "DomainName": "example.org", "PushToDelay": 0,
            "PublishTimeList": [{"PublishTime": "2027-01-15T08:00:00Z"}],
        }],
    });
    assert_eq!(query.answer(sessions, "example.org"), expected);
}

#[test]
fn every_minute_until_now_has_a_point_whose_time_is_written_as_in_the_request() {
    let request = json!({"StartTime": "2027-01-15 15:58:30", "EndTime": "2027-01-15 17:00:00"});
    let expected = json!([
        {"Time": "2027-01-15 15:58:00", "Online": 0, "Flux": 0.0, "Bandwidth": 0.0},
        {"Time": "2027-01-15 15:59:00", "Online": 3, "Flux": 22.5, "Bandwidth": 3.0},
        {"Time": "2027-01-15 16:00:00", "Online": 0, "Flux": 0.0, "Bandwidth": 0.0},
    ]);
    assert_eq!(points(&request), expected);
}

#[test]
fn a_service_name_tells_webrtc_from_the_other_protocols() {
    let time = "2027-01-15T07:59:00Z";
    let of = |service: &str| {
        points(&json!({"StartTime": time, "EndTime": time, "ServiceName": service}))
    };

    assert_eq!(of("LEB"), json!([{"Time": time, "Online": 1, "Flux": 7.5, "Bandwidth": 1.0}]));
    assert_eq!(of("LVB"), json!([{"Time": time, "Online": 2, "Flux": 15.0, "Bandwidth": 2.0}]));
}

//! Tests of details and reminders.

use alloc::{format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{error::ErrorCode, id::NodeId};
use state_machine::{
    blobs::{self, BlobCommand, Blobs, Place},
    jobs::{self, Jobs},
    testing::Replica,
    web_push::Subscription,
};
use state_registry::DOMAINS;

use super::{
    REMINDER_KEPT_FOR, REMINDERS_OF_SOURCE_IN_ALL_MAX, REMINDERS_OF_SOURCE_MAX, Reminder,
    SendReminders, StreamDetails, StreamDetailsCommand, StreamDetailsDomain, TAKEN_MAX,
    TITLE_BYTES_MAX, details, page, poster, room_of, stream_of,
};
use crate::stream_sessions::{self, Change, ChangeKind, Feed, ReportId, StreamSessions};

fn titled(stream: &str, title: &str) -> StreamDetailsCommand {
    StreamDetailsCommand::Put(StreamDetails {
        stream: stream.into(),
        title: title.into(),
        description: String::new(),
        starts_at: None,
        has_chat: false,
    })
}

fn remind(stream: &str, browser: u32, source: u16) -> StreamDetailsCommand {
    let endpoint = format!("https://push.example/{browser}");
    let subscription =
        Subscription { endpoint, p256dh: Vec::new(), auth: [0; 16], page: String::new() };
    StreamDetailsCommand::Remind {
        stream: stream.into(),
        reminder: Reminder { subscription, source },
    }
}

fn refusal(replica: &mut Replica, command: &StreamDetailsCommand) -> Option<ErrorCode> {
    replica.apply::<StreamDetailsDomain>(command).err().map(|error| error.code)
}

fn take(replica: &mut Replica, stream: &str) -> usize {
    replica
        .apply::<StreamDetailsDomain>(&StreamDetailsCommand::TakeReminders(stream.into()))
        .unwrap()
        .len()
}

#[test]
fn details_are_replaced_listed_and_removed_with_their_own_reminders() {
    let mut replica = Replica::new(DOMAINS);
    for command in [titled("show", "Old"), titled("show", "New"), titled("show2", "Other")] {
        assert_eq!(refusal(&mut replica, &command), None);
    }
    let too_long = titled("show", &"x".repeat(TITLE_BYTES_MAX + 1));
    assert_eq!(refusal(&mut replica, &too_long), Some(ErrorCode::FieldLength));
    assert_eq!(details(&replica.rows, "show").unwrap().title, "New");
    assert_eq!(page(&replica.rows, "", "show2", 10).len(), 1);

    for command in
        [remind("show", 1, 1), remind("show2", 1, 1), StreamDetailsCommand::Remove("show".into())]
    {
        assert_eq!(refusal(&mut replica, &command), None);
    }
    assert_eq!(refusal(&mut replica, &remind("show", 1, 1)), Some(ErrorCode::NotFound));
    assert_eq!((take(&mut replica, "show"), take(&mut replica, "show2")), (0, 1));
    assert_eq!(stream_of(room_of(&"show".into()).as_str()), Some("show".into()));
}

#[test]
fn one_network_cannot_use_up_the_reminders_of_a_stream() {
    let mut replica = Replica::new(DOMAINS);
    assert_eq!(refusal(&mut replica, &titled("show", "")), None);
    for browser in 0..REMINDERS_OF_SOURCE_MAX {
        assert_eq!(refusal(&mut replica, &remind("show", browser, 1)), None);
    }

    assert_eq!(refusal(&mut replica, &remind("show", 9_000, 1)), Some(ErrorCode::TooMany));
    assert_eq!(refusal(&mut replica, &remind("show", 0, 1)), None, "a repetition adds none");
    assert_eq!(refusal(&mut replica, &remind("show", 9_000, 2)), None);

    assert_eq!(take(&mut replica, "show"), TAKEN_MAX);
    assert_eq!(refusal(&mut replica, &remind("show", 9_001, 1)), None);
}

#[test]
fn a_start_queues_a_job_only_for_a_stream_that_somebody_waits_for() {
    let mut replica = Replica::new(DOMAINS);
    let endpoint = "https://push.example/1".into();
    for command in [
        titled("show", ""),
        titled("quiet", ""),
        remind("show", 1, 1),
        remind("quiet", 1, 1),
        StreamDetailsCommand::Forget { stream: "quiet".into(), endpoint },
    ] {
        assert_eq!(refusal(&mut replica, &command), None);
    }

    let start = |stream: &str| {
        let kind = ChangeKind::Live(Feed::default());
        Change { stream: stream.into(), age_ms: 0, peak_viewers: 0, kind }
    };
    let id = ReportId { node: NodeId(1), incarnation: 1, sequence: 1 };
    let changes = vec![start("show"), start("quiet")];
    replica
        .apply::<StreamSessions>(&stream_sessions::StreamSessionCommand::Report { id, changes })
        .unwrap();

    for (stream, is_queued) in [("show", true), ("quiet", false)] {
        let job = replica.apply::<Jobs>(&jobs::remove::<SendReminders>(stream)).unwrap();
        assert_eq!(job.is_some(), is_queued, "{stream}");
    }
}

#[test]
fn one_network_cannot_use_up_the_reminders_of_the_cluster() {
    let mut replica = Replica::new(DOMAINS);
    for number in 0..REMINDERS_OF_SOURCE_IN_ALL_MAX / REMINDERS_OF_SOURCE_MAX {
        let stream = format!("show{number}");
        assert_eq!(refusal(&mut replica, &titled(&stream, "")), None);
        for browser in 0..REMINDERS_OF_SOURCE_MAX {
            assert_eq!(refusal(&mut replica, &remind(&stream, browser, 1)), None);
        }
    }

    assert_eq!(refusal(&mut replica, &titled("last", "")), None);
    assert_eq!(refusal(&mut replica, &remind("last", 0, 1)), Some(ErrorCode::TooMany));
    assert_eq!(refusal(&mut replica, &remind("last", 0, 2)), None);

    replica.at = replica.at + REMINDER_KEPT_FOR;
    replica.tick(&[1]);
    assert_eq!(refusal(&mut replica, &remind("last", 1, 1)), None, "expiry makes room");
}

#[test]
fn a_reminder_expires_unless_it_is_renewed_or_its_start_is_announced_for_later() {
    let mut replica = Replica::new(DOMAINS);
    let StreamDetailsCommand::Put(plain) = titled("announced", "") else {
        panic!("it writes a card")
    };
    let announced = StreamDetails { starts_at: Some(replica.at + REMINDER_KEPT_FOR), ..plain };
    for command in [titled("old", ""), titled("renewed", ""), StreamDetailsCommand::Put(announced)]
    {
        assert_eq!(refusal(&mut replica, &command), None);
    }
    let streams = ["old", "renewed", "announced"];
    for stream in streams {
        assert_eq!(refusal(&mut replica, &remind(stream, 1, 1)), None);
    }

    replica.at = replica.at + REMINDER_KEPT_FOR / 2;
    assert_eq!(replica.tick(&[1]), 0);
    assert_eq!(refusal(&mut replica, &remind("renewed", 1, 2)), None);

    replica.at = replica.at + REMINDER_KEPT_FOR / 2;
    assert_eq!(replica.tick(&[1]), 1);
    assert_eq!(streams.map(|stream| take(&mut replica, stream)), [0, 1, 1]);

    replica.at = replica.at + REMINDER_KEPT_FOR;
    assert_eq!(replica.tick(&[1]), 0, "what was taken leaves nothing due");

    let forget = StreamDetailsCommand::Forget {
        stream: "old".into(),
        endpoint: "https://push.example/1".into(),
    };
    assert_eq!(refusal(&mut replica, &forget), Some(ErrorCode::NotFound));
}

#[test]
fn a_poster_holds_its_blob_until_it_is_replaced_or_the_details_are_removed() {
    let mut replica = Replica::new(DOMAINS);
    let set =
        |blob: &str| StreamDetailsCommand::SetPoster { stream: "show".into(), blob: blob.into() };
    assert_eq!(refusal(&mut replica, &set("first")), Some(ErrorCode::FileNotFound));
    assert_eq!(details(&replica.rows, "show"), None);

    for id in ["first", "second"] {
        let create = BlobCommand::Create {
            id: id.into(),
            bytes: 9,
            sha256: [0; 32],
            place: Place::Bucket,
            unused_for: Duration::from_hours(1),
        };
        replica.apply::<Blobs>(&create).unwrap();
        replica.apply::<Blobs>(&BlobCommand::Store { id: id.into(), nodes: Vec::new() }).unwrap();
        assert_eq!(refusal(&mut replica, &set(id)), None);
    }
    let references = |replica: &Replica| {
        ["first", "second"].map(|id| blobs::get(&replica.rows, id).unwrap().references)
    };
    assert_eq!(references(&replica), [0, 1]);

    assert_eq!(refusal(&mut replica, &StreamDetailsCommand::Remove("show".into())), None);
    assert_eq!(references(&replica), [0, 0]);
    assert_eq!(poster(&replica.rows, "show"), None);
}

//! Tests of the history's rules, its bounds and its series.

use alloc::{boxed::Box, format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    id::NodeId,
    room::{
        LeaveReason, Participant, RoomSettings,
        command::{ParticipantAction, RoomAction},
    },
    store::space,
    time::LogTime,
};
use state_machine::testing::Replica;
use state_registry::DOMAINS;

use super::*;

const DAY: Duration = Duration::from_hours(24);

/// Joins with the sid `PA_` and `session`, whose part before a dot is the identity.
fn join(replica: &mut Replica, room: &str, session: &str, node: u16) {
    let identity = session.split('.').next().unwrap();
    let participant = Participant::new(format!("PA_{session}").into(), identity.into());
    let action = RoomAction::Join {
        room_sid: format!("RM_{room}_{session}").into(),
        create: Some(RoomSettings::default()),
        participant: Box::new(Participant { node: NodeId(node), ..participant }),
    };
    replica.room(room, action).unwrap();
}

fn act(replica: &mut Replica, room: &str, identity: &str, action: ParticipantAction) {
    let action = RoomAction::Participant { identity: identity.into(), sid: None, action };
    replica.room(room, action).unwrap();
}

fn leave(replica: &mut Replica, room: &str, identity: &str, reason: LeaveReason) {
    act(replica, room, identity, ParticipantAction::Leave { reason });
}

fn report(replica: &mut Replica, session: &str, is_stopping: bool, samples: Vec<Sample>) {
    let session = format!("PA_{session}").into();
    let sessions = vec![SessionReport { session, device: None, samples }];
    let report = Report { node: NodeId(2), is_stopping, sessions };
    replica.apply::<CallHistory>(&CallHistoryCommand::Report(report)).unwrap();
}

fn configure(replica: &mut Replica, settings: Settings) {
    replica.apply::<CallHistory>(&CallHistoryCommand::Configure(settings)).unwrap();
}

fn all_calls(replica: &Replica) -> Vec<Call> {
    calls(&replica.rows, &CallFilter::default(), None, 100).items
}

fn latest_sessions(replica: &Replica) -> Vec<(Session, Vec<Sample>)> {
    sessions(&replica.rows, &all_calls(replica)[0], None, None, 100).items
}

/// Identity, reason and findings of each session of the latest call.
fn story(replica: &Replica) -> Vec<String> {
    let line = |(session, series): &(Session, Vec<Sample>)| {
        let kinds: Vec<_> = findings(session, series).iter().map(|found| found.kind).collect();
        format!("{} {} {kinds:?}", session.identity, session.leave_reason().unwrap_or("present"))
    };
    latest_sessions(replica).iter().map(line).collect()
}

fn row_count(replica: &Replica) -> usize {
    let prefix = [space::DOMAINS, CallHistory::TAG];
    replica.rows.iter().filter(|(key, _)| key.starts_with(&prefix)).count()
}

/// The sample of the five seconds with this index.
fn sample(index: u64, down_loss_permille: u32) -> Sample {
    let down_kbps = 900 + u32::try_from(index * 37 % 200).unwrap();
    let at = LogTime(index * 5_000);
    Sample { at, duration_ms: 5_000, down_loss_permille, down_kbps, ..Sample::default() }
}

#[test]
fn a_call_lasts_from_the_first_join_to_the_last_departure() {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    assert_eq!(all_calls(&replica), []);

    replica.at = LogTime(1_000);
    join(&mut replica, "hall", "teacher", 1);
    join(&mut replica, "hall", "pupil.1", 2);
    act(&mut replica, "hall", "pupil", ParticipantAction::Activate);
    leave(&mut replica, "hall", "pupil", LeaveReason::SignalLost);

    replica.at = LogTime(2_000);
    join(&mut replica, "hall", "pupil.2", 2);
    leave(&mut replica, "hall", "pupil", LeaveReason::MediaFailed);
    leave(&mut replica, "hall", "teacher", LeaveReason::ClientInitiated);
    replica.at = LogTime(9_000);
    replica.room("hall", RoomAction::Close).unwrap();

    let call = call(&replica.rows, "RM_1").unwrap();
    assert_eq!((call.started_at, call.ended_at), (LogTime(1_000), Some(LogTime(2_000))));
    assert_eq!((call.participants, call.peak, call.sessions, call.troubled_sessions), (2, 2, 3, 2));
    assert_eq!(latest_sessions(&replica)[1].0.returned_at, Some(LogTime(2_000)));
    let expected = [
        "teacher left []",
        "pupil signal_lost [ConnectionLost]",
        "pupil media_failed [NeverConnected]",
    ];
    assert_eq!(story(&replica), expected);
}

#[test]
fn a_node_that_sessions_leave_is_called_lost_only_if_it_vanishes_unannounced() {
    let story_with = |is_stopping: bool, reachable: &[u16]| {
        let mut replica = Replica::new(DOMAINS);
        for session in ["migrates", "rejoins.1"] {
            join(&mut replica, "hall", session, 2);
            report(&mut replica, session, is_stopping, Vec::new());
        }
        act(&mut replica, "hall", "migrates", ParticipantAction::Migrate { node: NodeId(1) });
        join(&mut replica, "hall", "rejoins.2", 1);
        replica.tick(reachable);

        // A later death has nothing to do with these sessions.
        replica.at = LogTime(60_000);
        replica.tick(reachable);
        assert_eq!(replica.tick(&[1]), 0);
        story(&replica)[..2].join(", ")
    };

    let lost = "migrates present [NodeLost(NodeId(2))], rejoins node_lost [NodeLost(NodeId(2))]";
    assert_eq!(story_with(false, &[1]), lost);
    assert_eq!(story_with(true, &[1]), "migrates present [], rejoins node_stopped []");
    assert_eq!(story_with(false, &[1, 2]), "migrates present [], rejoins replaced []");
}

#[test]
fn a_short_incident_keeps_its_edges_in_a_series_of_eight_hours() {
    let mut series = Vec::new();
    for index in 0..5_760 {
        let noise = u32::try_from(index * 7 % 11).unwrap();
        let loss = if (1_000..1_003).contains(&index) { 200 } else { noise };
        samples::append(&mut series, &[sample(index, loss)]);
    }
    assert_eq!(series.len(), SAMPLES_MAX);

    let mut replica = Replica::new(DOMAINS);
    join(&mut replica, "hall", "pupil", 2);
    let found = findings(&latest_sessions(&replica)[0].0, &series);
    let (from, until) = (LogTime(5_000_000), Some(LogTime(5_015_000)));
    assert_eq!(found, [Finding { kind: FindingKind::DownLoss(200), from, until }]);
}

#[test]
fn a_repeated_report_changes_nothing_and_a_late_one_counts() {
    let mut replica = Replica::new(DOMAINS);
    join(&mut replica, "hall", "pupil", 2);
    replica.room("hall", RoomAction::Close).unwrap();

    report(&mut replica, "pupil", false, vec![sample(0, 0), sample(1, 300)]);
    let once = replica.rows.clone();
    report(&mut replica, "pupil", false, vec![sample(0, 0), sample(1, 300)]);
    report(&mut replica, "stranger", false, vec![sample(2, 0)]);

    assert_eq!(replica.rows, once);
    assert_eq!(story(&replica), ["pupil room_deleted [DownLoss(300)]"]);
    assert_eq!(all_calls(&replica)[0].troubled_sessions, 1);
}

/// Opens a room with one participant who has this display name.
fn join_as(replica: &mut Replica, room: &str, identity: &str, name: &str) {
    let participant = Participant::new(format!("PA_{room}_{identity}").into(), identity.into());
    let action = RoomAction::Join {
        room_sid: format!("RM_{room}").into(),
        create: Some(RoomSettings::default()),
        participant: Box::new(Participant { name: name.into(), ..participant }),
    };
    replica.room(room, action).unwrap();
}

fn search(words: &str) -> CallFilter {
    CallFilter { words: Some(words.into()), ..CallFilter::default() }
}

#[test]
fn a_search_finds_a_part_of_a_rooms_name_or_of_one_participants() {
    let mut replica = Replica::new(DOMAINS);
    join_as(&mut replica, "Class 4b", "host-1", "José García");
    join_as(&mut replica, "Class 4b", "guest-LeeQ7w2Zk9Xm4T0aBcDe", "Ada King");
    join_as(&mut replica, "四年级数学", "user-4711", "Ada Lee");
    let rooms = |filter: CallFilter| -> Vec<String> {
        let found = calls(&replica.rows, &filter, None, 10).items;
        found.iter().map(|call| call.room.as_str().into()).collect()
    };

    assert_eq!(rooms(search("class")), ["Class 4b"]);
    assert_eq!(rooms(search("数学")), ["四年级数学"]);
    assert_eq!(rooms(search("garcia JOSE")), ["Class 4b"]);
    assert_eq!(rooms(search("4711")), ["四年级数学"]);
    assert_eq!(rooms(search("lee")), ["四年级数学"], "not the random letters of an identity");
    assert_eq!(rooms(search("ada")), ["四年级数学", "Class 4b"]);
    assert_eq!(rooms(search("ada class")), ["Class 4b"]);
    assert_eq!(rooms(search(" ")).len(), 2);
    assert!(rooms(search("ada garcia")).is_empty(), "the words of two people");
    assert_eq!(rooms(CallFilter { room: Some("Class 4b".into()), ..search("ada") }), ["Class 4b"]);
}

#[test]
fn a_search_through_many_sessions_goes_on_on_the_next_page() {
    let mut replica = Replica::new(DOMAINS);
    join_as(&mut replica, "yard", "ada", "");
    for number in 0..ROOM_SESSIONS_MAX {
        join(&mut replica, "hall", &format!("restless.{number}"), 1);
    }

    let first = calls(&replica.rows, &search("ada"), None, 10);
    assert!(first.items.is_empty() && first.next.is_some());
    let second = calls(&replica.rows, &search("ada"), first.next, 10);
    assert_eq!((second.items[0].room.as_str(), second.next), ("yard", None));
}

#[test]
fn retention_counts_for_each_session_and_leaves_no_row_behind() {
    let mut replica = Replica::new(DOMAINS);
    join(&mut replica, "hall", "teacher", 1);
    join(&mut replica, "hall", "pupil", 2);
    report(&mut replica, "pupil", false, vec![sample(0, 0)]);
    leave(&mut replica, "hall", "pupil", LeaveReason::ClientInitiated);

    replica.at = LogTime(0) + DAY * 7;
    assert_eq!(replica.tick(&[1]), 0);
    replica.at = LogTime(0) + DAY * 8;
    replica.tick(&[1]);
    assert_eq!(story(&replica), ["teacher present []"]);

    replica.room("hall", RoomAction::Close).unwrap();
    replica.at = LogTime(0) + DAY * 16;
    replica.tick(&[1]);
    assert_eq!((row_count(&replica), replica.tick(&[1])), (1, 0), "only the head stays");
}

#[test]
fn beyond_the_limit_the_sessions_that_ended_first_give_way() {
    let mut replica = Replica::new(DOMAINS);
    configure(&mut replica, Settings { sessions_max: 2, ..Settings::DEFAULT });
    join(&mut replica, "open", "teacher", 1);
    for room in ["first", "second"] {
        join(&mut replica, room, room, 1);
        replica.room(room, RoomAction::Close).unwrap();
    }
    replica.tick(&[1]);

    let rooms: Vec<_> = all_calls(&replica).into_iter().map(|call| call.room).collect();
    assert_eq!(rooms, ["second".into(), "open".into()]);
}

#[test]
fn one_room_keeps_no_more_than_its_share() {
    let mut replica = Replica::new(DOMAINS);
    for number in 0..ROOM_SESSIONS_MAX + 3 {
        join(&mut replica, "hall", &format!("restless.{number}"), 1);
    }
    assert_eq!(all_calls(&replica)[0].kept_sessions, ROOM_SESSIONS_MAX + 1);
    assert_eq!(latest_sessions(&replica)[0].0.id.as_str(), "PA_restless.2");
}

/// A history of 100 sessions, in which Ada has left the rooms `yard` and `hall`.
fn small_history() -> Replica {
    let mut replica = Replica::new(DOMAINS);
    configure(&mut replica, Settings { sessions_max: 100, ..Settings::DEFAULT });
    for room in ["yard", "hall"] {
        visit(&mut replica, room, "ada", 0);
    }
    replica
}

fn visit(replica: &mut Replica, room: &str, identity: &str, number: u64) {
    replica.at = replica.at + Duration::from_millis(1);
    join(replica, room, &format!("{identity}.{room}{number}"), 1);
    leave(replica, room, identity, LeaveReason::ClientInitiated);
    replica.tick(&[1]);
}

fn rooms_with_ada(replica: &Replica) -> Vec<String> {
    let filter = CallFilter { identity: Some("ada".into()), ..CallFilter::default() };
    let found = calls(&replica.rows, &filter, None, 100).items;
    found.iter().map(|call| call.room.as_str().into()).collect()
}

#[test]
fn somebody_who_joins_again_and_again_displaces_only_their_own_sessions() {
    let mut replica = small_history();
    for number in 0..130 {
        visit(&mut replica, "hall", "restless", number);
    }
    for number in 0..130 {
        visit(&mut replica, &format!("group-{number}"), "restless", number);
    }
    assert_eq!(rooms_with_ada(&replica), ["hall", "yard"]);
    assert!((100..=101).contains(&rows::head(&replica.rows).sessions));
}

#[test]
fn a_meeting_with_ever_new_identities_and_rooms_displaces_only_its_own_sessions() {
    let mut replica = small_history();
    for number in 0..130 {
        let breakout = format!("hall~breakout-{number}");
        visit(&mut replica, breakout.as_str(), &format!("guest-{number}"), number);
    }
    assert_eq!(rooms_with_ada(&replica), ["yard"]);

    configure(&mut replica, Settings { retention_days: 0, ..Settings::DEFAULT });
    replica.at = replica.at + DAY;
    while replica.tick(&[1]) > 0 {}
    assert_eq!(row_count(&replica), 1, "only the head stays");
}

#[test]
fn without_a_retention_nothing_is_recorded() {
    let mut replica = Replica::new(DOMAINS);
    configure(&mut replica, Settings { retention_days: 0, ..Settings::DEFAULT });
    join(&mut replica, "hall", "teacher", 1);
    report(&mut replica, "teacher", false, vec![sample(0, 0)]);
    assert_eq!(row_count(&replica), 1);
}

#[test]
fn calls_are_found_by_room_and_identity_page_by_page() {
    let mut replica = Replica::new(DOMAINS);
    for (room, session) in [("a", "x.1"), ("b", "x.2"), ("a", "y.3"), ("a", "x.4"), ("ab", "xy.5")]
    {
        join(&mut replica, room, session, 1);
        join(&mut replica, room, &format!("{session}.again"), 1);
        replica.room(room, RoomAction::Close).unwrap();
    }

    let pages = |room: Option<&str>, identity: Option<&str>| {
        let identity = identity.map(Into::into);
        let filter = CallFilter { room: room.map(Into::into), identity, ..CallFilter::default() };
        let mut pages: Vec<Vec<u64>> = Vec::new();
        let mut after = None;
        loop {
            let page = calls(&replica.rows, &filter, after, 2);
            pages.push(page.items.iter().map(|call| call.number).collect());
            after = page.next;
            if after.is_none() {
                return pages;
            }
        }
    };
    assert_eq!(pages(None, None), [vec![5, 4], vec![3, 2], vec![1]]);
    assert_eq!(pages(Some("a"), None), [vec![4, 3], vec![1]]);
    assert_eq!(pages(None, Some("x")), [vec![4, 2], vec![1]]);
    assert_eq!(pages(Some("a"), Some("x")), [vec![4, 1]]);
}

#[test]
fn a_client_that_closes_its_socket_before_any_media_has_never_connected() {
    let mut replica = Replica::new(DOMAINS);
    join(&mut replica, "hall", "pupil", 1);
    leave(&mut replica, "hall", "pupil", LeaveReason::SignalLost);

    assert_eq!(story(&replica), ["pupil signal_lost [NeverConnected]"]);
}

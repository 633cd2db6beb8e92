//! Tests of the egress lifecycle.

use alloc::{collections::BTreeSet, vec, vec::Vec};
use core::time::Duration;

use proto::{
    egress::{
        EgressCommand, EgressSpec, EgressState, EndReason, File, PendingOutput, PushState,
        Recording, Reject, Target, Thumbnails, VideoSpec,
        command::{EgressAction, EgressHealth, Quota, Start, StreamNaming},
        event::EventKind,
        model::{NAME_RESERVED_FOR, ROOM_GRACE, SILENT_MAX},
        outputs::FINALIZE_TIMEOUT,
        reject::Fault,
    },
    id::NodeId,
    level::{Level, Rule},
    room::{LeaveReason, RoomEvent, RoomSettings, command::RoomAction, event},
    time::LogTime,
};

use super::{TestState, of, start};
use crate::tests::make;

const SECOND: u64 = 1_000;

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap()
}

fn report(epoch: u64, health: EgressHealth) -> EgressAction {
    EgressAction::Report { epoch, health, version: 1, pushes: Vec::new() }
}

fn claim(node: u16, instead_of: Option<u64>) -> EgressAction {
    EgressAction::Claim { node: NodeId(node), instead_of }
}

impl TestState {
    fn state(&self, egress: &str) -> EgressState {
        self.egresses.egress(&egress.into()).unwrap().state
    }

    fn epoch(&self, egress: &str) -> u64 {
        self.egresses.egress(&egress.into()).unwrap().holder.unwrap().epoch
    }

    /// What the leader, node 3, assigns while it reaches these nodes.
    fn assign(&self, reachable: &[u16]) -> Vec<EgressCommand> {
        let reachable: BTreeSet<NodeId> = reachable.iter().copied().map(NodeId).collect();
        self.egresses.assignments(&self.rooms, NodeId(3), &reachable)
    }
}

#[test]
fn a_room_is_pushed_once_and_its_next_egress_has_the_same_stream() {
    let mut house = TestState::new();
    house.start(1, "MX_1", start("hall", "first")).unwrap();
    let stream = "first".into();
    let refused = house.start(2, "MX_2", start("hall", "second"));
    assert_eq!(refused, Err(Reject::AlreadyLive { stream }));
    house.ask(3, "MX_1", EgressAction::Stop).unwrap();
    let events = house.start(4, "MX_2", start("hall", "second")).unwrap();
    let whats: Vec<_> = events.iter().map(|event| event.kind).collect();
    assert_eq!(whats, [EventKind::Forgotten, EventKind::Started]);
    assert_eq!(events[1].egress.stream, "first".into());
}

#[test]
fn a_name_is_kept_for_an_hour_unless_a_broadcast_had_it() {
    let before_reuse = Level(Rule::ReusedStreamNames.level().0 - 1);
    for (name, level, is_kept) in [
        ("first", before_reuse, true),
        ("first", Level::MAX, false),
        ("stoa.rec.first", Level::MAX, true),
    ] {
        let mut house = TestState::new();
        let open = make::command("yard", make::create(RoomSettings::default()));
        house.rooms.apply(LogTime(0), &open).unwrap();
        house.start(1, "MX_1", start("hall", name)).unwrap();
        house.ask(2, "MX_1", EgressAction::Stop).unwrap();

        let other = Start { stream: StreamNaming::Exactly(name.into()), ..start("yard", "-") };
        let other = of("MX_2", EgressAction::Start(other.into()));
        let mut refusal_at = |at| {
            house.ask(at, "MX_1", EgressAction::Expire).unwrap();
            house.egresses.apply_at_level(LogTime(at), level, &house.rooms, &other).err()
        };
        let kept = Reject::StreamReserved { stream: name.into() };
        assert_eq!(refusal_at(1 + ms(NAME_RESERVED_FOR)), is_kept.then_some(kept));
        assert_eq!(refusal_at(2 + ms(NAME_RESERVED_FOR)), None);
    }
}

#[test]
fn at_older_levels_an_egress_outlives_its_room_by_a_minute() {
    let level = Rule::DeletionEndsRecording.level();
    let mut house = TestState::new();
    house.start(0, "MX_1", start("hall", "s")).unwrap();
    house.room_at_level(SECOND, level, RoomAction::Close);
    let due = SECOND + ms(ROOM_GRACE);
    assert_eq!(house.ask(due - 1, "MX_1", EgressAction::Expire), Ok(vec![]));
    house.room_at_level(due - 1, level, make::create(RoomSettings::default()));
    assert_eq!(house.ask(due, "MX_1", EgressAction::Expire), Ok(vec![]), "the room is back");
    house.room_at_level(due, level, RoomAction::Close);
    let later = due + ms(ROOM_GRACE);
    assert!(house.egresses.due(LogTime(later)).eq([&"MX_1".into()]));
    house.ask(later, "MX_1", EgressAction::Expire).unwrap();
    assert_eq!(house.state("MX_1"), EgressState::Ended(EndReason::RoomClosed));
}

#[test]
fn every_egress_ends_with_its_room_and_old_logs_replay_by_their_own_rules() {
    let now = Level::MAX;
    let six = Rule::DeletionEndsRecording.level();
    let five = Level::RELEASE_0_4;
    for (level, stream, reason, ends) in [
        (now, "stoa.rec.1", LeaveReason::RoomDeleted, true),
        (now, "stoa.rec.1", LeaveReason::RoomClosed, true),
        (now, "show", LeaveReason::RoomDeleted, true),
        (now, "show", LeaveReason::RoomClosed, true),
        (six, "stoa.rec.1", LeaveReason::RoomDeleted, true),
        (six, "stoa.rec.1", LeaveReason::RoomClosed, false),
        (six, "show", LeaveReason::RoomDeleted, false),
        (five, "stoa.rec.1", LeaveReason::RoomDeleted, false),
    ] {
        let mut house = TestState::new();
        house.start(0, "MX_1", start("hall", stream)).unwrap();
        let close = make::command("hall", RoomAction::Close);
        let mut events = house.rooms.apply(LogTime(1), &close).unwrap();
        if let Some(RoomEvent { kind: event::EventKind::RoomClosed(_, why), .. }) =
            events.last_mut()
        {
            *why = reason;
        }

        house.egresses.end_orphans(LogTime(1), level, &house.rooms, &events);
        let has_ended = house.state("MX_1") == EgressState::Ended(EndReason::RoomClosed);
        assert_eq!(has_ended, ends, "{stream} after {reason:?} at {level:?}");
    }
}

#[test]
fn an_egress_that_has_joined_a_show_ends_with_its_room() {
    let mut house = TestState::new();
    let mut joining = start("hall", "s");
    joining.spec.joins_show = true;
    house.start(0, "MX_1", joining).unwrap();
    house.room_at_level(SECOND, Level::RELEASE_0_5, RoomAction::Close);
    assert_eq!(house.state("MX_1"), EgressState::Ended(EndReason::RoomClosed));
}

#[test]
fn of_two_nodes_that_claim_an_egress_the_first_gets_it() {
    let mut house = TestState::new();
    house.start(0, "MX_1", start("hall", "s")).unwrap();
    house.ask(1, "MX_1", claim(1, None)).unwrap();
    assert_eq!(house.ask(1, "MX_1", claim(2, None)), Ok(vec![]));
    let first = house.epoch("MX_1");
    house.ask(2, "MX_1", report(first, EgressHealth::Live)).unwrap();
    house.ask(3, "MX_1", claim(2, Some(first))).unwrap();
    assert_eq!(house.state("MX_1"), EgressState::Interrupted);
    assert!(house.epoch("MX_1") > first);
    let late = house.ask(4, "MX_1", report(first, EgressHealth::Live));
    assert_eq!(late, Ok(vec![]), "what an earlier holder says is not heard");
    assert_eq!(house.ask(4, "MX_1", EgressAction::Release { epoch: first }), Ok(vec![]));
    let second = house.epoch("MX_1");
    house.ask(5, "MX_1", report(second, EgressHealth::Live)).unwrap();
    assert_eq!(house.state("MX_1"), EgressState::Live);
}

#[test]
fn an_egress_starts_where_the_tracks_are_and_leaves_only_a_node_that_fails_or_drains() {
    let mut house = TestState::new();
    house.start(0, "MX_1", start("hall", "s")).unwrap();
    assert_eq!(house.assign(&[1, 2, 3]), [of("MX_1", claim(1, None))]);
    house.ask(1, "MX_1", claim(1, None)).unwrap();
    let epoch = house.epoch("MX_1");
    assert_eq!(house.assign(&[2, 3]), [of("MX_1", claim(3, Some(epoch)))], "no tracks are there");

    house.publish("bob", 2);
    house.room(60 * SECOND, make::of("ada", make::leave()));
    assert_eq!(house.assign(&[1, 2, 3]), [], "its node is healthy");
    assert_eq!(house.assign(&[2, 3]), [of("MX_1", claim(2, Some(epoch)))]);

    house.ask(61 * SECOND, "MX_1", EgressAction::Release { epoch }).unwrap();
    assert_eq!(house.assign(&[1, 2, 3]), [of("MX_1", claim(2, None))]);
}

#[test]
fn the_egresses_of_empty_rooms_are_spread_over_the_leader_and_the_nodes_with_participants() {
    let mut house = TestState::new();
    for room in ["a", "b", "c"] {
        let open = make::command(room, make::create(RoomSettings::default()));
        house.rooms.apply(LogTime(0), &open).unwrap();
        house.start(0, room, start(room, room)).unwrap();
    }
    let spread = [of("a", claim(3, None)), of("b", claim(1, None)), of("c", claim(3, None))];
    assert_eq!(house.assign(&[1, 2, 3]), spread);
}

#[test]
fn a_version_that_was_changed_meanwhile_is_told() {
    let mut house = TestState::new();
    house.start(0, "MX_1", start("hall", "s")).unwrap();
    let spec = |url: &str| {
        let targets = vec![Target { url: url.into() }];
        alloc::boxed::Box::new(EgressSpec { targets, ..EgressSpec::default() })
    };
    let update = |version, url| EgressAction::Update { version, spec: spec(url) };
    house.ask(1, "MX_1", update(Some(1), "rtmp://a/live/1")).unwrap();
    let refused = house.ask(2, "MX_1", update(Some(1), "rtmp://b/live/1"));
    assert_eq!(refused, Err(Reject::VersionChanged { version: 2 }));
    house.ask(3, "MX_1", claim(1, None)).unwrap();
    let epoch = house.epoch("MX_1");
    let push = |version| EgressAction::Report {
        epoch,
        health: EgressHealth::Live,
        version,
        pushes: vec![PushState::TimedOut],
    };
    house.ask(4, "MX_1", push(1)).unwrap();
    assert_eq!(
        house.egresses.egress(&"MX_1".into()).unwrap().pushes[0].state,
        PushState::Connecting
    );
    house.ask(5, "MX_1", push(2)).unwrap();
    assert_eq!(house.egresses.egress(&"MX_1".into()).unwrap().pushes[0].state, PushState::TimedOut);
}

#[test]
fn size_and_rates_of_an_image_change_while_an_egress_runs_but_not_whether_there_is_one() {
    let mut house = TestState::new();
    let spec = |video| EgressSpec { video, ..EgressSpec::default() };
    let large = VideoSpec::default();
    let small = VideoSpec { width: 640, height: 360, fps: 15, ..large };
    house.start(0, "MX_1", Start { spec: spec(Some(large)), ..start("hall", "s") }).unwrap();
    let update = |spec| EgressAction::Update { version: None, spec: alloc::boxed::Box::new(spec) };
    house.ask(1, "MX_1", update(spec(Some(small)))).unwrap();
    let egress = house.egresses.egress(&"MX_1".into()).unwrap();
    assert_eq!((egress.version, egress.spec.video), (2, Some(small)));
    let odd = VideoSpec { width: 641, ..small };
    let refused = house.ask(2, "MX_1", update(spec(Some(odd))));
    assert_eq!(refused, Err(Reject::SpecInvalid(Fault::Size)));
    assert_eq!(house.ask(3, "MX_1", update(spec(None))), Err(Reject::SpecFixed));
}

#[test]
fn an_account_has_so_many_egresses_and_minutes() {
    let mut house = TestState::new();
    let named = |stream: &str, quota| {
        let stream = StreamNaming::Exactly(stream.into());
        Start { stream, quota, ..start("hall", "-") }
    };
    let one = Quota { egresses: 1, minutes: 2 };
    house.start(0, "MX_1", named("a", one)).unwrap();
    assert_eq!(house.start(1, "MX_2", named("b", one)), Err(Reject::TooManyEgresses { limit: 1 }));
    house.ask(60 * SECOND, "MX_1", EgressAction::Stop).unwrap();
    house.start(60 * SECOND, "MX_2", named("b", one)).unwrap();
    house.ask(120 * SECOND, "MX_2", EgressAction::Stop).unwrap();
    let spent = Err(Reject::MinutesUsedUp { minutes: 2 });
    assert_eq!(house.start(120 * SECOND, "MX_3", named("c", one)), spent);
    let month = 31 * 24 * 3_600 * SECOND;
    house.rooms = TestState::new().rooms;
    house.start(month, "MX_3", named("c", one)).unwrap();
}

#[test]
fn an_egress_that_nothing_comes_out_of_fails_after_an_hour() {
    let mut house = TestState::new();
    house.start(0, "MX_1", start("hall", "s")).unwrap();
    house.ask(ms(SILENT_MAX), "MX_1", EgressAction::Expire).unwrap();
    assert_eq!(house.state("MX_1"), EgressState::Ended(EndReason::Failed));
    let update = EgressAction::Update { version: None, spec: alloc::boxed::Box::default() };
    let ended = Err(Reject::EgressEnded { egress: "MX_1".into() });
    assert_eq!(house.ask(ms(SILENT_MAX), "MX_1", update), ended);
    assert_eq!(house.ask(ms(SILENT_MAX), "MX_1", EgressAction::Stop), Ok(vec![]));
}

#[test]
fn a_room_that_is_not_open_is_not_mixed() {
    let mut house = TestState::new();
    let missing = Err(Reject::RoomNotFound { room: "cellar".into() });
    assert_eq!(house.start(0, "MX_1", start("cellar", "s")), missing);
}

fn file(name: &str, is_uploading: bool) -> File {
    File { name: name.into(), is_uploading, ..File::default() }
}

/// Reports a file; returns the resulting events and the file count.
fn tell(house: &mut TestState, at: u64, was: &str, file: File) -> (Vec<EventKind>, usize) {
    let file = alloc::boxed::Box::new(file);
    let events = house.ask(at, "MX_1", EgressAction::File { was: was.into(), file }).unwrap();
    let whats = events.iter().map(|event| event.kind).collect();
    (whats, house.egresses.egress(&"MX_1".into()).unwrap().outputs.files.len())
}

#[test]
fn a_recorded_egress_that_ended_is_settled_when_its_files_are_where_they_stay() {
    let mut house = TestState::new();
    let spec = EgressSpec { recording: Some(Recording::default()), ..EgressSpec::default() };
    house.start(0, "MX_1", Start { spec, ..start("hall", "s") }).unwrap();
    house.ask(1, "MX_1", claim(2, None)).unwrap();
    assert_eq!(tell(&mut house, 2, "one", file("one", true)), (vec![EventKind::Changed], 1));
    let ended = house.ask(3, "MX_1", EgressAction::Stop).unwrap();
    assert_eq!(ended[0].egress.outputs.waits, Some(PendingOutput::Files(NodeId(2))));
    assert_eq!(tell(&mut house, 4, "two", file("two", true)), (vec![EventKind::Changed], 2));
    let filed = |node, at| {
        let thumbnails = Thumbnails { count: 3, first_at: LogTime(at), last_at: LogTime(at + 1) };
        EgressAction::FilesFinished { node: NodeId(node), thumbnails }
    };
    house.ask(5, "MX_1", filed(1, 1)).unwrap();
    assert_eq!(
        house.egresses.egress(&"MX_1".into()).unwrap().outputs.waits,
        ended[0].egress.outputs.waits
    );
    house.ask(5, "MX_1", filed(2, 3)).unwrap();
    house.ask(5, "MX_1", filed(2, 3)).unwrap();
    assert_eq!(
        house.egresses.egress(&"MX_1".into()).unwrap().outputs.thumbnails.count,
        6,
        "each is counted once"
    );
    assert_eq!(tell(&mut house, 6, "one", file("one-2", false)), (vec![EventKind::Changed], 2));
    assert_eq!(tell(&mut house, 7, "two", file("two", false)), (vec![EventKind::Finalized], 2));
    assert_eq!(tell(&mut house, 8, "late", file("late", false)), (vec![EventKind::Changed], 3));
}

#[test]
fn an_egress_waits_five_minutes_for_the_files_of_a_dead_node() {
    let mut house = TestState::new();
    let spec = EgressSpec { recording: Some(Recording::default()), ..EgressSpec::default() };
    house.start(0, "MX_1", Start { spec, ..start("hall", "s") }).unwrap();
    house.ask(0, "MX_1", claim(2, None)).unwrap();
    house.ask(0, "MX_1", EgressAction::Stop).unwrap();
    let due = ms(FINALIZE_TIMEOUT);
    assert_eq!(house.ask(due - 1, "MX_1", EgressAction::Expire), Ok(vec![]));
    let events = house.ask(due, "MX_1", EgressAction::Expire).unwrap();
    assert_eq!(events[0].kind, EventKind::Finalized);
    assert_eq!(house.ask(due, "MX_1", EgressAction::Expire), Ok(vec![]));
    assert_eq!(
        house.ask(ms(NAME_RESERVED_FOR), "MX_1", EgressAction::Expire).unwrap()[0].kind,
        EventKind::Forgotten
    );
}

#[test]
fn an_egress_of_an_earlier_program_is_read() {
    let mut house = TestState::new();
    house.start(0, "MX_1", start("hall", "s")).unwrap();
    let (row, head) = (house.egresses.row(&"MX_1".into()).unwrap(), house.egresses.head());
    // In layout 2 nothing was said of missing images: there are none. In layout 1 nothing of files
    // either: no files, no thumbnails (three numbers), nothing to wait for.
    for (layout, lacks) in [(2, 1), (1, 6)] {
        let before = &row[1..row.len() - lacks];
        let row = [&[layout][..], before].concat();
        let read = crate::egress::Egresses::from_rows(LogTime(0), Some(&head), [row.as_slice()]);
        assert_eq!(read.as_ref(), Ok(&house.egresses), "layout {layout}");
    }
}

#[test]
fn pictures_that_a_holder_lacks_are_told_until_it_has_them_or_they_are_not_wanted() {
    let mut house = TestState::new();
    let mut spec = EgressSpec::default();
    spec.canvas.backdrop = Some("hall.jpg".into());
    house.start(0, "MX_1", Start { spec: spec.clone(), ..start("hall", "s") }).unwrap();
    let missing =
        |house: &TestState| house.egresses.egress(&"MX_1".into()).unwrap().missing.clone();
    let miss = |epoch, name: &str| EgressAction::MissingImages { epoch, images: vec![name.into()] };
    let mut epoch = 0;
    for (node, instead_of) in [(1, None), (2, Some(1))] {
        house.ask(1, "MX_1", claim(node, instead_of)).unwrap();
        assert_eq!(missing(&house), [""; 0], "another node may have it");
        epoch = house.epoch("MX_1");
        house.ask(2, "MX_1", miss(epoch, "hall.jpg")).unwrap();
        assert_eq!(missing(&house), ["hall.jpg"]);
    }
    assert_eq!(
        house.ask(3, "MX_1", EgressAction::MissingImages { epoch: 1, images: vec![] }),
        Ok(vec![])
    );
    spec.canvas.backdrop = None;
    let update = EgressAction::Update { version: None, spec: alloc::boxed::Box::new(spec) };
    house.ask(4, "MX_1", update).unwrap();
    assert_eq!(missing(&house), [""; 0]);
    assert_eq!(house.ask(5, "MX_1", miss(epoch, "hall.jpg")), Ok(vec![]), "it was told too late");
}

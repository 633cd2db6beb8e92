//! The paths that egresses get in a bucket.

use std::time::Duration;

use proto::{
    egress::{
        AutoEgress, EgressCommand, EgressSpec, Recording,
        command::{EgressAction, Quota, Start, StreamNaming},
        export::{Container, Exports, FileExport, SegmentExport, Suffix},
    },
    level::Level,
    media::{MediaKind, Source},
    room::{
        LeaveReason, Participant, Publication, RoomSettings,
        command::{ParticipantAction, RoomAction},
    },
    time::LogTime,
};
use state_machine::{
    egress::{Egresses, first_keys_of_series},
    path_claims::{self, PathClaims, PathCommand},
    testing::Replica,
};
use state_registry::DOMAINS;

const QUOTA: Quota = Quota { egresses: 10, minutes: 0 };

fn school() -> Replica {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    replica
}

fn spec(exports: Exports) -> EgressSpec {
    let recording = Some(Recording::default());
    EgressSpec { recording, exports: Box::new(exports), ..EgressSpec::default() }
}

fn file(path: &str) -> EgressSpec {
    let bucket = Some("archive".into());
    let file = FileExport { bucket, path: path.into(), container: Container::Mp4 };
    spec(Exports { file: Some(file), ..Exports::default() })
}

/// Returns the paths of the egress.
fn apply(replica: &mut Replica, level: Level, id: &str, action: EgressAction) -> Vec<String> {
    let egress = replica.apply_at::<Egresses>(level, &EgressCommand { egress: id.into(), action });
    egress.unwrap().iter().flat_map(|egress| egress.spec.exports.paths()).cloned().collect()
}

fn start(replica: &mut Replica, level: Level, id: &str, spec: EgressSpec) -> Vec<String> {
    let stream = StreamNaming::Exactly(id.into());
    let start = Start { room: "hall".into(), stream, account: "school".into(), spec, quota: QUOTA };
    apply(replica, level, id, EgressAction::Start(Box::new(start)))
}

fn automate(composite: Option<EgressSpec>, participant: Option<EgressSpec>) -> EgressAction {
    EgressAction::Automate(Box::new(AutoEgress {
        room: "hall".into(),
        stream: "auto".into(),
        account: "school".into(),
        quota: QUOTA,
        composite,
        participant,
        track: None,
    }))
}

#[test]
fn a_taken_path_gets_a_suffix_from_level_6_on_and_a_repeated_start_keeps_its_path() {
    let claimed = ["hall", "hall-19700101000000000", "hall-19700101000000001", "hall"];
    for (level, expected) in [(Level::RELEASE_0_4, ["hall"; 4]), (Level::MAX, claimed)] {
        let mut replica = school();
        let paths =
            ["a", "b", "c", "a"].map(|id| start(&mut replica, level, id, file("{room_name}")));
        assert_eq!(paths.concat(), expected);
    }
}

#[test]
fn the_top_folder_of_an_egress_is_known_after_its_claim_has_expired() {
    let mut replica = school();
    start(&mut replica, Level::MAX, "a", file("lessons/monday/{room_name}"));
    replica.at = replica.at + path_claims::KEPT_FOR;
    replica.apply::<PathClaims>(&PathCommand::Expire).unwrap();

    let keys = ["lessons/monday/hall.mp4", "lessons/older.mp4", "scans/lessons/a.jpeg", "lessons"];
    let known = keys.map(|key| path_claims::is_in_egress_folder(&replica.rows, key));
    assert_eq!(known, [true, true, false, false]);
}

#[test]
fn only_a_request_with_a_literal_path_replaces_a_file_and_only_of_an_ended_egress() {
    let mut replica = school();
    assert_eq!(start(&mut replica, Level::MAX, "a", file("last")), ["last"]);
    assert_eq!(start(&mut replica, Level::MAX, "b", file("last")), ["last-19700101000000000"]);

    apply(&mut replica, Level::MAX, "a", EgressAction::Stop);
    let automatic = apply(&mut replica, Level::MAX, "c", automate(Some(file("last")), None));
    assert_eq!(automatic, ["last-19700101000000001"]);
    assert_eq!(start(&mut replica, Level::MAX, "d", file("last")), ["last"]);
}

#[test]
fn the_lesson_of_next_week_replaces_only_the_live_playlist() {
    check_two_lessons("{room_name}/all.m3u8", "hall");
    check_two_lessons("hall/all.m3u8", "{room_name}");
}

fn lesson(playlist: &str, prefix: &str) -> EgressSpec {
    let segments = SegmentExport {
        bucket: "archive".into(),
        playlist: playlist.into(),
        prefix: prefix.into(),
        suffix: Suffix::Index,
        duration: Duration::from_secs(4),
        count: 0,
        live_playlist: Some(playlist.replace("all.m3u8", "live.m3u8")),
    };
    spec(Exports { segments: Some(segments), ..Exports::default() })
}

fn check_two_lessons(playlist: &str, prefix: &str) {
    let lesson = lesson(playlist, prefix);
    let mut replica = school();
    let paths = start(&mut replica, Level::MAX, "a", lesson.clone());
    assert_eq!(paths, ["hall/all.m3u8", "hall", "hall/live.m3u8"]);
    apply(&mut replica, Level::MAX, "a", EgressAction::Stop);

    replica.at = LogTime(0) + Duration::from_hours(7 * 24);
    for _ in 0..2 {
        apply(&mut replica, Level::MAX, "a", EgressAction::Expire);
    }
    assert_eq!(replica.machine.state().egresses.egresses().count(), 0);

    assert_eq!(
        start(&mut replica, Level::MAX, "b", lesson),
        ["hall/all-19700108000000000.m3u8", "hall-19700108000000000", "hall/live.m3u8"]
    );
}

/// Reports a file at each of the egress's paths, and returns its paths and the keys it replaces.
fn report_all_occupied(replica: &mut Replica, id: &str) -> (Vec<String>, Vec<String>) {
    let egress = |replica: &Replica| replica.machine.state().egresses.egress(&id.into()).cloned();
    let occupied = first_keys_of_series(&egress(replica).unwrap(), "archive");
    let report = EgressAction::PathsChecked { bucket: "archive".into(), occupied };

    let paths = apply(replica, Level::MAX, id, report);
    (paths, egress(replica).unwrap().outputs.replaced_keys().map(Into::into).collect())
}

#[test]
fn a_file_without_a_claim_is_spared_and_the_egresss_own_files_do_not_count() {
    let mut replica = school();
    start(&mut replica, Level::MAX, "a", lesson("{room_name}/all.m3u8", "part"));

    // The second report is that of a node which takes over.
    for _ in 0..2 {
        let (paths, replaced) = report_all_occupied(&mut replica, "a");
        assert_eq!(
            paths,
            ["hall/all-19700101000000000.m3u8", "part-19700101000000000", "hall/live.m3u8"]
        );
        assert_eq!(replaced, ["hall/live.m3u8"]);
    }
}

#[test]
fn an_egress_with_literal_paths_notes_the_files_that_it_replaces() {
    let mut replica = school();
    let wanted = start(&mut replica, Level::MAX, "a", lesson("hall/all.m3u8", "part"));

    let (paths, replaced) = report_all_occupied(&mut replica, "a");
    assert_eq!(paths, wanted);
    assert_eq!(replaced, ["hall/part_init_0.mp4", "hall/live.m3u8", "hall/all.m3u8"]);

    let state = replica.machine.state();
    let egress = state.egresses.egress(&"a".into()).unwrap();
    assert_eq!((egress.outputs.finished_files().count(), egress.recording_gaps().len()), (0, 0));
}

#[test]
fn only_a_room_that_was_automated_below_level_6_expects_files_without_claims() {
    for (level, expected) in [(Level::RELEASE_0_4, "ada-19700101020000000"), (Level::MAX, "ada")] {
        let mut replica = school();
        apply(&mut replica, level, "auto", automate(None, Some(file("{publisher_identity}"))));

        replica.at = LogTime(0) + Duration::from_hours(2);
        let participant = Box::new(Participant::new("PA_1".into(), "ada".into()));
        let join = RoomAction::Join { room_sid: "RM_1".into(), create: None, participant };
        replica.room("hall", join).unwrap();
        let microphone = Publication::new("TR_1".into(), MediaKind::Audio, Source::Microphone);
        let action = ParticipantAction::publish(microphone);
        let publish = RoomAction::Participant { identity: "ada".into(), sid: None, action };
        replica.room("hall", publish).unwrap();

        let egress = replica.machine.state().egresses.egresses().next().unwrap();
        assert_eq!(egress.spec.exports.paths().next().unwrap(), expected);
    }
}

#[test]
fn each_forwarding_of_a_participant_is_recorded_to_a_file_of_its_own() {
    let mut replica = school();
    apply(&mut replica, Level::MAX, "EG", automate(None, Some(file("{publisher_identity}.mp4"))));
    let of_ada = |action| RoomAction::Participant { identity: "ada".into(), sid: None, action };
    replica.open("studio");
    let participant = Box::new(Participant::new("PA_1".into(), "ada".into()));
    let join = RoomAction::Join { room_sid: "RM_1".into(), create: None, participant };
    replica.room("studio", join).unwrap();
    let microphone = Publication::new("TR_1".into(), MediaKind::Audio, Source::Microphone);
    replica.room("studio", of_ada(ParticipantAction::publish(microphone))).unwrap();

    let mut paths = Vec::new();
    for second in 1..=2 {
        replica.at = LogTime(second * 1_000);
        let forward = RoomAction::Forward {
            source: "studio".into(),
            identity: "ada".into(),
            room_sid: "RM_1".into(),
            settings: RoomSettings::default(),
        };
        replica.room("hall", forward).unwrap();
        let running = replica.machine.state().egresses.egresses().filter(|egress| egress.runs());
        paths.extend(running.flat_map(|egress| egress.spec.exports.paths()).cloned());
        let leave = ParticipantAction::Leave { reason: LeaveReason::Removed };
        replica.room("hall", of_ada(leave)).unwrap();
    }
    assert_eq!(paths.len(), 2);
    assert_ne!(paths[0], paths[1]);
}

//! Tests of names, versions, uploads, limits and the results of egresses.

use alloc::{boxed::Box, format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    egress::{
        self, Egress, EgressSpec, Recording, Thumbnails,
        command::{EgressAction, Quota, Start, StreamNaming},
        outputs::FINALIZE_TIMEOUT,
    },
    error::ErrorCode,
    id::NodeId,
    recorded_file::{RecordedFile, RecordingSource},
    time::LogTime,
};
use state_cluster::objects::{self, Objects};
use state_machine::{
    blobs::{self, Blobs, Place},
    egress::Egresses,
    testing::Replica,
};
use state_registry::DOMAINS;

use super::{
    CatalogEntry, FileKind, NewFile, OPEN_PARTS_MAX, Outcome, PartHeader, RecordingCommand,
    Recordings, Upload, expired, expired_in_bucket, get, list, open_parts, part, pending_uploads,
    screenshots_of,
};

const WRITER: NodeId = NodeId(1);
const MIRROR: NodeId = NodeId(2);

fn source() -> RecordingSource {
    let stream = Some("show".into());
    let room = Some("hall".into());
    RecordingSource { stream, egress: Some("MX_1".into()), room }
}

fn run(replica: &mut Replica, command: &RecordingCommand) -> Outcome {
    replica.apply::<Recordings>(command).unwrap()
}

fn open(id: u64) -> RecordingCommand {
    let name = "show.mp4.part".into();
    let began_at = LogTime(0);
    let header =
        PartHeader { id, name, source: source(), began_at, writer: WRITER, mirror: Some(MIRROR) };
    RecordingCommand::Open(Box::new(header))
}

/// A recorder's file of so many seconds, with its blob stored.
fn file(replica: &mut Replica, id: u64, name: &str, seconds: u32, node: NodeId) -> NewFile {
    let blob = format!("RC_{id:012x}{seconds:08x}{:04x}", node.0);
    let bytes = u64::from(seconds) * 1_000;
    let place = Place::Disks(vec![node]);
    let unused_for = Duration::from_hours(24);
    let create =
        blobs::BlobCommand::Create { id: blob.clone(), bytes, sha256: [0; 32], place, unused_for };
    replica.apply::<Blobs>(&create).unwrap();
    replica
        .apply::<Blobs>(&blobs::BlobCommand::Store { id: blob.clone(), nodes: vec![node] })
        .unwrap();

    let file = RecordedFile::new(name.into(), bytes, 0, seconds * 1_000);
    let file = RecordedFile { source: source(), ..file };
    let upload = Upload::Pending { node: None, overwrites: false };
    let entry = CatalogEntry { id, file, blob, finished_at: replica.at, upload };
    let is_part = FileKind::of(name) == FileKind::Recording;
    NewFile {
        entry,
        node,
        is_part,
        is_cut: node == MIRROR,
        location_prefix: "/v1/recordings/".into(),
    }
}

fn add(replica: &mut Replica, id: u64, name: &str, seconds: u32, node: NodeId) -> Outcome {
    let new = file(replica, id, name, seconds, node);
    run(replica, &RecordingCommand::Add(Box::new(new)))
}

fn listed(name: &str) -> Outcome {
    Outcome::Listed(name.into())
}

/// The names and seconds of all recordings, after checking that no other blob is left.
fn catalog(replica: &mut Replica) -> Vec<(String, u32)> {
    replica.tick(&[1]);
    let entries = list(&replica.rows, FileKind::Recording, "", "", 99);
    assert_eq!(blobs::usage(&replica.rows).unwrap().blobs, entries.len() as u64);
    entries.into_iter().map(|entry| (entry.file.name, entry.file.duration_ms / 1_000)).collect()
}

fn ask_egress(replica: &mut Replica, action: EgressAction) -> Egress {
    let command = egress::EgressCommand { egress: "MX_1".into(), action };
    *replica.apply::<Egresses>(&command).unwrap().unwrap()
}

/// An egress whose first part was open when it moved to node 3, which has ended it since.
fn after_failover() -> Replica {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    let start = Start {
        room: "hall".into(),
        stream: StreamNaming::Exactly("show".into()),
        account: "shop".into(),
        spec: EgressSpec { recording: Some(Recording::default()), ..EgressSpec::default() },
        quota: Quota { egresses: 1, minutes: 0 },
    };
    ask_egress(&mut replica, EgressAction::Start(Box::new(start)));
    run(&mut replica, &open(1));

    let node = NodeId(3);
    ask_egress(&mut replica, EgressAction::Claim { node, instead_of: None });
    ask_egress(&mut replica, EgressAction::Stop);
    let mut second = file(&mut replica, 2, "second.mp4", 6, node);
    second.entry.file.began_at = LogTime(25_000);
    run(&mut replica, &RecordingCommand::Add(Box::new(second)));
    let thumbnails = Thumbnails::default();
    let egress = ask_egress(&mut replica, EgressAction::FilesFinished { node, thumbnails });
    assert!(egress.outputs.waits.is_some() && egress.recording_gaps().is_empty());
    replica
}

/// The files and gaps of the egress, which waits for nothing.
fn result(replica: &Replica) -> (Vec<String>, Vec<String>) {
    let egress = replica.machine.state().egresses.egress(&"MX_1".into()).unwrap();
    assert_eq!(egress.outputs.waits, None);
    let files = egress.outputs.finished_files().map(|file| file.name.clone());
    (files.collect(), egress.recording_gaps())
}

#[test]
fn a_name_that_is_taken_gets_a_number_and_a_repetition_adds_nothing() {
    let mut replica = Replica::new(DOMAINS);
    for name in ["show.mp4", "show_1.jpg"] {
        let id = name.len() as u64 * 10;
        let second = name.replace('.', "-2.");
        for (id, expected) in [(id, name), (id + 1, &second), (id + 1, &second), (id, name)] {
            assert_eq!(add(&mut replica, id, name, 5, WRITER), listed(expected));
        }
    }
    let names = |kind, prefix, after| -> Vec<String> {
        let entries = list(&replica.rows, kind, prefix, after, 9);
        entries.into_iter().map(|entry| entry.file.name).collect()
    };
    assert_eq!(names(FileKind::Recording, "show", ""), ["show-2.mp4", "show.mp4"]);
    assert_eq!(names(FileKind::Screenshot, "show_", "show_1-2.jpg"), ["show_1.jpg"]);
    assert!(names(FileKind::Recording, "show", "t").is_empty());
}

#[test]
fn a_file_that_is_delivered_again_replaces_its_lost_bytes() {
    for name in ["show.mp4", "show_1.jpg"] {
        let mut replica = Replica::new(DOMAINS);
        add(&mut replica, 1, name, 5, MIRROR);
        let lost = get(&replica.rows, name).unwrap().blob;
        let object = lost.parse().unwrap();
        let lose = objects::ObjectCommand::Lose { object, listed: vec![MIRROR], assets: vec![] };
        replica.apply::<Objects>(&lose).unwrap();
        assert!(objects::is_lost(&replica.rows, &lost));

        add(&mut replica, 1, name, 5, WRITER);
        assert_ne!(get(&replica.rows, name).unwrap().blob, lost);
    }
}

#[test]
fn writer_and_mirror_leave_one_file_in_the_longer_version() {
    let mut replica = Replica::new(DOMAINS);
    run(&mut replica, &open(1));
    assert_eq!(add(&mut replica, 1, "to-20.mp4", 20, MIRROR), listed("to-20.mp4"));
    assert_eq!(
        add(&mut replica, 1, "to-21.mp4", 21, WRITER),
        Outcome::Extended("to-20.mp4".into())
    );
    assert_eq!(part(&replica.rows, 1).unwrap().saved.unwrap().node, MIRROR);

    run(&mut replica, &open(2));
    assert_eq!(add(&mut replica, 2, "to-41.mp4", 41, WRITER), listed("to-41.mp4"));
    assert_eq!(add(&mut replica, 2, "to-40.mp4", 40, MIRROR), Outcome::Unchanged);
    assert_eq!(run(&mut replica, &open(2)), Outcome::Unchanged);

    assert_eq!(catalog(&mut replica), [("to-20.mp4".into(), 21), ("to-41.mp4".into(), 41)]);
    assert!(open_parts(&replica.rows, "").is_empty());
    replica.at = replica.at + Duration::from_hours(7 * 24);
    replica.tick(&[1]);
    assert_eq!(part(&replica.rows, 1), None);
}

#[test]
fn a_deleted_part_comes_back_only_with_what_nobody_has_seen() {
    for (seconds, expected) in [(21, vec![]), (90, vec![("show.mp4".into(), 90)])] {
        let mut replica = Replica::new(DOMAINS);
        run(&mut replica, &open(1));
        add(&mut replica, 1, "show.mp4", 20, MIRROR);
        run(&mut replica, &RecordingCommand::Remove { id: 1, name: "show.mp4".into() });
        add(&mut replica, 1, "show.mp4", seconds, WRITER);
        assert_eq!(catalog(&mut replica), expected);
    }
}

#[test]
fn only_a_file_that_was_uploaded_to_expire_expires_in_the_bucket_and_not_its_successor() {
    let mut replica = Replica::new(DOMAINS);
    let upload = |replica: &mut Replica, id, name: &str, expires| {
        replica.at = LogTime(id * 1_000);
        add(replica, id, name, 1, WRITER);
        let file = get(&replica.rows, name).unwrap().version();
        let location = String::new();
        let command = if expires {
            RecordingCommand::UploadedToExpire { file, location, keep: false }
        } else {
            RecordingCommand::Uploaded { file, location, keep: false }
        };
        assert_eq!(run(replica, &command), Outcome::Done);
    };
    let due = |replica: &Replica, before_ms| {
        expired_in_bucket(&replica.rows, FileKind::Recording, LogTime(before_ms), 9)
    };
    upload(&mut replica, 1, "kept.mp4", false);
    upload(&mut replica, 2, "show_1.jpg", true);
    upload(&mut replica, 3, "show.mp4", true);

    assert_eq!(due(&replica, 3_000), []);
    let [first] = due(&replica, 3_001).try_into().unwrap();
    assert_eq!((first.name.as_str(), first.bytes), ("show.mp4", 1_000));

    upload(&mut replica, 4, "show.mp4", true);
    assert_eq!(due(&replica, 4_000), []);
    run(&mut replica, &RecordingCommand::LeftBucket(first));
    let [second] = due(&replica, 4_001).try_into().unwrap();
    run(&mut replica, &RecordingCommand::LeftBucket(second));
    assert_eq!(due(&replica, u64::MAX), []);
}

#[test]
fn an_upload_deletes_its_object_only_after_a_deletion_and_yields_to_a_longer_version() {
    let mut replica = Replica::new(DOMAINS);
    let claim = |replica: &mut Replica, name: &str| {
        let file = get(&replica.rows, name).unwrap().version();
        let claim =
            |node| RecordingCommand::ClaimUpload { file: file.clone(), node, instead_of: None };
        assert_eq!(run(replica, &claim(MIRROR)), Outcome::Done);
        assert_eq!(run(replica, &claim(WRITER)), Outcome::Unchanged);
        RecordingCommand::Uploaded { file, location: "s3://b/x".into(), keep: false }
    };

    add(&mut replica, 1, "a_1.jpg", 1, WRITER);
    let uploaded = claim(&mut replica, "a_1.jpg");
    assert_eq!(run(&mut replica, &uploaded), Outcome::Done);
    assert_eq!(run(&mut replica, &uploaded), Outcome::Unchanged);

    add(&mut replica, 2, "a_2.jpg", 1, WRITER);
    let uploaded = claim(&mut replica, "a_2.jpg");
    run(&mut replica, &RecordingCommand::Remove { id: 2, name: "a_2.jpg".into() });
    assert_eq!(run(&mut replica, &uploaded), Outcome::Deleted);

    run(&mut replica, &open(3));
    add(&mut replica, 3, "show.mp4", 20, MIRROR);
    let uploaded = claim(&mut replica, "show.mp4");
    add(&mut replica, 3, "show.mp4", 21, WRITER);
    assert_eq!(run(&mut replica, &uploaded), Outcome::Unchanged);
    let pending = pending_uploads(&replica.rows, FileKind::Recording, None, 9);
    assert_eq!(pending[0].upload, Upload::Pending { node: Some(MIRROR), overwrites: true });
    assert!(pending_uploads(&replica.rows, FileKind::Recording, pending.first(), 9).is_empty());
}

#[test]
fn retention_goes_by_kind_and_age_and_may_spare_what_is_not_uploaded() {
    let mut replica = Replica::new(DOMAINS);
    add(&mut replica, 1, "old.mp4", 1, WRITER);
    add(&mut replica, 2, "old_1.jpg", 1, WRITER);
    replica.at = LogTime(9);
    add(&mut replica, 3, "new.mp4", 1, WRITER);

    let kind = FileKind::Recording;
    let before = LogTime(5);
    assert!(expired(&replica.rows, kind, before, true, 9).is_empty());
    run(&mut replica, &RecordingCommand::Expire { kind, before, only_uploaded: false });
    let is_left =
        ["old.mp4", "old_1.jpg", "new.mp4"].map(|name| get(&replica.rows, name).is_some());
    assert_eq!(is_left, [false, true, true]);
}

#[test]
fn open_parts_are_limited() {
    let mut replica = Replica::new(DOMAINS);
    for id in 1..=OPEN_PARTS_MAX {
        run(&mut replica, &open(id));
    }
    let refused = replica.apply::<Recordings>(&open(0)).unwrap_err();
    assert_eq!(refused.code, ErrorCode::FileQuotaExceeded);
    run(&mut replica, &RecordingCommand::Abandon { id: 1 });
    assert_eq!(run(&mut replica, &open(0)), Outcome::Done);
}

#[test]
fn an_egress_waits_for_the_part_of_a_dead_node_and_names_what_is_missing() {
    let mut replica = after_failover();
    add(&mut replica, 1, "first.mp4", 20, MIRROR);
    let (files, gaps) = result(&replica);
    assert_eq!(files, ["first.mp4", "second.mp4"]);
    assert_eq!(
        gaps,
        [
            "the recording breaks off at 20 s: node 1 stopped while recording",
            "no file has the time from 20 s to 25 s",
        ]
    );

    // The writer was only cut off, and has recorded until the takeover.
    add(&mut replica, 1, "first.mp4", 25, WRITER);
    assert_eq!(result(&replica), (files, vec![]));
}

#[test]
fn an_egress_names_a_part_that_is_lost_or_never_delivered() {
    let mut replica = after_failover();
    assert_eq!(run(&mut replica, &RecordingCommand::Abandon { id: 1 }), Outcome::Done);
    assert_eq!(run(&mut replica, &RecordingCommand::Abandon { id: 1 }), Outcome::Unchanged);
    let (files, gaps) = result(&replica);
    assert_eq!(files, ["second.mp4"]);
    let pause = "no file has the time from 0 s to 25 s";
    assert_eq!(gaps, ["the recording breaks off at 0 s: node 1 is gone with its file", pause]);

    let mut replica = after_failover();
    replica.at = replica.at + FINALIZE_TIMEOUT;
    replica.tick(&[3]);
    let gap = "the recording breaks off at 0 s: node 1 has not delivered its file";
    assert_eq!(result(&replica).1, [gap, pause]);
}

#[test]
fn the_screenshots_of_an_egress_are_not_those_of_another_with_the_same_stream() {
    let mut replica = Replica::new(DOMAINS);
    assert_eq!(add(&mut replica, 1, "show_1.jpg", 1, WRITER), listed("show_1.jpg"));

    let of = |egress: &str| screenshots_of(&replica.rows, &"show".into(), &egress.into());
    assert_eq!(of("MX_1"), ["show_1.jpg"]);
    assert!(of("MX_2").is_empty());
}

#[test]
fn a_file_that_is_only_in_the_bucket_keeps_its_name_in_the_result_of_its_egress() {
    let mut replica = after_failover();
    let upload = |replica: &mut Replica, name: &str| {
        let file = get(&replica.rows, name).unwrap().version();
        let location = format!("s3://b/{name}");
        run(replica, &RecordingCommand::Uploaded { file, location, keep: false });
    };

    upload(&mut replica, "second.mp4");
    assert_eq!(add(&mut replica, 1, "second.mp4", 20, MIRROR), listed("second-2.mp4"));

    upload(&mut replica, "second-2.mp4");
    let longer = add(&mut replica, 1, "second.mp4", 25, WRITER);
    assert_eq!(longer, Outcome::Extended("second-2.mp4".into()));
    assert_eq!(result(&replica).0, ["second-2.mp4", "second.mp4"]);
}

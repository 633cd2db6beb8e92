//! Egresses with a selection and an export, from their start to their result.

use alloc::{boxed::Box, vec};

use proto::{
    egress::{
        Container, Egress, EgressSpec, EgressState, EndReason, ExportFault, Exports, File,
        PendingOutput, Recording, Reject, Selection, Thumbnails,
        command::{EgressAction, Start},
        event::EventKind,
        export::{EXPORT_TIMEOUT, Exported, FileExport},
        reject::Fault,
    },
    id::NodeId,
    time::LogTime,
};

use super::{TestState, start};
use crate::tests::make;

fn of_track(track: &str, path: &str) -> Start {
    let file = FileExport { bucket: None, path: path.into(), container: Container::Mp4 };
    let spec = EgressSpec {
        recording: Some(Recording::default()),
        selection: Some(Selection::Track(track.into())),
        exports: Box::new(Exports { file: Some(file), ..Exports::default() }),
        ..EgressSpec::default()
    };
    Start { spec, ..start("hall", "s") }
}

fn piece(name: &str, began_ms: u64) -> File {
    let began_at = LogTime(began_ms);
    File { name: name.into(), began_at, duration_ms: 1_000, is_uploading: true, ..File::default() }
}

fn shown(house: &TestState) -> &Egress {
    house.egresses.egress(&"MX_1".into()).unwrap()
}

/// An egress that has ended with these pieces.
fn exporting(pieces: &[File]) -> TestState {
    let mut house = TestState::new();
    house.start(0, "MX_1", of_track("TR_ada", "talk")).unwrap();
    house.ask(0, "MX_1", EgressAction::Claim { node: NodeId(1), instead_of: None }).unwrap();
    house.ask(1, "MX_1", EgressAction::Stop).unwrap();
    for piece in pieces {
        let file = EgressAction::File { was: piece.name.clone(), file: Box::new(piece.clone()) };
        house.ask(2, "MX_1", file).unwrap();
    }
    let finished =
        EgressAction::FilesFinished { node: NodeId(1), thumbnails: Thumbnails::default() };
    house.ask(2, "MX_1", finished).unwrap();
    assert_eq!(shown(&house).outputs.waits, Some(PendingOutput::Export));
    house
}

#[test]
fn a_track_egress_takes_its_path_from_the_track_and_ends_with_it() {
    let mut house = TestState::new();
    let absent = house.start(0, "MX_1", of_track("TR_bob", "talk"));
    assert_eq!(absent, Err(Reject::TrackNotFound { track: "TR_bob".into() }));
    let unknown = house.start(0, "MX_1", of_track("TR_ada", "{weather}"));
    assert_eq!(unknown, Err(Reject::SpecInvalid(Fault::Path)));

    house.publish("bob", 1);
    let path = "{room_name}/{publisher_identity}-{track_source}-{time}";
    house.start(1_000, "MX_1", of_track("TR_ada", path)).unwrap();
    let file = shown(&house).spec.exports.file.as_ref().unwrap();
    assert_eq!(file.path, "hall/ada-camera-1970-01-01T000001");

    house.room(2_000, make::of("bob", make::leave()));
    assert!(shown(&house).runs());
    house.room(3_000, make::of("ada", make::leave()));
    assert_eq!(shown(&house).state, EgressState::Ended(EndReason::SourceGone));
}

#[test]
fn an_export_takes_the_place_of_its_pieces_and_names_their_pauses() {
    let pieces = vec![piece("one", 0), piece("two", 9_000)];
    let mut house = exporting(&[&pieces[..], &[piece("late", 20_000)]].concat());
    let files = vec![File { name: "talk.webm".into(), ..File::default() }];
    let exported = EgressAction::Exported(Ok(Box::new(Exported { pieces, files, segments: 0 })));

    assert_eq!(house.ask(3, "MX_1", exported.clone()).unwrap()[0].kind, EventKind::Finalized);
    assert!(house.ask(4, "MX_1", exported).unwrap().is_empty());
    let names = shown(&house).outputs.finished_files().map(|file| file.name.as_str());
    assert!(names.eq(["talk.webm", "late"]));
    assert_eq!(
        shown(&house).recording_gaps(),
        ["the recording breaks off at 1 s: 8 s are left out"]
    );
}

#[test]
fn an_export_that_never_comes_fails_its_egress_and_keeps_the_pieces() {
    let mut house = exporting(&[piece("one", 0)]);
    let timeout = (LogTime(1) + EXPORT_TIMEOUT).0;
    assert!(house.ask(timeout - 1, "MX_1", EgressAction::Expire).unwrap().is_empty());
    house.ask(timeout, "MX_1", EgressAction::Expire).unwrap();

    let failed = EgressState::Ended(EndReason::NotExported(ExportFault::TimedOut));
    assert_eq!(shown(&house).state, failed);
    assert_eq!(shown(&house).outputs.files.len(), 1);
}

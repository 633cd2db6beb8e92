//! Tests of lists of changes, expiry, categories and events.

use alloc::{boxed::Box, format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{error::ErrorCode, time::LogTime};
use state_machine::{
    blobs::{self, Blobs, Place},
    testing::Replica,
};
use state_registry::DOMAINS;

use super::{
    AssetAction, AssetPlays, Change, DAYS_MAX, DEPTH_MAX, Details, EVENTS_MAX, Field, Judgement,
    Library, LibraryCommand, NewAsset, NewFile, PlayReport, Plays, ReviewChange, ReviewState,
    Stage, UPLOAD_IDLE_MAX, Verdict, asset, categories, events, files, journal, played_assets,
    plays, preparing, revision, shown_streams, usage,
};

const DAY: Duration = Duration::from_hours(24);

pub(super) fn change(
    replica: &mut Replica,
    id: &str,
    actions: &[AssetAction],
) -> Result<(), ErrorCode> {
    let changes = actions.iter().map(|action| Change { asset: id.into(), action: action.clone() });
    replica.apply::<Library>(&LibraryCommand::Change(changes.collect())).map_err(|error| error.code)
}

pub(super) fn create(details: Details) -> AssetAction {
    AssetAction::Create(Box::new(NewAsset { details, ..NewAsset::default() }))
}

/// Its blob has its id.
fn add(id: &str) -> AssetAction {
    AssetAction::AddFile(NewFile { id: id.into(), blob: id.into(), bytes: 7, ..NewFile::default() })
}

pub(super) fn ready() -> AssetAction {
    AssetAction::Ready { info: "{}".into(), duration_ms: 4_000 }
}

pub(super) fn with_blobs(ids: &[&str]) -> Replica {
    let mut replica = Replica::new(DOMAINS);
    for id in ids.iter().copied().map(String::from) {
        let (sha256, place) = ([0; 32], Place::Bucket);
        let create =
            blobs::BlobCommand::Create { id: id.clone(), bytes: 7, sha256, place, unused_for: DAY };
        replica.apply::<Blobs>(&create).unwrap();
        replica.apply::<Blobs>(&blobs::BlobCommand::Store { id, nodes: Vec::new() }).unwrap();
    }
    replica
}

pub(super) fn references(replica: &Replica, blob: &str) -> u64 {
    blobs::get(&replica.rows, blob).map_or(0, |blob| blob.references)
}

pub(super) fn event_names(replica: &Replica) -> Vec<String> {
    events(&replica.rows, "", 0, 99).into_iter().map(|event| event.event).collect()
}

fn put_category(
    replica: &mut Replica,
    id: &str,
    parent: Option<&str>,
    version: Option<u64>,
) -> Result<(), ErrorCode> {
    let (library, parent) = (String::new(), parent.map(Into::into));
    let put =
        LibraryCommand::PutCategory { library, id: id.into(), name: id.into(), parent, version };
    replica.apply::<Library>(&put).map_err(|error| error.code)
}

#[test]
fn a_list_with_one_invalid_change_writes_nothing() {
    let mut replica = with_blobs(&["one"]);
    let before = replica.rows.clone();
    for (last, code) in [
        (add("missing"), ErrorCode::FileNotFound),
        (AssetAction::RequireVersion(7), ErrorCode::VersionChanged),
        (AssetAction::RequireStage(Stage::Ready), ErrorCode::AssetNotReady),
        (AssetAction::Set(Field::Category(Some("none".into()))), ErrorCode::CategoryNotFound),
        (AssetAction::Set(Field::Cover(Some("none".into()))), ErrorCode::FileNotFound),
    ] {
        let actions = [create(Details::default()), add("one"), last];
        assert_eq!(change(&mut replica, "a", &actions), Err(code));
        assert_eq!(replica.rows, before);
    }
}

#[test]
fn a_repeated_list_changes_nothing_and_files_keep_their_order() {
    let mut replica = with_blobs(&["z", "y"]);
    let actions = [create(Details::default()), add("z"), add("y"), AssetAction::Uploaded];
    change(&mut replica, "a", &actions).unwrap();
    let before = replica.rows.clone();
    change(&mut replica, "a", &actions).unwrap();
    assert_eq!(replica.rows, before);
    let ids: Vec<String> = files(&replica.rows, "a").into_iter().map(|it| it.spec.id).collect();
    assert_eq!((ids, references(&replica, "z")), (vec!["z".into(), "y".into()], 1));
    assert_eq!(preparing(&replica.rows, 9).len(), 1);

    change(&mut replica, "a", &[AssetAction::RemoveFile("z".into()), ready()]).unwrap();
    change(&mut replica, "a", &[AssetAction::Uploaded, AssetAction::Fail("{}".into())]).unwrap();
    assert_eq!(asset(&replica.rows, "a").map(|it| (it.stage, it.version)), Some((Stage::Ready, 2)));
    assert_eq!((references(&replica, "z"), preparing(&replica.rows, 9).len()), (0, 0));
    let used = usage(&replica.rows, "").remove(0);
    assert_eq!((used.assets, used.bytes, used.duration_ms), (1, 7, 4_000));
    assert_eq!(event_names(&replica), ["asset_created", "asset_ready"]);
}

#[test]
fn an_asset_cannot_take_or_remove_the_file_of_another() {
    let mut replica = with_blobs(&["one"]);
    change(&mut replica, "a", &[create(Details::default()), add("one")]).unwrap();
    change(&mut replica, "b", &[create(Details::default())]).unwrap();
    assert_eq!(change(&mut replica, "b", &[add("one")]), Err(ErrorCode::NameTaken));
    change(&mut replica, "b", &[AssetAction::RemoveFile("one".into())]).unwrap();
    assert_eq!((files(&replica.rows, "a").len(), references(&replica, "one")), (1, 1));
}

#[test]
fn assets_and_abandoned_uploads_expire_and_release_their_blobs() {
    let mut replica = with_blobs(&["one"]);
    let dated = Details { expires_at: Some(replica.at + DAY), ..Details::default() };
    change(&mut replica, "dated", &[create(dated), add("one"), ready()]).unwrap();
    change(&mut replica, "kept", &[create(Details::default()), ready()]).unwrap();
    for id in ["idle", "touched"] {
        change(&mut replica, id, &[create(Details::default())]).unwrap();
    }
    let left = |replica: &mut Replica, since_start: Duration| -> Vec<&str> {
        replica.at = LogTime(0) + since_start;
        replica.tick(&[1]);
        let ids = ["dated", "kept", "idle", "touched"].into_iter();
        ids.filter(|id| asset(&replica.rows, id).is_some()).collect()
    };
    assert_eq!(left(&mut replica, DAY), ["kept", "idle", "touched"]);
    assert_eq!(references(&replica, "one"), 0);
    change(&mut replica, "touched", &[AssetAction::Touch]).unwrap();
    assert_eq!(left(&mut replica, UPLOAD_IDLE_MAX), ["kept", "touched"]);
    assert_eq!(left(&mut replica, 30 * DAY), ["kept"]);
    assert_eq!(event_names(&replica), ["asset_expired"], "older events have expired too");
}

#[test]
fn categories_form_a_tree_of_limited_depth_and_go_only_when_empty() {
    let mut replica = Replica::new(DOMAINS);
    put_category(&mut replica, "0", None, None).unwrap();
    for depth in 1..=DEPTH_MAX {
        let put =
            put_category(&mut replica, &format!("{depth}"), Some(&format!("{}", depth - 1)), None);
        assert_eq!(put.is_ok(), depth < DEPTH_MAX, "{depth}");
    }
    assert_eq!(
        put_category(&mut replica, "0", Some("2"), Some(1)),
        Err(ErrorCode::MalformedRequest)
    );
    assert_eq!(put_category(&mut replica, "7", None, Some(5)), Err(ErrorCode::VersionChanged));
    let sorted = Details { category: Some("7".into()), ..Details::default() };
    change(&mut replica, "a", &[create(sorted)]).unwrap();
    put_category(&mut replica, "7", None, Some(1)).unwrap();
    let delete = |replica: &mut Replica, id: &str| {
        let delete =
            LibraryCommand::DeleteCategory { library: String::new(), id: id.into(), version: None };
        replica.apply::<Library>(&delete).map_err(|error| error.code)
    };
    assert_eq!(["5", "7"].map(|id| delete(&mut replica, id)), [Err(ErrorCode::StillInUse); 2]);
    change(&mut replica, "a", &[AssetAction::Delete]).unwrap();
    delete(&mut replica, "7").unwrap();
    assert_eq!(categories(&replica.rows, "").len(), DEPTH_MAX - 1);
}

#[test]
fn the_oldest_events_make_room_and_libraries_keep_theirs_apart() {
    let mut replica = Replica::new(DOMAINS);
    let announce = |library: &str| {
        let [library, subject, event, field, json] =
            [library, "s", "e", "f", "1"].map(String::from);
        LibraryCommand::Announce { library, subject, event, field, json }
    };
    replica.apply::<Library>(&announce("other")).unwrap();
    for _ in 0..=EVENTS_MAX {
        replica.apply::<Library>(&announce("")).unwrap();
    }
    assert_eq!(events(&replica.rows, "", 0, 1)[0].sequence, 2);
    assert_eq!(events(&replica.rows, "other", 0, 9).len(), 1);
}

#[test]
fn the_journal_names_what_changed_after_a_revision() {
    let mut replica = Replica::new(DOMAINS);
    change(&mut replica, "a", &[create(Details::default())]).unwrap();
    let seen = revision(&replica.rows);
    change(&mut replica, "b", &[create(Details::default())]).unwrap();
    change(&mut replica, "a", &[AssetAction::Delete]).unwrap();
    assert_eq!(journal(&replica.rows, seen).unwrap(), ["b", "a"]);
    assert_eq!(journal(&replica.rows, 99), None);
}

fn report(replica: &mut Replica, reporter: &str, id: u64, assets: &[(&str, &str)]) {
    let once = Plays { count: 1, duration_ms: 20, bytes: 300 };
    let played = |(library, asset): &(&str, &str)| AssetPlays {
        library: (*library).into(),
        asset: (*asset).into(),
        plays: once,
    };
    let report =
        PlayReport { reporter: reporter.into(), id, assets: assets.iter().map(played).collect() };
    replica.apply::<Library>(&LibraryCommand::CountPlays(report)).unwrap();
}

#[test]
fn plays_are_summed_by_day_and_library_and_a_repeated_report_counts_once() {
    let mut replica = Replica::new(DOMAINS);
    report(&mut replica, "1", 7, &[("", "a"), ("", "b"), ("shop", "c")]);
    report(&mut replica, "2", 7, &[("", "a")]);
    report(&mut replica, "1", 7, &[("", "a"), ("", "b"), ("shop", "c")]);
    replica.at = replica.at + DAY;
    report(&mut replica, "1", 8, &[("", "b")]);
    let count = |day, library, asset| plays(&replica.rows, day, library, asset).count;
    assert_eq!(plays(&replica.rows, 0, "", None), Plays { count: 3, duration_ms: 60, bytes: 900 });
    assert_eq!([count(0, "", Some("a")), count(0, "", Some("c")), count(1, "", None)], [2, 0, 1]);
    let after = |id| played_assets(&replica.rows, 0, "", id, 9).into_iter().map(|row| row.asset);
    assert_eq!(after("").chain(after("a")).collect::<Vec<_>>(), ["a", "b", "b"]);
}

#[test]
fn the_statistics_of_old_days_expire() {
    let mut replica = Replica::new(DOMAINS);
    report(&mut replica, "1", 1, &[("", "a")]);
    replica.at = replica.at + DAY * (DAYS_MAX - 1);
    report(&mut replica, "1", 2, &[("", "a")]);
    assert_eq!(replica.tick(&[1]), 0);
    replica.at = replica.at + DAY;
    assert_eq!([replica.tick(&[1]), replica.tick(&[1])], [1, 0]);
    let counts = |day| [None, Some("a")].map(|asset| plays(&replica.rows, day, "", asset).count);
    assert_eq!([counts(0), counts(DAYS_MAX - 1)], [[0, 0], [1, 1]]);
}

fn judgement(verdict: Verdict) -> Judgement {
    Judgement { verdict, json: format!(r#"{{"verdict":"{verdict:?}"}}"#) }
}

fn classify(verdict: Verdict, is_whole: bool) -> AssetAction {
    AssetAction::Review(ReviewChange::Classify { judgement: judgement(verdict), is_whole })
}

fn decide(verdict: Option<Verdict>) -> AssetAction {
    AssetAction::Review(ReviewChange::Decide(verdict.map(judgement)))
}

fn review_after(replica: &mut Replica, id: &str, actions: &[AssetAction]) -> Option<ReviewState> {
    change(replica, id, actions).unwrap();
    asset(&replica.rows, id).unwrap().review.state()
}

#[test]
fn a_decision_outranks_every_run_until_it_is_withdrawn() {
    let mut replica = Replica::new(DOMAINS);
    for (action, state) in [
        (create(Details::default()), None),
        (classify(Verdict::Pass, false), None),
        (classify(Verdict::Block, true), Some(ReviewState::Blocked)),
        (classify(Verdict::Pass, false), Some(ReviewState::Blocked)),
        (classify(Verdict::Mark, true), Some(ReviewState::Marked)),
        (decide(Some(Verdict::Pass)), Some(ReviewState::Passed)),
        (decide(Some(Verdict::Pass)), Some(ReviewState::Passed)),
        (classify(Verdict::Block, false), Some(ReviewState::Passed)),
        (decide(None), Some(ReviewState::Blocked)),
        (classify(Verdict::Pass, true), Some(ReviewState::Blocked)),
    ] {
        assert_eq!(
            review_after(&mut replica, "a", core::slice::from_ref(&action)),
            state,
            "{action:?}"
        );
    }
    assert_eq!(event_names(&replica).iter().filter(|name| *name == "asset_reviewed").count(), 5);

    change(&mut replica, "a", &[AssetAction::Delete]).unwrap();
    assert_eq!(review_after(&mut replica, "a", &[create(Details::default())]), None);
}

#[test]
fn a_held_asset_waits_for_a_pass_of_its_whole_video() {
    let mut replica = Replica::new(DOMAINS);
    let creation = [create(Details::default()), AssetAction::Review(ReviewChange::Hold)];
    for (actions, state) in [
        (&creation[..], ReviewState::Held),
        (&[classify(Verdict::Pass, false)], ReviewState::Held),
        (&[classify(Verdict::Mark, true)], ReviewState::Held),
        (&[decide(Some(Verdict::Mark))], ReviewState::Marked),
        (&[decide(None)], ReviewState::Held),
        (&[classify(Verdict::Pass, true)], ReviewState::Passed),
        (&creation, ReviewState::Passed),
    ] {
        assert_eq!(review_after(&mut replica, "a", actions), Some(state), "{actions:?}");
    }
}

#[test]
fn an_edit_of_a_blocked_asset_is_held_and_keeps_the_block_of_a_person() {
    let mut replica = Replica::new(DOMAINS);
    let new = || create(Details::default());
    change(&mut replica, "machine", &[new(), classify(Verdict::Block, true)]).unwrap();
    change(&mut replica, "person", &[new(), decide(Some(Verdict::Block))]).unwrap();
    change(&mut replica, "fine", &[new()]).unwrap();

    for (source, state, after_pass) in [
        ("machine", Some(ReviewState::Held), ReviewState::Passed),
        ("person", Some(ReviewState::Blocked), ReviewState::Blocked),
        ("gone", Some(ReviewState::Held), ReviewState::Passed),
        ("fine", None, ReviewState::Passed),
    ] {
        let edit = format!("edit of {source}");
        let inherit = AssetAction::Review(ReviewChange::Inherit(source.into()));
        assert_eq!(review_after(&mut replica, &edit, &[new(), inherit]), state, "{source}");
        let passed = review_after(&mut replica, &edit, &[classify(Verdict::Pass, true)]);
        assert_eq!(passed, Some(after_pass), "{source}");
    }
}

#[test]
fn a_review_leaves_the_released_row_as_it_is() {
    let mut held = super::Asset::default();
    held.review.hold();
    assert_eq!(
        state_machine::table::encode(&held),
        state_machine::table::encode(&super::Asset::default())
    );
}

#[test]
fn the_description_of_a_file_is_edited_in_its_place() {
    let mut replica = with_blobs(&["a", "b"]);
    change(&mut replica, "AS", &[create(Details::default()), add("a"), add("b")]).unwrap();
    let edit = |file: &str| AssetAction::EditFile { file: file.into(), json: "{}".into() };

    change(&mut replica, "AS", &[edit("a")]).unwrap();
    let stored = files(&replica.rows, "AS");
    let stored: Vec<_> = stored.iter().map(|file| (&*file.spec.id, &*file.spec.json)).collect();
    assert_eq!(stored, [("a", "{}"), ("b", "")]);
    assert_eq!(references(&replica, "a"), 1);
    assert_eq!(change(&mut replica, "AS", &[edit("c")]), Err(ErrorCode::FileNotFound));
}

#[test]
fn an_asset_keeps_the_streams_that_it_shows_until_it_is_deleted() {
    let show =
        |names: &[&str]| AssetAction::ShowStreams(names.iter().map(|&it| it.into()).collect());
    let shown = |replica: &Replica| Vec::from_iter(shown_streams(&replica.rows, "cut"));
    let mut replica = Replica::new(DOMAINS);
    change(&mut replica, "cut", &[create(Details::default()), show(&["a"])]).unwrap();
    change(&mut replica, "cut", &[show(&["b"])]).unwrap();

    let crowd = AssetAction::ShowStreams((0..999).map(|number| format!("s{number}")).collect());
    assert_eq!(change(&mut replica, "cut", &[crowd]), Err(ErrorCode::TooMany));
    change(&mut replica, "cut", &[AssetAction::Touch]).unwrap();
    assert_eq!(shown(&replica), ["a", "b"]);

    change(&mut replica, "cut", &[AssetAction::Delete]).unwrap();
    assert!(shown(&replica).is_empty());
}

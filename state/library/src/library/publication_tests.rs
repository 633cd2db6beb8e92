//! Tests of publications and replacements.

use alloc::{boxed::Box, format, string::String, vec::Vec};

use proto::{error::ErrorCode, level::Rule};
use state_machine::testing::Replica;

use super::{
    Asset, AssetAction, Details, Field, Judgement, Library, LibraryCommand, NewAsset, NewFile,
    PublicationChange::{self, Await, Publish, RequireReplacements, Withdraw},
    PublicationPlan, PublishWhen, RecordedSpan, RecordedStart, ReviewChange, ReviewState,
    SPENT_KEPT_FOR, TaskOutcome, Verdict, asset, file, files,
    rows::recorded,
    tests::{change, create, event_names, ready, references, with_blobs},
    usage, withheld_files,
};

fn add(id: &str, role: &str, more: &str) -> AssetAction {
    let json = format!(r#"{{"role":"{role}"{more}}}"#);
    let is_cover = role == "cover";
    AssetAction::AddFile(NewFile { id: id.into(), blob: id.into(), bytes: 7, is_cover, json })
}

fn planned(when: PublishWhen, replaces: Option<&str>) -> [AssetAction; 2] {
    let plan = PublicationPlan { when, replaces: replaces.map(Into::into), encryption: None };
    [create(Details::default()), AssetAction::Publication(PublicationChange::Plan(plan))]
}

fn replacement_of(target: &str) -> [AssetAction; 2] {
    planned(PublishWhen::Protected, Some(target))
}

fn report(task: &str, outcome: TaskOutcome) -> PublicationChange {
    PublicationChange::Report { task: task.into(), outcome }
}

/// Applies one change, and returns the state that the API then shows.
fn state_after(replica: &mut Replica, id: &str, wanted: PublicationChange) -> String {
    change(replica, id, &[AssetAction::Publication(wanted)]).unwrap();
    stored(replica, id).to_json()["publication"]["state"].as_str().unwrap_or("published").into()
}

fn stored(replica: &Replica, id: &str) -> Asset {
    asset(&replica.rows, id).unwrap()
}

fn file_ids(replica: &Replica, id: &str) -> Vec<String> {
    files(&replica.rows, id).into_iter().map(|file| file.spec.id).collect()
}

/// The ready asset `lecture` with the video `old`, and blobs for a replacement.
fn with_lecture() -> Replica {
    let mut replica = with_blobs(&["old", "new", "poster", "frame", "typed", "heard"]);
    let actions = [create(Details::default()), add("old", "original", ""), ready()];
    change(&mut replica, "lecture", &actions).unwrap();
    replica
}

fn decide(verdict: Verdict) -> AssetAction {
    AssetAction::Review(ReviewChange::Decide(Some(Judgement { verdict, json: "{}".into() })))
}

#[test]
fn an_asset_is_published_when_its_last_task_is_done_and_not_while_one_has_failed() {
    let replica = &mut with_lecture();
    assert_eq!(state_after(replica, "lecture", Await("one".into())), "pending");
    assert_eq!(state_after(replica, "lecture", Await("two".into())), "pending");
    for (task, outcome, state) in [
        ("other", TaskOutcome::Failed("{}".into()), "pending"),
        ("one", TaskOutcome::Failed("{}".into()), "stopped"),
        ("two", TaskOutcome::Done, "stopped"),
        ("one", TaskOutcome::Open, "pending"),
        ("one", TaskOutcome::Done, "published"),
        ("one", TaskOutcome::Failed("{}".into()), "published"),
    ] {
        assert_eq!(state_after(replica, "lecture", report(task, outcome)), state);
    }
    assert_eq!(event_names(replica), ["asset_created", "asset_ready", "asset_published"]);

    let of_deleted = AssetAction::Publication(report("one", TaskOutcome::Done));
    assert_eq!(change(replica, "gone", &[of_deleted]), Ok(()));
}

#[test]
fn a_request_publishes_and_withdraws_and_a_repeated_creation_does_neither() {
    let replica = &mut with_blobs(&[]);
    let creation = planned(PublishWhen::Manual, None);
    change(replica, "draft", &creation).unwrap();
    change(replica, "draft", &[ready()]).unwrap();
    assert!(stored(replica, "draft").publication.is_withheld);

    assert_eq!(state_after(replica, "draft", Publish), "published");
    change(replica, "draft", &creation).unwrap();
    assert!(!stored(replica, "draft").publication.is_withheld);
    assert_eq!(state_after(replica, "draft", Withdraw), "pending");
}

#[test]
fn marks_that_the_old_video_gets_during_the_review_of_its_replacement_stop_that() {
    for (role, more, is_stopped) in [
        ("rendition", r#","erased":true"#, true),
        ("transcode", r#","pinned":true"#, true),
        ("rendition", "", false),
    ] {
        let replica = &mut with_lecture();
        change(replica, "next", &replacement_of("lecture")).unwrap();
        let blocked = [add("new", "original", ""), decide(Verdict::Block), ready()];
        change(replica, "next", &blocked).unwrap();

        change(replica, "lecture", &[add("frame", role, more)]).unwrap();
        change(replica, "next", &[decide(Verdict::Pass)]).unwrap();
        let expected: &[&str] = if is_stopped { &["old", "frame"] } else { &["new"] };
        assert_eq!(file_ids(replica, "lecture"), expected, "{role}{more}");
        assert_eq!(stored(replica, "next").publication.fault.is_some(), is_stopped);
    }
}

#[test]
fn a_replacement_moves_its_video_in_when_it_is_due_and_persons_work_stays() {
    let replica = &mut with_lecture();
    let old = [
        add("poster", "cover", ""),
        add("typed", "subtitles", r#","origin":"person""#),
        add("heard", "subtitles", r#","task":"TK""#),
        AssetAction::Set(Field::Encryption(Some([1].into()))),
    ];
    change(replica, "lecture", &old).unwrap();
    change(replica, "next", &replacement_of("lecture")).unwrap();
    let new = [
        add("new", "original", ""),
        add("frame", "cover", r#","task":"TK""#),
        AssetAction::Ready { info: "{}".into(), duration_ms: 9_000 },
        AssetAction::Publication(Await("task".into())),
        AssetAction::Publication(PublicationChange::Watermark(Some([2].into()))),
    ];
    change(replica, "next", &new).unwrap();
    assert_eq!(file_ids(replica, "lecture"), ["old", "poster", "typed", "heard"]);
    assert_eq!(stored(replica, "lecture").publication.replacement.as_deref(), Some("next"));

    assert_eq!(state_after(replica, "next", report("task", TaskOutcome::Done)), "published");
    let lecture = stored(replica, "lecture");
    assert_eq!(file_ids(replica, "lecture"), ["poster", "typed", "new", "frame"]);
    assert_eq!((lecture.files, lecture.bytes, lecture.duration_ms), (4, 28, 9_000));
    assert_eq!(lecture.publication.watermarks, Some([2].into()));
    assert_eq!((lecture.cover.as_deref(), lecture.encryption), (Some("poster"), Some([1].into())));
    assert_eq!(["old", "heard", "new"].map(|blob| references(replica, blob)), [0, 0, 1]);
    assert!(file(&replica.rows, "typed").unwrap().spec.json.contains(r#""sources":["old"]"#));

    let used = usage(&replica.rows, "").remove(0);
    assert_eq!((used.bytes, used.duration_ms), (28, 9_000));
    let late = AssetAction::Publication(RequireReplacements(0));
    assert_eq!(change(replica, "lecture", &[late]), Err(ErrorCode::FileNotFound));
    for action in [add("old", "cover", ""), AssetAction::Publication(Withdraw)] {
        assert_eq!(change(replica, "next", &[action]), Err(ErrorCode::AssetNotFound));
    }

    replica.at = replica.at + SPENT_KEPT_FOR;
    replica.tick(&[1]);
    assert_eq!((asset(&replica.rows, "next"), references(replica, "new")), (None, 1));
}

#[test]
fn what_was_made_from_a_persons_track_outlasts_the_video_and_what_is_lost_is_named() {
    let made = |id: &str, role, language: &str, source: &str| {
        let sources = Vec::from_iter(source.split_terminator(' '));
        add(id, role, &format!(r#","task":"TK","language":"{language}","sources":{sources:?}"#))
    };
    let old = [
        add("old", "original", ""),
        add("typed", "subtitles", r#","language":"en""#),
        made("german", "subtitles", "de", "typed"),
        made("dub", "audio", "de", "german"),
        made("french", "subtitles", "fr", "typed"),
        made("heard", "subtitles", "es", ""),
        made("italian", "subtitles", "it", "heard"),
        add("checked", "subtitles", r#","task":"TK","language":"nl","pinned":true"#),
        made("720p", "rendition", "", ""),
        made("360p", "rendition", "", ""),
        made("sheet", "sprite", "", ""),
    ];
    let new = [
        add("new", "original", ""),
        made("240p", "rendition", "", ""),
        made("nouveau", "subtitles", "fr", ""),
    ];
    let ids = old.iter().chain(&new).filter_map(|action| match action {
        AssetAction::AddFile(file) => Some(file.id.as_str()),
        _ => None,
    });
    let replica = &mut with_blobs(&Vec::from_iter(ids));

    let lecture = [&[create(Details::default())], old.as_slice(), &[ready()]].concat();
    change(replica, "lecture", &lecture).unwrap();
    let next = [replacement_of("lecture").as_slice(), &new, &[ready()]].concat();
    change(replica, "next", &next).unwrap();

    let kept = ["typed", "german", "dub", "checked", "new", "240p", "nouveau"];
    assert_eq!(file_ids(replica, "lecture"), kept);
    for (id, sources) in [("german", r#"["typed"]"#), ("dub", r#"["german","old"]"#)] {
        assert!(file(&replica.rows, id).unwrap().spec.json.contains(sources), "{id}");
    }
    let lost = serde_json::json!([
        {"role": "sprite", "language": ""},
        {"role": "subtitles", "language": "es"},
        {"role": "subtitles", "language": "it"},
    ]);
    for id in ["lecture", "next"] {
        assert_eq!(stored(replica, id).to_json()["publication"]["lost"], lost);
    }
}

#[test]
fn a_recording_is_found_by_the_start_of_each_of_its_files_until_it_is_deleted() {
    let replica = &mut with_blobs(&[]);
    for (id, stream, start) in [
        ("monday", "class", "20270104-093000"),
        ("monday", "class", "20270104-100000"),
        ("monday", "class", "20270104-090000"),
        ("tuesday", "class", "20270105-090000"),
        ("other", "class2", "20270104-090000"),
    ] {
        let new = NewAsset { stream: stream.into(), ..NewAsset::default() };
        let record = AssetAction::Publication(PublicationChange::Record(start.into()));
        change(replica, id, &[AssetAction::Create(Box::new(new)), record]).unwrap();
    }
    let found = |replica: &Replica, first, last| {
        Vec::from_iter(recorded(&replica.rows, "class", first, last).into_iter().map(|it| it.id))
    };

    for start in ["20270104-090000", "20270104-093000", "20270104-100000"] {
        assert_eq!(found(replica, start, start), ["monday"]);
    }
    assert!(found(replica, "20270104-100001", "20270105-085959").is_empty());
    assert_eq!(found(replica, "20270101-000000", "20270201-000000"), ["monday", "tuesday"]);

    change(replica, "monday", &[AssetAction::Delete]).unwrap();
    change(replica, "monday", &[create(Details::default())]).unwrap();
    assert_eq!(found(replica, "20270101-000000", "20270201-000000"), ["tuesday"]);
}

/// Whether time shift leaves out the file of `class` that began then.
fn is_withheld(replica: &Replica, start: &str) -> bool {
    let wanted = RecordedSpan { first: start.into(), last: start.into() };
    !withheld_files(&replica.rows, "class", &wanted, &["lesson"]).is_empty()
}

fn with_lesson(first: AssetAction) -> Replica {
    let mut replica = with_blobs(&["a", "b"]);
    let new = NewAsset { stream: "class".into(), ..NewAsset::default() };
    change(&mut replica, "lesson", &[AssetAction::Create(Box::new(new)), first, ready()]).unwrap();
    replica
}

#[test]
fn time_shift_leaves_out_a_recording_while_it_is_protected_and_once_it_is_gone() {
    const START: &str = "20270131-000000";
    let noted = AssetAction::Publication(PublicationChange::Record(START.into()));
    let named = add("a", "original", r#","name":"class_1801353600.mp4","at":0"#);
    let changes = [
        (AssetAction::Publication(Withdraw), true),
        (AssetAction::Set(Field::Encryption(Some([1].into()))), true),
        (decide(Verdict::Block), true),
        (add("b", "rendition", r#","erased":true"#), true),
        (add("b", "transcode", r#","pinned":true"#), true),
        (add("b", "rendition", r#","watermarked":true,"timeline":"own""#), false),
        (add("b", "transcode", r#","watermarked":true"#), false),
        (decide(Verdict::Pass), false),
    ];
    for (action, expected) in &changes {
        for (first, expires) in [(&noted, false), (&noted, true), (&named, false)] {
            let replica = &mut with_lesson(first.clone());
            change(replica, "lesson", core::slice::from_ref(action)).unwrap();
            assert_eq!(is_withheld(replica, START), *expected, "{action:?}");

            let expiry = AssetAction::Set(Field::ExpiresAt(Some(replica.at)));
            change(replica, "lesson", &[if expires { expiry } else { AssetAction::Delete }])
                .unwrap();
            replica.apply::<Library>(&LibraryCommand::Expire).unwrap();
            assert_eq!(asset(&replica.rows, "lesson"), None);
            assert!(is_withheld(replica, START), "{action:?}, and gone");
            assert!(!is_withheld(replica, "20270131-000001"));
        }
    }
}

#[test]
fn a_deletion_at_level_6_is_replayed_without_withholding_an_unprotected_recording() {
    const START: &str = "20270131-000000";
    let noted = AssetAction::Publication(PublicationChange::Record(START.into()));
    let replica = &mut with_lesson(noted);
    let expiry = AssetAction::Set(Field::ExpiresAt(Some(replica.at)));
    change(replica, "lesson", &[expiry]).unwrap();

    replica.apply_at::<Library>(Rule::Publications.level(), &LibraryCommand::Expire).unwrap();
    assert_eq!(asset(&replica.rows, "lesson"), None);
    assert!(!is_withheld(replica, START));
}

#[test]
fn only_a_deletion_on_request_closes_files_and_only_those_that_the_asset_notes() {
    const START: &str = "20270131-000000";
    let noting = |start: &str| AssetAction::Publication(PublicationChange::Record(start.into()));
    let named = add("a", "original", r#","name":"class_1801353600.mp4","at":0"#);
    for (first, expires, expected) in [
        (noting(START), false, true),
        (noting(START), true, false),
        (noting(""), false, false),
        (named, false, false),
    ] {
        let replica = &mut with_lesson(first);
        let expiry = AssetAction::Set(Field::ExpiresAt(Some(replica.at)));
        change(replica, "lesson", &[if expires { expiry } else { AssetAction::Delete }]).unwrap();
        replica.apply::<Library>(&LibraryCommand::Expire).unwrap();

        assert_eq!(is_closed(replica, START, Some("")), expected);
        assert!(!is_closed(replica, "20270130-235959", Some("")));
    }
}

#[test]
fn a_deletion_closes_the_middle_piece_of_a_recording_from_level_6() {
    let replica =
        &mut with_lesson(add("a", "original", r#","name":"class_1801353600.mp4","at":0"#));
    let span = ["20270130-233000", "20270131-003000"];
    let notes = span.map(|start| AssetAction::Publication(PublicationChange::Record(start.into())));
    change(replica, "lesson", &notes).unwrap();
    change(replica, "lesson", &[AssetAction::Delete]).unwrap();

    assert!(is_closed(replica, "20270131-000000", None));
    assert!(!is_closed(replica, "20270131-001500", None));
}

fn is_closed(replica: &Replica, start: &str, egress: Option<&str>) -> bool {
    let file = RecordedStart { start: start.into(), egress: egress.map(Into::into) };
    super::is_closed(&replica.rows, "class", &file)
}

#[test]
fn a_deletion_closes_no_file_of_another_recording_of_the_stream() {
    let starts = ["20270131-090000", "20270131-093000", "20270131-100000"];
    let replica = &mut with_lesson(AssetAction::Touch);
    for start in starts {
        let file = RecordedStart { start: start.into(), egress: Some("EG_own".into()) };
        let notes = [PublicationChange::Record(start.into()), PublicationChange::RecordFile(file)];
        change(replica, "lesson", &notes.map(AssetAction::Publication)).unwrap();
    }
    change(replica, "lesson", &[AssetAction::Delete]).unwrap();

    for start in starts {
        let closed = [Some("EG_own"), None, Some("EG_other"), Some("")]
            .map(|egress| is_closed(replica, start, egress));
        assert_eq!(closed, [true, true, false, false]);
    }
    assert!(!is_closed(replica, "20270131-091500", None));
}

#[test]
fn a_protected_or_deleted_clip_withholds_no_recorded_file() {
    let before_level_6 = add("a", "original", r#","name":"class_1801353600.mp4""#);
    for first in
        [AssetAction::Publication(PublicationChange::Record(String::new())), before_level_6]
    {
        let replica = &mut with_lesson(first);
        change(replica, "lesson", &[AssetAction::Publication(Withdraw)]).unwrap();
        let all = RecordedSpan { first: String::new(), last: "9".into() };
        assert_eq!(withheld_files(&replica.rows, "class", &all, &["lesson"]), []);

        change(replica, "lesson", &[AssetAction::Delete]).unwrap();
        assert_eq!(withheld_files(&replica.rows, "class", &all, &["lesson"]), []);
    }
}

#[test]
fn an_asset_has_one_replacement_which_goes_with_it() {
    let replica = &mut with_lecture();
    for id in ["first", "second"] {
        change(replica, id, &replacement_of("lecture")).unwrap();
    }
    assert_eq!(asset(&replica.rows, "first"), None);

    change(replica, "second", &[AssetAction::Delete]).unwrap();
    assert_eq!(stored(replica, "lecture").publication.replacement, None);

    change(replica, "third", &replacement_of("lecture")).unwrap();
    change(replica, "lecture", &[AssetAction::Delete]).unwrap();
    assert!(usage(&replica.rows, "").is_empty());
}

#[test]
fn only_a_complete_asset_of_the_same_library_is_replaced() {
    let replica = &mut with_lecture();
    change(replica, "empty", &[create(Details::default())]).unwrap();
    change(replica, "next", &replacement_of("lecture")).unwrap();
    let foreign = NewAsset { library: "other".into(), ..NewAsset::default() };
    change(replica, "foreign", &[AssetAction::Create(Box::new(foreign)), ready()]).unwrap();

    for (target, code) in [
        ("missing", ErrorCode::AssetNotFound),
        ("foreign", ErrorCode::AssetNotFound),
        ("empty", ErrorCode::AssetNotReady),
        ("next", ErrorCode::MalformedRequest),
    ] {
        assert_eq!(change(replica, "new", &replacement_of(target)), Err(code), "{target}");
    }
}

#[test]
fn a_replacement_waits_for_its_review_and_lifts_no_persons_block() {
    let replica = &mut with_lecture();
    change(replica, "lecture", &[decide(Verdict::Block)]).unwrap();
    let held = [AssetAction::Review(ReviewChange::Hold), add("new", "original", ""), ready()];
    change(replica, "next", &[replacement_of("lecture").as_slice(), &held].concat()).unwrap();
    assert_eq!(state_after(replica, "next", Publish), "pending");

    change(replica, "next", &[decide(Verdict::Pass)]).unwrap();
    assert_eq!(file_ids(replica, "lecture"), ["new"]);
    assert_eq!(stored(replica, "lecture").review.state(), Some(ReviewState::Blocked));
}

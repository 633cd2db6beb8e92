use media_model::{
    FaultKind,
    info::VideoStream,
    review::{ScoredLabel, Verdict},
    step::Review,
    unit::Seconds,
};
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::review::{
    AnswerError, Config, NewAssets, Rule,
    classifier::{interpret, refusal},
    read_answer,
    step::sampling,
    verdict::{FINDINGS_MAX, Snapshot, report},
};

fn rule(label: &str, mark: Option<f64>, block: Option<f64>) -> Rule {
    Rule { label: label.into(), mark, block }
}

fn config() -> Config {
    Config {
        server_url: "http://classifier.example/classify".parse().unwrap(),
        server_key: "sesame".into(),
        rules: vec![
            rule("nsfw", Some(0.5), Some(0.9)),
            rule("violence", None, Some(0.4)),
            rule("hate", Some(0.5), None),
            rule("normal", None, None),
        ],
        ..Config::default()
    }
}

fn judged(answer: &Value) -> Result<(Verdict, Option<String>), String> {
    let judged = interpret(&config(), answer.to_string().as_bytes());
    judged.map(|it| (it.verdict, it.offence.map(|it| it.label))).map_err(|fault| fault.message)
}

fn labels(scores: &[(&str, f64)]) -> Value {
    scores.iter().map(|(label, score)| json!({ "label": label, "score": score })).collect()
}

#[test]
fn the_most_severe_rule_decides_from_its_threshold_on() {
    for (scores, verdict, offence) in [
        (&[("normal", 1.0)][..], Verdict::Pass, None),
        (&[("nsfw", 0.499_99), ("cat", 1.0)], Verdict::Pass, None),
        (&[("NSFW", 0.5)], Verdict::Mark, Some("nsfw")),
        (&[("nsfw", 0.9)], Verdict::Block, Some("nsfw")),
        (&[("nsfw", 0.8), ("violence", 0.4), ("normal", 1.0)], Verdict::Block, Some("violence")),
    ] {
        let expected = Ok((verdict, offence.map(String::from)));
        assert_eq!(judged(&labels(scores)), expected, "{scores:?}");
        assert_eq!(judged(&json!([labels(scores)])), expected, "a batch of {scores:?}");
    }
}

#[test]
fn a_category_for_texts_alone_is_no_pass_of_an_image() {
    let moderation = |scores: Value| {
        let types = json!({ "hate": [], "violence": ["image"], "sexual": ["image"] });
        json!({ "results": [{ "flagged": true, "category_scores": scores, "category_applied_input_types": types }] })
    };
    let violent = moderation(json!({ "hate": 0, "violence": 0.7, "illicit": null }));
    assert_eq!(judged(&violent), Ok((Verdict::Block, Some("violence".into()))));

    let unnamed = judged(&moderation(json!({ "hate": 0, "sexual": 0.9 }))).unwrap_err();
    assert!(unnamed.ends_with("media.review.rules names, but: flagged, sexual"), "{unnamed}");
}

#[test]
fn nonsense_is_never_a_pass() {
    for (answer, error) in [
        ("", AnswerError::Form),
        ("<html>OK</html>", AnswerError::Form),
        (r#"{"error":"loading"}"#, AnswerError::Form),
        (r#"{"results":[]}"#, AnswerError::Form),
        (r#"[{"label":"nsfw"}]"#, AnswerError::Form),
        (r#"[{"label":"nsfw","score":"0.9"}]"#, AnswerError::Form),
        ("[]", AnswerError::Empty),
        ("[[]]", AnswerError::Empty),
        (r#"{"results":[{"flagged":false,"category_scores":{}}]}"#, AnswerError::Empty),
        (r#"[{"label":"nsfw","score":-2.5}]"#, AnswerError::Score),
        (r#"[{"label":"nsfw","score":97}]"#, AnswerError::Score),
    ] {
        assert_eq!(read_answer(answer.as_bytes()), Err(error), "{answer}");
    }
}

#[test]
fn the_key_is_in_no_fault_and_in_no_log() {
    let busy = refusal(&config(), StatusCode::SERVICE_UNAVAILABLE, b"Bearer sesame\nwaits");
    assert_eq!(busy.kind, FaultKind::Unreachable);
    assert!(busy.message.ends_with("Bearer … waits"), "{}", busy.message);
    assert_eq!(refusal(&config(), StatusCode::NOT_FOUND, b"").kind, FaultKind::NotInstalled);
    assert!(!judged(&labels(&[("sesame", 1.0)])).unwrap_err().contains("sesame"));
    assert!(!format!("{:?}", config()).contains("sesame"));
}

#[test]
fn a_mistake_of_the_configuration_is_refused_by_its_key() {
    let with = |rules: &[Rule]| Config { rules: rules.to_vec(), ..config() };
    assert_eq!(config().check(), Ok(()));
    assert_eq!(Config { new_assets: NewAssets::Hold, ..Config::default() }.check(), Ok(()));
    for (config, key) in [
        (Config { new_assets: NewAssets::Review, ..Config::default() }, "new_assets"),
        (Config { concurrency: 0, ..config() }, "concurrency"),
        (with(&[rule("normal", None, None)]), "rules"),
        (with(&[rule("a", None, Some(90.0))]), "rules[0].block"),
        (with(&[rule("a", Some(f64::NAN), None)]), "rules[0].mark"),
        (with(&[rule("a", Some(0.9), Some(0.5))]), "rules[0].mark"),
        (with(&[rule("a", Some(0.9), None), rule("A", None, None)]), "rules[1].label"),
    ] {
        assert_eq!(config.check().unwrap_err().field, key);
    }
}

fn snapshot(at: u32, verdict: Verdict, label: &str, score: f64) -> Snapshot {
    let offence = (verdict != Verdict::Pass).then(|| ScoredLabel { label: label.into(), score });
    Snapshot { at: Seconds(at.into()), name: format!("evidence-{at}000.jpg"), verdict, offence }
}

#[test]
fn consecutive_snapshots_are_one_finding_with_the_worst_as_evidence() {
    let report = report(&[
        snapshot(0, Verdict::Pass, "", 0.0),
        snapshot(2, Verdict::Mark, "nsfw", 0.6),
        snapshot(4, Verdict::Block, "nsfw", 0.95),
        snapshot(6, Verdict::Mark, "nsfw", 0.7),
        snapshot(8, Verdict::Pass, "", 0.0),
        snapshot(10, Verdict::Mark, "nsfw", 0.5),
    ]);
    assert_eq!((report.verdict, report.snapshots, report.offending), (Verdict::Block, 6, 4));

    let findings = report.findings.iter().map(|it| (it.at.0, it.end.0, it.verdict, &*it.evidence));
    let expected = [
        (2.0, 6.0, Verdict::Block, "evidence-4000.jpg"),
        (10.0, 10.0, Verdict::Mark, "evidence-10000.jpg"),
    ];
    assert_eq!(findings.collect::<Vec<_>>(), expected);
}

#[test]
fn a_full_report_keeps_the_block_at_its_end_and_stays_small() {
    let labels = ["\"".repeat(64), "\\".repeat(64)];
    let marked = (0..999).zip(labels.iter().cycle());
    let mut snapshots: Vec<_> =
        marked.map(|(at, label)| snapshot(100_000 + at, Verdict::Mark, label, 0.8765)).collect();
    snapshots.push(snapshot(172_800, Verdict::Block, "violence", 0.4));

    let report = report(&snapshots);
    assert_eq!(report.findings.len(), FINDINGS_MAX);
    assert_eq!(report.findings.last().unwrap().verdict, Verdict::Block);
    assert!(json!(report).to_string().len() < 4_096);
}

#[test]
fn the_interval_suits_the_duration_and_a_small_video_is_not_enlarged() {
    let sampled = |width, height, duration_s| {
        let video = VideoStream { width, height, ..VideoStream::default() };
        let snapshots = sampling(&Review::default(), &video, duration_s);
        (snapshots.interval.unwrap().of(Seconds(duration_s)).0, snapshots.width)
    };
    assert_eq!(sampled(640, 360, 0.0), (0.1, None));
    assert_eq!(sampled(640, 360, 1.9), (0.634, None));
    assert_eq!(sampled(640, 360, 4.1), (2.0, None));
    assert_eq!(sampled(1_080, 1_920, 2_000.0), (2.0, Some(768)));
    assert_eq!(sampled(640, 360, 7_200.5), (7.201, None));
}

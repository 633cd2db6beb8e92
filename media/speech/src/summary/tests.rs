use media_model::{Fault, FaultKind, step::Summarize, summary::Summary, unit::Seconds};
use proptest::{collection::vec, proptest};
use serde_json::{Value, json};

use super::{Cue, LanguageModel, Question, Transcript, answers, chapters, write};
use crate::chat::tests::Scripted;

/// A cue every 2 s from 10 s on, and a new topic every 25 cues.
fn lecture(count: u32) -> Transcript {
    let cue = |index: u32| Cue {
        time: 10_000 + index * 2_000..11_500 + index * 2_000,
        text: format!("topic {}", index / 25),
    };
    let duration = Seconds(f64::from(count * 2 + 15));
    Transcript { cues: (0..count).map(cue).collect(), language: "en".into(), duration }
}

/// Begins a chapter wherever the text changes.
fn attentive(question: &Question) -> Value {
    if question.name == "summary" {
        return json!({"title": "All", "summary": "s".repeat(300), "keywords": ["a"]});
    }
    let texts = question.material.lines().map(|line| line.split_once("] ").unwrap().1);
    let mut lines: Vec<_> = texts.zip(1..).collect();
    lines.dedup_by_key(|(text, _)| *text);
    let chapter = |(title, line): (&str, u32)| json!({"line": line, "title": title, "summary": "s".repeat(200)});
    json!({"chapters": lines.into_iter().map(chapter).collect::<Value>()})
}

async fn summarise(
    model: &impl LanguageModel,
    wishes: &Summarize,
    transcript: &Transcript,
) -> Result<Summary, Fault> {
    write(model, 1_000, wishes, transcript, |_| {}).await
}

#[tokio::test]
async fn a_long_transcript_is_read_in_parts_whose_ends_begin_no_chapter() {
    let model = Scripted::new(attentive);
    let summary = summarise(&model, &Summarize::default(), &lecture(1_000)).await.unwrap();
    let starts: Vec<_> = summary.chapters.iter().map(|it| (it.start, it.title.clone())).collect();
    let start = |topic: u32| Seconds(if topic == 0 { 0.0 } else { f64::from(10 + topic * 50) });
    let expected: Vec<_> = (0..40).map(|topic| (start(topic), format!("topic {topic}"))).collect();
    assert_eq!(starts, expected);
    assert_eq!((summary.chapters[39].end, &*summary.title), (Seconds(2_015.0), "All"));
    let asked = model.asked();
    assert!(asked.iter().all(|question| question.material.len() <= 1_000));
    assert!(asked.last().unwrap().material.starts_with("All: "), "no second round");
}

#[tokio::test]
async fn wishes_reach_the_model_and_a_longest_chapter_is_enforced() {
    let wishes = Summarize {
        target_language: Some("german".into()),
        instruction: "Be brief".into(),
        chapter_instruction: "One for each dish".into(),
        chapter_duration_max: Some(Seconds(30.0)),
        ..Summarize::default()
    };
    let model = Scripted::new(attentive);
    let summary = summarise(&model, &wishes, &lecture(25)).await.unwrap();
    let ends: Vec<_> = summary.chapters.iter().map(|chapter| chapter.end).collect();
    assert_eq!((&*summary.language, ends), ("de", vec![Seconds(40.0), Seconds(65.0)]));
    for Question { name, instruction, .. } in model.asked() {
        assert!(instruction.contains("German (de)") && instruction.contains("Be brief."));
        assert_eq!(instruction.contains("each dish"), name == "chapters");
    }
}

#[tokio::test]
async fn silence_and_unusable_answers_are_faults() {
    let (model, wishes) =
        (Scripted::new(|_: &Question| json!({"chapters": []})), Summarize::default());
    let silent = summarise(&model, &wishes, &lecture(0)).await.unwrap_err();
    assert_eq!((silent.kind, model.asked().len()), (FaultKind::NoAudio, 0));
    let fault = summarise(&model, &wishes, &lecture(5)).await.unwrap_err();
    assert!(fault.message.contains("no usable chapters") && model.asked().len() == 3, "{fault}");
}

#[test]
fn an_overview_is_cut_to_its_limits() {
    let many = (0..50).map(|number| json!(format!("k{number}")));
    let keywords: Value = [json!("K0"), json!(7), json!(" ")].into_iter().chain(many).collect();
    let answer =
        json!({"title": "a\n".repeat(500), "summary": "b".repeat(9_000), "keywords": keywords});
    let Summary { title, summary, keywords, .. } = answers::overview(&answer).unwrap();
    assert_eq!([title.chars().count(), summary.chars().count()], [100, 2_000]);
    assert_eq!(keywords.join(""), "K0k1k2k3k4k5k6k7k8k9");
    assert_eq!(answers::overview(&json!({"title": "a", "summary": ["b"]})), None);
}

proptest! {
    #![proptest_config(proptest::test_runner::Config::with_cases(64))]

    #[test]
    fn chapters_cover_the_video_whatever_lines_a_model_names(
        lines in vec(-3..40_i32, 0..30),
        mut starts in vec(0..20_u32, 1..30),
    ) {
        starts.sort_unstable();
        let part: Vec<_> = starts.iter().map(|at| Cue { time: *at..20, text: "a".into() }).collect();
        let named: Value = lines.iter().map(|line| json!({"line": line, "title": "t"})).collect();
        if let Some(openings) = answers::openings(&json!({"chapters": named}), &part) {
            let mut end = Seconds(0.0);
            for chapter in chapters(openings, 20) {
                assert!(chapter.start == end && chapter.end > end, "{chapter:?}");
                end = chapter.end;
            }
            assert_eq!(end, Seconds(0.02));
        }
    }
}

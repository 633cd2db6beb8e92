//! Title, summary, keywords and chapters of a transcript, by a model that can divide it.
//!
//! The transcript is divided into chapters part by part. The overview is made from the transcript
//! if one request holds it; else from the chapters, in rounds if they are too many for one.
//!
//! Codemap: `questions` what the model is asked; `answers` what is taken from it; `parts` how much
//! a request holds.

mod answers;
mod parts;
mod questions;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use media_model::{
    Fault, FaultKind,
    step::Summarize,
    summary::{Chapter, Summary},
    unit::Seconds,
};
use serde_json::Value;

use self::{answers::Opening, questions::Material};
pub(crate) use self::{answers::overview as read_overview, questions::Brief};
use crate::{
    chat::{self, LanguageModel, Question},
    language,
    text::Cue,
    transcript::{Transcript, milliseconds},
};

/// How often a question is asked until its answer can be used.
const ATTEMPTS_MAX: usize = 3;
/// The share of the work that the chapters are.
const DIVIDED: f64 = 0.9;

/// Summarises a transcript in requests of `text_bytes`. `report` gets the share that is done.
pub(crate) async fn write(
    model: &impl LanguageModel,
    text_bytes: usize,
    wishes: &Summarize,
    transcript: &Transcript,
    report: impl Fn(f64),
) -> Result<Summary, Fault> {
    let (cues, end_ms) = transcript.within_video();
    if cues.is_empty() {
        return Err(nothing_said());
    }
    let target = wishes.target_language.as_deref().and_then(language::any_tag);
    let language = target.unwrap_or_else(|| transcript.language.clone());
    let brief = Brief { wishes, language: &language };
    let openings = divide(model, text_bytes, brief, &cues, report).await?;
    let chapters = chapters(openings.ok_or_else(|| chat::unusable("chapters"))?, end_ms);
    let said: Vec<_> = cues.into_iter().map(|cue| cue.text).collect();
    let overview = if parts::bytes(&said) <= text_bytes {
        ask(model, &brief.overview(Material::Transcript, &said), read_overview).await?
    } else {
        let notes = chapters.iter().map(|it| note(&it.title, &it.summary)).collect();
        condense(model, text_bytes, brief, notes).await?
    };
    Ok(Summary { language, chapters, ..overview })
}

/// When the cues begin with which the model begins chapters; `None`: its answers are unusable.
pub(crate) async fn starts(
    model: &impl LanguageModel,
    text_bytes: usize,
    brief: Brief<'_>,
    cues: &[Cue],
    report: impl Fn(f64),
) -> Result<Option<BTreeSet<u32>>, Fault> {
    let openings = divide(model, text_bytes, brief, cues, report).await?;

    Ok(openings.map(|all| all.iter().map(|opening| opening.start_ms).collect()))
}

pub(crate) fn nothing_said() -> Fault {
    Fault::new(FaultKind::NoAudio, "a summary needs speech; nothing is said")
}

/// Where chapters begin, the first with the first cue; `None`: the model's answers are unusable.
async fn divide(
    model: &impl LanguageModel,
    text_bytes: usize,
    brief: Brief<'_>,
    cues: &[Cue],
    report: impl Fn(f64),
) -> Result<Option<Vec<Opening>>, Fault> {
    let ms_max = brief.wishes.chapter_duration_max.map_or(u32::MAX, milliseconds);
    let (mut all, mut rest) = (Vec::new(), cues);
    while !rest.is_empty() {
        let part = parts::first(rest, text_bytes, ms_max);
        let read = |answer: &Value| answers::openings(answer, part);
        let Some(mut openings) = try_to_ask(model, &brief.chapters(part), read).await? else {
            return Ok(None);
        };
        // The end of a part is not that of a topic, so its last chapter is read again with the
        // next part. A late one only: every request takes half its part at least.
        let is_open = |last: &mut Opening| part.len() < rest.len() && last.line * 2 >= part.len();
        let taken = openings.pop_if(is_open).map_or(part.len(), |last| last.line);
        all.extend(openings);
        rest = rest.get(taken..).unwrap_or_default();
        report(DIVIDED * (1.0 - rest.len() as f64 / cues.len() as f64));
    }
    Ok(Some(all))
}

/// Chapters that cover the video without gap or overlap. None is empty.
fn chapters(mut openings: Vec<Opening>, end_ms: u32) -> Vec<Chapter> {
    openings.dedup_by_key(|opening| opening.start_ms);
    let later: Vec<_> = openings.iter().skip(1).map(|opening| opening.start_ms).collect();
    let seconds = |ms: &u32| Seconds(f64::from(*ms) / 1_000.0);
    let starts = [&0].into_iter().chain(&later).map(seconds);
    let times = starts.zip(later.iter().chain([&end_ms]).map(seconds));
    let chapter =
        |(Opening { title, summary, .. }, (start, end))| Chapter { start, end, title, summary };
    openings.into_iter().zip(times).map(chapter).collect()
}

/// One overview of many notes. Each round at least halves them.
async fn condense(
    model: &impl LanguageModel,
    text_bytes: usize,
    brief: Brief<'_>,
    mut notes: Vec<String>,
) -> Result<Summary, Fault> {
    loop {
        let mut overviews = Vec::new();
        for group in parts::groups(&notes, text_bytes) {
            let question = brief.overview(Material::Notes, group);
            overviews.push(ask(model, &question, read_overview).await?);
        }
        if overviews.len() <= 1 {
            return Ok(overviews.pop().unwrap_or_default());
        }
        notes = overviews.iter().map(|it| note(&it.title, &it.summary)).collect();
    }
}

pub(crate) fn note(title: &str, summary: &str) -> String {
    format!("{title}: {summary}")
}

async fn ask<T>(
    model: &impl LanguageModel,
    question: &Question,
    read: impl Fn(&Value) -> Option<T>,
) -> Result<T, Fault> {
    try_to_ask(model, question, read).await?.ok_or_else(|| chat::unusable(question.name))
}

async fn try_to_ask<T>(
    model: &impl LanguageModel,
    question: &Question,
    read: impl Fn(&Value) -> Option<T>,
) -> Result<Option<T>, Fault> {
    for _ in 0..ATTEMPTS_MAX {
        if let Some(read) = read(&model.ask(question).await?) {
            return Ok(Some(read));
        }
    }
    Ok(None)
}

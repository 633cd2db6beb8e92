//! Topics of a transcript, and descriptions and ratings of its passages.
//!
//! The words themselves say where topics begin, and give a description of each. A language model,
//! if there is one, writes better texts. It moves boundaries only where a user has wishes for them,
//! so a weak model spoils no division.
//!
//! Codemap: `sentences` where a topic may begin; `terms` the words that count; `cohesion`
//! boundaries; `extract` descriptions without a model; `questions` those by a model, and ratings.

mod cohesion;
mod extract;
mod questions;
mod sentences;
mod terms;
#[cfg(test)]
mod tests;

use std::{collections::BTreeSet, io, ops::Range};

use media_model::{
    Fault,
    step::Summarize,
    summary::{Chapter, Summary},
    unit::Seconds,
};
use media_sandbox::Workspace;
use platform_runtime::spawn;

use self::{cohesion::Rules, extract::Frequencies, questions::Subject};
use crate::{
    chat::LanguageModel,
    language,
    summary::{self, Brief},
    text::Cue,
    transcript::{Transcript, milliseconds},
};

/// The shortest topic, unless a step says otherwise.
const TOPIC_MS_MIN: u32 = 15_000;
/// A topic begins in the middle of the pause before its first words, but at most this early.
const LEAD_MS_MAX: u32 = 500;
/// The least that the longest topic may be.
const LONGEST_MS_MIN: u32 = 1_000;
/// How often a model is asked for a description, before the passage's own words are taken.
const ATTEMPTS_MAX: usize = 2;
/// The share of the work that a model's division is.
const DIVIDED: f64 = 0.5;

/// A transcript, and what a step wishes of the texts about it.
#[derive(Clone, Debug)]
pub(crate) struct Reading<'a> {
    /// Where the language engine runs.
    pub(crate) workspace: &'a Workspace,
    /// What is read.
    pub(crate) transcript: &'a Transcript,
    /// A user's wishes, which only a language engine can follow.
    pub(crate) instruction: &'a str,
    /// What a language engine writes in; `None`: the transcript's language.
    pub(crate) target_language: Option<&'a str>,
    /// The part of the step's progress that the work covers.
    pub(crate) share: Range<f64>,
}

/// How long topics may be.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Lengths {
    /// `None`: 15 s. It gives way where the video is shorter, or `max` demands it.
    pub(crate) min: Option<Seconds>,
    /// `None`: any.
    pub(crate) max: Option<Seconds>,
}

/// What a passage is about. Its texts are plain, and not to be trusted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Description {
    /// Up to 100 characters.
    pub(crate) title: String,
    /// Up to 500 characters.
    pub(crate) summary: String,
    /// Up to 5, of up to 40 characters.
    pub(crate) keywords: Vec<String>,
}

/// A part of a video that has one subject.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Topic {
    /// In milliseconds.
    pub(crate) time: Range<u32>,
    /// Empty where nothing is said.
    pub(crate) description: Description,
}

/// Reads one transcript. Each `report` gets the share that is done.
pub(crate) struct Reader<'a, M> {
    /// With the most text that one request holds.
    model: Option<(&'a M, usize)>,
    wishes: &'a Summarize,
    /// Of the texts.
    language: String,
    is_translating: bool,
    cues: Vec<Cue>,
    end_ms: u32,
    frequencies: Frequencies,
}

impl<'a, M: LanguageModel> Reader<'a, M> {
    pub(crate) fn new(
        model: Option<(&'a M, usize)>,
        wishes: &'a Summarize,
        transcript: &Transcript,
    ) -> Self {
        let target = wishes.target_language.as_deref().and_then(language::any_tag);
        let language = target.unwrap_or_else(|| transcript.language.clone());
        let is_translating =
            language::primary(&language) != language::primary(&transcript.language);

        let (cues, end_ms) = transcript.within_video();
        let cues = sentences::divide(&cues, end_ms);
        let frequencies = Frequencies::of(&cues);

        Self { model, wishes, language, is_translating, cues, end_ms, frequencies }
    }

    /// Topics that cover the video; none if nothing is said.
    pub(crate) async fn topics(
        &self,
        lengths: Lengths,
        report: impl Fn(f64),
    ) -> Result<Vec<Topic>, Fault> {
        if self.cues.is_empty() {
            return Ok(Vec::new());
        }

        let (openings, begun) = self.openings(lengths, &report).await?;
        let starts: Vec<_> = openings.into_iter().filter_map(|at| self.lead_in(at)).collect();
        let longest = longest_ms(lengths);
        let parts = self.between(&starts).into_iter();
        let times: Vec<_> = parts.flat_map(|time| evenly(time, longest)).collect();

        let descriptions =
            self.describe(&times, |done| report(begun + (1.0 - begun) * done)).await?;
        let topic = |(time, description)| Topic { time, description };

        Ok(times.into_iter().zip(descriptions).map(topic).collect())
    }

    /// A summary whose chapters are the topics.
    pub(crate) async fn summary(&self, report: impl Fn(f64)) -> Result<Summary, Fault> {
        if self.cues.is_empty() {
            return Err(summary::nothing_said());
        }

        let lengths = Lengths { min: None, max: self.wishes.chapter_duration_max };
        let (openings, begun) = self.openings(lengths, &report).await?;
        let starts = openings.into_iter().filter_map(|at| Some(self.cues.get(at)?.time.start));
        let times = self.between(&starts.collect::<Vec<_>>());

        let share = (1.0 - begun) * times.len() as f64 / (times.len() + 1) as f64;
        let descriptions = self.describe(&times, |done| report(begun + share * done)).await?;
        let Description { title, summary, keywords } = self.overview(&descriptions).await?;

        let seconds = |ms: u32| Seconds(f64::from(ms) / 1_000.0);
        let chapter = |(time, Description { title, summary, .. }): (Range<u32>, _)| Chapter {
            start: seconds(time.start),
            end: seconds(time.end),
            title,
            summary,
        };
        let chapters = times.into_iter().zip(descriptions).map(chapter).collect();
        let language = self.language.clone();

        Ok(Summary { language, title, summary, keywords, chapters, abridged: false })
    }

    /// One description for each passage.
    pub(crate) async fn describe(
        &self,
        passages: &[Range<u32>],
        report: impl Fn(f64),
    ) -> Result<Vec<Description>, Fault> {
        let mut all = Vec::new();

        for time in passages {
            let cues = self.said(time);
            let lines: Vec<_> = cues.iter().map(|cue| cue.text.as_str()).collect();
            all.push(self.description(questions::PASSAGE, &lines, &cues).await?);
            report(all.len() as f64 / passages.len() as f64);
        }

        Ok(all)
    }

    /// One score from 0 to 1 for each passage of which a model gives one.
    pub(crate) async fn rate(
        &self,
        passages: &[Range<u32>],
        report: impl Fn(f64),
    ) -> Result<Vec<Option<f64>>, Fault> {
        let Some((model, text_bytes)) = self.model else { return Ok(vec![None; passages.len()]) };
        let mut all = Vec::new();

        for time in passages {
            let cues = self.said(time);
            let lines: Vec<_> = cues.iter().map(|cue| cue.text.as_str()).collect();
            let material = questions::excerpt(&lines, text_bytes);
            let question = questions::rating(&self.wishes.instruction, material);

            let answer = if cues.is_empty() { None } else { Some(model.ask(&question).await?) };
            all.push(answer.as_ref().and_then(questions::score));
            report(all.len() as f64 / passages.len() as f64);
        }

        Ok(all)
    }

    /// The first cues of the second and later topics, and the share of the work that they were.
    async fn openings(
        &self,
        lengths: Lengths,
        report: &impl Fn(f64),
    ) -> Result<(Vec<usize>, f64), Fault> {
        let proposed = self.proposals(|done| report(DIVIDED * done)).await?;
        let begun = if proposed.is_some() { DIVIDED } else { 0.0 };

        let longest = longest_ms(lengths);
        let shortest =
            lengths.min.map_or_else(|| TOPIC_MS_MIN.min(longest / 2), milliseconds).min(longest);
        let rules = Rules { lengths: shortest..=longest, end_ms: self.end_ms, proposed };

        let cues = self.cues.clone();
        let dividing = spawn::blocking(move || cohesion::boundaries(&cues, &rules));

        Ok((dividing.await.map_err(io::Error::from)?, begun))
    }

    /// Where the model begins topics, if there are wishes for that and it answers usably.
    async fn proposals(&self, report: impl Fn(f64)) -> Result<Option<BTreeSet<u32>>, Fault> {
        let has_wishes = !self.wishes.chapter_instruction.trim().is_empty();
        let Some((model, text_bytes)) = self.model.filter(|_| has_wishes) else { return Ok(None) };

        summary::starts(model, text_bytes, self.brief(), &self.cues, report).await
    }

    async fn overview(&self, chapters: &[Description]) -> Result<Description, Fault> {
        if let [only] = chapters {
            return Ok(only.clone());
        }

        let notes: Vec<_> =
            chapters.iter().map(|it| summary::note(&it.title, &it.summary)).collect();
        let lines: Vec<_> = notes.iter().map(String::as_str).collect();

        self.description(questions::VIDEO, &lines, &self.cues).await
    }

    /// The model's description of `lines`, or else one in the words of `cues`.
    async fn description(
        &self,
        subject: Subject,
        lines: &[&str],
        cues: &[Cue],
    ) -> Result<Description, Fault> {
        let passage = Frequencies::of(cues);
        let own = extract::describe(cues, &passage, &self.frequencies);
        let Some((model, text_bytes)) = self.model.filter(|_| !cues.is_empty()) else {
            return Ok(own);
        };

        let question = subject.question(self.brief(), questions::excerpt(lines, text_bytes));
        // A small model may repeat its task, or write of something that its passage has no word of.
        let is_grounded = |given: &Description| {
            let note = summary::note(&given.title, &given.summary);
            let is_echo = question.instruction.starts_with(&given.summary);
            !is_echo && (self.is_translating || passage.occur_in(&note))
        };

        for _ in 0..ATTEMPTS_MAX {
            if let Some(mut given) = subject.read(&model.ask(&question).await?).filter(is_grounded)
            {
                if given.keywords.is_empty() && !self.is_translating {
                    given.keywords = own.keywords;
                }
                return Ok(given);
            }
        }

        Ok(own)
    }

    fn brief(&self) -> Brief<'_> {
        Brief { wishes: self.wishes, language: &self.language }
    }

    /// The cues that lie in a passage by half, or fill half of it.
    fn said(&self, time: &Range<u32>) -> Vec<Cue> {
        let is_within = |cue: &&Cue| {
            let shared = cue.time.start.max(time.start)..cue.time.end.min(time.end);
            !shared.is_empty() && shared.len() * 2 >= cue.time.len().min(time.len())
        };

        self.cues.iter().filter(is_within).cloned().collect()
    }

    /// When the topic begins that opens with a cue.
    fn lead_in(&self, opening: usize) -> Option<u32> {
        let start = self.cues.get(opening)?.time.start;
        let pause = start.saturating_sub(self.cues.get(opening.checked_sub(1)?)?.time.end);

        Some(start - (pause / 2).min(LEAD_MS_MAX))
    }

    /// The parts into which these times cut the video.
    fn between(&self, cuts: &[u32]) -> Vec<Range<u32>> {
        let starts = [&0].into_iter().chain(cuts);

        starts.zip(cuts.iter().chain([&self.end_ms])).map(|(start, end)| *start..*end).collect()
    }
}

fn longest_ms(lengths: Lengths) -> u32 {
    lengths.max.map_or(u32::MAX, milliseconds).max(LONGEST_MS_MIN)
}

/// Equal parts of at most `ms_max`, for a stretch in which no cue offers a boundary.
fn evenly(time: Range<u32>, ms_max: u32) -> impl Iterator<Item = Range<u32>> {
    let Range { start, end } = time;
    let ms = end.saturating_sub(start);
    let step = ms.div_ceil(ms.div_ceil(ms_max).max(1)).max(1);

    (start..end).step_by(step as usize).map(move |from| from..end.min(from.saturating_add(step)))
}

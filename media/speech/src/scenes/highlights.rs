//! The step `highlights`.

use std::{io, ops::Range};

use media_model::{
    Fault, FaultKind,
    audience::AudienceTimeline,
    passage::{Excerpt, HighlightSignal, Passage},
    step::Highlights,
};
use platform_runtime::spawn;

use crate::{
    Cue, Transcript,
    passages::Reading,
    scenes::{
        MadePassage, MadeScenes, SceneWork,
        files::FileMaker,
        landmarks::Landmarks,
        names::Names,
        number::{SECOND, length, milliseconds, seconds, seconds_of, within},
        parameters::HIGHLIGHTS_MAX,
        picture::Picture,
        scan,
        selection::{self, Criteria, Highlight, Scores},
        signals::{self, CHAT_LAG_S, LIKES_LAG_S},
        sound::Sound,
        words,
    },
};

const COUNT: u32 = 10;
const SCORE_MIN: f64 = 0.4;
const MERGE_WITHIN_MS: u32 = 2_000;
/// A long reel may take a highlight for each such stretch of it.
const HIGHLIGHT_MS: u32 = 5_000;
/// The passages that the language engine rates, each by a request, and their length.
const RATED_MAX: u32 = 60;
const RATED_MS_MIN: u32 = 12_000;
const RATED_MS_MAX: u32 = 40_000;
/// The progress after the transcript, the picture, the audio, the ratings and the texts.
const STAGES: [f64; 5] = [0.3, 0.55, 0.6, 0.75, 0.8];

/// Finds the passages of a video that stand out, and makes a reel and clips of them.
///
/// # Errors
/// The input has none of the signals or is damaged, an engine or a worker fails, or the work is
/// cancelled.
pub async fn highlights(wishes: &Highlights, work: SceneWork<'_>) -> Result<MadeScenes, Fault> {
    let [heard, seen, measured, rated, described] = STAGES;
    let video = work.video;
    let end = scan::duration(video.source)?;
    let names = Names { export: video.export, step_word: "highlights", passage_word: "highlight" };
    let mut made = MadeScenes { report_name: names.document("json")?, ..MadeScenes::default() };

    let mut transcript = None;
    if wants(wishes, HighlightSignal::Transcript) {
        transcript =
            words::find(work, wishes.language.as_deref(), heard, &mut made.warnings).await?;
    }
    let picture = scan::picture(video, heard..seen).await?;
    let sound = scan::sound(video, seen..measured).await?;
    let reading = |transcript, share| Reading {
        workspace: video.workspace,
        transcript,
        instruction: &wishes.instruction,
        target_language: None,
        share,
    };

    let frame_rate = scan::frame_rate(video.source);
    let landmarks = Landmarks::new(picture.as_ref(), sound.as_ref(), frame_rate);
    let motion = picture.as_ref().map(|picture| picture.motion.clone());
    let audience = work.audience.cloned();
    let mut scores = computed(move || measure(sound, motion, audience, end)).await?;
    scores.retain(|signal, _| wants(wishes, *signal));
    if let Some(transcript) = &transcript {
        let reading = reading(transcript, measured..rated);
        let of_words = read(wishes, work, reading, &scores, &mut made.warnings).await?;
        scores.insert(HighlightSignal::Transcript, of_words);
    }
    made.signals = scores.keys().copied().collect();
    note_missing(wishes, &made.signals, &mut made.warnings)?;

    let found = selection::highlights(&scores, end, criteria(wishes), &landmarks);
    if found.is_empty() {
        made.warnings.push("no highlights: no passage stands out from its surroundings".into());
        return Ok(made);
    }

    let times: Vec<_> = found.iter().map(|highlight| highlight.time.clone()).collect();
    let descriptions = match &transcript {
        Some(it) => work.speech.describe(reading(it, rated..described), &times).await?,
        None => Vec::new(),
    };
    made.passages = words::passages(&times, descriptions, "Highlight");
    for (MadePassage { passage, .. }, highlight) in made.passages.iter_mut().zip(&found) {
        passage.score = Some((highlight.score * 1e3).round() / 1e3);
        passage.reasons.clone_from(&highlight.reasons);
    }

    if !wishes.list_only {
        add_files(wishes, work, names, &found, picture.as_ref(), &mut made).await?;
    }
    Ok(made)
}

fn wants(wishes: &Highlights, signal: HighlightSignal) -> bool {
    wishes.signals.is_empty() || wishes.signals.contains(&signal)
}

fn criteria(wishes: &Highlights) -> Criteria {
    let for_reel = wishes.reel_duration.map_or(0, milliseconds) / HIGHLIGHT_MS;
    Criteria {
        count_max: wishes.count.unwrap_or_else(|| for_reel.clamp(COUNT, HIGHLIGHTS_MAX)) as usize,
        score_min: wishes.score_min.unwrap_or(SCORE_MIN),
        merge_within_ms: wishes.merge_within.map_or(MERGE_WITHIN_MS, milliseconds),
    }
}

/// The scores of a day take a second, which the runtime's own threads cannot spare.
async fn computed<T: Send + 'static>(
    compute: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    Ok(spawn::blocking(compute).await?)
}

/// The scores by the signals that need no words.
fn measure(
    sound: Option<Sound>,
    motion: Option<Vec<f64>>,
    audience: Option<AudienceTimeline>,
    end: u32,
) -> Scores {
    let mut scores = Scores::new();
    scores.extend(sound.map(|sound| (HighlightSignal::Audio, signals::audio(&sound))));
    scores.extend(motion.map(|motion| (HighlightSignal::Motion, signals::motion(&motion))));

    if let Some(audience) = audience {
        let reactions = [
            (HighlightSignal::Likes, &audience.likes, LIKES_LAG_S),
            (HighlightSignal::Chat, &audience.messages, CHAT_LAG_S),
        ];
        for (signal, counts, lag_s) in reactions {
            if counts.iter().any(|count| *count > 0) {
                scores.insert(signal, signals::audience(counts, audience.interval, lag_s, end));
            }
        }
    }
    scores
}

/// The scores by the transcript: its keywords and exclamations, and the language engine's ratings.
async fn read(
    wishes: &Highlights,
    work: SceneWork<'_>,
    reading: Reading<'_>,
    others: &Scores,
    warnings: &mut Vec<String>,
) -> Result<Vec<f64>, Fault> {
    let end = scan::duration(work.video.source)?;
    let Transcript { cues, .. } = reading.transcript;
    let said = cues.clone();
    let keywords = wishes.keywords.clone();
    let mut scores = computed(move || signals::words(&said, &keywords, end)).await?;
    if !work.speech.has_language_engine(reading.workspace.sandbox()) {
        warnings.push("without a language engine, only keywords and exclamations count".into());
        return Ok(scores);
    }

    let mut passages = spoken_passages(cues, (end / RATED_MAX).clamp(RATED_MS_MIN, RATED_MS_MAX));
    if passages.len() > RATED_MAX as usize {
        let all = passages.len();
        warnings.push(format!("the language engine rated {RATED_MAX} of {all} passages"));

        let mut so_far = others.clone();
        so_far.insert(HighlightSignal::Transcript, scores.clone());
        passages = most_promising(passages, &selection::combined(&so_far, end));
    }

    let ratings = work.speech.rate(reading, &passages).await?;
    let rated = passages.into_iter().zip(ratings).filter_map(|(time, it)| Some((time, it?)));
    signals::add_ratings(&mut scores, &rated.collect::<Vec<_>>());
    Ok(scores)
}

/// Groups of the cues that begin within `length_ms` of the first.
fn spoken_passages(cues: &[Cue], length_ms: u32) -> Vec<Range<u32>> {
    let mut passages: Vec<Range<u32>> = Vec::new();
    for Cue { time, .. } in cues {
        match passages.last_mut() {
            Some(last) if time.start.saturating_sub(last.start) < length_ms => {
                last.end = last.end.max(time.end);
            }
            _ => passages.push(time.clone()),
        }
    }
    passages
}

/// Of each stretch of the video, the passage with the best score so far.
fn most_promising(passages: Vec<Range<u32>>, scores: &[f64]) -> Vec<Range<u32>> {
    let score = |time: &Range<u32>| selection::best(within(scores, seconds_of(time)));
    let count = RATED_MAX as usize;
    let best_of = |stretch: usize| {
        let indexes = stretch * passages.len() / count..(stretch + 1) * passages.len() / count;
        within(&passages, indexes).iter().max_by(|one, other| score(one).total_cmp(&score(other)))
    };
    (0..count).filter_map(best_of).cloned().collect()
}

/// Warns of the named signals that the input lacks. Without any there is nothing to go by.
fn note_missing(
    wishes: &Highlights,
    used: &[HighlightSignal],
    warnings: &mut Vec<String>,
) -> Result<(), Fault> {
    let cause = |signal: &HighlightSignal| match signal {
        HighlightSignal::Audio => "audio: the input has none",
        HighlightSignal::Motion => "motion: the input has no video",
        HighlightSignal::Transcript => "transcript: there are no subtitles and no recognised words",
        HighlightSignal::Likes => "likes: the input is no recording of a stream that got any",
        HighlightSignal::Chat => "chat: the input is no recording of a stream that had any",
    };
    let missing = wishes.signals.iter().filter(|signal| !used.contains(signal));
    let mut causes: Vec<_> = missing.map(cause).collect();
    causes.sort_unstable();
    causes.dedup();

    if used.is_empty() {
        let message = format!("signals: none is there ({})", causes.join("; "));
        return Err(Fault::new(FaultKind::InvalidParameter, message));
    }
    warnings.extend(causes.iter().map(|cause| format!("a signal was not used; {cause}")));
    Ok(())
}

async fn add_files(
    wishes: &Highlights,
    work: SceneWork<'_>,
    names: Names<'_>,
    found: &[Highlight],
    picture: Option<&Picture>,
    made: &mut MadeScenes,
) -> Result<(), Fault> {
    let end = scan::duration(work.video.source)?;
    let wanted_ms = wishes.reel_duration.map(milliseconds);
    let has_reel = wishes.reel.unwrap_or(true);
    let excerpts = if has_reel { selection::excerpts(found, wanted_ms, end) } else { Vec::new() };
    let reel_ms: u32 = excerpts.iter().map(length).sum();
    let clips_ms: u32 = found.iter().filter(|_| wishes.clips).map(|it| length(&it.time)).sum();
    let mut maker = FileMaker::new(work.video, names, end, reel_ms + clips_ms);

    if wishes.clips {
        let covers = found.iter().filter_map(|highlight| Some(picture?.cover(&highlight.time)));
        maker.add_covers(&mut made.passages, &covers.collect::<Vec<_>>()).await?;
        maker.add_videos(&mut made.passages).await?;
    }
    let Some(mut reel) = reel(&excerpts) else { return Ok(()) };

    if wanted_ms.is_some_and(|wanted| reel_ms + SECOND <= wanted) {
        let lasts = seconds(reel_ms).0;
        made.warnings.push(format!("the highlights fill only {lasts:.1} s of the reel"));
    }
    let best = found.iter().max_by(|one, other| one.score.total_cmp(&other.score));
    let shown = best.and_then(|best| excerpts.iter().find(|time| time.contains(&best.peak)));
    let cover = picture.zip(shown.or_else(|| excerpts.first())).map(|(it, time)| it.cover(time));
    maker.add_to_reel(&mut reel, &excerpts, cover).await?;
    made.reel = Some(reel);
    Ok(())
}

/// A reel without its files. `None`: there are no excerpts.
fn reel(excerpts: &[Range<u32>]) -> Option<MadePassage> {
    let excerpt =
        |time: &Range<u32>| Excerpt { start: seconds(time.start), end: seconds(time.end) };
    let passage = Passage {
        start: seconds(excerpts.first()?.start),
        end: seconds(excerpts.last()?.end),
        title: "Highlights".into(),
        excerpts: excerpts.iter().map(excerpt).collect(),
        ..Passage::default()
    };
    Some(MadePassage { passage, ..MadePassage::default() })
}

//! The step `split`.

use std::ops::Range;

use media_model::{
    Fault, FaultKind,
    step::{Split, SplitBy},
};

use crate::{
    Cue, Transcript,
    passages::{Description, Lengths, Reading, Topic},
    scenes::{
        MadeScenes, SceneWork,
        files::{self, FileMaker},
        landmarks::Landmarks,
        names::Names,
        number::{SECOND, length, milliseconds},
        parts::{self, Division, Limits},
        people,
        picture::Picture,
        scan,
        shots::Boundary,
        words,
    },
};

/// The parts that get files, which the library stores in one command, and texts.
const PARTS_MAX: usize = 200;
/// Those of a list. A day of television has about twice as many shots.
const LISTED_PARTS_MAX: usize = 10_000;
/// How far the times of recognised speech are off.
const CUE_SLACK_MS: u32 = 700;
/// Audio without words is divided at pauses of this length.
const LONG_PAUSE_MS: u32 = 1_500;
/// The progress after the transcript, the picture, the audio, the topics and the texts.
const STAGES: [f64; 5] = [0.25, 0.4, 0.42, 0.5, 0.55];

/// Divides a video into parts, each with its texts, its video and its cover.
///
/// # Errors
/// The input lacks what `by` needs or is damaged, an engine or a worker fails, or the work is
/// cancelled.
pub async fn split(split: &Split, work: SceneWork<'_>) -> Result<MadeScenes, Fault> {
    let [heard, seen, measured, divided, described] = STAGES;
    let video = work.video;
    let end = scan::duration(video.source)?;
    let limits = limits(split, end)?;
    let names = Names { export: video.export, step_word: "split", passage_word: "part" };
    let mut made = MadeScenes { report_name: names.document("json")?, ..MadeScenes::default() };

    let transcript = transcript(split, work, heard, &mut made.warnings).await?;
    let is_by_people = split.by == Some(SplitBy::People);
    let searched = if is_by_people { heard.midpoint(seen) } else { heard };
    let sightings =
        if is_by_people { Some(people::scan(video, heard..searched).await?) } else { None };
    let picture = scan::picture(video, searched..seen).await?;
    let by_topics = transcript.as_ref().filter(|transcript| match split.by {
        Some(by) => by == SplitBy::Topics,
        None => picture.is_none() || words::tell_topics(&transcript.cues, end),
    });
    let needs_pauses = by_topics.is_some() || picture.is_none() || limits.length_ms_max < end;
    let sound = if needs_pauses { scan::sound(video, seen..measured).await? } else { None };
    let landmarks =
        Landmarks::new(picture.as_ref(), sound.as_ref(), scan::frame_rate(video.source));

    let mut topics = Vec::new();
    let boundaries = if let Some(transcript) = by_topics {
        let lengths = Lengths { min: split.part_duration_min, max: split.part_duration_max };
        let reading = reading(split, work, transcript, measured..divided);
        topics = work.speech.topics(reading, lengths).await?;
        between_topics(&topics, &transcript.cues, &landmarks)
    } else {
        without_words(picture.as_ref(), &landmarks, end, &mut made.warnings)
    };
    let parts = match sightings {
        Some(times) => with_people(&times, end, limits, &landmarks, &mut made.warnings),
        None => between(&boundaries, end, limits, &landmarks, &mut made.warnings),
    };

    let descriptions = match &transcript {
        Some(_) if are_topics(&parts, &boundaries, &topics) => {
            topics.into_iter().map(|topic| topic.description).collect()
        }
        Some(transcript) => {
            let reading = reading(split, work, transcript, divided..described);
            describe(work, reading, &parts, &mut made.warnings).await?
        }
        None => Vec::new(),
    };
    made.passages = words::passages(&parts, descriptions, "Part");
    if parts.is_empty() {
        return Ok(made);
    }
    made.files.push(files::chapters(video, names, &made.passages).await?);
    if split.list_only {
        return Ok(made);
    }

    let mut maker = FileMaker::new(video, names, end, end);
    if let Some(picture) = &picture {
        let times: Vec<_> = parts.iter().map(|part| picture.cover(part)).collect();
        maker.add_covers(&mut made.passages, &times).await?;
    }
    maker.add_videos(&mut made.passages).await?;
    Ok(made)
}

/// The parts that cover the whole video.
fn between(
    boundaries: &[Boundary],
    end: u32,
    limits: Limits,
    landmarks: &Landmarks,
    warnings: &mut Vec<String>,
) -> Vec<Range<u32>> {
    let Division { parts, surplus } = parts::divide(boundaries, end, limits, landmarks);
    if surplus > 0 {
        let most = limits.count_max;
        warnings.push(format!("{surplus} boundaries were left out, for at most {most} parts"));
    }
    parts
}

/// The parts around the times at which somebody was seen.
fn with_people(
    times: &[u32],
    end: u32,
    limits: Limits,
    landmarks: &Landmarks,
    warnings: &mut Vec<String>,
) -> Vec<Range<u32>> {
    // Dividing the stretches that are too long adds at most so many parts.
    let added = end.saturating_sub(1) / limits.length_ms_max;
    let count_max = limits.count_max.saturating_sub(added as usize);
    let stretches = people::stretches(times, end, limits.length_ms_min, count_max);

    if stretches.is_empty() {
        warnings.push("nobody was seen, so there are no parts".into());
    } else if stretches != people::stretches(times, end, limits.length_ms_min, usize::MAX) {
        let most = limits.count_max;
        warnings.push(format!("the closest parts were joined, for at most {most} parts"));
    }
    stretches.into_iter().flat_map(|part| parts::shorten(part, limits, landmarks)).collect()
}

fn limits(split: &Split, end: u32) -> Result<Limits, Fault> {
    let limits = Limits {
        length_ms_min: split.part_duration_min.map_or(SECOND, milliseconds).max(1),
        length_ms_max: split.part_duration_max.map_or(u32::MAX, milliseconds).max(1),
        count_max: if split.list_only { LISTED_PARTS_MAX } else { PARTS_MAX },
    };

    let count = end.div_ceil(limits.length_ms_max) as usize;
    if count > limits.count_max {
        let most = limits.count_max;
        let cause = format!("partDurationMax: it gives {count} parts; at most {most} are made");
        return Err(Fault::new(FaultKind::InvalidParameter, cause));
    }
    Ok(limits)
}

async fn transcript(
    split: &Split,
    work: SceneWork<'_>,
    done: f64,
    warnings: &mut Vec<String>,
) -> Result<Option<Transcript>, Fault> {
    let language = split.language.as_deref();
    match split.by {
        Some(SplitBy::Topics) => words::require(work, language, done).await.map(Some),
        Some(SplitBy::Shots | SplitBy::People) => {
            work.video.source.require_video()?;
            words::find(work, language, done, warnings).await
        }
        None => words::find(work, language, done, warnings).await,
    }
}

fn reading<'a>(
    split: &'a Split,
    work: SceneWork<'a>,
    transcript: &'a Transcript,
    share: Range<f64>,
) -> Reading<'a> {
    Reading {
        workspace: work.video.workspace,
        transcript,
        instruction: &split.instruction,
        target_language: split.target_language.as_deref(),
        share,
    }
}

/// The start of each topic but the first, moved to a cut or a pause between the words around it.
fn between_topics(topics: &[Topic], cues: &[Cue], landmarks: &Landmarks) -> Vec<Boundary> {
    let boundary = |topic: &Topic| {
        let time = topic.time.start;
        let (before, after) = cues.split_at(cues.partition_point(|cue| cue.time.start < time));
        let last_word = before.last().map_or(time, |cue| cue.time.end.min(time));
        let next_word = after.first().map_or(time, |cue| cue.time.start);

        let window =
            last_word.saturating_sub(CUE_SLACK_MS)..=next_word.saturating_add(CUE_SLACK_MS);
        Boundary { time: landmarks.snap(time, window), strength: f64::from(next_word - last_word) }
    };
    topics.iter().skip(1).map(boundary).collect()
}

/// The boundaries of shots, or those of audio alone: its long pauses.
fn without_words(
    picture: Option<&Picture>,
    landmarks: &Landmarks,
    end: u32,
    warnings: &mut Vec<String>,
) -> Vec<Boundary> {
    if let Some(picture) = picture {
        return picture.boundaries.clone();
    }
    warnings.push("the input has neither video nor words, so it was divided at long pauses".into());

    let is_inner = |pause: &&Range<u32>| pause.start > 0 && pause.end + SECOND < end;
    let long = landmarks.pauses.iter().filter(is_inner).filter(|it| length(it) >= LONG_PAUSE_MS);
    let boundary = |pause: &Range<u32>| Boundary {
        time: pause.start.midpoint(pause.end),
        strength: f64::from(length(pause)),
    };
    long.map(boundary).collect()
}

/// Whether each part is one topic, which the limits have neither joined nor divided.
fn are_topics(parts: &[Range<u32>], boundaries: &[Boundary], topics: &[Topic]) -> bool {
    let starts = parts.iter().skip(1).map(|part| part.start);
    !topics.is_empty() && starts.eq(boundaries.iter().map(|boundary| boundary.time))
}

/// Each description may cost a request to the language engine, so a long list gets none.
async fn describe(
    work: SceneWork<'_>,
    reading: Reading<'_>,
    parts: &[Range<u32>],
    warnings: &mut Vec<String>,
) -> Result<Vec<Description>, Fault> {
    if parts.len() > PARTS_MAX {
        warnings.push(format!("more than {PARTS_MAX} parts get no titles and summaries"));
        return Ok(Vec::new());
    }
    work.speech.describe(reading, parts).await
}

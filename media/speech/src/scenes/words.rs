//! The transcript of a video, where one can be had, and the texts of passages.

use std::ops::Range;

use media_model::{Fault, FaultKind, passage::Passage};

use crate::{
    Cue, Hints, TextWork, Transcript, Words,
    passages::Description,
    scenes::{
        MadePassage, SceneWork,
        number::{length, seconds},
    },
};

/// Less text has no topics: about twenty words, in any script.
const TOPIC_BYTES_MIN: usize = 100;
/// Nor has a video in which there is speech for a smaller share of the time, in percent.
const SPOKEN_PERCENT_MIN: u64 = 10;

/// Reads the subtitles or recognises the speech, which takes the progress to `done`.
///
/// # Errors
/// [`FaultKind::NoAudio`] and [`FaultKind::NotInstalled`] say that there are no words to be had.
pub(crate) async fn require(
    work: SceneWork<'_>,
    language: Option<&str>,
    done: f64,
) -> Result<Transcript, Fault> {
    if matches!(work.words, Words::Spoken(_)) && work.video.source.audio().is_none() {
        return Err(Fault::new(FaultKind::NoAudio, "the input has neither audio nor subtitles"));
    }
    let hints = Hints { language, ..Hints::default() };
    let text = TextWork { words: work.words, ..TextWork::spoken(work.video) };

    let transcript = work.speech.transcript(hints, text, done).await?;
    if transcript.cues.iter().all(Cue::is_remark) {
        return Err(Fault::new(FaultKind::NoAudio, "nothing is said in the input"));
    }
    Ok(transcript)
}

/// The same for a step that can do without words. A missing engine is worth a warning.
pub(crate) async fn find(
    work: SceneWork<'_>,
    language: Option<&str>,
    done: f64,
    warnings: &mut Vec<String>,
) -> Result<Option<Transcript>, Fault> {
    match require(work, language, done).await {
        Ok(transcript) => Ok(Some(transcript)),
        Err(Fault { kind: FaultKind::NoAudio, .. }) => Ok(None),
        Err(Fault { kind: FaultKind::NotInstalled, message, .. }) => {
            warnings.push(format!("the speech was not used: {message}"));
            Ok(None)
        }
        Err(fault) => Err(fault),
    }
}

/// Whether enough is said in a video of `end` milliseconds to divide it by that.
pub(crate) fn tell_topics(cues: &[Cue], end: u32) -> bool {
    let said = || cues.iter().filter(|cue| !cue.is_remark());
    let bytes: usize = said().map(|cue| cue.text.len()).sum();
    let spoken_ms: u64 = said().map(|cue| u64::from(length(&cue.time))).sum();

    bytes >= TOPIC_BYTES_MIN && spoken_ms * 100 >= u64::from(end) * SPOKEN_PERCENT_MIN
}

/// Passages with their descriptions. One in which nothing is said is titled by its number.
pub(crate) fn passages(
    times: &[Range<u32>],
    descriptions: Vec<Description>,
    noun: &str,
) -> Vec<MadePassage> {
    let mut descriptions = descriptions.into_iter();
    let passage = |(time, number): (&Range<u32>, usize)| {
        let Description { title, summary, keywords } = descriptions.next().unwrap_or_default();
        let passage = Passage {
            start: seconds(time.start),
            end: seconds(time.end),
            title: if title.is_empty() { format!("{noun} {number}") } else { title },
            summary,
            keywords,
            ..Passage::default()
        };
        MadePassage { passage, ..MadePassage::default() }
    };
    times.iter().zip(1..).map(passage).collect()
}

#[cfg(test)]
mod tests {
    use super::{Cue, tell_topics};

    #[test]
    fn remarks_a_few_words_and_rare_ones_tell_no_topics() {
        let cues = |text: &str, count: u32| -> Vec<_> {
            let cue = |at| Cue { time: at * 4_000..(at + 1) * 4_000, text: text.into() };
            (0..count).map(cue).collect()
        };
        let talk = cues("The ferry leaves the harbour at noon.", 5);

        assert!(tell_topics(&talk, 60_000));
        assert!(!tell_topics(&talk, 600_000));
        assert!(!tell_topics(&cues("Thank you.", 2), 8_000));
        assert!(!tell_topics(&cues("[soft piano music]", 15), 60_000));
    }
}

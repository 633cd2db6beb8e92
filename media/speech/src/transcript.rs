//! The words of a video with their times, and how they are read from subtitles. Pure.

use std::ops::Range;

use media_model::{
    Fault, FaultKind, asset::AssetFile, language::shortest_tag, track, unit::Seconds,
};

use crate::{
    language,
    text::{self, Cue},
};

/// A day of speech has fewer.
const CUES_MAX: usize = 100_000;
/// A longer cue is cut.
pub(crate) const CUE_CHARACTERS_MAX: usize = 500;
/// Those that WebVTT defines by itself. `&amp;` is last, so that nothing is read twice.
const ENTITIES: [(&str, &str); 6] =
    [("&lt;", "<"), ("&gt;", ">"), ("&nbsp;", " "), ("&lrm;", ""), ("&rlm;", ""), ("&amp;", "&")];

/// What is said in a video.
#[derive(Clone, Debug, PartialEq)]
pub struct Transcript {
    /// By their starts. None is empty.
    pub cues: Vec<Cue>,
    /// As a BCP 47 tag.
    pub language: String,
    /// Of the video; 0: unknown.
    pub duration: Seconds,
}

impl Transcript {
    /// The cues of WebVTT, without their markup and settings.
    pub(crate) fn read(webvtt: &str, language: String, duration: Seconds) -> Result<Self, Fault> {
        let (mut cues, mut lines) = (Vec::new(), webvtt.lines().peekable());
        while let Some(line) = lines.next() {
            let Some(time) = timing(line) else { continue };
            let is_text = |line: &&str| !line.is_empty() && timing(line).is_none();
            let marked: Vec<_> = std::iter::from_fn(|| lines.next_if(is_text)).collect();
            let text = unmarked(&text::one_line(&marked.join("\n")));
            let text = text::plain(&text, CUE_CHARACTERS_MAX);
            cues.extend((!text.is_empty()).then(|| Cue { time, text: text::lines(&text) }));
            if cues.len() > CUES_MAX {
                let cause = format!("the subtitles have more than {CUES_MAX} cues");
                return Err(Fault::new(FaultKind::TooLarge, cause));
            }
        }
        cues.sort_by_key(|cue| cue.time.start);
        Ok(Self { cues, language, duration })
    }

    /// The cues that begin within the video, each as one line that lasts, and when the video ends.
    pub(crate) fn within_video(&self) -> (Vec<Cue>, u32) {
        let video_ms = Some(milliseconds(self.duration)).filter(|ms| *ms > 0);
        let within = self.cues.iter().filter(|cue| cue.time.start < video_ms.unwrap_or(u32::MAX));
        let line = |Cue { time, text }: &Cue| Cue {
            time: time.start..time.end.max(time.start + 1),
            text: text::one_line(text),
        };
        let mut cues: Vec<_> = within.map(line).collect();
        cues.sort_by_key(|cue| cue.time.start);

        let spoken_ms = cues.iter().map(|cue| cue.time.end).max();
        (cues, video_ms.or(spoken_ms).unwrap_or_default())
    }
}

/// The subtitles among an asset's files, oldest first, that a step reads: those that viewers get in
/// the `wanted` language, or without one the chosen track.
#[must_use]
pub fn choose_subtitles<'a>(
    files: &[&'a AssetFile],
    wanted: Option<&str>,
) -> Option<&'a AssetFile> {
    let Some(tag) = wanted.and_then(language::any_tag) else {
        return track::chosen_subtitles(files);
    };
    let tag = shortest_tag(&tag);
    let mut related = track::offered_subtitles(files);
    related.retain(|file| language::primary(&file.compared_language()) == language::primary(&tag));
    let exact = related.iter().copied().find(|file| file.compared_language() == tag);
    exact.or_else(|| track::chosen_subtitles(&related))
}

pub(crate) fn milliseconds(time: Seconds) -> u32 {
    u32::try_from(Seconds(time.0 + 0.0005).duration().as_millis()).unwrap_or(u32::MAX)
}

fn timing(line: &str) -> Option<Range<u32>> {
    let (start, rest) = line.split_once("-->")?;
    Some(clock(start.trim())?..clock(rest.split_whitespace().next()?)?)
}

fn clock(time: &str) -> Option<u32> {
    let (whole, fraction) = time.split_once('.')?;
    let add = |sum: u32, part: &str| sum.checked_mul(60)?.checked_add(part.parse().ok()?);
    whole.split(':').try_fold(0, add)?.checked_mul(1_000)?.checked_add(fraction.parse().ok()?)
}

/// A `<` that no `>` follows is taken as text.
fn unmarked(marked: &str) -> String {
    let (mut text, mut rest) = (String::new(), marked);
    while let Some((before, after)) =
        rest.split_once('<').and_then(|(before, tag)| Some((before, tag.split_once('>')?.1)))
    {
        text.push_str(before);
        rest = after;
    }
    ENTITIES.iter().fold(text + rest, |text, (entity, letter)| text.replace(entity, letter))
}

#[cfg(test)]
mod tests {
    use media_model::{
        asset::{AssetFile, FileRole},
        unit::Seconds,
    };

    use super::{Transcript, choose_subtitles};

    #[test]
    fn cues_are_read_without_ids_notes_settings_and_markup() {
        let webvtt = "WEBVTT\n\nNOTE a --> b\n\nlast\n01:00:00.000 --> 01:00:01.500 line:0\n\
            <v Ada>Tom <i>&amp;</i>\n&amp;lt; 1 < 2\n\n00:02.000 --> 00:03.000\n<b></b>\n\n\
            00:01.000 --> 00:02.000\nFirst\n9999:00:00.000 --> 9999:00:01.000\n";
        let cues = Transcript::read(webvtt, "en".into(), Seconds(0.0)).unwrap().cues;
        let cues: Vec<_> = cues.iter().map(|cue| (cue.time.clone(), &cue.text[..5])).collect();
        assert_eq!(cues, [(1_000..2_000, "First"), (3_600_000..3_601_500, "Tom &")]);
        assert_eq!(super::unmarked("<v Ada>a <i>&amp;</i> &amp;lt; 1 < 2"), "a & &lt; 1 < 2");
    }

    #[test]
    fn corrected_subtitles_are_preferred_to_recognised_ones_and_to_translations() {
        let file = |(name, language): (&str, &str)| AssetFile {
            role: FileRole::Subtitles,
            name: name.into(),
            language: language.into(),
            ..AssetFile::default()
        };
        let files = [
            ("translation-de-x-en.vtt", "de-x-en"),
            ("translation-de.vtt", "de"),
            ("subtitles-en.vtt", "en"),
            ("en.vtt", "en"),
        ]
        .map(file);
        let chosen = |wanted| choose_subtitles(&files.each_ref(), wanted).map(|it| &*it.name);
        assert_eq!([chosen(None), chosen(Some("auto"))], [Some("en.vtt"); 2]);
        assert_eq!(chosen(Some("de-AT")), Some("translation-de.vtt"));
        assert_eq!(chosen(Some("eng")), Some("en.vtt"));
        assert_eq!(chosen(Some("fr")), None);
    }
}

//! Words that are seen instead of heard: burnt-in subtitles, and the text on slides.

use std::ops::Range;

use media_model::{Fault, FaultKind, findings::Findings, step::SearchArea};
use media_steps::{Decoding, StepOutcome, StepWork};
use media_vision::text::{Area, Found, Legibility, OUTPUT, Purpose, Search, Slide, knows_letter};

use crate::{
    language,
    text::{self, Cue},
    transcript::{CUE_CHARACTERS_MAX, Transcript},
};

/// A slide stands in a transcript like words that are said in this time after it appears.
const SLIDE_MS: u32 = 1_000;
/// With more unread lines than this for each that was read, those are only letters that look Latin.
const UNREAD_PER_READ_MAX: usize = 2;
/// Fewer unread lines may be patterns in a video without subtitles.
const UNREAD_MIN: usize = 3;
/// Scripts that a model may lack: the subtag, a letter that no text can do without, and the
/// languages that usually have it. Vietnamese has more letters than other Latin alphabets.
const SCRIPTS: [(&str, char, &str); 23] = [
    ("Arab", 'ب', "ar ckb fa ks ps sd ug ur"),
    ("Armn", 'ա', "hy"),
    ("Beng", 'ক', "as bn"),
    ("Cyrl", 'и', "ab ba be bg ce cv kk ky mk mn os ru sr tg tt uk"),
    ("Deva", 'क', "hi mr ne sa"),
    ("Ethi", 'ን', "am ti"),
    ("Geor", 'ა', "ka"),
    ("Grek", 'ά', "el"),
    ("Gujr", 'ક', "gu"),
    ("Guru", 'ਕ', "pa"),
    ("Hebr", 'ל', "he iw yi"),
    ("Khmr", 'ក', "km"),
    ("Knda", 'ಕ', "kn"),
    ("Kore", '다', "ko"),
    ("Laoo", 'ກ', "lo"),
    ("Mlym", 'ക', "ml"),
    ("Mymr", 'က', "my"),
    ("Sinh", 'ක', "si"),
    ("Taml", 'க', "ta"),
    ("Telu", 'క', "te"),
    ("Thai", 'ก', "th"),
    ("Tibt", 'ག', "bo dz"),
    ("", VIETNAMESE_LETTER, "vi"),
];
const VIETNAMESE_LETTER: char = 'ế';
/// Common words that only Vietnamese has, and whose letters every model knows.
const VIETNAMESE_WORDS: &str = "\
    các chào chúng cũng gì hôm không làm năm này nên ngày nói như nhưng ông thì tôi và vì đã đây đó";
/// A text is taken for Vietnamese with so many of those, if they are one of so many words.
const VIETNAMESE_WORDS_MIN: usize = 2;
const WORDS_PER_VIETNAMESE_MAX: usize = 20;

/// The burnt-in subtitles, with the lines that they have in the picture.
pub(crate) async fn subtitles(
    work: &StepWork<'_>,
    area: Option<SearchArea>,
    language: Option<&str>,
    share: Range<f64>,
    outcome: &mut StepOutcome,
) -> Result<Transcript, Fault> {
    let language = language.and_then(language::any_tag);
    if let Some(tag) = &language
        && let Some(letter) = telling_letter(tag)
        && !knows_letter(work.workspace.sandbox(), letter).await?
    {
        let name = language::name(tag);
        let cause =
            format!("language: the text engine cannot read {name}; it lacks the letter {letter}");
        return Err(Fault::new(FaultKind::Unsupported, cause));
    }

    let found = search(work, Purpose::ReadSubtitles, area, share).await?;
    let legibility = found.legibility();
    if language.is_none() && is_unknown_script(legibility) {
        let advice = "name the language to get what can be read";
        let cause = format!("{}; {advice}", unread(legibility, "subtitles"));
        return Err(Fault::new(FaultKind::Unsupported, cause));
    }
    note_unread(legibility, "subtitles", outcome);

    let cues = found.subtitles().into_iter().map(|seen| {
        let lines = seen.text.lines().map(|line| text::plain(line, CUE_CHARACTERS_MAX));
        let lines: Vec<_> = lines.filter(|line| !line.is_empty()).collect();
        Cue { time: seen.time, text: lines.join("\n") }
    });
    let cues: Vec<_> = cues.filter(|cue| !cue.text.is_empty()).collect();
    note_lost_letters(&cues, "subtitles", work, outcome).await?;

    let language = language.unwrap_or_else(|| by_script(&cues).into());

    Ok(Transcript { cues, language, duration: work.source.info.duration })
}

/// Puts the text of the video's slides among the cues. Audio alone has no slides.
pub(crate) async fn add_slides(
    transcript: &mut Transcript,
    work: &StepWork<'_>,
    share: Range<f64>,
    outcome: &mut StepOutcome,
) -> Result<(), Fault> {
    if work.source.video().is_none() {
        return Ok(());
    }

    let found = search(work, Purpose::ReadSlides, None, share).await?;
    let seen: Vec<_> = found.slides().iter().filter_map(slide_cue).collect();
    note_unread(found.legibility(), "slides", outcome);
    note_lost_letters(&seen, "slides", work, outcome).await?;
    outcome.found.slides = Findings::count(seen.len());
    if seen.is_empty() {
        outcome.warnings.push("slides: none was read".into());
    }

    if transcript.language == language::UNDETERMINED && transcript.cues.is_empty() {
        transcript.language = by_script(&seen).into();
    }

    // A slide goes before the words that begin with it.
    transcript.cues.splice(..0, seen);
    transcript.cues.sort_by_key(|cue| cue.time.start);

    Ok(())
}

/// A letter that a model must have to read a language. `None`: every model has its script.
fn telling_letter(tag: &str) -> Option<char> {
    let named = tag.split('-').find(|subtag| subtag.len() == 4);
    let primary = language::primary(tag);
    let is_meant = |(script, _, languages): &(&str, char, &str)| match named {
        Some(named) if !script.is_empty() => named == *script,
        _ => languages.split(' ').any(|language| language == primary),
    };
    SCRIPTS.into_iter().find(is_meant).map(|(_, letter, _)| letter)
}

const fn is_unknown_script(Legibility { read, unread }: Legibility) -> bool {
    unread >= UNREAD_MIN && unread > UNREAD_PER_READ_MAX * read
}

fn unread(Legibility { read, unread }: Legibility, of: &str) -> String {
    format!(
        "{unread} of {} lines of {of} could not be read; the text engine may lack their script, as \
         it lacks Cyrillic and Korean",
        read + unread
    )
}

fn note_unread(legibility: Legibility, of: &str, outcome: &mut StepOutcome) {
    let known = outcome.found.unread_lines.unwrap_or(0) as usize;
    outcome.found.unread_lines = Findings::count(known + legibility.unread);
    if legibility.unread > 0 {
        outcome.warnings.push(unread(legibility, of));
    }
}

/// A model without the letters of Vietnamese passes over them, and is sure of the rest.
async fn note_lost_letters(
    cues: &[Cue],
    of: &str,
    work: &StepWork<'_>,
    outcome: &mut StepOutcome,
) -> Result<(), Fault> {
    if is_vietnamese(cues) && !knows_letter(work.workspace.sandbox(), VIETNAMESE_LETTER).await? {
        outcome.warnings.push(format!(
            "the {of} seem to be Vietnamese; the text engine leaves out the letters that it lacks, \
             such as {VIETNAMESE_LETTER}"
        ));
    }
    Ok(())
}

fn is_vietnamese(cues: &[Cue]) -> bool {
    let words = cues.iter().flat_map(|cue| cue.text.split(|it: char| !it.is_alphabetic()));
    let words: Vec<_> = words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect();
    let is_telling = |word: &&String| VIETNAMESE_WORDS.split(' ').any(|known| known == *word);

    let telling = words.iter().filter(is_telling).count();
    telling >= VIETNAMESE_WORDS_MIN && telling * WORDS_PER_VIETNAMESE_MAX >= words.len()
}

async fn search(
    work: &StepWork<'_>,
    purpose: Purpose,
    area: Option<SearchArea>,
    share: Range<f64>,
) -> Result<Found, Fault> {
    let video = work.source.require_video()?;
    let area = area.map(|area| pixels(area, video.width, video.height)).transpose()?;
    let search = Search::new(purpose, video.width, video.height, area);

    let mut decoding = Decoding::whole(work.source);
    decoding.video(&search.filters())?;
    decoding.output(OUTPUT);

    search.run(work.workspace, &decoding.program(share)).await
}

/// The part of an area that is within the frame.
fn pixels(area: SearchArea, frame_width: u32, frame_height: u32) -> Result<Area, Fault> {
    let x = area.x.of(frame_width);
    let y = area.y.of(frame_height);
    let width = area.width.map_or(u32::MAX, |it| it.of(frame_width));
    let height = area.height.map_or(u32::MAX, |it| it.of(frame_height));

    let width = width.min(frame_width.saturating_sub(x));
    let height = height.min(frame_height.saturating_sub(y));
    if width == 0 || height == 0 {
        let cause = format!("area: it has nothing of the frame of {frame_width}x{frame_height}");
        return Err(Fault::new(FaultKind::InvalidParameter, cause));
    }

    Ok(Area { x, y, width, height })
}

fn slide_cue(slide: &Slide) -> Option<Cue> {
    let lines: Vec<_> = slide.text.lines().map(str::trim).filter(|it| !it.is_empty()).collect();
    let shown = text::plain(&lines.join("; "), CUE_CHARACTERS_MAX);
    let stop = if text::ends_sentence(&shown) { "" } else { "." };
    let time = slide.time.start..slide.time.start.saturating_add(SLIDE_MS);

    (!shown.is_empty()).then(|| Cue { time, text: format!("Slide: {shown}{stop}") })
}

/// The language, where the script tells it.
fn by_script(cues: &[Cue]) -> &'static str {
    let letters = || cues.iter().flat_map(|cue| cue.text.chars()).filter(|it| it.is_alphabetic());
    let all = letters().count();
    let is_common = |is_of: fn(char) -> bool| letters().filter(|it| is_of(*it)).count() * 5 > all;

    if is_common(|letter| matches!(letter, '\u{3040}'..='\u{30ff}')) {
        "ja"
    } else if is_common(text::is_hangul) {
        "ko"
    } else if is_common(text::is_ideographic) {
        "zh"
    } else {
        language::UNDETERMINED
    }
}

#[cfg(test)]
mod tests {
    use media_model::json;
    use serde_json::json;

    use super::{
        Area, Cue, Legibility, Slide, by_script, is_unknown_script, is_vietnamese, pixels,
        slide_cue, telling_letter,
    };

    #[test]
    fn an_area_reaches_to_the_edges_and_must_touch_the_frame() {
        let area = |given| pixels(json::read(&given).unwrap(), 640, 360);

        let lower = Area { x: 0, y: 270, width: 640, height: 90 };
        assert_eq!(area(json!({"y": "75%"})).unwrap(), lower);
        assert_eq!(area(json!({"y": 270, "height": 500})).unwrap(), lower);
        assert!(area(json!({"x": 640})).unwrap_err().message.starts_with("area: "));
    }

    #[test]
    fn a_slide_is_one_sentence_at_its_start() {
        let cue = |text: &str| slide_cue(&Slide { time: 4_000..60_000, text: text.into() });

        let expected = Cue { time: 4_000..5_000, text: "Slide: Tides; The moon.".into() };
        assert_eq!([cue("Tides\n\nThe moon"), cue(" \n")], [Some(expected), None]);
    }

    #[test]
    fn a_language_needs_the_letters_of_its_usual_script_unless_its_tag_names_another() {
        let needed = ["ko", "ru-RU", "uz-Cyrl", "vi-Latn"].map(telling_letter);
        assert_eq!(needed, ['다', 'и', 'и', 'ế'].map(Some));
        assert_eq!(["en", "sr-Latn", "zh-Hant"].map(telling_letter), [None; 3]);
    }

    #[test]
    fn a_script_is_unknown_only_if_several_lines_and_most_are_unread() {
        let of = |(read, unread)| is_unknown_script(Legibility { read, unread });

        assert_eq!([(0, 1), (0, 2), (0, 3), (2, 4)].map(of), [false, false, true, false]);
    }

    #[test]
    fn vietnamese_is_told_by_the_words_that_keep_their_letters() {
        let of = |text: &str| is_vietnamese(&[Cue { time: 0..1, text: text.into() }]);

        assert!(of("Hôm nay chúng ta hc ting Vit"));
        assert!(
            !["Là, il est déjà là", "Não, o avô está cá", "He said chào", ""].into_iter().any(of)
        );
    }

    #[test]
    fn only_a_script_of_one_language_names_it() {
        let of = |text: &str| by_script(&[Cue { time: 0..1, text: text.into() }]);

        let found = ["今天天气很好", "今日はいい天気", "안녕하세요", "Good morning 字", ""].map(of);
        assert_eq!(found, ["zh", "ja", "ko", "und", "und"]);
    }
}

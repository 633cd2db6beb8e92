//! The checks of the steps' parameters, and their presets.

use media_model::{
    FieldError,
    step::{GlossaryEntry, SubtitleFormat, Summarize, Transcribe, TranscriptSource, Translate},
    task::{Template, TemplateKind},
    unit::Timestamp,
};
use serde_json::{Value, json};

use crate::{glossary, language, text};

/// All terms together. Whisper reads at most 224 tokens of a prompt.
const VOCABULARY_CHARACTERS_MAX: usize = 600;
const TARGETS_MAX: usize = 16;
/// It leaves room in a tag for the second language of bilingual subtitles.
const TARGET_BYTES_MAX: usize = 24;
const INSTRUCTION_CHARACTERS_MAX: usize = 1_000;
/// Each chapter of this length costs a request.
const CHAPTER_S_MIN: f64 = 30.0;

/// Checks the parameters of the step `subtitles`.
///
/// # Errors
/// A language is unknown, the vocabulary is too long, or parameters exclude each other.
pub fn check(transcribe: &Transcribe) -> Result<(), FieldError> {
    let Transcribe { source, language, translate, bilingual, vocabulary, .. } = transcribe;
    check_transcript(*source, language.as_deref(), vocabulary)?;
    check_picture(transcribe)?;
    glossary::check(&transcribe.glossary)?;
    if transcribe.keep_music && !is_spoken(*source) {
        return Err(FieldError::new("keepMusic", "it needs the source speech"));
    }

    let is_translated = !targets(transcribe)?.is_empty();
    if *translate && is_translated {
        return Err(FieldError::new("translate", "give either this or translateTo"));
    }
    if !is_translated && (*bilingual || *source == Some(TranscriptSource::Subtitles)) {
        let cause = "bilingual subtitles, and those made from subtitles, need a language here";
        return Err(FieldError::new("translateTo", cause));
    }
    Ok(())
}

/// Checks the parameters of the step `translate`.
///
/// # Errors
/// A language is missing or unknown, or the glossary is beyond its limits.
pub fn check_translation(translate: &Translate) -> Result<(), FieldError> {
    translation_target(translate)?;
    check_transcript(Some(TranscriptSource::Subtitles), translate.language.as_deref(), &[])?;
    glossary::check(&translate.glossary)
}

/// The tag of `targetLanguage`.
pub(crate) fn translation_target(translate: &Translate) -> Result<String, FieldError> {
    target("targetLanguage", &translate.target_language)
}

/// Checks the parameters of a live stream's captions.
///
/// # Errors
/// As [`check`], or one of them is for videos only.
pub fn check_live(transcribe: &Transcribe) -> Result<(), FieldError> {
    let Transcribe { source, translate_to, bilingual, format, .. } = transcribe;
    let refused = [
        ("source", !is_spoken(*source), "are made from speech"),
        ("translateTo", !translate_to.is_empty(), "are not translated by the language engine"),
        ("bilingual", *bilingual, "have one language"),
        ("format", *format != SubtitleFormat::Vtt, "are WebVTT"),
        ("glossary", !transcribe.glossary.is_empty(), "take only a vocabulary"),
        ("keepMusic", transcribe.keep_music, "leave no music out"),
    ];
    match refused.into_iter().find(|(_, is_given, _)| *is_given) {
        Some((field, _, cause)) => {
            Err(FieldError::new(field, format_args!("live captions {cause}")))
        }
        None => check(transcribe),
    }
}

/// The tag of the language that the speech engine will write; `None`: it is to be detected.
#[must_use]
pub fn written_language(transcribe: &Transcribe) -> Option<&'static str> {
    let given = transcribe.language.as_deref();
    let spoken = || Some(language::written_tag(Some(spoken_language(given).ok()??), given));
    if transcribe.translate { Some("en") } else { spoken() }
}

/// Checks the parameters of the step `summary`.
///
/// # Errors
/// A language is unknown, or a value is out of its range.
pub fn check_summary(summarize: &Summarize) -> Result<(), FieldError> {
    let Summarize { source, language, vocabulary, instruction, chapter_instruction, .. } =
        summarize;
    check_transcript(*source, language.as_deref(), vocabulary)?;
    check_reading(None, summarize.target_language.as_deref(), instruction)?;
    check_instruction("chapterInstruction", chapter_instruction)?;
    if summarize.chapter_duration_max.is_some_and(|most| most.0 < CHAPTER_S_MIN) {
        return Err(FieldError::new(
            "chapterDurationMax",
            format_args!("at least {CHAPTER_S_MIN} s"),
        ));
    }
    Ok(())
}

/// Checks the parameters `language`, `targetLanguage` and `instruction` of a step that reads what
/// is said.
///
/// # Errors
/// A language is unknown, or the instruction is too long.
pub(crate) fn check_reading(
    language: Option<&str>,
    target_language: Option<&str>,
    instruction: &str,
) -> Result<(), FieldError> {
    spoken_language(language)?;
    target_language.map(|given| target("targetLanguage", given)).transpose()?;

    check_instruction("instruction", instruction)
}

/// The built-in templates of the steps.
#[must_use]
pub fn presets() -> Vec<Template> {
    let preset = |kind, number, name: &str, description: &str, parameters: Value| Template {
        kind,
        number,
        name: name.into(),
        description: description.into(),
        preset: true,
        parameters: parameters.as_object().cloned().unwrap_or_default(),
        created_at: Timestamp::default(),
        updated_at: Timestamp::default(),
    };
    let translated = |(number, name, from, to, bilingual): (u32, &str, &str, &str, bool)| {
        let shown = if bilingual { "both languages" } else { "the translation" };
        let description = format!("WebVTT of the speech, and WebVTT with {shown}");
        let parameters = json!({"language": from, "translateTo": [to], "bilingual": bilingual});
        preset(TemplateKind::Subtitles, number, name, &description, parameters)
    };
    let (spoken, summary) =
        ("WebVTT in the language that is spoken", "Title, summary, keywords and chapters");
    let subtitles = |number, name, description, parameters| {
        preset(TemplateKind::Subtitles, number, name, description, parameters)
    };
    let burnt_in = "WebVTT of the subtitles in the picture";
    let plain = [
        subtitles(25, "Burnt-in subtitles", burnt_in, json!({"source": "picture"})),
        subtitles(10_101, "Chinese speech", spoken, json!({"language": "zh"})),
        subtitles(10_102, "English speech", spoken, json!({"language": "en"})),
        subtitles(200, "Subtitles", spoken, json!({})),
        preset(TemplateKind::Summary, 22, "Summary", summary, json!({})),
    ];
    let translations = [
        (122, "Chinese with English", "zh", "en", true),
        (211, "English into Chinese", "en", "zh", false),
        (212, "English with Chinese", "en", "zh", true),
        (10_103, "Chinese speech with English", "zh", "en", true),
        (10_104, "English speech with Chinese", "en", "zh", true),
    ];
    plain.into_iter().chain(translations.map(translated)).collect()
}

/// Whisper's code for the given language; `None`: it is to be detected.
pub(crate) fn spoken_language(given: Option<&str>) -> Result<Option<&'static str>, FieldError> {
    let unknown = || FieldError::new("language", "a tag such as en or zh is expected, or auto");
    named(given).map(|name| language::code(name).ok_or_else(unknown)).transpose()
}

/// The tags of `translateTo`, each once.
pub(crate) fn targets(transcribe: &Transcribe) -> Result<Vec<String>, FieldError> {
    if transcribe.translate_to.len() > TARGETS_MAX {
        return Err(FieldError::new(
            "translateTo",
            format_args!("at most {TARGETS_MAX} languages"),
        ));
    }
    let mut tags = Vec::new();
    for (index, given) in transcribe.translate_to.iter().enumerate() {
        let tag = target(&format!("translateTo[{index}]"), given)?;
        if !tags.contains(&tag) {
            tags.push(tag);
        }
    }
    Ok(tags)
}

/// The text that the engine takes to precede the audio, so that it spells these terms. It has as
/// many of the glossary's first terms as fit.
pub(crate) fn prompt(vocabulary: &[String], glossary: &[GlossaryEntry]) -> String {
    let mut prompt = vocabulary.join(", ");
    for GlossaryEntry { term, .. } in glossary.iter().filter(|it| !vocabulary.contains(&it.term)) {
        let longer = if prompt.is_empty() { term.clone() } else { format!("{prompt}, {term}") };
        if text::length(&longer) > VOCABULARY_CHARACTERS_MAX {
            break;
        }
        prompt = longer;
    }

    // Whisper continues an open list, and writes further terms in place of what is said.
    if !prompt.is_empty() && !text::ends_sentence(&prompt) {
        prompt.push(if prompt.ends_with(text::is_ideographic) { '。' } else { '.' });
    }
    prompt
}

fn check_instruction(field: &str, instruction: &str) -> Result<(), FieldError> {
    if text::length(instruction) > INSTRUCTION_CHARACTERS_MAX {
        let cause = format!("it has more than {INSTRUCTION_CHARACTERS_MAX} characters");
        return Err(FieldError::new(field, cause));
    }

    Ok(())
}

fn check_picture(transcribe: &Transcribe) -> Result<(), FieldError> {
    if transcribe.finds_text() && transcribe.translate {
        return Err(FieldError::new("translate", "it is for speech; use translateTo"));
    }

    let Some(area) = transcribe.area else { return Ok(()) };
    if !transcribe.finds_text() {
        return Err(FieldError::new("area", "it needs the source picture"));
    }

    for (field, side) in [("area.width", area.width), ("area.height", area.height)] {
        if side.is_some_and(|side| side.of(u32::MAX) == 0) {
            return Err(FieldError::new(field, "it must be more than 0"));
        }
    }

    Ok(())
}

const fn is_spoken(source: Option<TranscriptSource>) -> bool {
    matches!(source, None | Some(TranscriptSource::Speech))
}

fn check_transcript(
    source: Option<TranscriptSource>,
    language: Option<&str>,
    vocabulary: &[String],
) -> Result<(), FieldError> {
    if is_spoken(source) {
        spoken_language(language)?;
    } else {
        named(language)
            .map(|given| language::any_tag(given).ok_or_else(|| no_tag("language")))
            .transpose()?;
    }
    let terms = vocabulary.join(", ");
    if text::length(&terms) > VOCABULARY_CHARACTERS_MAX {
        let cause = format!("it has more than {VOCABULARY_CHARACTERS_MAX} characters in all");
        return Err(FieldError::new("vocabulary", cause));
    }
    if terms.contains(char::is_control) {
        return Err(FieldError::new("vocabulary", "a term has a line break or control character"));
    }
    Ok(())
}

fn named(language: Option<&str>) -> Option<&str> {
    language.map(str::trim).filter(|name| !name.is_empty() && !name.eq_ignore_ascii_case("auto"))
}

fn target(field: &str, given: &str) -> Result<String, FieldError> {
    let is_usable = |tag: &String| {
        tag.len() <= TARGET_BYTES_MAX && tag != language::UNDETERMINED && !tag.contains("-x-")
    };
    language::any_tag(given).filter(is_usable).ok_or_else(|| no_tag(field))
}

fn no_tag(field: &str) -> FieldError {
    FieldError::new(field, "a tag such as de or pt-BR is expected")
}

#[cfg(test)]
mod tests {
    use media_model::json;
    use serde_json::json;

    use super::{GlossaryEntry, VOCABULARY_CHARACTERS_MAX, check, check_summary, prompt};

    #[test]
    fn the_prompt_is_a_closed_sentence_whose_stop_costs_no_term() {
        let glossary: Vec<GlossaryEntry> = json::read(&json!([{"term": "kubectl"}])).unwrap();
        assert_eq!(prompt(&["Stoa".into()], &glossary), "Stoa, kubectl.");
        assert_eq!(["Inc.", "码头"].map(|term| prompt(&[term.into()], &[])), ["Inc.", "码头。"]);
        assert_eq!(prompt(&[], &[]), "");

        let full = json!({"vocabulary": ["a".repeat(VOCABULARY_CHARACTERS_MAX)]});
        assert_eq!(check(&json::read(&full).unwrap()), Ok(()));
    }

    #[test]
    fn wrong_parameters_are_refused_by_their_field() {
        for (given, field) in [
            (json!({"translateTo": ["de", "../x"]}), "translateTo[1]"),
            (json!({"translateTo": vec!["de"; 17]}), "translateTo"),
            (json!({"translateTo": ["de"], "translate": true}), "translate"),
            (json!({"bilingual": true}), "translateTo"),
            (json!({"glossary": vec![json!({"term": "a"}); 201]}), "glossary"),
            (json!({"glossary": [{"term": "a"}, {"heardAs": ["b"]}]}), "glossary[1].term"),
            (json!({"glossary": [{"term": "a", "heardAs": ["b\n"]}]}), "glossary[0].heardAs"),
            (
                json!({"glossary": [{"term": "a", "translations": {"elvish": "b"}}]}),
                "glossary[0].translations",
            ),
            (json!({"source": "picture", "keepMusic": true}), "keepMusic"),
            (json!({"source": "picture", "translate": true}), "translate"),
            (json!({"area": {"y": "70%"}}), "area"),
            (json!({"source": "picture", "area": {"height": "0%"}}), "area.height"),
            (json!({"source": "subtitles"}), "translateTo"),
            (json!({"language": "zu", "translateTo": ["de"]}), "language"),
        ] {
            assert_eq!(check(&json::read(&given).unwrap()).unwrap_err().field, field);
        }
        let zulu = json!({"source": "subtitles", "language": "zu", "translateTo": ["German"]});
        assert_eq!(check(&json::read(&zulu).unwrap()), Ok(()));
        for given in [
            json!({"targetLanguage": "elvish"}),
            json!({"instruction": "a".repeat(1_001)}),
            json!({"chapterDurationMax": 5}),
        ] {
            let error = check_summary(&json::read(&given).unwrap()).unwrap_err();
            assert!(given.get(&error.field).is_some(), "{error}");
        }
    }
}

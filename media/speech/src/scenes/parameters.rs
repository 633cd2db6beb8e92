//! The checks of the steps' parameters, and their presets. Pure.

use std::ops::RangeInclusive;

use media_model::{
    FieldError,
    step::{Highlights, Split},
    task::{Template, TemplateKind},
    unit::{Seconds, Timestamp},
};
use serde_json::Map;

/// The most highlights, and so the most excerpts of a reel.
pub(crate) const HIGHLIGHTS_MAX: u32 = 100;
const DAY_S: f64 = 86_400.0;
const KEYWORDS_MAX: usize = 50;
const KEYWORD_CHARACTERS_MAX: usize = 100;

/// Checks the parameters of the step `split`.
///
/// # Errors
/// The first field that is wrong.
pub fn check_split(split: &Split) -> Result<(), FieldError> {
    let Split { part_duration_min, part_duration_max, language, target_language, .. } = split;
    check_seconds(*part_duration_min, 0.2..=DAY_S, "partDurationMin")?;
    check_seconds(*part_duration_max, 2.0..=2.0 * DAY_S, "partDurationMax")?;
    if part_duration_min.zip(*part_duration_max).is_some_and(|(min, max)| max.0 < 2.0 * min.0) {
        let cause = "it must be at least twice partDurationMin, so that a long part can be divided";
        return Err(FieldError::new("partDurationMax", cause));
    }

    crate::parameters::check_reading(
        language.as_deref(),
        target_language.as_deref(),
        &split.instruction,
    )
}

/// Checks the parameters of the step `highlights`.
///
/// # Errors
/// The first field that is wrong.
pub fn check_highlights(highlights: &Highlights) -> Result<(), FieldError> {
    let Highlights { count, score_min, merge_within, reel_duration, keywords, .. } = highlights;
    if count.is_some_and(|count| !(1..=HIGHLIGHTS_MAX).contains(&count)) {
        return Err(FieldError::new(
            "count",
            format_args!("it must be from 1 to {HIGHLIGHTS_MAX}"),
        ));
    }
    if score_min.is_some_and(|score| !(0.0..=1.0).contains(&score)) {
        return Err(FieldError::new("scoreMin", "it must be from 0 to 1"));
    }
    check_seconds(*merge_within, 0.0..=600.0, "mergeWithin")?;
    check_seconds(*reel_duration, 3.0..=3_600.0, "reelDuration")?;

    if reel_duration.is_some() && (highlights.list_only || highlights.reel == Some(false)) {
        return Err(FieldError::new("reelDuration", "this step makes no reel"));
    }
    if highlights.list_only && (highlights.clips || highlights.reel == Some(true)) {
        return Err(FieldError::new("listOnly", "it excludes clips and a reel"));
    }

    check_keywords(keywords)?;
    crate::parameters::check_reading(highlights.language.as_deref(), None, &highlights.instruction)
}

/// The templates that every node has.
#[must_use]
pub fn presets() -> Vec<Template> {
    let preset = |kind, number, name: &str, description: &str| Template {
        kind,
        number,
        name: name.into(),
        description: description.into(),
        preset: true,
        parameters: Map::new(),
        created_at: Timestamp::default(),
        updated_at: Timestamp::default(),
    };
    vec![
        preset(TemplateKind::Highlights, 26, "Highlights", "A reel of up to 10 passages"),
        preset(TemplateKind::Split, 27, "Parts", "Parts by topics, or without speech by shots"),
    ]
}

fn check_seconds(
    time: Option<Seconds>,
    range: RangeInclusive<f64>,
    field: &str,
) -> Result<(), FieldError> {
    if time.is_none_or(|time| range.contains(&time.0)) {
        return Ok(());
    }
    Err(FieldError::new(
        field,
        format_args!("it must be from {} to {} s", range.start(), range.end()),
    ))
}

fn check_keywords(keywords: &[String]) -> Result<(), FieldError> {
    if keywords.len() > KEYWORDS_MAX {
        let cause = format!("it may have {KEYWORDS_MAX} items at most");
        return Err(FieldError::new("keywords", cause));
    }
    let is_wrong = |keyword: &String| {
        keyword.trim().is_empty() || keyword.chars().count() > KEYWORD_CHARACTERS_MAX
    };
    keywords.iter().position(is_wrong).map_or(Ok(()), |index| {
        let cause = format!("it must have from 1 to {KEYWORD_CHARACTERS_MAX} characters");
        Err(FieldError::new(format!("keywords[{index}]"), cause))
    })
}

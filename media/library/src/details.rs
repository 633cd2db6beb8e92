//! The limits and the stored form of what callers say of an asset.

use media_model::{FieldError, asset::NewAsset, unit::Timestamp};

const NAME_CHARS_MAX: usize = 255;
const DESCRIPTION_CHARS_MAX: usize = 2_000;
const CONTEXT_CHARS_MAX: usize = 250;
const TASK_CONTEXT_CHARS_MAX: usize = 1_000;
const NOTE_CHARS_MAX: usize = 500;
const TAGS_MAX: usize = 32;
const TAG_CHARS_MAX: usize = 64;

/// Checks a new asset as creating it would, but for its category, and also that it has not expired.
///
/// # Errors
/// The first field that is wrong.
pub fn check_new(asset: &NewAsset, now: Timestamp) -> Result<(), FieldError> {
    tidy(asset.clone())?;
    asset.expires_at.map_or(Ok(()), |at| check_expiry(at, now))
}

/// A new asset as it is stored.
pub(crate) fn tidy(asset: NewAsset) -> Result<NewAsset, FieldError> {
    Ok(NewAsset {
        name: name(&asset.name)?,
        description: description(asset.description)?,
        category: asset.category.as_deref().and_then(reference),
        tags: tags(&asset.tags)?,
        context: context(asset.context)?,
        task_context: within("taskContext", asset.task_context, TASK_CONTEXT_CHARS_MAX)?,
        ..asset
    })
}

pub(crate) fn name(text: &str) -> Result<String, FieldError> {
    within("name", one_line(text), NAME_CHARS_MAX)
}

pub(crate) fn description(text: String) -> Result<String, FieldError> {
    within("description", text, DESCRIPTION_CHARS_MAX)
}

pub(crate) fn context(text: String) -> Result<String, FieldError> {
    within("context", text, CONTEXT_CHARS_MAX)
}

pub(crate) fn note(text: String) -> Result<String, FieldError> {
    within("note", text, NOTE_CHARS_MAX)
}

/// An id as a form gives it: empty means none.
pub(crate) fn reference(id: &str) -> Option<String> {
    Some(id.trim().to_owned()).filter(|id| !id.is_empty())
}

/// Each text is one tag, whatever it holds. Of tags that compare equal the first stays.
pub(crate) fn tags(given: &[String]) -> Result<Vec<String>, FieldError> {
    let mut tags: Vec<String> = Vec::new();
    for tag in given.iter().map(|tag| one_line(tag)) {
        let tag = within("tags", tag, TAG_CHARS_MAX)?;
        if !tag.is_empty() && !tags.iter().any(|known| comparable(known) == comparable(&tag)) {
            tags.push(tag);
        }
        if tags.len() > TAGS_MAX {
            return Err(FieldError::new("tags", format!("an asset has at most {TAGS_MAX}")));
        }
    }
    Ok(tags)
}

/// A time in the past is more likely a mistake, such as a duration, than a wish to delete.
pub(crate) fn check_expiry(at: Timestamp, now: Timestamp) -> Result<(), FieldError> {
    if at > now {
        Ok(())
    } else {
        Err(FieldError::new("expiresAt", format!("{at} is in the past")))
    }
}

fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ").trim().to_owned()
}

fn within(field: &str, text: String, max: usize) -> Result<String, FieldError> {
    match text.chars().count() {
        chars if chars <= max => Ok(text),
        chars => Err(FieldError::new(field, format!("has {chars} characters, and may have {max}"))),
    }
}

/// A text without case and accents.
pub(crate) fn comparable(text: &str) -> String {
    let folded = proto::folding::folded(text);
    if folded.is_ascii() { folded } else { proto::folding::without_marks(&folded) }
}

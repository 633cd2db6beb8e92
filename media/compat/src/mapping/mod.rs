//! The objects of the MPS API, as the library's requests and from its answers. Pure.

mod activities;
mod analysis;
mod dubbing;
mod encoding;
mod erasing;
pub(crate) mod hotwords;
pub(crate) mod id;
mod images;
mod inspection;
pub(crate) mod listing;
pub(crate) mod live;
pub(crate) mod marks;
pub(crate) mod notification;
mod overlays;
pub(crate) mod pages;
mod recognition;
pub(crate) mod requests;
pub(crate) mod results;
mod scenes;
pub(crate) mod schedules;
mod steps;
mod subtitles;
mod summary;
pub(crate) mod templates;
#[cfg(test)]
mod tests;
mod upright;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use media_model::unit::Timestamp;

use crate::{Failure, table::Form};

/// A capability that is on or off.
const SWITCH: Form = Form::Names(&[("ON", "true"), ("OFF", "false")]);

/// A time in whole seconds, or the API's text for one that has not come.
pub(crate) fn time(time: impl Into<Option<Timestamp>>) -> String {
    let in_seconds = |Timestamp(ms)| Timestamp(ms - ms % 1_000).to_string();
    time.into().map_or_else(|| "0000-00-00T00:00:00Z".to_owned(), in_seconds)
}

/// The bytes of a field in Base64, which may have line breaks.
pub(crate) fn base64(text: &str) -> Result<Vec<u8>, Failure> {
    let decoded = STANDARD.decode(text.replace(char::is_whitespace, ""));
    decoded.map_err(|_| Failure::invalid("Base64 is expected"))
}

/// The nearest whole number, for fields that clients read as integers.
#[expect(clippy::cast_possible_truncation, reason = "it saturates, and the numbers are small")]
pub(crate) fn whole(number: f64) -> u64 {
    number.round() as u64
}

//! Recording downloads, with HTTP range requests.

use std::io;

use axum::{body::Body, http::HeaderMap, response::Response};
use platform_files::RangeRequest;

use super::{RecordingsInner, location::Location};

/// A recording, from wherever it is.
pub(super) async fn download(
    shared: &RecordingsInner,
    location: &Location,
    headers: &HeaderMap,
) -> io::Result<Response> {
    let asked = match RangeRequest::new(headers, shared.len(location).await?) {
        Ok(asked) => asked,
        Err(refusal) => return Ok(*refusal),
    };
    let pieces = shared.read(location, asked.range()).await?;
    Ok(asked.answer(mime(location.name()), Body::from_stream(pieces)))
}

fn mime(name: &str) -> &'static str {
    match name.rsplit_once('.') {
        Some((_, "m4a")) => "audio/mp4",
        Some((_, "ogg")) => "audio/ogg",
        Some((_, "webm")) => "video/webm",
        Some((_, "jpg")) => "image/jpeg",
        Some(_) | None => "video/mp4",
    }
}

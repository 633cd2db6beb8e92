//! Whole files. Whatever one holds, a browser must not run it.

use std::ops::Range;

use axum::{
    body::Body,
    extract::State,
    http::{HeaderMap, Method, header},
    response::{IntoResponse as _, Redirect, Response},
};
use futures_util::TryStreamExt as _;
use media_model::asset::FileRole;
use platform_files::RangeRequest;
use proto::error::{ErrorCode, NodeError};

use super::Viewer;
use crate::{
    AssetRecord, Offer, StoredFile,
    api::Error,
    playback::{
        Playback,
        access::{MANIFEST_AGE_S_MAX, MEDIA_AGE_S_MAX},
        location::RedactedFile,
        meter::Meter,
        refusal, selection, urls,
    },
};

/// The WebVTT of sprites is rewritten in memory; 10 000 cues have less.
const SPRITE_INDEX_BYTES_MAX: u64 = 1 << 20;
const WEBVTT: &str = "text/vtt; charset=utf-8";

pub(super) async fn whole(
    State(playback): State<Playback>,
    viewer: Viewer,
    method: Method,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let stored = match viewer.file() {
        Err(missing) => return to_successor(&viewer).ok_or(missing),
        Ok(stored) => stored,
    };
    if !selection::is_given_to(&viewer.pass, &viewer.record, stored) {
        if viewer.record.offer(stored) == Offer::Hidden {
            return Err(ErrorCode::FileNotFound.into());
        }
        let cause = if viewer.pass.allows_download() {
            "the asset is encrypted: its video and audio are only streamed"
        } else {
            "the link allows no download: video and audio are only streamed"
        };
        return Err(NodeError::new(ErrorCode::NotPermitted, cause).into());
    }
    if stored.file.role == FileRole::SpriteIndex && stored.file.bytes <= SPRITE_INDEX_BYTES_MAX {
        let text =
            playback.blobs.read(&stored.blob, 0..stored.file.bytes).await.map_err(refusal)?;
        let text = urls::sign_sprites(
            &String::from_utf8_lossy(&text),
            stored,
            &viewer.record,
            &viewer.pass,
        );
        return Ok(viewer.manifest(WEBVTT, text));
    }
    let redacted = playback.redactor.redacted(&viewer.record, stored).await?;
    let (record, redacted, meter) = (&viewer.record, redacted.as_deref(), viewer.meter.clone());
    let response = download(&playback, record, stored, redacted, &method, &headers, meter).await?;
    Ok(viewer.cached(MEDIA_AGE_S_MAX, response))
}

/// Sends a link to a file of a replaced video on to the file that has its place. The bytes behind
/// one URL never change, since caches and players join ranges of them.
fn to_successor(viewer: &Viewer) -> Option<Response> {
    let record = Some(&viewer.record).filter(|record| record.asset.replacements() > 0)?;
    let name = viewer.parameter("name");
    let same_name = record.files.iter().rfind(|stored| {
        stored.file.name == name
            && stored.file.role != FileRole::Original
            && record.offer(stored) == Offer::Whole
    });
    let successor = match name.rsplit_once('.').unwrap_or((name, "")) {
        _ if same_name.is_some() => same_name,
        ("cover", _) => selection::cover(record),
        (_, "vtt" | "json" | "jpg" | "jpeg" | "png" | "gif" | "webp") => None,
        _ => selection::whole(record),
    };

    let successor = successor.filter(|it| selection::is_given_to(&viewer.pass, record, it))?;
    let url = format!("../{}{}", urls::file_path(successor), viewer.pass.suffix());
    Some(Redirect::temporary(&url).into_response())
}

/// The cover, under a name that outlasts the choice of another.
pub(super) async fn cover(
    State(playback): State<Playback>,
    viewer: Viewer,
    method: Method,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let stored = selection::cover(&viewer.record).ok_or(ErrorCode::FileNotFound)?;
    let redacted = playback.redactor.redacted(&viewer.record, stored).await?;
    let (record, redacted, meter) = (&viewer.record, redacted.as_deref(), viewer.meter.clone());
    let response = download(&playback, record, stored, redacted, &method, &headers, meter).await?;
    Ok(viewer.cached(MANIFEST_AGE_S_MAX, response))
}

/// A file as it is stored, or else as it is redacted, with ranges and conditions.
pub(crate) async fn download(
    playback: &Playback,
    record: &AssetRecord,
    stored: &StoredFile,
    redacted: Option<&RedactedFile>,
    method: &Method,
    headers: &HeaderMap,
    meter: Meter,
) -> Result<Response, Error> {
    let bytes = redacted.map_or(stored.file.bytes, RedactedFile::bytes);
    let etag = format!("\"{}{}\"", stored.file.sha256, redacted.map_or("", |_| "-redacted"));
    let inline = inline_type(&stored.file.media_type);
    let media_type = inline.unwrap_or("application/octet-stream");
    let mut response = match RangeRequest::conditional(headers, bytes, &etag) {
        Ok(requested) if method == Method::HEAD || requested.range().is_empty() => {
            requested.answer(media_type, Body::empty())
        }
        Ok(requested) => {
            let pieces = match redacted {
                Some(file) => file.stream(&playback.blobs, &stored.blob, &requested.range()),
                None => {
                    playback.blobs.stream(&stored.blob, requested.range()).await.map_err(refusal)?
                }
            };
            let whole = (bytes, selection::played_ms(stored));
            if whole.1 > 0 && begins_play(&requested.range()) {
                meter.count_play();
            }
            let pieces = pieces.inspect_ok(move |piece| meter.count_sent(piece.len(), whole));
            requested.answer(media_type, Body::from_stream(pieces))
        }
        Err(response) => *response,
    };
    let kind = if inline.is_some() { "inline" } else { "attachment" };
    let disposition =
        format!("{kind}; filename*=UTF-8''{}", urls::escaped_download_name(record, stored));
    for (name, value) in [(header::ETAG, etag), (header::CONTENT_DISPOSITION, disposition)] {
        response.headers_mut().insert(name, value.try_into().map_err(|_| Error::Internal)?);
    }
    Ok(response)
}

/// Safari first asks for two bytes, to learn whether ranges work.
const fn begins_play(range: &Range<u64>) -> bool {
    range.start == 0 && range.end > 2
}

/// The type under which a browser may show a file; `None`: it could hold scripts.
fn inline_type(media_type: &str) -> Option<&str> {
    let essence = media_type.split(';').next()?.trim();
    let is_plain = |subtype: &str| {
        subtype.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte))
    };
    match essence.split_once('/')? {
        ("video" | "audio", subtype) if is_plain(subtype) => Some(essence),
        ("image", "jpeg" | "png" | "gif" | "webp" | "avif") | ("application", "json") => {
            Some(essence)
        }
        ("text", "vtt") => Some(WEBVTT),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::inline_type;

    #[test]
    fn no_type_that_can_hold_a_script_is_shown() {
        assert_eq!(inline_type("video/mp4; a=1, text/html"), Some("video/mp4"));
        for media_type in ["text/html", "image/svg+xml", "video/x+xml", "video/mp4,text/html", ""] {
            assert_eq!(inline_type(media_type), None, "{media_type}");
        }
    }
}

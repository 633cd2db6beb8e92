//! What lies in the folder of a track: its playlist, its init segment and its media segments.

use axum::{
    body::Body,
    extract::State,
    http::{HeaderMap, header},
    response::Response,
};
use bytes::Bytes;
use futures_util::future::try_join_all;
use media_model::asset::FileRole;
use media_package::{
    Protection, Stream,
    manifest::{self, Rendition, SegmentUrls},
};
use platform_files::RangeRequest;

use super::Viewer;
use crate::{
    StoredFile,
    api::Error,
    playback::{
        Playback,
        access::MEDIA_AGE_S_MAX,
        refusal, selection,
        urls::{self, StreamName},
    },
};

pub(super) async fn part(
    State(playback): State<Playback>,
    viewer: Viewer,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let (stored, part) = (viewer.file()?, viewer.parameter("part"));
    if (stored.file.role, viewer.parameter("name"), part)
        == (FileRole::Subtitles, "text", "index.m3u8")
    {
        return Ok(subtitle_playlist(&viewer, stored));
    }
    let name: StreamName = viewer.parameter("name").parse()?;
    if !selection::has_segments(&viewer.record, stored) {
        return Err(Error::NotFound);
    }
    let streams = playback.streams(stored, name.segment_s).await?;
    let stream = streams.get(name.track).ok_or(Error::NotFound)?;
    let keys = playback.keys(&viewer.record, &selection::siblings(&viewer.record, stored)).await?;
    let protection = keys.of(&stored.file.id, stream.track.is_video()).map_err(refusal)?;
    // The name is from before the encryption changed.
    if name != StreamName::new(name.track, name.segment_s, protection) {
        return Err(Error::NotFound);
    }
    let (bytes, duration_ms) = match part {
        "index.m3u8" => {
            let files = selection::presentation_of(&viewer.record, stored);
            let longest_ms = longest_segment_ms(&playback, &files, name.segment_s).await?;
            return Ok(media_playlist(&viewer, stream, protection, longest_ms));
        }
        "init.mp4" => (stream.init_segment(protection).into(), 0),
        _ => {
            let number = part.strip_suffix(".m4s").and_then(|number| number.parse().ok());
            let number = number.ok_or(Error::NotFound)?;
            let segment = playback.segment(stored, &name, stream, protection.cloned(), number);
            (segment.await?, played_ms(&viewer, stream, number))
        }
    };
    let media_type = if stream.track.is_video() { "video/mp4" } else { "audio/mp4" };
    let etag = format!("\"{}-{name}-{part}\"", stored.file.id);
    let count = |sent| viewer.meter.count_sent(sent, (bytes.len() as u64, duration_ms));
    let mut response = ranged(&headers, &bytes, media_type, &etag, count)?;
    if response.status().is_success() && playback.is_short_of_memory() {
        response = without_length(response);
    }
    Ok(viewer.cached(MEDIA_AGE_S_MAX, response))
}

/// A reader that pauses keeps its segment in memory. The gateway waits minutes for it if the
/// response has a known length, and otherwise only seconds.
fn without_length(mut response: Response) -> Response {
    response.headers_mut().remove(header::CONTENT_LENGTH);
    response.map(|body| Body::from_stream(body.into_data_stream()))
}

/// What a segment adds to the duration in the statistics: audio beside video adds nothing.
fn played_ms(viewer: &Viewer, stream: &Stream, number: u32) -> u64 {
    let has_video = viewer.record.asset.info.as_ref().is_some_and(|info| !info.video.is_empty());
    let segment = stream.segment(number).filter(|_| stream.track.is_video() || !has_video);
    segment.map_or(0, |segment| stream.track.ms(segment.duration))
}

/// The longest segment of files that are played together.
async fn longest_segment_ms(
    playback: &Playback,
    files: &[&StoredFile],
    segment_s: u32,
) -> Result<u64, Error> {
    let loads: Vec<_> = files.iter().map(|stored| playback.streams(stored, segment_s)).collect();
    let indexes = try_join_all(loads).await?;
    let streams = indexes.iter().flat_map(|streams| streams.iter());
    Ok(streams.map(|stream| stream.longest_segment_ms()).max().unwrap_or(0))
}

fn media_playlist(
    viewer: &Viewer,
    stream: &Stream,
    protection: Option<&Protection>,
    longest_ms: u64,
) -> Response {
    let suffix = viewer.pass.suffix();
    let id = protection.map(|protection| format!("id={}", protection.key.id));
    let key_url = id.map(|id| urls::with_parameter(&format!("../../key{suffix}"), &id));
    let rendition = Rendition {
        id: String::new(),
        stream,
        language: &stream.track.language,
        dub: None,
        protection,
        key_url: key_url.unwrap_or_default(),
        playlist_url: String::new(),
        init_url: format!("init.mp4{suffix}"),
        segment_urls: SegmentUrls::Numbered(String::new(), format!(".m4s{suffix}")),
    };
    let write = if viewer.is_by_licence {
        manifest::media_playlist_by_licence
    } else {
        manifest::media_playlist
    };
    viewer.manifest(manifest::PLAYLIST_TYPE, write(&rendition, longest_ms))
}

fn subtitle_playlist(viewer: &Viewer, stored: &StoredFile) -> Response {
    let duration = viewer.record.asset.info.as_ref().map(|info| info.duration).unwrap_or_default();
    let duration_ms = u64::try_from(duration.duration().as_millis()).unwrap_or(0);
    let url = format!("../{}{}", urls::escaped_name(stored), viewer.pass.suffix());
    viewer.manifest(manifest::PLAYLIST_TYPE, manifest::subtitle_playlist(&url, duration_ms))
}

fn ranged(
    headers: &HeaderMap,
    bytes: &Bytes,
    media_type: &str,
    etag: &str,
    count_sent: impl FnOnce(usize),
) -> Result<Response, Error> {
    let mut response = match RangeRequest::conditional(headers, bytes.len() as u64, etag) {
        Ok(requested) => {
            let place = |at: u64| usize::try_from(at).map_err(|_| Error::Internal);
            let part = bytes.slice(place(requested.range().start)?..place(requested.range().end)?);
            count_sent(part.len());
            requested.answer(media_type, Body::from(part))
        }
        Err(response) => *response,
    };
    response.headers_mut().insert(header::ETAG, etag.try_into().map_err(|_| Error::Internal)?);
    Ok(response)
}

#[cfg(test)]
mod tests {
    use axum::body::HttpBody as _;

    use super::{Bytes, HeaderMap, header, ranged, without_length};

    #[test]
    fn a_segment_that_must_be_read_soon_shows_its_length_nowhere() {
        let segment = Bytes::from_static(b"segment");
        let response = ranged(&HeaderMap::new(), &segment, "video/mp4", "\"tag\"", |_| {}).unwrap();
        assert_eq!(response.body().size_hint().exact(), Some(7));

        let response = without_length(response);
        assert_eq!(response.body().size_hint().exact(), None);
        assert!(!response.headers().contains_key(header::CONTENT_LENGTH));
    }
}

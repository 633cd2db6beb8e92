//! HLS request handlers for playlists, segments and parts.

use std::{
    borrow::Cow,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use axum::http::{HeaderValue, Response, StatusCode, header};
use bytes::Bytes;
use live_core::{
    hls::{Availability, File as Kept, LiveEdge, Query, QueryError},
    url_signing::{Network, Protocol},
};
use platform_http::files::FileResponse;
use proto::error::ErrorCode;
use tokio::time::timeout;

use super::{Hls, StreamSegmenter};
use crate::{
    Error,
    registry::StreamError,
    request::{StreamRequest, caching},
};

/// Timeout of a blocking request, after which the client must retry: three segments, as the
/// protocol specifies.
const WAITS_MAX: Duration = Duration::from_secs(6);
/// The first segment is whole with the second key frame, which may take this long.
const FIRST_WITHIN: Duration = Duration::from_secs(12);

/// For the latest playlist, which changes. Public and private variants, chosen by [`caching`].
pub(crate) const CACHE_LATEST: [&str; 2] = ["public, max-age=1", "private, max-age=1"];
/// For a blocking reload, whose URL is not requested again later.
pub(super) const CACHE_ASKED: [&str; 2] = ["public, max-age=60", "private, max-age=60"];
/// Files never change.
pub(super) const CACHE_FILE: [&str; 2] =
    ["public, max-age=86400, immutable", "private, max-age=86400, immutable"];

/// The media type of playlists.
pub(super) const PLAYLIST: &str = "application/vnd.apple.mpegurl";

/// A request for a playlist or a file; `None`: its path names neither.
pub(super) async fn answer(
    hls: &Hls,
    asked: &StreamRequest<'_>,
) -> Option<Result<FileResponse, Error>> {
    let path = asked.path.strip_prefix(super::PATH_PREFIX)?;
    // Escaped names are rare, and taken apart by the routes.
    if path.contains('%') {
        return None;
    }
    let found = match path.split_once('/') {
        None => main_playlist(hls, path.strip_suffix(".m3u8")?, asked).await,
        Some((stream, rest)) => match rest.split_once('/') {
            // A stream's still is no part of HLS, and has a route of its own.
            None if rest == "still.jpg" => return None,
            None => file(hls, stream, rest, asked).await,
            Some((rendition, name)) if is_rendition(rendition) && !name.contains('/') => {
                rendition_file(hls, stream, rendition, name, asked).await
            }
            Some(_) => return None,
        },
    };
    Some(found)
}

/// `/live/{stream}.m3u8`.
pub(crate) async fn main_playlist(
    hls: &Hls,
    requested: &str,
    asked: &StreamRequest<'_>,
) -> Result<FileResponse, Error> {
    let stream = &*admit(hls, requested, asked).await?;
    if let Some(relayed) = hls.relay(stream, &[], asked).await {
        return relayed.map(|playlist| with_folder(playlist, stream, requested));
    }
    let (making, query) = open(hls, stream, asked)?;
    count_viewer(hls, stream, asked);
    wait(hls, &making, |edge| edge.availability(None), FIRST_WITHIN).await?;
    let text = making.main_playlist(requested, &query.propagated);
    let text = text.ok_or_else(|| nothing(&making))?;
    Ok(playlist_of(Bytes::from(text), caching(&hls.shared.registry, CACHE_LATEST)))
}

/// A relayed main playlist that names the folder that the viewer asked for, as its signature does.
fn with_folder(mut playlist: FileResponse, stream: &str, requested: &str) -> FileResponse {
    if stream != requested {
        let text = String::from_utf8_lossy(&playlist.body);
        let text = text.replace(&format!("\n{stream}/"), &format!("\n{requested}/"));
        playlist.body = text.into();
    }
    playlist
}

/// `/live/{stream}/{file}`: `all.m3u8`, `index.m3u8` or what that names.
pub(crate) async fn file(
    hls: &Hls,
    stream: &str,
    name: &str,
    asked: &StreamRequest<'_>,
) -> Result<FileResponse, Error> {
    let stream = &*admit(hls, stream, asked).await?;
    if let Some(relayed) = hls.relay(stream, &[name], asked).await {
        return relayed;
    }
    let (making, query) = open(hls, stream, asked)?;
    if name.ends_with(".m3u8") {
        count_viewer(hls, stream, asked);
    }
    match name {
        "all.m3u8" => renditions_playlist(hls, stream, &making, &query).await,
        "index.m3u8" => playlist(hls, &making, &query).await,
        _ => media_file(hls, &making, name)
            .await
            .inspect(|file| count_bytes(hls, stream, asked, file)),
    }
}

/// `/live/{stream}/{rendition}/{file}`, under the access rules of the stream.
pub(crate) async fn rendition_file(
    hls: &Hls,
    stream: &str,
    rendition: &str,
    name: &str,
    asked: &StreamRequest<'_>,
) -> Result<FileResponse, Error> {
    let stream = &*admit(hls, stream, asked).await?;
    if let Some(relayed) = hls.relay(stream, &[rendition, name], asked).await {
        return relayed;
    }
    let (source, query) = open(hls, stream, asked)?;
    let renditions = hls.renditions().filter(|_| is_rendition(rendition));
    let renditions = renditions.ok_or_else(Error::not_found)?;
    let making = renditions.watch(&stream.into(), rendition).await?.0;
    // That of an earlier broadcast is kept until it is idle.
    if making.tenure != source.tenure {
        return Err(Error::not_found());
    }
    making.withdraw(source.withdrawn_before());
    if name != "index.m3u8" {
        let found = media_file(hls, &making, name).await;
        return found.inspect(|file| count_bytes(hls, stream, asked, file));
    }
    count_viewer(hls, stream, asked);
    playlist(hls, &making, &query).await
}

/// Renditions are named by their heights.
fn is_rendition(folder: &str) -> bool {
    folder.parse::<u32>().is_ok()
}

async fn renditions_playlist(
    hls: &Hls,
    stream: &str,
    making: &StreamSegmenter,
    query: &Query,
) -> Result<FileResponse, Error> {
    wait(hls, making, |edge| edge.availability(None), FIRST_WITHIN).await?;
    let variants = match hls.renditions() {
        Some(renditions) => renditions.offered(&stream.into()).await,
        None => Vec::new(),
    };
    let text = making.renditions_playlist(&variants, &query.propagated);
    let text = text.ok_or_else(|| nothing(making))?;
    Ok(playlist_of(Bytes::from(text), caching(&hls.shared.registry, CACHE_LATEST)))
}

async fn media_file(
    hls: &Hls,
    making: &StreamSegmenter,
    name: &str,
) -> Result<FileResponse, Error> {
    let mut found = making.file(name);
    if found == Kept::Soon {
        let is_there = |_: &LiveEdge| match making.file(name) {
            Kept::Soon => Availability::Wait,
            Kept::Ready(_) | Kept::Gone => Availability::Now,
        };
        wait(hls, making, is_there, WAITS_MAX).await?;
        found = making.file(name);
    }
    let Kept::Ready(body) = found else { return Err(Error::not_found()) };
    hls.shared.files_served.increment(1);
    let cache_control = caching(&hls.shared.registry, CACHE_FILE);
    let file = making.hot_segments.file(name, &body);
    Ok(FileResponse { media_type: "video/mp4", cache_control, body, file })
}

async fn playlist(
    hls: &Hls,
    making: &StreamSegmenter,
    query: &Query,
) -> Result<FileResponse, Error> {
    let within = if making.edge().listed { WAITS_MAX } else { FIRST_WITHIN };
    wait(hls, making, |edge| edge.availability(query.blocking_reload), within).await?;
    let text = making.playlist(&query.propagated).ok_or_else(|| nothing(making))?;
    hls.shared.playlists_served.increment(1);
    let cache = if query.blocking_reload.is_some() { CACHE_ASKED } else { CACHE_LATEST };
    Ok(playlist_of(text, caching(&hls.shared.registry, cache)))
}

/// Admits a viewer, by the same rules as every other endpoint. Returns the stream that it gets.
pub(super) async fn admit<'a>(
    hls: &Hls,
    stream: &'a str,
    asked: &'a StreamRequest<'_>,
) -> Result<Cow<'a, str>, Error> {
    if asked.is_admitted {
        return Ok(Cow::Borrowed(stream));
    }
    let request = asked.access_request(Protocol::Hls, stream);
    let grant = hls.shared.registry.grant_of_request(&request).await?;
    if let Some(label) = grant.viewer {
        asked.label.get_or_init(|| label);
    }

    let stream = grant.stream.map_or(Cow::Borrowed(stream), |own| Cow::Owned(own.to_string()));
    // The last segments of a stream outlast its end, but not its ban.
    if hls.shared.registry.is_banned(&stream) {
        return Err(StreamError::NotFound.into());
    }
    hls.refuse_late_link(&stream, &request).await?;
    Ok(stream)
}

/// The stream's segmenter, and the query of an admitted request.
fn open(
    hls: &Hls,
    stream: &str,
    asked: &StreamRequest<'_>,
) -> Result<(Arc<StreamSegmenter>, Query), Error> {
    let query = Query::parse(asked.query)?;
    let making = hls.segmenter_for(stream, true)?;
    Ok((making, query))
}

fn count_viewer(hls: &Hls, stream: &str, asked: &StreamRequest<'_>) {
    if asked.is_from_viewer() {
        let who = asked.viewer_hash();
        hls.shared.registry.record_hls_viewer(stream, who);
        list_viewer(hls, stream, who, asked);
    }
}

/// Keeps the viewer who asks for a playlist in the stream's list.
pub(super) fn list_viewer(hls: &Hls, stream: &str, who: u64, asked: &StreamRequest<'_>) {
    // The request for a text track was admitted elsewhere, and has lost its label.
    if !asked.is_admitted {
        let address = asked.address.map(Network::of_subscriber);
        hls.shared.registry.follow_hls_viewer(stream, who, address, asked.label.get());
    }
}

fn count_bytes(hls: &Hls, stream: &str, asked: &StreamRequest<'_>, file: &FileResponse) {
    if asked.is_from_viewer() && !asked.is_head {
        hls.shared.registry.record_hls_bytes(stream, file.body.len());
    }
}

/// Waits until the stream is as far as is asked for.
async fn wait(
    hls: &Hls,
    making: &StreamSegmenter,
    answer: impl Fn(&LiveEdge) -> Availability,
    within: Duration,
) -> Result<(), Error> {
    match answer(&making.edge()) {
        Availability::Now => return Ok(()),
        Availability::TooFar => return Err(bad(&"that is too far ahead of the stream")),
        Availability::Wait => {}
    }
    let _place = PlaylistWaitPermit::take(hls)?;
    let mut news = making.updates();
    let comes = news.wait_for(|edge| answer(edge) != Availability::Wait);
    match timeout(within, comes).await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err(_)) => Err(StreamError::Ended.into()),
        Err(_) => Err(nothing(making)),
    }
}

/// A permit for one blocking request.
pub(super) struct PlaylistWaitPermit<'a>(&'a Hls);

impl<'a> PlaylistWaitPermit<'a> {
    pub(super) fn take(hls: &'a Hls) -> Result<Self, Error> {
        let place = Self(hls);
        if hls.shared.waiting.fetch_add(1, Ordering::Relaxed) >= hls.shared.config.waiting_max {
            metrics::counter!("stoa_hls_waiting_refused_total").increment(1);
            return Err(StreamError::Full.into());
        }
        Ok(place)
    }
}

impl Drop for PlaylistWaitPermit<'_> {
    fn drop(&mut self) {
        self.0.shared.waiting.fetch_sub(1, Ordering::Relaxed);
    }
}

const fn playlist_of(body: Bytes, cache_control: &'static str) -> FileResponse {
    FileResponse { media_type: PLAYLIST, cache_control, body, file: None }
}

/// The HTTP response, which pages of any origin may read, also if it is an error.
pub(crate) fn response(found: Result<FileResponse, Error>) -> Response<Bytes> {
    found.map(Response::from).unwrap_or_else(|error| {
        let mut response = error.response();
        let any = HeaderValue::from_static("*");
        response.headers_mut().insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, any);
        response
    })
}

fn bad(what: &(impl ToString + ?Sized)) -> Error {
    Error::new(StatusCode::BAD_REQUEST, ErrorCode::MalformedRequest, what.to_string())
}

/// Why a stream has no playlist: it has ended without a segment that may be played, cannot be cut,
/// stands still, or has only begun.
fn nothing(making: &StreamSegmenter) -> Error {
    if making.edge().ended {
        return StreamError::Ended.into();
    }
    if let Some(fault) = making.fault() {
        let detail = format!("the stream is live, but HLS cannot carry it: {fault}");
        return Error::new(StatusCode::NOT_IMPLEMENTED, ErrorCode::UnsupportedRequest, detail);
    }
    let detail = "no segment of the stream is complete yet, try again";
    Error::new(StatusCode::SERVICE_UNAVAILABLE, ErrorCode::StreamNotReady, detail)
}

impl From<QueryError> for Error {
    fn from(error: QueryError) -> Self {
        bad(&error)
    }
}

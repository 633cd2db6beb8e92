//! Time shift (DVR): playback of a stream's recordings by its viewers, while it is live and after.
//!
//! Only files with the default name template can be attributed to a stream. They may be in the
//! folder, in the catalog, growing on another node, or in S3. A file whose asset in the media
//! library is protected is left out, because viewers would get it as it was recorded, and so is one
//! whose asset is gone. A viewer gets only the broadcasts that ran from the date of its URL on.

use std::{collections::BTreeMap, fmt, io, ops::RangeInclusive, sync::Arc, time::Duration};

use axum::{
    Router,
    extract::{Path, Request, State},
    http::{HeaderValue, header},
    response::{IntoResponse as _, Response},
    routing::get,
};
use futures_util::{StreamExt as _, future::BoxFuture};
use live_core::{
    record::{
        Cutoff, PARTIAL_SUFFIX, Period, PlaylistFile, VodSegmentIndex, cutoff_by_files, playlist,
        started,
    },
    url_signing::{AccessRequest, Protocol},
    utc::Utc,
};
use platform_http::endpoint::{Anonymous, Endpoint, Endpoints};

use super::{
    Recordings, download,
    files::entries,
    location::{Location, retry_if_moved},
};
use crate::{
    Error,
    clock::unix_s,
    hls::CACHE_LATEST,
    http::viewer_route,
    registry::StreamError,
    request::{StreamRequest, caching},
};

/// Most files in one playlist.
const PLAYLIST_FILES_MAX: usize = 256;
/// Files of the catalog that one request looks at: a day of one a minute, and a full playlist.
const CATALOG_FILES_MAX: usize = 2_048;
/// No file lasts longer, in milliseconds: a day.
const FILE_MS_MAX: u64 = 24 * 60 * 60 * 1_000;
/// Files that are looked into at the same time.
const LOOKS_MAX: usize = 16;
/// Longest query that is carried on to all addresses, in bytes.
const CARRIED_BYTES_MAX: usize = 1_024;

const INDEX: Endpoint<Anonymous> = viewer_route(
    "/live/{stream}/recorded/index.m3u8",
    "Returns a playlist of a stream's recordings from `start` to `end`, in seconds since 1970. It \
     has the broadcasts that ran from the signed date `txSince` on, or else the running one.",
)
.query(&["txSecret", "txTime", "txSince", "txSinceSecret", "start", "end"]);
const FILE: Endpoint<Anonymous> = viewer_route(
    "/live/{stream}/recorded/{start}",
    "Returns a recorded file that such a playlist names. Takes Range.",
);

/// Files of a stream, by the starts that their names give.
type Starts = RangeInclusive<String>;
/// Finds those among the files of a stream that are not to be read for a purpose.
type FindWithheld = Box<
    dyn Fn(String, Starts, ReadPurpose) -> BoxFuture<'static, io::Result<Vec<Starts>>>
        + Send
        + Sync,
>;

/// What the recorded files of a stream are read for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadPurpose {
    /// A viewer plays them.
    TimeShift,
    /// A back end makes an asset of them.
    Clip,
    /// A back end downloads one, or joins it into a new file.
    Download {
        /// The id of the egress that has written it, or empty if none has. `None`: it is unknown.
        egress: Option<String>,
    },
}

/// The files that a viewer's URL opens.
struct OpenFiles {
    stream: String,
    /// The earliest end of such a file, in Unix seconds.
    cutoff_s: u64,
    /// The time of the request, which counts as the end of a growing file.
    now_s: u64,
}

pub(super) struct WithheldFiles(FindWithheld);

impl fmt::Debug for WithheldFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WithheldFiles")
    }
}

impl Recordings {
    /// Withholds the files that `find` returns for a stream, a range of starts such as
    /// `20270131-120000`, and a purpose. Only the first call counts.
    pub fn withhold_files(&self, find: FindWithheld) {
        self.shared.withheld_files.get_or_init(|| WithheldFiles(find));
    }

    /// `GET /live/{stream}/recorded/index.m3u8?start=&end=`, in seconds since 1970, and the files
    /// that it names. The stream's play rules apply.
    #[must_use]
    pub fn time_shift_endpoints(&self) -> Endpoints<()> {
        let routes = Router::new()
            .route(INDEX.operation.path, get(index))
            .route(FILE.operation.path, get(file))
            .with_state(self.clone());
        Endpoints::default()
            .describe(INDEX)
            .describe(FILE)
            .map_router(|router| router.merge(routes))
    }

    /// Admits a viewer, and returns what it may play.
    async fn admit(&self, request: &AccessRequest<'_>) -> Result<OpenFiles, Error> {
        let registry = &self.shared.registry;
        let stream = registry.admit_request(request).await?.into_owned();
        self.refuse_if_blocked(&stream).await?;

        let now_s = unix_s();
        // The clock that has dated the link may be ahead.
        let since_s = registry.date_of(request, now_s)?.min(now_s);
        let cutoff_s = self.cutoff_s(&stream, since_s, now_s).await;
        let cutoff_s = cutoff_s.map_err(|error| super::http::failed(&error))?;
        let mut cutoff_s = cutoff_s.ok_or(StreamError::NotFound)?;

        // A file can outlast its retention while it waits for its upload, or in the bucket.
        let kept_for = self.shared.config.retention.recordings;
        if !kept_for.is_zero() {
            cutoff_s = cutoff_s.max(now_s.saturating_sub(kept_for.as_secs()));
        }
        Ok(OpenFiles { stream, cutoff_s, now_s })
    }

    /// The earliest end of a file that a URL with the date `since_s` opens. `None`: it opens none.
    async fn cutoff_s(&self, stream: &str, since_s: u64, now_s: u64) -> io::Result<Option<u64>> {
        let Some(catalog) = self.shared.catalog().filter(|_| since_s > 0) else {
            return Ok(Some(since_s));
        };

        Ok(match Cutoff::of(since_s, catalog.latest_broadcast(stream, now_s).await?) {
            Cutoff::At(began_s) => Some(began_s),
            Cutoff::Nothing => None,
            Cutoff::ByFiles => {
                let since_ms = since_s.saturating_mul(1_000);
                let parts = self.parts_begun(stream, since_ms, since_ms).await?;
                let period = |location: &Location| Period::of_file(stream, location.name(), now_s);
                let files: Vec<_> = parts.values().filter_map(period).collect();
                Some(cutoff_by_files(since_s, &files))
            }
        })
    }

    /// Keeps the files that a viewer may play.
    async fn keep_open(&self, open: &OpenFiles, parts: &mut Parts) -> io::Result<()> {
        parts.retain(|_, location| {
            let period = Period::of_file(&open.stream, location.name(), open.now_s);
            period.is_some_and(|period| period.ended_s >= open.cutoff_s)
        });
        self.drop_withheld(&open.stream, parts, ReadPurpose::TimeShift).await
    }

    async fn refuse_if_blocked(&self, stream: &str) -> Result<(), Error> {
        // Only a banned stream costs a read of the log's rows.
        let is_banned = self.shared.registry.is_banned(stream);
        let Some(catalog) = self.shared.catalog().filter(|_| is_banned) else { return Ok(()) };

        let is_blocked = catalog.is_blocked(stream).await;
        let is_blocked = is_blocked.map_err(|error| super::http::failed(&error))?;
        if is_blocked { Err(StreamError::Banned.into()) } else { Ok(()) }
    }

    /// Where a finished file is. `None`: it is of a recording that was deleted from the library.
    pub(super) async fn find_to_download(&self, name: &str) -> io::Result<Option<Location>> {
        let location = self.shared.find(name).await?;
        let Some((stream, start)) = stream_and_start(&location) else { return Ok(Some(location)) };

        let egress = match &location {
            Location::Stored(stored) if stored.file.source.stream.is_some() => {
                Some(stored.file.source.egress.as_ref().map_or("", |id| id.as_str()).to_owned())
            }
            _ => None,
        };
        let mut parts = Parts::from([(start, location)]);
        self.drop_withheld(&stream, &mut parts, ReadPurpose::Download { egress }).await?;
        Ok(parts.into_values().next())
    }

    pub(super) async fn drop_withheld(
        &self,
        stream: &str,
        parts: &mut Parts,
        purpose: ReadPurpose,
    ) -> io::Result<()> {
        let Some(WithheldFiles(find)) = self.shared.withheld_files.get() else { return Ok(()) };
        let Some((first, last)) = parts.keys().next().zip(parts.keys().next_back()) else {
            return Ok(());
        };

        let withheld = find(stream.to_owned(), first.clone()..=last.clone(), purpose).await?;
        parts.retain(|start, _| !withheld.iter().any(|starts| starts.contains(start)));
        Ok(())
    }
}

async fn index(
    State(recordings): State<Recordings>,
    Path(stream): Path<String>,
    request: Request,
) -> Response {
    let answer = async {
        let (parts, _) = request.into_parts();
        let asked = StreamRequest::of(&parts);
        let request = asked.access_request(Protocol::Hls, &stream);
        let span = TimeRange::parse(request.query);
        // With the query that its files get, so that one answer of the back end covers them all.
        let request = AccessRequest { query: &span.carried, ..request };
        let open = recordings.admit(&request).await?;
        let found = recordings.playlist_of(&open, &span).await;
        let text = found.map_err(|error| super::http::failed(&error))?;
        let text = text.ok_or(StreamError::NotFound)?;
        let kind = (header::CONTENT_TYPE, "application/vnd.apple.mpegurl");
        let cache = caching(&recordings.shared.registry, CACHE_LATEST);
        Ok(([kind, (header::CACHE_CONTROL, cache)], text).into_response())
    };
    with_cors(answer.await)
}

async fn file(
    State(recordings): State<Recordings>,
    Path((stream, start)): Path<(String, String)>,
    request: Request,
) -> Response {
    let answer = async {
        let (parts, _) = request.into_parts();
        let asked = StreamRequest::of(&parts);
        let request = asked.access_request(Protocol::Hls, &stream);
        let open = recordings.admit(&request).await?;
        let found = retry_if_moved(|| async {
            let location = recordings.named(&open, &start).await?;
            download::download(&recordings.shared, &location, &parts.headers).await
        });
        let mut response = found.await.map_err(|error| super::http::failed(&error))?;
        if !recordings.shared.registry.is_cacheable() {
            let private = HeaderValue::from_static("private");
            response.headers_mut().insert(header::CACHE_CONTROL, private);
        }
        Ok(response)
    };
    with_cors(answer.await)
}

/// What is asked for, in milliseconds since 1970, and what else the query says.
struct TimeRange {
    from_ms: u64,
    until_ms: u64,
    carried: String,
}

impl TimeRange {
    fn parse(query: &str) -> Self {
        let mut span = Self { from_ms: 0, until_ms: u64::MAX, carried: String::new() };
        let ms = |seconds: &str| {
            let time = Duration::try_from_secs_f64(seconds.parse().ok()?).ok()?;
            Some(u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
        };
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            match pair.split_once('=') {
                Some(("start", at)) => span.from_ms = ms(at).unwrap_or(0),
                Some(("end", at)) => span.until_ms = ms(at).unwrap_or(u64::MAX),
                _ if span.carried.len() + pair.len() > CARRIED_BYTES_MAX => {}
                // What would end the address in a playlist is written `%22` in a URL.
                _ if pair.contains('"') => {}
                _ if span.carried.is_empty() => pair.clone_into(&mut span.carried),
                _ => span.carried.extend(["&", pair]),
            }
        }
        span
    }
}

/// When files of a stream began, as their names say it, and where they are.
pub(super) type Parts = BTreeMap<String, Location>;

impl Recordings {
    /// The file of a stream that began then; it gets another name when it is finished, but not
    /// another address.
    async fn named(&self, open: &OpenFiles, start: &str) -> io::Result<Location> {
        let start = start.strip_suffix(".mp4").filter(|start| is_time(start));
        let start = start.ok_or(io::ErrorKind::NotFound)?;

        let mut parts =
            Parts::from([(start.to_owned(), self.find_part(&open.stream, start).await?)]);
        self.keep_open(open, &mut parts).await?;
        Ok(parts.remove(start).ok_or(io::ErrorKind::NotFound)?)
    }

    async fn find_part(&self, stream: &str, start: &str) -> io::Result<Location> {
        if let Some(here) = self.parts_here(stream).await?.remove(start) {
            return Ok(here);
        }
        let prefix = format!("{stream}_{start}_");
        if let Some(listed) = self.parts_in_catalog(stream, &prefix, "").await?.remove(start) {
            return Ok(listed);
        }
        let mut stored = self.parts_stored(stream, [prefix, String::new()]).await;
        Ok(stored.remove(start).ok_or(io::ErrorKind::NotFound)?)
    }

    /// The files that may hold something of a time, in milliseconds since 1970, oldest first.
    pub(super) async fn parts_between(
        &self,
        stream: &str,
        from_ms: u64,
        until_ms: u64,
    ) -> io::Result<Parts> {
        let mut parts = self.parts_begun(stream, from_ms, until_ms).await?;
        drop_ended(&mut parts, &Utc::from_unix_ms(from_ms).compact());
        Ok(parts)
    }

    /// The files that began from a day before `from_ms` to `until_ms`, oldest first.
    async fn parts_begun(&self, stream: &str, from_ms: u64, until_ms: u64) -> io::Result<Parts> {
        let named = |ms: u64| Utc::from_unix_ms(ms).compact();
        let first = named(from_ms.saturating_sub(FILE_MS_MAX));
        let prefix = format!("{stream}_");
        // Viewers of the same day share one query.
        let day = first.get(..8).unwrap_or_default();
        let question = [prefix.clone(), format!("{stream}_{day}")];

        // In the order in which files move.
        let here = self.parts_here(stream).await?;
        let listed = self.parts_in_catalog(stream, &prefix, &format!("{stream}_{first}")).await?;
        let mut parts = self.parts_stored(stream, question).await;
        parts.extend(listed);
        parts.extend(here);

        let wanted = first..=named(until_ms);
        parts.retain(|start, _| wanted.contains(start));
        Ok(parts)
    }

    /// The playlist of what was recorded then. A file that cannot be read is left out.
    async fn playlist_of(&self, open: &OpenFiles, span: &TimeRange) -> io::Result<Option<String>> {
        let mut found = self.look_into_parts(open, span).await?;
        let has_moved = |error: &io::Error| error.kind() == io::ErrorKind::NotFound;
        if found.iter().any(|part| part.segments.as_ref().is_err_and(has_moved)) {
            found = self.look_into_parts(open, span).await?;
        }

        let files = found.iter().filter_map(|PartSegments { uri, segments, grows }| {
            let left_out = |error: &&io::Error| tracing::debug!(uri, %error, "left out");
            let chapters = segments.as_ref().inspect_err(left_out).ok()?;
            Some(PlaylistFile { uri, chapters, grows: *grows })
        });
        let files: Vec<_> = files.collect();
        Ok(playlist(&files, span.from_ms, span.until_ms, &span.carried))
    }

    async fn look_into_parts(
        &self,
        open: &OpenFiles,
        span: &TimeRange,
    ) -> io::Result<Vec<PartSegments>> {
        let from_ms = span.from_ms.max(open.cutoff_s.saturating_mul(1_000));
        let mut parts = self.parts_between(&open.stream, from_ms, span.until_ms).await?;
        self.keep_open(open, &mut parts).await?;

        let parts = parts.into_iter().take(PLAYLIST_FILES_MAX);
        let looks = parts.map(|(start, location)| self.look_into(start, location));
        Ok(futures_util::stream::iter(looks).buffered(LOOKS_MAX).collect().await)
    }

    async fn look_into(&self, start: String, location: Location) -> PartSegments {
        PartSegments {
            uri: format!("{start}.mp4"),
            grows: location.name().ends_with(PARTIAL_SUFFIX),
            segments: self.shared.segments(&location).await,
        }
    }

    async fn parts_here(&self, stream: &str) -> io::Result<Parts> {
        let stream = stream.to_owned();
        let look = self.blocking(move |shared| {
            let files = entries(&shared.config.folder, |name| started(&stream, name).is_some())?;
            Ok(files.into_keys().filter_map(|name| part(&stream, Location::Folder(name))).collect())
        });
        look.await
    }

    async fn parts_in_catalog(&self, stream: &str, prefix: &str, after: &str) -> io::Result<Parts> {
        let Some(catalog) = self.shared.catalog() else { return Ok(Parts::new()) };
        let (stored, remote) = catalog.list_recordings(prefix, after, CATALOG_FILES_MAX).await?;
        // A file that still grows is longer than what its mirror has delivered.
        let stored = stored.into_iter().map(Location::Stored);
        let locations = stored.chain(remote.into_iter().map(Location::Remote));
        Ok(locations.filter_map(|location| part(stream, location)).collect())
    }

    async fn parts_stored(&self, stream: &str, question: [String; 2]) -> Parts {
        let Some(store) = &self.shared.store else { return Parts::new() };
        let is_part = |name: &str| started(stream, name).is_some();
        let names = self.shared.store_listing.names(store, question, is_part).await;
        names.iter().filter_map(|name| part(stream, Location::Bucket(name.clone()))).collect()
    }
}

/// A file of a playlist.
struct PartSegments {
    uri: String,
    segments: io::Result<Arc<VodSegmentIndex>>,
    grows: bool,
}

/// An entry of [`Parts`], if the file is one of this stream.
fn part(stream: &str, location: Location) -> Option<(String, Location)> {
    Some((started(stream, location.name())?.to_owned(), location))
}

/// The stream of a recording and its start, as the catalog says them, or else the file's name.
fn stream_and_start(location: &Location) -> Option<(String, String)> {
    // A screenshot is no part of an asset.
    let name = Some(location.name()).filter(|name| name.strip_suffix(".jpg").is_none())?;
    if let Location::Stored(stored) = location
        && let Some(stream) = &stored.file.source.stream
    {
        return Some((stream.to_string(), Utc::from_unix_ms(stored.file.began_at.0).compact()));
    }

    let stream = name.rsplitn(3, '_').nth(2)?;
    Some((stream.to_owned(), started(stream, name)?.to_owned()))
}

/// Of the files that had begun by a time, keeps the last, and those that may go on beyond it.
fn drop_ended(parts: &mut Parts, time: &str) {
    let Some(last) = parts.keys().rfind(|start| start.as_str() <= time).cloned() else { return };
    let goes_on = |name: &str| {
        name.ends_with(PARTIAL_SUFFIX) || name.rsplit_once('_').is_some_and(|(_, end)| end >= time)
    };
    parts.retain(|start, location| *start >= last || goes_on(location.name()));
}

/// Whether an address names a file by such a time: nothing else is asked of a store.
fn is_time(text: &str) -> bool {
    text.len() == 15 && text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-')
}

/// Adds CORS headers for any origin, also on errors.
fn with_cors(answer: Result<Response, Error>) -> Response {
    let mut response = answer.unwrap_or_else(|error| error.into_response());
    let all = HeaderValue::from_static("*");
    response.headers_mut().insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, all);
    response
}

#[cfg(test)]
mod tests {
    use super::{Location, Parts, TimeRange, drop_ended};

    #[test]
    fn files_that_ended_before_the_start_take_no_room_in_a_playlist() {
        let starts = ["20261217-050000", "20261217-060000", "20261217-070000"];
        let part = |start: &str| (start.to_owned(), Location::Folder(String::new()));
        let mut parts = Parts::from(starts.map(part));

        drop_ended(&mut parts, "20261217-063000");
        assert_eq!(parts.into_keys().collect::<Vec<_>>(), ["20261217-060000", "20261217-070000"]);
    }

    #[test]
    fn a_file_that_encloses_another_is_kept_until_its_own_end() {
        for (end, kept) in
            [("20261217-062000.mp4", 1), ("20261217-070000.mp4", 2), ("{endTime}.mp4.part", 2)]
        {
            let files = [("20261217-050000", end), ("20261217-060000", "20261217-060005.mp4")];
            let mut parts = Parts::from(files.map(|(start, end)| {
                (start.to_owned(), Location::Folder(format!("show_{start}_{end}")))
            }));

            drop_ended(&mut parts, "20261217-063000");
            assert_eq!(parts.len(), kept, "{end}");
        }
    }

    #[test]
    fn times_may_have_fractions_and_are_not_carried_on() {
        let span = TimeRange::parse("start=1797487057.5&ticket=7&end=1797487060");

        assert_eq!((span.from_ms, span.until_ms), (1_797_487_057_500, 1_797_487_060_000));
        assert_eq!(span.carried, "ticket=7");
    }
}

//! `/live/{stream}/captions/`: the stream with a text track.
//!
//! Each answer is made from the HLS origin's answer to the same viewer. So access rules, blocking
//! reloads, caching and errors are the stream's. The node that segments the stream makes its track,
//! from the captions in the log, and the others relay it.

use std::{
    collections::HashMap,
    ops::Range,
    sync::{Arc, Weak},
    time::Duration,
};

use axum::{
    Router,
    body::Body,
    extract::{Path, State},
    http::{HeaderValue, Request, header, request::Parts},
    response::{IntoResponse as _, Response},
    routing::get,
};
use bytes::Bytes;
use cluster_http::endpoint::{Anonymous, Endpoint};
use futures_util::future::BoxFuture;
use live_core::{
    hls::Query,
    media::Time,
    mp4::read::{BoxWalker, FileSection},
    url_signing::is_name,
};
use live_origin::{Error, Hls, hls::Captions, http::viewer_route};
use parking_lot::{Mutex, MutexGuard};
use state_machine::jobs::{Job, JobId, JobKind as _};
use tokio::time::Instant;

use super::{
    playlists::{self, Segment},
    track::Track,
};
use crate::task::{
    job::{LiveJob, Progress, Spec},
    node::{self, Node},
};

/// The route, as the OpenAPI document describes it.
pub(crate) const ROUTE: Endpoint<Anonymous> = viewer_route(
    "/live/{stream}/captions/{file}",
    "Returns a stream's HLS with a text track: all.m3u8, index.m3u8, or a WebVTT segment.",
);

/// A track is forgotten this long after its last playlist. There is one at most for each stream
/// that the origin has served in this time.
const KEPT_FOR: Duration = Duration::from_secs(120);

type Answer = axum::http::Response<Bytes>;

struct Tracks {
    node: Arc<Node>,
    hls: Hls,
    streams: Mutex<HashMap<String, Watched>>,
}

struct Watched {
    track: Track,
    /// The task that was last found.
    task: String,
    asked_at: Instant,
}

/// A viewer's request.
struct Asked<'a> {
    hls: &'a Hls,
    stream: &'a str,
    parts: Parts,
}

pub(crate) fn router(node: &Arc<Node>, hls: Hls) -> Router {
    let tracks = Arc::new(Tracks { node: Arc::clone(node), hls, streams: Mutex::default() });
    let served: Weak<Tracks> = Arc::downgrade(&tracks);
    tracks.hls.set_captions(served);
    Router::new().route(ROUTE.operation.path, get(serve)).with_state(tracks)
}

async fn serve(
    State(tracks): State<Arc<Tracks>>,
    Path((stream, file)): Path<(String, String)>,
    parts: Parts,
) -> Response {
    let (stream, parts) = match tracks.hls.admit(&stream, parts).await {
        Ok(admitted) => admitted,
        Err(refused) => return refusal(refused),
    };
    let answer = match tracks.hls.relay_captions(&stream, &file, &parts).await {
        Some(relayed) => Some(relayed),
        None => tracks.answer(&stream, &file, parts).await,
    };
    match answer {
        Some(answer) => answer.map(Body::from),
        None => refusal(Error::not_found()),
    }
}

fn refusal(error: Error) -> Response {
    ([(header::ACCESS_CONTROL_ALLOW_ORIGIN, "*")], error).into_response()
}

impl Captions for Tracks {
    fn answer<'a>(
        &'a self,
        stream: &'a str,
        file: &'a str,
        parts: Parts,
    ) -> BoxFuture<'a, Option<Answer>> {
        Box::pin(async move {
            let asked = Asked { hls: &self.hls, stream, parts };
            match file {
                "all.m3u8" => self.multivariant(&asked).await,
                "index.m3u8" => self.playlist(&asked).await,
                _ => self.file(&asked, file).await,
            }
        })
    }
}

impl Tracks {
    /// It has the track also without a task, which may begin later.
    async fn multivariant(&self, asked: &Asked<'_>) -> Option<Answer> {
        let answer = asked.origin("all.m3u8").await?;
        let Some(source) = text(&answer) else { return Some(answer) };
        let known = self.streams().get(asked.stream).map(|watched| watched.task.clone());
        let task = self.task(asked.stream, &known.unwrap_or_default());
        let language = task.and_then(|(spec, _)| media_speech::written_language(&spec.captions?));
        let query = Query::parse(asked.parts.uri.query().unwrap_or_default()).ok()?.propagated;
        let playlist = playlists::multivariant(source, language, &query);
        Some(answer.map(|_| playlist.into()))
    }

    async fn playlist(&self, asked: &Asked<'_>) -> Option<Answer> {
        let answer = asked.origin("index.m3u8").await?;
        let Some(source) = text(&answer) else { return Some(answer) };
        let segments = playlists::segments(source);
        let newest = segments.last()?;
        if self.made(asked.stream, newest.name).is_none() {
            let time = asked.time_of(newest).await?;
            self.advance(asked.stream, &segments, &time);
        }
        let playlist = playlists::media(source);
        Some(answer.map(|_| playlist.into()))
    }

    async fn file(&self, asked: &Asked<'_>, file: &str) -> Option<Answer> {
        let name = file.strip_suffix(".vtt")?;
        let mut answer = asked.origin(&format!("{name}.m4s")).await?;
        if answer.status().is_success() {
            *answer.body_mut() = self.made(asked.stream, name)?;
            let webvtt = HeaderValue::from_static("text/vtt; charset=utf-8");
            answer.headers_mut().insert(header::CONTENT_TYPE, webvtt);
        }
        Some(answer)
    }

    fn made(&self, stream: &str, name: &str) -> Option<Bytes> {
        self.streams().get(stream)?.track.file(name)
    }

    fn advance(&self, stream: &str, segments: &[Segment<'_>], time: &Range<Duration>) {
        let (mut streams, asked_at) = (self.streams(), Instant::now());
        streams.retain(|_, watched| watched.asked_at + KEPT_FOR > asked_at);
        let new = || Watched { track: Track::default(), task: String::new(), asked_at };
        let watched = streams.entry(stream.into()).or_insert_with(new);
        watched.asked_at = asked_at;
        let mut captions = Vec::new();
        if let Some((spec, progress)) = self.task(stream, &watched.task) {
            (watched.task, captions) = (spec.task.id, progress.transcript.captions);
        }
        let names: Vec<_> = segments.iter().map(|segment| segment.name).collect();
        let left_out = watched.track.advance(&names, time, (&watched.task, &captions));
        node::refusals().increment(left_out as u64);
    }

    /// The `known` task until it ends, then the oldest other one that captions the stream. One
    /// that reads a URL only borrows the name.
    fn task(&self, stream: &str, known: &str) -> Option<(Spec, Progress)> {
        let state = self.node.context.log.state();
        let suits = |job: &Job| {
            let spec = Spec::of(job).filter(|spec| spec.task.stream == stream)?;
            let progress = || Progress::read(job.checkpoint::<LiveJob>().as_deref());
            (spec.captions.is_some() && spec.task.url.is_none()).then(|| (spec, progress()))
        };
        let known = state.jobs.get(&JobId::of::<LiveJob>(known));
        if let Some(job) = known.filter(|job| !job.is_finished()) {
            return suits(job);
        }
        let running = state.jobs.of_kind(LiveJob::KIND).filter(|job| !job.is_finished());
        let oldest = running.filter_map(suits).min_by_key(|(spec, _)| spec.task.created_at);
        oldest.or_else(|| suits(known?))
    }

    fn streams(&self) -> MutexGuard<'_, HashMap<String, Watched>> {
        self.streams.lock()
    }
}

impl Asked<'_> {
    /// The origin's answer, had this viewer asked for a file of the stream.
    async fn origin(&self, file: &str) -> Option<Answer> {
        if !is_name(self.stream) || !is_name(file) {
            return None;
        }
        let (mut parts, stream) = (self.parts.clone(), self.stream);
        let query = self.parts.uri.query().unwrap_or_default();
        parts.uri = format!("/live/{stream}/{file}?{query}").parse().ok()?;
        self.hls.answer(Request::from_parts(parts, ())).await
    }

    /// When a segment plays. A playlist does not say that.
    async fn time_of(&self, segment: &Segment<'_>) -> Option<Range<Duration>> {
        let init = self.origin(segment.init).await?.into_body();
        let media = self.origin(&format!("{}.m4s", segment.name)).await?.into_body();
        let FileSection::Head(head) = BoxWalker::new(init.len() as u64).first_section(&init)?
        else {
            return None;
        };
        let walker = BoxWalker::after(head.clone(), 0, media.len() as u64);
        let FileSection::Fragment { moof, .. } = walker.first_section(&media)? else {
            return None;
        };
        let first = moof.tracks().first()?;
        let start = Duration::from_micros(Time::from_ticks(first.begins, head.hz(first.track)).0);
        Some(start..start + segment.duration)
    }
}

/// `None`: it is a refusal.
fn text(answer: &Answer) -> Option<&str> {
    str::from_utf8(answer.body()).ok().filter(|_| answer.status().is_success())
}

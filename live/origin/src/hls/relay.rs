//! HLS of streams that are published to another node.
//!
//! Only a stream's origin node segments it, so playlists and files have the same names at every
//! node. The others check access themselves, fetch each playlist and file once for all their
//! viewers, and put each viewer's signature into the playlists.

use std::{
    collections::BTreeMap,
    fmt::Write as _,
    sync::{Arc, Weak},
    time::Duration,
};

use axum::http::{Request, Response, StatusCode, request::Parts};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use live_core::{
    gop_cache::BROKEN_FOR_MAX,
    hls::{BlockingReload, Query},
    url_signing::is_name,
};
use platform_http::files::FileResponse;
use platform_runtime::spawn;
use proto::id::{NodeId, StreamName};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::{
    Hls, PATH_PREFIX,
    relay_cache::RelayCache,
    serve::{self, CACHE_ASKED, CACHE_FILE, CACHE_LATEST, PlaylistWaitPermit},
};
use crate::{
    Error,
    registry::StreamError,
    request::{Admitted, Requester, StreamRequest, caching},
};

/// The query of relayed requests. Playlists repeat it behind every name, where each viewer's own
/// query replaces it.
const PLACEHOLDER: &str = "?viewer";
/// The folder of a stream's text track.
const CAPTIONS: &str = "captions";
/// Files never change, and viewers ask for one within seconds of each other.
const FILE_KEPT_FOR: Duration = Duration::from_secs(30);
/// The answer to a blocking reload is newer than whatever its viewer has.
const RELOAD_KEPT_FOR: Duration = Duration::from_secs(1);
/// Too short for a player to get an older playlist here than it got from another node.
const LATEST_KEPT_FOR: Duration = Duration::from_millis(100);
/// Interval for looking for the successor of an origin that does not answer.
const RETRY_EVERY: Duration = Duration::from_millis(250);
/// Interval for freeing what is kept no longer.
const SWEEP_EVERY: Duration = Duration::from_secs(5);

/// The caches of the streams that viewers ask for.
pub(super) type RelayCaches = BTreeMap<StreamName, Arc<RelayCache>>;

/// An origin's answer to another node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RelayedFile {
    pub(super) status: u16,
    pub(super) body: Bytes,
}

impl From<Response<Bytes>> for RelayedFile {
    fn from(response: Response<Bytes>) -> Self {
        Self { status: response.status().as_u16(), body: response.into_body() }
    }
}

impl From<StreamError> for RelayedFile {
    fn from(refusal: StreamError) -> Self {
        Error::from(refusal).response().into()
    }
}

/// The HLS of other nodes.
pub trait RemoteOrigins: Send + Sync {
    /// What [`Hls::answer_node`] returns on a node. `None` also if that does not answer.
    fn fetch<'a>(&'a self, node: NodeId, target: &'a str) -> BoxFuture<'a, Option<RelayedFile>>;
}

/// What makes text tracks, under `/live/{stream}/captions/`.
pub trait Captions: Send + Sync {
    /// Answers a request for a file of a stream that is segmented here. `None`: there is none.
    fn answer<'a>(
        &'a self,
        stream: &'a str,
        file: &'a str,
        request: Parts,
    ) -> BoxFuture<'a, Option<Response<Bytes>>>;
}

/// A viewer's request for a stream of another node.
struct RelayRequest<'a> {
    stream: &'a str,
    /// Below the stream's folder; empty for its main playlist.
    path: &'a [&'a str],
    query: Query,
}

impl Hls {
    /// Relays the streams of other nodes from these. Only the first call counts.
    pub fn set_remote_origins(&self, origins: Arc<dyn RemoteOrigins>) {
        self.shared.remote_origins.get_or_init(|| origins);
    }

    /// Serves these text tracks to other nodes for as long as they exist. Only the first call
    /// counts.
    pub fn set_captions(&self, captions: Weak<dyn Captions>) {
        self.shared.captions.get_or_init(|| captions);
    }

    /// Answers another node's request for a path and query. `None`: this is not the origin.
    pub async fn answer_node(&self, target: &str) -> Option<RelayedFile> {
        self.answer_server(Requester::Node, target).await
    }

    /// Answers an edge's request for a path and query, wherever the stream is published.
    pub async fn answer_edge(&self, target: &str) -> RelayedFile {
        let answer = self.answer_server(Requester::Edge, target).await;
        answer.unwrap_or_else(|| StreamError::NotFound.into())
    }

    async fn answer_server(&self, requester: Requester, target: &str) -> Option<RelayedFile> {
        let request =
            Request::get(target).extension(requester).extension(Admitted).body(()).ok()?;
        let uri = request.uri().clone();
        let path = uri.path().strip_prefix(PATH_PREFIX)?;
        let (stream, rest) = path.split_once('/').or_else(|| path.rsplit_once('.'))?;
        let is_served = match requester {
            Requester::Node => self.shared.registry.remote_origin(stream).is_none(),
            // The inputs of a failover have no such names, and are not for viewers.
            Requester::Edge => is_name(stream),
        };
        if !is_served {
            return None;
        }

        let response = match rest.split_once('/') {
            Some((CAPTIONS, file)) => self.captions(stream, file, request.into_parts().0).await,
            _ => self.answer(request).await,
        };
        Some(response.unwrap_or_else(|| Error::not_found().response()).into())
    }

    async fn captions(&self, stream: &str, file: &str, request: Parts) -> Option<Response<Bytes>> {
        match self.relay_captions(stream, file, &request).await {
            Some(relayed) => Some(relayed),
            None => self.shared.captions.get()?.upgrade()?.answer(stream, file, request).await,
        }
    }

    /// Admits the viewer of a text track. Returns the stream that it gets, and a request that
    /// [`Self::answer`] does not check again.
    ///
    /// # Errors
    /// Access is denied, or no broadcast has run since the viewer's link was made.
    pub async fn admit(&self, stream: &str, mut request: Parts) -> Result<(String, Parts), Error> {
        let stream = serve::admit(self, stream, &StreamRequest::of(&request)).await?.into_owned();
        request.extensions.insert(Admitted);
        Ok((stream, request))
    }

    /// Answers a viewer whom [`Self::admit`] has let in with a file of another node's text track.
    /// `None`: it is made here.
    pub async fn relay_captions(
        &self,
        stream: &str,
        file: &str,
        request: &Parts,
    ) -> Option<Response<Bytes>> {
        let asked = StreamRequest::of(request);
        self.relay(stream, &[CAPTIONS, file], &asked).await.map(serve::response)
    }

    /// Answers an admitted viewer from the stream's origin node. `None`: this node segments the
    /// stream, because it is the origin or because that has never answered.
    pub(super) async fn relay(
        &self,
        stream: &str,
        path: &[&str],
        asked: &StreamRequest<'_>,
    ) -> Option<Result<FileResponse, Error>> {
        let is_from_node = asked.requester == Some(Requester::Node);
        self.shared.registry.remote_origin(stream).filter(|_| !is_from_node)?;
        // Boxed, so that requests at the origin do not carry its state.
        Box::pin(self.relay_from_origin(stream, path, asked)).await.transpose()
    }

    async fn relay_from_origin(
        &self,
        stream: &str,
        path: &[&str],
        asked: &StreamRequest<'_>,
    ) -> Result<Option<FileResponse>, Error> {
        let registry = &self.shared.registry;
        let query = Query::parse(asked.query)?;
        if !path.iter().all(|name| is_name(name)) {
            return Err(Error::not_found());
        }

        let request = RelayRequest { stream, path, query };
        let cache = self.relay_cache(stream)?;
        let Some(relayed) = self.fetch(&cache, &request).await? else { return Ok(None) };

        let status = StatusCode::from_u16(relayed.status).unwrap_or(StatusCode::BAD_GATEWAY);
        if !status.is_success() {
            return Err(Error::relayed(status, &relayed.body));
        }

        let (media_type, cache_control, body, file) = if let Some(name) = request.file() {
            self.shared.files_served.increment(1);
            if asked.is_from_viewer() && !asked.is_head {
                registry.record_hls_bytes(stream, relayed.body.len());
            }
            let is_text = name.ends_with(".vtt");
            let media_type = if is_text { "text/vtt; charset=utf-8" } else { "video/mp4" };
            let file = cache.hot_segments.file(&path.join("/"), &relayed.body);
            (media_type, CACHE_FILE, relayed.body, file)
        } else {
            self.shared.playlists_served.increment(1);
            if asked.is_from_viewer() {
                let who = asked.viewer_hash();
                registry.record_relayed_viewer(&stream.into(), who);
                serve::list_viewer(self, stream, who, asked);
            }
            let is_reload = request.query.blocking_reload.is_some();
            let cache_control = if is_reload { CACHE_ASKED } else { CACHE_LATEST };
            let playlist = with_query(&relayed.body, &request.query.propagated);
            (serve::PLAYLIST, cache_control, playlist, None)
        };
        let cache_control = caching(registry, cache_control);
        Ok(Some(FileResponse { media_type, cache_control, body, file }))
    }

    /// The origin's answer. If the origin is lost, the request waits for the publisher's return as
    /// the viewers of other protocols do: players give up when a playlist fails.
    async fn fetch(
        &self,
        cache: &RelayCache,
        request: &RelayRequest<'_>,
    ) -> Result<Option<RelayedFile>, Error> {
        let Some(origins) = self.shared.remote_origins.get() else { return Ok(None) };
        let target = request.target();
        let _permit = PlaylistWaitPermit::take(self)?;

        while let Some(node) = self.shared.registry.remote_origin(request.stream) {
            let fetching = async {
                metrics::counter!("stoa_hls_relay_requests_total").increment(1);
                let answer = origins.fetch(node, &target).await;
                cache.on_answer(node, answer.is_some());
                let kept_for = request.kept_for(answer.as_ref());
                (answer, kept_for)
            };
            // What was fetched during or after a broadcast is not for the viewers of the next.
            let change = self.shared.registry.last_remote_change(request.stream);
            let key = format!("{change}{target}");
            if let Some(answer) = cache.get_or_fetch(&key, fetching).await {
                return Ok(Some(answer));
            }

            let has_moved = self.shared.registry.remote_origin(request.stream) != Some(node);
            match cache.lost_for(node) {
                _ if has_moved => sleep(LATEST_KEPT_FOR).await,
                None => break,
                Some(lost_for) if lost_for < BROKEN_FOR_MAX => sleep(RETRY_EVERY).await,
                Some(_) => return Err(StreamError::Ended.into()),
            }
        }
        Ok(None)
    }

    fn relay_cache(&self, stream: &str) -> Result<Arc<RelayCache>, StreamError> {
        let mut caches = self.shared.relay_caches.lock();
        if let Some(cache) = caches.get(stream) {
            return Ok(Arc::clone(cache));
        }
        if caches.len() >= self.shared.registry.streams_max() {
            metrics::counter!("stoa_live_remote_streams_refused_total").increment(1);
            return Err(StreamError::Full);
        }

        let cache = Arc::new(RelayCache::new(self.shared.config.settings.bytes_max));
        caches.insert(stream.into(), Arc::clone(&cache));
        spawn::task(self.clone().sweep_until_idle(stream.into(), Arc::downgrade(&cache)));
        Ok(cache)
    }

    /// Frees what a stream's cache keeps no longer, and finally the cache.
    async fn sweep_until_idle(self, stream: StreamName, cache: Weak<RelayCache>) {
        loop {
            sleep(SWEEP_EVERY).await;
            let is_empty = cache.upgrade().is_none_or(|cache| cache.sweep());
            let mut caches = self.shared.relay_caches.lock();
            if is_empty && cache.strong_count() <= 1 {
                caches.remove(&stream);
                return;
            }
        }
    }
}

impl RelayRequest<'_> {
    /// The name of the file; `None` for a playlist.
    fn file(&self) -> Option<&str> {
        self.path.last().copied().filter(|name| !name.ends_with(".m3u8"))
    }

    /// The path and query at the origin, which are the same for all viewers.
    fn target(&self) -> String {
        let Self { stream, path, query } = self;
        let mut target = match path {
            [] => format!("{PATH_PREFIX}{stream}.m3u8{PLACEHOLDER}"),
            _ => format!("{PATH_PREFIX}{stream}/{}{PLACEHOLDER}", path.join("/")),
        };
        let reload = query.blocking_reload.filter(|_| self.file().is_none());
        // Writing to a string does not fail.
        if let Some(BlockingReload { segment, part }) = reload {
            let _ = write!(target, "&_HLS_msn={segment}");
            if let Some(part) = part {
                let _ = write!(target, "&_HLS_part={part}");
            }
        }
        target
    }

    /// How long an answer serves further viewers.
    fn kept_for(&self, answer: Option<&RelayedFile>) -> Duration {
        let is_found = answer.is_some_and(|answer| answer.status == StatusCode::OK.as_u16());
        match (self.file(), self.query.blocking_reload) {
            (Some(_), _) if is_found => FILE_KEPT_FOR,
            (None, Some(_)) if is_found => RELOAD_KEPT_FOR,
            _ => LATEST_KEPT_FOR,
        }
    }
}

/// A relayed playlist with a viewer's query behind every name.
fn with_query(playlist: &[u8], query: &str) -> Bytes {
    let suffix = if query.is_empty() { String::new() } else { format!("?{query}") };
    String::from_utf8_lossy(playlist).replace(PLACEHOLDER, &suffix).into()
}

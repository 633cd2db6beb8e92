//! HLS origin: one task segments each stream, and all viewers get the same bytes.
//!
//! Playlists and files are plain HTTP with names that never change their meaning, so a CDN or cache
//! answers all but the first viewer. Requests for upcoming media block, up to
//! [`Config::waiting_max`] at a time. The streams of other nodes are segmented there, and `relay`
//! fetches their files. `late_links` decides who may finish a broadcast that has ended.

mod hot_segments;
mod late_links;
mod relay;
mod relay_cache;
mod renditions;
mod serve;
mod stream_segmenter;

use std::{
    collections::HashMap,
    fmt,
    ops::Range,
    sync::{Arc, OnceLock, Weak, atomic::AtomicUsize},
    time::Duration,
};

use axum::http::{Request, Response};
use bytes::Bytes;
use live_core::{
    hls::Settings,
    media::AudioCodec,
    mp4::Mp4Error,
    unplayable::{Players, TrackChange},
};
use metrics::Counter;
use parking_lot::{Mutex, MutexGuard};
use platform_http::files::{FileAnswer, Files};
use platform_runtime::spawn;
use proto::id::StreamName;

pub(crate) use self::serve::{CACHE_LATEST, file, main_playlist, rendition_file, response};
use self::{late_links::KnownLinks, relay::RelayCaches, stream_segmenter::StreamSegmenter};
pub use self::{
    relay::{Captions, RelayedFile, RemoteOrigins},
    renditions::{RenditionSegmenter, RenditionWriter, Renditions},
};
use crate::{
    StreamRegistry,
    clock::Clock,
    registry::{DropReport, FaultStage, Output, PublisherSource, StreamError},
    request::StreamRequest,
};

/// Paths of all streams begin so.
pub const PATH_PREFIX: &str = "/live/";

/// Streams that begin are found within this time.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long an ended stream stays available, so that its viewers can finish it.
const KEPT_AFTER_END: Duration = Duration::from_secs(60);

/// HLS configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Config {
    /// How streams are cut, and how much of them is kept.
    pub settings: Settings,
    /// Whether every stream is segmented from its beginning on, so that viewers begin at once.
    /// Otherwise one is segmented while it is watched. So is one with Opus, which takes a
    /// transcoder, unless `unwatched` is set.
    pub always: bool,
    /// A stream counts as watched for this long after the last request.
    pub idle: Duration,
    /// How much is kept of unwatched streams; zero: three segments. More lets the first viewer go
    /// back, and costs memory for every stream.
    pub unwatched: Duration,
    /// Most requests that wait at the same time.
    pub waiting_max: usize,
}

impl Config {
    /// Whether a stream is segmented although nobody watches it.
    const fn keeps_unwatched(&self, has_opus: bool) -> bool {
        self.always && !(has_opus && self.unwatched.is_zero())
    }
}

impl Default for Config {
    /// Every stream, a minute of those that are watched; 20 000 waiting requests.
    fn default() -> Self {
        let idle = Duration::from_secs(30);
        let settings = Settings::default();
        Self { settings, always: true, idle, unwatched: Duration::ZERO, waiting_max: 20_000 }
    }
}

/// HLS for all streams of a registry. Cheap to clone.
#[derive(Clone)]
pub struct Hls {
    shared: Arc<HlsInner>,
}

struct HlsInner {
    registry: StreamRegistry,
    config: Config,
    clock: Clock,
    streams: Mutex<HashMap<StreamName, Arc<StreamSegmenter>>>,
    waiting: AtomicUsize,
    /// Kept, so that no request looks them up by their names.
    playlists_served: Counter,
    files_served: Counter,
    renditions: OnceLock<Weak<dyn Renditions>>,
    captions: OnceLock<Weak<dyn Captions>>,
    remote_origins: OnceLock<Arc<dyn RemoteOrigins>>,
    relay_caches: Mutex<RelayCaches>,
    known_links: Mutex<KnownLinks>,
}

impl Hls {
    /// HLS for the streams of `hub`. Must be called within a runtime.
    #[must_use]
    pub fn new(registry: StreamRegistry, config: Config) -> Self {
        let shared = Arc::new(HlsInner {
            registry,
            config,
            clock: Clock::start(),
            streams: Mutex::default(),
            waiting: AtomicUsize::new(0),
            playlists_served: metrics::counter!("stoa_hls_playlists_total"),
            files_served: metrics::counter!("stoa_hls_files_total"),
            renditions: OnceLock::new(),
            captions: OnceLock::new(),
            remote_origins: OnceLock::new(),
            relay_caches: Mutex::default(),
            known_links: Mutex::default(),
        });
        if config.always {
            spawn::task(follow_all(Arc::downgrade(&shared)));
        }
        Self { shared }
    }

    /// Streams that are being cut or can still be watched to their end.
    #[must_use]
    pub fn streams(&self) -> usize {
        self.streams_locked().len()
    }

    /// The numbers of the segments that a stream has on this node, with the open one.
    #[must_use]
    pub fn segment_numbers(&self, stream: &str) -> Option<Range<u64>> {
        let making = self.streams_locked().get(stream).cloned()?;
        Some(making.numbers())
    }

    /// Drops the segments before a number, of a stream and its renditions. While the stream runs,
    /// its newest whole segment stays, so call this until [`Self::segment_numbers`] has none left.
    pub fn withdraw(&self, stream: &str, before: u64) {
        let making = self.streams_locked().get(stream).cloned();
        if let Some(making) = making {
            making.withdraw(before);
        }
    }

    /// Answers a `GET` for a playlist or a file of a live stream, as the routes of
    /// [`crate::http::router`] do. `None`: its path is for those. The client's address is in the
    /// request as `ConnectInfo`.
    pub async fn answer(&self, request: Request<()>) -> Option<Response<Bytes>> {
        let (parts, ()) = request.into_parts();
        serve::answer(self, &StreamRequest::of(&parts)).await.map(response)
    }

    /// [`Self::answer`], for the gateway's fast path.
    #[must_use]
    pub fn files(&self) -> Files {
        let hls = self.clone();
        Files::new(PATH_PREFIX, move |request| {
            let hls = hls.clone();
            Box::pin(async move {
                match serve::answer(&hls, &StreamRequest::of_file(request)).await {
                    Some(Ok(found)) => FileAnswer::Found(found),
                    Some(refused) => FileAnswer::Refused(Box::new(response(refused))),
                    None => FileAnswer::Routed,
                }
            })
        })
    }

    /// The stream's files, which begin with this call if there are none.
    fn segmenter_for(
        &self,
        name: &str,
        is_request: bool,
    ) -> Result<Arc<StreamSegmenter>, StreamError> {
        let now = self.shared.clock.now();
        let mut streams = self.streams_locked();
        let known = streams.get(name).filter(|making| !making.tenure.is_over()).cloned();
        if let Some(making) = known.as_ref().filter(|_| is_request) {
            making.on_request(now);
        }
        if let Some(making) = known.as_ref().filter(|making| !making.edge().ended) {
            return Ok(Arc::clone(making));
        }
        let name = StreamName::from(name);
        match self.shared.registry.read_for_viewers(&name) {
            Ok(viewer) => {
                // Apple's players know no Opus in HLS.
                let viewer = viewer.from_its_beginning().preferring_aac();
                let making = StreamSegmenter::new(self.shared.config.settings, viewer.tenure());
                let making = Arc::new(making);
                if is_request {
                    making.on_request(now);
                } else {
                    making.touch(now);
                }
                streams.insert(name.clone(), Arc::clone(&making));
                spawn::task(self.clone().follow(name, Arc::clone(&making), viewer));
                Ok(making)
            }
            // One that has ended can be watched to its end.
            Err(refused) => known.ok_or(refused),
        }
    }

    async fn follow(
        self,
        name: StreamName,
        making: Arc<StreamSegmenter>,
        mut viewer: crate::registry::Viewer,
    ) {
        let config @ Config { idle, unwatched, settings, .. } = self.shared.config;
        let mut fault = (None, None);
        let mut drops = DropReport::new(self.shared.registry.clone(), name.clone(), Output::Hls);
        let began_here = !viewer.is_copy();
        while let Some(chunk) = viewer.next().await {
            let now = self.shared.clock.now();
            let is_watched = making.idle_for(now) <= idle;
            // The new origin numbers its segments higher. If the publisher came back and this
            // numbering went on, players would see their playlist go backwards.
            let has_moved = (began_here && viewer.is_copy()) || making.tenure.is_over();
            let has_players = is_watched && making.was_requested();
            if has_moved || !(has_players || config.keeps_unwatched(chunk.has_opus())) {
                if fault.1.is_some() {
                    self.shared.registry.set_fault(&name, FaultStage::Hls, None);
                }
                self.forget(&name, &making);
                return;
            }
            if has_players {
                viewer.judge_for(Output::Hls, Players::Hls);
            }
            if !is_watched {
                making.hot_segments.forget();
            }
            let window = if is_watched { settings.window } else { unwatched };
            // An edge and a switcher do not know the source, so there any Opus may be a call's.
            let source = || self.shared.registry.source_of(&name);
            let is_from_call =
                chunk.has_opus() && source().is_none_or(|it| it == PublisherSource::EGRESS);
            let found = making.push(&viewer.units(&chunk), viewer.behind(), window, is_from_call);
            making.on_fed(now);
            drops.add([viewer.take_dropped(), making.take_dropped()]);
            let change = making.track_change().filter(|_| has_players);
            if (found, change) != fault {
                fault = (found, change);
                self.shared.registry.set_fault(&name, FaultStage::Hls, fault_text(found, change));
            }
        }
        drop(viewer);
        making.end();
        drops.add([making.take_dropped()]);
        drop(drops);
        // The links of the next broadcast must not find this one, wherever that is published.
        let until_next = async {
            loop {
                tokio::time::sleep(POLL_INTERVAL).await;
                if self.shared.registry.is_running(name.as_str()) {
                    break;
                }
            }
        };
        let _none_began = tokio::time::timeout(KEPT_AFTER_END, until_next).await;
        self.forget(&name, &making);
    }

    fn forget(&self, name: &StreamName, making: &Arc<StreamSegmenter>) {
        let mut streams = self.streams_locked();
        if streams.get(name).is_some_and(|known| Arc::ptr_eq(known, making)) {
            streams.remove(name);
        }
    }

    fn streams_locked(&self) -> MutexGuard<'_, HashMap<StreamName, Arc<StreamSegmenter>>> {
        self.shared.streams.lock()
    }
}

/// The fault of a stream that cannot be segmented, or else of one whose tracks have changed.
fn fault_text(error: Option<Mp4Error>, change: Option<TrackChange>) -> Option<String> {
    let of_change = |change| format!("HLS players such as hls.js must be reloaded: {change}");
    let of_error = error.map(|error| format!("HLS cannot carry the stream: {error}"));
    of_error.or_else(|| change.map(of_change))
}

/// Starts segmenting every stream soon after it begins. It ends at its first look after the last
/// [`Hls`] is dropped.
async fn follow_all(shared: Weak<HlsInner>) {
    let mut looks = tokio::time::interval(POLL_INTERVAL);
    loop {
        looks.tick().await;
        let Some(shared) = shared.upgrade() else { return };
        let hls = Hls { shared };
        // Before the streams are listed, so that one that begins meanwhile is not missed.
        let mut changes = hls.shared.registry.changes();
        let mut is_idle = true;

        // Pulled copies exist on demand, and are segmented only if their origin does not relay.
        let begun =
            hls.shared.registry.list().into_iter().filter(|stream| stream.live && !stream.copied);
        for stream in begun {
            is_idle = false;
            if hls.shared.config.keeps_unwatched(stream.audio == Some(AudioCodec::Opus))
                && let Err(refused) = hls.segmenter_for(stream.name.as_str(), false)
            {
                tracing::warn!(stream = %stream.name, %refused, "no HLS for a stream");
            }
        }
        drop(hls);

        if is_idle {
            if changes.changed().await.is_err() {
                return;
            }
            // A publisher that has just connected has sent no media yet.
            looks.reset_after(POLL_INTERVAL / 2);
        }
    }
}

impl fmt::Debug for Hls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hls").field("streams", &self.streams()).finish_non_exhaustive()
    }
}

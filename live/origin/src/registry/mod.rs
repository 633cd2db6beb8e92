//! Stream registry: one publisher and any number of viewers for each name, with no queues between.
//!
//! A publisher fills its stream's [`GopCache`]; viewers are woken about ten times a second, read
//! from their [`ViewerCursor`](live_core::gop_cache::ViewerCursor) and write shared bytes. A slow
//! viewer affects no other: it skips the media it missed. A stream that is published to another
//! node is pulled when a viewer asks for it, into a *copy* whose publisher is the pull.
//!
//! ```text
//! state        its publisher               a new publisher  a new viewer           expires
//! live         sends                       is `Busy`        is served              never
//! silent       has sent nothing for 5 s    takes over       is served              never
//! interrupted  was dropped without `end`   takes over       is served for 7 s      after 1 h
//! ended        has called `end`            takes over       gets `Ended`           after 7 s
//! ```
//!
//! A stream is *over* once it has ended, or has been interrupted for 7 s. A new viewer then gets
//! `Ended`, unless the stream can be pulled from another node.
//!
//! A local publisher also takes over from a live copy. A pull takes over only an interrupted or
//! ended stream. A copy expires as soon as it is over and unwatched. Entries count against
//! [`Config::streams_max`] until a sweep finds them expired.
//!
//! Invariant: of a stream's [`Publisher`]s, only the latest can write. Each takeover increments the
//! stream's `owner` and gives the new value to the publisher as its *ticket*, a fencing token that
//! every write compares under the cache's lock.
//!
//! # Example
//!
//! An encoder with ticket 1 loses its network at 0 s, and its socket stays open. It connects again
//! at 3 s and is `Busy`. At 6 s it gets ticket 2, and the viewers go on in the same cache. When the
//! first socket times out, dropping its publisher leaves the stream live.
//!
//! Codemap: `stream` state of one stream; `publisher` write handle; `viewer` read handles;
//! `drop_report` frames that outputs leave out; `tenure` a broadcast on this node; `access`
//! signatures and stream keys; `remote_streams` pulls from other nodes; `claims` one publisher in
//! the cluster; `admission` the back end's approval, which `hls_answers` remembers; `bans`;
//! `failover` inputs and switchers; `eviction` and `seats` disconnecting publishers and viewers;
//! `events` what publishers do; `audience` viewers by protocol, of all nodes; `legacy_audio` and
//! `aac_rendition` audio to AAC; `edges` what edges get, and `edge_audiences` their viewers;
//! `viewer_list` and `hls_viewers` who watches and who has left; `health` how a publisher does;
//! `calls` the addresses of participants, which bypass the registry; `unplayable_report` what
//! players cannot show; `owned_streams` the keys of accounts' streams.

mod aac_rendition;
mod access;
mod admission;
mod audience;
mod bans;
mod calls;
mod claims;
mod drop_report;
mod edge_audiences;
mod edges;
mod events;
mod eviction;
mod failover;
mod health;
mod hls_answers;
mod hls_viewers;
mod legacy_audio;
mod owned_streams;
mod publisher;
mod remote_streams;
mod seats;
mod stream;
mod tenure;
mod unplayable_report;
mod viewer;
mod viewer_list;

use std::{
    collections::BTreeMap,
    fmt,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

pub use live_core::back_end::{BackEnd, Grant, Verdict};
use live_core::{
    failover::{Input, public_name},
    gop_cache::GopCache,
    hls::ViewerEstimate,
    media::{AudioCodec, VideoCodec},
    name_rules::ApplicationRule,
    url_signing::{AccessDenied, StreamAccess, is_name},
};
use parking_lot::{Mutex, RwLock};
use proto::{id::StreamName, time::Instant};
use tokio::sync::{broadcast, watch};

pub(crate) use self::drop_report::DropReport;
pub use self::{
    access::KeySource,
    admission::ClientName,
    audience::{AudienceSample, ViewerCounts},
    bans::{Banned, ViewerId},
    calls::{CALL_APP, CallStreams},
    claims::{Claim, RemotePublishers},
    drop_report::Output,
    edge_audiences::EdgeAudience,
    edges::Moderation,
    events::{PublisherChange, PublisherEvent, PublisherEvents, PublisherSource, PublisherStatus},
    eviction::Eviction,
    health::PublisherHealth,
    legacy_audio::AAC_TRANSCODERS_MAX,
    owned_streams::OwnedStreamTerms,
    publisher::Publisher,
    remote_streams::RemotePull,
    stream::{FaultStage, StreamFault},
    tenure::Tenure,
    viewer::{FrameReader, Viewer},
    viewer_list::{Departure, LeaveReason, ListedViewer, ViewerInquiry},
};
use self::{
    admission::Admission,
    edge_audiences::EdgeAudiences,
    events::EventQueue,
    remote_streams::{PullPermit, RemoteStreams},
    stream::Stream,
    viewer::ReaderKind,
};
use crate::{clock::Clock, supervisor::TranscoderPool};

/// Most faults that wait for a subscriber; beyond it the subscriber misses the oldest.
const FAULTS_MAX: usize = 1_024;
/// Most bans and disconnections that wait for an edge; beyond it the edge gets all bans again.
const MODERATIONS_MAX: usize = 1_024;
/// Least time between two passes over all streams for expired ones.
const SWEEP_GAP_MIN: Duration = Duration::from_millis(250);

/// Configuration of the registry.
#[derive(Clone, Debug)]
pub struct Config {
    /// Access rules for push and play.
    pub access: StreamAccess,
    /// The applications beside `live`.
    pub applications: Vec<ApplicationRule>,
    /// How much of a stream is written to viewers at once: half of it is added to their latency.
    pub flush_every: Duration,
    /// Most streams, including copies and those that are over but have not expired.
    pub streams_max: usize,
    /// Most viewers of all streams together.
    pub viewers_max: usize,
    /// Whether this is an edge server, which has only copies and refuses publishers.
    pub is_edge: bool,
    /// An RTMP or WebSocket client that accepts no byte for this long is disconnected.
    pub write_timeout: Duration,
    /// An HLS viewer without a request for this long, or up to twice as long, has left.
    pub hls_viewer_timeout: Duration,
    /// Turns an encoder's stream key into the form that [`StreamRegistry::set_keys`] is given.
    pub key_digest: fn(&str) -> String,
    /// The workers that transcode G.711, MP3, MP2 and Opus to AAC.
    pub aac_transcoders: TranscoderPool,
}

impl Default for Config {
    /// All access denied; 100 ms; 10 000 streams; 20 000 viewers.
    fn default() -> Self {
        Self {
            access: StreamAccess::default(),
            applications: Vec::new(),
            flush_every: Duration::from_millis(100),
            streams_max: 10_000,
            viewers_max: 20_000,
            is_edge: false,
            write_timeout: Duration::from_secs(10),
            hls_viewer_timeout: Duration::from_secs(10),
            key_digest: str::to_owned,
            aac_transcoders: TranscoderPool::default(),
        }
    }
}

/// Why a publisher or viewer is not served.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StreamError {
    /// The access check failed.
    #[error(transparent)]
    Denied(#[from] AccessDenied),
    /// Another publisher holds the stream.
    #[error("another publisher holds this stream")]
    Busy,
    /// There is no such stream.
    #[error("there is no such live stream")]
    NotFound,
    /// The stream has ended.
    #[error("the stream has ended")]
    Ended,
    /// A limit is reached.
    #[error("node has reached its stream or viewer limit")]
    Full,
    /// The stream is banned, and nobody may publish it.
    #[error("the stream is banned")]
    Banned,
    /// This viewer is banned from the stream.
    #[error("this viewer is banned from the stream, whatever its URL")]
    ViewerBanned,
    /// The back end refused, with this message.
    #[error("{0}")]
    Refused(String),
    /// The back end that must approve gives no valid answer.
    #[error("the back end that must approve this gives no valid answer")]
    Unanswered,
    /// This is an edge that reaches no upstream, and so knows neither streams nor bans.
    #[error("this edge has no upstream; its log says why")]
    NoUpstream,
}

/// All streams of a node. Cheap to clone.
#[derive(Clone)]
pub struct StreamRegistry {
    shared: Arc<RegistryInner>,
}

struct RegistryInner {
    config: Config,
    /// The access rules, moved out of `config` because they can change at run time.
    access: RwLock<Arc<StreamAccess>>,
    /// Those of the connected encoders.
    push_signatures: Mutex<Vec<std::sync::Weak<access::PushSignature>>>,
    admission: Admission,
    clock: Clock,
    failovers: failover::Failovers,
    streams: RwLock<BTreeMap<StreamName, Arc<Stream>>>,
    /// When expired streams were last removed.
    swept_at: Mutex<Option<Instant>>,
    /// The viewers that count against [`Config::viewers_max`].
    viewers: AtomicUsize,
    /// Digests of stream keys: secrets that stand for a name and its signature.
    keys: RwLock<BTreeMap<String, StreamName>>,
    owned_streams: RwLock<owned_streams::OwnedStreams>,
    key_source: OnceLock<Arc<dyn KeySource>>,
    source_limit: OnceLock<access::SourceLimit>,
    viewer_limit_observer: OnceLock<access::ViewerLimitObserver>,
    call_streams: OnceLock<Arc<dyn CallStreams>>,
    /// Counts publish and unpublish events.
    changes: watch::Sender<u64>,
    faults: broadcast::Sender<StreamFault>,
    events: Arc<EventQueue>,
    /// The viewers of all other nodes together.
    remote_viewers: RwLock<BTreeMap<StreamName, ViewerCounts>>,
    edge_audiences: RwLock<EdgeAudiences>,
    moderations: broadcast::Sender<Moderation>,
    /// Notifies of `changes`, and of changes among the streams of other nodes.
    playable_changes: watch::Sender<()>,
    /// See [`StreamError::NoUpstream`].
    is_cut_off: AtomicBool,
    remote: RwLock<RemoteStreams>,
    remote_publishers: OnceLock<Arc<dyn RemotePublishers>>,
    /// The node is being removed from its cluster, and takes no publishers.
    is_leaving: AtomicBool,
}

/// A snapshot of a stream's state on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamInfo {
    pub name: StreamName,
    /// Whether the stream has a publisher, even a silent one.
    pub live: bool,
    /// Whether the stream is a copy, pulled from another node.
    pub copied: bool,
    /// Viewers on this node; HLS viewers are estimated from their requests.
    pub viewers: usize,
    /// The video codec, with width and height in pixels.
    pub video: Option<(VideoCodec, u32, u32)>,
    pub audio: Option<AudioCodec>,
    /// Human-readable reasons why media cannot be forwarded, segmented or recorded.
    pub faults: Vec<String>,
}

impl StreamRegistry {
    /// A registry without streams.
    #[must_use]
    pub fn new(mut config: Config) -> Self {
        let shared = RegistryInner {
            admission: Admission::new(&config.access, std::mem::take(&mut config.applications)),
            access: RwLock::new(Arc::new(std::mem::take(&mut config.access))),
            push_signatures: Mutex::default(),
            is_cut_off: AtomicBool::new(config.is_edge),
            remote: RwLock::new(RemoteStreams::new(config.streams_max)),
            config,
            clock: Clock::start(),
            failovers: failover::Failovers::default(),
            streams: RwLock::default(),
            swept_at: Mutex::default(),
            viewers: AtomicUsize::new(0),
            keys: RwLock::default(),
            owned_streams: RwLock::default(),
            key_source: OnceLock::new(),
            source_limit: OnceLock::new(),
            viewer_limit_observer: OnceLock::new(),
            call_streams: OnceLock::new(),
            changes: watch::Sender::new(0),
            faults: broadcast::Sender::new(FAULTS_MAX),
            events: Arc::default(),
            remote_viewers: RwLock::default(),
            edge_audiences: RwLock::default(),
            moderations: broadcast::Sender::new(MODERATIONS_MAX),
            playable_changes: watch::Sender::new(()),
            remote_publishers: OnceLock::new(),
            is_leaving: AtomicBool::new(false),
        };
        Self { shared: Arc::new(shared) }
    }

    /// Changes on every publish and unpublish, and when a publisher names its source.
    #[must_use]
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.shared.changes.subscribe()
    }

    fn notify_change(&self) {
        self.shared.changes.send_modify(|count| *count = count.wrapping_add(1));
        self.shared.playable_changes.send_replace(());
    }

    /// The ticket of a stream's publisher; `None` if it has none, or is a copy.
    #[must_use]
    pub fn publisher_of(&self, name: &StreamName) -> Option<usize> {
        let stream = self.shared.streams.read().get(name).cloned()?;
        stream.is_published().then(|| stream.owner.load(Ordering::Relaxed))
    }

    /// All streams currently published to this node, in order.
    #[must_use]
    pub fn published(&self) -> Vec<StreamName> {
        let streams = self.shared.streams.read();
        let published = streams.values().filter(|stream| stream.is_published());
        published.map(|stream| stream.name.clone()).collect()
    }

    /// Takes a stream over for a caller that needs no access check, such as a mixer. It replaces a
    /// copy without asking the node that has the stream; [`Self::acquire`] asks first.
    ///
    /// # Errors
    /// The name is invalid, banned or busy. [`StreamError::Full`]: there are too many streams, or
    /// the node is leaving its cluster.
    pub fn publish_as(&self, name: &StreamName) -> Result<Publisher, StreamError> {
        if self.shared.is_leaving.load(Ordering::Relaxed) {
            return Err(StreamError::Full);
        }
        let publisher = self.check_ban(name).and_then(|()| self.take_over(name, None))?;
        // Checked again: a ban that came since the first check found no publisher to evict.
        self.check_ban(name).inspect_err(|_| self.evict(name, Eviction::Banned))?;
        Ok(publisher)
    }

    /// Gives a stream to a new publisher, and adds its entry if there is none. With a `pull`
    /// permit, the stream becomes a copy.
    fn take_over(
        &self,
        name: &StreamName,
        pull: Option<PullPermit>,
    ) -> Result<Publisher, StreamError> {
        if !is_name(public_name(name.as_str())) {
            return Err(AccessDenied::Name.into());
        }

        let now = self.shared.clock.now();
        let mut streams = self.shared.streams.write();
        let Some(stream) = streams.get(name).cloned() else {
            let stream = self.add_stream(&mut streams, name)?;
            let ticket = stream.pass_to(pull.is_some());
            drop(streams);
            return Ok(self.new_publisher(stream, ticket, pull));
        };

        // The entry may have expired. With one lock or the other held until it is resumed, no sweep
        // can remove it from under its new publisher.
        let mut cache = stream.cache.write();
        drop(streams);
        let gives_way = if pull.is_some() {
            !cache.is_live()
        } else {
            cache.is_silent(now) || stream.is_copy()
        };
        if !gives_way {
            return Err(StreamError::Busy);
        }

        if cache.is_over(now) {
            stream.arrivals.count();
        }
        cache.on_resumed(now);
        // Still under the lock, so that the former publisher cannot write into the resumed stream.
        let ticket = stream.pass_to(pull.is_some());
        drop(cache);
        Ok(self.new_publisher(stream, ticket, pull))
    }

    /// Adds the entry of a stream, if there is room for it.
    fn add_stream(
        &self,
        streams: &mut BTreeMap<StreamName, Arc<Stream>>,
        name: &StreamName,
    ) -> Result<Arc<Stream>, StreamError> {
        let now = self.shared.clock.now();
        let is_due = self.shared.swept_at.lock().is_none_or(|at| now.since(at) >= SWEEP_GAP_MIN);
        if is_due {
            self.sweep(streams);
        }

        if streams.len() >= self.shared.config.streams_max {
            metrics::counter!("stoa_live_streams_refused_total").increment(1);
            return Err(StreamError::Full);
        }

        let cache = GopCache::new(now, self.shared.config.flush_every);
        let hls_viewers = ViewerEstimate::new(self.shared.config.hls_viewer_timeout);
        let events = Arc::clone(&self.shared.events);
        let stream = Arc::new(Stream::new(name.clone(), cache, hls_viewers, events));
        streams.insert(name.clone(), Arc::clone(&stream));
        Ok(stream)
    }

    /// Frees the streams that have expired. Adding a stream does so too, at most every 250 ms.
    pub fn forget_expired(&self) {
        self.sweep(&mut self.shared.streams.write());
    }

    fn sweep(&self, streams: &mut BTreeMap<StreamName, Arc<Stream>>) {
        let now = self.shared.clock.now();
        streams.retain(|_, stream| !stream.is_expired(now));
        *self.shared.swept_at.lock() = Some(now);
    }

    /// Announces a takeover, and makes the new publisher's handle.
    fn new_publisher(
        &self,
        stream: Arc<Stream>,
        ticket: usize,
        pull: Option<PullPermit>,
    ) -> Publisher {
        tracing::info!(stream = %stream.name, copied = pull.is_some(), "stream published");
        // The publisher comes from another node. HLS must begin again here: a segmenter left from
        // an earlier stay would make the sequence numbers go backwards.
        if pull.is_none() && self.take_over_as_origin(&stream.name) {
            stream.arrivals.count();
        }
        self.shared.failovers.on_published(&stream.name);
        self.notify_change();

        Publisher {
            registry: self.clone(),
            stream,
            ticket,
            ended: false,
            ends_at: None,
            signature: None,
            is_coded: AtomicBool::new(false),
            aac: OnceLock::new(),
            route: None,
            _pull_permit: pull,
        }
    }

    /// Begins to watch a stream for a viewer that the caller has already authorised.
    ///
    /// # Errors
    /// As [`Self::watch`].
    pub fn watch_as(&self, name: &StreamName) -> Result<Viewer, StreamError> {
        let stream = self.find_or_pull(name)?;
        // Counted before the check, so that two viewers cannot both take the last place. Dropping
        // the `Viewer` counts it out.
        if self.shared.viewers.fetch_add(1, Ordering::Relaxed) >= self.shared.config.viewers_max {
            self.shared.viewers.fetch_sub(1, Ordering::Relaxed);
            metrics::counter!("stoa_live_viewers_refused_total").increment(1);
            return Err(StreamError::Full);
        }
        stream.viewers.fetch_add(1, Ordering::Relaxed);
        Ok(Viewer::new(self.clone(), stream, ReaderKind::Watch))
    }

    /// Reads a stream for work that only its origin does, such as recording. The reader is neither
    /// counted nor limited as a viewer.
    ///
    /// # Errors
    /// The stream is unknown, over, or a copy.
    pub fn read_as(&self, name: &StreamName) -> Result<Viewer, StreamError> {
        Ok(Viewer::new(self.clone(), self.published_here(name)?, ReaderKind::Keep))
    }

    /// Reads a stream for a component that serves viewers and counts them itself. Another node's
    /// stream is pulled.
    ///
    /// # Errors
    /// The stream is unknown or over here, and cannot be pulled.
    pub fn read_for_viewers(&self, name: &StreamName) -> Result<Viewer, StreamError> {
        Ok(Viewer::new(self.clone(), self.find_or_pull(name)?, ReaderKind::Serve))
    }

    /// Reads a stream for a task. The task is no viewer, but another node's stream is pulled for as
    /// long as it reads.
    ///
    /// # Errors
    /// As [`Self::read_for_viewers`].
    pub fn read_for_task(&self, name: &StreamName) -> Result<Viewer, StreamError> {
        Ok(Viewer::new(self.clone(), self.find_or_pull(name)?, ReaderKind::Task))
    }

    /// As [`Self::read_as`], but the reader is woken for each frame.
    ///
    /// # Errors
    /// As [`Self::read_as`].
    pub fn follow_as(&self, name: &StreamName) -> Result<FrameReader, StreamError> {
        Ok(FrameReader::new(self.clone(), self.published_here(name)?, ReaderKind::Keep))
    }

    /// As [`Self::read_for_viewers`], but the reader is woken for each frame.
    ///
    /// # Errors
    /// As [`Self::read_for_viewers`].
    pub fn follow_for_viewers(&self, name: &StreamName) -> Result<FrameReader, StreamError> {
        Ok(FrameReader::new(self.clone(), self.find_or_pull(name)?, ReaderKind::Serve))
    }

    /// Counts an HLS viewer, which has no connection, for [`Config::hls_viewer_timeout`].
    pub(crate) fn record_hls_viewer(&self, name: &str, viewer_hash: u64) {
        if let Some(stream) = self.shared.streams.read().get(name) {
            stream.hls_viewers().record(self.shared.clock.now(), viewer_hash);
        }
    }

    /// A stream or copy that is not over: live, silent, or only just interrupted.
    fn playable_here(&self, name: &StreamName) -> Result<Arc<Stream>, StreamError> {
        let stream = self.shared.streams.read().get(name).cloned().ok_or(StreamError::NotFound)?;
        let is_over = stream.cache.read().is_over(self.shared.clock.now());
        if is_over { Err(StreamError::Ended) } else { Ok(stream) }
    }

    fn published_here(&self, name: &StreamName) -> Result<Arc<Stream>, StreamError> {
        let stream = self.playable_here(name)?;
        if stream.is_copy() { Err(StreamError::NotFound) } else { Ok(stream) }
    }

    /// Records why a stage loses media, for status queries; `None` clears the fault.
    pub fn set_fault(&self, name: &StreamName, stage: FaultStage, fault: Option<String>) {
        if let Some(stream) = self.shared.streams.read().get(name) {
            self.report_fault(stream, stage, fault);
        }
    }

    /// New faults of the streams that are published to this node, from now on.
    #[must_use]
    pub fn subscribe_faults(&self) -> broadcast::Receiver<StreamFault> {
        self.shared.faults.subscribe()
    }

    fn report_fault(&self, stream: &Stream, stage: FaultStage, reason: Option<String>) {
        let Some(fault) = stream.set_fault(stage, reason) else { return };
        let (stage, reason) = (stage.name(), &fault.reason);
        tracing::warn!(stream = %stream.name, stage, reason, "stream is losing media");
        // The origin of a copy reports the same fault.
        if !stream.is_copy() {
            let _no_subscriber = self.shared.faults.send(fault);
        }
    }

    /// The state of a stream that has an entry here, even if it is over.
    #[must_use]
    pub fn info(&self, name: &StreamName) -> Option<StreamInfo> {
        self.shared.streams.read().get(name).map(|stream| stream.info(self.shared.clock.now()))
    }

    /// Width and height of a stream's video as it is shown: upright, and in square pixels.
    #[must_use]
    pub fn display_size(&self, name: &StreamName) -> Option<(u32, u32)> {
        let stream = self.shared.streams.read().get(name).cloned()?;
        stream.cache.read().display_size()
    }

    /// Every stream, by name, without the inputs of switched ones.
    #[must_use]
    pub fn list(&self) -> Vec<StreamInfo> {
        let now = self.shared.clock.now();
        let streams = self.shared.streams.read();
        let public = streams.values().filter(|stream| Input::split(stream.name.as_str()).is_none());
        public.map(|stream| stream.info(now)).collect()
    }

    /// See [`Config::streams_max`].
    pub(crate) fn streams_max(&self) -> usize {
        self.shared.config.streams_max
    }

    /// See [`Config::viewers_max`].
    pub(crate) fn viewers_max(&self) -> usize {
        self.shared.config.viewers_max
    }

    /// See [`Config::write_timeout`].
    pub(crate) fn write_timeout(&self) -> Duration {
        self.shared.config.write_timeout
    }
}

impl fmt::Debug for StreamRegistry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Registry").field("streams", &self.shared.streams.read().len()).finish()
    }
}

#[cfg(test)]
mod tests;

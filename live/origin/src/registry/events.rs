//! What the publishers of this node do, as one ordered queue of events.
//!
//! Only a publisher that has a [`PublisherSource`] or is a switcher has events, from its first
//! frame on. Copies from other nodes and the inputs of a switcher have none.

use std::{
    net::IpAddr,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use live_core::{
    failover::{self, Input},
    gop_cache::GopCache,
    media::{AudioCodec, VideoCodec},
    name_rules::OutputChoice,
    url_signing::{AccessRequest, Protocol},
};
use parking_lot::Mutex;
use proto::{id::StreamName, time::Instant};
use tokio::sync::mpsc;

use super::{ClientName, Eviction, Publisher, StreamRegistry, stream::Stream};

/// Events that may wait for the subscriber: one of each stream, and more.
const EVENTS_MAX: usize = 16_384;
/// The parameters of a query that go beyond this are left out of a source.
const QUERY_BYTES_MAX: usize = 1_024;
/// A growing peak of viewers alone causes an event at most this often.
const PEAK_EVERY: Duration = Duration::from_secs(10);

/// Where a publisher's media comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublisherSource {
    /// An encoder's protocol, or the part of the node that publishes.
    pub protocol: &'static str,
    /// An encoder's address.
    pub address: Option<IpAddr>,
    /// The query of an encoder's URL, without its signature and the password of an SRT stream id.
    pub query: String,
    /// What an encoder calls the stream, if it uses another application than `live`.
    pub client_name: Option<ClientName>,
    /// What the back end has said about recording and forwarding. `None`: the stream is made from
    /// a request that names its own outputs, and no rule applies to it.
    pub outputs: Option<OutputChoice>,
}

impl PublisherSource {
    /// A pull from another server.
    pub const PULL: Self = Self::internal("pull", Some(OutputChoice::NONE));
    /// The egress of a room.
    pub const EGRESS: Self = Self::internal("egress", None);
    /// A rerun of the library's assets.
    pub const RERUN: Self = Self::internal("rerun", Some(OutputChoice::NONE));
    /// A task that changes another stream.
    pub const TASK: Self = Self::internal("task", None);
    /// The recording of a web page.
    pub const PAGE: Self = Self::internal("page", None);

    const fn internal(protocol: &'static str, outputs: Option<OutputChoice>) -> Self {
        Self { protocol, address: None, query: String::new(), client_name: None, outputs }
    }

    /// The encoder that made a request.
    #[must_use]
    pub fn of(request: &AccessRequest<'_>) -> Self {
        let mut query = String::new();
        for parameter in request.parameters().filter(|it| !is_srt_password(request, it)) {
            if query.len() + parameter.len() <= QUERY_BYTES_MAX {
                query.push_str(parameter);
                query.push('&');
            }
        }
        query.pop();

        Self {
            protocol: request.protocol.name(),
            address: request.address,
            query,
            client_name: None,
            outputs: Some(OutputChoice::NONE),
        }
    }
}

/// MediaMTX's stream ids have a password as `pass`, or as `s` beside the user `u`.
fn is_srt_password(request: &AccessRequest<'_>, parameter: &str) -> bool {
    let has_user = || request.parameters().any(|other| other.starts_with("u="));
    request.protocol == Protocol::Srt
        && (parameter.starts_with("pass=") || (parameter.starts_with("s=") && has_user()))
}

/// What a publisher sends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublisherStatus {
    /// `None` for a switcher.
    pub source: Option<PublisherSource>,
    /// What a switcher has on air.
    pub on_air: Option<failover::Source>,
    /// The video codec, with width and height in pixels.
    pub video: Option<(VideoCodec, u32, u32)>,
    pub audio: Option<AudioCodec>,
}

/// What happened to a publisher.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PublisherChange {
    /// It sends this: for the first time, again, or still.
    Live(PublisherStatus),
    /// It has been silent for so long that it can be replaced.
    Silent,
    /// It is gone, without having ended the stream.
    Lost,
    /// It has ended the stream.
    Stopped,
    /// A switcher has ended the stream, because no encoder came while its slate was on air.
    SlateOver,
    /// The stream was taken from it.
    Evicted(Eviction),
}

/// A change of one stream's publisher.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublisherEvent {
    pub stream: StreamName,
    /// When it happened.
    pub at: tokio::time::Instant,
    /// The most viewers that this publisher has had on all nodes together.
    pub peak_viewers: u32,
    /// What happened.
    pub change: PublisherChange,
}

/// The sending end of a registry's events. Without a subscriber they are dropped.
#[derive(Debug, Default)]
pub(super) struct EventQueue {
    sender: OnceLock<mpsc::Sender<PublisherEvent>>,
    has_overflowed: AtomicBool,
}

/// The subscription to a registry's events.
#[derive(Debug)]
pub struct PublisherEvents {
    receiver: mpsc::Receiver<PublisherEvent>,
    queue: Arc<EventQueue>,
}

impl PublisherEvents {
    /// Waits for events, and returns at most `limit`. Cancel safe.
    pub async fn next_batch(&mut self, limit: usize) -> Vec<PublisherEvent> {
        let mut events = Vec::new();
        self.receiver.recv_many(&mut events, limit).await;
        events
    }

    /// Whether all events were taken.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.receiver.is_empty()
    }

    /// Whether events were lost since the last call. [`StreamRegistry::repeat_publishers`] then
    /// gives the present state.
    pub fn take_overflow(&self) -> bool {
        self.queue.has_overflowed.swap(false, Ordering::Relaxed)
    }
}

/// Makes the events of one stream. Its lock keeps them in order, and is taken after the cache's.
pub(super) struct PublisherLog {
    stream: StreamName,
    queue: Arc<EventQueue>,
    current: Mutex<CurrentPublisher>,
}

#[derive(Default)]
struct CurrentPublisher {
    source: Option<PublisherSource>,
    on_air: Option<failover::Source>,
    /// The sources that it had on air before, each with when it last left the air.
    left_air: Vec<(failover::Source, Instant)>,
    has_frames: bool,
    peak_viewers: u32,
    /// Its latest event.
    reported: Option<PublisherEvent>,
}

impl PublisherLog {
    pub(super) fn new(stream: StreamName, queue: Arc<EventQueue>) -> Self {
        Self { stream, queue, current: Mutex::default() }
    }

    /// The publisher's first frames can be read from `cache`, which is the stream's own, locked.
    pub(super) fn on_first_frame(&self, cache: &GopCache, now: Instant) {
        self.update(cache, now, |current| current.has_frames = true);
    }

    /// The publisher, if there is one, is gone.
    pub(super) fn close(&self, change: PublisherChange) {
        let mut current = self.current.lock();
        let change = match (change, current.on_air) {
            (PublisherChange::Stopped, Some(failover::Source::Slate)) => PublisherChange::SlateOver,
            (change, _) => change,
        };
        if current.reported.is_some() {
            self.send(change, current.peak_viewers);
        }
        *current = CurrentPublisher::default();
    }

    /// Changes what is known of the publisher, and sends an event if that is news.
    fn update(&self, cache: &GopCache, now: Instant, edit: impl FnOnce(&mut CurrentPublisher)) {
        let mut current = self.current.lock();
        edit(&mut current);

        let is_public = current.source.is_some() || current.on_air.is_some();
        if !is_public || !current.has_frames || Input::split(self.stream.as_str()).is_some() {
            return;
        }

        let change = if cache.is_silent(now) {
            PublisherChange::Silent
        } else {
            PublisherChange::Live(current.status(cache))
        };
        let is_known = current.reported.as_ref().is_some_and(|reported| {
            let is_peak_due =
                reported.peak_viewers < current.peak_viewers && reported.at.elapsed() >= PEAK_EVERY;
            reported.change == change && !is_peak_due
        });
        if !is_known {
            current.reported = Some(self.send(change, current.peak_viewers));
        }
    }

    /// Sends the latest event again, if the publisher is active.
    fn repeat(&self) {
        let current = self.current.lock();
        let reported = current.reported.as_ref().map(|reported| &reported.change);
        if let Some(change @ PublisherChange::Live(_)) = reported {
            self.send(change.clone(), current.peak_viewers);
        }
    }

    fn send(&self, change: PublisherChange, peak_viewers: u32) -> PublisherEvent {
        let at = tokio::time::Instant::now();
        let event = PublisherEvent { stream: self.stream.clone(), at, peak_viewers, change };

        if let Some(sender) = self.queue.sender.get()
            && sender.try_send(event.clone()).is_err()
        {
            metrics::counter!("stoa_live_publisher_events_lost_total").increment(1);
            self.queue.has_overflowed.store(true, Ordering::Relaxed);
        }
        event
    }
}

impl CurrentPublisher {
    fn status(&self, cache: &GopCache) -> PublisherStatus {
        let (video, audio) = cache.configs();
        PublisherStatus {
            source: self.source.clone(),
            on_air: self.on_air,
            video: video
                .zip(cache.upright_size())
                .map(|(config, (width, height))| (config.codec, width, height)),
            audio: audio.map(|config| config.codec),
        }
    }
}

impl Publisher {
    /// Says where its media comes from, which gives its stream a session and webhooks.
    #[must_use]
    pub fn with_source(self, source: PublisherSource) -> Self {
        self.update(|current| current.source = Some(source));
        self.registry.notify_change();
        self
    }

    /// What [`Self::with_source`] was given, as long as it holds the stream.
    #[must_use]
    pub fn source(&self) -> Option<PublisherSource> {
        let mut source = None;
        self.update(|current| source.clone_from(&current.source));
        source
    }

    /// For a switcher: says what it has on air, at first and after each switch.
    pub fn switched(&self, on_air: failover::Source) {
        let now = self.registry.shared.clock.now();
        self.update(|current| {
            if let Some(former) = current.on_air.replace(on_air) {
                current.left_air.retain(|(source, _)| *source != former);
                current.left_air.push((former, now));
            }
        });
        self.registry.notify_change();
    }

    /// For its last event: viewers may have come since the last check.
    pub(super) fn record_peak(&self) {
        let viewers = self.registry.cluster_viewers(self.stream.name.as_str()).total();
        let mut current = self.stream.events.current.lock();
        current.peak_viewers = current.peak_viewers.max(viewers);
    }

    fn update(&self, edit: impl FnOnce(&mut CurrentPublisher)) {
        let cache = self.stream.cache.read();
        if self.stream.owner.load(Ordering::Relaxed) == self.ticket {
            self.stream.events.update(&cache, self.registry.shared.clock.now(), edit);
        }
    }
}

impl StreamRegistry {
    /// The events from now on, beginning with the publishers that are there. `None`: there is a
    /// subscriber already.
    #[must_use]
    pub fn subscribe_publishers(&self) -> Option<PublisherEvents> {
        let (sender, receiver) = mpsc::channel(EVENTS_MAX);
        self.shared.events.sender.set(sender).ok()?;
        self.repeat_publishers();
        Some(PublisherEvents { receiver, queue: Arc::clone(&self.shared.events) })
    }

    /// Looks for what causes no event by itself: silence and its end, other codecs, more viewers.
    pub fn check_publishers(&self) {
        let now = self.shared.clock.now();
        for stream in self.all_streams().iter().filter(|stream| stream.is_published()) {
            let viewers = self.cluster_viewers(stream.name.as_str()).total();
            stream.events.update(&stream.cache.read(), now, |current| {
                current.peak_viewers = current.peak_viewers.max(viewers);
            });
        }
    }

    /// Sends [`PublisherChange::Live`] again for a stream, if its publisher is here and active.
    pub fn repeat_publisher(&self, name: &StreamName) {
        if let Some(stream) = self.shared.streams.read().get(name) {
            stream.events.repeat();
        }
    }

    /// As [`Self::repeat_publisher`], for all streams.
    pub fn repeat_publishers(&self) {
        self.all_streams().iter().for_each(|stream| stream.events.repeat());
    }

    /// The source of a stream's publisher on this node, also of a failover's input.
    #[must_use]
    pub fn source_of(&self, name: &StreamName) -> Option<PublisherSource> {
        let stream = self.shared.streams.read().get(name).cloned()?;
        stream.events.current.lock().source.clone()
    }

    /// What a stream's switcher has on air, if that is on this node.
    #[must_use]
    pub fn on_air(&self, name: &StreamName) -> Option<failover::Source> {
        let stream = self.shared.streams.read().get(name).cloned()?;
        stream.events.current.lock().on_air
    }

    /// Whether a stream's switcher has had a source on air `within` this time before now, however
    /// briefly. `None`: this node has no switcher of the stream.
    #[must_use]
    pub fn was_on_air(
        &self,
        name: &StreamName,
        source: failover::Source,
        within: Duration,
    ) -> Option<bool> {
        let stream = self.shared.streams.read().get(name).cloned()?;
        let current = stream.events.current.lock();
        let now = self.shared.clock.now();
        let has_just_left =
            current.left_air.iter().any(|(left, at)| *left == source && now.since(*at) < within);
        Some(current.on_air? == source || has_just_left)
    }

    /// A copy of the list, so that a walk over thousands does not hold up new streams.
    pub(super) fn all_streams(&self) -> Vec<Arc<Stream>> {
        self.shared.streams.read().values().cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use live_core::{
        media::{AudioConfig, Frame, Time, Unit},
        url_signing::Action,
    };
    use proto::media::MediaKind;

    use super::*;
    use crate::registry::{Config, ViewerCounts};

    /// Enough audio for the cache to stop waiting for video.
    fn send_audio(publisher: &Publisher) {
        let record = Bytes::from_static(&[0x11, 0x90]);
        let config = AudioConfig { codec: AudioCodec::Aac, record, rate_hz: 48_000, channels: 2 };
        publisher.push(Unit::Audio(Arc::new(config)));
        for at in (0..4_000).step_by(20).map(Time::from_ms) {
            let data = Bytes::from_static(&[1, 2, 3]);
            let frame = Frame { kind: MediaKind::Audio, dts: at, pts: at, keyframe: true, data };
            publisher.push(Unit::Frame(frame));
        }
    }

    fn pull(registry: &StreamRegistry, name: &str) -> Publisher {
        registry.publish_as(&name.into()).unwrap().with_source(PublisherSource::PULL)
    }

    async fn changes(events: &mut PublisherEvents) -> Vec<PublisherChange> {
        if events.is_empty() {
            return Vec::new();
        }
        events.next_batch(100).await.into_iter().map(|event| event.change).collect()
    }

    fn live() -> PublisherChange {
        let source = Some(PublisherSource::PULL);
        let audio = Some(AudioCodec::Aac);
        PublisherChange::Live(PublisherStatus { source, on_air: None, video: None, audio })
    }

    #[tokio::test]
    async fn a_publisher_has_one_last_event_that_says_how_it_went() {
        let registry = StreamRegistry::new(Config::default());
        let mut events = registry.subscribe_publishers().unwrap();

        send_audio(&pull(&registry, "show"));
        assert_eq!(changes(&mut events).await, [live(), PublisherChange::Lost]);

        let publisher = pull(&registry, "show");
        send_audio(&publisher);
        registry.check_publishers();
        publisher.end();
        assert_eq!(changes(&mut events).await, [live(), PublisherChange::Stopped]);

        let publisher = pull(&registry, "show");
        send_audio(&publisher);
        registry.evict(&"show".into(), Eviction::Banned);
        drop(publisher);
        registry.repeat_publishers();
        let evicted = PublisherChange::Evicted(Eviction::Banned);
        assert_eq!(changes(&mut events).await, [live(), evicted]);
    }

    #[tokio::test]
    async fn a_source_that_was_on_air_between_two_looks_is_not_missed() {
        let registry = StreamRegistry::new(Config::default());
        let show = StreamName::from("show");
        let egress = failover::Source::Input(Input::Egress);
        let rerun = failover::Source::Input(Input::Rerun);
        let switcher = registry.publish_as(&show).unwrap();
        assert_eq!(registry.was_on_air(&show, rerun, Duration::MAX), None);

        switcher.switched(egress);
        assert_eq!(registry.was_on_air(&show, egress, Duration::ZERO), Some(true));
        assert_eq!(registry.was_on_air(&show, rerun, Duration::MAX), Some(false));

        switcher.switched(rerun);
        switcher.switched(egress);
        assert_eq!(registry.was_on_air(&show, rerun, Duration::MAX), Some(true));
        assert_eq!(registry.was_on_air(&show, rerun, Duration::ZERO), Some(false));
    }

    #[tokio::test]
    async fn an_end_during_a_slate_is_no_stop_of_an_encoder() {
        let registry = StreamRegistry::new(Config::default());
        let mut events = registry.subscribe_publishers().unwrap();
        let switcher = registry.publish_as(&"show".into()).unwrap();
        switcher.switched(failover::Source::Slate);
        send_audio(&switcher);

        switcher.end();
        assert_eq!(changes(&mut events).await.pop(), Some(PublisherChange::SlateOver));
    }

    #[tokio::test]
    async fn inputs_and_publishers_without_frames_or_source_have_no_events() {
        let registry = StreamRegistry::new(Config::default());
        let mut events = registry.subscribe_publishers().unwrap();

        pull(&registry, "mute").end();
        send_audio(&registry.publish_as(&"internal".into()).unwrap());
        let input = pull(&registry, "show~backup");
        send_audio(&input);

        assert_eq!(registry.source_of(input.name()), Some(PublisherSource::PULL));
        assert_eq!(changes(&mut events).await, []);
    }

    #[tokio::test]
    async fn the_end_has_the_peak_of_the_whole_cluster() {
        let registry = StreamRegistry::new(Config::default());
        let publisher = pull(&registry, "show");
        send_audio(&publisher);
        let mut events = registry.subscribe_publishers().unwrap();

        for count in [2, 5, 1] {
            registry.set_remote_viewers([("show".into(), ViewerCounts([count, 1, 0, 0]))].into());
            registry.check_publishers();
        }
        publisher.end();
        assert_eq!(events.next_batch(100).await.last().unwrap().peak_viewers, 6);
    }

    #[test]
    fn a_source_has_the_whole_parameters_that_fit_and_no_secret() {
        let query = format!("txSecret=a&user=ada&long={}&txTime=b&c=d", "x".repeat(1_020));
        let request = AccessRequest {
            action: Action::Push,
            protocol: Protocol::Srt,
            app: None,
            stream: "show",
            query: &query,
            referer: None,
            address: None,
        };
        assert_eq!(PublisherSource::of(&request).query, "user=ada&c=d");

        for (query, kept) in [("user=a&pass=b", "user=a"), ("s=b&u=a", "u=a"), ("s=1", "s=1")] {
            assert_eq!(PublisherSource::of(&AccessRequest { query, ..request }).query, kept);
        }
    }
}

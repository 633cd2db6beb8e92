//! The renditions that this node's viewers watch, wherever they are made.

use std::{
    collections::{BTreeMap, HashMap},
    sync::{Arc, OnceLock},
    time::Duration,
};

use cluster_mesh::Mesh;
use futures_util::future::BoxFuture;
use live_core::hls::Variant;
use live_origin::{
    Error, Hls,
    hls::{self, RenditionSegmenter, RenditionWriter},
    registry::Viewer,
};
use parking_lot::{Mutex, MutexGuard};
use platform_runtime::spawn;
use proto::id::{NodeId, StreamName};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep_until},
};
use tokio_util::task::AbortOnDropHandle;

use crate::renditions::{aligner::Aligner, feed::Message, maker::Makers, peers};

/// Messages between the maker, or the link to it, and the segmenters.
const MESSAGES_MAX: usize = 256;
/// When source or feed has ended, the other gets this long to follow.
const ENDS_WITHIN: Duration = Duration::from_secs(3);

/// The renditions of one stream.
struct Viewing {
    variants: Vec<Variant>,
    segmenters: BTreeMap<u32, RenditionSegmenter>,
    /// `idle_s` after the last request.
    ends_at: Mutex<Instant>,
    /// Set once its playlists have ended with the source.
    has_ended: OnceLock<()>,
}

/// At most one for each stream of the registry. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Viewings {
    makers: Arc<Makers>,
    hls: Hls,
    mesh: Mesh,
    streams: Arc<Mutex<HashMap<StreamName, Arc<Viewing>>>>,
}

impl hls::Renditions for Viewings {
    fn offered<'a>(&'a self, stream: &'a StreamName) -> BoxFuture<'a, Vec<Variant>> {
        Box::pin(async move {
            match (self.current(stream), self.maker_of(stream)) {
                (Some(viewing), _) => viewing.variants.clone(),
                (None, Some(node)) => peers::offered(&self.mesh, node, stream).await,
                (None, None) => self.makers.offered(stream),
            }
        })
    }

    fn watch<'a>(
        &'a self,
        stream: &'a StreamName,
        rendition: &'a str,
    ) -> BoxFuture<'a, Result<RenditionSegmenter, Error>> {
        Box::pin(async move {
            let variants = self.offered(stream).await;
            if !variants.iter().any(|variant| variant.name == rendition) {
                return Err(Error::not_found());
            }
            let viewing = self.join(stream, variants)?;
            *viewing.ends_at() = self.idle_at();
            let segmenter =
                rendition.parse().ok().and_then(|height| viewing.segmenters.get(&height));
            segmenter.cloned().ok_or_else(Error::not_found)
        })
    }
}

impl Viewings {
    pub(crate) fn new(makers: Arc<Makers>, hls: Hls, mesh: Mesh) -> Self {
        Self { makers, hls, mesh, streams: Arc::default() }
    }

    /// The other node that a stream is sent to.
    fn maker_of(&self, stream: &StreamName) -> Option<NodeId> {
        let registry = &self.makers.registry;
        if registry.publisher_of(stream).is_some() {
            return None;
        }
        registry.announced_by(stream)
    }

    fn current(&self, stream: &StreamName) -> Option<Arc<Viewing>> {
        self.streams().get(stream).filter(|it| self.is_current(stream, it)).cloned()
    }

    /// One that has ended can be watched to its end, until its stream is live again.
    fn is_current(&self, stream: &StreamName, viewing: &Viewing) -> bool {
        if viewing.segmenters.values().any(RenditionSegmenter::is_outdated) {
            return false;
        }
        viewing.has_ended.get().is_none()
            || !self.makers.registry.info(stream).is_some_and(|info| info.live)
    }

    fn join(&self, stream: &StreamName, variants: Vec<Variant>) -> Result<Arc<Viewing>, Error> {
        let mut streams = self.streams();
        if let Some(viewing) = streams.get(stream).filter(|it| self.is_current(stream, it)) {
            return Ok(Arc::clone(viewing));
        }
        let source = self.makers.registry.read_for_viewers(stream)?.from_its_beginning();
        // Players change between the source's HLS and the renditions, so all have the same audio.
        let source = source.preferring_aac();
        let mut writers = BTreeMap::new();
        for height in variants.iter().filter_map(|variant| variant.name.parse().ok()) {
            writers.insert(height, self.hls.begin_rendition(stream)?);
        }
        let viewing = Arc::new(Viewing {
            variants,
            segmenters: writers.iter().map(|(height, it)| (*height, it.segmenter())).collect(),
            ends_at: Mutex::new(self.idle_at()),
            has_ended: OnceLock::new(),
        });
        streams.insert(stream.clone(), Arc::clone(&viewing));
        spawn::task(self.clone().keep(stream.clone(), Arc::clone(&viewing), source, writers));
        Ok(viewing)
    }

    /// Serves a viewing until it is idle. If its maker is lost, the next request begins another.
    async fn keep(
        self,
        stream: StreamName,
        viewing: Arc<Viewing>,
        source: Viewer,
        writers: BTreeMap<u32, RenditionWriter>,
    ) {
        let serving = async {
            let (maker, (sender, messages)) = (self.maker_of(&stream), mpsc::channel(MESSAGES_MAX));
            let fetching = spawn::task(self.clone().fetch(stream.clone(), maker, sender));
            let fetching = AbortOnDropHandle::new(fetching);
            let aligner = Aligner::new(writers.keys().copied(), maker.is_none());
            if segment(source, messages, aligner, writers).await {
                drop(fetching);
                viewing.has_ended.get_or_init(|| ());
                std::future::pending::<()>().await;
            }
        };
        tokio::select! {
            () = serving => {}
            () = viewing.idle() => {}
        }
        self.streams().retain(|_, known| !Arc::ptr_eq(known, &viewing));
    }

    async fn fetch(self, stream: StreamName, maker: Option<NodeId>, into: mpsc::Sender<Message>) {
        if let Some(node) = maker {
            if let Err(error) = peers::watch(&self.mesh, node, &stream, &into).await {
                tracing::info!(%stream, from = node.0, %error, "relay of renditions interrupted");
            }
        } else if let Some(mut subscription) = self.makers.subscribe(&stream) {
            while let Some(message) = subscription.next().await
                && into.send(message).await.is_ok()
            {}
        }
    }

    fn idle_at(&self) -> Instant {
        Instant::now() + Duration::from_secs(self.makers.config.idle_s)
    }

    fn streams(&self) -> MutexGuard<'_, HashMap<StreamName, Arc<Viewing>>> {
        self.streams.lock()
    }
}

impl Viewing {
    fn ends_at(&self) -> MutexGuard<'_, Instant> {
        self.ends_at.lock()
    }

    async fn idle(&self) {
        loop {
            let at = *self.ends_at();
            if at <= Instant::now() {
                return;
            }
            sleep_until(at).await;
        }
    }
}

/// Fills the segmenters until source and feed have ended. Returns whether the source has.
async fn segment(
    mut source: Viewer,
    mut messages: mpsc::Receiver<Message>,
    mut aligner: Aligner,
    mut writers: BTreeMap<u32, RenditionWriter>,
) -> bool {
    let (mut has_source, mut has_feed, mut give_up_at) = (true, true, Instant::now());
    while has_source || has_feed {
        if has_source && has_feed {
            give_up_at = Instant::now() + ENDS_WITHIN;
        }
        tokio::select! {
            chunk = source.next(), if has_source => match chunk {
                Some(chunk) => source.units(&chunk).iter().for_each(|unit| aligner.on_source(unit)),
                None => {
                    has_source = false;
                    aligner.on_source_ended();
                }
            },
            message = messages.recv(), if has_feed => match message {
                Some(message) => aligner.on_message(message),
                None => has_feed = false,
            },
            () = sleep_until(give_up_at), if !(has_source && has_feed) => break,
        }
        aligner.drain(|height, unit| {
            if let Some(writer) = writers.get_mut(&height) {
                writer.push(unit);
            }
        });
    }
    if !has_source {
        writers.into_values().for_each(RenditionWriter::end);
    }
    !has_source
}

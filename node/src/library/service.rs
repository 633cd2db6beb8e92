//! The services of the media library, wired together.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
    time::Duration,
};

use anyhow::Context as _;
use axum::{
    Router,
    http::{HeaderMap, Uri},
    response::Response,
};
use cluster_http::{
    ApiState,
    part::{Part, Routes, Stage},
};
use cluster_store::Store;
use futures_util::future::BoxFuture;
use im_server::Chat;
use live_service::{LiveService, routes::LiveApi, web_egress::WebEgresses};
use media_compat::{Compat, Css, Vod};
use media_library::{
    Library,
    api::{Endpoints, MediaContext},
    blobs::Blobs,
    ingest::{Ingest, mirror::Mirror},
    playback::Playback,
    sources::Sources,
};
use media_live::{
    Audience, LiveTasks, Reactions, StreamReviews, failover::Failovers,
    recorded_assets::RecordedAssets, renditions::Renditions, rerun::Reruns,
};
use media_model::location::ObjectPath;
use media_sandbox::Sandbox;
use media_speech::Speech;
use media_steps::review::Classifier;
use media_tasks::{Tasks, pages::Pages};
use platform_auth::Reloadable;
use proto::im::live_chat::LiveChatId;
use rooms_webhooks::{ArchiveObject, Webhooks};
use sfu_shard::ShardHandle;

use crate::{
    base::Base,
    config::{Config, library::Settings},
    library::latency,
};

/// The running program, even after an upgrade has replaced its file.
pub(crate) const LAUNCHER: &str = "/proc/self/exe";
/// Workers write to the data disk. The library's reserve may be meant for a larger one.
const WORK_RESERVE_BYTES_MAX: u64 = 512 << 20;

/// The media library on one node. Cheap to clone.
#[derive(Clone)]
pub(crate) struct MediaService {
    context: MediaContext,
    sources: Sources,
    library: Library,
    ingest: Ingest,
    classifier: Classifier,
    audience: Audience,
    recordings: RecordedAssets,
    playback: Playback,
    tasks: Tasks,
    live_tasks: LiveTasks,
    failovers: Failovers,
    reruns: Reruns,
    pages: Pages,
    pub(crate) renditions: Renditions,
    compat: Compat,
    mirror: Router,
}

impl MediaService {
    /// Starts every service.
    ///
    /// # Errors
    /// The configuration is invalid, or a folder cannot be used.
    pub(crate) fn start(
        base: &Base,
        live: &Arc<LiveService>,
        shards: &[ShardHandle],
        live_api: &LiveApi,
        chat: &Chat,
    ) -> anyhow::Result<Self> {
        let settings = &base.config.library_settings();
        settings.check()?;
        let context = MediaContext {
            log: base.log.clone(),
            mesh: base.cluster.mesh(),
            api: ApiState::clone(live_api),
            keys: base.shared.keys.clone(),
            access: Reloadable::new(settings.access()),
            data: settings.data.to_owned(),
            is_dev: settings.is_dev,
        };
        let chat = chat.clone();
        let shards = shards.to_vec();
        let audience = Audience::start(&context, move || take_reactions(&chat));
        let workers = media_sandbox::Settings {
            folder: settings.data.join("work"),
            reserve_bytes: settings.library.storage.reserve_bytes.min(WORK_RESERVE_BYTES_MAX),
            launcher: LAUNCHER.into(),
            needs_landlock: settings.media.sandbox,
            calls_first: settings.media.calls_first,
            face_model: settings.face_model(),
            plate_model: settings.media.plate_model.clone(),
            people_model: settings.media.people_model.clone(),
            engines: settings.engines(),
        };
        let seconds = context.log.ticks(Duration::from_secs(1));
        let css = Css::new(&context, live, live_api.clone());
        Sandbox::start(workers, seconds, move || latency::forwarded(&shards))
            .and_then(|sandbox| {
                Self::wire(settings, context, &base.store, live, &sandbox, audience, css)
            })
            .inspect(|library| library.archive_events(&base.webhooks))
            .context("starting the media library")
    }

    fn wire(
        settings: &Settings<'_>,
        context: MediaContext,
        store: &Store,
        live: &Arc<LiveService>,
        sandbox: &Sandbox,
        audience: Audience,
        css: Css,
    ) -> std::io::Result<Self> {
        let Settings { library: config, media, http, .. } = settings;
        let Assets { blobs, sources, library, classifier, ingest } =
            Assets::start(settings, &context, store)?;
        let playback = Playback::start(&config.play, &context, &library, &blobs, &sources)?;
        let speech = Speech::new(&media.speech, &media.language, settings.data);
        let parts = media_tasks::Parts {
            library: library.clone(),
            blobs: blobs.clone(),
            sources: sources.clone(),
            playback: playback.clone(),
            sandbox: sandbox.clone(),
            speech: speech.clone(),
            dubbing: media_speech::dubbing::Dubbing::new(&media.voice),
            classifier: classifier.clone(),
            keep_original: config.keep_original,
        };
        let tasks = Tasks::start(&media.tasks, &context, parts)?;
        check_orchestrations(&ingest, tasks.clone());
        let recorded = &config.recordings;
        let recordings =
            RecordedAssets::start(recorded, &context, &library, sandbox, live, &audience, &tasks)?;
        let parts = media_live::Parts {
            sandbox: sandbox.clone(),
            library: library.clone(),
            sources: sources.clone(),
            speech,
            tasks: tasks.clone(),
            classifier: classifier.clone(),
            audience: audience.clone(),
        };
        let live_tasks = LiveTasks::start(&media.stream_review, &context, live, parts)?;
        let failovers = Failovers::start(&context, live.registry(), &live.hls(), sandbox, &library);
        let parts = media_tasks::pages::Parts {
            registry: live.registry(),
            egress_guard: live.egress_guard(),
            sandbox: sandbox.clone(),
            library: library.clone(),
            blobs: blobs.clone(),
            sources: sources.clone(),
            tasks: tasks.clone(),
        };
        let pages = Pages::start(&media.pages, &context, parts, *http)?;
        let (mesh, hls) = (&context.mesh, &live.hls());
        let renditions = Renditions::start(&media.renditions, mesh, live.registry(), hls, sandbox);
        let vod = Vod {
            library: library.clone(),
            ingest: ingest.clone(),
            playback: playback.clone(),
            tasks: tasks.clone(),
        };
        let mirror = mirror_routes(settings, &context, &vod, &sources);
        let compat = Compat::start(&context, &sources, &tasks, &live_tasks, &pages, vod, css);
        Ok(Self {
            reruns: Reruns::start(&context, live.registry(), hls, &library),
            context,
            sources,
            library,
            ingest,
            classifier,
            audience,
            recordings,
            playback,
            tasks,
            live_tasks,
            failovers,
            pages,
            renditions,
            compat,
            mirror,
        })
    }

    /// What finds assets, and what signs their URLs.
    pub(crate) fn assets(&self) -> (MediaContext, Library, Playback) {
        (self.context.clone(), self.library.clone(), self.playback.clone())
    }

    /// What records web pages for the server API.
    pub(crate) fn web_egresses(&self) -> Weak<dyn WebEgresses> {
        self.pages.web_egresses()
    }

    /// What the list of streams shows of their reviews.
    pub(crate) fn stream_reviews(&self) -> StreamReviews {
        self.live_tasks.reviews()
    }

    /// Lets the archive of events write to the library's buckets and folders.
    fn archive_events(&self, webhooks: &Webhooks) {
        let sources = self.sources.clone();
        webhooks.write_archive_with(move |ArchiveObject { location, path, content }| {
            let sources = sources.clone();
            async move {
                let object = ObjectPath { location, path };
                let written = sources.put_bytes(content, &object, "application/x-ndjson").await;
                // The object's name changes with every attempt, and the status would with it.
                written.map(drop).map_err(|fault| fault.message.replace(&object.path, ""))
            }
        });
    }

    /// Applies the secrets, and who sees what.
    pub(crate) fn set_access(&self, settings: &Settings<'_>) {
        self.context.access.set(settings.access());
    }
}

impl Part for MediaService {
    type Settings = Config;

    fn routes(&self) -> Routes {
        let all = [
            self.library.endpoints(),
            self.ingest.endpoints(),
            self.recordings.endpoints(),
            self.playback.endpoints(),
            self.tasks.endpoints(),
            self.live_tasks.endpoints(),
            self.failovers.endpoints(),
            self.reruns.endpoints(),
            self.pages.endpoints(),
            self.compat.endpoints(),
        ];
        // Playback, live captions, the mirror, and the compatibility endpoint.
        let viewers = self.playback.routes().merge(self.live_tasks.routes());
        let protocols = viewers.merge(self.mirror.clone()).merge(self.compat.routes());
        Routes::rest(all.into_iter().fold(Endpoints::default(), Endpoints::merge))
            .with_protocol(protocols, &[])
    }

    fn reload(&self, config: Config) {
        let settings = config.library_settings();
        self.playback.reload(&settings.library.play);
        self.classifier.reload(&settings.media.review);
        self.stream_reviews().reload(&settings.media.stream_review);
    }

    /// Gives work back to other nodes, and later takes in the recordings that streams have
    /// finished.
    async fn stop(&self, stage: Stage) {
        if stage == Stage::Tasks {
            self.renditions.stop();
            tokio::join!(
                self.failovers.stop(),
                self.reruns.stop(),
                self.pages.stop(),
                self.live_tasks.stop(),
                self.tasks.stop(),
                self.ingest.stop(),
            );
        } else if stage == Stage::Assets {
            self.recordings.stop().await;
            self.audience.stop();
            tokio::join!(self.playback.stop(), self.library.stop());
        }
    }
}

/// The services that take assets in and keep them.
struct Assets {
    blobs: Blobs,
    sources: Sources,
    library: Library,
    classifier: Classifier,
    ingest: Ingest,
}

impl Assets {
    fn start(
        settings: &Settings<'_>,
        context: &MediaContext,
        store: &Store,
    ) -> std::io::Result<Self> {
        let Settings { library: config, media, .. } = settings;
        let blobs = Blobs::new(store);
        let sources = Sources::start(&config.sources, context)?.with_reserve(blobs.reserve_bytes());
        let library = Library::start(context, &blobs, embed_page)?;

        let classifier = Classifier::new(&media.review)?;
        let holder = classifier.clone();
        library.hold_new_assets(move || holder.holds_new_assets());

        let ingest = Ingest::start(&config.ingest, context, &library, &blobs, &sources)?;
        Ok(Self { blobs, sources, library, classifier, ingest })
    }
}

/// The likes and messages in this node's live chats since the last call.
fn take_reactions(chat: &Chat) -> BTreeMap<LiveChatId, Reactions> {
    let counts = chat.take_reactions().into_iter();
    counts
        .map(|(id, count)| (id, Reactions { likes: count.likes, messages: count.messages }))
        .collect()
}

/// Lets uploads name only orchestrations that exist.
fn check_orchestrations(ingest: &Ingest, tasks: Tasks) {
    ingest.check_orchestrations(move |scope, number| {
        let tasks = tasks.clone();
        async move { tasks.orchestration(&scope, number).await.map(drop) }
    });
}

fn mirror_routes(
    settings: &Settings<'_>,
    context: &MediaContext,
    vod: &Vod,
    sources: &Sources,
) -> Router {
    let parts = media_library::ingest::mirror::Parts {
        library: vod.library.clone(),
        ingest: vod.ingest.clone(),
        playback: vod.playback.clone(),
        sources: sources.clone(),
    };
    Mirror::routes(&settings.library.mirror, context, parts)
}

fn embed_page<'a>(
    uri: &'a Uri,
    headers: &'a HeaderMap,
    hosts: &'a [String],
) -> BoxFuture<'a, Response> {
    Box::pin(gateway::embed_page(uri, headers, hosts))
}

//! The service as a node sees it: its start, its endpoints and its stop.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use cluster_http::{ApiState, Authenticator, rest::Endpoints};
use cluster_log::{Demand, LogClient, jobs::Runner};
use cluster_mesh::Mesh;
use cluster_store::{Collection, Store};
use futures_util::future::join_all;
use live_core::{mp4::Mp4Demuxers, name_rules::OutputRule, url_signing::StreamAccess};
use live_origin::{
    Hls, StreamRegistry,
    edge::EdgeServer,
    hls, http,
    record::{self, DiskReserve, Recordings},
    registry, rtmp,
    supervisor::TranscoderPool,
};
use platform_auth::{Keys, Reloadable, stream_keys};
use platform_runtime::spawn;
use rooms_control::{IngressRequest, TapRequest};
use rooms_routes::CallState;
use rooms_webhooks::Webhooks;
use sfu_shard::{Events, ShardHandle};
use state_machine::{egress::Egresses, jobs::Job};
use tokio::{net::TcpListener, sync::mpsc, time::timeout};

use crate::{
    Settings, application_limits, automatic_outputs,
    automatic_outputs::Decision,
    buckets::Buckets,
    control, egress,
    egress::{EgressContext, EgressService, TargetGuard},
    faults, forwarding, ingress,
    inspection::Inspector,
    live_to_rtp::Transcoders,
    node_questions::NodeQuestions,
    pull,
    pull::{Pulls, timed::TimedPulls},
    recording,
    recording::{
        ClusterCatalog, FileReports, Joins, PublicAddress, RecordingApi, RecordingJobs,
        Thumbnailer, timed::TimedRecordings,
    },
    remote_streams,
    reporter::Reporter,
    rtmp_sessions::{RoomLinks, RtmpSessions},
    sessions::StreamReports,
    start_error::{StartError, doing},
    stream_api::Origin,
    streams::Streams,
    viewers::DepartureReporter,
    whep::Whep,
};

/// How long workers, and then recordings, get to finish when the node stops.
const STOP_WITHIN: Duration = Duration::from_secs(3);
/// The folder where finished recordings wait for the media library.
const HANDOVER: &str = "recorded";

/// The other parts of the node that the service works with.
pub struct Parts {
    /// Where encoders and players connect; `None`: RTMP is off.
    pub rtmp: Option<TcpListener>,
    /// The replicated log.
    pub log: LogClient,
    /// The API keys that verify requests.
    pub api_keys: Keys,
    /// The links to other nodes.
    pub mesh: Mesh,
    /// The store of bytes.
    pub store: Store,
    /// Takes the events of recordings and streams.
    pub webhooks: Webhooks,
    /// The media threads.
    pub shards: Vec<ShardHandle>,
    /// All their events.
    pub shard_events: Events,
    /// Requests of egresses for the media of rooms.
    pub taps: mpsc::Sender<TapRequest>,
    /// Requests of ingress participants.
    pub sessions: mpsc::Sender<IngressRequest>,
    /// The URL with which this node was added to its cluster; empty if there is none.
    pub member_url: Box<dyn Fn() -> String + Send + Sync>,
    /// The readers of the MP4 that pulls and ingresses play.
    pub mp4: Mp4Demuxers,
}

/// The live streaming service of one node.
pub struct LiveService {
    reloadable: ReloadableSettings,
    origin: Arc<Streams>,
    registry: StreamRegistry,
    rtmp_server: rtmp::RtmpServer,
    room_links: RoomLinks,
    endpoints: Endpoints<()>,
    hls: Hls,
    inspector: Inspector,
    has_worker: bool,
    egress: EgressService,
    pulls: Pulls,
    jobs: Arc<RecordingJobs>,
    joins: Joins,
    /// Of exports, the webhooks of egresses, the URLs of ingresses, and the targets of streams.
    runners: [Runner; 4],
    files: RecordedFiles,
    reports: Reporter<Egresses>,
    stream_reports: StreamReports,
}

/// The settings that parts of the service read while they run.
struct ReloadableSettings {
    play_referers: Reloadable<Vec<String>>,
    output_rules: Reloadable<Vec<OutputRule>>,
    viewer_events: Reloadable<bool>,
}

impl ReloadableSettings {
    fn new(settings: &Settings) -> Self {
        Self {
            play_referers: Reloadable::new(settings.streams.access.play.referers.clone()),
            output_rules: Reloadable::new(settings.output_rules.clone()),
            viewer_events: Reloadable::new(settings.viewer_events),
        }
    }

    fn set(&self, settings: &Settings) {
        self.play_referers.set(settings.streams.access.play.referers.clone());
        self.output_rules.set(settings.output_rules.clone());
        self.viewer_events.set(settings.viewer_events);
    }
}

impl LiveService {
    /// Finishes recordings that were cut off, resumes jobs and serves RTMP. Returns the events
    /// of the media threads that are not the service's own.
    ///
    /// # Errors
    /// Recordings or saved jobs cannot be read.
    pub async fn start(settings: Settings, parts: Parts) -> Result<(Self, Events), StartError> {
        let room_links = RoomLinks::new(&settings, &parts);
        let Parts { log, mesh, webhooks, shards, shard_events, taps, sessions, store, .. } = parts;
        let reloadable = ReloadableSettings::new(&settings);
        let buckets = open_buckets(&settings)?;
        let Settings { data, keys, pull_private_networks: inside, pulls_max, recorded_max, .. } =
            settings;
        let worker = egress::worker(&settings.worker);
        let cluster = Cluster { log: &log, mesh: &mesh, store: &store, webhooks: &webhooks };
        let (registry, hls) =
            start_streams(settings.streams, settings.hls, worker.as_deref(), cluster).await;

        let reports = Reporter::start(&log);
        let nodes = NodeQuestions::new(&mesh, &registry);
        let automatic = start_automatic_outputs(log.clone(), &nodes, &reloadable, recorded_max);
        let config = record::Config { handover: Some(data.join(HANDOVER)), ..settings.recordings };
        let place = PublicAddress::new(settings.public_url, parts.member_url);
        let files = RecordedFiles::open(&registry, config, place, &reports, cluster).await?;
        let recordings = &files.recordings;
        let jobs = files.open_jobs(&registry, worker.clone(), &data, recorded_max, &automatic)?;
        let joins = Joins::start(&log, recordings);
        application_limits::enforce(log.clone(), parts.api_keys.clone(), &registry);
        let pulls = Pulls::open(&log, &registry, &data, &keys, inside, pulls_max, parts.mp4)?;

        let transcoders = Transcoders::new(worker.as_deref()).with_limits(settings.transcoders);
        let guard = TargetGuard::new(settings.egress_private_networks, settings.push_to_targets);
        let context = EgressContext::new(
            worker.clone(),
            settings.images,
            &registry,
            recordings,
            taps,
            &reports,
            &guard,
            &parts.api_keys,
        );
        let (forwarding_runner, forwarder) =
            forwarding::start(&log, &registry, context.pusher(), &parts.api_keys, automatic);
        let runners = [
            files.catalog.start_exports(&buckets, worker.clone()),
            webhooks.start_for_egresses(guard.allows_private.clone()),
            pulls.start_ingresses(&log, &parts.api_keys),
            forwarding_runner,
        ];
        let egress = EgressService::start(&log, context.with_buckets(&buckets));
        ingress::start(&log, registry.clone(), transcoders.clone(), &shards, sessions);
        let (whep, rest) = Whep::start(registry.clone(), transcoders, &shards, shard_events);
        let local = Streams::new(registry.clone(), whep, pulls.clone(), guard, buckets, log.node());

        let auth = Authenticator::new(parts.api_keys, log.clone());
        let edges = EdgeServer::for_node(&registry, &hls, &settings.edge_keys);
        let service = Self {
            endpoints: endpoints(&registry, &hls, recordings, &jobs, &joins, &pulls, auth),
            stream_reports: start_reports(&registry, &reloadable.viewer_events, cluster),
            inspector: Inspector::start(&log, nodes, edges, &jobs, forwarder),
            rtmp_server: serve_rtmp(parts.rtmp, &registry, settings.rtmp_per_address),
            room_links,
            reloadable,
            registry,
            origin: Arc::new(local),
            hls,
            has_worker: worker.is_some(),
            egress,
            pulls,
            jobs,
            joins,
            runners,
            files,
            reports,
        };
        Ok((service, rest))
    }

    /// Applies the rules of applications and outputs, the events of viewers, the keys of edges, and
    /// what is allowed in private networks. [`Self::set_keys`] comes after it, so that an edge that
    /// is shut out does not get new keys. The other settings need a restart.
    pub(crate) fn reload(&self, settings: Settings) {
        self.pulls.allow_private_networks(settings.pull_private_networks);
        self.origin.target_guard.allows_private.set(settings.egress_private_networks);
        self.reloadable.set(&settings);
        self.edge_server().set_keys(&settings.edge_keys);
        self.registry.set_applications(settings.streams.applications);
    }

    /// Applies the API keys, with their present and `earlier` secrets by name, and the rules of
    /// access.
    pub fn set_keys(
        &self,
        keys: &BTreeMap<String, String>,
        earlier: &[(String, String)],
        access: StreamAccess,
    ) {
        self.pulls.set_keys(keys, earlier);
        self.registry.set_access(access);
    }

    /// The streams of this node.
    #[must_use]
    pub fn registry(&self) -> StreamRegistry {
        self.registry.clone()
    }

    /// The RTMP server, for a further listener under the same limits.
    #[must_use]
    pub const fn rtmp_server(&self) -> &rtmp::RtmpServer {
        &self.rtmp_server
    }

    /// `None`: RTMP is off.
    #[must_use]
    pub const fn rtmp_port(&self) -> Option<u16> {
        self.room_links.rtmp_port
    }

    /// The HLS origin of this node.
    #[must_use]
    pub fn hls(&self) -> Hls {
        self.hls.clone()
    }

    /// The server of the edges behind this node.
    #[must_use]
    pub const fn edge_server(&self) -> &EdgeServer {
        &self.inspector.edges
    }

    /// What decides where egresses may push.
    #[must_use]
    pub fn egress_guard(&self) -> Arc<dyn rtmp::PushGuard> {
        Arc::new(self.origin.target_guard.clone())
    }

    /// The recordings of this node.
    #[must_use]
    pub fn recordings(&self) -> Recordings {
        self.files.recordings.clone()
    }

    /// The job that records a stream, unless an egress does. It is leased while the stream is
    /// published.
    #[must_use]
    pub fn recording_job(&self, stream: &str) -> Option<Job> {
        self.jobs.job(stream)
    }

    /// The recordings for a span of time.
    #[must_use]
    pub fn timed_recordings(&self) -> TimedRecordings {
        TimedRecordings { log: self.files.log.clone(), recordings: Arc::clone(&self.jobs) }
    }

    /// The pulls for a span of time.
    #[must_use]
    pub fn timed_pulls(&self) -> TimedPulls {
        TimedPulls { log: self.files.log.clone(), pulls: self.pulls.clone() }
    }

    /// The hosts whose pages may play streams; none: all.
    #[must_use]
    pub fn play_referers(&self) -> Vec<String> {
        self.reloadable.play_referers.get().to_vec()
    }

    /// The streams, as their routes see them.
    #[must_use]
    pub fn origin(&self) -> Arc<dyn Origin> {
        self.origin.clone()
    }

    /// Whether there is a program that mixes rooms.
    #[must_use]
    pub const fn has_worker(&self) -> bool {
        self.has_worker
    }

    /// The endpoints of playback, pulls and recordings, and those that look into streams,
    /// disconnect and ban.
    pub(crate) fn endpoints(&self, api: &ApiState) -> Endpoints<()> {
        let control = control::endpoints(api, &self.registry, &self.inspector);
        self.endpoints.clone().merge(control).merge(self.inspector.endpoints(api))
    }

    /// Starts serving the participants who push and play by RTMP, and returns their endpoints.
    pub(crate) fn start_rtmp_sessions(&self, calls: CallState) -> Endpoints<()> {
        RtmpSessions::start(&calls, self.room_links.clone(), &self.registry).endpoints(calls)
    }

    /// Releases egresses and jobs to other nodes, then finishes and reports the recordings. The log
    /// and the webhooks must still run.
    pub(crate) async fn stop(&self) {
        let released = async {
            let runners = join_all(self.runners.iter().map(Runner::stop));
            tokio::join!(
                self.egress.stop(),
                self.pulls.stop(),
                self.jobs.stop(),
                self.joins.stop(),
                runners
            )
        };
        // The leader releases what is left.
        let _ = timeout(STOP_WITHIN, released).await;
        if timeout(STOP_WITHIN, self.files.recordings.close()).await.is_err() {
            // No finding: the node is stopping.
            tracing::warn!("some recordings were not finished in time; the next start does it");
        }
        self.files.catalog.stop();
        self.files.reports.flush().await;
        tokio::join!(self.reports.flush(), self.stream_reports.stop());
    }
}

fn serve_rtmp(
    listener: Option<TcpListener>,
    registry: &StreamRegistry,
    per_address_max: usize,
) -> rtmp::RtmpServer {
    let server = rtmp::RtmpServer::new(registry.clone(), per_address_max);
    if let Some(listener) = listener {
        spawn::task(server.serve(listener));
    }
    server
}

/// Starts the streams of this node, with their HLS, their bans, and their copies from other nodes.
async fn start_streams(
    streams: registry::Config,
    hls: hls::Config,
    worker: Option<&Path>,
    Cluster { log, mesh, webhooks, .. }: Cluster<'_>,
) -> (StreamRegistry, Hls) {
    let aac_transcoders = TranscoderPool::new(worker, registry::AAC_TRANSCODERS_MAX);
    let streams = registry::Config { key_digest: stream_keys::digest, aac_transcoders, ..streams };
    let registry = StreamRegistry::new(streams);
    let hls = Hls::new(registry.clone(), hls);
    spawn::task(faults::report(registry.subscribe_faults(), webhooks.clone()));

    remote_streams::start(mesh, &registry, &hls);
    control::start(log, &registry).await;
    (registry, hls)
}

/// Starts the reports of this node's publishers and viewers.
fn start_reports(
    registry: &StreamRegistry,
    viewer_events: &Reloadable<bool>,
    Cluster { log, mesh, webhooks, .. }: Cluster<'_>,
) -> StreamReports {
    StreamReports::start(log, mesh, registry).with_departures(DepartureReporter {
        log: log.clone(),
        registry: registry.clone(),
        webhooks: webhooks.clone(),
        is_enabled: viewer_events.clone(),
    })
}

fn open_buckets(settings: &Settings) -> Result<Buckets, StartError> {
    Buckets::open(&settings.store, &settings.egress_buckets)
        .map_err(doing("reading live.store and egress.buckets"))
}

fn start_automatic_outputs(
    log: LogClient,
    nodes: &NodeQuestions,
    settings: &ReloadableSettings,
    recorded_max: usize,
) -> Decision {
    let may_store = move |stream: &str| log.permit(stream, Demand::Storage).is_ok();
    automatic_outputs::start(nodes, &settings.output_rules, recorded_max, may_store)
}

fn endpoints(
    registry: &StreamRegistry,
    hls: &Hls,
    recordings: &Recordings,
    jobs: &Arc<RecordingJobs>,
    joins: &Joins,
    pulls: &Pulls,
    auth: Authenticator,
) -> Endpoints<()> {
    let recording_api = RecordingApi {
        recordings: recordings.clone(),
        jobs: Arc::clone(jobs),
        joins: joins.clone(),
        authenticator: auth.clone(),
    };
    let playback = http::router(registry.clone(), hls.clone());

    recording_api
        .endpoints()
        .merge(pull::endpoints(pulls.clone(), auth))
        .merge(http::descriptions().map_router(|router| router.merge(playback)))
        .merge(recordings.time_shift_endpoints())
        .merge(recording::stills::endpoints(registry, hls, jobs))
}

/// The parts of the node through which streams and recorded files reach the cluster.
#[derive(Clone, Copy)]
struct Cluster<'a> {
    log: &'a LogClient,
    mesh: &'a Mesh,
    store: &'a Store,
    webhooks: &'a Webhooks,
}

/// The folder of recordings, with the cluster's catalog behind it.
struct RecordedFiles {
    recordings: Recordings,
    catalog: Arc<ClusterCatalog>,
    reports: FileReports,
    log: LogClient,
}

impl RecordedFiles {
    async fn open(
        registry: &StreamRegistry,
        config: record::Config,
        place: PublicAddress,
        egress_reports: &Reporter<Egresses>,
        cluster: Cluster<'_>,
    ) -> Result<Self, StartError> {
        let Cluster { log, mesh, store, webhooks } = cluster;
        let place = Arc::new(place);
        let has_s3 = config.store.is_some();
        let catalog = ClusterCatalog::new(log, mesh, store, webhooks, &place, has_s3);
        let (reports, events) =
            FileReports::start(log, webhooks.clone(), egress_reports.clone(), place, has_s3);

        let volume = Arc::clone(store.volume(Collection::Recordings));
        let reserve = DiskReserve::new(move |bytes| volume.reserve(bytes));
        let opening = doing(format!("opening the recordings in {}", config.folder.display()));

        let cluster = Some(store.own_cluster());
        let config = record::Config { reserve, catalog: Some(catalog.clone()), cluster, ..config };
        let recordings = Recordings::open(registry.clone(), config, events).await;
        let recordings = recordings.map_err(opening)?;
        catalog.start(&recordings);
        Ok(Self { recordings, catalog, reports, log: log.clone() })
    }

    /// Starts the recorders of the streams that are recorded by request, rule or answer.
    fn open_jobs(
        &self,
        registry: &StreamRegistry,
        worker: Option<PathBuf>,
        data: &Path,
        recorded_max: usize,
        automatic: &Decision,
    ) -> Result<Arc<RecordingJobs>, StartError> {
        let Self { log, recordings, .. } = self;
        let thumbnailer = Thumbnailer::new(registry.clone(), recordings.clone(), worker);
        let automatic = automatic.clone();
        RecordingJobs::open(log, registry, recordings, thumbnailer, data, recorded_max, automatic)
            .map_err(doing("reading recording.json"))
    }
}

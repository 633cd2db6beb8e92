//! Node startup and graceful shutdown (draining).

use std::{net::IpAddr, sync::Arc, time::Duration};

use anyhow::Context;
use applications::UsageReporter;
use cluster_admin::{
    MetricsProbe, Monitor, Process, ReadinessProbe, Upkeep, UpkeepSettings, join::JoinService,
};
use cluster_http::{Clock, endpoint::Endpoints, handoff::Handoff};
use cluster_log::LogClient;
use cluster_operators::OperatorService;
use cluster_raft::{ClusterHandle, Role};
use cluster_store::Store;
use cluster_tls::Tls;
use gateway::{Gateway, config::ReloadRequest};
use im_core::resume_buffer::Close;
use im_server::{Chat, Mint};
use live_service::LiveService;
use platform_runtime::spawn;
use proto::{egress::command::Quota, media::Codec};
use rooms_control::NodeGauges;
use rooms_signal::node_api::{AdminCall, ControlLoopRequest, Requests};
use rooms_webhooks::Webhooks;
use tokio::{
    net::TcpListener,
    signal::unix::{SignalKind, signal},
    sync::{mpsc, oneshot, watch},
    task::JoinHandle,
};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    chat_services::ChatServices,
    config::Config,
    failure::{self, ExitDeadline},
    floor,
    host::{Host, SimulatedCluster},
    library::MediaService,
    log::StartedLog,
    media::Media,
    phone,
    reload::{Reloader, SharedSettings},
    search_index::SearchIndexer,
    signals::StopSignals,
    startup::{self, ReasonToWait},
    systemd,
    telemetry::{self, Metrics},
    titles::title_of,
    turn,
};

/// Webhooks still under way when the node stops get this long.
const WEBHOOKS_WITHIN: Duration = Duration::from_secs(5);
/// Sockets that are still open after all clients were asked to leave get this long.
const CLOSE_WITHIN: Duration = Duration::from_secs(3);

/// Runs a node until a stop signal.
///
/// # Errors
/// A port is taken, or the system refuses threads or sockets.
pub(crate) async fn serve(mut config: Config, host: Host) -> anyhow::Result<()> {
    let ips = prepare_host(&mut config)?;
    let Host { mut signals, connections, recorder, simulation, exit_deadline } = host;
    let hangups = signal(SignalKind::hangup())?;
    let index = im_search::Index::default();
    let started = start_log(&config, &ips, &index, simulation, &mut signals).await?;
    let Some(StartedLog { cluster, log, join, dispatcher, .. }) = started else { return Ok(()) };
    let _traces =
        platform_telemetry::traces::Exporter::start(&config.otlp, &config.program, log.node().0)?;
    let shared = SharedSettings::start(&mut config, &log).await?;
    let webhooks = start_webhooks(&config, &shared, &log).await?;
    let (store, _startup) = start_store(&config, &shared, &cluster, &log, &join).await?;
    let media = Media::start(&config, &ips, &cluster, &log, &store, &shared, &webhooks).await?;
    let Media { live, shards, gauges, requests, routes, tcp, mut control, threads, .. } = media;
    let process = start_process(&config, &shared, &requests, &cluster)?;
    let metrics = Metrics::new(recorder, &shards, &gauges, &cluster, &process, &config.data);

    let (reloads, reload_requests) = mpsc::channel(1);
    let mut api = gateway_config(&config, &shared, &live, reloads, connections);
    let tls = crate::tls::start(&config, &log, cluster.mesh()).await?;
    let turn = turn::start(&config, &ips, routes, tcp, clock(&log), &tls, &mut api).await?;
    let gateway = Gateway::new(api, requests, log.clone(), clock(&log));
    let (gateway, phone) = phone::start(&config, &shared, &tls, media.phone_links, gateway).await?;
    let indexer = SearchIndexer::start(&config, &log, &index)?;
    let chat = start_chat(&config, media.calls, &gateway, &cluster, &log, &index);
    let services = ChatServices::start(&config, &shared.keys, cluster.mesh(), &log, &store, &chat)?;
    let upkeep = crate::upkeep::settings(&config, &join, &tls, &shared, index, &services);
    let gateway = with_chat_and_slides(gateway, &chat, &services, &cluster, &store);
    let library =
        start_library(&config, &gateway, &cluster, &chat, &store, &live, &shards, &shared)?;
    library.archive_events(&webhooks);
    let gateway = with_streams(gateway, &live, &library, &services, &cluster);
    let (gateway, meetings) = with_meetings(gateway, &shared, &chat, &live, &library);
    let (gateway, usage) = with_applications(gateway, &shared, &live, &library);
    let operators = OperatorService::start(&config.operators, gateway.state(), title_of)?;
    let listener = listen(&config, &ips, &tls, &live, &metrics).await?;
    let probe = metrics.probe(live.registry(), &config)?;
    let admin = start_admin(&config, &shared, &cluster, log, &store, &process, probe, upkeep)?;
    let routes = metrics.router(webhooks.clone(), live.registry(), Arc::clone(&admin));
    let of_operators = operator_endpoints(admin, join.endpoints(shared.keys.clone()), &live);
    let gateway = gateway.with_operators(operators.clone()).with_endpoints(of_operators);
    let routes = routes.merge(library.routes()).merge(edge_routes(&live, &process));
    let mut http = HttpServer::spawn(gateway.clone(), listener, routes);
    let reloader = Reloader {
        shared,
        api: gateway.state().clone(),
        chat: chat.clone(),
        join,
        services: services.clone(),
        live: Arc::clone(&live),
        library: library.clone(),
        operators: operators.clone(),
        webhooks: webhooks.clone(),
        tls,
        turn: turn.as_ref().map(sfu_turn::Turn::issuer),
    };
    let reloader = spawn::task(reloader.run(config.clone(), hangups, reload_requests));
    let removal = follow_removal(&store, &gateway, &live, Arc::clone(&process));
    systemd::ready(Arc::clone(&process), shards.clone());

    let parts = NodeParts { dispatcher, control: &mut control, http: &mut http, threads: &threads };
    let serving = drain(&config, &gateway, &gauges, &process, signals);
    unless_failing(&cluster, parts, exit_deadline, serving).await?;
    [reloader, removal, meetings].iter().for_each(JoinHandle::abort);
    phone::stop(phone).await;
    transfer_leadership(&cluster).await;
    chat.close_all(Close::Draining);
    media.stop_sessions.send_replace(true);
    drop(gateway);
    tokio::join!(library.stop_around(live.stop()), services.stop(), http.stop_when_empty(gauges));
    tokio::join!(store.stop(), operators.stop(), indexer.stop(), usage.stop());
    shut(&webhooks, &control, &cluster, &shards, threads).await
}

/// Starts the log and waits until the node may serve its data, unless a stop signal comes first.
async fn start_log(
    config: &Config,
    addresses: &[IpAddr],
    index: &im_search::Index,
    simulation: Option<SimulatedCluster>,
    signals: &mut StopSignals,
) -> anyhow::Result<Option<StartedLog>> {
    let starting =
        Box::pin(systemd::while_starting(crate::log::start(config, addresses, index, simulation)));
    let started = tokio::select! {
        started = starting => started.context("starting the log")?,
        () = signals.next() => return Ok(None),
    };
    if !started.has_old_data {
        return Ok(Some(started));
    }

    tokio::select! {
        raised = floor::wait_before_serving(&started.cluster, config.http()) => raised?,
        () = signals.next() => {
            started.cluster.shutdown().await?;
            return Ok(None);
        }
    }
    Ok(Some(started))
}

/// Starts the store, and the task that keeps the node unready while the store lacks copies.
async fn start_store(
    config: &Config,
    shared: &SharedSettings,
    cluster: &ClusterHandle,
    log: &LogClient,
    join: &JoinService,
) -> anyhow::Result<(Store, AbortOnDropHandle<()>)> {
    let settings = config.store_settings()?;
    // A node that has lost its disks may already have the rows that list its copies.
    if !join.is_new() {
        cluster_store::refuse_unmounted(&settings, log).await?;
    }

    let store = Store::start::<state_chat::files::Files>(settings, log, &cluster.mesh())?;
    let startup = startup::finish(join, &store, cluster, &shared.reason_to_wait);
    Ok((store, startup))
}

/// Lets the gateway serve chat and the whiteboard's slides.
fn with_chat_and_slides(
    gateway: Gateway,
    chat: &Chat,
    services: &ChatServices,
    cluster: &ClusterHandle,
    store: &Store,
) -> Gateway {
    let gateway = gateway.with_chat(chat.clone()).with_endpoints(services.endpoints());
    gateway.with_mesh(cluster.mesh()).with_slides(crate::slides::kept_in(store))
}

/// Lets the back end admit publishers and viewers, and the gateway serve and control streams.
/// The library must have started: an encoder that came before its failover would take its name.
fn with_streams(
    gateway: Gateway,
    live: &LiveService,
    library: &MediaService,
    services: &ChatServices,
    cluster: &ClusterHandle,
) -> Gateway {
    let registry = live.registry();
    registry.set_back_end(services.stream_back_end());

    let control = live.control_endpoints(gateway.state());
    let edges =
        live_service::edges::endpoints(gateway.state(), &cluster.mesh(), live.edge_server());
    let calls = crate::live::rtmp_sessions::endpoints(gateway.state(), live);
    let endpoints = library.endpoints().merge(control).merge(edges).merge(calls);
    gateway.with_endpoints(endpoints).with_files(live.files())
}

/// Lets the gateway serve owned rooms, and returns the task of their upkeep.
fn with_meetings(
    gateway: Gateway,
    shared: &SharedSettings,
    chat: &Chat,
    live: &LiveService,
    media: &MediaService,
) -> (Gateway, JoinHandle<()>) {
    let (context, library, playback) = media.assets();
    let meetings = meetings::Meetings::new(meetings::MeetingParts {
        context,
        chat: chat.clone(),
        library,
        playback,
        rooms: gateway.state().rooms_api.clone(),
        files: live.recordings(),
        registry: live.registry(),
        rtmp_port: live.rtmp_port(),
        policy: shared.owners.clone(),
    });
    let of_titles = meetings.clone();
    let gateway =
        gateway.with_short_link_titles(gateway::ShortLinkTitles(Arc::new(move |path, address| {
            Box::pin(of_titles.clone().title_of_short_link(path, address))
        })));
    (gateway.with_endpoints(meetings.endpoints()), spawn::task(meetings.run_upkeep()))
}

/// Begins to measure usage and to delete applications, and lets the gateway serve those and the
/// keys.
fn with_applications(
    gateway: Gateway,
    shared: &SharedSettings,
    live: &LiveService,
    media: &MediaService,
) -> (Gateway, UsageReporter) {
    let api = gateway.state().api.clone();
    applications::run_deletions(&api.log, live.recordings());
    let renditions = media.renditions.clone();
    let reporter = UsageReporter::start(
        &api.log,
        &shared.applications,
        Box::new(move || renditions.running()),
    );
    (gateway.with_endpoints(applications::endpoints(&api, &shared.applications)), reporter)
}

/// The routes for edges, which prefer a node that is ready.
fn edge_routes(live: &LiveService, process: &Arc<Process>) -> axum::Router {
    let process = Arc::clone(process);
    live.edge_server().router(Arc::new(move || {
        let process = Arc::clone(&process);
        Box::pin(async move { process.readiness().await == Some(Ok(())) })
    }))
}

/// Refuses what cannot work on this host, and makes the data directory. Returns the addresses for
/// media.
fn prepare_host(config: &mut Config) -> anyhow::Result<Vec<IpAddr>> {
    let addresses = crate::addresses::for_media(config);
    crate::preflight::refuse_root_on_foreign_data(&config.data)?;
    crate::preflight::check(config, &addresses)?;
    config.defects = crate::defects::find(config);
    config.close_open_access();
    crate::preflight::try_ports(config)?;

    std::fs::create_dir_all(&config.data)
        .with_context(|| format!("creating the data directory {}", config.data.display()))?;
    Ok(addresses)
}

async fn start_webhooks(
    config: &Config,
    shared: &SharedSettings,
    log: &LogClient,
) -> anyhow::Result<Webhooks> {
    config.check_event_archive()?;
    let webhooks = Webhooks::start(config.webhooks(), shared.keys.clone(), log)?;
    webhooks.registered().await;
    Ok(webhooks)
}

/// The task that serves HTTP.
struct HttpServer {
    task: JoinHandle<std::io::Result<()>>,
    stop: watch::Sender<bool>,
}

impl HttpServer {
    fn spawn(gateway: Gateway, listener: TcpListener, routes: axum::Router) -> Self {
        let (stop, stopped) = watch::channel(false);
        let serve = async move { gateway.serve(listener, routes, wait_for(stopped)).await };
        Self { task: spawn::task(serve), stop }
    }

    async fn stop_when_empty(self, mut gauges: watch::Receiver<NodeGauges>) {
        let empty = gauges.wait_for(|gauges| gauges.participants == 0);
        let _ = tokio::time::timeout(CLOSE_WITHIN, empty).await;
        self.stop.send_replace(true);
        if !self.task.is_finished() && tokio::time::timeout(CLOSE_WITHIN, self.task).await.is_err()
        {
            // No finding: the node is stopping.
            tracing::warn!("some sockets did not close in time");
        }
    }
}

fn start_process(
    config: &Config,
    shared: &SharedSettings,
    requests: &Requests,
    cluster: &ClusterHandle,
) -> anyhow::Result<Arc<Process>> {
    let site = config.cluster.site()?;
    let probe = readiness(requests, &shared.reason_to_wait);
    let process = Process::start(telemetry::build(), site, config.drain_s, probe, cluster);
    process.report_engines(crate::models::probe(config));
    process.report_configuration(crate::reload::probe(config), config.source.check_arguments());
    Ok(process)
}

fn readiness(requests: &Requests, reason_to_wait: &ReasonToWait) -> ReadinessProbe {
    let requests = requests.clone();
    let reason_to_wait = reason_to_wait.clone();
    Box::new(move || {
        let requests = requests.clone();
        let started = Option::clone(&reason_to_wait.get()).map_or(Ok(()), Err);
        Box::pin(async move {
            let (reply, answer) = oneshot::channel();
            requests.send(ControlLoopRequest::Api { call: AdminCall::Ready, reply }).await.ok()?;
            Some(answer.await.ok()?.and(started))
        })
    })
}

/// The gateway's clock: log time, so that one wrong clock expires no tokens.
fn clock(log: &LogClient) -> Clock {
    let log = log.clone();
    Clock::new(move || log.now())
}

fn operator_endpoints(
    admin: Arc<cluster_admin::Admin>,
    of_joining: Endpoints<()>,
    live: &LiveService,
) -> Endpoints<()> {
    cluster_admin::endpoints(admin).merge(of_joining).merge(live.endpoints())
}

fn start_admin(
    config: &Config,
    shared: &SharedSettings,
    cluster: &ClusterHandle,
    log: LogClient,
    store: &Store,
    process: &Arc<Process>,
    probe: MetricsProbe,
    mut upkeep: UpkeepSettings,
) -> anyhow::Result<Arc<cluster_admin::Admin>> {
    let warnings = shared.warnings.clone();
    let monitor = Monitor::start(probe, process, cluster.clone(), warnings, &config.data);
    upkeep.files.push(monitor.files());

    Ok(Arc::new(cluster_admin::Admin {
        monitor,
        upkeep: Upkeep::start(upkeep, cluster.clone(), &log, Arc::clone(process)),
        recordings_bucket: config.recordings_bucket()?,
        voters_max: config.cluster.voters_max(),
        cluster: cluster.clone(),
        log,
        store: store.clone(),
        data: config.data.clone(),
        keys: shared.keys.clone(),
        process: Arc::clone(process),
    }))
}

/// Delivers the last webhooks, ends the control of media, closes the log, then stops the media
/// threads and waits for them.
async fn shut(
    webhooks: &Webhooks,
    control: &JoinHandle<()>,
    cluster: &ClusterHandle,
    shards: &[sfu_shard::ShardHandle],
    threads: sfu_shard::Threads,
) -> anyhow::Result<()> {
    webhooks.drain(WEBHOOKS_WITHIN).await;
    control.abort();
    if let Err(error) = cluster.shutdown().await {
        // No finding: the node is stopping.
        tracing::error!(%error, "the log did not close cleanly; the next start repairs it");
    }
    crate::media::stop_shards(shards, threads).await?;
    tracing::info!("stopped");
    Ok(())
}

/// Opens the listener for HTTP, which it returns, and those for RTMPS and SRT.
async fn listen(
    config: &Config,
    addresses: &[IpAddr],
    tls: &Tls,
    live: &LiveService,
    metrics: &Metrics,
) -> anyhow::Result<TcpListener> {
    let address = config.http();
    let listener = TcpListener::bind(address).await;
    let listener = listener.with_context(|| format!("listening on {address}"))?;

    crate::live::listeners::start_rtmps(config, tls, live.rtmp_server()).await?;
    crate::live::listeners::start_srt(config, live).await?;
    announce(config, addresses, metrics);
    Ok(listener)
}

/// Chat's endpoints, and the tasks between them and the cluster.
fn start_chat(
    config: &Config,
    calls: rooms_signal::open_rooms::OpenRooms,
    gateway: &Gateway,
    cluster: &ClusterHandle,
    log: &LogClient,
    index: &im_search::Index,
) -> Chat {
    let config = chat_config(config, log, calls);
    let (mesh, cluster) = (cluster.mesh(), cluster.clone());
    let voters = move || {
        let nodes = cluster.status().nodes.into_iter();
        nodes.filter(|(_, (_, role))| *role == Role::Voter).map(|(node, _)| node).collect()
    };
    let (requests, events) = im_server::log::connect(log, &mesh, index.clone(), voters);
    im_server::log::run_removals(log);
    im_server::log::end_live_chats_with_rooms(log, config.live_in_calls);
    let chat = Chat::new(&gateway.state().api, config, requests, Mint::system());
    spawn::task(chat.clone().run(events));
    chat
}

fn start_library(
    config: &Config,
    gateway: &Gateway,
    cluster: &ClusterHandle,
    chat: &Chat,
    store: &Store,
    live: &Arc<LiveService>,
    shards: &[sfu_shard::ShardHandle],
    shared: &SharedSettings,
) -> anyhow::Result<MediaService> {
    let parts = crate::library::Parts {
        log: gateway.state().api.log.clone(),
        chat: chat.clone(),
        mesh: cluster.mesh(),
        store: store.clone(),
        api: gateway.state().api.clone(),
        keys: shared.keys.clone(),
        live: Arc::clone(live),
        live_api: gateway.state().live_api.clone(),
        shards: shards.to_vec(),
    };
    let library = MediaService::start(&config.library_settings(), parts)?;
    gateway.state().set_web_egresses(library.web_egresses());
    let reviews = library.stream_reviews();
    gateway.state().live_api.set_stream_reviews(move |stream| reviews.find(stream));
    Ok(library)
}

fn chat_config(
    config: &Config,
    log: &LogClient,
    calls: rooms_signal::open_rooms::OpenRooms,
) -> im_server::Config {
    im_server::Config {
        sign_up: config.chat.sign_up || config.dev,
        live_in_calls: !config.chat.live_in_calls_disabled,
        live_in_calls_open: config.chat.live_in_calls_open,
        calls_in_conversations: !config.chat.calls_disabled && config.room.auto_create,
        findable_by_default: config.chat.findable_by_default.or_else(|| config.dev.then_some(true)),
        oidc_session: config.chat.oidc.session(),
        oidc_unchecked_session: config.chat.oidc.unchecked_session(),
        node: log.node(),
        calls,
        offline_after: config.timeouts.offline(),
        limits: config.chat.limits.over(im_server::Limits::default()),
        ..im_server::Config::new(config.chat_secrets().current)
    }
}

fn gateway_config(
    config: &Config,
    shared: &SharedSettings,
    live: &LiveService,
    reloads: mpsc::Sender<ReloadRequest>,
    handoff: Handoff,
) -> gateway::Config {
    let all = [Codec::Opus, Codec::Vp8, Codec::H264, Codec::Vp9, Codec::Av1];
    let chosen: Vec<Codec> =
        config.rtc.codecs.iter().filter_map(|mime| Codec::from_mime(mime)).collect();
    gateway::Config {
        keys: shared.keys.clone(),
        dev: config.dev,
        region: config.cluster.region.clone(),
        reloads: Some(reloads),
        handoff,
        codecs: if chosen.is_empty() { all.to_vec() } else { chosen },
        brand: shared.brand.clone(),
        embed: shared.embed.clone(),
        rooms: shared.rooms.clone(),
        reason_to_wait: shared.reason_to_wait.clone(),
        live: gateway::config::LiveConfig {
            rtmp_port: live.rtmp_port(),
            quota: Quota {
                egresses: config.egress.active_per_key,
                minutes: config.egress.minutes_per_key,
            },
            origin: Some(live.origin()),
            images: config.images(),
            is_mixing_disabled: !live.has_worker(),
        },
        ..config.http_settings()
    }
}

fn announce(config: &Config, addresses: &[IpAddr], metrics: &Metrics) {
    let http = config.http();
    tracing::info!(%http, media = ?metrics.media_addresses(), ?addresses, "serving");
    for warning in config.warnings() {
        // Finding: configuration.
        tracing::warn!("{warning}");
    }
    if config.dev {
        let http = crate::cli::reached_here(http);
        tracing::info!("development mode: API key devkey, secret secret; open http://{http}/");
    }
}

/// Sends clients and encoders elsewhere when this node is removed from its cluster.
fn follow_removal(
    store: &Store,
    gateway: &Gateway,
    live: &LiveService,
    process: Arc<Process>,
) -> JoinHandle<()> {
    let api = gateway.state().clone();
    let streams = live.registry();
    spawn::task(store.clone().follow_removal(move |is_leaving| {
        api.set_leaving(is_leaving);
        streams.set_leaving(is_leaving);
        process.set_leaving(is_leaving);
    }))
}

/// Waits for the signal to stop, then for the participants to go; a second signal ends the wait.
async fn drain(
    config: &Config,
    gateway: &Gateway,
    gauges: &watch::Receiver<NodeGauges>,
    process: &Process,
    mut signals: StopSignals,
) {
    tokio::select! {
        () = signals.next() => {}
        () = process.restart_requested() => {}
    }
    let (participants, wait) = (gauges.borrow().participants, Duration::from_secs(config.drain_s));
    gateway.begin_drain();
    process.begin_drain();
    systemd::stopping(wait);
    tracing::info!(participants, seconds = wait.as_secs(), "draining: refusing new sessions");
    let empty = gateway::livekit::drain::until_empty(gateway.state(), wait);
    tokio::select! {
        _ = tokio::time::timeout(wait, empty) => {}
        () = signals.next() => tracing::info!("second signal: stopping now"),
    }
}

/// What a node cannot work without, beside its log.
struct NodeParts<'a> {
    dispatcher: JoinHandle<()>,
    control: &'a mut JoinHandle<()>,
    http: &'a mut HttpServer,
    threads: &'a sfu_shard::Threads,
}

/// Waits for `serving` to end, unless a part of the node fails first. Either way, the process has a
/// limited time to exit from then on.
async fn unless_failing(
    cluster: &ClusterHandle,
    mut parts: NodeParts<'_>,
    deadline: ExitDeadline,
    serving: impl Future<Output = ()>,
) -> anyhow::Result<()> {
    let error = tokio::select! {
        biased;
        error = failure::of_log(cluster) => error,
        error = failure::of_task("the log's dispatcher", &mut parts.dispatcher) => error,
        error = failure::of_task("the control loop", parts.control) => error,
        error = failure::of_task("the HTTP server", &mut parts.http.task) => error,
        error = failure::of_media(parts.threads) => error,
        () = serving => {
            deadline.start_for_stop(&cluster.faults());
            return Ok(());
        }
    };
    deadline.start_for_failure(&error);
    Err(error)
}

/// Transfers leadership, so that stopping this node needs no election timeout.
async fn transfer_leadership(cluster: &ClusterHandle) {
    let status = cluster.status();
    // Without a majority, and after its removal, there is nothing to hand over.
    if status.nodes.len() < 2 || status.leader.is_none() {
        return;
    }
    match cluster.drain().await {
        Ok(()) => tracing::debug!("another node leads"),
        // No finding: the node is stopping.
        Err(error) => tracing::warn!(%error, "leadership transfer failed"),
    }
}

async fn wait_for(mut stopped: watch::Receiver<bool>) {
    // An error means that the sender is gone, which is a stop as well.
    let _ = stopped.wait_for(|stopped| *stopped).await;
}

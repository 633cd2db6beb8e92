//! The life of a node: its start, its drain and its stop. The order of each is behaviour.
//!
//! **Start.** First comes the [`Base`]: the log, the keys, the webhooks and the store. The media
//! threads follow, with the live service and the control loop that direct them, and then TLS and
//! TURN. The parts start one after the other, each with what it needs of those before it: the
//! telephone, chat, calls, the library, streams, meetings, applications and operators. The
//! listeners open after them, and HTTP is served last.
//!
//! **Reload.** The settings of all parts are read first, so a refused reload changes nothing. They
//! are then applied in the order of the list in [`start`]. Streams come before the secrets, so that
//! an edge that is shut out gets no new keys.
//!
//! **Routes** are merged in the order of that list, and a stage of the stop begins in the reverse.
//!
//! **Drain.** New sessions are refused, and all parts send their clients away at once.
//!
//! **Stop.** The parts go through the [`Stage`]s, between the node's own steps:
//!
//! ```text
//! Maintenance → HangUp → transfer of leadership → Disconnect
//!   → together: [Tasks → Streams → Assets], Deliveries, the HTTP server
//!   → together: Flush, the store
//!   → the last webhooks → the control loop → the log → the media threads
//! ```

use std::{sync::Arc, time::Duration};

use cluster_admin::Process;
use cluster_http::{ApiState, handoff::Handoff, part::Stage};
use cluster_operators::OperatorService;
use cluster_raft::ClusterHandle;
use gateway::{Gateway, MeshForwarder};
use metrics_exporter_prometheus::PrometheusHandle;
use platform_runtime::spawn;
use tokio::{
    signal::unix::{Signal, SignalKind, signal},
    sync::mpsc,
    task::JoinHandle,
};

use crate::{
    accounts, admin,
    base::Base,
    boot, calls,
    chat::{self, ChatServices},
    config::Config,
    failure,
    host::Host,
    http::{self, HttpServer},
    library::MediaService,
    live,
    media::{self, Media},
    parts::Parts,
    phone,
    reload::Reloader,
    search_index::SearchIndexer,
    secrets::SecretHolders,
    signals::StopSignals,
    streams, systemd,
    telemetry::Metrics,
    titles::title_of,
    tls, turn, upkeep,
};

/// Webhooks still under way when the node stops get this long.
const WEBHOOKS_WITHIN: Duration = Duration::from_secs(5);

/// A node whose parts have started.
struct Running {
    parts: Arc<Parts>,
    api: ApiState,
    process: Arc<Process>,
    http: HttpServer,
    /// The tasks that follow reloads, and the node's removal from its cluster.
    followers: [JoinHandle<()>; 2],
    _turn: Option<sfu_turn::Turn>,
}

/// Runs a node until a stop signal.
///
/// # Errors
/// A port is taken, the system refuses threads or sockets, or something fails that the node cannot
/// work without.
pub(crate) async fn serve(mut config: Config, host: Host) -> anyhow::Result<()> {
    let addresses = boot::prepare_host(&mut config)?;
    let Host { mut signals, connections, recorder, simulation, exit_deadline } = host;
    let hangups = signal(SignalKind::hangup())?;
    let Some(mut base) = boot::start(config, addresses, simulation, &mut signals).await? else {
        return Ok(());
    };
    let mut media = Media::start(&base).await?;
    let mut node = start(&base, &media, connections, recorder, hangups).await?;
    systemd::ready(Arc::clone(&node.process), media.shards.clone());

    let serving = async {
        tokio::select! {
            () = signals.next() => {}
            () = node.process.restart_requested() => {}
        }
        let participants = media.gauges.borrow().participants;
        let wait = Duration::from_secs(base.config.drain_s);
        drain(&node.parts, &node.api, &node.process, participants, wait, &mut signals).await;
    };
    let outcome = tokio::select! {
        biased;
        error = failure::of_log(&base.cluster) => Err(error),
        error = failure::of_task("the log's dispatcher", &mut base.dispatcher) => Err(error),
        error = failure::of_task("the control loop", &mut media.control) => Err(error),
        error = failure::of_task("the HTTP server", &mut node.http.task) => Err(error),
        error = failure::of_media(&media.threads) => Err(error),
        () = serving => Ok(()),
    };

    // Either way, the process has a limited time to exit from now on.
    if let Err(error) = outcome {
        exit_deadline.start_for_failure(&error);
        return Err(error);
    }
    exit_deadline.start_for_stop(&base.cluster.faults());
    stop(&base, media, node).await
}

/// Starts the parts, and serves their routes and reloads.
async fn start(
    base: &Base,
    media: &Media,
    connections: Handoff,
    recorder: PrometheusHandle,
    hangups: Signal,
) -> anyhow::Result<Running> {
    let Base { config, cluster, log, shared, webhooks, .. } = base;
    let process = admin::start_process(base, &media.requests)?;
    let metrics =
        Metrics::new(recorder, &media.shards, &media.gauges, cluster, &process, &config.data);
    let tls = tls::start(config, log, cluster.mesh()).await?;
    let (turn, ice) = turn::start_on_node(base, media, &tls, &connections).await?;

    let (reloads, reload_requests) = mpsc::channel(1);
    let http = http::config(base, reloads, connections);
    let api = http.api_state(log.clone(), base.clock());
    let forwarder = Arc::new(MeshForwarder::new(cluster.mesh()));
    let rooms = calls::api(base, media, &api, &forwarder, ice);
    let live_api = streams::api(base, &media.live, &rooms);

    let phone = phone::start(base, media, &tls, &rooms, &live_api).await?;
    let indexer = SearchIndexer::start(config, log, &base.index)?;
    let chat = chat::start(base, &api, media.open_rooms.clone());
    let services = ChatServices::start(base, &chat)?;
    let calls = calls::start(base, media, &rooms, &live_api, &chat, &phone);
    let library = MediaService::start(base, &media.live, &media.shards, &live_api, &chat)?;
    let streams =
        streams::start(base, &media.live, &live_api, &calls, &services, &library, &process);
    let meetings = accounts::start_meetings(base, &rooms, &chat, &media.live, &library);
    let applications = accounts::start_applications(base, &api, &media.live, &library);
    let operators = OperatorService::start(&config.operators, &api, title_of)?;
    let listener = http::listen(base, &tls, &media.live, &metrics).await?;
    let probe = metrics.probe(media.live.registry(), config)?;
    let admin = admin::start(base, &process, probe, upkeep::settings(base, &tls, &services))?;
    let secrets = SecretHolders::new(base, &media.live, &services, &library, turn.as_ref());

    let parts = Parts::default()
        .with_settings(streams, live::settings)
        .with_settings(secrets.clone(), |next| Ok(next.clone()))
        .with_settings(shared.brand.clone(), |next| Ok(next.brand.load()?))
        .with_settings(shared.embed.clone(), |next| Ok(next.embed.load()?))
        .with_settings(meetings, |next| Ok(next.meetings.policy(next.dev)))
        .with_settings(calls, |next| Ok(next.room_policy()))
        .with_settings(phone, |next| Ok(next.sip.clone()))
        .with_settings(api.clone(), |next| Ok(next.gateway_limits()))
        .with_settings(chat, |next| Ok(chat::limits(next)))
        .with_settings(services, |next| Ok(next.clone()))
        .with_settings(library, |next| Ok(next.clone()))
        .with_settings(operators.clone(), |next| Ok(next.operators.clone()))
        .with(indexer)
        .with(applications)
        .with(admin::routes(base, &admin));
    let parts = Arc::new(parts);

    let gateway = Gateway::new(http, api.clone(), forwarder, parts.routes());
    let metrics = metrics.router(webhooks.clone(), media.live.registry(), admin);
    let http = HttpServer::spawn(gateway, listener, metrics);
    let reloader =
        Reloader { parts: Arc::clone(&parts), secrets, join: base.join.clone(), operators, tls };
    let reloader = spawn::task(reloader.run(config.clone(), hangups, reload_requests));
    let followers = [reloader, follow_removal(base, media, &api, &process)];
    Ok(Running { parts, api, process, http, followers, _turn: turn })
}

/// Sends clients and encoders elsewhere when this node is removed from its cluster.
fn follow_removal(
    base: &Base,
    media: &Media,
    api: &ApiState,
    process: &Arc<Process>,
) -> JoinHandle<()> {
    let api = api.clone();
    let streams = media.live.registry();
    let process = Arc::clone(process);
    spawn::task(base.store.clone().follow_removal(move |is_leaving| {
        api.set_leaving(is_leaving);
        streams.set_leaving(is_leaving);
        process.set_leaving(is_leaving);
    }))
}

/// Refuses new sessions, and waits for the clients to go; a second signal ends the wait.
async fn drain(
    parts: &Parts,
    api: &ApiState,
    process: &Process,
    participants: usize,
    wait: Duration,
    signals: &mut StopSignals,
) {
    api.begin_drain();
    process.begin_drain();
    systemd::stopping(wait);
    tracing::info!(participants, seconds = wait.as_secs(), "draining: refusing new sessions");
    tokio::select! {
        _ = tokio::time::timeout(wait, parts.drain(wait)) => {}
        () = signals.next() => tracing::info!("second signal: stopping now"),
    }
}

async fn stop(base: &Base, media: Media, node: Running) -> anyhow::Result<()> {
    let parts = &node.parts;
    node.followers.iter().for_each(JoinHandle::abort);
    parts.stop(&[Stage::Maintenance, Stage::HangUp]).await;
    transfer_leadership(&base.cluster).await;
    parts.stop(&[Stage::Disconnect]).await;
    tokio::join!(
        parts.stop(&[Stage::Tasks, Stage::Streams, Stage::Assets]),
        parts.stop(&[Stage::Deliveries]),
        node.http.stop_when_empty(media.gauges),
    );
    tokio::join!(base.store.stop(), parts.stop(&[Stage::Flush]));

    base.webhooks.drain(WEBHOOKS_WITHIN).await;
    media.control.abort();
    if let Err(error) = base.cluster.shutdown().await {
        // No finding: the node is stopping.
        tracing::error!(%error, "the log did not close cleanly; the next start repairs it");
    }
    media::stop_shards(&media.shards, media.threads).await?;
    tracing::info!("stopped");
    Ok(())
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

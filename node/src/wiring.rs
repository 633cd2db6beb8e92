//! Node startup and graceful shutdown (draining).

use std::{
    net::{IpAddr, SocketAddr, UdpSocket},
    sync::Arc,
    time::Duration,
};

use anyhow::Context;
use cluster::link::channel::Channel;
use gateway::{
    Clock, Gateway,
    auth::Keys,
    im::{self, Chat, Mint, Secret, resume_buffer::Close},
    webhook::Webhooks,
};
use live_origin::record::Recordings;
use proto::{egress::command::Quota, id::ShardId, media::Codec, unit::Bitrate};
use sfu_shard::api::{Command, ShardConfig};
use tokio::{
    net::TcpListener,
    signal::unix::{SignalKind, signal},
    sync::{mpsc, watch},
    task::JoinHandle,
};

use crate::{
    admin, chat,
    config::Config,
    control::{Control, NodeGauges, Parts, WorkerRequest, data_streams},
    egress::{self, Streams},
    ingress,
    live::{Origin, RecordingListeners},
    live_to_rtp::Transcoders,
    log_client::{self, ChatCommit},
    room_log::LogReplica,
    telemetry::Metrics,
    whep::Whep,
};

/// Requests of the gateway that may wait for the control loop.
const REQUESTS_MAX: usize = 16_384;
/// Capacity of chat's event queue to the gateway; commits wait when it is full.
const NOTICES_MAX: usize = 4_096;
/// The nodes' channel for data messages of calls.
const DATA: Channel = Channel(2);
/// Where bandwidth estimation starts: enough for 360p video at once, little enough for a phone.
const BWE_START: Bitrate = Bitrate::from_kbps(1_000);
/// Webhooks still under way when the node stops get this long.
const WEBHOOKS_WITHIN: Duration = Duration::from_secs(5);
/// Sockets that are still open after all clients were asked to leave get this long.
const CLOSE_WITHIN: Duration = Duration::from_secs(3);

/// Runs a node until a stop signal.
///
/// # Errors
/// A port is taken, or the system refuses threads or sockets.
pub(crate) async fn serve(config: Config) -> anyhow::Result<()> {
    std::fs::create_dir_all(&config.data)
        .with_context(|| format!("creating the data directory {}", config.data.display()))?;
    let addresses = node_addresses(&config);
    let log_client::LogClient { log, rooms, chat } =
        log_client::start(log_client::config(&config)?).await.context("starting the log")?;
    let shards = start_shards(&config, &addresses)?;
    let (handles, threads) = (shards.handles.clone(), shards.threads);
    let (gauges_out, gauges) = watch::channel(NodeGauges::default());
    let metrics =
        Metrics::start(shards.handles.clone(), gauges.clone(), log.clone(), config.data.clone())?;
    let clock = clock(log.clone());
    let origin = Origin::start(&config, &log).await?;
    let (registry, recordings) = (origin.registry.clone(), origin.recordings.clone());
    let worker = egress::worker(&config.egress.worker);
    let transcoders = Transcoders::new(worker.clone());
    let (whep, shard_events) =
        Whep::start(registry.clone(), transcoders.clone(), &shards.handles, shards.events);
    let api_config = gateway_config(&config, Streams::new(&origin, whep, log.node()));
    let webhooks = webhooks(&api_config, &clock)?;
    let (stop_sessions, sessions_stopped) = watch::channel(false);
    let (requests_out, requests) = mpsc::channel(REQUESTS_MAX);
    let calls = im::OpenRooms::default();
    let (egress_queues, worker_requests) =
        egress::start(worker, config.images(), registry.clone(), recordings.clone());
    let control = tokio::spawn(Control::run(Parts {
        replica: LogReplica::follow(log.clone(), rooms)?,
        shards: shards.handles,
        shard_events,
        requests,
        webhooks: webhooks.clone(),
        calls: calls.clone(),
        room_settings: config.room_settings(),
        auto_create: config.room.auto_create,
        node_lost_s: config.timeouts.node_lost_s,
        gauges: gauges_out,
        node_channels: data_streams::connect(&log, DATA),
        egress_queues,
        ingress_queues: ingress::start(registry, transcoders, &handles),
        stop: sessions_stopped,
    }));
    let gateway = Gateway::new(api_config, requests_out, clock);
    let chat_config = im::Config { calls, ..chat_config(&config, &log) };
    let chat = start_chat(chat_config, &gateway, (&log, chat), &webhooks);
    let (routes, files) = routes(&config, &log, origin, (&webhooks, worker_requests)).await?;
    let listener = listen(config.http()).await?;
    announce(&config, &addresses, &metrics);
    let routes = metrics.router(webhooks.clone()).merge(chat.router()).merge(routes);
    let server = HttpServer::spawn(gateway.clone().with_files(files), listener, routes);
    until_stopped(&config, &gateway, gauges.clone(), &log).await?;
    transfer_leadership(&log).await;
    chat.close_all(Close::Draining);
    stop_sessions.send_replace(true);
    let _ =
        tokio::time::timeout(CLOSE_WITHIN, gauges.clone().wait_for(|c| c.participants == 0)).await;
    drop(gateway);
    server.stop().await;
    finish(&recordings, &webhooks).await;
    control.abort();
    shut(&log).await;
    stop_shards(&handles);
    tokio::task::spawn_blocking(move || threads.join()).await?;
    tracing::info!("stopped");
    Ok(())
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
        Self { task: tokio::spawn(serve), stop }
    }

    async fn stop(self) {
        self.stop.send_replace(true);
        if tokio::time::timeout(CLOSE_WITHIN, self.task).await.is_err() {
            tracing::warn!("some sockets did not close in time");
        }
    }
}

/// The gateway's clock: log time, so that one wrong clock expires no tokens.
fn clock(log: cluster::ClusterHandle) -> Clock {
    Clock::new(move || log.now())
}

fn webhooks(api_config: &gateway::Config, clock: &Clock) -> anyhow::Result<Webhooks> {
    let to = api_config.webhook.clone().unwrap_or_default();
    Ok(Webhooks::new(to, api_config.keys.clone(), clock.clone())?)
}

/// Admin and stream routes, and stream files. Also starts the non-HTTP stream listeners.
async fn routes(
    config: &Config,
    log: &cluster::ClusterHandle,
    origin: Origin,
    (webhooks, requests): (&Webhooks, mpsc::Sender<WorkerRequest>),
) -> anyhow::Result<(axum::Router, gateway::sendfile::Files)> {
    let keys = config.keys.clone().into_iter().collect();
    let admin = admin::router(log.clone(), config.data.clone(), keys, config.warnings());
    let listeners = RecordingListeners { webhooks: webhooks.clone(), requests };
    let (live, files) = origin.open(config, listeners).await?;
    Ok((admin.merge(live), files))
}

/// Finishes recordings and sends their webhooks. What takes too long is finished by the next start.
async fn finish(recordings: &Recordings, webhooks: &Webhooks) {
    if tokio::time::timeout(CLOSE_WITHIN, recordings.close()).await.is_err() {
        tracing::warn!("some recordings were not finished in time; the next start does it");
    }
    webhooks.drain(WEBHOOKS_WITHIN).await;
}

async fn shut(log: &cluster::ClusterHandle) {
    if let Err(error) = log.shutdown().await {
        tracing::error!(%error, "the log did not close cleanly; the next start repairs it");
    }
}

async fn listen(address: SocketAddr) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.with_context(|| format!("listening on {address}"))
}

/// Chat's endpoints, and the tworker_requests between them and the log.
fn start_chat(
    config: im::Config,
    gateway: &Gateway,
    (log, news): (&cluster::ClusterHandle, mpsc::Receiver<Vec<ChatCommit>>),
    webhooks: &Webhooks,
) -> Chat {
    let (requests_out, requests) = mpsc::channel(REQUESTS_MAX);
    let (notices_out, notices) = mpsc::channel(NOTICES_MAX);
    chat::start(log, requests, news, notices_out);
    let chat = Chat::new(gateway, config, requests_out, Mint::system());
    tokio::spawn(chat.clone().run(notices));
    tokio::spawn(chat.clone().end_with_calls(webhooks.closed_rooms()));
    chat
}

fn chat_config(config: &Config, log: &cluster::ClusterHandle) -> im::Config {
    let secret = if config.chat.secret.is_empty() {
        // One configured key is one text; whatever it is, every node of the cluster has it.
        let keys: String =
            config.keys.iter().map(|(key, secret)| format!("{key}: {secret}\n")).collect();
        Secret::derived(keys.as_bytes())
    } else {
        Secret::from(config.chat.secret.as_bytes())
    };
    im::Config {
        sign_up: config.chat.sign_up || config.dev,
        live_in_calls: !config.chat.live_in_calls_disabled,
        live_in_calls_open: config.chat.live_in_calls_open,
        node: log.node(),
        offline_after: config.timeouts.offline(),
        limits: config.chat.limits.over(im::Limits::default()),
        ..im::Config::new(secret)
    }
}

fn start_shards(config: &Config, addresses: &[IpAddr]) -> anyhow::Result<sfu_shard::Shards> {
    let shards = config.shards();
    let tcp = (!config.rtc.tcp_disabled).then(|| config.ice_tcp());
    let at = |port: u16| addresses.iter().map(|ip| SocketAddr::new(*ip, port)).collect::<Vec<_>>();
    let configs = (0..shards).map(|shard| ShardConfig {
        shard: ShardId(shard),
        shards,
        udp: config.udp(shard),
        announce: at(config.udp(shard).port()),
        announce_tcp: tcp.map(|tcp| at(tcp.port())).unwrap_or_default(),
        bwe_start: Some(BWE_START),
        timeouts: config.rtc.timeouts(),
    });
    Ok(sfu_shard::start(configs.collect(), tcp)?)
}

fn gateway_config(config: &Config, streams: Streams) -> gateway::Config {
    let all = [Codec::Opus, Codec::Vp8, Codec::H264, Codec::Vp9, Codec::Av1];
    let chosen: Vec<Codec> =
        config.rtc.codecs.iter().filter_map(|mime| Codec::from_mime(mime)).collect();
    let usual = gateway::rate_limit::Limits::default();
    let limits = gateway::rate_limit::Limits {
        sockets_max: config.limit.sockets_max,
        send_timeout: config.timeouts.write(),
        joins: gateway::rate_limit::Rate {
            per_second: config.limit.joins_per_second,
            ..usual.joins
        },
        ..usual
    };
    gateway::Config {
        keys: config.keys.clone().into_iter().collect::<Keys>(),
        dev: config.dev,
        behind_proxy: config.behind_proxy,
        ice_servers: config
            .rtc
            .ice_servers
            .iter()
            .map(|server| gateway::IceServer {
                urls: server.urls.clone(),
                username: server.username.clone(),
                credential: server.credential.clone(),
            })
            .collect(),
        enable_remote_unmute: config.room.enable_remote_unmute,
        webhook: (!config.webhook.urls.is_empty()).then(|| gateway::Webhook {
            api_key: config.webhook.api_key.clone(),
            urls: config.webhook.urls.clone(),
        }),
        codecs: if chosen.is_empty() { all.to_vec() } else { chosen },
        room_defaults: config.room_settings(),
        live: gateway::egress::LiveConfig {
            rtmp_port: config.rtmp().port(),
            quota: Quota {
                egresses: config.egress.active_per_key,
                minutes: config.egress.minutes_per_key,
            },
            origin: Some(Arc::new(streams)),
            images: config.images(),
            is_mixing_disabled: egress::worker(&config.egress.worker).is_none(),
        },
        limits,
        ..gateway::Config::default()
    }
}

/// The addresses advertised to clients: those configured, else the bound one, else the machine's
/// own.
fn node_addresses(config: &Config) -> Vec<IpAddr> {
    if !config.rtc.node_ips.is_empty() {
        return config.rtc.node_ips.clone();
    }
    let bind = config.media_bind();
    if !bind.is_unspecified() {
        return vec![bind];
    }
    let loopback = IpAddr::from([127, 0, 0, 1]);
    // Connecting a UDP socket sends nothing: it only worker_requests the routing table which
    // address would be used.
    let own = UdpSocket::bind((bind, 0))
        .and_then(|socket| socket.connect(("192.0.2.1", 9)).and_then(|()| socket.local_addr()));
    match own {
        // On a developer's machine the browser may sit on either side.
        Ok(own) if config.dev && own.ip() != loopback => vec![own.ip(), loopback],
        Ok(own) => vec![own.ip()],
        Err(error) => {
            tracing::warn!(%error, "cannot determine the machine's own address; set rtc.node_ips");
            vec![loopback]
        }
    }
}

fn announce(config: &Config, addresses: &[IpAddr], metrics: &Metrics) {
    let http = config.http();
    tracing::info!(%http, media = ?metrics.media_addresses(), ?addresses, "serving");
    for warning in config.warnings() {
        tracing::warn!("{warning}");
    }
    if config.dev {
        tracing::info!("development mode: API key devkey, secret secret; open http://{http}/");
    }
}

/// Waits for the signal to stop, then for the rooms to empty; a second signal ends the wait.
async fn drain(
    config: &Config,
    gateway: &Gateway,
    mut gauges: watch::Receiver<NodeGauges>,
) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    tokio::select! {
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
    }
    gateway.begin_drain();
    let participants = gauges.borrow().participants;
    let wait = Duration::from_secs(config.drain_s);
    tracing::info!(participants, seconds = wait.as_secs(), "draining: refusing new sessions");
    let empty = gauges.wait_for(|gauges| gauges.participants == 0);
    tokio::select! {
        _ = tokio::time::timeout(wait, empty) => {}
        _ = terminate.recv() => tracing::info!("second signal: stopping now"),
        _ = interrupt.recv() => tracing::info!("second signal: stopping now"),
    }
    Ok(())
}

/// Waits until the node has drained.
///
/// # Errors
/// The log or its disk failed: what the disk holds is not known any more, and a fresh start reads
/// it.
async fn until_stopped(
    config: &Config,
    gateway: &Gateway,
    gauges: watch::Receiver<NodeGauges>,
    log: &cluster::ClusterHandle,
) -> anyhow::Result<()> {
    let mut failed = log.failed();
    tokio::select! {
        drained = drain(config, gateway, gauges) => drained,
        _ = failed.wait_for(|failed| *failed) => {
            anyhow::bail!("the log or the disk under it has failed")
        }
    }
}

/// Transfers leadership, so that stopping this node needs no election timeout.
async fn transfer_leadership(log: &cluster::ClusterHandle) {
    let status = log.status();
    // Without a majority, and after its removal, there is nothing to hand over.
    if status.nodes.len() < 2 || status.leader.is_none() {
        return;
    }
    match log.drain().await {
        Ok(()) => tracing::debug!("another node leads"),
        Err(error) => tracing::warn!(%error, "leadership transfer failed"),
    }
}

async fn wait_for(mut stopped: watch::Receiver<bool>) {
    // An error means that the sender is gone, which is a stop as well.
    let _ = stopped.wait_for(|stopped| *stopped).await;
}

/// Stops the media threads; they close their peers first.
fn stop_shards(shards: &[sfu_shard::ShardHandle]) {
    for shard in shards {
        if shard.send(Command::Stop).is_err() {
            tracing::warn!(shard = shard.shard.0, "media thread did not accept the stop command");
        }
    }
}

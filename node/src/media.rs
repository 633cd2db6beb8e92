//! The start of the media threads and of the services that direct them.

use std::{
    net::{IpAddr, SocketAddr},
    sync::Arc,
};

use cluster_raft::ClusterHandle;
use im_core::open_rooms::OpenRooms;
use live_service::LiveService;
use platform_runtime::spawn;
use proto::{id::ShardId, unit::Bitrate};
use rooms_control::{IngressRequest, NodeGauges, RelayChannels, TapRequest};
use sfu_shard::api::{ShardCommand, ShardConfig};
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
};

use crate::{base::Base, config::Config};

/// Requests of the gateway that may wait for the control loop.
const REQUESTS_MAX: usize = 16_384;
/// Requests of egress or ingress workers that may wait for it.
const WORKER_REQUESTS_MAX: usize = 1_024;
/// Where bandwidth estimation starts: enough for 360p video at once, little enough for a phone.
const BWE_START: Bitrate = Bitrate::from_kbps(1_000);

/// The media threads, and the two services that direct them: live streams and the control loop.
pub(crate) struct Media {
    pub(crate) shards: Vec<sfu_shard::ShardHandle>,
    pub(crate) threads: sfu_shard::Threads,
    pub(crate) tcp: sfu_shard::TcpHandoff,
    pub(crate) routes: watch::Receiver<Vec<sfu_turn::protocol::Route>>,
    pub(crate) live: Arc<LiveService>,
    pub(crate) control: JoinHandle<()>,
    pub(crate) requests: rooms_signal::node_api::Requests,
    pub(crate) open_rooms: OpenRooms,
    pub(crate) gauges: watch::Receiver<NodeGauges>,
    pub(crate) stop_sessions: watch::Sender<bool>,
    pub(crate) phone_links: RoomLinks,
}

/// How the telephone reaches the media of rooms.
#[derive(Clone)]
pub(crate) struct RoomLinks {
    pub(crate) taps: mpsc::Sender<TapRequest>,
    pub(crate) sessions: mpsc::Sender<IngressRequest>,
    pub(crate) addresses: Vec<IpAddr>,
}

impl Media {
    pub(crate) async fn start(base: &Base) -> anyhow::Result<Self> {
        let Base { config, addresses, cluster, log, store, shared, webhooks, .. } = base;
        let sfu_shard::Shards { handles: shards, events, threads, tcp_handoff: tcp, .. } =
            start_shards(config, addresses)?;
        let (gauges_out, gauges) = watch::channel(NodeGauges::default());
        let (taps, tap_requests) = mpsc::channel(WORKER_REQUESTS_MAX);
        let (sessions, ingress_requests) = mpsc::channel(WORKER_REQUESTS_MAX);
        let own = crate::addresses::of_this_node(config, addresses);
        let phone_links = RoomLinks {
            taps: taps.clone(),
            sessions: sessions.clone(),
            // Unlike ICE, SIP names one address, and a cluster's domain may lead to another node.
            addresses: if config.cluster.names_others() { own.clone() } else { addresses.clone() },
        };
        let parts = live_service::Parts {
            rtmp: crate::live::listeners::open_rtmp(config).await?,
            log: log.clone(),
            api_keys: shared.keys.clone(),
            mesh: cluster.mesh(),
            store: store.clone(),
            webhooks: webhooks.clone(),
            shards: shards.clone(),
            shard_events: events,
            taps,
            sessions,
            member_url: member_url(cluster.clone()),
            mp4: media_package::MP4_DEMUXERS,
        };
        let (live, shard_events) =
            LiveService::start(crate::live::settings(config)?, parts).await?;
        let (stop_sessions, stop) = watch::channel(false);
        let (requests, queued) = mpsc::channel(REQUESTS_MAX);
        let open_rooms = OpenRooms::default();
        let relay =
            RelayChannels::connect(&cluster.mesh(), &shards, &own, &config.rtc.relay_addresses);
        let routes = relay.media_addresses();
        let control = rooms_control::start(rooms_control::ControlParts {
            log: log.clone(),
            shards: shards.clone(),
            shard_events,
            requests: queued,
            webhooks: webhooks.clone(),
            calls: Arc::new(open_rooms.clone()),
            room_policy: shared.rooms.clone(),
            media_addresses: describe_ports(config, addresses),
            node_lost_s: config.timeouts.node_lost_s,
            gauges: gauges_out,
            node_channels: rooms_control::connect(&cluster.mesh()),
            relay,
            tap_requests,
            ingress_requests,
            stop,
        });
        Ok(Self {
            shards,
            threads,
            tcp,
            routes,
            live: Arc::new(live),
            control,
            requests,
            open_rooms,
            gauges,
            stop_sessions,
            phone_links,
        })
    }
}

/// Where clients are told to send media, for operators.
fn describe_ports(config: &Config, addresses: &[IpAddr]) -> String {
    let name = |ip: &IpAddr| {
        let reach = if platform_outbound::is_private(*ip) { " (a private address)" } else { "" };
        format!("{ip}{reach}")
    };
    let hosts = addresses.iter().map(name).collect::<Vec<_>>().join(" or ");
    let udp = match (config.udp(0).port(), config.udp(config.shards() - 1).port()) {
        (first, last) if first == last => format!("port {first}"),
        (first, last) => format!("ports {first} to {last}"),
    };
    let tcp = config.ice_tcp().map(|tcp| format!(" or TCP port {}", tcp.port()));
    format!("{hosts}, at UDP {udp}{}", tcp.unwrap_or_default())
}

/// Where clients are sent to reach this node, as the cluster's membership has it.
fn member_url(cluster: ClusterHandle) -> Box<dyn Fn() -> String + Send + Sync> {
    Box::new(move || {
        cluster
            .status()
            .nodes
            .remove(&cluster.node())
            .map(|(member, _)| member.http)
            .unwrap_or_default()
    })
}

pub(crate) fn start_shards(
    config: &Config,
    addresses: &[IpAddr],
) -> anyhow::Result<sfu_shard::Shards> {
    let shards = config.shards();
    let tcp = config.ice_tcp();
    let at = |port: u16| addresses.iter().map(|ip| SocketAddr::new(*ip, port)).collect::<Vec<_>>();
    let tcp_ports = tcp.into_iter().flat_map(|tcp| [tcp.port(), config.turn.tcp_port]);
    let tcp_ports = tcp_ports.filter(|port| *port != 0);
    let configs = (0..shards).map(|shard| ShardConfig {
        shard: ShardId(shard),
        shards,
        udp: config.udp(shard),
        announce: at(config.udp(shard).port()),
        announce_tcp: tcp_ports.clone().flat_map(at).collect(),
        bwe_start: Some(BWE_START),
        timeouts: config.rtc.timeouts(),
    });
    Ok(sfu_shard::start(configs.collect(), tcp)?)
}

/// Stops the media threads; they close their peers first.
pub(crate) async fn stop_shards(
    shards: &[sfu_shard::ShardHandle],
    threads: sfu_shard::Threads,
) -> anyhow::Result<()> {
    for shard in shards {
        if shard.send(ShardCommand::Stop).is_err() {
            // No finding: the node is stopping.
            tracing::warn!(shard = shard.shard.0, "media thread did not accept the stop command");
        }
    }
    spawn::blocking(move || threads.join()).await?;
    Ok(())
}

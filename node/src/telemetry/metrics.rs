//! Metrics: collects a scrape from the recorder, the control loop, the shards, the cluster and the
//! kernel. [`platform_metrics`] names and describes them.

use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

use anyhow::Context as _;
use axum::{Router, routing::get};
use cluster_admin::{
    Admin, FAULT_KINDS, MetricsProbe, Process,
    health::verdict::{FindingCounts, Vitals, count_findings},
};
use cluster_mesh::Peers;
use cluster_raft::{Status, WRITE_BOUNDS_US};
use live_origin::StreamRegistry;
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};
use proto::level::Level;
use rooms_control::NodeGauges;
use rooms_webhooks::{WebhookCounts, Webhooks};
use rustix::fs::{StatVfs, statvfs};
use sfu_shard::{
    ShardHandle,
    metrics::{DropReason, LATENCY_BOUNDS_US, ShardMetrics},
};
use tokio::sync::watch;

use super::{
    exposition::{Exposition, Histogram},
    process::ProcessStats,
    readings,
    symptoms::Symptoms,
    version,
};
use crate::{clock::log_time, config::Config};

static RECORDER: OnceLock<PrometheusHandle> = OnceLock::new();

/// The sources of the node's metrics.
#[derive(Clone)]
pub(crate) struct Metrics {
    recorder: PrometheusHandle,
    shards: Vec<ShardHandle>,
    gauges: watch::Receiver<NodeGauges>,
    log: cluster_raft::ClusterHandle,
    process: Arc<Process>,
    /// The data folder.
    data: PathBuf,
    /// Seconds since the Unix epoch.
    started_at: u64,
}

impl Metrics {
    /// Gathers the sources.
    pub(crate) fn new(
        recorder: PrometheusHandle,
        shards: &[ShardHandle],
        gauges: &watch::Receiver<NodeGauges>,
        log: &cluster_raft::ClusterHandle,
        process: &Arc<Process>,
        data: &Path,
    ) -> Self {
        Self {
            recorder,
            shards: shards.to_vec(),
            gauges: gauges.clone(),
            log: log.clone(),
            process: Arc::clone(process),
            data: data.to_owned(),
            started_at: log_time().as_secs(),
        }
    }

    /// The route `/metrics`.
    pub(crate) fn router(
        self,
        webhooks: Webhooks,
        streams: StreamRegistry,
        admin: Arc<Admin>,
    ) -> Router {
        let scrape = move || async move { self.render(webhooks.counts(), &streams, &admin).await };
        Router::new().route("/metrics", get(scrape))
    }

    /// Reads the metrics for the node's own figures and vitals, and looks for what is wrong.
    ///
    /// # Errors
    /// The settings of TLS are invalid.
    pub(crate) fn probe(
        &self,
        streams: StreamRegistry,
        config: &Config,
    ) -> anyhow::Result<MetricsProbe> {
        let has_tls = crate::tls::settings(config)?.is_enabled();
        let needs_ffmpeg = config.media.tasks.run_steps;
        let (metrics, symptoms) = (self.clone(), Symptoms::default());

        Ok(Box::new(move || {
            let scrape = metrics.collect(&streams, statvfs(&metrics.data).ok());
            let others =
                metrics.log.members().into_iter().filter(|node| *node != metrics.log.node());
            let peers = others.map(|node| node.0).collect();
            let read = (readings::reading(&scrape), readings::vitals(&scrape, peers, has_tls));

            symptoms.look_at(&scrape);
            if needs_ffmpeg {
                crate::models::look_for_ffmpeg();
            }
            read
        }))
    }

    /// Renders a scrape in Prometheus' text format.
    async fn render(
        &self,
        webhooks: WebhookCounts,
        streams: &StreamRegistry,
        admin: &Arc<Admin>,
    ) -> String {
        // A disk that hangs must not hold back the metric that says so.
        let data = self.data.clone();
        let disk = self.process.ask_disk(move || statvfs(&data).ok());
        let (disk, findings) = tokio::join!(disk, admin.finding_counts());

        let log = &admin.log;
        let mut scrape = self.collect(streams, disk.flatten());
        if let Some(findings) = findings {
            collect_findings(&mut scrape, &findings);
        }
        collect_webhooks(&mut scrape, webhooks);
        let backed_up_at = log.state().last_backup.map_or(0, |backup| backup.at.as_secs());
        scrape.count("stoa_backup_last_success_timestamp_seconds", &[], backed_up_at);
        scrape.count("stoa_meeting_standings", &[], log.state().standings.count() as u64);
        self.collect_faults(&mut scrape);
        scrape.zero_missing_counters();
        scrape.to_string()
    }

    fn collect(&self, streams: &StreamRegistry, disk: Option<StatVfs>) -> Exposition {
        let status = self.log.status();
        let mut scrape = Exposition::from_recorder(&self.recorded(&status));
        collect_process(&mut scrape, self.started_at);
        self.collect_disk(&mut scrape, disk);
        collect_rooms(&mut scrape, *self.gauges.borrow());
        collect_streams(&mut scrape, streams);
        collect_raft(&mut scrape, &status);
        scrape.count("stoa_feature_level", &[], self.log.level().0.into());
        scrape.count("stoa_feature_level_supported", &[], Level::MAX.0.into());
        collect_links(&mut scrape, &status, &self.log.mesh().peers().borrow());
        collect_shards(&mut scrape, &self.shards);
        scrape
    }

    /// The recorder's text, with relay series for exactly the cluster's other nodes: a removed one
    /// must not count as down for ever.
    fn recorded(&self, status: &Status) -> String {
        let mut labels = Vec::new();
        for node in status.nodes.keys().filter(|node| **node != status.node) {
            rooms_control::register_relay_metrics(*node);
            labels.push(format!("{{node=\"{}\"", node.0));
        }
        let is_current = |line: &&str| {
            !line.contains("{node=") || labels.iter().any(|label| line.contains(label))
        };
        self.recorder.render().split_inclusive('\n').filter(is_current).collect()
    }

    /// Where the shards listen, for the start-up log.
    #[must_use]
    pub(crate) fn media_addresses(&self) -> Vec<SocketAddr> {
        self.shards.iter().map(|shard| shard.udp).collect()
    }

    fn collect_faults(&self, scrape: &mut Exposition) {
        let faults = self.process.faults();
        for kind in FAULT_KINDS {
            let count = faults.iter().filter(|fault| fault.kind == kind).count();
            scrape.count("stoa_data_faults", &[("kind", kind)], count as u64);
        }
    }

    fn collect_disk(&self, scrape: &mut Exposition, disk: Option<StatVfs>) {
        scrape.count("stoa_data_needed_bytes", &[], self.log.needed_free_bytes());
        if let Some(disk) = disk {
            scrape.count("stoa_data_free_bytes", &[], disk.f_bavail.saturating_mul(disk.f_frsize));
            scrape.count("stoa_data_size_bytes", &[], disk.f_blocks.saturating_mul(disk.f_frsize));
        }
    }
}

/// The route `/metrics` of an edge.
///
/// # Errors
/// No recorder is installed.
pub(crate) fn edge_metrics(
    shards: Vec<ShardHandle>,
    streams: StreamRegistry,
) -> anyhow::Result<Router> {
    let recorder = recorder()?;
    let started_at = log_time().as_secs();
    let symptoms = Arc::new(Symptoms::default());
    let render = move || async move {
        let mut scrape = Exposition::from_recorder(&recorder.render());
        collect_process(&mut scrape, started_at);
        collect_streams(&mut scrape, &streams);
        collect_shards(&mut scrape, &shards);

        symptoms.look_at(&scrape);
        let notices = cluster_admin::notices_of_parts();
        let vitals = Vitals { notices, ..readings::vitals(&scrape, Vec::new(), false) };
        collect_findings(&mut scrape, &count_findings(&vitals.findings(log_time().as_secs())));
        scrape.zero_missing_counters();
        scrape.to_string()
    };
    Ok(Router::new().route("/metrics", get(render)))
}

/// Installs the recorder of this process; what is counted before is lost.
pub(super) fn install_recorder() -> anyhow::Result<()> {
    let recorder = PrometheusBuilder::new().install_recorder()?;
    RECORDER.get_or_init(|| recorder);
    register_series();
    Ok(())
}

/// The recorder of this process.
///
/// # Errors
/// None is installed.
pub(crate) fn recorder() -> anyhow::Result<&'static PrometheusHandle> {
    RECORDER.get().context("telemetry has not started")
}

/// Starts the recorder's gauges and labelled counters at zero.
pub(crate) fn register_series() {
    for name in [
        "stoa_gateway_sessions",
        "stoa_im_sockets",
        "stoa_live_remote_streams",
        "stoa_egress_active",
        "stoa_tls_certificate_expiry_timestamp_seconds",
        "stoa_config_restart_required",
    ] {
        metrics::gauge!(name).increment(0.0);
    }
    metrics::gauge!("stoa_turn_allocations", "transport" => "udp").increment(0.0);
    for (name, label, values) in [
        ("stoa_gateway_data_refused_total", "why", &["content", "permission", "size"][..]),
        (
            "stoa_data_tracks_refused_total",
            "why",
            &["invalid", "limit", "log", "permission", "subscriptions"],
        ),
        ("stoa_config_reloads_total", "outcome", &["ok", "failed"]),
        (
            "stoa_cluster_join_requests_total",
            "outcome",
            &["accepted", "refused", "rate_limited", "deferred"],
        ),
        ("stoa_gateway_forwards_total", "outcome", &["forwarded"]),
        ("stoa_im_searches_total", "method", &["index", "scan"]),
        ("stoa_live_frames_dropped_total", "output", &["hls", "recording", "push", "viewer"]),
        ("stoa_migrations_total", "outcome", &["migrated", "unsupported"]),
        ("stoa_turn_relayed_bytes_total", "direction", &["in", "out"]),
        ("stoa_turn_connections_total", "protocol", &["turn", "ice_tcp"]),
        ("stoa_turn_refused_total", "reason", &["malformed", "password"]),
    ] {
        for value in values {
            metrics::counter!(name, label => *value).increment(0);
        }
    }
}

fn collect_process(scrape: &mut Exposition, started_at: u64) {
    let ProcessStats { cpu_us, memory_bytes, files, files_max } = ProcessStats::read();
    scrape.count("stoa_build_info", &[("version", version())], 1);
    scrape.count("process_start_time_seconds", &[], started_at);
    scrape.seconds("process_cpu_seconds_total", &[], cpu_us);
    scrape.count("process_resident_memory_bytes", &[], memory_bytes);
    scrape.count("process_open_fds", &[], files);
    scrape.count("process_max_fds", &[], files_max);
}

fn collect_findings(scrape: &mut Exposition, findings: &FindingCounts) {
    // So that a sum is 0 while all is well, and is missing only while that is not known.
    scrape.count("stoa_findings", &[("kind", "none"), ("severity", "ok")], 0);
    for ((name, severity), count) in findings {
        scrape.count("stoa_findings", &[("kind", name), ("severity", severity.name())], *count);
    }
}

fn collect_shards(scrape: &mut Exposition, shards: &[ShardHandle]) {
    for shard in shards {
        let number = shard.shard.0.to_string();
        collect_packets(scrape, &number, &shard.counters);
        collect_times(scrape, &number, &shard.counters);
    }
}

fn collect_rooms(scrape: &mut Exposition, gauges: NodeGauges) {
    scrape.count("stoa_rooms", &[], gauges.rooms as u64);
    scrape.count("stoa_participants", &[], gauges.participants as u64);
    scrape.count("stoa_tracks", &[], gauges.tracks as u64);
    scrape.count("stoa_subscriptions", &[], gauges.subscriptions as u64);
}

fn collect_streams(scrape: &mut Exposition, streams: &StreamRegistry) {
    let viewers: usize = streams.list().iter().map(|stream| stream.viewers).sum();
    scrape.count("stoa_live_streams", &[], streams.published().len() as u64);
    scrape.count("stoa_live_viewers", &[], viewers as u64);
    scrape.count("stoa_edge_viewers", &[], streams.edge_viewers());
}

fn collect_webhooks(scrape: &mut Exposition, counts: WebhookCounts) {
    let WebhookCounts { sent, refused, dropped, set_aside } = counts;
    let results =
        [("sent", sent), ("refused", refused), ("dropped", dropped), ("set_aside", set_aside)];
    for (result, count) in results {
        scrape.count("stoa_webhooks_total", &[("result", result)], count);
    }
}

fn collect_raft(scrape: &mut Exposition, status: &Status) {
    let applied = status.applied.unwrap_or(0);
    let committed = status.committed_by_leader.max(status.committed).unwrap_or(0);
    for (name, value) in [
        ("stoa_cluster_has_leader", status.leader.is_some().into()),
        ("stoa_cluster_is_leader", (status.leader == Some(status.node)).into()),
        ("stoa_cluster_term", status.term),
        ("stoa_cluster_leader_changes_total", status.leader_changes),
        ("stoa_cluster_apply_lag_entries", committed.saturating_sub(applied)),
        ("stoa_raft_applied_index", applied),
        ("stoa_wal_entries_total", status.log.entries),
        ("stoa_wal_fsyncs_total", status.log.syncs),
        ("stoa_wal_written_bytes_total", status.log.bytes),
        ("stoa_row_segments", status.segments.count),
        ("stoa_row_segments_bytes", status.segments.bytes),
    ] {
        scrape.count(name, &[], value);
    }
    for (name, times) in
        [("stoa_raft_write_seconds", &status.writes), ("stoa_wal_fsync_seconds", &status.syncs)]
    {
        let (counts, sum_us) = (&times.buckets, times.sum_us);
        scrape.histogram(name, &[], &Histogram { bounds_us: &WRITE_BOUNDS_US, counts, sum_us });
    }
}

fn collect_links(scrape: &mut Exposition, status: &Status, linked: &Peers) {
    let (mut peers, mut reached) = (0, 0);
    for node in status.nodes.keys().filter(|node| **node != status.node) {
        let is_reached = u64::from(linked.contains_key(node));
        scrape.count("stoa_cluster_peer_reached", &[("node", &node.0.to_string())], is_reached);
        peers += 1;
        reached += is_reached;
    }
    scrape.count("stoa_cluster_peers", &[], peers);
    scrape.count("stoa_cluster_peers_reached", &[], reached);
}

fn collect_packets(scrape: &mut Exposition, shard: &str, counters: &ShardMetrics) {
    let (shard, feedback) = (("shard", shard), &counters.feedback);
    for (name, incoming, outgoing) in [
        ("stoa_media_packets_total", &counters.received.packets, &counters.sent.packets),
        ("stoa_media_bytes_total", &counters.received.bytes, &counters.sent.bytes),
        ("stoa_rtcp_nacks_total", &feedback.nacks_in, &feedback.nacks_out),
        ("stoa_rtcp_plis_total", &feedback.plis_in, &feedback.plis_out),
    ] {
        scrape.count(name, &[shard, ("direction", "incoming")], incoming.get());
        scrape.count(name, &[shard, ("direction", "outgoing")], outgoing.get());
    }
    for (name, value) in [
        ("stoa_rtp_received_total", counters.rtp_in.packets.get()),
        ("stoa_rtp_forwarded_total", counters.forwarded.packets.get()),
        ("stoa_rtp_cross_shard_total", counters.cross_shard.packets.get()),
        ("stoa_rtp_lost_total", feedback.lost.get()),
        ("stoa_peer_panics_total", counters.panics.get()),
        ("stoa_peers", counters.peers.get()),
    ] {
        scrape.count(name, &[shard], value);
    }
    for (by, packets) in [
        ("rtx", &feedback.recovered_rtx),
        ("red", &feedback.recovered_red),
        ("fec", &feedback.recovered_fec),
    ] {
        scrape.count("stoa_rtp_recovered_total", &[shard, ("by", by)], packets.get());
    }
    for (reason, dropped) in DropReason::ALL.iter().zip(&counters.dropped) {
        let labels = [shard, ("reason", reason.label())];
        scrape.count("stoa_media_dropped_total", &labels, dropped.get());
    }
}

/// Shards count latencies in buckets of their own: a recorder call for each packet costs too much.
fn collect_times(scrape: &mut Exposition, shard: &str, counters: &ShardMetrics) {
    let (shard, feedback) = (("shard", shard), &counters.feedback);
    for (mode, us) in [("user", &counters.cpu_user_us), ("system", &counters.cpu_system_us)] {
        scrape.seconds("stoa_media_thread_cpu_seconds_total", &[shard, ("mode", mode)], us.get());
    }
    let (sum_us, count) = (feedback.rtt_us_sum.get(), feedback.rtt_count.get());
    scrape.summary("stoa_rtt_seconds", &[shard], sum_us, count);
    let counts: Vec<u64> = counters.latency.iter().map(|bucket| bucket.get()).collect();
    let sum_us = counters.latency_us_sum.get();
    let latency = Histogram { bounds_us: &LATENCY_BOUNDS_US, counts: &counts, sum_us };
    scrape.histogram("stoa_forward_latency_seconds", &[shard], &latency);
}

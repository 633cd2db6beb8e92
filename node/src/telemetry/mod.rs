//! Logs and metrics.

mod counters;
mod gauges;
mod log;
mod version;

use std::{fmt::Write as _, net::SocketAddr, path::PathBuf};

use metrics::{counter, describe_counter, describe_gauge, gauge};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};
use sfu_shard::{
    ShardHandle,
    counters::{Counters, Drop, LATENCY_BOUNDS_US},
};
use tokio::sync::watch;

use self::gauges::Process;
pub(crate) use self::{log::start_log, version::version};
use crate::{clock::log_time, control::Census};

/// The node's figures in the Prometheus text format.
#[derive(Clone)]
pub(crate) struct Figures {
    recorder: PrometheusHandle,
    shards: Vec<ShardHandle>,
    census: watch::Receiver<Census>,
    log: cluster::Handle,
    /// Where the node keeps its files.
    data: PathBuf,
    /// Seconds since the Unix epoch.
    started_at: u64,
}

impl Figures {
    /// Starts recording.
    ///
    /// # Errors
    /// A recorder is already installed.
    pub(crate) fn start(
        shards: Vec<ShardHandle>,
        census: watch::Receiver<Census>,
        log: cluster::Handle,
        data: PathBuf,
    ) -> anyhow::Result<Self> {
        let recorder = PrometheusBuilder::new().install_recorder()?;
        describe();
        counters::register();
        Ok(Self { recorder, shards, census, log, data, started_at: log_time().as_secs() })
    }

    /// Renders every figure as it is now.
    #[must_use]
    pub(crate) fn render(&self) -> String {
        let census = *self.census.borrow();
        set("livekit_room_total", census.rooms);
        set("livekit_participant_total", census.participants);
        set("livekit_track_published_total", census.tracks);
        set("livekit_track_subscribed_total", census.subscriptions);
        for shard in &self.shards {
            record(shard.shard.0, &shard.counters);
        }
        record_log(&self.log);
        record_process();
        let mut text = self.recorder.render();
        for shard in &self.shards {
            // Writing to a string does not fail.
            let _ = render_latency(&mut text, shard.shard.0, &shard.counters);
        }
        gauges::render(&mut text, &self.log, &self.data, self.started_at);
        text
    }

    /// Where the shards listen, for the start-up log.
    #[must_use]
    pub(crate) fn media_addresses(&self) -> Vec<SocketAddr> {
        self.shards.iter().map(|shard| shard.udp).collect()
    }
}

#[expect(clippy::cast_precision_loss, reason = "a gauge of a count")]
fn set(name: &'static str, value: usize) {
    gauge!(name).set(value as f64);
}

fn record_log(log: &cluster::Handle) {
    let status = log.status();
    counter!("stoa_log_entries_total").absolute(status.log.entries);
    counter!("stoa_log_syncs_total").absolute(status.log.syncs);
    counter!("stoa_log_bytes_total").absolute(status.log.bytes);
    counter!("stoa_log_applied").absolute(status.applied.unwrap_or(0));
}

#[expect(clippy::cast_precision_loss, reason = "a gauge of a count")]
fn record_process() {
    let Process { ticks, memory_bytes, .. } = Process::read();
    counter!("stoa_process_cpu_microseconds_total").absolute(ticks * 10_000);
    gauge!("stoa_process_resident_bytes").set(memory_bytes as f64);
}

fn describe() {
    describe_counter!("stoa_log_entries_total", "Entries of the log made durable here.");
    describe_counter!("stoa_log_syncs_total", "Syncs of the log to disk.");
    describe_counter!("stoa_log_bytes_total", "Bytes written to the log.");
    describe_counter!("stoa_log_applied", "The last entry of the log that is applied here.");
    describe_counter!("stoa_process_cpu_microseconds_total", "CPU time of the whole process.");
    describe_gauge!("stoa_process_resident_bytes", "Memory of the process.");
    describe_gauge!("livekit_room_total", "Open rooms.");
    describe_gauge!("livekit_participant_total", "Participants on this node.");
    describe_gauge!("livekit_track_published_total", "Tracks published on this node.");
    describe_gauge!("livekit_track_subscribed_total", "Subscriptions served by this node.");
    describe_counter!("livekit_packet_total", "Datagrams by direction.");
    describe_counter!("livekit_packet_bytes", "Bytes of datagrams by direction.");
    describe_counter!("livekit_nack_total", "Negative acknowledgements by direction.");
    describe_counter!("livekit_pli_total", "Key frame requests by direction.");
    describe_counter!("stoa_rtp_received_total", "RTP packets of publishers.");
    describe_counter!("stoa_rtp_forwarded_total", "RTP packets written to subscribers.");
    describe_counter!("stoa_rtp_relayed_total", "RTP packets handed to other shards.");
    describe_counter!("stoa_rtp_lost_total", "RTP packets of publishers that never arrived.");
    describe_counter!(
        "stoa_rtp_repaired_total",
        "RTP packets of publishers that came back, by way."
    );
    describe_counter!("stoa_rtt_microseconds_sum", "Sum of measured round trip times.");
    describe_counter!("stoa_rtt_microseconds_count", "Number of measured round trip times.");
    describe_counter!("stoa_dropped_total", "What was thrown away, by reason.");
    describe_counter!("stoa_shard_cpu_microseconds_total", "CPU time of a media thread, by mode.");
    describe_counter!("stoa_peer_panics_total", "Peers lost to a fault in their protocol stack.");
    describe_gauge!("stoa_peers", "Transport endpoints of a media thread.");
    describe_gauge!("stoa_mixes", "Rooms that this node mixes.");
}

#[expect(clippy::cast_precision_loss, reason = "a gauge of a count")]
fn record(shard: u8, counters: &Counters) {
    let shard = shard.to_string();
    let set = |name: &'static str, label: &'static str, of: &'static str, value: u64| {
        counter!(name, "shard" => shard.clone(), label => of).absolute(value);
    };
    set("livekit_packet_total", "direction", "incoming", counters.received.packets.get());
    set("livekit_packet_total", "direction", "outgoing", counters.sent.packets.get());
    set("livekit_packet_bytes", "direction", "incoming", counters.received.bytes.get());
    set("livekit_packet_bytes", "direction", "outgoing", counters.sent.bytes.get());
    set("livekit_nack_total", "direction", "incoming", counters.feedback.nacks_in.get());
    set("livekit_nack_total", "direction", "outgoing", counters.feedback.nacks_out.get());
    set("livekit_pli_total", "direction", "incoming", counters.feedback.plis_in.get());
    set("livekit_pli_total", "direction", "outgoing", counters.feedback.plis_out.get());
    set("stoa_rtp_repaired_total", "by", "resent", counters.feedback.resent.get());
    set("stoa_rtp_repaired_total", "by", "repeated", counters.feedback.repeated.get());
    set("stoa_rtp_repaired_total", "by", "parity", counters.feedback.recovered.get());
    set("stoa_shard_cpu_microseconds_total", "mode", "user", counters.cpu_user_us.get());
    set("stoa_shard_cpu_microseconds_total", "mode", "system", counters.cpu_system_us.get());
    let plain = |name: &'static str, value: u64| {
        counter!(name, "shard" => shard.clone()).absolute(value);
    };
    plain("stoa_rtp_received_total", counters.rtp_in.packets.get());
    plain("stoa_rtp_forwarded_total", counters.forwarded.packets.get());
    plain("stoa_rtp_relayed_total", counters.relayed.packets.get());
    plain("stoa_rtp_lost_total", counters.feedback.lost.get());
    plain("stoa_rtt_microseconds_sum", counters.feedback.rtt_us_sum.get());
    plain("stoa_rtt_microseconds_count", counters.feedback.rtt_count.get());
    plain("stoa_peer_panics_total", counters.panics.get());
    for (reason, dropped) in Drop::ALL.iter().zip(&counters.dropped) {
        set("stoa_dropped_total", "reason", reason.label(), dropped.get());
    }
    gauge!("stoa_peers", "shard" => shard).set(counters.peers.get() as f64);
}

/// The shards count latencies in buckets of their own: recording each packet elsewhere would cost
/// too much.
#[expect(clippy::cast_precision_loss, reason = "bounds of a few digits")]
fn render_latency(text: &mut String, shard: u8, counters: &Counters) -> std::fmt::Result {
    const NAME: &str = "stoa_forward_latency_seconds";
    if shard == 0 {
        writeln!(text, "# HELP {NAME} From the receiving to the sending system call.")?;
        writeln!(text, "# TYPE {NAME} histogram")?;
    }
    let mut total = 0;
    let bounds = LATENCY_BOUNDS_US.iter().map(|us| (*us as f64 / 1e6).to_string());
    for (bound, bucket) in bounds.chain(["+Inf".to_owned()]).zip(&counters.latency) {
        total += bucket.get();
        writeln!(text, "{NAME}_bucket{{shard=\"{shard}\",le=\"{bound}\"}} {total}")?;
    }
    let sum = counters.latency_us_sum.get() as f64 / 1e6;
    writeln!(text, "{NAME}_sum{{shard=\"{shard}\"}} {sum}")?;
    writeln!(text, "{NAME}_count{{shard=\"{shard}\"}} {total}")
}

//! Metrics of the links to one node.

use metrics::{counter, gauge};
use proto::id::NodeId;
use sfu_shard::api::LinkStats;

/// Starts a node's series at zero, unless they exist.
pub fn register_relay_metrics(node: NodeId) {
    count(node, &LinkStats::default());
    for name in ["stoa_relay_up", "stoa_relay_rtt_seconds", "stoa_relay_shed_encodings"] {
        gauge!(name, "node" => node.0.to_string()).increment(0.0);
    }
}

/// Adds one shard's counts.
pub(super) fn count(node: NodeId, stats: &LinkStats) {
    let node = ("node", node.0.to_string());
    for (direction, bytes, packets) in [
        ("in", stats.bytes_received, stats.packets_received),
        ("out", stats.bytes_sent, stats.packets_sent),
    ] {
        let labels = [node.clone(), ("direction", direction.to_owned())];
        counter!("stoa_relay_bytes_total", &labels).increment(bytes);
        counter!("stoa_relay_packets_total", &labels).increment(packets);
    }
    let labels = [node];
    counter!("stoa_relay_lost_total", &labels).increment(stats.lost);
    counter!("stoa_relay_retransmitted_total", &labels).increment(stats.retransmitted);
    counter!("stoa_relay_dropped_total", &labels).increment(stats.dropped);
}

/// Sets the gauges from the statistics of all shards.
pub(super) fn set_gauges(node: NodeId, total: &LinkStats) {
    let labels = [("node", node.0.to_string())];
    gauge!("stoa_relay_up", &labels).set(u8::from(is_up(total)));
    gauge!("stoa_relay_rtt_seconds", &labels).set(total.round_trip.unwrap_or_default());
    gauge!("stoa_relay_shed_encodings", &labels).set(u32::try_from(total.shed).unwrap_or(u32::MAX));
}

pub(super) const fn is_up(total: &LinkStats) -> bool {
    total.up > 0 && total.down == 0
}

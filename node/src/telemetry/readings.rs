//! What the line of health and the day of figures take from a scrape.

use cluster_admin::health::{
    figures::{Counters, Gauges, Reading},
    verdict::{Certificate, Disk, Vitals},
};

use super::exposition::Exposition;

pub(super) fn reading(scrape: &Exposition) -> Reading {
    let sum = |name: &str| scrape.sum(name, "");
    let size_bytes = sum("stoa_data_size_bytes");

    let gauges = Gauges {
        participants: sum("stoa_participants"),
        viewers: sum("stoa_live_viewers") + sum("stoa_edge_viewers"),
        connections: sum("stoa_im_sockets") + sum("stoa_gateway_sessions"),
        memory_bytes: sum("process_resident_memory_bytes"),
        disk_percent: 100.0 * (size_bytes - sum("stoa_data_free_bytes")) / size_bytes.max(1.0),
        changes_behind: sum("stoa_cluster_apply_lag_entries"),
    };
    let counters = Counters {
        joins_failed: sum("stoa_gateway_joins_refused_total"),
        reconnects: sum("stoa_gateway_resumes_total"),
        packets_received: sum("stoa_rtp_received_total"),
        packets_lost: sum("stoa_rtp_lost_total"),
        round_trip_seconds: sum("stoa_rtt_seconds_sum"),
        round_trips: sum("stoa_rtt_seconds_count"),
        sent_bytes: scrape.sum("stoa_media_bytes_total", "direction=\"outgoing\""),
        messages: sum("stoa_im_messages_total"),
        cpu_seconds: sum("process_cpu_seconds_total"),
        write_seconds: sum("stoa_raft_write_seconds_sum"),
        writes: sum("stoa_raft_write_seconds_count"),
        log_syncs: sum("stoa_wal_fsyncs_total"),
    };
    Reading { gauges, counters }
}

/// The vitals that are metrics. `peers` are the other members.
pub(super) fn vitals(scrape: &Exposition, mut peers: Vec<u16>, has_tls: bool) -> Vitals {
    let count = |name: &str| whole(scrape.sum(name, ""));
    let disk = Disk {
        free_bytes: count("stoa_data_free_bytes"),
        size_bytes: count("stoa_data_size_bytes"),
        needed_bytes: count("stoa_data_needed_bytes"),
    };
    let certificate = match count("stoa_tls_certificate_expiry_timestamp_seconds") {
        0 if has_tls => Certificate::Missing,
        0 => Certificate::Off,
        end_s => Certificate::Until(end_s),
    };
    peers.retain(|peer| scrape.sum("stoa_relay_up", &format!("node=\"{peer}\"")) < 1.0);

    Vitals {
        applied: count("stoa_raft_applied_index"),
        disk: (disk.size_bytes > 0).then_some(disk),
        open_files: count("process_open_fds"),
        open_files_max: count("process_max_fds"),
        certificate,
        media_links_down: peers,
        rooms: count("stoa_rooms"),
        participants: count("stoa_participants"),
        viewers: count("stoa_live_viewers") + count("stoa_edge_viewers"),
        ..Vitals::default()
    }
}

#[expect(clippy::cast_possible_truncation, reason = "these metrics are whole numbers")]
const fn whole(value: f64) -> u64 {
    value as u64
}

//! Released metric names, which dashboards and alerts rely on. Each repeats the samples of the
//! metric that replaced it.

use platform_metrics::MetricKind;

/// A released name, with its type, unit and label values.
pub(super) struct Alias {
    pub(super) name: &'static str,
    pub(super) kind: MetricKind,
    /// The name of the samples that it repeats.
    pub(super) of: &'static str,
    /// Its units in one of theirs.
    pub(super) scale: f64,
    /// Their label values, and its own for them.
    pub(super) label_values: &'static [(&'static str, &'static str)],
}

impl Alias {
    const fn counter(name: &'static str, of: &'static str) -> Self {
        Self { name, kind: MetricKind::Counter, of, scale: 1.0, label_values: &[] }
    }

    const fn gauge(name: &'static str, of: &'static str) -> Self {
        Self { kind: MetricKind::Gauge, ..Self::counter(name, of) }
    }

    const fn micros(name: &'static str, of: &'static str) -> Self {
        Self { scale: 1e6, ..Self::counter(name, of) }
    }
}

pub(super) const ALIASES: &[Alias] = &[
    Alias::micros("stoa_process_cpu_microseconds_total", "process_cpu_seconds_total"),
    Alias::micros("stoa_shard_cpu_microseconds_total", "stoa_media_thread_cpu_seconds_total"),
    Alias::micros("stoa_rtt_microseconds_sum", "stoa_rtt_seconds_sum"),
    Alias::counter("stoa_rtt_microseconds_count", "stoa_rtt_seconds_count"),
    Alias::counter("stoa_log_applied", "stoa_raft_applied_index"),
    Alias {
        label_values: &[("rtx", "resent"), ("red", "repeated"), ("fec", "parity")],
        ..Alias::counter("stoa_rtp_repaired_total", "stoa_rtp_recovered_total")
    },
    Alias::gauge("stoa_process_resident_bytes", "process_resident_memory_bytes"),
    Alias::counter("stoa_log_entries_total", "stoa_wal_entries_total"),
    Alias::counter("stoa_log_syncs_total", "stoa_wal_fsyncs_total"),
    Alias::counter("stoa_log_bytes_total", "stoa_wal_written_bytes_total"),
    Alias::gauge("livekit_room_total", "stoa_rooms"),
    Alias::gauge("livekit_participant_total", "stoa_participants"),
    Alias::gauge("livekit_track_published_total", "stoa_tracks"),
    Alias::gauge("livekit_track_subscribed_total", "stoa_subscriptions"),
    Alias::counter("stoa_rooms_closed_unheard_total", "stoa_room_close_events_dropped_total"),
    Alias::counter("stoa_data_relays_lost_total", "stoa_data_node_messages_lost_total"),
    Alias::counter("livekit_packet_total", "stoa_media_packets_total"),
    Alias::counter("livekit_packet_bytes", "stoa_media_bytes_total"),
    Alias::counter("stoa_dropped_total", "stoa_media_dropped_total"),
    Alias::counter("stoa_rtp_relayed_total", "stoa_rtp_cross_shard_total"),
    Alias::counter("livekit_nack_total", "stoa_rtcp_nacks_total"),
    Alias::counter("livekit_pli_total", "stoa_rtcp_plis_total"),
    Alias::counter(
        "stoa_gateway_limits_forgotten_total",
        "stoa_gateway_rate_limit_evictions_total",
    ),
    Alias::counter("stoa_chat_reads_refused_total", "stoa_im_reads_refused_total"),
    Alias::counter("stoa_im_relays_dropped_total", "stoa_im_node_messages_dropped_total"),
    Alias::counter("stoa_chat_relays_lost_total", "stoa_im_node_messages_lost_total"),
    Alias::counter("stoa_im_relays_unreadable_total", "stoa_im_node_messages_malformed_total"),
    Alias::counter("stoa_im_live_onlookers_refused_total", "stoa_im_live_readers_refused_total"),
    Alias::counter("stoa_live_streams_untold_total", "stoa_live_streams_unannounced_total"),
    Alias::gauge("stoa_live_copies", "stoa_live_remote_streams"),
    Alias::counter("stoa_live_copies_refused_total", "stoa_live_remote_streams_refused_total"),
    Alias::counter("stoa_live_recoders_refused_total", "stoa_live_transcoders_refused_total"),
    Alias::counter(
        "stoa_live_recoder_frames_dropped_total",
        "stoa_live_transcoder_frames_dropped_total",
    ),
    Alias::counter("stoa_rtmp_crowded_total", "stoa_rtmp_address_limited_total"),
    Alias::gauge("stoa_mixes", "stoa_egress_active"),
    Alias::counter("stoa_mixer_deaths_total", "stoa_egress_worker_exits_total"),
    Alias::counter("stoa_mixer_frames_total", "stoa_egress_worker_frames_total"),
    Alias::counter("stoa_mixer_frames_late_total", "stoa_egress_worker_frames_late_total"),
    Alias::counter("stoa_mixer_packets_dropped_total", "stoa_egress_worker_packets_dropped_total"),
    Alias::counter("stoa_recording_bytes_total", "stoa_recording_written_bytes_total"),
    Alias::counter("stoa_recorded_bytes_total", "stoa_recording_finished_bytes_total"),
];

//! The table of Prometheus metrics. `/metrics` shows these, and docs/reference/metrics.md is
//! generated from them.
//!
//! Names follow Prometheus' conventions: base units, and `_total` on counters only. Dashboards
//! and alerts rely on them, so a name that the last release's manual lists stays, unless
//! nothing can count it any more.
#![no_std]

/// The type of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricKind {
    /// Only rises, from zero at the start of the node.
    Counter,
    /// Rises and falls.
    Gauge,
    /// Cumulative buckets, with `_sum` and `_count`.
    Histogram,
    /// `_sum` and `_count`, without quantiles.
    Summary,
}

impl MetricKind {
    /// Its name in a `# TYPE` line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Counter => "counter",
            Self::Gauge => "gauge",
            Self::Histogram => "histogram",
            Self::Summary => "summary",
        }
    }
}

/// A metric family.
#[derive(Clone, Copy, Debug)]
pub struct Metric {
    pub name: &'static str,
    /// Its type.
    pub kind: MetricKind,
    /// The names of its labels.
    pub labels: &'static [&'static str],
    /// The text of its `# HELP` line.
    pub help: &'static str,
}

impl Metric {
    /// Every metric, in the order of the table.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        SECTIONS.iter().flat_map(|(_, metrics)| *metrics)
    }
}

macro_rules! metrics {
    ($($title:literal { $($kind:ident $name:ident($($label:ident),*) $help:literal)* })*) => {
        /// Every metric, under the heading that it has in the manual.
        pub const SECTIONS: &[(&str, &[Metric])] = &[$(($title, &[$(Metric {
            name: stringify!($name),
            kind: MetricKind::$kind,
            labels: &[$(stringify!($label)),*],
            help: $help,
        }),*])),*];
    };
}

metrics! {
    "Process" {
        Gauge stoa_build_info(version) "Always 1."
        Gauge process_start_time_seconds() "Start, as Unix time."
        Counter process_cpu_seconds_total() "User and system CPU time."
        Gauge process_resident_memory_bytes() "Resident memory."
        Gauge process_open_fds() "Open files and sockets."
        Gauge process_max_fds() "Limit of open files."
        Gauge stoa_data_free_bytes() "Free disk space under the data folder."
        Gauge stoa_data_size_bytes() "Size of that file system."
        Gauge stoa_data_needed_bytes() "Free disk space below which that file system counts as full."
        Gauge stoa_findings(kind, severity) "What is wrong, as the health says: at this node, or with the whole cluster."
        Gauge stoa_data_faults(kind) "What is wrong with the data, disk and links, or was in the last day."
        Counter stoa_log_lines_suppressed_total() "Repeated warnings and refusals not logged."
        Counter stoa_config_reloads_total(outcome) "Reloads: ok or failed."
        Gauge stoa_config_restart_required() "Changed keys that wait for a restart."
        Counter stoa_trace_spans_total() "Sampled spans."
        Counter stoa_trace_spans_exported_total() "Those exported; the rest are queued or lost."
    }
    "Cluster" {
        Gauge stoa_cluster_has_leader() "1 while a known leader has a majority; at 0 writes fail."
        Gauge stoa_cluster_is_leader() "1 while this node leads."
        Gauge stoa_feature_level() "The cluster's feature level."
        Gauge stoa_feature_level_supported() "This program's highest."
        Counter stoa_cluster_join_requests_total(outcome) "Requests of new nodes."
        Counter stoa_job_attempts_total(kind, outcome) "Attempts here: done, failed or released."
        Counter stoa_log_commands_screened_out_total() "Commands refused before they reached the log."
        Counter stoa_log_reads_refused_total() "Requests refused because the node was behind or stood aside."
        Counter stoa_log_disk_full_refusals_total() "Commands refused because the disks are full."
        Counter stoa_cluster_voters_replaced_total() "Dead voters that this leader has replaced."
        Counter stoa_log_screening_overflows_total() "Commands beyond the queue of their sender."
        Counter stoa_log_stale_reads_total() "Answers for which the node could not catch up with the log."
        Counter stoa_log_subscription_overflows_total() "Consumers that fell behind the log."
        Gauge stoa_cluster_term() "Raft term."
        Counter stoa_cluster_leader_changes_total() "Leader changes seen."
        Gauge stoa_cluster_peers() "Other nodes."
        Gauge stoa_cluster_peers_reached() "Other nodes with a link."
        Gauge stoa_cluster_peer_reached(node) "1 while linked."
        Gauge stoa_cluster_apply_lag_entries() "Entries committed but not applied here."
        Gauge stoa_raft_applied_index() "Last entry applied here."
        Histogram stoa_raft_write_seconds() "From proposing a command to applying it here."
        Counter stoa_wal_entries_total() "Entries written to the write-ahead log."
        Counter stoa_wal_fsyncs_total() "Syncs of the write-ahead log."
        Histogram stoa_wal_fsync_seconds() "From writing to the write-ahead log to the end of its sync."
        Counter stoa_wal_written_bytes_total() "Bytes written to the write-ahead log."
        Gauge stoa_row_segments() "Files that hold the rows of messages."
        Gauge stoa_row_segments_bytes() "Size of the files that hold the rows of messages."
    }
    "Rooms" {
        Gauge stoa_rooms() "Open rooms."
        Gauge stoa_participants() "Participants on this node."
        Gauge stoa_tracks() "Tracks published here."
        Gauge stoa_subscriptions() "Subscriptions served here."
        Counter stoa_rooms_split_total() "Rooms split over nodes that cannot relay media."
        Counter stoa_revocations_refused_total() "Token revocations beyond the limit of a room or the cluster."
        Counter stoa_participant_forwards_refused_total() "Calls of ForwardParticipant beyond the limit of a participant."
        Counter stoa_room_links_refused_total() "Links beyond 16 of a room."
        Counter stoa_history_sessions_evicted_total() "Sessions that a limit removed from the history of calls before their time."
        Counter stoa_application_refusals_total() "Requests that a limit of their application has refused."
        Counter stoa_application_limit_refusals_total(application, limit) "The same, by who and why."
        Counter stoa_usage_dropped_total() "Counts of usage that were lost, because too many waited for a leader."
        Counter stoa_history_reports_dropped_total() "Batches of samples that did not reach the history of calls."
        Counter stoa_sessions_too_slow_total() "Sessions ended by a full event queue."
        Counter stoa_data_node_messages_lost_total() "Data messages lost between nodes."
    }
    "Agents" {
        Gauge stoa_agent_workers() "Agent workers connected to this node."
        Gauge stoa_agent_jobs(state) "Jobs of the cluster: waiting or running."
        Counter stoa_agent_offers_total(outcome) "Offers here: accepted, declined or unanswered."
        Counter stoa_agent_refusals_total(limit) "Limits reached: workers, pools, dispatches, jobs or orders."
    }
    "Media" {
        Gauge stoa_peers(shard) "WebRTC peers."
        Counter stoa_peer_panics_total(shard) "Peers closed by a panic."
        Counter stoa_media_packets_total(shard, direction) "Datagrams."
        Counter stoa_media_bytes_total(shard, direction) "Bytes of datagrams."
        Counter stoa_media_dropped_total(shard, reason) "Packets and messages dropped."
        Counter stoa_media_thread_cpu_seconds_total(shard, mode) "CPU time."
        Counter stoa_rtp_received_total(shard) "Packets from publishers."
        Counter stoa_rtp_forwarded_total(shard) "Packets to subscribers."
        Counter stoa_rtp_cross_shard_total(shard) "Packets to other shards."
        Counter stoa_rtp_lost_total(shard) "Publishers' packets never received."
        Counter stoa_rtp_recovered_total(shard, by) "Packets recovered by rtx, red or fec."
        Counter stoa_rtcp_nacks_total(shard, direction) "NACKs."
        Counter stoa_rtcp_plis_total(shard, direction) "Key frame requests."
        Summary stoa_rtt_seconds(shard) "Round-trip times."
        Histogram stoa_forward_latency_seconds(shard)
            "From receiving to sending, without the wait for a frame's end."
        Counter stoa_shard_commands_refused_total() "Commands beyond a shard's queue."
    }
    "HTTP and signalling" {
        Counter stoa_migrations_total(outcome) "Sessions of other nodes that resumed here: `migrated`, or why not."
        Gauge stoa_gateway_sessions() "Signalling sessions."
        Counter stoa_descriptors_refused_total()
            "Connections of any protocol, and requests, refused near the limit of open files."
        Counter stoa_gateway_connections_refused_total()
            "TCP connections over the limit, WebSockets apart."
        Counter stoa_gateway_sockets_refused_total() "Signalling sockets refused."
        Counter stoa_gateway_sockets_slow_total() "Signalling sockets that did not drain."
        Counter stoa_gateway_joins_limited_total() "Joins over the rate limit."
        Counter stoa_gateway_joins_refused_total() "Joins refused for token or state."
        Gauge stoa_meeting_standings() "Visits and removals that meetings remember. From 131 072 on, no visit is added."
        Counter stoa_doors_refused_total() "Changes of a lock, a waiting room or breakout rooms that a limit refused."
        Counter stoa_gateway_resumes_total() "Attempts to resume a session after its signalling broke."
        Counter stoa_gateway_forwards_total(outcome) "Requests for a session on another node."
        Counter stoa_gateway_whip_refused_total() "WHIP and WHEP sessions refused."
        Counter stoa_gateway_requests_refused_total() "Requests beyond the node's queue."
        Counter stoa_gateway_requests_slow_total() "HTTP requests that timed out."
        Counter stoa_gateway_track_waits_refused_total() "Calls that did not wait for a track, because 100 of their room do."
        Counter stoa_gateway_frames_delayed_total() "Frames delayed by the rate limit."
        Counter stoa_gateway_frames_malformed_total() "Unreadable signalling frames."
        Counter stoa_gateway_candidates_malformed_total() "Unreadable ICE candidates."
        Counter stoa_gateway_missed_dropped_total() "Events not kept for a resume."
        Counter stoa_gateway_data_refused_total(why) "Data messages refused."
        Counter stoa_gateway_data_blobs_refused_total() "Requests for data blobs beyond a limit."
        Counter stoa_data_tracks_refused_total(why) "Data tracks and their subscriptions refused."
        Counter stoa_gateway_rate_limit_evictions_total() "Evictions from a full rate limiter."
        Counter stoa_webhooks_total(result) "Webhooks sent, refused, dropped, or set aside."
        Counter stoa_board_changes_refused_total() "Changes of whiteboards that a limit refused."
        Counter stoa_owned_rooms_refused_total() "New owned rooms and short links that a limit refused."
        Counter stoa_short_link_misses_total() "Codes of short links that were tried and belong to no room."
        Counter stoa_rest_requests_limited_total() "REST requests over the rate limit."
    }
    "Operators" {
        Counter stoa_operators_refused_total() "Operators not added: there are 1000."
        Counter stoa_oidc_requests_refused_total() "Sign-ins refused: the provider has 32 requests."
        Counter stoa_trail_entries_dropped_total() "Actions not recorded: too many at once."
        Counter stoa_trail_entries_displaced_total() "Entries that newer ones pushed out early."
    }
    "Chat" {
        Counter stoa_im_messages_total()
            "Messages stored. Every node counts all: take the maximum."
        Gauge stoa_im_sockets() "Chat sockets."
        Counter stoa_im_guests_total() "Sockets opened without an account."
        Counter stoa_im_sockets_refused_total() "Sockets refused for token, limit or draining."
        Counter stoa_im_sessions_resumed_total() "Sessions resumed."
        Counter stoa_im_sessions_slow_total() "Sockets that did not drain."
        Counter stoa_im_frames_limited_total() "Frames over the rate limit."
        Counter stoa_im_frames_malformed_total() "Unreadable chat frames."
        Counter stoa_im_requests_refused_total() "Requests beyond the node's queue."
        Counter stoa_im_reads_refused_total() "Queries beyond 1024 at once."
        Counter stoa_im_searches_total(method) "Searches of messages: by index or by scan."
        Counter stoa_im_searches_refused_total() "Searches beyond 1024 at once."
        Gauge stoa_im_search_index_complete() "1 while searches use the index, 0 while they scan."
        Gauge stoa_im_search_index_messages() "Messages in the files of the search index."
        Gauge stoa_im_search_index_bytes() "Size of those files."
        Counter stoa_im_search_index_overflows_total()
            "Times that messages came faster than they were indexed. The index catches up."
        Counter stoa_im_search_index_failures_total()
            "Times that the index was deleted for damage, its format or a full disk."
        Counter stoa_im_scheduled_refused_total() "Scheduled messages beyond the limit of an account."
        Counter stoa_im_slow_mode_refused_total() "Messages that came too early for a group's slow mode."
        Counter stoa_im_request_keys_evicted_total() "Keys of requests that the limit of an account removed within their week."
        Counter stoa_im_thread_cursors_evicted_total() "Cursors in threads that the limit of an account removed."
        Counter stoa_im_removals_refused_total() "Removals of a user's messages in a group, beyond the limit of those under way."
        Counter stoa_im_reports_refused_total() "Reports beyond a limit of the queue."
        Counter stoa_im_envelopes_refused_total() "Red envelopes beyond the open ones that a live chat may have."
        Counter stoa_im_envelopes_unannounced_total() "Openings and ends of red envelopes that did not fit into a push."
        Counter stoa_im_hashes_refused_total() "Passwords beyond the hashing queue."
        Counter stoa_im_typing_not_kept_total() "Typing indicators over the limit."
        Counter stoa_im_node_messages_dropped_total() "Soft state not queued for other nodes."
        Counter stoa_im_node_messages_lost_total() "Soft state lost between nodes."
        Counter stoa_im_node_messages_malformed_total() "Unreadable soft state of other versions."
        Counter stoa_im_live_refused_total() "Live chat joins refused."
        Counter stoa_im_live_throttled_total() "Live chat messages over the rate limit."
        Counter stoa_im_live_frames_dropped_total() "Live chat frames lost between nodes."
        Counter stoa_im_live_readers_refused_total() "Back-end reads of live chat refused."
    }
    "Relay between nodes" {
        Gauge stoa_relay_up(node) "1 while media reaches the node."
        Counter stoa_relay_bytes_total(node, direction) "Bytes of datagrams."
        Counter stoa_relay_packets_total(node, direction) "Packets."
        Counter stoa_relay_lost_total(node) "Packets lost on the link, before retransmission."
        Counter stoa_relay_retransmitted_total(node) "Packets sent again."
        Counter stoa_relay_dropped_total(node) "Packets dropped for congestion."
        Gauge stoa_relay_rtt_seconds(node) "Round-trip time."
        Gauge stoa_relay_shed_encodings(node) "Encodings withheld for congestion."
        Counter stoa_relay_control_overflows_total() "Control streams restarted by a full queue."
    }
    "TLS" {
        Gauge stoa_tls_certificate_expiry_timestamp_seconds() "Unix time; 0 without a certificate."
        Counter stoa_tls_certificate_loads_total(outcome) "Certificates loaded: ok or failed."
        Counter stoa_tls_refused_total(reason) "Refused handshakes and connections."
    }
    "TURN" {
        Gauge stoa_turn_allocations(transport) "Allocations, by the client's transport."
        Counter stoa_turn_relayed_bytes_total(direction) "Payload from (in) and to (out) clients."
        Counter stoa_turn_connections_total(protocol) "Connections to the shared TCP port."
        Counter stoa_turn_refused_total(reason) "Refused requests, packets and connections."
    }
    "Edges" {
        Gauge stoa_edge_links() "Edges directly behind this node or edge."
        Gauge stoa_edge_copies() "Streams on their way to those edges."
        Gauge stoa_edge_viewers() "Viewers at those edges, and at all behind them."
        Counter stoa_edge_refused_total(reason) "Refused requests of edges: key, limit or tier."
        Gauge stoa_edge_linked() "1 while this edge has an upstream. Nodes do not have it."
        Counter stoa_edge_failovers_total() "Links of this edge to an upstream, after its first."
        Counter stoa_edge_pull_failures_total() "Streams that this edge's upstream refused for 7 s."
        Counter stoa_edge_request_failures_total()
            "Requests of this edge for HLS files and approvals that no upstream answered."
    }
    "Streams" {
        Gauge stoa_live_streams() "Streams published to this node."
        Gauge stoa_live_viewers() "Viewers on this node; estimated for HLS."
        Counter stoa_live_denied_total() "Publishers and viewers denied access."
        Counter stoa_live_questions_refused_total()
            "Clients refused because their address has too many questions to the back end."
        Counter stoa_live_viewers_disconnected_total() "Viewers disconnected or banned by request."
        Counter stoa_hls_answers_dropped_total()
            "Answers of the back end about HLS viewers that were forgotten for lack of room."
        Counter stoa_hls_viewers_unlisted_total()
            "Requests of HLS viewers for whom the list of viewers had no room."
        Counter stoa_live_departures_lost_total() "Viewers who left while too many waited to be reported."
        Counter stoa_live_recordings_refused_total()
            "Recordings by a rule or by the back end's answer beyond live.recorded_max."
        Counter stoa_live_streams_refused_total() "Streams over the node's limit."
        Counter stoa_live_streams_unannounced_total()
            "Streams beyond the megabyte of names that is announced to other nodes."
        Counter stoa_live_duplicate_publishers_total()
            "Publishers dropped because another node has an earlier one."
        Gauge stoa_live_remote_streams() "Streams pulled from other nodes, or by an edge."
        Counter stoa_live_remote_streams_refused_total() "Pulls from other nodes over the limit."
        Counter stoa_live_viewers_refused_total() "Viewers over the node's limit."
        Counter stoa_live_viewer_skips_total() "Slow viewers' skips to the newest key frame."
        Counter stoa_live_viewer_events_dropped_total() "Events that no WHEP viewer took."
        Counter stoa_live_webrtc_viewers_total() "WHEP viewers of streams."
        Counter stoa_live_whip_packets_lost_total() "WHIP packets never received."
        Counter stoa_live_publisher_events_lost_total()
            "Changes of publishers beyond 16384 waiting for the log."
        Counter stoa_live_audiences_unannounced_total()
            "Watched streams that other nodes did not learn of, each second."
        Counter stoa_live_reactions_lost_total()
            "Counts of likes and chat messages for recordings that were dropped at a limit."
        Counter stoa_live_reviews_total(outcome)
            "Snapshots of live streams that were reviewed: pass, mark, block or failed."
        Counter stoa_live_fault_events_lost_total() "Stream faults without a webhook."
        Counter stoa_live_switches_total(source) "Sources put on air: primary, backup, egress, rerun or slate."
        Counter stoa_live_slate_failures_total() "Slates that could not be made."
        Counter stoa_live_frames_dropped_total(output) "Frames that an output left out: hls, recording, push or viewer."
        Counter stoa_live_pull_failures_total() "Failed pulls from other servers."
        Counter stoa_live_push_failures_total() "Failed pushes to other servers."
        Counter stoa_live_targets_refused_total() "Targets of streams beyond 1000 on a node."
        Counter stoa_live_transcoders_refused_total() "Transcoders beyond their limits."
        Counter stoa_live_transcoder_frames_dropped_total() "Frames not transcoded in time."
        Counter stoa_rtmp_connections_total() "RTMP connections accepted."
        Counter stoa_rtmp_refused_total() "Connections beyond 25000."
        Counter stoa_rtmp_address_limited_total() "Connections beyond live.rtmp_per_address."
        Counter stoa_rtmp_faults_total() "Protocol errors and timeouts."
        Gauge stoa_rtmp_sessions() "Participants of this node who push and play by RTMP."
        Counter stoa_rtmp_session_refusals_total(limit)
            "Refusals of RTMP sessions, players, feeds, transcoders or relays."
        Counter stoa_rtmps_handshake_failures_total() "TLS handshakes of RTMPS that failed or timed out."
        Counter stoa_ts_gaps_total() "Gaps in MPEG-TS input: lost or damaged packets, or lost synchronisation."
        Counter stoa_ts_duplicates_total() "Repeated MPEG-TS packets that were ignored."
        Counter stoa_ts_bad_tables_total() "MPEG-TS program tables that were ignored for their checksum."
        Counter stoa_ts_frames_dropped_total() "Frames of MPEG-TS input that were damaged, or came before the next key frame."
        Counter stoa_srt_connections_total() "SRT publishers accepted."
        Counter stoa_srt_rejected_total() "SRT callers rejected for options or access."
        Counter stoa_srt_refused_total() "SRT callers beyond 4096."
        Counter stoa_srt_address_limited_total() "SRT callers beyond live.srt_per_address."
        Counter stoa_srt_packets_total() "SRT packets delivered."
        Counter stoa_srt_packets_missed_total() "SRT packets that were asked for again."
        Counter stoa_srt_packets_lost_total() "SRT packets not repaired in time."
        Counter stoa_srt_packets_invalid_total() "Malformed or stray datagrams on the SRT port."
        Counter stoa_srt_packets_dropped_total() "SRT datagrams not queued or not sent."
        Counter stoa_hls_playlists_total() "Playlists served."
        Counter stoa_hls_files_total() "Segments and parts served."
        Counter stoa_hls_relay_requests_total() "Playlists and files requested from other nodes."
        Counter stoa_hls_waiting_refused_total() "Blocking reloads over the limit."
    }
    "Egress and recording" {
        Counter stoa_live_transcoder_exits_total() "Unexpected transcoder exits."
        Counter stoa_live_reports_dropped_total() "Status reports beyond 1024 waiting for the log."
        Gauge stoa_egress_active() "Egresses running here."
        Counter stoa_egress_room_limited_total() "Egresses that a limit refused to a token of one room."
        Counter stoa_ingresses_refused_total() "New or larger ingresses that a limit refused."
        Counter stoa_egress_automatic_refused_total() "Automatic egresses, and `roomConfig.egress` of tokens, that were not started."
        Counter stoa_path_claims_evicted_total() "Claims of paths that an API key's limit ended early."
        Counter stoa_egress_worker_exits_total() "Unexpected worker exits."
        Counter stoa_egress_worker_frames_total() "Frames composited."
        Counter stoa_egress_worker_frames_late_total() "Frames composited late."
        Counter stoa_egress_worker_packets_dropped_total() "Packets beyond a worker's queue."
        Counter stoa_recording_written_bytes_total() "Bytes recorded."
        Counter stoa_recording_finished_bytes_total() "Bytes of finished recordings."
        Counter stoa_recording_failures_total() "Failed recordings."
        Counter stoa_recording_copy_failures_total() "Failed copies to another node."
        Counter stoa_recording_store_failures_total() "Failed attempts to move a finished file into the replicated store."
        Counter stoa_recording_catalog_refused_total() "Times that a file stayed on its node, because the catalog is full."
        Counter stoa_recording_mirror_failures_total() "Failed attempts to send fragments of a growing file to a second node."
        Counter stoa_recording_parts_recovered_total() "Growing files that this node finished for a node that is gone."
        Counter stoa_recording_upload_failures_total() "Failed S3 uploads."
        Counter stoa_recording_events_lost_total() "Recording events dropped."
        Counter stoa_live_screenshot_failures_total() "Failed screenshots."
        Counter stoa_live_stills_refused_total() "Requests for the still of a stream over the limit."
    }
    "Push" {
        Counter stoa_push_requests_total(kind, outcome) "Requests to push services."
        Counter stoa_push_skipped_total(reason) "Devices that needed no push."
        Gauge stoa_push_rounds_waiting() "Conversations whose pushes are not sent yet."
        Counter stoa_push_rounds_overflowed_total() "Rounds over the limit, found later by a scan."
        Counter stoa_push_reminders_refused_total() "Reminders of streams that were not stored."
        Gauge stoa_push_alarms() "Push services that refuse this cluster's credentials."
    }
    "Callbacks" {
        Counter stoa_callbacks_before_total(outcome) "Before-callbacks."
        Counter stoa_callbacks_after_total(outcome) "Events of after-callbacks."
        Gauge stoa_callbacks_oldest_seconds() "Age of the oldest undelivered event."
    }
    "Storage" {
        Gauge stoa_storage_objects(collection) "Stored objects in the cluster."
        Gauge stoa_storage_bytes(collection) "Their size, without copies."
        Gauge stoa_storage_objects_under_replicated(collection) "Objects with too few copies on members in reach."
        Gauge stoa_storage_objects_sharing_a_region(collection) "Objects whose copies are in fewer regions than they could be."
        Gauge stoa_storage_objects_unavailable(collection) "Objects on no member in reach."
        Gauge stoa_storage_objects_lost(collection) "Objects of which no member has a sound copy."
        Counter stoa_storage_verified_bytes_total() "Bytes of this node's copies that were checked against their checksums."
        Counter stoa_storage_damaged_copies_total() "Copies that failed that check."
        Counter stoa_storage_refused_total(reason) "Writes into the disk's reserve, and other nodes' requests over the limit."
        Gauge stoa_backup_last_success_timestamp_seconds() "When the last whole backup was stored; 0 if none is recorded."
    }
    "Files" {
        Counter stoa_files_uploads_total(outcome) "Uploads that ended."
        Counter stoa_files_received_bytes_total() "Bytes uploaded."
        Counter stoa_files_sent_bytes_total() "Bytes downloaded."
        Counter stoa_files_refused_total(reason) "Requests over a limit or quota."
        Counter stoa_files_copy_failures_total() "Failed copies to another node or to S3."
        Counter stoa_files_thumbnail_failures_total() "Images and videos left without thumbnails."
    }
    "Telephone" {
        Gauge stoa_sip_calls() "Telephone calls on this node."
        Counter stoa_sip_calls_total(direction, outcome) "Calls that have ended, by whether they were answered."
        Counter stoa_sip_calls_refused_total(reason) "Incoming calls that were refused before they began."
        Counter stoa_sip_registration_failures_total() "Registrations that a carrier refused or did not answer."
        Counter stoa_sip_dropped_total(what) "Messages, connections and audio that were malformed, over a limit or not expected."
    }
    "SMS" {
        Counter stoa_sms_messages_total(outcome) "Messages by what became of them."
        Counter stoa_sms_refused_total(reason) "Requests over a limit or budget."
        Counter stoa_sms_receipts_unmatched_total() "Delivery receipts for no known message."
        Counter stoa_sms_carrier_faults_total() "Unreadable PDUs, lost links and refused binds."
        Gauge stoa_sms_budget_spent_ratio() "Highest share of a daily budget that is spent."
    }
    "Media library" {
        Counter stoa_library_ingests_total(way, outcome) "Uploads, fetches and recordings that ended."
        Counter stoa_library_received_bytes_total() "Bytes uploaded and fetched."
        Counter stoa_library_sent_bytes_total() "Bytes played and downloaded."
        Counter stoa_library_refused_total(reason) "Requests over a limit."
        Counter stoa_library_copy_failures_total() "Failed copies to another node or to S3."
        Counter stoa_library_key_requests_total(outcome) "Requests to key servers."
        Gauge stoa_media_steps_waiting() "Steps that wait for a node."
        Gauge stoa_media_steps_running() "Steps running here."
        Counter stoa_media_steps_total(outcome) "Attempts of steps that ended here."
        Counter stoa_media_callbacks_total(outcome) "Callbacks of tasks."
        Gauge stoa_media_workers_suspended() "1 while workers are suspended for calls."
        Counter stoa_media_findings_total() "Faults that inspections found in live streams."
        Counter stoa_review_snapshots_total(result)
            "Snapshots by the classifier's verdict: pass, mark, block, or fault."
        Counter stoa_event_archive_events_total() "Events written to the archive."
        Counter stoa_event_archive_failures_total() "Failed attempts to write to the archive."
        Gauge stoa_event_archive_waiting()
            "Events that wait for the archive, as each node that has it sees them."
        Gauge stoa_pages_active() "Web pages being recorded here."
        Counter stoa_pages_browser_exits_total() "Unexpected browser exits."
        Gauge stoa_live_renditions_active() "Streams whose renditions are made here."
    }
}

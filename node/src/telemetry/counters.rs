//! Counters that are there from the start, at zero: `increase()` does not see the first event of
//! one that comes with it.

use metrics::{counter, describe_counter, describe_gauge, gauge};

/// Counters without labels, and what they count.
const COUNTERS: [(&str, &str); 68] = [
    ("stoa_chat_reads_refused_total", "Questions of chat beyond those that may wait."),
    ("stoa_chat_relays_lost_total", "Soft state of chat that did not reach another node."),
    ("stoa_data_relays_lost_total", "Data messages of calls that did not reach another node."),
    ("stoa_gateway_candidates_malformed_total", "ICE candidates that could not be read."),
    ("stoa_gateway_connections_refused_total", "TCP connections beyond those that may wait."),
    ("stoa_gateway_frames_delayed_total", "Signalling frames that were read later."),
    ("stoa_gateway_frames_malformed_total", "Signalling frames that could not be read."),
    ("stoa_gateway_joins_limited_total", "Joins beyond the rate of their address."),
    ("stoa_gateway_joins_refused_total", "Joins refused for their token or state."),
    ("stoa_gateway_limits_forgotten_total", "Addresses that are no longer counted."),
    ("stoa_gateway_missed_dropped_total", "Signalling not kept for a client that is away."),
    ("stoa_gateway_requests_refused_total", "Requests that the node's queue had no room for."),
    ("stoa_gateway_requests_slow_total", "HTTP requests that took too long."),
    ("stoa_gateway_sockets_refused_total", "Signalling sockets that were not opened."),
    ("stoa_gateway_sockets_slow_total", "Signalling sockets that did not drain."),
    ("stoa_gateway_whip_refused_total", "WHIP and WHEP sessions that were refused."),
    ("stoa_hls_files_total", "HLS segments and parts that were sent."),
    ("stoa_hls_playlists_total", "HLS playlists that were sent."),
    ("stoa_hls_waiting_refused_total", "HLS requests beyond those that may wait."),
    ("stoa_im_frames_limited_total", "Chat frames beyond the limits."),
    ("stoa_im_frames_malformed_total", "Chat frames that could not be read."),
    ("stoa_im_guests_total", "Chat sockets of participants without an account."),
    ("stoa_im_hashes_refused_total", "Passwords not hashed because too many waited."),
    ("stoa_im_live_frames_dropped_total", "Frames of live chat that did not reach another node."),
    (
        "stoa_im_live_onlookers_refused_total",
        "Questions for an audience's size beyond those that may wait.",
    ),
    ("stoa_im_live_refused_total", "Joins of live chat that were refused."),
    ("stoa_im_live_throttled_total", "Messages of live chat beyond the limits."),
    ("stoa_im_messages_total", "Chat messages applied here; every node applies all of them."),
    ("stoa_im_relays_dropped_total", "Soft state of chat that other nodes were not sent."),
    ("stoa_im_relays_unreadable_total", "Soft state of nodes with another version."),
    ("stoa_im_requests_refused_total", "Chat requests that the node's queue had no room for."),
    ("stoa_im_sessions_resumed_total", "Chat sessions that went on after their socket broke."),
    ("stoa_im_sessions_slow_total", "Chat sockets that did not drain."),
    ("stoa_im_sockets_refused_total", "Chat sockets that were not opened."),
    ("stoa_im_typing_not_kept_total", "Typing in more conversations than are kept."),
    ("stoa_live_copies_refused_total", "Streams not fetched from other nodes: too many."),
    ("stoa_live_denied_total", "Publishers and viewers of live streams that were not let in."),
    ("stoa_live_pull_failures_total", "Streams of other servers that could not be fetched."),
    ("stoa_live_push_failures_total", "Pushes to other servers that failed."),
    ("stoa_live_recoder_frames_dropped_total", "Frames that were not transcoded in time."),
    ("stoa_live_recoders_refused_total", "Streams that were not transcoded: too many."),
    ("stoa_live_screenshot_failures_total", "Screenshots that could not be taken."),
    ("stoa_live_streams_refused_total", "Live streams beyond those that a node has."),
    ("stoa_live_streams_untold_total", "Live streams that other nodes were not told of."),
    ("stoa_live_viewer_events_dropped_total", "Answers that no viewer waited for."),
    ("stoa_live_viewer_skips_total", "Times that a slow viewer went on at the newest key frame."),
    ("stoa_live_viewers_refused_total", "Viewers beyond those that a node has."),
    ("stoa_live_webrtc_viewers_total", "Viewers of live streams over WebRTC."),
    ("stoa_live_whip_packets_lost_total", "Packets of WHIP publishers that never arrived."),
    (
        "stoa_log_lines_left_out_total",
        "Warnings left out of the log because one kind had too many.",
    ),
    ("stoa_mixer_deaths_total", "Mixers that ended by themselves."),
    ("stoa_mixer_frames_late_total", "Frames that were mixed too late."),
    ("stoa_mixer_frames_total", "Frames that were mixed."),
    ("stoa_mixer_packets_dropped_total", "Packets that a mixer did not take."),
    ("stoa_recorded_bytes_total", "Bytes of finished recordings."),
    ("stoa_recording_bytes_total", "Bytes written to recordings."),
    ("stoa_recording_events_lost_total", "Events of recordings that were not announced."),
    ("stoa_recording_failures_total", "Recordings that could not be written."),
    ("stoa_recording_upload_failures_total", "Recordings that could not be copied to the bucket."),
    ("stoa_rest_requests_limited_total", "REST requests beyond the limits."),
    ("stoa_rooms_closed_unheard_total", "Rooms whose end chat was not told of."),
    ("stoa_rooms_split_total", "Calls whose participants came to be at several nodes."),
    ("stoa_rtmp_connections_total", "RTMP connections."),
    ("stoa_rtmp_crowded_total", "RTMP connections beyond those of one address."),
    ("stoa_rtmp_faults_total", "RTMP connections ended for what they sent, or for silence."),
    ("stoa_rtmp_refused_total", "RTMP connections beyond those that a node has."),
    ("stoa_sessions_too_slow_total", "Sessions ended for not draining events."),
    ("stoa_shard_commands_refused_total", "Commands a media thread refused."),
];

/// Gauges that sessions move up and down, and what they count.
const GAUGES: [(&str, &str); 3] = [
    ("stoa_gateway_sessions", "Signalling sessions on this node."),
    ("stoa_im_sockets", "Chat sockets on this node."),
    ("stoa_live_copies", "Live streams that are fetched from other nodes."),
];

/// Why data messages of calls are refused.
const DATA_REFUSED: [&str; 3] = ["content", "permission", "size"];

/// Begins all of them at zero.
pub(super) fn register() {
    for (name, help) in COUNTERS {
        describe_counter!(name, help);
        counter!(name).increment(0);
    }
    let why = "Data messages that were refused, by reason.";
    describe_counter!("stoa_gateway_data_refused_total", why);
    for why in DATA_REFUSED {
        counter!("stoa_gateway_data_refused_total", "why" => why).increment(0);
    }
    for (name, help) in GAUGES {
        describe_gauge!(name, help);
        gauge!(name).increment(0.0);
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    use super::{COUNTERS, GAUGES};

    /// Names of metrics of one kind, without labels, in the sources below a folder.
    fn counted(folder: &Path, kind: &str, names: &mut Vec<String>) {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                counted(&path, kind, names);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let text = fs::read_to_string(&path).unwrap();
                let call = format!("metrics::{kind}!(\"");
                let calls = text.split(&call).skip(1);
                let plain = calls.filter_map(|call| call.split_once("\")"));
                names.extend(
                    plain.map(|(name, _)| name.to_owned()).filter(|name| !name.contains('"')),
                );
            }
        }
    }

    #[test]
    fn every_metric_is_there_from_the_start() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
        for (kind, known, least) in [("counter", &COUNTERS[..], 60), ("gauge", &GAUGES, 3)] {
            let mut names = Vec::new();
            for folder in ["gateway/src", "live/origin/src", "node/src"] {
                counted(&root.join(folder), kind, &mut names);
            }
            assert!(names.len() >= least, "{names:?}");
            names.retain(|name| !known.iter().any(|(known, _)| known == name));
            assert_eq!(names, Vec::<String>::new(), "not in the lists above");
        }
    }
}

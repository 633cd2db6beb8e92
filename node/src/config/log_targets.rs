//! Released log targets. Modules are the targets of `log.level`, so a filter that names a module
//! which has moved also applies to its current path.

/// Released paths of modules that log, and their current ones.
const MOVED: &[(&str, &str)] = &[
    ("gateway::livekit", "gateway_core::livekit"),
    ("cluster::log::committer", "cluster::log::wal_writer"),
    ("cluster::store::table", "cluster::store::memtable"),
    ("gateway::ingresses", "gateway::ingress"),
    ("gateway::mixes", "gateway::egress"),
    ("gateway::rest::audience", "gateway::rest::viewers"),
    ("live_origin::hls::making", "live_origin::hls::stream_segmenter"),
    ("live_origin::hls::wanted", "live_origin::hls::hot_segments"),
    ("live_origin::hub", "live_origin::registry"),
    ("live_origin::record::doors", "live_origin::record::http"),
    ("live_origin::record::follow", "live_origin::record::task"),
    ("live_origin::record::shelf", "live_origin::record::store_listing"),
    ("live_origin::record::shift", "live_origin::record::time_shift"),
    ("live_origin::rtmp::places", "live_origin::rtmp::connection_limit"),
    ("sfu_shard::driver::happenings", "sfu_shard::driver::peer_events"),
    ("stoa::control::across", "stoa::control::other_nodes"),
    ("stoa::control::mixes", "stoa::control::egress"),
    ("stoa::control::news", "stoa::control::notifications"),
    ("stoa::control::silence", "stoa::control::track_timeout"),
    ("stoa::ingress::carrier", "stoa::ingress::worker"),
    ("stoa::journal", "stoa::log_client"),
    ("stoa::live::elsewhere", "stoa::live::remote_streams"),
    ("stoa::live::pull::doors", "stoa::live::pull::http"),
    ("stoa::live::shots", "stoa::live::thumbnails"),
    ("stoa::mixes", "stoa::egress"),
    ("stoa::mixes::keeper", "stoa::egress::supervisor"),
    ("stoa::packets", "stoa::live_to_rtp"),
    ("stoa::packets::recoder", "stoa::live_to_rtp::transcoder"),
    ("stoa::whep::feed", "stoa::whep::rtp_feed"),
];

/// A directive such as `stoa::mixes=debug` with its module's current path; `None`: it has not
/// moved.
pub(super) fn current(directive: &str) -> Option<String> {
    let moved = MOVED.iter().filter_map(|(released, current)| {
        let rest = directive.strip_prefix(released)?;
        (rest.is_empty() || rest.starts_with([':', '='])).then_some((current, rest))
    });
    let (current, rest) = moved.min_by_key(|(_, rest)| rest.len())?;
    Some(format!("{current}{rest}"))
}

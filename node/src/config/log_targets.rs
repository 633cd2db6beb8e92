//! Released log targets. Modules are the targets of `log.level`, so a filter that names a module
//! which has moved also applies to its current path.

/// Paths of modules that log, each with its path in the next release. A module that was split has
/// several rows.
type Moves = [(&'static str, &'static str)];

const MOVED_IN_0_2: &Moves = &[
    ("gateway::livekit", "gateway_core::livekit"),
    ("gateway::webhook", "rooms_webhooks"),
    ("cluster::link", "mesh"),
    ("cluster::raft::serve", "cluster::server"),
    ("cluster::log::committer", "cluster::log::wal_writer"),
    ("cluster::store::table", "cluster::store::memtable"),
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
    ("stoa::admin", "cluster_admin"),
    ("stoa::control", "sfu_control"),
    ("stoa::control::across", "sfu_control::other_nodes"),
    ("stoa::control::mixes", "live_service::egress::assignment"),
    ("stoa::control::news", "sfu_control::notifications"),
    ("stoa::control::silence", "sfu_control::track_timeout"),
    ("stoa::ingress", "live_service::ingress"),
    ("stoa::ingress::carrier", "live_service::ingress::worker"),
    ("stoa::journal", "log_client"),
    ("stoa::live", "live_service"),
    ("stoa::live::elsewhere", "live_service::remote_streams"),
    ("stoa::live::pull::doors", "live_service::pull::http"),
    ("stoa::live::shots", "live_service::recording::thumbnails"),
    ("stoa::mixes", "live_service::egress"),
    ("stoa::mixes::keeper", "live_service::egress::task"),
    ("stoa::mixes::worker", "live_origin::supervisor::process"),
    ("stoa::packets", "live_service::live_to_rtp"),
    ("stoa::packets::recoder", "live_service::live_to_rtp::transcoder"),
    ("stoa::whep", "live_service::whep"),
    ("stoa::whep::feed", "live_service::whep::rtp_feed"),
];

const MOVED_IN_0_3: &Moves = &[
    ("blobs", "storage_store"),
    ("callbacks", "notify_callbacks"),
    ("cluster", "cluster_raft"),
    ("file_intake", "im_files::intake"),
    // Of the rows of a split module, the first is where its submodules went.
    ("files", "im_files"),
    ("files", "storage_store"),
    ("gateway::im", "im_server"),
    ("gateway::rest::chat", "im_server::rest"),
    ("gateway_core", "rooms_signal"),
    ("gateway_tls", "platform_tls"),
    ("live_renditions", "media_renditions"),
    ("log_client", "platform_log"),
    ("logging", "platform_logging"),
    ("media_mirror", "media_ingest::mirror"),
    ("media_recordings", "media_live::recorded_assets"),
    ("notify", "rooms_webhooks"),
    ("push", "notify_push"),
    ("push_providers", "notify_providers"),
    ("sfu_control", "rooms_control"),
    ("sms", "notify_sms"),
    ("sms_carriers", "notify_carriers"),
    ("storage", "storage_io"),
    ("traces", "platform_traces"),
];

/// Released crates whose name is a folder's now. A directive about one goes, since it would reach
/// every crate of that folder; `notify_` asks for that.
const NOW_FOLDERS: [&str; 2] = ["notify", "storage"];

/// Whether a release had a crate of this name that has moved since.
pub(super) fn is_released_crate(name: &str) -> bool {
    MOVED_IN_0_3.iter().any(|(released, _)| *released == name)
}

/// Directives such as `stoa::mixes=debug`, behind the same for the current paths of their modules.
/// Of two directives about one target the later counts.
pub(super) fn with_current(directives: Vec<String>) -> Vec<String> {
    let mut current =
        [MOVED_IN_0_2, MOVED_IN_0_3].into_iter().fold(directives, |directives, moves| {
            // What is said of a module overrides what is said of its parent.
            let mut parents_first: Vec<&String> = directives.iter().collect();
            parents_first.sort_by_key(|directive| split(directive).0.len());

            let moved = parents_first.into_iter().flat_map(|directive| after(moves, directive));
            [moved.collect(), directives].concat()
        });

    current.retain(|directive| !NOW_FOLDERS.contains(&split(directive).0));
    current
}

/// A directive for the modules that `moves` took out of its target, and for the target itself if
/// that moved.
fn after(moves: &Moves, directive: &str) -> Vec<String> {
    let (target, level) = split(directive);

    // The logging library takes a target for the beginning of a path: `sms` covers `sms_carriers`.
    let is_covered = |path: &str| path.starts_with(target);
    let taken_out = moves.iter().filter(|(old, new)| is_covered(old) && !is_covered(new));
    let mut directives: Vec<String> = taken_out.map(|(_, new)| format!("{new}{level}")).collect();

    let holders = moves.iter().filter_map(|(old, new)| Some((new, target.strip_prefix(old)?)));
    let holders = holders.filter(|(_, rest)| rest.is_empty() || rest.starts_with("::"));
    if let Some((new, rest)) = holders.min_by_key(|(_, rest)| rest.len()) {
        let moved = format!("{new}{rest}{level}");
        if !directives.contains(&moved) {
            directives.push(moved);
        }
    }
    directives
}

/// The target of a directive, and the rest from its `=` on.
fn split(directive: &str) -> (&str, &str) {
    directive.split_at(directive.find('=').unwrap_or(directive.len()))
}

#[cfg(test)]
mod tests {
    use super::{split, with_current};

    /// The level that a filter gives a module, as the logging library chooses it.
    fn level_of(module: &str, filter: &str) -> String {
        let directives = with_current(filter.split(',').map(String::from).collect());
        let covering = directives.iter().map(|directive| split(directive));
        let covering = covering.filter(|(target, _)| module.starts_with(target));
        let closest = covering.max_by_key(|(target, _)| target.len());
        closest.map_or("unsaid", |(_, level)| level.trim_start_matches('=')).to_owned()
    }

    #[test]
    fn a_released_filter_reaches_the_modules_that_it_reached() {
        for (filter, module, level) in [
            ("stoa::mixes=debug", "live_service::egress::task", "debug"),
            ("stoa::mixes::worker=off", "live_origin::supervisor::process", "off"),
            ("stoa::control::news=trace", "rooms_control::notifications", "trace"),
            ("stoa=debug", "platform_log::jobs::runner", "debug"),
            ("cluster=debug,cluster::link=off", "mesh::quic", "off"),
            ("cluster::link=off,cluster=debug", "mesh::quic", "off"),
            ("cluster::store=trace", "cluster_raft::store::rows", "trace"),
            ("cluster=debug,cluster_raft=off", "cluster_raft::report", "off"),
            ("gateway=debug", "im_server::chat", "debug"),
            ("gateway=debug", "rooms_webhooks::worker", "debug"),
            ("gateway=debug", "platform_tls::acme", "debug"),
            ("gateway::rest=debug,gateway=warn", "im_server::rest::sessions", "debug"),
            ("gateway::livekit=debug", "rooms_signal::livekit::signal::event", "debug"),
            ("sms=trace", "notify_carriers::link", "trace"),
            ("notify=off", "rooms_webhooks::worker", "off"),
            ("storage=debug", "storage_io::bucket", "debug"),
            ("files=debug", "storage_store::upkeep", "debug"),
            ("files::upkeep=debug", "im_files::upkeep", "debug"),
            ("push::service=debug", "notify_sms", "unsaid"),
            ("notify=off", "notify_push::service", "unsaid"),
            ("gateway=off", "notify_sms", "unsaid"),
            ("storage=off", "storage_store::upkeep", "unsaid"),
        ] {
            assert_eq!(level_of(module, filter), level, "{filter} for {module}");
        }
    }
}

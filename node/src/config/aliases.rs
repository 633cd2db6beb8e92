//! Other names of configuration keys: released ones that have a better name today, and short ones.
//! Both names work, in files and in environment variables.

/// Other names, and the keys that they stand for.
const ALIASES: [(&str, &str); 9] = [
    ("public_ip", "rtc.node_ips"),
    ("rtc.silent_after_s", "rtc.track_timeout_s"),
    ("rtc.gone_after_s", "rtc.participant_timeout_s"),
    ("live.pull_inside", "live.pull_private_networks"),
    ("live.mixer", "egress.worker"),
    ("live.mixes_per_key", "egress.active_per_key"),
    ("live.minutes_per_key", "egress.minutes_per_key"),
    ("live.images", "egress.images"),
    ("operators.trail_days", "operators.audit_log_days"),
];

/// The current name of a key, as its sections and its own name.
pub(super) fn current(path: &[String]) -> Vec<String> {
    match ALIASES.iter().find(|(alias, _)| alias.split('.').eq(path)) {
        Some((_, key)) => key.split('.').map(str::to_owned).collect(),
        None => path.to_vec(),
    }
}

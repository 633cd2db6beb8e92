//! The short name of a configuration key. Both names work, in files and in environment variables.

/// The full name of a key, as its sections and its own name: `public_ip` is `rtc.node_ips`.
pub(super) fn full_name(path: &[String]) -> Vec<String> {
    match path {
        [name] if name == "public_ip" => vec!["rtc".to_owned(), "node_ips".to_owned()],
        _ => path.to_vec(),
    }
}

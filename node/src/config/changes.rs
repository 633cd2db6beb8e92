//! The difference between two configurations, by key.

use serde_json::{Value, to_value};

use super::Config;

/// The keys and sections that a reload applies.
const RELOADABLE: &[&str] = &[
    "applications",
    "brand",
    "callbacks",
    "chat.limits",
    "chat.oidc.domains",
    "chat.oidc.everybody",
    "chat.oidc.groups",
    "chat.oidc.groups_claim",
    "chat.oidc.users",
    "chat.secret",
    "egress.private_networks",
    "embed",
    "files.limits",
    "history",
    "key_grants",
    "keys",
    "keys_file",
    "library.play",
    "library.private_networks",
    "library.public_url",
    "library.secret",
    "library.separate_keys",
    "media.review",
    "media.stream_review",
    "meetings",
    "limit",
    "live.applications",
    "live.edge_keys",
    "live.outputs",
    "live.play",
    "live.pull_private_networks",
    "live.push",
    "live.viewer_events",
    "log.level",
    "operators.oidc.groups",
    "operators.oidc.groups_claim",
    "operators.oidc.users",
    "push",
    "room",
    "sms",
    "webhook",
];

/// The keys of `[tls]` that open listeners.
const TLS_LISTENERS: [&str; 3] = ["tls.bind", "tls.port", "tls.redirect_port"];

impl Config {
    /// The keys whose values differ in `next`, sorted.
    pub(crate) fn changes(&self, next: &Self) -> serde_json::Result<Vec<String>> {
        let mut keys = differing("", &to_value(self)?, &to_value(next)?);
        keys.sort();
        Ok(keys)
    }

    /// Whether a node that started with this configuration takes `key` from `next` as it runs.
    pub(crate) fn can_reload(&self, key: &str, next: &Self) -> bool {
        if key.starts_with("tls.") {
            return self.tls.is_enabled() && next.tls.is_enabled() && !TLS_LISTENERS.contains(&key);
        }
        // Roles that are meant for another provider wait with it.
        if key.starts_with("operators.") && self.operators.oidc.issuer != next.operators.oidc.issuer
        {
            return false;
        }
        if key.starts_with("chat.oidc.") && self.chat.oidc.issuer != next.chat.oidc.issuer {
            return false;
        }
        is_among(key, RELOADABLE)
    }
}

/// Whether a key is one of these, or in one of these sections.
pub(super) fn is_among(key: &str, listed: &[&str]) -> bool {
    listed.iter().any(|listed| key == *listed || key.starts_with(&format!("{listed}.")))
}

fn differing(key: &str, before: &Value, after: &Value) -> Vec<String> {
    match (before, after) {
        _ if before == after => Vec::new(),
        (Value::Object(one), Value::Object(other))
            if key != ".keys" && one.keys().eq(other.keys()) =>
        {
            let pairs = one.iter().zip(other.values());
            pairs.flat_map(|((name, a), b)| differing(&format!("{key}.{name}"), a, b)).collect()
        }
        _ => vec![key.trim_start_matches('.').to_owned()],
    }
}

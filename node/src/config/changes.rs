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
    "cluster.secret",
    "cluster.secret_file",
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
    "sip.calls_max",
    "sip.outbound_calls_max",
    "sip.outbound_per_hour",
    "sip.outbound_prefixes",
    "sip.registrations",
    "sms",
    "webhook",
];

/// The keys of `[tls]` that open listeners.
const TLS_LISTENERS: [&str; 3] = ["tls.bind", "tls.port", "tls.redirect_port"];

impl Config {
    /// The keys whose values or named files differ in `next`, sorted.
    pub(crate) fn changes(&self, next: &Self) -> serde_json::Result<Vec<String>> {
        let mut keys = differing("", &to_value(self)?, &to_value(next)?);
        keys.extend(self.source.digests.changes(&next.source.digests));
        keys.sort();
        keys.dedup();
        Ok(keys)
    }

    /// The `changed` settings for the audit log: of keys and applications also which, and how. No
    /// value is named but a limit's.
    pub(crate) fn changes_in_detail(&self, next: &Self, changed: &[String]) -> Vec<String> {
        let Ok((before, after)) = to_value(self).and_then(|own| Ok((own, to_value(next)?))) else {
            return changed.to_vec();
        };
        let mut details = Vec::new();
        for key in changed {
            if is_among(key, &["applications", "key_grants", "keys"]) {
                let pointer = pointer(key);
                describe(key, before.pointer(&pointer), after.pointer(&pointer), &mut details);
            } else {
                details.push(key.clone());
            }
        }
        details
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
        if key.starts_with("sip.") && self.sip.is_enabled() != next.sip.is_enabled() {
            return false;
        }
        // A first secret makes a cluster of the node, which happens at its start.
        if key.starts_with("cluster.") && !self.cluster.has_secret() && next.cluster.has_secret() {
            return false;
        }
        is_among(key, RELOADABLE)
    }
}

/// Whether a key is one of these, or in one of these sections.
pub(super) fn is_among(key: &str, listed: &[&str]) -> bool {
    listed.iter().any(|listed| key == *listed || key.starts_with(&format!("{listed}.")))
}

/// The JSON pointer of a key.
pub(super) fn pointer(key: &str) -> String {
    format!("/{}", key.replace('.', "/"))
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

fn describe(key: &str, before: Option<&Value>, after: Option<&Value>, details: &mut Vec<String>) {
    let (before, after) = (before.unwrap_or(&Value::Null), after.unwrap_or(&Value::Null));
    match (before, after) {
        _ if before == after => {}
        (Value::Object(one), Value::Object(other)) => {
            for name in one.keys().chain(other.keys().filter(|name| !one.contains_key(*name))) {
                describe(&format!("{key}.{name}"), one.get(name), other.get(name), details);
            }
        }
        (_, Value::Number(number)) => details.push(format!("{key}={number}")),
        (Value::Null, _) => details.push(format!("{key} added")),
        (_, Value::Null) => details.push(format!("{key} removed")),
        _ => details.push(format!("{key} changed")),
    }
}

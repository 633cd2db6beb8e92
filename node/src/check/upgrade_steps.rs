//! The steps of the upgrade from the last release that apply to a configuration.
//!
//! The changelog has the numbered steps and their text. This module only says when each applies.

use serde_json::Value;

use crate::{config::Config, defects};

const CHANGELOG: &str = include_str!("../../../CHANGELOG.md");
const HEADING: &str = "If you upgrade from 0.5.0, these steps of the changelog apply:";

/// Says what the operator has to do, or nothing if no step applies.
///
/// # Errors
///
/// The configuration cannot be serialised.
pub(super) fn describe(config: &Config) -> anyhow::Result<Option<String>> {
    let steps: Vec<String> = numbers(config)?.into_iter().filter_map(text_of).collect();
    Ok((!steps.is_empty()).then(|| format!("{HEADING}\n\n{}\n", steps.join("\n"))))
}

/// The numbers of the steps that apply.
fn numbers(config: &Config) -> serde_json::Result<Vec<u32>> {
    if config.dev {
        return Ok(Vec::new());
    }

    // Most sections keep their fields to themselves, so keys are read as the file names them.
    let settings = serde_json::to_value(config)?;
    let value = |key: &str| settings.pointer(&format!("/{}", key.replace('.', "/")));
    let is_set = |key: &str| value(key).is_some_and(has_content);
    let is_missing = |key: &str| value(key).is_none_or(Value::is_null);

    let is_exposed = !config.bind.is_loopback();
    let has_callbacks = is_set("callbacks.before");
    let has_live_bucket = is_set("live.store.bucket");
    let buckets = ["files.store.bucket", "library.storage.store.bucket", "egress.buckets"];
    let signs_for_cdn = |section: &str| {
        is_set(&format!("{section}.keys")) && !is_set(&format!("{section}.sign_with_keys"))
    };
    let has_retention = is_set("live.recordings_days") || is_set("live.screenshots_days");
    let is_undeclared = |name: &String| !config.key_grants.contains_key(name);

    let steps = [
        (1, !defects::find(config).is_empty()),
        (2, config.keys.len() > 1 && config.keys.keys().any(is_undeclared)),
        (3, config.keys.len() > 1),
        (4, is_exposed && config.behind_proxy && config.trusted_proxies.is_empty()),
        (5, is_exposed && config.metrics_addresses.is_empty()),
        (6, has_callbacks),
        (7, signs_for_cdn("live.play") || signs_for_cdn("library.play")),
        (8, is_set("live.play.keys") || (is_set("live.play.open") && has_callbacks)),
        (9, has_live_bucket && has_retention),
        (10, has_live_bucket && !is_set("live.store.folder")),
        (11, has_live_bucket || buckets.into_iter().any(is_set)),
        (12, is_set("chat.oidc.issuer") && is_set("chat.oidc.offline_access")),
        (13, !config.chat.sign_up && is_missing("chat.findable_by_default")),
        (14, config.cluster.names_others() && is_missing("storage.copies")),
        (15, is_set("cluster.certificates")),
        (16, is_set("sip.secret")),
    ];
    Ok(steps.into_iter().filter_map(|(number, applies)| applies.then_some(number)).collect())
}

/// Whether a value is other than false, zero or empty.
fn has_content(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Bool(is_on) => *is_on,
        Value::Number(number) => number.as_u64() != Some(0),
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => !fields.is_empty(),
    }
}

/// The item of the changelog's first numbered list, without its marks for bold text.
fn text_of(number: u32) -> Option<String> {
    let start = format!("{number}. **");
    let mut lines = CHANGELOG.lines().skip_while(|line| !line.starts_with(&start));
    let first = lines.next()?;
    let item: Vec<&str> =
        [first].into_iter().chain(lines.take_while(|line| line.starts_with(' '))).collect();
    Some(item.join("\n").replace("**", ""))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{Config, describe, numbers, text_of};

    const SECRET: &str = "k3Zq8Lw0uXr5TnB7yVd2HsJ9cPf4GmA1";

    /// A configuration to which no step applies, with some sections replaced.
    fn config(changes: &Value) -> Config {
        let mut settings = json!({
            "bind": "127.0.0.1", "keys": { "app": SECRET }, "chat": { "findable_by_default": false }
        });
        settings.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        serde_json::from_value(settings).unwrap()
    }

    #[test]
    fn each_step_is_printed_for_the_settings_that_it_concerns() {
        let store = json!({ "bucket": "media", "folder": "stoa" });
        let before = json!([{ "url": "https://example.org/review", "kinds": ["message"] }]);
        let oidc = json!({ "issuer": "https://id.example.org" });
        let cases: [(Value, &[u32], &str); 15] = [
            (json!({ "keys": { "app": "changeme" } }), &[1], "`stoa check` refuses"),
            (json!({ "keys": { "app": SECRET, "b": SECRET } }), &[2, 3], "[key_grants]"),
            (json!({ "bind": "0.0.0.0", "behind_proxy": true }), &[4, 5], "trusted_proxies"),
            (json!({ "bind": "0.0.0.0" }), &[5], "metrics_addresses"),
            (json!({ "callbacks": { "before": before } }), &[6], "on_failure"),
            (json!({ "library": { "play": { "keys": [SECRET] } } }), &[7], "sign_with_keys"),
            (json!({ "live": { "play": { "keys": [SECRET] } } }), &[7, 8], "sign_with_keys"),
            (json!({ "live": { "store": store, "recordings_days": 7 } }), &[9, 11], "retention"),
            (json!({ "live": { "store": { "bucket": "media" } } }), &[10, 11], "--skip-other"),
            (json!({ "files": { "store": store } }), &[11], "take-over"),
            (json!({ "chat": { "oidc": oidc, "sign_up": true } }), &[12], "offline_access"),
            (json!({ "chat": {} }), &[13], "findable_by_default"),
            (json!({ "cluster": { "peers": ["a:7890", "b:7890"] } }), &[14], "storage.copies"),
            (json!({ "cluster": { "certificates": "/etc/stoa/mesh" } }), &[15], "member's key"),
            (json!({ "sip": { "secret": SECRET } }), &[16], "room_prefix"),
        ];

        assert_eq!(describe(&config(&json!({}))).unwrap(), None);
        for (changes, steps, named) in cases {
            assert_eq!(numbers(&config(&changes)).unwrap(), steps, "{changes}");
            assert!(text_of(steps[0]).unwrap().contains(named), "{changes}");
        }
    }
}

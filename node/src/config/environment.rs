//! Configuration from `STOA_*` environment variables.
//!
//! Kubernetes puts the addresses of every Service into every container, so that a Service named
//! `stoa` or `stoa-web` makes variables that look like ours. Those are left alone; a misspelt key
//! is not.

use std::{env, net::IpAddr};

use serde_json::Value;

use super::literal;

const PREFIX: &str = "STOA_";

/// Read apart: by the build, by the command line, as one text, or by a back end that shares the
/// node's variables.
const READ_APART: [&str; 7] = ["COMMIT", "CONFIG", "URL", "KEYS", "LOG", "API_KEY", "API_SECRET"];

/// A variable that sets a key: `STOA_RTC__SHARDS` is `rtc.shards`.
pub(super) struct Variable {
    pub(super) name: String,
    /// The key's sections and its own name.
    pub(super) path: Vec<String>,
    text: String,
}

impl Variable {
    /// Those of this process, a section's before those of its keys.
    pub(super) fn all() -> Vec<Self> {
        let read = env::vars_os()
            .filter_map(|(name, text)| Self::new(&name.to_string_lossy(), &text.to_string_lossy()));
        let mut variables: Vec<Self> = read.collect();
        variables.sort_by(|one, other| one.path.cmp(&other.path));
        variables
    }

    pub(super) fn new(name: &str, text: &str) -> Option<Self> {
        let name = name.trim().to_ascii_uppercase();
        let key = name.strip_prefix(PREFIX)?;
        if READ_APART.contains(&key) || is_of_a_service(key, text) {
            return None;
        }

        let key = key.to_ascii_lowercase().replace("__", ".");
        let path: Vec<String> = key.split('.').map(str::to_owned).collect();
        (!path.contains(&String::new())).then(|| Self { name, path, text: text.to_owned() })
    }

    /// Its value for a key with this default. `None`: a template has left it empty.
    pub(super) fn value(&self, default: &Value) -> Option<Value> {
        let text = self.text.trim();
        let is_text = default.as_str().is_some_and(|text| text.parse::<IpAddr>().is_err());
        if text.is_empty() && !is_text {
            return None;
        }

        // What nests too deep stays a text, which is refused by name where a table is expected.
        let Some(read) = literal::parse(text) else { return Some(text.into()) };
        Some(match (default, read) {
            (Value::String(_), unquoted @ Value::String(_)) => unquoted,
            // A secret may look like a number.
            (Value::String(_), _) => text.into(),
            (Value::Array(_), read) if !read.is_array() => {
                text.split(',').map(str::trim).filter(|item| !item.is_empty()).collect()
            }
            (_, read) => read,
        })
    }
}

/// The variable that sets a key.
pub(super) fn variable(key: &str) -> String {
    format!("{PREFIX}{}", key.to_ascii_uppercase().replace('.', "__"))
}

/// Whether Kubernetes or Docker made a variable for a Service. `name` is in capitals and without
/// the prefix.
fn is_of_a_service(name: &str, value: &str) -> bool {
    // The names of API keys and applications are the operator's own.
    if ["KEYS__", "KEY_GRANTS__", "APPLICATIONS__"].iter().any(|table| name.starts_with(table)) {
        return false;
    }
    // The prefix took the last underscore with it: `STOA_PORT` is `PORT` here, and `STOA_WEB_PORT`
    // is `WEB_PORT`.
    let name = format!("_{name}");
    if name.ends_with("_SERVICE_HOST") || name.ends_with("_SERVICE_PORT") {
        return true;
    }
    // Named ports of a Service have their names behind, and a linked container has its own
    // variables there.
    if name.contains("_SERVICE_PORT_") || name.contains("_ENV_") {
        return true;
    }
    if name.ends_with("_PORT") && value.contains("://") {
        return true;
    }
    // A linked container is called `/web/stoa`.
    if name.ends_with("_NAME") && value.starts_with('/') {
        return true;
    }
    // `PORT_7880_TCP` and, behind that, `_PROTO`, `_PORT` and `_ADDR`.
    name.rsplit_once("_PORT_").is_some_and(|(_, port)| {
        let mut parts = port.split('_');
        let number = parts.next().unwrap_or_default();
        let protocol = parts.next().unwrap_or_default();
        number.parse::<u16>().is_ok() && ["TCP", "UDP", "SCTP"].contains(&protocol)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{Variable, is_of_a_service, variable};

    fn value(text: &str, default: &Value) -> Option<Value> {
        Variable::new("STOA_A__B", text).unwrap().value(default)
    }

    #[test]
    fn a_value_that_nests_too_deep_is_only_a_text() {
        for level in ["[", "{a=", "[\"]\",", "[a\",[\"]\","] {
            let deep = level.repeat(20_000);
            assert_eq!(value(&deep, &json!([])), Some(deep.into()), "{level}");
        }
    }

    #[test]
    fn a_value_has_the_type_of_its_key() {
        for text in ["1234", "true", "0x1e5", "{streamId}", "[a]", "a,b"] {
            assert_eq!(value(text, &json!("default")), Some(text.into()), "{text}");
        }
        for (text, default, read) in [
            ("\"in quotes\"", json!(""), json!("in quotes")),
            ("192.0.2.1", json!([]), json!(["192.0.2.1"])),
            ("a, b", json!([]), json!(["a", "b"])),
            ("[\"a,b\"]", json!([]), json!(["a,b"])),
            ("[{urls = [stun:a]}]", json!([]), json!([{ "urls": ["stun:a"] }])),
            ("7", json!(1), json!(7)),
        ] {
            assert_eq!(value(text, &default), Some(read), "{text}");
        }
    }

    #[test]
    fn a_variable_that_a_template_left_empty_is_none_unless_the_key_is_a_text() {
        for default in [json!(7880), json!("0.0.0.0"), json!(false), json!([]), Value::Null] {
            assert_eq!(value("", &default), None, "{default}");
        }
        assert_eq!(value("", &json!("a text")), Some("".into()));
    }

    #[test]
    fn what_kubernetes_says_of_services_is_no_configuration() {
        for (name, value) in [
            ("SERVICE_HOST", "10.0.0.1"),
            ("SERVICE_PORT", "7880"),
            ("SERVICE_PORT_HTTP", "7880"),
            ("PORT", "tcp://10.0.0.1:7880"),
            ("PORT_7880_TCP", "tcp://10.0.0.1:7880"),
            ("PORT_7880_TCP_PROTO", "tcp"),
            ("PORT_7880_TCP_PORT", "7880"),
            ("PORT_7880_TCP_ADDR", "10.0.0.1"),
            ("PORT_7890_UDP_ADDR", "10.0.0.1"),
            ("CHAT_SERVICE_HOST", "10.0.0.2"),
            ("CHAT_PORT", "tcp://10.0.0.2:80"),
            ("DATA_PORT_80_TCP_ADDR", "10.0.0.2"),
            ("NAME", "/web/stoa"),
            ("ENV_PATH", "/usr/bin"),
        ] {
            assert!(is_of_a_service(name, value), "{name}");
        }
    }

    #[test]
    fn keys_and_misspelt_keys_are_no_services() {
        for (name, value) in [
            ("PORT_BASE", "7880"),
            ("PORT", "7880"),
            ("RTC__SHARDS", "2"),
            ("DAAT", "/var/lib/stoa"),
            ("WEBHOOK__URLS", "[\"http://127.0.0.1:1/\"]"),
            ("PORT_BASE_TCP", "1"),
            ("KEY_GRANTS__TEST_ENV_1", "chat"),
            ("APPLICATIONS__TEST_ENV_1__KEYS", "test"),
            ("KEYS__WEB_SERVICE_HOST", "a secret"),
            ("NAME", "stoa"),
        ] {
            assert!(!is_of_a_service(name, value), "{name}");
        }
    }

    #[test]
    fn a_key_has_one_variable() {
        assert_eq!(variable("rtc.track_timeout_s"), "STOA_RTC__TRACK_TIMEOUT_S");
    }
}

//! Configuration from `STOA_*` environment variables.
//!
//! Kubernetes puts the addresses of every Service into every container, so that a Service named
//! `stoa` or `stoa-web` makes variables that look like ours. Those are left alone; a misspelt key
//! is not.

use std::{env, net::IpAddr};

use figment::{
    Metadata, Profile, Provider,
    providers::Env,
    value::{Dict, Map, Value},
};

const PREFIX: &str = "STOA_";

/// Read apart: by the build, by the command line, or as one text.
const READ_APART: [&str; 5] = ["commit", "config", "url", "keys", "log"];

/// What stands for yes and no in variables, as other programs write it.
const FLAGS: [(&str, bool); 8] = [
    ("true", true),
    ("1", true),
    ("yes", true),
    ("on", true),
    ("false", false),
    ("0", false),
    ("no", false),
    ("off", false),
];

/// The variables as configuration: `STOA_RTC__SHARDS` is `rtc.shards`.
pub(super) struct Variables<'d> {
    /// Every key with its default.
    pub(super) known: &'d Dict,
}

impl Provider for Variables<'_> {
    fn metadata(&self) -> Metadata {
        variables().metadata()
    }

    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        let variables = variables();
        let mut profiles = variables.data()?;
        for (key, text) in variables.iter() {
            let default = find(self.known, key.as_str());
            for given in profiles.values_mut() {
                fit(given, key.as_str(), &text, default.as_ref());
            }
        }
        Ok(profiles)
    }
}

/// The default of a key; that of an API key's secret is a text, and that of its grants a list.
fn find(known: &Dict, key: &str) -> Option<Value> {
    if key.starts_with("keys.") {
        return Some(Value::from(""));
    }
    if key.starts_with("key_grants.") {
        return Some(Value::from(Vec::<String>::new()));
    }
    if let Some((_, key)) = key.strip_prefix("applications.").and_then(|rest| rest.split_once('.'))
    {
        return super::application_sections::defaults()?.find(key);
    }
    Value::from(known.clone()).find(super::aliases::current(key))
}

/// Gives a value the type that its key has: the library takes it from the look of the text, so that
/// a secret of digits is a number. Texts that it read right stay as they are.
fn fit(given: &mut Dict, key: &str, text: &str, default: Option<&Value>) {
    if let Some((section, rest)) = key.split_once('.') {
        if let Some(Value::Dict(_, given)) = given.get_mut(section) {
            fit(given, rest, text, default);
        }
        return;
    }
    let (Some(read), Some(default)) = (given.get(key), default) else { return };
    let text = text.trim();
    if text.is_empty() && !is_text(default) {
        // A template left it empty.
        given.remove(key);
        return;
    }
    let fitting = match (default, read) {
        (Value::String(..), Value::String(..) | Value::Char(..)) => None,
        (Value::String(..), _) => Some(Value::from(text)),
        (Value::Bool(..), Value::String(..) | Value::Num(..)) => {
            let lower = text.to_ascii_lowercase();
            FLAGS.iter().find(|(name, _)| *name == lower).map(|(_, flag)| Value::from(*flag))
        }
        (Value::Array(..), Value::Array(..)) => None,
        (Value::Array(..), _) => {
            let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
            Some(Value::from(items.collect::<Vec<_>>()))
        }
        _ => None,
    };
    if let Some(fitting) = fitting {
        given.insert(key.to_owned(), fitting);
    }
}

/// Whether a key may hold an empty text.
fn is_text(default: &Value) -> bool {
    default.as_str().is_some_and(|text| text.parse::<IpAddr>().is_err())
}

fn variables() -> Env {
    let variables = env::vars_os().filter_map(|(name, value)| {
        let name = name.into_string().ok()?.to_ascii_uppercase();
        let name = name.strip_prefix(PREFIX)?.to_owned();
        is_of_a_service(&name, &value.to_string_lossy()).then_some(name)
    });
    let services: Vec<String> = variables.collect();
    let left_out: Vec<&str> = services.iter().map(String::as_str).chain(READ_APART).collect();
    Env::prefixed(PREFIX).ignore(&left_out).split("__")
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
    use figment::value::{Dict, Value};

    use super::{find, fit, is_of_a_service, variable};

    /// What a variable's text is for a key with a default.
    fn fitted(text: &str, default: impl Into<Value>) -> Option<Value> {
        let read = text.parse().unwrap();
        let mut given = Dict::from([("a".into(), Dict::from([("b".into(), read)]).into())]);
        fit(&mut given, "a.b", text, Some(&default.into()));
        Value::from(given).find("a.b")
    }

    #[test]
    fn a_value_has_the_type_of_its_key() {
        for text in ["1234", "true", "0x1e5", "{streamId}", "[a]", "a,b"] {
            assert_eq!(fitted(text, "default"), Some(text.into()), "{text}");
        }
        assert_eq!(fitted("\"in quotes\"", ""), Some("in quotes".into()));
        for (text, flag) in [("1", true), ("True", true), ("off", false), ("false", false)] {
            assert_eq!(fitted(text, false), Some(flag.into()), "{text}");
        }
        let list = |items: &[&str]| Some(Value::from(items.to_vec()));
        assert_eq!(fitted("192.0.2.1", Vec::<&str>::new()), list(&["192.0.2.1"]));
        assert_eq!(fitted("a, b", Vec::<&str>::new()), list(&["a", "b"]));
        assert_eq!(fitted("[\"a,b\"]", Vec::<&str>::new()), list(&["a,b"]));
        assert_eq!(fitted("7", 1_u16).and_then(|port| port.to_u128()), Some(7));
    }

    #[test]
    fn a_variable_that_a_template_left_empty_is_none_unless_the_key_is_a_text() {
        assert_eq!(fitted("", 7880_u16), None);
        assert_eq!(fitted("", "0.0.0.0"), None);
        assert_eq!(fitted("", false), None);
        assert_eq!(fitted("", "a text"), Some("".into()));
        assert_eq!(find(&Dict::new(), "keys.backend"), Some("".into()));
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

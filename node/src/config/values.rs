//! Values as people write them, such as `"10m"`, `"2GB"` and `"off"`.
//!
//! A key's name says what it holds: `empty_timeout_s` seconds, `bytes_max` bytes, `srt_port` a
//! port. So a new key gets its spellings and its error by being named like the others.

use std::{net::IpAddr, time::Duration};

use serde_json::Value;

/// What stands for yes and no, as other programs write it.
const YES: [&str; 4] = ["true", "1", "yes", "on"];
const NO: [&str; 4] = ["false", "0", "no", "off"];
/// The switches that are unset by default, so that no default shows their type.
const UNSET_SWITCHES: [&str; 1] = ["findable_by_default"];

/// What a key holds, by its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Quantity {
    Time { unit: Duration, name: &'static str },
    Size { unit_bytes: u64 },
    BitRate { unit_bps: u64 },
    Port,
    IpAddress,
}

impl Quantity {
    pub(super) fn of(key: &str) -> Option<Self> {
        match key {
            "bind" | "node_ips" => return Some(Self::IpAddress),
            key if key == "port" || key.ends_with("_port") => return Some(Self::Port),
            _ => {}
        }

        // `address_per_10_minutes` counts addresses.
        let mut words = key.split('_').take_while(|word| *word != "per");
        words.find_map(|word| {
            let time = |unit, name| Self::Time { unit, name };
            Some(match word {
                "ms" => time(Duration::from_millis(1), "milliseconds"),
                "s" => time(Duration::from_secs(1), "seconds"),
                "minutes" => time(Duration::from_mins(1), "minutes"),
                "h" | "hours" => time(Duration::from_hours(1), "hours"),
                "days" => time(Duration::from_hours(24), "days"),
                "bytes" => Self::Size { unit_bytes: 1 },
                "mib" => Self::Size { unit_bytes: 1 << 20 },
                "bps" => Self::BitRate { unit_bps: 1 },
                "kbps" => Self::BitRate { unit_bps: 1_000 },
                _ => return None,
            })
        })
    }

    /// What "must be" is followed by.
    pub(super) fn description(self) -> String {
        match self {
            Self::Time { name, .. } => {
                let example = if name == "milliseconds" { "2s" } else { "2days" };
                let example = if ["seconds", "minutes"].contains(&name) { "10m" } else { example };
                format!("a whole number of {name}, such as 30 or \"{example}\"")
            }
            Self::Size { .. } => "a size such as \"500MB\" or \"2GiB\"".to_owned(),
            Self::BitRate { .. } => "a bit rate such as \"800kbps\"".to_owned(),
            Self::Port => "a port number such as 8443".to_owned(),
            Self::IpAddress => "an IP address such as \"192.0.2.11\", without a port".to_owned(),
        }
    }

    fn parse(self, text: &str) -> Option<Value> {
        // `6M` may be minutes, months or millions.
        if matches!(self, Self::Time { .. })
            && text.split(char::is_numeric).any(|unit| unit.trim() == "M")
        {
            return None;
        }
        let text = text.trim().to_ascii_lowercase();
        let in_unit = |amount: u64, unit: u64| match amount.saturating_add(unit / 2) / unit {
            // 0 often means no limit.
            0 if amount > 0 => None,
            rounded => Some(rounded.into()),
        };

        match self {
            Self::IpAddress if text == "localhost" => Some("127.0.0.1".into()),
            Self::IpAddress => Some(text.trim_matches(['[', ']']).into()),
            Self::Port if NO.contains(&text.as_str()) => Some(0.into()),
            _ if text.bytes().all(|byte| byte.is_ascii_digit()) => {
                text.parse::<u64>().ok().map(Into::into)
            }
            Self::Port => None,
            Self::Time { unit, .. } => {
                let nanos = humantime::parse_duration(&text).ok()?.as_nanos();
                let units = u64::try_from(nanos / unit.as_nanos()).ok()?;
                nanos.is_multiple_of(unit.as_nanos()).then(|| units.into())
            }
            Self::Size { unit_bytes } => in_unit(parse_size::parse_size(&text).ok()?, unit_bytes),
            Self::BitRate { unit_bps } => {
                let bits = text.trim_end_matches("bps").trim_end_matches("bit/s");
                in_unit(parse_size::parse_size(bits).ok()?, unit_bps)
            }
        }
    }
}

/// Gives a value the type of its key. One that has no such reading stays as it is, for the reader
/// to refuse. `default` is null where it is not known.
pub(crate) fn fit(key: &str, given: Value, default: &Value) -> Value {
    match (given, default) {
        (Value::Array(items), _) => {
            items.into_iter().map(|item| fit(key, item, &Value::Null)).collect()
        }
        // A list of one entry, as `[rtc.ice_servers]` with single brackets is. A text with a comma
        // may mean one entry or several.
        (one, Value::Array(_)) if !one.as_str().is_some_and(|text| text.contains(',')) => {
            let entry = Some(one).filter(|one| one.as_str() != Some(""));
            fit(key, entry.into_iter().collect(), default)
        }
        (Value::Object(entries), _) => {
            let fit_entry = |(key, value): (String, Value)| {
                let value = fit(&key, value, &Value::Null);
                (key, value)
            };
            entries.into_iter().map(fit_entry).collect()
        }
        // A text stays as it is, whatever an API key is called.
        (given, Value::String(text)) if text.parse::<IpAddr>().is_err() => given,
        (given, _) => reading(key, &given, default).unwrap_or(given),
    }
}

fn reading(key: &str, given: &Value, default: &Value) -> Option<Value> {
    let text = given.as_str().map_or_else(|| given.to_string(), str::to_owned);
    if default.is_boolean() || UNSET_SWITCHES.contains(&key) {
        let word = text.trim().to_ascii_lowercase();
        let word = word.as_str();
        return (YES.contains(&word) || NO.contains(&word)).then(|| YES.contains(&word).into());
    }

    match Quantity::of(key) {
        Some(quantity) => quantity.parse(&text),
        None if default.is_number() => text.trim().parse().ok().map(Value::Number),
        None => None,
    }
}

//! Released configuration keys that have a better name today. Both names work, in files and in
//! environment variables.

use figment::{
    Metadata, Profile, Provider,
    value::{Dict, Map, Value},
};

/// Released keys and their current names. All have the form `section.key`.
const ALIASES: [(&str, &str); 8] = [
    ("rtc.silent_after_s", "rtc.track_timeout_s"),
    ("rtc.gone_after_s", "rtc.participant_timeout_s"),
    ("live.pull_inside", "live.pull_private_networks"),
    ("live.mixer", "egress.worker"),
    ("live.mixes_per_key", "egress.active_per_key"),
    ("live.minutes_per_key", "egress.minutes_per_key"),
    ("live.images", "egress.images"),
    ("operators.trail_days", "operators.audit_log_days"),
];

/// A source of configuration with its released keys renamed. Each source is renamed before they
/// are merged, so a later one wins whichever name it uses.
pub(super) struct CurrentKeys<P>(pub(super) P);

impl<P: Provider> Provider for CurrentKeys<P> {
    fn metadata(&self) -> Metadata {
        self.0.metadata()
    }

    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        let mut profiles = self.0.data()?;
        for given in profiles.values_mut() {
            for (released, current) in ALIASES {
                let Some(value) = remove(given, released) else { continue };
                if insert(given, current, value.clone()).is_some_and(|other| other != value) {
                    let conflict = format!("{released} and {current} are one key with two values");
                    return Err(conflict.into());
                }
            }
        }
        Ok(profiles)
    }
}

/// The current name of a key.
pub(super) fn current(key: &str) -> &str {
    ALIASES.iter().find(|(released, _)| *released == key).map_or(key, |(_, current)| current)
}

fn remove(given: &mut Dict, key: &str) -> Option<Value> {
    let (section, key) = key.split_once('.')?;
    let Value::Dict(_, section) = given.get_mut(section)? else { return None };
    section.remove(key)
}

/// Returns the value that the key had.
fn insert(given: &mut Dict, key: &str, value: Value) -> Option<Value> {
    let (section, key) = key.split_once('.')?;
    let section = given.entry(section.to_owned()).or_insert_with(|| Dict::new().into());
    let Value::Dict(_, section) = section else { return None };
    section.insert(key.to_owned(), value)
}

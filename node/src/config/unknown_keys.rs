//! What was meant by a key that does not exist. No hint is better than a wrong one.

use serde_json::Value;

use super::{environment, layers::ANY_NAME, livekit};

/// The most keys of a section that an error lists.
const LISTED_MAX: usize = 16;
/// Where to look for a key that an earlier release had.
const RENAMED: &str = "the changelog lists renamed keys under \"Removed names\"";

const BUCKETS: &str = "a bucket is [live.store] for recordings, [files.store] for chat's files, and [library.storage.store] for the library";
const HTTPS: &str = "domain = \"meet.example.org\" turns HTTPS on, and [tls] takes a certificate";
const NO_DATABASE: &str = "Stoa needs no database, and keeps all in the folder that data names";

/// How the keys end that newcomers guess, and what to tell them.
const GUESSES: [(&str, &str); 20] = [
    ("s3", BUCKETS),
    ("storage.bucket", BUCKETS),
    ("storage.endpoint", BUCKETS),
    ("store.force_path_style", "write addressing = \"path\""),
    ("store.secret", "did you mean secret_key?"),
    ("cors", "every origin may send requests, and embed.origins says which may embed pages"),
    ("ssl", HTTPS),
    ("https", HTTPS),
    ("tls.enabled", HTTPS),
    ("turn.enabled", "TURN is on if turn.udp_port or turn.tcp_port is set"),
    ("sip.enabled", "the telephone is on if sip.secret is set"),
    ("database", NO_DATABASE),
    ("postgres", NO_DATABASE),
    ("smtp", "Stoa sends no e-mail"),
    ("host", "bind is the address to listen on, and domain the name for clients"),
    ("hostname", "did you mean domain?"),
    ("rtmp", "RTMP's port is live.rtmp_port"),
    ("api_key", "an API key stands below [keys], as NAME = \"SECRET\""),
    ("api_secret", "an API key stands below [keys], as NAME = \"SECRET\""),
    ("version", "the version is that of the program or image"),
];

/// A name that its section does not have.
pub(super) struct UnknownKey<'a> {
    pub(super) sections: &'a [String],
    pub(super) name: &'a str,
    /// The defaults of its section.
    pub(super) siblings: &'a Value,
}

impl UnknownKey<'_> {
    /// The whole error. `variable` is where the key comes from, unless that is the file.
    pub(super) fn explain(&self, defaults: &Value, variable: Option<&str>) -> String {
        let key = self.beside(self.name);
        let Some(variable) = variable else {
            let hint = self.hint(defaults).unwrap_or_else(|| self.choices());
            return format!("unknown configuration key {key}; {hint}");
        };

        let meant = in_section(&key, defaults).or_else(|| self.near_sibling());
        let hint = meant.map(|meant| format!("did you mean {}?", environment::variable(&meant)));
        let hint = hint.or_else(|| self.advice()).unwrap_or_else(|| {
            format!("{RENAMED}; give variables that are not for the node another prefix than STOA_")
        });
        format!("unknown configuration key {key} (from the variable {variable}); {hint}")
    }

    fn hint(&self, defaults: &Value) -> Option<String> {
        // A misspelling in the right section is likelier than a right name in the wrong one.
        let meant = || self.near_sibling().or_else(|| in_other_section(self.name, defaults));
        self.advice().or_else(|| meant().map(|meant| format!("did you mean {meant}?")))
    }

    fn advice(&self) -> Option<String> {
        let key = self.beside(self.name);
        let is_guess = |guess: &str| key == guess || (guess.contains('.') && key.ends_with(guess));
        let guessed = GUESSES.iter().find(|(guess, _)| is_guess(guess));
        guessed.map(|(_, advice)| (*advice).to_owned()).or_else(|| livekit::advice(&key))
    }

    fn near_sibling(&self) -> Option<String> {
        nearest(self.name, names(self.siblings)).map(|near| self.beside(near))
    }

    fn choices(&self) -> String {
        let names: Vec<&str> = names(self.siblings).collect();
        if (1..=LISTED_MAX).contains(&names.len()) {
            return format!("[{}] has {}", self.sections.join("."), names.join(", "));
        }
        format!("the manual lists all keys in docs/reference/keys.md, and {RENAMED}")
    }

    fn beside(&self, name: &str) -> String {
        self.sections.iter().map(|section| format!("{section}.")).collect::<String>() + name
    }
}

/// The known name that goes on where this one ends, or that differs in few letters.
pub(super) fn nearest<'k>(name: &str, known: impl Iterator<Item = &'k str>) -> Option<&'k str> {
    let letters = |name: &str| name.to_lowercase().replace(['_', '-'], "");
    let given = letters(name);
    let distances = known.filter_map(|known| {
        let other = letters(known);
        let distance = strsim::damerau_levenshtein(&given, &other);
        let goes_on = given.len() >= 3 && other.starts_with(&given);
        (goes_on || distance * 4 <= given.len().max(other.len()))
            .then_some((!goes_on, distance, known))
    });
    distances.min().map(|(_, _, known)| known)
}

fn names(section: &Value) -> impl Iterator<Item = &str> {
    let names = section.as_object().into_iter().flat_map(|entries| entries.keys());
    names.map(String::as_str).filter(|name| *name != ANY_NAME)
}

/// Where a key belongs that has a right name, unless many sections have that name.
fn in_other_section(name: &str, defaults: &Value) -> Option<String> {
    if defaults.get(name).is_some_and(|value| !value.is_object()) {
        return Some(format!("{name}, above the first section"));
    }

    let has_it =
        |section: &&str| defaults.get(section).is_some_and(|keys| keys.get(name).is_some());
    let places: Vec<String> =
        names(defaults).filter(has_it).map(|section| format!("{name} below [{section}]")).collect();
    (1..=3).contains(&places.len()).then(|| places.join(" or "))
}

/// The key that `rtc_shards` was to be: in variables, two underscores follow a section.
fn in_section(key: &str, defaults: &Value) -> Option<String> {
    defaults.as_object()?.iter().find_map(|(section, keys)| {
        let rest = key.strip_prefix(section)?.strip_prefix('_')?;
        let within = keys.get(rest).map(|_| rest.to_owned()).or_else(|| in_section(rest, keys));
        within.map(|within| format!("{section}.{within}"))
    })
}

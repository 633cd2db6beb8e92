//! Checks of secrets. No node starts with an empty one. One that can be guessed and would let
//! anybody in is left to `open_access`. Of the other secrets, a placeholder is refused where it is
//! new, and gets a warning where an installation has it already.

use std::{net::IpAddr, path::Path};

use anyhow::bail;
use platform_auth::guessing::{Weakness, plain_letters};

use super::{Config, domain::Domain, values::Quantity};

/// As long as what HMAC-SHA-256 makes: a shorter key is easier to guess than its signature (RFC
/// 7518, 3.2).
const SECRET_BYTES_MIN: usize = 32;
/// A shorter secret is within reach of whoever has one signature and tries all secrets offline.
const GUESSABLE_BELOW_BYTES: usize = 16;
/// What is said of a secret that is made of well-known words.
const IS_WELL_KNOWN: &str = "is in many examples";
/// Parts of the samples that other tools and tutorials publish, written as [`plain_letters`].
const PUBLISHED_PHRASES: [&str; 8] = [
    "examplekey",
    "stringsecretatleast",
    "stringsecretthatisatleast",
    "supersecretjwttoken",
    "your256bitsecret",
    "your384bitsecret",
    "your512bitsecret",
    "yoursecretkey",
];
/// Parts of the examples in this and earlier manuals, written as [`plain_letters`].
const EXAMPLE_PHRASES: [&str; 8] = [
    "32bytesforyou",
    "32bytesfortheshop",
    "opensslrand",
    "replacethis",
    "replacewith",
    "thecurrentkey",
    "thepreviouskey",
    "thesameoneverynode",
];
/// Whole examples, written as [`plain_letters`]. A sentence that is a real secret may contain them.
const EXAMPLES: [&str; 5] = ["firstsecret", "secondsecret", "thekey", "thesecret", "thirdsecret"];
/// What a template leaves before and after a variable. Random text may well have the first alone.
const UNFILLED: [(&str, &str); 4] = [("${", "}"), ("{{", "}}"), ("$(", ")"), ("<%", "%>")];
/// What other services call the public half of a key, written as [`plain_letters`].
const IDENTIFIER_LABELS: [&str; 2] = ["accesskeyid", "secretid"];
/// The comment signs of other formats.
const COMMENT_SIGNS: [char; 3] = ['#', '/', ';'];
/// A byte order mark, and curly quotes.
const STRAY_MARKS: [char; 3] = ['\u{feff}', '\u{2018}', '\u{201c}'];

/// A configured secret: where it is written, and what it is.
type Secret<'c> = (String, &'c str);

/// A top-level setting that was appended below `[keys]`, and so is an API key whose secret
/// everybody knows.
#[derive(Clone, Copy, PartialEq)]
enum Misplaced {
    /// No node starts with it.
    Refused,
    /// A node that has data starts, and refuses that key.
    KeyRefused,
}

impl Misplaced {
    /// A real key may be named `data`, and its secret in Base64 may have slashes.
    fn of(name: &str, value: &str) -> Option<Self> {
        let is_address = value.parse::<IpAddr>().is_ok();
        match name {
            "bind" if is_address => Some(Self::KeyRefused),
            "domain" | "public_ip" => {
                (is_address || value.parse::<Domain>().is_ok()).then_some(Self::Refused)
            }
            _ if name == "port_base" || Quantity::of(name).is_some() => {
                value.parse::<u32>().is_ok().then_some(Self::Refused)
            }
            _ if value.parse::<bool>().is_ok() => Some(Self::Refused),
            "path_prefix" | "keys_file" => Some(Self::KeyRefused),
            "data" => (value.contains('/') && !value.contains(char::is_uppercase))
                .then_some(Self::KeyRefused),
            _ => None,
        }
    }

    fn describe(name: &str) -> String {
        format!(
            "{name} stands among the API keys, so anyone who guesses its value has all rights; the setting belongs above the first section"
        )
    }
}

impl Config {
    /// Refuses the manual's examples and unfilled templates as secrets, except those that the
    /// `running` configuration has in the same setting.
    pub(crate) fn refuse_new_placeholders(&self, running: Option<&Self>) -> anyhow::Result<()> {
        if self.dev {
            return Ok(());
        }

        let shared = cluster_secret(self).unwrap_or_default();
        let running_shared = running.and_then(cluster_secret).unwrap_or_default();
        let known = running.map(|it| all_secrets(it, &running_shared)).unwrap_or_default();
        for secret @ (name, text) in &all_secrets(self, &shared) {
            if let Some(why) = placeholder(text).filter(|_| !known.contains(secret)) {
                bail!(
                    "{name} {why}, so that anyone could sign with it; `openssl rand -hex 32` makes a good one"
                );
            }
        }
        Ok(())
    }
}

/// Those that must not be blank where they are given at all.
fn secrets(config: &Config) -> Vec<Secret<'_>> {
    let keys = config.keys.iter();
    let keys = keys.map(|(key, secret)| (format!("the secret of API key {key:?}"), &**secret));
    let live = [("push", &config.live.push), ("play", &config.live.play)];
    let signing = live.into_iter().flat_map(|(what, access)| {
        access.keys.iter().map(move |key| (format!("a key of live.{what}.keys"), &**key))
    });
    let optional = [
        ("chat.secret", &*config.chat.secret),
        ("sms.secret", &*config.sms.secret.0),
        ("sip.secret", &*config.sip.secret),
        ("edge.key", &*config.edge.key),
    ];
    let given = optional.into_iter().filter(|(_, secret)| !secret.is_empty());
    let callbacks = config.webhook.tencent.iter();
    let callbacks = callbacks.map(|it| ("a key of webhook.tencent".to_owned(), it.key.as_str()));
    let edges = config.live.edge_keys.iter();
    let edges = edges.map(|key| ("a key of live.edge_keys".to_owned(), key.as_str()));
    keys.chain(signing)
        .chain(edges)
        .chain(callbacks)
        .chain(given.map(|(key, secret)| (key.to_owned(), secret)))
        .collect()
}

/// Those whose own sections say how long they must be, and whether they may be empty.
fn other_secrets<'c>(config: &'c Config, cluster_secret: &'c str) -> Vec<Secret<'c>> {
    let mut all = vec![
        ("the secret of the cluster".to_owned(), cluster_secret.trim()),
        ("library.secret".to_owned(), config.library.secret.as_str()),
        ("live.srt_passphrase".to_owned(), config.live.srt_passphrase.0.as_str()),
    ];
    for key in &config.library.play.keys {
        all.push(("a key of library.play.keys".to_owned(), key.as_str()));
    }
    for carrier in &config.sms.carriers {
        all.push(("sms.carriers.callback_secret".to_owned(), carrier.callback_secret.as_str()));
    }
    all
}

fn all_secrets<'c>(config: &'c Config, cluster_secret: &'c str) -> Vec<Secret<'c>> {
    [secrets(config), other_secrets(config, cluster_secret)].concat()
}

/// The cluster's shared secret, from either of its settings. The section reports its own errors.
pub(super) fn cluster_secret(config: &Config) -> Option<String> {
    let section = serde_json::to_value(&config.cluster).ok()?;
    let file = Path::new(section.get("secret_file")?.as_str()?);
    // Reading a pipe would take the secret away from the cluster.
    if file.is_file() {
        return std::fs::read_to_string(file).ok();
    }
    section.get("secret")?.as_str().map(str::to_owned)
}

/// Refuses secrets and names of keys that are blank, as they come out of a template whose variable
/// is not set, and settings that were taken for keys.
pub(super) fn check(config: &Config) -> anyhow::Result<()> {
    if config.keys.keys().any(|key| key.trim().is_empty()) {
        bail!("an API key has no name: [keys] and STOA_KEYS want \"key: secret\"");
    }
    if let Some((name, _)) = secrets(config).iter().find(|(_, secret)| secret.trim().is_empty()) {
        bail!(
            "{name} is empty, so that anyone could sign with it; `openssl rand -hex 32` makes a good one"
        );
    }
    let mut keys = config.keys.iter();
    if let Some((name, _)) =
        keys.find(|(name, value)| Misplaced::of(name, value) == Some(Misplaced::Refused))
    {
        bail!(Misplaced::describe(name));
    }
    Ok(())
}

/// What is wrong with secrets that work, as sentences for operators. They hold no secret.
pub(super) fn warnings(config: &Config) -> Vec<String> {
    let is_of_development = |secret: &str| config.dev && secret == "secret";
    let own = secrets(config).into_iter().filter(|(_, secret)| !is_of_development(secret));
    let shared = cluster_secret(config).unwrap_or_default();
    let others = other_secrets(config, &shared).into_iter();
    let copied = others.filter(|(_, secret)| public_text(secret).is_some());

    // What is refused has a sentence of its own.
    let refused = config.refused_secrets();
    let working = own.chain(copied).filter(|(_, secret)| !refused.iter().any(|it| it == secret));
    let weak = working.filter_map(|(name, secret)| {
        let why = weakness(secret)?;
        let name = name.replacen("the secret", "The secret", 1).replacen("a key", "A key", 1);
        Some(format!(
            "{name} {why}. Make a better one with `openssl rand -hex 32`, and use it wherever this one is used."
        ))
    });

    let stray = config.keys.keys().filter(|name| name.starts_with(STRAY_MARKS)).map(|name| {
        format!("API key {name:?} works, and its first character is part of its name. Remove the key or that character.")
    });
    weak.chain(stray).collect()
}

/// Why an API key would let in somebody who was not meant to have it, as a sentence.
pub(super) fn fault_of_key(name: &str, secret: &str) -> Option<String> {
    if Misplaced::of(name, secret).is_some() {
        return Some(Misplaced::describe(name));
    }
    if IDENTIFIER_LABELS.iter().any(|label| plain_letters(name).ends_with(label)) {
        return Some(format!(
            "API key {name:?} seems to have an identifier as its secret, so anyone who knows that has all its rights; write the pair as one key, with the identifier as its name"
        ));
    }
    if name.starts_with(COMMENT_SIGNS) {
        return Some(format!(
            "API key {name:?} looks like a comment, but would still work; remove its line"
        ));
    }
    fault_of_secret(&format!("the secret of API key {name:?}"), secret)
}

/// A sentence about the `setting`, if anybody can guess its secret.
pub(super) fn fault_of_secret(setting: &str, secret: &str) -> Option<String> {
    let why = guessability(secret)?;
    Some(format!(
        "{setting} {why}, so that anyone could sign with it; `openssl rand -hex 32` makes a good one"
    ))
}

/// Whether the text is `%NAME%` or `$NAME`.
fn is_variable(text: &str) -> bool {
    let name = text.strip_prefix('$').or_else(|| text.strip_prefix('%')?.strip_suffix('%'));
    name.is_some_and(|name| name.chars().all(|it| matches!(it, 'A'..='Z' | '0'..='9' | '_')))
}

/// Why a secret should be replaced.
fn weakness(secret: &str) -> Option<String> {
    let short = || format!("has {} bytes, fewer than {SECRET_BYTES_MIN}", secret.len());
    guessability(secret).or_else(|| (secret.len() < SECRET_BYTES_MIN).then(short))
}

/// Why anybody can guess a secret.
fn guessability(secret: &str) -> Option<String> {
    if let Some(why) = public_text(secret) {
        return Some(why.to_owned());
    }
    Some(match Weakness::of(secret, GUESSABLE_BELOW_BYTES)? {
        Weakness::WellKnown => IS_WELL_KNOWN.to_owned(),
        Weakness::Short => {
            format!("has {} bytes, fewer than {GUESSABLE_BELOW_BYTES}", secret.len())
        }
        Weakness::Sequence => "follows the digits, the alphabet or the keyboard".to_owned(),
        Weakness::Repetition => "repeats a few letters".to_owned(),
    })
}

/// Why everybody knows this text, if that is so.
fn public_text(secret: &str) -> Option<&'static str> {
    let plain = plain_letters(secret);
    let is_well_known = Weakness::of(secret, GUESSABLE_BELOW_BYTES) == Some(Weakness::WellKnown)
        || PUBLISHED_PHRASES.iter().any(|phrase| plain.contains(phrase));
    placeholder(secret).or_else(|| is_well_known.then_some(IS_WELL_KNOWN))
}

/// Why this text only stands for a secret, if it does.
fn placeholder(secret: &str) -> Option<&'static str> {
    let encloses = |(before, after): &(&str, &str)| {
        secret.split_once(before).is_some_and(|(_, rest)| rest.contains(after))
    };
    if is_variable(secret) || UNFILLED.iter().any(encloses) {
        return Some("is a template that was not filled in");
    }

    let plain = plain_letters(secret);
    let is_example = EXAMPLES.contains(&plain.as_str())
        || EXAMPLE_PHRASES.iter().any(|phrase| plain.contains(phrase));
    is_example.then_some("is an example from the manual")
}

#[cfg(test)]
mod tests {
    use std::path::{Path, PathBuf};

    use serde_json::Value;

    use super::{
        Config, all_secrets, cluster_secret, guessability, placeholder, warnings, weakness,
    };
    use crate::config::Flags;

    /// Endings of settings that hold the name of a key or a file, or what another service issues.
    const NO_OWN_SECRETS: [&str; 8] = [
        "access_key",
        "api_key",
        "buckets.keys",
        "client_secret",
        "folders.keys",
        "secret_key",
        "server_key",
        "tls.key",
    ];

    #[test]
    fn every_example_secret_of_the_manual_is_a_placeholder() {
        let docs = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").unwrap()).join("../docs");
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut found = 0;
        for block in toml_blocks(&docs) {
            let example: Value = toml::from_str(&block).unwrap();
            let count = count_secrets("", &example);
            if count == 0 {
                continue;
            }
            std::fs::write(&file, &block).unwrap();
            let config = Config::read(Some(file.path()), Flags::default()).unwrap();
            let shared = cluster_secret(&config).unwrap_or_default();
            let secrets = all_secrets(&config, &shared);
            let placeholders = secrets.iter().filter(|(_, it)| placeholder(it).is_some());
            let reported = warnings(&config).len() + config.refused_secrets().len();
            assert_eq!((placeholders.count(), reported), (count, count), "{block}");
            found += count;
        }
        assert!(found >= 12, "{found}");
    }

    fn toml_blocks(path: &Path) -> Vec<String> {
        if let Ok(entries) = path.read_dir() {
            return entries.flat_map(|entry| toml_blocks(&entry.unwrap().path())).collect();
        }
        let page = std::fs::read_to_string(path).unwrap_or_default();
        page.split("```").filter_map(|it| it.strip_prefix("toml\n")).map(str::to_owned).collect()
    }

    fn count_secrets(path: &str, value: &Value) -> usize {
        if let Some(table) = value.as_object() {
            return table.iter().map(|(key, it)| count_secrets(&format!("{path}.{key}"), it)).sum();
        }
        if let Some(list) = value.as_array() {
            return list.iter().map(|it| count_secrets(path, it)).sum();
        }
        let ends_with_any = |endings: &[&str]| endings.iter().any(|end| path.ends_with(end));
        let is_secret =
            path.starts_with(".keys.") || ends_with_any(&["key", "keys", "passphrase", "secret"]);
        let is_own = !path.starts_with(".applications.") && !ends_with_any(&NO_OWN_SECRETS);
        usize::from(value.is_string() && is_secret && is_own)
    }

    #[test]
    fn a_weak_secret_that_somebody_chose_is_no_placeholder() {
        for secret in ["secret", "changeme", "x", "this is the secret of a test", "k3$(Zq<%8L{{w0"]
        {
            assert_eq!(placeholder(secret), None, "{secret}");
        }
    }

    #[test]
    fn a_secret_can_be_guessed_if_it_is_short_published_or_a_pattern() {
        for secret in [
            "secret",
            "Change-Me",
            "x",
            "hunter2",
            "a-secret-of-at-least-32-bytes-for-you",
            "another-secret-of-32-bytes-for-the-shop",
            "${API_SECRET}",
            "%STOA_PRODUCTION_BACKEND_API_SECRET%",
            "$STOA_PRODUCTION_BACKEND_API_SECRET",
            "{{ .Values.secret }}",
            "a secret made by `openssl rand -hex 32`",
            "0123456789abcdef0123456789abcdef",
            "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
            "your-256-bit-secret",
            "YOUR_LIVEKIT_API_SECRET",
            "your-secret-your-secret-your-secret-your-secret",
            "replace-me-with-a-long-random-secret",
            "this-is-a-very-secret-key-change-me",
            "secretsecretsecretsecretsecret12",
            "a-string-secret-at-least-256-bits-long",
            "12345678901234567890123456789012",
            "abcdefghijklmnopqrstuvwxyzABCDEF",
            "qwertyuiopasdfghjklzxcvbnm123456",
        ] {
            assert!(guessability(secret).is_some(), "{secret}");
        }
        for secret in [
            "a secret of at least 32 letters, please",
            "api-secret-9f1c2d6a7b3e4f50817263544a5b6c7d",
            "над рекой летит зелёный чайник 1234",
            "9f1c2d6a7b3e4f50817263544a5b6c7d8e9fa0b1c2d3e4f5061728394a5b6c7d",
        ] {
            assert_eq!(weakness(secret), None, "{secret}");
        }
    }
}

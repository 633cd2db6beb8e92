//! Checks of secrets. An empty one lets anyone sign tokens, so a node does not start with it;
//! one that can be guessed gets a warning.

use anyhow::bail;

use super::Config;

/// As long as what HMAC-SHA-256 makes: a shorter key is easier to guess than its signature (RFC
/// 7518, 3.2).
const SECRET_BYTES_MIN: usize = 32;
/// Fewer different bytes are a pattern.
const DIFFERENT_BYTES_MIN: usize = 6;
/// Words of examples and templates, in small letters and without what stands between them; repeated
/// they are no better.
const WELL_KNOWN: [&str; 12] = [
    "0123456789abcdef",
    "apisecret",
    "changeit",
    "changeme",
    "devsecret",
    "example",
    "mysecret",
    "password",
    "placeholder",
    "replaceme",
    "secret",
    "yoursecret",
];
/// What a template leaves where a variable was to be.
const UNFILLED: [&str; 5] = ["${", "{{", "$(", "<%", "openssl rand"];

/// A configured secret: where it is written, and what it is.
type Secret<'c> = (String, &'c str);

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

/// Refuses secrets and names of keys that are blank, as they come out of a template whose variable
/// is not set.
pub(super) fn check(config: &Config) -> anyhow::Result<()> {
    if config.keys.keys().any(|key| key.trim().is_empty()) {
        bail!("an API key has no name: [keys] and STOA_KEYS want \"key: secret\"");
    }
    if let Some((name, _)) = secrets(config).iter().find(|(_, secret)| secret.trim().is_empty()) {
        bail!(
            "{name} is empty, so that anyone could sign with it; `openssl rand -hex 32` makes a good one"
        );
    }
    Ok(())
}

/// What is wrong with secrets that work, as sentences for operators. They hold no secret.
pub(super) fn warnings(config: &Config) -> Vec<String> {
    let is_of_development = |secret: &str| config.dev && secret == "secret";
    let own = secrets(config).into_iter().filter(|(_, secret)| !is_of_development(secret));
    let weak = own.filter_map(|(name, secret)| {
        let why = weakness(secret)?;
        let name = name.replacen("the secret", "The secret", 1).replacen("a key", "A key", 1);
        Some(format!(
            "{name} {why}: anyone who guesses it has all its rights. Make a better one with `openssl rand -hex 32`, and use it wherever this one is used."
        ))
    });
    let mut warnings: Vec<String> = weak.collect();

    if config.live.push.keys.iter().any(|key| config.live.play.keys.contains(key)) {
        warnings.push(
            "live.push.keys and live.play.keys share a key, so every viewer can publish. Give each its own.".to_owned(),
        );
    }
    warnings
}

fn weakness(secret: &str) -> Option<String> {
    if UNFILLED.iter().any(|mark| secret.contains(mark)) {
        return Some("is a template that was not filled in".to_owned());
    }
    let letters = secret.chars().filter(char::is_ascii_alphanumeric);
    let plain: String = letters.map(|letter| letter.to_ascii_lowercase()).collect();
    let repeats = |word: &&str| plain.replace(*word, "").is_empty();
    if !plain.is_empty() && WELL_KNOWN.iter().any(repeats) {
        return Some("is in many examples".to_owned());
    }
    if secret.len() < SECRET_BYTES_MIN {
        return Some(format!("has {} bytes, fewer than {SECRET_BYTES_MIN}", secret.len()));
    }
    let different: std::collections::BTreeSet<u8> = secret.bytes().collect();
    (different.len() < DIFFERENT_BYTES_MIN).then(|| "repeats a few letters".to_owned())
}

#[cfg(test)]
mod tests {
    use super::weakness;

    #[test]
    fn a_secret_that_can_be_guessed_has_a_weakness() {
        for secret in [
            "secret",
            "Change-Me",
            "x",
            "hunter2",
            "${API_SECRET}",
            "{{ .Values.secret }}",
            "a secret made by `openssl rand -hex 32`",
            "0123456789abcdef0123456789abcdef",
            "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
        ] {
            assert!(weakness(secret).is_some(), "{secret}");
        }
        for secret in [
            "a secret of at least 32 letters, please",
            "9f1c2d6a7b3e4f50817263544a5b6c7d8e9fa0b1c2d3e4f5061728394a5b6c7d",
        ] {
            assert_eq!(weakness(secret), None, "{secret}");
        }
    }
}

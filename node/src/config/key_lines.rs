//! API keys as lines of `name: secret`. They look like YAML, but all after the colon is the secret.
//!
//! Stored data is sealed with secrets as released versions read them, so a line never gets another
//! meaning. What YAML would read differently is refused or warned of.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};

/// The ways to write no value in YAML.
const YAML_BLANKS: [&str; 6] = ["\"\"", "''", "~", "null", "Null", "NULL"];

/// Reads the keys, and adds a sentence to `warnings` for each doubtful line.
pub(super) fn parse(
    text: &str,
    warnings: &mut Vec<String>,
) -> anyhow::Result<BTreeMap<String, String>> {
    let mut keys = BTreeMap::new();
    for line in text.lines().filter(|line| !matches!(line.trim(), "" | "---")) {
        let (name, secret) = line.split_once(':').context("each line must be \"key: secret\"")?;
        let name = name.trim();
        let secret = secret.trim();

        ensure!(
            !is_yaml_blank(secret),
            "the secret of API key {name:?} is empty or a comment, so that anyone could sign with it; `openssl rand -hex 32` makes a good one"
        );
        if has_yaml_syntax(name, secret) {
            warnings.push(format!(
                "The line of API key {name:?} is not read as YAML: quotes, braces, commas and comments are part of its name and secret. If that is meant, write the key as TOML."
            ));
        }
        warnings.extend(insert(&mut keys, name, secret));
    }
    Ok(keys)
}

/// Adds a key, and returns a warning if that replaces another secret.
pub(super) fn insert(
    keys: &mut BTreeMap<String, String>,
    name: &str,
    secret: &str,
) -> Option<String> {
    let earlier = keys.insert(name.to_owned(), secret.to_owned())?;
    (earlier != secret).then(|| {
        format!("API key {name:?} has two secrets, and only the later one works. Give each its own name, or remove the earlier one.")
    })
}

/// A generated secret may begin with `#`, so only one that stands apart is surely a comment.
fn is_yaml_blank(secret: &str) -> bool {
    let mut words = secret.split_whitespace();
    let first = words.next().unwrap_or_default();
    let is_last = words.next().is_none_or(|word| word.starts_with('#'));
    let is_comment = !first.is_empty() && first.trim_matches('#').is_empty();
    is_comment || (YAML_BLANKS.contains(&first) && is_last)
}

fn has_yaml_syntax(name: &str, secret: &str) -> bool {
    name.starts_with(['"', '\'', '{', '#'])
        || secret.starts_with(['"', '\''])
        || secret.split_whitespace().any(|word| word.starts_with('#'))
        || secret.contains(": ")
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn keys_are_read_one_a_line() {
        let mut warnings = Vec::new();
        let keys = parse("---\na: b#:\n c : null and d \n", &mut warnings).unwrap();
        assert_eq!(keys, [("a".into(), "b#:".into()), ("c".into(), "null and d".into())].into());
        assert!(warnings.is_empty(), "{warnings:?}");
        assert!(parse("nonsense", &mut warnings).is_err());
    }

    #[test]
    fn a_second_secret_of_one_name_wins_with_a_warning() {
        let mut warnings = Vec::new();
        let keys = parse("a: b\na: b\na: c", &mut warnings).unwrap();
        assert_eq!(keys, [("a".into(), "c".into())].into());
        assert!(matches!(&warnings[..], [one] if one.contains("two secrets")), "{warnings:?}");
    }

    #[test]
    fn what_yaml_reads_as_no_secret_is_refused() {
        for line in ["a: # put yours here", "a: ## x", "a: \"\"", "a: '' #x", "a: null", "a: ~"] {
            let error = parse(line, &mut Vec::new()).unwrap_err().to_string();
            assert!(error.contains("is empty"), "{line}: {error}");
        }
    }

    #[test]
    fn other_yaml_stays_in_the_secret_with_a_warning() {
        for (name, secret) in [
            ("a", "\"hunter2\""),
            ("a", "hunter2 # production"),
            ("a", "#hunter2"),
            ("a", "hunter2, b: c"),
            ("{a", "hunter2}"),
            ("\"a", "hunter2\""),
            ("# a", "hunter2"),
        ] {
            let mut warnings = Vec::new();
            let keys = parse(&format!("{name}: {secret}"), &mut warnings).unwrap();
            assert_eq!(keys.get(name).map(String::as_str), Some(secret));
            assert!(matches!(&warnings[..], [one] if !one.contains("hunter2")), "{warnings:?}");
        }
    }
}

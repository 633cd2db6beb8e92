//! The log filter, `log.level`.
//!
//! The library behind it takes every word that is no level for the name of a module, so that
//! `verbose` would silence the whole node.

use anyhow::bail;

const LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];
/// What holds where nothing is said of everything.
const USUAL: &str = "info";

/// What other programs call their levels, and what comes closest to it.
const OTHER_NAMES: [(&str, &str); 12] = [
    ("information", "info"),
    ("informational", "info"),
    ("notice", "info"),
    ("normal", "info"),
    ("verbose", "debug"),
    ("fine", "debug"),
    ("all", "trace"),
    ("err", "error"),
    ("fatal", "error"),
    ("critical", "error"),
    ("none", "off"),
    ("quiet", "off"),
];

/// Crates whose bare name asks for everything that they say, and for nothing else. Ours are named
/// after their folder, such as `sfu_shard`.
const CRATE_PREFIXES: [&str; 23] = [
    "axum", "cluster", "gateway", "h2", "hyper", "im", "is", "live", "media", "openraft", "phone",
    "platform", "proto", "quinn", "reqwest", "rooms", "rustls", "sfu", "sled", "state", "stoa",
    "str0m", "tantivy",
];

/// What is logged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Filter {
    /// As the logging library reads it.
    pub(crate) directives: String,
    /// What is wrong with it, as a sentence for operators.
    pub(super) warning: Option<String>,
}

/// Reads a filter such as `info` or `info,sfu_shard=debug`. An empty one is `info`: it comes from a
/// template whose variable is not set. So is a word that is neither a level nor a module, with a
/// warning: a node must not stay down for what it logs.
///
/// # Errors
/// A module has a level that is none.
pub(super) fn parse(text: &str) -> anyhow::Result<Filter> {
    // Filters by span and field are for those who know the library.
    if text.contains(['[', '{']) {
        return Ok(Filter { directives: text.to_owned(), warning: None });
    }
    let parts = || text.split(',').map(str::trim).filter(|part| !part.is_empty());
    let is_misread = |part: &str| level(part).is_none() && !is_of_modules(part);
    // Beside a level for everything, a strange word does no harm.
    let strange = parts()
        .find(|part| is_misread(part))
        .filter(|_| !parts().any(|part| level(part).is_some()));
    let mut directives = parts().map(directive).collect::<anyhow::Result<Vec<_>>>()?;
    if strange.is_some() || directives.is_empty() {
        directives.insert(0, USUAL.to_owned());
    }
    let warning = strange.map(|word| {
        format!(
            "log.level {word:?} is no level, so that {USUAL} holds; did you mean {}? There are {}, and for one module {USUAL},sfu_shard=debug.",
            nearest(word),
            LEVELS.join(", ")
        )
    });
    Ok(Filter { directives: directives.join(","), warning })
}

/// Whether something is said of single modules.
fn is_of_modules(part: &str) -> bool {
    let module = part.split("::").next().unwrap_or_default();
    let prefix = module.split('_').next().unwrap_or_default();
    part.contains('=') || CRATE_PREFIXES.contains(&prefix)
}

fn directive(part: &str) -> anyhow::Result<String> {
    if let Some(level) = level(part) {
        return Ok(level);
    }
    match part.rsplit_once('=') {
        // Nothing behind the sign is `error` to the library.
        Some((module, "")) => Ok(format!("{}=", module.trim())),
        Some((module, word)) => match level(word.trim()) {
            Some(level) => Ok(format!("{}={level}", module.trim())),
            None => bail!(
                "log.level {part:?}: {word:?} is no level; did you mean {}? There are {}",
                nearest(word),
                LEVELS.join(", ")
            ),
        },
        None => Ok(part.to_owned()),
    }
}

/// A level as the library spells it; it knows numbers as well.
fn level(word: &str) -> Option<String> {
    let lower = word.to_ascii_lowercase();
    if lower == "warning" {
        return Some("warn".to_owned());
    }
    let is_number = lower.len() == 1 && ("0"..="5").contains(&&*lower);
    (is_number || LEVELS.contains(&&*lower)).then_some(lower)
}

fn nearest(word: &str) -> &'static str {
    let word = word.to_ascii_lowercase();
    let known = OTHER_NAMES.iter().find(|(name, _)| *name == word).map(|(_, level)| *level);
    let distance = |level: &&&str| strsim::damerau_levenshtein(&word, level);
    known.or_else(|| LEVELS.iter().min_by_key(distance).copied()).unwrap_or(USUAL)
}

#[cfg(test)]
mod tests {
    use tracing_subscriber::EnvFilter;

    use super::parse;

    #[test]
    fn levels_and_modules_are_taken() {
        for (text, directives) in [
            ("info", "info"),
            ("WARN", "warn"),
            ("warning", "warn"),
            ("", "info"),
            ("3", "3"),
            ("info,sfu_shard=debug", "info,sfu_shard=debug"),
            ("sfu_shard=debug", "sfu_shard=debug"),
            (" info, sfu_shard::driver = Warning ,", "info,sfu_shard::driver=warn"),
            ("warn,im_server", "warn,im_server"),
            ("live_service::egress", "live_service::egress"),
            ("warn,tower_http", "warn,tower_http"),
            ("off,[join{room=a}]=trace", "off,[join{room=a}]=trace"),
        ] {
            let read = parse(text).unwrap();
            assert_eq!((&*read.directives, read.warning), (directives, None), "{text:?}");
        }
    }

    #[test]
    fn a_word_that_is_no_level_does_not_silence_the_node() {
        for (text, nearest) in [
            ("verbose", "debug"),
            ("information", "info"),
            ("info.", "info"),
            ("wran", "warn"),
            ("verbose,sfu_shard=trace", "debug"),
        ] {
            let read = parse(text).unwrap();
            assert!(read.directives.starts_with("info,"), "{read:?}");
            let warning = read.warning.unwrap();
            assert!(warning.contains(&format!("did you mean {nearest}?")), "{text:?}: {warning}");
        }
        let error = parse("info,sfu_shard=verbose").unwrap_err().to_string();
        assert!(error.contains("did you mean debug?"), "{error}");
    }

    #[test]
    fn what_the_library_takes_is_taken() {
        for text in [
            "verbose",
            "information",
            "info.",
            "some_module",
            "tokio,hyper=off",
            "info,tokio::net",
            "sfu_shard=",
            "=info",
            "info,,warn",
            "[span]",
            "info,[join{a=1,b=7,c=3}]=debug",
            "a=b=info",
            "2,stoa=4",
        ] {
            let was = EnvFilter::try_new(text).is_ok();
            let is = parse(text).is_ok_and(|read| EnvFilter::try_new(read.directives).is_ok());
            assert!(is || !was, "{text:?} is refused");
        }
    }
}

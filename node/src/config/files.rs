//! The configuration's files, and errors about them that quote no secret.

use std::{collections::BTreeMap, path::Path};

use anyhow::{Context as _, anyhow};
use figment::{
    Figment,
    error::{Actual, Kind},
    providers::{Format as _, Toml},
    value::Dict,
};

/// The configuration file of the Debian package.
const SYSTEM_FILE: &str = "/etc/stoa/stoa.toml";

/// The package's file, unless it is known not to exist. One in a folder that this user cannot
/// enter is returned, so that the error says so.
pub(super) fn system_file() -> Option<&'static Path> {
    Some(Path::new(SYSTEM_FILE)).filter(|file| file.try_exists().unwrap_or(true))
}

/// A file's text without a byte order mark; `what` names it in errors.
pub(super) fn read(what: &str, file: &Path) -> anyhow::Result<String> {
    let name = file.display();
    anyhow::ensure!(file.is_file() || !file.exists(), "{what} {name} is not a regular file");
    let text = std::fs::read_to_string(file).map_err(|error| match error.kind() {
        std::io::ErrorKind::NotFound => anyhow!("{what} {name} does not exist"),
        std::io::ErrorKind::PermissionDenied => anyhow!("this user may not read {what} {name}"),
        _ => anyhow!("reading {what} {name}: {error}"),
    })?;
    Ok(text.trim_start_matches('\u{feff}').to_owned())
}

/// Reads `keys_file`: TOML with or without the header `[keys]`, or the lines of `STOA_KEYS`.
pub(super) fn keys(
    file: &Path,
    warnings: &mut Vec<String>,
) -> anyhow::Result<BTreeMap<String, String>> {
    let text = read("keys_file", file)?;
    let lines = text.lines().map(str::trim).filter(|line| !line.starts_with('#'));
    let plain = lines.collect::<Vec<_>>().join("\n");
    let keys = if plain.matches([':', '=', '[', '"']).next() == Some(":") {
        super::key_lines::parse(&plain, warnings)
    } else {
        let toml = Figment::from(Toml::string(&text));
        let keys = if toml.contains("keys") { toml.extract_inner("keys") } else { toml.extract() };
        keys.map_err(redacted)
    };
    let keys = keys.with_context(|| format!("reading keys_file {}", file.display()))?;
    anyhow::ensure!(!keys.is_empty(), "keys_file {} has no key", file.display());
    Ok(keys)
}

/// The entries that stand beside `[keys]` in `keys_file` and have no effect. The file may be a
/// whole configuration, so those that one of `settings` has as well are left out.
pub(super) fn ignored_beside_keys(
    file: &Path,
    settings: [&Figment; 2],
) -> anyhow::Result<Vec<String>> {
    let text = read("keys_file", file)?;
    // Lines of `name: secret` are not TOML, and have no other entries.
    let mut entries: Dict = Figment::from(Toml::string(&text)).extract().unwrap_or_default();
    if entries.remove("keys").is_none() {
        return Ok(Vec::new());
    }
    for given in settings {
        entries.retain(|name, value| !given.find_value(name).is_ok_and(|given| given == *value));
    }
    Ok(entries.into_keys().collect())
}

/// An error without the value or the line that it quotes.
pub(super) fn redacted(mut error: figment::Error) -> anyhow::Error {
    match &mut error.kind {
        Kind::InvalidType(found, _) => {
            let text = found.to_string();
            let kind = text.split(['`', '"']).next().unwrap_or_default();
            *found = Actual::Other(kind.trim().to_owned());
        }
        Kind::Message(text) => {
            let is_quote = |line: &&str| {
                line.trim_start_matches(|c: char| c == ' ' || c.is_ascii_digit()).starts_with('|')
            };
            *text = text.lines().filter(|line| !is_quote(line)).collect::<Vec<_>>().join(": ");
        }
        _ => {}
    }
    anyhow!("{error}")
}

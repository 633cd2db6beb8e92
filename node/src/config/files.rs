//! The configuration's files, and errors about them that quote no secret.

use std::{collections::BTreeMap, path::Path};

use anyhow::{Context as _, anyhow};
use serde_json::{Map, Value};

/// The configuration file of the Debian package.
const SYSTEM_FILE: &str = "/etc/stoa/stoa.toml";
/// The one in the working directory, which `stoa init` writes.
pub(crate) const LOCAL_FILE: &str = "stoa.toml";

/// The package's file, or else the one in the working directory. One in a folder that this user
/// cannot enter is returned, so that the error says so.
pub(crate) fn usual_file() -> Option<&'static Path> {
    let system = Some(Path::new(SYSTEM_FILE)).filter(|file| file.try_exists().unwrap_or(true));
    system.or_else(|| Some(Path::new(LOCAL_FILE)).filter(|file| file.is_file()))
}

/// A file's text without a byte order mark; `what` names it in errors.
pub(crate) fn read(what: &str, file: &Path) -> anyhow::Result<String> {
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
        parse(&text).and_then(|mut entries| {
            let keys = entries.remove("keys").unwrap_or(Value::Object(entries));
            // The error begins with the key.
            super::reader::read(&keys).map_err(|error| anyhow!("[keys] {error}"))
        })
    };
    let keys = keys.with_context(|| format!("reading keys_file {}", file.display()))?;
    anyhow::ensure!(!keys.is_empty(), "keys_file {} has no key", file.display());
    Ok(keys)
}

/// The entries that stand beside `[keys]` in `keys_file` and have no effect. The file may be a
/// whole configuration, so those that one of `settings` has as well are left out.
pub(super) fn ignored_beside_keys(
    file: &Path,
    settings: [&Value; 2],
) -> anyhow::Result<Vec<String>> {
    // Lines of `name: secret` are not TOML, and have no other entries.
    let mut entries = parse(&read("keys_file", file)?).unwrap_or_default();
    if entries.remove("keys").is_none() {
        return Ok(Vec::new());
    }
    entries.retain(|name, value| settings.iter().all(|given| given.get(name) != Some(value)));
    let mut names: Vec<String> = entries.into_iter().map(|(name, _)| name).collect();
    names.sort();
    Ok(names)
}

/// The API keys that `[key_grants]` or `library.separate_keys` names in `keys_file`.
pub(super) fn limited_beside_keys(file: &Path) -> anyhow::Result<Vec<String>> {
    let entries = parse(&read("keys_file", file)?).unwrap_or_default();
    let grants = entries.get("key_grants").and_then(Value::as_object);
    let separate = entries.get("library").and_then(|it| it.get("separate_keys")?.as_array());

    let limited = grants.into_iter().flat_map(|grants| grants.keys().map(String::as_str));
    let separate = separate.into_iter().flatten().filter_map(Value::as_str);
    Ok(limited.chain(separate).map(str::to_owned).collect())
}

/// Reads TOML. An error names the line and the usual mistake, and quotes no value.
pub(super) fn parse(text: &str) -> anyhow::Result<Map<String, Value>> {
    super::nesting::check_toml(text)?;
    toml::from_str(text).map_err(|error| {
        let before = text.get(..error.span().map_or(0, |span| span.start)).unwrap_or_default();
        let number = before.matches('\n').count();
        let line = text.lines().nth(number).unwrap_or_default();
        let cause = error.message().replace('\n', ": ");

        let mistake = if line.matches([':', '=', '[']).next() == Some(":") || line == "---" {
            "looks like YAML, but the file must be TOML, as in port_base = 7880; \
             `stoa init --from FILE` translates a livekit.yaml"
        } else if cause.contains("duplicate key") {
            &format!("repeats a key or a section, each of which may stand only once ({cause})")
        } else if line.contains('=') && !line.contains(['"', '\'']) {
            "needs quotes around its text, as in domain = \"meet.example.org\""
        } else {
            &format!("is not TOML ({cause})")
        };
        let column = before.chars().rev().take_while(|letter| *letter != '\n').count();
        anyhow!("line {}, at column {}, {mistake}", number + 1, column + 1)
    })
}

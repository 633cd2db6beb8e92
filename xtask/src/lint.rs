//! Linters for the other languages: Biome for TypeScript and JavaScript, Ruff for Python, and
//! actionlint for the forge's workflows. Biome also formats the files that it lints, except the
//! generated ones.
//!
//! Files that are older than the linters are exempt. The linters' own configuration lists them, so
//! editors agree with CI and no history is needed. A listed file must exist: otherwise a new file
//! could take over its path, and with it the exemption.

use std::{fs, process::Command};

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use crate::{
    conda::ACTIONLINT,
    run::{at, command},
};

const BIOME: &str = "tests/node_modules/.bin/biome";
const RUFF: &str = "tests/.venv/bin/ruff";

/// The file that `biome.json` extends, with the exempt files as `!path` in `files.includes`.
const BIOME_EXEMPTIONS: &str = "tests/unlinted.json";
/// Ruff's configuration, with the exempt files in `lint.exclude`.
const RUFF_EXEMPTIONS: &str = "ruff.toml";

/// The linters, with their names.
///
/// # Errors
///
/// The user has no cache folder.
pub(crate) fn linters() -> Result<[(&'static str, Command); 3]> {
    let actionlint = ACTIONLINT.prefix()?.join("bin/actionlint");
    Ok([
        ("biome lint", command(BIOME, &["lint", "--error-on-warnings", "--max-diagnostics=none"])),
        ("ruff", command(RUFF, &["check", "--no-cache"])),
        ("actionlint", command(&actionlint.to_string_lossy(), &[])),
    ])
}

/// Checks the linters' lists of exempt files.
///
/// # Errors
///
/// An exempt file is gone.
pub(crate) fn check_exemptions() -> Result<()> {
    check_list(BIOME_EXEMPTIONS, biome_exemptions)?;
    check_list(RUFF_EXEMPTIONS, ruff_exemptions)
}

/// Formats TypeScript and JavaScript, or with `check` only tells whether something would change.
pub(crate) fn script_formatter(check: bool) -> Command {
    let mode = if check { "--max-diagnostics=none" } else { "--write" };
    command(BIOME, &["format", mode])
}

/// Fails unless every path that `parse` finds in the file `list` is a file. A pattern is none.
fn check_list(list: &str, parse: fn(&str) -> Result<Vec<String>>) -> Result<()> {
    let text = fs::read_to_string(at(list)).with_context(|| format!("cannot read {list}"))?;
    let paths = parse(&text).with_context(|| format!("cannot find the exempt files in {list}"))?;

    let gone: Vec<String> = paths.into_iter().filter(|path| !at(path).is_file()).collect();
    ensure!(gone.is_empty(), "remove from {list} what is no longer a file: {}", gone.join(", "));
    Ok(())
}

fn biome_exemptions(json: &str) -> Result<Vec<String>> {
    let config: Value = serde_json::from_str(json)?;
    let includes = config.pointer("/files/includes").and_then(Value::as_array);
    let patterns = includes.context("there is no files.includes")?;

    let paths = patterns.iter().filter_map(|pattern| pattern.as_str()?.strip_prefix('!'));
    Ok(paths.map(String::from).collect())
}

fn ruff_exemptions(toml: &str) -> Result<Vec<String>> {
    let (_, rest) = toml.split_once("\nexclude = [").context("there is no lint.exclude")?;
    let (array, _) = rest.split_once(']').context("lint.exclude has no end")?;

    // Every second piece lies between two quotes.
    Ok(array.split('"').skip(1).step_by(2).map(String::from).collect())
}

#[cfg(test)]
mod tests {
    use super::{RUFF_EXEMPTIONS, biome_exemptions, check_list, ruff_exemptions};

    #[test]
    fn biome_exempts_the_negated_patterns() {
        let json = r#"{ "files": { "includes": ["**", "!web/a.ts", "!tests/b.mjs"] } }"#;
        assert_eq!(biome_exemptions(json).unwrap(), ["web/a.ts", "tests/b.mjs"]);
        assert!(biome_exemptions("{}").is_err());
    }

    #[test]
    fn ruff_exempts_the_files_of_exclude_alone() {
        let toml = "extend-exclude = [\"target\"]\nexclude = [\n\"a.py\",\n\"b.py\",\n]\nx = \"y\"";
        assert_eq!(ruff_exemptions(toml).unwrap(), ["a.py", "b.py"]);
        assert!(ruff_exemptions("extend-exclude = []").is_err());
    }

    #[test]
    fn an_exemption_that_is_not_a_file_is_named() {
        let paths = |_: &str| Ok(["Cargo.toml", "gone.py", "tests"].map(String::from).to_vec());
        let error = check_list(RUFF_EXEMPTIONS, paths).unwrap_err();
        assert!(error.to_string().ends_with("a file: gone.py, tests"), "{error}");
    }
}

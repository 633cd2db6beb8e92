//! Publishes what [`package`](crate::package) has made. Nothing goes to a place that is not named.
//!
//! The forge's release is a draft until all else is out, so a run that has failed can be repeated.
//! Once it is public, a run changes nothing. Tokens are never arguments, which would be printed.
//!
//! - [`notes`]: the check of the tag, and its section of the changelog
//! - [`files`]: the release's files and their checksums
//! - [`forge`]: the release on GitHub
//! - [`registry`]: the images and the chart
//! - [`sdks`]: npm, PyPI and Maven

mod files;
mod forge;
mod notes;
mod registry;
mod sdks;

use std::{
    env, fs,
    io::{self, Write as _},
    os::unix::fs::DirBuilderExt as _,
    path::PathBuf,
    process::Command,
};

use anyhow::{Context, Result};
use clap::Args;

use self::forge::{Forge, State};
use crate::{
    conda::PUBLISHERS,
    needs::For,
    plan::Plan,
    run::{at, command, say, search_path, target},
};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Which release, and where it goes. Without a place, its files are only laid out in
/// target/publish.
#[derive(Args)]
pub(crate) struct Options {
    /// The release's tag: `v` and the workspace's version.
    tag: String,
    /// Only checks the tag and the changelog, and so needs no packages.
    #[arg(long)]
    check: bool,
    /// Where the notes come from.
    #[arg(long, value_name = "FILE", default_value_os_t = at("CHANGELOG.md"), hide_default_value = true)]
    changelog: PathBuf,
    /// The repository on GitHub, as `https://HOST/OWNER/NAME`. Takes `GH_TOKEN`, or gh's login.
    #[arg(long, value_name = "URL")]
    forge: Option<Forge>,
    /// The place of the images, and of the chart below `charts`. Takes `REGISTRY_USER` and
    /// `REGISTRY_TOKEN`, or Docker's login.
    #[arg(long, value_name = "HOST/PATH")]
    registry: Option<String>,
    /// The npm registry. Needs `NPM_TOKEN`.
    #[arg(long, value_name = "URL")]
    npm: Option<String>,
    /// Where wheels are uploaded. Needs `PYPI_TOKEN`.
    #[arg(long, value_name = "URL", requires = "pypi_index")]
    pypi: Option<String>,
    /// The simple index that lists the wheels which are there already.
    #[arg(long, value_name = "URL", requires = "pypi")]
    pypi_index: Option<String>,
    /// The Maven repository, by HTTP or HTTPS. Needs `MAVEN_USER` and `MAVEN_TOKEN`.
    #[arg(long, value_name = "URL")]
    maven: Option<String>,
}

/// Publishes to each place that is named, and ends with what it has skipped.
///
/// # Errors
///
/// The tag is no release's, a file is damaged or of another version, or a place refuses.
pub(crate) fn publish(options: &Options) -> Result<()> {
    let Options { tag, changelog, forge, .. } = options;
    let changelog = fs::read_to_string(changelog)
        .with_context(|| format!("cannot read {}", changelog.display()))?;
    let sources = forge.as_ref().map(|forge| forge.sources(tag));
    let notes = notes::of_tag(tag, VERSION, &changelog, sources.as_deref())?;
    if options.check {
        say(&format!("{tag} can be released"));
        return Ok(());
    }

    let tools = Plan::default().with_packages(For::Image).with_packages(For::Sdk);
    tools.with_programs(&PUBLISHERS).carry_out()?;

    let mut release = Release::new()?;
    let state = forge.as_ref().map(|forge| forge.state(&release, tag)).transpose()?;
    if state == Some(State::Public) {
        say(&format!("skipped everything: {tag} is released already"));
        return Ok(());
    }

    // Registries refuse capitals, which the name of an owner on a forge may have.
    let registry = options.registry.as_ref().map(|name| name.trim_end_matches('/').to_lowercase());
    files::gather(&mut release, registry.as_deref())?;
    fs::write(release.folder.join(forge::NOTES), notes)?;

    if let Some(forge) = forge {
        forge.upload(&release, tag, state == Some(State::Absent))?;
    }
    match &registry {
        Some(registry) => registry::push(&release, registry)?,
        None => release.skip("the images and the chart", "there is no --registry"),
    }
    sdks::publish(&mut release, options)?;
    match forge {
        Some(forge) => forge.make_public(&release, tag)?,
        None => release.skip("the forge's release", "there is no --forge"),
    }

    say(&format!("\nthe files of {tag} are in {}", release.folder.display()));
    release.skipped.iter().for_each(|line| say(line));
    Ok(())
}

/// The files that are given out.
struct Release {
    folder: PathBuf,
    /// Their names, sorted, without `SHA256SUMS`.
    files: Vec<String>,
    /// A folder for the tools' files and logins. It is removed when this is dropped.
    scratch: PathBuf,
    /// A line for each thing that is left out.
    skipped: Vec<String>,
}

impl Release {
    fn new() -> Result<Self> {
        let folder = target().join("publish");
        if folder.exists() {
            fs::remove_dir_all(&folder).context("cannot remove an earlier run's files")?;
        }
        let scratch = folder.join(".scratch");
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&scratch)?;
        Ok(Self { folder, files: Vec::new(), scratch, skipped: Vec::new() })
    }

    /// A command that runs among the files, and finds the [`PUBLISHERS`].
    fn tool(&self, program: &str, args: &[&str]) -> Command {
        let mut tool = command(program, args);
        let own = PUBLISHERS.iter().filter_map(|tool| tool.commands_folder().ok());
        let path = env::join_paths(own.chain(search_path()));
        tool.current_dir(&self.folder).envs(path.map(|path| ("PATH", path)));
        tool
    }

    fn skip(&mut self, what: &str, why: &str) {
        self.skipped.push(format!("skipped {what}: {why}"));
    }
}

impl Drop for Release {
    fn drop(&mut self) {
        // The next run tries again, and reports a failure.
        let _ = fs::remove_dir_all(&self.scratch);
    }
}

/// Whether a version, such as `1.0.0-rc.1`, precedes a release.
fn is_prerelease(version: &str) -> bool {
    version.split('+').next().is_some_and(|version| version.contains('-'))
}

/// A variable, unless it is empty, as a workflow's secret is that nobody has set.
fn credential(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// A standard input with a text that fits a pipe's buffer.
fn input(text: &str) -> Result<io::PipeReader> {
    let (reader, mut writer) = io::pipe()?;
    writer.write_all(text.as_bytes())?;
    Ok(reader)
}

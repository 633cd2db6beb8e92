//! The temporary folder in which packages are laid out, with fixed times, owners and modes.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, Result};

use crate::run::{command, output, run};

/// The workspace's version.
pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");
/// Each has a package and an image of its name. `input/` holds them and their `.copyright` files.
pub(super) const PROGRAMS: [&str; 2] = ["stoa", "stoa-mixer"];

/// The folder. It is removed when this is dropped.
pub(super) struct Staging {
    /// Where finished files go.
    pub(super) out: PathBuf,
    /// The time of every file, in Unix seconds.
    pub(super) epoch: u64,
    /// Whether to compress little.
    pub(super) fast: bool,
    folder: PathBuf,
}

impl Staging {
    pub(super) fn new(out: PathBuf, epoch: u64, fast: bool) -> Result<Self> {
        let folder = out.join(".stoa-staging");
        if folder.exists() {
            fs::remove_dir_all(&folder).context("cannot remove an interrupted run's files")?;
        }
        fs::create_dir_all(&folder)
            .with_context(|| format!("cannot write to {}", out.display()))?;
        Ok(Self { out, epoch, fast, folder })
    }

    pub(super) fn path(&self, path: &str) -> PathBuf {
        self.folder.join(path)
    }

    /// A command that runs in the folder.
    pub(super) fn command(&self, program: &str, args: &[&str]) -> Command {
        let mut command = command(program, args);
        command.current_dir(&self.folder).env("LC_ALL", "C");
        command
    }

    /// Copies a file or folder; a relative `from` is in this folder.
    pub(super) fn copy(&self, from: impl AsRef<Path>, to: &str) -> Result<()> {
        let to = self.with_parents(to)?;
        output(self.command("cp", &["-RLT"]).arg(from.as_ref()).arg(to)).map(drop)
    }

    pub(super) fn write(&self, to: &str, text: &str) -> Result<()> {
        fs::write(self.with_parents(to)?, text).with_context(|| format!("cannot write {to}"))
    }

    /// Removes the traces of clock and umask from a folder.
    pub(super) fn normalise(&self, folder: &str) -> Result<()> {
        let date = format!("--date=@{}", self.epoch);
        output(&mut self.command("chmod", &["-R", "u=rwX,go=rX,a-s", folder]))?;
        output(&mut self.command("find", &[folder, "-exec", "touch", &date, "{}", "+"])).map(drop)
    }

    /// Packs what is in `folder` into the finished file `name`, with gzip if the name says so.
    pub(super) fn tar(&self, folder: &str, name: String) -> Result<String> {
        self.normalise(folder)?;
        let entries = fs::read_dir(self.path(folder))?.map(|entry| Ok(entry?.file_name()));
        let mut entries = entries.collect::<Result<Vec<_>>>()?;
        entries.sort();
        let fixed = ["--format=gnu", "--sort=name", "--owner=0", "--group=0", "--numeric-owner"];
        let mut tar = self.command("tar", &fixed);
        if name.ends_with("gz") {
            tar.args(["-I", if self.fast { "gzip -n1" } else { "gzip -n9" }]);
        }
        run(tar.arg("-cf").arg(self.out.join(&name)).args(["-C", folder]).args(entries))?;
        Ok(name)
    }

    fn with_parents(&self, path: &str) -> Result<PathBuf> {
        let path = self.path(path);
        fs::create_dir_all(path.parent().unwrap_or(&self.folder))?;
        Ok(path)
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        // The next run tries again, and reports a failure.
        let _ = fs::remove_dir_all(&self.folder);
    }
}

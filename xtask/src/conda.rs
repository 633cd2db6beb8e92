//! Programs from conda-forge: Node.js, Python, and what the tests need and Debian lacks. They are
//! kept in the user's cache folder, where `tests/harness/conda.mjs` finds them.

use std::{
    env::{
        self,
        consts::{ARCH, OS},
    },
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};

use crate::{
    environments::INSTALLERS,
    run::{command, run},
    system::exists,
};

/// A package with programs. Each has a folder of its own, so that none constrains the libraries of
/// another.
#[derive(PartialEq, Eq)]
pub(crate) struct Program {
    /// The package and its version, as conda names them.
    pub(crate) spec: &'static str,
    /// Why it is needed.
    pub(crate) reason: &'static str,
    /// What is linked into [`Self::commands_folder`].
    commands: &'static [&'static str],
}

/// The major version is pinned, because `node --test` selects and reports tests differently in
/// each, and this program reads those reports.
pub(crate) const NODE: Program = Program {
    spec: "nodejs=26",
    reason: "Node.js and npm, which build the pages and run the end-to-end tests",
    commands: &["node", "npm", "npx"],
};

/// The version is that of `.python-version`. It is not 3.15 while `livekit-blingfire`, which
/// LiveKit's agents need, has no build for that.
pub(crate) const PYTHON: Program = Program {
    spec: concat!("python=", include_str!("../../.python-version")).trim_ascii_end(),
    reason: "Python, which packs the wheel and runs clients and agents",
    commands: &["python3"],
};

/// A linter of the step `lint`.
pub(crate) const ACTIONLINT: Program =
    Program { spec: "actionlint=1.7", reason: "checks the forge's workflows", commands: &[] };

/// What CI needs.
pub(crate) const TEST_PROGRAMS: [&Program; 4] = [
    &NODE,
    &ACTIONLINT,
    &Program { spec: "ffmpeg=9", reason: "the newest FFmpeg that is supported", commands: &[] },
    &Program { spec: "seaweedfs", reason: "an S3 server that checks signatures", commands: &[] },
];

/// What `cargo xtask publish` needs.
pub(crate) const PUBLISHERS: [&Program; 6] = [
    &NODE,
    &Program { spec: "gh=2", reason: "makes the release on GitHub", commands: &["gh"] },
    &Program { spec: "kubernetes-helm=4", reason: "pushes the chart", commands: &["helm"] },
    &Program { spec: "uv=0.12", reason: "uploads the wheel", commands: &["uv"] },
    &Program { spec: "auditwheel=6", reason: "finds the wheel's glibc", commands: &["auditwheel"] },
    &Program { spec: "patchelf", reason: "auditwheel asks for it", commands: &["patchelf"] },
];

/// The file that is written last. A folder without it is left from an interrupted installation.
const STAMP: &str = "installed";

impl Program {
    /// The folder that the package is installed in.
    ///
    /// # Errors
    ///
    /// The user has no cache folder, or one that cannot be named in `PATH`.
    pub(crate) fn prefix(&self) -> Result<PathBuf> {
        Ok(cache_folder()?.join("stoa/conda").join(self.spec.replace('=', "-")))
    }

    /// The folder for `PATH`. The package's `bin` will not do: the programs of its dependencies,
    /// such as `openssl`, would hide the system's.
    ///
    /// # Errors
    ///
    /// As for [`Self::prefix`].
    pub(crate) fn commands_folder(&self) -> Result<PathBuf> {
        Ok(self.prefix()?.join("commands"))
    }

    /// Whether an installation has come to its end.
    pub(crate) fn is_installed(&self) -> bool {
        self.prefix().is_ok_and(|prefix| prefix.join(STAMP).exists())
    }

    /// Installs the package anew.
    ///
    /// # Errors
    ///
    /// As for [`install`].
    pub(crate) fn install(&self) -> Result<()> {
        let prefix = self.prefix()?;
        install(&prefix, &[self.spec])?;

        let folder = self.commands_folder()?;
        for name in self.commands {
            fs::create_dir_all(&folder)
                .and_then(|()| symlink(Path::new("../bin").join(name), folder.join(name)))
                .with_context(|| format!("cannot link {name} into {}", folder.display()))?;
        }

        let stamp = prefix.join(STAMP);
        fs::write(&stamp, self.spec).with_context(|| format!("cannot write {}", stamp.display()))
    }
}

/// The name of this platform, if the programs cannot be installed on it.
pub(crate) fn unsupported_platform() -> Option<String> {
    let has_glibc = cfg!(target_env = "gnu");
    let library = if OS == "linux" && !has_glibc { " without glibc" } else { "" };

    let is_supported = OS == "linux" && has_glibc && matches!(ARCH, "x86_64" | "aarch64");
    (!is_supported).then(|| format!("{OS} on {ARCH}{library}"))
}

/// Whether [`install`] needs [`INSTALLERS`]. Neither Debian nor Ubuntu has a package of micromamba.
pub(crate) fn needs_installers() -> bool {
    !exists("micromamba")
}

/// Replaces the folder `prefix` by an installation of these packages.
///
/// # Errors
///
/// The installer fails, or it [needs](needs_installers) an environment that has not been made.
pub(crate) fn install(prefix: &Path, specs: &[&str]) -> Result<()> {
    if prefix.exists() {
        fs::remove_dir_all(prefix)
            .with_context(|| format!("cannot remove {}", prefix.display()))?;
    }

    let mut create = if needs_installers() {
        command(&INSTALLERS.program("python3"), &["tests/python/conda_install.py"])
    } else {
        let options = ["create", "-y", "-q", "--override-channels", "-c", "conda-forge", "-p"];
        command("micromamba", &options)
    };
    run(create.arg(prefix).args(specs))
}

fn cache_folder() -> Result<PathBuf> {
    let chosen = env::var_os("XDG_CACHE_HOME").filter(|folder| !folder.is_empty());
    let usual = || env::home_dir().map(|home| home.join(".cache"));
    let folder = chosen.map(PathBuf::from).or_else(usual);
    let folder = folder.context("neither XDG_CACHE_HOME nor HOME is set")?;

    ensure!(
        env::join_paths([&folder]).is_ok(),
        "PATH cannot name {}, which has a colon: set XDG_CACHE_HOME to another folder",
        folder.display()
    );
    Ok(folder)
}

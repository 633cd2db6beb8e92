//! The npm and Python packages that are kept inside the clone, each set beside the file that pins
//! it.

use std::{env, fs, time::SystemTime};

use anyhow::{Context, Result, ensure};

use crate::{
    run::{at, command, npm, output, run},
    system::exists,
};

/// The installers of Python's and conda's packages, which pip installs before any of those. So they
/// must also run on the distribution's own Python.
pub(crate) const INSTALLERS: Environment<'static> = Environment::Python("xtask");
const UV_INDEX: &str = "UV_DEFAULT_INDEX";

/// The packages of one folder, which is named from the root of the clone.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Environment<'a> {
    /// `node_modules`, from `package-lock.json`.
    Npm(&'a str),
    /// `.venv`, from `requirements.txt`.
    Python(&'a str),
}

impl Environment<'_> {
    /// The file that pins the packages.
    pub(crate) fn pins(self) -> String {
        match self {
            Self::Npm(folder) => format!("{folder}/package-lock.json"),
            Self::Python(folder) => format!("{folder}/requirements.txt"),
        }
    }

    /// The folder that they go to.
    pub(crate) fn destination(self) -> String {
        match self {
            Self::Npm(folder) => format!("{folder}/node_modules"),
            Self::Python(folder) => format!("{folder}/.venv"),
        }
    }

    /// The file that an installation writes last.
    fn stamp(self) -> String {
        match self {
            Self::Npm(_) => format!("{}/.package-lock.json", self.destination()),
            Self::Python(_) => format!("{}/installed", self.destination()),
        }
    }

    /// Whether the packages were installed after their pins last changed. Python's also need their
    /// interpreter, which is a link into the user's cache, in the version that is wanted now.
    pub(crate) fn is_current(self) -> bool {
        let installed = modified(&self.stamp());
        let has_interpreter = match self {
            Self::Npm(_) => true,
            Self::Python(_) => {
                at(&self.program("python3")).exists() && installed > modified(".python-version")
            }
        };
        has_interpreter && installed > modified(&self.pins())
    }

    /// Installs the packages anew, exactly as pinned.
    ///
    /// # Errors
    ///
    /// An installer is missing or fails. Python environments need [`INSTALLERS`] first.
    pub(crate) fn install(self) -> Result<()> {
        match self {
            Self::Npm(folder) => {
                ensure!(exists("npm"), "npm was not found: install Node.js 26");

                // The packages hold all that is needed; their scripts would only download more.
                run(&mut npm(folder, &["ci", "--ignore-scripts", "--no-audit", "--no-fund"]))
            }
            Self::Python(_) => {
                if self == INSTALLERS { self.install_by_pip() } else { self.install_by_uv() }?;

                let stamp = self.stamp();
                fs::write(at(&stamp), "").with_context(|| format!("cannot write {stamp}"))
            }
        }
    }

    /// A program of a Python environment.
    pub(crate) fn program(self, name: &str) -> String {
        format!("{}/bin/{name}", self.destination())
    }

    fn install_by_pip(self) -> Result<()> {
        run(&mut command("python3", &["-m", "venv", "--clear", &self.destination()]))?;
        let install = ["-m", "pip", "install", "-q", "--no-compile", "-r", &self.pins()];
        run(&mut command(&self.program("python3"), &install))
    }

    fn install_by_uv(self) -> Result<()> {
        let create = ["-m", "venv", "--clear", "--without-pip", &self.destination()];
        run(&mut command("python3", &create))?;

        let mut uv = command(&INSTALLERS.program("uv"), &["--config-file=xtask/uv.toml", "pip"]);
        uv.args(["install", "-q", "--python", &self.program("python3"), "-r", &self.pins()]);
        // uv does not read pip's settings, where a machine behind a mirror names that.
        let settings = ["-m", "pip", "config", "list"];
        let settings = output(&mut command(&INSTALLERS.program("python3"), &settings))?;
        if let (None, Some(index)) = (env::var_os(UV_INDEX), index_of_pip(&settings)) {
            uv.env(UV_INDEX, index);
        }
        run(&mut uv)
    }
}

/// The index of packages in the output of `pip config list`. That is sorted, so a variable
/// (`:env:.index-url`) stands before a file's setting, which it overrides.
fn index_of_pip(settings: &str) -> Option<&str> {
    settings.lines().find_map(|line| line.split_once(".index-url='")?.1.strip_suffix('\''))
}

/// When a file of the clone was last changed; `None`: there is none.
fn modified(path: &str) -> Option<SystemTime> {
    fs::metadata(at(path)).and_then(|data| data.modified()).ok()
}

#[cfg(test)]
mod tests {
    use super::index_of_pip;

    #[test]
    fn uv_gets_the_index_that_pip_would_use() {
        let file = "global.extra-index-url='https://more'\nglobal.index-url='https://mirror'\n";
        assert_eq!(index_of_pip(file), Some("https://mirror"));
        assert_eq!(
            index_of_pip(&format!(":env:.index-url='https://own'\n{file}")),
            Some("https://own")
        );
        assert_eq!(index_of_pip("global.cert='/ca.pem'\n"), None);
    }
}

//! The npm and Python packages that are kept inside the clone, each set beside the file that pins
//! it.

use std::{fs, time::SystemTime};

use anyhow::{Context, Result, ensure};

use crate::{
    run::{at, command, npm, run},
    system::exists,
};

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

    /// Whether the packages were installed after their pins last changed.
    pub(crate) fn is_current(self) -> bool {
        modified(&self.stamp()) > modified(&self.pins())
    }

    /// Installs the packages anew, exactly as pinned.
    ///
    /// # Errors
    ///
    /// npm, Python or pip is missing or fails.
    pub(crate) fn install(self) -> Result<()> {
        match self {
            Self::Npm(folder) => {
                ensure!(exists("npm"), "npm was not found: install Node.js 20");

                // The packages hold all that is needed; their scripts would only download more.
                run(&mut npm(folder, &["ci", "--ignore-scripts", "--no-audit", "--no-fund"]))
            }
            Self::Python(_) => {
                let destination = self.destination();
                run(&mut command("python3", &["-m", "venv", "--clear", &destination]))?;

                let python = format!("{destination}/bin/python3");
                // Few of their modules are ever imported, and Python compiles those when they are.
                let install = ["-m", "pip", "install", "-q", "--no-compile", "-r", &self.pins()];
                run(&mut command(&python, &install))?;

                let stamp = self.stamp();
                fs::write(at(&stamp), "").with_context(|| format!("cannot write {stamp}"))
            }
        }
    }
}

/// When a file of the clone was last changed; `None`: there is none.
fn modified(path: &str) -> Option<SystemTime> {
    fs::metadata(at(path)).and_then(|data| data.modified()).ok()
}

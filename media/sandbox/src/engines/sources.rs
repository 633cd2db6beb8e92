//! Where pinned files come from: the operator's folders first, then the servers.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use crate::engines::{
    Error, Origin, Pin,
    download::{self, Download},
    error::AtPath as _,
    event::Report,
    files,
};

/// The channel that the packages were pinned from.
pub const CONDA_FORGE: &str = "https://conda.anaconda.org/conda-forge";
/// The server of the files of PyPI.
pub const PYPI_FILES: &str = "https://files.pythonhosted.org";

/// The places that files are taken from.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// Folders with files that need no download.
    pub folders: Vec<PathBuf>,
    /// The URL of the conda channel. `None`: no conda package is downloaded.
    pub channel: Option<String>,
    /// The URL of the files of PyPI. `None`: no wheel is downloaded.
    pub pypi: Option<String>,
    /// The URL of the model hub. `None`: no model is downloaded.
    pub hub: Option<String>,
}

impl Sources {
    /// Puts a file into `folder` under its name, unless it is there.
    ///
    /// # Errors
    /// No source has the right file, or the folder cannot take it.
    pub async fn save(&self, pin: &Pin, folder: &Path, report: Report<'_>) -> Result<(), Error> {
        files::require_room(folder, self.bytes_to_fetch(pin, folder))?;
        let found = self.fetch(pin, folder, report).await?;

        let target = folder.join(&pin.name);
        if fs::canonicalize(&found).ok() == fs::canonicalize(&target).ok() {
            return Ok(());
        }
        files::blocking(move || files::copy(&found, &target)).await
    }

    /// The path of a file with the pinned content: in one of the folders, or in `downloads`.
    pub(crate) async fn fetch(
        &self,
        pin: &Pin,
        downloads: &Path,
        report: Report<'_>,
    ) -> Result<PathBuf, Error> {
        let target = downloads.join(&pin.name);
        if files::matches(&target, pin).await? {
            return Ok(target);
        }
        for candidate in self.candidates(pin)? {
            if files::matches(&candidate, pin).await? {
                return Ok(candidate);
            }
        }
        if let Some(wrong) = self.find_named(&pin.name) {
            return Err(Error::Checksum(wrong.display().to_string()));
        }

        let (server, token) = match pin.origin {
            Origin::Channel => (&self.channel, None),
            Origin::Pypi => (&self.pypi, None),
            Origin::Hub => (&self.hub, env::var("HF_TOKEN").ok()),
        };
        let server = server.as_deref().ok_or_else(|| Error::Missing(pin.name.clone()))?;
        fs::create_dir_all(downloads).at(downloads)?;
        Download::new(server, pin, report)?.with_token(token.as_deref()).save(&target).await?;
        Ok(target)
    }

    /// How much [`Self::fetch`] will probably write.
    pub(crate) fn bytes_to_fetch(&self, pin: &Pin, downloads: &Path) -> u64 {
        let target = downloads.join(&pin.name);
        if target.is_file() || self.candidates(pin).is_ok_and(|files| !files.is_empty()) {
            return 0;
        }
        pin.bytes.saturating_sub(files::length(&download::partial(&target)))
    }

    pub(crate) fn find_named(&self, name: &str) -> Option<PathBuf> {
        self.folders.iter().map(|folder| folder.join(name)).find(|path| path.is_file())
    }

    /// The files of the right size. Their names do not matter: hubs call many `model.onnx`.
    fn candidates(&self, pin: &Pin) -> Result<Vec<PathBuf>, Error> {
        let mut candidates = Vec::new();
        for folder in &self.folders {
            for entry in fs::read_dir(folder).at(folder)? {
                candidates.push(entry.at(folder)?.path());
            }
        }
        candidates.retain(|path| path.is_file() && files::length(path) == pin.bytes);
        Ok(candidates)
    }
}

//! The engines in a folder of models.
//!
//! Each has a folder of its own name, with `bin`, `lib`, `models`, `licenses` and a manifest. That
//! folder appears and is replaced in one step, so an engine with a manifest is whole.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs, io,
    path::{Component, Path, PathBuf},
};

use media_model::{Fault, FaultKind};
use serde::{Deserialize, Serialize};

use crate::engines::{Engine, Error, Role, error::AtPath as _, files, whisper};

/// The name of an engine's [`Manifest`] in its folder.
pub(crate) const MANIFEST: &str = "engine.json";

/// A folder of models. Every question reads the disk, so a running node sees what is installed or
/// removed beside it.
#[derive(Clone, Debug)]
pub struct Engines {
    folder: PathBuf,
}

impl Engines {
    /// The folder need not exist.
    #[must_use]
    pub fn new(folder: &Path) -> Self {
        // Workers run in another folder. Only an empty path has no absolute form.
        Self { folder: std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned()) }
    }

    /// The folder of models.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Finds an engine's files.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`], with the command that installs it.
    pub fn find(&self, engine: Engine) -> Result<Installed, Fault> {
        let lacking = |state: &str| {
            let advice = format!("run `stoa models install {engine}` on the node");
            let message = format!("the engine for {} {state}; {advice}", engine.purpose());
            Fault::new(FaultKind::NotInstalled, message)
        };
        let manifest = self.manifest(engine).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => lacking("is not installed"),
            _ => lacking(&format!("cannot be read ({error})")),
        })?;

        let installed = manifest.locate(&self.folder_of(engine));
        let of_pairs = installed.pairs.values().flat_map(BTreeMap::values);
        let files = installed.files.values().chain(of_pairs);
        let missing = files.chain([&installed.runtime]).find(|it| !it.is_file());
        if let Some(missing) = missing {
            return Err(lacking(&format!("lacks {}", missing.display())));
        }
        Ok(installed)
    }

    /// Reads all files of an engine, and returns those that are missing or have changed.
    ///
    /// # Errors
    /// It has no readable manifest.
    pub async fn damaged_files(&self, engine: Engine) -> Result<Vec<PathBuf>, Error> {
        let folder = self.folder_of(engine);
        let manifest = self.manifest(engine).at(&folder.join(MANIFEST))?;

        let weights = self.speech_weights(&manifest.model);
        let shared = manifest.shared_weights.map(|sum| (weights, sum));
        let own = manifest.checksums.into_iter().map(move |(path, sum)| (folder.join(path), sum));

        let is_damaged =
            |(path, sum): &(PathBuf, String)| !files::sha256(path).is_ok_and(|found| found == *sum);
        let damaged = own.chain(shared).filter(is_damaged).map(|(path, _)| path);
        files::blocking(move || Ok(damaged.collect())).await
    }

    /// Where the weights of a model of Whisper belong.
    #[must_use]
    pub fn speech_weights(&self, model: &str) -> PathBuf {
        self.folder.join(whisper::file_name(model))
    }

    /// Whether an engine is installed, be it whole or not.
    #[must_use]
    pub fn has(&self, engine: Engine) -> bool {
        self.folder_of(engine).join(MANIFEST).exists()
    }

    pub(crate) fn folder_of(&self, engine: Engine) -> PathBuf {
        self.folder.join(engine.name())
    }

    pub(crate) fn manifest(&self, engine: Engine) -> io::Result<Manifest> {
        let json = fs::read(self.folder_of(engine).join(MANIFEST))?;
        let manifest: Manifest = serde_json::from_slice(&json)?;

        let of_pairs = manifest.pairs.values().flat_map(BTreeMap::values);
        let paths = manifest.files.values().chain(of_pairs).chain(manifest.checksums.keys());
        let is_within =
            |path: &PathBuf| path.components().all(|part| matches!(part, Component::Normal(_)));
        if !paths.chain([&manifest.runtime]).all(is_within) {
            return Err(io::Error::other("its manifest names a file outside its folder"));
        }
        Ok(manifest)
    }
}

/// An engine on this node. All paths are absolute.
#[derive(Clone, Debug)]
pub struct Installed {
    /// The program, or the library that a built-in worker loads.
    pub runtime: PathBuf,
    /// What a worker must be allowed to read.
    pub folder: PathBuf,
    /// The name of the model.
    pub model: String,
    /// Of the engine for translation: the files of each of its models, by name.
    pub pairs: BTreeMap<String, BTreeMap<Role, PathBuf>>,
    files: BTreeMap<Role, PathBuf>,
}

impl Installed {
    /// One of its model files.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`]: it was installed without such a file.
    pub fn file(&self, role: Role) -> Result<&Path, Fault> {
        self.files.get(&role).map(PathBuf::as_path).ok_or_else(|| {
            let folder = self.folder.display();
            let message = format!("{folder} has no {role:?} file; run `stoa models install`");
            Fault::new(FaultKind::NotInstalled, message)
        })
    }
}

/// What an engine's folder holds. Paths are relative to that folder.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Manifest {
    pub(crate) model: String,
    /// Whether the model is the operator's, and not of the catalog.
    pub(crate) has_own_model: bool,
    pub(crate) runtime: PathBuf,
    pub(crate) files: BTreeMap<Role, PathBuf>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) pairs: BTreeMap<String, BTreeMap<Role, PathBuf>>,
    /// The names of the pairs that are the operator's.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) own_pairs: BTreeSet<String>,
    /// The SHA-256 of each pinned file that went into it, by name.
    pub(crate) made_from: BTreeMap<String, String>,
    /// The SHA-256 of each of its files.
    pub(crate) checksums: BTreeMap<PathBuf, String>,
    /// The SHA-256 of Whisper's weights, which lie beside its folder.
    pub(crate) shared_weights: Option<String>,
}

impl Manifest {
    pub(crate) fn locate(&self, folder: &Path) -> Installed {
        let located = |files: &BTreeMap<Role, PathBuf>| {
            files.iter().map(|(role, path)| (*role, folder.join(path))).collect()
        };
        Installed {
            runtime: folder.join(&self.runtime),
            folder: folder.to_owned(),
            model: self.model.clone(),
            pairs: self.pairs.iter().map(|(name, files)| (name.clone(), located(files))).collect(),
            files: located(&self.files),
        }
    }
}

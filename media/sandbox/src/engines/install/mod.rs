//! Installs and removes engines. An engine is made in a folder of its own, and takes the place of
//! the earlier one in one step.

mod choice;
mod pairs;
mod plan;
#[cfg(test)]
mod tests;

use std::{
    collections::BTreeMap,
    fs::{self, File},
    path::{Path, PathBuf},
    sync::Arc,
};

use rustix::{
    fs::{CWD, RenameFlags, renameat_with},
    io::Errno,
};

pub use self::choice::ModelChoice;
use self::{
    pairs::Pair,
    plan::{Plan, Weights},
};
use crate::engines::{
    Catalog, Engine, Engines, Error, Event, Installed, Origin, Pin, Report, Role, Sources, conda,
    error::AtPath as _,
    files,
    installed::{MANIFEST, Manifest},
    scratch::Scratch,
    wheel, whisper,
};

/// The only process that changes a folder of models, for as long as it exists.
pub struct Installer<'a> {
    catalog: &'a Catalog,
    platform: &'a str,
    engines: Engines,
    scratch: Arc<Scratch>,
    report: Report<'a>,
}

impl<'a> Installer<'a> {
    /// Makes the folder if need be, and waits for others who change it.
    ///
    /// # Errors
    /// The folder cannot be written.
    pub async fn open(
        catalog: &'a Catalog,
        platform: &'a str,
        engines: Engines,
        report: Report<'a>,
    ) -> Result<Self, Error> {
        let scratch = Arc::new(Scratch::acquire(engines.folder(), report).await?);
        Ok(Self { catalog, platform, engines, scratch, report })
    }

    /// Makes an engine ready for [`Self::commit`]. `None`: it is installed, current and whole.
    ///
    /// # Errors
    /// The platform is not supported, a file cannot be had, or the disk cannot take it. What was
    /// installed stays as it is.
    pub async fn stage(
        &self,
        engine: Engine,
        choice: &ModelChoice,
        sources: &Sources,
    ) -> Result<Option<Staged>, Error> {
        let plan = Plan::new(self, engine, choice, sources).await?;
        if plan.is_installed {
            return Ok(None);
        }
        let earlier = self.engines.folder_of(engine);
        if earlier.exists() && !self.engines.has(engine) {
            return Err(Error::content(earlier.display(), "it is no engine; move it away"));
        }

        let pins = plan.pins();
        let downloads = self.scratch.downloads();
        let fetched: u64 = pins.iter().map(|pin| sources.bytes_to_fetch(pin, &downloads)).sum();
        files::require_room(self.engines.folder(), fetched + plan.installed_bytes())?;
        (self.report)(Event::Planned(&pins));

        let folder = self.scratch.work().join(engine.name());
        // Models first: a hub refuses more often than the channel.
        let manifest = self.place_models(&plan, sources, &folder).await?;
        self.unpack_runtime(&plan, sources, &folder).await?;

        let installed = manifest.locate(&folder);
        let weights = plan.shared_weights.clone();
        files::blocking(move || seal(manifest, &folder, weights.as_deref())).await?;
        Ok(Some(Staged { engine, installed, speech_weights: plan.shared_weights }))
    }

    /// Puts an engine in place. Workers that run the earlier one keep the files they have opened.
    ///
    /// # Errors
    /// The folder cannot be renamed.
    pub fn commit(&self, staged: &Staged) -> Result<(), Error> {
        let new = &staged.installed.folder;
        let target = self.engines.folder_of(staged.engine);

        match renameat_with(CWD, new, CWD, &target, RenameFlags::EXCHANGE) {
            Ok(()) => {}
            Err(Errno::NOENT) => fs::rename(new, &target).at(&target)?,
            // NFS cannot exchange, so the engine is missing there for a moment.
            Err(Errno::INVAL | Errno::NOSYS) => {
                self.take_away(staged.engine)?;
                fs::rename(new, &target).at(&target)?;
            }
            Err(error) => return Err(error).at(&target),
        }

        let folder = self.engines.folder();
        File::open(folder).and_then(|folder| folder.sync_all()).at(folder)?;
        files::remove(new)
    }

    /// Deletes an engine with its model, and tells whether it was there. A file of Whisper that the
    /// operator has brought stays, since it may be their only copy.
    ///
    /// # Errors
    /// Its files cannot be deleted.
    pub fn remove(&self, engine: Engine) -> Result<bool, Error> {
        if !self.engines.has(engine) {
            return Ok(false);
        }
        let manifest = self.engines.manifest(engine);
        self.take_away(engine)?;

        if let (Engine::Speech, Ok(manifest)) = (engine, manifest)
            && !manifest.has_own_model
        {
            files::remove(&self.engines.speech_weights(&manifest.model))?;
        }
        Ok(true)
    }

    /// Deletes the downloads, which are otherwise kept for the next attempt.
    ///
    /// # Errors
    /// They cannot be deleted.
    pub fn discard_downloads(&self) -> Result<(), Error> {
        files::remove(&self.scratch.downloads())
    }

    /// A path on the disk of the models that is deleted at the end, for the workspaces of tests.
    #[must_use]
    pub fn temporary_folder(&self) -> PathBuf {
        self.scratch.work().join("test")
    }

    /// Renames first, so that no node finds half an engine.
    fn take_away(&self, engine: Engine) -> Result<(), Error> {
        let folder = self.engines.folder_of(engine);
        let removed = self.scratch.work().join("removed");
        if folder.exists() {
            fs::rename(&folder, &removed).at(&folder)?;
        }
        files::remove(&removed)
    }

    /// Returns the manifest, as yet without checksums.
    async fn place_models(
        &self,
        plan: &Plan<'_>,
        sources: &Sources,
        folder: &Path,
    ) -> Result<Manifest, Error> {
        let mut manifest = plan.manifest();
        let mut place = |role, name: &str| {
            let path = Path::new("models").join(name);
            manifest.files.insert(role, path.clone());
            folder.join(path)
        };

        match (&plan.weights, &plan.shared_weights) {
            (Weights::Present, _) => {}
            (Weights::Pairs(pairs), _) => {
                for (name, pair) in pairs {
                    let files = self.place_pair(name, pair, sources, folder).await?;
                    manifest.pairs.insert(name.clone(), files);
                    manifest.own_pairs.extend(pair.model().is_none().then(|| name.clone()));
                }
            }
            (Weights::Pinned(model), Some(target)) => {
                whisper::obtain(model, sources, &self.scratch, target, self.report).await?;
            }
            (Weights::Own(file), Some(target)) => {
                let copy = self.scratch.work().join("whisper.bin");
                copy_file(file.clone(), copy.clone()).await?;
                fs::rename(copy, target).at(target)?;
            }
            (Weights::Pinned(model), None) => {
                for (role, pin) in &model.files {
                    let file = self.fetch_model(plan.engine, pin, sources).await?;
                    self.link_or_copy(file, place(*role, &pin.name)).await?;
                }
            }
            (Weights::Own(file), None) => {
                self.link_or_copy(file.clone(), place(Role::Model, "model.gguf")).await?;
            }
        }

        if let Some(notice) = plan.notice() {
            files::write(&folder.join("licenses/model.txt"), notice.as_bytes(), 0o644)?;
        }
        Ok(manifest)
    }

    /// Returns the paths of its files within the engine's `folder`.
    async fn place_pair(
        &self,
        name: &str,
        pair: &Pair<'_>,
        sources: &Sources,
        folder: &Path,
    ) -> Result<BTreeMap<Role, PathBuf>, Error> {
        let mut found = Vec::new();
        match pair {
            Pair::Pinned(model) => {
                for (role, pin) in &model.files {
                    let file = self.fetch_model(Engine::Translation, pin, sources).await?;
                    found.push((*role, file, pin.name.clone()));
                }
            }
            Pair::Own(own) => found.extend(
                own.iter().map(|(role, file)| (*role, file.clone(), format!("{name}.{role:?}"))),
            ),
        }

        let mut placed = BTreeMap::new();
        for (role, file, name) in found {
            let path = Path::new("models").join(name);
            self.link_or_copy(file, folder.join(&path)).await?;
            placed.insert(role, path);
        }
        Ok(placed)
    }

    /// A new runtime needs no new download of a model that is installed.
    async fn fetch_model(
        &self,
        engine: Engine,
        pin: &Pin,
        sources: &Sources,
    ) -> Result<PathBuf, Error> {
        let installed = self.engines.folder_of(engine).join("models").join(&pin.name);
        if files::matches(&installed, pin).await? {
            return Ok(installed);
        }
        sources.fetch(pin, &self.scratch.downloads(), self.report).await
    }

    /// The operator's files are copied, since they may change later.
    async fn link_or_copy(&self, from: PathBuf, to: PathBuf) -> Result<(), Error> {
        let is_ours = |folder: PathBuf| from.starts_with(folder);
        let engines = Engine::ALL.map(|engine| self.engines.folder_of(engine));
        if is_ours(self.scratch.downloads()) || engines.into_iter().any(is_ours) {
            return files::blocking(move || files::link_or_copy(&from, &to)).await;
        }
        copy_file(from, to).await
    }

    async fn unpack_runtime(
        &self,
        plan: &Plan<'_>,
        sources: &Sources,
        folder: &Path,
    ) -> Result<(), Error> {
        let downloads = self.scratch.downloads();
        let mut archives = Vec::new();
        for package in &plan.runtime.packages {
            let archive = sources.fetch(&package.pin, &downloads, self.report).await?;
            archives.push((archive, package.clone()));
        }

        (self.report)(Event::Unpacking);
        let folder = folder.to_owned();
        files::blocking(move || {
            archives.iter().try_for_each(|(file, package)| match package.pin.origin {
                Origin::Pypi => wheel::unpack(file, package, &folder),
                Origin::Channel | Origin::Hub => conda::unpack(file, package, &folder),
            })
        })
        .await
    }
}

/// An engine that is whole and not yet in place, so that it can be tested first.
#[derive(Debug)]
pub struct Staged {
    pub engine: Engine,
    /// Its files, until it is committed.
    pub installed: Installed,
    /// Whisper's weights, which lie outside its folder.
    pub speech_weights: Option<PathBuf>,
}

async fn copy_file(from: PathBuf, to: PathBuf) -> Result<(), Error> {
    files::blocking(move || files::copy(&from, &to)).await
}

/// Writes the manifest, with the checksum of every file.
fn seal(mut manifest: Manifest, folder: &Path, shared_weights: Option<&Path>) -> Result<(), Error> {
    for file in files::walk(folder)? {
        if let Ok(path) = file.strip_prefix(folder) {
            manifest.checksums.insert(path.to_owned(), files::sha256(&file)?);
        }
    }
    manifest.shared_weights = shared_weights.map(files::sha256).transpose()?;

    let path = folder.join(MANIFEST);
    let json = serde_json::to_vec_pretty(&manifest).at(&path)?;
    files::write(&path, json.as_slice(), 0o644)
}

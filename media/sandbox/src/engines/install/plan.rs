//! What an engine is to be made of, given the operator's wish and what is installed.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use super::{
    Installer,
    choice::ModelChoice,
    pairs::{self, Pair},
};
use crate::engines::{
    Engine, Error, Model, Pin, Role, Runtime, Sources, files,
    installed::Manifest,
    whisper::{self, MAGIC},
};

/// Where the weights come from.
pub(super) enum Weights<'a> {
    /// Whisper's file is in the folder of models already.
    Present,
    Pinned(&'a Model),
    /// A file of the operator, which no checksum vouches for.
    Own(PathBuf),
    /// The models for translation, by name.
    Pairs(BTreeMap<String, Pair<'a>>),
}

pub(super) struct Plan<'a> {
    pub(super) engine: Engine,
    pub(super) runtime: &'a Runtime,
    pub(super) weights: Weights<'a>,
    /// Where Whisper's weights belong: beside the engine's folder, where nodes download them too.
    pub(super) shared_weights: Option<PathBuf>,
    /// Whether nothing is to be done.
    pub(super) is_installed: bool,
    name: String,
    /// The catalog's model of that name.
    known: Option<&'a Model>,
}

impl<'a> Plan<'a> {
    pub(super) async fn new(
        installer: &Installer<'a>,
        engine: Engine,
        choice: &ModelChoice,
        sources: &Sources,
    ) -> Result<Self, Error> {
        if engine == Engine::Translation {
            return Self::of_pairs(installer, choice).await;
        }
        let Installer { catalog, platform, engines, .. } = installer;
        let runtime = catalog.runtime(engine, platform)?;
        let earlier = engines.manifest(engine).ok();
        let damaged = engines.damaged_files(engine).await.ok();
        let is_damaged = |file: &Path| damaged.iter().flatten().any(|damaged| damaged == file);

        let (name, own_file) = match (choice, &earlier) {
            (ModelChoice::File(file), _) => (name_of(file), Some(file.clone())),
            (ModelChoice::Named(name), _) => (name.clone(), None),
            (ModelChoice::Several(_), _) => return Err(Error::content(engine, "it has one model")),
            (ModelChoice::Unchanged, None) => (catalog.model(engine, None)?.name.clone(), None),
            (ModelChoice::Unchanged, Some(earlier)) => {
                let file = earlier.files.get(&Role::Model).filter(|_| earlier.has_own_model);
                (earlier.model.clone(), file.map(|file| engines.folder_of(engine).join(file)))
            }
        };
        let known = catalog.model(engine, Some(&name)).ok().filter(|_| own_file.is_none());
        let shared_weights = (engine == Engine::Speech).then(|| engines.speech_weights(&name));

        let weights = if let Some(file) = own_file {
            if is_damaged(&file) {
                return Err(Error::content(file.display(), "it is damaged; name the file again"));
            }
            files::require_magic(&file, *b"GGUF", "GGUF")?;
            Weights::Own(file)
        } else if shared_weights.as_ref().is_some_and(|it| it.is_file() && !is_damaged(it)) {
            Weights::Present
        } else if shared_weights.is_some()
            && let Some(file) = sources.find_named(&whisper::file_name(&name))
        {
            files::require_magic(&file, MAGIC, "ggml")?;
            Weights::Own(file)
        } else {
            Weights::Pinned(catalog.model(engine, Some(&name))?)
        };

        let mut plan =
            Self { engine, runtime, weights, shared_weights, is_installed: false, name, known };
        if let Some(earlier) = earlier.filter(|_| damaged.is_some_and(|files| files.is_empty())) {
            plan.is_installed = plan.is_met_by(&earlier).await?;
        }
        Ok(plan)
    }

    async fn of_pairs(installer: &Installer<'a>, choice: &ModelChoice) -> Result<Self, Error> {
        let Installer { catalog, platform, engines, .. } = installer;
        let engine = Engine::Translation;
        let runtime = catalog.runtime(engine, platform)?;
        let earlier = engines.manifest(engine).ok();
        let damaged = engines.damaged_files(engine).await.unwrap_or_default();

        let folder = engines.folder_of(engine);
        let pairs = pairs::choose(catalog, choice, (earlier.as_ref(), &folder), &damaged)?;
        let mut plan = Self {
            engine,
            runtime,
            name: Vec::from_iter(pairs.keys().map(String::as_str)).join(", "),
            weights: Weights::Pairs(pairs),
            shared_weights: None,
            is_installed: false,
            known: None,
        };
        // A folder that is named again may have changed.
        if let Some(earlier) = earlier.filter(|_| damaged.is_empty() && choice.paths().is_empty()) {
            plan.is_installed = plan.is_met_by(&earlier).await?;
        }
        Ok(plan)
    }

    /// The files to fetch.
    pub(super) fn pins(&self) -> Vec<&'a Pin> {
        let models = match self.weights {
            Weights::Pinned(_) | Weights::Pairs(_) => self.known_models(),
            Weights::Present | Weights::Own(_) => Vec::new(),
        };
        models.into_iter().flat_map(Model::pins).chain(self.runtime.pins()).collect()
    }

    /// At most this much is written beside the downloads.
    pub(super) fn installed_bytes(&self) -> u64 {
        let weights = match &self.weights {
            Weights::Present => 0,
            Weights::Pinned(model) => model.pins().map(|pin| pin.bytes).sum(),
            Weights::Own(file) => files::length(file),
            Weights::Pairs(pairs) => pairs.values().map(Pair::bytes).sum(),
        };
        weights + self.runtime.packages.iter().map(|package| package.unpacked_bytes).sum::<u64>()
    }

    /// The manifest, as yet without files.
    pub(super) fn manifest(&self) -> Manifest {
        let pins = self.runtime.pins().chain(self.known_models().into_iter().flat_map(Model::pins));
        Manifest {
            model: self.name.clone(),
            runtime: self.runtime.path.clone(),
            has_own_model: self.known.is_none(),
            made_from: pins.map(|pin| (pin.name.clone(), pin.sha256.clone())).collect(),
            ..Manifest::default()
        }
    }

    /// Who made the model, and under which licence.
    pub(super) fn notice(&self) -> Option<String> {
        let line = |Pin { name, license, path, .. }: &Pin| {
            let text = format!("https://spdx.org/licenses/{license}.html");
            format!("\n{name}: {license}, {text}\nfrom https://huggingface.co/{path}\n")
        };
        let notice = |model: &Model| {
            format!("{}\n{}", model.credit, model.pins().map(line).collect::<String>())
        };
        let notices = Vec::from_iter(self.known_models().into_iter().map(notice));
        (!notices.is_empty()).then(|| notices.join("\n"))
    }

    /// Its models that are of the catalog.
    fn known_models(&self) -> Vec<&'a Model> {
        match &self.weights {
            Weights::Pairs(pairs) => pairs.values().filter_map(Pair::model).collect(),
            _ => Vec::from_iter(self.known),
        }
    }

    /// Whether a whole installation is what this plan would make.
    async fn is_met_by(&self, earlier: &Manifest) -> Result<bool, Error> {
        let mut unpacked = self.runtime.packages.iter().flat_map(|package| package.files.values());
        let is_same = earlier.model == self.name
            && earlier.made_from == self.manifest().made_from
            && unpacked.all(|path| earlier.checksums.contains_key(path));
        if !is_same {
            return Ok(false);
        }
        let Weights::Own(file) = &self.weights else { return Ok(true) };

        let file = file.clone();
        let sum = files::blocking(move || files::sha256(&file)).await?;
        let installed = earlier.files.get(&Role::Model).and_then(|it| earlier.checksums.get(it));
        Ok(installed == Some(&sum))
    }
}

fn name_of(file: &Path) -> String {
    file.file_stem().unwrap_or(file.as_os_str()).to_string_lossy().into_owned()
}

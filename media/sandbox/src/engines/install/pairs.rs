//! The models of the engine for translation, which has one for each pair of languages.
//!
//! An installation only adds: its pairs are those that are there, and those that the operator
//! names. A pair is either of the catalog, or a folder in the layout of Hugging Face's Optimum.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use super::ModelChoice;
use crate::engines::{Catalog, Engine, Error, Model, Role, files, installed::Manifest};

/// What is installed if the operator names none.
const USUAL: [&str; 5] =
    ["opus-mt-en-de", "opus-mt-en-es", "opus-mt-en-fr", "opus-mt-en-zh", "opus-mt-zh-en"];

/// The files of a folder, each under the first of its names that exists, and whether it must.
const LAYOUT: [(Role, &[&str], bool); 5] = [
    (Role::Encoder, &["encoder_model_quantized.onnx", "encoder_model.onnx"], true),
    (Role::Decoder, &["decoder_model_merged_quantized.onnx", "decoder_model_merged.onnx"], true),
    (Role::Tokenizer, &["source.spm", "spiece.model"], true),
    (Role::Vocabulary, &["vocab.json"], false),
    (Role::Settings, &["config.json"], false),
];

/// One model of the engine.
#[derive(Debug)]
pub(super) enum Pair<'a> {
    Pinned(&'a Model),
    /// Files of the operator, which no checksum vouches for.
    Own(BTreeMap<Role, PathBuf>),
}

impl<'a> Pair<'a> {
    pub(super) const fn model(&self) -> Option<&'a Model> {
        match self {
            Self::Pinned(model) => Some(model),
            Self::Own(_) => None,
        }
    }

    pub(super) fn bytes(&self) -> u64 {
        match self {
            Self::Pinned(model) => model.pins().map(|pin| pin.bytes).sum(),
            Self::Own(own) => own.values().map(|file| files::length(file)).sum(),
        }
    }
}

impl Catalog {
    /// The pinned models that a choice stands for on a machine that has none yet.
    ///
    /// # Errors
    /// [`Error::UnknownModel`].
    pub fn chosen(&self, engine: Engine, choice: &ModelChoice) -> Result<Vec<&Model>, Error> {
        let named = |name: &str| self.model(engine, Some(name));
        match choice {
            ModelChoice::Unchanged if engine == Engine::Translation => {
                USUAL.into_iter().map(named).collect()
            }
            ModelChoice::Unchanged => Ok(vec![self.model(engine, None)?]),
            ModelChoice::Named(name) => Ok(vec![named(name)?]),
            ModelChoice::File(_) => Ok(Vec::new()),
            ModelChoice::Several(choices) => {
                let each = choices.iter().map(|choice| self.chosen(engine, choice));
                Ok(each.collect::<Result<Vec<_>, _>>()?.concat())
            }
        }
    }
}

/// The pairs by name. `earlier` is the installation in `folder`, which has the `damaged` files.
pub(super) fn choose<'a>(
    catalog: &'a Catalog,
    choice: &ModelChoice,
    (earlier, folder): (Option<&Manifest>, &Path),
    damaged: &[PathBuf],
) -> Result<BTreeMap<String, Pair<'a>>, Error> {
    let mut pairs = BTreeMap::new();
    let installed = earlier.map(|earlier| earlier.locate(folder).pairs).unwrap_or_default();
    for (name, files) in installed {
        let is_own = earlier.is_some_and(|earlier| earlier.own_pairs.contains(&name));
        let known = catalog.model(Engine::Translation, Some(&name)).ok().filter(|_| !is_own);
        pairs.insert(name, known.map_or(Pair::Own(files), Pair::Pinned));
    }

    if pairs.is_empty() || !matches!(choice, ModelChoice::Unchanged) {
        let named = catalog.chosen(Engine::Translation, choice)?;
        pairs.extend(named.into_iter().map(|model| (model.name.clone(), Pair::Pinned(model))));
    }
    for own in choice.paths() {
        // The path may end in a dot, or be a link.
        let whole = own.canonicalize().map_err(|error| Error::content(own.display(), error))?;
        let name = whole.file_name().unwrap_or_default().to_string_lossy().into_owned();
        pairs.insert(name, Pair::Own(files_in(&whole)?));
    }

    for (name, pair) in &pairs {
        if matches!(pair, Pair::Own(own) if own.values().any(|file| damaged.contains(file))) {
            return Err(Error::content(name, "it is damaged; name its folder again"));
        }
    }
    Ok(pairs)
}

/// A model hub has the networks in the folder `onnx`, and an export has them beside the rest.
fn files_in(folder: &Path) -> Result<BTreeMap<Role, PathBuf>, Error> {
    let mut found = BTreeMap::new();
    for (role, names, is_needed) in LAYOUT {
        let places = |name: &&str| [folder.join(name), folder.join("onnx").join(name)];
        match names.iter().flat_map(places).find(|file| file.is_file()) {
            Some(file) => _ = found.insert(role, file),
            None if is_needed => {
                let cause = format!("it has no {}", names.join(" or "));
                return Err(Error::content(folder.display(), cause));
            }
            None => {}
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeMap, fs, path::Path};

    use super::{Catalog, Manifest, ModelChoice, Pair, Role, USUAL, choose};

    #[test]
    fn pairs_are_added_to_those_that_are_installed() {
        let catalog = Catalog::built_in();
        let names = |choice: ModelChoice, earlier: Option<&Manifest>| {
            let pairs = choose(&catalog, &choice, (earlier, Path::new("/engine")), &[]).unwrap();
            Vec::from_iter(pairs.into_keys())
        };
        let files = BTreeMap::from([(Role::Encoder, "models/encoder".into())]);
        let earlier = Manifest {
            pairs: BTreeMap::from([("mine-en-nl".into(), files)]),
            own_pairs: ["mine-en-nl".into()].into(),
            ..Manifest::default()
        };
        let japanese = ModelChoice::Several(vec![ModelChoice::Named("opus-mt-ja-en".into())]);

        assert_eq!(names(ModelChoice::Unchanged, None), USUAL);
        assert_eq!(names(ModelChoice::Unchanged, Some(&earlier)), ["mine-en-nl"]);
        assert_eq!(names(japanese, Some(&earlier)), ["mine-en-nl", "opus-mt-ja-en"]);

        let damaged = ["/engine/models/encoder".into()];
        let installed = (Some(&earlier), Path::new("/engine"));
        let refusal = choose(&catalog, &ModelChoice::Unchanged, installed, &damaged).unwrap_err();
        assert!(refusal.to_string().contains("name its folder again"), "{refusal}");
    }

    #[test]
    fn a_folder_gives_its_smaller_networks_or_says_what_it_lacks() {
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("opus-mt-en-nl");
        fs::create_dir_all(folder.join("onnx")).unwrap();
        let networks = ["encoder_model", "encoder_model_quantized", "decoder_model_merged"];
        for name in networks {
            fs::write(folder.join(format!("onnx/{name}.onnx")), "").unwrap();
        }
        let catalog = Catalog::built_in();
        let choice = ModelChoice::Several(vec![ModelChoice::File(folder.join("."))]);
        let chosen = || choose(&catalog, &choice, (None, Path::new("/engine")), &[]);

        assert!(chosen().unwrap_err().to_string().contains("no source.spm or spiece.model"));

        fs::write(folder.join("source.spm"), "").unwrap();
        let pairs = chosen().unwrap();
        let Pair::Own(files) = &pairs["opus-mt-en-nl"] else { panic!("{pairs:?}") };
        assert!(files[&Role::Encoder].ends_with("onnx/encoder_model_quantized.onnx"));
        assert_eq!((pairs.len(), files.len()), (1, 3));
    }
}

//! What can be installed: the pinned packages of each platform, and the pinned models. Pure.

use std::{collections::BTreeMap, env::consts, path::PathBuf};

use serde::Deserialize;

use crate::engines::{Engine, Error, Role};

/// Written by `pins/regenerate.py`.
const PACKAGES: &str = include_str!("../../pins/packages.json");
const MODELS: &str = include_str!("../../pins/models.json");

/// The platform that files are listed and downloaded for on a machine that has no builds itself.
const MAIN_PLATFORM: &str = "linux-x86_64";

/// The kind of this machine, such as `linux-x86_64`.
#[must_use]
pub fn platform() -> String {
    // The pinned programs are linked against glibc.
    let c_library = if cfg!(target_env = "musl") { "-musl" } else { "" };
    format!("{}-{}{c_library}", consts::OS, consts::ARCH)
}

/// The programs and models that this version installs.
#[derive(Clone, Debug)]
pub struct Catalog {
    /// By [`platform`].
    pub(crate) runtimes: BTreeMap<String, BTreeMap<Engine, Runtime>>,
    /// The default comes first.
    pub(crate) models: BTreeMap<Engine, Vec<Model>>,
}

impl Catalog {
    /// The catalog that is compiled in.
    #[must_use]
    #[expect(clippy::expect_used, reason = "a test parses the same two constants")]
    pub fn built_in() -> Self {
        Self {
            runtimes: serde_json::from_str(PACKAGES).expect("packages.json is valid"),
            models: serde_json::from_str(MODELS).expect("models.json is valid"),
        }
    }

    /// The platforms that have a build of at least one engine.
    pub fn platforms(&self) -> impl Iterator<Item = &str> {
        self.runtimes.keys().map(String::as_str)
    }

    /// Whose files a machine lists and downloads by default: its own, if there are any.
    #[must_use]
    pub fn platform_of_downloads<'a>(&self, machine: &'a str) -> &'a str {
        if self.runtimes.contains_key(machine) { machine } else { MAIN_PLATFORM }
    }

    /// The packages of an engine for a machine.
    ///
    /// # Errors
    /// [`Error::Unsupported`], which says what to do instead.
    pub fn runtime(&self, engine: Engine, platform: &str) -> Result<&Runtime, Error> {
        let runtime = self.runtimes.get(platform).and_then(|runtimes| runtimes.get(&engine));
        runtime.ok_or_else(|| {
            Error::Unsupported(format!("it has no build for {platform}; {}", alternative(engine)))
        })
    }

    /// The models of an engine, with the default first.
    #[must_use]
    pub fn models(&self, engine: Engine) -> &[Model] {
        self.models.get(&engine).map_or(&[], Vec::as_slice)
    }

    /// The model of that name, or else the default.
    ///
    /// # Errors
    /// [`Error::UnknownModel`].
    pub fn model(&self, engine: Engine, name: Option<&str>) -> Result<&Model, Error> {
        let models = self.models(engine);
        let is_meant = |model: &&Model| name.is_none_or(|it| model.name.eq_ignore_ascii_case(it));

        models.iter().find(is_meant).ok_or_else(|| {
            let names: Vec<&str> = models.iter().map(|model| model.name.as_str()).collect();
            let name = name.unwrap_or_else(|| engine.name()).to_owned();
            Error::UnknownModel { name, choices: names.join(", ") }
        })
    }
}

/// What an operator can do whose machine cannot run an engine.
const fn alternative(engine: Engine) -> &'static str {
    match engine {
        Engine::Speech => {
            "put whisper.cpp's whisper-cli into PATH, or name a server in media.speech.server_url"
        }
        Engine::Language | Engine::Translation => "name a server in media.language.server_url",
        Engine::Voice => "name a server in media.voice.server_url",
        Engine::Faces | Engine::Text => "install it on another node, which then takes such steps",
    }
}

/// An engine's program or library, and what that links.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Runtime {
    /// In the engine's folder.
    pub(crate) path: PathBuf,
    pub(crate) packages: Vec<Package>,
}

impl Runtime {
    /// The files that it is unpacked from.
    pub fn pins(&self) -> impl Iterator<Item = &Pin> {
        self.packages.iter().map(|package| &package.pin)
    }
}

/// A conda package or a wheel, and what is taken from it.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Package {
    #[serde(flatten)]
    pub(crate) pin: Pin,
    /// From the path of a regular file in the package to its path in the engine's folder.
    pub(crate) files: BTreeMap<PathBuf, PathBuf>,
    /// The size of those files together.
    pub(crate) unpacked_bytes: u64,
}

/// The model of an engine.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Model {
    /// What the operator chooses it by.
    pub name: String,
    /// Whose work it is, for the notice beside it.
    pub(crate) credit: String,
    pub(crate) files: BTreeMap<Role, Pin>,
}

impl Model {
    /// The files that it is made from.
    pub fn pins(&self) -> impl Iterator<Item = &Pin> {
        self.files.values()
    }

    pub(crate) fn pin(&self, role: Role) -> Result<&Pin, Error> {
        let cause = || format!("it has no {role:?} file");
        self.files.get(&role).ok_or_else(|| Error::content(&self.name, cause()))
    }
}

/// A file that is known by its content.
#[derive(Clone, Debug, Deserialize)]
pub struct Pin {
    /// Its name in a folder of downloads.
    pub name: String,
    /// The kind of server that has it.
    pub origin: Origin,
    /// Its URL below that server's.
    pub path: String,
    /// Its size.
    pub bytes: u64,
    /// In lower-case hexadecimal digits.
    pub sha256: String,
    /// As an SPDX expression.
    pub license: String,
}

/// A kind of server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// The conda channel conda-forge, or a mirror of it.
    Channel,
    /// The files of PyPI, or a mirror of them.
    Pypi,
    /// The model hub, or a mirror of it.
    Hub,
}

#[cfg(test)]
mod tests {
    use std::path::Component;

    use super::{Catalog, Engine, MAIN_PLATFORM, Model};

    #[test]
    fn every_engine_has_a_runtime_and_a_model_whose_files_are_pinned() {
        let catalog = Catalog::built_in();
        let on_main = Engine::ALL.map(|engine| (engine, MAIN_PLATFORM));
        let on_arm64 = [Engine::Translation, Engine::Faces, Engine::Text]
            .map(|engine| (engine, "linux-aarch64"));

        for (engine, platform) in on_main.into_iter().chain(on_arm64) {
            let runtime = catalog.runtime(engine, platform).unwrap();
            let unpacked = || runtime.packages.iter().flat_map(|package| package.files.values());
            assert!(unpacked().any(|path| *path == runtime.path));
            let mut parts = unpacked().flat_map(|path| path.components());
            assert!(parts.all(|part| matches!(part, Component::Normal(_))));

            catalog.model(engine, None).unwrap();
            for pin in runtime.pins().chain(catalog.models(engine).iter().flat_map(Model::pins)) {
                assert_eq!(hex::decode(&pin.sha256).unwrap().len(), 32, "{pin:?}");
                assert!(pin.bytes > 0 && !pin.license.is_empty() && !pin.name.contains('/'));
            }
        }
    }

    #[test]
    fn a_machine_downloads_its_own_files_if_there_are_any() {
        let catalog = Catalog::built_in();
        assert_eq!(catalog.platform_of_downloads("linux-aarch64"), "linux-aarch64");
        assert_eq!(catalog.platform_of_downloads("macos-aarch64"), "linux-x86_64");
    }

    #[test]
    fn a_machine_that_cannot_run_an_engine_is_told_what_to_do_instead() {
        let catalog = Catalog::built_in();
        let refusal = catalog.runtime(Engine::Language, "linux-riscv64").unwrap_err();
        assert_eq!(
            refusal.to_string(),
            "it has no build for linux-riscv64; name a server in media.language.server_url"
        );
    }
}

//! `stoa models`: the engines, such as those for speech and translation, on this machine.
//!
//! Codemap: `install` installs and downloads; `inventory` lists and verifies; `progress` what is
//! shown meanwhile; `self_test` runs a new engine once; `owner` the user whom the files belong to;
//! `status` what a node can do, for `stoa check` and the console.

mod install;
mod inventory;
mod owner;
mod progress;
mod self_test;
mod status;

use std::path::PathBuf;

use anyhow::ensure;
use clap::{Args, Subcommand};
use media_sandbox::engines::{CONDA_FORGE, Catalog, Engine, ModelChoice, PYPI_FILES, Sources};

pub(crate) use self::status::{look_for_ffmpeg, print_status, probe};
use crate::{config::Config, runtime};

/// `stoa models`.
#[derive(Debug, Subcommand)]
pub(crate) enum Models {
    /// Install engines, bring them up to date, or repair them. A running node takes them up.
    Install {
        #[command(flatten)]
        order: Order,
        /// Do not run each new engine once before it is put in place.
        #[arg(long)]
        no_test: bool,
    },
    /// Download what `install --from FOLDER` needs on a machine without a network.
    Download {
        #[command(flatten)]
        order: Order,
        /// The folder to fill.
        #[arg(long, value_name = "FOLDER")]
        to: PathBuf,
        /// The platform that will install them: linux-x86_64 or linux-aarch64 [default: this one].
        #[arg(long, value_parser = parse_platform)]
        platform: Option<String>,
    },
    /// Show which engines are installed, and the sizes and licences of all.
    List {
        #[command(flatten)]
        node: Node,
        /// Show every file that can be downloaded, with its SHA-256 and its URL.
        #[arg(long)]
        files: bool,
        /// Whose files to show: linux-x86_64 or linux-aarch64 [default: this machine's].
        #[arg(long, requires = "files", value_parser = parse_platform)]
        platform: Option<String>,
    },
    /// Check the files of the installed engines against their checksums.
    Verify(Node),
    /// Delete engines with their models, and unfinished downloads.
    Remove {
        /// Any of speech, language, translation, faces, text and voice.
        #[arg(required = true, value_name = "ENGINE")]
        engines: Vec<Engine>,
        #[command(flatten)]
        node: Node,
    },
}

impl Models {
    /// Does what was asked. The process must have no other thread yet.
    ///
    /// # Errors
    /// The configuration is invalid, or the command failed for at least one engine.
    pub(crate) fn run(&self) -> anyhow::Result<()> {
        match self {
            Self::Install { order, no_test } => {
                let config = order.node.config()?;
                owner::adopt(config.engines().folder(), order.has_inputs())?;
                runtime()?.block_on(install::install(&config, order, !no_test))
            }
            Self::Download { order, to, platform } => {
                let config = order.node.config()?;
                owner::share_new_files();
                runtime()?.block_on(install::download(&config, order, to, platform.as_deref()))
            }
            Self::List { node, files: false, .. } => inventory::list(&node.config()?),
            Self::List { node, files: true, platform } => {
                inventory::list_files(&node.config()?, platform.as_deref())
            }
            Self::Verify(node) => runtime()?.block_on(inventory::verify(&node.config()?)),
            Self::Remove { engines, node } => {
                let config = node.config()?;
                owner::adopt(config.engines().folder(), false)?;
                runtime()?.block_on(install::remove(&config, engines))
            }
        }
    }
}

/// The node whose folder of models is meant.
#[derive(Debug, Args)]
pub(crate) struct Node {
    /// Configuration file [default: /etc/stoa/stoa.toml, unless the environment has a key].
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
    /// Directory of the node's files [default: ./stoa-data].
    #[arg(long)]
    data: Option<PathBuf>,
    /// The folder of models [default: media.speech.folder, or `models` in that directory].
    #[arg(long)]
    folder: Option<String>,
    /// The node runs with --dev, so /etc/stoa/stoa.toml is not read.
    #[arg(long)]
    dev: bool,
}

impl Node {
    fn config(&self) -> anyhow::Result<Config> {
        let mut config = Config::for_models(self.config.as_deref(), self.data.clone(), self.dev)?;
        if let Some(folder) = &self.folder {
            config.media.speech.folder.clone_from(folder);
        }
        Ok(config)
    }
}

/// Which engines and models are wanted, and from where.
#[derive(Debug, Args)]
pub(crate) struct Order {
    /// Any of speech, language, translation, faces, text and voice [default: all with a build].
    #[arg(value_name = "ENGINE")]
    engines: Vec<Engine>,
    /// Whisper's size: tiny, base or small [default: media.speech.model].
    #[arg(long, value_name = "NAME", value_parser = parse_speech_model)]
    speech_model: Option<String>,
    /// A GGUF file of your own, or the name of a model [default: the one that is installed].
    #[arg(long, value_name = "FILE", value_parser = parse_model)]
    language_model: Option<ModelChoice>,
    /// A model to add, such as opus-mt-de-en, or a folder with your own. May be repeated.
    #[arg(long, value_name = "NAME", value_parser = parse_model)]
    translation_model: Vec<ModelChoice>,
    /// Take the files that this folder has instead of downloading them. May be repeated.
    #[arg(long, value_name = "FOLDER")]
    from: Vec<PathBuf>,
    /// Download nothing.
    #[arg(long)]
    offline: bool,
    /// The model hub, or a mirror of it [default: media.speech.source].
    #[arg(long, value_name = "URL", value_parser = parse_url)]
    hub: Option<String>,
    /// The channel conda-forge, or a mirror of it.
    #[arg(long, value_name = "URL", default_value = CONDA_FORGE, value_parser = parse_url)]
    channel: String,
    /// The server of PyPI's files, or a mirror of it. Only arm64 takes a program from there.
    #[arg(long, value_name = "URL", default_value = PYPI_FILES, value_parser = parse_url)]
    pypi: String,
    #[command(flatten)]
    node: Node,
}

impl Order {
    /// Each once, in the usual order.
    fn engines(&self) -> anyhow::Result<Vec<Engine>> {
        let is_wanted = |engine: &Engine| self.engines.is_empty() || self.engines.contains(engine);
        for (engine, has_choice) in [
            (Engine::Speech, self.speech_model.is_some()),
            (Engine::Language, self.language_model.is_some()),
            (Engine::Translation, !self.translation_model.is_empty()),
        ] {
            ensure!(
                !has_choice || is_wanted(&engine),
                "--{engine}-model needs the engine {engine}"
            );
        }
        Ok(Engine::ALL.into_iter().filter(is_wanted).collect())
    }

    /// What to say of an engine that is left out, because the platform has builds only of others.
    /// One that the operator has asked for is never left out: it fails.
    fn omission(&self, catalog: &Catalog, engine: Engine, platform: &str) -> Option<String> {
        let has_choice = match engine {
            Engine::Speech => self.speech_model.is_some(),
            Engine::Language => self.language_model.is_some(),
            Engine::Translation => !self.translation_model.is_empty(),
            Engine::Faces | Engine::Text | Engine::Voice => false,
        };
        let is_asked_for = has_choice || !self.engines.is_empty();
        if is_asked_for || catalog.platforms().all(|known| known != platform) {
            return None;
        }

        let unsupported = catalog.runtime(engine, platform).err()?;
        Some(format!("left out: {unsupported}"))
    }

    /// Whether files of this machine are named.
    fn has_inputs(&self) -> bool {
        let mut choices = self.language_model.iter().chain(&self.translation_model);
        !self.from.is_empty() || choices.any(|choice| !choice.paths().is_empty())
    }

    fn choice(&self, engine: Engine, config: &Config) -> ModelChoice {
        match engine {
            Engine::Speech => {
                let name = self.speech_model.as_ref().unwrap_or(&config.media.speech.model);
                ModelChoice::Named(name.clone())
            }
            Engine::Language => self.language_model.clone().unwrap_or_default(),
            Engine::Translation if self.translation_model.is_empty() => ModelChoice::Unchanged,
            Engine::Translation => ModelChoice::Several(self.translation_model.clone()),
            Engine::Faces | Engine::Text | Engine::Voice => ModelChoice::Unchanged,
        }
    }

    fn sources(&self, config: &Config) -> anyhow::Result<Sources> {
        for folder in &self.from {
            ensure!(folder.is_dir(), "--from {} is no folder", folder.display());
        }
        let hub = self.hub.as_deref().unwrap_or_else(|| config.media.speech.source.as_str());
        let usable = |url: &str| (!self.offline && !url.is_empty()).then(|| url.to_owned());
        Ok(Sources {
            folders: self.from.clone(),
            channel: usable(&self.channel),
            pypi: usable(&self.pypi),
            hub: usable(hub),
        })
    }
}

/// The name becomes part of a file's, so it has the rules of `media.speech.model`.
fn parse_speech_model(name: &str) -> Result<String, media_model::FieldError> {
    let config = media_speech::Config { model: name.to_owned(), ..Default::default() };
    config.check().map(|()| config.model)
}

fn parse_platform(name: &str) -> Result<String, String> {
    let catalog = Catalog::built_in();
    let choices = Vec::from_iter(catalog.platforms());
    if choices.contains(&name) {
        return Ok(name.to_owned());
    }
    Err(format!("the choices are {}", choices.join(", ")))
}

fn parse_model(text: &str) -> Result<ModelChoice, std::convert::Infallible> {
    let path = PathBuf::from(text);
    let is_path = text.contains('/') || text.ends_with(".gguf") || path.exists();
    Ok(if is_path { ModelChoice::File(path) } else { ModelChoice::Named(text.to_owned()) })
}

fn parse_url(url: &str) -> Result<String, &'static str> {
    let is_http = url.starts_with("https://") || url.starts_with("http://");
    is_http.then(|| url.to_owned()).ok_or("it must begin with https:// or http://")
}

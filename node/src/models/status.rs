//! What a node can process media with, and how to add the rest.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

use cluster_admin::{EngineStatus, EnginesProbe, say};
use media_sandbox::{
    Sandbox,
    engines::{Catalog, Engine, Engines},
};
use platform_runtime::conditions::Condition;

use crate::{
    config::{Config, library::MediaConfig},
    library::LAUNCHER,
};

const FFMPEG_MISSING: Condition = Condition::new(
    "ffmpegMissing",
    "Install the system's package ffmpeg, or set media.tasks.run_steps = false if this node is not to process media.",
    "/docs/library/tasks.html#if-it-does-not-work",
);

/// Raises or clears the finding that FFmpeg is missing. It blocks.
pub(crate) fn look_for_ffmpeg() {
    let text = "FFmpeg is missing, so this node cannot convert or process videos";
    FFMPEG_MISSING.set("", matches!(ffmpeg(), State::Missing(_)).then_some(text));
}

/// Looks at the disk whenever it is called, since engines come and go while the node runs.
pub(crate) fn probe(config: &Config) -> EnginesProbe {
    let node = Node::new(config);
    Arc::new(move || node.engines())
}

/// The lines of `stoa check`.
pub(crate) fn print_status(config: &Config) -> anyhow::Result<()> {
    for EngineStatus { name, state, detail } in Node::new(config).engines() {
        say(&format!("{name:<11} {state:<10} {detail}"))?;
    }
    Ok(())
}

/// Where an engine's work is done, with the model or program, or else with what to do.
enum State {
    Installed(String),
    Server(String),
    Missing(String),
    Unusable(String),
}

struct Node {
    media: MediaConfig,
    engines: Engines,
    face_model: PathBuf,
    can_confine: OnceLock<bool>,
}

impl Node {
    fn new(config: &Config) -> Self {
        Self {
            media: config.media.clone(),
            engines: config.engines(),
            face_model: config.library_settings().face_model(),
            can_confine: OnceLock::new(),
        }
    }

    fn engines(&self) -> Vec<EngineStatus> {
        let engines = Engine::ALL.map(|engine| (engine.name(), self.state(engine)));
        let status = |(name, state): (&str, State)| {
            let (state, detail) = match self.within_sandbox(state) {
                State::Installed(detail) => ("installed", detail),
                State::Server(detail) => ("server", detail),
                State::Missing(detail) => ("missing", detail),
                State::Unusable(detail) => ("unusable", detail),
            };
            EngineStatus { name: name.to_owned(), state: state.to_owned(), detail }
        };
        [("ffmpeg", ffmpeg())].into_iter().chain(engines).map(status).collect()
    }

    fn state(&self, engine: Engine) -> State {
        let MediaConfig { speech, language, voice, .. } = &self.media;
        let installed = self.engines.find(engine);
        let whisper = Sandbox::locate(Path::new(&speech.program));
        let has_own_program = speech.program != media_speech::Config::default().program;

        match (engine, installed, whisper) {
            (Engine::Speech, ..) if !speech.server_url.is_empty() => {
                State::Server("media.speech.server_url".to_owned())
            }
            (Engine::Language | Engine::Translation, ..) if !language.server_url.is_empty() => {
                State::Server("media.language.server_url".to_owned())
            }
            (Engine::Voice, ..) if !voice.server_url.is_empty() => {
                State::Server("media.voice.server_url".to_owned())
            }
            (Engine::Voice, Ok(_), _) if is_lost("espeak-ng") => {
                State::Unusable("for dubbing, install the system's package espeak-ng".to_owned())
            }
            (Engine::Language, Ok(_), _) if is_lost(&language.program) => {
                State::Unusable(format!("media.language.program {} is not found", language.program))
            }
            (Engine::Speech, _, None) if has_own_program => {
                State::Unusable(format!("media.speech.program {} is not found", speech.program))
            }
            (Engine::Speech, Ok(_), _) if !has_own_program => self.whisper_model(""),
            (Engine::Speech, _, Some(program)) => {
                self.whisper_model(&format!(" with {}", program.display()))
            }
            (_, Ok(installed), _) => State::Installed(installed.model),
            (_, Err(fault), _) if self.engines.has(engine) => State::Unusable(fault.message),
            (Engine::Faces, ..) if self.face_model.is_file() => State::Installed(
                "SeetaFace; for tilted faces, run `stoa models install faces`".to_owned(),
            ),
            _ => missing(engine),
        }
    }

    fn whisper_model(&self, program: &str) -> State {
        let media_speech::Config { model, source, .. } = &self.media.speech;
        let file = self.engines.speech_weights(model);
        if file.is_file() {
            return State::Installed(format!("Whisper {model}{program}"));
        }

        if source.is_empty() || Catalog::built_in().model(Engine::Speech, Some(model)).is_err() {
            return State::Unusable(format!("{} is missing", file.display()));
        }
        State::Installed(format!("Whisper {model}{program}, downloaded at its first use"))
    }

    /// What is installed is of no use if workers cannot be confined.
    fn within_sandbox(&self, state: State) -> State {
        let can_confine = || *self.can_confine.get_or_init(|| Sandbox::can_confine(LAUNCHER));
        match state {
            State::Installed(_) if self.media.sandbox && !can_confine() => State::Unusable(
                "Landlock is not available; media.sandbox = false does without it".to_owned(),
            ),
            other => other,
        }
    }
}

/// Whether a program is configured, and does not exist.
fn is_lost(program: &str) -> bool {
    !program.is_empty() && Sandbox::locate(Path::new(program)).is_none()
}

fn ffmpeg() -> State {
    match ["ffmpeg", "ffprobe"].map(|program| Sandbox::locate(Path::new(program))) {
        [Some(ffmpeg), Some(_)] => State::Installed(ffmpeg.display().to_string()),
        _ => State::Missing("for all processing, install the system's package ffmpeg".to_owned()),
    }
}

fn missing(engine: Engine) -> State {
    match Catalog::built_in().runtime(engine, &media_sandbox::engines::platform()) {
        Ok(_) => {
            State::Missing(format!("for {}, run `stoa models install {engine}`", engine.purpose()))
        }
        Err(unsupported) => State::Unusable(unsupported.to_string()),
    }
}

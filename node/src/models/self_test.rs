//! Runs a new engine once with its model, as a worker in the sandbox.

use std::{fs, path::PathBuf, time::Duration};

use anyhow::{Context as _, anyhow};
use media_model::Fault;
use media_sandbox::{
    ForwardedPackets, Program, Sandbox, Workspace,
    engines::{Engine, Role, Staged},
};
use tokio_util::sync::CancellationToken;

use crate::{config::Config, library::LAUNCHER};

/// A large model of the operator may take minutes to be read from a slow disk.
const TEST_WITHIN: Duration = Duration::from_secs(600);
const SILENCE: &str = "silence.wav";
/// The header of a WAV file with [`SILENCE_BYTES`] of 16-bit samples, mono at 16 kHz.
const WAV_HEADER: &[u8] =
    b"RIFF\x24\xfa\0\0WAVEfmt \x10\0\0\0\x01\0\x01\0\x80\x3e\0\0\0\x7d\0\0\x02\0\x10\0data\0\xfa\0\0";
const SILENCE_BYTES: usize = 64_000;

pub(super) struct SelfTest {
    sandbox: Sandbox,
}

impl SelfTest {
    /// `folder` is for the workspaces. The node's own is in use.
    pub(super) fn start(config: &Config, folder: PathBuf) -> anyhow::Result<Self> {
        let settings = media_sandbox::Settings {
            folder,
            reserve_bytes: 0,
            launcher: LAUNCHER.into(),
            needs_landlock: config.media.sandbox,
            calls_first: false,
            face_model: config.library_settings().face_model(),
            plate_model: config.media.plate_model.clone(),
            people_model: config.media.people_model.clone(),
            engines: config.engines(),
        };
        let seconds = tokio::time::interval(Duration::from_secs(1));
        let sandbox = Sandbox::start(settings, seconds, ForwardedPackets::default);
        Ok(Self { sandbox: sandbox.context("preparing the test of the engines")? })
    }

    /// Says whether it was tested: a machine that builds an image may have no sandbox.
    pub(super) async fn run(&self, staged: &Staged) -> anyhow::Result<String> {
        if let Err(fault) = self.sandbox.find(&staged.installed.runtime) {
            return Ok(format!("not tested: {fault}"));
        }

        let workspace = self.sandbox.workspace(CancellationToken::new())?;
        let program = program(staged, &workspace)?;
        let ended = tokio::time::timeout(TEST_WITHIN, workspace.run(&program)).await;
        ended.context("its test does not end")?.map_err(|fault| {
            // The sandbox blames a worker's input for an exit that it cannot explain.
            let last_lines = fault.log.rchunks(3).next().map(|lines| lines.join(" "));
            anyhow!("it does not run here: {}", last_lines.unwrap_or(fault.message))
        })?;
        Ok("and tested".to_owned())
    }
}

fn program(staged: &Staged, workspace: &Workspace) -> Result<Program, Fault> {
    let installed = &staged.installed;
    let (model, arguments) = match (staged.engine, &staged.speech_weights) {
        (Engine::Faces | Engine::Text, _) => {
            return media_vision::self_test(staged.engine, installed);
        }
        (Engine::Translation, _) => {
            return media_speech::translation_self_test(installed, workspace);
        }
        (Engine::Voice, _) => return media_speech::dubbing::self_test(installed),
        (Engine::Speech, Some(weights)) => {
            fs::write(workspace.path(SILENCE), [WAV_HEADER, &vec![0; SILENCE_BYTES]].concat())?;
            let brief = "--audio-ctx 128 --beam-size 1 --best-of 1 --no-fallback --no-gpu";
            (weights.as_path(), format!("--file {SILENCE} --language en {brief}"))
        }
        (Engine::Speech | Engine::Language, _) => {
            // As a step does, it uses the model's chat template and a grammar.
            let chat = "--system-prompt Answer --prompt Hello --conversation --single-turn --jinja";
            let brief = "--json-schema {} --predict 1 --ctx-size 1024 --no-warmup --fit off";
            (installed.file(Role::Model)?, format!("{chat} {brief}"))
        }
    };
    workspace.admit(model, "model")?;

    let arguments = ["--model", "model", "--threads", "1"].into_iter().chain(arguments.split(' '));
    let mut program = Program::new(&installed.runtime, arguments);
    program.memory_bytes_max += 2 * fs::metadata(model)?.len();
    program.environment.push(("OPENBLAS_NUM_THREADS", "1".to_owned()));
    Ok(program)
}

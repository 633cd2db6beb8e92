//! whisper.cpp's `whisper-cli` in the sandbox.

use std::{
    ops::Range,
    path::{Path, PathBuf},
};

use media_model::{Fault, FaultKind};
use media_sandbox::{Engine, Program, Sandbox, Workspace};
use serde::Deserialize;
use tokio::{fs, io};

use super::{ANSWER_BYTES_MAX, Request, Transcript};
use crate::{Config, config::WHISPER_PROGRAM, cues::Segment, language};

const MODEL: &str = "model.bin";
const INPUT: &str = "batch.wav";
/// The program appends `.json` to the name of its input.
const OUTPUT: &str = "batch.wav.json";

/// The program, with a model that its workspace has admitted.
#[derive(Debug)]
pub(crate) struct Whisper<'a> {
    config: &'a Config,
    workspace: &'a Workspace,
    program: PathBuf,
    is_installed: bool,
    model_bytes: u64,
}

impl<'a> Whisper<'a> {
    pub(crate) async fn new(
        config: &'a Config,
        workspace: &'a Workspace,
        model: &Path,
    ) -> Result<Self, Fault> {
        let (program, is_installed) = Self::find(config, workspace.sandbox())?;
        let model_bytes = fs::metadata(model).await?.len();
        workspace.admit(model, MODEL)?;

        Ok(Self { config, workspace, program, is_installed, model_bytes })
    }

    /// The configured program, else the installed one, else that in `PATH`; and whether it is the
    /// installed one.
    pub(crate) fn find(config: &Config, sandbox: &Sandbox) -> Result<(PathBuf, bool), Fault> {
        let is_default = config.program == WHISPER_PROGRAM;
        if is_default && let Ok(installed) = sandbox.engines().find(Engine::Speech) {
            return Ok((sandbox.find(installed.runtime)?, true));
        }

        let found = sandbox.find(&config.program).map_err(|fault| {
            let advice = "subtitles need whisper.cpp, which `stoa models install speech` brings, \
                          or media.speech.server_url";
            Fault::new(fault.kind, format_args!("{fault}; {advice}"))
        })?;

        Ok((found, false))
    }

    pub(crate) async fn transcribe(&self, request: Request<'_>) -> Result<Transcript, Fault> {
        let mut program = Program::new(&self.program, self.arguments(&request));
        program.memory_bytes_max += 2 * self.model_bytes;
        program.file_bytes_max = ANSWER_BYTES_MAX as u64;
        fs::write(self.workspace.path(INPUT), request.wav).await?;
        let mut child = self.workspace.spawn(&program)?;
        let stdout = child.take_stdout();
        let discard = async {
            let Some(mut stdout) = stdout else { return Ok(0) };
            Ok::<_, Fault>(io::copy(&mut stdout, &mut io::sink()).await?)
        };
        let Range { start, end } = request.share;
        let run = child.wait(|line| {
            if let Some(done) = progress(line) {
                self.workspace.progress().send_replace(start + (end - start) * done);
            }
        });
        tokio::try_join!(discard, run).map_err(|fault| self.explain(fault))?;
        let output = self.workspace.path(OUTPUT);
        let transcript = fs::read(&output).await.ok().as_deref().and_then(read);
        let unreadable = || Fault::new(FaultKind::WorkerDied, "the engine wrote no transcript");
        let transcript = transcript.ok_or_else(unreadable)?;
        fs::remove_file(output).await?;
        Ok(transcript)
    }

    /// Decoding is greedy, and samples again where the model is unsure.
    fn arguments(&self, request: &Request<'_>) -> Vec<String> {
        let language = request.language.unwrap_or("auto");
        let mut line = format!(
            "--model {MODEL} --file {INPUT} --language {language} --beam-size 1 --best-of 2 \
             --no-gpu --no-prints --print-progress --output-json"
        );
        // Where it may, Whisper writes `[Music]` for speech over music. Where it may not, it
        // invents words for music.
        if request.is_clear_speech {
            line += " --suppress-nst";
        }
        if request.translate {
            line += " --translate";
        }
        // With the installed build, flash attention takes twice the time.
        if self.is_installed {
            line += " --no-flash-attn";
        }
        // Otherwise the text of the first minutes pushes the prompt out. Older builds lack this.
        if self.is_installed && !request.prompt.is_empty() {
            line += " --carry-initial-prompt";
        }
        if self.config.threads > 0 {
            line += &format!(" --threads {}", self.config.threads);
        }
        // Earlier text as context makes Whisper repeat itself, but the prompt is context too.
        let context = match request.prompt {
            "" => ["--max-context", "0"],
            prompt => ["--prompt", prompt],
        };
        line.split(' ').chain(context).map(String::from).collect()
    }

    /// The sandbox blames an unexplained exit on the input, but the node wrote this one.
    fn explain(&self, fault: Fault) -> Fault {
        if fault.kind != FaultKind::Truncated {
            return fault;
        }
        let Config { program, model, .. } = self.config;
        let last = fault.log.last().map_or("it gave no reason", String::as_str);
        let message = format!("{program} failed with the model file ggml-{model}.bin: {last}");
        Fault { kind: FaultKind::NotInstalled, message, ..fault }
    }
}

/// From 0 to 1, in a line that ends like `progress =  45%`.
fn progress(line: &str) -> Option<f64> {
    let percent: u32 = line.rsplit_once("progress =")?.1.trim().strip_suffix('%')?.parse().ok()?;
    Some(f64::from(percent.min(100)) / 100.0)
}

/// The program writes the model's bytes as they are, so they may be neither UTF-8 nor escaped.
fn read(json: &[u8]) -> Option<Transcript> {
    #[derive(Deserialize)]
    struct Output {
        result: Detected,
        transcription: Vec<Entry>,
    }
    #[derive(Deserialize)]
    struct Detected {
        language: String,
    }
    #[derive(Deserialize)]
    struct Entry {
        offsets: Offsets,
        text: String,
    }
    #[derive(Deserialize)]
    struct Offsets {
        from: u32,
        to: u32,
    }
    let is_stray = |letter: char| letter.is_control() || letter == char::REPLACEMENT_CHARACTER;
    let output: Output =
        serde_json::from_str(&String::from_utf8_lossy(json).replace(is_stray, " ")).ok()?;
    let segment = |Entry { offsets, text }| Segment { time: offsets.from..offsets.to, text };
    let segments = output.transcription.into_iter().map(segment).collect();
    Some(Transcript { language: language::code(&output.result.language), segments })
}

#[cfg(test)]
mod tests {
    use super::{Segment, progress, read};

    #[test]
    fn a_transcript_with_half_a_character_is_read() {
        let json = b"{\n\t\"result\": {\"language\": \"de\"}, \"transcription\": \
            [{\"offsets\": {\"from\": 20, \"to\": 900}, \"text\": \"Ja\xe5\"}]}";
        let transcript = read(json).unwrap();
        assert_eq!(transcript.language, Some("de"));
        assert_eq!(transcript.segments, [Segment { time: 20..900, text: "Ja ".into() }]);
        assert_eq!(progress("whisper_print_progress_callback: progress =  50%"), Some(0.5));
    }
}

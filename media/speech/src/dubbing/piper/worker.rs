//! The worker that speaks. It reads [`SCRIPT_FILE`], and writes a file of samples for each line.

use std::{
    ffi::OsString,
    fs,
    io::{self, Write as _},
    path::Path,
    process::{Command, Stdio},
};

use media_sandbox::onnx::{Failure, Model, Runtime, Tensor};

use super::{phonemes, settings::Settings};
use crate::dubbing::clip::to_pcm;

pub(super) const NAME: &str = "stoa-voice";
/// The sentences, one on each line.
pub(super) const SCRIPT_FILE: &str = "script.txt";
/// What it prints on standard error after each sentence.
pub(super) const SAID_LINE: &str = "said";
/// Begins the line on which the launcher tells why a worker gave up.
pub(super) const FAILED: &str = "stoa-media: ";
const CLAUSE_FILE: &str = "clause.txt";
/// The model needs memory by the square of its input. A sentence of 500 letters has fewer phonemes,
/// unless it is full of numbers or symbols.
const PHONEMES_MAX: usize = 600;

/// The file of a sentence: 16-bit samples, little-endian.
pub(crate) fn clip_file(index: usize) -> String {
    format!("sentence-{index}.pcm")
}

/// The process is confined already. Without the path of espeak-ng, this is the engine's self-test.
pub(super) fn work(arguments: &[OsString]) -> Result<(), Failure> {
    let [library, model, settings, espeak @ ..] = arguments else {
        return Err("a library, a model and its settings are expected".into());
    };
    let runtime = Runtime::load(library)?;
    let mut model = runtime.model(&fs::read(model)?)?;
    let settings = Settings::read(Path::new(settings))?;
    let [espeak] = espeak else { return synthesize(&mut model, &settings, "a.").map(drop) };

    for (index, line) in fs::read_to_string(SCRIPT_FILE)?.lines().enumerate() {
        let mut samples = Vec::new();
        for phonemes in utterances(espeak, &settings, line)? {
            samples.extend(synthesize(&mut model, &settings, &phonemes)?);
        }
        fs::write(clip_file(index), to_pcm(&samples))?;
        writeln!(io::stderr(), "{SAID_LINE}")?;
    }
    Ok(())
}

/// The phonemes of a line, in the pieces that the model takes at once. It has learnt from single
/// sentences.
fn utterances(espeak: &OsString, settings: &Settings, line: &str) -> Result<Vec<String>, Failure> {
    let mut utterances = Vec::<String>::new();
    for clause in phonemes::clauses(line) {
        let mut spoken = phonemes::phonemes(&pronounce(espeak, settings, &clause.words)?);
        spoken.extend(clause.mark.filter(|_| !spoken.is_empty()));

        for word in spoken.split_whitespace() {
            let goes_on = |open: &&mut String| {
                !open.ends_with(['.', '?', '!']) && open.chars().count() < PHONEMES_MAX
            };
            match utterances.last_mut().filter(goes_on) {
                Some(open) => open.extend([" ", word]),
                None => utterances.push(word.to_owned()),
            }
        }
    }
    Ok(utterances)
}

/// The words are in a file, so that none is taken for an option.
fn pronounce(espeak: &OsString, settings: &Settings, words: &str) -> Result<String, Failure> {
    fs::write(CLAUSE_FILE, words)?;
    let mut command = Command::new(espeak);
    command.args(["-q", "--ipa", "-b", "1", "-v", settings.espeak_voice(), "-f", CLAUSE_FILE]);

    let output = command.stdin(Stdio::null()).output()?;
    if !output.status.success() {
        let log = String::from_utf8_lossy(&output.stderr);
        return Err(format!("espeak-ng: {}", log.lines().next_back().unwrap_or("it died")).into());
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn synthesize(model: &mut Model, settings: &Settings, phonemes: &str) -> Result<Vec<f32>, Failure> {
    let ids = settings.ids(phonemes);
    let length = Tensor::integers(&[1], vec![ids.len().try_into()?])?;
    let ids = Tensor::integers(&[1, ids.len()], ids)?;
    let scales = Tensor::floats(&[3], settings.scales())?;
    let first_speaker = Tensor::integers(&[1], vec![0])?;

    let mut inputs = vec![("input", &ids), ("input_lengths", &length), ("scales", &scales)];
    if model.input_names().iter().any(|name| name == "sid") {
        inputs.push(("sid", &first_speaker));
    }
    let outputs = model.run(&inputs, &["output"])?;
    Ok(outputs.first().ok_or("the model gave no sound")?.as_floats()?.to_vec())
}

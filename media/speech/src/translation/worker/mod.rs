//! The worker that translates sentences. It reads its jobs from a file in the workspace, writes
//! the answers beside that, and prints its progress on standard error.
//!
//! Codemap: `tokenizer` from text to tokens and back; `sentencepiece` the file that says how;
//! `network` from the tokens of a sentence to those of its translation.

mod network;
mod sentencepiece;
mod tokenizer;

use std::{
    ffi::OsString,
    fs,
    io::{self, Write as _},
    path::PathBuf,
};

use media_model::Fault;
use media_sandbox::{
    Installed, Program, Workspace,
    launcher::BuiltIn,
    onnx::{Failure, Runtime},
};
use serde::{Deserialize, Serialize};

use self::{network::Network, tokenizer::Tokenizer};

/// The workers that the launcher needs for translation.
pub const WORKERS: &[BuiltIn] = &[BuiltIn { name: NAME, work }];

const NAME: &str = "stoa-translation";
const JOBS: &str = "translation-jobs.json";
const ANSWERS: &str = "translation-answers.json";
const PROGRESS: &str = "translated ";
/// The sentences that run together. Each step reads all weights once, for one sentence or for many.
const BATCH_SENTENCES_MAX: usize = 16;
/// Models are trained on no more than twice as many, and their answers may be longer.
const SENTENCE_TOKENS_MAX: usize = 256;

/// Sentences, and the model for them.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Job {
    pub(super) encoder: PathBuf,
    pub(super) decoder: PathBuf,
    pub(super) tokenizer: PathBuf,
    /// `None`: tokens have the numbers that the tokenizer gives them.
    pub(super) vocabulary: Option<PathBuf>,
    /// What the model must read before each sentence.
    pub(super) prefix: String,
    /// The tag of the language to write.
    pub(super) target: String,
    /// Where there is none, there is no answer either.
    pub(super) sentences: Vec<Option<String>>,
}

/// Writes the jobs into the workspace, and returns the worker that does them.
pub(super) fn program(
    engine: &Installed,
    workspace: &Workspace,
    jobs: &[Job],
) -> Result<Program, Fault> {
    fs::write(workspace.path(JOBS), serde_json::to_vec(jobs).map_err(io::Error::from)?)?;
    Ok(media_sandbox::onnx::program(NAME, engine, &[], &[]))
}

/// The share that is done, if a line of the worker's log says that.
pub(super) fn progress(line: &str) -> Option<f64> {
    line.strip_prefix(PROGRESS)?.trim().parse().ok().filter(|done| (0.0..=1.0).contains(done))
}

/// The translations of the last job's sentences, once the worker has ended.
pub(super) async fn answers(workspace: &Workspace) -> Result<Vec<Option<String>>, Fault> {
    let json = tokio::fs::read(workspace.path(ANSWERS)).await?;
    Ok(serde_json::from_slice(&json).map_err(io::Error::from)?)
}

/// The process is confined already.
fn work(arguments: &[OsString]) -> Result<(), Failure> {
    let [library] = arguments else { return Err("a library is expected".into()) };
    let runtime = Runtime::load(library)?;

    let jobs: Vec<Job> = serde_json::from_slice(&fs::read(JOBS)?)?;
    for job in jobs {
        fs::write(ANSWERS, serde_json::to_vec(&translate(&runtime, job)?)?)?;
    }
    Ok(())
}

fn translate(runtime: &Runtime, job: Job) -> Result<Vec<Option<String>>, Failure> {
    let vocabulary = job.vocabulary.map(fs::read).transpose()?;
    let tokenizer = Tokenizer::new(&fs::read(job.tokenizer)?, vocabulary.as_deref())?;
    let encoder = runtime.model(&fs::read(job.encoder)?)?;
    let decoder = runtime.model(&fs::read(job.decoder)?)?;
    let mut network = Network { encoder, decoder, special: tokenizer.special };

    // What has no letter, such as a number or a note of music, is its own translation.
    let mut answers = job.sentences;
    let mut due = Vec::new();
    for (index, answer) in answers.iter_mut().enumerate() {
        let Some(sentence) = answer.take_if(|it| it.contains(char::is_alphabetic)) else {
            continue;
        };
        let tokens = tokenizer.encode(&format!("{}{sentence}", job.prefix), &job.target);
        due.extend((tokens.len() <= SENTENCE_TOKENS_MAX).then_some((index, tokens)));
    }

    // A batch takes as long as its longest sentence.
    due.sort_by_key(|(_, tokens)| tokens.len());
    let all: usize = due.iter().map(|(_, tokens)| tokens.len()).sum();
    let mut done = 0;
    for batch in due.chunks(BATCH_SENTENCES_MAX) {
        let sentences: Vec<_> = batch.iter().map(|(_, tokens)| tokens.as_slice()).collect();
        for ((index, read), written) in batch.iter().zip(network.translate(&sentences)?) {
            if let Some(answer) = answers.get_mut(*index) {
                *answer = written.map(|tokens| tokenizer.decode(&tokens));
            }
            done += read.len();
        }
        writeln!(io::stderr(), "{PROGRESS}{:.3}", done as f64 / all as f64)?;
    }
    Ok(answers)
}

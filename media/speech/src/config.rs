//! The sections `[media.speech]` and `[media.language]`.

use std::{fmt, ops::RangeInclusive};

use media_model::FieldError;
use platform_outbound::HttpUrl;
use serde::{Deserialize, Serialize};

/// The default of `media.speech.program`.
pub(crate) const WHISPER_PROGRAM: &str = "whisper-cli";
const THREADS_MAX: u32 = 64;
const TEXT_BYTES: RangeInclusive<usize> = 1_000..=1_000_000;

/// The section `[media.speech]`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The model: `tiny`, `base`, `small`, or any name for which the folder has `ggml-NAME.bin`.
    pub model: String,
    /// The folder of models. Empty means `models` in the data folder.
    pub folder: String,
    /// The model hub that missing models are downloaded from, or a mirror of it. If it is empty,
    /// nothing is downloaded.
    pub source: HttpUrl,
    /// The program of whisper.cpp, as a path or a name to find in `PATH`. By default, the one that
    /// `stoa models install` has brought goes before that in `PATH`.
    pub program: String,
    /// How many threads the program uses, at most 64. 0 means one for each core, up to 4.
    pub threads: u32,
    /// A transcription server to use instead of the program, such as `http://gpu:8000/v1`.
    pub server_url: HttpUrl,
    /// The bearer token for that server.
    pub server_key: String,
    /// The model that the server is asked for.
    pub server_model: String,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "._-".contains(letter);
        if self.model.is_empty() || !self.model.chars().all(is_plain) {
            return Err(FieldError::new("model", "a name such as base is expected, not a path"));
        }
        if self.program.is_empty() {
            return Err(FieldError::new("program", "it is empty"));
        }
        if self.threads > THREADS_MAX {
            return Err(FieldError::new("threads", format_args!("at most {THREADS_MAX}")));
        }
        Ok(())
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            model: "base".into(),
            folder: String::new(),
            source: HttpUrl::from_static("https://huggingface.co"),
            program: WHISPER_PROGRAM.into(),
            threads: 0,
            server_url: HttpUrl::default(),
            server_key: String::new(),
            server_model: "whisper-1".into(),
        }
    }
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config").field("model", &self.model).finish_non_exhaustive()
    }
}

/// The section `[media.language]`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(default)]
pub struct LanguageConfig {
    /// A server with the common chat completions API, such as `http://gpu:8080/v1`. Empty means
    /// the engine that `stoa models install` has brought, if any.
    pub server_url: HttpUrl,
    /// The bearer token for that server.
    pub server_key: String,
    /// The model that the server is asked for. If it is empty, requests name none.
    pub server_model: String,
    /// How much of a transcript one request holds, from 1000 to 1000000 bytes; a translation takes
    /// a third of that. A token is about three bytes. The installed engine gets at most 6000.
    pub text_bytes: usize,
    /// Your own build of llama.cpp's `llama-completion`, which then runs the installed model.
    /// Empty means the installed program.
    pub program: String,
    /// How many threads the program uses, at most 64. 0 means one for each core, up to 4.
    pub threads: u32,
}

impl LanguageConfig {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        if !TEXT_BYTES.contains(&self.text_bytes) {
            let (least, most) = TEXT_BYTES.into_inner();
            return Err(FieldError::new(
                "text_bytes",
                format_args!("it is from {least} to {most}"),
            ));
        }
        if self.threads > THREADS_MAX {
            return Err(FieldError::new("threads", format_args!("at most {THREADS_MAX}")));
        }
        if self.server_key.contains(char::is_control) {
            return Err(FieldError::new("server_key", "it has a line break or control character"));
        }
        Ok(())
    }
}

impl Default for LanguageConfig {
    fn default() -> Self {
        Self {
            server_url: HttpUrl::default(),
            server_key: String::new(),
            server_model: String::new(),
            text_bytes: 12_000,
            program: String::new(),
            threads: 0,
        }
    }
}

impl fmt::Debug for LanguageConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LanguageConfig").field("model", &self.server_model).finish_non_exhaustive()
    }
}

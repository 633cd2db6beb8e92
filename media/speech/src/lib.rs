//! What is made of a video's words: subtitles, translations, summaries and dubbing, and with its
//! picture and sound, its parts and highlights.
//!
//! `ffmpeg` decodes the audio, silence and music are left out, and an engine writes down the rest
//! in batches of a few minutes. The engine is whisper.cpp's program in the sandbox, or an HTTP
//! server. That transcript, subtitles that exist already, or text in the picture, a language model
//! translates or summarises: llama.cpp's program in the sandbox, or a server too. Smaller models
//! only translate. No model runs in the node's own process, and none sees or makes a time.
//!
//! Codemap: [`Speech`] the steps on words, and `work` what they get; [`Config`],
//! [`LanguageConfig`]; `parameters` their check and presets; `language`; `chinese` its scripts;
//! `glossary`; `recognition` from audio to cues; `silence`, `voice` and its `spectrum` which audio
//! is kept; `audio` its files, in the form of `pcm`; `engine` the two speech engines; `model`
//! Whisper's weights; `cues` from segments to cues; `remarks` text that is no speech; `transcript`
//! cues from existing subtitles; `picture` cues from the video; `language_engine` chooses between
//! `chat`, a server, and `llama`, the program; `translation`; `summary`; `passages` topics,
//! descriptions and ratings; `text` lines and formats; `files` the results; `pieces` cuts live
//! audio, which a `listener` writes down; `http` requests to servers. [`dubbing`] speaks subtitles,
//! and [`scenes`] finds parts and highlights.

mod audio;
mod chat;
mod chinese;
mod config;
mod cues;
pub mod dubbing;
mod engine;
mod files;
mod glossary;
mod http;
mod language;
mod language_engine;
mod listener;
mod llama;
mod model;
mod parameters;
mod passages;
mod pcm;
mod picture;
mod pieces;
mod recognition;
mod remarks;
pub mod scenes;
mod silence;
mod spectrum;
mod speech;
mod summary;
mod text;
mod transcript;
mod translation;
mod voice;
mod work;

pub use self::{
    config::{Config, LanguageConfig},
    glossary::ENTRIES_MAX as GLOSSARY_ENTRIES_MAX,
    language::any_tag,
    listener::{Listener, Phrase, webvtt_cue},
    parameters::{check, check_live, check_summary, check_translation, presets, written_language},
    pieces::{Cutter, Piece},
    recognition::Hints,
    speech::Speech,
    text::Cue,
    transcript::{Transcript, choose_subtitles},
    translation::{self_test as translation_self_test, worker::WORKERS},
    work::{TextWork, Words},
};

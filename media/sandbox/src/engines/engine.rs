//! The names of the engines and of their files.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

/// A program or runtime library with its model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Engine {
    /// Speech recognition.
    Speech,
    /// A language model.
    Language,
    /// Models that are made for translating, one for each pair of languages.
    Translation,
    /// Face detection.
    Faces,
    /// Text recognition in frames (OCR).
    Text,
    /// Speech synthesis.
    Voice,
}

impl Engine {
    /// In the order in which they are installed and shown.
    pub const ALL: [Self; 6] =
        [Self::Speech, Self::Language, Self::Translation, Self::Faces, Self::Text, Self::Voice];

    /// Its name on the command line, and that of its folder.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Speech => "speech",
            Self::Language => "language",
            Self::Translation => "translation",
            Self::Faces => "faces",
            Self::Text => "text",
            Self::Voice => "voice",
        }
    }

    /// What a node can do with it.
    #[must_use]
    pub const fn purpose(self) -> &'static str {
        match self {
            Self::Speech => "subtitles and live captions",
            Self::Language => "summaries, chapters and translations",
            Self::Translation => "translating subtitles in minutes",
            Self::Faces => "hiding faces",
            Self::Text => "reading slides and burnt-in subtitles",
            Self::Voice => "dubbing",
        }
    }
}

impl fmt::Display for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for Engine {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL.into_iter().find(|engine| engine.name() == name);
        found.ok_or("the engines are speech, language, translation, faces, text and voice")
    }
}

/// What a model file is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// The weights of an engine that has one model.
    Model,
    /// The model that finds lines of text.
    Detection,
    /// The model that reads a line.
    Recognition,
    /// The characters that it knows.
    Characters,
    /// The tokens of a model, with their numbers.
    Vocabulary,
    /// The network that reads a sentence.
    Encoder,
    /// The network that writes its translation.
    Decoder,
    /// SentencePiece's model, which divides text into tokens.
    Tokenizer,
    /// What a model says of itself, as JSON.
    Settings,
}

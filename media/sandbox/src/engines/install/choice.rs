//! The operator's choice of a model.

use std::path::{Path, PathBuf};

/// Which model an engine gets.
#[derive(Clone, Debug, Default)]
pub enum ModelChoice {
    /// The one that is installed, or else the default.
    #[default]
    Unchanged,
    /// One of the catalog. For speech also any name for which there is a file `ggml-NAME.bin`.
    Named(String),
    /// The operator's own model: a GGUF file for language, or a folder for translation.
    File(PathBuf),
    /// For translation: these, beside those that are installed.
    Several(Vec<Self>),
}

impl ModelChoice {
    /// The operator's files and folders that it names.
    #[must_use]
    pub fn paths(&self) -> Vec<&Path> {
        match self {
            Self::Unchanged | Self::Named(_) => Vec::new(),
            Self::File(path) => vec![path],
            Self::Several(choices) => choices.iter().flat_map(Self::paths).collect(),
        }
    }
}

//! Installs and finds the engines for speech, language, translation, faces, text and voices.
//!
//! An engine is a program or a runtime library from conda-forge or PyPI, with models from a model
//! hub. Every file that is fetched is pinned by its SHA-256 in `pins/`, which is compiled in.
//! Nothing here runs an engine: that is a [`Workspace`](crate::Workspace)'s work.
//!
//! Codemap: [`Engine`] their names; [`Engines`] finds and verifies those in a folder; [`Catalog`]
//! what can be installed; [`Installer`] installs and removes; [`Sources`] where files come from;
//! `download` one of them, resumably; [`Event`] how far that is; `conda` and `wheel` unpack
//! packages; `scratch` the lock and unfinished work; `files` checksums and copies; `whisper`
//! converts Whisper's weights.

mod catalog;
mod conda;
mod download;
mod engine;
mod error;
mod event;
mod files;
mod install;
mod installed;
mod scratch;
mod sources;
mod wheel;
mod whisper;

pub use self::{
    catalog::{Catalog, Model, Origin, Pin, Runtime, platform},
    engine::{Engine, Role},
    error::{Error, megabytes},
    event::{Event, Report},
    install::{Installer, ModelChoice, Staged},
    installed::{Engines, Installed},
    sources::{CONDA_FORGE, PYPI_FILES, Sources},
    whisper::download_whisper,
};

//! Faces, number plates, people and text in the frames of a video.
//!
//! The models run in workers that are built into the launcher. Only those load ONNX Runtime, from
//! an installed engine, and they are confined by then. Callers bring the `ffmpeg` that decodes.
//!
//! Codemap: [`faces`], [`objects`] and [`text`] what is looked for; `pipe` from a decoder to a
//! worker; `image` frames and tensors.

pub mod faces;
mod image;
pub mod objects;
mod pipe;
pub mod text;

use media_model::{Fault, FaultKind};
use media_sandbox::{
    Program, Sandbox,
    engines::{Engine, Installed},
    launcher::BuiltIn,
};

use self::{faces::yunet, text::worker};

/// The workers that the launcher needs for this crate.
pub const WORKERS: &[BuiltIn] = &[
    BuiltIn { name: yunet::NAME, work: yunet::work },
    BuiltIn { name: objects::worker::NAME, work: objects::worker::work },
    BuiltIn { name: worker::NAME, work: worker::work },
];

/// Checks that a node can read text.
///
/// # Errors
/// [`FaultKind::NotInstalled`].
pub fn require_text(sandbox: &Sandbox) -> Result<(), Fault> {
    sandbox.engines().find(Engine::Text).map(drop)
}

/// Checks that a node has one of the face detectors.
///
/// # Errors
/// [`FaultKind::NotInstalled`].
pub fn require_faces(sandbox: &Sandbox) -> Result<(), Fault> {
    faces::Detector::find(sandbox).map(drop)
}

/// A worker that, given no input, loads an engine's library and models, runs them once, and ends.
///
/// # Errors
/// The engine lacks a file, or is none of this crate's.
pub fn self_test(engine: Engine, installed: &Installed) -> Result<Program, Fault> {
    match engine {
        Engine::Faces => yunet::program(installed, 32, 32),
        Engine::Text => {
            let settings =
                worker::Settings { width: 32, height: 32, detection_percent: 100, votes: 1 };
            worker::program(installed, settings)
        }
        Engine::Voice | Engine::Speech | Engine::Language | Engine::Translation => {
            Err(Fault::new(FaultKind::Unsupported, format!("the engine {engine} takes no frames")))
        }
    }
}

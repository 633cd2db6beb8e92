//! Faces in frames: by YuNet where its engine is installed, and else by SeetaFace's cascade.
//!
//! Codemap: `yunet` the worker; `shapes` what lets its model take frames of any size.

mod shapes;
pub(crate) mod yunet;

use std::path::PathBuf;

use media_model::{Fault, FaultKind};
use media_sandbox::{
    Program, Sandbox, Workspace,
    engines::{Engine, Installed},
    faces::{self as seeta, Face},
};

use crate::pipe;

/// The faces of all frames together: 27 hours of one face that is erased.
const SIGHTINGS_MAX: usize = 1_000_000;

/// The best face detector that a node has.
#[derive(Clone, Debug)]
pub enum Detector {
    /// The engine `faces`.
    YuNet(Installed),
    /// The path of `media.face_model`. It finds only upright faces that are seen from the front.
    SeetaFace(PathBuf),
}

/// The frames that a detector takes.
#[derive(Clone, Copy, Debug)]
pub struct Frames {
    /// FFmpeg's name.
    pub pixel_format: &'static str,
    /// The side of the smallest face that it finds reliably, in pixels.
    pub face_side_min: u32,
    /// Their longer side, in pixels.
    pub side_max: u32,
}

impl Detector {
    /// Looks for one.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`]: the node has neither.
    pub fn find(sandbox: &Sandbox) -> Result<Self, Fault> {
        sandbox.engines().find(Engine::Faces).map(Self::YuNet).or_else(|lacking| {
            sandbox.face_model().map(Self::SeetaFace).map_err(|fallback| {
                let cause = format!("{}. Without it, {}", lacking.message, fallback.message);
                Fault::new(FaultKind::NotInstalled, cause)
            })
        })
    }

    /// What its decoder must write.
    #[must_use]
    pub const fn frames(&self) -> Frames {
        match self {
            Self::YuNet(_) => Frames { pixel_format: "bgr24", face_side_min: 22, side_max: 2_240 },
            Self::SeetaFace(_) => {
                Frames { pixel_format: "gray", face_side_min: seeta::SIDE_MIN, side_max: 3_840 }
            }
        }
    }

    /// The faces in each of the raw frames of this size that `decoder` writes.
    ///
    /// # Errors
    /// A worker failed, there is no frame, or there are too many faces.
    pub async fn run(
        &self,
        workspace: &Workspace,
        decoder: &Program,
        width: u32,
        height: u32,
    ) -> Result<Vec<Vec<Face>>, Fault> {
        let worker = match self {
            Self::YuNet(engine) => yunet::program(engine, width, height)?,
            Self::SeetaFace(model) => seeta::detector(model.clone(), width, height),
        };
        sightings(workspace, decoder, &worker, "the face detector").await
    }
}

/// What `worker` finds in each frame that `decoder` writes. `what` names the worker in a fault.
pub(crate) async fn sightings(
    workspace: &Workspace,
    decoder: &Program,
    worker: &Program,
    what: &str,
) -> Result<Vec<Vec<Face>>, Fault> {
    let mut samples = Vec::new();
    let mut sightings = 0_usize;
    let on_line = |line: &str| {
        let Some(faces) = seeta::read_line(line) else { return };
        sightings = sightings.saturating_add(faces.len());
        if sightings <= SIGHTINGS_MAX {
            samples.push(faces);
        }
    };
    pipe::run(workspace, decoder, worker, what, on_line).await?;

    if sightings > SIGHTINGS_MAX {
        let cause = format!("{what} has over {SIGHTINGS_MAX} sightings; take the video in parts");
        return Err(Fault::new(FaultKind::TooLarge, cause));
    }
    if samples.is_empty() {
        return Err(pipe::no_frames());
    }
    Ok(samples)
}

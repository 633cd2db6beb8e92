//! Number plates and people in frames, by a detector that the operator supplies.
//!
//! The detector is an ONNX file with the inputs and outputs of YOLO, and runs in the ONNX Runtime
//! of the engine `faces`. What it finds is reported like a [`Face`], as a square, so that the
//! tracks and masks of faces serve plates too.
//!
//! Codemap: `worker` runs the model; `yolo` reads its answer.

pub(crate) mod worker;
mod yolo;

use std::path::PathBuf;

use media_model::{Fault, FaultKind};
use media_sandbox::{
    Program, Sandbox, Workspace,
    engines::{Engine, Installed},
    faces::Face,
};

use crate::faces;

/// FFmpeg's name for the frames that a detector takes.
pub const PIXEL_FORMAT: &str = "bgr24";
/// Their longer side, in pixels. Few models take larger ones.
pub const SIDE_MAX: u32 = 1_280;

/// What a detector looks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The number plates of vehicles.
    Plates = 0,
    /// People, without regard to who they are.
    People = 1,
}

impl Subject {
    /// The key that names its model.
    const fn key(self) -> &'static str {
        match self {
            Self::Plates => "media.plate_model",
            Self::People => "media.people_model",
        }
    }
}

/// A node's detector of one subject.
#[derive(Clone, Debug)]
pub struct Detector {
    subject: Subject,
    model: PathBuf,
    engine: Installed,
}

impl Detector {
    /// Looks for its model and its runtime.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`]: the node lacks one of them.
    pub fn find(sandbox: &Sandbox, subject: Subject) -> Result<Self, Fault> {
        let key = subject.key();
        let lacking = |cause: String| Fault::new(FaultKind::NotInstalled, cause);
        let path = match subject {
            Subject::Plates => &sandbox.settings().plate_model,
            Subject::People => &sandbox.settings().people_model,
        };
        if path.as_os_str().is_empty() {
            return Err(lacking(format!("{key} is not set; name the ONNX file of a detector")));
        }

        let model = path.canonicalize().ok().filter(|found| found.is_file());
        let model =
            model.ok_or_else(|| lacking(format!("{key}: {} is no file", path.display())))?;
        let engine = sandbox.engines().find(Engine::Faces).map_err(|fault| {
            lacking(format!("{key} runs in the engine faces, but {}", fault.message))
        })?;
        Ok(Self { subject, model, engine })
    }

    /// What it finds in each of the raw frames of this size that `decoder` writes.
    ///
    /// # Errors
    /// A worker failed, there is no frame, or too much is found.
    pub async fn run(
        &self,
        workspace: &Workspace,
        decoder: &Program,
        width: u32,
        height: u32,
    ) -> Result<Vec<Vec<Face>>, Fault> {
        let numbers = [width, height, self.subject as u32];
        let mut worker =
            media_sandbox::onnx::program(worker::NAME, &self.engine, &[&self.model], &numbers);
        worker.readable.push(self.model.clone());

        let what = format!("the detector in {}", self.subject.key());
        faces::sightings(workspace, decoder, &worker, &what).await
    }
}

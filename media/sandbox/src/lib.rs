//! The sandbox of media workers: child processes that see one folder and no network, below calls in
//! priority. Also the engines that they run.
//!
//! A worker is a program of the system, such as `ffmpeg`. The node starts itself under the name
//! [`launcher::NAME`], and that process confines itself and then becomes the worker.
//!
//! Codemap: [`Sandbox`] what a node can run; [`Workspace`] the folder of one piece of work;
//! [`Program`] a command and its limits; [`Child`] a running one; `report` what it prints;
//! `pressure` when calls need the processor; `priority` that of short steps; [`launcher`] the
//! confinement; [`faces`] a face detector that needs no engine; [`engines`] installs and finds
//! programs and models; [`onnx`] the runtime of workers that run models.

mod child;
pub mod engines;
pub mod faces;
pub mod launcher;
pub mod onnx;
mod pressure;
mod priority;
mod program;
mod report;
mod sandbox;
mod workspace;

pub use self::{
    child::Child,
    engines::{Engine, Engines, Installed, Role},
    pressure::ForwardedPackets,
    program::Program,
    report::refused_command,
    sandbox::{Sandbox, Settings},
    workspace::Workspace,
};

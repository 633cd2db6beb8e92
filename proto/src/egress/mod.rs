//! Egress types: layouts, push targets and leases.
//!
//! An *egress* turns one room into one stream. Its [`EgressSpec`] is replicated; the node that
//! holds its lease runs it. [`model`] has its state, [`recording`] its recording settings,
//! [`outputs`] its files, [`export`] where callers want them, [`selection`] its part of the room,
//! [`command`] commands, [`event`] events, [`reject`] refusals.

pub mod command;
pub mod event;
pub mod export;
pub mod layout;
pub mod model;
pub mod outputs;
pub mod recording;
pub mod reject;
pub mod selection;
pub mod spec;
mod spec_versions;

pub use command::EgressCommand;
pub use event::EgressEvent;
pub use export::{Container, ExportFault, Exports};
pub use layout::{Fit, Layout, Region};
pub use model::{Egress, EgressState, EndReason, Push, PushState};
pub use outputs::{EgressOutputs, File, PendingOutput, Thumbnails};
pub use recording::{PassthroughSource, Recording, Screenshots};
pub use reject::Reject;
pub use selection::{AutoEgress, Selection};
pub use spec::{
    AudioCoding, AudioMixing, AudioSpec, Canvas, Colour, Corner, EgressSpec, EgressWebhook,
    Encoder, Logo, Target, VideoSpec,
};

//! Egress types: layouts, push targets and leases.
//!
//! An *egress* turns one room into one stream. Its [`EgressSpec`] is replicated; the node that
//! holds its lease runs it. [`model`] has its state, [`recording`] its recording settings,
//! [`outputs`] its files, [`command`] commands, [`event`] events, [`reject`] refusals.

pub mod command;
pub mod event;
pub mod keep;
pub mod layout;
pub mod made;
pub mod mix;
pub mod reject;
pub mod spec;
mod stored;

pub use command::Command;
pub use event::Event;
pub use keep::{Recording, Screenshots, Unmixed};
pub use layout::{Fit, Layout, Region};
pub use made::{File, Made, Shots, Waits};
pub use mix::{EndReason, Holder, Mix, MixState, Push, PushState};
pub use reject::Reject;
pub use spec::{AudioSpec, Canvas, Colour, Corner, Encoder, Logo, MixSpec, Target, VideoSpec};

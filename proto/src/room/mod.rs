//! Replicated room types: state ([`model`], [`data_track`]), commands ([`command`]), events
//! ([`event`]) and refusals ([`reject`]).

pub mod command;
pub mod data_blob;
pub mod data_track;
pub mod device;
pub mod event;
pub mod model;
pub mod reject;

pub use command::RoomCommand;
pub use data_track::{DataTrack, DataTrackSpec};
pub use device::Device;
pub use event::{LeaveReason, RoomEvent};
pub use model::{Participant, ParticipantState, Publication, Room, RoomSettings};
pub use reject::Reject;

//! Room tests: scripted scenarios ([`story`]), and random histories against a reference
//! ([`model`]).

mod data_tracks;
mod forwards;
mod limits;
pub(crate) mod make;
mod meetings;
mod model;
mod participants;
mod publications;
mod reference;
mod revocations;
mod room_life;
mod sizes;
mod snapshots;
mod story;
mod subscriptions;

//! Captions of a live stream.
//!
//! Codemap: `captioner` decodes the audio and runs the engine, with a `backlog` between them;
//! `routes` serves the text `track` of HLS, whose `playlists` are made from the stream's; `burn_in`
//! shows them in the picture of a copy; `transcript` keeps the latest.

mod backlog;
mod burn_in;
mod captioner;
mod playlists;
mod routes;
mod track;
pub(crate) mod transcript;

pub(crate) use self::{
    burn_in::CaptionScreen,
    captioner::{AudioFeed, Captioner},
    routes::{ROUTE, router},
};

//! What edges need of this service. Their protocol is in `live-origin`.
//!
//! Codemap: `list` the edges of a cluster, for operators; `playback` the streams of an edge, as its
//! handlers see them.

mod list;
mod playback;

pub use self::{list::endpoints, playback::start_playback};

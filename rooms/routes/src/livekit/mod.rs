//! LiveKit endpoints: the I/O shell around [`rooms_signal::livekit`].
//!
//! Codemap: [`join`] the endpoints `/rtc` and `/rtc/v1`; `session` one task per participant;
//! `agents` the endpoint `/agent`; `twirp` the server API; [`drain`] the wait of a stopping node.

pub(crate) mod agents;
pub mod drain;
pub mod join;
pub(crate) mod openapi;
pub(crate) mod session;
pub(crate) mod twirp;

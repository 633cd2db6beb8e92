//! LiveKit's sockets: the I/O shell around [`rooms_signal::livekit`].
//!
//! Codemap: [`join`] the endpoints `/rtc` and `/rtc/v1`; `session` one task per participant;
//! `agents` the endpoint `/agent`; `openapi` their descriptions.

pub(crate) mod agents;
pub(crate) mod join;
pub(crate) mod openapi;
mod session;

//! LiveKit endpoints: the I/O shell around [`gateway_core::livekit`].
//!
//! Codemap: [`join`] the endpoints `/rtc` and `/rtc/v1`; `session` one task per participant;
//! `twirp` the server API; `egress` and `ingress` its type conversions.

pub(crate) mod egress;
pub(crate) mod ingress;
pub mod join;
pub(crate) mod session;
pub(crate) mod twirp;

pub use gateway_core::livekit::{client, convert, data, negotiate, sdp, signal};

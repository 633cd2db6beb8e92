//! LiveKit protocol adapter: wire protocol 17 outside, our commands and events inside.
//!
//! Codemap: [`join`] the endpoints `/rtc` and `/rtc/v1`; `session` one task per participant;
//! [`signal`] its pure state machine; [`negotiate`] and [`sdp`] SDP inspection; [`data`] data
//! packet rewriting; [`client`] browser detection; `convert`, `egress` and `ingress` type
//! conversions; `twirp` the server API.

pub mod client;
pub(crate) mod convert;
pub mod data;
pub(crate) mod egress;
pub(crate) mod ingress;
pub mod join;
pub mod negotiate;
pub mod sdp;
pub(crate) mod session;
pub mod signal;
pub(crate) mod twirp;

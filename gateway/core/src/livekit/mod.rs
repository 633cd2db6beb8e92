//! LiveKit signalling, wire protocol 17.
//!
//! Codemap: [`signal`] the state machine of a session; [`negotiate`] and [`sdp`] SDP inspection;
//! [`data`] data packet rewriting; [`client`] browser detection; [`convert`] type conversions.

pub mod client;
pub mod convert;
pub mod data;
pub mod negotiate;
pub mod sdp;
pub mod signal;

//! Signalling of rooms: the dialects of LiveKit and WHIP as parsers and state machines, and the
//! interface to the control loop.
//!
//! It opens no socket, spawns no task and reads no clock: time is an argument, and `rooms-routes`
//! does the I/O.
//!
//! Codemap: [`livekit`] and [`whip`] the dialects; [`node_api`] the interface; `fixtures` rooms and
//! participants for tests.

// Not behind a feature, with which the crate and its users would be compiled twice.
#[doc(hidden)]
pub mod fixtures;
pub mod livekit;
pub mod node_api;
pub mod whip;

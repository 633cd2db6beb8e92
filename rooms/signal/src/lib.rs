//! Signalling of rooms: LiveKit's dialect as parsers and state machines, and the interfaces between
//! the gateway and the services behind it.
//!
//! It opens no socket, spawns no task and reads no clock: time is an argument, and the gateway does
//! the I/O.
//!
//! Codemap: [`livekit`] the dialect; [`node_api`] the interface to the control loop; [`streams`]
//! that to live streams; [`web_egress`] that to page recording; [`open_rooms`] what chat knows of
//! calls.

// Not behind a feature, with which the crate and its users would be compiled twice.
#[doc(hidden)]
pub mod fixtures;
pub mod livekit;
pub mod node_api;
pub mod open_rooms;
pub mod streams;
pub mod web_egress;
pub mod whip;

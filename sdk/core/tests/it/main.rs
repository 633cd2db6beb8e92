//! The core's plain functions. `sdk-simulation` tries the state machine against the server's.

mod ids;
mod notification;
mod ranges;

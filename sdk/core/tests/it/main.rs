//! The core's plain functions and its link. `sdk-simulation` tries the rest against the server.

mod ids;
mod link;
mod notification;
mod ranges;

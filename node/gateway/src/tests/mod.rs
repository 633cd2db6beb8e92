//! Tests of calls, streams and the telephone as the gateway serves them, with a fake control loop.

mod access;
mod rest;
mod server_api;
mod signalling;
mod whip;

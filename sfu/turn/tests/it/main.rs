//! Tests of the TURN server: the protocol without I/O, seeded histories, and real sockets.
#![cfg(test)]

mod config;
mod histories;
mod messages;
mod session;
mod sockets;
mod support;

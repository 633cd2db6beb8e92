//! RTMP without IO (Adobe RTMP specification 1.0 and Enhanced RTMP v2): handshake, chunks, and the
//! sessions of both sides.
//!
//! [`Server`] and [`Client`] take bytes by `handle_input`, give events by `poll_event` until there
//! is none, and bytes to be sent by `poll_output`. Sessions do not serialise media for players:
//! [`put_message`] does it once for all of them, in chunks of [`CHUNK_BYTES`], each message with a
//! full header, so that the bytes do not depend on the connection.
//!
//! Memory for one connection is bounded by [`MESSAGE_BYTES_MAX`], which limits the total size of
//! incomplete messages. Until a publisher is accepted it is [`UNAUTHORIZED_BYTES_MAX`].

mod chunk;
mod client;
mod command;
mod error;
mod peer;
mod server;
mod target;
mod write;

pub use self::{
    chunk::{CHUNK_STREAMS_MAX, MESSAGE_BYTES_MAX, UNAUTHORIZED_BYTES_MAX},
    client::{Client, ClientEvent},
    error::RtmpError,
    server::{Event, Request, Server},
    target::{Target, TargetError},
    write::{CHUNK_BYTES, metadata, put_message},
};

#[cfg(test)]
mod tests;

/// Kinds of messages (section 5.4 and 7.1).
mod kind {
    pub(super) const SET_CHUNK_SIZE: u8 = 1;
    pub(super) const ABORT: u8 = 2;
    pub(super) const ACKNOWLEDGEMENT: u8 = 3;
    pub(super) const USER_CONTROL: u8 = 4;
    pub(super) const WINDOW_SIZE: u8 = 5;
    pub(super) const PEER_BANDWIDTH: u8 = 6;
    pub(super) const AUDIO: u8 = 8;
    pub(super) const VIDEO: u8 = 9;
    pub(super) const DATA_AMF3: u8 = 15;
    pub(super) const COMMAND_AMF3: u8 = 17;
    pub(super) const DATA: u8 = 18;
    pub(super) const COMMAND: u8 = 20;
    pub(super) const AGGREGATE: u8 = 22;
}

//! SRT listener for live ingest (draft-sharabayko-srt-01): the receiving side of a connection that
//! an encoder calls.
//!
//! The [`Listener`] keeps no state. It answers a caller's first handshake with a cookie, and turns
//! a second one that returns the cookie into a [`ConnectRequest`]. That is either rejected, or
//! negotiated into the [`Terms`] of a [`Connection`], which yields the payloads in order.
//!
//! There is no sender, rendezvous, file mode, packet filter or bonding.
//!
//! Codemap: `packet` headers and control packets; `handshake` its fields and extensions; `listener`
//! cookies and routing; `request` negotiation; `rejection` its codes; `stream_id` what a caller
//! wants to publish; `connection` timers and feedback; `receive_buffer` order, gaps and late drop;
//! `delivery_clock` when a packet is due; `acknowledgements` ACKs and the round-trip time; `keys`
//! decryption and key refresh; `health` the figures of one connection.

mod acknowledgements;
mod connection;
mod delivery_clock;
mod handshake;
mod health;
mod keys;
mod listener;
mod packet;
mod receive_buffer;
mod rejection;
mod request;
mod stream_id;

pub use self::{
    connection::{CloseReason, Connection, Event, Statistics},
    health::{SrtHealth, SrtMeter},
    keys::PASSPHRASE_BYTES,
    listener::{Listener, Route},
    packet::{DATAGRAM_BYTES_MAX, SocketId},
    receive_buffer::WINDOW_PACKETS_MAX,
    rejection::Rejection,
    request::{ConnectRequest, LATENCY_MAX, LATENCY_MIN, Terms},
    stream_id::StreamId,
};

#[cfg(test)]
mod tests;

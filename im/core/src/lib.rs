//! Chat protocol: wire format, requests, fan-out and soft state (presence, typing, live chat).
//!
//! The replicated state makes all durable decisions. Codemap: [`wire`] codecs; [`requests`]
//! frames as commands and queries; [`hub`] sessions and fan-out; [`resume_buffer`] and
//! [`send_queue`] backpressure for slow clients; [`live_chat`] ephemeral messages; [`token`] access
//! tokens; [`links`] signed links to files.

pub mod config;
pub mod hub;
pub mod links;
pub mod live_chat;
pub mod open_rooms;
pub mod requests;
pub mod resume_buffer;
pub mod send_queue;
pub mod token;
pub mod wire;

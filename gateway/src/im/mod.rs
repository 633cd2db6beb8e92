//! Chat gateway: WebSocket, wire format, session registry, fan-out, live chat and tokens.
//!
//! The node makes all decisions ([`node_api`]). This module parses requests ([`requests`]),
//! delivers responses and events, and holds soft state (presence, typing, live chat). [`Chat`] is
//! the I/O shell around the pure parts: [`hub`] (sessions and fan-out), [`resume_buffer`] and
//! [`send_queue`] (backpressure for slow clients), [`live_chat`] (ephemeral messages), [`wire`]
//! (codecs), [`token`].

mod chat;
pub mod config;
pub mod hub;
pub mod live_chat;
pub mod mint;
pub mod node_api;
pub mod open_rooms;
mod password;
pub mod requests;
pub mod resume_buffer;
pub mod send_queue;
pub mod socket;
pub mod token;
pub mod wire;

pub use chat::Chat;
pub use config::{Config, Limits, RestLimits, Secret};
pub use mint::Mint;
pub use open_rooms::OpenRooms;

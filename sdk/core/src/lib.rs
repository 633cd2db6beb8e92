//! A chat client without I/O. It keeps one account's store equal to the server: it connects, syncs,
//! fills gaps in the history and sends the outbox in order.
//!
//! It opens no socket or file, reads no clock and draws no random numbers. `sdk-store` keeps what
//! it writes, and `sdk-client` drives it. Screens never read it: they read the store.
//!
//! # The loop
//! 1. Make a [`ChatCore`] of what the store holds.
//! 2. Call any number of its `handle_*` methods and actions.
//! 3. Call [`ChatCore::poll_output`] until it returns `None`, and carry each [`Output`] out
//!    **before polling the next**. After [`Output::Changed`], read the affected views again and
//!    pass what they show to [`ChatCore::set_interests`].
//! 4. Wait for input, or until [`ChatCore::poll_timeout`].
//!
//! A core may be dropped at any moment, and a new one made of the store. That is all there is to a
//! crash, to suspending, and to a commit that fails.
//!
//! # Invariants
//! - Every write is committed before any output that follows from it: a message before its frame, a
//!   push before its acknowledgement, a page together with its cursor.
//! - A conversation has one send in flight, and an upload holds its place.
//! - A request names a message by its number only if the server checks that message's time, or the
//!   socket's sync has confirmed the stored numbers.
//! - The cache holds only the server's messages. Waiting changes are applied when it is read.
//! - Within a covered range, the store has every message that the user can see. Every stored
//!   message has all changes up to its conversation's `cached_revision`.
//! - One request for the state of conversations is in flight at a time, and what happened meanwhile
//!   is applied again on top of its response.
//!
//! Codemap: [`model`] what applications see; [`record`] what is stored; `link` the connection and
//! its rate limits; `chat_core` the public methods; `dispatch` priorities and responses; `sync` the
//! change log and lists; `conversations` their state; `history` messages; `new_messages`;
//! `threads`; `outbox`; `changes` edits and the like; `unsynced` read marks and settings;
//! `requests` the application's own; `people` profiles, groups and presence; `typing`; `live_chat`;
//! `pushes`; `notification` offline pushes.

mod changes;
mod chat_core;
mod conversations;
mod dispatch;
mod error;
mod history;
pub mod ids;
mod interests;
mod link;
mod live_chat;
pub mod model;
mod new_messages;
mod notification;
mod outbox;
mod output;
mod people;
mod pushes;
mod ranges;
pub mod record;
mod requests;
mod sync;
mod threads;
mod time;
mod typing;
mod unsynced;

pub use proto_chat as pb;

pub use crate::{
    changes::CHANGES_MAX,
    chat_core::{ChatCore, Config},
    error::Error,
    interests::{Interests, PRESENCE_USERS_MAX, ThreadId, Window},
    link::{Token, TokenError},
    notification::{Notification, NotificationAction, NotificationCall, decode_push},
    outbox::{Draft, OUTBOX_MAX, UploadOutcome},
    output::{Output, RequestId, Topic},
    ranges::{SeqRange, SeqRanges},
    time::Now,
};

//! The stored form of [`MessageOptions`].
//!
//! Options stand in the middle of released commands and rows, where postcard has no room for a new
//! field. But it writes an `Option` like an enum of two variants, so `reply_to` gets a third for
//! replies in threads, and all other messages keep their bytes.

use alloc::string::String;
use core::time::Duration;

use proto::im::id::Sequence;
use serde::{Deserialize, Serialize};

use crate::model::message::{Mentions, MessageOptions, Priority};

#[derive(Serialize, Deserialize)]
pub(super) struct StoredOptions {
    no_unread: bool,
    no_push: bool,
    wants_receipt: bool,
    ttl: Option<Duration>,
    mentions: Mentions,
    priority: Priority,
    reference: Reference,
    data: String,
}

/// The earlier messages that a message refers to.
#[derive(Serialize, Deserialize)]
enum Reference {
    None,
    ReplyTo(Sequence),
    Thread { root: Sequence, reply_to: Option<Sequence> },
}

impl From<MessageOptions> for StoredOptions {
    fn from(options: MessageOptions) -> Self {
        let reference = match (options.thread, options.reply_to) {
            (None, None) => Reference::None,
            (None, Some(seq)) => Reference::ReplyTo(seq),
            (Some(root), reply_to) => Reference::Thread { root, reply_to },
        };
        let MessageOptions {
            no_unread, no_push, wants_receipt, ttl, mentions, priority, data, ..
        } = options;
        Self { no_unread, no_push, wants_receipt, ttl, mentions, priority, reference, data }
    }
}

impl From<StoredOptions> for MessageOptions {
    fn from(stored: StoredOptions) -> Self {
        let (thread, reply_to) = match stored.reference {
            Reference::None => (None, None),
            Reference::ReplyTo(seq) => (None, Some(seq)),
            Reference::Thread { root, reply_to } => (Some(root), reply_to),
        };
        let StoredOptions {
            no_unread, no_push, wants_receipt, ttl, mentions, priority, data, ..
        } = stored;
        Self { no_unread, no_push, wants_receipt, ttl, mentions, priority, reply_to, thread, data }
    }
}

//! The pinned message of a live chat. It is the only message that the log keeps, so that it
//! outlasts every node and the chat's ring of newest messages.

use alloc::{collections::BTreeSet, string::String, vec, vec::Vec};

use proto::{
    error::NodeError,
    im::{LiveChatId, id::UserId},
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{ChatModeration, ChatModerationEvent, require_chat};

/// By chat. As with slow modes, only chats that exist have a row.
pub(super) const PINS: Table<Pin> = Table::of::<ChatModeration>(2);

/// The pinned message of a chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pin {
    pub room: LiveChatId,
    /// `None`: the back end.
    pub sender: Option<Sender>,
    /// When the message was sent, in milliseconds since 1970.
    pub at: u64,
    /// A `LiveMessage` in Protocol Buffers. The chat has accepted it, which bounds its size.
    pub message: Vec<u8>,
}

/// Who has written in a live chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sender {
    /// The account, or the identity in the call.
    pub who: String,
    /// It is an identity in a call, or that of a viewer's pass.
    pub guest: bool,
}

/// The pinned messages of all chats.
#[must_use]
pub fn pins(rows: &dyn View) -> Vec<Pin> {
    PINS.list(rows, &[], usize::MAX)
}

pub(super) fn pin(tx: &mut Transaction<'_>, pin: Pin) -> Result<(), NodeError> {
    require_chat(tx, &pin.room)?;
    PINS.put(tx, pin.room.as_str().as_bytes(), &pin);
    tx.emit::<ChatModeration>(vec![ChatModerationEvent::Pinned(pin)]);
    Ok(())
}

pub(super) fn unpin(tx: &mut Transaction<'_>, room: &LiveChatId) {
    if PINS.get(tx, room.as_str().as_bytes()).is_some() {
        PINS.remove(tx, room.as_str().as_bytes());
        tx.emit::<ChatModeration>(vec![ChatModerationEvent::Unpinned(room.clone())]);
    }
}

/// Unpins the message of a sender that was sent `at` a time, or at any for 0.
pub(super) fn unpin_of(tx: &mut Transaction<'_>, room: &LiveChatId, sender: &Sender, at: u64) {
    let is_meant = |pin: Pin| pin.sender.as_ref() == Some(sender) && (at == 0 || at == pin.at);
    if PINS.get(tx, room.as_str().as_bytes()).is_some_and(is_meant) {
        unpin(tx, room);
    }
}

pub(super) fn erase(
    tx: &mut Transaction<'_>,
    people: &BTreeSet<UserId>,
    from: &[u8],
) -> Option<Vec<u8>> {
    let is_erased =
        |sender: &Sender| !sender.guest && people.iter().any(|user| user.as_str() == sender.who);
    PINS.visit_page(tx, from, |tx, _, pin| {
        if pin.sender.as_ref().is_some_and(is_erased) {
            unpin(tx, &pin.room);
        }
    })
}

//! What the users were promised. It is kept outside the devices, so that a kill does not touch it.

use std::collections::BTreeSet;

use sdk_core::ids::Cmid;

use crate::{Chat, DeviceName};

/// An action that counts once its commit has succeeded.
#[derive(Clone, Debug)]
pub(crate) enum Promise {
    /// The message with this text will arrive.
    Send { chat: Chat, cmid: Cmid, word: String },
    /// The server will get the change with this key, unless the device also recalls the message.
    Change { chat: Chat, seq: u64, key: Cmid, is_recall: bool },
    /// The message or the change need not arrive after all.
    Discard(Cmid),
    /// The conversation is read up to here.
    Read { chat: Chat, seq: u64 },
}

/// What happened on the devices.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    /// In the order of their commits.
    pub(crate) promises: Vec<(DeviceName, Promise)>,
    /// The messages that were shown as refused at some time, and so have lost their place.
    pub(crate) refused: BTreeSet<Vec<u8>>,
    /// The text of every message and edit.
    pub(crate) words: Vec<String>,
}

impl Ledger {
    /// What a device has read of a conversation so far need not reach the server.
    pub(crate) fn release_reads(&mut self, device: DeviceName, conversation: &str) {
        self.promises.retain(|(name, promise)| match promise {
            Promise::Read { chat, .. } => *name != device || *chat != conversation,
            Promise::Send { .. } | Promise::Change { .. } | Promise::Discard(_) => true,
        });
    }

    /// A text that is in no other.
    pub(crate) fn new_word(&mut self) -> String {
        let word = format!("word{}x", self.words.len());
        self.words.push(word.clone());
        word
    }
}

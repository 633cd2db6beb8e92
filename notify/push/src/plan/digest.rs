//! A conversation's recent messages, reduced to what decides for each member.

use std::collections::BTreeMap;

use proto::{
    im::{Body, ConversationId, Head, Message, Sequence, UserId, message::Priority},
    time::LogTime,
};
use state_chat::ChatRows;

/// Most messages that are read for one digest, newest first.
const MESSAGES_MAX: usize = 1_000;

/// A message that may be pushed.
#[derive(Clone, Debug)]
pub(super) struct Item {
    pub(super) seq: Sequence,
    pub(super) edits: u16,
    pub(super) at: LogTime,
    pub(super) sender: UserId,
    pub(super) is_silent: bool,
}

/// The newest message of each sort since some time.
#[derive(Debug, Default)]
pub(super) struct Digest {
    pub(super) since: LogTime,
    /// Of those that count as unread.
    pub(super) latest: Option<Item>,
    /// Of those that mention all members.
    pub(super) everybody: Option<Item>,
    /// Of those that mention or answer a user.
    pub(super) named: BTreeMap<UserId, Item>,
    /// How many were read.
    pub(super) messages: usize,
}

/// Whether a message is pushed at all, judging by itself.
pub(crate) const fn is_pushed(message: &Message) -> bool {
    message.may_count() && !message.options.no_push && matches!(message.body, Body::Content(_))
}

impl Digest {
    pub(super) fn read(
        chat: ChatRows<'_>,
        conversation: &ConversationId,
        head: &Head,
        since: LogTime,
    ) -> Self {
        let mut digest = Self { since, ..Self::default() };
        let newest_first = (head.first.0..=head.head.0).rev().take(MESSAGES_MAX);
        let messages = newest_first.map_while(|seq| chat.message(conversation, Sequence(seq)));
        for message in messages.take_while(|message| message.at >= since) {
            digest.messages += 1;
            let Some(item) = Item::of(&message) else { continue };
            if head.counts {
                digest.latest.get_or_insert_with(|| item.clone());
            }
            if conversation.group().is_none() {
                break;
            }
            let answered = message.options.reply_to.and_then(|seq| chat.message(conversation, seq));
            let mentions = message.options.mentions;
            for user in mentions.users.into_iter().chain(answered.and_then(|one| one.sender)) {
                digest.named.entry(user).or_insert_with(|| item.clone());
            }
            if mentions.all {
                digest.everybody.get_or_insert(item);
            }
        }
        digest
    }
}

impl Item {
    fn of(message: &Message) -> Option<Self> {
        let sender = message.sender.clone().filter(|_| is_pushed(message))?;
        let is_silent = message.options.priority == Priority::Low;
        Some(Self { seq: message.seq, edits: message.edits, at: message.at, sender, is_silent })
    }
}

//! A conversation's recent messages, reduced to what decides for each member.

use std::collections::BTreeMap;

use proto::{
    im::{ConversationId, Sequence, UserId},
    time::LogTime,
};
use state_chat::{
    ChatRows,
    model::{Body, Head, Message, MessageOptions, message::Priority},
};

/// Most messages that are read for one digest, newest first.
const MESSAGES_MAX: usize = 1_000;
/// Most senders whose newest message a digest keeps. Each member may look at all of them.
const SENDERS_MAX: usize = 8;

/// A message that may be pushed.
#[derive(Clone, Debug)]
pub(super) struct Item {
    pub(super) seq: Sequence,
    pub(super) thread: Option<Sequence>,
    pub(super) edits: u16,
    pub(super) at: LogTime,
    pub(super) sender: UserId,
    pub(super) is_silent: bool,
}

/// One message for each sender, the newest first. A message is no news to a member who scheduled it
/// or has blocked its sender, but an earlier one may be.
#[derive(Debug, Default)]
pub(super) struct NewestBySender(Vec<Item>);

impl NewestBySender {
    pub(super) fn find(&self, is_news: impl Fn(&Item) -> bool) -> Option<&Item> {
        self.0.iter().find(|item| is_news(item))
    }

    fn add_older(&mut self, item: &Item) {
        let is_new_sender = self.0.iter().all(|newer| newer.sender != item.sender);
        if is_new_sender && self.0.len() < SENDERS_MAX {
            self.0.push(item.clone());
        }
    }
}

/// The newest messages of each sort since some time.
#[derive(Debug, Default)]
pub(super) struct Digest {
    pub(super) since: LogTime,
    /// Of those that count as unread.
    pub(super) latest: NewestBySender,
    /// Of the replies in each thread, by root.
    pub(super) replies: BTreeMap<Sequence, NewestBySender>,
    /// Of the replies in each thread that mention or answer a user.
    pub(super) named_in_thread: BTreeMap<(UserId, Sequence), NewestBySender>,
    /// Of those that mention all members.
    pub(super) everybody: NewestBySender,
    /// Of those that mention or answer a user.
    pub(super) named: BTreeMap<UserId, NewestBySender>,
    /// How many were read.
    pub(super) messages: usize,
}

/// Whether a message is pushed at all, judging by itself.
pub(crate) const fn is_pushed(message: &Message) -> bool {
    let is_wanted = !message.options.no_unread && !message.options.no_push;
    message.sender.is_some() && is_wanted && matches!(message.body, Body::Content(_))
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
            match item.thread {
                Some(root) => digest.replies.entry(root).or_default().add_older(&item),
                None if head.counts => digest.latest.add_older(&item),
                None => {}
            }

            if conversation.group().is_some() {
                digest.add_mentions(chat, conversation, message.options, &item);
            }
        }
        digest
    }

    fn add_mentions(
        &mut self,
        chat: ChatRows<'_>,
        conversation: &ConversationId,
        options: MessageOptions,
        item: &Item,
    ) {
        let answered = options.reply_to.and_then(|seq| chat.message(conversation, seq));
        let named = options.mentions.users.into_iter().chain(answered.and_then(|one| one.sender));
        for user in named.filter(|user| *user != item.sender) {
            match options.thread {
                Some(root) => self.named_in_thread.entry((user, root)).or_default().add_older(item),
                None => self.named.entry(user).or_default().add_older(item),
            }
        }
        if options.mentions.all && options.thread.is_none() {
            self.everybody.add_older(item);
        }
    }
}

impl Item {
    fn of(message: &Message) -> Option<Self> {
        let sender = message.sender.clone().filter(|_| is_pushed(message))?;
        let is_silent = message.options.priority == Priority::Low;
        let Message { seq, edits, at, .. } = *message;
        Some(Self { seq, thread: message.options.thread, edits, at, sender, is_silent })
    }
}

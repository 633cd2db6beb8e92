//! Turns events of the log into waiting work.

use std::time::Duration;

use proto::{
    im::{ConversationId, Sequence, UserId},
    time::LogTime,
};
use state_chat::{
    model::{Body, ChatEvent, Entity, Message},
    push,
};

use super::{Holder, schedule::WAITING_MAX};
use crate::push::{
    model::{PushTask, PushWork, Topic, earlier},
    plan::is_pushed,
};

/// A node that applies the log later than this has lost its lease.
const EVENT_AGE_MAX: Duration = Duration::from_mins(1);

impl Holder {
    /// Handles an event of chat. It reads no rows: this runs for every message of the cluster.
    pub(crate) fn handle_chat(&mut self, event: ChatEvent, now: LogTime) {
        self.unread.lock().handle_event(&event);
        match event {
            ChatEvent::Message { conversation, message } => {
                self.on_message(conversation, &message, now);
            }
            ChatEvent::MessageChanged { conversation, message } => {
                self.on_message_changed(conversation, &message, now);
            }
            ChatEvent::MessagesChanged { conversation, messages } => {
                for message in &messages {
                    self.on_message_changed(conversation.clone(), message, now);
                }
            }
            ChatEvent::Trimmed { conversation, .. } => self.review_members(conversation, now),
            ChatEvent::Changed { user, entity: Entity::Conversation(conversation), .. } => {
                self.review_member(conversation, user, now);
            }
            ChatEvent::Changed { user, entity: Entity::Hidden(conversation, seq), .. } => {
                self.shown.note_hidden(&Topic::Conversation(conversation.clone()), &user, seq);
                self.review_member(conversation, user, now);
            }
            ChatEvent::Receipt { conversation, user, read, delivered } => {
                self.on_read(&conversation, &user, read, now);
                if read == delivered {
                    self.withdraw_inherited(conversation, user, now);
                }
            }
            ChatEvent::ThreadRead { conversation, user, .. } => {
                self.withdraw_inherited(conversation, user, now);
            }
            ChatEvent::Changed { user, entity: Entity::RequestIn(asker), .. } => {
                self.add(PushWork::FriendRequest { user, asker }, now);
            }
            ChatEvent::Joined { group, users } => {
                let group = ConversationId::Group(group);
                for user in users {
                    self.cancel_review(&group, &user);
                    self.add(PushWork::Member(group.clone(), user), now);
                }
            }
            ChatEvent::Left { group, users, .. } => {
                let group = ConversationId::Group(group);
                users.iter().for_each(|user| self.on_read(&group, user, Sequence(u64::MAX), now));
            }
            _ => {}
        }
    }

    /// Handles an event of the push domain.
    pub(crate) fn handle_push(&mut self, event: push::PushEvent, now: LogTime) {
        match event {
            push::PushEvent::AddressChanged(id) => self.retries.hasten(id, now),
            push::PushEvent::SettingsChanged(user) => self.schedule.hasten_summary(user, now),
        }
    }

    fn on_message(&mut self, conversation: ConversationId, message: &Message, now: LogTime) {
        self.advance(message.at);
        if let Some(sender) = &message.sender {
            // Sending may count as reading, which can only lower the badge.
            self.on_read(&conversation, sender, message.sender_read.unwrap_or(message.seq), now);
            let has_badge = self.badges.of_user(sender).any(|badge| badge.count != Some(0));
            if has_badge || message.options.thread.is_some() {
                self.review_member(conversation.clone(), sender.clone(), now);
            }
        }
        if let Some(pair) = conversation.pair().filter(|_| message.seq == Sequence(1)) {
            self.cancel_review(&conversation, pair.low());
            self.cancel_review(&conversation, pair.high());
        }
        if !is_pushed(message) {
            return;
        }
        let (since, due) = (message.at, now + self.policy.delay);
        if self.schedule.is_paused(&conversation, due) {
            for user in &message.options.mentions.users {
                let work = PushWork::Member(conversation.clone(), user.clone());
                self.schedule.add(PushTask { work, since }, due);
            }
        }
        self.schedule.add(PushTask { work: PushWork::Round(conversation), since }, due);
    }

    /// Reactions and pins come as this event too, and change no notification.
    fn on_message_changed(
        &mut self,
        conversation: ConversationId,
        message: &Message,
        now: LogTime,
    ) {
        let topic = Topic::Conversation(conversation.clone());
        match message.body {
            // A reply has revised a root that was gone before.
            Body::Gone { at, .. } if message.thread.as_ref().is_some_and(|it| it.last_at > at) => {}
            Body::Gone { .. } => {
                if self.shown.has_message(&topic, message.seq) {
                    self.add(PushWork::Recall(conversation.clone(), message.seq), now);
                }
                if message.may_count() {
                    self.review_members(conversation, now);
                }
            }
            Body::Content(_) => {
                if message.edits > 0 && self.shown.note_edits(&topic, message.seq, message.edits) {
                    self.add(PushWork::Review(conversation), now);
                }
            }
        }
    }

    /// A group's members are not known without the rows, so it is reviewed if any badge is known.
    fn review_members(&mut self, conversation: ConversationId, now: LogTime) {
        let is_needed = match conversation.pair() {
            Some(pair) => {
                [pair.low(), pair.high()].iter().any(|user| self.shows(&conversation, user))
            }
            None => {
                !self.badges.is_empty()
                    || self.shown.has_topic(&Topic::Conversation(conversation.clone()), None)
            }
        };
        if is_needed {
            self.add(PushWork::Review(conversation), now);
        }
    }

    fn review_member(&mut self, conversation: ConversationId, user: UserId, now: LogTime) {
        if self.shows(&conversation, &user) {
            self.add(PushWork::MemberReview(conversation, user), now);
        }
    }

    /// The change that put a new conversation into a user's list needs no review. One would raise
    /// the badge ahead of the first message's push, or in spite of `noPush`.
    fn cancel_review(&mut self, conversation: &ConversationId, user: &UserId) {
        self.schedule.cancel(&PushWork::MemberReview(conversation.clone(), user.clone()));
    }

    /// Whether a device of the user shows anything that a conversation bears on.
    fn shows(&self, conversation: &ConversationId, user: &UserId) -> bool {
        self.badges.of_user(user).next().is_some()
            || self.shown.has_topic(&Topic::Conversation(conversation.clone()), Some(user))
    }

    fn on_read(
        &mut self,
        conversation: &ConversationId,
        user: &UserId,
        read: Sequence,
        now: LogTime,
    ) {
        if self.shown.is_outdated(&Topic::Conversation(conversation.clone()), user, read) {
            self.add(PushWork::Withdrawal(conversation.clone(), user.clone()), now);
        }
    }

    /// For as long as an earlier holder's pushes live, and while there is room for real work.
    fn withdraw_inherited(&mut self, conversation: ConversationId, user: UserId, now: LogTime) {
        if let Some(since) = self.succeeded_at.filter(|at| *at + self.policy.ttl > now)
            && self.schedule.len() < WAITING_MAX / 2
        {
            let work = PushWork::InheritedWithdrawal(conversation, user);
            self.schedule.add(PushTask { work, since }, now + self.policy.delay);
        }
    }

    /// These events have no time, but are no older than the last one that had.
    fn add(&mut self, work: PushWork, now: LogTime) {
        let since = self.seen.max(earlier(now, EVENT_AGE_MAX));
        self.schedule.add(PushTask { work, since }, now + self.policy.delay);
    }
}

//! What one member is told of a conversation: cursors, mentions, mute and invitations.

use proto::{
    im::{ConversationId, Sequence, UserId},
    level::Level,
    time::LogTime,
};
use state_chat::{ChatRows, model::Member, push::Settings};

use super::digest::{Digest, Item, NewestBySender};
use crate::push::{
    counters::Skip,
    model::{Class, PushSubject, UnreadMessage},
};

/// A user with targets, for whom something is decided.
pub(super) struct Recipient<'a> {
    pub(super) chat: ChatRows<'a>,
    pub(super) user: &'a UserId,
    pub(super) settings: Settings,
    /// What is older is not looked at.
    pub(super) since: LogTime,
    pub(super) now: LogTime,
}

impl Recipient<'_> {
    /// What is new in a conversation, regardless of quiet hours.
    pub(super) fn news(
        &self,
        conversation: &ConversationId,
        digest: &Digest,
    ) -> Result<PushSubject, Skip> {
        let member = self.chat.member(conversation, self.user).ok_or(Skip::Read)?;
        let is_new = |item: &Item| self.is_new(conversation, item, &member, member.read);
        let counted = digest.latest.find(is_new);
        let (named_in_reply, reply) = self.unread_replies(conversation, digest, &member);

        // In a private conversation the newest message wins; in a group, the most personal.
        let (direct, usual) = match conversation {
            ConversationId::Private(_) => (newest(reply.into_iter().chain(counted)), None),
            ConversationId::Group(_) => (reply, counted),
        };
        let named = digest.named.get(self.user).and_then(|named| named.find(is_new));
        let found = [
            (newest(named.into_iter().chain(named_in_reply)), Class::Mention),
            (digest.everybody.find(is_new), Class::Direct),
            (direct, Class::Direct),
            (usual, Class::Group),
        ];
        let Some((item, class)) = found.into_iter().find_map(|(item, class)| Some((item?, class)))
        else {
            return self.invitation(conversation, &member).ok_or(Skip::Read);
        };
        let breaks_mute = class == Class::Mention && self.settings.mentions_when_muted;
        if !breaks_mute && self.is_muted(conversation) {
            return Err(Skip::Muted);
        }
        let Item { seq, thread, edits, is_silent, .. } = *item;
        Ok(PushSubject::Message(UnreadMessage {
            conversation: conversation.clone(),
            seq,
            thread,
            edits,
            read: member.read,
            class,
            is_silent,
        }))
    }

    /// Whether a message is news to a member whose cursor is `read`.
    fn is_new(
        &self,
        conversation: &ConversationId,
        item: &Item,
        member: &Member,
        read: Sequence,
    ) -> bool {
        let is_unread = item.seq > read && item.seq >= member.visible_from;
        is_unread
            && item.at >= self.since
            && item.sender != *self.user
            && !self.chat.has_blocked(self.user, &item.sender)
            && !self.chat.has_hidden(self.user, conversation, item.seq)
    }

    /// Of the unread replies in the threads that the user follows: the newest that names the user,
    /// and the newest of all.
    fn unread_replies<'d>(
        &self,
        conversation: &ConversationId,
        digest: &'d Digest,
        member: &Member,
    ) -> (Option<&'d Item>, Option<&'d Item>) {
        if digest.replies.is_empty() {
            return (None, None);
        }

        let mut cursors = self.chat.thread_cursors(self.user, conversation);
        cursors.retain(|(root, cursor)| cursor.following && digest.replies.contains_key(root));
        let newest_unread = |of_thread: &dyn Fn(Sequence) -> Option<&'d NewestBySender>| {
            newest(cursors.iter().filter_map(|(root, cursor)| {
                of_thread(*root)?.find(|item| self.is_new(conversation, item, member, cursor.read))
            }))
        };
        let named = newest_unread(&|root| digest.named_in_thread.get(&(self.user.clone(), root)));
        (named, newest_unread(&|root| digest.replies.get(&root)))
    }

    /// Whether it is told even in quiet hours.
    pub(super) const fn breaks_quiet(&self, subject: &PushSubject) -> bool {
        self.settings.mentions_when_quiet
            && matches!(subject, PushSubject::Message(UnreadMessage { class: Class::Mention, .. }))
    }

    pub(super) fn is_muted(&self, conversation: &ConversationId) -> bool {
        self.chat.muted_until(self.user, conversation, Level::MAX) > self.now
    }

    /// An invitation is new until the user has read something that came with or after it.
    fn invitation(&self, group: &ConversationId, member: &Member) -> Option<PushSubject> {
        member.inviter.as_ref().filter(|by| *by != self.user && member.joined_at >= self.since)?;
        let last_read = self.chat.message(group, member.read);
        // The tip of the group's creation has the same time, and counts as read from the start.
        let has_looked = last_read.is_some_and(|message| message.at > member.joined_at);
        (!has_looked && !self.is_muted(group)).then(|| PushSubject::Invitation(group.clone()))
    }
}

fn newest<'a>(items: impl Iterator<Item = &'a Item>) -> Option<&'a Item> {
    items.max_by_key(|item| item.seq)
}

//! What one member is told of a conversation: cursors, mentions, mute and invitations.

use proto::{
    im::{ConversationId, Member, UserId},
    time::LogTime,
};
use state_chat::ChatRows;
use state_machine::push::Settings;

use super::digest::{Digest, Item};
use crate::{
    counters::Skip,
    model::{Class, Subject, UnreadMessage},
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
    ) -> Result<Subject, Skip> {
        let member = self.chat.member(conversation, self.user).ok_or(Skip::Read)?;
        let is_unread = |item: &&Item| {
            item.seq > member.read && item.seq >= member.visible_from && item.at >= self.since
        };
        let is_heard = |item: &&Item| !self.chat.has_blocked(self.user, &item.sender);
        let usual = if conversation.group().is_some() { Class::Group } else { Class::Direct };
        let found = [
            (digest.named.get(self.user).filter(is_unread).filter(is_heard), Class::Mention),
            (digest.everybody.as_ref().filter(is_unread).filter(is_heard), Class::Direct),
            (digest.latest.as_ref().filter(is_unread), usual),
        ];
        let Some((item, class)) = found.into_iter().find_map(|(item, class)| Some((item?, class)))
        else {
            return self.invitation(conversation, &member).ok_or(Skip::Read);
        };
        let breaks_mute = class == Class::Mention && self.settings.mentions_when_muted;
        if !breaks_mute && self.is_muted(conversation) {
            return Err(Skip::Muted);
        }
        let Item { seq, edits, is_silent, .. } = *item;
        Ok(Subject::Message(UnreadMessage {
            conversation: conversation.clone(),
            seq,
            edits,
            read: member.read,
            class,
            is_silent,
        }))
    }

    /// Whether it is told even in quiet hours.
    pub(super) const fn breaks_quiet(&self, subject: &Subject) -> bool {
        self.settings.mentions_when_quiet
            && matches!(subject, Subject::Message(UnreadMessage { class: Class::Mention, .. }))
    }

    pub(super) fn is_muted(&self, conversation: &ConversationId) -> bool {
        let own = self.chat.own(self.user, conversation);
        own.is_some_and(|own| own.settings.muted_until > self.now)
    }

    /// An invitation is new until the user has read something that came with or after it.
    fn invitation(&self, group: &ConversationId, member: &Member) -> Option<Subject> {
        member.inviter.as_ref().filter(|by| *by != self.user && member.joined_at >= self.since)?;
        let last_read = self.chat.message(group, member.read);
        // The tip of the group's creation has the same time, and counts as read from the start.
        let has_looked = last_read.is_some_and(|message| message.at > member.joined_at);
        (!has_looked && !self.is_muted(group)).then(|| Subject::Invitation(group.clone()))
    }
}

//! Users' badges. The unread counts of a user with many conversations are kept, and only those of
//! conversations that had an event since are read again.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    time::Duration,
};

use proto::{
    im::{ConversationId, UserId},
    time::LogTime,
};
use state_chat::{
    ChatRows, Unread,
    model::{ChatEvent, Entity},
};

/// With fewer conversations, a user's badge is counted from the rows each time.
const KEPT_FROM_CONVERSATIONS: usize = 16;
/// After so many insertions, at about 100 bytes each, all counts are dropped.
const INSERTIONS_MAX: usize = 500_000;
/// All counts are also dropped this often: an import can list a hidden conversation again, and has
/// no event.
const KEPT_FOR: Duration = Duration::from_mins(10);

/// A user's unread messages outside muted conversations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Badge {
    pub(crate) count: u32,
    /// When the next of the user's mutes ends, which may raise the count.
    pub(crate) mute_ends_at: Option<LogTime>,
}

/// The kept counts of all users.
#[derive(Debug, Default)]
pub(crate) struct UnreadCounts {
    users: HashMap<UserId, UserCounts>,
    /// The `version` of each group's last event. Members compare it when they are counted, so that
    /// a message costs the same in a group of any size.
    group_versions: HashMap<ConversationId, u64>,
    /// Counts the events of groups.
    version: u64,
    insertions: usize,
    cleared_at: LogTime,
}

#[derive(Debug, Default)]
struct UserCounts {
    /// The conversations that have unread messages or are muted.
    unread: BTreeMap<ConversationId, Unread>,
    groups: BTreeSet<ConversationId>,
    /// The conversations to read again, besides groups that are newer than `version`.
    stale: BTreeSet<ConversationId>,
    version: u64,
}

impl UnreadCounts {
    /// Notes which counts an event may have changed. It reads no rows.
    pub(crate) fn handle_event(&mut self, event: &ChatEvent) {
        if self.users.is_empty() {
            return;
        }

        match event {
            ChatEvent::Message { conversation, .. }
            | ChatEvent::MessageChanged { conversation, .. }
            | ChatEvent::MessagesChanged { conversation, .. }
            | ChatEvent::Trimmed { conversation, .. } => self.invalidate_for_all(conversation),
            ChatEvent::Dismissed { group } => {
                self.invalidate_for_all(&ConversationId::Group(group.clone()));
            }
            ChatEvent::Changed {
                user,
                entity: Entity::Conversation(conversation) | Entity::Hidden(conversation, _),
                ..
            } => self.invalidate(user, conversation),
            // A block changes the counts of all groups.
            ChatEvent::Changed { user, entity: Entity::Block(_), .. } => {
                self.users.remove(user);
            }
            _ => {}
        }
        if self.insertions > INSERTIONS_MAX {
            self.clear();
        }
    }

    /// Has a user's next badge read a conversation again.
    pub(crate) fn invalidate(&mut self, user: &UserId, conversation: &ConversationId) {
        if let Some(counts) = self.users.get_mut(user) {
            self.insertions += usize::from(counts.stale.insert(conversation.clone()));
        }
    }

    /// Drops all counts.
    pub(crate) fn clear(&mut self) {
        *self = Self { cleared_at: self.cleared_at, ..Self::default() };
    }

    /// A user's badge, with at least the changes whose events were handled.
    pub(crate) fn badge(&mut self, chat: ChatRows<'_>, user: &UserId, now: LogTime) -> Badge {
        if self.insertions > INSERTIONS_MAX || now.since(self.cleared_at) > KEPT_FOR {
            *self = Self { cleared_at: now, ..Self::default() };
        }

        let kept = self.users.remove(user);
        let was_kept = kept.is_some();
        let mut counts = kept.unwrap_or_default();
        let stale =
            if was_kept { self.take_stale(chat, &mut counts) } else { chat.conversations(user) };
        for conversation in &stale {
            counts.set(conversation, chat.unread(user, conversation), now);
        }
        counts.version = self.version;

        let badge = counts.badge(now);
        if was_kept || stale.len() >= KEPT_FROM_CONVERSATIONS {
            self.insertions += stale.len();
            self.users.insert(user.clone(), counts);
        }
        badge
    }

    fn invalidate_for_all(&mut self, conversation: &ConversationId) {
        if let Some(pair) = conversation.pair() {
            self.invalidate(pair.low(), conversation);
            self.invalidate(pair.high(), conversation);
        } else {
            self.version += 1;
            let earlier = self.group_versions.insert(conversation.clone(), self.version);
            self.insertions += usize::from(earlier.is_none());
        }
    }

    fn take_stale(&self, chat: ChatRows<'_>, counts: &mut UserCounts) -> Vec<ConversationId> {
        let mut stale = std::mem::take(&mut counts.stale);

        // The user may have muted a community, and so its channels.
        let groups = stale.iter().filter_map(ConversationId::group);
        let channels: Vec<_> = groups.flat_map(|group| chat.channels(group)).collect();
        stale.extend(channels.into_iter().map(ConversationId::Group));

        let has_changed = |group: &&ConversationId| {
            self.group_versions.get(*group).is_some_and(|version| *version > counts.version)
        };
        stale.extend(counts.groups.iter().filter(has_changed).cloned());
        stale.into_iter().collect()
    }
}

impl UserCounts {
    /// `None` says that the user is not in the conversation.
    fn set(&mut self, conversation: &ConversationId, unread: Option<Unread>, now: LogTime) {
        if unread.is_none() {
            self.groups.remove(conversation);
        } else if conversation.group().is_some() {
            self.groups.insert(conversation.clone());
        }

        match unread.filter(|unread| unread.messages > 0 || unread.muted_until > now) {
            Some(unread) => self.unread.insert(conversation.clone(), unread),
            None => self.unread.remove(conversation),
        };
    }

    fn badge(&self, now: LogTime) -> Badge {
        let count: u64 = self.unread.values().map(|unread| unread.badge(now)).sum();
        let mute_ends = self.unread.values().map(|unread| unread.muted_until);
        Badge {
            count: u32::try_from(count).unwrap_or(u32::MAX),
            mute_ends_at: mute_ends.filter(|end| *end > now).min(),
        }
    }
}

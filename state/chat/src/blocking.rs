//! What passes between two users of whom one has blocked the other.
//!
//! [`Signal::passes`] decides. Queries and pushes ask it when they show something, and the rows
//! stay whole, so lifting a block brings everything back.

use alloc::{collections::BTreeSet, vec::Vec};
use core::cmp::Reverse;

use proto::{
    im::{ConversationId, Sequence, UserId},
    level::Rule,
    store::{Direction, View},
};

use crate::{
    ChatRows,
    key::{self, Key, table},
    message_edit,
    model::{Entity, Head, Message, limit::BLOCKS_MAX, thread::ThreadSummary},
    scan::Scan,
    tx::{self, Tx},
};

/// The newest replies of a thread that are checked for blocked senders. Older ones stay counted.
const REPLIES_CHECKED_MAX: usize = 500;
/// The most recently changed messages of one group that a block examines.
const REVISIONS_CHECKED_MAX: usize = 100;
/// About how many rows of messages, reactions and replies one block reads.
const ROWS_READ_MAX: usize = 4_000;

/// Something that one user does, and another may get to see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// Presence, typing, and how far the user has received and read.
    Activity,
    /// A reaction or a reply in a group.
    Contribution,
}

impl Signal {
    /// Whether this signal of `from` reaches `to`. `has_blocked` says whether its first user has
    /// blocked its second.
    ///
    /// Activity passes in neither direction. A blocker's contributions are for the whole group, as
    /// their messages are, so only those of the blocked user are held back.
    #[must_use]
    pub fn passes(
        self,
        from: &UserId,
        to: &UserId,
        has_blocked: &dyn Fn(&UserId, &UserId) -> bool,
    ) -> bool {
        match self {
            Self::Activity => !has_blocked(to, from) && !has_blocked(from, to),
            Self::Contribution => !has_blocked(to, from),
        }
    }
}

impl ChatRows<'_> {
    /// [`Signal::passes`] with the blocks in these rows.
    #[must_use]
    pub fn passes(self, signal: Signal, from: &UserId, to: &UserId) -> bool {
        signal.passes(from, to, &|owner, peer| self.has_blocked(owner, peer))
    }

    /// The users whom `owner` has blocked.
    #[must_use]
    pub fn blocked_by(self, owner: &UserId) -> BTreeSet<UserId> {
        let prefix = key::of_user(table::BLOCK, owner);
        tx::keys(self.0, &prefix, BLOCKS_MAX as usize, |rest| rest.user()).into_iter().collect()
    }
}

/// A group's reactions and threads, as a viewer sees them who has blocked somebody.
pub(crate) struct ContributionFilter<'a> {
    view: &'a dyn View,
    conversation: &'a ConversationId,
    viewer: &'a UserId,
    blocked: BTreeSet<UserId>,
}

impl<'a> ContributionFilter<'a> {
    /// `None` if the viewer sees everything: a back end, a user without blocks, or either user of a
    /// private conversation, which keeps its history.
    pub(crate) fn new(
        view: &'a dyn View,
        viewer: Option<&'a UserId>,
        conversation: &'a ConversationId,
    ) -> Option<Self> {
        let viewer = viewer.filter(|_| conversation.group().is_some())?;
        let blocked = ChatRows(view).blocked_by(viewer);
        (!blocked.is_empty()).then_some(Self { view, conversation, viewer, blocked })
    }

    /// Whether the viewer sees a user's reactions and replies.
    pub(crate) fn shows(&self, user: &UserId) -> bool {
        Signal::Contribution.passes(user, self.viewer, &|_, peer| self.blocked.contains(peer))
    }

    /// Takes the reactions that the viewer does not see off a message's counts.
    pub(crate) fn remove_reactions(&self, message: &mut Message) {
        let seq = message.seq;
        message.reactions.retain(|reaction, count| {
            let hidden = self.hidden_reactions(seq, reaction, *count as usize);
            *count = count.saturating_sub(u32::try_from(hidden).unwrap_or(u32::MAX));
            *count > 0
        });
    }

    /// Goes through the shorter list: those who gave the reaction, or the blocked users.
    fn hidden_reactions(&self, seq: Sequence, reaction: &str, count: usize) -> usize {
        if count <= self.blocked.len() {
            let of_message = Key::of(table::REACTION).conversation(self.conversation).number(seq.0);
            let prefix = of_message.text(reaction).bytes();
            let users = tx::keys(self.view, &prefix, count, |rest| rest.user());
            return users.iter().filter(|user| !self.shows(user)).count();
        }
        let has_given = |user: &&UserId| {
            self.view.get(key::reaction(self.conversation, seq, reaction, user).bytes()).is_some()
        };
        self.blocked.iter().filter(|user| !self.shows(user)).filter(has_given).count()
    }

    /// A thread's summary without the replies that the viewer does not see; `None` if none is left.
    /// The number and time of the last reply stay, since lists and read marks go by them.
    pub(crate) fn summary(&self, root: Sequence, whole: ThreadSummary) -> Option<ThreadSummary> {
        let senders = newest_repliers(self.view, self.conversation, root);
        let hidden = senders.iter().filter(|sender| !self.shows(sender)).count();
        let replies = whole.replies.saturating_sub(u32::try_from(hidden).unwrap_or(u32::MAX));

        let last_shown = senders.into_iter().find(|sender| self.shows(sender));
        let last_sender = last_shown.unwrap_or(whole.last_sender);
        (replies > 0).then_some(ThreadSummary { replies, last_sender, ..whole })
    }
}

/// Has devices fetch again what looks different since `user` has blocked or unblocked `peer`.
pub(crate) fn on_changed(tx: &mut Tx<'_>, user: &UserId, peer: &UserId) {
    if !tx.level.has(Rule::BlocksReachDevices) {
        return;
    }

    if let Ok(conversation) = ConversationId::between(user, peer) {
        for member in [user, peer] {
            if tx.has(&key::own(member, &conversation)) {
                tx.changed(member, Entity::Conversation(conversation.clone()));
            }
        }
    }
    revise_contributions(tx, user, peer);
}

/// Revises the recent messages in the groups of `user` that have reactions or replies of `peer`.
fn revise_contributions(tx: &mut Tx<'_>, user: &UserId, peer: &UserId) {
    let groups = ChatRows(tx).conversations(user).into_iter().filter(|id| id.group().is_some());
    let mut groups: Vec<(Head, ConversationId)> =
        groups.filter_map(|id| Some((tx.read(&key::head(&id))?, id))).collect();
    groups.retain(|(head, _)| head.revision > 0);
    groups.sort_by_key(|(head, _)| Reverse(head.at));

    let mut budget = ROWS_READ_MAX;
    for (_, conversation) in groups {
        let messages = with_contributions(tx, &conversation, peer, &mut budget);
        message_edit::refresh(tx, &conversation, messages);
        if budget == 0 {
            break;
        }
    }
}

/// The recently changed messages of a group to which `peer` has reacted or replied. The rows that
/// it reads are taken off `budget`.
fn with_contributions(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    peer: &UserId,
    budget: &mut usize,
) -> Vec<Message> {
    let revisions = Scan::new(tx, key::of_conversation(table::REVISION, conversation));
    let limit = REVISIONS_CHECKED_MAX.min(*budget);
    let newest: Vec<Sequence> = revisions.direction(Direction::Down).values(limit);

    let mut found = Vec::new();
    for seq in newest {
        let message = tx.read(&key::message(conversation, seq)).filter(|_| *budget > 0);
        let Some(message) = message else { break };
        let repliers = newest_repliers(tx, conversation, seq);
        *budget = budget.saturating_sub(2 + message.reactions.len() + repliers.len());

        let mut reactions = message.reactions.keys();
        if repliers.contains(peer)
            || reactions.any(|reaction| tx.has(&key::reaction(conversation, seq, reaction, peer)))
        {
            found.push(message);
        }
    }
    found
}

/// The sender of each of a thread's newest replies, the newest first.
fn newest_repliers(view: &dyn View, conversation: &ConversationId, root: Sequence) -> Vec<UserId> {
    let replies = Scan::new(view, key::in_thread(table::REPLY, conversation, root).bytes());
    let seqs = replies.direction(Direction::Down).keys(REPLIES_CHECKED_MAX, |rest| rest.sequence());
    let sender_of = |seq| tx::read(view, &key::message(conversation, seq))?.sender;
    seqs.into_iter().filter_map(sender_of).collect()
}

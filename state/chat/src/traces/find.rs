//! The walk over the rows that can have traces.

use alloc::{collections::BTreeMap, vec, vec::Vec};

use proto::{
    im::{ConversationId, GroupId, Sequence, UserId},
    store::{Direction, ScanControl, View, after_prefix},
    time::LogTime,
};

use super::{Trace, TraceKind, has_words, is_disabled, made_groups, renaming_in};
use crate::{
    key::{self, Key, Rest, table},
    model::{Group, Message, command::ScheduledMessage},
    tx,
};

/// Rows of one page. No command is applied while it is read.
const PAGE_ROWS: usize = 512;
/// The tables whose keys begin with a group or a conversation.
const OF_CONVERSATIONS: [u8; 4] =
    [table::GROUP, table::JOIN_REQUEST, table::MESSAGE, table::REACTION];
/// The tables whose keys begin with the author. Only [`TraceScope::All`] reads them.
const OF_AUTHORS: [u8; 4] = [table::REQUEST_OUT, table::SCHEDULED, table::OWN, table::FOLLOWING];

/// Whose traces are looked for, and where.
#[derive(Clone, Copy, Debug)]
pub struct TraceSearch<'a> {
    /// `None`: everywhere.
    pub group: Option<&'a GroupId>,
    /// Of each, what they wrote up to this time.
    pub authors: &'a BTreeMap<UserId, LogTime>,
    /// Which kinds of traces are found.
    pub scope: TraceScope,
}

/// The kinds of traces that a search finds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TraceScope {
    /// Announcements, requests to join, messages and reactions.
    Writings,
    /// Every kind.
    All,
}

impl TraceScope {
    const fn includes(self, kind: TraceKind) -> bool {
        match kind {
            TraceKind::Announcement
            | TraceKind::JoinRequest
            | TraceKind::Message(_)
            | TraceKind::Reactions(_) => true,
            TraceKind::FriendRequest
            | TraceKind::Follow
            | TraceKind::Scheduled(_)
            | TraceKind::Card
            | TraceKind::Renaming(_)
            | TraceKind::MadeGroup => matches!(self, Self::All),
        }
    }
}

/// What some rows have of some users.
#[derive(Debug)]
pub struct TracePage {
    /// In the order of the rows.
    pub traces: Vec<Trace>,
    /// The key at which the next page begins.
    pub next: Option<Vec<u8>>,
}

/// Reads a page of rows from the key `from` on. It ends early with `limit` traces, and after a
/// [`TraceKind::MadeGroup`], which takes many rows to judge.
#[must_use]
pub fn find_traces(
    rows: &dyn View,
    search: TraceSearch<'_>,
    from: &[u8],
    limit: usize,
) -> TracePage {
    let mut page = TracePage { traces: Vec::new(), next: None };
    let mut rows_read = 0;

    for (prefix, table) in search.prefixes() {
        let end = after_prefix(&prefix);
        if page.next.is_some() || from >= end.as_slice() {
            continue;
        }

        let table_prefix = Key::of(table).bytes();
        rows.scan(from.max(prefix.as_slice()), &end, Direction::Up, &mut |key, row| {
            let has_group =
                page.traces.last().is_some_and(|last| last.kind == TraceKind::MadeGroup);
            if rows_read == PAGE_ROWS || page.traces.len() >= limit || has_group {
                page.next = Some(key.to_vec());
                return ScanControl::Stop;
            }

            rows_read += 1;
            let rest = || Rest::of(key, &table_prefix);
            let mut found = vec![search.trace_in(rows, table, rest(), row)];
            if table == table::GROUP {
                found.push(search.made_group(rows, rest()));
            }
            page.traces.extend(found.into_iter().flatten().filter(|trace| search.wants(trace)));
            ScanControl::Continue
        });
    }
    page
}

impl TraceSearch<'_> {
    /// What is read, in the order of the keys. Scheduled messages come before stored ones, so that
    /// none is sent behind the walk.
    fn prefixes(&self) -> Vec<(Vec<u8>, u8)> {
        let mut prefixes = Vec::from(OF_CONVERSATIONS.map(|table| (self.prefix_of(table), table)));
        if self.scope == TraceScope::All {
            for author in self.authors.keys() {
                let of_author = |table| Some((self.prefix_of_author(table, author)?, table));
                prefixes.extend(OF_AUTHORS.into_iter().filter_map(of_author));
            }
        }

        prefixes.sort_unstable();
        prefixes
    }

    fn prefix_of(&self, table: u8) -> Vec<u8> {
        match (self.group, table) {
            (None, _) => Key::of(table).bytes(),
            (Some(group), table::GROUP | table::JOIN_REQUEST) => key::of_group(table, group),
            (Some(group), _) => key::of_conversation(table, &ConversationId::Group(group.clone())),
        }
    }

    fn prefix_of_author(&self, table: u8, author: &UserId) -> Option<Vec<u8>> {
        match (self.group, table) {
            (None, _) | (Some(_), table::SCHEDULED) => Some(key::of_user(table, author)),
            (Some(group), table::OWN) => {
                Some(key::own(author, &ConversationId::Group(group.clone())).into_bytes())
            }
            (Some(_), _) => None,
        }
    }

    fn wants(&self, trace: &Trace) -> bool {
        let is_within = self.group.is_none() || trace.conversation.group() == self.group;
        is_within && self.authors.contains_key(&trace.user) && self.scope.includes(trace.kind)
    }

    fn trace_in(&self, rows: &dyn View, table: u8, mut key: Rest<'_>, row: &[u8]) -> Option<Trace> {
        match table {
            table::GROUP => {
                let notice = tx::decode::<Group>(row).info.notice;
                let user = notice.by.filter(|_| !notice.text.is_empty())?;
                Some(Trace {
                    user,
                    conversation: group_in(&mut key)?,
                    kind: TraceKind::Announcement,
                })
            }
            table::JOIN_REQUEST => {
                let conversation = group_in(&mut key)?;
                Some(Trace { user: key.user()?, conversation, kind: TraceKind::JoinRequest })
            }
            table::MESSAGE => self.trace_in_message(key, row),
            table::REACTION => {
                let conversation = key.conversation()?;
                let kind = TraceKind::Reactions(key.sequence()?);
                let _reaction = key.text()?;
                Some(Trace { user: key.user()?, conversation, kind })
            }
            _ => trace_in_authors_row(rows, table, key, row),
        }
    }

    fn trace_in_message(&self, mut key: Rest<'_>, row: &[u8]) -> Option<Trace> {
        // Nearly all are others', so only the first fields are decoded.
        let (seq, at, sender): (Sequence, LogTime, Option<UserId>) = tx::decode(row);
        let is_meant = |user: &UserId| self.authors.get(user).is_some_and(|until| at <= *until);

        let (user, kind) = match sender {
            Some(user) if is_meant(&user) && has_words(&tx::decode(row)) => {
                (user, TraceKind::Message(seq))
            }
            Some(_) => return None,
            None => {
                let message: Message = tx::decode(row);
                let (user, _) = renaming_in(&message).filter(|(user, _)| is_meant(user))?;
                (user.clone(), TraceKind::Renaming(seq))
            }
        };
        Some(Trace { user, conversation: key.conversation()?, kind })
    }

    /// A removal within a group never ends that group.
    fn made_group(&self, rows: &dyn View, mut key: Rest<'_>) -> Option<Trace> {
        if self.group.is_some() || self.scope != TraceScope::All {
            return None;
        }

        let conversation = group_in(&mut key)?;
        let user = made_groups::likely_maker(rows, &conversation)?;
        Some(Trace { user, conversation, kind: TraceKind::MadeGroup })
    }
}

fn trace_in_authors_row(
    rows: &dyn View,
    table: u8,
    mut key: Rest<'_>,
    row: &[u8],
) -> Option<Trace> {
    let user = key.user()?;
    let (conversation, kind) = match table {
        table::REQUEST_OUT => {
            (ConversationId::between(&user, &key.user()?).ok()?, TraceKind::FriendRequest)
        }
        table::FOLLOWING if is_disabled(rows, &user) => {
            (ConversationId::between(&user, &key.user()?).ok()?, TraceKind::Follow)
        }
        table::SCHEDULED => {
            let send = tx::decode::<ScheduledMessage>(row).send;
            (send.conversation, TraceKind::Scheduled(send.key))
        }
        table::OWN => {
            let conversation = key.conversation()?;
            let member = tx::read(rows, &key::member(&conversation, &user))?;
            if member.card.is_empty() && member.custom.is_empty() {
                return None;
            }
            (conversation, TraceKind::Card)
        }
        _ => return None,
    };
    Some(Trace { user, conversation, kind })
}

fn group_in(key: &mut Rest<'_>) -> Option<ConversationId> {
    GroupId::try_from(key.text()?).ok().map(ConversationId::Group)
}

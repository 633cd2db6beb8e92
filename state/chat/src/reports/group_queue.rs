//! The queue of a group's administrators: a view of the operator's queue, with the reports of the
//! messages in the group and its channels.
//!
//! A group must not be able to hide anything from the operator. So a report that its administrators
//! dismiss leaves only their queue, and so does one of illegal content, whatever they decide.

use alloc::vec::Vec;

use proto::{
    error::{ErrorCode, NodeError},
    im::{GroupId, Sequence, UserId},
    level::Rule,
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction, key};

use super::{GroupVerdict, Report, Reports, Reviewer, Scope, rows};
use crate::{GroupModerator, model::Actor};

/// By community, or by a group that is no channel, and id.
const OF_GROUP: Table<Entry> = Table::of::<Reports>(8);
/// By id: the group under which a report is in `OF_GROUP`. A channel that is dismissed no longer
/// names its community.
const GROUP_OF: Table<GroupId> = Table::of::<Reports>(9);

/// What decides who sees a report, so that a queue is counted without reading its reports.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Entry {
    id: u64,
    place: GroupId,
    seq: Sequence,
    sender: UserId,
}

impl Entry {
    fn is_for(&self, rows: &dyn View, moderator: &GroupModerator) -> bool {
        moderator.may_judge(rows, &self.place, self.seq, &self.sender)
    }
}

/// A part of a group's queue.
#[derive(Debug)]
pub struct GroupQueuePart {
    /// The reports in it that the moderator may review, the oldest first.
    pub ids: Vec<u64>,
    /// The `after` of the next part. `None`: this was all.
    pub next: Option<u64>,
}

/// Looks at up to `limit` reports of the moderator's group whose ids are above `after`.
#[must_use]
pub fn group_queue_part(
    rows: &dyn View,
    moderator: &GroupModerator,
    after: u64,
    limit: usize,
) -> GroupQueuePart {
    let prefix = key(&[moderator.whole().as_str()]);
    let from = entry_key(moderator.whole(), after.saturating_add(1));
    let entries = OF_GROUP.page(rows, &prefix, &from, limit);

    let next = entries.last().filter(|_| entries.len() == limit).map(|last| last.id);
    let own = entries.iter().filter(|entry| entry.is_for(rows, moderator));
    GroupQueuePart { ids: own.map(|entry| entry.id).collect(), next }
}

/// Adds a new report to its group's queue, if it is of a message in a group.
pub(super) fn insert(tx: &mut Transaction<'_>, report: &Report) {
    let Some(message) = report.message().filter(|_| tx.level.has(Rule::GroupReports)) else {
        return;
    };
    let Some(place) = message.conversation.group().cloned() else { return };

    let whole = crate::whole_of(tx, &place);
    let entry = Entry { id: report.id, place, seq: message.seq, sender: report.accused.clone() };
    OF_GROUP.put(tx, &entry_key(&whole, report.id), &entry);
    GROUP_OF.put(tx, &report.id.to_be_bytes(), &whole);
}

/// Takes a report out of its group's queue, if it is in one.
pub(super) fn remove(tx: &mut Transaction<'_>, id: u64) {
    let Some(whole) = GROUP_OF.get(tx, &id.to_be_bytes()) else { return };
    OF_GROUP.remove(tx, &entry_key(&whole, id));
    GROUP_OF.remove(tx, &id.to_be_bytes());
}

/// Applies an administrator's decision. A report that is not theirs is refused like one that does
/// not exist.
pub(super) fn review(
    tx: &mut Transaction<'_>,
    actor: &Actor,
    group: &GroupId,
    id: u64,
    verdict: GroupVerdict,
) -> Result<(), NodeError> {
    let moderator = GroupModerator::verify(tx, tx.at, tx.level, actor, group)?;
    let entry = OF_GROUP.get(tx, &entry_key(moderator.whole(), id));
    let is_theirs = entry.is_some_and(|entry| entry.is_for(tx, &moderator));
    let Some(report) = rows::get(tx, id).filter(|_| is_theirs) else {
        let message = "no such report is waiting for this administrator";
        return Err(NodeError::new(ErrorCode::NotFound, message));
    };

    let reviewer = Reviewer::Group(actor);
    match verdict {
        GroupVerdict::Dismiss => {
            remove(tx, id);
            Ok(())
        }
        GroupVerdict::DeleteMessage => {
            super::delete_message(tx, reviewer, &report, "message_deleted")
        }
        GroupVerdict::RemoveMessages => super::remove_messages(tx, reviewer, id, Scope::Group),
    }
}

fn entry_key(whole: &GroupId, id: u64) -> Vec<u8> {
    [key(&[whole.as_str()]).as_slice(), &id.to_be_bytes()].concat()
}

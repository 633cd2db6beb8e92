//! Reports of messages and of users: the moderators' queue. A report keeps a copy of what was
//! reported, with its earlier forms and its files, so that its author has no say over the evidence.
//! It lasts until a moderator reviews it, and yields only to its age and to an erasure.
//!
//! Codemap: `model` rows and commands; `rows` the queue; `filing` new reports; `forms` earlier
//! forms of messages; `group_queue` the part that a group's administrators review; this file how
//! reports end. `files::evidence` holds their files.

mod filing;
mod forms;
mod group_queue;
mod model;
mod rows;
#[cfg(test)]
mod tests;

use alloc::{collections::BTreeSet, format, string::ToString as _, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    im,
    im::{GroupId, UserId},
    level::Rule,
    store::View,
};
use serde_json::json;
use state_machine::{Domain, Growth, Tick, Transaction};

pub use self::{
    forms::earlier_forms,
    group_queue::{GroupQueuePart, group_queue_part},
    model::{
        Complaint, GroupVerdict, Reason, Report, ReportCommand, ReportedMessage, Scope, Subject,
        UserComplaint,
    },
    rows::{page, waiting},
};
use crate::{
    ChatRows, callbacks,
    callbacks::Kind,
    domain::{Chat, apply_once},
    erasures::{self, Erasures},
    files::evidence,
    model::{Actor, command::MessageAction, message::RemovalReason},
};

/// Most reports that wait.
pub const REPORTS_MAX: u32 = 10_000;
/// Most reports by one user that wait.
pub const REPORTS_PER_USER_MAX: usize = 20;
/// Most reports of one message or user that wait. Further ones would tell the moderators nothing
/// new, unless the message was edited since.
pub const REPORTS_PER_SUBJECT_MAX: usize = 100;
/// The longest comment.
pub const COMMENT_BYTES_MAX: usize = 1_024;
/// How long a report waits for its review.
pub const KEPT_FOR: Duration = Duration::from_hours(24 * 90);
/// Most reports that one command expires, or looks at for an erasure.
const EXPIRED_MAX: usize = 100;
/// Most reports of other messages that the removal of a user's messages closes.
const CLOSED_MAX: usize = 1_000;

/// The report domain.
pub struct Reports;

impl Domain for Reports {
    const TAG: u8 = 34;
    const TRACE_NAME: &'static str = "state::reports::Reports";
    type Command = ReportCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: ReportCommand) -> Result<(), NodeError> {
        match command {
            ReportCommand::Report(complaint) => filing::report_message(tx, complaint),
            ReportCommand::ReportUser(complaint) => filing::report_user(tx, complaint),
            ReportCommand::Review { id, deletes_message: false } => {
                existing(tx, id).map(|_| close(tx, id, "dismissed"))
            }
            ReportCommand::Review { id, deletes_message: true } => {
                let report = existing(tx, id)?;
                delete_message(tx, Reviewer::Operator, &report, "message_deleted")
            }
            ReportCommand::RemoveMessages { id, scope } => {
                remove_messages(tx, Reviewer::Operator, id, scope)
            }
            ReportCommand::ReviewInGroup { actor, group, id, verdict } => {
                group_queue::review(tx, &actor, &group, id, verdict)
            }
            ReportCommand::Once(request, command) => {
                apply_once(tx, &request, |tx| Self::apply(tx, *command))
            }
            ReportCommand::Expire => {
                for report in page(tx, 0, EXPIRED_MAX) {
                    if report.reported_at + KEPT_FOR <= tx.at {
                        close(tx, report.id, "expired");
                    }
                }
                Ok(())
            }
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<ReportCommand> {
        let oldest = page(tick.rows, 0, 1);
        let has_expired = oldest.iter().any(|report| report.reported_at + KEPT_FOR <= tick.now);
        if has_expired { vec![ReportCommand::Expire] } else { Vec::new() }
    }

    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, from: &[u8]) -> Option<Vec<u8>> {
        let after = from.first_chunk().copied().map_or(0, u64::from_be_bytes);
        let reports = page(tx, after, EXPIRED_MAX);
        for report in &reports {
            if people.contains(&report.accused) {
                close(tx, report.id, "erased");
            } else if people.contains(&report.reporter) {
                rows::blank_comment(tx, report.id);
            }
        }

        let last = reports.last().filter(|_| reports.len() == EXPIRED_MAX)?;
        Some(last.id.to_be_bytes().to_vec())
    }
}

impl Growth for ReportCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Report(_) | Self::ReportUser(_) => true,
            Self::Review { .. }
            | Self::RemoveMessages { .. }
            | Self::ReviewInGroup { .. }
            | Self::Expire => false,
            Self::Once(_, command) => command.adds_data(),
        }
    }
}

/// Who decides about a report.
#[derive(Clone, Copy)]
enum Reviewer<'a> {
    Operator,
    /// An administrator of the message's group.
    Group(&'a Actor),
}

impl Reviewer<'_> {
    fn actor(self) -> Actor {
        match self {
            Self::Operator => Actor::Backend { user: None },
            Self::Group(actor) => actor.clone(),
        }
    }

    /// Ends a report whose message goes. Illegal content stays the operator's matter.
    fn settle(self, tx: &mut Transaction<'_>, id: u64, outcome: &str) {
        let is_illegal =
            || rows::get(tx, id).is_some_and(|report| report.reason == Reason::Illegal);
        match self {
            Self::Group(_) if is_illegal() => group_queue::remove(tx, id),
            Self::Group(_) | Self::Operator => close(tx, id, outcome),
        }
    }
}

/// A report that waits.
///
/// # Errors
/// `NotFound`.
pub fn existing(rows: &dyn View, id: u64) -> Result<Report, NodeError> {
    let missing = || NodeError::new(ErrorCode::NotFound, format!("no report {id} is waiting"));
    rows::get(rows, id).ok_or_else(missing)
}

/// Deletes a reported message for everyone, and closes all of its reports.
fn delete_message(
    tx: &mut Transaction<'_>,
    reviewer: Reviewer<'_>,
    report: &Report,
    outcome: &str,
) -> Result<(), NodeError> {
    let of_user = || malformed("deleteMessage: the report is of a user, and names no message");
    let ReportedMessage { conversation, seq, sent_at, .. } =
        report.message().ok_or_else(of_user)?;
    for id in rows::of_subject(tx, report) {
        reviewer.settle(tx, id, outcome);
    }

    // A later group may have the id of the reported message's.
    let is_other = ChatRows(tx).message(conversation, *seq).is_some_and(|now| now.at != *sent_at);
    if !is_other {
        let action = MessageAction::Withdraw { how: RemovalReason::Deleted };
        let action = crate::model::ChatAction::Message {
            conversation: conversation.clone(),
            seq: *seq,
            action,
        };
        // A moderator is refused only if the message or its conversation is gone already.
        let _ = Chat::apply(tx, crate::model::ChatCommand { actor: reviewer.actor(), action });
    }
    Ok(())
}

fn remove_messages(
    tx: &mut Transaction<'_>,
    reviewer: Reviewer<'_>,
    id: u64,
    scope: Scope,
) -> Result<(), NodeError> {
    const OUTCOME: &str = "messages_removed";

    let report = existing(tx, id)?;
    let group = match scope {
        Scope::Everywhere => None,
        Scope::Group => Some(group_of(tx, &report)?),
    };
    let removal = erasures::ErasureCommand::RemoveMessages {
        actor: reviewer.actor(),
        user: report.accused.clone(),
        group: group.clone(),
    };
    Erasures::apply(tx, removal)?;

    let name_of = |group: GroupId| im::ConversationId::Group(group).to_string();
    let name = group.clone().map(name_of);
    let mut others = rows::of_sender(tx, &report.accused, name.as_deref(), CLOSED_MAX);
    for channel in group.map(|group| ChatRows(tx).channels(&group)).unwrap_or_default() {
        let room = CLOSED_MAX - others.len();
        if room > 0 {
            others.extend(rows::of_sender(tx, &report.accused, Some(&name_of(channel)), room));
        }
    }
    for other in others {
        reviewer.settle(tx, other, OUTCOME);
    }
    reviewer.settle(tx, id, OUTCOME);

    // The others go in the background, and this one at once.
    if report.message().is_some() { delete_message(tx, reviewer, &report, OUTCOME) } else { Ok(()) }
}

/// The group that [`Scope::Group`] means for a report.
fn group_of(tx: &Transaction<'_>, report: &Report) -> Result<GroupId, NodeError> {
    let group = report.message().and_then(|message| message.conversation.group());
    let elsewhere = || malformed("removeMessages: the report is of no message in a group");
    let group = group.ok_or_else(elsewhere)?;
    Ok(if tx.level.has(Rule::GroupReports) { crate::whole_of(tx, group) } else { group.clone() })
}

/// Removes a report with all that it keeps, if it still waits.
fn close(tx: &mut Transaction<'_>, id: u64, outcome: &str) {
    let Some(report) = rows::get(tx, id) else { return };
    rows::remove(tx, &report);
    group_queue::remove(tx, id);
    evidence::release(tx, &report.files);
    if let Some(message) = report.message() {
        forms::release(tx, message);
    }

    let fields =
        || json!({ "report": id.to_string(), "reporter": report.reporter, "outcome": outcome });
    callbacks::report(tx, Kind::ReportClosed, Some(&report.accused), fields);
}

fn malformed(message: &str) -> NodeError {
    NodeError::new(ErrorCode::MalformedRequest, message)
}

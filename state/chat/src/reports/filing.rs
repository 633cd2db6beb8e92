//! A new report: who may make it, what it copies, and the limits of the queue.

use alloc::{
    boxed::Box,
    format,
    string::{String, ToString as _},
    vec::Vec,
};

use proto::{
    error::{ErrorCode, NodeError},
    im::{AccountState, Reject, UserId},
    level::Rule,
    store::View,
};
use serde_json::json;
use state_machine::{Transaction, check_size};

use super::{
    COMMENT_BYTES_MAX, Complaint, REPORTS_MAX, REPORTS_PER_SUBJECT_MAX, REPORTS_PER_USER_MAX,
    Reason, Report, ReportedMessage, Subject, UserComplaint, forms, group_queue, rows,
};
use crate::{
    callbacks::{self, Kind},
    files::evidence,
    model::{Answer, Body, Content, Message, Query, QueryKind, message::RemovalReason},
};

pub(super) fn report_message(
    tx: &mut Transaction<'_>,
    complaint: Complaint,
) -> Result<(), NodeError> {
    check_size("comment", complaint.comment.len(), COMMENT_BYTES_MAX)?;
    let (sender, message) = read_message(tx, &complaint)?;
    let keeps_all = tx.level.has(Rule::ReportEvidence);
    let edits = if keeps_all {
        crate::ChatRows(tx).edits(&complaint.conversation, complaint.seq)?
    } else {
        Vec::new()
    };

    let Complaint { reporter, conversation, seq, reason, comment } = complaint;
    let copy = ReportedMessage {
        conversation,
        seq,
        sent_at: message.at,
        body: message.body.clone(),
        data: if keeps_all { message.options.data.clone() } else { String::new() },
        edits: u16::try_from(edits.len()).unwrap_or(u16::MAX),
    };
    let subject = Subject::Message(Box::new(copy.clone()));
    let mut report = new_report(tx, reporter, sender, reason, comment, subject);
    if is_known(tx, &report) {
        return Ok(());
    }
    check_room(tx, &report)?;

    if let (true, Body::Content(content)) = (keeps_all, &message.body) {
        let earlier = edits.iter().map(|edit| &edit.content);
        let all: Vec<&Content> = [content].into_iter().chain(earlier).collect();
        report.files = evidence::hold_of_message(tx, &all, &message.options);
        forms::keep(tx, &copy, &edits);
    }
    file(tx, &report);
    Ok(())
}

pub(super) fn report_user(
    tx: &mut Transaction<'_>,
    complaint: UserComplaint,
) -> Result<(), NodeError> {
    let UserComplaint { reporter, accused, reason, comment } = complaint;
    check_size("comment", comment.len(), COMMENT_BYTES_MAX)?;
    if reporter == accused {
        return Err(ErrorCode::Oneself.into());
    }
    check_reporter(tx, &reporter)?;

    if crate::ChatRows(tx)
        .account(&accused)
        .is_none_or(|account| account.state == AccountState::Deleted)
    {
        return Err(Reject::AccountNotFound { user: accused }.into());
    }
    let profile = crate::query::account::shown_profile(tx, Some(&reporter), &accused);

    let subject = Subject::Profile(Box::new(profile.clone()));
    let mut report = new_report(tx, reporter, accused, reason, comment, subject);
    if is_known(tx, &report) {
        return Ok(());
    }
    check_room(tx, &report)?;

    report.files = evidence::hold_of_profile(tx, &profile);
    file(tx, &report);
    Ok(())
}

/// A back end may name any user as the reporter.
fn check_reporter(rows: &dyn View, reporter: &UserId) -> Result<(), Reject> {
    let user = reporter.clone();
    match crate::ChatRows(rows).account(reporter).map(|account| account.state) {
        Some(AccountState::Active) => Ok(()),
        Some(AccountState::Disabled) => Err(Reject::AccountDisabled { user }),
        Some(AccountState::Deleted) | None => Err(Reject::AccountNotFound { user }),
    }
}

/// A message with its sender, if it is another user's and the reporter can see it.
fn read_message(tx: &Transaction<'_>, complaint: &Complaint) -> Result<(UserId, Message), Reject> {
    let kind = QueryKind::Message(complaint.conversation.clone(), complaint.seq);
    let query = Query { viewer: Some(complaint.reporter.clone()), kind };
    let gone = Reject::MessageNotFound { seq: complaint.seq };
    let Answer::Message(message) = crate::query(tx, tx.at, &query)? else { return Err(gone) };

    // A sender must not prevent a report by being quick. What a moderator removed needs none.
    if let Body::Gone { how, by, .. } = &message.body {
        let is_senders_doing = *how == RemovalReason::Expired || *by == message.sender;
        if !is_senders_doing || !tx.level.has(Rule::ReportEvidence) {
            return Err(gone);
        }
    }
    if tx.level.has(Rule::Erasure) {
        check_reporter(tx, &complaint.reporter)?;
        if message.sender.as_ref().is_some_and(|sender| crate::is_erased(tx, sender)) {
            return Err(gone);
        }
    }

    let sender = message.sender.clone().filter(|sender| *sender != complaint.reporter);
    Ok((sender.ok_or(Reject::NotPermitted)?, *message))
}

fn new_report(
    tx: &Transaction<'_>,
    reporter: UserId,
    accused: UserId,
    reason: Reason,
    comment: String,
    subject: Subject,
) -> Report {
    let id = rows::next_id(tx);
    let files = Vec::new();
    Report { id, reporter, reason, comment, reported_at: tx.at, accused, subject, files }
}

/// Whether the queue says already what a report would.
fn is_known(rows: &dyn View, report: &Report) -> bool {
    // Else a sender could have accomplices fill the limit with reports of a harmless form.
    let has_new_form = report.message().is_some_and(|message| forms::has_new_form(rows, message));
    if !has_new_form && rows::of_subject(rows, report).len() >= REPORTS_PER_SUBJECT_MAX {
        return true;
    }

    let own = rows::of_subject_and_reporter(rows, report);
    let mut own = own.into_iter().filter_map(|id| rows::get(rows, id));
    own.any(|earlier| match (&earlier.subject, &report.subject) {
        (Subject::Message(earlier), Subject::Message(new)) => {
            let is_same = earlier.body == new.body && earlier.edits == new.edits;
            is_same || matches!(new.body, Body::Gone { .. })
        }
        (earlier, new) => earlier == new,
    })
}

fn check_room(rows: &dyn View, report: &Report) -> Result<(), NodeError> {
    let message = if rows::of_reporter(rows, &report.reporter).len() >= REPORTS_PER_USER_MAX {
        format!("{REPORTS_PER_USER_MAX} reports of the user wait for a moderator")
    } else if rows::waiting(rows) >= REPORTS_MAX {
        format!("{REPORTS_MAX} reports wait for a moderator")
    } else {
        return Ok(());
    };
    Err(NodeError::new(ErrorCode::TooMany, message))
}

/// The callback has no words, so the outbox keeps none that an erasure would have to find.
fn file(tx: &mut Transaction<'_>, report: &Report) {
    rows::insert(tx, report);
    group_queue::insert(tx, report);
    callbacks::report(tx, Kind::ReportCreated, Some(&report.accused), || {
        let message = report.message();
        json!({
            "report": report.id.to_string(),
            "reporter": report.reporter,
            "reason": report.reason.name(),
            "conversation": message.map(|message| message.conversation.to_string()),
            "seq": message.map(|message| message.seq.0.to_string()),
        })
    });
}

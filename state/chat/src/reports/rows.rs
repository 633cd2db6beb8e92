//! The queue of reports, with its indexes.

use alloc::{
    boxed::Box,
    string::{String, ToString as _},
    vec::Vec,
};

use proto::{im::UserId, level::Rule, store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction, key};

use super::{Complaint, Report, ReportedMessage, Reports, Subject};
use crate::model::{Body, Content};

/// By id: the reports from before [`Rule::ReportEvidence`].
const PLAIN_REPORTS: Table<PlainReport> = Table::of::<Reports>(0);
/// Ids, by subject, reporter and id.
const OF_SUBJECT: Table<u64> = Table::of::<Reports>(1);
/// Ids, by reporter and id.
const OF_REPORTER: Table<u64> = Table::of::<Reports>(2);
/// One row.
const COUNTS: Table<Counts> = Table::of::<Reports>(3);
/// By id.
const REPORTS: Table<Report> = Table::of::<Reports>(4);
/// The ids in `REPORTS` that are of messages, by sender, conversation and id.
const OF_SENDER: Table<u64> = Table::of::<Reports>(5);

/// A report as 0.3.0 stores it: of a message, with nothing but its content.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct PlainReport {
    id: u64,
    complaint: Complaint,
    reported_at: LogTime,
    sender: UserId,
    sent_at: LogTime,
    content: Content,
}

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct Counts {
    last_id: u64,
    waiting: u32,
}

/// A report that waits.
pub(super) fn get(rows: &dyn View, id: u64) -> Option<Report> {
    let id = id.to_be_bytes();
    REPORTS.get(rows, &id).or_else(|| PLAIN_REPORTS.get(rows, &id).map(Report::from))
}

/// The waiting reports whose ids are above `after`, the oldest first.
#[must_use]
pub fn page(rows: &dyn View, after: u64, limit: usize) -> Vec<Report> {
    let from = after.saturating_add(1).to_be_bytes();
    let plain = PLAIN_REPORTS.page(rows, &[], &from, limit).into_iter().map(Report::from);
    let mut page: Vec<Report> = plain.collect();

    // The level never falls, so all plain reports are older than the others.
    page.extend(REPORTS.page(rows, &[], &from, limit - page.len()));
    page
}

/// How many reports wait.
#[must_use]
pub fn waiting(rows: &dyn View) -> u32 {
    counts(rows).waiting
}

pub(super) fn next_id(rows: &dyn View) -> u64 {
    counts(rows).last_id + 1
}

/// The ids of the reports that have the same subject as this one.
pub(super) fn of_subject(rows: &dyn View, report: &Report) -> Vec<u64> {
    OF_SUBJECT.list(rows, &subject_prefix(report), usize::MAX)
}

/// Those of them that have the same reporter too.
pub(super) fn of_subject_and_reporter(rows: &dyn View, report: &Report) -> Vec<u64> {
    let prefix = [subject_prefix(report), key(&[report.reporter.as_str()])].concat();
    OF_SUBJECT.list(rows, &prefix, usize::MAX)
}

pub(super) fn of_reporter(rows: &dyn View, reporter: &UserId) -> Vec<u64> {
    OF_REPORTER.list(rows, &key(&[reporter.as_str()]), usize::MAX)
}

/// At most `limit` ids of reports of a user's messages, in one conversation or in all.
pub(super) fn of_sender(
    rows: &dyn View,
    sender: &UserId,
    conversation: Option<&str>,
    limit: usize,
) -> Vec<u64> {
    let parts: Vec<&str> = [sender.as_str()].into_iter().chain(conversation).collect();
    OF_SENDER.list(rows, &key(&parts), limit)
}

pub(super) fn insert(tx: &mut Transaction<'_>, report: &Report) {
    let id = report.id;
    OF_SUBJECT.put(tx, &subject_key(report), &id);
    OF_REPORTER.put(tx, &reporter_key(report), &id);
    COUNTS.put(tx, &[], &Counts { last_id: id, waiting: waiting(tx) + 1 });

    if let Some(plain) = plain(report).filter(|_| !tx.level.has(Rule::ReportEvidence)) {
        return PLAIN_REPORTS.put(tx, &id.to_be_bytes(), &plain);
    }
    REPORTS.put(tx, &id.to_be_bytes(), report);
    if let Some(key) = sender_key(report) {
        OF_SENDER.put(tx, &key, &id);
    }
}

pub(super) fn remove(tx: &mut Transaction<'_>, report: &Report) {
    OF_SUBJECT.remove(tx, &subject_key(report));
    OF_REPORTER.remove(tx, &reporter_key(report));
    let before = counts(tx);
    COUNTS.put(tx, &[], &Counts { waiting: before.waiting - 1, ..before });

    let id = report.id.to_be_bytes();
    if PLAIN_REPORTS.get(tx, &id).is_some() {
        return PLAIN_REPORTS.remove(tx, &id);
    }
    REPORTS.remove(tx, &id);
    if let Some(key) = sender_key(report) {
        OF_SENDER.remove(tx, &key);
    }
}

pub(super) fn blank_comment(tx: &mut Transaction<'_>, id: u64) {
    let id = id.to_be_bytes();
    if let Some(mut plain) = PLAIN_REPORTS.get(tx, &id) {
        plain.complaint.comment.clear();
        PLAIN_REPORTS.put(tx, &id, &plain);
    }
    if let Some(report) = REPORTS.get(tx, &id) {
        REPORTS.put(tx, &id, &Report { comment: String::new(), ..report });
    }
}

impl From<PlainReport> for Report {
    fn from(plain: PlainReport) -> Self {
        let PlainReport { id, complaint, reported_at, sender, sent_at, content } = plain;
        let Complaint { reporter, conversation, seq, reason, comment } = complaint;
        let body = Body::Content(content);
        let message =
            ReportedMessage { conversation, seq, sent_at, body, data: String::new(), edits: 0 };
        let subject = Subject::Message(Box::new(message));
        let files = Vec::new();
        Self { id, reporter, reason, comment, reported_at, accused: sender, subject, files }
    }
}

fn plain(report: &Report) -> Option<PlainReport> {
    let message = report.message()?;
    let Body::Content(content) = &message.body else { return None };
    let complaint = Complaint {
        reporter: report.reporter.clone(),
        conversation: message.conversation.clone(),
        seq: message.seq,
        reason: report.reason,
        comment: report.comment.clone(),
    };
    Some(PlainReport {
        id: report.id,
        complaint,
        reported_at: report.reported_at,
        sender: report.accused.clone(),
        sent_at: message.sent_at,
        content: content.clone(),
    })
}

fn counts(rows: &dyn View) -> Counts {
    COUNTS.get(rows, &[]).unwrap_or_default()
}

fn subject_prefix(report: &Report) -> Vec<u8> {
    match report.message() {
        Some(message) => key(&[&message.conversation.to_string(), &message.seq.0.to_string()]),
        // The name of a conversation has a colon.
        None => key(&["user", report.accused.as_str()]),
    }
}

fn subject_key(report: &Report) -> Vec<u8> {
    [subject_prefix(report), reporter_key(report)].concat()
}

fn reporter_key(report: &Report) -> Vec<u8> {
    [key(&[report.reporter.as_str()]).as_slice(), &report.id.to_be_bytes()].concat()
}

fn sender_key(report: &Report) -> Option<Vec<u8>> {
    let conversation = report.message()?.conversation.to_string();
    let prefix = key(&[report.accused.as_str(), &conversation]);
    Some([prefix.as_slice(), &report.id.to_be_bytes()].concat())
}

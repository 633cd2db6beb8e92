//! Message history import, preserving timestamps and references to other messages.
//!
//! A refused row that keeps no place lowers the sequence numbers of all later rows by one, so a
//! precomputed reference would point at the wrong message. Such a quote is left out, and the row's
//! result says so; such a reply in a thread is refused.

use std::collections::BTreeMap;

use cluster_http::Error;
use im_core::wire::pb;
use proto::{
    im::{
        ConversationId,
        id::{ClientKey, Sequence},
    },
    time::LogTime,
};
use state_chat::model::{
    command::{ChatAction, HistoryRow},
    event::ImportResult,
    limit::IMPORT_EXTRAS_MAX,
};

use super::{
    ImportBody, Importer, Row, Rows, importer::STEP, message_row, outcome, refused, with_ignored,
};
use crate::applications::require_all;

/// Imports the list `messages` into a conversation, in order, and returns each row's result.
pub(super) async fn import_messages(
    importer: &mut Importer<'_>,
    conversation: &ConversationId,
    body: &mut ImportBody,
) -> Result<Vec<pb::ImportedRow>, Error> {
    let now = importer.chat.shared.clock.now();
    let stand_ins = message_row::stand_ins(body.unread("messages"), now);
    let Rows { rows, ignored } = body.take::<pb::MessageImport>("messages")?;
    let has_times = rows.iter().flatten().any(|row| row.at > 0);
    let reader = RowReader { now, has_times };
    let action = |rows| ChatAction::ImportHistory { conversation: conversation.clone(), rows };

    let mut progress = Progress::default();
    for (row, stand_in) in rows.into_iter().zip(stand_ins) {
        if progress.must_run_before(row.as_ref().ok()) {
            let results = importer.in_batches(progress.take_waiting(), action).await?;
            progress.record(&results);
        }
        // Earlier rows may be stored by now, so a foreign name refuses only its own.
        let read = row.and_then(|row| reader.read(row, &progress)).and_then(|(row, note)| {
            require_all(&importer.reach, |visit| row.visit_names(visit))?;
            Ok((row, note))
        });
        match (read, stand_in) {
            (Ok((row, note)), _) => progress.wait(row, Remark::Note(note)),
            (Err(error), Some(row)) => progress.wait(row, Remark::Fault(error)),
            (Err(error), None) => progress.results.push(Some(refused(&error))),
        }
    }
    let results = importer.in_batches(progress.take_waiting(), action).await?;
    progress.record(&results);

    let results = progress.results.into_iter().map(Option::unwrap_or_default);
    Ok(with_ignored(results.collect(), &ignored))
}

/// What reading a row depends on.
struct RowReader {
    now: LogTime,
    has_times: bool,
}

impl RowReader {
    /// The row with its references, and what of it was left out.
    fn read(&self, row: pb::MessageImport, progress: &Progress) -> Row<(HistoryRow, String)> {
        let quoted = Reference::to_quoted(&row);
        let root = Reference::to_root(&row);
        let (mut message, extras) = message_row::read(row, self.has_times, self.now)?;
        if let Some(root) = root {
            let field = root.field("threadCmid", "options.thread");
            let seq = progress.seq_of(root).map_err(|cause| Error::field(field, cause))?;
            message.options.thread = Some(seq);
        }

        let mut note = String::new();
        if let Some(quoted) = quoted {
            let field = quoted.field("replyToCmid", "replyTo");
            match progress.seq_of(quoted) {
                Ok(seq) => message.options.reply_to = Some(seq),
                Err(cause) => note = format!("{field} was left out: {cause}"),
            }
        }
        Ok((HistoryRow::Message(Box::new(message), extras), note))
    }
}

/// How a row names another message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reference {
    /// The one of an earlier row.
    Row(ClientKey),
    /// The one with this sequence number.
    Sequence(Sequence),
}

impl Reference {
    fn new(cmid: &[u8], seq: Option<u64>) -> Option<Self> {
        let by_key = cmid.try_into().ok().map(|key| Self::Row(ClientKey(key)));
        by_key.or_else(|| seq.map(Sequence).map(Self::Sequence))
    }

    fn to_quoted(row: &pb::MessageImport) -> Option<Self> {
        Self::new(&row.reply_to_cmid, row.options.as_ref().and_then(|options| options.reply_to))
    }

    fn to_root(row: &pb::MessageImport) -> Option<Self> {
        Self::new(&row.thread_cmid, row.options.as_ref().and_then(|options| options.thread))
    }

    const fn field(self, by_key: &'static str, by_seq: &'static str) -> &'static str {
        match self {
            Self::Row(_) => by_key,
            Self::Sequence(_) => by_seq,
        }
    }
}

/// What is known of a row before its command has run.
#[derive(Debug)]
enum Remark {
    /// What of it was left out; may be empty.
    Note(String),
    /// Why it cannot be read.
    Fault(Error),
}

/// What became of the rows so far.
#[derive(Debug, Default)]
struct Progress {
    /// `None`: it waits.
    results: Vec<Option<pb::ImportedRow>>,
    /// The rows of the next command.
    waiting: Vec<HistoryRow>,
    /// Of each row that waits.
    remarks: Vec<(ClientKey, Remark)>,
    places: BTreeMap<ClientKey, Sequence>,
}

impl Progress {
    fn wait(&mut self, row: HistoryRow, remark: Remark) {
        self.remarks.push((row.key_and_time().0, remark));
        self.waiting.push(row);
        self.results.push(None);
    }

    /// Whether the next command is full, or a row names a message that has no number yet.
    fn must_run_before(&self, row: Option<&pb::MessageImport>) -> bool {
        let Some(row) = row else { return self.waiting.len() >= STEP };
        let reactions: usize = row.reacted_by.iter().map(|given| given.users.len()).sum();
        let extras = reactions + row.earlier_forms.len().max(1);
        let extras_waiting: usize = self.waiting.iter().map(HistoryRow::extras_count).sum();
        let mut named = [Reference::to_quoted(row), Reference::to_root(row)].into_iter().flatten();

        self.waiting.len() >= STEP
            || extras_waiting + extras > IMPORT_EXTRAS_MAX
            || named.any(|reference| !self.knows(reference))
    }

    fn take_waiting(&mut self) -> Vec<HistoryRow> {
        std::mem::take(&mut self.waiting)
    }

    /// Those that waited have come in, or were refused.
    fn record(&mut self, results: &[ImportResult]) {
        let open = self.results.iter_mut().filter(|result| result.is_none());
        for (slot, ((key, remark), result)) in open.zip(self.remarks.drain(..).zip(results)) {
            let result = outcome(result);
            self.places.extend(place_of(&result).map(|seq| (key, Sequence(seq))));
            *slot = Some(match remark {
                Remark::Fault(error) => {
                    pb::ImportedRow { kept_seq: result.kept_seq, ..refused(&error) }
                }
                Remark::Note(message) if result.outcome == "created" => {
                    pb::ImportedRow { message, ..result }
                }
                Remark::Note(_) => result,
            });
        }
    }

    /// Whether no row that waits can change which message is meant.
    fn knows(&self, reference: Reference) -> bool {
        match reference {
            Reference::Row(key) => self.places.contains_key(&key),
            Reference::Sequence(seq) => {
                let first = self.results.iter().flatten().find_map(place_of);
                first.is_some_and(|first| seq.0 < first) || self.waiting.is_empty()
            }
        }
    }

    /// The message's sequence number, or why it is unknown.
    fn seq_of(&self, reference: Reference) -> Result<Sequence, String> {
        match reference {
            Reference::Row(key) => {
                self.places.get(&key).copied().ok_or_else(|| {
                    "no earlier row of this request imported such a message".to_owned()
                })
            }
            Reference::Sequence(seq) if self.moved_from().is_some_and(|from| seq.0 >= from) => {
                Err(format!(
                    "a row before this one was refused, so that {seq} may be another message; name it by its cmid"
                ))
            }
            Reference::Sequence(seq) => Ok(seq),
        }
    }

    /// The sequence number that the first row without a place would have.
    fn moved_from(&self) -> Option<u64> {
        let has_none =
            |result: &Option<_>| result.as_ref().is_some_and(|result| place_of(result).is_none());
        let (before, after) = self.results.split_at(self.results.iter().position(has_none)?);
        let next = before.iter().flatten().rev().find_map(place_of).map(|seq| seq + 1);
        next.or_else(|| after.iter().flatten().find_map(place_of))
    }
}

fn place_of(result: &pb::ImportedRow) -> Option<u64> {
    result.seq.or(result.kept_seq)
}

#[cfg(test)]
mod tests {
    use proto::{
        im::{
            Reject,
            id::{ClientKey, Sequence},
        },
        time::LogTime,
    };
    use state_chat::model::{command::HistoryRow, event::ImportResult};

    use super::{Progress, Reference, Remark};

    const fn key(number: u8) -> ClientKey {
        ClientKey([number; 16])
    }

    fn wait(progress: &mut Progress, number: u8, note: &str) {
        let row = HistoryRow::Unreadable { key: key(number), at: LogTime(1) };
        progress.wait(row, Remark::Note(note.to_owned()));
    }

    fn after(results: &[ImportResult]) -> Progress {
        let mut progress = Progress::default();
        (0..).take(results.len()).for_each(|number| wait(&mut progress, number, ""));
        progress.take_waiting();
        progress.record(results);
        progress
    }

    const fn placed(seq: u64) -> ImportResult {
        ImportResult::Placed { seq: Sequence(seq), known: false }
    }

    #[test]
    fn a_reply_is_never_tied_to_another_message_than_was_meant() {
        let numbered = |seq| Reference::Sequence(Sequence(seq));
        let done = after(&[placed(8), ImportResult::Refused(Reject::OutOfOrder), placed(9)]);
        assert_eq!(done.seq_of(numbered(7)), Ok(Sequence(7)));
        assert_eq!(done.seq_of(numbered(8)), Ok(Sequence(8)));
        assert!(done.seq_of(numbered(9)).unwrap_err().contains("cmid"), "it was counted as 10");
        assert_eq!(done.seq_of(Reference::Row(key(2))), Ok(Sequence(9)));
        assert!(done.seq_of(Reference::Row(key(1))).is_err(), "it was refused");

        let first = after(&[ImportResult::Refused(Reject::OutOfOrder), placed(1)]);
        assert!(first.seq_of(numbered(1)).is_err());
        assert_eq!(after(&[placed(1)]).seq_of(numbered(1)), Ok(Sequence(1)));
    }

    #[test]
    fn what_was_left_out_is_said_in_the_row() {
        let mut done = after(&[placed(1)]);
        assert!(done.knows(Reference::Sequence(Sequence(1))));
        wait(&mut done, 5, "left out");
        assert!(!done.knows(Reference::Sequence(Sequence(2))), "it may be the one that waits");
        done.record(&[placed(2)]);
        assert_eq!(done.results[1].as_ref().unwrap().message, "left out");
    }
}

//! Message history import, preserving timestamps and reply references.
//!
//! A rejected row lowers the sequence numbers of all later rows by one, so a precomputed reference
//! would point at the wrong message. Such a reply is imported without its reference, and the row's
//! result says so.

use std::collections::BTreeMap;

use im_core::{
    requests::{self, time},
    wire::pb,
};
use platform_http::Error;
use proto::{
    im::{
        ConversationId,
        command::{Action, ImportedMessage},
        id::{ClientKey, Sequence},
    },
    time::LogTime,
};

use super::{
    handle::Row,
    import::{STEP, in_batches, outcome, refused},
};
use crate::Chat;

/// Imports messages into a conversation, in order, and returns each row's result.
pub(super) async fn import_messages(
    chat: &Chat,
    conversation: &ConversationId,
    given: Vec<Row<pb::MessageImport>>,
) -> Result<Vec<pb::ImportedRow>, Error> {
    let now = chat.shared.clock.now();
    let has_times = given.iter().flatten().any(|one| one.at > 0);
    let mut done = Rows::default();
    let mut waiting: Vec<ImportedMessage> = Vec::new();
    let step = |messages| Action::ImportMessages { conversation: conversation.clone(), messages };
    for row in given {
        let answers = row.as_ref().ok().and_then(ReplyTarget::of);
        // The reply's target has a sequence number only once it is imported.
        if waiting.len() >= STEP || answers.as_ref().is_some_and(|answers| !done.knows(answers)) {
            let keys: Vec<ClientKey> = waiting.iter().map(|message| message.key).collect();
            let outcomes = in_batches(chat, std::mem::take(&mut waiting), step).await?;
            done.fill(keys, outcomes.iter().map(outcome));
        }
        match row.and_then(|one| sent(one, has_times, now)) {
            Ok(mut message) => {
                let note = answers.map(|answers| done.place(&answers)).transpose();
                message.options.reply_to = note.as_ref().ok().copied().flatten();
                done.wait(note.err());
                waiting.push(message);
            }
            Err(error) => done.rows.push(Some(refused(&error))),
        }
    }
    let keys: Vec<ClientKey> = waiting.iter().map(|message| message.key).collect();
    let outcomes = in_batches(chat, waiting, step).await?;
    done.fill(keys, outcomes.iter().map(outcome));
    Ok(done.rows.into_iter().map(Option::unwrap_or_default).collect())
}

/// A message as it was sent, without its reply reference.
fn sent(one: pb::MessageImport, has_times: bool, now: LogTime) -> Row<ImportedMessage> {
    if has_times && one.at == 0 {
        // It would be the newest of all, and every later row out of order.
        return Err(Error::field("at", "this is missing, and other rows have it"));
    }
    if !one.reply_to_cmid.is_empty() {
        requests::key("replyToCmid", &one.reply_to_cmid)?;
    }
    if one.options.as_ref().is_some_and(|options| options.thread.is_some()) {
        return Err(Error::field("options.thread", "threads cannot be imported"));
    }
    let options = one.options.map(|options| pb::Options { reply_to: None, ..options });
    Ok(ImportedMessage {
        sender: requests::id("sender", &one.sender)?,
        key: requests::key("cmid", &one.cmid)?,
        at: time::past("at", one.at, now)?,
        content: requests::read_content(one.content)?,
        options: requests::read_options(options)?,
    })
}

/// The message that another one replies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ReplyTarget {
    /// The one of an earlier row.
    Row(ClientKey),
    /// The one with this sequence number.
    Sequence(Sequence),
}

impl ReplyTarget {
    fn of(one: &pb::MessageImport) -> Option<Self> {
        if let Ok(key) = one.reply_to_cmid.as_ref().try_into() {
            return Some(Self::Row(ClientKey(key)));
        }
        one.options.as_ref()?.reply_to.map(Sequence).map(Self::Sequence)
    }
}

/// What became of the rows so far.
#[derive(Debug, Default)]
struct Rows {
    /// `None`: it waits.
    rows: Vec<Option<pb::ImportedRow>>,
    /// What was left out of those that wait.
    notes: BTreeMap<usize, String>,
    places: BTreeMap<ClientKey, Sequence>,
}

impl Rows {
    fn wait(&mut self, note: Option<String>) {
        self.notes.extend(note.map(|note| (self.rows.len(), note)));
        self.rows.push(None);
    }

    /// Those that wait have come in, or were refused.
    fn fill(&mut self, keys: Vec<ClientKey>, outcomes: impl Iterator<Item = pb::ImportedRow>) {
        let waiting = self.rows.iter_mut().enumerate().filter(|(_, row)| row.is_none());
        for ((index, row), (key, mut outcome)) in waiting.zip(keys.into_iter().zip(outcomes)) {
            self.places.extend(outcome.seq.map(|seq| (key, Sequence(seq))));
            if let Some(note) = self.notes.remove(&index).filter(|_| outcome.outcome == "created") {
                outcome.message = note;
            }
            *row = Some(outcome);
        }
    }

    /// Whether no row that waits can change which message is meant.
    fn knows(&self, answered: &ReplyTarget) -> bool {
        match answered {
            ReplyTarget::Row(key) => self.places.contains_key(key),
            ReplyTarget::Sequence(seq) => {
                let first = self.rows.iter().flatten().find_map(|row| row.seq);
                first.is_some_and(|first| seq.0 < first) || self.rows.iter().all(Option::is_some)
            }
        }
    }

    /// The target's sequence number, or why it is unknown.
    fn place(&self, answered: &ReplyTarget) -> Result<Sequence, String> {
        match answered {
            ReplyTarget::Row(key) => self.places.get(key).copied().ok_or_else(|| {
                "replyToCmid was left out: no earlier row imported such a message".to_owned()
            }),
            ReplyTarget::Sequence(seq) if self.moved_from().is_some_and(|from| seq.0 >= from) => {
                Err(format!(
                    "replyTo was left out: a row before this one was refused, so that {seq} may be another message; name it by replyToCmid"
                ))
            }
            ReplyTarget::Sequence(seq) => Ok(*seq),
        }
    }

    /// The sequence number that the first refused row would have.
    fn moved_from(&self) -> Option<u64> {
        let is_refused = |row: &Option<pb::ImportedRow>| {
            row.as_ref().is_some_and(|row| row.outcome == "refused")
        };
        let (before, after) = self.rows.split_at(self.rows.iter().position(is_refused)?);
        let seq = |row: &Option<pb::ImportedRow>| row.as_ref().and_then(|row| row.seq);
        let next = before.iter().rev().find_map(seq).map(|seq| seq + 1);
        next.or_else(|| after.iter().find_map(seq))
    }
}

#[cfg(test)]
mod tests {
    use im_core::wire::pb;
    use proto::{
        im::{
            Reject,
            event::ImportResult,
            id::{ClientKey, Sequence},
        },
        time::LogTime,
    };

    use super::{ReplyTarget, Rows, outcome, sent};

    const fn key(number: u8) -> ClientKey {
        ClientKey([number; 16])
    }

    fn rows(outcomes: &[ImportResult]) -> Rows {
        let mut rows = Rows::default();
        outcomes.iter().for_each(|_| rows.wait(None));
        let keys = (0..).map(key).take(outcomes.len()).collect();
        rows.fill(keys, outcomes.iter().map(outcome));
        rows
    }

    const fn placed(seq: u64) -> ImportResult {
        ImportResult::Placed { seq: Sequence(seq), known: false }
    }

    #[test]
    fn a_reply_is_never_tied_to_another_message_than_was_meant() {
        let done = rows(&[placed(8), ImportResult::Refused(Reject::OutOfOrder), placed(9)]);
        let place = |seq| done.place(&ReplyTarget::Sequence(Sequence(seq)));
        assert_eq!((place(7), place(8)), (Ok(Sequence(7)), Ok(Sequence(8))));
        assert!(place(9).unwrap_err().contains("replyToCmid"), "it was counted as 10");
        assert_eq!(done.place(&ReplyTarget::Row(key(2))), Ok(Sequence(9)));
        assert!(done.place(&ReplyTarget::Row(key(1))).is_err(), "it was refused");
        let first = rows(&[ImportResult::Refused(Reject::OutOfOrder), placed(1)]);
        assert!(first.place(&ReplyTarget::Sequence(Sequence(1))).is_err());
        assert_eq!(rows(&[placed(1)]).place(&ReplyTarget::Sequence(Sequence(1))), Ok(Sequence(1)));
    }

    #[test]
    fn what_was_left_out_is_said_in_the_row() {
        let mut done = rows(&[placed(1)]);
        assert!(done.knows(&ReplyTarget::Sequence(Sequence(1))));
        done.wait(Some("left out".to_owned()));
        assert!(!done.knows(&ReplyTarget::Sequence(Sequence(2))), "it may be the one that waits");
        done.fill(vec![key(5)], [outcome(&placed(2))].into_iter());
        assert_eq!(done.rows[1].as_ref().unwrap().message, "left out");
    }

    #[test]
    fn a_row_without_a_time_among_others_is_refused() {
        let one = pb::MessageImport { sender: "ada".to_owned(), ..pb::MessageImport::default() };
        let refused = sent(one, true, LogTime(1)).unwrap_err().to_string();
        assert!(refused.contains("at: this is missing"), "{refused}");
    }
}

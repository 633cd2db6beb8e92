//! Compares the index with the rows, for the conversations that changed since a time.
//!
//! Commands go on meanwhile. Their changes are written after whatever was read from the rows before
//! them, so the newest text always wins.

use std::ops::RangeInclusive;

use proto::{
    im::{ConversationId, Sequence},
    time::LogTime,
};
use state_chat::{ConversationExtent, model::Body};

use crate::{
    feed::BATCH_BYTES,
    indexer::{Interruption, Writer},
    update::Update,
};

/// Rows of one read. Commands wait for a read, so it is short.
const READ_ROWS: u16 = 256;
/// Messages of a conversation whose versions are in memory at once.
const WINDOW_MESSAGES: u64 = 1 << 18;

pub(crate) fn run(writer: &mut Writer<'_>, since: LogTime) -> Result<(), Interruption> {
    let hasher = writer.snapshot.hasher;
    // Listed first: a conversation that begins later may be missed below, and is not dismissed.
    let mut unseen = writer.snapshot.conversations()?;
    let mut comparison = Comparison { writer, update: Update::new(hasher) };

    comparison.compare_chosen(|extent, hash| {
        unseen.remove(&hash);
        extent.changed_at >= since
    })?;
    if unseen.is_empty() {
        return Ok(());
    }

    for dismissed in &unseen {
        comparison.update.remove_below(*dismissed, Sequence(u64::MAX));
    }
    comparison.write()?;
    // After a crash the files may be ahead of the rows, so one of these may have begun meanwhile.
    comparison.compare_chosen(|_, hash| unseen.contains(&hash))
}

struct Comparison<'a, 'b> {
    writer: &'a mut Writer<'b>,
    update: Update,
}

impl Comparison<'_, '_> {
    /// Goes through the conversations of the rows, and brings those up to date that are chosen.
    fn compare_chosen(
        &mut self,
        mut is_chosen: impl FnMut(&ConversationExtent, u64) -> bool,
    ) -> Result<(), Interruption> {
        let mut after: Option<ConversationId> = None;
        loop {
            let limit = READ_ROWS.into();
            let extents =
                self.writer.read(|rows| rows.conversation_extents(after.as_ref(), limit))?;
            let Some(last) = extents.last() else { return self.write() };
            after = Some(last.conversation.clone());

            for extent in &extents {
                let hash = self.writer.snapshot.hasher.conversation(&extent.conversation);
                if is_chosen(extent, hash) {
                    self.compare(extent, hash)?;
                }
            }
            self.write_if_due()?;
        }
    }

    fn compare(&mut self, extent: &ConversationExtent, hash: u64) -> Result<(), Interruption> {
        let first = *extent.seqs.start();
        if first > Sequence(1) {
            self.update.remove_below(hash, first);
        }

        for window in pieces(&extent.seqs, WINDOW_MESSAGES) {
            let mut indexed = self.writer.snapshot.versions(hash, &window)?;
            for seqs in pieces(&window, READ_ROWS.into()) {
                let messages =
                    self.writer.read(|rows| rows.stored_messages(&extent.conversation, &seqs))?;
                for message in messages.iter().filter(|row| matches!(row.body, Body::Content(_))) {
                    match indexed.remove(&message.seq) {
                        Some(version) if version == Some((message.at, message.edits.into())) => {}
                        Some(_) => {
                            self.update.remove(hash, message.seq);
                            self.update.add(hash, message);
                        }
                        None => self.update.add(hash, message),
                    }
                }
                self.write_if_due()?;
            }
            indexed.into_keys().for_each(|gone| self.update.remove(hash, gone));
        }
        Ok(())
    }

    fn write_if_due(&mut self) -> Result<(), Interruption> {
        if self.update.bytes >= BATCH_BYTES || self.writer.is_due()? {
            self.write()?;
            self.writer.do_due_work()?;
        }
        Ok(())
    }

    fn write(&mut self) -> Result<(), Interruption> {
        let empty = Update::new(self.writer.snapshot.hasher);
        self.writer.write_found(std::mem::replace(&mut self.update, empty))
    }
}

/// A range in pieces of at most `length`.
fn pieces(
    range: &RangeInclusive<Sequence>,
    length: u64,
) -> impl Iterator<Item = RangeInclusive<Sequence>> + use<> {
    let end = range.end().0;
    std::iter::successors(Some(range.start().0), move |start| start.checked_add(length))
        .take_while(move |start| *start <= end)
        .map(move |start| Sequence(start)..=Sequence(end.min(start.saturating_add(length - 1))))
}

//! The changes that wait, and messages as those show them.

use sdk_core::{
    model::{Message, WaitingChange},
    pb,
    record::ChangeRecord,
};

use crate::{Store, StoreError, rows::int};

impl Store {
    /// The changes that the server does not have yet, the oldest first.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn waiting_changes(&self) -> Result<Vec<WaitingChange>, StoreError> {
        let records: Vec<ChangeRecord> =
            self.records("SELECT record FROM changes ORDER BY position", [])?;
        let waiting = records.into_iter().filter(|record| record.outcome.is_none());
        Ok(waiting.filter_map(WaitingChange::from_outbox).collect())
    }

    /// A message of the cache as the user sees it. `None` if nothing of it is shown.
    pub(crate) fn show_message(
        &self,
        conversation: &str,
        message: pb::Message,
    ) -> Result<Option<Message>, StoreError> {
        let changed = self.apply_changes(conversation, message)?;
        Ok(changed.and_then(|message| Message::from_history(&self.user, conversation, message)))
    }

    /// A message of the cache as it will be after the changes that wait. `None`: hidden.
    pub(crate) fn apply_changes(
        &self,
        conversation: &str,
        message: pb::Message,
    ) -> Result<Option<pb::Message>, StoreError> {
        let sql = "SELECT record FROM changes WHERE conversation = ? AND seq = ? ORDER BY position";
        let changes: Vec<ChangeRecord> = self.records(sql, (conversation, int(message.seq)))?;
        let apply = |message, change: &ChangeRecord| change.apply_to_message(&self.user, message);
        Ok(changes.iter().try_fold(message, apply))
    }

    /// How many messages of a conversation the waiting changes hide, at most.
    pub(crate) fn count_changes(&self, conversation: &str) -> Result<usize, StoreError> {
        let sql = "SELECT count(*) FROM changes WHERE conversation = ?";
        let count: u32 =
            self.connection.prepare_cached(sql)?.query_row([conversation], |row| row.get(0))?;
        Ok(count as usize)
    }
}

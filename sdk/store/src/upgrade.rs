//! Brings the file of a released version to the present one, with its whole cache.

use sdk_core::{pb, record::ConversationRecord};

use crate::{Store, StoreError, rows::decode};

/// The version that release 0.3.0 writes.
pub(crate) const CACHE_VERSION_0_3: i32 = 2;
/// So many messages are in memory at once.
const PAGE: i64 = 500;

const SCHEMA_AFTER_0_3: &str = "
    ALTER TABLE conversations ADD COLUMN thread_unread INTEGER NOT NULL DEFAULT 0;
    CREATE INDEX conversations_thread_unread ON conversations (thread_unread)
    WHERE listed AND thread_unread > 0;";

impl Store {
    /// Writes every record again, inside the caller's transaction. That fills the new column, folds
    /// the texts by the present rules, and strips what 0.3.0 kept of removed messages.
    pub(crate) fn upgrade_from_0_3(&self) -> Result<(), StoreError> {
        self.connection.execute_batch(SCHEMA_AFTER_0_3)?;
        for record in self.records::<ConversationRecord>("SELECT record FROM conversations", [])? {
            self.put_conversation(&record)?;
        }

        let sql = "SELECT record, conversation, id FROM messages WHERE id > ? ORDER BY id LIMIT ?";
        let mut after = 0;
        loop {
            let page: Vec<(pb::Message, String, i64)> =
                self.rows(sql, [after, PAGE], |row| Ok((decode(row)?, row.get(1)?, row.get(2)?)))?;
            if page.is_empty() {
                return Ok(());
            }

            for (message, conversation, id) in page {
                self.put_message(&conversation, &message)?;
                after = id;
            }
        }
    }
}

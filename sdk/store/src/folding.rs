//! The column in which search looks. Its rules are the server's, in `proto`.

use proto::folding::{VERSION, searchable, without_marks};
use sdk_core::{model::Content, pb};

use crate::{
    Store, StoreError,
    rows::{decode, int},
};

/// Messages that are in memory at once while all are folded again.
const BATCH_MESSAGES: usize = 500;

/// What is stored of a content: its folded text, and then that without marks if it has any. So a
/// word without accents matches letters with and without them, and one with accents only its own.
pub(crate) fn search_text(content: Option<&pb::Content>) -> String {
    let folded = match content.and_then(|content| content.kind.as_ref()) {
        Some(pb::content::Kind::Tip(tip)) if tip.kind == "renamed" => searchable(&tip.value),
        _ => {
            let mut words = vec![Content::from(content.cloned()).plain_text()];
            words.extend(Content::attachments_of(content).iter().map(Content::plain_text));
            searchable(&words.join("\n"))
        }
    };
    let plain = without_marks(&folded);
    if plain == folded { folded } else { format!("{folded}\n{plain}") }
}

impl Store {
    /// Folds all messages again, if the file has them by other rules. Its history stays.
    pub(crate) fn renew_folding(&self) -> Result<(), StoreError> {
        // It outlives the cache, since whatever fills that again has these rules.
        self.execute("CREATE TABLE IF NOT EXISTS folding (rules INTEGER, unicode INTEGER)", [])?;
        if self.exists("SELECT 1 FROM folding WHERE rules = ? AND unicode = ?", VERSION)? {
            return Ok(());
        }

        let transaction = self.connection.unchecked_transaction()?;
        let mut after = Some(i64::MIN);
        while let Some(id) = after {
            after = self.fold_batch(id)?;
        }
        self.execute("DELETE FROM folding", [])?;
        self.execute("INSERT INTO folding VALUES (?, ?)", VERSION)?;
        transaction.commit()?;
        self.empty_log()
    }

    /// Folds some messages that follow an id, and returns the id of the last.
    fn fold_batch(&self, after: i64) -> Result<Option<i64>, StoreError> {
        let sql = "SELECT record, id FROM messages WHERE id > ? ORDER BY id LIMIT ?";
        let texts: Vec<(i64, String)> = self.rows(sql, (after, int(BATCH_MESSAGES)), |row| {
            let message: pb::Message = decode(row)?;
            Ok((row.get(1)?, search_text(message.content.as_ref())))
        })?;

        for (id, text) in &texts {
            self.execute("UPDATE messages SET text = ?2 WHERE id = ?1 AND text != ?2", (id, text))?;
        }
        Ok(texts.last().map(|(id, _)| *id))
    }
}

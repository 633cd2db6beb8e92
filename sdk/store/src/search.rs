//! Search in the stored messages.

use proto::folding::terms_of;
use rusqlite::{params_from_iter, types::Value};
use sdk_core::model::Message;

use crate::{
    Store, StoreError,
    rows::{decode, int},
};

/// The index holds trigrams, so a shorter word is found by reading the messages.
const INDEXED_CHARS_MIN: usize = 3;

impl Store {
    /// The newest `count` messages that have all of `words`, whole or as parts of longer ones.
    /// Case does not matter, and a word without accents also matches one with them. Words between
    /// quotation marks are a phrase.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn search(
        &self,
        words: &str,
        conversation: Option<&str>,
        count: usize,
    ) -> Result<Vec<Message>, StoreError> {
        let terms = terms_of(words);
        let is_indexed = |term: &&str| term.chars().count() >= INDEXED_CHARS_MIN;
        let (long, short): (Vec<&str>, Vec<&str>) =
            terms.iter().map(String::as_str).partition(is_indexed);
        if long.is_empty() && short.is_empty() {
            return Ok(Vec::new());
        }

        let mut sql = String::from("SELECT record, conversation FROM messages WHERE shown");
        let mut values: Vec<Value> = Vec::new();
        let mut require = |condition: &str, value: String| {
            sql.extend([" AND ", condition]);
            values.push(value.into());
        };

        if !long.is_empty() {
            let phrases: Vec<String> = long.into_iter().map(phrase).collect();
            require("id IN (SELECT rowid FROM message_index(?))", phrases.join(" "));
        }
        for word in short {
            require("instr(text, ?)", word.to_owned());
        }
        if let Some(conversation) = conversation {
            require("conversation = ?", conversation.to_owned());
        }
        sql.push_str(" ORDER BY at DESC, seq DESC LIMIT ?");

        // A limit spares sorting all hits, but any number of them may be a blocked user's.
        let viewer = self.viewer()?;
        values.push(if viewer.blocked.is_empty() { int(count) } else { i64::MAX }.into());

        let mut messages = self.first_rows(&sql, params_from_iter(values), count, |row| {
            let conversation: String = row.get(1)?;
            let message = self.apply_changes(&conversation, decode(row)?)?;
            Ok(message.and_then(|message| viewer.whole(&conversation, message)))
        })?;
        self.add_details(&mut messages)?;
        Ok(messages)
    }
}

/// A word as FTS5's string, in which nothing is an operator.
fn phrase(word: &str) -> String {
    format!("\"{}\"", word.replace('"', "\"\""))
}

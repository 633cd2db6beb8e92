//! A message as a document: its terms without positions, a few columns, and no stored text.

use std::hash::{DefaultHasher, Hash, Hasher};

use proto::im::{ConversationId, UserId};
use state_chat::model::Message;
use tantivy::schema::{
    FAST, Field, INDEXED, IndexRecordOption, Schema, TextFieldIndexing, TextOptions,
};

/// Only a name in the files: the terms are made by [`crate::terms`].
const TOKENIZER: &str = "terms";
pub(crate) const TEXT: Field = Field::from_field_id(0);
pub(crate) const CONVERSATION: Field = Field::from_field_id(1);
pub(crate) const SEQ: Field = Field::from_field_id(2);
pub(crate) const AT: Field = Field::from_field_id(3);
pub(crate) const EDITS: Field = Field::from_field_id(4);
pub(crate) const SENDER: Field = Field::from_field_id(5);

/// The names of the fields from [`CONVERSATION`] on.
pub(crate) const COLUMNS: [&str; 5] = ["conversation", "seq", "at", "edits", "sender"];

/// The fields, in the order of their ids.
pub(crate) fn schema() -> Schema {
    let terms = TextFieldIndexing::default()
        .set_tokenizer(TOKENIZER)
        .set_index_option(IndexRecordOption::Basic)
        .set_fieldnorms(false);

    let mut schema = Schema::builder();
    schema.add_text_field("text", TextOptions::default().set_indexing_options(terms));
    let [conversation, others @ ..] = COLUMNS;
    schema.add_u64_field(conversation, INDEXED | FAST);
    for column in others {
        schema.add_u64_field(column, FAST);
    }
    schema.build()
}

/// Turns ids into numbers. It has a secret salt, so that nobody can choose a group's id to collide
/// with another conversation.
#[derive(Clone, Copy, Debug)]
pub(crate) struct IdHasher {
    pub(crate) salt: u64,
}

impl IdHasher {
    fn hash(self, id: &impl Hash) -> u64 {
        let mut hasher = DefaultHasher::new();
        (self.salt, id).hash(&mut hasher);
        hasher.finish()
    }

    pub(crate) fn conversation(self, conversation: &ConversationId) -> u64 {
        self.hash(conversation)
    }

    /// Two bytes: a collision only costs reading a row.
    pub(crate) fn sender(self, sender: Option<&UserId>) -> u64 {
        self.hash(&sender) >> 48
    }

    /// Differs if a program hashes in another way, which another version of Rust may do.
    pub(crate) fn probe(self) -> u64 {
        self.hash(&"g:probe".parse::<ConversationId>().ok())
    }
}

/// A message's values of [`COLUMNS`].
pub(crate) fn row(hasher: IdHasher, conversation: u64, message: &Message) -> [u64; COLUMNS.len()] {
    let sender = hasher.sender(message.sender.as_ref());
    [conversation, message.seq.0, message.at.0, message.edits.into(), sender]
}

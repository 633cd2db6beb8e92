//! A message as a document: its terms without positions, a few columns, and no stored text.

use std::hash::{DefaultHasher, Hash, Hasher};

use proto::im::{ConversationId, Message, UserId};
use tantivy::{
    TantivyDocument,
    schema::{FAST, Field, INDEXED, IndexRecordOption, Schema, TextFieldIndexing, TextOptions},
};

pub(crate) const TOKENIZER: &str = "terms";
pub(crate) const TEXT: Field = Field::from_field_id(0);
pub(crate) const CONVERSATION: Field = Field::from_field_id(1);
pub(crate) const SEQ: Field = Field::from_field_id(2);
pub(crate) const AT: Field = Field::from_field_id(3);
pub(crate) const EDITS: Field = Field::from_field_id(4);
pub(crate) const SENDER: Field = Field::from_field_id(5);

/// What a document needs beside its text, in bytes.
const COLUMN_BYTES: usize = 48;

/// The fields, in the order of their ids.
pub(crate) fn schema() -> Schema {
    let terms = TextFieldIndexing::default()
        .set_tokenizer(TOKENIZER)
        .set_index_option(IndexRecordOption::Basic)
        .set_fieldnorms(false);

    let mut schema = Schema::builder();
    schema.add_text_field("text", TextOptions::default().set_indexing_options(terms));
    schema.add_u64_field("conversation", INDEXED | FAST);
    for column in ["seq", "at", "edits", "sender"] {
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

/// The document of a message, with its plain text.
pub(crate) fn document(
    hasher: IdHasher,
    conversation: u64,
    message: &Message,
    text: &str,
) -> TantivyDocument {
    let mut document = TantivyDocument::with_capacity(text.len() + COLUMN_BYTES);
    document.add_text(TEXT, text);
    document.add_u64(CONVERSATION, conversation);
    document.add_u64(SEQ, message.seq.0);
    document.add_u64(AT, message.at.0);
    document.add_u64(EDITS, message.edits.into());
    document.add_u64(SENDER, hasher.sender(message.sender.as_ref()));
    document
}

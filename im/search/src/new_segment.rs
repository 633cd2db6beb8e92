//! A segment of tantivy, inverted here and written with tantivy's serializers.
//!
//! tantivy's own writer takes terms of any length, so it copies, hashes and compares each as bytes,
//! on a thread of its own. A message has about as many terms as characters, and ours are numbers.

use std::{
    collections::HashMap,
    hash::{BuildHasher, Hash, Hasher},
    io, iter,
};

use proto::im::Message;
use tantivy::{
    DocId, Document, Segment, SegmentMeta,
    columnar::{ColumnType, ColumnarWriter},
    directory::TerminatingWrite as _,
    fieldnorm::FieldNormsSerializer,
    index::SegmentComponent,
    postings::InvertedIndexSerializer,
    schema::{Field, OwnedValue},
    store::StoreWriter,
};

use crate::{
    schema::{self, COLUMNS, IdHasher},
    terms::{self, TextTerm},
};

/// Messages on their way into one segment. Each is a document, numbered as it is added.
pub(crate) struct NewSegment {
    hasher: IdHasher,
    documents: DocId,
    text: Postings<TextTerm>,
    conversations: Postings<u64>,
    /// For each document, its values of [`COLUMNS`].
    rows: Vec<[u64; COLUMNS.len()]>,
}

impl NewSegment {
    pub(crate) fn new(hasher: IdHasher) -> Self {
        Self {
            hasher,
            documents: 0,
            text: Postings::new(hasher.salt),
            conversations: Postings::new(hasher.salt),
            rows: Vec::new(),
        }
    }

    /// Adds a message with its plain text.
    pub(crate) fn add(&mut self, conversation: u64, message: &Message, text: &str) {
        let document = self.documents;
        self.documents += 1;

        terms::each_term(text, |term| self.text.add(term, document));
        self.conversations.add(conversation, document);
        self.rows.push(schema::row(self.hasher, conversation, message));
    }

    /// Writes and syncs its files, unless it is empty. They count once a commit names them.
    pub(crate) fn write(self, index: &tantivy::Index) -> tantivy::Result<Option<SegmentMeta>> {
        if self.documents == 0 {
            return Ok(None);
        }
        let segment = index.new_segment().with_max_doc(self.documents);
        self.write_columns(&segment)?;
        self.write_placeholders(&segment)?;

        let mut inverted = InvertedIndexSerializer::open(&segment)?;
        self.text.write(&mut inverted, schema::TEXT, TextTerm::text)?;
        self.conversations.write(&mut inverted, schema::CONVERSATION, u64::to_be_bytes)?;
        inverted.close()?;

        segment.meta().untrack_temp_docstore();
        Ok(Some(segment.meta().clone()))
    }

    fn write_columns(&self, segment: &Segment) -> tantivy::Result<()> {
        let mut columns = ColumnarWriter::default();
        for name in COLUMNS {
            // It would take small numbers for signed ones.
            columns.record_column_type(name, ColumnType::U64, false);
        }
        for (document, row) in (0..).zip(&self.rows) {
            for (name, value) in COLUMNS.iter().zip(row) {
                columns.record_numerical(document, name, *value);
            }
        }

        let mut file = segment.open_write(SegmentComponent::FastFields)?;
        columns.serialize(self.documents, None, &mut file)?;
        Ok(file.terminate()?)
    }

    /// Writes the lengths of fields and the stored documents. No search reads them, but merges do.
    fn write_placeholders(&self, segment: &Segment) -> tantivy::Result<()> {
        let file = segment.open_write(SegmentComponent::FieldNorms)?;
        let mut lengths = FieldNormsSerializer::from_write(file)?;
        lengths.serialize_field(schema::CONVERSATION, &vec![1; self.rows.len()])?;
        lengths.close()?;

        let settings = segment.index().settings();
        let schema = segment.schema();
        let mut store = StoreWriter::new(
            segment.open_write(SegmentComponent::Store)?,
            settings.docstore_compression,
            settings.docstore_blocksize,
            settings.docstore_compress_dedicated_thread,
        )?;
        for _ in 0..self.documents {
            store.store(&EmptyDocument, &schema)?;
        }
        Ok(store.close()?)
    }
}

/// The documents of each term of a field, ascending.
struct Postings<T>(HashMap<T, Vec<DocId>, TermHasher>);

impl<T: Copy + Hash + Ord> Postings<T> {
    fn new(salt: u64) -> Self {
        Self(HashMap::with_hasher(TermHasher(salt)))
    }

    fn add(&mut self, term: T, document: DocId) {
        let documents = self.0.entry(term).or_default();
        if documents.last() != Some(&document) {
            documents.push(document);
        }
    }

    /// `to_bytes` must keep the order of the terms.
    fn write<B: AsRef<[u8]>>(
        self,
        inverted: &mut InvertedIndexSerializer,
        field: Field,
        to_bytes: impl Fn(T) -> B,
    ) -> io::Result<()> {
        let mut postings: Vec<_> = self.0.into_iter().collect();
        postings.sort_unstable_by_key(|(term, _)| *term);
        let tokens = postings.iter().map(|(_, documents)| documents.len() as u64).sum();

        let mut serializer = inverted.new_field(field, tokens, None)?;
        for (term, documents) in postings {
            serializer.new_term_without_freq(to_bytes(term).as_ref())?;
            for document in documents {
                serializer.write_doc(document, 0, &[]);
            }
            serializer.close_term()?;
        }
        serializer.close()
    }
}

/// Hashes a number with one multiplication, where SipHash would cost more than all the rest. It
/// begins with the index's secret salt, so that nobody can choose terms that collide.
#[derive(Clone, Copy)]
struct TermHasher(u64);

impl BuildHasher for TermHasher {
    type Hasher = Self;

    fn build_hasher(&self) -> Self {
        *self
    }
}

impl Hasher for TermHasher {
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u64(u64::from(*byte));
        }
    }

    #[expect(clippy::cast_possible_truncation, reason = "both halves are used")]
    fn write_u64(&mut self, number: u64) {
        // The golden ratio has no pattern in its bits.
        let product = u128::from(self.0 ^ number) * 0x9e37_79b9_7f4a_7c15;
        self.0 = (product >> 64) as u64 ^ product as u64;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

/// What is stored of a message. It is also the document type of tantivy's writer, which is given
/// none, but fills a queue with room for 40 000.
pub(crate) struct EmptyDocument;

impl Document for EmptyDocument {
    type Value<'a> = &'a OwnedValue;
    type FieldsValuesIter<'a> = iter::Empty<(Field, &'a OwnedValue)>;

    fn iter_fields_and_values(&self) -> Self::FieldsValuesIter<'_> {
        iter::empty()
    }
}

//! A segment of tantivy, inverted here and written with tantivy's serializers.
//!
//! tantivy's own writer takes terms of any length, so it copies, hashes and compares each as bytes,
//! on a thread of its own. A message has about as many terms as characters, and ours are numbers.

use std::{
    collections::HashMap,
    hash::{BuildHasher, Hash, Hasher},
    io, iter,
};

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
    schema::{self, COLUMNS},
    terms::{self, TextTerm},
};

/// A segment is written when its postings take so much memory. A usual batch takes half of it, but
/// texts in which no term repeats take dozens of times their size.
const POSTINGS_BYTES_MAX: usize = 32 << 20;
/// About what a term takes in the table, with its list, and again while the terms are sorted.
const TERM_BYTES: usize = 128;
/// What a document takes in a term's list, which may be half empty.
const POSTING_BYTES: usize = 2 * size_of::<DocId>();

/// A message on its way into a segment.
pub(crate) struct NewDocument {
    /// Its values of [`COLUMNS`].
    pub(crate) row: [u64; COLUMNS.len()],
    pub(crate) plain_text: String,
}

/// Writes and syncs the files of the documents' segments. They count once a commit names them.
pub(crate) fn write_all(
    index: &tantivy::Index,
    salt: u64,
    documents: Vec<NewDocument>,
) -> tantivy::Result<Vec<SegmentMeta>> {
    let mut written = Vec::new();
    let mut segment = NewSegment::new(salt);
    for document in documents {
        segment.add(&document);
        if segment.text.bytes() >= POSTINGS_BYTES_MAX {
            written.push(segment.write(index)?);
            segment = NewSegment::new(salt);
        }
    }

    if segment.documents > 0 {
        written.push(segment.write(index)?);
    }
    Ok(written)
}

/// The documents of one segment, numbered as they are added.
struct NewSegment {
    documents: DocId,
    text: Postings<TextTerm>,
    conversations: Postings<u64>,
    /// For each document, its values of [`COLUMNS`].
    rows: Vec<[u64; COLUMNS.len()]>,
}

impl NewSegment {
    fn new(salt: u64) -> Self {
        Self {
            documents: 0,
            text: Postings::new(salt),
            conversations: Postings::new(salt),
            rows: Vec::new(),
        }
    }

    fn add(&mut self, NewDocument { row, plain_text }: &NewDocument) {
        let document = self.documents;
        self.documents += 1;

        let [conversation, ..] = *row;
        terms::each_term(plain_text, |term| self.text.add(term, document));
        self.conversations.add(conversation, document);
        self.rows.push(*row);
    }

    fn write(self, index: &tantivy::Index) -> tantivy::Result<SegmentMeta> {
        let segment = index.new_segment().with_max_doc(self.documents);
        self.write_columns(&segment)?;
        self.write_placeholders(&segment)?;

        let mut inverted = InvertedIndexSerializer::open(&segment)?;
        self.text.write(&mut inverted, schema::TEXT, TextTerm::text)?;
        self.conversations.write(&mut inverted, schema::CONVERSATION, u64::to_be_bytes)?;
        inverted.close()?;

        segment.meta().untrack_temp_docstore();
        Ok(segment.meta().clone())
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
struct Postings<T> {
    lists: HashMap<T, Vec<DocId>, TermHasher>,
    /// The length of all lists together.
    count: usize,
}

impl<T: Copy + Hash + Ord> Postings<T> {
    fn new(salt: u64) -> Self {
        Self { lists: HashMap::with_hasher(TermHasher(salt)), count: 0 }
    }

    fn add(&mut self, term: T, document: DocId) {
        let documents = self.lists.entry(term).or_default();
        if documents.last() != Some(&document) {
            documents.push(document);
            self.count += 1;
        }
    }

    /// About what they take in memory.
    fn bytes(&self) -> usize {
        self.lists.len() * TERM_BYTES + self.count * POSTING_BYTES
    }

    /// `to_bytes` must keep the order of the terms.
    fn write<B: AsRef<[u8]>>(
        self,
        inverted: &mut InvertedIndexSerializer,
        field: Field,
        to_bytes: impl Fn(T) -> B,
    ) -> io::Result<()> {
        let mut postings: Vec<_> = self.lists.into_iter().collect();
        postings.sort_unstable_by_key(|(term, _)| *term);

        let mut serializer = inverted.new_field(field, self.count as u64, None)?;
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

//! Keeps the place where a file was recorded from viewers.
//!
//! An upload that names a place is sent without its metadata. The stored bytes do not change, so
//! back ends still get the original, and assets of any age are covered.

use std::{
    io::{self, Read, Seek, SeekFrom},
    ops::Range,
    sync::Arc,
};

use bytes::Bytes;
use futures_util::{
    StreamExt as _, TryStreamExt as _,
    stream::{self, BoxStream},
};
use media_model::{
    Fault,
    asset::{AssetSource, FileRole},
};
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError};
use tokio::{runtime::Handle, sync::Semaphore};

use crate::{
    AssetRecord, StoredFile,
    api::Error,
    blobs::Blobs,
    playback::{cache::Cache, refusal},
};

/// Files that are inspected at once.
const INSPECTIONS_MAX: usize = 4;
const CACHE_BYTES_MAX: usize = 32 << 20;
/// More pieces of metadata than this are the samples of a track, which may be a route.
const SEARCHED_PIECES_MAX: usize = 64;
/// How much of each piece is searched.
const SEARCHED_BYTES_MAX: u64 = 4 << 20;
/// The boxes and sample entries of MP4 in which phones, action cameras, drones and dashboard
/// cameras keep positions.
const PLACE_BOXES: [&[u8; 4]; 7] =
    [b"\xa9xyz", b"loci", b"gpmd", b"camm", b"djmd", b"rtmd", b"gps "];
/// Keys of QuickTime, Matroska and XMP, and Exif's pointer to its GPS tags in both byte orders.
const PLACE_KEYS: [&[u8]; 5] = [
    b"location",
    b"GPSLatitude",
    b"GPSCoordinates",
    b"\x88\x25\0\x04\0\0\0\x01",
    b"\x25\x88\x04\0\x01\0\0\0",
];
static ZEROS: [u8; 1 << 16] = [0; 1 << 16];

/// Finds out how files are sent to viewers, and remembers it. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Redactor {
    blobs: Blobs,
    known: Cache<Delivery>,
    turns: Arc<Semaphore>,
}

/// How viewers get a file.
#[derive(Clone, Debug)]
enum Delivery {
    /// As it is stored, because it names no place.
    Stored,
    Redacted(Arc<RedactedFile>),
    /// Not at all: it names a place, and is too damaged to find all its metadata.
    Withheld,
}

impl Redactor {
    pub(crate) fn new(blobs: &Blobs) -> Self {
        let turns = Arc::new(Semaphore::new(INSPECTIONS_MAX));
        Self { blobs: blobs.clone(), known: Cache::new(), turns }
    }

    /// What viewers get in place of a file. `None`: they get it as it is stored. A damaged file
    /// that names a place is refused.
    pub(crate) async fn redacted(
        &self,
        record: &AssetRecord,
        stored: &StoredFile,
    ) -> Result<Option<Arc<RedactedFile>>, Error> {
        if !may_name_a_place(record, stored) {
            return Ok(None);
        }

        let turns = Arc::clone(&self.turns);
        let mut reader = BlobReader {
            runtime: Handle::current(),
            blobs: self.blobs.clone(),
            blob: stored.blob.clone(),
            bytes: stored.file.bytes,
            position: 0,
        };
        let inspect = async move {
            let _turn = turns.acquire().await.map_err(|_| Error::Draining)?;
            let found = spawn::blocking(move || Delivery::of(&mut reader)).await;
            let delivery = found.map_err(|_| Error::Internal)?.map_err(read_failure)?;
            let memory = match &delivery {
                Delivery::Redacted(file) => size_of_val(file.spans.as_slice()),
                Delivery::Stored | Delivery::Withheld => 0,
            };
            Ok((delivery, memory))
        };

        match self.known.get(stored.blob.clone(), CACHE_BYTES_MAX, inspect).await? {
            Delivery::Stored => Ok(None),
            Delivery::Redacted(file) => Ok(Some(file)),
            Delivery::Withheld => {
                let cause = "the file is damaged, so the place that it names cannot be removed";
                Err(NodeError::new(ErrorCode::NotPermitted, cause).into())
            }
        }
    }
}

/// Stoa's own recordings and videos have no tags. FFmpeg 8 and later copy Exif into images.
const fn may_name_a_place(record: &AssetRecord, stored: &StoredFile) -> bool {
    match stored.file.role {
        FileRole::Original => !matches!(
            record.asset.source,
            AssetSource::Live | AssetSource::Call | AssetSource::Page
        ),
        FileRole::Cover | FileRole::Snapshot => true,
        _ => false,
    }
}

/// A file without its metadata.
#[derive(Debug)]
pub(crate) struct RedactedFile {
    spans: Vec<Span>,
}

/// Consecutive bytes of a [`RedactedFile`].
#[derive(Clone, Debug)]
enum Span {
    Stored(Range<u64>),
    Zeros(u64),
    Replaced(Bytes),
}

impl Delivery {
    fn of(file: &mut (impl Read + Seek)) -> io::Result<Self> {
        let inspection = match platform_formats::inspect_with_matroska(file) {
            Ok(inspection) => inspection,
            Err(platform_formats::Error::Io(error)) => return Err(error),
            Err(platform_formats::Error::Damaged(_)) => {
                // Metadata precedes or follows the media.
                let end = file.seek(SeekFrom::End(0))?;
                let head = 0..end.min(SEARCHED_BYTES_MAX);
                let tail = end.saturating_sub(SEARCHED_BYTES_MAX - 4)..end;
                let names_place = has_place(file, &[head, tail])?;
                return Ok(if names_place { Self::Withheld } else { Self::Stored });
            }
        };

        let metadata: Vec<_> = inspection.replacements().map(|(range, _)| range).collect();
        if metadata.len() <= SEARCHED_PIECES_MAX && !has_place(file, &metadata)? {
            return Ok(Self::Stored);
        }

        let mut spans = Vec::new();
        let mut position = 0;
        for (range, replacement) in inspection.replacements() {
            spans.push(Span::Stored(position..range.start));
            spans.push(match replacement {
                Some(bytes) => Span::Replaced(Bytes::copy_from_slice(bytes)),
                None => Span::Zeros(range.end - range.start),
            });
            position = range.end;
        }
        spans.push(Span::Stored(position..file.seek(SeekFrom::End(0))?));
        Ok(Self::Redacted(Arc::new(RedactedFile { spans })))
    }
}

impl RedactedFile {
    /// Its size.
    pub(crate) fn bytes(&self) -> u64 {
        self.spans.iter().map(Span::bytes).sum()
    }

    /// A range of it. `blob` holds the stored file.
    pub(crate) fn stream(
        &self,
        blobs: &Blobs,
        blob: &str,
        range: &Range<u64>,
    ) -> BoxStream<'static, io::Result<Bytes>> {
        let blobs = blobs.clone();
        let blob = blob.to_owned();
        let open = move |span: Span| span.open(blobs.clone(), blob.clone());
        stream::iter(self.spans_in(range)).then(open).try_flatten().boxed()
    }

    fn spans_in(&self, range: &Range<u64>) -> Vec<Span> {
        let mut spans = Vec::new();
        let mut start = 0;
        for span in &self.spans {
            let from = range.start.saturating_sub(start);
            let to = range.end.saturating_sub(start).min(span.bytes());
            if from < to {
                spans.push(span.part(from, to));
            }
            start += span.bytes();
        }
        spans
    }
}

impl Span {
    fn bytes(&self) -> u64 {
        match self {
            Self::Stored(range) => range.end.saturating_sub(range.start),
            Self::Zeros(count) => *count,
            Self::Replaced(bytes) => bytes.len() as u64,
        }
    }

    /// Between two offsets within it.
    fn part(&self, from: u64, to: u64) -> Self {
        match self {
            Self::Stored(range) => Self::Stored(range.start + from..range.start + to),
            Self::Zeros(_) => Self::Zeros(to - from),
            Self::Replaced(bytes) => {
                Self::Replaced(bytes.slice(at_most(from, bytes.len())..at_most(to, bytes.len())))
            }
        }
    }

    async fn open(
        self,
        blobs: Blobs,
        blob: String,
    ) -> io::Result<BoxStream<'static, io::Result<Bytes>>> {
        match self {
            Self::Stored(range) => blobs.stream(&blob, range).await.map_err(io::Error::other),
            Self::Zeros(count) => {
                let zeros = (0..count).step_by(ZEROS.len()).map(move |sent| {
                    Ok(Bytes::from_static(&ZEROS).slice(..at_most(count - sent, ZEROS.len())))
                });
                Ok(stream::iter(zeros).boxed())
            }
            Self::Replaced(bytes) => Ok(stream::iter([Ok(bytes)]).boxed()),
        }
    }
}

/// Whether one of these ranges of a file names a place.
fn has_place(file: &mut (impl Read + Seek), metadata: &[Range<u64>]) -> io::Result<bool> {
    for range in metadata {
        // A range may begin with the name of a box, after its size.
        let start = file.seek(SeekFrom::Start(range.start.saturating_sub(4)))?;
        let mut piece = vec![0; at_most((range.end - start).min(SEARCHED_BYTES_MAX), usize::MAX)];
        file.read_exact(&mut piece)?;

        let is_place_box = |header: &[u8]| {
            header.starts_with(&[0, 0]) && PLACE_BOXES.iter().any(|name| header.ends_with(*name))
        };
        let has_key =
            |key: &&[u8]| piece.windows(key.len()).any(|text| text.eq_ignore_ascii_case(key));
        if piece.windows(8).any(is_place_box) || PLACE_KEYS.iter().any(has_key) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn at_most(count: u64, max: usize) -> usize {
    usize::try_from(count).map_or(max, |count| count.min(max))
}

/// The answer to a request whose [`BlobReader`] failed.
fn read_failure(error: io::Error) -> Error {
    refusal(error.downcast::<Fault>().unwrap_or_else(Fault::from))
}

/// Reads a blob from a thread that may block.
struct BlobReader {
    runtime: Handle,
    blobs: Blobs,
    blob: String,
    bytes: u64,
    position: u64,
}

impl Read for BlobReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let range = self.position..self.bytes.min(self.position + buffer.len() as u64);
        if range.is_empty() {
            return Ok(0);
        }

        let bytes = self.runtime.block_on(self.blobs.read(&self.blob, range));
        let count = bytes.map_err(io::Error::other)?.as_ref().read(buffer)?;
        self.position += count as u64;
        Ok(count)
    }
}

impl Seek for BlobReader {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.position = match to {
            SeekFrom::Start(position) => position,
            SeekFrom::End(offset) => self.bytes.saturating_add_signed(offset),
            SeekFrom::Current(offset) => self.position.saturating_add_signed(offset),
        };
        Ok(self.position)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::Delivery;

    #[test]
    fn a_damaged_file_is_withheld_if_it_names_a_place() {
        // The header's box claims more bytes than the file has.
        let truncated = |tag: &[u8]| {
            let file = [b"\0\0\0\x10ftypisom\0\0\0\0\0\0\x10\0moov\0\0\0\x1e".as_slice(), tag];
            Delivery::of(&mut Cursor::new(file.concat())).unwrap()
        };

        assert!(matches!(truncated(b"\xa9xyz+48.8577+002.2950/"), Delivery::Withheld));
        assert!(matches!(truncated(b"\xa9namHarbour"), Delivery::Stored));
    }
}

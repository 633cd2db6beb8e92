//! Writes the pieces of an egress to a bucket, as HLS segments and their playlists.

use std::{io, ops::Range, sync::Arc, time::Duration};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use live_core::record::{SegmentPlaylist, VodSegment, VodSegmentIndex};
use live_origin::record::export::Piece;
use platform_files::Bucket;
use platform_runtime::spawn;
use proto::{egress::export::SegmentExport, id::EgressId, time::LogTime};

const PLAYLIST_TYPE: &str = "application/vnd.apple.mpegurl";
/// The longest playlist that is read back.
const PLAYLIST_BYTES_MAX: u64 = 64 << 20;

/// The segments of one egress in their bucket.
pub(super) struct SegmentWriter {
    pub(super) bucket: Bucket,
    pub(super) export: SegmentExport,
    /// The segments that are in the bucket.
    pub(super) playlist: SegmentPlaylist,
    /// The size of the segments that this writer has uploaded, with their init segments.
    pub(super) bytes: u64,
}

/// A piece, and how much of it is in the bucket.
pub(super) struct SegmentedPiece {
    piece: Piece,
    /// Whether the recording begins with it. The paths of a later piece have its start time.
    is_first: bool,
    index: Option<Arc<VodSegmentIndex>>,
    /// The number of its segments that are in the bucket.
    pub(super) uploaded: usize,
}

impl SegmentedPiece {
    pub(super) const fn new(piece: Piece, is_first: bool) -> Self {
        Self { piece, is_first, index: None, uploaded: 0 }
    }

    /// All whole segments that the piece has by now. Only what is new in its file is read.
    pub(super) async fn segments(
        &mut self,
        duration: Duration,
        is_growing: bool,
    ) -> io::Result<Vec<VodSegment>> {
        let piece = self.piece.clone();
        let known = self.index.take();
        let index = self.index.insert(spawn::blocking(move || piece.index(known)).await??);
        Ok(if is_growing { index.whole_segments_of(duration) } else { index.segments_of(duration) })
    }
}

impl SegmentWriter {
    pub(super) fn new(bucket: Bucket, export: SegmentExport) -> Self {
        Self { bucket, playlist: SegmentPlaylist::new(export.duration), export, bytes: 0 }
    }

    /// Goes on with the playlist that [`Self::store_growing`] has stored for an egress. `false`:
    /// there is none, or it may not be read.
    pub(super) async fn resume(&mut self, egress: &EgressId) -> io::Result<bool> {
        let key = &self.export.playlist;
        let bytes = match self.bucket.len(key).await {
            Ok(bytes @ 1..=PLAYLIST_BYTES_MAX) => bytes,
            Err(error) if !Bucket::is_refusal(&error) => return Err(error),
            Ok(_) | Err(_) => return Ok(false),
        };
        let text = self.bucket.read_range(key, 0..bytes).await?;
        let stored = SegmentPlaylist::resume(&String::from_utf8_lossy(&text), egress.as_str());
        Ok(stored.map(|stored| self.playlist = stored).is_some())
    }

    /// Uploads those `segments` of a piece that the bucket lacks, up to `at_once` at a time. Each
    /// enters the playlist once it and all before it are stored, so a failed call can be repeated.
    pub(super) async fn upload(
        &mut self,
        piece: &mut SegmentedPiece,
        segments: Vec<VodSegment>,
        at_once: usize,
    ) -> io::Result<()> {
        let (bucket, export, file) = (&self.bucket, &self.export, &piece.piece);
        let start = segments.first().map(|first| LogTime(first.wall_ms));
        let later = start.filter(|_| !piece.is_first);

        let missing = segments.into_iter().enumerate().skip(piece.uploaded);
        let uploads = stream::iter(missing).map(|(place, segment)| async move {
            let init = (place == 0).then(|| export.init_path(later));
            let path = export.segment_path(later, place, LogTime(segment.wall_ms));
            if let Some(init) = &init {
                put_range(bucket, &export.key(init), file, file.init_segment()).await?;
            }
            put_range(bucket, &export.key(&path), file, segment.bytes.clone()).await?;
            io::Result::Ok((init, path, segment))
        });

        let mut uploads = uploads.buffered(at_once);
        while let Some((init, path, segment)) = uploads.try_next().await? {
            if let Some(init) = &init {
                self.playlist.begin_piece(init);
                self.bytes += file.init_segment().end;
            }
            self.playlist.push(&path, &segment);
            self.bytes += segment.bytes.end - segment.bytes.start;
            piece.uploaded += 1;
        }
        Ok(())
    }

    /// Stores the playlists of an egress that runs.
    pub(super) async fn store_growing(&self, egress: &EgressId) -> io::Result<()> {
        self.store(self.playlist.growing(egress.as_str()), self.playlist.window(false)).await
    }

    /// Stores the playlists with their end.
    pub(super) async fn store_finished(&self) -> io::Result<()> {
        self.store(self.playlist.finished(), self.playlist.window(true)).await
    }

    async fn store(&self, whole: String, window: String) -> io::Result<()> {
        // The whole one comes first: the next holder must not take back what players have seen.
        self.bucket.put_bytes(&self.export.playlist, whole.into(), PLAYLIST_TYPE).await?;
        match &self.export.live_playlist {
            Some(key) => self.bucket.put_bytes(key, window.into(), PLAYLIST_TYPE).await,
            None => Ok(()),
        }
    }
}

async fn put_range(bucket: &Bucket, key: &str, piece: &Piece, range: Range<u64>) -> io::Result<()> {
    let piece = piece.clone();
    let bytes = spawn::blocking(move || piece.read(range)).await??;
    bucket.put_bytes(key, bytes.into(), "video/mp4").await
}

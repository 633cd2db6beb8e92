//! Reads the assets of a rerun ahead of their time, so that a slow store stalls no viewer.

use std::{collections::VecDeque, mem, ops::Range};

use bytes::Bytes;
use live_core::{
    media::{Time, Unit},
    silence::SilenceFiller,
};
use media_library::{Library, StoredFile, api::Scope, blobs::Blobs};
use media_model::{Fault, FaultKind, asset::FileRole};
use media_package::Demuxer;
use proto::error::{ErrorCode, NodeError};
use tokio::sync::mpsc;

use super::job::{FileIndex, RerunSpec};

/// A batch ends with so many units, which are about half a second, or with so many bytes.
const BATCH_UNITS_MAX: usize = 40;
const BATCH_BYTES_MAX: usize = 2 << 20;
/// The least that is read from the store at once.
const WINDOW_BYTES: u64 = 512 << 10;
/// Reads that are kept: the audio and the video of one moment may lie far apart.
const WINDOWS_MAX: usize = 3;

/// What the reader hands to the player.
pub(super) enum RerunPiece {
    /// A file begins.
    File(FileIndex),
    /// Its next units, with the file's own timestamps.
    Units(Vec<Unit>),
    /// The rest of an asset is left out, for this reason.
    Skipped(String),
}

/// Reads one rerun.
pub(super) struct RerunReader<'a> {
    pub(super) library: &'a Library,
    pub(super) spec: &'a RerunSpec,
    /// Whether a file without audio gets silence. Players stop when a stream loses a track.
    pub(super) needs_audio: bool,
    pub(super) pieces: mpsc::Sender<RerunPiece>,
}

/// The latest reads of a blob, each with its offset.
struct BlobWindows<'a> {
    blobs: &'a Blobs,
    blob: &'a str,
    windows: VecDeque<(u64, Bytes)>,
}

impl RerunReader<'_> {
    /// Reads from a moment of a file to the rerun's end. A loop ends if none of its assets plays.
    ///
    /// # Errors
    /// The store or the cluster fails in a way that may pass.
    pub(super) async fn read(self, mut first: FileIndex, mut from: Time) -> Result<(), Fault> {
        let settings = &self.spec.settings;
        let mut skipped_in_a_row = 0;
        loop {
            for (asset, id) in settings.assets.iter().enumerate().skip(mem::take(&mut first.asset))
            {
                let file = FileIndex { asset, piece: mem::take(&mut first.piece) };
                match self.read_asset(id, file, mem::take(&mut from)).await {
                    Ok(()) => skipped_in_a_row = 0,
                    Err(fault) if fault.kind.is_transient() => return Err(fault),
                    Err(fault) => {
                        skipped_in_a_row += 1;
                        let reason = format!("the rerun has skipped {id}: {}", fault.message);
                        self.send(RerunPiece::Skipped(reason)).await;
                    }
                }
            }
            if !settings.loops || skipped_in_a_row >= settings.assets.len() {
                return Ok(());
            }
        }
    }

    async fn read_asset(&self, id: &str, first: FileIndex, mut from: Time) -> Result<(), Fault> {
        let files = files_of(self.library, &self.spec.scope, id).await.map_err(fault_of)?;
        for (piece, stored) in files.iter().enumerate().skip(first.piece) {
            self.send(RerunPiece::File(FileIndex { piece, ..first })).await;
            self.read_file(stored, mem::take(&mut from)).await?;
        }
        Ok(())
    }

    async fn read_file(&self, stored: &StoredFile, from: Time) -> Result<(), Fault> {
        let blobs = self.library.blobs();
        let mut file = BlobWindows { blobs, blob: &stored.blob, windows: VecDeque::new() };
        let mut demuxer = Demuxer::open_at(stored.file.bytes, from);
        let mut silence = self.needs_audio.then(SilenceFiller::default);

        loop {
            let mut units = Vec::new();
            let mut batch_bytes = 0;
            while units.len() < BATCH_UNITS_MAX
                && batch_bytes < BATCH_BYTES_MAX
                && let Some(range) = demuxer.wanted()
            {
                let bytes = file.read(range).await?;
                batch_bytes += bytes.len();
                let fed = demuxer.feed(bytes, &mut units);
                fed.map_err(|error| Fault::new(FaultKind::Unsupported, error))?;
            }
            if let Some(silence) = &mut silence {
                silence.fill(&mem::take(&mut units), &mut units);
            }
            self.send(RerunPiece::Units(units)).await;

            if demuxer.wanted().is_none() {
                return Ok(());
            }
        }
    }

    async fn send(&self, piece: RerunPiece) {
        // Without a player, the reader is dropped too.
        let _ = self.pieces.send(piece).await;
    }
}

impl BlobWindows<'_> {
    async fn read(&mut self, range: Range<u64>) -> Result<Bytes, Fault> {
        let cut = |(offset, window): &(u64, Bytes)| {
            let start = usize::try_from(range.start.checked_sub(*offset)?).ok()?;
            let end = usize::try_from(range.end.checked_sub(*offset)?).ok()?;
            Some(window.slice_ref(window.get(start..end)?))
        };
        if let Some(bytes) = self.windows.iter().find_map(cut) {
            return Ok(bytes);
        }

        let end = range.end.max(range.start.saturating_add(WINDOW_BYTES));
        let window = (range.start, self.blobs.read(self.blob, range.start..end).await?);
        let bytes = cut(&window);
        self.windows.truncate(WINDOWS_MAX - 1);
        self.windows.push_front(window);
        bytes.ok_or_else(|| Fault::new(FaultKind::Truncated, "its file ends too early"))
    }
}

/// What a refusal of [`files_of`] means for a rerun that plays.
pub(super) fn fault_of(error: NodeError) -> Fault {
    match error.code {
        ErrorCode::AssetWithheld => Fault::new(FaultKind::SourceRefused, error.message),
        _ => error.into(),
    }
}

/// The files that a rerun plays of an asset: the video as viewers of the library get it, or else
/// the pieces of a recording.
///
/// # Errors
/// The asset is gone or not for viewers, or has no upright MP4 file.
pub(super) async fn files_of(
    library: &Library,
    scope: &Scope,
    id: &str,
) -> Result<Vec<StoredFile>, NodeError> {
    let record = library.find(scope, id).await?;
    let whole = record.played_version().or_else(|| record.files_of(FileRole::Main).last());
    let files: Vec<_> = whole.map_or_else(|| record.originals().collect(), |file| vec![file]);
    record.check_broadcast(&files)?;
    library.check_stream_ban(&record.asset).await?;

    let refusal = |cause| Err(NodeError::new(ErrorCode::MalformedRequest, cause));
    if whole.is_none() && (files.is_empty() || files.iter().any(|it| !it.file.playable)) {
        return refusal("the asset has no video or audio that plays; wait for asset_ready");
    }
    let mut videos = files.iter().flat_map(|it| &it.file.info).flat_map(|info| &info.video);
    if videos.any(|video| video.rotation != 0) {
        return refusal("the asset's video is stored sideways; run a transcode with play first");
    }
    Ok(files.into_iter().cloned().collect())
}

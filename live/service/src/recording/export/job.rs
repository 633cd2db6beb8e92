//! The export job: makes the file and the segments of an ended egress of the pieces in the catalog.
//!
//! An attempt writes the same bytes to the same keys as the one before, so any node may repeat it.

use std::{
    fs::File,
    io,
    path::{Path, PathBuf},
    sync::Arc,
};

use cluster_log::jobs::{Attempt, AttemptEnd, Runner, Worker};
use live_origin::record::{
    Catalog as _,
    export::{self, Piece},
};
use platform_files::{Bucket, Creation};
use platform_runtime::spawn;
use proto::{
    egress::{
        self, Container, Egress, EgressCommand, ExportFault,
        command::EgressAction,
        export::{Exported, FileExport, SegmentExport},
        outputs::FILES_MAX,
    },
    id::EgressId,
    recorded_file::RecordedFile,
};
use state_machine::{
    egress::{Egresses, ExportJob},
    path_claims::{self, PathClaims, PathCommand, PathHash, PathWriter},
};
use state_streams::recordings::{RecordingCommand, Recordings};
use tokio::sync::Semaphore;

use super::{
    mp3,
    segments::{SegmentWriter, SegmentedPiece},
};
use crate::{
    buckets::Buckets,
    path_check::PathCheck,
    recording::catalog::{ClusterCatalog, io_error},
};

/// Exports that one node makes at once. It is work for its disk and its line.
const EXPORTS_MAX: usize = 4;
/// Segments of one export that are uploaded at once.
const SEGMENT_UPLOADS_MAX: usize = 4;

/// Why an attempt failed.
enum Failure {
    /// Trying again would not help.
    Final(ExportFault),
    Passing(io::Error),
}

struct ExportWorker {
    catalog: Arc<ClusterCatalog>,
    buckets: Buckets,
    /// The program that makes MP3 files, if there is one.
    mixer: Option<PathBuf>,
    slots: Semaphore,
}

/// A piece of a recording: as the egress lists it, and opened.
struct ListedPiece {
    listed: egress::File,
    opened: Piece,
}

/// A file of an export, on the local disk.
#[derive(Clone, Copy)]
struct MadeFile<'a> {
    path: &'a Path,
    container: Container,
    /// Among the export's files, from 1.
    number: usize,
    bytes: u64,
}

/// A file that is removed when this is dropped.
struct Scratch(PathBuf);

impl ClusterCatalog {
    /// Starts making exports on this node.
    pub(crate) fn start_exports(
        self: &Arc<Self>,
        buckets: &Buckets,
        mixer: Option<PathBuf>,
    ) -> Runner {
        let slots = Semaphore::new(EXPORTS_MAX);
        let worker =
            ExportWorker { catalog: Arc::clone(self), buckets: buckets.clone(), mixer, slots };
        Runner::start(&self.log, Arc::new(worker))
    }
}

impl Worker for ExportWorker {
    type Kind = ExportJob;

    fn can_run(&self, name: &str, buckets: &Vec<String>) -> bool {
        let state = self.catalog.log.state();
        let egress = state.egresses.egress(&name.into());
        let file = egress.and_then(|egress| egress.spec.exports.file.as_ref());
        let needs_mixer = file.is_some_and(|file| file.container == Container::Mp3);
        self.slots.available_permits() > 0
            && (self.mixer.is_some() || !needs_mixer)
            && buckets.iter().all(|name| self.buckets.get(name).is_some())
            && !egress.is_some_and(|own| state.egresses.egresses().any(|it| goes_before(it, own)))
    }

    async fn run(&self, attempt: Attempt<ExportJob>) -> AttemptEnd<ExportJob> {
        let Attempt { name, cancel, log, .. } = attempt;
        let id = EgressId::from(name);
        let egress = log.state().egresses.egress(&id).filter(|it| it.awaits_export()).cloned();
        let Some(egress) = egress else { return AttemptEnd::Done(()) };

        let result = match cancel.run_until_cancelled(self.export(&egress)).await {
            None => return AttemptEnd::Release,
            Some(Ok(exported)) => Ok(Box::new(exported)),
            Some(Err(Failure::Passing(error))) => return AttemptEnd::Retry(error.to_string()),
            Some(Err(Failure::Final(fault))) => {
                tracing::warn!(egress = %id, %fault, "a recording was not exported");
                if let Err(error) = self.end_playlists(&egress).await {
                    tracing::warn!(egress = %id, %error, "live playlists have no end");
                }
                Err(fault)
            }
        };
        let command = RecordingCommand::Exported { egress: id, result };
        match log.submit_until_applied::<Recordings>(&command).await {
            Ok(_) => AttemptEnd::Done(()),
            Err(_) => AttemptEnd::Retry("the log did not take the result".to_owned()),
        }
    }
}

impl ExportWorker {
    async fn export(&self, egress: &Egress) -> Result<Exported, Failure> {
        let _slot = self.slots.acquire().await.map_err(io::Error::other)?;
        let pieces = self.open_pieces(egress).await?;
        let listed = pieces.iter().map(|piece| piece.listed.clone()).collect();
        let mut exported = Exported { pieces: listed, ..Exported::default() };

        // Players wait for the end of the playlists, and the file takes longer.
        let mut playlist = None;
        if let Some(segments) = self.checked_segments(egress).await? {
            let (file, count) = self.export_segments(&segments, &pieces).await?;
            playlist = Some(file);
            exported.segments = count;
        }
        if let Some(file) = &egress.spec.exports.file {
            let runs: Vec<_> = pieces
                .chunk_by(|one, next| one.opened.joins(&next.opened, file.container))
                .collect();
            for (index, run) in runs.into_iter().enumerate() {
                exported.files.push(self.export_file(egress, file, index + 1, run).await?);
            }
        }
        exported.files.extend(playlist);
        Ok(exported)
    }

    /// The segments with their final paths. The egress may have ended before its node could look.
    async fn checked_segments(&self, egress: &Egress) -> io::Result<Option<SegmentExport>> {
        let Some(SegmentExport { bucket, .. }) = &egress.spec.exports.segments else {
            return Ok(None);
        };
        let check = PathCheck::new(&self.catalog.log, egress);
        Ok(check.run(bucket, self.bucket(bucket)?, None).await?.exports.segments)
    }

    /// Ends the playlists with the segments that were stored while the egress ran.
    async fn end_playlists(&self, egress: &Egress) -> io::Result<()> {
        let Some(export) = &egress.spec.exports.segments else { return Ok(()) };
        let mut writer = SegmentWriter::new(self.bucket(&export.bucket)?.clone(), export.clone());
        if writer.resume(&egress.id).await? { writer.store_finished().await } else { Ok(()) }
    }

    async fn open_pieces(&self, egress: &Egress) -> Result<Vec<ListedPiece>, Failure> {
        let mut listed: Vec<_> = egress.outputs.finished_files().cloned().collect();
        listed.sort_by_key(|piece| piece.began_at);
        if listed.is_empty() {
            return Err(Failure::Final(ExportFault::Empty));
        }
        // A full list has forgotten its first files.
        if egress.outputs.files.len() >= FILES_MAX {
            return Err(Failure::Final(ExportFault::Incomplete));
        }

        let mut pieces = Vec::new();
        for listed in listed {
            let stored = self.catalog.find(&listed.name).await?.filter(|stored| !stored.is_lost);
            let stored = stored.ok_or(Failure::Final(ExportFault::Incomplete))?;
            let file = self.catalog.open(&stored).await?;
            pieces.push(ListedPiece { listed, opened: blocking(move || Piece::open(file)).await? });
        }
        Ok(pieces)
    }

    /// Makes the file with this `number`, from 1, of pieces that join.
    async fn export_file(
        &self,
        egress: &Egress,
        export: &FileExport,
        number: usize,
        pieces: &[ListedPiece],
    ) -> Result<egress::File, Failure> {
        let began_at = pieces.first().map(|piece| piece.listed.began_at).unwrap_or_default();
        let opened: Vec<_> = pieces.iter().map(|piece| piece.opened.clone()).collect();
        let container =
            opened.first().map_or(Container::Mp4, |first| first.container(export.container));

        let volume = self.catalog.blobs.volume();
        let recorded_bytes = pieces.iter().map(|piece| piece.listed.bytes).sum();
        let _room = volume.reserve(recorded_bytes).map_err(io_error)?;
        let mut scratch = Scratch(volume.temporary().await?);
        let mut out: File = tokio::fs::File::create(&scratch.0).await?.into_std().await;
        let duration_ms = blocking(move || export::write(&opened, container, &mut out)).await?;

        if container == Container::Mp3 {
            let mixer = self.mixer.as_ref().ok_or_else(|| io::Error::other("there is no mixer"))?;
            // Its bitrate is constant, while silence takes almost no room in the recording.
            let bitrate = egress.spec.audio.bitrate;
            let bytes = bitrate.as_bps().saturating_mul(duration_ms.into()) / 8_000;
            let _room = volume.reserve(bytes).map_err(io_error)?;
            let transcoded = Scratch(volume.temporary().await?);
            mp3::transcode(mixer, bitrate, &scratch.0, &transcoded.0).await?;
            scratch = transcoded;
        }

        let bytes = tokio::fs::metadata(&scratch.0).await?.len();
        let name = export.key(container, number);
        let mut file =
            RecordedFile { name, bytes, began_at, duration_ms, ..RecordedFile::default() };
        if let Some(bucket) = &export.bucket {
            let made = MadeFile { path: &scratch.0, container, number, bytes };
            file.name = self.upload_file(egress, export, bucket, made).await?;
            file.location = self.bucket(bucket)?.location(&file.name);
        } else {
            file.name = self.catalog.add_export(egress, &scratch.0, &file).await?;
            file.location = self.catalog.address.of_recording(&file.name);
        }
        Ok(file.to_egress_file(false))
    }

    /// Returns the file's key. It gets the egress's id if another writer holds the wanted key, or
    /// if a foreign file may be there that the caller has not asked to replace. A known replacement
    /// is noted.
    async fn upload_file(
        &self,
        egress: &Egress,
        export: &FileExport,
        bucket: &str,
        made: MadeFile<'_>,
    ) -> io::Result<String> {
        let MadeFile { container, number, bytes, .. } = made;
        let log = &self.catalog.log;
        let store = self.bucket(bucket)?;
        let mut key = export.key(container, number);

        // The egress's start has claimed only the key of its first file in the wanted container.
        let hash = PathHash::new(bucket, &key);
        let command = PathCommand::Claim {
            writer: PathWriter { id: egress.id.as_str().into(), account: egress.account.clone() },
            paths: vec![hash],
            occupied: Vec::new(),
            may_replace: false,
        };
        let is_held = key == export.key(export.container, 1)
            || log.submit_until_applied::<PathClaims>(&command).await.map_err(io::Error::other)?;

        // `None`: nothing can tell.
        let has_foreign_file = match store.describe(&key).await {
            // The file of an earlier attempt is newer than the egress, and has the same size.
            Ok(file) => Some(file.modified_ms < egress.created_at.0 || file.bytes != bytes),
            // The keys may only write. To them, the file of an earlier attempt is foreign too.
            Err(error) if is_held && Bucket::is_denial(&error) => {
                let creation = store.if_absent(made.put(store, &key)).await?;
                match creation {
                    Creation::Created => return Ok(key),
                    Creation::Occupied => Some(true),
                    Creation::Unverifiable => None,
                }
            }
            Err(error) if Bucket::is_refusal(&error) => Some(false),
            Err(error) => return Err(error),
        };
        let may_replace = log.read(move |rows| path_claims::is_replaceable(rows, hash));
        let is_occupied =
            has_foreign_file != Some(false) && !may_replace.await.map_err(io::Error::other)?;
        if !is_held || is_occupied {
            let path = format!("{}-{}", export.path, egress.id);
            key = FileExport { path, ..export.clone() }.key(container, number);
        } else if has_foreign_file == Some(true) {
            // The note comes first, because the next attempt would not see the older file.
            let file = Box::new(egress::File::replaced(&key));
            let action = EgressAction::File { was: file.name.clone(), file };
            let command = EgressCommand { egress: egress.id.clone(), action };
            log.submit_until_applied::<Egresses>(&command).await.map_err(io::Error::other)?;
        }
        made.put(store, &key).await.map(|()| key)
    }

    /// Uploads the segments and then their playlists, and returns the whole one with their number.
    async fn export_segments(
        &self,
        export: &SegmentExport,
        pieces: &[ListedPiece],
    ) -> Result<(egress::File, u32), Failure> {
        let bucket = self.bucket(&export.bucket)?;
        // All pieces are read first, so that a damaged one fails the export before any upload.
        let mut segmented = Vec::new();
        for (index, piece) in pieces.iter().enumerate() {
            let mut piece = SegmentedPiece::new(piece.opened.clone(), index == 0);
            let segments = piece.segments(export.duration, false).await?;
            segmented.push((piece, segments));
        }

        let mut writer = SegmentWriter::new(bucket.clone(), export.clone());
        for (mut piece, segments) in segmented {
            writer.upload(&mut piece, segments, SEGMENT_UPLOADS_MAX).await?;
        }
        writer.store_finished().await?;

        let file = egress::File {
            name: export.playlist.clone(),
            bytes: writer.bytes,
            began_at: pieces.first().map(|piece| piece.listed.began_at).unwrap_or_default(),
            duration_ms: pieces.iter().fold(0, |sum, it| it.listed.duration_ms.saturating_add(sum)),
            location: bucket.location(&export.playlist),
            is_uploading: false,
        };
        Ok((file, u32::try_from(writer.playlist.segments()).unwrap_or(u32::MAX)))
    }

    fn bucket(&self, name: &str) -> io::Result<&Bucket> {
        self.buckets.get(name).ok_or_else(|| io::Error::other("this node lacks the bucket"))
    }
}

impl MadeFile<'_> {
    async fn put(self, bucket: &Bucket, key: &str) -> io::Result<()> {
        let file = tokio::fs::File::open(self.path).await?;
        bucket.put_as(key, file, self.container.media_type()).await
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        if Bucket::is_refusal(&error) {
            metrics::counter!("stoa_recording_upload_failures_total").increment(1);
            // Finding: bucketFailing.
            tracing::error!(%error, "a bucket refuses an export");
            return Self::Final(ExportFault::Refused);
        }
        match error.kind() {
            io::ErrorKind::InvalidData => Self::Final(ExportFault::Incomplete),
            _ => Self::Passing(error),
        }
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // What stays is swept with the scratch folder.
        let _ = std::fs::remove_file(&self.0);
    }
}

/// Whether one export must be over before another begins: both write to one path, where the files
/// of the egress that ended last are to stay.
fn goes_before(earlier: &Egress, later: &Egress) -> bool {
    !earlier.runs()
        && earlier.awaits_export()
        && (earlier.since, &earlier.id) < (later.since, &later.id)
        && earlier.spec.exports.share_recording_path(&later.spec.exports)
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    spawn::blocking(work).await?
}

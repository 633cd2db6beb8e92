//! The catalog as the folder of recordings uses it: finished files go in, and any file is read.

use std::{fs::File, io, ops::Range, path::Path, sync::Arc};

use aws_lc_rs::digest::{SHA256, digest};
use cluster_store::Redundancy;
use futures_util::{FutureExt as _, future::BoxFuture};
use live_core::record::Period;
use live_origin::record::{
    Catalog, Guard, Label, OpenFile, Outline, Pieces, QueuedFile, RemoteFile, StoredFile,
};
use platform_files::disk;
use platform_runtime::spawn;
use proto::{
    egress::Egress,
    recorded_file::{RecordedFile, is_name_byte},
    store::View,
    time::LogTime,
};
use rooms_webhooks::WebhookKind;
use state_cluster::objects;
use state_streams::{
    recordings::{
        self, CatalogEntry, FileKind, NewFile, Outcome, PartHeader, RecordingCommand, Upload,
    },
    stream_sessions,
};

use super::{ClusterCatalog, io_error, peers::Request};
use crate::{mint, withholding::withholds_recordings};

/// A name in the catalog takes at most this many characters from the end of an export's key.
const NAME_CHARS_MAX: usize = 200;

type Answer<'a, T> = BoxFuture<'a, io::Result<T>>;

impl Catalog for ClusterCatalog {
    fn is_writable(&self) -> bool {
        self.log.has_leader()
    }

    fn mint_id(&self) -> u64 {
        mint::file_id()
    }

    fn hold_removal(&self) -> Guard {
        Box::new(self.store.hold_removal())
    }

    fn on_opened(self: Arc<Self>, file: OpenFile) {
        spawn::task(self.follow(file));
    }

    fn has_room<'a>(&'a self, name: &'a str, id: u64) -> Answer<'a, bool> {
        let name = name.to_owned();
        let has_room = move |rows: &dyn View| {
            recordings::part(rows, id).is_some() || recordings::check_room(rows, &name).is_ok()
        };
        self.rows(has_room).boxed()
    }

    fn add(&self, file: QueuedFile) -> Answer<'_, String> {
        self.add_file(file, Redundancy::Eventual).boxed()
    }

    fn is_delivered_elsewhere(&self, id: u64) -> Answer<'_, bool> {
        let node = self.log.node();
        let saved = move |rows: &dyn View| recordings::part(rows, id)?.saved;
        self.rows(move |rows| saved(rows).is_some_and(|saved| saved.node != node)).boxed()
    }

    fn is_blocked<'a>(&'a self, stream: &'a str) -> Answer<'a, bool> {
        let stream = stream.into();
        self.rows(move |rows| withholds_recordings(rows, stream)).boxed()
    }

    fn latest_broadcast<'a>(&'a self, stream: &'a str, now_s: u64) -> Answer<'a, Option<Period>> {
        let stream = stream.to_owned();
        Box::pin(self.latest_rows(move |rows| {
            let session = stream_sessions::session(rows, &stream)?;
            let ended_at = session.end_reason().and_then(|_| session.stopped_at());
            let ended_s = ended_at.map_or(now_s, LogTime::as_secs);
            Some(Period { began_s: session.started_at.as_secs(), ended_s })
        }))
    }

    fn remove<'a>(&'a self, stored: &'a StoredFile) -> Answer<'a, ()> {
        let command = RecordingCommand::Remove { id: stored.id, name: stored.file.name.clone() };
        async move { self.submit(&command).await.map(drop) }.boxed()
    }

    fn discard(&self, id: u64) -> Answer<'_, ()> {
        Box::pin(async move {
            if self.rows(move |rows| recordings::part(rows, id).is_some()).await? {
                self.submit(&RecordingCommand::Discard { id }).await?;
            }
            Ok(())
        })
    }

    fn find<'a>(&'a self, name: &'a str) -> Answer<'a, Option<StoredFile>> {
        let name = name.to_owned();
        self.latest_rows(move |rows| Some(stored(rows, recordings::get(rows, &name)?))).boxed()
    }

    fn list<'a>(
        &'a self,
        prefix: &'a str,
        after: &'a str,
        limit: usize,
    ) -> Answer<'a, Vec<StoredFile>> {
        let prefix = prefix.to_owned();
        let after = after.to_owned();
        Box::pin(self.latest_rows(move |rows| {
            let of_kind = |kind| recordings::list(rows, kind, &prefix, &after, limit);
            let mut entries = FileKind::ALL.map(of_kind).concat();
            entries.sort_by(|one, other| one.file.name.cmp(&other.file.name));
            entries.into_iter().take(limit).map(|entry| stored(rows, entry)).collect()
        }))
    }

    fn list_recordings<'a>(
        &'a self,
        prefix: &'a str,
        after: &'a str,
        limit: usize,
    ) -> Answer<'a, (Vec<StoredFile>, Vec<RemoteFile>)> {
        let prefix = prefix.to_owned();
        let after = after.to_owned();
        let node = self.log.node();
        Box::pin(self.latest_rows(move |rows| {
            let entries = recordings::list(rows, FileKind::Recording, &prefix, &after, limit);
            let finished = entries.into_iter().map(|entry| stored(rows, entry));

            let open = recordings::open_parts(rows, &prefix).into_iter();
            let remote = open.filter(|part| part.writer != node);
            let remote =
                remote.map(|PartHeader { id, name, writer, .. }| RemoteFile { id, name, writer });
            (finished.collect(), remote.collect())
        }))
    }

    fn read<'a>(&'a self, stored: &'a StoredFile, range: Range<u64>) -> Answer<'a, Pieces> {
        Box::pin(async move { self.blobs.stream(&stored.blob, range).await.map_err(io_error) })
    }

    fn open<'a>(&'a self, stored: &'a StoredFile) -> Answer<'a, File> {
        Box::pin(async move { Ok(self.open_blob(&stored.blob).await?.into_std().await) })
    }

    fn remote_len<'a>(&'a self, file: &'a RemoteFile) -> Answer<'a, u64> {
        self.ask_writer(file, Request::Len { id: file.id }).boxed()
    }

    fn read_remote(self: Arc<Self>, file: &RemoteFile, range: Range<u64>) -> Pieces {
        self.read_from_writer(file, range)
    }

    fn remote_outline<'a>(&'a self, file: &'a RemoteFile, whole: u64) -> Answer<'a, Outline> {
        self.ask_writer(file, Request::Outline { id: file.id, whole }).boxed()
    }
}

impl ClusterCatalog {
    /// Lists an egress's exported file among the recordings, and returns its name there.
    pub(crate) async fn add_export(
        &self,
        egress: &Egress,
        path: &Path,
        file: &RecordedFile,
    ) -> io::Result<String> {
        // Another attempt finds the file by this id. Without a source it is no piece.
        let id = derived_id(&file.name, egress.id.as_str());
        let room = egress.room.as_str();
        let name = flat_name(&file.name);
        let name = self.log.state().applications.file_names(room, &name, room);
        let queued = QueuedFile {
            path: path.to_owned(),
            file: RecordedFile { name, ..file.clone() },
            finished_at: self.log.now(),
            label: Some(Label { id, is_joined: true, ..Label::default() }),
            is_uploaded: false,
        };
        // The pieces, which have their copies, are deleted next.
        self.add_file(queued, Redundancy::Required).await
    }

    async fn add_file(&self, queued: QueuedFile, redundancy: Redundancy) -> io::Result<String> {
        let QueuedFile { path, file, finished_at, label, is_uploaded } = queued;
        let blob = self.blobs.store(&path, redundancy).await.map_err(io_error)?;

        let labelled = label.as_ref().filter(|label| label.id != 0);
        let id = labelled.map_or_else(|| derived_id(&file.name, &blob.sha256), |label| label.id);
        let is_recording = FileKind::of(&file.name) == FileKind::Recording;
        let node = self.log.node();
        let upload = if is_uploaded {
            Upload::Done
        } else {
            Upload::Pending { node: self.has_bucket.then_some(node), overwrites: false }
        };
        let file = RecordedFile { bytes: blob.bytes, ..file };
        let new = NewFile {
            entry: CatalogEntry {
                id,
                file: file.clone(),
                blob: blob.id.clone(),
                finished_at,
                upload,
            },
            node,
            is_part: is_recording && labelled.is_some_and(|label| !label.is_joined),
            is_cut: labelled.is_some_and(|label| label.is_cut),
            location_prefix: self.address.of_recording(""),
        };

        let outcome = self.submit(&RecordingCommand::Add(Box::new(new))).await;
        let (name, is_new) = match outcome.inspect_err(|_| self.blobs.abandon(&blob.id))? {
            Outcome::Listed(name) => (name, true),
            Outcome::Extended(name) => (name, false),
            Outcome::Unchanged | Outcome::Done | Outcome::Deleted => return Ok(file.name),
        };
        if name != file.name {
            tracing::info!(
                was = file.name,
                name,
                "a recorded file has another name in the catalog"
            );
        }
        if let Some(Label { is_cut, is_joined: false, .. }) = label {
            self.announce(RecordedFile { name: name.clone(), ..file }, is_new && is_cut);
        }
        Ok(name)
    }

    /// Sends the webhooks of a file that every node serves.
    fn announce(&self, file: RecordedFile, is_cut: bool) {
        let file = RecordedFile { location: self.address.of_recording(&file.name), ..file };
        if FileKind::of(&file.name) == FileKind::Screenshot {
            return self.webhooks.notify_recording(WebhookKind::ScreenshotTaken, &file);
        }
        metrics::counter!("stoa_recording_finished_bytes_total").increment(file.bytes);
        if !self.awaits_export(&file.source) {
            self.webhooks.notify_recording(WebhookKind::RecordingFinished, &file);
        }

        if is_cut {
            let fault = format!("the node stopped while recording; {} ends there", file.name);
            let failure = RecordedFile::failed(file.source, self.log.now(), fault);
            self.webhooks.notify_recording(WebhookKind::RecordingFailed, &failure);
        }
    }

    /// A blob as a file without a name: a link to this node's copy, or a download.
    pub(super) async fn open_blob(&self, blob: &str) -> io::Result<tokio::fs::File> {
        let path = self.blobs.volume().temporary().await?;
        self.blobs.materialise(blob, &path).await.map_err(io_error)?;
        let file = tokio::fs::File::open(&path).await;
        disk::remove(&path).await?;
        file
    }
}

fn stored(rows: &dyn View, entry: CatalogEntry) -> StoredFile {
    let CatalogEntry { id, file, blob, upload, .. } = entry;
    let is_uploaded = upload == Upload::Done;
    let is_lost = !is_uploaded && objects::is_lost(rows, &blob);
    StoredFile { id, file, blob, is_lost, is_uploaded }
}

/// A key as a name of the catalog, which has neither folders nor hidden files.
fn flat_name(key: &str) -> String {
    let plain = |c: char| if u8::try_from(c).is_ok_and(is_name_byte) { c } else { '_' };
    let skipped = key.chars().count().saturating_sub(NAME_CHARS_MAX);
    let name: String = key.chars().skip(skipped).map(plain).collect();
    if name.starts_with('.') { format!("_{name}") } else { name }
}

/// The id of a file without a label. The same file is listed once, however often it is delivered.
fn derived_id(name: &str, sha256: &str) -> u64 {
    let sum = digest(&SHA256, format!("{name} {sha256}").as_bytes());
    sum.as_ref().first_chunk().copied().map_or(0, u64::from_be_bytes)
}

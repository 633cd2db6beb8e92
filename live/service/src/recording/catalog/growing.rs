//! The files that this node writes. Each is announced in the log, and sent to a mirror as it grows.
//!
//! The sender reads the file and never the stream, so a slow or dead mirror costs the recorder
//! nothing, and a new one catches up from the beginning.

use std::{
    collections::BTreeMap, fs::File, io, ops::Range, os::unix::fs::FileExt as _, sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use live_origin::record::{OpenFile, Progress};
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::id::NodeId;
use state_streams::recordings::{self, PartHeader, PartState, RecordingCommand};
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

use super::{
    ClusterCatalog,
    peers::{Append, PIECE_BYTES, Request},
};

/// The pause after a failure, and between looks at a file that does not grow.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// The pause grows with each failure in a row, up to so many times: every attempt sends a piece.
const BACKOFF_MAX: u32 = 10;

type GrowingFile = (Arc<File>, watch::Receiver<Progress>);

/// By id, until they are in the catalog.
#[derive(Default)]
pub(super) struct GrowingFiles(Mutex<BTreeMap<u64, GrowingFile>>);

impl GrowingFiles {
    /// A file, and the end of its last whole fragment.
    pub(super) fn get(&self, id: u64) -> Option<(Arc<File>, u64)> {
        let files = self.0.lock();
        let (file, progress) = files.get(&id)?;
        Some((Arc::clone(file), progress.borrow().bytes))
    }

    /// At most [`PIECE_BYTES`] of a file.
    pub(super) async fn read(&self, id: u64, range: Range<u64>) -> io::Result<Bytes> {
        let (file, _) = self.get(id).ok_or(io::ErrorKind::NotFound)?;
        let len = range.end.saturating_sub(range.start).min(PIECE_BYTES);
        let mut bytes = vec![0; usize::try_from(len).map_err(io::Error::other)?];
        let read = move || file.read_exact_at(&mut bytes, range.start).map(|()| bytes.into());
        spawn::blocking(read).await?
    }
}

impl ClusterCatalog {
    /// Serves and mirrors a file until it has left the folder.
    pub(super) async fn follow(self: Arc<Self>, open: OpenFile) {
        let OpenFile { id, name, source, began_at, file, mut progress } = open;
        self.growing.0.lock().insert(id, (file, progress.clone()));

        let writer = self.log.node();
        let sender = FragmentSender {
            catalog: &self,
            header: PartHeader { id, name, source, began_at, writer, mirror: None },
            progress: progress.clone(),
            target: None,
            failures: 0,
            sent: Progress::default(),
        };
        tokio::select! {
            () = sender.run() => {}
            () = async { while progress.changed().await.is_ok() {} } => {}
        }
        self.growing.0.lock().remove(&id);
    }
}

/// Sends one file to one other node at a time.
struct FragmentSender<'a> {
    catalog: &'a ClusterCatalog,
    /// What the log should say. It names a later mirror only once that has taken bytes.
    header: PartHeader,
    progress: watch::Receiver<Progress>,
    target: Option<NodeId>,
    /// Failures in a row.
    failures: u32,
    /// What the target has.
    sent: Progress,
}

impl FragmentSender<'_> {
    async fn run(mut self) {
        let store = self.catalog.store.clone();
        let mut hold = Some(store.hold_removal_while_writing());

        loop {
            let mirrored = self.catch_up().await;
            // This node may leave while it records, but not with the only copy.
            let is_mirrored = mirrored.as_ref().is_ok_and(|is_mirrored| *is_mirrored);
            hold =
                (!is_mirrored).then(|| hold.unwrap_or_else(|| store.hold_removal_while_writing()));

            if let Err(error) = mirrored {
                self.on_failure(&error);
                sleep(RETRY_AFTER * self.failures.min(BACKOFF_MAX)).await;
            } else if let Ok(Err(_)) = timeout(RETRY_AFTER, self.progress.changed()).await {
                return;
            }
        }
    }

    /// Sends what the mirror lacks. `false`: there is no mirror.
    async fn catch_up(&mut self) -> io::Result<bool> {
        self.choose_target();
        let is_known = self.announce().await?;
        let Some(target) = self.target.filter(|_| is_known) else { return Ok(false) };

        let written = *self.progress.borrow_and_update();
        while self.sent != written {
            let id = self.header.id;
            let offset = self.sent.bytes;
            let bytes = self.catalog.growing.read(id, offset..written.bytes).await?;
            let end = offset + bytes.len() as u64;
            let is_last = written.is_finished && end == written.bytes;

            let request = Request::Append(Append { id, offset, bytes, is_last });
            let taken: Result<u64, String> = self.catalog.senders.ask(target, &request).await?;
            // The mirror has more if it was one before, and less if it has lost its file.
            let bytes = taken.map_err(io::Error::other)?.min(written.bytes);
            self.sent = Progress { bytes, is_finished: is_last && bytes == end };
            self.header.mirror = Some(target);
        }
        self.failures = 0;
        Ok(true)
    }

    /// Keeps the target while it may take copies. After a failure comes the next node.
    fn choose_target(&mut self) {
        let [seed, ..] = self.header.id.to_le_bytes();
        let targets = self.catalog.store.copy_targets(seed);
        if self.target.is_none_or(|target| !targets.contains(&target)) {
            let turn = (self.failures as usize).checked_rem(targets.len());
            self.target = turn.and_then(|turn| targets.get(turn)).copied();
            self.sent = Progress::default();
        }
        self.header.mirror = self.header.mirror.or(self.target);
    }

    /// Makes the log say that the part is open, and where its mirror is. Returns whether the log
    /// knows the part: a mirror deletes what it does not.
    async fn announce(&self) -> io::Result<bool> {
        let id = self.header.id;
        let (part, has_room) = self
            .catalog
            .rows(move |rows| {
                (recordings::part(rows, id), recordings::check_room_for_part(rows).is_ok())
            })
            .await?;
        let is_outdated = part.as_ref().map_or(has_room, |part| match part.state {
            PartState::Open => part.header != self.header,
            PartState::Abandoned => true,
            PartState::Closed => false,
        });
        if !is_outdated || !self.catalog.log.has_leader() {
            return Ok(part.is_some_and(|part| part.state != PartState::Closed));
        }

        // The next turn tries again.
        let opened =
            self.catalog.submit(&RecordingCommand::Open(Box::new(self.header.clone()))).await;
        Ok(opened.is_ok() || part.is_some())
    }

    fn on_failure(&mut self, error: &io::Error) {
        metrics::counter!("stoa_recording_mirror_failures_total").increment(1);
        if self.failures == 0 {
            let node = self.target.map(|node| node.0);
            tracing::warn!(name = self.header.name, node, %error, "a recording is not mirrored; will retry");
            live_origin::failures::RECORDINGS_STUCK
                .occurred("mirror", format_args!("Growing recordings get no second copy: {error}"));
        }
        self.failures = self.failures.saturating_add(1);
        self.target = None;
    }
}

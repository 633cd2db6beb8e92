//! The recording pipeline: recorder, catalog, export.
//!
//! 1. The **recorder** turns frames into files. `live_core::record` decides their contents and
//!    names, and when the next one begins. Each fragment is written at once, with an fsync every
//!    [`Config::sync_every`], so a killed process loses a second and a power failure a few.
//!    Truncated files are repaired when the folder is reopened. A full disk loses nothing already
//!    written: the file is finished, and a new one starts when there is space.
//! 2. The **catalog** takes finished files out of the folder, so that every node can serve them,
//!    and copies them to the bucket. The folder is its queue, so a crash loses none. The cluster's
//!    [`Catalog`] is in `live-service`; the media library takes files too, as assets.
//! 3. An **export** makes what a user asked for from finished files: one file in some container,
//!    HLS segments, a join or a clip.
//!
//! A folder is set up by a [`Config`], and each recording in it by [`RecordingOptions`]:
//!
//! | user | recorder | catalog | export |
//! |---|---|---|---|
//! | stream | the node's folder | the cluster's, and a [`Handover`] to the library | joins, clips |
//! | egress | the same, with its own names | the same | a job of `live-service` |
//! | live task | a folder for each attempt | an asset for each file | a task of the library |
//! | web page | see below | one asset of all files | a task of the library |
//!
//! A page's encoder waits for the disk, and its recording fails with the disk. So it drives
//! `live_core::record` itself, without a folder, and finishes its files with [`finalize`].
//!
//! Codemap, by stage:
//! - Recorder: `task` feeds it; `disk` writes; `label` sidecars; `files` the folder, repair and
//!   screenshots; `claims` on names; `interruption` copies of waiting files; `events`.
//! - Catalog: `catalog` its interface; `queue` moves files into it, and `handover` to the library;
//!   `upload` and `expire` handle those that it has no room for; `location` finds a file; `store`
//!   and `store_listing` list the bucket; `http` and `download` serve the routes.
//! - Export: [`export`] containers; `join`; `clip`; `time_shift` HLS at request, by `segments`.

mod catalog;
mod claims;
mod clip;
mod disk;
mod download;
mod events;
mod expire;
pub mod export;
mod files;
mod handover;
mod http;
mod interruption;
mod join;
mod label;
mod location;
mod queue;
mod segments;
mod store;
mod store_listing;
mod task;
mod time_shift;
mod upload;

use std::{
    collections::{BTreeMap, HashMap},
    io,
    path::PathBuf,
    sync::{Arc, OnceLock, Weak},
    time::Duration,
};

use bytes::Bytes;
use live_core::record::{Naming, Recorder, Rules, Template, VodSegmentIndex};
use parking_lot::{Mutex, MutexGuard};
pub use platform_files::S3;
use platform_files::{Bucket, OwnCluster};
use platform_runtime::spawn;
use proto::{
    egress::Thumbnails,
    id::{EgressId, RoomName, StreamName},
    recorded_file::{RecordedFile, RecordingSource},
};
use tokio::{
    sync::{Notify, Semaphore, broadcast, mpsc, watch},
    task::JoinHandle,
};
use tokio_util::{
    sync::{CancellationToken, DropGuard},
    task::TaskTracker,
};

pub use self::{
    catalog::{
        Catalog, DiskReserve, Guard, OpenFile, Pieces, Progress, QueuedFile, RemoteFile, StoredFile,
    },
    clip::{ClipPiece, Excerpt},
    disk::finalize,
    events::Event,
    expire::FileRetention,
    handover::Handover,
    http::{FileJson, ListQuery, PageJson},
    interruption::Interruption,
    join::FilePlace,
    label::Label,
    segments::Outline,
    time_shift::ReadPurpose,
    upload::retry_name,
};
use self::{
    claims::{Claim, Claims},
    store_listing::StoreListingCache,
};
use crate::StreamRegistry;

/// Recordings that are joined or repaired at the same time: it is work for a disk.
const JOINS_MAX: usize = 1;
/// Interruptions that wait for a subscriber, who learns how many it missed.
const INTERRUPTIONS_MAX: usize = 1_024;

/// Recording configuration.
#[derive(Clone, Debug)]
pub struct Config {
    /// Where the files are written.
    pub folder: PathBuf,
    /// When files begin and end.
    pub rules: Rules,
    /// What they are called.
    pub template: Template,
    /// The fsync interval.
    pub sync_every: Duration,
    /// After a failure, writing and storing are tried again this often.
    pub retry_every: Duration,
    /// Where finished files are copied to.
    pub store: Option<S3>,
    /// The cluster that may delete there. Without one, the bucket's stamp is not heeded.
    pub cluster: Option<OwnCluster>,
    /// How long they stay here.
    pub retention: FileRetention,
    /// Where finished files wait for the media library, if they do: see [`Handover`].
    pub handover: Option<PathBuf>,
    /// Asked before anything is written to the folder.
    pub reserve: DiskReserve,
    /// Where finished files move to; without one they stay in the folder.
    pub catalog: Option<Arc<dyn Catalog>>,
}

impl Config {
    /// Recordings in `folder`; all else as usual: 90 minutes a file, 5 s at risk when the power
    /// fails.
    #[must_use]
    pub fn new(folder: PathBuf) -> Self {
        let five = Duration::from_secs(5);
        Self {
            folder,
            rules: Rules::default(),
            template: Template::default(),
            sync_every: five,
            retry_every: five,
            store: None,
            cluster: None,
            retention: FileRetention::default(),
            handover: None,
            reserve: DiskReserve::default(),
            catalog: None,
        }
    }
}

/// The recordings of a node. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Recordings {
    shared: Arc<RecordingsInner>,
}

#[derive(Debug)]
struct RecordingsInner {
    this: Weak<Self>,
    registry: StreamRegistry,
    config: Config,
    events: mpsc::Sender<Event>,
    /// Held while a file gets its last name: two never get the same.
    naming: Mutex<()>,
    claims: Claims,
    /// The source of each new file that is on its way into the catalog.
    storing: watch::Sender<Vec<RecordingSource>>,
    storing_turns: Semaphore,
    joins: Arc<Semaphore>,
    running: TaskTracker,
    closing: CancellationToken,
    store: Option<Bucket>,
    store_listing: StoreListingCache,
    /// Files that are finished and not stored yet, as far as this process made them.
    unstored: Mutex<BTreeMap<String, RecordedFile>>,
    /// Signals a newly finished file.
    finished: Notify,
    /// Signals a new [`Handover`].
    handed_over: Notify,
    interruptions: broadcast::Sender<Arc<Interruption>>,
    /// The sources of the files that are being written.
    writing: Mutex<Vec<Weak<RecordingSource>>>,
    /// Segment indexes of recently played files.
    chapters: Mutex<HashMap<String, Arc<VodSegmentIndex>>>,
    withheld_files: OnceLock<time_shift::WithheldFiles>,
}

/// A running recording. It ends with [`Recording::stop`], or when this is dropped.
#[derive(Debug)]
pub struct Recording {
    stop: DropGuard,
    task: JoinHandle<()>,
}

/// Options of one recording.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecordingOptions {
    /// The egress that is recorded, if any.
    pub egress: Option<(EgressId, RoomName)>,
    /// Other rules than those of the node.
    pub rules: Option<Rules>,
    /// Another pattern for names.
    pub template: Option<Template>,
    /// `{inputName}`: the input's display name.
    pub input_name: String,
    /// `{rand}`: a random value for this recording.
    pub rand: String,
}

impl Recordings {
    /// Opens a folder, which is made if it is not there, and finishes what was cut off in it.
    /// `events` must be read: those that find no room are counted and lost.
    ///
    /// # Errors
    /// The folder cannot be read or made, or the S3 configuration is invalid.
    pub async fn open(
        registry: StreamRegistry,
        config: Config,
        events: mpsc::Sender<Event>,
    ) -> io::Result<Self> {
        let (naming, joins) = (Mutex::default(), Arc::new(Semaphore::new(JOINS_MAX)));
        let (running, closing) = (TaskTracker::new(), CancellationToken::new());
        let mut store = config.store.as_ref().map(Bucket::open).transpose()?;
        if let Some(cluster) = &config.cluster {
            store = store.map(|bucket| bucket.used_by(cluster.clone()));
        }
        let (unstored, finished) = (Mutex::default(), Notify::new());
        let shared = Arc::new_cyclic(|this| RecordingsInner {
            this: Weak::clone(this),
            registry,
            config,
            events,
            naming,
            claims: Claims::default(),
            storing: watch::Sender::default(),
            storing_turns: Semaphore::new(queue::STORING_MAX),
            joins,
            running,
            closing,
            store,
            store_listing: StoreListingCache::default(),
            unstored,
            finished,
            handed_over: Notify::new(),
            interruptions: broadcast::Sender::new(INTERRUPTIONS_MAX),
            writing: Mutex::default(),
            chapters: Mutex::default(),
            withheld_files: OnceLock::new(),
        });
        let recordings = Self { shared };
        recordings.blocking(RecordingsInner::repair_all).await?;
        if let Some(store) = recordings.shared.store.clone() {
            spawn::task(upload::run(Arc::downgrade(&recordings.shared), store));
        }
        if recordings.shared.config.catalog.is_some() {
            spawn::task(queue::run(Arc::downgrade(&recordings.shared)));
        }
        if recordings.shared.config.retention != FileRetention::default() {
            spawn::task(expire::run(Arc::downgrade(&recordings.shared)));
        }
        Ok(recordings)
    }

    /// Records a stream, or one of its inputs, whenever it is live, until the recording is stopped.
    #[must_use]
    pub fn start(&self, source: &StreamName, wanted: RecordingOptions) -> Recording {
        let stream = StreamName::from(live_core::failover::public_name(source.as_str()));
        let config = &self.shared.config;
        let task = wanted.egress.as_ref().map_or(stream.as_str(), |(egress, _)| egress.as_str());
        let naming = Naming {
            template: wanted.template.unwrap_or_else(|| config.template.clone()),
            input_name: wanted.input_name,
            // Time shift and clips find a stream's files by name, and must not find an input's.
            stream: if *source == stream { stream.to_string() } else { format!("{stream}.{task}") },
            task: task.to_owned(),
            rand: wanted.rand,
        };
        let recorder = Recorder::new(wanted.rules.unwrap_or(config.rules), naming);
        let (egress, room) = wanted.egress.unzip();
        let subject = RecordingSource { stream: Some(stream), egress, room };
        let stop = self.shared.closing.child_token();
        let follower =
            task::RecordingTask::new(Arc::clone(&self.shared), source.clone(), subject, recorder);
        let task = self.shared.running.spawn(spawn::boxed(follower.run(stop.clone())));
        Recording { stop: stop.drop_guard(), task }
    }

    /// What they were opened with.
    #[must_use]
    pub fn config(&self) -> &Config {
        &self.shared.config
    }

    /// The bucket that finished files are copied to.
    #[must_use]
    pub fn bucket(&self) -> Option<&Bucket> {
        self.shared.store.as_ref()
    }

    /// Has time shift list the bucket again, because another node has changed it.
    pub fn on_bucket_changed(&self) {
        self.shared.store_listing.on_changed();
    }

    /// Emits [`Event::Over`] for a source, after its other events.
    pub fn end(&self, subject: RecordingSource, thumbnails: Thumbnails) {
        if !self.shared.storing.borrow().contains(&subject) {
            return self.shared.emit(Event::Over { subject, thumbnails });
        }
        let recordings = self.clone();
        self.shared.running.spawn(spawn::boxed(async move {
            recordings.until_announced(&subject).await;
            recordings.shared.emit(Event::Over { subject, thumbnails });
        }));
    }

    /// Saves a JPEG screenshot of a stream.
    pub fn save_screenshot(&self, subject: RecordingSource, jpeg: Bytes) {
        let shared = Arc::clone(&self.shared);
        self.shared.running.spawn_blocking(move || {
            if let Err(error) = shared.save_screenshot(&subject, &jpeg) {
                metrics::counter!("stoa_recording_failures_total").increment(1);
                tracing::error!(?subject, %error, "cannot save screenshot");
                crate::failures::RECORDING_FAILED
                    .occurred("screenshot", format_args!("A screenshot was not saved: {error}"));
            }
        });
    }

    /// Ends all recordings, for a node that stops; their files are finished when this returns.
    pub async fn close(&self) {
        self.shared.closing.cancel();
        self.shared.running.close();
        self.shared.running.wait().await;
    }

    /// Whether [`Self::close`] has begun.
    #[must_use]
    pub fn is_closing(&self) -> bool {
        self.shared.closing.is_cancelled()
    }

    /// Runs blocking disk IO.
    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&RecordingsInner) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        self.shared.blocking(work).await
    }
}

impl Recording {
    /// Ends the recording; its file is finished when this returns.
    pub async fn stop(self) {
        drop(self.stop);
        if let Err(error) = self.task.await {
            // No finding: only a bug can cause it, in one recording.
            tracing::error!(%error, "a recorder failed");
        }
    }
}

impl RecordingsInner {
    /// Runs blocking disk IO.
    async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let shared = Arc::clone(self);
        spawn::blocking(move || work(&shared)).await.map_err(io::Error::other)?
    }

    /// The catalog, if the recordings belong to a cluster.
    fn catalog(&self) -> Option<Arc<dyn Catalog>> {
        self.config.catalog.clone()
    }

    /// The label of a new file.
    fn label(&self, source: RecordingSource) -> Label {
        let id = self.config.catalog.as_ref().map_or(0, |catalog| catalog.mint_id());
        Label { source, id, ..Label::default() }
    }

    fn emit(&self, event: Event) {
        if self.events.try_send(event).is_err() {
            metrics::counter!("stoa_recording_events_lost_total").increment(1);
        }
    }

    /// Takes note of what a file is of, until it is stored.
    fn remember(&self, file: &RecordedFile) {
        if self.store.is_some() {
            self.unstored().insert(file.name.clone(), file.clone());
        }
    }

    fn unstored(&self) -> MutexGuard<'_, BTreeMap<String, RecordedFile>> {
        self.unstored.lock()
    }

    /// Gives a growing file its last name, or one like it if there is such a file, and claims it.
    /// `announce` gets that name first.
    fn rename_finished(
        &self,
        growing: &std::path::Path,
        name: &str,
        announce: impl FnOnce(&str),
    ) -> io::Result<Claim> {
        let _one_at_a_time = self.naming.lock();
        let mut free = name.to_owned();
        let mut number = 2;
        let claim = loop {
            if let Some(claim) = self.claims.try_claim(&free)
                && !self.config.folder.join(&free).try_exists()?
            {
                break claim;
            }
            free = files::tagged(name, &format!("-{number}"));
            number += 1;
        };
        announce(&free);
        std::fs::rename(growing, self.config.folder.join(&free))?;
        Ok(claim)
    }

    /// As [`Self::rename_finished`], for a file whose label goes with it.
    fn rename_labelled(
        &self,
        growing: &std::path::Path,
        name: &str,
        label: &Label,
        announce: impl FnOnce(&str),
    ) -> io::Result<Claim> {
        let claim = self.rename_finished(growing, name, |name| {
            if self.catalog().is_some() {
                // Without its label the file is still stored, but may not be announced.
                let _ = label.carry(growing, &self.config.folder.join(name));
            }
            announce(name);
        })?;
        Label::remove(growing);
        Ok(claim)
    }
}

//! The library as the other services of a node use it.

use std::{
    collections::{BTreeMap, HashMap},
    io,
    ops::RangeInclusive,
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::Duration,
};

use axum::{
    extract::FromRef,
    http::{HeaderMap, Uri},
    response::Response,
};
use futures_util::future::BoxFuture;
use media_model::{
    FieldError,
    asset::{Asset, AssetState, NewAsset},
    encryption::Encryption,
};
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    store::View,
    time::LogTime,
};
use state_library::{
    library as rows,
    library::{LibraryCommand, Plays},
};
use tokio_util::sync::CancellationToken;

use crate::{
    AssetList, AssetRecord, Change, Search, StoredFile,
    api::{MediaContext, Scope},
    blobs::Blobs,
    change,
    search::{
        Index,
        recordings::{self, UnnotedAssets},
    },
    statistics::Reporter,
};

/// How long a command may take before its outcome counts as unknown.
const SUBMIT_WITHIN: Duration = Duration::from_secs(20);
/// Often enough that the journal of assets still has all changes.
const FOLLOW_RECORDINGS_EVERY: Duration = Duration::from_mins(1);
/// Most uploads and fetches whose progress a node shows.
const PROGRESS_MAX: usize = 4_096;
/// Most searches in transcripts that a node runs at once.
pub(crate) const TRANSCRIPT_SEARCHES_MAX: usize = 16;

/// The hosts whose pages may frame the player, as configured at the moment.
type FrameHosts = Box<dyn Fn() -> Vec<String> + Send>;

/// Whether new assets are held, as configured at the moment.
type HoldsNewAssets = Box<dyn Fn() -> bool + Send + Sync>;

/// Whether a stream has a ban that covers its recordings.
pub(crate) type IsStreamBanned = fn(&dyn View, &str) -> bool;

/// Checks the parameters of an asset's encryption, which playback knows.
type EncryptionCheck = fn(&Encryption) -> Result<(), FieldError>;

/// Makes the player's page for a request, for frames on pages of these hosts. The pages are the
/// gateway's.
pub type EmbedPage = for<'a> fn(&'a Uri, &'a HeaderMap, &'a [String]) -> BoxFuture<'a, Response>;

/// What a frame plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Embedded {
    /// An asset.
    Asset,
    /// A live stream.
    Live,
}

/// An asset's row, and those of its files.
type Rows = (rows::Asset, Vec<rows::File>);

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Library {
    pub(crate) context: MediaContext,
    pub(crate) blobs: Blobs,
    /// Where covers and subtitles are until they are blobs.
    pub(crate) incoming: Arc<PathBuf>,
    pub(crate) frame_hosts: Arc<Mutex<BTreeMap<Embedded, FrameHosts>>>,
    pub(crate) embed_page: EmbedPage,
    pub(crate) stopping: CancellationToken,
    pub(crate) reporter: Arc<Reporter>,
    holds_new_assets: Arc<OnceLock<HoldsNewAssets>>,
    pub(crate) is_stream_banned: Arc<OnceLock<IsStreamBanned>>,
    encryption_check: Arc<OnceLock<EncryptionCheck>>,
    pub(crate) index: Arc<tokio::sync::Mutex<Index>>,
    unnoted: Arc<tokio::sync::Mutex<UnnotedAssets>>,
    pub(crate) transcript_searches: Arc<tokio::sync::Semaphore>,
    progress: Arc<Mutex<HashMap<String, f64>>>,
}

impl Library {
    /// Starts it.
    ///
    /// # Errors
    /// What an earlier run left in the data folder cannot be removed.
    pub fn start(context: &MediaContext, blobs: &Blobs, embed_page: EmbedPage) -> io::Result<Self> {
        let incoming = context.data.join("library-incoming");
        if incoming.try_exists()? {
            std::fs::remove_dir_all(&incoming)?;
        }
        let (reporter, stopping) =
            (Arc::new(Reporter::new(&context.log)), CancellationToken::new());
        let reporting = Arc::clone(&reporter);
        let reporting = async move { reporting.keep_reporting().await };
        spawn::task(stopping.clone().run_until_cancelled_owned(reporting));
        Ok(Self {
            context: context.clone(),
            blobs: blobs.clone(),
            incoming: Arc::new(incoming),
            frame_hosts: Arc::default(),
            embed_page,
            stopping,
            reporter,
            holds_new_assets: Arc::default(),
            is_stream_banned: Arc::default(),
            encryption_check: Arc::default(),
            index: Arc::default(),
            unnoted: Arc::default(),
            transcript_searches: Arc::new(tokio::sync::Semaphore::new(TRANSCRIPT_SEARCHES_MAX)),
            progress: Arc::default(),
        })
    }

    /// Where the bytes of its files are.
    #[must_use]
    pub const fn blobs(&self) -> &Blobs {
        &self.blobs
    }

    /// Answers the requests that wait for events, and reports the last statistics.
    pub async fn stop(&self) {
        self.stopping.cancel();
        // Without a quorum they are lost.
        let _ = self.reporter.report().await;
    }

    /// Adds to the statistics of an asset of the library `owner`.
    pub(crate) fn count_plays(&self, owner: &str, asset: &str, plays: Plays) {
        self.reporter.count(owner, asset, plays);
    }

    /// An asset of any library, as this node knows it.
    ///
    /// # Errors
    /// It does not exist or has expired, or the log cannot be read.
    pub async fn record(&self, id: &str) -> Result<AssetRecord, NodeError> {
        let id = id.to_owned();
        let now = self.context.log.log_time();
        let found = self.context.log.read(move |view| with_files(view, &id, now)).await?;
        self.open(found.ok_or(ErrorCode::AssetNotFound)?)
    }

    /// An asset of the caller's library, after a linearizable read.
    ///
    /// # Errors
    /// As [`Self::record`].
    pub async fn find(&self, scope: &Scope, id: &str) -> Result<AssetRecord, NodeError> {
        self.open(self.find_rows(scope, id).await?)
    }

    /// A file of the caller's library.
    ///
    /// # Errors
    /// It does not exist or has expired, or the log cannot be read.
    pub async fn find_file(&self, scope: &Scope, id: &str) -> Result<StoredFile, NodeError> {
        let (id, library, now) =
            (id.to_owned(), scope.library.clone(), self.context.log.log_time());
        let look = move |view: &dyn View| {
            let file = rows::file(view, &id)?;
            (current(view, &file.asset, now)?.spec.library == library).then_some(file)
        };
        StoredFile::read(self.read(look).await?.ok_or(ErrorCode::FileNotFound)?)
    }

    /// Assets in the state `preparing`, oldest first.
    /// `state_library::library::LibraryEvent::Preparing` announces each new one.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn preparing(&self, limit: usize) -> Result<Vec<AssetRecord>, NodeError> {
        self.records(move |view| rows::preparing(view, limit)).await
    }

    /// Recordings in the state `uploading`, of one stream or of all, as this node knows them.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn open_recordings(
        &self,
        stream: Option<String>,
        limit: usize,
    ) -> Result<Vec<AssetRecord>, NodeError> {
        self.records(move |view| rows::recordings(view, stream.as_deref(), limit)).await
    }

    /// Those of a stream's recorded files with these `starts` that are part of protected assets, as
    /// this node knows them.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn protected_recordings(
        &self,
        stream: String,
        starts: RangeInclusive<String>,
    ) -> Result<Vec<RangeInclusive<String>>, NodeError> {
        let (first, last) = starts.into_inner();
        let wanted = rows::RecordedSpan { first, last };
        loop {
            let mut unnoted = Arc::clone(&self.unnoted).lock_owned().await;
            let stream = stream.clone();
            let wanted = wanted.clone();
            let look = move |view: &dyn View| {
                let ids = unnoted.follow(view).then(|| unnoted.within(&stream, &wanted));
                drop(unnoted);
                Some(recordings::protected(view, &stream, &wanted, &ids?))
            };
            if let Some(found) = self.context.log.read(look).await? {
                return Ok(found);
            }
        }
    }

    /// Those of the [`Self::protected_recordings`] whose assets were deleted or have expired.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn deleted_recordings(
        &self,
        stream: String,
        starts: RangeInclusive<String>,
    ) -> Result<Vec<RangeInclusive<String>>, NodeError> {
        let (first, last) = starts.into_inner();
        let wanted = rows::RecordedSpan { first, last };
        let found = self.context.log.read(move |view| rows::deleted_files(view, &stream, &wanted));
        Ok(found.await?.into_iter().map(|span| span.first..=span.last).collect())
    }

    /// Whether a recorded file is of an asset that was deleted on request, so that nobody may
    /// download it.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn is_recording_closed(
        &self,
        stream: String,
        file: rows::RecordedStart,
    ) -> Result<bool, NodeError> {
        self.context.log.read(move |view| rows::is_closed(view, &stream, &file)).await
    }

    /// Reads ahead what [`Self::protected_recordings`] needs, so that no viewer waits for that.
    pub async fn follow_recordings(self) {
        loop {
            let mut unnoted = Arc::clone(&self.unnoted).lock_owned().await;
            let is_current = self.context.log.read(move |view| unnoted.follow(view)).await;
            // After an error, the next round or a viewer's request goes on.
            if is_current.unwrap_or(true) {
                tokio::time::sleep(FOLLOW_RECORDINGS_EVERY).await;
            }
        }
    }

    /// A page of the caller's assets, after a linearizable read.
    ///
    /// # Errors
    /// The search's category does not exist, or the log cannot be read.
    pub async fn search(&self, scope: &Scope, search: Search) -> Result<AssetList, NodeError> {
        self.context.log.linearizable().await?;
        let (search, now) =
            (Arc::new((scope.library.clone(), search)), self.context.log.log_time());
        loop {
            let (mut index, search) = (Arc::clone(&self.index).lock_owned().await, search.clone());
            let look = move |view: &dyn View| {
                let (library, search) = &*search;
                index.follow(view).then(|| index.search(view, library, search, now))
            };
            if let Some(found) = self.context.log.read(look).await? {
                let mut list = found?;
                list.assets.iter_mut().for_each(|asset| self.add_progress(asset));
                return Ok(list);
            }
        }
    }

    /// Checks the `replaces` and the `encryption` of a new asset. A replacement without a name gets
    /// that of the asset which it replaces.
    ///
    /// # Errors
    /// One of them is invalid.
    pub async fn resolve_new(
        &self,
        scope: &Scope,
        mut asset: NewAsset,
    ) -> Result<NewAsset, NodeError> {
        if let Some((check, encryption)) =
            self.encryption_check.get().zip(asset.encryption.as_ref())
        {
            check(encryption).map_err(|error| change::refusal(error.within("encryption")))?;
        }

        let Some(target) = &asset.replaces else { return Ok(asset) };
        let (target, _) =
            self.find_rows(scope, target).await.map_err(|error| match error.code {
                ErrorCode::AssetNotFound => {
                    NodeError::new(error.code, "replaces: there is no such asset")
                }
                _ => error,
            })?;
        target.check_replaceable()?;
        if asset.name.trim().is_empty() {
            asset.name = target.spec.details.name;
        }
        Ok(asset)
    }

    /// Has the encryption of new assets checked. Only the first call counts.
    pub(crate) fn check_encryption_by(&self, check: EncryptionCheck) {
        self.encryption_check.get_or_init(|| check);
    }

    /// Applies changes, all or none. Repeating them is harmless.
    ///
    /// # Errors
    /// One of them is invalid, or the log refuses them or does not answer.
    pub async fn commit(&self, changes: Vec<Change>) -> Result<(), NodeError> {
        self.submit(&self.command(changes)?).await
    }

    /// The same as one command, for another domain to apply within its own transaction.
    ///
    /// # Errors
    /// A field is beyond its limit.
    pub fn command(&self, changes: Vec<Change>) -> Result<LibraryCommand, NodeError> {
        let mut encoded = Vec::with_capacity(changes.len());
        changes.into_iter().try_for_each(|change| change.encode(&self.context, &mut encoded))?;
        if self.holds_new_assets.get().is_some_and(|holds| holds()) {
            encoded.extend(change::holds(&encoded));
        }
        Ok(LibraryCommand::Change(encoded))
    }

    /// Records an event for webhooks and `GET /v1/events`, in order for `subject`.
    ///
    /// # Errors
    /// The log refuses it or does not answer.
    pub async fn announce(
        &self,
        library: &str,
        subject: &str,
        event: &str,
        field: &str,
        body: &serde_json::Value,
    ) -> Result<(), NodeError> {
        let [library, subject, event, field] = [library, subject, event, field].map(String::from);
        self.submit(&LibraryCommand::Announce {
            library,
            subject,
            event,
            field,
            json: body.to_string(),
        })
        .await
    }

    /// How far this node is with the upload or fetch of an asset; `None` when it has ended.
    pub(crate) fn set_progress(&self, asset: &str, progress: Option<f64>) {
        let mut all = self.progress.lock();
        all.remove(asset);
        if let Some(progress) = progress.filter(|_| all.len() < PROGRESS_MAX) {
            all.insert(asset.to_owned(), progress);
        }
    }

    /// Lets only pages of these hosts frame the player of assets, or of live streams; none: all.
    pub fn restrict_frames(
        &self,
        embedded: Embedded,
        hosts: impl Fn() -> Vec<String> + Send + 'static,
    ) {
        self.frame_hosts.lock().insert(embedded, Box::new(hosts));
    }

    /// While `holds` says so, viewers do not get the assets that this node creates until they have
    /// passed a review. Only the first call counts.
    pub fn hold_new_assets(&self, holds: impl Fn() -> bool + Send + Sync + 'static) {
        self.holds_new_assets.get_or_init(|| Box::new(holds));
    }

    /// As [`Self::find`], without its encryption.
    pub(crate) async fn find_to_edit(
        &self,
        scope: &Scope,
        id: &str,
    ) -> Result<AssetRecord, NodeError> {
        let (row, files) = self.find_rows(scope, id).await?;
        let mut record = AssetRecord::without_encryption(row, files)?;
        self.add_progress(&mut record.asset);
        Ok(record)
    }

    /// A linearizable read.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        look: impl FnOnce(&dyn View) -> T + Send + 'static,
    ) -> Result<T, NodeError> {
        self.context.log.linearizable().await?;
        self.context.log.read(look).await
    }

    pub(crate) async fn submit(&self, command: &LibraryCommand) -> Result<(), NodeError> {
        let submitted = self.context.log.submit_screened_if_large::<rows::Library>(command);
        let submitted = tokio::time::timeout(SUBMIT_WITHIN, submitted).await;
        Ok(submitted.map_err(|_| ErrorCode::OutcomeUnknown)??)
    }

    async fn find_rows(&self, scope: &Scope, id: &str) -> Result<Rows, NodeError> {
        let id = id.to_owned();
        let now = self.context.log.log_time();
        let found = self.read(move |view| with_files(view, &id, now)).await?;
        Ok(found
            .filter(|(row, _)| row.spec.library == scope.library)
            .ok_or(ErrorCode::AssetNotFound)?)
    }

    /// Those that can be read: one that cannot must not hold up the others.
    async fn records(
        &self,
        list: impl FnOnce(&dyn View) -> Vec<rows::Asset> + Send + 'static,
    ) -> Result<Vec<AssetRecord>, NodeError> {
        let look = move |view: &dyn View| -> Vec<Rows> {
            let with_files = |row: rows::Asset| {
                let files = rows::files(view, &row.id);
                (row, files)
            };
            list(view).into_iter().map(with_files).collect()
        };
        let found = self.context.log.read(look).await?;
        Ok(found.into_iter().filter_map(|rows| self.open(rows).ok()).collect())
    }

    fn open(&self, (row, files): Rows) -> Result<AssetRecord, NodeError> {
        let mut record = AssetRecord::read(row, files, &self.context.access.get().secrets)?;
        self.add_progress(&mut record.asset);
        Ok(record)
    }

    fn add_progress(&self, asset: &mut Asset) {
        if asset.state == AssetState::Uploading {
            asset.progress = self.progress.lock().get(&asset.id).copied();
        }
    }
}

impl FromRef<Library> for MediaContext {
    fn from_ref(library: &Library) -> Self {
        library.context.clone()
    }
}

/// An asset is gone at its deadline, even before the leader has deleted it.
fn current(view: &dyn View, id: &str, now: LogTime) -> Option<rows::Asset> {
    rows::asset(view, id).filter(|row| row.deadline().is_none_or(|at| at > now))
}

fn with_files(view: &dyn View, id: &str, now: LogTime) -> Option<Rows> {
    current(view, id, now).map(|row| (row, rows::files(view, id)))
}

//! From the folder into the catalog.
//!
//! The folder is the queue: a finished file leaves it once the catalog lists it, and is served from
//! there until then. A new file goes at once. A sweep takes what is left: files whose first attempt
//! failed, those from before the catalog, and those that an operator has copied in.

use std::{
    fs, io,
    os::unix::fs::MetadataExt as _,
    path::Path,
    sync::{Arc, Weak},
    time::{Duration, UNIX_EPOCH},
};

use futures_util::{StreamExt as _, stream};
use live_core::record::is_name;
use platform_runtime::spawn;
use proto::time::LogTime;
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

use super::{
    Catalog, Event, Guard, Label, Progress, QueuedFile, RecordedFile, RecordingSource, Recordings,
    RecordingsInner, claims::Claim, files::entries, upload::mark,
};
use crate::clock::unix_s;

/// New files that are stored at once. Further recordings wait, and screenshots go to the sweep.
pub(super) const STORING_MAX: usize = 32;
/// Files that a sweep stores at once.
const SWEPT_MAX: usize = 4;
/// Failures after which a sweep ends.
const FAILURES_MAX: usize = 8;
/// The pause between sweeps.
const SWEEP_EVERY: Duration = Duration::from_secs(2);
/// The pause while the folder is empty. What is copied in meanwhile has to wait as long anyway.
const SWEEP_EMPTY_EVERY: Duration = Duration::from_secs(UNCHANGED_FOR_S);
/// The pause while the catalog is full, and the folder may hold any number of files.
const SWEEP_FULL_EVERY: Duration = Duration::from_secs(60);
/// A file without a label may still be being copied in, until it has not changed for so long.
const UNCHANGED_FOR_S: u64 = 10;

/// A file that has its last name in the folder, and is not announced yet.
#[derive(Debug)]
pub(super) struct Finished {
    pub(super) file: RecordedFile,
    pub(super) label: Label,
    pub(super) claim: Claim,
}

/// What lasts from the opening of a recorder's file until it is announced.
#[derive(Debug)]
pub(super) struct Writing {
    pub(super) progress: watch::Sender<Progress>,
    pub(super) _source: Arc<RecordingSource>,
}

/// Counts a source among those whose files are being stored, until it is dropped.
struct Storing(Arc<RecordingsInner>, RecordingSource);

enum Attempt {
    /// The catalog has it under this name.
    Stored(String),
    /// The catalog is full, and it stays in the folder.
    Refused,
    /// It is gone, or is not ready.
    Skipped,
}

impl Recordings {
    /// Ends when the files of a source that are finished by now are announced.
    pub async fn until_announced(&self, source: &RecordingSource) {
        let mut storing = self.shared.storing.subscribe();
        // The sender is `self`.
        let _ = storing.wait_for(|sources| !sources.contains(source)).await.map(drop);
    }
}

impl RecordingsInner {
    /// Announces a finished file: with a catalog, once every node can serve it.
    pub(super) fn deliver(&self, finished: Finished, writing: Option<Writing>) {
        let (Some(catalog), Some(shared)) = (self.catalog(), self.this.upgrade()) else {
            return self.announce(finished);
        };
        let hold = catalog.hold_removal();
        let storing = Storing::begin(&shared, finished.label.source.clone());
        self.running.spawn(spawn::boxed(async move {
            store_new(&shared, finished).await;
            drop((writing, storing, hold));
            shared.handed_over.notify_one();
        }));
    }

    /// As [`Self::deliver`], and returns the file under the name that it keeps.
    pub(super) async fn deliver_joined(self: &Arc<Self>, finished: Finished) -> RecordedFile {
        let file = finished.file.clone();
        let Some(_hold) = self.catalog().map(|catalog| catalog.hold_removal()) else {
            self.announce(finished);
            return file;
        };
        match store_new(self, finished).await {
            Some(name) => RecordedFile { name, ..file },
            None => file,
        }
    }

    /// Announces a file that stays in the folder.
    fn announce(&self, Finished { file, label, claim }: Finished) {
        Label::remove(&self.config.folder.join(&file.name));
        self.remember(&file);
        if file.name.ends_with(".jpg") {
            self.emit(Event::Screenshot(file));
        } else if !label.is_joined {
            self.emit(Event::FileClosed(file));
        }

        drop(claim);
        self.finished.notify_one();
    }

    /// What the catalog needs to know of a file; `None`: it is gone, or may still be changing.
    fn describe(&self, name: &str, label: Option<Label>) -> io::Result<Option<QueuedFile>> {
        let path = self.config.folder.join(name);
        let metadata = match fs::metadata(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            metadata => metadata?,
        };
        let label = label.or_else(|| Label::read(&path));
        // A copy may keep the time of modification, but not that of change.
        let changed_s = u64::try_from(metadata.ctime()).unwrap_or(0);
        if label.is_none() && unix_s().abs_diff(changed_s) < UNCHANGED_FOR_S {
            return Ok(None);
        }

        let unreadable = |_| RecordedFile::new(name.to_owned(), metadata.len(), 0, 0);
        let file = self.look(name.to_owned()).unwrap_or_else(unreadable);
        let source = label.as_ref().map(|label| label.source.clone()).unwrap_or_default();
        let modified = metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
        Ok(Some(QueuedFile {
            file: RecordedFile { source, ..file },
            finished_at: LogTime(0) + modified,
            label,
            is_uploaded: mark(&path).try_exists()?,
            path,
        }))
    }

    /// Takes a file that the catalog lists out of the folder.
    fn release(&self, name: &str) -> io::Result<()> {
        let path = self.config.folder.join(name);
        self.keep_for_library(name)?;
        remove_file(&path)?;
        Label::remove(&path);
        self.unstored().remove(name);
        remove_file(&mark(&path))
    }

    /// The finished files in the folder, and whether any of them is not in the bucket.
    fn queued_and_unsaved(&self) -> io::Result<(Vec<String>, bool)> {
        let mut files = entries(&self.config.folder, is_name)?;
        // A link may point anywhere, and is left alone.
        files.retain(|_, entry| entry.file_type().is_ok_and(|kind| kind.is_file()));
        let is_unsaved = files.values().any(|entry| !mark(&entry.path()).exists());
        Ok((files.into_keys().collect(), is_unsaved))
    }
}

impl Storing {
    fn begin(shared: &Arc<RecordingsInner>, source: RecordingSource) -> Self {
        shared.storing.send_modify(|sources| sources.push(source.clone()));
        Self(Arc::clone(shared), source)
    }
}

impl Drop for Storing {
    fn drop(&mut self) {
        self.0.storing.send_modify(|sources| {
            if let Some(place) = sources.iter().position(|source| *source == self.1) {
                sources.swap_remove(place);
            }
        });
    }
}

/// Stores a new file, and returns its name in the catalog. A recording is tried until the node
/// stops, because its egress and the library wait for it.
async fn store_new(shared: &Arc<RecordingsInner>, finished: Finished) -> Option<String> {
    let Finished { file, label, mut claim } = finished;
    let is_screenshot = file.name.ends_with(".jpg");
    let mut label = Some(label);
    loop {
        let turn = if is_screenshot {
            shared.storing_turns.try_acquire().ok()?
        } else {
            shared.storing_turns.acquire().await.ok()?
        };
        match store(Arc::clone(shared), claim, label.take()).await {
            Ok(Attempt::Stored(name)) => return Some(name),
            Ok(Attempt::Refused | Attempt::Skipped) => return None,
            Err(_) if is_screenshot => return None,
            Err(_) => drop(turn),
        }
        shared.closing.run_until_cancelled(sleep(SWEEP_EVERY)).await?;
        claim = shared.claims.claim(&file.name).await;
    }
}

/// One attempt to move a file into the catalog.
async fn store(
    shared: Arc<RecordingsInner>,
    claim: Claim,
    label: Option<Label>,
) -> io::Result<Attempt> {
    let Some(catalog) = shared.catalog().filter(|catalog| catalog.is_writable()) else {
        return Err(io::ErrorKind::NotConnected.into());
    };
    let name = claim.name.clone();
    try_store(&shared, &*catalog, claim, label).await.inspect_err(|error| {
        metrics::counter!("stoa_recording_store_failures_total").increment(1);
        tracing::warn!(name, %error, "a recorded file is not in the store yet; will retry");
        crate::failures::RECORDINGS_STUCK
            .occurred("store", format_args!("Recordings do not reach the store: {error}"));
    })
}

async fn try_store(
    shared: &Arc<RecordingsInner>,
    catalog: &dyn Catalog,
    claim: Claim,
    label: Option<Label>,
) -> io::Result<Attempt> {
    let name = claim.name.clone();
    let Some(queued) = shared.blocking(move |shared| shared.describe(&name, label)).await? else {
        return Ok(Attempt::Skipped);
    };

    let id = queued.label.as_ref().map_or(0, |label| label.id);
    if !catalog.has_room(&claim.name, id).await? {
        metrics::counter!("stoa_recording_catalog_refused_total").increment(1);
        if let Some(label) = queued.label {
            shared.announce(Finished { file: queued.file, label, claim });
        }
        return Ok(Attempt::Refused);
    }

    let name = catalog.add(queued).await?;
    shared.blocking(move |shared| shared.release(&claim.name)).await?;
    Ok(Attempt::Stored(name))
}

/// Sweeps the folder until the recordings are closed or dropped.
pub(super) async fn run(shared: Weak<RecordingsInner>) {
    let mut hold = None;
    loop {
        let Some(shared) = shared.upgrade().filter(|shared| !shared.closing.is_cancelled()) else {
            return;
        };
        let mut storing = shared.storing.subscribe();
        let pause = sweep(&shared, &mut hold).await.unwrap_or_else(|error| {
            tracing::warn!(%error, "the folder of recordings cannot be read");
            crate::failures::RECORDINGS_STUCK.occurred(
                "folder",
                format_args!("The folder of recordings cannot be read: {error}"),
            );
            Some(SWEEP_FULL_EVERY)
        });
        drop(shared);

        // A new file ends the long pause, because its first attempt may fail.
        if pause.is_some() || timeout(SWEEP_EMPTY_EVERY, storing.changed()).await.is_ok() {
            sleep(pause.unwrap_or(SWEEP_EVERY)).await;
        }
    }
}

/// Stores what is in the folder, and returns the pause until the next sweep, or `None` if the
/// folder was empty. `hold` lasts until a sweep finds nothing.
async fn sweep(
    shared: &Arc<RecordingsInner>,
    hold: &mut Option<Guard>,
) -> io::Result<Option<Duration>> {
    let Some(catalog) = shared.catalog() else { return Ok(None) };
    // Files that are only here must not be removed with this node.
    let (names, has_sole_copies) = shared.blocking(RecordingsInner::queued_and_unsaved).await?;
    *hold = has_sole_copies.then(|| catalog.hold_removal());
    if names.is_empty() {
        return Ok(None);
    }

    let inner = Arc::clone(shared);
    let attempts = names.into_iter().filter_map(move |name| {
        let claim = inner.claims.try_claim(&name)?;
        Some(spawn::task(store(Arc::clone(&inner), claim, None)))
    });
    let mut attempts = stream::iter(attempts).buffer_unordered(SWEPT_MAX);

    let mut pause = SWEEP_EVERY;
    let mut failures = 0;
    while failures < FAILURES_MAX
        && let Some(attempt) = attempts.next().await
    {
        match attempt {
            Ok(Ok(Attempt::Stored(_))) => shared.handed_over.notify_one(),
            Ok(Ok(Attempt::Skipped)) => {}
            Ok(Ok(Attempt::Refused)) => pause = SWEEP_FULL_EVERY,
            Ok(Err(_)) | Err(_) => {
                failures += 1;
                pause = pause.max(shared.config.retry_every);
            }
        }
    }
    Ok(Some(pause))
}

/// What is not there is removed.
pub(super) fn remove_file(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

//! The scrub: a slow pass that reads this node's copies of stored objects and compares them with
//! the checksums in their rows, to find damage while another node still has a sound copy.
//!
//! ```text
//! idle --requested, or due by storage.scrub_days--> running --last object--> idle
//!                                                    |   ^
//!      rows cannot be read, or the node stands aside v   | next poll, or a request
//!                                                 interrupted
//! ```
//!
//! A pass takes the collections in order, each in its [`Volume`] (a folder, and perhaps an S3
//! bucket), and their objects by id. It resumes behind the last checked object, also after a
//! restart. Only a request starts it over. The scrub fetches no copies: it puts its findings on the
//! volume's *agenda*, which the repair works through and the status reports.
//!
//! ```text
//! object                         what the scrub does
//! copy here, damaged or absent   quarantines a damaged file; marks it missing and suspect
//! copy here, cannot be judged    counts it as unreadable; marks it suspect (to be checked again)
//! lost: no sound copy is known   puts back a quarantined file that proves sound
//! in the bucket                  the leader compares sizes; read only if reported damaged
//! ```
//!
//! # Invariants
//! - A pass that broke off, or could not judge a copy, says so in the status. A restart forgets
//!   that it broke off: until it resumes, the status shows the scrub as idle.
//! - No copy is judged while the node *stands aside*, which it does when its disk hangs or its rows
//!   may differ from the cluster's. By wrong rows, sound copies would seem damaged.
//!
//! # Example
//! A node has copies of A, B and C, and a bit of B has flipped. The scrub passes A, and moves B to
//! `damaged/`, so that the repair fetches B from another node. The position is saved, and the node
//! restarts. Ten minutes later the pass goes on with C. The next pass is due counting from its end.

use std::{io, path::Path, sync::Arc, time::Duration};

use parking_lot::Mutex;
use platform_files::disk;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_cluster::objects::{self, Collection, Object, ObjectId, Record};
use tokio::{
    fs,
    sync::Notify,
    time::{Instant, timeout},
};

use crate::{Operation, PAGE_ROWS, Store, Volume};

/// The file in the data folder that holds the [`ScrubPosition`].
const POSITION_FILE: &str = "scrub.json";
/// How often the position is saved, and so how much work a restart repeats.
const SAVE_EVERY: Duration = Duration::from_mins(1);
/// How long the task waits, unless a request wakes it, before it asks whether a pass should run.
const POLL_EVERY: Duration = Duration::from_mins(10);

/// How far this node's scrub is.
#[derive(Default)]
pub(crate) struct ScrubProgress {
    state: Mutex<ScrubState>,
    requested: Notify,
}

#[derive(Default)]
struct ScrubState {
    position: ScrubPosition,
    /// Whether a request waits for its pass to start.
    is_requested: bool,
    is_running: bool,
    /// Whether the last pass broke off, and waits for the next poll.
    is_interrupted: bool,
}

/// The part of the state that outlasts a restart. The names of its fields are stored as JSON.
#[derive(Clone, Default, Serialize, Deserialize)]
struct ScrubPosition {
    /// When the last complete pass ended.
    finished_at: Option<LogTime>,
    /// The last object that the unfinished pass has checked.
    after: Option<ObjectId>,
    /// Whether the last complete pass wrote the checksums of blocks, by which reads verify a
    /// range. A pass of 0.3.0 did not, so it does not postpone the next one.
    #[serde(default)]
    has_made_sums: bool,
    /// How many objects' copies the current or last pass could neither verify nor quarantine.
    #[serde(default)]
    unreadable: u64,
}

impl ScrubProgress {
    /// Asks for a pass from the first object on. A running pass goes on, and the new one follows
    /// it.
    pub(crate) fn request(&self) {
        self.state.lock().is_requested = true;
        self.requested.notify_one();
    }

    pub(crate) fn is_scrubbing(&self) -> bool {
        let state = self.state.lock();
        state.is_running || state.is_requested
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.state.lock().is_interrupted
    }

    pub(crate) fn unreadable(&self) -> u64 {
        self.state.lock().position.unreadable
    }

    pub(crate) fn finished_at(&self) -> Option<LogTime> {
        self.state.lock().position.finished_at
    }

    /// Enters the running state if a pass is requested, due or unfinished, and says whether it did.
    /// `every` is the time between passes; `None` turns only the periodic ones off.
    fn start_if_due(&self, now: LogTime, every: Option<Duration>) -> bool {
        let mut state = self.state.lock();
        if std::mem::take(&mut state.is_requested) {
            state.position.after = None;
            state.is_running = true;
        }

        let finished_at = state.position.finished_at.filter(|_| state.position.has_made_sums);
        let is_due = every.is_some_and(|every| finished_at.is_none_or(|at| at + every <= now));
        let is_unfinished =
            std::mem::take(&mut state.is_interrupted) || state.position.after.is_some();
        state.is_running |= is_due || is_unfinished;
        state.is_running
    }

    fn interrupt(&self) {
        let mut state = self.state.lock();
        state.is_running = false;
        state.is_interrupted = true;
    }

    /// Ends a pass. Its count of unreadable copies stays for the status.
    fn finish(&self, now: LogTime) {
        let mut state = self.state.lock();
        state.position.finished_at = Some(now);
        state.position.after = None;
        state.position.has_made_sums = true;
        state.is_running = false;
    }

    /// Writes the position. A failure is only logged, since it costs no more than repeated reading.
    async fn save(&self, path: &Path) {
        let Ok(json) = serde_json::to_vec(&self.state.lock().position) else { return };
        if let Err(error) = fs::write(path, json).await {
            tracing::debug!(%error, "the position of the scrub was not saved");
        }
    }
}

/// Scrubs when it is due or requested. Never ends.
pub(super) async fn run(store: Store) {
    let progress = &store.0.scrub_progress;
    let path = store.0.data.join(POSITION_FILE);
    let json = fs::read(&path).await.ok();
    if let Some(saved) = json.and_then(|json| serde_json::from_slice(&json).ok()) {
        progress.state.lock().position = saved;
    }

    loop {
        // The wait comes first, to leave the disk to a node that has just started.
        let _timed_out = timeout(POLL_EVERY, progress.requested.notified()).await;
        if !progress.start_if_due(store.0.node.log.now(), store.0.scrub.every) {
            continue;
        }

        if let Err(error) = run_pass(&store, &path).await {
            tracing::debug!(%error, "the scrub was interrupted");
            // The status must not say "scrubbing" until the next poll: callers would wait for it.
            progress.interrupt();
            continue;
        }

        progress.finish(store.0.node.log.now());
        progress.save(&path).await;
    }
}

/// Checks the objects from the current position to the end, and saves the position at `path` as it
/// goes. An error interrupts the pass; a bad copy or a failing bucket is no error.
async fn run_pass(store: &Store, path: &Path) -> Result<(), NodeError> {
    let progress = &store.0.scrub_progress;
    let mut after = progress.state.lock().position.after.clone();
    let first = after.as_ref().map_or(Collection::Files, ObjectId::collection);
    let mut saved_at = Instant::now();
    if after.is_none() {
        progress.state.lock().position.unreadable = 0;
    }

    for collection in Collection::ALL.into_iter().filter(|collection| *collection >= first) {
        let volume = store.volume(collection);
        volume.forget_deleted_from_bucket().await;
        volume.recheck_damaged_in_bucket().await;
        // The stamp is the file that says which cluster owns the folder.
        if let Err(error) = volume.scrub_stamp().await {
            // No finding: the next scrub tries again.
            tracing::warn!(folder = ?volume.root(), %error, "the stamp of a folder was not checked");
        }

        loop {
            let reading = volume
                .node
                .log
                .read(move |rows| objects::page(rows, collection, after.as_ref(), PAGE_ROWS));
            let page = reading.await?;
            volume.check_fit_to_scrub(page.objects.first())?;
            volume.check_sizes_in_bucket(&page.objects).await;
            volume.put_back_lost(&page.objects).await;

            let is_held_here = |object: &&Object| object.nodes().contains(&volume.node.id);
            for object in page.objects.iter().filter(is_held_here) {
                volume.check_fit_to_scrub(Some(object))?;
                volume.drop_from_page_cache(object).await;

                // This quarantines a damaged copy. `None`: a copy could not be judged or moved.
                let is_sound = volume.verify_object(object, store.0.scrub.bytes_per_s).await;
                if is_sound != Some(true) && !object.is_lost {
                    if is_sound.is_none() {
                        // Not marked missing: the repair would see a file of the right size, and
                        // clear the mark.
                        progress.state.lock().position.unreadable += 1;
                    } else {
                        volume.agenda.set_missing(&object.id, true);
                    }
                    volume.agenda.suspect(&object.id);
                }

                progress.state.lock().position.after = Some(object.id.clone());
                if saved_at.elapsed() >= SAVE_EVERY {
                    saved_at = Instant::now();
                    progress.save(path).await;
                }
            }

            after = page.next;
            if after.is_none() {
                break;
            }
        }
    }
    Ok(())
}

impl Volume {
    /// Fails if the node stands aside, and records that as a failure of the `next` object to check.
    fn check_fit_to_scrub(&self, next: Option<&Object>) -> Result<(), NodeError> {
        let Some(next) = next else { return Ok(()) };
        let Some(reason) = self.reason_to_stand_aside() else { return Ok(()) };
        let message = format!("the scrub has stopped: {reason}");
        self.record_failure(&next.id, Operation::Verify, &message);
        Err(NodeError::new(ErrorCode::StorageUnavailable, message))
    }

    /// Evicts an object's copy from the kernel's cache, which would hide damage on the device.
    async fn drop_from_page_cache(&self, object: &Object) {
        for part in &object.parts {
            let path = self.folder.copy(&object.id.part(part.variant));
            let _stays_cached = spawn::blocking(move || disk::uncache(&path)).await;
        }
    }

    /// Puts back the quarantined copies of lost `objects` that match their checksums after all, as
    /// when an error of the disk has passed.
    async fn put_back_lost(&self, objects: &[Object]) {
        for object in objects.iter().filter(|object| object.is_lost) {
            for part in &object.parts {
                if self.folder.put_back_if_sound(&object.id.part(part.variant), part).await {
                    self.agenda.suspect(&object.id);
                }
            }
        }
    }

    /// Takes deleted objects off the list of those missing from the bucket. A read that crossed the
    /// deletion may have put them there.
    async fn forget_deleted_from_bucket(&self) {
        for id in self.agenda.not_in_bucket() {
            if self.record(&id).await.is_ok_and(|record| !matches!(record, Record::Stored(_))) {
                self.agenda.set_in_bucket(&id, true);
            }
        }
    }

    /// Reads the objects that were reported damaged in the bucket, and withdraws the report of each
    /// that is sound or deleted.
    async fn recheck_damaged_in_bucket(self: &Arc<Self>) {
        for id in self.agenda.damaged_in_bucket() {
            let is_resolved = match self.record(&id).await {
                Ok(Record::Stored(object)) => self.is_sound_in_bucket(&object).await,
                Ok(_) => true,
                Err(_) => false,
            };
            if is_resolved {
                self.agenda.set_damaged_in_bucket(&id, false);
            }
        }
    }

    /// Notes which of the bucket's `objects` are missing there, or have a wrong size. The leader
    /// asks about all, and other nodes only about those that they have found missing. Any other
    /// error of the bucket is recorded, and skips the rest of `objects`.
    async fn check_sizes_in_bucket(&self, objects: &[Object]) {
        let Some(bucket) = self.bucket() else { return };
        let missing = self.agenda.not_in_bucket();
        let is_due = |object: &&Object| self.node.log.is_leader() || missing.contains(&object.id);

        // The row of an object in the bucket lists no nodes.
        for object in objects.iter().filter(|object| object.nodes().is_empty()).filter(is_due) {
            let mut is_there = true;
            for part in &object.parts {
                match bucket.len(&object.id.part(part.variant).to_string()).await {
                    Ok(bytes) => is_there &= bytes == part.bytes,
                    Err(error) if error.kind() == io::ErrorKind::NotFound => is_there = false,
                    Err(error) => {
                        return self.record_failure(&object.id, Operation::Verify, &error);
                    }
                }
            }

            // The object may have been deleted since its row was read.
            let is_missing =
                !is_there && matches!(self.record(&object.id).await, Ok(Record::Stored(_)));
            if is_missing {
                self.record_failure(&object.id, Operation::Verify, &"it is not in its S3 bucket");
            }
            self.agenda.set_in_bucket(&object.id, !is_missing);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{LogTime, ScrubProgress};

    #[test]
    fn a_scrub_that_broke_off_before_its_first_object_says_so_and_goes_on() {
        let progress = ScrubProgress::default();
        assert!(!progress.start_if_due(LogTime(1), None));
        progress.request();
        assert!(progress.start_if_due(LogTime(1), None));

        progress.interrupt();
        assert!(!progress.is_scrubbing() && progress.is_interrupted());
        assert!(progress.start_if_due(LogTime(2), None));
        assert!(!progress.is_interrupted());
    }
}

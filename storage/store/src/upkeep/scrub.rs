//! Checking all of this node's copies against their checksums, slowly, every few days.

use std::{io, path::Path, sync::Arc, time::Duration};

use parking_lot::Mutex;
use proto::{
    error::{ErrorCode, NodeError},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_storage::objects::{self, Collection, Object, ObjectId, Record};
use storage_io::disk;
use tokio::{
    fs,
    sync::Notify,
    time::{Instant, timeout},
};

use crate::{Operation, PAGE_ROWS, Store, Volume};

/// In the data folder.
const POSITION_FILE: &str = "scrub.json";
/// How often the position is saved, and so how much work a restart repeats.
const SAVE_EVERY: Duration = Duration::from_mins(1);
/// How often the clock is compared with the time of the last scrub.
const LOOK_EVERY: Duration = Duration::from_mins(10);

/// How far this node's scrub is.
#[derive(Default)]
pub(crate) struct ScrubProgress {
    state: Mutex<ScrubState>,
    requested: Notify,
}

#[derive(Default)]
struct ScrubState {
    position: Position,
    is_requested: bool,
    is_running: bool,
    /// The last one broke off, and goes on at the next look.
    is_interrupted: bool,
}

/// What outlasts a restart.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Position {
    /// When the last scrub ended.
    finished_at: Option<LogTime>,
    /// The last object that the current one has checked.
    after: Option<ObjectId>,
    /// Whether the last scrub has made the sums of blocks, which those of 0.3.0 did not.
    #[serde(default)]
    has_made_sums: bool,
    /// Objects whose copies the current or last one could not judge.
    #[serde(default)]
    unreadable: u64,
}

impl ScrubProgress {
    /// Asks for a scrub from the first object on.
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

    /// Says whether a scrub is to run now.
    fn begin(&self, now: LogTime, every: Option<Duration>) -> bool {
        let mut state = self.state.lock();
        if std::mem::take(&mut state.is_requested) {
            state.position.after = None;
            state.is_running = true;
        }

        let finished_at = state.position.finished_at.filter(|_| state.position.has_made_sums);
        let is_due = every.is_some_and(|every| finished_at.is_none_or(|at| at + every <= now));
        let was_begun = std::mem::take(&mut state.is_interrupted) || state.position.after.is_some();
        state.is_running |= is_due || was_begun;
        state.is_running
    }

    fn interrupt(&self) {
        let mut state = self.state.lock();
        state.is_running = false;
        state.is_interrupted = true;
    }

    /// A position that is not saved costs only some reading.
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
    if let Some(saved) =
        fs::read(&path).await.ok().and_then(|json| serde_json::from_slice(&json).ok())
    {
        progress.state.lock().position = saved;
    }

    loop {
        // A node that has just started has better things to do.
        let _is_time_to_look = timeout(LOOK_EVERY, progress.requested.notified()).await;
        if !progress.begin(store.0.node.log.now(), store.0.scrub.every) {
            continue;
        }

        if let Err(error) = scrub(&store, &path).await {
            tracing::debug!(%error, "the scrub was interrupted");
            // It goes on at the next look, and nobody should wait for that.
            progress.interrupt();
            continue;
        }
        {
            let mut state = progress.state.lock();
            let finished_at = Some(store.0.node.log.now());
            let unreadable = state.position.unreadable;
            state.position = Position { finished_at, after: None, has_made_sums: true, unreadable };
            state.is_running = false;
        }
        progress.save(&path).await;
    }
}

async fn scrub(store: &Store, path: &Path) -> Result<(), NodeError> {
    let progress = &store.0.scrub_progress;
    let mut after = progress.state.lock().position.after.clone();
    let first = after.as_ref().map_or(Collection::Files, ObjectId::collection);
    let mut saved_at = Instant::now();
    if after.is_none() {
        progress.state.lock().position.unreadable = 0;
    }

    for collection in Collection::ALL.into_iter().filter(|collection| *collection >= first) {
        let volume = store.volume(collection);
        volume.forget_deleted().await;
        volume.check_damaged_in_bucket().await;
        if let Err(error) = volume.scrub_stamp().await {
            tracing::warn!(folder = ?volume.root(), %error, "the stamp of a folder was not checked");
        }

        loop {
            let look = volume
                .node
                .log
                .read(move |rows| objects::page(rows, collection, after.as_ref(), PAGE_ROWS));
            let page = look.await?;
            volume.check_fit_to_scrub(page.objects.first())?;
            volume.look_in_bucket(&page.objects).await;
            volume.put_back_lost(&page.objects).await;

            for object in
                page.objects.iter().filter(|object| object.nodes().contains(&volume.node.id))
            {
                volume.check_fit_to_scrub(Some(object))?;
                volume.uncache(object).await;
                let is_sound = volume.verify_object(object, store.0.scrub.bytes_per_s).await;
                if is_sound != Some(true) && !object.is_lost {
                    if is_sound.is_none() {
                        // A repair goes by the file's size, and would find nothing missing.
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
    /// A node that stands aside may have wrong rows, by which sound copies would seem damaged.
    fn check_fit_to_scrub(&self, next: Option<&Object>) -> Result<(), NodeError> {
        let Some(next) = next else { return Ok(()) };
        let Some(reason) = self.reason_to_stand_aside() else { return Ok(()) };
        let message = format!("the scrub has stopped: {reason}");
        self.record_failure(&next.id, Operation::Verify, &message);
        Err(NodeError::new(ErrorCode::StorageUnavailable, message))
    }

    /// Makes the next read of an object's copy one of the disk.
    async fn uncache(&self, object: &Object) {
        for part in &object.parts {
            let path = self.folder.copy(&object.id.part(part.variant));
            let _stays_cached = spawn::blocking(move || disk::uncache(&path)).await;
        }
    }

    /// Looks for the lost ones of `objects` among the copies that were set aside as damaged.
    async fn put_back_lost(&self, objects: &[Object]) {
        for object in objects.iter().filter(|object| object.is_lost) {
            for part in &object.parts {
                if self.folder.put_back_if_sound(&object.id.part(part.variant), part).await {
                    self.agenda.suspect(&object.id);
                }
            }
        }
    }

    /// A read may have missed an object in the bucket just after it was deleted.
    async fn forget_deleted(&self) {
        for id in self.agenda.not_in_bucket() {
            if self.record(&id).await.is_ok_and(|record| !matches!(record, Record::Stored(_))) {
                self.agenda.set_in_bucket(&id, true);
            }
        }
    }

    /// Forgets the damage of those objects in the bucket that were restored or deleted since.
    async fn check_damaged_in_bucket(self: &Arc<Self>) {
        for id in self.agenda.damaged_in_bucket() {
            let is_over = match self.record(&id).await {
                Ok(Record::Stored(object)) => self.is_sound_in_bucket(&object).await,
                Ok(_) => true,
                Err(_) => false,
            };
            if is_over {
                self.agenda.set_damaged_in_bucket(&id, false);
            }
        }
    }

    /// Asks the bucket whether it has those of `objects` that belong there: the leader for all, and
    /// other nodes for those that they have found missing.
    async fn look_in_bucket(&self, objects: &[Object]) {
        let Some(bucket) = self.bucket() else { return };
        let missing = self.agenda.not_in_bucket();
        let is_due = |object: &&Object| self.node.log.is_leader() || missing.contains(&object.id);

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

            // It may have been deleted since its row was read.
            let is_lost =
                !is_there && matches!(self.record(&object.id).await, Ok(Record::Stored(_)));
            if is_lost {
                self.record_failure(&object.id, Operation::Verify, &"it is not in its S3 bucket");
            }
            self.agenda.set_in_bucket(&object.id, !is_lost);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{LogTime, ScrubProgress};

    #[test]
    fn a_scrub_that_broke_off_before_its_first_object_says_so_and_goes_on() {
        let progress = ScrubProgress::default();
        assert!(!progress.begin(LogTime(1), None));
        progress.request();
        assert!(progress.begin(LogTime(1), None));

        progress.interrupt();
        assert!(!progress.is_scrubbing() && progress.is_interrupted());
        assert!(progress.begin(LogTime(2), None));
        assert!(!progress.is_interrupted());
    }
}

//! What a node has for recording pages, and the recordings that run on it.

use std::{collections::BTreeMap, sync::Arc};

use live_origin::{StreamRegistry, rtmp::PushGuard};
use media_library::{Library, api::MediaContext, blobs::Blobs, sources::Sources};
use media_sandbox::Sandbox;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use state_machine::jobs::{Job, JobId, JobKind as _, JobStatus};
use tokio::sync::{
    Semaphore,
    mpsc::{self, error::TrySendError},
    oneshot,
};
use tokio_util::task::TaskTracker;

use crate::{
    Tasks,
    pages::{
        Config, PageAction,
        browser::Programs,
        guard::Guard,
        job::{PageJob, Row},
        refusals::Limit,
    },
};

/// The services that page recording uses.
#[derive(Clone)]
pub struct Parts {
    /// Takes the live streams.
    pub registry: StreamRegistry,
    /// Decides where web egresses may push.
    pub egress_guard: Arc<dyn PushGuard>,
    /// Finds programs, and holds pieces until they are stored.
    pub sandbox: Sandbox,
    /// Gets the assets and the events.
    pub library: Library,
    /// Stores the pieces.
    pub blobs: Blobs,
    /// Knows the places of exports.
    pub sources: Sources,
    /// Exports, and calls back.
    pub tasks: Tasks,
}

/// A request to the node that runs a recording.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Call {
    Status,
    Picture,
    Act(PageAction),
    UpdatePushes { add: Vec<String>, remove: Vec<String> },
}

/// Its answer.
#[derive(Serialize, Deserialize)]
pub(crate) enum Reply {
    /// The JSON of a row. After a change, that row is in the log.
    Row(String),
    Picture(Vec<u8>),
    Invalid(String),
    /// The recording does not run there, or cannot answer now.
    Absent,
}

/// Whether a node can take another recording.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Room {
    /// It records no pages, for this reason.
    Unable(String),
    /// It has so many free places.
    Free(usize),
}

pub(crate) type Calls = mpsc::Sender<(Call, oneshot::Sender<Reply>)>;

pub(crate) struct Host {
    pub(crate) config: Config,
    pub(crate) context: MediaContext,
    pub(crate) parts: Parts,
    pub(crate) guard: Arc<Guard>,
    pub(crate) places: Semaphore,
    /// By id; at most one for each place.
    pub(crate) running: Mutex<BTreeMap<String, Calls>>,
    /// They store the last piece even when its attempt is dropped.
    pub(crate) writers: TaskTracker,
}

impl Host {
    pub(crate) fn job(&self, id: &str) -> Option<Job> {
        self.context.log.state().jobs.get(&JobId::of::<PageJob>(id)).cloned()
    }

    /// Web egresses push where other egresses may, and page recordings where their pages may go.
    /// A node that may not push refuses both.
    pub(crate) fn push_guard(&self, is_egress: bool) -> Arc<dyn PushGuard> {
        let egress_guard = &self.parts.egress_guard;
        if is_egress || egress_guard.refuses_all() {
            return Arc::clone(egress_guard);
        }

        self.guard.clone()
    }

    pub(crate) fn running(&self) -> MutexGuard<'_, BTreeMap<String, Calls>> {
        self.running.lock()
    }

    /// Places that no new recording is on its way to.
    pub(crate) fn room(&self) -> Room {
        if let Err(fault) = Programs::find(&self.config, &self.parts.sandbox) {
            return Room::Unable(fault.message);
        }

        let node = self.context.log.node();
        let state = self.context.log.state();
        let mut queued = 0;
        let mut leased = 0;
        for job in state.jobs.of_kind(PageJob::KIND) {
            match job.status {
                JobStatus::Queued { .. } if job.attempts == 0 => {
                    queued += usize::from(job.policy.prefer == Some(node));
                }
                JobStatus::Running(lease) if lease.node == node => {
                    let records = Row::of(job).is_some_and(|row| !row.page.state.has_ended());
                    leased += usize::from(records);
                }
                JobStatus::Queued { .. } | JobStatus::Running(_) | JobStatus::Finished { .. } => {}
            }
        }

        // A recording takes its place a moment after its lease, and leaves it after its end.
        let unleased = self.config.places().saturating_sub(leased);
        let free = self.places.available_permits().min(unleased).saturating_sub(queued);
        Room::Free(if self.parts.sandbox.admits_work() { free } else { 0 })
    }

    /// Hands a call to a recording of this node.
    pub(crate) async fn call(&self, id: &str, call: Call) -> Reply {
        let (reply, answer) = oneshot::channel();
        if let Some(calls) = self.running().get(id) {
            if let Err(TrySendError::Full(_)) = calls.try_send((call, reply)) {
                Limit::Requests.count();
            }
        } else {
            return Reply::Absent;
        }
        answer.await.unwrap_or(Reply::Absent)
    }
}

//! A worker as all nodes know it, and why a job has none.

use proto::{id::NodeId, time::LogTime};
use serde::{Deserialize, Serialize};
use state_calls::agents::{Job, Pool, Status};

/// A registered worker. Nodes send it to each other as postcard.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Worker {
    /// `AW_` and 12 characters, new with each socket.
    pub id: String,
    /// The node of its socket.
    pub node: NodeId,
    /// Which jobs it takes.
    pub pool: Pool,
    /// The version of its SDK.
    pub version: String,
    pub registered_at: LogTime,
    /// Its load by its own measure, from 0 to 1.
    pub load: f32,
    /// It takes no new jobs, because of its load or because it drains.
    pub is_full: bool,
    /// How many jobs it runs.
    pub jobs: u32,
}

/// Why a job waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitReason {
    /// No worker of its pool is registered.
    NoWorker,
    /// All of them are full.
    WorkersFull,
    /// It follows a failure, and its back-off is not over.
    BackingOff,
    /// Workers are being asked, or have declined.
    NotAccepted,
}

impl WaitReason {
    /// Why a job waits, given all workers; `None` if it does not.
    #[must_use]
    pub fn of(job: &Job, workers: &[Worker], now: LogTime) -> Option<Self> {
        let Status::Waiting { not_before } = job.status else { return None };
        let mut pool = workers.iter().filter(|worker| worker.pool == job.pool).peekable();
        Some(if pool.peek().is_none() {
            Self::NoWorker
        } else if pool.all(|worker| worker.is_full) {
            Self::WorkersFull
        } else if now < not_before {
            Self::BackingOff
        } else {
            Self::NotAccepted
        })
    }

    /// Its name in the REST API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::NoWorker => "no_worker",
            Self::WorkersFull => "workers_full",
            Self::BackingOff => "backing_off",
            Self::NotAccepted => "not_accepted",
        }
    }
}

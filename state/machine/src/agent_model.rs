//! The stored types of agents: pools of workers, dispatches and jobs.

use alloc::{collections::BTreeMap, string::String, sync::Arc, vec::Vec};
use core::time::Duration;

use proto::{
    id::{Identity, NodeId, ParticipantSid, RoomName},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

/// An agent has this long from its assignment to join the room.
pub const JOIN_WITHIN: Duration = Duration::from_secs(60);
/// What remains of that time when its worker's socket closes. A worker that is alive reconnects at
/// once.
const JOIN_WITHOUT_WORKER_WITHIN: Duration = Duration::from_secs(5);
/// An agent that lost its connection has this long to come back.
pub const REJOIN_WITHIN: Duration = Duration::from_secs(30);

/// What a worker takes one job for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum JobType {
    /// A room.
    Room,
    /// Each person who publishes a track.
    Publisher,
    /// Each person.
    Participant,
}

impl JobType {
    /// Its name in keys and in the REST API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Room => "room",
            Self::Publisher => "publisher",
            Self::Participant => "participant",
        }
    }
}

/// Workers that can take each other's jobs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Pool {
    /// The name that dispatches ask for. Workers without one serve every room.
    pub agent_name: String,
    /// Separates versions of one agent, such as `staging`.
    pub deployment: String,
    /// Each namespace gets jobs of its own from a dispatch.
    pub namespace: String,
    /// What a job is for.
    pub job_type: JobType,
}

/// Whether a job may be followed by another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum RestartPolicy {
    /// After a failure, and for a person who comes back.
    #[default]
    OnFailure,
    /// Never.
    Never,
}

/// Which agent is asked for, and what its jobs are told.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DispatchSpec {
    /// See [`Pool::agent_name`].
    pub agent_name: String,
    /// See [`Pool::deployment`].
    pub deployment: String,
    /// Application data.
    pub metadata: String,
    /// Application key-value data.
    pub attributes: BTreeMap<String, String>,
    /// Whether its jobs start again.
    pub restart_policy: RestartPolicy,
}

impl DispatchSpec {
    /// Whether the workers of a pool are the agent that it asks for.
    #[must_use]
    pub fn asks_for(&self, pool: &Pool) -> bool {
        self.agent_name == pool.agent_name && self.deployment == pool.deployment
    }

    /// Whether two specs ask for the same agent, whatever they tell it.
    #[must_use]
    pub fn has_agent_of(&self, other: &Self) -> bool {
        self.agent_name == other.agent_name && self.deployment == other.deployment
    }
}

/// A room's request for an agent. It lasts until it is deleted or the room closes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dispatch {
    /// `AD_` and 12 characters.
    pub id: String,
    /// When it was made.
    pub created_at: LogTime,
    /// What it asks for.
    pub spec: Arc<DispatchSpec>,
}

/// The dispatches of one room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomDispatches {
    pub room: RoomName,
    /// The room has yet to get the dispatch of the unnamed agent. That is made only when such a
    /// worker exists, so that rooms cost nothing here in a cluster without one.
    pub awaits_default: bool,
    /// Those that it has.
    pub dispatches: Vec<Dispatch>,
    /// Agent name and deployment of the last dispatches that were deleted. Tokens that name them
    /// are still around, and must not bring them back.
    pub deleted: Vec<(String, String)>,
}

/// Names a job.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct JobKey {
    pub room: RoomName,
    /// `AJ_` and 12 characters.
    pub id: String,
}

/// One attempt of one agent. A restart is a job with another id, which fences off the reports of
/// the attempt before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Job {
    /// Its room and id.
    pub key: JobKey,
    /// The id of its dispatch.
    pub dispatch: String,
    /// The workers that may take it.
    pub pool: Pool,
    /// The person it is for; `None` for a room job.
    pub participant: Option<Identity>,
    /// When it began to wait.
    pub created_at: LogTime,
    /// How many attempts in a row failed before it.
    pub failures: u32,
    /// Why the last of them did; empty if none.
    pub last_error: String,
    /// When the last person whom it serves left the room.
    pub deserted_at: Option<LogTime>,
    /// Where it stands.
    pub status: Status,
}

/// Where a job stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    /// No worker has accepted it.
    Waiting {
        /// The end of its back-off.
        not_before: LogTime,
    },
    /// A worker has.
    Running(Assignment),
    /// Its dispatch was deleted or another job has replaced it, and its agent is to leave.
    Stopping {
        /// Who ran it.
        assignment: Assignment,
        /// When the agent is removed.
        until: LogTime,
    },
    /// It is over.
    Ended {
        /// Who ran it, if anybody did.
        assignment: Option<Assignment>,
        /// Since when.
        at: LogTime,
        outcome: Outcome,
    },
}

/// How a job ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The agent left, or its worker says that the job is done.
    Succeeded,
    /// The agent or its worker broke down, for this reason.
    Failed(String),
    /// The application ended it, in this way.
    Cancelled(String),
}

/// The worker and the participant of a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// The worker's id, which is new with each of its sockets.
    pub worker: String,
    /// The node of that socket.
    pub node: NodeId,
    /// The state of that socket.
    pub socket: WorkerSocket,
    /// The agent's identity in the room.
    pub identity: Identity,
    /// When the job was assigned.
    pub since: LogTime,
    /// Whether the agent is in the room.
    pub presence: Presence,
    /// The agent was there when the last person whom it serves hung up.
    pub saw_hang_up: bool,
}

/// The state of a worker's socket. Agents talk on without it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WorkerSocket {
    /// It is open.
    Open,
    /// The worker's side broke off at this time: the worker may be dead.
    Closed(LogTime),
    /// It went with its node, or the node closed it. That says nothing about the worker.
    Dropped,
}

/// Whether an agent is in its room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Presence {
    /// It has not joined yet.
    Expected,
    /// It is this participant.
    Present(ParticipantSid),
    /// It lost its connection at this time.
    Lost(LogTime),
}

impl Job {
    /// The worker that runs or ran it.
    #[must_use]
    pub const fn assignment(&self) -> Option<&Assignment> {
        match &self.status {
            Status::Waiting { .. } => None,
            Status::Running(assignment) | Status::Stopping { assignment, .. } => Some(assignment),
            Status::Ended { assignment, .. } => assignment.as_ref(),
        }
    }

    /// Its assignment, while it runs.
    #[must_use]
    pub const fn running(&self) -> Option<&Assignment> {
        match &self.status {
            Status::Running(assignment) => Some(assignment),
            Status::Waiting { .. } | Status::Stopping { .. } | Status::Ended { .. } => None,
        }
    }

    /// Whether it waits for a worker.
    #[must_use]
    pub const fn is_waiting(&self) -> bool {
        matches!(self.status, Status::Waiting { .. })
    }

    /// Whether its agent is overdue, in joining, in coming back or in leaving.
    pub fn is_expired(&self, now: LogTime) -> bool {
        match &self.status {
            Status::Running(assignment) => assignment.deadline().is_some_and(|at| at <= now),
            Status::Stopping { until, .. } => *until <= now,
            Status::Waiting { .. } | Status::Ended { .. } => false,
        }
    }
}

impl Assignment {
    /// When the job fails unless its agent joins.
    fn deadline(&self) -> Option<LogTime> {
        let join_by = self.since + JOIN_WITHIN;
        match (&self.presence, self.socket) {
            (Presence::Present(_), _) => None,
            (Presence::Expected, WorkerSocket::Closed(at)) => {
                Some(join_by.min(at + JOIN_WITHOUT_WORKER_WITHIN))
            }
            (Presence::Expected, WorkerSocket::Open | WorkerSocket::Dropped) => Some(join_by),
            (Presence::Lost(at), WorkerSocket::Closed(_)) => Some(*at),
            (Presence::Lost(at), WorkerSocket::Open | WorkerSocket::Dropped) => {
                Some(*at + REJOIN_WITHIN)
            }
        }
    }
}

//! Agent workers: who is connected to which node, and who is offered which job.
//!
//! Dispatches and jobs are replicated, by [`state_calls::agents`]. Workers are not: each node
//! tells the others about its own. The leader chooses a worker for each waiting job, and that
//! worker's node asks it. When the worker accepts, the node writes the assignment to the log, and
//! sends it only after that. Messages between nodes may be lost, and two leaders may offer one job:
//! then an offer is repeated or comes to nothing, but no job runs twice.
//!
//! `livekit::agents` has the sockets. It passes on what workers say as [`Report`]s, and sends them
//! [`Order`]s.
//!
//! Codemap: `service` the task of a node; `host` one of its workers; `scheduler` the leader's
//! choice; `directory` the workers of other nodes; `worker` their description; `counters` metrics;
//! [`livekit`] the messages on the socket.

mod counters;
mod directory;
mod host;
pub mod livekit;
mod scheduler;
mod service;
mod worker;

pub use self::{
    host::{Order, Report},
    service::{AgentService, Connection},
    worker::{WaitReason, Worker},
};

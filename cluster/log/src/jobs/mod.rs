//! Running replicated jobs on this node.
//!
//! Codemap: `lease_keeper` fencing of this node's leases; `runner` claims jobs and runs their
//! [`Worker`]; `queue` the jobs of one kind, and their import from a node's disk.

mod lease_keeper;
mod queue;
mod runner;
#[cfg(test)]
mod tests;

pub use self::{
    lease_keeper::LeaseKeeper,
    queue::JobQueue,
    runner::{Attempt, AttemptEnd, Runner, Worker},
};

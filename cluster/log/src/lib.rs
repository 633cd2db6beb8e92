//! The typed client of the replicated log: submit a domain's command, subscribe to its events, read
//! the state.
//!
//! It correlates outcomes with their submitters, keeps log order, refuses commands above the
//! cluster's feature level and new data on full disks, and submits what is due while this node
//! leads. The [`Log`] below it finds the leader and resends what a deposed leader lost.
//!
//! ```
//! use cluster_log::LogClient;
//! use proto::room::{RoomCommand, RoomSettings, command::RoomAction};
//! use proto::{id::NodeId, time::LogTime};
//! use state_machine::rooms::Rooms;
//! use state_registry::DOMAINS;
//!
//! # #[tokio::main(flavor = "current_thread")] async fn main() {
//! let log = LogClient::in_memory(DOMAINS, NodeId(1), || LogTime(0));
//! let action = RoomAction::Create { sid: "RM_1".into(), settings: RoomSettings::default() };
//! log.submit::<Rooms>(&RoomCommand { room: "hall".into(), action }).await.unwrap();
//! assert_eq!(log.state().rooms.count(), 1);
//! # }
//! ```
//!
//! Codemap: `client` submit and read; `catch_up` before an answer; `screening` refusal before the
//! log; `subscription`; `ordered` commands of handlers; `dispatch` outcomes to submitters and
//! subscribers; `replica` the state machine on the apply thread; `log` the interface to the log;
//! `memory` a log of one node; `timers` due commands and shared ticks; [`jobs`] leases and workers;
//! `metering` usage; `endings` waiting for the end of a key or an operator.

mod catch_up;
mod client;
mod dispatch;
mod endings;
pub mod jobs;
mod log;
mod memory;
mod metering;
mod ordered;
mod replica;
mod screening;
mod subscription;
#[cfg(test)]
mod tests;
mod timers;

pub use proto::error::SubmitError;
pub use state_machine::application_limits::{Demand, Exemption, Permit};

pub use self::{
    catch_up::{CatchUpFollower, Freshness},
    client::{LogClient, Submitted},
    dispatch::{Dispatcher, LogEvent},
    endings::EndingWatch,
    log::Log,
    memory::MemoryLog,
    metering::{count_limit_refusal, counted_refusal, forget_limit_refusals},
    ordered::OrderedSubmitter,
    replica::{Outcome, Replica},
    screening::{CommandSender, Screening},
    subscription::{Submitter, Subscription, Update},
};

//! Raft as the log behind the typed client.

use std::{collections::BTreeSet, time::Duration};

use bytes::Bytes;
use cluster_log::{Log, LogEvent, Outcome};
use cluster_raft::{ClusterHandle, Event, ProposeError};
use futures_util::future::BoxFuture;
use proto::{
    cluster::ClusterIdentity,
    error::{ErrorCode, NodeError, Retry},
    id::NodeId,
    level::Level,
    store::View,
    time::LogTime,
};
use tokio::time::Instant;

/// A refused client that may try again waits this long.
const RETRY_AFTER: Duration = Duration::from_millis(500);

pub(crate) struct RaftLog(pub(crate) ClusterHandle);

impl Log for RaftLog {
    fn propose(&self, id: u64, command: Bytes) -> Result<(), NodeError> {
        self.0.try_propose(id, command).map_err(refusal)
    }

    fn view(&self, look: &mut dyn FnMut(&dyn View)) -> Result<(), NodeError> {
        self.0.read(look).map_err(|error| {
            // A store stops at shutdown, or after a failure that is logged already.
            if !matches!(error, cluster_raft::store::StoreError::Stopped) {
                // No finding: the node stops.
                tracing::error!(%error, "the replicated state is unreadable");
            }
            refusal(ProposeError::Stopping)
        })
    }

    fn linearizable(&self) -> BoxFuture<'_, Result<(), NodeError>> {
        Box::pin(async { self.0.linearizable().await.map_err(refusal) })
    }

    fn node(&self) -> NodeId {
        self.0.node()
    }

    fn now(&self) -> LogTime {
        self.0.now()
    }

    fn log_time(&self) -> LogTime {
        self.0.log_time()
    }

    fn log_time_at(&self, wall: LogTime) -> LogTime {
        self.0.log_time_at(wall)
    }

    fn next_tick(&self, period: Duration) -> Instant {
        self.0.next_tick(period)
    }

    fn level(&self) -> Level {
        self.0.level()
    }

    fn level_obstacle(&self) -> String {
        self.0.level_obstacle()
    }

    fn is_leader(&self) -> bool {
        self.0.leader() == Some(self.0.node())
    }

    fn has_leader(&self) -> bool {
        self.0.has_leader()
    }

    fn entries_to_catch_up(&self) -> u64 {
        self.0.entries_to_catch_up()
    }

    fn cluster(&self) -> Option<ClusterIdentity> {
        self.0.identity()
    }

    fn reason_to_stand_aside(&self) -> Option<String> {
        self.0.reason_to_stand_aside().map(|fault| fault.to_string())
    }

    fn is_out_of_space(&self) -> bool {
        self.0.is_out_of_space()
    }

    fn expects_panics(&self) -> bool {
        self.0.skips_commands()
    }

    fn reachable(&self) -> BTreeSet<NodeId> {
        self.0.mesh().peers().borrow().keys().copied().chain([self.0.node()]).collect()
    }

    fn members(&self) -> BTreeSet<NodeId> {
        self.0.members()
    }

    fn voter_count(&self) -> usize {
        self.0.voter_count()
    }
}

pub(crate) fn log_event(event: Event<Outcome>) -> LogEvent {
    match event {
        Event::Applied(applied) => LogEvent::Applied { id: applied.tag, outcome: applied.outcome },
        Event::Refused { tag, refusal: error } => {
            LogEvent::Refused { id: tag, error: refusal(error) }
        }
        Event::Restored { .. } => LogEvent::Restored,
    }
}

fn refusal(error: ProposeError) -> NodeError {
    let code = match error {
        ProposeError::TooLarge { .. } => return NodeError::new(ErrorCode::RequestTooLarge, error),
        ProposeError::Stopping => ErrorCode::NodeDraining,
        ProposeError::NoLeader | ProposeError::Fenced => ErrorCode::NoLeader,
        ProposeError::Unknown => ErrorCode::OutcomeUnknown,
        ProposeError::Overloaded => ErrorCode::NodeOverloaded,
    };
    NodeError { code, message: error.to_string(), retry: Retry::After(RETRY_AFTER) }
}

//! The way back for log time that a wrong clock has taken ahead (`Rule::TimeReset`).
//!
//! One entry sets the time of the rows to the leader's. No row is rewritten, so what was dated
//! meanwhile keeps its date, and what waits for a moment of that time goes on waiting. Leases have
//! epochs and ids are drawn, so neither repeats. What keeps a latest time starts afresh: each node
//! loads its state again as after a snapshot, and chat's devices sync as after a restore.

use std::time::Duration;

use tokio::time::timeout;

use super::ClusterClock;
use crate::{
    membership::{self, ChangeError},
    raft::{CommandBatch, Raft},
};

const COMMIT_WITHIN: Duration = Duration::from_secs(10);

/// As leader, sets log time back to the clock, and returns by how much. That is zero if it was not
/// ahead.
pub(crate) async fn reset(raft: &Raft, clock: &ClusterClock) -> Result<Duration, ChangeError> {
    let written = async {
        // Held until the entry is applied. One with the old time behind it would undo it.
        let _turn = clock.turn_to_date().await;
        let Some(ahead) = clock.log_ahead() else { return Ok(Duration::ZERO) };
        let written = raft.client_write(CommandBatch::time_reset(clock.now())).await;
        written.map(|_| ahead).map_err(membership::refused)
    };
    timeout(COMMIT_WITHIN, written).await.map_err(|_| ChangeError::NoLeader)?
}

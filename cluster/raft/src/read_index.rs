//! The read index: what a leader has committed, once a majority has confirmed that it leads.

use std::time::Duration;

use openraft::{LinearizerOption, ReadPolicy};
use serde::{Deserialize, Serialize};

use crate::{raft::Raft, watches::MAJORITY_WITHIN};

/// A little more than the time between two heartbeats in one region. Polls among far voters still
/// cause heartbeats: a longer time would delay the news that the majority is lost.
const RECENT_WITHIN: Duration = Duration::from_millis(150);

/// When the majority must have confirmed the leader. It is the request of
/// [`cluster_mesh::Service::ReadIndex`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Freshness {
    /// After the request, which costs a round of heartbeats.
    Linearizable,
    /// At the latest regular heartbeat. This is for polls, which would otherwise have every node
    /// cause heartbeats to every other.
    Recent,
}

/// The index up to which a read must have applied; `None` when this node does not lead.
pub(crate) async fn read_index(raft: &Raft, freshness: Freshness) -> Option<u64> {
    let option: LinearizerOption = match freshness {
        Freshness::Linearizable => ReadPolicy::ReadIndex.into(),
        Freshness::Recent => LinearizerOption::new(Some(RECENT_WITHIN), true),
    };
    let linearizer =
        raft.get_read_linearizer(option.with_wait_timeout(MAJORITY_WITHIN)).await.ok()?;
    Some(linearizer.read_log_id().index())
}

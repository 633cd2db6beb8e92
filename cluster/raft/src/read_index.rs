//! The read index: what a leader has committed, once a majority has confirmed that it leads.

use std::time::Duration;

use openraft::{LinearizerOption, ReadPolicy};
use serde::{Deserialize, Serialize};

use crate::{
    raft::{Raft, types::ReadError},
    watches::MAJORITY_WITHIN,
};

/// A little more than the time between two heartbeats in one region. Polls among far voters still
/// cause heartbeats: a longer time would delay the news that the majority is lost.
const RECENT_WITHIN: Duration = Duration::from_millis(150);

/// When the majority must have confirmed the leader. It is the request of
/// [`mesh::Service::ReadIndex`]. Programs up to 0.2.0 send an empty request and ignore the content
/// of one, so with them every read is linearizable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Freshness {
    /// After the request, which costs a round of heartbeats.
    Linearizable,
    /// At the latest regular heartbeat. This is for polls, which would otherwise have every node
    /// cause heartbeats to every other.
    Recent,
}

impl Freshness {
    pub(crate) fn decode(request: &[u8]) -> Result<Self, ReadError> {
        if request.is_empty() { Ok(Self::Linearizable) } else { postcard::from_bytes(request) }
    }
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

#[cfg(test)]
mod tests {
    use super::Freshness;

    #[test]
    fn requests_pass_between_this_program_and_released_ones() {
        let released = postcard::to_vec(&()).unwrap();
        assert_eq!(Freshness::decode(&released), Ok(Freshness::Linearizable));

        for freshness in [Freshness::Linearizable, Freshness::Recent] {
            let request = postcard::to_vec(&freshness).unwrap();
            assert_eq!(Freshness::decode(&request), Ok(freshness));
            assert_eq!(postcard::from_bytes::<()>(&request), Ok(()));
        }
    }
}

//! Which nodes are near enough to be given a vote, and which are too far to vote well at all.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cluster_mesh::Mesh;
use parking_lot::Mutex;
use proto::id::NodeId;

use crate::{Timing, clock::Ticks, raft::Raft, single_node};

const SAMPLE_EVERY: Duration = Duration::from_secs(2);
/// A node is far after so many slow samples in a row. Fewer would take a busy node for a far one.
const SLOW_SAMPLES_MIN: u32 = 6;

/// The links that are too long for any timing.
pub(crate) struct Distances {
    configured: Timing,
    slow: Mutex<BTreeMap<NodeId, SlowLink>>,
}

struct SlowLink {
    round_trip: Duration,
    samples: u32,
}

impl Distances {
    pub(crate) fn new(timing: Timing) -> Self {
        Self { configured: timing, slow: Mutex::default() }
    }

    /// The far nodes, with their round trips.
    pub(crate) fn far_nodes(&self) -> BTreeMap<NodeId, Duration> {
        let slow = self.slow.lock();
        let far = slow.iter().filter(|(_, link)| link.samples >= SLOW_SAMPLES_MIN);
        far.map(|(node, link)| (*node, link.round_trip)).collect()
    }

    /// Whether the operator has allowed for voters on such a link. Elections adapt to a longer one,
    /// but every write may then wait for it, so no vote goes there unasked.
    pub(crate) fn is_near(&self, round_trip: Duration) -> bool {
        suits(self.configured, round_trip)
    }

    /// Samples the round trips that QUIC measures anyway.
    pub(crate) async fn run(self: Arc<Self>, mesh: Mesh, raft: Raft, ticks: Ticks) {
        loop {
            // A slow link to a removed node must be forgotten first.
            if self.slow.lock().is_empty() {
                single_node::park(&raft).await;
            }
            ticks.wait(SAMPLE_EVERY).await;
            let peers = mesh.peers().borrow().clone();
            self.on_sample(peers.keys().filter_map(|node| Some((*node, mesh.round_trip(*node)?))));
        }
    }

    fn on_sample(&self, round_trips: impl IntoIterator<Item = (NodeId, Duration)>) {
        let mut slow = self.slow.lock();
        let before = std::mem::take(&mut *slow);
        for (node, round_trip) in round_trips {
            if !suits(Timing::for_round_trip(Timing::ROUND_TRIP_MAX), round_trip) {
                let samples = before.get(&node).map_or(0, |link| link.samples).saturating_add(1);
                slow.insert(node, SlowLink { round_trip, samples });
            }
        }
    }
}

fn suits(timing: Timing, round_trip: Duration) -> bool {
    round_trip < timing.heartbeat.mul_f64(0.9)
}

#[cfg(test)]
mod tests {
    use super::{Distances, Duration, NodeId, Timing};

    fn is_far(samples_ms: &[u64]) -> bool {
        let distances = Distances::new(Timing::default());
        for ms in samples_ms {
            distances.on_sample([(NodeId(2), Duration::from_millis(*ms))]);
        }
        distances.far_nodes().contains_key(&NodeId(2))
    }

    #[test]
    fn a_node_is_far_while_its_round_trip_stays_above_what_any_timing_suits() {
        assert!(is_far(&[400; 6]));
        assert!(!is_far(&[300; 6]));
        assert!(!is_far(&[400, 400, 400, 1, 400, 400, 400]));
        assert!(!is_far(&[400, 400, 400, 400, 400, 400, 1]));
    }
}

//! The workers of other nodes, and the messages between nodes.

use std::{collections::BTreeMap, time::Duration};

use bytes::Bytes;
use cluster_mesh::{Channel, Mesh};
use proto::id::NodeId;
use serde::{Deserialize, Serialize};
use state_calls::agents::JobKey;
use tokio::time::Instant;

use crate::agent_workers::worker::Worker;

/// A node repeats its list twice a second. One that is this old is void.
const LIST_VALID_FOR: Duration = Duration::from_secs(3);

/// A message on [`Channel::Agents`]. A new variant comes last.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum PeerMessage {
    /// All workers of the sender.
    Workers(Vec<Worker>),
    /// The leader has chosen a worker of the receiver for a job.
    Offer { job: JobKey, worker: String },
    /// The worker has declined, or has not answered.
    Declined { job: JobKey, worker: String },
}

impl PeerMessage {
    /// Sends it. It may be lost.
    pub(crate) fn send(&self, mesh: &Mesh, nodes: impl IntoIterator<Item = NodeId>) {
        let Ok(frame) = postcard::to_vec(self).map(Bytes::from) else { return };
        for node in nodes {
            if let Err(error) = mesh.send(node, Channel::Agents, frame.clone()) {
                // No finding: it concerns one message.
                tracing::warn!(node = node.0, %error, "a message about agents was not sent");
            }
        }
    }
}

/// The last list of each other node, and when it came.
#[derive(Debug, Default)]
pub(crate) struct Directory(BTreeMap<NodeId, (Instant, Vec<Worker>)>);

impl Directory {
    pub(crate) fn set(&mut self, now: Instant, node: NodeId, workers: Vec<Worker>) {
        self.0.insert(node, (now, workers));
    }

    /// Forgets the workers of nodes that have fallen silent.
    pub(crate) fn expire(&mut self, now: Instant) {
        self.0.retain(|_, (received_at, _)| now < *received_at + LIST_VALID_FOR);
    }

    pub(crate) fn workers(&self) -> impl Iterator<Item = &Worker> {
        self.0.values().flat_map(|(_, workers)| workers)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

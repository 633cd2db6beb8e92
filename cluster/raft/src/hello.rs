//! What a node tells the others about its program.

use std::time::Duration;

use cluster_mesh::{LinkError, RpcClient, Service};
use proto::{id::NodeId, level::Level};
use serde::{Deserialize, Serialize};

const ANSWER_WITHIN: Duration = Duration::from_secs(2);

/// A node's program and feature levels. It crosses the mesh between different programs, so its
/// fields never change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// The program's version.
    pub program: String,
    /// The lowest level at which it serves.
    pub lowest: Level,
    pub highest: Level,
    /// The level of its rows.
    pub level: Level,
    /// The log entry that raised them to it.
    pub raised_at: u64,
    /// It holds the cluster's level.
    pub is_held: bool,
    /// The last entry that it applied.
    pub applied: Option<u64>,
}

/// Asks a node.
pub(crate) async fn ask(links: &RpcClient, node: NodeId) -> Result<Hello, LinkError> {
    links.call(node, Service::Hello, &(), ANSWER_WITHIN).await
}

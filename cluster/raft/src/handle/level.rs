//! The handle's API for the feature level.

use std::{collections::BTreeMap, time::Duration};

use cluster_mesh::Service;
use proto::{id::NodeId, level::Level};

use super::ClusterHandle;
use crate::{hello::Hello, level::Incompatible, membership::ChangeError, upgrade::LevelRequest};

/// Below the 30 s after which HTTP requests end.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(25);

impl ClusterHandle {
    /// The cluster's feature level, as far as this node has applied the log.
    #[must_use]
    pub fn level(&self) -> Level {
        self.shared.upgrader.local.get()
    }

    /// What the next level waits for, as a sentence for operators.
    #[must_use]
    pub fn level_obstacle(&self) -> String {
        self.shared.upgrader.obstacle()
    }

    /// Whether this node has yet to apply the raise to the lowest level at which it serves.
    #[must_use]
    pub fn is_below_floor(&self) -> bool {
        self.shared.upgrader.local.is_below_floor()
    }

    /// What a node below the floor waits for, as a sentence for operators.
    #[must_use]
    pub fn floor_obstacle(&self) -> String {
        self.shared.upgrader.floor_obstacle(self.leader().filter(|_| self.has_leader()))
    }

    /// This program's version.
    #[must_use]
    pub fn program(&self) -> &str {
        &self.shared.upgrader.local.options.program
    }

    /// Why the node [`Self::failed`], if its program does not fit its data.
    #[must_use]
    pub fn incompatible(&self) -> Option<Incompatible> {
        self.shared.upgrader.local.incompatible()
    }

    /// Whether this node was started with commands to skip.
    #[must_use]
    pub fn skips_commands(&self) -> bool {
        !self.shared.upgrader.local.options.skip_commands.is_empty()
    }

    /// Asks all members for their programs. Those that do not answer are missing.
    pub async fn hellos(&self) -> BTreeMap<NodeId, Hello> {
        self.shared.upgrader.poll().await
    }

    /// Keeps the cluster at its level while this node is a member, across restarts.
    ///
    /// # Errors
    /// The disk failed.
    pub async fn hold_level(&self) -> Result<(), ChangeError> {
        self.request_level(self.node(), LevelRequest::Hold).await
    }

    /// Removes the holds of this node and of all that it reaches.
    ///
    /// # Errors
    /// A disk or a link failed.
    pub async fn release_level(&self) -> Result<(), ChangeError> {
        self.request_level(self.node(), LevelRequest::Release).await?;
        for (node, hello) in self.hellos().await {
            if hello.is_held {
                self.request_level(node, LevelRequest::Release).await?;
            }
        }
        Ok(())
    }

    /// Raises the level without the waiting time.
    ///
    /// # Errors
    /// There is no leader, or a member is unreachable, too old, or holds the level.
    pub async fn raise_level(&self) -> Result<(), ChangeError> {
        self.linearizable().await.map_err(|_| ChangeError::NoLeader)?;
        let leader = self.leader().ok_or(ChangeError::NoLeader)?;
        if !self.hellos().await.contains_key(&leader) {
            return Err(ChangeError::Refused(self.level_obstacle()));
        }
        self.request_level(leader, LevelRequest::Raise).await?;
        self.linearizable().await.map_err(|_| ChangeError::NoLeader)
    }

    async fn request_level(&self, node: NodeId, request: LevelRequest) -> Result<(), ChangeError> {
        let answer = self.shared.links.call(node, Service::Level, &request, REQUEST_TIMEOUT).await;
        answer.map_err(|error| ChangeError::Refused(format!("node {}: {error}", node.0)))?
    }
}

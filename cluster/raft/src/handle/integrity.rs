//! The handle's API for the health of this node's data and disk.

use std::{net::SocketAddr, sync::Arc};

use platform_runtime::spawn;
use proto::cluster::ClusterIdentity;
use tokio::sync::mpsc;

use super::ClusterHandle;
use crate::{DataFault, ReclaimStep, ScrubReport, UpkeepError};

impl ClusterHandle {
    /// Which cluster this is. `None` without `Rule::ClusterId`, and until a new node has caught up.
    #[must_use]
    pub fn identity(&self) -> Option<ClusterIdentity> {
        self.shared.upkeep.condition.state.lock().identity.clone()
    }

    /// What is wrong with this node's data, disk and links, and what was mended in the last day.
    #[must_use]
    pub fn faults(&self) -> Vec<DataFault> {
        self.shared.upkeep.condition.faults()
    }

    /// Why this node is not to be used now, although it runs. Asking also has an idle node try its
    /// disk, every few seconds at most.
    #[must_use]
    pub fn reason_to_stand_aside(&self) -> Option<DataFault> {
        let condition = &self.shared.upkeep.condition;
        condition.probe_disk();
        condition.reason_to_stand_aside()
    }

    /// Makes this node a [`DataFault::EmptyFounder`], also after a restart. Only for a node that
    /// has begun without data a moment ago, because nothing proves who the caller is. It blocks.
    pub fn on_called_as_member(&self, caller: SocketAddr) {
        self.shared.upkeep.condition.on_called_as_member(caller);
    }

    /// Makes this node [`DataFault::Replaced`], also after a restart, because a restored cluster
    /// has proved itself at `address`, which is a member's or a bucket's. It blocks.
    pub fn on_replaced(&self, address: &str) {
        self.shared.upkeep.condition.on_replaced(address);
    }

    /// Whether the voters that have room are no majority. Only commands that free space, or that
    /// keep the cluster running, should be proposed then.
    #[must_use]
    pub fn is_out_of_space(&self) -> bool {
        self.shared.upkeep.condition.is_out_of_space()
    }

    /// The free bytes below which this node's disk counts as full.
    #[must_use]
    pub fn needed_free_bytes(&self) -> u64 {
        self.shared.upkeep.condition.state.lock().room.map_or(0, |room| room.needed_bytes)
    }

    /// Reads this node's log, snapshot and rows from the disk, mends what is damaged, and compares
    /// the rows with those of the voters. It goes on if the future is dropped.
    ///
    /// # Errors
    /// [`UpkeepError`]. Some files were not checked then.
    pub async fn scrub(&self) -> Result<ScrubReport, UpkeepError> {
        let (upkeep, checkups) =
            (Arc::clone(&self.shared.upkeep), Arc::clone(&self.shared.checkups));
        let scrubbed = spawn::task(async move {
            let mut report = upkeep.scrub().await?;
            checkups.ask_voters().await;
            let differs = |fault: &DataFault| matches!(fault, DataFault::RowsDiffer { .. });
            report.faults.extend(upkeep.condition.faults().into_iter().filter(differs));
            Ok(report)
        });
        scrubbed.await.map_err(std::io::Error::other)?
    }

    /// Merges, snapshots and purges, so that no file of this node's log and rows has a row that was
    /// deleted before the call. Each step is sent to `progress` as it begins, if that has room. It
    /// goes on if the future is dropped.
    ///
    /// # Errors
    /// [`UpkeepError`].
    pub async fn reclaim_space(
        &self,
        progress: mpsc::Sender<ReclaimStep>,
    ) -> Result<(), UpkeepError> {
        self.linearizable()
            .await
            .map_err(|_| UpkeepError::Stalled("the node reaches no leader"))?;
        let upkeep = Arc::clone(&self.shared.upkeep);
        let reclaimed =
            spawn::task(
                async move { upkeep.reclaim_space(|step| drop(progress.try_send(step))).await },
            );
        reclaimed.await.map_err(std::io::Error::other)?
    }
}

//! An operator's handle on a running node.

use std::{path::PathBuf, sync::Arc};

use cluster_log::LogClient;
use cluster_raft::ClusterHandle;
use cluster_store::Store;
use platform_auth::Keys;
use proto::error::NodeError;
use state_cluster::backups;

use crate::{
    model::{LastBackup, locations::KnownLocation},
    process::{Process, monitor::Monitor, upkeep::Upkeep},
};

/// The parts of a node that the routes and the surveys work with.
pub struct Admin {
    /// This node's cluster.
    pub cluster: ClusterHandle,
    /// Its `cluster.voters`.
    pub voters_max: usize,
    pub process: Arc<Process>,
    /// Its figures and vitals, which are kept for as long as the routes exist.
    pub monitor: Arc<Monitor>,
    /// Its scrubs and compactions, likewise.
    pub upkeep: Arc<Upkeep>,
    /// Its replicated state.
    pub log: LogClient,
    /// Its stored bytes.
    pub store: Store,
    /// The bucket of `live.store`, if there is one.
    pub recordings_bucket: Option<platform_files::Bucket>,
    /// Where a backup lies while it is sent.
    pub data: PathBuf,
    /// The API keys.
    pub keys: Keys,
}

impl Admin {
    /// The last backup that was reported as stored.
    pub(crate) fn last_backup(&self) -> Option<LastBackup> {
        Some(LastBackup::new(self.log.state().last_backup?, self.cluster.now()))
    }

    /// The locations of backups that the cluster remembers.
    pub(crate) async fn known_locations(&self) -> Result<Vec<KnownLocation>, NodeError> {
        let now = self.cluster.now();
        let locations = self.log.read(backups::locations).await?;
        Ok(locations.into_iter().map(|location| KnownLocation::new(location, now)).collect())
    }
}

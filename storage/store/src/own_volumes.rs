//! What befalls a configured folder on a volume of its own, while the log's disk is well: the
//! volume is not mounted, or it hangs.

use std::{io, time::Duration};

use platform_log::LogClient;
use state_storage::objects::Collection;
use tokio::time::sleep;

use crate::{
    FolderError, Settings, Store, census::Census, config::VolumeKeys, folder, peers::StoreRequest,
};

/// How often a configured folder's disk is tried.
const PROBE_EVERY: Duration = Duration::from_secs(5);

/// Refuses a configured folder that no node has used, although the rows list copies on this node.
/// The copies would count as lost, and new ones would vanish under the volume once it is mounted.
///
/// It must come before [`Store::start`], which marks the folders as used.
///
/// # Errors
/// There is such a folder.
pub async fn refuse_unmounted(settings: &Settings, log: &LogClient) -> Result<(), FolderError> {
    for collection in Collection::ALL {
        let volume = settings.volume(collection);
        if !volume.is_folder_configured || !folder::is_unused(collection, volume, log.node()) {
            continue;
        }

        let key = VolumeKeys::of(collection).folder;
        let folder = volume.folder.clone();
        let census = match Census::take(log).await {
            Ok(census) => census,
            Err(error) => {
                return Err(FolderError::Unusable { key, folder, cause: io::Error::other(error) });
            }
        };
        if census.on_node(log.node()).any(|(of, ..)| of == collection) {
            return Err(FolderError::Unmounted { key, folder });
        }
    }
    Ok(())
}

impl Store {
    /// Keeps telling `explain` why clients should go to another node, if they should. It returns at
    /// once if no folder is configured.
    pub async fn follow_disks(&self, explain: impl Fn(Option<String>) + Send + Sync) {
        let volumes: Vec<_> =
            self.volumes().into_iter().filter(|volume| volume.is_folder_configured).collect();

        while !volumes.is_empty() {
            sleep(PROBE_EVERY).await;
            let hung = volumes.iter().find(|volume| volume.folder.hangs());
            let mut reason = hung.map(|it| format!("the disk of {} hangs", it.root().display()));
            // All nodes may have their folders on one file server, and calls go on without it.
            if reason.is_some() && !self.has_sound_peer().await {
                reason = None;
            }
            explain(reason);

            for volume in &volumes {
                volume.folder.probe();
            }
        }
    }

    async fn has_sound_peer(&self) -> bool {
        let node = &self.0.node;
        let in_reach = node.log.members().intersection(&node.log.reachable()).copied().collect();
        let reports = node.ask_others(&in_reach, &StoreRequest::Report).await;
        reports.values().any(|report| report.stands_aside.is_empty())
    }
}

//! What befalls the folders of files while the log's disk is well: a volume is not mounted, hangs,
//! or is full.

use std::{collections::BTreeSet, io, time::Duration};

use cluster_log::LogClient;
use proto::level::Rule;
use state_cluster::objects::{self, Collection};
use tokio::time::sleep_until;

use crate::{
    FolderError, NodeReport, Settings, Store, Volume, census::Census, config::VolumeKeys, folder,
    peers::StoreRequest,
};

/// Ends the reason of a node that is unready for lack of room alone. Such a node still serves.
pub const AT_RESERVE: &str = "is at its reserve, and other nodes have room";
/// How often the disks are tried.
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
    /// Keeps telling `explain` why clients should go to another node, if they should.
    pub async fn follow_disks(&self, explain: impl Fn(Option<String>) + Send + Sync) {
        let log = &self.0.node.log;
        let configured = || self.volumes().into_iter().filter(|volume| volume.is_folder_configured);

        loop {
            sleep_until(log.next_tick(PROBE_EVERY)).await;
            let hung = configured().find(|volume| volume.folder.hangs());
            let reason = match hung {
                _ if log.members().len() < 2 => None,
                Some(hung) => self.reason_of_hang(hung).await,
                None => self.reason_of_full_disk().await,
            };
            explain(reason);

            configured().for_each(|volume| volume.folder.probe());
        }
    }

    async fn reason_of_hang(&self, hung: &Volume) -> Option<String> {
        // All nodes may have their folders on one file server, and calls go on without it.
        let reports = self.reports_of_peers().await;
        let has_sound_peer = reports.iter().any(|report| report.stands_aside.is_empty());
        has_sound_peer.then(|| format!("the disk of {} hangs", hung.root().display()))
    }

    async fn reason_of_full_disk(&self) -> Option<String> {
        let log = &self.0.node.log;
        // An earlier program would wait for this node, and so would a rollout that replaces it.
        if !log.level().has(Rule::FullNodeUnready) {
            return None;
        }

        let mut full = BTreeSet::new();
        for volume in self.volumes() {
            if volume.space.room().await == Some(0) {
                full.insert(volume.collection);
            }
        }
        if full.is_empty() {
            return None;
        }

        // A cluster that only carries calls needs no room for assets.
        let read = log.read(|rows| -> BTreeSet<Collection> {
            Collection::ALL.into_iter().filter(|it| objects::is_used(rows, *it)).collect()
        });
        let used = read.await.ok()?;
        let full = &full & &used;
        let folder = self.volume(*full.first()?).root().display().to_string();

        let peers = self.reports_of_peers().await;
        can_peers_take_over(&full, &used, &peers, log.members().len())
            .then(|| format!("the disk of {folder} {AT_RESERVE}"))
    }

    async fn reports_of_peers(&self) -> Vec<NodeReport> {
        let node = &self.0.node;
        let in_reach = node.log.members().intersection(&node.log.reachable()).copied().collect();
        node.ask_others(&in_reach, &StoreRequest::Report).await.into_values().collect()
    }
}

/// Whether at least half of the `members` take all `used` collections that a node with these `full`
/// ones takes, and more. So full disks never take most of a cluster out of service.
fn can_peers_take_over(
    full: &BTreeSet<Collection>,
    used: &BTreeSet<Collection>,
    peers: &[NodeReport],
    members: usize,
) -> bool {
    let takes_more = |report: &&NodeReport| {
        let is_full = |collection: &Collection| report.room_bytes.get(collection) == Some(&0);
        let full_there: BTreeSet<Collection> = used.iter().copied().filter(is_full).collect();
        report.stands_aside.is_empty() && full_there.is_subset(full) && full_there != *full
    };
    2 * peers.iter().filter(takes_more).count() >= members
}

//! The last check before a node without data founds a cluster: no other cluster may take it for a
//! member. Its configuration cannot tell, because members may have joined that it does not list.

use std::{fs, io, time::Duration};

use anyhow::{Context as _, bail};
use cluster_mesh::{LinkConflict, Transport as _};
use cluster_raft::{ClusterHandle, EMPTY_FOUNDER_FILE};
use platform_runtime::spawn;
use tokio::time::sleep;

use crate::join::settings::Local;

/// Every first start waits this long. A member knocks at least twice meanwhile.
const PATIENCE: Duration = Duration::from_millis(250);
/// The wait of a node with a shared secret. It does not listen after the founding, so it waits for
/// the calls of programs that do not knock, too.
const PATIENCE_WITH_SECRET: Duration = Duration::from_millis(1_500);
/// A founder with the operator's certificate looks for its old peers so often, for two minutes.
const LOOK_EVERY: Duration = Duration::from_millis(250);
const LOOKS: u32 = 480;

/// Refuses to found a cluster if a member of another calls this node, or did at an earlier start.
/// The members may be down by then, so the node keeps a file that says so.
///
/// # Errors
/// It was called, or the disk fails.
pub async fn refuse_founding_if_called(local: &Local) -> anyhow::Result<()> {
    let marker = local.dir.join(EMPTY_FOUNDER_FILE);
    let patience = if local.settings.has_secret() { PATIENCE_WITH_SECRET } else { PATIENCE };
    if let Some(caller) = cluster_mesh::listen_for_members(local.mesh, patience).await {
        let written = fs::create_dir_all(&local.dir).and_then(|()| {
            fs::write(&marker, format!("{caller}\n"))?;
            fs::File::open(&local.dir)?.sync_all()
        });
        written.with_context(|| format!("writing {}", marker.display()))?;
    }

    match fs::read_to_string(&marker) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error).with_context(|| format!("reading {}", marker.display())),
        Ok(caller) => bail!(
            "this node has no data, but the node at {} has called it as a member, so it founds no cluster. Mount its data folder, let it join, or restore a backup into an empty folder. If it is meant to be a new cluster, stop the caller and delete {}",
            caller.trim(),
            marker.display()
        ),
    }
}

/// Forgets the calls at earlier starts, for a node without data that joins a cluster now.
///
/// # Errors
/// The disk fails.
pub fn forget_calls(local: &Local) -> anyhow::Result<()> {
    let marker = local.dir.join(EMPTY_FOUNDER_FILE);
    match fs::remove_file(&marker) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.with_context(|| format!("deleting {}", marker.display())),
    }
}

/// Takes a new founder with the operator's certificate out of service if a node of the same CA and
/// of another cluster calls it. Such a founder has open links, so no watch of its port sees that.
pub(crate) async fn watch_for_old_peers(cluster: ClusterHandle) {
    let Some(quic) = cluster.quic() else { return };
    for _ in 0..LOOKS {
        if cluster.members().len() > 1 {
            return;
        }
        for conflict in quic.conflicts() {
            if let LinkConflict::OtherCluster { address, .. } = conflict {
                let cluster = cluster.clone();
                let _stops = spawn::blocking(move || cluster.on_called_as_member(address)).await;
                return;
            }
        }
        sleep(LOOK_EVERY).await;
    }
}

//! The last part of a start. The node serves already, but is not ready before the cluster could
//! spare another node: whoever restarts or replaces nodes in turn goes by `/readyz` alone.

use std::time::Duration;

use cluster_admin::join::JoinService;
use cluster_raft::ClusterHandle;
use cluster_store::Store;
use platform_auth::Reloadable;
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError, Retry};
use tokio_util::task::AbortOnDropHandle;

use crate::floor;

const RETRY_AFTER: Duration = Duration::from_secs(1);
/// How often a running node asks its buckets whether its cluster was replaced.
const SUCCESSOR_LOOK_EVERY: Duration = Duration::from_mins(5);

/// Why the node is not ready yet, or later, that a disk of its files hangs or is full.
pub(crate) type ReasonToWait = Reloadable<Option<NodeError>>;

pub(crate) fn first_reason() -> ReasonToWait {
    Reloadable::new(Some(refusal("the node is starting".to_owned())))
}

/// Keeps `reason` up to date until the node has its role, and the stored objects their copies.
/// From then on it follows the disks, and the buckets.
pub(crate) fn finish(
    join: &JoinService,
    store: &Store,
    cluster: &ClusterHandle,
    reason: &ReasonToWait,
) -> AbortOnDropHandle<()> {
    let (join, store, reason) = (join.clone(), store.clone(), reason.clone());
    let cluster = cluster.clone();
    AbortOnDropHandle::new(spawn::task(async move {
        let is_replaced = fence_if_replaced(&store, &cluster).await;
        let explain = |text| reason.set(Some(refusal(text)));
        floor::until_reached(&cluster, explain).await;
        let is_new = join.until_placed(explain).await;
        store.until_replicated(is_new, explain).await;
        reason.set(None);

        let follow_buckets = async {
            let mut is_replaced = is_replaced;
            while !is_replaced {
                tokio::time::sleep_until(cluster.next_tick(SUCCESSOR_LOOK_EVERY)).await;
                is_replaced = fence_if_replaced(&store, &cluster).await;
            }
        };
        tokio::join!(store.follow_disks(|text| reason.set(text.map(refusal))), follow_buckets);
    }))
}

/// Stops the node's writes if a restored cluster has taken one of its buckets over, and says so.
async fn fence_if_replaced(store: &Store, cluster: &ClusterHandle) -> bool {
    let Some(location) = store.find_successor().await else { return false };
    let cluster = cluster.clone();
    let _stops = spawn::blocking(move || cluster.on_replaced(&location)).await;
    true
}

const fn refusal(message: String) -> NodeError {
    NodeError { code: ErrorCode::NodeOverloaded, message, retry: Retry::After(RETRY_AFTER) }
}

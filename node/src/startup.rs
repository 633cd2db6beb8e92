//! The last part of a start. The node serves already, but is not ready before the cluster could
//! spare another node: whoever restarts or replaces nodes in turn goes by `/readyz` alone.

use std::time::Duration;

use cluster_join::JoinService;
use platform_auth::Reloadable;
use proto::error::{ErrorCode, NodeError, Retry};
use storage_store::Store;
use tokio_util::task::AbortOnDropHandle;

const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Why the node is not ready yet, or later, that a disk of its files hangs or is full.
pub(crate) type ReasonToWait = Reloadable<Option<NodeError>>;

pub(crate) fn first_reason() -> ReasonToWait {
    Reloadable::new(Some(refusal("the node is starting".to_owned())))
}

/// Keeps `reason` up to date until the node has its role, and the stored objects their copies.
/// From then on it follows the disks.
pub(crate) fn finish(
    join: &JoinService,
    store: &Store,
    reason: &ReasonToWait,
) -> AbortOnDropHandle<()> {
    let (join, store, reason) = (join.clone(), store.clone(), reason.clone());
    AbortOnDropHandle::new(spawn::task(async move {
        let explain = |text| reason.set(Some(refusal(text)));
        let is_new = join.until_placed(explain).await;
        store.until_replicated(is_new, explain).await;
        reason.set(None);
        store.follow_disks(|text| reason.set(text.map(refusal))).await;
    }))
}

const fn refusal(message: String) -> NodeError {
    NodeError { code: ErrorCode::NodeOverloaded, message, retry: Retry::After(RETRY_AFTER) }
}

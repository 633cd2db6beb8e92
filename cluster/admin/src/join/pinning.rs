//! Keeps this node's public key in the rows, and the members' keys in its links.
//!
//! A node that joins has its key pinned with its admission. A founder, a node that an operator
//! adds, and a member from before `Rule::PinnedKeys` pin their own.

use std::time::Duration;

use cluster_log::LogClient;
use cluster_raft::ClusterHandle;
use proto::level::Rule;
use state_cluster::joins::{self, JoinCommand, Joins};

const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Follows the rows for as long as the node runs. `has_offline_authority` says that the node's
/// certificate is the operator's, and that the CA's key is not beside it.
pub(crate) async fn run(cluster: ClusterHandle, log: LogClient, has_offline_authority: bool) {
    let Some(quic) = cluster.quic() else { return };
    let mut updates = log.subscribe::<Joins>();
    quic.until_bound().await;
    log.until_rule(Rule::PinnedKeys).await;

    loop {
        let Ok(keys) = log.read(joins::pinned_keys).await else {
            tokio::time::sleep(RETRY_AFTER).await;
            continue;
        };
        // While no node has the CA's key, the operator may still issue a new certificate.
        let is_needed = !has_offline_authority || !keys.is_empty();
        quic.pin_keys(keys);

        if is_needed && pin_own_key(&cluster, &log).await.is_err() {
            tokio::time::sleep(RETRY_AFTER).await;
        } else {
            updates.next().await;
        }
    }
}

/// Makes this node's key the only one of its id, unless it is that or the level is too low.
pub(crate) async fn pin_own_key(cluster: &ClusterHandle, log: &LogClient) -> anyhow::Result<()> {
    let node = cluster.node();
    let key = cluster.quic().and_then(cluster_mesh::QuicTransport::public_key);
    let Some(key) = key.filter(|_| log.level().has(Rule::PinnedKeys)) else { return Ok(()) };

    let pinned = log.read(move |rows| joins::pinned_keys(rows).remove(&node)).await?;
    if pinned.as_deref() != Some(std::slice::from_ref(&key)) {
        log.submit::<Joins>(&JoinCommand::PinKey { node, key }).await?;
    }
    Ok(())
}

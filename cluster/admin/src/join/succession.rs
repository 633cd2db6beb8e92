//! Fences the nodes of a cluster that a restore has replaced.
//!
//! A member asks at the address of each member that it misses whether a successor is there. A
//! restored node proves that by the ids of the clusters that it descends from, without sending
//! them. It never calls the old nodes itself: a restore on other machines may be only a copy, which
//! must not stop the original.

use std::time::Duration;

use aws_lc_rs::hmac;
use cluster_log::LogClient;
use cluster_mesh::{
    Transport as _,
    join::{Acceptor, Arrival, ChannelBinding, Client},
};
use cluster_raft::ClusterHandle;
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use platform_runtime::spawn;
use proto::cluster::ClusterId;
use tokio::time::sleep;

const ASK_EVERY: Duration = Duration::from_secs(1);
const PROOF_BYTES: usize = 32;

/// If this cluster was restored, notices the old one's nodes and answers their questions.
pub(crate) async fn answer_predecessors(cluster: ClusterHandle, log: LogClient) {
    let Some(quic) = cluster.quic() else { return };
    // A node that joins has no rows yet.
    let (origins, is_trial) = loop {
        if let Some(identity) = cluster.identity()
            && let Ok(is_trial) = log.read(state_cluster::backups::is_trial).await
        {
            break (identity.origins, is_trial);
        }
        sleep(ASK_EVERY).await;
    };
    if origins.is_empty() {
        return;
    }

    quic.expect_old_cluster();
    // A trial replaces nobody.
    let Some((acceptor, mut arrivals)) = Acceptor::new(None).ok().filter(|_| !is_trial) else {
        return;
    };
    quic.accept_predecessors(acceptor);
    while let Some(arrival) = arrivals.recv().await {
        let Arrival::Request(exchange) = arrival else { continue };
        let proofs = origins.iter().flat_map(|origin| proof(origin.cluster, exchange.binding));
        let response: Vec<u8> = proofs.collect();
        spawn::task(async move { exchange.respond(&response).await });
    }
}

/// Fences this node as soon as a successor answers in the place of a member.
pub(crate) async fn look_for_successor(cluster: ClusterHandle) {
    let Some(quic) = cluster.quic() else { return };
    quic.until_bound().await;
    let mut peers = quic.peers();

    let address = loop {
        let linked = peers.borrow_and_update().clone();
        let mut missing = cluster.status().nodes;
        missing.retain(|node, _| *node != cluster.node() && !linked.contains_key(node));
        if missing.is_empty() {
            if peers.changed().await.is_err() {
                return;
            }
            continue;
        }

        let addresses = missing.into_values().map(|(member, _)| member.address).collect();
        if let Some(identity) = cluster.identity()
            && let Some(address) = find_successor(identity.id, addresses).await
        {
            break address;
        }
        sleep(ASK_EVERY).await;
    };
    let _stops = spawn::blocking(move || cluster.on_replaced(&address)).await;
}

/// The first of `addresses` at which a descendant of the cluster `own` answers.
async fn find_successor(own: ClusterId, addresses: Vec<String>) -> Option<String> {
    let mut answers: FuturesUnordered<_> =
        addresses.into_iter().map(|address| ask(own, address)).collect();
    while let Some(answer) = answers.next().await {
        if answer.is_some() {
            return answer;
        }
    }
    None
}

async fn ask(own: ClusterId, address: String) -> Option<String> {
    let client = Client::connect_to_successor(&address).await.ok()?;
    let expected = proof(own, client.binding);
    let response = client.request(&[]).await.ok()?;
    response.chunks(PROOF_BYTES).any(|proof| proof == expected).then_some(address)
}

/// Shows the knowledge of a cluster's id, for one TLS session.
fn proof(cluster: ClusterId, binding: ChannelBinding) -> Vec<u8> {
    let key = hmac::Key::new(hmac::HMAC_SHA256, &cluster.0);
    hmac::sign(&key, &[&b"stoa-successor/1"[..], &binding.0].concat()).as_ref().to_vec()
}

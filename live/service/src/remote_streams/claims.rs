//! Questions between nodes about a stream's publisher, which keep it the only one.

use std::{collections::BTreeMap, time::Duration};

use cluster_mesh::{Channel, LinkError, Mesh, NodeStream};
use futures_util::{StreamExt as _, future::BoxFuture, stream};
use live_origin::{
    StreamRegistry,
    registry::{Claim, RemotePublishers},
};
use proto::id::{NodeId, StreamName};
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

/// A node that takes longer counts as gone. An encoder waits this long if its node has just died;
/// if that was only slow, the later publisher is dropped again.
const ANSWERS_WITHIN: Duration = Duration::from_millis(500);
/// Interval for looking for streams that are published both here and elsewhere.
const SETTLE_EVERY: Duration = Duration::from_millis(250);
/// Most questions about such streams at once.
const QUESTIONS_MAX: usize = 32;

/// The streams that each linked node announces.
pub(super) type Announcements = BTreeMap<NodeId, Vec<StreamName>>;

/// Asks other nodes.
pub(super) struct ClaimClient(pub(super) Mesh);

impl RemotePublishers for ClaimClient {
    fn claim<'a>(&'a self, node: NodeId, stream: &'a StreamName) -> BoxFuture<'a, Option<Claim>> {
        let asking = self.0.ask::<Option<Claim>>(node, Channel::Publishers, stream);
        Box::pin(async move { timeout(ANSWERS_WITHIN, asking).await.ok()?.flatten() })
    }
}

/// Answers another node.
pub(super) async fn answer(
    registry: StreamRegistry,
    mut line: NodeStream,
) -> Result<(), LinkError> {
    let Some(stream) = line.receive::<StreamName>().await? else { return Ok(()) };
    line.send(&registry.claim(&stream)).await
}

/// Drops this node's publishers that lose to another node's. An announcement alone decides nothing:
/// its node may be dead.
pub(super) async fn settle_duplicates(
    mesh: Mesh,
    registry: StreamRegistry,
    mut announcements: watch::Receiver<Announcements>,
) {
    let here = mesh.node();
    let client = &ClaimClient(mesh);
    let registry = &registry;
    while announcements.has_changed().is_ok() {
        if announcements.wait_for(has_streams).await.is_err() {
            return;
        }

        let duplicates = duplicates(&announcements.borrow(), &registry.published());
        let settle = |(node, stream): (NodeId, StreamName)| async move {
            if let Some(theirs) = client.claim(node, &stream).await {
                registry.give_way(&stream, |ours| (theirs, node) < (ours, here));
            }
        };
        stream::iter(duplicates).for_each_concurrent(QUESTIONS_MAX, settle).await;
        sleep(SETTLE_EVERY).await;
    }
}

/// Whether another node announces any stream.
pub(super) fn has_streams(known: &Announcements) -> bool {
    known.values().any(|streams| !streams.is_empty())
}

/// The announcements of streams that are `published` here too. Those are in order.
fn duplicates(known: &Announcements, published: &[StreamName]) -> Vec<(NodeId, StreamName)> {
    let mut duplicates = Vec::new();
    for (node, streams) in known {
        let both = streams.iter().filter(|stream| published.binary_search(stream).is_ok());
        duplicates.extend(both.map(|stream| (*node, stream.clone())));
    }
    duplicates
}

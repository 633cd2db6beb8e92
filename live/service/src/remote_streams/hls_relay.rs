//! HLS playlists and files between nodes: a request and its answer on a stream of their own.

use std::time::Duration;

use cluster_mesh::{Channel, LinkError, Mesh, NodeStream};
use futures_util::future::BoxFuture;
use live_origin::{
    Hls,
    hls::{RelayedFile, RemoteOrigins},
};
use proto::id::NodeId;
use tokio::{sync::Semaphore, time::timeout};

/// Most requests to other nodes at once; further ones wait. A low-latency stream holds about two.
const REQUESTS_MAX: usize = 3_500;
/// Longer than an origin lets any request wait.
const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

/// Asks other nodes.
pub(super) struct HlsClient {
    mesh: Mesh,
    requests: Semaphore,
}

impl HlsClient {
    pub(super) fn new(mesh: Mesh) -> Self {
        Self { mesh, requests: Semaphore::new(REQUESTS_MAX) }
    }
}

impl RemoteOrigins for HlsClient {
    fn fetch<'a>(&'a self, node: NodeId, target: &'a str) -> BoxFuture<'a, Option<RelayedFile>> {
        let asking = async move {
            let _permit = self.requests.acquire().await.ok()?;
            self.mesh.ask::<Option<RelayedFile>>(node, Channel::HlsRelay, &target).await.flatten()
        };
        Box::pin(async move { timeout(ANSWERS_WITHIN, asking).await.ok().flatten() })
    }
}

/// Answers another node.
pub(super) async fn answer(hls: Hls, mut line: NodeStream) -> Result<(), LinkError> {
    let Some(target) = line.receive::<String>().await? else { return Ok(()) };
    let answer = hls.answer_node(&target).await;
    line.send(&answer).await
}

//! Finds the devices that are really connected, on any node.
//!
//! Presence hides invisible users, and a phone that lost its network keeps its socket for over a
//! minute. So each socket is pinged.

use std::{sync::Arc, time::Duration};

use cluster_mesh::{Channel, Mesh, NodeStream};
use futures_util::future::join_all;
use im_core::resume_buffer::ResumeBuffer;
use platform_runtime::spawn;
use proto::{
    id::NodeId,
    im::id::{DeviceId, UserId},
};
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Semaphore, mpsc},
    task::JoinSet,
    time::{Instant, timeout, timeout_at},
};

use super::{Chat, ServiceContext};

/// A device that takes longer for its pong counts as gone.
const PONG_WITHIN: Duration = Duration::from_secs(3);
/// A node that takes longer counts as having no devices.
const NODE_WITHIN: Duration = Duration::from_secs(4);
/// Calls under way; further ones wait. Each takes a stream on the links that raft uses too.
const CALLS_MAX: usize = 48;
/// Requests of other nodes that are served at once; further ones wait in the mesh's queue.
const REQUESTS_MAX: usize = 256;

/// A device whose socket answered a ping.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectedDevice {
    pub user: UserId,
    pub device: DeviceId,
    /// The time since it sent, read or typed on this socket; [`Duration::MAX`] for never.
    pub idle_for: Duration,
}

/// Probes the sockets of all nodes. Cheap to clone.
#[derive(Clone)]
pub struct DeviceProber {
    chat: Chat,
    mesh: Mesh,
    calls: Arc<Semaphore>,
}

impl DeviceProber {
    /// Answers the probes of other nodes from now on. Call it once on every node.
    #[must_use]
    pub fn start(context: &ServiceContext) -> Self {
        let calls = Arc::new(Semaphore::new(CALLS_MAX));
        let prober = Self { chat: context.chat.clone(), mesh: context.mesh.clone(), calls };
        spawn::task(prober.clone().serve(prober.mesh.incoming_streams(Channel::DeviceProbes)));
        prober
    }

    /// The connected devices of some hundred users, within four seconds of its turn.
    pub async fn connected(&self, users: Vec<UserId>) -> Vec<ConnectedDevice> {
        let _turn = self.calls.acquire().await;
        let peers = self.mesh.peers().borrow().clone();
        let others = peers.into_keys().filter(|node| *node != self.mesh.node());
        let there = join_all(others.map(|node| timeout(NODE_WITHIN, self.ask(node, &users))));
        let (mut devices, there) = tokio::join!(self.here(&users), there);
        devices.extend(there.into_iter().filter_map(|answer| answer.ok().flatten()).flatten());
        devices
    }

    async fn ask(&self, node: NodeId, users: &[UserId]) -> Option<Vec<ConnectedDevice>> {
        self.mesh.ask(node, Channel::DeviceProbes, &users).await
    }

    async fn here(&self, users: &[UserId]) -> Vec<ConnectedDevice> {
        let sessions: Vec<_> = self
            .chat
            .hub(|hub| users.iter().flat_map(|user| hub.sessions(user)).cloned().collect());
        let deadline = Instant::now() + PONG_WITHIN;
        let open = sessions.into_iter().filter(|session| session.closed().is_none());
        join_all(open.map(|session| probe(session, deadline))).await.into_iter().flatten().collect()
    }

    async fn serve(self, mut streams: mpsc::Receiver<(NodeId, NodeStream)>) {
        let mut requests = JoinSet::new();
        loop {
            tokio::select! {
                stream = streams.recv(), if requests.len() < REQUESTS_MAX => {
                    let Some((_, stream)) = stream else { return };
                    requests.spawn(spawn::boxed(timeout(NODE_WITHIN, self.clone().answer(stream))));
                }
                Some(_) = requests.join_next() => {}
            }
        }
    }

    async fn answer(self, mut stream: NodeStream) -> Option<()> {
        let users: Vec<UserId> = stream.receive().await.ok()??;
        stream.send(&self.here(&users).await).await.ok()
    }
}

async fn probe(session: Arc<ResumeBuffer>, deadline: Instant) -> Option<ConnectedDevice> {
    let pong = session.probes.begin();
    session.wake.notify_one();
    let idle_for = timeout_at(deadline, pong).await.ok()?.ok()?;
    let owner = session.owner.clone();
    Some(ConnectedDevice { user: owner.user, device: owner.device, idle_for })
}

//! Reliable transport of data messages between nodes, with end-to-end backpressure.
//!
//! Each node keeps a stream to every other one. A message stays in memory, and counts against its
//! sender's budget, until the other node acknowledges that its receivers have it. Streams therefore
//! never block on a slow receiver. Until the streams to a node are open, it gets best-effort
//! messages.

use std::{
    collections::{BTreeMap, HashMap},
    mem,
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use cluster_mesh::{Channel, LinkError, Mesh, NodeStream, Peers};
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::id::NodeId;
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, mpsc};

use super::NodeChannels;

/// Messages that wait for one node at most, and for this one's control loop.
const WAITING_MAX: usize = 4096;

/// A message on a data stream between nodes.
#[derive(Debug, Serialize, Deserialize)]
enum DataStreamMessage {
    /// A numbered message for the other node's participants.
    Message { number: u64, frame: Bytes },
    /// Acknowledges messages that have reached all receivers there.
    Arrived(Vec<u64>),
}

/// Delay before reopening a stream that broke while the link stayed up.
const RETRY_AFTER: Duration = Duration::from_secs(2);

/// Routes to the other nodes.
#[derive(Clone, Default)]
struct Routes(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    /// The last message's number.
    last: u64,
    routes: BTreeMap<NodeId, Route>,
    /// Incoming streams per node. A node that opens streams also accepts ours.
    heard: HashMap<NodeId, usize>,
    arrived: HashMap<NodeId, Arc<PendingAcks>>,
}

/// The route to one node.
struct Route {
    /// Which connection it goes over, see [`Peers`].
    link: u64,
    queue: mpsc::Sender<(u64, Bytes)>,
    /// Unacknowledged messages.
    sent: BTreeMap<u64, Bytes>,
}

/// Numbers of messages that reached all local receivers and are yet to be acknowledged.
#[derive(Default)]
struct PendingAcks {
    numbers: Mutex<Vec<u64>>,
    is_new: Notify,
}

/// Connects the control loop with those of the other nodes.
#[must_use]
pub fn connect(mesh: &Mesh) -> NodeChannels {
    let (out, frames) = mpsc::channel(WAITING_MAX);
    let (taken, incoming) = mpsc::channel(WAITING_MAX);
    let routes = Routes::default();
    spawn::task(receive_best_effort(mesh.subscribe_channel(Channel::RoomData), taken.clone()));
    spawn::task(accept(mesh.incoming_streams(Channel::RoomData), routes.clone(), taken));
    spawn::task(follow(mesh.clone(), routes.clone()));
    spawn::task(send(mesh.clone(), routes, frames));
    NodeChannels { peers: mesh.peers(), out, incoming }
}

/// Receives the messages that other nodes send before their streams are open.
async fn receive_best_effort(
    mut frames: mpsc::Receiver<(NodeId, Bytes)>,
    taken: mpsc::Sender<(NodeId, Bytes)>,
) {
    while let Some(frame) = frames.recv().await {
        if taken.send(frame).await.is_err() {
            return;
        }
    }
}

/// Sends what the control loop has for other nodes.
async fn send(mesh: Mesh, routes: Routes, mut frames: mpsc::Receiver<(NodeId, Bytes)>) {
    while let Some((node, frame)) = frames.recv().await {
        let is_sent = match routes.send(node, &frame) {
            Some(is_sent) => is_sent,
            None => mesh.send(node, Channel::RoomData, frame).is_ok(),
        };
        if !is_sent {
            metrics::counter!("stoa_data_node_messages_lost_total").increment(1);
        }
    }
}

/// Keeps a stream open to every linked node.
async fn follow(mesh: Mesh, routes: Routes) {
    let mut peers = mesh.peers();
    loop {
        let seen = peers.borrow_and_update().clone();
        for (node, queue) in routes.renew(&seen) {
            spawn::task(run_sender(mesh.clone(), node, routes.clone(), queue));
        }
        if peers.changed().await.is_err() {
            return;
        }
    }
}

/// Sends to one node while its link is up.
async fn run_sender(
    mesh: Mesh,
    node: NodeId,
    routes: Routes,
    mut queue: mpsc::Receiver<(u64, Bytes)>,
) {
    let arrived = routes.arrived(node);
    while !queue.is_closed() {
        if let Ok(stream) = mesh.open_stream(node, Channel::RoomData).await
            && send_messages(stream, &mut queue, &arrived).await.is_ok()
            && queue.is_closed()
        {
            return;
        }
        routes.forget_sent(node);
        tokio::time::sleep(RETRY_AFTER).await;
    }
}

/// Returns when nothing more will come, or the other node has closed the stream.
async fn send_messages(
    mut stream: NodeStream,
    queue: &mut mpsc::Receiver<(u64, Bytes)>,
    arrived: &PendingAcks,
) -> Result<(), LinkError> {
    loop {
        let said = tokio::select! {
            next = queue.recv() => match next {
                Some((number, frame)) => DataStreamMessage::Message { number, frame },
                None => return Ok(()),
            },
            // A node that is still starting closes the stream. Nothing else ever comes back.
            _ = stream.receive::<()>() => return Ok(()),
            () = arrived.is_new.notified() => DataStreamMessage::Arrived(mem::take(&mut arrived.numbers.lock())),
        };
        stream.send(&said).await?;
    }
}

/// Accepts streams from other nodes.
async fn accept(
    mut streams: mpsc::Receiver<(NodeId, NodeStream)>,
    routes: Routes,
    taken: mpsc::Sender<(NodeId, Bytes)>,
) {
    while let Some((node, stream)) = streams.recv().await {
        spawn::task(receive_messages(node, stream, (routes.clone(), taken.clone())));
    }
}

async fn receive_messages(
    node: NodeId,
    mut stream: NodeStream,
    (routes, taken): (Routes, mpsc::Sender<(NodeId, Bytes)>),
) {
    let arrived = routes.arrived(node);
    *routes.0.lock().heard.entry(node).or_default() += 1;
    while let Ok(Some(said)) = stream.receive::<DataStreamMessage>().await {
        match said {
            DataStreamMessage::Arrived(numbers) => routes.on_arrived(node, &numbers),
            DataStreamMessage::Message { number, frame } => {
                let arrived = Arc::clone(&arrived);
                let frame = Bytes::from_owner(Receipt { frame, number, arrived });
                if taken.send((node, frame)).await.is_err() {
                    break;
                }
            }
        }
    }
    if let Some(streams) = routes.0.lock().heard.get_mut(&node) {
        *streams -= 1;
    }
    // No more acknowledgements can arrive.
    routes.forget_sent(node);
}

/// A message from another node, acknowledged on drop.
struct Receipt {
    frame: Bytes,
    number: u64,
    arrived: Arc<PendingAcks>,
}

impl AsRef<[u8]> for Receipt {
    fn as_ref(&self) -> &[u8] {
        &self.frame
    }
}

impl Drop for Receipt {
    fn drop(&mut self) {
        self.arrived.numbers.lock().push(self.number);
        self.arrived.is_new.notify_one();
    }
}

impl Routes {
    /// Queues a frame for a node and returns whether it fit; `None`: the node does not support
    /// streams.
    fn send(&self, node: NodeId, frame: &Bytes) -> Option<bool> {
        let state = &mut *self.0.lock();
        state.heard.get(&node).filter(|streams| **streams > 0)?;
        let route = state.routes.get_mut(&node)?;
        state.last += 1;
        let is_sent = route.queue.try_send((state.last, frame.clone())).is_ok();
        if is_sent {
            route.sent.insert(state.last, frame.clone());
        }
        Some(is_sent)
    }

    /// Handles another node's acknowledgements.
    fn on_arrived(&self, node: NodeId, numbers: &[u64]) {
        if let Some(route) = self.0.lock().routes.get_mut(&node) {
            numbers.iter().for_each(|number| drop(route.sent.remove(number)));
        }
    }

    fn forget_sent(&self, node: NodeId) {
        if let Some(route) = self.0.lock().routes.get_mut(&node) {
            route.sent.clear();
        }
    }

    fn arrived(&self, node: NodeId) -> Arc<PendingAcks> {
        Arc::clone(self.0.lock().arrived.entry(node).or_default())
    }

    /// Drops the routes whose link is gone or replaced, with their messages. Returns the new
    /// routes.
    fn renew(&self, seen: &Peers) -> Vec<(NodeId, mpsc::Receiver<(u64, Bytes)>)> {
        let routes = &mut self.0.lock().routes;
        routes.retain(|node, route| seen.get(node) == Some(&route.link));
        let mut begun = Vec::new();
        for (node, link) in seen {
            if routes.contains_key(node) {
                continue;
            }
            let (queue, waiting) = mpsc::channel(WAITING_MAX);
            routes.insert(*node, Route { link: *link, queue, sent: BTreeMap::new() });
            begun.push((*node, waiting));
        }
        begun
    }
}

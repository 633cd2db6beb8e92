//! The relay's control streams: one for each pair of nodes, opened by the smaller id on every new
//! mesh connection. A node that has no relay closes the stream, and is never introduced.

use std::{
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use cluster_mesh::{Channel, FrameReceiver, FrameSender, Mesh, NodeStream, Peers};
use platform_runtime::spawn;
use prost::Message as _;
use proto::{backoff::Backoff, id::NodeId};
use sfu_shard::{
    ShardHandle,
    api::{RelayConfig, RelaySecret},
};
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
    time::{sleep, timeout},
};

use super::{
    introduction::MediaAddresses,
    wire::{Hello, Message},
};
use crate::mint;

/// Messages that wait for one node, and events that wait for the control loop.
const WAITING_MAX: usize = 16_384;
const HELLO_TIMEOUT: Duration = Duration::from_secs(5);
/// A starting node joins the mesh before it accepts streams, so the first retries are quick.
const RETRIES: Backoff = Backoff::new(Duration::from_millis(20), Duration::from_secs(1));

/// What happens on the stream to one node, in order.
pub(crate) struct StreamEvent {
    pub(super) node: NodeId,
    pub(super) kind: StreamEventKind,
}

pub(super) enum StreamEventKind {
    /// Replaces an earlier stream.
    Opened(Box<RelayConfig>, OpenStream),
    Message(Box<Message>),
    Closed,
}

/// The control loop's end of a stream. Dropping it restarts the stream.
pub(super) struct OpenStream {
    pub(super) out: mpsc::Sender<Box<Message>>,
    pub(super) addresses: MediaAddresses,
}

/// The control loop's connection to the relays of the other nodes.
pub struct RelayChannels {
    pub(crate) events: mpsc::Receiver<StreamEvent>,
    pub(crate) addresses: watch::Sender<MediaAddresses>,
}

impl RelayChannels {
    /// Introduces `shards` to every node of the mesh. Clients reach them at `announced`. Unless
    /// `relay` is empty, it has for each shard the only address that other nodes may use.
    #[must_use]
    pub fn connect(
        mesh: &Mesh,
        shards: &[ShardHandle],
        announced: &[IpAddr],
        relay: &[SocketAddr],
    ) -> Self {
        let (sender, events) = mpsc::channel(WAITING_MAX);
        let hello = Hello::new(shards, announced, relay);
        let streams = Streams { mesh: mesh.clone(), hello, events: sender };
        spawn::task(streams.supervise(mesh.incoming_streams(Channel::RelayControl)));
        Self { events, addresses: watch::Sender::default() }
    }

    /// The media addresses of the connected nodes.
    #[must_use]
    pub fn media_addresses(&self) -> watch::Receiver<MediaAddresses> {
        self.addresses.subscribe()
    }
}

#[derive(Clone)]
struct Streams {
    mesh: Mesh,
    hello: Hello,
    events: mpsc::Sender<StreamEvent>,
}

impl Streams {
    /// Runs at most one task for each node, until the mesh closes.
    async fn supervise(self, mut incoming: mpsc::Receiver<(NodeId, NodeStream)>) {
        let (mut peers, mut known) = (self.mesh.peers(), Peers::new());
        let mut tasks = BTreeMap::new();
        loop {
            tokio::select! {
                // A stream of a new connection must not be ended for the loss of the old one.
                biased;
                Ok(()) = peers.changed() => {
                    let current = peers.borrow_and_update().clone();
                    for node in known.keys().filter(|node| !current.contains_key(node)) {
                        cancel(tasks.remove(node)).await;
                        self.report(*node, StreamEventKind::Closed).await;
                    }
                    for (node, connection) in &current {
                        if self.mesh.node() < *node && known.get(node) != Some(connection) {
                            cancel(tasks.remove(node)).await;
                            tasks.insert(*node, spawn::task(self.clone().initiate(*node)));
                        }
                    }
                    known = current;
                }
                accepted = incoming.recv() => {
                    let Some((node, stream)) = accepted else { break };
                    cancel(tasks.remove(&node)).await;
                    tasks.insert(node, spawn::task(self.clone().accept(node, stream)));
                }
            }
        }
        tasks.values().for_each(JoinHandle::abort);
    }

    async fn initiate(self, node: NodeId) {
        let mut pause = Duration::ZERO;
        while !self.events.is_closed() {
            if let Ok(stream) = self.mesh.open_stream(node, Channel::RelayControl).await
                && self.serve(node, stream).await.is_some()
            {
                pause = Duration::ZERO;
            }
            self.report(node, StreamEventKind::Closed).await;
            pause = RETRIES.after(pause);
            sleep(pause).await;
        }
    }

    async fn accept(self, node: NodeId, stream: NodeStream) {
        self.serve(node, stream).await;
        self.report(node, StreamEventKind::Closed).await;
    }

    /// Serves a stream until it ends; `None`: the introduction failed.
    async fn serve(&self, node: NodeId, stream: NodeStream) -> Option<()> {
        let (mut sender, mut receiver) = stream.split();
        let introduction = self.introduce(node, &mut sender, &mut receiver);
        let (config, addresses) = timeout(HELLO_TIMEOUT, introduction).await.ok()??;
        let (out, mut queue) = mpsc::channel(WAITING_MAX);
        let stream = OpenStream { out, addresses };
        self.report(node, StreamEventKind::Opened(Box::new(config), stream)).await;
        let sending = async {
            while let Some(message) = queue.recv().await {
                if queue.is_closed() || sender.send(&[&message.encode_to_vec()]).await.is_err() {
                    break;
                }
            }
        };
        let receiving = async {
            while let Some(message) = receive(node, &mut receiver).await {
                self.report(node, StreamEventKind::Message(message)).await;
            }
        };
        tokio::select! {
            () = sending => {}
            () = receiving => {}
        }
        Some(())
    }

    async fn introduce(
        &self,
        node: NodeId,
        sender: &mut FrameSender,
        receiver: &mut FrameReceiver,
    ) -> Option<(RelayConfig, MediaAddresses)> {
        let is_initiator = self.mesh.node() < node;
        let secret = if is_initiator { mint::relay_secret() } else { Vec::new() };
        let ours = Hello { secret, ..self.hello.clone() };
        sender.send(&[&ours.encode_to_vec()]).await.ok()?;
        let theirs: Hello = receive(node, receiver).await?;
        let Some(version) = ours.common_version(&theirs) else {
            // Finding: mediaLinkDown.
            tracing::warn!(
                node = node.0,
                ours = ours.version,
                theirs = theirs.version,
                "no relay version in common"
            );
            return None;
        };
        let secret = RelaySecret::new(if is_initiator { &ours.secret } else { &theirs.secret })?;
        let ip = self.mesh.remote_ip(node);
        let addresses = theirs.shards.iter().map(|shard| shard.candidates(ip)).collect();
        let media = theirs.shards.iter().flat_map(|shard| shard.media_addresses(ip)).collect();
        Some((RelayConfig { secret, is_initiator, version, addresses }, media))
    }

    async fn report(&self, node: NodeId, kind: StreamEventKind) {
        // The control loop ends only when the node stops.
        let _ = self.events.send(StreamEvent { node, kind }).await;
    }
}

/// The next message; `None`: the stream is of no more use.
async fn receive<T: prost::Message + Default>(node: NodeId, from: &mut FrameReceiver) -> Option<T> {
    T::decode(from.receive().await.ok()??)
        // No finding: it concerns one message.
        .inspect_err(|error| tracing::warn!(node = node.0, %error, "malformed relay message"))
        .ok()
}

/// Ends a task and waits for it, so that none of its events follow those of its successor.
async fn cancel(task: Option<JoinHandle<()>>) {
    if let Some(task) = task {
        task.abort();
        let _ = task.await;
    }
}

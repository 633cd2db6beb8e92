//! The mesh handle: one node's messages and streams, and the dispatch of incoming streams.

use std::{net::IpAddr, pin::pin, sync::Arc, time::Duration};

use bytes::Bytes;
use platform_runtime::spawn;
use proto::id::NodeId;
use serde::{Serialize, de::DeserializeOwned};
use tokio::{
    sync::{mpsc, watch},
    task::JoinSet,
};

use crate::{
    channel::{ChannelError, Channels},
    memory::MemoryNetwork,
    node_stream::NodeStream,
    registry::Channel,
    rpc::RpcClient,
    transport::{Incoming, LinkError, Peers, Stream, Transport},
    wire::{self, FrameReceiver, FrameSender, Service},
};

/// Streams served at once.
const STREAMS_MAX: usize = 4096;

/// One node's links to the others. Cheap to clone.
#[derive(Clone)]
pub struct Mesh {
    node: NodeId,
    links: Arc<RpcClient>,
    channels: Arc<Channels>,
}

impl Mesh {
    /// A mesh over a transport. It receives nothing until [`Self::serve`] runs.
    #[must_use]
    pub fn new(node: NodeId, transport: Arc<dyn Transport>) -> Self {
        let links = Arc::new(RpcClient { transport });
        Self { node, channels: Arc::new(Channels::new(Arc::clone(&links))), links }
    }

    /// A running node of a network in memory, without a cluster. For tests, on a tokio runtime.
    #[must_use]
    pub fn in_memory(network: &MemoryNetwork, node: NodeId) -> Self {
        let (transport, incoming) = network.connect(node);
        let mesh = Self::new(node, Arc::new(transport));
        spawn::task(mesh.clone().serve(incoming, |_, _, _| async { Ok(()) }));
        mesh
    }

    /// This node.
    #[must_use]
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// The connected nodes. A node whose number changed may have restarted. The initial value
    /// counts as a change, since links may be up before the caller subscribes.
    #[must_use]
    pub fn peers(&self) -> watch::Receiver<Peers> {
        let mut peers = self.links.transport.peers();
        peers.mark_changed();
        peers
    }

    /// The IP address at which a connected node is reached.
    #[must_use]
    pub fn remote_ip(&self, node: NodeId) -> Option<IpAddr> {
        self.links.transport.remote_ip(node)
    }

    /// The round-trip time to a connected node.
    #[must_use]
    pub fn round_trip(&self, node: NodeId) -> Option<Duration> {
        self.links.transport.round_trip(node)
    }

    /// Sends a message to a node. It may be lost; what must not be belongs in the
    /// log.
    ///
    /// # Errors
    /// [`ChannelError`].
    pub fn send(&self, node: NodeId, channel: Channel, message: Bytes) -> Result<(), ChannelError> {
        self.channels.send(node, channel, message)
    }

    /// Messages that other nodes send on a channel; a later listener replaces an earlier one.
    #[must_use]
    pub fn subscribe_channel(&self, channel: Channel) -> mpsc::Receiver<(NodeId, Bytes)> {
        self.channels.listen(channel)
    }

    /// Opens a stream to a node, which accepts it from [`Self::incoming_streams`] of the same
    /// channel. For long or lossless transfers.
    ///
    /// # Errors
    /// The node cannot be reached.
    pub async fn open_stream(
        &self,
        node: NodeId,
        channel: Channel,
    ) -> Result<NodeStream, LinkError> {
        self.channels.open_stream(node, channel).await
    }

    /// Sends one question on a stream of its own, and waits for the answer without a time limit.
    /// `None`: the node is not reached, does not know the channel, or sends no such answer.
    pub async fn ask<A: DeserializeOwned>(
        &self,
        node: NodeId,
        channel: Channel,
        question: &impl Serialize,
    ) -> Option<A> {
        let mut stream = self.open_stream(node, channel).await.ok()?;
        stream.send(question).await.ok()?;
        stream.receive().await.ok()?
    }

    /// Streams opened by other nodes; a later receiver replaces an earlier one.
    #[must_use]
    pub fn incoming_streams(&self, channel: Channel) -> mpsc::Receiver<(NodeId, NodeStream)> {
        self.channels.incoming_streams(channel)
    }

    /// Answers each of a channel's [`Self::incoming_streams`] in a task of its own, which gets a
    /// clone of `state`.
    pub fn answer_streams<S, F>(&self, channel: Channel, state: S, answer: fn(S, NodeStream) -> F)
    where
        S: Clone + Send + 'static,
        F: Future<Output = Result<(), LinkError>> + Send + 'static,
    {
        let mut streams = self.incoming_streams(channel);
        spawn::task(async move {
            while let Some((_, stream)) = streams.recv().await {
                spawn::task(answer(state.clone(), stream));
            }
        });
    }

    /// Messages dropped here: no subscriber, a full queue, or an unreachable node.
    #[must_use]
    pub fn messages_dropped(&self) -> u64 {
        self.channels.dropped()
    }

    /// The client for the cluster's own services.
    #[must_use]
    pub fn rpc(&self) -> Arc<RpcClient> {
        Arc::clone(&self.links)
    }

    /// Ends every subscription and connection.
    pub async fn close(&self) {
        self.channels.close();
        self.links.transport.close().await;
    }

    /// Serves streams until the transport ends: those of channels itself, all others by `handler`.
    /// Dropping the future drops them.
    pub async fn serve<H, F>(self, mut incoming: Incoming, handler: H)
    where
        H: FnOnce(Service, FrameSender, FrameReceiver) -> F + Clone + Send + 'static,
        F: Future<Output = Result<(), LinkError>> + Send + 'static,
    {
        let mut following = pin!(Arc::clone(&self.channels).follow(self.peers()));
        let mut is_following = true;
        let mut streams = JoinSet::new();
        loop {
            tokio::select! {
                opened = incoming.recv() => match opened {
                    Some((from, stream)) if streams.len() < STREAMS_MAX => {
                        let served = self.clone().dispatch(from, stream, handler.clone());
                        streams.spawn(spawn::boxed(async move {
                            if let Err(error) = served.await {
                                tracing::debug!(node = from.0, %error, "a stream ended early");
                            }
                        }));
                    }
                    // No finding: one request is refused, and a metric counts it.
                    Some((from, _)) => tracing::warn!(node = from.0, "too many streams"),
                    None => return,
                },
                Some(_) = streams.join_next() => {}
                () = &mut following, if is_following => is_following = false,
            }
        }
    }

    async fn dispatch<F: Future<Output = Result<(), LinkError>>>(
        self,
        from: NodeId,
        stream: Stream,
        handler: impl FnOnce(Service, FrameSender, FrameReceiver) -> F,
    ) -> Result<(), LinkError> {
        match wire::accept(stream).await? {
            (Service::Channel, _sender, receiver) => self.channels.serve(from, receiver).await,
            (Service::Line, sender, receiver) => {
                self.channels.dispatch_stream(from, NodeStream::new((sender, receiver))).await
            }
            (service, sender, receiver) => handler(service, sender, receiver).await,
        }
    }
}

//! Best-effort message channels between nodes for other planes: ordered, and dropping rather than
//! blocking.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use platform_runtime::spawn;
use proto::id::NodeId;
use tokio::sync::{mpsc, watch};

use crate::{
    node_stream::NodeStream,
    registry::Channel,
    rpc::RpcClient,
    transport::{ConnectionClass, LinkError, Peers},
    wire::{FrameReceiver, Service},
};

/// Messages that wait for one node, or for one listener here.
const WAITING_MAX: usize = 4096;
/// Maximum number of incoming streams not yet accepted.
const INCOMING_STREAMS_MAX: usize = 64;
/// The same for live streams, which an edge moves to another node by thousands.
const INCOMING_LIVE_STREAMS_MAX: usize = 16_384;
/// The largest message.
pub const MESSAGE_BYTES_MAX: usize = 1 << 20;

/// Why a message was not sent. None is certain to arrive: what must not be lost belongs in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChannelError {
    /// The node does not drain its messages.
    #[error("the node's send queue is full")]
    Full,
    /// The message is larger than [`MESSAGE_BYTES_MAX`].
    #[error("the message is too large")]
    TooLarge,
}

#[derive(Default)]
struct ChannelQueues {
    outgoing: BTreeMap<NodeId, mpsc::Sender<(Channel, Bytes)>>,
    listeners: BTreeMap<u8, mpsc::Sender<(NodeId, Bytes)>>,
    takers: BTreeMap<u8, mpsc::Sender<(NodeId, NodeStream)>>,
}

/// The channels of this node.
pub(crate) struct Channels {
    links: Arc<RpcClient>,
    ends: Mutex<ChannelQueues>,
    dropped: AtomicU64,
}

impl Channels {
    pub(crate) fn new(links: Arc<RpcClient>) -> Self {
        Self { links, ends: Mutex::default(), dropped: AtomicU64::new(0) }
    }

    fn ends(&self) -> MutexGuard<'_, ChannelQueues> {
        self.ends.lock()
    }

    /// Messages dropped here: no subscriber, a full queue, or an unreachable node.
    pub(crate) fn dropped(&self) -> u64 {
        self.dropped.load(Ordering::Relaxed)
    }

    pub(crate) fn listen(&self, channel: Channel) -> mpsc::Receiver<(NodeId, Bytes)> {
        let (sender, receiver) = mpsc::channel(WAITING_MAX);
        self.ends().listeners.insert(channel.number(), sender);
        receiver
    }

    pub(crate) fn send(
        self: &Arc<Self>,
        node: NodeId,
        channel: Channel,
        message: Bytes,
    ) -> Result<(), ChannelError> {
        if message.len() > MESSAGE_BYTES_MAX {
            return Err(ChannelError::TooLarge);
        }
        let sender = {
            let mut ends = self.ends();
            match ends.outgoing.get(&node).filter(|sender| !sender.is_closed()) {
                Some(sender) => sender.clone(),
                None => {
                    let (sender, waiting) = mpsc::channel(WAITING_MAX);
                    ends.outgoing.insert(node, sender.clone());
                    spawn::task(Arc::clone(self).deliver(node, waiting));
                    sender
                }
            }
        };
        sender.try_send((channel, message)).map_err(|_| {
            self.dropped.fetch_add(1, Ordering::Relaxed);
            ChannelError::Full
        })
    }

    /// Sends one node's queue over one stream. Ends with the stream; the next message restarts it.
    async fn deliver(self: Arc<Self>, node: NodeId, mut waiting: mpsc::Receiver<(Channel, Bytes)>) {
        let begun = self.links.begin(node, ConnectionClass::Main, Service::Channel).await;
        let Ok((mut sender, _receiver)) = begun else {
            waiting.close();
            while waiting.recv().await.is_some() {
                self.dropped.fetch_add(1, Ordering::Relaxed);
            }
            return;
        };
        while let Some((channel, message)) = waiting.recv().await {
            if sender.send(&[&[channel.number()], &message]).await.is_err() {
                self.dropped.fetch_add(1, Ordering::Relaxed);
                return;
            }
        }
    }

    /// Resets the queue of each node whose link was replaced: messages already queued go to the old
    /// link or are lost.
    pub(crate) async fn follow(self: Arc<Self>, mut peers: watch::Receiver<Peers>) {
        let mut known = Peers::new();
        loop {
            let seen = peers.borrow_and_update().clone();
            let same = |node: &NodeId| seen.get(node) == known.get(node);
            // A newly connected node keeps the streams that its first message opened.
            self.ends().outgoing.retain(|node, _| same(node) || !known.contains_key(node));
            known = seen;
            if peers.changed().await.is_err() {
                return;
            }
        }
    }

    /// Delivers another node's messages to the subscriber.
    pub(crate) async fn serve(
        &self,
        from: NodeId,
        mut receiver: FrameReceiver,
    ) -> Result<(), LinkError> {
        while let Some(mut frame) = receiver.receive().await? {
            if frame.is_empty() {
                continue;
            }
            let channel = frame.split_to(1).first().copied();
            let listener = channel.and_then(|channel| self.ends().listeners.get(&channel).cloned());
            let delivered =
                listener.is_some_and(|listener| listener.try_send((from, frame)).is_ok());
            if !delivered {
                self.dropped.fetch_add(1, Ordering::Relaxed);
            }
        }
        Ok(())
    }

    /// Streams that other nodes open from now on.
    pub(crate) fn incoming_streams(
        &self,
        channel: Channel,
    ) -> mpsc::Receiver<(NodeId, NodeStream)> {
        let is_live =
            matches!(channel, Channel::LiveStreams | Channel::HlsRelay | Channel::RtmpSessions);
        let capacity = if is_live { INCOMING_LIVE_STREAMS_MAX } else { INCOMING_STREAMS_MAX };
        let (sender, receiver) = mpsc::channel(capacity);
        self.ends().takers.insert(channel.number(), sender);
        receiver
    }

    /// Opens a stream to a channel's receiver on another node.
    pub(crate) async fn open_stream(
        &self,
        node: NodeId,
        channel: Channel,
    ) -> Result<NodeStream, LinkError> {
        let begun = self.links.begin(node, channel.class(), Service::Line).await?;
        let mut line = NodeStream::new(begun);
        line.send(&channel.number()).await?;
        Ok(line)
    }

    /// Passes an incoming stream to its channel's receiver, or closes it if there is none.
    pub(crate) async fn dispatch_stream(
        &self,
        from: NodeId,
        mut line: NodeStream,
    ) -> Result<(), LinkError> {
        let Some(channel) = line.receive::<u8>().await? else { return Ok(()) };
        let taker = self.ends().takers.get(&channel).cloned();
        if taker.is_none_or(|taker| taker.try_send((from, line)).is_err()) {
            self.dropped.fetch_add(1, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Lets streams to other nodes end.
    pub(crate) fn close(&self) {
        *self.ends() = ChannelQueues::default();
    }
}

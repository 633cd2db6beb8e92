//! In-memory transport for tests: nodes that share a [`MemoryNetwork`] reach each other unless
//! partitioned.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};

use futures_util::{
    FutureExt as _,
    future::{BoxFuture, Fuse, FusedFuture as _},
};
use parking_lot::{Mutex, MutexGuard};
use proto::id::NodeId;
use tokio::{
    io::{self, AsyncRead, AsyncWrite, ReadBuf},
    sync::{mpsc, watch},
};

use crate::transport::{
    ConnectionClass, INCOMING_MAX, Incoming, LinkError, Peers, Stream, Transport,
};

/// What a stream in memory holds before its writer waits.
const STREAM_BYTES: usize = 1 << 20;

#[derive(Default)]
struct Nodes {
    incoming: HashMap<NodeId, mpsc::Sender<(NodeId, Stream)>>,
    cut_off: watch::Sender<BTreeSet<NodeId>>,
    /// Which connection of each node it is.
    lives: BTreeMap<NodeId, u64>,
    peers: BTreeMap<NodeId, watch::Sender<Peers>>,
}

impl Nodes {
    fn publish_peers(&self) {
        let cut_off = self.cut_off.borrow();
        let there = |node: &NodeId| !cut_off.contains(node) && self.incoming.contains_key(node);
        for (me, peers) in &self.peers {
            let others = self.lives.iter().filter(|(node, _)| *node != me && there(node));
            let seen: Peers =
                if there(me) { others.map(|(n, l)| (*n, *l)).collect() } else { Peers::new() };
            peers.send_if_modified(|known| {
                let changed = *known != seen;
                *known = seen;
                changed
            });
        }
    }
}

/// A network of nodes in one process.
#[derive(Clone, Default)]
pub struct MemoryNetwork {
    nodes: Arc<Mutex<Nodes>>,
}

impl MemoryNetwork {
    fn nodes(&self) -> MutexGuard<'_, Nodes> {
        self.nodes.lock()
    }

    /// Connects a node; a second connection of the same node replaces the first.
    #[must_use]
    pub fn connect(&self, node: NodeId) -> (MemoryTransport, Incoming) {
        let (sender, incoming) = mpsc::channel(INCOMING_MAX);
        let mut nodes = self.nodes();
        nodes.incoming.insert(node, sender);
        *nodes.lives.entry(node).or_default() += 1;
        let (peers, seen) = watch::channel(Peers::new());
        nodes.peers.insert(node, peers);
        nodes.publish_peers();
        drop(nodes);
        (MemoryTransport { network: self.clone(), node, peers: seen }, incoming)
    }

    /// Breaks all streams to and from a node and refuses new ones, or lets new ones work again.
    pub fn cut_off(&self, node: NodeId, cut_off: bool) {
        let nodes = self.nodes();
        nodes
            .cut_off
            .send_if_modified(|all| if cut_off { all.insert(node) } else { all.remove(&node) });
        nodes.publish_peers();
    }
}

/// One node's end of a [`MemoryNetwork`].
pub struct MemoryTransport {
    network: MemoryNetwork,
    node: NodeId,
    peers: watch::Receiver<Peers>,
}

/// A pair of streams that are connected.
pub(crate) fn pair() -> (Stream, Stream) {
    let (near, far) = io::duplex(STREAM_BYTES);
    let stream = |end| {
        let (reading, writing) = io::split(end);
        Stream { writing: Box::new(writing), reading: Box::new(reading) }
    };
    (stream(near), stream(far))
}

impl Transport for MemoryTransport {
    fn open(
        &self,
        node: NodeId,
        _lane: ConnectionClass,
    ) -> BoxFuture<'_, Result<Stream, LinkError>> {
        Box::pin(async move {
            let unreachable = || LinkError::Unreachable { node, reason: "cut off".into() };
            let (sender, cut_off) = {
                let nodes = self.network.nodes();
                (nodes.incoming.get(&node).cloned(), nodes.cut_off.subscribe())
            };
            let link = Link { ends: [self.node, node], cut_off };
            if link.is_cut() {
                return Err(unreachable());
            }

            let sender = sender.ok_or(LinkError::UnknownNode(node))?;
            let (near, far) = pair();
            let (near, far) = (link.carry(near), link.carry(far));
            sender.send((self.node, far)).await.map_err(|_| unreachable())?;
            Ok(near)
        })
    }

    fn set_nodes(&self, _nodes: BTreeMap<NodeId, String>) {}

    fn peers(&self) -> watch::Receiver<Peers> {
        self.peers.clone()
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let mut nodes = self.network.nodes();
            nodes.incoming.remove(&self.node);
            nodes.publish_peers();
        })
    }
}

/// The way between two nodes.
#[derive(Clone)]
struct Link {
    ends: [NodeId; 2],
    cut_off: watch::Receiver<BTreeSet<NodeId>>,
}

impl Link {
    /// A node always reaches itself.
    fn is_cut(&self) -> bool {
        let [one, other] = self.ends;
        one != other && self.ends.iter().any(|node| self.cut_off.borrow().contains(node))
    }

    async fn until_cut(mut self) {
        while !self.is_cut() {
            if self.cut_off.changed().await.is_err() {
                // Without its network, nothing can cut the link any more.
                return std::future::pending().await;
            }
        }
    }

    /// The same stream, which breaks when the link is cut.
    fn carry(&self, Stream { writing, reading }: Stream) -> Stream {
        let cut = || self.clone().until_cut().boxed().fuse();
        Stream {
            writing: Box::new(Breakable { half: writing, cut: cut() }),
            reading: Box::new(Breakable { half: reading, cut: cut() }),
        }
    }
}

/// One direction of a stream over a [`Link`].
struct Breakable<T> {
    half: T,
    cut: Fuse<BoxFuture<'static, ()>>,
}

impl<T: Unpin> Breakable<T> {
    /// The direction, unless the link is cut. A cut wakes the task.
    fn intact(&mut self, context: &mut Context<'_>) -> io::Result<Pin<&mut T>> {
        if self.cut.is_terminated() || self.cut.poll_unpin(context).is_ready() {
            return Err(io::ErrorKind::ConnectionReset.into());
        }
        Ok(Pin::new(&mut self.half))
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Breakable<T> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.intact(context)?.poll_read(context, buffer)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Breakable<T> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.intact(context)?.poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.intact(context)?.poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.intact(context)?.poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::{ConnectionClass, MemoryNetwork, NodeId, Transport as _};

    #[tokio::test]
    async fn a_cut_breaks_the_open_streams_of_its_node_for_good_and_no_others() {
        let network = MemoryNetwork::default();
        let (first, _) = network.connect(NodeId(1));
        let (_second, mut at_second) = network.connect(NodeId(2));
        let (_third, _at_third) = network.connect(NodeId(3));
        let open = |node| first.open(NodeId(node), ConnectionClass::Main);
        let mut to_second = open(2).await.unwrap();
        let mut to_third = open(3).await.unwrap();
        let (_, mut from_first) = at_second.recv().await.unwrap();

        let cut = async { network.cut_off(NodeId(2), true) };
        let (read, ()) = tokio::join!(biased; from_first.reading.read_u8(), cut);
        assert!(read.is_err());
        assert!(to_second.writing.write_u8(1).await.is_err());
        to_third.writing.write_u8(1).await.unwrap();

        network.cut_off(NodeId(2), false);
        assert!(to_second.writing.write_u8(1).await.is_err());
        open(2).await.unwrap().writing.write_u8(1).await.unwrap();
    }
}

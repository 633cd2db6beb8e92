//! The links between the nodes of a world, which a test may cut or slow down.

use std::{
    collections::BTreeMap,
    io,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};

use cluster_mesh::{Connect, Incoming, MemoryNetwork, Service, Stream, Transport};
use parking_lot::Mutex;
use proto::id::NodeId;
use tokio::{
    io::{AsyncRead, ReadBuf},
    sync::mpsc,
    time::{Instant, Sleep, sleep_until},
};

/// Until when each node gets no entries.
type Holds = Arc<Mutex<BTreeMap<NodeId, Instant>>>;

/// The links of one cluster. Clones are the same network.
#[derive(Clone, Default)]
pub(super) struct Network {
    links: MemoryNetwork,
    holds: Holds,
}

impl Network {
    pub(super) fn cut_off(&self, node: NodeId, is_cut_off: bool) {
        self.links.cut_off(node, is_cut_off);
    }

    pub(super) fn hold_entries(&self, node: NodeId, time: Duration) {
        self.holds.lock().insert(node, Instant::now() + time);
    }
}

impl Connect for Network {
    fn connect(&self, node: NodeId) -> (Arc<dyn Transport>, Incoming) {
        let (transport, mut incoming) = self.links.connect(node);
        let (accepted, slowed) = mpsc::channel(incoming.max_capacity());
        let holds = Arc::clone(&self.holds);

        tokio::spawn(async move {
            while let Some((from, Stream { writing, reading })) = incoming.recv().await {
                let holds = Arc::clone(&holds);
                let reading = HeldReader { reading, node, holds, service: None, pause: None };
                let stream = Stream { writing, reading: Box::new(reading) };
                if accepted.send((from, stream)).await.is_err() {
                    return;
                }
            }
        });
        (Arc::new(transport), slowed)
    }
}

/// What a node reads of a stream. One of entries or heartbeats pauses while the node is held.
struct HeldReader {
    reading: Box<dyn AsyncRead + Send + Unpin>,
    node: NodeId,
    holds: Holds,
    /// The stream's first byte, once it is read.
    service: Option<u8>,
    pause: Option<Pin<Box<Sleep>>>,
}

impl AsyncRead for HeldReader {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Some(service) = self.service else {
            let mut byte = [0];
            let mut first = ReadBuf::new(&mut byte);
            ready!(Pin::new(&mut self.reading).poll_read(context, &mut first))?;
            self.service = first.filled().first().copied();
            buffer.put_slice(first.filled());
            return Poll::Ready(Ok(()));
        };

        let held_until = self.holds.lock().get(&self.node).copied();
        if let Some(until) = held_until.filter(|until| *until > Instant::now())
            && [Service::Append as u8, Service::Heartbeat as u8].contains(&service)
        {
            ready!(self.pause.insert(Box::pin(sleep_until(until))).as_mut().poll(context));
        }
        Pin::new(&mut self.reading).poll_read(context, buffer)
    }
}

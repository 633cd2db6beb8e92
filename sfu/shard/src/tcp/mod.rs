//! ICE over TCP (RFC 6544, passive only): one listener for the node, whose thread reads the first
//! frame of each connection, finds the shard in it, and hands the connection over; and the shard's
//! end of those connections.

mod listener;
mod streams;

use std::{
    net::TcpStream,
    sync::{
        Arc,
        mpsc::{Receiver, SyncSender, TrySendError, sync_channel},
    },
};

pub(crate) use listener::{Listener, ShardsAlive};
use mio::Waker;
pub(crate) use streams::Streams;

use crate::{framing, stun, ufrag};

/// Connections that wait to be taken over by a shard at most.
const ACCEPTED_MAX: usize = 256;

/// A connection whose first bytes named the shard.
#[derive(Debug)]
pub(crate) struct AcceptedConnection {
    pub(crate) stream: TcpStream,
    /// Everything read so far.
    pub(crate) bytes: Vec<u8>,
}

/// The queue from the listener to one shard.
#[derive(Clone, Debug)]
pub(crate) struct ShardInbox {
    queue: SyncSender<AcceptedConnection>,
    waker: Arc<Waker>,
}

impl ShardInbox {
    /// Hands a connection over; a full queue closes it, and the client tries again.
    fn send(&self, handed: AcceptedConnection) -> Result<(), ()> {
        match self.queue.try_send(handed) {
            Ok(()) => {
                // The shard looks at its queue from time to time anyway.
                let _ = self.waker.wake();
                Ok(())
            }
            Err(TrySendError::Full(_) | TrySendError::Disconnected(_)) => Err(()),
        }
    }
}

/// Hands the shards ICE-TCP connections that another listener accepted.
#[derive(Clone, Debug, Default)]
pub struct TcpHandoff(pub(crate) Vec<ShardInbox>);

impl TcpHandoff {
    /// Hands over a non-blocking `stream` and the `bytes` read from it, which hold its first frame.
    /// Closes it and returns `false` if ICE-TCP is off, no shard is named, or its queue is full.
    #[must_use]
    pub fn send(&self, stream: TcpStream, bytes: Vec<u8>) -> bool {
        let first = framing::split(&bytes).ok().flatten();
        let inbox = first.and_then(|(frame, _)| self.0.get(shard_of(frame)?));
        inbox.is_some_and(|inbox| inbox.send(AcceptedConnection { stream, bytes }).is_ok())
    }
}

/// The index of the shard that a connection's first frame names.
fn shard_of(frame: &[u8]) -> Option<usize> {
    stun::local_ufrag(frame).and_then(ufrag::parse).map(|owner| usize::from(owner.shard.0))
}

/// Creates the queue from the listener to a shard.
pub(crate) fn shard_inbox(waker: Arc<Waker>) -> (ShardInbox, Receiver<AcceptedConnection>) {
    let (queue, receiver) = sync_channel(ACCEPTED_MAX);
    (ShardInbox { queue, waker }, receiver)
}

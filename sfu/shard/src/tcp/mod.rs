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

pub(crate) use listener::Listener;
use mio::Waker;
pub(crate) use streams::Streams;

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
#[derive(Debug)]
pub(crate) struct ShardInbox {
    queue: SyncSender<AcceptedConnection>,
    waker: Arc<Waker>,
}

impl ShardInbox {
    /// Hands a connection over; a full queue closes it, and the client tries again.
    fn send(&self, handed: AcceptedConnection) -> Result<(), ()> {
        match self.queue.try_send(handed) {
            Ok(()) => {
                // The shard looks at its queue each turn anyway.
                let _ = self.waker.wake();
                Ok(())
            }
            Err(TrySendError::Full(_) | TrySendError::Disconnected(_)) => Err(()),
        }
    }
}

/// Creates the queue from the listener to a shard.
pub(crate) fn shard_inbox(waker: Arc<Waker>) -> (ShardInbox, Receiver<AcceptedConnection>) {
    let (queue, receiver) = sync_channel(ACCEPTED_MAX);
    (ShardInbox { queue, waker }, receiver)
}

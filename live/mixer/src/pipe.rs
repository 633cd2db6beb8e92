//! Messages from and to the node.

use std::{
    io::{self, Read, Write},
    sync::mpsc::{self, Receiver, SyncSender, TrySendError},
};

use bytes::BytesMut;
use live_core::worker_protocol::{self, FromMixer, ToMixer};

/// Messages that wait for a node that does not read: some seconds. Then encoding stops, and frames
/// are left out.
const UNREAD_MAX: usize = 256;
/// How much is read at once.
const READ_BYTES: usize = 64 * 1024;

/// The sending end of the channel to the node.
#[derive(Clone)]
pub(crate) struct NodeSender(SyncSender<FromMixer>);

/// Creates the channel to the node; the receiver yields the messages to write.
pub(crate) fn outlet() -> (NodeSender, Receiver<FromMixer>) {
    let (to, from) = mpsc::sync_channel(UNREAD_MAX);
    (NodeSender(to), from)
}

impl NodeSender {
    /// Sends a message unless too many wait; returns whether it was taken. The clock never stands
    /// still for the node.
    pub(crate) fn try_send(&self, message: FromMixer) -> bool {
        match self.0.try_send(message) {
            Ok(()) => true,
            // Without a reader the process is about to end: its input ends too.
            Err(TrySendError::Full(_) | TrySendError::Disconnected(_)) => false,
        }
    }

    /// Sends a message, and waits for room. Returns whether the receiver still exists.
    pub(crate) fn send(&self, message: FromMixer) -> bool {
        self.0.send(message).is_ok()
    }
}

/// Reads messages until the input or the worker ends.
pub(crate) fn read(mut from: impl Read, to: &SyncSender<ToMixer>) -> anyhow::Result<()> {
    let mut buffer = BytesMut::new();
    let mut chunk = vec![0; READ_BYTES];
    loop {
        let count = from.read(&mut chunk)?;
        if count == 0 {
            return Ok(());
        }
        buffer.extend_from_slice(chunk.get(..count).unwrap_or_default());
        while let Some(message) = worker_protocol::read(&mut buffer)? {
            if to.send(message).is_err() {
                return Ok(());
            }
        }
    }
}

/// Writes messages until all senders are dropped, or the node is gone.
pub(crate) fn write(mut to: impl Write, messages: &Receiver<FromMixer>) -> io::Result<()> {
    let mut buffer = Vec::new();
    while let Ok(message) = messages.recv() {
        buffer.clear();
        let more = std::iter::from_fn(|| messages.try_recv().ok()).take(UNREAD_MAX);
        for message in std::iter::once(message).chain(more) {
            if let Err(error) = worker_protocol::write(&message, &mut buffer) {
                tracing::error!(%error, "message dropped");
            }
        }
        match to.write_all(&buffer).and_then(|()| to.flush()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => return Ok(()),
            written => written?,
        }
    }
    Ok(())
}

//! Bidirectional message streams between two nodes, for other planes. Unlike a channel, a stream is
//! lossless: a slow receiver applies backpressure.

use serde::{Serialize, de::DeserializeOwned};
use tokio::io::{AsyncRead, AsyncWrite};

use crate::{
    transport::LinkError,
    wire::{self, FrameReceiver, FrameSender},
};

/// One end of a stream. Dropping it closes both directions.
pub struct NodeStream {
    sender: FrameSender,
    receiver: FrameReceiver,
}

impl NodeStream {
    pub(crate) fn new((sender, receiver): (FrameSender, FrameReceiver)) -> Self {
        Self { sender, receiver }
    }

    /// The two directions, for sending and receiving at once.
    #[must_use]
    pub fn split(self) -> (FrameSender, FrameReceiver) {
        (self.sender, self.receiver)
    }

    /// The rest of the stream as plain bytes. Both ends must switch after the same message.
    #[must_use]
    pub fn into_io(self) -> impl AsyncRead + AsyncWrite + Send + Unpin {
        wire::unframed(self.sender, self.receiver)
    }

    /// Sends a message. Not cancel-safe: cancelling leaves the stream unusable.
    ///
    /// # Errors
    /// The other end is gone, or the message cannot be written.
    pub async fn send(&mut self, message: &impl Serialize) -> Result<(), LinkError> {
        self.sender.send_value(message).await
    }

    /// The next message; `None`: the other end was dropped. Not cancel-safe: cancelling leaves the
    /// stream unusable.
    ///
    /// # Errors
    /// The node is gone, or what it sent is no such message.
    pub async fn receive<T: DeserializeOwned>(&mut self) -> Result<Option<T>, LinkError> {
        self.receiver.receive_value().await
    }
}

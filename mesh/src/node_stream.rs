//! Bidirectional message streams between two nodes, for other planes. Unlike a channel, a stream is
//! lossless: a slow receiver applies backpressure.

use serde::{Serialize, de::DeserializeOwned};

use crate::{
    transport::LinkError,
    wire::{FrameReceiver, FrameSender},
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

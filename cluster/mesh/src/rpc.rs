//! RPC client for calls to other nodes.

use std::{sync::Arc, time::Duration};

use proto::id::NodeId;
use serde::{Serialize, de::DeserializeOwned};
use tokio::time::timeout;

use crate::{
    transport::{ConnectionClass, LinkError, Transport},
    wire::{self, FrameReceiver, FrameSender, Service},
};

/// The transport with our frames on it.
pub struct RpcClient {
    /// The links below.
    pub transport: Arc<dyn Transport>,
}

impl RpcClient {
    /// Begins a stream for a service.
    ///
    /// # Errors
    /// The node cannot be reached.
    pub async fn begin(
        &self,
        node: NodeId,
        lane: ConnectionClass,
        service: Service,
    ) -> Result<(FrameSender, FrameReceiver), LinkError> {
        wire::begin(self.transport.open(node, lane).await?, service).await
    }

    /// Sends one request and awaits its response.
    ///
    /// # Errors
    /// The node cannot be reached, closes the stream, or does not answer in time.
    pub async fn call<A: DeserializeOwned>(
        &self,
        node: NodeId,
        service: Service,
        question: &impl Serialize,
        patience: Duration,
    ) -> Result<A, LinkError> {
        let asked = async {
            let (mut sender, mut receiver) =
                self.begin(node, ConnectionClass::Main, service).await?;
            sender.send_value(question).await?;
            let answer = receiver.receive_value().await?;
            answer.ok_or_else(|| std::io::Error::from(std::io::ErrorKind::UnexpectedEof).into())
        };
        timeout(patience, asked).await.map_err(|_| LinkError::Timeout)?
    }
}

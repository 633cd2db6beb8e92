//! The asking side.

use std::{io, pin::pin, time::Duration};

use bytes::Bytes;
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use mesh::{Channel, FrameReceiver, FrameSender, Mesh};
use platform_http::Error;
use proto::{error::ErrorCode, id::NodeId};
use serde::{Serialize, de::DeserializeOwned};
use storage_io::tus::Progress;
use tokio::{
    sync::{Semaphore, SemaphorePermit},
    time::{sleep, timeout},
};

use crate::wire::{CopyFailure, Pieces, Refusal, passing};

/// Chunks that are passed to other nodes at once. A connection has 1 024 streams for all its users.
const FORWARDS_MAX: usize = 192;
/// Reads and questions at once. They have their own limit, because a copy waits for its reads.
const READS_MAX: usize = 64;
/// The time for a greeting.
const GREETING_WITHIN: Duration = Duration::from_secs(5);
/// A node's head start before the next one is called too.
const HEAD_START: Duration = Duration::from_millis(200);
/// The time for a piece or a short answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(15);
/// The time to copy or store a whole file, at least.
const STORED_WITHIN: Duration = Duration::from_mins(10);
/// Large files get the time that they take at this speed.
const COPIED_BYTES_PER_S_MIN: u64 = 1 << 20;

/// The other nodes.
pub struct Peers {
    mesh: Mesh,
    channel: Channel,
    forwards: Semaphore,
    reads: Semaphore,
}

/// A stream to a node that has greeted.
struct Call {
    node: NodeId,
    sender: FrameSender,
    receiver: FrameReceiver,
}

impl Peers {
    /// Those that [`crate::serve`] a channel.
    #[must_use]
    pub fn new(mesh: Mesh, channel: Channel) -> Self {
        let (forwards, reads) = (Semaphore::new(FORWARDS_MAX), Semaphore::new(READS_MAX));
        Self { mesh, channel, forwards, reads }
    }

    /// Passes a request of tus to the node that has the upload. The body's frames follow it, and an
    /// empty one if the body is whole.
    ///
    /// # Errors
    /// That node's, or it does not answer.
    pub async fn advance(
        &self,
        node: NodeId,
        request: &impl Serialize,
        body: &mut Pieces,
    ) -> Result<Progress, Error> {
        let _permit = self.forwards.try_acquire().map_err(|_| Error::Overloaded)?;
        let answer: io::Result<Result<Progress, Refusal>> = async {
            let Call { sender, mut receiver, .. } = self.call(&mut vec![node], request).await?;
            // The node may answer before the body has ended.
            let mut answer = pin!(receive(&mut receiver));
            tokio::select! {
                answer = &mut answer => answer,
                _ = forward(body, sender) => timeout(STORED_WITHIN, answer).await?,
            }
        }
        .await;
        let cause = "the node that has the upload does not answer";
        Ok(answer.map_err(|_| passing(ErrorCode::StorageUnavailable, cause))??)
    }

    /// A piece of `wanted` bytes, from the first of `nodes` that has it.
    ///
    /// # Errors
    /// None does.
    pub async fn read(
        &self,
        mut nodes: Vec<NodeId>,
        request: &impl Serialize,
        wanted: u64,
    ) -> io::Result<Bytes> {
        let _permit = self.turn().await?;
        while let Ok(mut call) = self.call(&mut nodes, request).await {
            if let Ok(Some(piece)) = timeout(ANSWER_WITHIN, receive_piece(&mut call)).await
                && piece.len() as u64 == wanted
            {
                return Ok(piece);
            }
        }
        Err(io::Error::other("no reachable node has a copy"))
    }

    /// Has one of `nodes` take a copy of so many `bytes`, and says which. Those that were asked
    /// leave the list.
    ///
    /// # Errors
    /// The last node's failure, or none answers.
    pub async fn copy(
        &self,
        nodes: &mut Vec<NodeId>,
        request: &impl Serialize,
        bytes: u64,
    ) -> io::Result<NodeId> {
        let within = STORED_WITHIN.max(Duration::from_secs(bytes / COPIED_BYTES_PER_S_MIN));
        let mut failure = io::Error::other("no other node answers");
        while let Ok(mut call) = self.call(nodes, request).await {
            match timeout(within, receive(&mut call.receiver)).await {
                Ok(Ok(Ok(()))) => return Ok(call.node),
                Ok(Ok(Err(CopyFailure { is_full, reason }))) => {
                    let kind =
                        if is_full { io::ErrorKind::StorageFull } else { io::ErrorKind::Other };
                    failure = io::Error::new(kind, format!("node {}: {reason}", call.node.0));
                }
                Ok(Err(_)) | Err(_) => {}
            }
        }
        Err(failure)
    }

    /// A node's short answer.
    ///
    /// # Errors
    /// It gives none in time.
    pub async fn ask<T: DeserializeOwned>(
        &self,
        node: NodeId,
        request: &impl Serialize,
    ) -> io::Result<T> {
        let _permit = self.turn().await?;
        let mut call = self.call(&mut vec![node], request).await?;
        timeout(ANSWER_WITHIN, receive(&mut call.receiver)).await?
    }

    async fn turn(&self) -> io::Result<SemaphorePermit<'_>> {
        timeout(ANSWER_WITHIN, self.reads.acquire()).await?.map_err(io::Error::other)
    }

    /// Sends a request to the first of `nodes` that greets, and takes that node off the list.
    async fn call(&self, nodes: &mut Vec<NodeId>, request: &impl Serialize) -> io::Result<Call> {
        let mut calls = FuturesUnordered::new();
        for (place, node) in (0..).zip(nodes.iter().copied()) {
            calls.push(self.connect(node, HEAD_START * place));
        }
        while let Some(connected) = calls.next().await {
            let Some(mut call) = connected else { continue };
            nodes.retain(|node| *node != call.node);
            if call.sender.send_value(request).await.is_ok() {
                return Ok(call);
            }
        }
        Err(io::ErrorKind::NotConnected.into())
    }

    async fn connect(&self, node: NodeId, delay: Duration) -> Option<Call> {
        if !delay.is_zero() {
            sleep(delay).await;
        }
        let greeted = async {
            let (sender, mut receiver) =
                self.mesh.open_stream(node, self.channel).await.ok()?.split();
            receive::<bool>(&mut receiver).await.ok()?.then_some(Call { node, sender, receiver })
        };
        timeout(GREETING_WITHIN, greeted).await.ok()?
    }
}

/// The `reachable` nodes but `own`, in an order that spreads files with random `turns` evenly.
pub fn others(reachable: impl IntoIterator<Item = NodeId>, own: NodeId, turns: u8) -> Vec<NodeId> {
    let mut others: Vec<NodeId> = reachable.into_iter().filter(|node| *node != own).collect();
    let turns = usize::from(turns).checked_rem(others.len()).unwrap_or(0);
    others.rotate_left(turns);
    others
}

async fn receive<T: DeserializeOwned>(receiver: &mut FrameReceiver) -> io::Result<T> {
    let value = receiver.receive_value().await.map_err(io::Error::other)?;
    value.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
}

async fn receive_piece(call: &mut Call) -> Option<Bytes> {
    let has_it: bool = receive(&mut call.receiver).await.ok()?;
    if has_it { call.receiver.receive().await.ok()? } else { None }
}

/// Sends a body. What has arrived of one that breaks off is delivered, without the final frame.
async fn forward(body: &mut Pieces, mut sender: FrameSender) -> Result<(), mesh::LinkError> {
    loop {
        match body.next().await {
            Some(Ok(piece)) if piece.is_empty() => {}
            Some(Ok(piece)) => sender.send(&[&piece]).await?,
            Some(Err(_)) => return sender.finish().await,
            None => return sender.send(&[]).await,
        }
    }
}

//! The asking side.

use std::{io, pin::pin, time::Duration};

use bytes::Bytes;
use cluster_mesh::{Channel, FrameReceiver, FrameSender, Mesh};
use futures_util::{FutureExt as _, StreamExt as _, stream::FuturesUnordered};
use platform_files::tus::Progress;
use platform_http::Error;
use proto::{error::ErrorCode, id::NodeId};
use serde::{Serialize, de::DeserializeOwned};
use tokio::{
    sync::{Semaphore, SemaphorePermit},
    time::{sleep, timeout},
};

use crate::peer_protocol::{
    stalls::{Patience, STALLED_AFTER, Stalls},
    wire::{CopyFailure, Pieces, Refusal, passing},
};

/// Chunks that are passed to other nodes at once. A connection has 1 024 streams for all its users.
const FORWARDS_MAX: usize = 192;
/// Reads and questions at once. They have their own limit, because a copy waits for its reads.
const READS_MAX: usize = 64;
/// The time for a greeting.
const GREETING_WITHIN: Duration = Duration::from_secs(5);
/// A node's head start before the next one is called too, beside the time for its distance.
const HEAD_START: Duration = Duration::from_millis(200);
/// The time for a piece or a short answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(15);
/// The time to store a whole file.
const STORED_WITHIN: Duration = Duration::from_mins(10);

/// The other nodes.
pub struct Peers {
    mesh: Mesh,
    channel: Channel,
    forwards: Semaphore,
    reads: Semaphore,
    stalls: Stalls,
}

/// A stream to a node that has greeted.
struct Call {
    node: NodeId,
    sender: FrameSender,
    receiver: FrameReceiver,
}

impl Peers {
    /// Those that [`super::serve`] a channel.
    #[must_use]
    pub fn new(mesh: Mesh, channel: Channel) -> Self {
        let (forwards, reads) = (Semaphore::new(FORWARDS_MAX), Semaphore::new(READS_MAX));
        Self { mesh, channel, forwards, reads, stalls: Stalls::default() }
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
        let patience = Patience { silence_max: ANSWER_WITHIN, heard_at: &|_| None };
        let read = self.first_success(&mut nodes, request, patience, |call| piece_of(call, wanted));
        let (_, piece) =
            read.await.map_err(|_| io::Error::other("no reachable node has a copy"))?;
        Ok(piece)
    }

    /// Has one of `nodes` take a copy, and says which. Those that have answered leave the list.
    ///
    /// # Errors
    /// The last node's failure, or none answers.
    pub(crate) async fn copy(
        &self,
        nodes: &mut Vec<NodeId>,
        request: &impl Serialize,
        patience: Patience<'_>,
    ) -> io::Result<NodeId> {
        let (node, ()) = self.first_success(nodes, request, patience, outcome_of_copy).await?;
        Ok(node)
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

    /// Asks `nodes` in turn until one succeeds. The next is also asked when one stalls, and that
    /// one returns to the list if it is overtaken.
    async fn first_success<T, F: Future<Output = io::Result<T>>>(
        &self,
        nodes: &mut Vec<NodeId>,
        request: &impl Serialize,
        patience: Patience<'_>,
        answer_of: impl Fn(Call) -> F,
    ) -> io::Result<(NodeId, T)> {
        let mut asked = Vec::new();
        let mut answers = FuturesUnordered::new();
        let mut failure = io::Error::other("no other node answers");

        loop {
            if let Ok(call) = self.call(nodes, request).await {
                let node = call.node;
                asked.push(node);
                answers.push(answer_of(call).map(move |answer| (node, answer)));
            } else {
                nodes.clear();
            }

            let silence = if nodes.is_empty() { patience.silence_max } else { STALLED_AFTER };
            let answered = tokio::select! {
                biased;
                answered = answers.next() => answered,
                () = patience.until_silent(&asked, silence) => {
                    self.stalls.note(&asked);
                    if nodes.is_empty() {
                        let cause = "the nodes that were asked make no progress";
                        return Err(io::Error::new(io::ErrorKind::TimedOut, cause));
                    }
                    continue;
                }
            };

            let Some((node, answer)) = answered else { return Err(failure) };
            asked.retain(|other| *other != node);
            match answer {
                Ok(value) => {
                    self.stalls.forget(node);
                    nodes.append(&mut asked);
                    return Ok((node, value));
                }
                Err(error) => failure = error,
            }
        }
    }

    async fn turn(&self) -> io::Result<SemaphorePermit<'_>> {
        timeout(ANSWER_WITHIN, self.reads.acquire()).await?.map_err(io::Error::other)
    }

    /// Sends a request to the first of `nodes` that greets, and takes that node off the list.
    async fn call(&self, nodes: &mut Vec<NodeId>, request: &impl Serialize) -> io::Result<Call> {
        let mut calls = FuturesUnordered::new();
        let mut delay = Duration::ZERO;
        self.stalls.ask_last(nodes);
        for node in nodes.iter().copied() {
            calls.push(self.connect(node, delay));
            // A distant node must not lose its place to a near one.
            delay += HEAD_START + 2 * self.mesh.round_trip(node).unwrap_or(Duration::ZERO);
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
pub(crate) fn others(
    reachable: impl IntoIterator<Item = NodeId>,
    own: NodeId,
    turns: u8,
) -> Vec<NodeId> {
    let mut others: Vec<NodeId> = reachable.into_iter().filter(|node| *node != own).collect();
    let turns = usize::from(turns).checked_rem(others.len()).unwrap_or(0);
    others.rotate_left(turns);
    others
}

async fn receive<T: DeserializeOwned>(receiver: &mut FrameReceiver) -> io::Result<T> {
    let value = receiver.receive_value().await.map_err(io::Error::other)?;
    value.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
}

async fn piece_of(mut call: Call, wanted: u64) -> io::Result<Bytes> {
    if !receive::<bool>(&mut call.receiver).await? {
        return Err(io::ErrorKind::NotFound.into());
    }
    let piece = call.receiver.receive().await.map_err(io::Error::other)?;
    let whole = piece.filter(|piece| piece.len() as u64 == wanted);
    whole.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
}

async fn outcome_of_copy(mut call: Call) -> io::Result<()> {
    let outcome = receive(&mut call.receiver).await.unwrap_or_else(|error| {
        Err(CopyFailure { is_full: false, reason: format!("it did not answer: {error}") })
    });
    outcome.map_err(|CopyFailure { is_full, reason }| {
        let kind = if is_full { io::ErrorKind::StorageFull } else { io::ErrorKind::Other };
        io::Error::new(kind, format!("node {}: {reason}", call.node.0))
    })
}

/// Sends a body. What has arrived of one that breaks off is delivered, without the final frame.
async fn forward(
    body: &mut Pieces,
    mut sender: FrameSender,
) -> Result<(), cluster_mesh::LinkError> {
    loop {
        match body.next().await {
            Some(Ok(piece)) if piece.is_empty() => {}
            Some(Ok(piece)) => sender.send(&[&piece]).await?,
            Some(Err(_)) => return sender.finish().await,
            None => return sender.send(&[]).await,
        }
    }
}

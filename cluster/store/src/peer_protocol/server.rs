//! The answering side.

use std::{io, sync::Arc, time::Duration};

use cluster_mesh::{Channel, FrameReceiver, FrameSender, LinkError, Mesh, NodeStream};
use futures_util::{StreamExt as _, stream};
use platform_files::tus::Progress;
use platform_http::Error;
use platform_runtime::spawn;
use proto::id::NodeId;
use serde::{Serialize, de::DeserializeOwned};
use tokio::{sync::Semaphore, time::timeout};

use crate::peer_protocol::wire::{CopyFailure, Pieces, Refusal};

/// Requests of all other nodes at once; further ones get no greeting.
const REQUESTS_MAX: usize = 1_024;
/// The time between the greeting and the request.
const REQUEST_WITHIN: Duration = Duration::from_secs(10);

/// Another node's request, which waits for its answer. Each way to answer fails if the link does.
pub struct Exchange {
    /// The node that asks.
    pub from: NodeId,
    sender: FrameSender,
    receiver: FrameReceiver,
}

/// Answers the requests on a channel until the mesh ends. `count_refusal` hears of those over the
/// limit.
pub fn serve<R, F>(
    mesh: &Mesh,
    channel: Channel,
    count_refusal: fn(&Error),
    answer: impl Fn(R, Exchange) -> F + Send + Sync + 'static,
) where
    R: DeserializeOwned + Send + 'static,
    F: Future<Output = Result<(), LinkError>> + Send + 'static,
{
    let mut incoming = mesh.incoming_streams(channel);
    let (answer, permits) = (Arc::new(answer), Arc::new(Semaphore::new(REQUESTS_MAX)));
    spawn::task(async move {
        while let Some((from, stream)) = incoming.recv().await {
            let Ok(permit) = Arc::clone(&permits).try_acquire_owned() else {
                count_refusal(&Error::Overloaded);
                continue;
            };
            let answer = Arc::clone(&answer);
            spawn::task(async move {
                if let Err(error) = greet_and_answer(from, stream, &*answer).await {
                    tracing::debug!(node = from.0, %error, "a request about a file ended early");
                }
                drop(permit);
            });
        }
    });
}

async fn greet_and_answer<R: DeserializeOwned, F: Future<Output = Result<(), LinkError>>>(
    from: NodeId,
    stream: NodeStream,
    answer: &(impl Fn(R, Exchange) -> F + Sync),
) -> Result<(), LinkError> {
    let (mut sender, mut receiver) = stream.split();
    sender.send_value(&true).await?;
    let request = timeout(REQUEST_WITHIN, receiver.receive_value()).await;
    let Some(request) = request.map_err(|_| LinkError::Timeout)?? else { return Ok(()) };
    answer(request, Exchange { from, sender, receiver }).await
}

impl Exchange {
    /// Answers [`super::Peers::ask`].
    ///
    /// # Errors
    /// The link fails.
    pub async fn reply(mut self, value: &impl Serialize) -> Result<(), LinkError> {
        self.sender.send_value(value).await?;
        self.sender.finish().await
    }

    /// Answers [`super::Peers::read`]; `None` if this node has no copy.
    ///
    /// # Errors
    /// The link fails.
    pub async fn reply_piece(mut self, piece: Option<&[u8]>) -> Result<(), LinkError> {
        self.sender.send_value(&piece.is_some()).await?;
        self.sender.send(&[piece.unwrap_or_default()]).await?;
        self.sender.finish().await
    }

    /// Answers [`super::Peers::copy`].
    ///
    /// # Errors
    /// The link fails.
    pub(crate) async fn reply_copied(self, taken: io::Result<()>) -> Result<(), LinkError> {
        let taken = taken.map_err(|error| {
            let is_full = error.kind() == io::ErrorKind::StorageFull;
            CopyFailure { is_full, reason: error.to_string() }
        });
        self.reply(&taken).await
    }

    /// Answers [`super::Peers::advance`] with what `advance` makes of the chunk's
    /// body.
    ///
    /// # Errors
    /// The link fails.
    pub async fn reply_advanced<F: Future<Output = Result<Progress, Error>>>(
        mut self,
        advance: impl FnOnce(Pieces) -> F,
    ) -> Result<(), LinkError> {
        let progress = advance(body(self.receiver)).await;
        self.sender.send_value(&progress.map_err(Refusal::from)).await?;
        self.sender.finish().await
    }
}

/// The frames of a chunk, up to the empty one.
fn body(receiver: FrameReceiver) -> Pieces {
    let pieces = stream::try_unfold(receiver, |mut receiver| async move {
        let frame = receiver.receive().await.map_err(io::Error::other)?;
        let frame = frame.ok_or(io::ErrorKind::UnexpectedEof)?;
        Ok((!frame.is_empty()).then_some((frame, receiver)))
    });
    pieces.boxed()
}

//! Renditions between nodes: a node asks the one that a stream is sent to.

use std::{sync::Arc, time::Duration};

use cluster_mesh::{Channel, LinkError, Mesh, NodeStream};
use live_core::hls::Variant;
use platform_runtime::spawn;
use proto::id::{NodeId, StreamName};
use serde::{Deserialize, Serialize};
use tokio::{sync::mpsc, task::JoinSet, time::timeout};

use crate::renditions::{feed::Message, maker::Makers};

/// After this a list has the source alone.
const OFFER_WITHIN: Duration = Duration::from_secs(3);
/// Questions and feeds that a node serves at once; further ones wait in the mesh.
const ANSWERS_MAX: usize = 4_096;

#[derive(Serialize, Deserialize)]
enum Question {
    /// Answered by the variants.
    Offer(StreamName),
    /// Answered by messages, until either end drops the stream.
    Watch(StreamName),
}

pub(crate) async fn offered(mesh: &Mesh, node: NodeId, stream: &StreamName) -> Vec<Variant> {
    let question = Question::Offer(stream.clone());
    let asking = mesh.ask::<Vec<Variant>>(node, Channel::Renditions, &question);
    timeout(OFFER_WITHIN, asking).await.ok().flatten().unwrap_or_default()
}

/// Passes on the feed of another node until that ends.
pub(crate) async fn watch(
    mesh: &Mesh,
    node: NodeId,
    stream: &StreamName,
    into: &mpsc::Sender<Message>,
) -> Result<(), LinkError> {
    let mut line = mesh.open_stream(node, Channel::Renditions).await?;
    line.send(&Question::Watch(stream.clone())).await?;
    while let Some(message) = line.receive().await?
        && into.send(message).await.is_ok()
    {}
    Ok(())
}

/// Answers other nodes until it is dropped.
pub(crate) async fn serve(makers: Arc<Makers>, mut lines: mpsc::Receiver<(NodeId, NodeStream)>) {
    let mut answers = JoinSet::new();
    while let Some((_, line)) = lines.recv().await {
        while answers.try_join_next().is_some() {}
        if answers.len() >= ANSWERS_MAX {
            answers.join_next().await;
        }
        answers.spawn(spawn::boxed(answer(Arc::clone(&makers), line)));
    }
}

async fn answer(makers: Arc<Makers>, mut line: NodeStream) -> Result<(), LinkError> {
    match line.receive().await? {
        Some(Question::Offer(stream)) => line.send(&makers.offered(&stream)).await,
        Some(Question::Watch(stream)) => {
            let Some(mut subscription) = makers.subscribe(&stream) else { return Ok(()) };
            while let Some(message) = subscription.next().await {
                line.send(&message).await?;
            }
            Ok(())
        }
        None => Ok(()),
    }
}

//! Questions to other nodes: who has room, and calls for the recordings that they run.

use std::{sync::Arc, time::Duration};

use cluster_mesh::{Channel, LinkError, NodeStream};
use futures_util::future::join_all;
use platform_runtime::spawn;
use proto::id::NodeId;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::{sync::mpsc, task::JoinSet, time::timeout};

use crate::pages::host::{Call, Host, Reply, Room};

const ROOM_WITHIN: Duration = Duration::from_secs(3);
const REPLY_WITHIN: Duration = Duration::from_secs(12);
/// Questions that a node answers at once; further ones wait in the mesh.
const QUESTIONS_MAX: usize = 256;

#[derive(Serialize, Deserialize)]
enum Question {
    Room,
    Call(String, Call),
}

impl Host {
    /// The node with the most room. Of nodes that are unable, this one's reason is given.
    pub(crate) async fn roomiest(&self) -> (NodeId, Room) {
        let peers: Vec<NodeId> = self.context.mesh.peers().borrow().keys().copied().collect();
        let ask = async |node| Some((node, self.ask(node, Question::Room, ROOM_WITHIN).await?));
        let others = join_all(peers.into_iter().map(ask)).await;
        let own = (self.context.log.node(), self.room());
        others.into_iter().flatten().fold(own, |best, other: (NodeId, Room)| {
            if matches!(other.1, Room::Free(_)) && other.1 > best.1 { other } else { best }
        })
    }

    /// Hands a call to the node that runs a recording.
    pub(crate) async fn call_at(&self, node: NodeId, id: &str, call: Call) -> Reply {
        let reply = if node == self.context.log.node() {
            timeout(REPLY_WITHIN, self.call(id, call)).await.ok()
        } else {
            self.ask(node, Question::Call(id.to_owned(), call), REPLY_WITHIN).await
        };
        reply.unwrap_or(Reply::Absent)
    }

    async fn ask<T: DeserializeOwned>(
        &self,
        node: NodeId,
        question: Question,
        within: Duration,
    ) -> Option<T> {
        timeout(within, self.context.mesh.ask(node, Channel::Pages, &question)).await.ok()?
    }
}

/// Answers other nodes until it is dropped.
pub(crate) async fn serve(host: Arc<Host>, mut streams: mpsc::Receiver<(NodeId, NodeStream)>) {
    let mut answers = JoinSet::new();
    while let Some((_, stream)) = streams.recv().await {
        while answers.try_join_next().is_some() {}
        if answers.len() >= QUESTIONS_MAX {
            answers.join_next().await;
        }
        answers.spawn(spawn::boxed(timeout(REPLY_WITHIN, answer(Arc::clone(&host), stream))));
    }
}

async fn answer(host: Arc<Host>, mut stream: NodeStream) -> Result<(), LinkError> {
    match stream.receive().await? {
        Some(Question::Room) => stream.send(&host.room()).await,
        Some(Question::Call(id, call)) => stream.send(&host.call(&id, call).await).await,
        None => Ok(()),
    }
}

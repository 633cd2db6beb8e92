//! What one node's telephone asks another's.

use std::{sync::Arc, time::Duration};

use cluster_mesh::Channel;
use futures_util::future::join_all;
use proto::id::NodeId;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::time::timeout;

use crate::service::Phone;

const ANSWERS_WITHIN: Duration = Duration::from_secs(1);

/// Variants are append-only, and each has its own type of answer.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Question {
    /// A `Vec<KeptRefusal>`.
    Refusals,
    /// A `bool`: whether it takes new calls.
    IsServing,
    /// A `Vec<SipRegistrationState>`.
    Registrations,
    /// An `Option<SipTrace>`, of the call, refusal or registration with this id.
    Trace(String),
    /// A `Vec<FailedHangUp>`.
    FailedHangUps,
}

impl Phone {
    /// `None`: the node has no telephone, or gives no answer in time.
    pub(crate) async fn ask<T: DeserializeOwned>(
        &self,
        node: NodeId,
        question: Question,
    ) -> Option<T> {
        let asking = self.node.mesh.ask(node, Channel::Telephone, &question);
        timeout(ANSWERS_WITHIN, asking).await.ok()?
    }

    /// The answers of all other members, and the nodes that gave none.
    pub(crate) async fn ask_others<T: DeserializeOwned>(
        &self,
        question: Question,
    ) -> (Vec<T>, Vec<u16>) {
        let others = self.log.members().into_iter().filter(|node| *node != self.log.node());
        let others: Vec<NodeId> = others.collect();
        let answers = join_all(others.iter().map(|node| self.ask(*node, question.clone()))).await;

        let unreached = others.iter().zip(&answers).filter(|(_, answer)| answer.is_none());
        let unreached = unreached.map(|(node, _)| node.0).collect();
        (answers.into_iter().flatten().collect(), unreached)
    }
}

pub(crate) async fn answer(phone: Arc<Phone>) {
    let mut streams = phone.node.mesh.incoming_streams(Channel::Telephone);
    while let Some((_, mut stream)) = streams.recv().await {
        let shared = Arc::clone(&phone);
        let answering = async move {
            match stream.receive().await.ok()?? {
                Question::Refusals => stream.send(&shared.refusals.list()).await.ok(),
                Question::IsServing => stream.send(&shared.is_serving()).await.ok(),
                Question::Registrations => {
                    stream.send(&shared.registration_states.list()).await.ok()
                }
                Question::Trace(id) => stream.send(&shared.show_trace(&id)).await.ok(),
                Question::FailedHangUps => stream.send(&shared.traces.failed_hang_ups()).await.ok(),
            }
        };
        phone.spawn(async { _ = timeout(ANSWERS_WITHIN, answering).await });
    }
}

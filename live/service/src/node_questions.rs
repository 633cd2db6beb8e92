//! What one node asks another about a single stream. `inspection` answers.

use std::time::Duration;

use cluster_mesh::{Channel, Mesh};
use live_core::name_rules::OutputChoice;
use live_origin::{StreamRegistry, registry::ViewerInquiry};
use proto::id::{NodeId, StreamName};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::time::timeout;

pub(crate) const CHANNEL: Channel = Channel::StreamInspection;
/// A node that takes longer counts as unreached.
pub(crate) const ANSWERS_WITHIN: Duration = Duration::from_secs(1);

/// What one node asks another. Variants are append-only, and each has its own type of answer.
#[derive(Serialize, Deserialize)]
pub(crate) enum Question {
    /// An `Option<OriginHealth>`.
    Health(StreamName),
    /// An `InquiryAnswer`.
    Viewers(ViewerInquiry),
    /// An `Option<OutputChoice>`: what the back end has said about the encoder of an input.
    Outputs(StreamName),
}

/// Asks other nodes. Cheap to clone.
#[derive(Clone)]
pub(crate) struct NodeQuestions {
    pub(crate) mesh: Mesh,
    pub(crate) registry: StreamRegistry,
}

impl NodeQuestions {
    pub(crate) fn new(mesh: &Mesh, registry: &StreamRegistry) -> Self {
        Self { mesh: mesh.clone(), registry: registry.clone() }
    }

    /// What the back end has said about the encoder of an input on another node.
    pub(crate) async fn output_choice(&self, input: StreamName) -> Option<OutputChoice> {
        let node = self.registry.announced_by(&input)?;
        self.ask(node, &Question::Outputs(input), ANSWERS_WITHIN).await.flatten()
    }

    /// `None`: the node gives no answer in time.
    pub(crate) async fn ask<T: DeserializeOwned>(
        &self,
        node: NodeId,
        question: &Question,
        within: Duration,
    ) -> Option<T> {
        timeout(within, self.mesh.ask(node, CHANNEL, question)).await.ok()?
    }
}

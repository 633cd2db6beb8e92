//! A look into one stream from any node: its health, and who watches it.
//!
//! Nothing of it is announced or stored. The nodes that know are asked when somebody looks.
//!
//! Codemap: this file asks and answers the other nodes; `health` and `viewers` the endpoints.

mod health;
mod viewers;

use std::sync::Arc;

use axum::extract::FromRef;
use cluster_http::{ApiState, rest::Endpoints};
use cluster_log::LogClient;
use cluster_mesh::{LinkError, NodeStream};
use futures_util::future::join_all;
use live_core::failover::Source;
use live_origin::{
    edge::{EDGES_ANSWER_WITHIN, EdgeServer, wire::InquiryAnswer},
    registry::{PublisherHealth, ViewerInquiry},
};
use platform_runtime::spawn;
use proto::id::{NodeId, StreamName};
use serde::{Deserialize, Serialize};
use state_streams::forwarding::TargetStatus;

pub(crate) use self::viewers::{ViewerJson, parse_viewer_id};
use crate::{
    forwarding::Forwarder,
    node_questions::{ANSWERS_WITHIN, CHANNEL, NodeQuestions, Question},
    recording::RecordingJobs,
};

/// What the node that a stream or an input is published to knows of it.
#[derive(Serialize, Deserialize)]
struct OriginHealth {
    publisher: PublisherHealth,
    on_air: Option<Source>,
    is_recorded: bool,
    /// Their URLs without keys, and their states.
    targets: Vec<(String, TargetStatus)>,
}

/// Looks into streams for this node's endpoints, and answers the other nodes. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Inspector {
    log: LogClient,
    nodes: NodeQuestions,
    pub(crate) edges: EdgeServer,
    recordings: Arc<RecordingJobs>,
    forwarder: Arc<Forwarder>,
}

/// The state of the endpoints.
#[derive(Clone)]
struct InspectionApi {
    api: ApiState,
    inspector: Inspector,
}

impl FromRef<InspectionApi> for ApiState {
    fn from_ref(state: &InspectionApi) -> Self {
        state.api.clone()
    }
}

impl Inspector {
    /// Answers the other nodes from now on.
    pub(crate) fn start(
        log: &LogClient,
        nodes: NodeQuestions,
        edges: EdgeServer,
        recordings: &Arc<RecordingJobs>,
        forwarder: Arc<Forwarder>,
    ) -> Self {
        let mut questions = nodes.mesh.incoming_streams(CHANNEL);
        let recordings = Arc::clone(recordings);
        let inspector = Self { log: log.clone(), nodes, edges, recordings, forwarder };
        let answering = inspector.clone();
        spawn::task(async move {
            while let Some((_, line)) = questions.recv().await {
                spawn::task(answering.clone().answer(line));
            }
        });
        inspector
    }

    /// The endpoints that only read.
    pub(crate) fn endpoints(&self, api: &ApiState) -> Endpoints<()> {
        let state = InspectionApi { api: api.clone(), inspector: self.clone() };
        viewers::endpoints().merge(health::endpoints()).with_state(state)
    }

    /// The answer of each member for itself and its edges; `None`: it has given none.
    pub(crate) async fn inquire(
        &self,
        inquiry: &ViewerInquiry,
    ) -> Vec<(NodeId, Option<InquiryAnswer>)> {
        let question = &Question::Viewers(inquiry.clone());
        let ask = |node| async move {
            if node == self.log.node() {
                return (node, Some(self.edges.inquire(inquiry).await));
            }
            (node, self.nodes.ask(node, question, EDGES_ANSWER_WITHIN + ANSWERS_WITHIN).await)
        };
        join_all(self.log.members().into_iter().map(ask)).await
    }

    async fn answer(self, mut line: NodeStream) -> Result<(), LinkError> {
        match line.receive::<Question>().await? {
            Some(Question::Health(name)) => line.send(&self.own_health(&name)).await,
            Some(Question::Viewers(inquiry)) => {
                line.send(&self.edges.inquire(&inquiry).await).await
            }
            Some(Question::Outputs(input)) => {
                let source = self.nodes.registry.source_of(&input);
                line.send(&source.and_then(|source| source.outputs)).await
            }
            None => Ok(()),
        }
    }

    fn own_health(&self, name: &StreamName) -> Option<OriginHealth> {
        let registry = &self.nodes.registry;
        Some(OriginHealth {
            publisher: registry.health(name)?,
            on_air: registry.on_air(name),
            is_recorded: self.recordings.records(name),
            targets: self.forwarder.describe(name),
        })
    }
}

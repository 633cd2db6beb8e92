//! Requests to the processes of other nodes: one per mesh stream, with one answer.
//!
//! They cross between different programs, so they are JSON, which tolerates new fields.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use cluster_mesh::{Channel, Mesh, NodeStream};
use futures_util::{StreamExt as _, future::join_all, stream};
use proto::id::NodeId;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::time::timeout;

use super::{
    Process,
    upkeep::model::{UpkeepRefusal, UpkeepRun, UpkeepStatus, UpkeepTask},
};
use crate::{
    health::{
        figures::{Series, Window},
        verdict::{Fault, Vitals},
    },
    model::ProcessStatus,
    site::SiteReport,
};

const ANSWER_WITHIN: Duration = Duration::from_secs(5);
/// For vitals and figures. The look-up of a session may take two seconds before, and the console
/// gives up on a node after eight.
const REPORT_WITHIN: Duration = Duration::from_secs(3);
/// For what a node answers from its memory.
const FAULTS_WITHIN: Duration = Duration::from_secs(2);
/// Clients wait this long for a frozen node. It leaves room for a round trip across the globe.
const SITE_WITHIN: Duration = Duration::from_secs(1);
/// Further requests wait in the mesh's queue, which counts what it drops.
const REQUESTS_MAX: usize = 32;

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "camelCase")]
enum Request {
    Status,
    Restart { instance: String, by: String },
    Vitals,
    Figures { window: Window },
    Site,
    RoundTrips { nodes: Vec<u16> },
    Faults,
    Upkeep,
    BeginUpkeep { task: UpkeepTask, by: String },
}

impl Process {
    /// The status of any node's process, if it answers.
    pub(crate) async fn status_of(&self, node: NodeId) -> Option<ProcessStatus> {
        if node == self.mesh.node() {
            return Some(self.status().await);
        }
        ask(&self.mesh, node, &Request::Status, ANSWER_WITHIN).await
    }

    /// Has one instance of a node drain and exit. Returns whether the node confirmed.
    pub(crate) async fn restart_node(&self, node: NodeId, instance: String, by: String) -> bool {
        if node == self.mesh.node() {
            self.restart(&instance, &by);
            return true;
        }
        let request = Request::Restart { instance, by };
        ask::<ProcessStatus>(&self.mesh, node, &request, ANSWER_WITHIN).await.is_some()
    }

    /// The vitals of any node, if it answers.
    pub(crate) async fn vitals_of(&self, node: NodeId) -> Option<Vitals> {
        if node == self.mesh.node() {
            // They include the free space of a disk, which may hang.
            return timeout(REPORT_WITHIN, self.vitals()).await.ok()?;
        }
        if !self.mesh.peers().borrow().contains_key(&node) {
            return None;
        }
        ask(&self.mesh, node, &Request::Vitals, REPORT_WITHIN).await
    }

    /// The faults of this node and of those `members` that answer, by node.
    pub(crate) async fn faults_of(&self, mut members: BTreeSet<NodeId>) -> Vec<(u16, Fault)> {
        members.insert(self.mesh.node());
        let of_node = |node: NodeId| async move {
            let faults = if node == self.mesh.node() {
                self.faults()
            } else {
                self.ask_linked(node, &Request::Faults).await.unwrap_or_default()
            };
            faults.into_iter().map(move |fault| (node.0, fault)).collect::<Vec<_>>()
        };
        join_all(members.into_iter().map(of_node)).await.concat()
    }

    /// The upkeep of any node, if it answers.
    pub(crate) async fn upkeep_of(&self, node: NodeId) -> Option<UpkeepStatus> {
        if node == self.mesh.node() {
            return Some(self.upkeep()?.status());
        }
        self.ask_linked(node, &Request::Upkeep).await
    }

    /// Has any node begin a scrub or a compaction, likewise.
    pub(crate) async fn begin_upkeep_at(
        &self,
        node: NodeId,
        task: UpkeepTask,
        by: String,
    ) -> Option<Result<UpkeepRun, UpkeepRefusal>> {
        if node == self.mesh.node() {
            return Some(self.upkeep()?.begin(task, &by));
        }
        self.ask_linked(node, &Request::BeginUpkeep { task, by }).await
    }

    /// Asks for something that needs no disk. Nobody waits for a node without a link.
    async fn ask_linked<Answer: DeserializeOwned>(
        &self,
        node: NodeId,
        request: &Request,
    ) -> Option<Answer> {
        if !self.mesh.peers().borrow().contains_key(&node) {
            return None;
        }
        ask(&self.mesh, node, request, FAULTS_WITHIN).await
    }

    /// The figures of any node, if it answers.
    pub(crate) async fn series_of(&self, node: NodeId, window: Window) -> Option<Series> {
        if node == self.mesh.node() {
            return Some(self.monitor()?.series(window));
        }
        ask(&self.mesh, node, &Request::Figures { window }, REPORT_WITHIN).await
    }

    /// The site and readiness of any node, likewise.
    pub(crate) async fn site_of(&self, node: NodeId) -> Option<SiteReport> {
        if node == self.mesh.node() {
            return timeout(SITE_WITHIN, self.site_report()).await.ok();
        }

        // Nobody waits for a node without a link.
        let round_trip = self.mesh.round_trip(node)?;
        let report = site_report_of(&self.mesh, node).await?;
        Some(SiteReport { round_trip: Some(round_trip), ..report })
    }

    /// Asks each node for something first, because the estimate of an idle link may be old.
    async fn round_trips_to(&self, nodes: &[u16]) -> Vec<Duration> {
        join_all(nodes.iter().map(|node| self.site_of(NodeId(*node)))).await;
        nodes.iter().filter_map(|node| self.mesh.round_trip(NodeId(*node))).collect()
    }

    pub(super) async fn serve(self: Arc<Self>) {
        let mut incoming = self.mesh.incoming_streams(Channel::Admin);
        let answers = stream::poll_fn(|cx| incoming.poll_recv(cx))
            .for_each_concurrent(REQUESTS_MAX, |(_, stream)| self.answer(stream));
        answers.await;
    }

    async fn answer(&self, mut stream: NodeStream) {
        let answered = async {
            let request: Request =
                serde_json::from_str(&stream.receive::<String>().await.ok()??).ok()?;
            let answer = match &request {
                Request::Status | Request::Restart { .. } => {
                    serde_json::to_string(&self.status().await)
                }
                Request::Vitals => serde_json::to_string(&self.vitals().await?),
                Request::Faults => serde_json::to_string(&self.faults()),
                Request::Upkeep => serde_json::to_string(&self.upkeep()?.status()),
                Request::BeginUpkeep { task, by } => {
                    serde_json::to_string(&self.upkeep()?.begin(*task, by))
                }
                Request::Site => serde_json::to_string(&self.site_report().await),
                Request::RoundTrips { nodes } => {
                    serde_json::to_string(&self.round_trips_to(nodes).await)
                }
                Request::Figures { window } => {
                    serde_json::to_string(&self.monitor()?.series(*window))
                }
            };
            let answer = answer.ok()?;
            stream.send(&answer).await.ok()?;
            Some(request)
        };
        if let Ok(Some(Request::Restart { instance, by })) = timeout(ANSWER_WITHIN, answered).await
        {
            // An idle node would close its links before the answer has left.
            let _closed = timeout(ANSWER_WITHIN, stream.receive::<()>()).await;
            self.restart(&instance, &by);
        }
    }
}

/// The site and readiness of another node, if it answers.
pub(crate) async fn site_report_of(mesh: &Mesh, node: NodeId) -> Option<SiteReport> {
    ask(mesh, node, &Request::Site, SITE_WITHIN).await
}

/// The round trips from another node to those of `to` that it has a link to, if it answers.
pub(crate) async fn round_trips_between(
    mesh: &Mesh,
    from: NodeId,
    to: &[NodeId],
) -> Option<Vec<Duration>> {
    let request = Request::RoundTrips { nodes: to.iter().map(|node| node.0).collect() };
    ask(mesh, from, &request, REPORT_WITHIN).await
}

async fn ask<Answer: DeserializeOwned>(
    mesh: &Mesh,
    node: NodeId,
    request: &Request,
    within: Duration,
) -> Option<Answer> {
    let question = serde_json::to_string(request).ok()?;
    let answer: String =
        timeout(within, mesh.ask(node, Channel::Admin, &question)).await.ok()??;
    // From bytes, as the commands read them, so that each type has one reader.
    serde_json::from_slice(answer.as_bytes()).ok()
}

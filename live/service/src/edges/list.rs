//! `GET /v1/edges`. Each node knows only the edges behind itself, and is asked when somebody looks.

use std::{collections::BTreeMap, time::Duration};

use axum::{
    Json,
    extract::{FromRef, State},
};
use cluster_http::{
    ApiState, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, Unread},
};
use cluster_mesh::{Channel, LinkError, Mesh, NodeStream};
use futures_util::future::join_all;
use live_origin::edge::{EdgeServer, wire::EdgeStatus};
use proto::id::NodeId;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::timeout;

use crate::request::optional_fields;

/// Its messages carry the counts of viewers, and its streams these questions.
const CHANNEL: Channel = Channel::Viewers;
/// A node that takes longer is listed as unreached.
const ANSWERS_WITHIN: Duration = Duration::from_secs(2);

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/edges",
    ApiCaller::RECORD_ALL,
    "Lists the edges that serve live streams. The token must belong to no application.",
);

#[derive(Clone)]
struct EdgesApi {
    api: ApiState,
    mesh: Mesh,
    server: EdgeServer,
}

impl FromRef<EdgesApi> for ApiState {
    fn from_ref(state: &EdgesApi) -> Self {
        state.api.clone()
    }
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = optional_fields)]
struct EdgeList {
    edges: Vec<Edge>,
    /// The nodes that did not answer. Their edges are missing.
    unreached_nodes: Vec<u16>,
}

/// A server that passes streams on to viewers.
#[derive(Serialize, JsonSchema)]
#[schemars(transform = optional_fields)]
struct Edge {
    /// Names the edge until it restarts.
    id: String,
    /// Its edge.name.
    name: String,
    /// The version of its program.
    version: String,
    /// The node at which its chain ends.
    node: u16,
    /// The id of the edge above it, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    upstream: Option<String>,
    /// Its place in its chain, from 1.
    tier: usize,
    /// Whether it is about to stop.
    draining: bool,
    /// The streams that it pulls or has viewers of.
    streams: usize,
    /// Its own viewers.
    viewers: usize,
}

/// The endpoint of one node, which from now on answers the others too.
#[must_use]
pub fn endpoints(api: &ApiState, mesh: &Mesh, server: &EdgeServer) -> Endpoints<()> {
    mesh.answer_streams(CHANNEL, server.clone(), answer);

    Endpoints::default()
        .serve(LIST, list)
        .with_state(EdgesApi { api: api.clone(), mesh: mesh.clone(), server: server.clone() })
        .merge(EdgeServer::descriptions())
}

async fn list(
    State(state): State<EdgesApi>,
    _: ApiRequest<ApiCaller, Unread>,
) -> Result<Json<EdgeList>, Error> {
    let nodes = state.api.log.members();
    let answers = join_all(nodes.iter().map(|node| state.edges_behind(*node))).await;

    // By name and id: an edge that changes its upstream is behind two nodes for a moment.
    let mut edges = BTreeMap::new();
    let mut unreached_nodes = Vec::new();
    for (node, answer) in nodes.into_iter().zip(answers) {
        if answer.is_none() {
            unreached_nodes.push(node.0);
        }
        for status in answer.into_iter().flatten() {
            edges.insert((status.name.clone(), status.id), Edge::new(status, node));
        }
    }
    Ok(Json(EdgeList { edges: edges.into_values().collect(), unreached_nodes }))
}

impl EdgesApi {
    async fn edges_behind(&self, node: NodeId) -> Option<Vec<EdgeStatus>> {
        if node == self.mesh.node() {
            return Some(self.server.edges());
        }
        timeout(ANSWERS_WITHIN, self.mesh.ask(node, CHANNEL, &node)).await.ok()?
    }
}

async fn answer(server: EdgeServer, mut line: NodeStream) -> Result<(), LinkError> {
    line.receive::<NodeId>().await?;
    line.send(&server.edges()).await
}

impl Edge {
    fn new(status: EdgeStatus, node: NodeId) -> Self {
        Self {
            id: status.id.to_string(),
            name: status.name,
            version: status.version,
            node: node.0,
            upstream: status.upstream.map(|id| id.to_string()),
            tier: status.tier,
            draining: status.is_draining,
            streams: status.streams,
            viewers: status.viewers,
        }
    }
}

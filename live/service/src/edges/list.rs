//! `GET /v1/edges`. Each node knows only the edges behind itself, and is asked when somebody looks.

use std::{collections::BTreeMap, time::Duration};

use axum::{Json, extract::State, http::request::Parts};
use futures_util::future::join_all;
use live_edge::{EdgeServer, wire::EdgeStatus};
use mesh::{Channel, LinkError, Mesh, NodeStream};
use platform_http::{
    ApiState, Error,
    rest::{Endpoints, Operation, admit},
};
use proto::id::NodeId;
use serde::Serialize;
use serde_json::{Map, Value, json};
use tokio::time::timeout;

/// Its messages carry the counts of viewers, and its streams these questions.
const CHANNEL: Channel = Channel::Viewers;
/// A node that takes longer is listed as unreached.
const ANSWERS_WITHIN: Duration = Duration::from_secs(2);

#[derive(Clone)]
struct EdgesApi {
    api: ApiState,
    mesh: Mesh,
    server: EdgeServer,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct EdgeList {
    edges: Vec<Edge>,
    unreached_nodes: Vec<u16>,
}

/// An edge as the API shows it.
#[derive(Serialize)]
struct Edge {
    id: String,
    name: String,
    version: String,
    node: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    upstream: Option<String>,
    tier: usize,
    draining: bool,
    streams: usize,
    viewers: usize,
}

/// The endpoint of one node, which from now on answers the others too.
#[must_use]
pub fn endpoints(api: &ApiState, mesh: &Mesh, server: &EdgeServer) -> Endpoints<()> {
    let mut questions = mesh.incoming_streams(CHANNEL);
    let answering = server.clone();
    tokio::spawn(async move {
        while let Some((_, line)) = questions.recv().await {
            tokio::spawn(answer(line, answering.clone()));
        }
    });

    let summary = "Lists the edges that serve live streams.";
    Endpoints::default()
        .route(Operation::new(("GET", "/v1/edges"), None, "EdgeList", summary), list)
        .with_schemas(schemas)
        .with_state(EdgesApi { api: api.clone(), mesh: mesh.clone(), server: server.clone() })
}

async fn list(State(state): State<EdgesApi>, parts: Parts) -> Result<Json<EdgeList>, Error> {
    admit(&state.api, &parts)?.require_record_all()?;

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
        let asking = async {
            let mut line = self.mesh.open_stream(node, CHANNEL).await.ok()?;
            line.send(&node).await.ok()?;
            line.receive().await.ok()?
        };
        timeout(ANSWERS_WITHIN, asking).await.ok()?
    }
}

async fn answer(mut line: NodeStream, server: EdgeServer) -> Result<(), LinkError> {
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

fn schemas() -> Map<String, Value> {
    let field = |kind: &str, text: &str| json!({ "type": kind, "description": text });
    let edge = json!({
        "id": field("string", "Names the edge until it restarts."),
        "name": field("string", "Its edge.name."),
        "version": field("string", "The version of its program."),
        "node": field("integer", "The node at which its chain ends."),
        "upstream": field("string", "The id of the edge above it, if there is one."),
        "tier": field("integer", "Its place in its chain, from 1."),
        "draining": field("boolean", "Whether it is about to stop."),
        "streams": field("integer", "The streams that it pulls or has viewers of."),
        "viewers": field("integer", "Its own viewers."),
    });
    let list = json!({
        "edges": { "type": "array", "items": { "$ref": "#/components/schemas/Edge" } },
        "unreachedNodes": {
            "type": "array",
            "items": { "type": "integer" },
            "description": "The nodes that did not answer. Their edges are missing.",
        },
    });

    let object = |properties: Value| json!({ "type": "object", "properties": properties });
    Map::from_iter([("Edge".to_owned(), object(edge)), ("EdgeList".to_owned(), object(list))])
}

//! `GET /v1/streams/{stream}/viewers`, and a viewer as the API and webhooks show it.

use axum::{Json, extract::State, http::request::Parts};
use live_origin::registry::{ListedViewer, ViewerId, ViewerInquiry};
use platform_http::{
    Error,
    rest::{Endpoints, Operation, PathParameters, admit, pairs},
};
use proto::id::{NodeId, StreamName};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::InspectionApi;
use crate::request::{check_stream_name, subscriber, unknown};

/// Viewers in a page, unless `limit` says otherwise, and the most that it may say.
const PAGE_USUAL: usize = 100;
const PAGE_MAX: usize = 1_000;
const ID_PREFIX: &str = "VW_";

const LIST: Operation = Operation {
    query: &["viewer", "address", "cursor", "limit"],
    ..Operation::new(
        ("GET", "/v1/streams/{stream}/viewers"),
        None,
        "StreamViewerList",
        "Lists who watches a stream, on all nodes and edges. Needs roomRecord without a room.",
    )
};

/// A viewer as the API and webhooks show it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ViewerJson {
    id: String,
    protocol: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    viewer: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<String>,
    node: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    edge: Option<String>,
    started_at: u64,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ViewerList {
    viewers: Vec<ViewerJson>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    unreached_nodes: Vec<u16>,
}

impl ViewerJson {
    /// A viewer of this node, or of an edge behind it.
    pub(crate) fn new(node: NodeId, viewer: ListedViewer) -> Self {
        Self {
            id: format!("{ID_PREFIX}{:016x}", viewer.id),
            protocol: viewer.protocol,
            viewer: viewer.label,
            address: viewer.address.map(String::from),
            node: node.0,
            edge: viewer.edge,
            started_at: viewer.since_ms,
        }
    }
}

/// The number in a viewer's id.
pub(crate) fn parse_viewer_id(text: &str) -> Option<u64> {
    u64::from_str_radix(text.strip_prefix(ID_PREFIX)?, 16).ok()
}

pub(super) fn endpoints(endpoints: Endpoints<InspectionApi>) -> Endpoints<InspectionApi> {
    endpoints.route(LIST, list).with_schemas(schemas)
}

async fn list(
    State(InspectionApi { api, inspector }): State<InspectionApi>,
    PathParameters(stream): PathParameters<StreamName>,
    parts: Parts,
) -> Result<Json<ViewerList>, Error> {
    admit(&api, &parts)?.require_record_all()?;
    check_stream_name(stream.as_str())?;
    let Selection { only, from, limit } = Selection::read(parts.uri.query())?;

    // One more shows whether there is a next page.
    let inquiry = ViewerInquiry::List { stream, only, from, limit: limit + 1 };
    let mut viewers = Vec::new();
    let mut unreached_nodes = Vec::new();
    for (node, answer) in inspector.inquire(&inquiry).await {
        if !answer.as_ref().is_some_and(|answer| answer.is_complete) {
            unreached_nodes.push(node.0);
        }
        let listed = answer.into_iter().flat_map(|answer| answer.viewers);
        viewers.extend(listed.map(|viewer| ViewerJson::new(node, viewer)));
    }

    viewers.sort_unstable_by(|one, other| one.id.cmp(&other.id));
    viewers.dedup_by(|one, other| one.id == other.id);
    let next = viewers.get(limit).map(|viewer| viewer.id.clone());
    viewers.truncate(limit);
    Ok(Json(ViewerList { viewers, next, unreached_nodes }))
}

/// What the query of a list says.
struct Selection {
    only: Option<ViewerId>,
    from: u64,
    limit: usize,
}

impl Selection {
    /// Unknown parameters are refused: a misspelt label would list everybody.
    fn read(query: Option<&str>) -> Result<Self, Error> {
        let mut selection = Self { only: None, from: 0, limit: PAGE_USUAL };
        for (name, value) in pairs(query)? {
            match name.as_str() {
                "viewer" | "address" if selection.only.is_some() => {
                    return Err(Error::Malformed("the query may have one viewer or one address"));
                }
                "viewer" => selection.only = Some(ViewerId::Label(value)),
                "address" => selection.only = Some(ViewerId::Address(subscriber(&value)?)),
                "cursor" if value.is_empty() => {}
                "cursor" => {
                    let wrong = || Error::field("cursor", "is not the next of a page");
                    selection.from = parse_viewer_id(&value).ok_or_else(wrong)?;
                }
                "limit" => {
                    let limit = value.parse().ok().filter(|limit| (1..=PAGE_MAX).contains(limit));
                    let wrong = || Error::field("limit", format!("must be 1 to {PAGE_MAX}"));
                    selection.limit = limit.ok_or_else(wrong)?;
                }
                "access_token" => {}
                _ => return Err(unknown(&name, "there is no such parameter")),
            }
        }
        Ok(selection)
    }
}

fn schemas() -> Map<String, Value> {
    let field = |kind: &str, text: &str| json!({ "type": kind, "description": text });
    let viewer = json!({
        "id": field("string", "Names one connection, or one HLS player."),
        "protocol": field("string", "rtmp, rtmps, flv, hls or whep."),
        "viewer": field("string", "The label that the back end gave it."),
        "address": field("string", "Its IPv4 address or IPv6 network."),
        "node": field("integer", "The node that serves it, or at which its edge's chain ends."),
        "edge": field("string", "The name of the edge that serves it."),
        "startedAt": field("integer", "When it began, in milliseconds since 1970."),
    });
    let list = json!({
        "viewers": { "type": "array", "items": { "$ref": "#/components/schemas/StreamViewer" } },
        "next": field("string", "The cursor of the next page, if there is one."),
        "unreachedNodes": {
            "type": "array",
            "items": { "type": "integer" },
            "description": "The nodes that did not answer, or one of whose edges did not.",
        },
    });

    let object = |properties: Value| json!({ "type": "object", "properties": properties });
    let schemas = [("StreamViewer", object(viewer)), ("StreamViewerList", object(list))];
    schemas.into_iter().map(|(name, schema)| (name.to_owned(), schema)).collect()
}

//! `GET /v1/streams/{stream}/viewers`, and a viewer as the API and webhooks show it.

use axum::{Json, extract::State};
use cluster_http::{
    Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Unread},
    rest::pairs,
};
use live_origin::registry::{ListedViewer, ViewerId, ViewerInquiry};
use proto::id::{NodeId, StreamName};
use schemars::JsonSchema;
use serde::Serialize;

use super::InspectionApi;
use crate::request::{check_stream_name, optional_fields, subscriber, unknown};

/// Viewers in a page, unless `limit` says otherwise, and the most that it may say.
const PAGE_USUAL: usize = 100;
const PAGE_MAX: usize = 1_000;
const ID_PREFIX: &str = "VW_";

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/streams/{stream}/viewers",
    ApiCaller::RECORD_ALL,
    "Lists who watches a stream, on all nodes and edges. A page has 100 viewers, or up to 1000 \
     with `limit`. Send `next` as `cursor` for the next page.",
)
.names_in_path()
.query(&["viewer", "address", "cursor", "limit"]);

/// A viewer as the API and webhooks show it.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "StreamViewer", transform = optional_fields)]
pub(crate) struct ViewerJson {
    /// Names one connection, or one HLS player.
    id: String,
    /// rtmp, rtmps, flv, hls or whep.
    protocol: String,
    /// The label that the back end gave it.
    #[serde(skip_serializing_if = "Option::is_none")]
    viewer: Option<String>,
    /// Its IPv4 address or IPv6 network.
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<String>,
    /// The node that serves it, or at which its edge's chain ends.
    node: u16,
    /// The name of the edge that serves it.
    #[serde(skip_serializing_if = "Option::is_none")]
    edge: Option<String>,
    /// When it began, in milliseconds since 1970.
    started_at: u64,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "StreamViewerList", transform = optional_fields)]
struct ViewerList {
    viewers: Vec<ViewerJson>,
    /// The cursor of the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    /// The nodes that did not answer, or one of whose edges did not.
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

pub(super) fn endpoints() -> Endpoints<InspectionApi> {
    Endpoints::default().serve(LIST, list)
}

async fn list(
    State(InspectionApi { inspector, .. }): State<InspectionApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller, Unread>,
) -> Result<Json<ViewerList>, Error> {
    check_stream_name(stream.as_str())?;
    let Selection { only, from, limit } = Selection::read(request.parts.uri.query())?;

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

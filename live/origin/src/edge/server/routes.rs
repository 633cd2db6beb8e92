//! The routes under `/v1/edge/`, and the admission of edges to them.

use axum::{
    Router,
    extract::{DefaultBodyLimit, FromRequestParts, Path, State, WebSocketUpgrade},
    http::{header, request::Parts},
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use bytes::Bytes;
use platform_auth::stream_keys;
use platform_http::{
    Error,
    endpoint::{Anonymous, Content, Endpoint, Endpoints},
};
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
};

use super::{EdgeServer, Readiness, copy, link::ServedLink, refusals};
use crate::{
    edge::wire::{self, Question},
    registry::StreamError,
};

/// [`wire::STREAMS_PATH`] with its parameter.
const STREAM_PATH: &str = "/v1/edge/streams/{stream}";
/// Longest question or path of a file. Both come from the head of a viewer's request.
const REQUEST_BYTES_MAX: usize = 256 * 1024;
/// Longest report: 100 000 streams and 10 000 edges.
const REPORT_BYTES_MAX: usize = 16 << 20;
/// The read buffer of a link.
const READ_BYTES: usize = 16 * 1024;

impl EdgeServer {
    /// The descriptions of [`Self::router`].
    #[must_use]
    pub fn descriptions() -> Endpoints<()> {
        let key = Anonymous::proof_in_handler("one of live.edge_keys as the bearer");
        let postcard = Content::Bytes("application/octet-stream");
        let post =
            |path, summary| Endpoint::post(path, key, summary).accepts(postcard).returns(postcard);
        Endpoints::default()
            .describe(Endpoint::get(
                wire::LINK_PATH,
                key,
                "For edges: the WebSocket of rules and reports.",
            ))
            .describe(Endpoint::get(
                STREAM_PATH,
                key,
                "For edges: a WebSocket with the frames of a stream.",
            ))
            .describe(post(wire::HLS_PATH, "For edges: returns a file of a stream's HLS."))
            .describe(post(wire::ADMISSION_PATH, "For edges: asks the back end about a viewer."))
    }

    /// The routes for edges.
    pub fn router(&self, readiness: Readiness) -> Router {
        let link = move |State(server), edge, upgrade| {
            std::future::ready(open_link(server, edge, upgrade, readiness))
        };
        Router::new()
            .route(wire::LINK_PATH, get(link))
            .route(STREAM_PATH, get(open_copy))
            .route(wire::HLS_PATH, post(relay_hls))
            .route(wire::ADMISSION_PATH, post(ask_back_end))
            .layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
            .with_state(self.clone())
    }
}

/// An edge that has a valid key, and may stand behind this server.
struct AdmittedEdge {
    key_digest: String,
}

impl FromRequestParts<EdgeServer> for AdmittedEdge {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, server: &EdgeServer) -> Result<Self, Error> {
        let text = |name: &str| parts.headers.get(name).and_then(|value| value.to_str().ok());
        // Before the key: an edge that has never had a link knows no keys.
        let Some(chain) = server.chain() else {
            return Err(NodeError::new(ErrorCode::NodeOverloaded, StreamError::NoUpstream).into());
        };

        let key = text(header::AUTHORIZATION.as_str()).and_then(|it| it.strip_prefix("Bearer "));
        let Some(key_digest) = key.map(stream_keys::digest).filter(|it| server.accepts(it)) else {
            refusals("key").increment(1);
            let message = "edge.key is none of the cluster's live.edge_keys";
            return Err(NodeError::new(ErrorCode::TokenUnknownKey, message).into());
        };

        // An edge that opens a link has no tier yet.
        let tier = text(wire::TIER_HEADER).map_or(Ok(wire::TIERS_MAX), str::parse);
        if !tier.is_ok_and(|tier| chain.len() < tier) {
            refusals("tier").increment(1);
            let message = format!("this edge is in tier {}, too far from the cluster", chain.len());
            return Err(NodeError::new(ErrorCode::NodeOverloaded, message).into());
        }
        Ok(Self { key_digest })
    }
}

fn open_link(
    server: EdgeServer,
    AdmittedEdge { key_digest }: AdmittedEdge,
    upgrade: WebSocketUpgrade,
    readiness: Readiness,
) -> Result<Response, Error> {
    let permit = server.0.links.acquire()?;
    let upgrade = upgrade.read_buffer_size(READ_BYTES).max_message_size(REPORT_BYTES_MAX);

    Ok(upgrade.on_upgrade(move |socket| async move {
        ServedLink { server, key_digest, readiness }.run(socket).await;
        drop(permit);
    }))
}

async fn open_copy(
    State(server): State<EdgeServer>,
    AdmittedEdge { key_digest }: AdmittedEdge,
    Path(stream): Path<StreamName>,
    upgrade: WebSocketUpgrade,
) -> Result<Response, Error> {
    let permit = server.0.copies.acquire()?;
    let reader = match server.0.registry.follow_for_edge(&stream) {
        Ok(reader) => reader,
        Err(refusal) => return Ok(crate::Error::from(refusal).into_response()),
    };

    // Nothing is ever read from this socket.
    let upgrade = upgrade.read_buffer_size(0).write_buffer_size(0);
    Ok(upgrade.on_upgrade(move |socket| async move {
        copy::send(&server, &key_digest, socket, reader).await;
        drop(permit);
    }))
}

async fn relay_hls(
    State(server): State<EdgeServer>,
    _: AdmittedEdge,
    body: Bytes,
) -> Result<Bytes, Error> {
    let target = postcard::from_bytes(&body).map_err(|_| Error::Malformed("it is no path"))?;
    Ok(wire::encode(&server.0.hls.answer_edge(target).await))
}

async fn ask_back_end(
    State(server): State<EdgeServer>,
    _: AdmittedEdge,
    body: Bytes,
) -> Result<Bytes, Error> {
    let question = postcard::from_bytes::<Question>(&body).ok();
    let request = question.as_ref().and_then(Question::request);
    let request = request.ok_or(Error::Malformed("it is no question about a viewer"))?;
    Ok(wire::encode(&server.0.registry.ask_for_edge(&request).await))
}

//! HTTP endpoints for stream pulls, authorized like those for recordings.

use axum::{
    Router,
    extract::{Path, State},
    http::StatusCode,
    middleware,
    routing::{delete, post},
};
use bytes::Bytes;
use gateway::{Error, auth::Keys, node_api::NodeError};
use live_core::url_signing::is_name;
use proto::error::{ErrorCode, Retry};
use serde::Deserialize;

use super::{PullUrl, Pulls, StartResult};
use crate::live::recording::{check, read_body};

/// A pull request body.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct PullSpec {
    /// The local stream name.
    stream: String,
    /// The source URL.
    source: String,
}

/// `POST /v1/streams` and `DELETE /v1/streams/{stream}`; the gateway serves the listing.
pub(in crate::live) fn router(pulls: Pulls, keys: Keys) -> Router {
    Router::new()
        .route("/v1/streams", post(begin))
        .route("/v1/streams/{stream}", delete(end))
        .with_state(pulls)
        .route_layer(middleware::from_fn_with_state(keys, check))
}

async fn begin(State(pulls): State<Pulls>, body: Bytes) -> Result<StatusCode, Error> {
    let PullSpec { stream, source } = read_body(&body)?;
    if !is_name(&stream) {
        return Err(Error::Malformed("a stream's name has 1 to 128 letters, digits, _, - and ."));
    }
    let source: PullUrl = source.parse().map_err(Error::Malformed)?;
    if !pulls.0.inside && source.resolves_to_private().await {
        let wrong = "source resolves to the node's machine or a private network";
        return Err(Error::Malformed(wrong));
    }
    let begun = pulls.begin(stream.into(), source);
    match begun {
        StartResult::Started => remember(&pulls).await.map(|()| StatusCode::CREATED),
        StartResult::Unchanged => Ok(StatusCode::OK),
        StartResult::Conflict => {
            let message =
                "the stream is pulled from another source: stop that pull first".to_owned();
            let (code, retry) = (ErrorCode::StreamBusy, Retry::Never);
            Err(NodeError { code, message, retry }.into())
        }
        StartResult::Full => Err(Error::Overloaded),
    }
}

async fn end(State(pulls): State<Pulls>, Path(stream): Path<String>) -> Result<StatusCode, Error> {
    if !pulls.end(&stream) {
        return Err(Error::NotFound);
    }
    remember(&pulls).await.map(|()| StatusCode::NO_CONTENT)
}

async fn remember(pulls: &Pulls) -> Result<(), Error> {
    pulls.persist().await.map_err(|error| {
        tracing::error!(%error, "could not save pulls.json; pulls will not survive a restart");
        Error::Internal
    })
}

//! HTTP endpoints for stream pulls, authorized like those for recordings.

use axum::{
    Router,
    extract::{FromRef, Path, State},
    http::StatusCode,
    routing::{delete, post},
};
use bytes::Bytes;
use platform_http::{Authenticator, Caller, Error};
use proto::error::{ErrorCode, Retry};
use rooms_signal::node_api::NodeError;
use serde::Deserialize;

use super::{Pulls, StartResult};
use crate::request::{check_stream_name, read_body};

/// A pull request body.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct PullSpec {
    /// The local stream name.
    stream: String,
    /// The source URL.
    source: String,
}

#[derive(Clone)]
struct Api {
    pulls: Pulls,
    auth: Authenticator,
}

impl FromRef<Api> for Authenticator {
    fn from_ref(api: &Api) -> Self {
        api.auth.clone()
    }
}

/// `POST /v1/streams` and `DELETE /v1/streams/{stream}`; the gateway serves the listing.
pub(crate) fn router(pulls: Pulls, auth: Authenticator) -> Router {
    Router::new()
        .route("/v1/streams", post(begin))
        .route("/v1/streams/{stream}", delete(end))
        .with_state(Api { pulls, auth })
}

async fn begin(
    State(Api { pulls, .. }): State<Api>,
    caller: Caller,
    body: Bytes,
) -> Result<StatusCode, Error> {
    caller.require_record_all()?;
    let PullSpec { stream, source } = read_body(&body)?;
    check_stream_name(&stream)?;
    let source = pulls.check_source(&source).await.map_err(Error::Malformed)?;
    match pulls.begin(&caller.key, &stream, &source).await? {
        StartResult::Started => Ok(StatusCode::CREATED),
        StartResult::Unchanged => Ok(StatusCode::OK),
        StartResult::Conflict => {
            let message =
                "the stream is pulled from another source: stop that pull first".to_owned();
            let (code, retry) = (ErrorCode::StreamBusy, Retry::Never);
            Err(NodeError { code, message, retry }.into())
        }
    }
}

async fn end(
    State(Api { pulls, .. }): State<Api>,
    caller: Caller,
    Path(stream): Path<String>,
) -> Result<StatusCode, Error> {
    caller.require_record_all()?;
    if pulls.end(&stream).await? { Ok(StatusCode::NO_CONTENT) } else { Err(Error::NotFound) }
}

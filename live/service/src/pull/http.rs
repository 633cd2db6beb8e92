//! HTTP endpoints for stream pulls, authorized like those for recordings.

use axum::{
    extract::{FromRef, State},
    http::StatusCode,
};
use cluster_http::{
    Authenticator, Caller, Error,
    endpoint::{ApiRequest, Content, Endpoint, Endpoints, PathParameters, Right, Unread},
};
use proto::error::ErrorCode;
use rooms_signal::node_api::NodeError;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{Pulls, StartResult};
use crate::request::{check_stream_name, read_body, receive_body};

/// A path or a body that cannot be read is refused before the right.
const BACK_END: Right<Caller> =
    Right::new("a token", |_: &Caller, _| Ok(())).and_in_handler("roomRecord for all rooms");

const BEGIN: Endpoint<Caller> = Endpoint::post(
    "/v1/streams",
    BACK_END,
    "Pulls a stream from another server. The answer is 201, or 200 if that pull exists.",
)
.names_in_handler()
.accepts(Content::json::<PullSpec>())
.errors(&[ErrorCode::StreamBusy]);
const END: Endpoint<Caller> =
    Endpoint::delete("/v1/streams/{stream}", BACK_END, "Ends the pull of a stream.")
        .names_in_path()
        .errors(&[ErrorCode::NotFound]);

/// A stream to pull from another server.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "StreamPullSpec")]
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

/// `POST /v1/streams` and `DELETE /v1/streams/{stream}`; `routes` serves the listing.
pub(crate) fn endpoints(pulls: Pulls, auth: Authenticator) -> Endpoints<()> {
    Endpoints::default().serve(BEGIN, begin).serve(END, end).with_state(Api { pulls, auth })
}

async fn begin(
    State(Api { pulls, auth }): State<Api>,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let caller = request.caller.clone();
    let body = receive_body(request.into_http()).await?;
    caller.require_record_all()?;
    let PullSpec { stream, source } = read_body(&body)?;
    check_stream_name(&stream)?;
    caller.reach().require(&stream)?;
    let source = pulls.check_source(&source).await.map_err(Error::Malformed)?;
    match pulls.begin(&auth.provenance(&caller), &caller.key, &stream, &source).await? {
        StartResult::Started => Ok(StatusCode::CREATED),
        StartResult::Unchanged => Ok(StatusCode::OK),
        StartResult::Conflict => {
            let message = "the stream is pulled from another source: stop that pull first";
            Err(NodeError::new(ErrorCode::StreamBusy, message).into())
        }
    }
}

async fn end(
    State(Api { pulls, .. }): State<Api>,
    stream: Result<PathParameters<String>, Error>,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let PathParameters(stream) = stream?;
    request.caller.require_record_all()?;
    if pulls.end(&stream).await? { Ok(StatusCode::NO_CONTENT) } else { Err(Error::NotFound) }
}

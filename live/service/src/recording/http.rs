//! The endpoints of recordings on request, of their finished files, and of joins.

use std::sync::Arc;

use axum::{
    Json,
    extract::{FromRef, Query, State},
    http::{StatusCode, request::Parts},
    response::Response,
};
use cluster_http::{
    Authenticator, Caller, Error,
    endpoint::{
        ApiRequest, Content, Created, Endpoint, Endpoints, OperationSpec, PathParameters, Unread,
    },
};
use live_core::record::is_name;
use live_origin::{
    Error as FileError,
    record::{FileJson, ListQuery, PageJson, Recordings},
};
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{
    jobs::RecordingJobs,
    joins::{JoinFault, Joins, PendingJoin},
    spec::RecordingSpec,
};
use crate::request::{Refusal, check_stream_name, read_body, receive_body};

/// Most recordings that are joined into one.
const JOINED_MAX: usize = 100;

const OF_STREAM: &str = "/v1/streams/{stream}/recording";
const FILE: &str = "/v1/recordings/{name}";
const JOINS: &str = "/v1/recordings/join";

const RUNNING: Endpoint<Caller> = Endpoint::get(
    "/v1/recordings/running",
    Caller::RECORD_ALL,
    "Lists the streams that are recorded by a request, a rule or an answer.",
)
.names_in_handler();
const START: Endpoint<Caller> = Endpoint::put(
    OF_STREAM,
    Caller::RECORD_ALL,
    "Records a stream whenever it is published. Answers 201, or 200 if it is recorded already.",
)
.names_in_handler()
.accepts(Content::json::<RecordingSpec>())
.errors(&[ErrorCode::LiveDisabled])
.amend(body_is_optional);
const STOP: Endpoint<Caller> =
    Endpoint::delete(OF_STREAM, Caller::RECORD_ALL, "Ends the recording of a stream.")
        .names_in_path()
        .errors(&[ErrorCode::NotFound]);
const LIST: Endpoint<Caller> = Endpoint::get(
    "/v1/recordings",
    Caller::RECORD_ALL,
    "Lists the finished files, by name. A file whose bytes no node has is marked as `lost`.",
)
.names_in_handler()
.query(&["prefix", "after", "limit"]);
const DOWNLOAD: Endpoint<Caller> = Endpoint::get(
    FILE,
    Caller::RECORD_ALL,
    "Returns a recorded file. Takes Range. A lost file gets the status 410. A client that reads \
     nothing for `timeouts.download_s` is disconnected.",
)
.names_in_handler()
.returns(Content::Bytes("application/octet-stream"))
.errors(&[ErrorCode::NotFound, ErrorCode::FileLost]);
const DELETE: Endpoint<Caller> =
    Endpoint::delete(FILE, Caller::RECORD_ALL, "Deletes a recorded file.")
        .names_in_handler()
        .errors(&[ErrorCode::NotFound]);
const JOIN: Endpoint<Caller> = Endpoint::post(
    JOINS,
    Caller::RECORD_ALL,
    "Joins recorded files into a new one. After 30 s the join continues in the background. A join \
     that a restart interrupts starts over, if the restart comes within 24 hours.",
)
.names_in_handler()
.accepts(Content::json::<Join>())
.errors(&[
    ErrorCode::NotFound,
    ErrorCode::FileLost,
    ErrorCode::StorageFull,
    ErrorCode::UnsupportedRequest,
]);
const PENDING_JOINS: Endpoint<Caller> =
    Endpoint::get(JOINS, Caller::RECORD_ALL, "Lists the joins that have not finished.")
        .names_in_handler();
const CANCEL_JOIN: Endpoint<Caller> =
    Endpoint::delete("/v1/recordings/join/{id}", Caller::RECORD_ALL, "Cancels a join.")
        .names_in_handler()
        .errors(&[ErrorCode::NotFound]);

/// It is read after the right is checked.
type Name = Result<PathParameters<String>, Error>;

/// The state of the endpoints.
#[derive(Clone)]
pub(crate) struct RecordingApi {
    pub(crate) recordings: Recordings,
    pub(crate) jobs: Arc<RecordingJobs>,
    pub(crate) joins: Joins,
    pub(crate) authenticator: Authenticator,
}

/// Recorded files that are to become one.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "RecordingJoinSpec")]
struct Join {
    /// In the order in which they follow each other.
    recordings: Vec<String>,
    /// What the result is called.
    name: String,
}

#[derive(Serialize, JsonSchema)]
struct RecordedStreamList {
    #[schemars(with = "Vec<String>")]
    streams: Vec<StreamName>,
}

#[derive(Serialize, JsonSchema)]
struct RecordingJoinList {
    joins: Vec<PendingJoin>,
}

impl FromRef<RecordingApi> for Authenticator {
    fn from_ref(api: &RecordingApi) -> Self {
        api.authenticator.clone()
    }
}

impl RecordingApi {
    pub(crate) fn endpoints(self) -> Endpoints<()> {
        // Here even a wrong method is refused for its token first.
        let authenticator = self.authenticator.clone();
        let wrong_method = move |parts: Parts| async move {
            authenticator.authenticate(&parts)?.require_record_all()?;
            Ok::<_, Error>(StatusCode::METHOD_NOT_ALLOWED)
        };

        Endpoints::default()
            .serve(RUNNING, running)
            .serve(START, start)
            .serve(STOP, stop)
            .serve(LIST, list)
            .serve(DOWNLOAD, download)
            .serve(DELETE, delete)
            .serve(JOIN, join)
            .serve(PENDING_JOINS, pending_joins)
            .serve(CANCEL_JOIN, cancel_join)
            .with_state(self)
            .map_router(|router| router.method_not_allowed_fallback(wrong_method))
    }
}

fn body_is_optional(_: &OperationSpec, operation: &mut Map<String, Value>) {
    if let Some(Value::Object(body)) = operation.get_mut("requestBody") {
        body.insert("required".to_owned(), false.into());
    }
}

async fn running(
    State(api): State<RecordingApi>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Json<RecordedStreamList>, Error> {
    let mut streams = api.jobs.streams();
    streams.retain(|stream| request.caller.reaches(stream.as_str()));
    Ok(Json(RecordedStreamList { streams }))
}

async fn start(
    State(RecordingApi { jobs, .. }): State<RecordingApi>,
    stream: Name,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let PathParameters(stream) = stream?;
    let body = receive_body(request.into_http()).await?;
    check_stream_name(&stream)?;
    let spec: Option<RecordingSpec> = if body.is_empty() { None } else { Some(read_body(&body)?) };
    if let Some(fault) = spec.as_ref().and_then(RecordingSpec::fault) {
        return Err(Error::Malformed(fault));
    }
    let screenshots = spec.as_ref().and_then(RecordingSpec::screenshots_every);
    if screenshots.is_some() && !jobs.thumbnailer.has_worker() {
        return Err(ErrorCode::LiveDisabled.into());
    }
    Ok(if jobs.begin(&stream, spec).await? { StatusCode::CREATED } else { StatusCode::OK })
}

async fn stop(
    State(RecordingApi { jobs, .. }): State<RecordingApi>,
    stream: Name,
    _: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let PathParameters(stream) = stream?;
    if jobs.end(&stream).await? { Ok(StatusCode::NO_CONTENT) } else { Err(Error::NotFound) }
}

async fn list(
    State(api): State<RecordingApi>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Json<PageJson>, Refusal> {
    let Query(query) =
        Query::<ListQuery>::try_from_uri(&request.parts.uri).map_err(|rejection| {
            Error::from(NodeError::new(ErrorCode::MalformedRequest, rejection.body_text()))
        })?;
    Ok(Json(match &request.caller.application {
        Some(application) => api.recordings.page_of(application, query).await?,
        None => api.recordings.page(query).await?,
    }))
}

async fn download(
    State(api): State<RecordingApi>,
    name: Name,
    request: ApiRequest<Caller, Unread>,
) -> Result<Response, Refusal> {
    let PathParameters(name) = name?;
    request.caller.reach().require(&name)?;
    Ok(api.recordings.download(&name, &request.parts.headers).await?)
}

async fn delete(
    State(api): State<RecordingApi>,
    name: Name,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Refusal> {
    let PathParameters(name) = name?;
    request.caller.reach().require(&name)?;
    api.recordings.delete(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn join(
    State(RecordingApi { joins, .. }): State<RecordingApi>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Created<Json<FileJson>>, Refusal> {
    let reach = request.caller.reach();
    let body = receive_body(request.into_http()).await?;
    let Join { recordings, name } = read_join(&body)?;
    recordings.iter().chain([&name]).try_for_each(|name| reach.require(name))?;

    let file = joins.join(recordings, name).await?.map_err(|fault| match fault {
        JoinFault::Missing(why) => FileError::new(StatusCode::NOT_FOUND, ErrorCode::NotFound, why),
        JoinFault::Lost(why) => FileError::new(StatusCode::GONE, ErrorCode::FileLost, why),
        JoinFault::NoRoom(why) => {
            FileError::new(StatusCode::INSUFFICIENT_STORAGE, ErrorCode::StorageFull, why)
        }
        JoinFault::Incompatible(why) => {
            FileError::new(StatusCode::CONFLICT, ErrorCode::UnsupportedRequest, why)
        }
    })?;
    Ok(Created(Json(file.into())))
}

fn read_join(body: &[u8]) -> Result<Join, FileError> {
    let malformed =
        |why: &str| FileError::new(StatusCode::BAD_REQUEST, ErrorCode::MalformedRequest, why);
    let join: Join = serde_json::from_slice(body).map_err(|error| malformed(&error.to_string()))?;
    if !join.recordings.iter().all(|name| is_name(name)) {
        return Err(FileError::not_found());
    }
    if !is_name(&join.name) || !(1..=JOINED_MAX).contains(&join.recordings.len()) {
        return Err(malformed("1 to 100 recordings are joined, into a name like show.mp4"));
    }
    Ok(join)
}

async fn pending_joins(
    State(api): State<RecordingApi>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Json<RecordingJoinList>, Error> {
    let mut joins = api.joins.pending();
    joins.retain(|join| request.caller.reaches(&join.name));
    Ok(Json(RecordingJoinList { joins }))
}

async fn cancel_join(
    State(RecordingApi { joins, .. }): State<RecordingApi>,
    id: Name,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let PathParameters(id) = id?;
    let is_own = |join: &PendingJoin| join.id == id && request.caller.reaches(&join.name);
    if request.caller.application.is_some() && !joins.pending().iter().any(is_own) {
        return Err(Error::NotFound);
    }
    if joins.cancel(&id).await? { Ok(StatusCode::NO_CONTENT) } else { Err(Error::NotFound) }
}

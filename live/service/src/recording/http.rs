//! HTTP endpoints for recordings on request and joins. Requests are authorized before they get
//! here.

use std::sync::Arc;

use axum::{
    Json, Router,
    extract::{Path, State},
    http::StatusCode,
    response::ErrorResponse,
    routing::{delete, get, put},
};
use bytes::Bytes;
use live_core::record::is_name;
use live_origin::{
    Error as FileError,
    record::{FileJson, Recordings},
};
use platform_http::Error;
use proto::error::ErrorCode;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    jobs::RecordingJobs,
    joins::{JoinFault, Joins},
    spec::RecordingSpec,
};
use crate::request::{check_stream_name, read_body};

/// Most recordings that are joined into one.
const JOINED_MAX: usize = 100;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Join {
    /// In the order in which they follow each other.
    recordings: Vec<String>,
    /// What the result is called.
    name: String,
}

/// The routes of the jobs, and those of finished files.
pub(crate) fn router(recordings: &Recordings, jobs: Arc<RecordingJobs>, joins: Joins) -> Router {
    Router::new()
        .route("/v1/recordings/running", get(running))
        .route("/v1/streams/{stream}/recording", put(start).delete(stop))
        .with_state(jobs)
        .route("/v1/recordings/join", get(pending_joins).post(join))
        .route("/v1/recordings/join/{id}", delete(cancel_join))
        .with_state(joins)
        .merge(recordings.router())
}

async fn running(State(jobs): State<Arc<RecordingJobs>>) -> Json<Value> {
    Json(json!({ "streams": jobs.streams() }))
}

async fn start(
    State(jobs): State<Arc<RecordingJobs>>,
    Path(stream): Path<String>,
    body: Bytes,
) -> Result<StatusCode, Error> {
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
    State(jobs): State<Arc<RecordingJobs>>,
    Path(stream): Path<String>,
) -> Result<StatusCode, Error> {
    if jobs.end(&stream).await? { Ok(StatusCode::NO_CONTENT) } else { Err(Error::NotFound) }
}

async fn join(
    State(joins): State<Joins>,
    body: Bytes,
) -> Result<(StatusCode, Json<FileJson>), ErrorResponse> {
    let Join { recordings, name } = read_join(&body)?;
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
    Ok((StatusCode::CREATED, Json(FileJson(file))))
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

async fn pending_joins(State(joins): State<Joins>) -> Json<Value> {
    Json(json!({ "joins": joins.pending() }))
}

async fn cancel_join(
    State(joins): State<Joins>,
    Path(id): Path<String>,
) -> Result<StatusCode, Error> {
    if joins.cancel(&id).await? { Ok(StatusCode::NO_CONTENT) } else { Err(Error::NotFound) }
}

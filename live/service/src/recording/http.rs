//! HTTP endpoints for recording live streams, and reporting of recording events.

use std::sync::Arc;

use axum::{
    Json, Router,
    extract::{Path, Request, State},
    http::{StatusCode, header},
    middleware::{self, Next},
    response::Response,
    routing::get,
};
use bytes::Bytes;
use gateway::{
    Error,
    auth::{AuthError, Keys},
    node_api::NodeError,
    webhook::{RecordingInfo, WebhookKind},
};
use live_core::url_signing::is_name;
use live_origin::record::{Event, RecordingFile, RecordingSource, Recordings};
use proto::{
    egress::File,
    error::{ErrorCode, Retry},
    id::StreamName,
    time::LogTime,
};
use serde::{Serialize, de::DeserializeOwned};
use tokio::sync::mpsc;

use super::{
    RecordingListeners,
    public_address::PublicAddress,
    recording_jobs::{RecordingJobs, RecordingSpec, StartResult},
};
use crate::{clock::log_time, control::WorkerRequest};

/// What is being recorded.
#[derive(Debug, Serialize)]
struct ActiveRecordings {
    streams: Vec<StreamName>,
}

/// Routes for the back ends that record: a token with `roomRecord` and no room.
pub(super) fn router(recordings: &Recordings, jobs: Arc<RecordingJobs>, keys: Keys) -> Router {
    Router::new()
        .route("/v1/recordings/running", get(running))
        .route("/v1/streams/{stream}/recording", axum::routing::put(start).delete(stop))
        .with_state(jobs)
        .merge(recordings.router())
        .route_layer(middleware::from_fn_with_state(keys, check))
}

pub(super) async fn check(
    State(keys): State<Keys>,
    request: Request,
    next: Next,
) -> Result<Response, Error> {
    let bearer = request.headers().get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    let token = bearer.and_then(|value| value.strip_prefix("Bearer "));
    let claims = keys.verify(token.ok_or(AuthError::Missing)?, log_time().as_secs())?;
    if !claims.grant.room_record || claims.grant.room.is_some() {
        return Err(Error::GrantMissing("roomRecord for all rooms"));
    }
    Ok(next.run(request).await)
}

async fn running(State(jobs): State<Arc<RecordingJobs>>) -> Json<ActiveRecordings> {
    Json(ActiveRecordings { streams: jobs.streams() })
}

async fn start(
    State(jobs): State<Arc<RecordingJobs>>,
    Path(stream): Path<String>,
    body: Bytes,
) -> Result<StatusCode, Error> {
    if !is_name(&stream) {
        return Err(Error::Malformed("a stream's name has 1 to 128 letters, digits, _, - and ."));
    }
    let spec: Option<RecordingSpec> = if body.is_empty() { None } else { Some(read_body(&body)?) };
    if let Some(fault) = spec.as_ref().and_then(RecordingSpec::fault) {
        return Err(Error::Malformed(fault));
    }
    if spec.as_ref().is_some_and(RecordingSpec::has_screenshots) && !jobs.thumbnailer.has_worker() {
        let (code, retry) = (ErrorCode::LiveDisabled, Retry::Never);
        return Err(NodeError { code, message: code.text().to_owned(), retry }.into());
    }
    match jobs.start(stream.into(), spec).await.map_err(|error| persist_error(&error))? {
        StartResult::Started => Ok(StatusCode::CREATED),
        StartResult::Unchanged | StartResult::Changed => Ok(StatusCode::OK),
        StartResult::Full => Err(Error::Overloaded),
    }
}

/// Reads a body, whatever type it says it has: `curl -d` says that it is a form.
pub(super) fn read_body<T: DeserializeOwned>(body: &[u8]) -> Result<T, Error> {
    serde_json::from_slice(body).map_err(|error| {
        let (code, message) = (ErrorCode::MalformedRequest, error.to_string());
        NodeError { code, message, retry: Retry::Never }.into()
    })
}

async fn stop(
    State(jobs): State<Arc<RecordingJobs>>,
    Path(stream): Path<String>,
) -> Result<StatusCode, Error> {
    let stopped = jobs.stop(&stream).await.map_err(|error| persist_error(&error))?;
    if stopped { Ok(StatusCode::NO_CONTENT) } else { Err(Error::NotFound) }
}

fn persist_error(error: &std::io::Error) -> Error {
    tracing::error!(%error, "could not save recording.json; the change will not survive a restart");
    Error::Internal
}

/// Reports recording events by logs and webhooks.
pub(super) async fn report(
    mut events: mpsc::Receiver<Event>,
    listeners: RecordingListeners,
    place: PublicAddress,
    has_store: bool,
) {
    while let Some(event) = events.recv().await {
        if let Some(ask) = egress_report(&event, &place, has_store) {
            // The control loop takes it, or the node is stopping.
            let _ = listeners.requests.send(ask).await;
        }
        let (kind, recorded) = match event {
            Event::FileOpened { subject } => {
                tracing::info!(?subject, "recording started");
                continue;
            }
            Event::Over { .. } => continue,
            Event::FileClosed { subject, file } => {
                metrics::counter!("stoa_recording_finished_bytes_total").increment(file.bytes);
                let location = location(&place, &file);
                (WebhookKind::RecordingFinished, recorded(subject, file, location))
            }
            Event::Screenshot { subject, file } => {
                let location = location(&place, &file);
                (WebhookKind::ScreenshotTaken, recorded(subject, file, location))
            }
            Event::Stored { subject, was: _, file, location } => {
                (WebhookKind::RecordingStored, recorded(subject, file, location))
            }
            Event::Failed { subject, reason, full } => {
                tracing::error!(?subject, reason, full, "recording failed; will retry");
                let fault = if full { "the disk is full".to_owned() } else { reason };
                let recorded = recorded(subject, RecordingFile::default(), String::new());
                let began_at = log_time();
                let failed = RecordingInfo { fault: Some(fault), began_at, ..recorded };
                (WebhookKind::RecordingFailed, failed)
            }
        };
        listeners.webhooks.notify_recording(kind, &recorded);
    }
}

/// Where a file is that is on this node.
fn location(place: &PublicAddress, file: &RecordingFile) -> String {
    place.of(&format!("/v1/recordings/{}", file.name))
}

/// The file report for an egress's replicated state. Thumbnails are counted there, not named.
fn egress_report(event: &Event, place: &PublicAddress, has_store: bool) -> Option<WorkerRequest> {
    let (subject, was, file, location, is_uploading) = match event {
        Event::FileClosed { subject, file } => {
            (subject, &file.name, file, location(place, file), has_store)
        }
        Event::Stored { subject, was, file, location } if !was.ends_with(".jpg") => {
            (subject, was, file, location.clone(), false)
        }
        Event::Over { subject, thumbnails } => {
            return Some(WorkerRequest::FilesDone {
                egress: subject.mix.clone()?,
                thumbnails: *thumbnails,
            });
        }
        Event::FileOpened { .. }
        | Event::Screenshot { .. }
        | Event::Stored { .. }
        | Event::Failed { .. } => return None,
    };
    let RecordingFile { name, bytes, began_s, lasts_ms: duration_ms } = file.clone();
    let began_at = LogTime(began_s.saturating_mul(1_000));
    let file = Box::new(File { name, bytes, began_at, duration_ms, location, is_uploading });
    Some(WorkerRequest::File { egress: subject.mix.clone()?, was: was.clone(), file })
}

fn recorded(subject: RecordingSource, file: RecordingFile, location: String) -> RecordingInfo {
    let RecordingSource { stream, mix: egress, room } = subject;
    let RecordingFile { name, bytes, began_s, lasts_ms } = file;
    let began_at = LogTime(began_s.saturating_mul(1_000));
    RecordingInfo {
        stream,
        mix: egress,
        room,
        name,
        bytes,
        began_at,
        lasts_ms,
        location,
        fault: None,
    }
}

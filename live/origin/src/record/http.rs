//! HTTP endpoints for recordings. Requests are authorised before they get here.

use std::io;

use axum::{
    Json, Router,
    extract::{Path, Query, State},
    http::{HeaderMap, StatusCode},
    response::Response,
    routing::{get, post},
};
use bytes::Bytes;
use live_core::record::is_name;
use proto::error::ErrorCode;
use serde::Deserialize;

use super::{Page, RecordingFile, Recordings, download, join::Missing};
use crate::Error;

/// Most recordings on a page.
const PAGE_MAX: usize = 100;
/// Most recordings that are joined into one.
const JOINED_MAX: usize = 100;

#[derive(Debug, Deserialize)]
struct ListQuery {
    /// Only names that begin like this, such as with a stream's name.
    #[serde(default)]
    prefix: String,
    /// Only names after this one.
    #[serde(default)]
    after: String,
    limit: Option<usize>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Join {
    /// In the order in which they follow each other.
    recordings: Vec<String>,
    /// What the result is called.
    name: String,
}

impl Recordings {
    /// `GET /v1/recordings?prefix=&after=&limit=`, `GET` and `DELETE /v1/recordings/{name}`, `POST
    /// /v1/recordings/join` with `{"recordings": [..], "name": ".."}`.
    pub fn router(&self) -> Router {
        Router::new()
            .route("/v1/recordings", get(list))
            .route("/v1/recordings/join", post(join))
            .route("/v1/recordings/{name}", get(download).delete(delete))
            .with_state(self.clone())
    }
}

async fn list(
    State(recordings): State<Recordings>,
    Query(which): Query<ListQuery>,
) -> Result<Json<Page>, Error> {
    Ok(Json(listed(&recordings, which).await.map_err(|error| failed(&error))?))
}

/// What is on the disk and in the store.
async fn listed(recordings: &Recordings, which: ListQuery) -> io::Result<Page> {
    let limit = which.limit.unwrap_or(PAGE_MAX).clamp(1, PAGE_MAX);
    let ListQuery { prefix, after, .. } = which;
    let stored = match &recordings.shared.store {
        // One more says whether there is a next page.
        Some(store) => store.list(&prefix, &after, limit + 1).await?,
        None => Vec::new(),
    };
    let here = recordings.blocking(move |shared| shared.list(&prefix, &after, limit));
    let mut page = here.await?;
    let is_new = |file: &RecordingFile| page.recordings.iter().all(|known| known.name != file.name);
    let stored: Vec<RecordingFile> = stored.into_iter().filter(is_new).collect();
    page.recordings.extend(stored);
    page.recordings.sort_by(|one, other| one.name.cmp(&other.name));
    if page.recordings.len() > limit {
        page.recordings.truncate(limit);
        page.next = page.recordings.last().map(|last| last.name.clone());
    }
    Ok(page)
}

async fn delete(
    State(recordings): State<Recordings>,
    Path(name): Path<String>,
) -> Result<StatusCode, Error> {
    known(&name)?;
    let path = recordings.shared.config.folder.join(&name);
    let here = tokio::fs::remove_file(path).await;
    let deleted = match &recordings.shared.store {
        // S3 reports success for a missing object too.
        Some(store) => match (here, store.len(&name).await) {
            (here, Ok(_)) => {
                here.or_else(missing).map_err(|error| failed(&error))?;
                store.delete(&name).await
            }
            (Ok(()), Err(error)) => missing(error),
            (Err(error), Err(_)) => Err(error),
        },
        None => here,
    };
    recordings.shared.store_listing.on_changed();
    deleted.map(|()| StatusCode::NO_CONTENT).map_err(|error| failed(&error))
}

/// What is not there is deleted.
fn missing(error: io::Error) -> io::Result<()> {
    if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) }
}

async fn join(
    State(recordings): State<Recordings>,
    body: Bytes,
) -> Result<(StatusCode, Json<RecordingFile>), Error> {
    // Whatever type it says it has: `curl -d` says that it is a form.
    let Join { recordings: names, name } =
        serde_json::from_slice(&body).map_err(|error| malformed(error.to_string()))?;
    names.iter().try_for_each(|name| known(name))?;
    if !is_name(&name) || !(1..=JOINED_MAX).contains(&names.len()) {
        return Err(malformed("1 to 100 recordings are joined, into a name like show.mp4"));
    }
    let joined = recordings.join(names, name).await;
    Ok((StatusCode::CREATED, Json(joined.map_err(|error| failed(&error))?)))
}

async fn download(
    State(recordings): State<Recordings>,
    Path(name): Path<String>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    known(&name)?;
    download::download(&recordings.shared, &name, &headers).await.map_err(|error| failed(&error))
}

/// Nothing but recordings is ever looked for on the disk.
fn known(name: &str) -> Result<(), Error> {
    if is_name(name) { Ok(()) } else { Err(Error::not_found()) }
}

fn malformed(what: impl Into<String>) -> Error {
    Error::new(StatusCode::BAD_REQUEST, ErrorCode::MalformedRequest, what)
}

pub(super) fn failed(error: &io::Error) -> Error {
    match error.kind() {
        io::ErrorKind::NotFound => match error.get_ref().and_then(|cause| cause.downcast_ref()) {
            Some(missing @ Missing(_)) => {
                Error::new(StatusCode::NOT_FOUND, ErrorCode::NotFound, missing.to_string())
            }
            None => Error::not_found(),
        },
        io::ErrorKind::InvalidInput | io::ErrorKind::InvalidData | io::ErrorKind::AlreadyExists => {
            Error::new(StatusCode::CONFLICT, ErrorCode::UnsupportedRequest, error.to_string())
        }
        _ => {
            tracing::error!(%error, "recording storage failed");
            Error::new(
                StatusCode::INTERNAL_SERVER_ERROR,
                ErrorCode::Internal,
                ErrorCode::Internal.text(),
            )
        }
    }
}

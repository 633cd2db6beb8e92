//! The routes of `/v1/streams/{stream}/failover`.

use axum::{
    extract::{FromRef, State},
    response::Response,
};
use media_api::{
    Endpoints, Error, LibraryRequest, MediaContext, Operation, PathParameters, Right, json, schemas,
};

use super::{
    Failovers,
    model::{Failover, FailoverSettings},
};

const PATH: &str = "/v1/streams/{stream}/failover";

impl FromRef<Failovers> for MediaContext {
    fn from_ref(failovers: &Failovers) -> Self {
        failovers.context.clone()
    }
}

pub(super) fn endpoints() -> Endpoints<Failovers> {
    let operation =
        |method, request, summary| Operation::new((method, PATH), request, "Failover", summary);
    let summary = "Lets a backup encoder or a slate stand in when a stream's encoder fails.";
    Endpoints::default()
        .route(operation("PUT", Some("FailoverSettings"), summary), set)
        .route(operation("GET", None, "Reads a stream's failover, and what is on air."), read)
        .route(operation("DELETE", None, "Deletes a stream's failover."), delete)
        .with_schemas(schemas!(FailoverSettings, Failover))
}

/// Admits back ends: a token with `roomRecord` and no room.
fn authorize(failovers: &Failovers, request: &LibraryRequest) -> Result<(), Error> {
    platform_http::rest::admit(&failovers.context.api, &request.parts)?.require_record_all()
}

async fn set(
    State(failovers): State<Failovers>,
    PathParameters(stream): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    authorize(&failovers, &request)?;
    let present = failovers.spec(&stream).await?;
    let settings: FailoverSettings = request.body_over(&present.settings)?;
    // A slate shows a file of the library to the stream's viewers.
    let scope = if settings.slate.is_some() && request.has_field("slate") {
        request.caller.require(Right::Read)?.clone()
    } else {
        present.scope
    };
    Ok(json(&failovers.set(&stream, scope, settings).await?))
}

async fn read(
    State(failovers): State<Failovers>,
    PathParameters(stream): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    authorize(&failovers, &request)?;
    Ok(json(&failovers.read(&stream).await?))
}

async fn delete(
    State(failovers): State<Failovers>,
    PathParameters(stream): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    authorize(&failovers, &request)?;
    Ok(json(&failovers.delete(&stream).await?))
}

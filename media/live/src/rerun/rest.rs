//! The routes of `/v1/streams/{stream}/rerun`.

use axum::{
    Json,
    extract::{FromRef, State},
};
use media_library::api::{
    ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson, MediaContext,
    PathParameters, Right,
};
use proto::error::ErrorCode;

use super::{
    Reruns,
    job::RerunSpec,
    model::{Rerun, RerunSettings},
};

const PATH: &str = "/v1/streams/{stream}/rerun";

const SET: Endpoint<LibraryCaller> = Endpoint::put(
    PATH,
    LibraryCaller::RECORD_ALL.and_in_handler("library: read or nodeAdmin"),
    "Plays assets of the library as a live stream, in place of its encoder. A later PUT keeps the \
     fields that it leaves out, and starts the rerun again if it changes one, or if the rerun is \
     over.",
)
.names_in_path()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::AssetWithheld, ErrorCode::TooMany]);
const READ: Endpoint<LibraryCaller> = Endpoint::get(
    PATH,
    LibraryCaller::RECORD_ALL,
    "Reads a stream's rerun, and how far it is. A rerun that is over is kept for an hour.",
)
.names_in_path();
const DELETE: Endpoint<LibraryCaller> = Endpoint::delete(
    PATH,
    LibraryCaller::RECORD_ALL,
    "Ends a stream's rerun. An encoder that is connected goes on air again.",
)
.names_in_path();

impl FromRef<Reruns> for MediaContext {
    fn from_ref(reruns: &Reruns) -> Self {
        reruns.context.clone()
    }
}

pub(super) fn endpoints() -> Endpoints<Reruns> {
    Endpoints::default().serve(SET, set).serve(READ, read).serve(DELETE, delete)
}

async fn set(
    State(reruns): State<Reruns>,
    PathParameters(stream): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<RerunSettings>>,
) -> Result<Json<Rerun>, Error> {
    // Whatever a PUT changes, it shows the assets to the stream's viewers again.
    let scope = request.caller.require(Right::Read)?.clone();
    let present = reruns.spec(&stream).await?;
    let settings = request.body_over(&present.settings)?;
    let makers = reruns.context.api.authenticator.provenance(request.caller.bearer());
    Ok(Json(reruns.set(&stream, &RerunSpec { scope, settings }, &makers).await?))
}

async fn read(
    State(reruns): State<Reruns>,
    PathParameters(stream): PathParameters<String>,
    _: ApiRequest<LibraryCaller>,
) -> Result<Json<Rerun>, Error> {
    Ok(Json(reruns.read(&stream).await?))
}

async fn delete(
    State(reruns): State<Reruns>,
    PathParameters(stream): PathParameters<String>,
    _: ApiRequest<LibraryCaller>,
) -> Result<Json<Rerun>, Error> {
    Ok(Json(reruns.delete(&stream).await?))
}

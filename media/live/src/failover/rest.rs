//! The routes of `/v1/streams/{stream}/failover`.

use axum::{
    Json,
    extract::{FromRef, State},
};
use media_library::api::{
    ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson, LibraryRequestExt as _,
    MediaContext, PathParameters, Right,
};
use proto::error::ErrorCode;

use super::{
    Failovers,
    model::{Failover, FailoverSettings},
};

const PATH: &str = "/v1/streams/{stream}/failover";

const SET: Endpoint<LibraryCaller> = Endpoint::put(
    PATH,
    LibraryCaller::RECORD_ALL.and_in_handler("library: read or nodeAdmin to name a slate"),
    "Lets a backup encoder or a slate stand in when a stream's encoder fails. A later PUT keeps \
     the fields that it leaves out. `null` returns a field to its default, and so removes the \
     slate. A body with `stream` or `status` is refused, so take both out of a response that you \
     send back.",
)
.names_in_path()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::FileNotFound, ErrorCode::AssetWithheld]);
const READ: Endpoint<LibraryCaller> = Endpoint::get(
    PATH,
    LibraryCaller::RECORD_ALL,
    "Reads a stream's failover, and what is on air.",
)
.names_in_path();
const DELETE: Endpoint<LibraryCaller> =
    Endpoint::delete(PATH, LibraryCaller::RECORD_ALL, "Deletes a stream's failover.")
        .names_in_path();

impl FromRef<Failovers> for MediaContext {
    fn from_ref(failovers: &Failovers) -> Self {
        failovers.context.clone()
    }
}

pub(super) fn endpoints() -> Endpoints<Failovers> {
    Endpoints::default().serve(SET, set).serve(READ, read).serve(DELETE, delete)
}

async fn set(
    State(failovers): State<Failovers>,
    PathParameters(stream): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<FailoverSettings>>,
) -> Result<Json<Failover>, Error> {
    let present = failovers.spec(&stream).await?;
    let settings = request.body_over(&present.settings)?;
    // A slate shows a file of the library to the stream's viewers.
    let scope = if settings.slate.is_some() && request.has_field("slate") {
        request.caller.require(Right::Read)?.clone()
    } else {
        present.scope
    };
    let makers = failovers.context.api.authenticator.provenance(request.caller.bearer());
    Ok(Json(failovers.set(&stream, scope, settings, &makers).await?))
}

async fn read(
    State(failovers): State<Failovers>,
    PathParameters(stream): PathParameters<String>,
    _: ApiRequest<LibraryCaller>,
) -> Result<Json<Failover>, Error> {
    Ok(Json(failovers.read(&stream).await?))
}

async fn delete(
    State(failovers): State<Failovers>,
    PathParameters(stream): PathParameters<String>,
    _: ApiRequest<LibraryCaller>,
) -> Result<Json<Failover>, Error> {
    Ok(Json(failovers.delete(&stream).await?))
}

//! `/v1/library/statistics`: how much was played.
//!
//! Codemap: `query` what is asked for; `sums` the answer.

mod query;
mod sums;

use axum::{Json, extract::State};

use self::{
    query::{PARAMETERS, Query},
    sums::PlayStatistics,
};
use crate::{
    Library,
    api::{ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, invalid},
};

const SHOW: Endpoint<LibraryCaller> = Endpoint::get(
    "/v1/library/statistics",
    LibraryCaller::READ,
    "Plays, their duration and bytes by day, and the most played assets.",
)
.names_in_token()
.query(PARAMETERS);

pub(super) fn endpoints() -> Endpoints<Library> {
    Endpoints::default().serve(SHOW, show)
}

async fn show(
    State(library): State<Library>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<PlayStatistics>, Error> {
    let scope = request.caller.scope();
    let query = Query::read(&request.query()?, library.context.log.log_time());
    Ok(Json(library.statistics(scope, query.map_err(invalid)?).await?))
}

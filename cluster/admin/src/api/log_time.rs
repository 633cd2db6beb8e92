//! The route that sets the cluster's time back, after a wrong clock took it ahead.

use std::sync::Arc;

use axum::{Json, extract::State};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, Unread},
};
use proto::error::ErrorCode;

use super::{AdminApi, unchanged};
use crate::{
    Admin,
    model::{RESET_PATH, TimeReset},
};

const RESET: Endpoint<Caller> = Endpoint::post(
    RESET_PATH,
    Caller::NODE_ADMIN,
    "Sets the cluster's time back to the clock, if a wrong clock has taken it ahead.",
)
.errors(&[ErrorCode::ClusterUnchanged]);

pub(super) fn endpoints() -> Endpoints<AdminApi> {
    Endpoints::default().serve(RESET, reset)
}

async fn reset(
    State(admin): State<Arc<Admin>>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Json<TimeReset>, Error> {
    let by = request.caller.name();
    tracing::info!(by, "resetting log time");
    let back = admin.cluster.reset_log_time().await.map_err(unchanged)?;
    Ok(Json(TimeReset { back_seconds: back.as_secs() }))
}

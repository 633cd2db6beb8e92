//! The route and the command that set the cluster's time back, after a wrong clock took it ahead.

use std::sync::Arc;

use axum::{Json, extract::State};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, Unread},
};
use proto::error::ErrorCode;
use reqwest::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Admin,
    api::{AdminApi, nodes::unchanged},
    client::Client,
    output::say,
};

const RESET_PATH: &str = "/v1/time/reset";
const RESET: Endpoint<Caller> = Endpoint::post(
    RESET_PATH,
    Caller::NODE_ADMIN,
    "Sets the cluster's time back to the clock, if a wrong clock has taken it ahead.",
)
.errors(&[ErrorCode::ClusterUnchanged]);

/// What a reset of the cluster's time has done.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct TimeReset {
    /// The seconds by which the time went back. It is 0 if the time was not ahead.
    back_seconds: u64,
}

pub(crate) fn endpoints() -> Endpoints<AdminApi> {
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

/// Sets the cluster's time back to the clock, and says by how much.
///
/// # Errors
/// The node does not answer or refuses.
pub async fn reset_time(target: &Client) -> anyhow::Result<()> {
    let answer = target.ask(Method::POST, RESET_PATH, None, None).await?;
    match serde_json::from_slice::<TimeReset>(&answer.bytes().await?)?.back_seconds {
        0 => say("the cluster's time is not ahead of the clock, so nothing was changed"),
        seconds => say(&format!(
            "the cluster's time went back by {seconds} s; what was dated or scheduled while it was ahead keeps its date"
        )),
    }
}

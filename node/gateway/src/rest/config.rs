//! The endpoint that reloads a node's configuration: `/v1/config/reload`.

use axum::{
    Json,
    extract::{FromRef, State},
    response::IntoResponse as _,
};
use cluster_http::{
    Authenticator, Caller, Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, Reply, Unread},
};
use platform_http::protojson::ProtoJson;
use serde_json::json;
use tokio::sync::oneshot;

use crate::{
    config::{ConfigReload, ReloadRequest},
    state::GatewayState,
};

const RELOAD: Endpoint<Caller> = Endpoint::post(
    "/v1/config/reload",
    Caller::NODE_ADMIN,
    "Makes this node read its configuration again; an invalid one changes nothing.",
);

/// The gateway's state, with the authenticator of operators: it takes no token from a query.
#[derive(Clone)]
struct ReloadState(GatewayState);

impl FromRef<ReloadState> for Authenticator {
    fn from_ref(ReloadState(shared): &ReloadState) -> Self {
        Self::new(shared.config.keys.clone(), shared.api.log.clone())
    }
}

pub(super) fn endpoints(shared: GatewayState) -> Endpoints<()> {
    Endpoints::<ReloadState>::default().serve(RELOAD, reload).with_state(ReloadState(shared))
}

async fn reload(
    State(ReloadState(shared)): State<ReloadState>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Reply<ProtoJson<ConfigReload>>, Error> {
    let by = request.caller.name().to_owned();
    let reloads = shared.config.reloads.as_ref().ok_or(Error::Unsupported("reloading"))?;
    let (reply, answer) = oneshot::channel();
    // A failure drops `reply`.
    let _ = reloads.send(ReloadRequest { by, reply }).await;
    let ConfigReload { applied, restart_required, warnings } =
        answer.await.map_err(|_| Error::Internal)??;
    // Proto3 JSON would leave out the empty lists, which scripts test for.
    let body =
        json!({"applied": applied, "restartRequired": restart_required, "warnings": warnings});
    Ok(Reply::encoded(Json(body).into_response()))
}

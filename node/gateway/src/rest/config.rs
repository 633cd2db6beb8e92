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
    GatewayState,
    config::{ConfigReload, ReloadRequest},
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
    fn from_ref(ReloadState(api): &ReloadState) -> Self {
        Self::new(api.config.keys.clone(), api.log.clone())
    }
}

pub(super) fn endpoints(api: GatewayState) -> Endpoints<()> {
    Endpoints::<ReloadState>::default().serve(RELOAD, reload).with_state(ReloadState(api))
}

async fn reload(
    State(ReloadState(api)): State<ReloadState>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Reply<ProtoJson<ConfigReload>>, Error> {
    let by = request.caller.name().to_owned();
    let reloads = api.config.reloads.as_ref().ok_or(Error::Unsupported("reloading"))?;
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

//! The endpoint that reloads a node's configuration: `/v1/config/reload`.

use axum::{Json, extract::State, http::request::Parts};
use platform_http::{
    Authenticator, Error,
    rest::{Endpoints, Operation},
};
use serde_json::{Value, json};
use tokio::sync::oneshot;

use crate::{
    GatewayState,
    config::{ConfigReload, ReloadRequest},
};

const RELOAD: Operation = Operation::new(
    ("POST", "/v1/config/reload"),
    None,
    "ConfigReload",
    "Makes this node read its configuration again; an invalid one changes nothing. Needs nodeAdmin.",
);

pub(super) fn endpoints(endpoints: Endpoints<GatewayState>) -> Endpoints<GatewayState> {
    endpoints.route(RELOAD, reload)
}

async fn reload(State(api): State<GatewayState>, parts: Parts) -> Result<Json<Value>, Error> {
    let operators = Authenticator::new(api.config.keys.clone(), api.log.clone());
    let caller = operators.authenticate(&parts)?;
    caller.require_node_admin()?;
    let reloads = api.config.reloads.as_ref().ok_or(Error::Unsupported("reloading"))?;
    let (reply, answer) = oneshot::channel();
    // A failure drops `reply`.
    let _ = reloads.send(ReloadRequest { by: caller.name().to_owned(), reply }).await;
    let ConfigReload { applied, restart_required, warnings } =
        answer.await.map_err(|_| Error::Internal)??;
    // Proto3 JSON would leave out the empty lists, which scripts test for.
    Ok(Json(json!({"applied": applied, "restartRequired": restart_required, "warnings": warnings})))
}

//! What the endpoints of the admin API share, and all of them together.

use std::sync::Arc;

use axum::{
    body::Bytes,
    extract::{FromRef, Request},
};
use cluster_http::{
    Authenticator, Error, body,
    endpoint::{Endpoints, OperationSpec},
};
use serde_json::{Map, Value};

use crate::{
    Admin, backup_routes, log_time, monitor_routes, regions, routes, storage_routes, upkeep_routes,
    webhook_routes,
};

/// The largest body of an operator's request, in bytes. All have a few short fields.
const BODY_BYTES_MAX: usize = 64 << 10;

/// The state of the endpoints.
#[derive(Clone)]
pub(crate) struct AdminApi {
    admin: Arc<Admin>,
    authenticator: Authenticator,
}

/// The endpoints.
#[must_use]
pub fn endpoints(admin: Arc<Admin>) -> Endpoints<()> {
    let authenticator = Authenticator::new(admin.keys.clone(), admin.log.clone());
    let public = regions::endpoints(admin.cluster.clone(), Arc::clone(&admin.process));
    routes::endpoints()
        .merge(upkeep_routes::endpoints())
        .merge(log_time::endpoints())
        .merge(monitor_routes::endpoints())
        .merge(backup_routes::endpoints())
        .merge(storage_routes::endpoints())
        .merge(webhook_routes::endpoints())
        .with_state(AdminApi { admin, authenticator })
        .merge(public)
}

/// Reads the body of an operator's request.
///
/// # Errors
/// It is too large, or breaks off.
pub async fn read_body(request: Request) -> Result<Bytes, Error> {
    let read = body::read(request.into_body(), BODY_BYTES_MAX).await;
    read.map_err(|body::TooLarge| Error::TooLarge { limit: BODY_BYTES_MAX })
}

/// Documents the response of an operation that only begins its work with the status 202.
pub(crate) fn answers_accepted(_: &OperationSpec, operation: &mut Map<String, Value>) {
    if let Some(Value::Object(responses)) = operation.get_mut("responses")
        && let Some(response) = responses.remove("200")
    {
        responses.insert("202".to_owned(), response);
    }
}

impl FromRef<AdminApi> for Arc<Admin> {
    fn from_ref(api: &AdminApi) -> Self {
        Self::clone(&api.admin)
    }
}

impl FromRef<AdminApi> for Authenticator {
    fn from_ref(api: &AdminApi) -> Self {
        api.authenticator.clone()
    }
}

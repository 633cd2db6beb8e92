//! What the endpoints of the admin API share, and all of them together.

pub(crate) mod backup;
pub(crate) mod backup_locations;
mod cancellation;
mod health;
pub(crate) mod log_time;
pub(crate) mod nodes;
mod regions;
mod storage;
mod upkeep;
mod webhooks;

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

use crate::Admin;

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
    nodes::endpoints()
        .merge(upkeep::endpoints())
        .merge(log_time::endpoints())
        .merge(health::endpoints())
        .merge(backup::endpoints())
        .merge(storage::endpoints())
        .merge(webhooks::endpoints())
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

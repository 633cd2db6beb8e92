//! What the endpoints of the admin API share, and all of them together.

use std::sync::Arc;

use axum::{
    extract::{
        FromRef,
        rejection::{BytesRejection, PathRejection},
    },
    response::{IntoResponse, Response},
};
use platform_http::{
    Authenticator, Error,
    endpoint::{Endpoints, OperationSpec},
};
use proto::error::NodeError;
use serde_json::{Map, Value};

use crate::{
    Admin, backup_routes, log_time, monitor_routes, regions, routes, storage_routes, upkeep_routes,
    webhook_routes,
};

/// The state of the endpoints.
#[derive(Clone)]
pub(crate) struct AdminApi {
    admin: Arc<Admin>,
    authenticator: Authenticator,
}

/// Why an operator's request is refused. Some routes were released with axum's own plain refusals
/// of a path and a body.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum Refusal {
    /// Answered with problem details.
    Problem(#[from] Error),
    /// A parameter of the path has the wrong form.
    Path(#[from] PathRejection),
    /// The body is too large, or breaks off.
    Body(#[from] BytesRejection),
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

impl From<NodeError> for Refusal {
    fn from(error: NodeError) -> Self {
        Self::Problem(error.into())
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        match self {
            Self::Problem(error) => error.into_response(),
            Self::Path(rejection) => rejection.into_response(),
            Self::Body(rejection) => rejection.into_response(),
        }
    }
}

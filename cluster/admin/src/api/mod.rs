//! The operator's HTTP API: what its routes share, and all of them together.
//!
//! Codemap: `nodes` members, the feature level and jobs; `health` findings and figures; `storage`
//! stored bytes, and the removal of a node; `upkeep` scrubs and compactions; `backup` the rows for
//! one, with the `cancellation` of their export; `backup_locations` where backups go; `webhooks`
//! events that are set aside; `log_time` the reset of the cluster's time; `regions` the nearest
//! nodes, which anybody may ask for.

mod backup;
mod backup_locations;
mod cancellation;
mod health;
mod log_time;
mod nodes;
mod regions;
mod storage;
mod upkeep;
mod webhooks;

use std::{fmt::Display, sync::Arc};

use axum::{
    body::Bytes,
    extract::{FromRef, Request},
};
use cluster_http::{
    Authenticator, Error, body,
    endpoint::{Endpoints, OperationSpec},
};
use cluster_raft::ChangeError;
use proto::error::{ErrorCode, NodeError, Retry};
use serde_json::{Map, Value};

use crate::{Admin, model::RETRY_AFTER};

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
pub(crate) async fn read_body(request: Request) -> Result<Bytes, Error> {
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

/// The answer to a change of the cluster that was not made.
fn unchanged(error: ChangeError) -> Error {
    match error {
        ChangeError::NoLeader => {
            refused(ErrorCode::NoLeader, error.to_string(), Retry::After(RETRY_AFTER))
        }
        ChangeError::CatchesUp(_) => {
            refused(ErrorCode::ClusterUnchanged, error.to_string(), Retry::After(RETRY_AFTER))
        }
        error => refused(ErrorCode::ClusterUnchanged, error.to_string(), Retry::Never),
    }
}

fn refused(code: ErrorCode, message: String, retry: Retry) -> Error {
    Error::Refused(NodeError { code, message, retry })
}

fn malformed(cause: impl Display) -> Error {
    NodeError::new(ErrorCode::MalformedRequest, cause).into()
}

//! What the endpoints under `/v1/` share: routes with their descriptions, and the reading of their
//! requests.
//!
//! A service makes [`Endpoints`], which give both its routes and its part of the OpenAPI document.
//! Its handlers fail with an [`Error`](crate::Error), which becomes problem details.

mod body;
mod body_copy;
mod decision;
pub mod endpoint;
mod query;
mod request;
mod response;

pub use self::{
    body_copy::BodyCopy,
    decision::{AuditedUser, Decision},
    endpoint::{Endpoints, Schemas, UploadPath},
    query::{pairs, query_of},
    request::{PathParameters, idempotency_key, object},
    response::{encode, respond},
};

/// Where requests for `/` with the header `X-TC-Action` are routed: their clients know no other
/// path.
pub const ACTIONS_PATH: &str = "/tc3";

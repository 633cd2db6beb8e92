//! What the services of the media library share: the parts of the node, the caller of a request,
//! and JSON bodies.
//!
//! Codemap: [`MediaContext`]; [`Scope`] whose library a request is about; [`LibraryRequest`] and
//! [`LibraryCaller`] extractors; [`id`] identifiers; `response` bodies and their schemas.

mod context;
mod endpoint;
pub mod id;
mod request;
mod response;

pub use platform_http::{
    Error,
    endpoint::{ApiRequest, Created, Endpoint, Reply, schema_generator},
    rest::{Endpoints, Operation, PathParameters},
};

pub use self::{
    context::{Access, MediaContext, Scope},
    endpoint::{LibraryJson, LibraryRequestExt},
    request::{LibraryCaller, LibraryRequest, Right, invalid},
    response::{created, json},
};

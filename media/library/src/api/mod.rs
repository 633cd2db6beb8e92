//! What the services of the media library share: the parts of the node, the caller of a request,
//! and JSON bodies.
//!
//! Codemap: [`MediaContext`]; [`Scope`] whose library a request is about; [`LibraryCaller`] with
//! the rights of routes; [`LibraryJson`] bodies; [`id`] identifiers; `response` bodies and schemas.

mod context;
mod endpoint;
pub mod id;
mod request;
mod response;

pub(crate) use cluster_http::endpoint::{Unread, Upload};
pub use cluster_http::{
    Error,
    endpoint::{ApiRequest, Created, Endpoint, Reply, schema_generator},
    rest::{Endpoints, PathParameters},
};
pub use cluster_log::{Demand, Exemption, Permit};

pub use self::{
    context::{Access, AssetLinkKeys, MediaContext, Scope},
    endpoint::{LibraryJson, LibraryRequestExt},
    request::{LibraryCaller, Right, invalid},
    response::{json, schemas},
};

//! HTTP without the replicated state: errors, limits, bodies, routes that describe themselves, and
//! sign-in by password or OpenID Connect.
//!
//! `cluster-http` adds authentication and the log, and re-exports what routes need of this crate. A
//! crate that needs neither uses this one, so that an edit of `state-machine` does not recompile
//! it.
//!
//! Codemap: [`endpoint`] how a route is declared; [`error`] errors in each protocol's form, with
//! their `status` and `field_error`; [`rest`] the routes of a service, and the reading of requests;
//! [`body`] reading with a size limit; [`json`] lenient reading; [`protojson`] the JSON of protobuf
//! messages; [`rate_limit`]; [`idempotency`] cached responses; [`client_address`]; [`path_prefix`]
//! serving under a path; [`handoff`] connections from other listeners; [`files`] hot files;
//! [`password`] hashes and their checks; [`oidc`] sign-in at an OpenID provider; [`LowerRole`]
//! whose answers hold no secrets; [`Clock`] the time that handlers see.

pub mod body;
pub mod client_address;
mod clock;
pub mod error;
mod field_error;
pub mod files;
pub mod handoff;
pub mod idempotency;
pub mod json;
mod lower_role;
pub mod oidc;
pub mod password;
pub mod path_prefix;
pub mod protojson;
pub mod rate_limit;
pub mod rest;
mod status;

pub use self::{
    clock::Clock,
    error::{Error, overloaded},
    lower_role::LowerRole,
    rest::endpoint,
};

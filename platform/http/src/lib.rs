//! What every HTTP service uses: errors, authentication, limits, and routes that describe
//! themselves.
//!
//! It listens on no port and knows no product. A service returns [`rest::Endpoints`], and the
//! gateway serves them.
//!
//! Codemap: [`ApiState`] what handlers share; [`Caller`] authentication and grants; [`endpoint`]
//! how a route is declared; [`error`] errors in each protocol's form; [`rest`] the routes of a
//! service, and the reading of requests; [`json`] lenient reading;
//! [`rate_limit`]; [`idempotency`] cached responses; [`client_address`]; [`path_prefix`] serving
//! under a path; [`handoff`] connections from other listeners; [`files`] hot files;
//! [`LowerRole`] whose answers hold no secrets.

pub mod body;
mod caller;
pub mod client_address;
mod clock;
pub mod error;
mod field_error;
pub mod files;
pub mod handoff;
pub mod idempotency;
pub mod json;
mod lower_role;
pub mod path_prefix;
pub mod rate_limit;
pub mod rest;
mod state;
mod status;

pub use self::{
    caller::{Authenticator, Caller, Credentials, Names, Reach, has_claim},
    clock::Clock,
    error::Error,
    lower_role::LowerRole,
    rest::endpoint,
    state::{ApiParts, ApiState, overloaded},
};

//! What every HTTP service uses: errors, authentication, limits, and routes that describe
//! themselves.
//!
//! It listens on no port and knows no product. A service returns [`rest::Endpoints`], and the
//! gateway serves them.
//!
//! Codemap: [`ApiState`] what handlers share; [`Caller`] authentication and grants; [`endpoint`]
//! the rights of routes; [`rest`] the rate limits of callers. What needs no replicated state is
//! re-exported from [`platform_http`].

mod caller;
pub mod endpoint;
pub mod rest;
mod state;

pub use platform_http::{
    Clock, Error, LowerRole, body, client_address, endpoint::Names, error, files, handoff,
    idempotency, json, overloaded, path_prefix, rate_limit,
};
pub use state_machine::endings::{Maker, Provenance, count_made};

pub use self::{
    caller::{
        Authenticator, Caller, Credentials, Reach, has_claim, provenance_from_text,
        provenance_to_text, with_url_makers,
    },
    state::{ApiParts, ApiState},
};

//! What every HTTP service uses: errors, authentication, limits, and routes that describe
//! themselves.
//!
//! It listens on no port and knows no product. Each [`part::Part`] of a node returns its routes,
//! and the gateway serves them.
//!
//! Codemap: [`ApiState`] what handlers share; [`Caller`] authentication and grants; [`endpoint`]
//! the rights of routes; [`rest`] the rate limits of callers; [`part`] the interface of a part;
//! [`twirp`] the plumbing of the server API; [`forward`] requests for other nodes; [`own_url()`]
//! the node as clients see it, and [`proxy_faults`] what spoils that. What needs no replicated
//! state is re-exported from [`platform_http`].

mod caller;
pub mod endpoint;
pub mod forward;
mod own_url;
pub mod part;
pub mod proxy_faults;
pub mod rest;
mod state;
pub mod twirp;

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
    own_url::own_url,
    state::{ApiParts, ApiState},
};

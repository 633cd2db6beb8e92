//! What a moderator has decided, for the audit log of who did what.

use axum::response::Response;
use im_core::wire::pb;
use platform_http::{
    Error,
    rest::{Decision, encode, respond},
};

/// Answers `Done`, and attaches the decision.
pub(super) fn respond_decided(outcome: Result<Decision, Error>) -> Response {
    match outcome {
        Ok(decision) => {
            let mut response = respond(encode(&pb::Done {}));
            response.extensions_mut().insert(decision);
            response
        }
        Err(error) => respond(Err(error)),
    }
}

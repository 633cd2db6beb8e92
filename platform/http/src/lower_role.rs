//! The mark of requests whose answers must hand out nothing that opens more than the request did.

use axum::http::request::Parts;

/// In the extensions of a request by an operator who is no admin. Such an operator sees what there
/// is, but gets no signed URL of a stream or a file, and no URL that may hold somebody's secret.
#[derive(Clone, Copy, Debug)]
pub struct LowerRole;

impl LowerRole {
    /// Whether a request has the mark.
    #[must_use]
    pub fn is_of(request: &Parts) -> bool {
        request.extensions.get::<Self>().is_some()
    }
}

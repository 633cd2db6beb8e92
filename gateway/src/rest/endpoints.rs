//! Routes together with their descriptions, so that none is missing from the OpenAPI document.

use axum::{
    Router,
    handler::Handler,
    http::Method,
    routing::{MethodFilter, on},
};

use crate::ApiState;

/// Operations and their handlers.
#[derive(Default)]
pub(super) struct Endpoints {
    pub(super) router: Router<ApiState>,
    pub(super) operations: Vec<Operation>,
}

impl Endpoints {
    /// Serves an operation and documents it.
    pub(super) fn route<T: 'static>(
        mut self,
        operation: Operation,
        handler: impl Handler<T, ApiState>,
    ) -> Self {
        self.router =
            self.router.route(operation.path, on(method_filter(operation.method), handler));
        self.operations.push(operation);
        self
    }
}

/// A method by its name in capitals.
pub(super) fn method_filter(name: &str) -> MethodFilter {
    let method = Method::try_from(name).ok();
    method.and_then(|method| method.try_into().ok()).unwrap_or(MethodFilter::GET)
}

/// A method of a path, as OpenAPI describes it.
pub(super) struct Operation {
    pub(super) method: &'static str,
    pub(super) path: &'static str,
    pub(super) request: Option<&'static str>,
    pub(super) answer: &'static str,
    pub(super) summary: &'static str,
    /// Whether a token is needed.
    pub(super) secured: bool,
    /// Whether an idempotency key does something.
    pub(super) keyed: bool,
    /// Whether it makes something, and answers 201.
    pub(super) created: bool,
    /// Names of query parameters.
    pub(super) query: &'static [&'static str],
}

impl Operation {
    /// An operation that needs a token; `request` and `answer` are types of the schema.
    pub(super) const fn new(
        (method, path): (&'static str, &'static str),
        request: Option<&'static str>,
        answer: &'static str,
        summary: &'static str,
    ) -> Self {
        let (keyed, created) = (false, false);
        Self { method, path, request, answer, summary, secured: true, keyed, created, query: &[] }
    }
}

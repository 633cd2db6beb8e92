//! Routes together with their descriptions, so that none is missing from the OpenAPI document.

use std::{fmt, sync::Arc};

use axum::{Router, http::HeaderMap};
use serde_json::{Map, Value};

use super::{
    Anonymous, Endpoint, OperationSpec,
    handler::{Handler, UnboundRoute, mount},
};

/// Makes JSON schemas by name.
pub type Schemas = fn() -> Map<String, Value>;

/// Operations and their handlers, which still lack the state `S`.
#[derive(Clone, Debug)]
pub struct Endpoints<S> {
    /// The handlers that have their state.
    pub router: Router,
    /// Their descriptions.
    pub operations: Vec<OperationSpec>,
    /// The schemas of their bodies that are no messages of the chat schema.
    pub schemas: Vec<Schemas>,
    /// The paths that take uploads.
    pub uploads: Vec<UploadPath>,
    /// The routes that enter `router` when they get their state.
    unbound: Vec<UnboundRoute<S>>,
}

impl<S: Clone + Send + Sync + 'static> Endpoints<S> {
    /// Serves a route and documents it.
    #[must_use]
    pub fn serve<C, Signature>(
        self,
        endpoint: Endpoint<C>,
        handler: impl Handler<S, C, Signature>,
    ) -> Self {
        self.with_route(handler.erase(endpoint))
    }

    fn with_route(mut self, route: UnboundRoute<S>) -> Self {
        self.operations.push(route.operation);
        self.unbound.push(route);
        self
    }

    /// Documents a route that another router serves, because it speaks a protocol that is not ours.
    /// Nothing here checks its right, so the caller is `Anonymous`.
    #[must_use]
    pub fn describe(mut self, endpoint: Endpoint<Anonymous>) -> Self {
        self.operations.push(endpoint.operation);
        self
    }

    /// Declares that `path` and the paths below it take uploads. Their requests have no time limit,
    /// so handlers limit pauses themselves. `OPTIONS` is answered with the headers of `describe`.
    /// A parameter in braces stands for any segment.
    #[must_use]
    pub fn with_uploads(
        mut self,
        path: &'static str,
        describe: impl Fn() -> HeaderMap + Send + Sync + 'static,
    ) -> Self {
        self.uploads.push(UploadPath { path, describe: Arc::new(describe) });
        self
    }

    /// Describes bodies that are no messages of the chat schema.
    #[must_use]
    pub fn with_schemas(mut self, schemas: fn() -> Map<String, Value>) -> Self {
        self.schemas.push(schemas);
        self
    }

    /// Provides the state of the handlers.
    #[must_use]
    pub fn with_state(self, state: S) -> Endpoints<()> {
        let Self { mut router, operations, schemas, uploads, unbound } = self;
        for route in unbound {
            let operation = route.operation;
            router = mount(router, &operation, route.bind(state.clone()));
        }
        Endpoints { router, operations, schemas, uploads, unbound: Vec::new() }
    }

    /// These and `other`.
    #[must_use]
    pub fn merge(mut self, other: Self) -> Self {
        self.operations.extend(other.operations);
        self.schemas.extend(other.schemas);
        self.uploads.extend(other.uploads);
        self.unbound.extend(other.unbound);
        Self { router: self.router.merge(other.router), ..self }
    }
}

impl Endpoints<()> {
    /// Changes the router of all routes so far: adds a layer, or routes that [`Self::describe`]
    /// documents.
    #[must_use]
    pub fn map_router(self, change: impl FnOnce(Router) -> Router) -> Self {
        let bound = self.with_state(());
        Self { router: change(bound.router), ..bound }
    }
}

impl<S: Clone + Send + Sync + 'static> Default for Endpoints<S> {
    fn default() -> Self {
        Self {
            router: Router::new(),
            operations: Vec::new(),
            schemas: Vec::new(),
            uploads: Vec::new(),
            unbound: Vec::new(),
        }
    }
}

/// What [`Endpoints::with_uploads`] declares.
#[derive(Clone)]
pub struct UploadPath {
    path: &'static str,
    /// Makes the headers of the answer to `OPTIONS`.
    pub describe: Arc<dyn Fn() -> HeaderMap + Send + Sync>,
}

impl UploadPath {
    /// Whether a path is this one, or below it.
    pub fn covers(&self, path: &str) -> bool {
        let mut segments = path.split('/');
        self.path.split('/').all(|wanted| {
            segments.next().is_some_and(|segment| segment == wanted || wanted.starts_with('{'))
        })
    }
}

impl fmt::Debug for UploadPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.path)
    }
}

//! The interface between a node and its parts, such as calls, chat and streams.
//!
//! A part is started by a constructor of its own, whose arguments say what it needs of the parts
//! before it. From then on the node knows it only as a [`Part`]: it hands the part's [`Routes`] to
//! the gateway, gives it new settings at each reload, waits while it drains, and takes it through
//! the [`Stage`]s of a stop.

use std::{future::ready, sync::Arc, time::Duration};

use axum::{
    Router,
    extract::Request,
    http::{HeaderMap, request::Parts},
};
use futures_util::future::BoxFuture;
use platform_auth::Reloadable;
use proto::error::NodeError;

use crate::{
    ApiState,
    endpoint::{Anonymous, Endpoint, Endpoints},
    files::Files,
    rate_limit::Limits,
    twirp,
};

/// A running part of a node. Every method does nothing by default.
pub trait Part: Send + Sync + 'static {
    /// What it takes from a reloaded configuration; `()` if nothing.
    type Settings: Send;

    /// What it serves over HTTP.
    fn routes(&self) -> Routes {
        Routes::default()
    }

    /// Applies new settings. It cannot fail, because the node reads and checks the settings of all
    /// parts before it changes any.
    fn reload(&self, _settings: Self::Settings) {}

    /// Sends its clients to other nodes, and ends when they are gone. The node refuses new sessions
    /// by now, and waits for `_within` at most.
    fn drain(&self, _within: Duration) -> impl Future<Output = ()> + Send {
        ready(())
    }

    /// Does its share of one stage of the stop. It is called once for each.
    fn stop(&self, _stage: Stage) -> impl Future<Output = ()> + Send {
        ready(())
    }
}

/// The stages in which a node stops. All parts go through a stage together, and the next one begins
/// when the last of them is done. The log runs until all stages are over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// Background tasks that only maintain the state are aborted.
    Maintenance,
    /// Calls that no other node can take over are hung up. The node then hands on its leadership.
    HangUp,
    /// The remaining clients are told to connect again.
    Disconnect,
    /// Deliveries and transfers end. This stage alone runs beside others: the next three.
    Deliveries,
    /// Tasks that work on streams or files are given back to other nodes.
    Tasks,
    /// Streams end, and their recordings are finished.
    Streams,
    /// The finished recordings become assets.
    Assets,
    /// What waits in memory is written.
    Flush,
}

/// What a part serves over HTTP. The gateway merges those of all parts.
#[derive(Clone, Default)]
pub struct Routes {
    /// The REST API, which answers a wrong method with problem details.
    pub rest: Endpoints<()>,
    /// Routes with errors of their own form, such as sockets, WHIP and playback. Uploads and
    /// schemas count only in [`Self::rest`].
    pub protocols: Endpoints<()>,
    /// Services of the server API.
    pub services: Vec<Arc<dyn twirp::Service>>,
    /// The paths of requests that have no time limit, because their handlers have their own.
    pub untimed: Vec<&'static str>,
    /// Frequently requested files, which are sent without passing the router.
    pub files: Option<Files>,
    /// What the parts add to the gateway's own middleware and pages.
    pub hooks: Vec<Arc<dyn Hooks>>,
}

impl Routes {
    /// Routes of the REST API.
    #[must_use]
    pub fn rest(rest: Endpoints<()>) -> Self {
        Self { rest, ..Self::default() }
    }

    /// Adds the routes of another protocol, and their entries in the OpenAPI document.
    #[must_use]
    pub fn with_protocol(self, router: Router, described: &[Endpoint<Anonymous>]) -> Self {
        let protocols = described.iter().copied().fold(self.protocols, Endpoints::describe);
        Self { protocols: protocols.map_router(|earlier| earlier.merge(router)), ..self }
    }

    /// Adds a service of the server API.
    #[must_use]
    pub fn with_service(mut self, service: impl twirp::Service) -> Self {
        self.services.push(Arc::new(service));
        self
    }

    /// Adds hooks.
    #[must_use]
    pub fn with_hooks(mut self, hooks: impl Hooks) -> Self {
        self.hooks.push(Arc::new(hooks));
        self
    }

    /// These and `other`.
    #[must_use]
    pub fn merge(self, other: Self) -> Self {
        Self {
            rest: self.rest.merge(other.rest),
            protocols: self.protocols.merge(other.protocols),
            services: [self.services, other.services].concat(),
            untimed: [self.untimed, other.untimed].concat(),
            files: self.files.or(other.files),
            hooks: [self.hooks, other.hooks].concat(),
        }
    }
}

/// The places where the gateway asks the parts, outside their routes.
pub trait Hooks: Send + Sync + 'static {
    /// Changes a request before it is routed.
    fn rewrite(&self, request: Request) -> Request {
        request
    }

    /// The `Link` headers for the response to an `OPTIONS` that is no preflight. No handler sees
    /// such a request, because the CORS layer answers it.
    fn options(&self, _request: &Request) -> Option<HeaderMap> {
        None
    }

    /// Puts the routes of all parts behind a layer.
    fn guard(&self, routes: Router) -> Router {
        routes
    }

    /// The title that a messenger's preview shows for a link, if it would open for this client.
    fn title<'a>(&'a self, _request: &'a Parts) -> BoxFuture<'a, Option<String>> {
        Box::pin(ready(None))
    }

    /// Fails while the part can take no new sessions.
    fn readiness(&self) -> BoxFuture<'_, Result<(), NodeError>> {
        Box::pin(ready(Ok(())))
    }
}

/// A part that has nothing but routes.
impl Part for Routes {
    type Settings = ();

    fn routes(&self) -> Self {
        self.clone()
    }
}

/// A part that is nothing but a setting.
impl<T: Send + Sync + 'static> Part for Reloadable<T> {
    type Settings = T;

    fn reload(&self, value: T) {
        self.set(value);
    }
}

impl Part for ApiState {
    type Settings = Limits;

    /// Changes the number of sockets, and the rates of joins and REST requests. Open sockets stay.
    fn reload(&self, limits: Limits) {
        self.limiter.limits.set(limits);
    }
}

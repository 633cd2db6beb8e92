//! The request of a viewer, as every HTTP playback endpoint sees it.

use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    net::{IpAddr, SocketAddr},
    sync::{Arc, OnceLock},
};

use axum::{
    extract::ConnectInfo,
    http::{HeaderMap, Method, header, request::Parts},
};
use live_core::{
    name_rules::ClientApp,
    url_signing::{AccessRequest, Action, Protocol},
};
use platform_http::files::FileRequest;

use crate::StreamRegistry;

/// Marks a request whose viewer is admitted to the stream in its path.
#[derive(Clone, Copy)]
pub(crate) struct Admitted;

/// Marks the request of a server that has admitted and counted its viewers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Requester {
    /// It asks the origin, so its request is not relayed again.
    Node,
    Edge,
}

/// What playback needs of a viewer's request.
#[derive(Default)]
pub(crate) struct StreamRequest<'a> {
    pub(crate) path: &'a str,
    pub(crate) query: &'a str,
    referer: Option<&'a str>,
    pub(crate) user_agent: Option<&'a str>,
    /// Another application than `live`.
    app: Option<&'a str>,
    pub(crate) address: Option<IpAddr>,
    pub(crate) is_head: bool,
    /// See [`Admitted`].
    pub(crate) is_admitted: bool,
    /// `None`: a viewer.
    pub(crate) requester: Option<Requester>,
    /// The back end's label for the viewer, once that is admitted.
    pub(crate) label: OnceLock<Arc<str>>,
}

impl<'a> StreamRequest<'a> {
    pub(crate) fn of(parts: &'a Parts) -> Self {
        let Parts { method, uri, headers, extensions, .. } = parts;
        Self {
            path: uri.path(),
            query: uri.query().unwrap_or(""),
            referer: text(headers, &header::REFERER),
            user_agent: text(headers, &header::USER_AGENT),
            app: extensions.get().map(|ClientApp(app)| app.as_str()),
            address: extensions.get::<ConnectInfo<SocketAddr>>().map(|client| client.ip()),
            is_head: method == Method::HEAD,
            is_admitted: extensions.get::<Admitted>().is_some(),
            requester: extensions.get().copied(),
            label: OnceLock::new(),
        }
    }

    /// A request of the gateway's fast path.
    pub(crate) fn of_file(request: FileRequest<'a>) -> Self {
        let FileRequest { path, query, referer, user_agent, client } = request;
        Self { path, query, referer, user_agent, address: Some(client), ..Self::default() }
    }

    pub(crate) const fn is_from_viewer(&self) -> bool {
        self.requester.is_none()
    }

    /// A hash of client address and user agent, most likely unique to the viewer.
    pub(crate) fn viewer_hash(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.address.hash(&mut hasher);
        self.user_agent.hash(&mut hasher);
        hasher.finish()
    }

    /// The input of the access check.
    pub(crate) const fn access_request(
        &self,
        protocol: Protocol,
        stream: &'a str,
    ) -> AccessRequest<'a> {
        let Self { app, query, referer, address, .. } = *self;
        AccessRequest { action: Action::Play, protocol, app, stream, query, referer, address }
    }
}

/// Chooses the `Cache-Control` value: public if shared caches are allowed, else private.
pub(crate) fn caching(registry: &StreamRegistry, [shared, own]: [&'static str; 2]) -> &'static str {
    if registry.is_cacheable() { shared } else { own }
}

fn text<'a>(headers: &'a HeaderMap, name: &header::HeaderName) -> Option<&'a str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}

//! How a handler passes a request on to the node that hosts its session. The gateway carries it.

use std::{fmt::Debug, time::Duration};

use axum::{extract::Request, http::Extensions, response::Response};
use futures_util::future::BoxFuture;
use proto::id::NodeId;

use crate::handoff::Origin;

/// The way to the other nodes' gateways.
pub trait Forwarder: Debug + Send + Sync {
    /// Opens a stream for the request with these extensions. Without a `patience`, it gives up as
    /// soon as a live node would have answered. Cancel-safe.
    fn connect<'a>(
        &'a self,
        node: NodeId,
        request: &'a Extensions,
        patience: Option<Duration>,
    ) -> BoxFuture<'a, Result<Box<dyn Upstream>, ForwardError>>;
}

/// Another node's gateway, ready for one request.
pub trait Upstream: Send {
    /// The node's response. After a 101, bytes pass both ways until either side closes; the request
    /// must still have its upgrade for that. After an error, it may have taken effect.
    fn send(
        self: Box<Self>,
        request: Request,
    ) -> BoxFuture<'static, Result<Response, ForwardError>>;
}

/// Why a request was not forwarded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ForwardError {
    /// The request is for this node, or was already forwarded.
    Refused,
    /// The node does not answer forwarded requests.
    Unreachable,
    /// Too many forwarded requests are open.
    Full,
}

/// Whether another node forwarded a request. No header can claim this.
#[must_use]
pub fn is_forwarded(extensions: &Extensions) -> bool {
    matches!(extensions.get(), Some(Origin::Node))
}

//! The trial of a restore, in which a node reaches nobody outside its cluster.
//!
//! A backup has the addresses of real browsers, telephones, platforms and back ends, and the jobs
//! that send to them. So that no job has to know of trials, the ways out are closed instead: every
//! client of [`crate::client_builder`], and [`crate::resolve`]. Whoever opens a socket without
//! either calls [`check`] first.
//!
//! The state belongs to the process, because it is a property of the node's data.

use std::{
    error::Error,
    future::ready,
    io,
    pin::Pin,
    sync::atomic::{AtomicBool, Ordering},
    task::{Context, Poll},
};

use tower::{Layer, Service};

type AnyError = Box<dyn Error + Send + Sync>;

static IS_ON: AtomicBool = AtomicBool::new(false);

/// Why a connection or a write was not tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this node runs on a trial restore, and reaches nobody outside")]
pub struct Refused;

impl From<Refused> for io::Error {
    fn from(refused: Refused) -> Self {
        Self::new(io::ErrorKind::PermissionDenied, refused)
    }
}

/// Closes the ways out until the process ends, also for clients that exist already.
pub fn begin() {
    IS_ON.store(true, Ordering::SeqCst);
}

/// Whether this process runs on the data of a trial.
#[must_use]
pub fn is_on() -> bool {
    IS_ON.load(Ordering::SeqCst)
}

/// Asks whether something may leave the node.
///
/// # Errors
/// This is a trial.
pub fn check() -> Result<(), Refused> {
    if is_on() { Err(Refused) } else { Ok(()) }
}

/// Puts [`check`] before the connections of an HTTP client. Unlike a resolver, it also sees hosts
/// that are written as addresses, and proxies.
#[derive(Clone, Copy)]
pub(crate) struct CheckLayer;

impl<S> Layer<S> for CheckLayer {
    type Service = CheckedConnector<S>;

    fn layer(&self, connector: S) -> Self::Service {
        CheckedConnector(connector)
    }
}

#[derive(Clone)]
pub(crate) struct CheckedConnector<S>(S);

impl<S, Target> Service<Target> for CheckedConnector<S>
where
    S: Service<Target, Error = AnyError>,
    S::Response: Send + 'static,
    S::Future: Send + 'static,
{
    type Response = S::Response;
    type Error = AnyError;
    type Future = Pin<Box<dyn Future<Output = Result<S::Response, AnyError>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), AnyError>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, target: Target) -> Self::Future {
        if let Err(refused) = check() {
            return Box::pin(ready(Err::<S::Response, _>(AnyError::from(refused))));
        }
        Box::pin(self.0.call(target))
    }
}

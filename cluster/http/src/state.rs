//! What the handlers of all services share: keys, the log, the clock and limits.

use std::{
    ops::Deref,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use axum::extract::FromRef;
use cluster_log::LogClient;
use platform_auth::Keys;
use proto::{
    application::LimitReached,
    error::{ErrorCode, NodeError},
};
use state_machine::Domain;

use crate::{
    Authenticator, Clock, Error, Provenance,
    idempotency::IdempotencyCache,
    overloaded,
    rate_limit::{Limits, RequestLimiter, RequestLimits},
};

/// What the handlers of all services share. Cheap to clone; one for each node.
#[derive(Clone, Debug)]
pub struct ApiState(Arc<ApiParts>);

/// The contents of [`ApiState`].
#[derive(Debug)]
pub struct ApiParts {
    /// API keys whose tokens are accepted.
    pub keys: Keys,
    /// The limits at the start; `limiter` has those that a reload changes.
    pub limits: Limits,
    /// The configured path under which clients reach the node; empty: the root.
    pub path_prefix: Arc<str>,
    /// The replicated log.
    pub log: LogClient,
    /// Verifies the tokens of clients.
    pub authenticator: Authenticator,
    /// The time by which tokens expire.
    pub clock: Clock,
    /// Limits sockets and joins.
    pub limiter: RequestLimiter,
    /// Limits REST requests, except those of chat.
    pub rest_limiter: RequestLimits,
    /// The responses to requests with an idempotency key, except those of chat.
    pub replays: IdempotencyCache,
    draining: AtomicBool,
    /// The node is being removed from its cluster. Unlike a drain, that can be called off.
    leaving: AtomicBool,
}

impl Deref for ApiState {
    type Target = ApiParts;

    fn deref(&self) -> &ApiParts {
        &self.0
    }
}

impl FromRef<ApiState> for Authenticator {
    fn from_ref(api: &ApiState) -> Self {
        api.authenticator.clone()
    }
}

impl ApiState {
    /// The state of a node that takes new sessions.
    #[must_use]
    pub fn new(
        keys: Keys,
        limits: Limits,
        path_prefix: Arc<str>,
        log: LogClient,
        clock: Clock,
    ) -> Self {
        Self(Arc::new(ApiParts {
            authenticator: Authenticator::for_clients(keys.clone(), log.clone(), clock.clone()),
            limiter: RequestLimiter::new(limits),
            rest_limiter: RequestLimits::default(),
            replays: IdempotencyCache::default(),
            draining: AtomicBool::new(false),
            leaving: AtomicBool::new(false),
            keys,
            limits,
            path_prefix,
            log,
            clock,
        }))
    }

    /// Submits a command for a caller whose grants were checked, and waits for its output. One that
    /// is rejected does not enter the log.
    ///
    /// # Errors
    /// It was rejected, or its outcome is unknown.
    pub async fn submit<D: Domain<Reject: Into<NodeError>>>(
        &self,
        command: &D::Command,
    ) -> Result<D::Output, Error> {
        self.submit_for::<D>(&Provenance::default(), command).await
    }

    /// As [`Self::submit`]. What the command makes ends with the makers behind its request.
    ///
    /// # Errors
    /// As [`Self::submit`].
    pub async fn submit_for<D: Domain<Reject: Into<NodeError>>>(
        &self,
        provenance: &Provenance,
        command: &D::Command,
    ) -> Result<D::Output, Error> {
        let patience = self.limits.answer_after_max;
        let submitted =
            tokio::time::timeout(patience, self.log.submit_screened_for::<D>(provenance, command))
                .await;
        submitted.map_err(|_| overloaded())?.map_err(Error::from).inspect_err(|error| {
            if error.code() == ErrorCode::ApplicationLimitReached
                && let Some(reached) = LimitReached::from_message(&error.to_string())
            {
                cluster_log::count_limit_refusal(&reached);
            }
        })
    }

    /// Refuses new sessions from now on; existing ones stay until the node ends them.
    pub fn begin_drain(&self) {
        self.0.draining.store(true, Ordering::Relaxed);
    }

    /// Refuses new sessions as a draining node does, or takes them again.
    pub fn set_leaving(&self, is_leaving: bool) {
        self.0.leaving.store(is_leaving, Ordering::Relaxed);
    }

    /// Whether new sessions are refused.
    #[must_use]
    pub fn draining(&self) -> bool {
        self.0.draining.load(Ordering::Relaxed) || self.0.leaving.load(Ordering::Relaxed)
    }
}

//! Operators' sign-in by password or OpenID Connect, their roles, and the audit log of who did
//! what.
//!
//! No other service knows of operators. A session's token is no JWT, so every handler refuses it.
//! The middleware in front of all routes looks the session up, holds its role against the route,
//! and only then passes the request on, with a token that never leaves the cluster. For the lower
//! roles it has only the grants of that route. The same middleware writes the audit log.
//!
//! Codemap: `middleware`; `access` which role a route needs; `session` tokens and their look-up;
//! `sign_in`, `accounts` and `first_operator` the endpoints; `oidc` the identity provider's roles;
//! `audit_log` what is recorded, its batches and its endpoint; `titles` what people call ids;
//! `config`.

mod access;
mod accounts;
mod audit_log;
mod config;
mod first_operator;
mod middleware;
mod oidc;
mod session;
mod sign_in;
mod titles;

use std::{fmt, ops::Deref, sync::Arc, time::Duration};

use axum::{Router, extract::FromRef};
use cluster_http::{
    ApiState,
    part::{Hooks, Part, Routes, Stage},
    rate_limit::RequestLimits,
};
use parking_lot::Mutex;
use platform_auth::Reloadable;
use platform_http::{oidc::Provider, password::Hasher};
use platform_runtime::spawn;
use tokio::task::AbortHandle;

pub use self::{
    audit_log::AuditNote,
    config::{ConfigError, OperatorsConfig},
    first_operator::{SETUP_LINK_LIFETIME, setup_secret},
    titles::{TitleKind, TitleLookup},
};
use self::{audit_log::AuditRecorder, config::OidcConfig};

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct OperatorService(Shared);

/// The state of the handlers.
#[derive(Clone)]
struct Shared(Arc<Parts>);

struct Parts {
    api: ApiState,
    session_lifetime: Duration,
    /// Not chat's, so that a rush of users does not keep operators out.
    hasher: Hasher,
    /// Attempts to sign in.
    attempts: RequestLimits,
    provider: Option<Provider>,
    /// The configuration that gives the roles.
    oidc: Reloadable<OidcConfig>,
    /// The task that brings stored roles down to what `oidc` allows.
    demoting: Mutex<Option<AbortHandle>>,
    recorder: Arc<AuditRecorder>,
    title_of: TitleLookup,
}

impl Deref for Shared {
    type Target = Parts;

    fn deref(&self) -> &Parts {
        &self.0
    }
}

impl FromRef<Shared> for ApiState {
    fn from_ref(shared: &Shared) -> Self {
        shared.api.clone()
    }
}

impl OperatorService {
    /// Starts the task that writes the audit log. The identity provider is not contacted.
    ///
    /// # Errors
    /// The system's certificates cannot be read.
    pub fn start(
        config: &OperatorsConfig,
        api: &ApiState,
        title_of: TitleLookup,
    ) -> Result<Self, reqwest::Error> {
        let provider = config.oidc.registration().map(Provider::new).transpose()?;

        let service = Self(Shared(Arc::new(Parts {
            api: api.clone(),
            session_lifetime: Duration::from_hours(config.session_h.into()),
            hasher: Hasher::new(1),
            attempts: RequestLimits::default(),
            provider,
            oidc: Reloadable::new(config.oidc.clone()),
            demoting: Mutex::default(),
            recorder: AuditRecorder::start(api.log.clone(), config.audit_log_retention()),
            title_of,
        })));
        service.demote_outdated();
        Ok(service)
    }

    /// Writes into the audit log which settings a reload has changed. `by` is who asked for it.
    pub fn record_reload(&self, by: &str, changes: &[String]) {
        self.0.recorder.record_reload(by, changes);
    }

    fn demote_outdated(&self) {
        let task = spawn::task(oidc::demote_outdated(self.0.clone()));
        self.replace_demoting(Some(task.abort_handle()));
    }

    fn replace_demoting(&self, task: Option<AbortHandle>) {
        if let Some(earlier) = std::mem::replace(&mut *self.0.demoting.lock(), task) {
            earlier.abort();
        }
    }
}

impl Part for OperatorService {
    type Settings = OperatorsConfig;

    fn routes(&self) -> Routes {
        let all = sign_in::endpoints().merge(accounts::endpoints()).merge(audit_log::endpoints());
        let all = all.merge(first_operator::endpoints()).merge(titles::endpoints());
        Routes::rest(all.with_state(self.0.clone())).with_hooks(self.clone())
    }

    /// Takes who has which role from a new configuration, if that is for the same provider.
    fn reload(&self, config: OperatorsConfig) {
        if config.oidc.issuer == self.0.oidc.get().issuer {
            self.0.oidc.set(config.oidc);
            self.demote_outdated();
        }
    }

    /// Writes the entries of the audit log that wait for their batch.
    async fn stop(&self, stage: Stage) {
        if stage == Stage::Flush {
            self.replace_demoting(None);
            self.0.recorder.flush().await;
        }
    }
}

impl Hooks for OperatorService {
    /// Admits operators by their roles, and records what they do.
    fn guard(&self, routes: Router) -> Router {
        routes.layer(axum::middleware::from_fn_with_state(self.0.clone(), middleware::handle))
    }
}

impl fmt::Debug for OperatorService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OperatorService").finish_non_exhaustive()
    }
}

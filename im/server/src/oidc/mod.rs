//! Logins of accounts at the organisation's OpenID provider.
//!
//! `platform-http` has the protocol, and `state_chat::oidc_bindings` the rows. The result
//! is an ordinary login, but it ends after `session_h`, or when the provider refuses the person
//! or has long stopped confirming them.
//!
//! Codemap: `config` the section, and whom it admits; `names` those of a new account; `rest` the
//! endpoints; `rechecks` the later questions to the provider.

mod config;
mod names;
mod rechecks;
mod rest;

use std::{sync::Arc, time::Duration};

use axum::extract::FromRef;
use cluster_http::{ApiState, endpoint::Endpoints};
use platform_auth::{Reloadable, secret::Secrets};
use platform_http::oidc::Provider;
use platform_runtime::spawn;
use proto::{im::UserId, store::View};
use serde_json::{Value, json};
use state_chat::{oidc_bindings, oidc_bindings::OidcBinding};
use tokio::sync::watch;

pub use self::config::{AccountOidcConfig, AccountOidcError};
use self::rechecks::Rechecker;
use crate::Chat;

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct OidcLogins {
    chat: Chat,
    provider: Option<Arc<Provider>>,
    /// A reload changes only whom it admits.
    config: Reloadable<AccountOidcConfig>,
    /// `None` without a provider, or without `offline_access`.
    rechecker: Option<Rechecker>,
    stop: watch::Sender<()>,
}

impl OidcLogins {
    /// Starts the rechecks. `secrets` seal the provider's refresh tokens, and so must last.
    ///
    /// # Errors
    /// The system's certificates cannot be read.
    pub fn start(
        config: &AccountOidcConfig,
        chat: &Chat,
        secrets: Secrets,
    ) -> Result<Self, reqwest::Error> {
        let provider = config.registration().map(Provider::new).transpose()?.map(Arc::new);
        let reloadable = Reloadable::new(config.clone());
        let rechecker =
            provider.clone().filter(|_| config.offline_access).map(|provider| Rechecker {
                chat: chat.clone(),
                provider,
                client: format!("{} {}", config.issuer, config.client_id),
                config: reloadable.clone(),
                secrets: Reloadable::new(secrets),
            });
        let (stop, stopped) = watch::channel(());
        if let Some(rechecker) = &rechecker {
            spawn::task(rechecker.clone().run(stopped));
        }

        Ok(Self { chat: chat.clone(), provider, config: reloadable, rechecker, stop })
    }

    /// Replaces the secrets that seal refresh tokens.
    pub fn set_secrets(&self, secrets: Secrets) {
        if let Some(rechecker) = &self.rechecker {
            rechecker.secrets.set(secrets);
        }
    }

    /// Waits for the rechecks that are under way.
    pub async fn stop(&self) {
        self.stop.send_replace(());
        self.stop.closed().await;
    }

    /// Takes who is admitted from a new configuration, if that is for the same provider.
    pub fn reload(&self, config: &AccountOidcConfig) {
        if config.issuer == self.config.get().issuer {
            self.config.set(config.clone());
        }
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        rest::endpoints().with_state(self.clone())
    }
}

impl Chat {
    /// How long a login of a provider's account lasts. `is_rechecked` says whether there is a
    /// refresh token with which to ask about its person.
    pub(crate) fn oidc_lifetime(&self, is_rechecked: bool) -> Duration {
        if is_rechecked { self.config.oidc_session } else { self.config.oidc_unchecked_session }
    }
}

impl FromRef<OidcLogins> for Chat {
    fn from_ref(logins: &OidcLogins) -> Self {
        logins.chat.clone()
    }
}

impl FromRef<OidcLogins> for ApiState {
    fn from_ref(logins: &OidcLogins) -> Self {
        logins.chat.shared.clone()
    }
}

/// An account's binding, for the export of its person.
#[must_use]
pub fn personal_data(rows: &dyn View, user: &UserId) -> Value {
    let Some(OidcBinding { person, since }) = oidc_bindings::of_user(rows, user) else {
        return json!({});
    };
    let since = since.0.to_string();
    json!({ "oidc": { "issuer": person.issuer, "subject": person.subject, "since": since } })
}

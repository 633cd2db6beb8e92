//! Logins of accounts at the organisation's OpenID provider.
//!
//! `platform-oidc` has the protocol, and `state_chat_services::oidc_bindings` the rows. The result
//! is an ordinary login, but it ends after `session_h`, so that the provider is asked again.
//!
//! Codemap: `config` the section, and whom it admits; `names` those of a new account; `rest` the
//! endpoints.

mod config;
mod names;
mod rest;

use std::sync::Arc;

use axum::extract::FromRef;
use platform_auth::Reloadable;
use platform_http::{ApiState, endpoint::Endpoints};
use platform_oidc::Provider;
use proto::{im::UserId, store::View};
use serde_json::{Value, json};
use state_chat_services::oidc_bindings::{self, OidcBinding};

pub use self::config::{AccountOidcConfig, AccountOidcError};
use crate::Chat;

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct OidcLogins {
    chat: Chat,
    provider: Option<Arc<Provider>>,
    /// A reload changes only whom it admits.
    config: Reloadable<AccountOidcConfig>,
}

impl OidcLogins {
    /// The provider is not contacted.
    ///
    /// # Errors
    /// The system's certificates cannot be read.
    pub fn new(config: &AccountOidcConfig, chat: &Chat) -> Result<Self, reqwest::Error> {
        let provider = config.registration().map(Provider::new).transpose()?.map(Arc::new);
        Ok(Self { chat: chat.clone(), provider, config: Reloadable::new(config.clone()) })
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

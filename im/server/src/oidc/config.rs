//! The `[chat.oidc]` section of the configuration, and whom it admits.

use std::{fmt, time::Duration};

use platform_http::oidc::{Identity, Registration, names_person, secure_url};
use serde::{Deserialize, Serialize};

/// Thirty days: a phone whose login has ended gets no pushes until its owner logs in again.
const SESSION_H_DEFAULT: u32 = 720;
/// Twelve hours, as for operators: nothing else ends the login of a person who has left.
const UNCHECKED_SESSION_H_DEFAULT: u32 = 12;
/// The longest `session_h`: ten years.
const SESSION_H_MAX: u32 = 87_600;

/// The identity provider of accounts.
#[derive(Clone, Serialize, Deserialize)]
#[serde(default)]
pub struct AccountOidcConfig {
    /// The provider's issuer URL, exactly as it writes it into its tokens. It must be HTTPS,
    /// unless the provider runs on this machine. Accounts are bound to it.
    pub issuer: String,
    /// The id under which the pages are registered at the provider.
    pub client_id: String,
    /// The secret of that client. Empty means a public client.
    pub client_secret: String,
    /// The provider's name on the button of the login form. Empty means the issuer's host.
    pub label: String,
    /// The scopes that are asked for besides `openid`. Some providers need `groups` here.
    pub scopes: Vec<String>,
    /// The claim that lists a person's groups or roles. Dots lead into objects, as in
    /// `realm_access.roles`.
    pub groups_claim: String,
    /// The values of that claim whose people may log in.
    pub groups: Vec<String>,
    /// The domains, such as `example.org`, whose verified e-mail addresses may log in. Subdomains
    /// do not count.
    pub domains: Vec<String>,
    /// Further people who may log in, by their verified e-mail address or their subject. Write
    /// `sub:` before a subject that has an `@`.
    pub users: Vec<String>,
    /// Whether all whom the provider signs in may log in. At a public provider, that is anybody.
    pub everybody: bool,
    /// The hours after which a person must log in at the provider again, from 1 to 87600. If
    /// unset, 720 while Stoa has a refresh token with which to ask about the person, and otherwise
    /// 12.
    pub session_h: Option<u32>,
    /// Whether Stoa gets a refresh token, to ask the provider about each person every hour.
    pub offline_access: bool,
}

impl Default for AccountOidcConfig {
    fn default() -> Self {
        Self {
            issuer: String::new(),
            client_id: String::new(),
            client_secret: String::new(),
            label: String::new(),
            scopes: vec!["email".to_owned(), "profile".to_owned()],
            groups_claim: "groups".to_owned(),
            groups: Vec::new(),
            domains: Vec::new(),
            users: Vec::new(),
            everybody: false,
            session_h: None,
            offline_access: true,
        }
    }
}

impl AccountOidcConfig {
    /// Checks the values, without contacting the provider.
    ///
    /// # Errors
    /// [`AccountOidcError`].
    pub fn check(&self) -> Result<(), AccountOidcError> {
        if let Some(hours) = self.session_h.filter(|hours| !(1..=SESSION_H_MAX).contains(hours)) {
            return Err(AccountOidcError::SessionLength(hours));
        }
        if self.issuer.is_empty() && self.client_id.is_empty() {
            return Ok(());
        }
        secure_url(&self.issuer).ok_or(AccountOidcError::Issuer)?;
        if self.client_id.is_empty() {
            return Err(AccountOidcError::ClientId);
        }

        let is_foreign = |sign: char| sign.is_whitespace() || "@*/:,".contains(sign);
        let is_no_domain =
            |text: &&String| text.is_empty() || text.starts_with('.') || text.contains(is_foreign);
        if let Some(text) = self.domains.iter().find(is_no_domain) {
            return Err(AccountOidcError::Domain(text.clone()));
        }

        let has_list = [&self.groups, &self.domains, &self.users].iter().any(|it| !it.is_empty());
        match (self.everybody, has_list) {
            (false, false) => Err(AccountOidcError::Nobody),
            (true, true) => Err(AccountOidcError::EverybodyAndList),
            (true, false) | (false, true) => Ok(()),
        }
    }

    /// How long a login lasts while the provider is asked about its person.
    #[must_use]
    pub fn session(&self) -> Duration {
        if self.issuer.is_empty() || !self.offline_access {
            // Nobody presents the refresh tokens that are still stored.
            return self.unchecked_session();
        }
        Duration::from_hours(self.session_h.unwrap_or(SESSION_H_DEFAULT).into())
    }

    /// How long a login lasts if there is no refresh token to ask with.
    #[must_use]
    pub fn unchecked_session(&self) -> Duration {
        Duration::from_hours(self.session_h.unwrap_or(UNCHECKED_SESSION_H_DEFAULT).into())
    }

    /// The pages as a client of the provider; `None` if there is no provider.
    pub(super) fn registration(&self) -> Option<Registration> {
        (!self.issuer.is_empty()).then(|| Registration {
            section: "chat.oidc",
            issuer: self.issuer.clone(),
            client_id: self.client_id.clone(),
            client_secret: self.client_secret.clone(),
            label: self.label.clone(),
            scopes: self.scopes.clone(),
            offline_access: self.offline_access,
        })
    }

    /// Whether somebody may log in.
    pub(super) fn admits(&self, identity: &Identity<'_>) -> bool {
        let domain = identity.email.and_then(|email| Some(email.rsplit_once('@')?.1));

        self.everybody
            || identity.groups.iter().flatten().any(|group| self.groups.contains(group))
            || domain.is_some_and(|own| self.domains.iter().any(|it| it.eq_ignore_ascii_case(own)))
            || self.users.iter().any(|user| names_person(user, identity.subject, identity.email))
    }
}

impl fmt::Debug for AccountOidcConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AccountOidcConfig").field("issuer", &self.issuer).finish_non_exhaustive()
    }
}

/// What is wrong with an [`AccountOidcConfig`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AccountOidcError {
    /// The issuer is missing, or no URL that secrets may be sent to.
    #[error("chat.oidc.issuer must be an https URL, or an http URL of this machine")]
    Issuer,
    /// There is an issuer, and no client.
    #[error("chat.oidc.client_id is missing")]
    ClientId,
    /// No address could have this domain.
    #[error("chat.oidc.domains has {0:?}; write each domain alone, as in \"example.org\"")]
    Domain(String),
    /// There is an issuer, and nobody could log in.
    #[error("chat.oidc admits nobody: fill groups, domains or users, or set everybody")]
    Nobody,
    /// The lists look like a restriction, and would be none.
    #[error("chat.oidc.everybody admits all: leave it out, or groups, domains and users")]
    EverybodyAndList,
    /// The length of logins is out of range.
    #[error("chat.oidc.session_h is {0}, allowed are 1 to {SESSION_H_MAX}")]
    SessionLength(u32),
}

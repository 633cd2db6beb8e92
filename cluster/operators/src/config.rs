//! The `[operators]` section of the configuration.

use std::{fmt, time::Duration};

use platform_http::oidc::{Registration, names_person, secure_url};
use serde::{Deserialize, Serialize};
use state_cluster::operators::{ProviderClaims, Role};

/// The longest session: 30 days.
const SESSION_H_MAX: u32 = 720;
/// The longest retention: ten years.
const AUDIT_LOG_DAYS_MAX: u32 = 3_650;

/// Sessions of operators, and the audit log.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct OperatorsConfig {
    /// The hours after which an operator must sign in again, from 1 to 720.
    pub session_h: u32,
    /// The days for which the audit log keeps an action, at most 3650. With 0 the node records
    /// nothing.
    pub audit_log_days: u32,
    /// Sign-in at an OpenID Connect provider is on if its issuer is given.
    pub oidc: OidcConfig,
}

impl Default for OperatorsConfig {
    fn default() -> Self {
        Self { session_h: 12, audit_log_days: 90, oidc: OidcConfig::default() }
    }
}

/// The identity provider.
#[derive(Clone, Serialize, Deserialize)]
#[serde(default)]
pub struct OidcConfig {
    /// The provider's issuer URL, exactly as it writes it into its tokens. It must be HTTPS,
    /// unless the provider runs on this machine.
    pub issuer: String,
    /// The id under which the console is registered at the provider.
    pub client_id: String,
    /// The secret of that client. Empty means a public client.
    pub client_secret: String,
    /// The provider's name on the button of the sign-in page. Empty means the issuer's host.
    pub label: String,
    /// The scopes that are asked for besides `openid`. Some providers need `groups` here.
    pub scopes: Vec<String>,
    /// The claim that lists a person's groups or roles. Dots lead into objects, as in
    /// `realm_access.roles`.
    pub groups_claim: String,
    /// The values of that claim that give each role. The highest role counts.
    pub groups: RoleMembers,
    /// The people who have each role, by their verified e-mail address or their subject. Write
    /// `sub:` before a subject that has an `@`.
    pub users: RoleMembers,
}

impl Default for OidcConfig {
    fn default() -> Self {
        Self {
            issuer: String::new(),
            client_id: String::new(),
            client_secret: String::new(),
            label: String::new(),
            scopes: vec!["email".to_owned(), "profile".to_owned()],
            groups_claim: "groups".to_owned(),
            groups: RoleMembers::default(),
            users: RoleMembers::default(),
        }
    }
}

impl OidcConfig {
    /// The console as a client of the provider; `None` if there is no provider.
    pub(crate) fn registration(&self) -> Option<Registration> {
        (!self.issuer.is_empty()).then(|| Registration {
            section: "operators.oidc",
            issuer: self.issuer.clone(),
            client_id: self.client_id.clone(),
            client_secret: self.client_secret.clone(),
            label: self.label.clone(),
            scopes: self.scopes.clone(),
            offline_access: false,
        })
    }

    /// The role of somebody of whom the provider has said this.
    pub(crate) fn role_of(&self, subject: &str, claims: &ProviderClaims) -> Option<Role> {
        let by_group = self.groups.highest(|group| {
            claims.groups_claim == self.groups_claim && claims.groups.iter().any(|own| own == group)
        });
        let by_name =
            self.users.highest(|user| names_person(user, subject, claims.email.as_deref()));
        by_group.max(by_name)
    }
}

impl fmt::Debug for OidcConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OidcConfig").field("issuer", &self.issuer).finish_non_exhaustive()
    }
}

/// Who has which role.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RoleMembers {
    /// Those who may do everything.
    pub admin: Vec<String>,
    /// Those who may look, and act against people and content.
    pub moderator: Vec<String>,
    /// Those who may look.
    pub viewer: Vec<String>,
}

impl RoleMembers {
    /// The highest role that has a member for which `is_match` holds.
    pub(crate) fn highest(&self, is_match: impl Fn(&str) -> bool) -> Option<Role> {
        let roles = [
            (Role::Admin, &self.admin),
            (Role::Moderator, &self.moderator),
            (Role::Viewer, &self.viewer),
        ];
        let mut roles = roles.into_iter();
        let found = roles.find(|(_, members)| members.iter().any(|member| is_match(member)));
        found.map(|(role, _)| role)
    }
}

/// What is wrong with an [`OperatorsConfig`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    /// The length of sessions is out of range.
    #[error("operators.session_h is {0}, allowed are 1 to {SESSION_H_MAX}")]
    SessionLength(u32),
    /// The retention is out of range.
    #[error("operators.audit_log_days is {0}, allowed are 0 to {AUDIT_LOG_DAYS_MAX}")]
    Retention(u32),
    /// The issuer is missing, or no URL that secrets may be sent to.
    #[error("operators.oidc.issuer must be an https URL, or an http URL of this machine")]
    Issuer,
    /// There is an issuer, and no client.
    #[error("operators.oidc.client_id is missing")]
    ClientId,
    /// There is an issuer, and nobody could sign in.
    #[error("operators.oidc gives nobody a role: fill a list of its groups or users")]
    NoRoles,
}

impl OperatorsConfig {
    /// Checks the values, without contacting the provider.
    ///
    /// # Errors
    /// [`ConfigError`].
    pub fn check(&self) -> Result<(), ConfigError> {
        if !(1..=SESSION_H_MAX).contains(&self.session_h) {
            return Err(ConfigError::SessionLength(self.session_h));
        }
        if self.audit_log_days > AUDIT_LOG_DAYS_MAX {
            return Err(ConfigError::Retention(self.audit_log_days));
        }

        let oidc = &self.oidc;
        if oidc.issuer.is_empty() && oidc.client_id.is_empty() {
            return Ok(());
        }
        secure_url(&oidc.issuer).ok_or(ConfigError::Issuer)?;
        if oidc.client_id.is_empty() {
            return Err(ConfigError::ClientId);
        }
        let any_role = oidc.groups.highest(|_| true).max(oidc.users.highest(|_| true));
        any_role.map(drop).ok_or(ConfigError::NoRoles)
    }

    pub(crate) fn audit_log_retention(&self) -> Duration {
        Duration::from_hours(u64::from(self.audit_log_days) * 24)
    }
}

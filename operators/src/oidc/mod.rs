//! Sign-in at an OpenID provider: the authorization code flow (OpenID Connect Core 1.0 section 3.1)
//! with PKCE (RFC 7636).
//!
//! Nodes keep nothing between the start and the end of a sign-in. The browser keeps one secret, its
//! ticket, from which any node derives state, nonce and code verifier again. The provider's
//! metadata and keys are fetched for each sign-in, which is rare, so they are never stale.
//!
//! Codemap: `provider` the requests; `claims` what is believed of their answers; `roles` what a
//! changed configuration takes away.

mod claims;
mod provider;
mod roles;
#[cfg(test)]
mod tests;

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use platform_auth::secret::Secret;
use platform_http::Error;
use url::Url;

pub use self::claims::{Claims, Expected, verify_id_token};
pub(crate) use self::{
    claims::Person,
    provider::Provider,
    roles::{RoleRules, demote, demote_outdated},
};

/// The length of [`crate::session::random_secret`].
const TICKET_BYTES: usize = 43;
/// The longest URL of the console.
const REDIRECT_URL_BYTES_MAX: usize = 1_024;

/// The values that bind the provider's answer to the browser that started the sign-in.
pub(crate) struct Ticket {
    pub(crate) state: String,
    nonce: String,
    code_verifier: String,
    redirect_url: String,
}

impl Ticket {
    /// The provider decides which redirect URLs it accepts, so the page may name its own.
    pub(crate) fn new(secret: &str, redirect_url: &str) -> Result<Self, Error> {
        if secret.len() != TICKET_BYTES {
            return Err(Error::field("ticket", "it is not the one that the start returned"));
        }
        if redirect_url.len() > REDIRECT_URL_BYTES_MAX || Url::parse(redirect_url).is_err() {
            let cause = format!("it must be a URL of at most {REDIRECT_URL_BYTES_MAX} bytes");
            return Err(Error::field("redirectUrl", cause));
        }

        let secret = Secret::from(secret);
        let derive =
            |purpose: &str| URL_SAFE_NO_PAD.encode(secret.mac(purpose, &[redirect_url.as_bytes()]));
        Ok(Self {
            state: derive("oidc state"),
            nonce: derive("oidc nonce"),
            code_verifier: derive("oidc code verifier"),
            redirect_url: redirect_url.to_owned(),
        })
    }

    /// The challenge of the method `S256` (RFC 7636 section 4.2).
    fn code_challenge(&self) -> String {
        URL_SAFE_NO_PAD.encode(crate::session::sha256(&self.code_verifier))
    }
}

//! The values that bind the provider's answer to the browser that started the sign-in.

use aws_lc_rs::digest::{SHA256, digest};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use platform_auth::secret::Secret;
use proto::error::{ErrorCode, NodeError};
use url::Url;

use crate::Error;

/// The length of a ticket's secret: 256 bits in Base64.
const SECRET_BYTES: usize = 43;
/// The longest URL of a page.
const REDIRECT_URL_BYTES_MAX: usize = 1_024;

/// Who signs in. Each has its own state, nonce and code verifier, so that a sign-in which was
/// started for one cannot be finished for the other, even if both use one client of the provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// An operator, to the console.
    Operator,
    /// A user, to an account.
    Account,
}

/// What follows from the secret that a browser keeps while it is at the provider.
pub struct Ticket {
    pub(crate) state: String,
    pub(crate) nonce: String,
    pub(crate) code_verifier: String,
    pub(crate) redirect_url: String,
}

impl Ticket {
    /// The ticket of a new sign-in, and its secret. The provider decides which redirect URLs it
    /// accepts, so the page may name its own.
    ///
    /// # Errors
    /// `redirect_url` is no URL, or too long.
    pub fn issue(purpose: Purpose, redirect_url: &str) -> Result<(Self, String), Error> {
        let secret = URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>());
        Ok((Self::derive(purpose, &secret, redirect_url)?, secret))
    }

    /// The ticket of a browser that is back from the provider with `state`.
    ///
    /// # Errors
    /// A value is malformed, or `state` is that of another sign-in.
    pub fn presented(
        purpose: Purpose,
        secret: &str,
        redirect_url: &str,
        state: &str,
    ) -> Result<Self, Error> {
        let ticket = Self::derive(purpose, secret, redirect_url)?;
        if state != ticket.state {
            let message = "the provider's answer is for a sign-in that this browser did not start";
            return Err(NodeError::new(ErrorCode::SignInRefused, message).into());
        }
        Ok(ticket)
    }

    /// The challenge of the method `S256` (RFC 7636 section 4.2).
    pub(crate) fn code_challenge(&self) -> String {
        URL_SAFE_NO_PAD.encode(digest(&SHA256, self.code_verifier.as_bytes()))
    }

    fn derive(purpose: Purpose, secret: &str, redirect_url: &str) -> Result<Self, Error> {
        if secret.len() != SECRET_BYTES {
            return Err(Error::field("ticket", "it is not the one that the start returned"));
        }
        if redirect_url.len() > REDIRECT_URL_BYTES_MAX || Url::parse(redirect_url).is_err() {
            let cause = format!("it must be a URL of at most {REDIRECT_URL_BYTES_MAX} bytes");
            return Err(Error::field("redirectUrl", cause));
        }

        // Any node may finish a sign-in, so these texts must not change between releases.
        let prefix = match purpose {
            Purpose::Operator => "oidc",
            Purpose::Account => "account oidc",
        };
        let secret = Secret::from(secret);
        let derive = |name: &str| {
            let mac = secret.mac(&format!("{prefix} {name}"), &[redirect_url.as_bytes()]);
            URL_SAFE_NO_PAD.encode(mac)
        };
        Ok(Self {
            state: derive("state"),
            nonce: derive("nonce"),
            code_verifier: derive("code verifier"),
            redirect_url: redirect_url.to_owned(),
        })
    }
}

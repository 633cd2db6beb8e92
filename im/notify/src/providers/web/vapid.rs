//! Our identity towards push services (RFC 8292): the key, the contact, and the signed token.

use std::time::Duration;

use aws_lc_rs::{
    agreement::{ECDH_P256, PrivateKey},
    encoding::{AsDer, Pkcs8V1Der},
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use platform_auth::secret::Secret;
use proto::time::LogTime;
use serde_json::json;
use url::Url;

use crate::providers::{ConfigError, WebConfig, config::invalid, target::base64_bytes};

/// How long a token is valid: half of what is allowed, which leaves room for a wrong clock.
const VALID_FOR: Duration = Duration::from_hours(12);
/// The contact if there is no better one. Some services refuse a token without any.
const NO_CONTACT: &str = "mailto:push@example.com";

/// The application server's key pair and contact.
pub(crate) struct Vapid {
    key: EncodingKey,
    /// In base64url.
    pub(crate) public_key: String,
    contact: Option<String>,
}

impl Vapid {
    pub(crate) fn new(config: &WebConfig, seed: &[u8; 32]) -> Result<Self, ConfigError> {
        // One value in four billion is no scalar of the curve.
        let derived = |round: u8| key_pair(&Secret::from(seed).mac("vapid", &[&[round]]));
        let pair = match config.vapid_key.trim() {
            "" => (0..=u8::MAX).find_map(derived),
            text => base64_bytes(text).as_ref().and_then(key_pair),
        };
        let (key, public_key) = pair.ok_or_else(|| {
            invalid("web.vapid_key", "is not a private key of 32 bytes in base64")
        })?;
        Ok(Self { key, public_key, contact: contact(config.contact.trim())? })
    }

    /// The claim `sub` for a subscription that `page` made.
    pub(crate) fn subject(&self, page: &str) -> String {
        let origin = || Some(public_https(page)?.origin().ascii_serialization());
        self.contact.clone().or_else(origin).unwrap_or_else(|| NO_CONTACT.to_owned())
    }

    /// The header `Authorization` for a service's origin.
    pub(crate) fn authorization(
        &self,
        origin: &str,
        subject: &str,
        now: LogTime,
    ) -> Option<String> {
        let claims = json!({ "aud": origin, "exp": (now + VALID_FOR).as_secs(), "sub": subject });
        let token =
            jsonwebtoken::encode(&Header::new(Algorithm::ES256), &claims, &self.key).ok()?;
        Some(format!("vapid t={token}, k={}", self.public_key))
    }
}

fn key_pair(scalar: &[u8; 32]) -> Option<(EncodingKey, String)> {
    let private = PrivateKey::from_private_key(&ECDH_P256, scalar).ok()?;
    let der = AsDer::<Pkcs8V1Der<'static>>::as_der(&private).ok()?;
    let public = URL_SAFE_NO_PAD.encode(private.compute_public_key().ok()?);
    Some((EncodingKey::from_ec_der(der.as_ref()), public))
}

/// Apple refuses contacts with spaces, brackets or a host without a dot.
fn contact(text: &str) -> Result<Option<String>, ConfigError> {
    if text.is_empty() {
        return Ok(None);
    }
    if let Some(url) = public_https(text) {
        return Ok(Some(url.into()));
    }
    let has_scheme = text.get(..7).is_some_and(|start| start.eq_ignore_ascii_case("mailto:"));
    let address = text.get(if has_scheme { 7 } else { 0 }..).unwrap_or_default().trim();
    let is_address =
        address.split_once('@').is_some_and(|(to, at)| !to.is_empty() && at.contains('.'))
            && address.bytes().all(|byte| byte.is_ascii_graphic() && !b"<>:/".contains(&byte));
    let cause = "is neither an e-mail address nor an https URL of a public host";
    is_address
        .then(|| Some(format!("mailto:{address}")))
        .ok_or_else(|| invalid("web.contact", cause))
}

fn public_https(text: &str) -> Option<Url> {
    let url = Url::parse(text).ok().filter(|url| url.scheme() == "https")?;
    url.domain().is_some_and(|name| name.contains('.')).then_some(url)
}

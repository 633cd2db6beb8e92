//! The provider token. Apple refuses one that is an hour old, and a new one within 20 minutes of
//! the team's last.

use std::time::Duration;

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use parking_lot::{Mutex, MutexGuard};
use platform_auth::secret::Secret;
use proto::time::LogTime;
use serde_json::json;

use crate::providers::{
    ApnsConfig, ApnsToken, ConfigError,
    config::{self, invalid},
};

const RENEW_AFTER: Duration = Duration::from_mins(50);
const RENEW_NOT_BEFORE: Duration = Duration::from_mins(20);

/// The signing key, and the token in use.
pub(crate) struct Tokens {
    key: EncodingKey,
    key_id: String,
    team_id: String,
    /// Tells this key's tokens from those of an earlier configuration.
    fingerprint: [u8; 32],
    current: Mutex<Option<Signed>>,
}

/// A token.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Signed {
    pub(crate) jwt: String,
    issued_at: LogTime,
}

impl Tokens {
    pub(crate) fn new(config: &ApnsConfig) -> Result<Self, ConfigError> {
        if config.key_file.is_empty() {
            return Err(invalid("apns.key_file", "is missing"));
        }
        let (key_id, team_id) =
            (id("apns.key_id", &config.key_id)?, id("apns.team_id", &config.team_id)?);
        let pem = config::read("apns.key_file", &config.key_file)?;
        let unusable = || invalid("apns.key_file", "is not a P-256 key in PKCS #8 (a .p8 file)");
        let key = EncodingKey::from_ec_pem(pem.as_bytes()).map_err(|_| unusable())?;
        let base64: String = pem.split_whitespace().collect();
        let fingerprint =
            Secret::from(base64).mac("apns", &[key_id.as_bytes(), team_id.as_bytes()]);
        let tokens = Self { key, key_id, team_id, fingerprint, current: Mutex::default() };
        tokens.sign(LogTime(0)).ok_or_else(unusable)?;
        Ok(tokens)
    }

    /// The token to use at `now`.
    pub(crate) fn at(&self, now: LogTime) -> Option<Signed> {
        let mut current = self.current();
        if current.as_ref().is_none_or(|token| now.since(token.issued_at) >= RENEW_AFTER) {
            *current = self.sign(now);
        }
        current.clone()
    }

    /// Replaces a token that Apple calls expired. False: it is too young, so a clock is wrong.
    pub(crate) fn replace(&self, expired: &Signed, now: LogTime) -> bool {
        let mut current = self.current();
        if current.as_ref() == Some(expired) && now.since(expired.issued_at) >= RENEW_NOT_BEFORE {
            *current = self.sign(now);
        }
        current.as_ref() != Some(expired)
    }

    pub(crate) fn export(&self, now: LogTime) -> Option<ApnsToken> {
        let Signed { jwt, issued_at } = self.at(now)?;
        Some(ApnsToken { issued_at, secret: [&self.fingerprint, jwt.as_bytes()].concat() })
    }

    pub(crate) fn import(&self, token: &ApnsToken) {
        let jwt = token.secret.strip_prefix(&self.fingerprint).map(str::from_utf8);
        let mut current = self.current();
        if let Some(Ok(jwt)) = jwt
            && current.as_ref().is_none_or(|own| own.issued_at <= token.issued_at)
        {
            *current = Some(Signed { jwt: jwt.to_owned(), issued_at: token.issued_at });
        }
    }

    fn sign(&self, now: LogTime) -> Option<Signed> {
        let header = Header { kid: Some(self.key_id.clone()), ..Header::new(Algorithm::ES256) };
        let claims = json!({ "iss": self.team_id, "iat": now.as_secs() });
        let jwt = jsonwebtoken::encode(&header, &claims, &self.key).ok()?;
        Some(Signed { jwt, issued_at: now })
    }

    fn current(&self) -> MutexGuard<'_, Option<Signed>> {
        self.current.lock()
    }
}

fn id(key: &'static str, text: &str) -> Result<String, ConfigError> {
    let id = text.trim().to_ascii_uppercase();
    let is_id = id.len() == 10 && id.bytes().all(|byte| byte.is_ascii_alphanumeric());
    is_id.then_some(id).ok_or_else(|| invalid(key, "is not 10 letters and digits"))
}

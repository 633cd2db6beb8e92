//! Chat authentication: access tokens issued at login, and tokens that back ends sign with an API
//! key.
//!
//! [`Tokens::verify`] is pure: time is an argument.

use aws_lc_rs::{digest, hmac};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use cluster_http::{Error, Provenance, provenance_from_text, provenance_to_text};
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header, Validation};
use platform_auth::{
    AuthError, KeyGrant, Keys, LEEWAY_S, TOKEN_BYTES_MAX, lineage::OperatorSource,
};
use proto::{
    id::ApplicationName,
    im::{
        account::RefreshHash,
        id::{DeviceId, SessionId, UserId},
    },
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use state_chat::model::command::Actor;

use super::config::Secret;

#[cfg(test)]
mod tests;

/// The issuer of our own tokens.
const ISSUER: &str = "stoa.im";

/// What an access token of ours says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Access {
    /// The account.
    pub user: UserId,
    /// The installation.
    pub device: DeviceId,
    pub login: SessionId,
    /// The account's epoch.
    pub epoch: u32,
    /// The API key or the operator that has made the login, if no password has.
    pub provenance: Provenance,
}

/// The authenticated caller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Bearer {
    /// A user.
    User(User),
    /// A back end or an administrator.
    Backend(Option<ApplicationName>),
}

/// Who has vouched for a bearer. The token of a login has neither key nor operator.
#[derive(Clone, Debug, Default)]
pub struct TokenOrigin {
    /// The API key that has signed the token.
    pub key: Option<String>,
    /// The operator whose session the token stands for.
    pub operator: Option<OperatorSource>,
    /// Those with whom all ends that the bearer makes. For a login, those who have made it.
    pub provenance: Provenance,
}

/// A user with a good token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// The account.
    pub user: UserId,
    /// The installation, if the token says.
    pub device: Option<DeviceId>,
    /// The login, if there was one.
    pub login: Option<SessionId>,
    /// The account's epoch, if the token says.
    pub epoch: Option<u32>,
    /// When a token without an epoch was issued, in seconds since 1970, if it says so.
    pub issued_at_s: Option<u64>,
    /// When the token ends, in seconds since 1970.
    pub expires_at_s: u64,
}

impl User {
    /// The actor for commands to the node.
    #[must_use]
    pub fn actor(&self) -> Actor {
        Actor::User { user: self.user.clone(), session: self.login, epoch: self.epoch }
    }
}

/// Signs and checks.
pub struct Tokens {
    /// `None`: the secret is empty.
    signs: Option<EncodingKey>,
    /// The current key first, then earlier ones.
    checks: Vec<DecodingKey>,
    follows: hmac::Key,
    keys: Keys,
}

#[derive(Serialize, Deserialize)]
struct Claims {
    iss: String,
    sub: String,
    did: String,
    sid: String,
    epoch: u32,
    iat: u64,
    exp: u64,
    /// The provenance of the login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    by: Option<String>,
}

/// Read before the signature is checked, trusted for nothing but the choice of the key.
#[derive(Deserialize)]
struct Issuer {
    #[serde(default)]
    iss: String,
}

impl Tokens {
    /// Signs with `secret`, and accepts tokens of API keys as well.
    #[must_use]
    pub fn new(secret: &Secret, keys: Keys) -> Self {
        let signs = EncodingKey::from_secret(secret.bytes()).ok();
        let checks = Vec::from_iter(DecodingKey::from_secret(secret.bytes()));
        let follows = hmac::Key::new(hmac::HMAC_SHA256, secret.bytes());
        Self { signs, checks, follows, keys }
    }

    /// Also accepts access tokens that were signed with `earlier` secrets.
    #[must_use]
    pub fn accepting(mut self, earlier: &[Secret]) -> Self {
        self.checks.extend(earlier.iter().flat_map(|it| DecodingKey::from_secret(it.bytes())));
        self
    }

    /// Derives refresh tokens from `lasting`, so that a refresh which is repeated after the
    /// signing secret has changed gets the same token.
    #[must_use]
    pub fn refreshing_by(self, lasting: &Secret) -> Self {
        Self { follows: hmac::Key::new(hmac::HMAC_SHA256, lasting.bytes()), ..self }
    }

    /// An access token.
    ///
    /// # Errors
    /// [`Error::Internal`] when it cannot be encoded.
    pub fn sign(&self, access: &Access, now_s: u64, exp: u64) -> Result<String, Error> {
        let claims = Claims {
            iss: ISSUER.to_owned(),
            sub: access.user.to_string(),
            did: access.device.to_string(),
            sid: access.login.to_string(),
            epoch: access.epoch,
            iat: now_s,
            exp,
            by: (!access.provenance.is_empty()).then(|| provenance_to_text(&access.provenance)),
        };
        let key = self.signs.as_ref().ok_or(Error::Internal)?;
        jsonwebtoken::encode(&Header::new(Algorithm::HS256), &claims, key)
            .map_err(|_| Error::Internal)
    }

    /// Derives the random part of the next refresh token: the same on every node, and unpredictable
    /// from the previous token alone.
    #[must_use]
    pub fn after(&self, refresh: &str) -> String {
        let text = format!("after {refresh}");
        URL_SAFE_NO_PAD.encode(hmac::sign(&self.follows, text.as_bytes()))
    }

    /// Verifies a token and returns its bearer. Only the node knows whether the login is still
    /// active.
    ///
    /// # Errors
    /// [`Error::Auth`], or [`Error::GrantMissing`] for tokens of API keys that are not for chat.
    pub fn verify(&self, token: &str, now_s: u64) -> Result<Bearer, Error> {
        self.verify_with(token, now_s, |_| Ok(Provenance::default())).map(|(bearer, _)| bearer)
    }

    /// As [`Self::verify`], with a further check of a back end's claims, which tells their
    /// provenance. It also returns the origin.
    ///
    /// # Errors
    /// As [`Self::verify`], or that of `check_backend`.
    pub fn verify_with(
        &self,
        token: &str,
        now_s: u64,
        check_backend: impl FnOnce(&platform_auth::Claims) -> Result<Provenance, Error>,
    ) -> Result<(Bearer, TokenOrigin), Error> {
        if token.is_empty() {
            return Err(AuthError::Missing.into());
        }
        if token.len() > TOKEN_BYTES_MAX {
            return Err(AuthError::Malformed.into());
        }
        let issuer: Issuer = jsonwebtoken::dangerous::insecure_decode_claims(token)
            .map_err(|_| AuthError::Malformed)?;
        if issuer.iss == ISSUER {
            let (user, provenance) = self.verify_own(token, now_s)?;
            return Ok((Bearer::User(user), TokenOrigin { provenance, ..TokenOrigin::default() }));
        }
        let claims = self.keys.verify(token, now_s)?;
        let operator = claims.token.lineage().and_then(|lineage| lineage.operator);
        let provenance = Provenance::of_key(&claims.key);
        let origin = TokenOrigin { key: Some(claims.key.clone()), operator, provenance };
        // The subject of a back end's token is not a user: `as` names the user.
        if claims.token.flag("imAdmin") {
            let origin = TokenOrigin { provenance: check_backend(&claims)?, ..origin };
            return Ok((Bearer::Backend(claims.application), origin));
        }
        let user = match &claims.identity {
            Some(identity) => {
                let no_id =
                    |error| AuthError::Claim(format!("sub is not a valid user id: {error}"));
                Some(UserId::try_from(identity.as_str()).map_err(no_id)?)
            }
            None => None,
        };
        if !claims.token.flag("im") {
            claims.check_not_withheld(KeyGrant::ImAdmin)?;
            return Err(Error::GrantMissing("im"));
        }
        let text = |name: &str| claims.token.other.get(name).and_then(Value::as_str);
        let device = text("did").map(DeviceId::try_from).transpose();
        let epoch = claims.token.other.get("epoch").and_then(Value::as_u64);
        let epoch = epoch.and_then(|epoch| u32::try_from(epoch).ok());
        // Issuers often date `nbf` back, which must not void a token made after a revocation.
        let issued_at_s = claims.token.iat_s().or_else(|| claims.token.issued_at_s());
        let user = User {
            user: user.ok_or(Error::IdentityMissing)?,
            device: device
                .map_err(|error| AuthError::Claim(format!("did is not a valid id: {error}")))?,
            login: None,
            epoch,
            issued_at_s: issued_at_s.filter(|_| epoch.is_none()),
            expires_at_s: claims.expires_at_s,
        };
        Ok((Bearer::User(user), origin))
    }

    fn verify_own(&self, token: &str, now_s: u64) -> Result<(User, Provenance), Error> {
        let decode = |key| jsonwebtoken::decode::<Claims>(token, key, &validation());
        let (current, earlier) = self.checks.split_first().ok_or(Error::Internal)?;
        let claims = decode(current)
            .or_else(|error| earlier.iter().find_map(|key| decode(key).ok()).ok_or(error))
            .map_err(|error| match error.kind() {
                jsonwebtoken::errors::ErrorKind::InvalidSignature => AuthError::Forged,
                jsonwebtoken::errors::ErrorKind::InvalidAlgorithm
                | jsonwebtoken::errors::ErrorKind::InvalidAlgorithmName => AuthError::Algorithm,
                _ => AuthError::Malformed,
            })?
            .claims;
        if now_s > claims.exp.saturating_add(LEEWAY_S) {
            return Err(AuthError::Expired.into());
        }
        if claims.iat > now_s.saturating_add(LEEWAY_S) {
            return Err(AuthError::NotYetValid.into());
        }
        let provenance =
            claims.by.as_deref().map_or_else(|| Some(Provenance::default()), provenance_from_text);
        let user = User {
            user: UserId::try_from(claims.sub).map_err(|_| AuthError::Malformed)?,
            device: Some(DeviceId::try_from(claims.did).map_err(|_| AuthError::Malformed)?),
            login: Some(super::requests::session(&claims.sid).map_err(|_| AuthError::Malformed)?),
            epoch: Some(claims.epoch),
            issued_at_s: None,
            expires_at_s: claims.exp,
        };
        Ok((user, provenance.ok_or(AuthError::Malformed)?))
    }
}

/// Signature only: validity in time is ours, because the library reads the clock itself.
fn validation() -> Validation {
    let mut validation = Validation::new(Algorithm::HS256);
    validation.validate_exp = false;
    validation.validate_nbf = false;
    validation.validate_aud = false;
    validation.required_spec_claims.clear();
    validation
}

impl std::fmt::Debug for Tokens {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Tokens(..)")
    }
}

/// What is stored of a refresh token: it is random, so that one pass of SHA-256 is enough.
#[must_use]
pub fn refresh_hash(token: &str) -> RefreshHash {
    let hash = digest::digest(&digest::SHA256, token.as_bytes());
    let mut bytes = [0; 32];
    bytes.copy_from_slice(hash.as_ref());
    RefreshHash(bytes)
}

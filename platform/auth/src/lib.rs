//! API keys, the access tokens that they sign (JWTs with HS256), and the secrets that all nodes
//! share.
//!
//! [`Keys::verify`] is pure: time is an argument. It is the only way to obtain [`Claims`] from
//! untrusted input.
//!
//! Codemap: [`Keys`] and [`Token`]; `jwt` and `written_claims` read what issuers write;
//! [`KeyGrants`] what a key may sign; [`KeyHistory`] rotation; [`secret`] sealed values;
//! [`stream_keys`] the sealed keys of egress and ingress; [`Reloadable`] settings that change while
//! they are read; [`lineage`] what a token was derived from; [`invite_link`] one link for many
//! people; [`viewing`] what the tokens of a stream's viewers end with; [`KeyOwner`] applications;
//! [`StoredSecrets`] the keys that the cluster stores; [`guessing`] weak secrets and passwords.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use proto::error::ErrorCode;

use self::{jwt::UnverifiedJwt, written_claims::WrittenClaims};

mod applications;
mod claims;
// Not behind a feature, with which the crate and its users would be compiled twice.
#[doc(hidden)]
pub mod fixtures;
pub mod guessing;
mod invalid_claim;
pub mod invite_link;
mod jwt;
mod key_grants;
mod key_settings;
pub mod lineage;
mod reloadable;
mod rotation;
pub mod secret;
mod stored_keys;
pub mod stream_keys;
pub mod surrogates;
#[cfg(test)]
mod tests;
pub mod viewing;
mod written_claims;

pub use applications::KeyOwner;
pub use claims::{Claims, Description, RoomConfig, Token, VideoGrant};
pub use key_grants::{
    INVITED_CLAIM, JOB_CLAIM, KeyGrant, KeyGrants, REMINDS_CLAIM, SESSION_CLAIM, WATCHES_CLAIM,
};
pub use key_settings::{KeyGrantsError, KeySettings};
pub use reloadable::Reloadable;
pub use rotation::{KeyHistory, KeySnapshot};
pub use stored_keys::StoredSecrets;

/// Longest token that is looked at, in bytes. It holds the largest metadata and attributes of a
/// participant, encoded.
pub const TOKEN_BYTES_MAX: usize = 1024 * 1024;

/// Allowed clock skew of issuers, in seconds, as in comparable servers.
pub const LEEWAY_S: u64 = 60;

/// Why a token was not accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AuthError {
    /// No token was sent.
    #[error("no access token was sent")]
    Missing,
    /// Not a signed JWT, or too long.
    #[error("invalid token: not a signed JWT of at most 1 MiB")]
    Malformed,
    /// A claim has a value that it cannot have. Holds its name and what it is.
    #[error("invalid token: the claim {0}")]
    Claim(String),
    /// The algorithm is not HS256.
    #[error("invalid token: only HS256 signatures are accepted")]
    Algorithm,
    /// The `exp` claim is absent.
    #[error("invalid token: it has no expiry")]
    NoExpiry,
    /// The issuer is none of the configured keys.
    #[error("invalid token: unknown API key")]
    UnknownKey,
    /// The signature does not match the issuer's secret.
    #[error("invalid token: the signature does not match its API key")]
    Forged,
    /// Past its `exp`.
    #[error("invalid token: it has expired")]
    Expired,
    /// Before its `nbf`.
    #[error("invalid token: it is not valid yet")]
    NotYetValid,
    /// Its participant was removed from its room.
    #[error("the participant was removed from the room, and the token revoked")]
    Revoked,
    /// It is a viewer's pass, and its broadcast has ended.
    #[error("the broadcast that this pass is for has ended")]
    OffAir,
    /// It is an agent's, whose job has ended.
    #[error("the job of this agent is over")]
    JobOver,
    /// It is an invite link that has ended, or has come through one.
    #[error("the invite link has expired or was revoked, or whoever made it was removed")]
    LinkEnded,
    /// It was given to an account that has since been disabled or logged out.
    #[error("the account of this token was disabled, or its login has ended")]
    AccountEnded,
    /// It is for a breakout room that its participant no longer belongs to.
    #[error("the breakout room has ended, or the participant was moved out of it")]
    LeftBreakout,
    /// It needs a grant that its API key may not sign.
    #[error("permission denied: the API key {key:?} may not sign {grant}")]
    KeyNotPermitted {
        /// The API key.
        key: String,
        grant: KeyGrant,
    },
    /// It names a room or a user outside its key's application.
    #[error("permission denied: with this API key, the claim {claim} must begin with {prefix}")]
    NameNotOwned {
        /// The claim with that name.
        claim: &'static str,
        /// What the application's names begin with.
        prefix: String,
    },
    /// The cluster does not have its key's application yet.
    #[error("the application of this API key is not registered yet; the status says why")]
    ApplicationPending,
    /// Its key's application is suspended or deleted.
    #[error("the application of this API key is suspended or deleted")]
    ApplicationSuspended,
}

impl AuthError {
    /// The stable code.
    #[must_use]
    pub const fn code(&self) -> ErrorCode {
        match self {
            Self::Missing => ErrorCode::TokenMissing,
            Self::Malformed | Self::Claim(_) | Self::Algorithm | Self::NoExpiry => {
                ErrorCode::TokenMalformed
            }
            Self::UnknownKey => ErrorCode::TokenUnknownKey,
            Self::Forged => ErrorCode::TokenForged,
            Self::Expired
            | Self::NotYetValid
            | Self::Revoked
            | Self::LinkEnded
            | Self::AccountEnded
            | Self::LeftBreakout
            | Self::JobOver
            | Self::OffAir => ErrorCode::TokenExpired,
            Self::KeyNotPermitted { .. } => ErrorCode::KeyNotPermitted,
            Self::NameNotOwned { .. } => ErrorCode::NameNotOwned,
            Self::ApplicationPending => ErrorCode::FeatureNotYet,
            Self::ApplicationSuspended => ErrorCode::ApplicationSuspended,
        }
    }
}

/// A token could not be signed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SignError {
    /// No such API key is configured, or none at all.
    #[error("no such API key is configured")]
    UnknownKey,
    /// The key that was named may not sign this grant, or no key may sign the whole token.
    #[error("the API key may not sign {0}; see key_grants")]
    NotPermitted(KeyGrant),
    /// The claims could not be encoded.
    #[error("the claims cannot be encoded")]
    Encoding,
}

/// The API keys with their secrets and grants. Clones share them.
#[derive(Clone, Default)]
pub struct Keys(Reloadable<KeySet>, Reloadable<RetiredSecrets>);

/// The secrets that only open sealed values.
#[derive(Clone, Default)]
struct RetiredSecrets {
    /// Those of revoked keys, by name.
    revoked: BTreeMap<String, String>,
    /// All that keys of the files have had, each after its key's name.
    of_files: Vec<(String, String)>,
}

/// API keys by name.
type KeySet = BTreeMap<String, ApiKey>;

#[derive(Clone)]
struct ApiKey {
    secret: String,
    grants: KeyGrants,
    owner: Option<KeyOwner>,
    /// Where Stoa has the choice, the key with the lowest rank signs, and among equals the first
    /// by name. A new key so does not take over from an older one.
    rank: usize,
    /// The secret that a stored key began with.
    first_secret: Option<String>,
    /// The secrets before its rotations, each with the Unix time in seconds until which it holds.
    previous: Vec<(String, u64)>,
    /// When this node last accepted it, in the same unit; 0: never.
    used_at_s: Arc<AtomicU64>,
}

impl ApiKey {
    fn new(secret: String, grants: KeyGrants) -> Self {
        let used_at_s = Arc::default();
        Self {
            secret,
            grants,
            owner: None,
            rank: 0,
            first_secret: None,
            previous: Vec::new(),
            used_at_s,
        }
    }
}

impl fmt::Debug for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.get().keys()).finish()
    }
}

impl<K: Into<String>, S: Into<String>> FromIterator<(K, S)> for Keys {
    fn from_iter<I: IntoIterator<Item = (K, S)>>(pairs: I) -> Self {
        let pairs = pairs.into_iter();
        Self::with_grants(pairs.map(|(key, secret)| (key.into(), secret.into(), KeyGrants::All)))
    }
}

impl Keys {
    /// Keys from their names, their secrets and what they may sign.
    pub fn with_grants(keys: impl IntoIterator<Item = (String, String, KeyGrants)>) -> Self {
        let keys = keys.into_iter().map(|(key, secret, grants)| (key, ApiKey::new(secret, grants)));
        Self::of(keys.collect())
    }

    fn of(keys: KeySet) -> Self {
        Self(Reloadable::new(keys), Reloadable::default())
    }

    /// Whether no key is configured; every token is then refused.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.get().is_empty()
    }

    /// Replaces the keys, in all clones. Their last uses stay.
    pub fn set(&self, keys: &Self) {
        let (before, mut after) = (self.0.get(), KeySet::clone(&keys.0.get()));
        for (name, key) in &mut after {
            if let Some(known) = before.get(name) {
                key.used_at_s = Arc::clone(&known.used_at_s);
            }
        }
        self.1.set(RetiredSecrets::clone(&keys.1.get()));
        self.0.set(after);
    }

    /// A copy that lacks the key which would sign `token`, if another one may sign it.
    #[must_use]
    pub fn without_signer_of(&self, token: &Token) -> Option<Self> {
        let mut keys = KeySet::clone(&self.0.get());
        keys.remove(&self.signer_of(token)?);
        let (_, next) = signer_of(&keys, token)?;
        let may_sign = next.grants.excess(token).next().is_none();
        may_sign.then(|| Self::of(keys))
    }

    /// Whether `key` is configured.
    #[must_use]
    pub fn contains(&self, key: &str) -> bool {
        self.0.get().contains_key(key)
    }

    /// The present secret of `key`, for signatures that are not tokens.
    #[must_use]
    pub fn secret(&self, key: &str) -> Option<String> {
        self.0.get().get(key).map(|key| key.secret.clone())
    }

    /// The grants that `key` may sign.
    #[must_use]
    pub fn grants_of(&self, key: &str) -> Option<KeyGrants> {
        self.0.get().get(key).map(|key| key.grants.clone())
    }

    /// Checks that `key` may use a grant, for signatures that are not tokens.
    ///
    /// # Errors
    /// [`AuthError::UnknownKey`] or [`AuthError::KeyNotPermitted`].
    pub fn require_grant(&self, key: &str, grant: KeyGrant) -> Result<(), AuthError> {
        let keys = self.0.get();
        let known = keys.get(key).ok_or(AuthError::UnknownKey)?;
        known.check_owner()?;
        if known.grants.allows(grant) {
            return Ok(());
        }
        Err(AuthError::KeyNotPermitted { key: key.to_owned(), grant })
    }

    /// The names of the keys, in order. Those of applications come last.
    #[must_use]
    pub fn names(&self) -> Vec<String> {
        let keys = self.0.get();
        let mut names: Vec<String> = keys.keys().cloned().collect();
        names.sort_by_key(|name| keys.get(name).and_then(ApiKey::application).is_some());
        names
    }

    /// Checks a token and returns what it claims, defaults filled in. `now_unix_s` is wall time in
    /// seconds.
    ///
    /// # Errors
    /// [`AuthError`], in this order: shape, issuer, algorithm and signature, validity in time, then
    /// what the issuer may sign.
    pub fn verify(&self, token: &str, now_unix_s: u64) -> Result<Claims, AuthError> {
        if token.is_empty() {
            return Err(AuthError::Missing);
        }
        if token.len() > TOKEN_BYTES_MAX {
            return Err(AuthError::Malformed);
        }
        let jwt = UnverifiedJwt::split(token)?;
        let issuer = jwt.issuer()?;
        let keys = self.0.get();
        let key @ ApiKey { secret, grants, .. } = keys.get(&issuer).ok_or(AuthError::UnknownKey)?;
        let mut written = jwt.verify::<WrittenClaims>(secret);
        for previous in key.previous_at(now_unix_s) {
            if matches!(written, Err(AuthError::Forged)) {
                written = jwt.verify(previous);
            }
        }
        let mut token = written?.into_token()?;

        token.exp = token.exp.map(claims::in_seconds);
        let expires_at_s = token.exp.ok_or(AuthError::NoExpiry)?;
        if now_unix_s > expires_at_s.saturating_add(LEEWAY_S) {
            return Err(AuthError::Expired);
        }
        if token.nbf.is_some_and(|nbf| nbf > now_unix_s.saturating_add(LEEWAY_S)) {
            return Err(AuthError::NotYetValid);
        }

        if let Some(grant) = grants.refusal(&token) {
            return Err(AuthError::KeyNotPermitted { key: issuer, grant });
        }
        key.check_owner()?;
        key.check_names(&token)?;
        key.used_at_s.fetch_max(now_unix_s, Ordering::Relaxed);
        let withheld = grants.withhold(&mut token);
        let application = key.application().cloned();
        Ok(Claims { withheld, application, ..Claims::new(issuer, expires_at_s, token) })
    }

    /// The first key that may sign all grants of a token, else the first of all. The keys of an
    /// application come first for its own names, and not at all for others.
    #[must_use]
    pub fn signer_of(&self, token: &Token) -> Option<String> {
        signer_of(&self.0.get(), token).map(|(name, _)| name.clone())
    }

    /// Signs `token` with `key`, or with the first key that may sign all its grants; `iss` is set
    /// to it.
    ///
    /// # Errors
    /// [`SignError::UnknownKey`] when the key is not configured; [`SignError::NotPermitted`] when
    /// the token would be refused; [`SignError::Encoding`] when signing fails.
    pub fn sign(&self, key: Option<&str>, token: &Token) -> Result<String, SignError> {
        sign(&self.0.get(), key, token)
    }
}

fn signer_of<'a>(keys: &'a KeySet, token: &Token) -> Option<(&'a String, &'a ApiKey)> {
    let may_sign_all = |(_, key): &(&String, &ApiKey)| key.grants.excess(token).next().is_none();
    let is_candidate = |key: &ApiKey| key.owner.is_none() || key.is_of_owner(token);
    let candidates = keys.iter().filter(|(_, key)| is_candidate(key));
    // Of equal ones, `min_by_key` takes the first.
    let order = |(_, key): &(&String, &ApiKey)| (key.owner.is_none(), key.rank);
    candidates
        .clone()
        .filter(may_sign_all)
        .min_by_key(order)
        .or_else(|| candidates.min_by_key(order))
}

fn sign(keys: &KeySet, key: Option<&str>, token: &Token) -> Result<String, SignError> {
    let (name, ApiKey { secret, grants, .. }) = match key {
        Some(key) => keys.get_key_value(key),
        None => signer_of(keys, token),
    }
    .ok_or(SignError::UnknownKey)?;
    if let Some(grant) = grants.refusal(token) {
        return Err(SignError::NotPermitted(grant));
    }
    encode(name, secret, token)
}

fn encode(name: &str, secret: &str, token: &Token) -> Result<String, SignError> {
    let token = Token { iss: name.to_owned(), ..token.clone() };
    let key = EncodingKey::from_secret(secret.as_bytes()).map_err(|_| SignError::Encoding)?;
    jsonwebtoken::encode(&Header::new(Algorithm::HS256), &token, &key)
        .map_err(|_| SignError::Encoding)
}

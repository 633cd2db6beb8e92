//! Stateless credentials (draft-uberti-behave-turn-rest) and nonces, which any node can check.

use std::{net::SocketAddr, sync::Arc};

use aws_lc_rs::{constant_time::verify_slices_are_equal, hmac};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use md5::{Digest as _, Md5};
use parking_lot::{RwLock, RwLockReadGuard};
use proto::time::LogTime;

use super::{
    refusal::Refusal,
    stun::{Key, Message, attribute},
};

/// The authentication realm.
pub const REALM: &str = "stoa";
const NONCE_LIFETIME_S: u64 = 3_600;
/// Key rotations that an allocation outlives.
const EARLIER_SECRETS_MAX: usize = 8;

/// A username and its password.
#[derive(Clone)]
pub struct Credentials {
    /// `expiry:participant`, with the expiry in Unix seconds.
    pub username: String,
    /// The username's HMAC in Base64.
    pub password: String,
}

impl Credentials {
    /// The key for MESSAGE-INTEGRITY.
    #[must_use]
    pub fn key(&self, realm: &str) -> Key {
        Md5::digest(format!("{}:{realm}:{}", self.username, self.password)).into()
    }
}

/// The authenticated sender of a request.
pub(super) struct User<'a> {
    pub(super) participant: &'a str,
    pub(super) is_expired: bool,
    pub(super) key: Key,
}

/// The keys that one secret gives.
#[derive(Clone, Debug)]
struct DerivedKeys {
    passwords: hmac::Key,
    tags: hmac::Key,
    /// Its credentials count as expired: they keep allocations, but make none.
    is_revoked: bool,
}

impl DerivedKeys {
    fn new(secret: &[u8]) -> Self {
        let root = hmac::Key::new(hmac::HMAC_SHA256, secret);
        let derive = |algorithm, purpose: &str| {
            hmac::Key::new(algorithm, hmac::sign(&root, purpose.as_bytes()).as_ref())
        };
        Self {
            passwords: derive(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, "stoa turn passwords"),
            tags: derive(hmac::HMAC_SHA256, "stoa turn tags"),
            is_revoked: false,
        }
    }

    fn credentials(&self, username: String) -> Credentials {
        let password = STANDARD.encode(hmac::sign(&self.passwords, username.as_bytes()));
        Credentials { username, password }
    }

    fn is_same(&self, other: &Self) -> bool {
        hmac::sign(&self.tags, &[]).as_ref() == hmac::sign(&other.tags, &[]).as_ref()
    }
}

#[derive(Debug)]
struct KeyRing {
    current: DerivedKeys,
    earlier: Vec<DerivedKeys>,
}

/// Issues and checks credentials and nonces. Clones share their keys.
#[derive(Clone, Debug)]
pub struct Authenticator(Arc<RwLock<KeyRing>>);

impl Authenticator {
    /// Derives its keys from a secret that all nodes share.
    #[must_use]
    pub fn new(secret: &[u8]) -> Self {
        let ring = KeyRing { current: DerivedKeys::new(secret), earlier: Vec::new() };
        Self(Arc::new(RwLock::new(ring)))
    }

    /// Issues with the first of `secrets`, and revokes the earlier ones that are not among them.
    pub fn rotate(&self, secrets: &[String]) {
        let valid: Vec<_> = secrets.iter().map(|text| DerivedKeys::new(text.as_bytes())).collect();
        let Some(next) = valid.first() else { return };
        let KeyRing { current, earlier } = &mut *self.0.write();
        earlier.insert(0, std::mem::replace(current, next.clone()));
        earlier.retain(|keys| !keys.is_same(next));
        earlier.truncate(EARLIER_SECRETS_MAX);
        for keys in earlier {
            keys.is_revoked = !valid.iter().any(|valid| valid.is_same(keys));
        }
    }

    /// Credentials that count against the quota of `participant`. Usernames travel in clear text,
    /// so they hold a pseudonym.
    #[must_use]
    pub fn issue(&self, participant: &str, expiry: LogTime) -> Credentials {
        let pseudonym = self.tag(&format!("participant {participant}"));
        self.ring().current.credentials(format!("{}:{pseudonym}", expiry.as_secs()))
    }

    /// A nonce for one client address. Echoing it proves that the address is not spoofed.
    #[must_use]
    pub fn nonce(&self, client: SocketAddr, now: LogTime) -> String {
        self.nonce_until(client, now.as_secs() + NONCE_LIFETIME_S)
    }

    /// Checks a signed request (RFC 8489 section 9.2.4).
    pub(super) fn verify<'a>(
        &self,
        request: &Message<'a>,
        client: SocketAddr,
        now: LogTime,
    ) -> Result<User<'a>, Refusal> {
        let text = |kind| str::from_utf8(request.get(kind)?).ok();
        let [Some(username), Some(nonce), Some(_)] =
            [attribute::USERNAME, attribute::NONCE, attribute::REALM].map(text)
        else {
            return Err(Refusal::Malformed);
        };
        let (expiry_s, participant) = split_expiry(username).ok_or(Refusal::Username)?;
        let (key, is_revoked) = self.signing_key(request, username).ok_or(Refusal::Password)?;
        let is_fresh = split_expiry(nonce).is_some_and(|(until_s, _)| {
            let expected = self.nonce_until(client, until_s);
            now.as_secs() < until_s
                && verify_slices_are_equal(expected.as_bytes(), nonce.as_bytes()).is_ok()
        });
        let user = User { participant, is_expired: is_revoked || expiry_s <= now.as_secs(), key };
        is_fresh.then_some(user).ok_or(Refusal::StaleNonce)
    }

    fn ring(&self) -> RwLockReadGuard<'_, KeyRing> {
        self.0.read()
    }

    /// The key that signed a request, and whether its secret is revoked.
    fn signing_key(&self, request: &Message<'_>, username: &str) -> Option<(Key, bool)> {
        let ring = self.ring();
        std::iter::once(&ring.current).chain(&ring.earlier).find_map(|keys| {
            let key = keys.credentials(username.to_owned()).key(REALM);
            request.verify(&key).then_some((key, keys.is_revoked))
        })
    }

    fn nonce_until(&self, client: SocketAddr, until_s: u64) -> String {
        format!("{until_s}:{}", self.tag(&format!("nonce {until_s} {client}")))
    }

    /// 96 bits of an HMAC in Base64.
    fn tag(&self, text: &str) -> String {
        let mut tag = STANDARD.encode(hmac::sign(&self.ring().current.tags, text.as_bytes()));
        tag.truncate(16);
        tag
    }
}

fn split_expiry(text: &str) -> Option<(u64, &str)> {
    let (expiry, rest) = text.split_once(':')?;
    Some((expiry.parse().ok()?, rest))
}

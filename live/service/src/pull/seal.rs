//! Encryption of the secrets of pulls, so that rows and backups do not show them.
//!
//! AES-256-GCM with a random nonce, under a key that HKDF-SHA256 derives from an API secret. The
//! stream's name is authenticated too, so a value opens only for its own pull.

use std::collections::BTreeMap;

use aws_lc_rs::{
    aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey},
    hkdf::{HKDF_SHA256, Salt},
};
use platform_auth::Reloadable;
use serde::{Deserialize, Serialize};

/// Separates these keys from every other use of the secrets. Stored values depend on it.
const SALT: &[u8] = b"stoa pull 1";

/// An encrypted text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Sealed {
    /// The API key whose secret opens it.
    pub(super) api_key: String,
    nonce: [u8; NONCE_LEN],
    ciphertext: Vec<u8>,
}

/// One encryption key for each API key of this node. After them come those of the secrets that
/// keys of the files have had, so that their pulls go on.
pub(super) struct SealingKeys(Reloadable<Vec<SealingKey>>);

#[derive(Clone)]
struct SealingKey {
    api_key: String,
    bytes: [u8; 32],
    is_retired: bool,
}

impl SealingKeys {
    pub(super) fn derive(secrets: &BTreeMap<String, String>) -> Self {
        let keys = Self(Reloadable::default());
        keys.rotate(secrets, &[]);
        keys
    }

    pub(super) fn rotate(&self, secrets: &BTreeMap<String, String>, earlier: &[(String, String)]) {
        let derive = |api_key: &String, secret: &String, is_retired: bool| {
            let (mut key, salt) = ([0; 32], Salt::new(HKDF_SHA256, SALT));
            let secret = salt.extract(secret.as_bytes());
            secret.expand(&[api_key.as_bytes()], &AES_256_GCM).ok()?.fill(&mut key).ok()?;
            Some(SealingKey { api_key: api_key.clone(), bytes: key, is_retired })
        };
        let current = secrets.iter().filter_map(|(api_key, secret)| derive(api_key, secret, false));
        let retired = earlier.iter().filter_map(|(api_key, secret)| derive(api_key, secret, true));
        self.0.set(current.chain(retired).collect());
    }

    /// `None`: this node lacks the API key.
    pub(super) fn seal(&self, api_key: &str, stream: &str, text: &str) -> Option<Sealed> {
        self.try_each(api_key, |key| {
            let mut ciphertext = text.as_bytes().to_vec();
            let nonce = key.seal_in_place_append_tag(Aad::from(stream), &mut ciphertext).ok()?;
            Some(Sealed { api_key: api_key.to_owned(), nonce: *nonce.as_ref(), ciphertext })
        })
        .map(|(sealed, _)| sealed)
    }

    /// `None`: this node lacks the API key, or has another secret for it.
    pub(super) fn open(&self, stream: &str, sealed: &Sealed) -> Option<String> {
        self.decrypt(stream, sealed).map(|(text, _)| text)
    }

    /// Whether only a retired secret opens it.
    pub(super) fn is_retired(&self, stream: &str, sealed: &Sealed) -> bool {
        self.decrypt(stream, sealed).is_some_and(|(_, is_retired)| is_retired)
    }

    fn decrypt(&self, stream: &str, sealed: &Sealed) -> Option<(String, bool)> {
        self.try_each(&sealed.api_key, |key| {
            let mut bytes = sealed.ciphertext.clone();
            let nonce = Nonce::assume_unique_for_key(sealed.nonce);
            let text = key.open_in_place(nonce, Aad::from(stream), &mut bytes).ok()?;
            String::from_utf8(text.to_vec()).ok()
        })
    }

    /// The first result with a key of that name, and whether the key is retired.
    fn try_each<T>(
        &self,
        api_key: &str,
        work: impl Fn(RandomizedNonceKey) -> Option<T>,
    ) -> Option<(T, bool)> {
        let keys = self.0.get();
        let mut named = keys.iter().filter(|key| key.api_key == api_key);
        named.find_map(|key| {
            Some((work(RandomizedNonceKey::new(&AES_256_GCM, &key.bytes).ok()?)?, key.is_retired))
        })
    }
}

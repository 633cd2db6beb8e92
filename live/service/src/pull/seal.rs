//! Encryption of the secrets of pulls, so that rows and backups do not show them.
//!
//! AES-256-GCM with a random nonce, under a key that HKDF-SHA256 derives from an API secret. The
//! stream's name is authenticated too, so a value opens only for its own pull.

use std::collections::BTreeMap;

use aws_lc_rs::{
    aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey},
    hkdf::{HKDF_SHA256, Salt},
};
use serde::{Deserialize, Serialize};

/// Separates these keys from every other use of the secrets. Stored values depend on it.
const SALT: &[u8] = b"stoa pull 1";

/// An encrypted text.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Sealed {
    /// The API key whose secret opens it.
    pub(super) api_key: String,
    nonce: [u8; NONCE_LEN],
    ciphertext: Vec<u8>,
}

/// One encryption key for each API key of this node.
pub(super) struct SealingKeys(BTreeMap<String, RandomizedNonceKey>);

impl SealingKeys {
    pub(super) fn derive(secrets: &BTreeMap<String, String>) -> Self {
        let derive = |(api_key, secret): (&String, &String)| {
            let (mut key, salt) = ([0; 32], Salt::new(HKDF_SHA256, SALT));
            let secret = salt.extract(secret.as_bytes());
            secret.expand(&[api_key.as_bytes()], &AES_256_GCM).ok()?.fill(&mut key).ok()?;
            Some((api_key.clone(), RandomizedNonceKey::new(&AES_256_GCM, &key).ok()?))
        };
        Self(secrets.iter().filter_map(derive).collect())
    }

    /// `None`: this node lacks the API key.
    pub(super) fn seal(&self, api_key: &str, stream: &str, text: &str) -> Option<Sealed> {
        let (key, mut ciphertext) = (self.0.get(api_key)?, text.as_bytes().to_vec());
        let nonce = key.seal_in_place_append_tag(Aad::from(stream), &mut ciphertext).ok()?;
        Some(Sealed { api_key: api_key.to_owned(), nonce: *nonce.as_ref(), ciphertext })
    }

    /// `None`: this node lacks the API key, or has another secret for it.
    pub(super) fn open(&self, stream: &str, sealed: &Sealed) -> Option<String> {
        let (key, mut bytes) = (self.0.get(&sealed.api_key)?, sealed.ciphertext.clone());
        let nonce = Nonce::assume_unique_for_key(sealed.nonce);
        let text = key.open_in_place(nonce, Aad::from(stream), &mut bytes).ok()?;
        String::from_utf8(text.to_vec()).ok()
    }
}

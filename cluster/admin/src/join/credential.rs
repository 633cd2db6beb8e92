//! Join tokens, and proofs of the shared secret.

use std::str::FromStr;

use anyhow::{Context as _, anyhow, ensure};
use aws_lc_rs::{
    digest, hmac,
    signature::{ED25519, Ed25519KeyPair, KeyPair as _, UnparsedPublicKey},
};
use cluster_mesh::join::ChannelBinding;

const TOKEN_PREFIX: &str = "stoa1";
/// Whoever answers at a peer's address gets a proof, and can try guesses against it offline.
const SECRET_BYTES_MIN: usize = 32;

/// How a token's holder shows it to a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TokenKind {
    /// It sends the secret, as programs without `Rule::PinnedKeys` expect.
    Sent,
    /// It signs the TLS session with a key that follows from the secret. A removed node can pose as
    /// a member with the CA's key, and must not get the token that way.
    Signing,
}

impl TokenKind {
    /// What such a token says about the CA whose certificate has this SHA-256. The kind is part of
    /// it, so that no server can choose the weaker one.
    pub(crate) fn authority(self, fingerprint: [u8; 32]) -> [u8; 32] {
        match self {
            Self::Sent => fingerprint,
            Self::Signing => sha256(&[&b"stoa-signing-token"[..], &fingerprint].concat()),
        }
    }
}

/// A join token: `stoa1.<digest of the CA certificate>.<id>.<secret>`, in hexadecimal.
#[derive(Clone, PartialEq, Eq)]
pub struct Token {
    pub(crate) authority: [u8; 32],
    pub(crate) id: [u8; 4],
    pub(crate) secret: [u8; 16],
}

impl Token {
    /// Its kind, if it is of the CA with this DER certificate.
    pub(crate) fn kind_under(&self, authority: &[u8]) -> Option<TokenKind> {
        let fingerprint = sha256(authority);
        let kinds = [TokenKind::Sent, TokenKind::Signing];
        kinds.into_iter().find(|kind| kind.authority(fingerprint) == self.authority)
    }

    /// What the cluster stores to recognise it: the secret's SHA-256, or the public key.
    pub(crate) fn verifier(&self, kind: TokenKind) -> anyhow::Result<[u8; 32]> {
        Ok(match kind {
            TokenKind::Sent => sha256(&self.secret),
            TokenKind::Signing => array(self.signing_key()?.public_key().as_ref()),
        })
    }

    /// The signature of a [`TokenKind::Signing`] token for one TLS session.
    pub(crate) fn sign(&self, binding: ChannelBinding) -> anyhow::Result<Vec<u8>> {
        Ok(self.signing_key()?.sign(&statement(Side::Client, binding)).as_ref().to_vec())
    }

    fn signing_key(&self) -> anyhow::Result<Ed25519KeyPair> {
        let seed = sha256(&[&b"stoa-token-key"[..], &self.secret].concat());
        Ed25519KeyPair::from_seed_unchecked(&seed).map_err(|_| anyhow!("the token gives no key"))
    }

    /// Its text, including the secret.
    #[must_use]
    pub fn reveal(&self) -> String {
        format!(
            "{TOKEN_PREFIX}.{}.{}.{}",
            hex::encode(self.authority),
            hex::encode(self.id),
            hex::encode(self.secret)
        )
    }
}

impl FromStr for Token {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let text = trimmed(text).to_ascii_lowercase();
        let parts: Vec<&str> = text.splitn(4, '.').collect();
        let read = || {
            let [TOKEN_PREFIX, authority, id, secret] = parts[..] else { return None };
            Some(Self { authority: unhex(authority)?, id: unhex(id)?, secret: unhex(secret)? })
        };
        read().context("this is not a whole join token: `stoa cluster token` prints one line that begins with stoa1")
    }
}

/// Whether the token with the public `key` has signed this TLS session.
pub(crate) fn is_signed(key: &[u8; 32], binding: ChannelBinding, signature: &[u8]) -> bool {
    let key = UnparsedPublicKey::new(&ED25519, key);
    key.verify(&statement(Side::Client, binding), signature).is_ok()
}

/// Who gives a proof, so that none can be reflected.
#[derive(Clone, Copy)]
pub(crate) enum Side {
    Client = 1,
    Server = 2,
}

/// The secret that all nodes are configured with. It is never sent.
#[derive(Clone)]
pub(crate) struct SharedSecret(Box<hmac::Key>);

impl SharedSecret {
    pub(crate) fn prove(&self, side: Side, binding: ChannelBinding) -> [u8; 32] {
        array(hmac::sign(&self.0, &statement(side, binding)).as_ref())
    }

    pub(crate) fn verify(&self, side: Side, binding: ChannelBinding, proof: &[u8; 32]) -> bool {
        hmac::verify(&self.0, &statement(side, binding), proof).is_ok()
    }
}

impl FromStr for SharedSecret {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let text = trimmed(text);
        ensure!(
            text.len() >= SECRET_BYTES_MIN,
            "the secret has {} bytes, fewer than {SECRET_BYTES_MIN}; `openssl rand -hex 32` makes a good one",
            text.len()
        );
        Ok(Self(Box::new(hmac::Key::new(hmac::HMAC_SHA256, text.as_bytes()))))
    }
}

fn statement(side: Side, binding: ChannelBinding) -> Vec<u8> {
    [&b"stoa-join/1"[..], &[side as u8], &binding.0].concat()
}

fn trimmed(text: &str) -> &str {
    text.trim_start_matches('\u{feff}').trim()
}

fn array(digest: &[u8]) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes.copy_from_slice(digest);
    bytes
}

pub(crate) fn sha256(bytes: &[u8]) -> [u8; 32] {
    array(digest::digest(&digest::SHA256, bytes).as_ref())
}

pub(crate) fn random<const N: usize>() -> anyhow::Result<[u8; N]> {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| anyhow!("the system gives no random bytes"))?;
    Ok(bytes)
}

pub(crate) fn unhex<const N: usize>(text: &str) -> Option<[u8; N]> {
    hex::decode(text).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use cluster_mesh::join::ChannelBinding;

    use super::{SharedSecret, Side, Token, TokenKind, is_signed, sha256};

    #[test]
    fn a_signing_token_keeps_its_kind_and_its_signature_holds_for_one_session() {
        let authority = TokenKind::Signing.authority(sha256(b"ca"));
        let token = Token { authority, id: [1; 4], secret: [2; 16] };
        assert_eq!(token.kind_under(b"ca"), Some(TokenKind::Signing));
        assert_eq!(token.kind_under(b"another ca"), None);

        let key = token.verifier(TokenKind::Signing).unwrap();
        let session = ChannelBinding([1; 32]);
        let signature = token.sign(session).unwrap();
        assert!(is_signed(&key, session, &signature));
        assert!(!is_signed(&key, ChannelBinding([2; 32]), &signature));

        let guessed = Token { secret: [3; 16], ..token };
        assert!(!is_signed(&key, session, &guessed.sign(session).unwrap()));
    }

    #[test]
    fn a_token_survives_an_editor_but_not_a_cut() {
        let token = Token { authority: [0xab; 32], id: [1; 4], secret: [0xcd; 16] };
        let text = token.reveal();
        assert!(format!("\u{feff}{}\r\n", text.to_uppercase()).parse::<Token>().unwrap() == token);
        assert!((0..text.len()).all(|length| text[..length].parse::<Token>().is_err()));
    }

    #[test]
    fn a_proof_holds_for_one_secret_side_and_session() {
        let [secret, other] =
            ["a", "b"].map(|text| text.repeat(32).parse::<SharedSecret>().unwrap());
        let session = ChannelBinding([1; 32]);
        let proof = secret.prove(Side::Client, session);
        assert!(secret.verify(Side::Client, session, &proof));
        assert!(!other.verify(Side::Client, session, &proof));
        assert!(!secret.verify(Side::Server, session, &proof));
        assert!(!secret.verify(Side::Client, ChannelBinding([2; 32]), &proof));
    }
}

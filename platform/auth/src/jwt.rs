//! The compact form of a JWT (RFC 7515 section 7.1), signed with HS256.
//!
//! The library that signs tokens does not read them: it refuses headers and texts that LiveKit's
//! server takes.

use aws_lc_rs::hmac;
use base64::{
    Engine as _,
    alphabet::URL_SAFE,
    engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig},
};
use serde::{Deserialize, de::DeserializeOwned};

use super::{AuthError, claims, surrogates::replace_lone_surrogates};

/// Tokens that are put together by hand often keep their padding.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &URL_SAFE,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// A token whose signature is not checked yet.
pub(super) struct UnverifiedJwt<'a> {
    /// Header and payload, as they were signed.
    signed: &'a str,
    header: &'a str,
    payload: Vec<u8>,
    signature: &'a str,
}

#[derive(Deserialize)]
struct Header {
    alg: String,
}

/// The claim that selects the secret. Nothing else of an unverified payload is kept.
#[derive(Deserialize)]
struct Issuer {
    #[serde(default, deserialize_with = "claims::name")]
    #[serde(alias = "Iss", alias = "iSs", alias = "isS", alias = "ISs")]
    #[serde(alias = "IsS", alias = "iSS", alias = "ISS")]
    iss: String,
}

impl<'a> UnverifiedJwt<'a> {
    pub(super) fn split(token: &'a str) -> Result<Self, AuthError> {
        let (signed, signature) = token.rsplit_once('.').ok_or(AuthError::Malformed)?;
        let (header, payload) = signed.rsplit_once('.').ok_or(AuthError::Malformed)?;
        Ok(Self { signed, header, payload: decode(payload)?, signature })
    }

    /// The API key that it claims to be signed with.
    pub(super) fn issuer(&self) -> Result<String, AuthError> {
        parse::<Issuer>(&self.payload).map(|issuer| issuer.iss)
    }

    /// The payload, if it is signed with `secret`.
    pub(super) fn verify<T: DeserializeOwned>(&self, secret: &str) -> Result<T, AuthError> {
        let header: Header = parse(&decode(self.header)?)?;
        if header.alg != "HS256" {
            return Err(AuthError::Algorithm);
        }

        let key = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
        hmac::verify(&key, self.signed.as_bytes(), &decode(self.signature)?)
            .map_err(|_| AuthError::Forged)?;
        parse(&self.payload)
    }
}

fn decode(part: &str) -> Result<Vec<u8>, AuthError> {
    BASE64.decode(part).map_err(|_| AuthError::Malformed)
}

/// Reads JSON. As in Go, what is no Unicode becomes U+FFFD: issuers cut names in the middle of a
/// letter.
fn parse<T: DeserializeOwned>(json: &[u8]) -> Result<T, AuthError> {
    let parsed = serde_json::from_slice(json).or_else(|_| {
        let text = String::from_utf8_lossy(json);
        serde_json::from_slice(&replace_lone_surrogates(text.as_bytes()))
    });
    parsed.map_err(|_| AuthError::Malformed)
}

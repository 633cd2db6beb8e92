//! The signature of webhooks and callbacks, as LiveKit's receivers check it.

use aws_lc_rs::digest::{SHA256, digest};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use platform_auth::{Keys, SignError, Token};
use proto::time::LogTime;

/// How long a signature is valid.
const SIGNATURE_SECS: u64 = 300;

/// A token over the body's hash, for `Authorization` without `Bearer`. Without `api_key` the first
/// key signs.
///
/// # Errors
/// There is no such key.
pub fn sign(
    keys: &Keys,
    api_key: Option<&str>,
    body: &[u8],
    now: LogTime,
) -> Result<String, SignError> {
    let token = Token {
        nbf: Some(now.as_secs()),
        exp: Some(now.as_secs().saturating_add(SIGNATURE_SECS)),
        sha256: Some(STANDARD.encode(digest(&SHA256, body))),
        ..Token::default()
    };
    keys.sign(api_key, &token)
}

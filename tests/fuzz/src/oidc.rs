//! Fuzz target for what an identity provider sends.

use platform_http::oidc::{Expected, verify_id_token};

const EXPECTED: Expected<'static> = Expected {
    issuer: "https://id.example.org",
    client_id: "stoa",
    nonce: "once",
    now_s: 1_800_000_000,
};

/// An ID token, and on the next line the keys of a JWK set.
pub fn id_token(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let (token, keys) = text.split_once('\n').unwrap_or((text, ""));
    let keys: Vec<serde_json::Value> = serde_json::from_str(keys).unwrap_or_default();

    if let Ok(claims) = verify_id_token(token, &keys, EXPECTED) {
        assert!(claims.get("nonce").is_some_and(|nonce| *nonce == EXPECTED.nonce));
    }
}

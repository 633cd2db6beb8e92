//! Password hashes that back ends import.

use platform_http::password::PasswordHash;
use proto::im::account::CREDENTIAL_BYTES_MAX;

/// A hash of any scheme. One that is accepted fits its row.
pub fn hash(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    if PasswordHash::parse(&text).is_ok() {
        assert!(text.len() <= CREDENTIAL_BYTES_MAX, "the hash is too long to be stored");
    }
}

//! The viewer whom a signature names. Pure.
//!
//! The claim follows the MD5 in `txSecret`, so that players and pages pass it on as they do any
//! signature. The MD5 covers it, so it can be neither changed nor cut off.

use platform_auth::secret::Secret;
use proto::time::LogTime;

use crate::api::Error;

/// Longest id of a viewer, in bytes.
const VIEWER_BYTES_MAX: usize = 256;
/// Hexadecimal digits of an MD5, and of a viewer's digest.
const DIGEST_DIGITS: usize = 32;
/// Hexadecimal digits of a time in milliseconds. The number is fixed, because the signed text does
/// not mark where the claim ends.
const TIME_DIGITS: usize = 12;

/// Whose a signature is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ViewerClaim {
    /// From [`digest_of`].
    pub(crate) digest: String,
    /// The viewer's last revocation when it was signed. A later one ends it.
    pub(crate) seen: LogTime,
}

impl ViewerClaim {
    /// The MD5 and the claim of a `txSecret` that has both.
    pub(crate) fn split(secret: &str) -> Option<(&str, Self)> {
        let (md5, claim) = secret.split_at_checked(DIGEST_DIGITS)?;
        let (digest, seen) = claim.split_at_checked(DIGEST_DIGITS)?;
        let seen = u64::from_str_radix(seen, 16).ok().filter(|_| seen.len() == TIME_DIGITS)?;
        Some((md5, Self { digest: digest.into(), seen: LogTime(seen) }))
    }

    /// What is signed in place of the asset's id. No id has a dot.
    pub(crate) fn signed_name(&self, asset: &str) -> String {
        format!("{asset}.{}", self.digits())
    }

    /// Adds it to the query that signs its [`Self::signed_name`].
    pub(crate) fn add_to(&self, query: &str) -> String {
        query.replacen("&txTime=", &format!("{}&txTime=", self.digits()), 1)
    }

    fn digits(&self) -> String {
        format!("{}{:0TIME_DIGITS$x}", self.digest, self.seen.0)
    }
}

/// What stands for a viewer in URLs and rows, since the id may be an email address. It has no key,
/// because a revocation must outlast every change of keys.
pub(crate) fn digest_of(viewer: &str) -> Result<String, Error> {
    if !(1..=VIEWER_BYTES_MAX).contains(&viewer.len()) {
        return Err(Error::field(
            "viewer",
            format_args!("must have 1 to {VIEWER_BYTES_MAX} bytes"),
        ));
    }

    let mut digest = hex::encode(Secret::from("stoa").mac("library viewer", &[viewer.as_bytes()]));
    digest.truncate(DIGEST_DIGITS);
    Ok(digest)
}

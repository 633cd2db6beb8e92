//! The guard against server-side request forgery, for the endpoints that clients register.

use platform_outbound::Reach;
use url::Url;

pub(super) const PRIVATE: &str =
    "is on this machine or a private network; push.private_networks allows it";

/// Checks what a client's URL shows without a lookup. The error is the rest of a sentence.
pub(crate) fn check_url(url: &Url, private_networks: bool) -> Result<(), &'static str> {
    if Reach::direct(private_networks).check_literal(url).is_err() {
        Err(PRIVATE)
    } else if url.scheme() != "https" && !(private_networks && url.scheme() == "http") {
        Err("is not an https URL")
    } else if !url.username().is_empty() || url.password().is_some() {
        Err("holds a user name or password")
    } else {
        Ok(())
    }
}

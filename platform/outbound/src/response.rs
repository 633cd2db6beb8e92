//! Reads what another server has answered.

use std::time::Duration;

use reqwest::{Response, header::RETRY_AFTER};

/// The whole body of a response. `None`: it has more than `bytes_max`.
///
/// # Errors
/// The body breaks off.
pub async fn read_body(
    mut response: Response,
    bytes_max: usize,
) -> reqwest::Result<Option<Vec<u8>>> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        if body.len() + chunk.len() > bytes_max {
            return Ok(None);
        }
        body.extend_from_slice(&chunk);
    }
    Ok(Some(body))
}

/// The pause that `Retry-After` asks for, if it is in seconds (RFC 9110 section 10.2.3).
#[must_use]
pub fn retry_after(response: &Response) -> Option<Duration> {
    response.headers().get(RETRY_AFTER)?.to_str().ok()?.parse().ok().map(Duration::from_secs)
}

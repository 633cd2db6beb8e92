//! Which responses a client may stop reading for long.
//!
//! A player reads a file or a segment only as fast as it plays, and may ask for the next one early.
//! A live stream or a socket that is not read is of no use to its client, and holds a seat.

use std::time::Duration;

use axum::{
    body::HttpBody as _,
    http::{StatusCode, header::CONTENT_LENGTH},
    response::Response,
};
use platform_runtime::descriptors::SendTimeout;

/// A shorter body fits into the client's receive window, whether it is read or not.
const DOWNLOAD_BYTES_MIN: u64 = 16 << 10;

/// Whether a response has a known length that a client may not take at once.
pub(crate) fn is_download(response: &Response) -> bool {
    length(response).is_some_and(|bytes| bytes >= DOWNLOAD_BYTES_MIN)
}

/// Gives an HTTP/1 connection the timeout for a response. A short one changes nothing, or playlists
/// between segments would cost two system calls each.
pub(crate) fn adjust_timeout(timeout: &SendTimeout, response: &Response, of_downloads: Duration) {
    match length(response) {
        Some(DOWNLOAD_BYTES_MIN..) => timeout.extend(of_downloads),
        Some(_) => {}
        None => timeout.restore(),
    }
}

/// `None`: it may be endless.
fn length(response: &Response) -> Option<u64> {
    if response.status() == StatusCode::SWITCHING_PROTOCOLS {
        return None;
    }
    let stated = || response.headers().get(CONTENT_LENGTH)?.to_str().ok()?.parse().ok();
    response.body().size_hint().exact().or_else(stated)
}

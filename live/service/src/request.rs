//! Checks that the endpoints of streams share.

use std::net::IpAddr;

use axum::{extract::Request, middleware::Next, response::Response};
use live_core::url_signing::{Network, is_name};
use platform_http::{Caller, Error};
use proto::error::{ErrorCode, NodeError};
use serde::de::DeserializeOwned;

/// Admits back ends: a token with `roomRecord` and no room.
pub(crate) async fn authorize(
    caller: Caller,
    request: Request,
    next: Next,
) -> Result<Response, Error> {
    caller.require_record_all()?;
    Ok(next.run(request).await)
}

/// Reads a body, whatever type it says it has: `curl -d` says that it is a form.
pub(crate) fn read_body<T: DeserializeOwned>(body: &[u8]) -> Result<T, Error> {
    let read = serde_json::from_slice(body);
    read.map_err(|error| NodeError::new(ErrorCode::MalformedRequest, error).into())
}

pub(crate) fn check_stream_name(stream: &str) -> Result<(), Error> {
    let wrong = Error::Malformed("a stream's name has 1 to 128 letters, digits, _, - and .");
    is_name(stream).then_some(()).ok_or(wrong)
}

/// The subscriber that has an address. An IPv6 one may also be written as its network, as bans
/// show it.
pub(crate) fn subscriber(text: &str) -> Result<Network, Error> {
    let network = text.strip_suffix("/64").filter(|address| address.contains(':'));
    let address = network.unwrap_or(text).parse::<IpAddr>();
    address.map(Network::of_subscriber).map_err(|_| Error::field("address", "is no IP address"))
}

/// The refusal of a name that the client has chosen.
pub(crate) fn unknown(name: &str, cause: &str) -> Error {
    Error::field(&name.chars().take(64).collect::<String>(), cause)
}

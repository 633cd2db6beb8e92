//! Notices a reverse proxy that spoils browsers' requests, or that the node was not told of.
//!
//! Anybody can send such headers, so only a request with an API key's token counts.

use std::{net::IpAddr, sync::Arc, time::Duration};

use axum::{
    extract::{Request, State},
    http::{HeaderMap, HeaderName, header, request::Parts, uri::Authority},
};
use parking_lot::Mutex;
use platform_auth::Keys;
use platform_outbound::is_private;
use platform_runtime::conditions::Condition;
use tokio::time::Instant;

use crate::{
    Clock,
    client_address::{ClientAddress, address},
    handoff::Origin,
};

/// A node that works in spite of its proxy must not pay for the finding with each request.
const REPORTED_EVERY: Duration = Duration::from_secs(1);

const PROXY_WRONG: Condition = Condition::new(
    "proxyWrong",
    "Compare the proxy's configuration with the manual's. `stoa check --url` tries it.",
    "/docs/operating/proxy.html#if-it-does-not-work",
);

const DROPS_UPGRADE: &str =
    "A proxy drops the headers Upgrade and Connection of WebSockets, so calls and chat fail";
const IS_UNKNOWN: &str = "Requests come through a proxy, but behind_proxy is not set, so all users share one address and its rate limits";
const IS_UNLISTED: &str = "Requests come through a proxy that trusted_proxies does not list, so all users share one address and its rate limits";
const HIDES_CLIENT: &str = "behind_proxy is set, but the proxy sends no X-Forwarded-For, so all users share one address and its rate limits";
const REPLACES_HOST: &str =
    "A proxy replaces the header Host, so the URLs that the node gives out lead to localhost";

/// The state of [`notice`].
#[derive(Clone)]
pub struct ProxyWatch {
    behind_proxy: bool,
    keys: Keys,
    /// The last fault that was reported, and when.
    reported: Arc<Mutex<Option<(&'static str, Instant)>>>,
}

impl ProxyWatch {
    /// Watches the requests that carry a token of these keys.
    #[must_use]
    pub fn new(keys: Keys, behind_proxy: bool) -> Self {
        Self { behind_proxy, keys, reported: Arc::default() }
    }

    fn has_token(&self, request: &Request) -> bool {
        let header = request.headers().get(header::AUTHORIZATION);
        let bearer = header.and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
        let mut pairs = request.uri().query().unwrap_or_default().split('&');
        let token = bearer.or_else(|| pairs.find_map(|pair| pair.strip_prefix("access_token=")));
        token.is_some_and(|token| self.keys.verify(token, Clock::system().now().as_secs()).is_ok())
    }
}

/// Looks at a request, and passes it on unchanged.
#[expect(clippy::unused_async, reason = "it is middleware")]
pub async fn notice(State(watch): State<ProxyWatch>, request: Request) -> Request {
    // HTTPS and other nodes do not come by the port of the proxy.
    if request.extensions().get::<Origin>().is_none()
        && let Some(fault) =
            fault(request.headers(), address(request.extensions()), watch.behind_proxy)
    {
        let mut reported = watch.reported.lock();
        let is_due =
            reported.is_none_or(|(last, at)| last != fault || at.elapsed() >= REPORTED_EVERY);
        if is_due && watch.has_token(&request) {
            *reported = Some((fault, Instant::now()));
            PROXY_WRONG.occurred(fault, fault);
        }
    }
    request
}

/// Headers that tell `stoa check --url` what has arrived of its request: the node's URL, from which
/// those that it gives out follow, and the proxy's fault.
pub fn describe(parts: &Parts, behind_proxy: bool) -> HeaderMap {
    let url = crate::own_url("http", &parts.headers);
    let fault = fault(&parts.headers, address(&parts.extensions), behind_proxy);
    let fault = fault.filter(|_| parts.extensions.get::<Origin>().is_none());
    let values = [("stoa-url", Some(url.as_str())), ("stoa-proxy-fault", fault)];
    let header = |(name, value): (&'static str, Option<&str>)| {
        Some((HeaderName::from_static(name), value?.parse().ok()?))
    };
    values.into_iter().filter_map(header).collect()
}

/// `client` is the peer, unless that is a trusted proxy.
fn fault(headers: &HeaderMap, client: IpAddr, behind_proxy: bool) -> Option<&'static str> {
    let has = |name: &str| headers.contains_key(name);
    let is_socket = headers.contains_key(header::SEC_WEBSOCKET_KEY);
    // A back end may pass its users' headers on, and a probe may have none.
    let is_of_a_user = is_socket || has("sec-fetch-site");
    if !is_of_a_user {
        return None;
    }

    let value = |name| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let is_upgrade =
        has("upgrade") && value(header::CONNECTION).to_ascii_lowercase().contains("upgrade");
    let host = value(header::HOST).parse::<Authority>();
    let is_local = host.is_ok_and(|host| ["localhost", "127.0.0.1"].contains(&host.host()));
    let as_proxy = ClientAddress { address: (client, 0).into(), is_proxy: true };
    let is_header_ignored = as_proxy.client(headers).0.ip() != client;

    match (behind_proxy, has("x-forwarded-for")) {
        // A public peer may be a guest or the guest's own proxy, which nobody must be told to
        // trust.
        (false, _) if !is_private(client) => None,
        _ if is_socket && !is_upgrade => Some(DROPS_UPGRADE),
        (false, true) => Some(IS_UNKNOWN),
        (true, false) if has("x-real-ip") || has("x-forwarded-proto") => Some(HIDES_CLIENT),
        (true, true) if is_header_ignored => is_private(client).then_some(IS_UNLISTED),
        (true, true) if is_local && !is_private(client) => Some(REPLACES_HOST),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxys_mistakes_are_noticed_and_a_back_ends_headers_are_not() {
        let (near, far) = ("10.0.0.2", "93.184.216.34");
        let socket = "sec-websocket-key=k";
        let upgraded = "sec-websocket-key=k upgrade=websocket connection=Upgrade";
        for (headers, client, behind_proxy, found) in [
            (socket, near, false, Some(DROPS_UPGRADE)),
            (
                "sec-websocket-key=k upgrade=websocket connection=close",
                far,
                true,
                Some(DROPS_UPGRADE),
            ),
            (upgraded, near, false, None),
            ("sec-fetch-site=none x-forwarded-for=a", near, false, Some(IS_UNKNOWN)),
            ("sec-fetch-site=none x-forwarded-for=a", far, false, None),
            ("x-forwarded-for=a", near, false, None),
            ("sec-fetch-site=none x-forwarded-for=192.0.2.7", near, true, Some(IS_UNLISTED)),
            ("sec-fetch-site=none x-forwarded-for=192.0.2.7", far, true, None),
            ("sec-fetch-site=none x-forwarded-for=10.0.0.2", near, true, None),
            ("sec-fetch-site=none x-real-ip=a", near, true, Some(HIDES_CLIENT)),
            ("sec-fetch-site=none", near, true, None),
            (
                "sec-fetch-site=none x-forwarded-for=a host=127.0.0.1:7880",
                far,
                true,
                Some(REPLACES_HOST),
            ),
            ("sec-fetch-site=none x-forwarded-for=a host=localhost", near, true, None),
            ("sec-fetch-site=none x-forwarded-for=a host=a.example", far, true, None),
        ] {
            let pairs = headers.split(' ').map(|pair| pair.split_once('=').unwrap());
            let map = pairs.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
            assert_eq!(
                fault(&map.collect(), client.parse().unwrap(), behind_proxy),
                found,
                "{headers}"
            );
        }
    }
}

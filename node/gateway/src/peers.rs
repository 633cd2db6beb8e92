//! What the other end of a connection is trusted with because of its address: naming the client as
//! a proxy, and reading the metrics without a token.
//!
//! Both hold only for this machine and for the networks that the configuration lists.

use std::{net::IpAddr, sync::Arc};

use axum::{
    extract::Request,
    http::{HeaderMap, HeaderName, header::HOST, uri::Authority},
};
use cluster_http::{client_address::address, handoff::Origin};
use ipnet::IpNet;

use crate::Config;

/// The headers that proxies add, besides `X-Forwarded-*`.
const PROXY_HEADERS: [&str; 3] = ["forwarded", "via", "x-real-ip"];

/// The peers whose forwarding headers are believed.
#[derive(Clone, Debug)]
pub(crate) enum TrustedProxies {
    /// The server is not behind a proxy.
    None,
    /// This machine, and these networks.
    LoopbackAnd(Arc<[IpNet]>),
}

impl TrustedProxies {
    pub(crate) fn of(config: &Config) -> Self {
        if config.behind_proxy {
            Self::LoopbackAnd(config.trusted_proxies.as_slice().into())
        } else {
            Self::None
        }
    }

    pub(crate) fn contains(&self, peer: IpAddr) -> bool {
        match self {
            Self::None => false,
            Self::LoopbackAnd(networks) => is_loopback(peer) || is_listed(networks, peer),
        }
    }
}

/// Whether a request gets `/metrics` without a token. It must come straight to the plain HTTP port,
/// from this machine or from one of the `listed` networks.
///
/// The headers need no trust: one that is forged only makes its request need a token.
pub(crate) fn may_read_metrics(request: &Request, listed: &[IpNet]) -> bool {
    let is_from_proxy = |name: &HeaderName| {
        name.as_str().starts_with("x-forwarded-") || PROXY_HEADERS.contains(&name.as_str())
    };
    let headers = request.headers();
    if request.extensions().get::<Origin>().is_some() || headers.keys().any(is_from_proxy) {
        return false;
    }

    let peer = address(request.extensions());
    is_listed(listed, peer) || (is_loopback(peer) && !names_a_site(headers))
}

/// Whether `Host` is a domain name. A proxy on this machine that adds no header still passes on the
/// name that its client asked for.
fn names_a_site(headers: &HeaderMap) -> bool {
    let Some(host) = headers.get(HOST) else { return false };
    let Ok(authority) = Authority::try_from(host.as_bytes()) else { return true };
    let name = authority.host().trim_matches(['[', ']']);
    !name.eq_ignore_ascii_case("localhost") && name.parse::<IpAddr>().is_err()
}

/// A socket of both families sees IPv4 addresses mapped into IPv6.
const fn is_loopback(peer: IpAddr) -> bool {
    peer.to_canonical().is_loopback()
}

fn is_listed(networks: &[IpNet], peer: IpAddr) -> bool {
    networks.iter().any(|network| network.contains(&peer.to_canonical()))
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use axum::{body::Body, extract::ConnectInfo};

    use super::{Config, Request, TrustedProxies, may_read_metrics};

    #[test]
    fn only_this_machine_and_listed_networks_are_proxies() {
        let trusted_proxies = vec!["10.1.0.0/16".parse().unwrap()];
        let config = Config { behind_proxy: true, trusted_proxies, ..Config::default() };
        let proxies = TrustedProxies::of(&config);
        for (peer, is_trusted) in [
            ("127.0.0.1", true),
            ("::1", true),
            ("::ffff:127.0.0.1", true),
            ("10.1.2.3", true),
            ("::ffff:10.1.2.3", true),
            ("10.2.2.3", false),
            ("192.0.2.7", false),
        ] {
            assert_eq!(proxies.contains(peer.parse().unwrap()), is_trusted, "{peer}");
        }
        assert!(!TrustedProxies::of(&Config::default()).contains("127.0.0.1".parse().unwrap()));
    }

    #[test]
    fn metrics_are_open_only_to_this_machine_and_listed_networks() {
        let listed = ["10.1.0.0/16".parse().unwrap()];
        for (peer, (name, value), is_open) in [
            ("127.0.0.1", ("host", "127.0.0.1:7880"), true),
            ("127.0.0.1", ("host", "localhost:7880"), true),
            ("::1", ("host", "[::1]:7880"), true),
            ("127.0.0.1", ("host", "meet.example.org"), false),
            ("127.0.0.1", ("x-forwarded-for", "192.0.2.7"), false),
            ("10.1.2.3", ("host", "a.example.org:7880"), true),
            ("10.1.2.3", ("via", "1.1 proxy"), false),
            ("10.2.2.3", ("host", "127.0.0.1:7880"), false),
            ("192.0.2.7", ("host", "localhost"), false),
        ] {
            let client = ConnectInfo(SocketAddr::new(peer.parse().unwrap(), 50_000));
            let request = Request::builder().extension(client).header(name, value);
            let request = request.body(Body::empty()).unwrap();
            assert_eq!(may_read_metrics(&request, &listed), is_open, "{peer} {name}: {value}");
        }
    }
}

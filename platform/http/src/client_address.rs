//! Client IP address: the TCP peer, or `X-Forwarded-For` behind a proxy.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use axum::{
    extract::ConnectInfo,
    http::{Extensions, HeaderMap},
};

/// The header in which proxies name the client.
pub const FORWARDED_FOR: &str = "x-forwarded-for";

/// The other end of a connection.
#[derive(Clone, Copy, Debug)]
pub struct ClientAddress {
    /// The TCP peer.
    pub address: SocketAddr,
    /// The peer is a proxy that names the client in `X-Forwarded-For`.
    pub is_proxy: bool,
}

impl ClientAddress {
    /// The client's address, the same for every endpoint. A proxy appends the address it saw, so
    /// only the last entry can be trusted.
    pub fn client(self, headers: &HeaderMap) -> ConnectInfo<SocketAddr> {
        let last = || headers.get_all(FORWARDED_FOR).iter().next_back()?.to_str().ok();
        let ip = self.client_ip(self.is_proxy.then(last).flatten());
        ConnectInfo(SocketAddr::new(ip, self.address.port()))
    }

    /// As [`Self::client`], by the value of the request's last [`FORWARDED_FOR`].
    #[must_use]
    pub fn client_ip(self, forwarded_for: Option<&str>) -> IpAddr {
        let entries = forwarded_for.filter(|_| self.is_proxy);
        let client = entries.and_then(|entries| address_of(entries.rsplit(',').next()?.trim()));
        // A socket of both families sees IPv4 addresses mapped into IPv6.
        client.unwrap_or_else(|| self.address.ip()).to_canonical()
    }
}

/// The client's address.
#[must_use]
pub fn address(extensions: &Extensions) -> IpAddr {
    let known = extensions.get::<ConnectInfo<SocketAddr>>();
    known.map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |ConnectInfo(address)| address.ip())
}

/// An address, which some proxies write with its port.
fn address_of(text: &str) -> Option<IpAddr> {
    let with_port = || text.parse().ok().map(|address: SocketAddr| address.ip());
    text.parse().ok().or_else(with_port)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_proxy_is_believed_and_only_its_own_word() {
        let address = "10.0.0.1:5000".parse().unwrap();
        let client = |is_proxy, entries: &[&str]| {
            let pairs = entries.iter().map(|entry| ("x-forwarded-for", *entry));
            let headers =
                pairs.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
            ClientAddress { address, is_proxy }.client(&headers.collect()).0.ip().to_string()
        };
        assert_eq!(client(false, &["192.0.2.7"]), "10.0.0.1");
        assert_eq!(client(true, &[]), "10.0.0.1");
        assert_eq!(client(true, &["unknown"]), "10.0.0.1");
        assert_eq!(client(true, &["192.0.2.7"]), "192.0.2.7");
        assert_eq!(client(true, &["forged, 192.0.2.7"]), "192.0.2.7");
        assert_eq!(client(true, &["192.0.2.1", "192.0.2.2, 192.0.2.7:443"]), "192.0.2.7");
        assert_eq!(client(true, &["[2001:db8::7]:443"]), "2001:db8::7");
        assert_eq!(client(true, &["::ffff:192.0.2.7"]), "192.0.2.7");
    }
}

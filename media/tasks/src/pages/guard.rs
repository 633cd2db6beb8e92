//! Which hosts a page may reach.

use std::{
    io,
    net::{IpAddr, SocketAddr},
};

use futures_util::future::BoxFuture;
use live_origin::rtmp::PushGuard;
use media_library::api::Access;
use platform_auth::Reloadable;
use platform_outbound::ResolveError;
use url::{Host, Url};

/// A host that may be reached although its address is private.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AllowedHost {
    /// In lower case; with a leading dot it stands for all names below it.
    name: String,
    /// `None`: all.
    port: Option<u16>,
}

impl AllowedHost {
    /// Reads `host`, `host:port` or `*.domain`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        if let Ok(address) = text.parse::<IpAddr>() {
            return Some(Self { name: address.to_string(), port: None });
        }
        let (host, port) = match text.rsplit_once(':').filter(|_| !text.ends_with(']')) {
            Some((host, port)) => (host, Some(port.parse().ok()?)),
            None => (text, None),
        };
        let (dot, host) = host.strip_prefix("*.").map_or(("", host), |domain| (".", domain));
        let name = format!("{dot}{}", plain(&Host::parse(host).ok()?));
        (!name.contains('*')).then_some(Self { name, port })
    }

    fn covers(&self, host: &str, port: u16) -> bool {
        let is_below = self.name.starts_with('.') && host.ends_with(&self.name);
        (is_below || host == self.name) && self.port.is_none_or(|own| own == port)
    }
}

/// Why a host is not connected to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("has a private address, and is not in media.pages.allowed_hosts")]
    Private,
    #[error("cannot be resolved")]
    Unknown,
}

/// Resolves hosts, and refuses private ones.
#[derive(Debug)]
pub(crate) struct Guard {
    pub(crate) allowed: Vec<AllowedHost>,
    /// Where the node serves its own pages.
    pub(crate) own: SocketAddr,
    pub(crate) access: Reloadable<Access>,
}

impl Guard {
    /// The addresses to connect to. No second look-up may follow: it could give others.
    pub(crate) async fn resolve(&self, host: &str, port: u16) -> Result<Vec<SocketAddr>, Refusal> {
        let host = host.to_ascii_lowercase();
        let access = self.access.get();
        let public = Url::parse(&access.public_url).ok().and_then(|url| host_and_port(&url));
        let is_trusted = access.private_networks
            || public.is_some_and(|public| public == (host.clone(), port))
            || self.allowed.iter().any(|allowed| allowed.covers(&host, port));
        let found = platform_outbound::resolve(&host, port, |at| {
            is_trusted || is_own_listener(at, self.own)
        });
        found.await.map_err(|error| match error {
            ResolveError::Private(_) => Refusal::Private,
            ResolveError::Unknown(_) => Refusal::Unknown,
        })
    }
}

impl PushGuard for Guard {
    fn addresses<'a>(
        &'a self,
        host: &'a str,
        port: u16,
    ) -> BoxFuture<'a, io::Result<Vec<SocketAddr>>> {
        Box::pin(async move {
            let found = self.resolve(host, port).await;
            found.map_err(|refusal| {
                let kind = match refusal {
                    Refusal::Private => io::ErrorKind::PermissionDenied,
                    Refusal::Unknown => io::ErrorKind::NotFound,
                };
                io::Error::new(kind, format!("{host} {refusal}"))
            })
        })
    }
}

/// Whether an address is the node's own HTTP listener, which every page may reach.
fn is_own_listener(address: SocketAddr, own: SocketAddr) -> bool {
    let is_local = address.ip().is_loopback() && address.is_ipv4() == own.is_ipv4();
    let is_own = address.ip() == own.ip() || (own.ip().is_unspecified() && is_local);
    is_own && address.port() == own.port()
}

/// Where a URL leads.
pub(crate) fn host_and_port(url: &Url) -> Option<(String, u16)> {
    Some((plain(&url.host()?.to_owned()), url.port_or_known_default()?))
}

/// Without the brackets of an IPv6 address.
fn plain(host: &Host) -> String {
    match host {
        Host::Ipv6(address) => address.to_string(),
        Host::Domain(_) | Host::Ipv4(_) => host.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::{AllowedHost, is_own_listener};

    #[test]
    fn an_allowed_host_covers_its_name_its_port_or_the_names_below_it() {
        let covers = |entry, host, port| AllowedHost::parse(entry).unwrap().covers(host, port);
        assert!(covers(" Wiki.Example ", "wiki.example", 443));
        assert!(covers("10.0.0.7:8080", "10.0.0.7", 8080));
        assert!(!covers("10.0.0.7:8080", "10.0.0.7", 22));
        assert!(covers("[fd00::1]:80", "fd00::1", 80) && covers("fd00::1", "fd00::1", 80));
        assert!(covers("*.example", "wiki.example", 80) && !covers("*.example", "badexample", 80));
        for wrong in ["", "*", "http://wiki.example", "wiki.example/page", "10.0.0.0/8", "a:b"] {
            assert_eq!(AllowedHost::parse(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn of_private_addresses_only_the_nodes_own_listener_is_open() {
        let open = |address: &str| is_own_listener(address.parse().unwrap(), ([0; 4], 7880).into());
        assert!(open("127.0.0.1:7880"));
        assert!(!open("127.0.0.1:7881") && !open("10.0.0.7:7880") && !open("[::1]:7880"));
    }
}

//! The guard against server-side request forgery, for every address that a caller chooses.
//!
//! [`resolve`] looks a host up and checks the result. Callers connect to that very result, so a
//! name cannot change its address after the check. So does a [`crate::GuardedClient`].

use std::{
    error::Error,
    io, iter,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    time::Duration,
};

use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use tokio::{net::lookup_host, time::timeout};

/// Long enough for the system's resolver to give up on one server and ask the next.
const RESOLVES_WITHIN: Duration = Duration::from_secs(8);

/// The networks that IANA's registry of special addresses does not list as globally reachable, and
/// multicast, each with the length of its prefix.
const PRIVATE_V4: [(Ipv4Addr, u32); 15] = [
    (Ipv4Addr::UNSPECIFIED, 8),           // this machine (RFC 1122)
    (Ipv4Addr::new(10, 0, 0, 0), 8),      // RFC 1918
    (Ipv4Addr::new(100, 64, 0, 0), 10),   // behind a provider's NAT (RFC 6598)
    (Ipv4Addr::new(127, 0, 0, 0), 8),     // loopback
    (Ipv4Addr::new(169, 254, 0, 0), 16),  // link-local
    (Ipv4Addr::new(172, 16, 0, 0), 12),   // RFC 1918
    (Ipv4Addr::new(192, 0, 0, 0), 24),    // protocol assignments (RFC 6890)
    (Ipv4Addr::new(192, 0, 2, 0), 24),    // documentation (RFC 5737)
    (Ipv4Addr::new(192, 88, 99, 0), 24),  // 6to4 relays (RFC 7526)
    (Ipv4Addr::new(192, 168, 0, 0), 16),  // RFC 1918
    (Ipv4Addr::new(198, 18, 0, 0), 15),   // benchmarks (RFC 2544)
    (Ipv4Addr::new(198, 51, 100, 0), 24), // documentation
    (Ipv4Addr::new(203, 0, 113, 0), 24),  // documentation
    (Ipv4Addr::new(224, 0, 0, 0), 4),     // multicast
    (Ipv4Addr::new(240, 0, 0, 0), 4),     // reserved, and broadcast
];
/// A host with only IPv6 reaches IPv4 servers here, by their address in the last 32 bits. So that
/// address decides (RFC 6052).
const NAT64: (Ipv6Addr, u32) = (Ipv6Addr::new(0x64, 0xff9b, 0, 0, 0, 0, 0, 0), 96);
/// Global unicast. Outside it are loopback, local and multicast addresses.
const GLOBAL_V6: (Ipv6Addr, u32) = (Ipv6Addr::new(0x2000, 0, 0, 0, 0, 0, 0, 0), 3);
/// The exceptions within it.
const PRIVATE_V6: [(Ipv6Addr, u32); 4] = [
    (Ipv6Addr::new(0x2001, 0, 0, 0, 0, 0, 0, 0), 23), // protocol assignments, such as Teredo
    (Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 0), 32), // documentation (RFC 3849)
    (Ipv6Addr::new(0x2002, 0, 0, 0, 0, 0, 0, 0), 16), // 6to4, which embeds any IPv4 address
    (Ipv6Addr::new(0x3fff, 0, 0, 0, 0, 0, 0, 0), 20), // documentation (RFC 9637)
];

/// A host has only private addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the address is on this machine or a private network")]
pub struct PrivateAddress;

impl PrivateAddress {
    /// Whether a request failed for this reason.
    #[must_use]
    pub fn has_caused(error: &reqwest::Error) -> bool {
        iter::successors(error.source(), |cause| (*cause).source()).any(|cause| cause.is::<Self>())
    }
}

/// Why there is no address to connect to.
#[derive(Debug, thiserror::Error)]
pub enum ResolveError {
    /// The guard refuses the host.
    #[error("{0}")]
    Private(#[source] PrivateAddress),
    /// The look-up failed. It may succeed later.
    #[error("host name does not resolve: {0}")]
    Unknown(io::Error),
}

impl ResolveError {
    /// The look-up that made a request fail, if one did.
    #[must_use]
    pub fn behind(error: &reqwest::Error) -> Option<&Self> {
        iter::successors(error.source(), |cause| (*cause).source())
            .find_map(|cause| cause.downcast_ref())
    }
}

/// The addresses of a host that may be connected to: its public ones, and the private ones that
/// `is_allowed` accepts. An IPv6 address is written without brackets.
///
/// # Errors
/// The host has no such address, or none at all. In a [`crate::trial`] no host has one.
pub async fn resolve(
    host: &str,
    port: u16,
    is_allowed: impl Fn(SocketAddr) -> bool,
) -> Result<Vec<SocketAddr>, ResolveError> {
    crate::trial::check().map_err(|refused| ResolveError::Unknown(refused.into()))?;

    let found = timeout(RESOLVES_WITHIN, lookup_host((host, port))).await;
    let found = found.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
    let found = found.map_err(ResolveError::Unknown)?;

    let open: Vec<_> = found.filter(|at| !is_private(at.ip()) || is_allowed(*at)).collect();
    if open.is_empty() { Err(ResolveError::Private(PrivateAddress)) } else { Ok(open) }
}

/// [`resolve`] for HTTP clients. Addresses written in a URL do not pass through it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct GuardedResolver {
    pub(crate) allows_private: bool,
}

impl Resolve for GuardedResolver {
    fn resolve(&self, name: Name) -> Resolving {
        let Self { allows_private } = *self;
        Box::pin(async move {
            let addresses = resolve(name.as_str(), 0, |_| allows_private).await?;
            Ok(Box::new(addresses.into_iter()) as Addrs)
        })
    }
}

/// Whether a URL's host is written as a private address.
pub(crate) fn has_private_host(url: &reqwest::Url) -> bool {
    url.host_str()
        .and_then(|host| host.trim_matches(['[', ']']).parse().ok())
        .is_some_and(is_private)
}

/// Whether an address is of this machine, a private network, or no single machine's.
#[must_use]
pub fn is_private(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(v4) => PRIVATE_V4
            .iter()
            .any(|(network, prefix)| (v4.to_bits() ^ network.to_bits()).leading_zeros() >= *prefix),
        IpAddr::V6(v6) => {
            let is_in = |(network, prefix): &(Ipv6Addr, u32)| {
                (v6.to_bits() ^ network.to_bits()).leading_zeros() >= *prefix
            };
            if is_in(&NAT64) {
                let [.., a, b, c, d] = v6.octets();
                return is_private(IpAddr::V4(Ipv4Addr::new(a, b, c, d)));
            }
            !is_in(&GLOBAL_V6) || PRIVATE_V6.iter().any(is_in)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{ResolveError, is_private, resolve};

    #[test]
    fn private_addresses_are_told_from_public_ones() {
        let private = "0.0.0.0 0.1.2.3 10.1.2.3 100.64.0.1 100.127.255.255 127.0.0.1 \
            169.254.169.254 172.16.0.1 172.31.255.255 192.0.0.8 192.0.2.1 192.88.99.1 192.168.1.1 \
            198.18.0.0 198.19.255.255 198.51.100.1 203.0.113.1 224.0.0.1 240.0.0.1 255.255.255.255 \
            :: ::1 ::10.0.0.1 ::ffff:127.0.0.1 ::ffff:198.18.0.1 ::ffff:0:10.0.0.1 64:ff9b::a00:1 \
            64:ff9b:1::1 100::1 2001::1 2001:db8::1 2002:7f00:1:: 3fff::1 fd00::1 fe80::1 fec0::1 \
            ff02::1";
        for address in private.split(' ') {
            assert!(is_private(address.parse().unwrap()), "{address}");
        }

        let public = "1.1.1.1 100.128.0.1 172.32.0.1 192.0.1.1 198.17.255.255 198.20.0.0 \
            223.255.255.255 ::ffff:8.8.8.8 2001:200::1 2001:4860:4860::8888 2003::1 \
            64:ff9b::8.8.8.8";
        for address in public.split(' ') {
            assert!(!is_private(address.parse().unwrap()), "{address}");
        }
    }

    #[tokio::test]
    async fn a_private_host_resolves_only_where_it_is_allowed() {
        for host in ["localhost", "127.0.0.1", "::ffff:127.0.0.1"] {
            let refused = resolve(host, 80, |at| at.port() == 81).await;
            assert!(matches!(refused, Err(ResolveError::Private(_))), "{host}: {refused:?}");
            assert!(resolve(host, 81, |at| at.port() == 81).await.is_ok(), "{host}");
        }
    }
}

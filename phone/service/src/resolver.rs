//! The one way from a URI to the addresses that a request may go to (RFC 3263).
//!
//! ```text
//! the URI has              its servers are
//! an address, or a port    its host
//! only a name              those of the name's SRV records, or without any the host itself
//! ```
//!
//! Each server then gives all its addresses that pass the address guard. The core tries them in
//! turn. The transport is the URI's, or UDP: the operator chooses it, so NAPTR is not asked.

use std::{
    collections::HashMap,
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    time::Duration,
};

use futures_util::future::join_all;
use parking_lot::Mutex;
use phone_core::{
    address::Uri,
    flow::{Flow, Listener, Transport},
    srv::{SrvQuery, SrvRecord, SrvResponse, in_order_to_try},
};
use platform_outbound::ResolveError;
use platform_runtime::spawn;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpStream, UdpSocket},
    time::{Instant, timeout},
};

use crate::{
    service::{Phone, count_dropped},
    transport::canonical,
};

const DNS_PORT: u16 = 53;
/// The servers of one domain that are looked up, and the addresses that a request may try.
const SERVERS_MAX: usize = 6;
const DESTINATIONS_MAX: usize = 8;
/// The queries for one name, which go to the name servers in turn, and the wait for each.
const QUERIES_MAX: usize = 3;
const RESPONDS_WITHIN: Duration = Duration::from_secs(2);
/// Without EDNS a datagram has 512 bytes, but not all servers keep to that.
const DATAGRAM_BYTES_MAX: usize = 4_096;
/// Peers choose the names in their routes.
const CACHED_NAMES_MAX: usize = 1_024;
/// Records are cached for their TTL, up to this.
const CACHED_MAX: Duration = Duration::from_hours(1);
/// How long a name without records, or without a response, is not asked for again.
const MISS_CACHED: Duration = Duration::from_mins(1);

/// Finds SRV records, and remembers them.
pub(crate) struct SrvResolver {
    /// Empty: those of the system.
    name_servers: Vec<SocketAddr>,
    /// By name, with the time until which they hold.
    cache: Mutex<HashMap<String, (Instant, Vec<SrvRecord>)>>,
}

impl Phone {
    /// The destinations of a request, the best first. There is at least one.
    pub(crate) async fn locate(&self, uri: &Uri) -> Result<Vec<Flow>, ResolveError> {
        platform_outbound::trial::check().map_err(|it| ResolveError::Unknown(it.into()))?;
        let name = uri.host.trim_end_matches('.').to_ascii_lowercase();
        // Peers behind NAT name such hosts, which never exist (RFC 6761).
        if name.is_empty() || name.ends_with(".invalid") {
            return Err(ResolveError::Unknown(io::ErrorKind::NotFound.into()));
        }

        let transport = uri.transport.unwrap_or(Transport::Udp);
        let mut addresses = Vec::new();
        if uri.port.is_none() && uri.ip().is_none() && name.contains('.') {
            addresses = self.addresses_by_srv(&name, transport).await?;
        }
        if addresses.is_empty() {
            let port = uri.port.unwrap_or_else(|| transport.default_port());
            addresses = self.addresses_of(&uri.host, port).await?;
        }

        // A certificate must have the domain, and not the name that DNS has given (RFC 5922).
        let flow = |address| Flow {
            transport,
            peer: address,
            listener: Some(Listener { address, host: uri.host.clone() }),
        };
        Ok(addresses.into_iter().take(DESTINATIONS_MAX).map(flow).collect())
    }

    /// Empty if the domain has no records, or none whose host exists.
    async fn addresses_by_srv(
        &self,
        domain: &str,
        transport: Transport,
    ) -> Result<Vec<SocketAddr>, ResolveError> {
        let service = match transport {
            Transport::Udp => "_sip._udp",
            Transport::Tcp => "_sip._tcp",
            Transport::Tls => "_sips._tcp",
        };
        let records = self.srv.records(format!("{service}.{domain}")).await;
        let records = in_order_to_try(records, &mut rand::random);
        let servers = records.iter().filter(|record| !record.host.is_empty()).take(SERVERS_MAX);
        let results = join_all(servers.map(|it| self.addresses_of(&it.host, it.port))).await;

        let mut addresses = Vec::new();
        let mut refusal = None;
        for result in results {
            match result {
                Ok(found) => add_new(&mut addresses, found),
                Err(error @ ResolveError::Private(_)) => refusal = Some(error),
                Err(ResolveError::Unknown(_)) => {}
            }
        }
        // The sort is stable, so the order of the records holds among those that can be reached.
        addresses.sort_by_key(|address| !self.has_family_of(address));
        refusal.filter(|_| addresses.is_empty()).map_or(Ok(addresses), Err)
    }

    async fn addresses_of(&self, host: &str, port: u16) -> Result<Vec<SocketAddr>, ResolveError> {
        let found =
            platform_outbound::resolve(host, port, |_| self.config.private_networks).await?;
        let mut addresses = Vec::new();
        add_new(&mut addresses, found);
        addresses.sort_by_key(|address| (!self.has_family_of(address), address.is_ipv6()));
        Ok(addresses)
    }

    fn has_family_of(&self, peer: &SocketAddr) -> bool {
        self.node.addresses.iter().any(|own| own.is_ipv4() == peer.is_ipv4())
    }
}

impl SrvResolver {
    pub(crate) fn new(name_servers: &[String]) -> Self {
        let name_servers = name_servers.iter().filter_map(|it| name_server(it)).collect();
        Self { name_servers, cache: Mutex::default() }
    }

    /// While no name server responds, the last records that were found hold.
    async fn records(&self, name: String) -> Vec<SrvRecord> {
        let cached = self.cache.lock().get(&name).cloned();
        let (holds_until, known) = cached.unwrap_or_else(|| (Instant::now(), Vec::new()));
        if Instant::now() < holds_until {
            return known;
        }

        let found = self.look_up(&name).await;
        let ttl_s = found.iter().flatten().map(|record| record.ttl_s).min();
        let holds_for = ttl_s.map_or(MISS_CACHED, |ttl_s| Duration::from_secs(ttl_s.into()));
        let records = found.unwrap_or(known);

        let now = Instant::now();
        let mut cache = self.cache.lock();
        if cache.len() >= CACHED_NAMES_MAX {
            cache.retain(|_, (holds_until, _)| now < *holds_until);
        }
        if cache.len() < CACHED_NAMES_MAX {
            cache.insert(name, (now + holds_for.min(CACHED_MAX), records.clone()));
        } else {
            count_dropped("uncached");
        }
        records
    }

    /// `None`: no name server could tell.
    async fn look_up(&self, name: &str) -> Option<Vec<SrvRecord>> {
        let mut name_servers = self.name_servers.clone();
        if name_servers.is_empty() {
            let read = spawn::blocking(|| std::fs::read_to_string("/etc/resolv.conf")).await;
            name_servers = name_servers_in(&read.ok()?.ok()?);
        }

        for server in name_servers.iter().cycle().take(QUERIES_MAX) {
            let query = SrvQuery::new(rand::random(), name)?;
            match timeout(RESPONDS_WITHIN, ask(*server, &query)).await {
                Ok(Ok(SrvResponse::Records(records))) => return Some(records),
                outcome => tracing::debug!(%server, name, ?outcome, "SRV query failed"),
            }
        }
        None
    }
}

/// Reads an IP address with or without a port.
pub(crate) fn name_server(written: &str) -> Option<SocketAddr> {
    let without_port = || Some(SocketAddr::new(written.parse().ok()?, DNS_PORT));
    written.parse().ok().or_else(without_port)
}

fn name_servers_in(resolv_conf: &str) -> Vec<SocketAddr> {
    let settings = resolv_conf.lines().filter_map(|line| line.strip_prefix("nameserver"));
    settings.filter_map(|rest| name_server(rest.split_whitespace().next()?)).collect()
}

async fn ask(server: SocketAddr, query: &SrvQuery) -> io::Result<SrvResponse> {
    // A socket of its own has a random port, which a forged response must guess.
    let any: IpAddr =
        if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind(SocketAddr::new(any, 0)).await?;
    socket.connect(server).await?;
    socket.send(query.bytes()).await?;

    let mut buffer = vec![0; DATAGRAM_BYTES_MAX];
    loop {
        let len = socket.recv(&mut buffer).await?;
        match query.read_response(buffer.get(..len).unwrap_or_default()) {
            Some(SrvResponse::Truncated) => return ask_over_tcp(server, query).await,
            Some(response) => return Ok(response),
            None => count_dropped("malformed"),
        }
    }
}

async fn ask_over_tcp(server: SocketAddr, query: &SrvQuery) -> io::Result<SrvResponse> {
    let len = u16::try_from(query.bytes().len()).map_err(io::Error::other)?;
    let mut stream = TcpStream::connect(server).await?;
    stream.write_all(&[&len.to_be_bytes(), query.bytes()].concat()).await?;

    let mut response = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut response).await?;
    query.read_response(&response).ok_or_else(|| io::ErrorKind::InvalidData.into())
}

fn add_new(addresses: &mut Vec<SocketAddr>, found: Vec<SocketAddr>) {
    for address in found.into_iter().map(canonical) {
        if !addresses.contains(&address) {
            addresses.push(address);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::name_servers_in;

    #[test]
    fn the_systems_name_servers_are_read_in_their_order() {
        let file =
            "# nameserver 192.0.2.1\nsearch lan\nnameserver\t192.0.2.2 # a\nnameserver ::1\n";
        let servers: Vec<String> = name_servers_in(file).iter().map(ToString::to_string).collect();
        assert_eq!(servers, ["192.0.2.2:53", "[::1]:53"]);
    }
}

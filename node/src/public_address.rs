//! The public address of a node behind NAT: as STUN servers see it (RFC 8489), or as its domain has
//! it.

use std::{
    collections::BTreeSet,
    io::ErrorKind,
    net::{IpAddr, SocketAddr, ToSocketAddrs as _, UdpSocket},
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use sfu_turn::protocol::stun::{Builder, Class, Message, Transaction, attribute, method};

use crate::{
    addresses,
    config::{Config, PublicAddresses},
};

/// How long each copy of a request waits for the answer (RFC 8489 section 6.2.1).
const WAITS: [Duration; 3] =
    [Duration::from_millis(500), Duration::from_secs(1), Duration::from_secs(2)];
/// The addresses of one server that are tried at most, since each can delay the start by seconds.
const ADDRESSES_MAX: usize = 2;
/// Clients try each one, with each of their own addresses.
const DOMAIN_ADDRESSES_MAX: usize = 8;
const ANSWER_BYTES_MAX: usize = 1_500;

/// Asks the STUN servers, or else the DNS. It blocks.
///
/// # Errors
/// No STUN server answers. The node would otherwise advertise an address that no client reaches.
pub(crate) fn discover(config: &Config) -> anyhow::Result<PublicAddresses> {
    let by_stun = ask_servers(config)?;
    let is_known = by_stun.is_some() || !config.rtc.node_ips.is_empty();
    let domain = config.domain.as_ref().filter(|_| !is_known);
    let of_domain = domain.map(|domain| look_up(domain.as_str(), config.media_bind()));
    Ok(PublicAddresses { by_stun, of_domain: of_domain.unwrap_or_default() })
}

/// The addresses of a name, in the families in which the machine has no public one.
fn look_up(name: &str, bind: IpAddr) -> Vec<IpAddr> {
    let own = addresses::of_machine(bind);
    let is_public = |ip: &IpAddr| !platform_outbound::is_private(*ip);
    let is_needed = |ip: &IpAddr| {
        let has_public = own.iter().any(|own| is_public(own) && own.is_ipv4() == ip.is_ipv4());
        !has_public && !own.contains(ip) && addresses::is_heard(bind, *ip)
    };

    let resolved = (name, 0).to_socket_addrs().into_iter().flatten().map(|address| address.ip());
    // `/etc/hosts` often gives the machine's own name a loopback address.
    let found: BTreeSet<IpAddr> = resolved.filter(|ip| !ip.is_loopback()).collect();
    if found.is_empty() && !own.iter().any(is_public) {
        let text = format!("{name} had no address at the start, so clients get a private one");
        tracing::warn!("{text}");
        addresses::ADDRESS_UNKNOWN.raise("domain", text);
    }
    found.into_iter().filter(is_needed).take(DOMAIN_ADDRESSES_MAX).collect()
}

/// Asks the STUN servers in turn until one answers; `None` if none is configured.
fn ask_servers(config: &Config) -> anyhow::Result<Option<IpAddr>> {
    let mut failures = Vec::new();
    for server in &config.rtc.stun_servers {
        match ask_server(config.media_bind(), server) {
            Ok(ip) => {
                tracing::info!(%ip, %server, "found the public address by STUN");
                return Ok(Some(ip));
            }
            Err(error) => {
                // No finding: another one answers, or the node does not start.
                tracing::warn!(%server, "no address from a STUN server: {error:#}");
                failures.push(format!("{server}: {error:#}"));
            }
        }
    }
    ensure!(failures.is_empty(), "rtc.stun_servers gave no address: {}", failures.join("; "));
    Ok(None)
}

fn ask_server(bind: IpAddr, server: &str) -> anyhow::Result<IpAddr> {
    let resolved = server.to_socket_addrs().context("cannot resolve it")?;
    let mut usable: Vec<_> = resolved.filter(|to| addresses::has_family(bind, to.ip())).collect();
    // It is IPv4 that is translated.
    usable.sort_by_key(SocketAddr::is_ipv6);

    let mut result = Err(anyhow::anyhow!("it has no address of the family of {bind}"));
    for address in usable.into_iter().take(ADDRESSES_MAX) {
        result = result.or_else(|_| ask(bind, address));
    }
    result
}

fn ask(bind: IpAddr, server: SocketAddr) -> anyhow::Result<IpAddr> {
    // Being connected, it takes datagrams from the server alone.
    let socket = UdpSocket::bind((bind, 0))?;
    socket.connect(server)?;
    let mut transaction = Transaction::default();
    aws_lc_rs::rand::fill(&mut transaction).context("drawing a transaction id")?;
    let request = Builder::new(method::BINDING, Class::Request, transaction).finish();

    let mut answer = [0; ANSWER_BYTES_MAX];
    for wait in WAITS {
        socket.set_read_timeout(Some(wait))?;
        socket.send(&request)?;
        let len = match socket.recv(&mut answer) {
            Ok(len) => len,
            Err(error)
                if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) =>
            {
                continue;
            }
            Err(error) => return Err(error.into()),
        };
        if let Some(ip) = answer.get(..len).and_then(|answer| mapped_ip(answer, transaction)) {
            ensure!(addresses::is_heard(bind, ip), addresses::unheard("it", ip, bind));
            return Ok(ip);
        }
    }
    bail!("no valid answer to {} requests", WAITS.len())
}

/// The address in the success response of a transaction.
fn mapped_ip(packet: &[u8], transaction: Transaction) -> Option<IpAddr> {
    let message = Message::parse(packet)?;
    let is_answer = message.transaction == transaction
        && message.method == method::BINDING
        && message.class == Class::Success;
    let address = message.address(attribute::XOR_MAPPED_ADDRESS).filter(|_| is_answer)?;
    Some(address.ip().to_canonical())
}

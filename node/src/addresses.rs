//! The IP addresses that a node advertises, and whether it listens on them.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};

use platform_runtime::conditions::Condition;

use crate::config::Config;

pub(crate) const ADDRESS_UNKNOWN: Condition = Condition::new(
    "addressUnknown",
    "Set rtc.node_ips, and restart the node.",
    "/docs/operating/turn.html#if-it-does-not-work",
);

/// Documentation addresses (RFC 5737, RFC 3849), which the default routes lead to.
const ELSEWHERE: [IpAddr; 2] = [
    IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1)),
    IpAddr::V6(Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1)),
];
const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// The addresses advertised to clients: those configured and the one found by STUN, else those of
/// the domain and the machine's own.
pub(crate) fn for_media(config: &Config) -> Vec<IpAddr> {
    let mut known = config.rtc.node_ips.clone();
    known.extend(config.public.by_stun.filter(|ip| !config.rtc.node_ips.contains(ip)));
    if !known.is_empty() {
        return known;
    }

    let bind = config.media_bind();
    let mut own = of_machine(bind);
    if own.is_empty() {
        tracing::warn!("cannot determine the machine's own address; set rtc.node_ips");
        ADDRESS_UNKNOWN
            .raise("", "The machine's own address is unknown, so media does not connect");
    }
    // On a developer's machine the browser may sit on either side.
    let is_local = bind.is_unspecified() && (config.dev || advertises_loopback(config));
    if own.is_empty() || (is_local && !own.contains(&LOOPBACK)) {
        own.push(LOOPBACK);
    }
    [config.public.of_domain.as_slice(), &own].concat()
}

/// Whether the node is tried by a browser on the machine that it runs on, or that hosts its
/// container.
pub(crate) const fn advertises_loopback(config: &Config) -> bool {
    config.rtc.advertise_loopback && config.domain.is_none() && config.rtc.node_ips.is_empty()
}

/// Those of `media` that other nodes may use. The domain may lead to a load balancer.
pub(crate) fn of_this_node(config: &Config, media: &[IpAddr]) -> Vec<IpAddr> {
    media.iter().copied().filter(|ip| !config.public.of_domain.contains(ip)).collect()
}

/// The address advertised to other nodes by default: the first of `media` that the mesh listens on.
pub(crate) fn for_mesh(config: &Config, media: &[IpAddr]) -> IpAddr {
    let own = || of_machine(config.bind).first().copied();
    let mut media = of_this_node(config, media).into_iter();
    media.find(|ip| has_family(config.bind, *ip)).or_else(own).unwrap_or(LOOPBACK)
}

/// The machine's address in each family that `bind` listens on, IPv4 first.
pub(crate) fn of_machine(bind: IpAddr) -> Vec<IpAddr> {
    if !bind.is_unspecified() {
        return vec![bind];
    }

    // Connecting a UDP socket sends nothing: it only asks the routing table which address would be
    // used.
    let source_towards = |target: IpAddr| {
        let socket = UdpSocket::bind((bind, 0)).ok()?;
        socket.connect((target, 9)).ok()?;
        Some(socket.local_addr().ok()?.ip().to_canonical())
    };
    let is_routable = |ip: &IpAddr| !matches!(ip, IpAddr::V6(ip) if ip.is_unicast_link_local());
    ELSEWHERE.into_iter().filter_map(source_towards).filter(is_routable).collect()
}

/// Whether packets for `advertised` can arrive at a socket on `bind`. An address that the machine
/// does not have may be translated to it.
pub(crate) fn is_heard(bind: IpAddr, advertised: IpAddr) -> bool {
    let is_host = !advertised.is_unspecified() && !advertised.is_multicast();
    let is_other_interface = || !bind.is_unspecified() && advertised != bind && is_own(advertised);
    is_host && has_family(bind, advertised) && !is_other_interface()
}

/// Whether the machine is known to have an address. With `ip_nonlocal_bind`, which is usual beside
/// a floating address, it can bind any, and so that proves nothing.
fn is_own(ip: IpAddr) -> bool {
    let can_bind = |address: IpAddr| UdpSocket::bind((address, 0)).is_ok();
    let mut foreign = ELSEWHERE.into_iter().filter(|other| other.is_ipv4() == ip.is_ipv4());
    ip.is_loopback() || (can_bind(ip) && !foreign.any(can_bind))
}

/// `::` listens in both families.
pub(crate) fn has_family(bind: IpAddr, ip: IpAddr) -> bool {
    bind == Ipv6Addr::UNSPECIFIED || bind.is_ipv4() == ip.is_ipv4()
}
/// Why an address is not heard, for operators.
pub(crate) fn unheard(key: &str, ip: IpAddr, bind: IpAddr) -> String {
    if ip.is_unspecified() {
        return format!(
            "{key} advertises {ip}, which nobody can send to: write the machine's public address"
        );
    }
    format!(
        "{key} advertises {ip}, on which nothing listens: the node binds {bind} (\"::\" is every address of IPv4 and IPv6)"
    )
}

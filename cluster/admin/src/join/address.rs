//! Mesh addresses: their canonical spelling, and which of them is this node's.

use std::net::{IpAddr, SocketAddr, UdpSocket};

use anyhow::{Context as _, bail, ensure};

const DEFAULT_PORT: u16 = 7890;
/// RFC 1035, 2.3.4.
const NAME_BYTES_MAX: usize = 255;

/// Spells `HOST[:PORT]` canonically, so that nodes can compare addresses without resolving them.
///
/// # Errors
/// It is no address at which a node can be reached.
pub fn parse_address(text: &str) -> anyhow::Result<String> {
    let text = text.trim();
    let bare =
        text.trim_matches(['[', ']']).parse().map(|ip: IpAddr| SocketAddr::new(ip, DEFAULT_PORT));
    if let Ok(mut address) = bare.or_else(|_| text.parse::<SocketAddr>()) {
        address.set_ip(address.ip().to_canonical());
        ensure!(
            !address.ip().is_unspecified() && address.port() != 0,
            "no node is reached at {text}"
        );
        return Ok(address.to_string());
    }
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) => (host, port.parse().ok()),
        None => (text, Some(DEFAULT_PORT)),
    };
    let is_name = (1..=NAME_BYTES_MAX).contains(&host.len())
        && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
        && host.parse::<IpAddr>().is_err();
    let port = port.filter(|port| is_name && *port != 0).with_context(|| {
        format!("{text:?} is not HOST:PORT of a node's UDP mesh port, usually {DEFAULT_PORT}")
    })?;
    Ok(format!("{}:{port}", host.to_ascii_lowercase()))
}

/// Whether a member's address, however it is spelt, is a canonical one.
pub(crate) fn is_same(member: &str, canonical: &str) -> bool {
    parse_address(member).is_ok_and(|address| address == canonical)
}

/// The one peer that resolves to a socket of this machine.
pub(crate) async fn find_own(peers: &[String], listen: SocketAddr) -> anyhow::Result<String> {
    let is_here = |ip: IpAddr| {
        ip == listen.ip() || (listen.ip().is_unspecified() && UdpSocket::bind((ip, 0)).is_ok())
    };
    let mut own = Vec::new();
    for peer in peers {
        let mut resolved = tokio::net::lookup_host(peer).await.into_iter().flatten();
        if resolved.any(|address| address.port() == listen.port() && is_here(address.ip())) {
            own.push(peer.as_str());
        }
    }
    match own[..] {
        [address] => Ok(address.to_owned()),
        [] => bail!(
            "no entry of cluster.peers resolves to this node ({listen}); set cluster.address if none will"
        ),
        _ => bail!("{} resolve to this node: set cluster.address", own.join(" and ")),
    }
}

#[cfg(test)]
mod tests {
    use super::parse_address;

    #[test]
    fn an_address_has_one_spelling() {
        for (typed, canonical) in [
            (" Stoa-0.Example\r\n", "stoa-0.example:7890"),
            ("192.0.2.1", "192.0.2.1:7890"),
            ("2001:DB8:0::1", "[2001:db8::1]:7890"),
            ("[2001:db8::1]:81", "[2001:db8::1]:81"),
            ("[::ffff:192.0.2.1]:81", "192.0.2.1:81"),
        ] {
            assert_eq!(parse_address(typed).unwrap(), canonical);
        }
        for typed in ["", ":1", "a:", "a:0", "a:70000", "http://a:7880", "0.0.0.0:7890", "a b"] {
            assert!(parse_address(typed).is_err(), "{typed}");
        }
    }
}

//! HAProxy's PROXY protocol, versions 1 and 2: the client's address behind a TCP load balancer.

use std::net::{IpAddr, SocketAddr};

const V2_SIGNATURE: &[u8] = b"\r\n\r\n\0\r\nQUIT\n";
const V1_BYTES_MAX: usize = 107;
const V2_BYTES_MAX: usize = 1_024;

/// The state of a header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Header {
    /// At least this many more bytes belong to it.
    Needs(usize),
    /// It is complete. The balancer's own connections have no source.
    Source(Option<SocketAddr>),
}

/// Parses the bytes read so far; `None` if they are no header.
#[must_use]
pub fn parse(bytes: &[u8]) -> Option<Header> {
    if bytes.len() < V2_SIGNATURE.len() {
        return Some(Header::Needs(V2_SIGNATURE.len() - bytes.len()));
    }
    bytes.strip_prefix(V2_SIGNATURE).map_or_else(|| version_1(bytes), version_2)
}

fn version_1(bytes: &[u8]) -> Option<Header> {
    let Some(line) = bytes.strip_prefix(b"PROXY ")?.strip_suffix(b"\r\n") else {
        return (bytes.len() < V1_BYTES_MAX).then_some(Header::Needs(1));
    };
    let source = match str::from_utf8(line).ok()?.split(' ').collect::<Vec<_>>().as_slice() {
        ["TCP4" | "TCP6", ip, _, port, _] => SocketAddr::new(ip.parse().ok()?, port.parse().ok()?),
        ["UNKNOWN", ..] => return Some(Header::Source(None)),
        _ => return None,
    };
    Some(Header::Source(Some(source)))
}

fn version_2(bytes: &[u8]) -> Option<Header> {
    let Some((&[command, family, high, low], body)) = bytes.split_first_chunk() else {
        return Some(Header::Needs(4 - bytes.len()));
    };
    let length = usize::from(u16::from_be_bytes([high, low]));
    if body.len() < length {
        return (length <= V2_BYTES_MAX).then_some(Header::Needs(length - body.len()));
    }
    let (ip, ports) = match (command, family) {
        (0x21, 0x11) => (IpAddr::from(*body.first_chunk::<4>()?), body.get(8..)?),
        (0x21, 0x21) => (IpAddr::from(*body.first_chunk::<16>()?), body.get(32..)?),
        (0x20 | 0x21, _) => return Some(Header::Source(None)),
        _ => return None,
    };
    Some(Header::Source(Some(SocketAddr::new(ip, u16::from_be_bytes(*ports.first_chunk()?)))))
}

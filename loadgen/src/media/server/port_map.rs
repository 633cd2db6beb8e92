//! Media port mapping: redirects media through a lossy proxy, such as `stoa-chaos shape`.

use std::{num::ParseIntError, str::FromStr};

/// A media port of the server, and the port of the same address that stands in for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PortMapping {
    from: u16,
    to: u16,
}

impl FromStr for PortMapping {
    type Err = ParseIntError;

    /// Reads `7882=9000`.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (from, to) = text.split_once('=').unwrap_or((text, ""));
        Ok(Self { from: from.parse()?, to: to.parse()? })
    }
}

/// Writes mapped ports into the candidates of a server's description (RFC 8839 section 5.1).
pub(super) fn redirect(sdp: &str, detours: &[PortMapping]) -> String {
    let mut out = String::with_capacity(sdp.len());
    for line in sdp.lines() {
        let mut words: Vec<&str> = line.split(' ').collect();
        let port = words.get(5).and_then(|port| port.parse::<u16>().ok());
        let detour = detours.iter().find(|detour| Some(detour.from) == port);
        let to = detour.filter(|_| line.starts_with("a=candidate:")).map(|by| by.to.to_string());
        if let (Some(to), Some(port)) = (&to, words.get_mut(5)) {
            *port = to;
        }
        out.push_str(&words.join(" "));
        out.push_str("\r\n");
    }
    out
}

#[cfg(test)]
mod tests {
    use super::{PortMapping, redirect};

    #[test]
    fn only_candidates_with_that_port_are_changed() {
        let detour = "7882=9000".parse::<PortMapping>().unwrap();
        let sdp = "m=video 9 UDP/TLS/RTP/SAVPF 96\r\n\
                   a=candidate:1 1 udp 2130706175 127.0.0.1 7882 typ host ufrag ab\r\n\
                   a=candidate:2 1 udp 2130706175 127.0.0.1 7883 typ host\r\n";
        assert_eq!(redirect(sdp, &[]), sdp);
        assert_eq!(redirect(sdp, &[detour]), sdp.replace("7882", "9000"));
    }

    #[test]
    fn a_detour_names_two_ports() {
        for wrong in ["", "7882", "7882=", "=1", "7882=70000"] {
            assert!(wrong.parse::<PortMapping>().is_err(), "{wrong}");
        }
    }
}

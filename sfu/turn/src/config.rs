//! The `[turn]` section of the configuration.

use std::{net::IpAddr, path::PathBuf};

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use crate::error::Error;

/// The longest life of credentials, in seconds.
const CREDENTIAL_TTL_MAX_S: u64 = 12 * 3_600;

/// TURN settings. The server is off unless a port is set.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The port for TURN over UDP, on `rtc.bind`. 0 turns it off.
    pub udp_port: u16,
    /// The port that TURN over TCP and TLS shares with media over TCP, on `rtc.bind`. 0 turns it
    /// off.
    pub tcp_port: u16,
    /// The host name in the URLs that clients get, without scheme or port. Empty means the
    /// addresses of `rtc.node_ips`.
    pub domain: String,
    /// The PEM file with a certificate chain. It acts like `tls.certificate`, but opens neither
    /// the HTTPS port nor the redirect port. Set it together with `turn.key_file`.
    pub cert_file: PathBuf,
    /// The PEM file with that certificate's private key.
    pub key_file: PathBuf,
    /// Whether the TCP port also serves HTTP and HTTPS.
    pub http: bool,
    /// Whether every TCP connection must start with a PROXY protocol header of version 1 or 2.
    /// Only the load balancer may then be able to reach the TCP port.
    pub proxy_protocol: bool,
    /// The first port of the range for relays, of which each allocation takes one UDP port. If
    /// both ends are 0, the system's ephemeral ports are used.
    pub relay_port_min: u16,
    /// The last port of the range for relays.
    pub relay_port_max: u16,
    /// The addresses and networks that nothing is relayed to, even if they are media addresses.
    pub peers_denied: Vec<String>,
    /// The seconds for which credentials can create allocations, from 1 to 43200.
    pub credential_ttl_s: u64,
    /// The most allocations of one participant on this node. A browser makes one for each URL,
    /// network interface and peer connection, and as many again during an ICE restart.
    pub allocations_per_participant: u32,
    /// The most allocations on this node.
    pub allocations_max: u32,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            udp_port: 0,
            tcp_port: 0,
            domain: String::new(),
            cert_file: PathBuf::new(),
            key_file: PathBuf::new(),
            http: false,
            proxy_protocol: false,
            relay_port_min: 0,
            relay_port_max: 0,
            peers_denied: Vec::new(),
            credential_ttl_s: CREDENTIAL_TTL_MAX_S,
            allocations_per_participant: 32,
            allocations_max: 16_384,
        }
    }
}

impl Config {
    /// Whether any port is set.
    #[must_use]
    pub const fn is_enabled(&self) -> bool {
        self.udp_port != 0 || self.tcp_port != 0
    }

    /// Validates the settings, without opening files or ports.
    ///
    /// # Errors
    /// The first invalid setting.
    pub fn check(&self) -> Result<(), Error> {
        let (min, max) = (self.relay_port_min, self.relay_port_max);
        let fault = if self.has_files() == self.key_file.as_os_str().is_empty() {
            "turn.cert_file and turn.key_file must be set together"
        } else if self.tcp_port == 0 && (self.has_files() || self.http || self.proxy_protocol) {
            "turn.cert_file, turn.http and turn.proxy_protocol need turn.tcp_port"
        } else if min > max || (min == 0 && max != 0) {
            "turn.relay_port_min and turn.relay_port_max must be a range of ports, or both 0"
        } else if !(1..=CREDENTIAL_TTL_MAX_S).contains(&self.credential_ttl_s) {
            "turn.credential_ttl_s must be 1 to 43200"
        } else if self.allocations_max == 0 || self.allocations_per_participant == 0 {
            "turn.allocations_max and turn.allocations_per_participant must be at least 1"
        } else if !self.domain.chars().all(|c| c.is_ascii_alphanumeric() || "-.".contains(c)) {
            "turn.domain must be a host name, without scheme or port"
        } else {
            return self.denied().map(drop);
        };
        Err(Error::Config(fault))
    }

    /// The URLs for clients (RFC 7065). Without a domain they name the first of `announced` in
    /// each address family.
    #[must_use]
    pub fn urls(&self, announced: &[IpAddr], has_tls: bool) -> Vec<String> {
        let hosts = if self.domain.is_empty() {
            let v4 = announced.iter().find(|ip| ip.is_ipv4()).map(IpAddr::to_string);
            [v4, announced.iter().find(|ip| ip.is_ipv6()).map(|ip| format!("[{ip}]"))]
        } else {
            [Some(self.domain.clone()), None]
        };
        let listeners = [
            ("turn", self.udp_port, "udp"),
            ("turn", self.tcp_port, "tcp"),
            ("turns", if has_tls { self.tcp_port } else { 0 }, "tcp"),
        ];
        let mut urls = Vec::new();
        for (scheme, port, transport) in listeners.into_iter().filter(|(_, port, _)| *port != 0) {
            let url = |host| format!("{scheme}:{host}:{port}?transport={transport}");
            urls.extend(hosts.iter().flatten().map(url));
        }
        urls
    }

    fn has_files(&self) -> bool {
        !self.cert_file.as_os_str().is_empty()
    }

    pub(crate) fn denied(&self) -> Result<Vec<IpNet>, Error> {
        let parse = |text: &String| {
            let single = |_| text.parse::<IpAddr>().map(IpNet::from);
            text.parse::<IpNet>().or_else(single).map_err(|_| Error::Network(text.clone()))
        };
        self.peers_denied.iter().map(parse).collect()
    }
}

//! IP addresses and CIDR networks for allow and deny lists.

use std::{fmt, net::IpAddr, str::FromStr};

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

/// Bits in front of an IPv4 address that is written as an IPv6 one (RFC 4291 2.5.5.2).
const MAPPED_BITS: u8 = 96;

/// One address, or all that begin like it: `192.0.2.7`, `192.0.2.0/24`, `2001:db8::/32`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Network(IpNet);

/// A text names neither an address nor a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "an address is like 192.0.2.7 or 2001:db8::7, a network like 192.0.2.0/24 or 2001:db8::/32"
)]
pub struct NetworkError;

impl Network {
    /// What one subscriber of an access network has: an IPv4 address, or 2^64 of IPv6.
    #[must_use]
    pub fn of_subscriber(address: IpAddr) -> Self {
        let address = address.to_canonical();
        Self(IpNet::new_assert(address, if address.is_ipv4() { 32 } else { 64 }).trunc())
    }

    /// Whether an address is in it.
    #[must_use]
    pub fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address.to_canonical())
    }
}

impl FromStr for Network {
    type Err = NetworkError;

    // The parser of `ipnet` demands a prefix length, and accepts octets with leading zeros.
    fn from_str(text: &str) -> Result<Self, NetworkError> {
        let (address, bits) = text.split_once('/').map_or((text, None), |(a, b)| (a, Some(b)));
        let written: IpAddr = address.parse().map_err(|_| NetworkError)?;
        let address = written.to_canonical();
        let Some(bits) = bits else { return Ok(Self(address.into())) };

        let bits = bits.parse::<u8>().ok().filter(|_| !bits.starts_with('+'));
        let mapped_bits = if address == written { 0 } else { MAPPED_BITS };
        let bits = bits.and_then(|bits| bits.checked_sub(mapped_bits)).ok_or(NetworkError)?;
        IpNet::new(address, bits).map(|network| Self(network.trunc())).map_err(|_| NetworkError)
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_one_address = self.0.prefix_len() == self.0.max_prefix_len();
        if is_one_address { write!(f, "{}", self.0.addr()) } else { write!(f, "{}", self.0) }
    }
}

impl TryFrom<String> for Network {
    type Error = NetworkError;

    fn try_from(text: String) -> Result<Self, NetworkError> {
        text.parse()
    }
}

impl From<Network> for IpNet {
    fn from(network: Network) -> Self {
        network.0
    }
}

impl From<Network> for String {
    fn from(network: Network) -> Self {
        network.to_string()
    }
}

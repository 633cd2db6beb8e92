//! IP addresses and CIDR networks for allow and deny lists.

use std::{
    fmt,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    str::FromStr,
};

use serde::{Deserialize, Serialize};

/// Bits in front of an IPv4 address that is written as an IPv6 one (RFC 4291 2.5.5.2).
const MAPPED_BITS: u8 = 96;

/// One address, or all that begin like it: `192.0.2.7`, `192.0.2.0/24`, `2001:db8::/32`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Network {
    /// Its first address.
    first: IpAddr,
    /// How many bits its addresses have in common: 0..=32 of IPv4, 0..=128 of IPv6.
    bits: u8,
}

/// A text names neither an address nor a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "an address is like 192.0.2.7 or 2001:db8::7, a network like 192.0.2.0/24 or 2001:db8::/32"
)]
pub struct NetworkError;

impl Network {
    /// What one subscriber of an access network has: an IPv4 address, or 2^64 of IPv6.
    #[must_use]
    pub const fn of_subscriber(address: IpAddr) -> Self {
        match address.to_canonical() {
            address @ IpAddr::V4(_) => Self::around(address, 32),
            address @ IpAddr::V6(_) => Self::around(address, 64),
        }
    }

    /// Whether an address is in it.
    #[must_use]
    pub fn contains(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        address.is_ipv4() == self.first.is_ipv4() && Self::around(address, self.bits) == *self
    }

    /// All addresses that have the first `bits` bits in common with this one.
    const fn around(address: IpAddr, bits: u8) -> Self {
        let first = match address {
            IpAddr::V4(address) => {
                let others = 32_u32.saturating_sub(bits as u32);
                let kept = if others == 32 { 0 } else { u32::MAX << others };
                IpAddr::V4(Ipv4Addr::from_bits(address.to_bits() & kept))
            }
            IpAddr::V6(address) => {
                let others = 128_u32.saturating_sub(bits as u32);
                let kept = if others == 128 { 0 } else { u128::MAX << others };
                IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() & kept))
            }
        };
        Self { first, bits }
    }

    const fn is_one_address(&self) -> bool {
        self.bits == if self.first.is_ipv4() { 32 } else { 128 }
    }
}

impl FromStr for Network {
    type Err = NetworkError;

    fn from_str(text: &str) -> Result<Self, NetworkError> {
        let (address, bits) = text.split_once('/').map_or((text, None), |(a, b)| (a, Some(b)));
        let address: IpAddr = address.parse().map_err(|_| NetworkError)?;
        let all = if address.is_ipv4() { 32 } else { 128 };
        let is_number = |bits: &&str| bits.bytes().all(|byte| byte.is_ascii_digit());
        let bits = match bits {
            Some(bits) => Some(bits).filter(is_number).and_then(|bits| bits.parse::<u8>().ok()),
            None => Some(all),
        };
        let bits = bits.filter(|bits| *bits <= all).ok_or(NetworkError)?;
        match address.to_canonical() {
            mapped @ IpAddr::V4(_) if address.is_ipv6() => {
                let bits = bits.checked_sub(MAPPED_BITS).ok_or(NetworkError)?;
                Ok(Self::around(mapped, bits))
            }
            address => Ok(Self::around(address, bits)),
        }
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { first, bits } = self;
        if self.is_one_address() { write!(f, "{first}") } else { write!(f, "{first}/{bits}") }
    }
}

impl TryFrom<String> for Network {
    type Error = NetworkError;

    fn try_from(text: String) -> Result<Self, NetworkError> {
        text.parse()
    }
}

impl From<Network> for String {
    fn from(network: Network) -> Self {
        network.to_string()
    }
}

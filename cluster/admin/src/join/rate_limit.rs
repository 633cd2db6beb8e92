//! The limit on refused join requests from one address.

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv6Addr},
    time::Duration,
};

pub(crate) const WINDOW: Duration = Duration::from_secs(60);
const REFUSALS_MAX: u32 = 10;
/// With this many addresses in a window, all further ones count as one.
const ADDRESSES_MAX: usize = 4_096;

/// The refusals of one [`WINDOW`].
#[derive(Default)]
pub(crate) struct Refusals(BTreeMap<Option<IpAddr>, u32>);

impl Refusals {
    pub(crate) fn count(&mut self, from: IpAddr) {
        *self.0.entry(self.key(from)).or_default() += 1;
    }

    pub(crate) fn is_limited(&self, from: IpAddr) -> bool {
        self.0.get(&self.key(from)).is_some_and(|count| *count >= REFUSALS_MAX)
    }

    fn key(&self, from: IpAddr) -> Option<IpAddr> {
        let network = match from {
            IpAddr::V4(_) => from,
            IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).into(),
        };
        (self.0.len() < ADDRESSES_MAX || self.0.contains_key(&Some(network))).then_some(network)
    }
}

#[cfg(test)]
mod tests {
    use super::{ADDRESSES_MAX, IpAddr, Refusals};

    #[test]
    fn ten_refusals_limit_one_network_and_the_map_is_bounded() {
        let ip = |network, host| IpAddr::from([0x2001, 0xdb8, 0, network, 0, 0, 0, host]);
        let mut refusals = Refusals::default();
        for host in 0..10 {
            assert!(!refusals.is_limited(ip(0, host)));
            refusals.count(ip(0, host));
        }
        assert!(refusals.is_limited(ip(0, 99)) && !refusals.is_limited(ip(1, 0)));
        (0..5_000).for_each(|network| refusals.count(ip(network, 0)));
        assert_eq!(refusals.0.len(), ADDRESSES_MAX + 1);
    }
}

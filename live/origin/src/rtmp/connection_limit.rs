//! Per-address RTMP connection limit.

use std::{collections::BTreeMap, mem, net::IpAddr, sync::Arc};

use live_core::url_signing::Network;
use parking_lot::Mutex;

/// Limits the connections of each address.
#[derive(Debug)]
pub(super) struct ConnectionLimit {
    each_max: usize,
    taken: Taken,
}

type Taken = Arc<Mutex<BTreeMap<Network, AddressUsage>>>;

/// The connections of one address.
#[derive(Debug, Default)]
struct AddressUsage {
    count: usize,
    /// Reaching the limit was already logged.
    is_logged: bool,
}

/// The permit of one connection; released on drop.
#[derive(Debug)]
pub(super) struct ConnectionPermit {
    of: Network,
    taken: Taken,
}

impl ConnectionLimit {
    /// 0: any number.
    pub(super) fn new(each_max: usize) -> Self {
        Self { each_max, taken: Taken::default() }
    }

    /// Acquires a permit; `None`: the address is at its limit.
    pub(super) fn take(&self, address: IpAddr) -> Option<ConnectionPermit> {
        let of = Network::of_subscriber(address);
        let mut taken = self.taken.lock();
        let holder = taken.entry(of).or_default();
        if self.each_max > 0 && holder.count >= self.each_max {
            metrics::counter!("stoa_rtmp_address_limited_total").increment(1);
            if !mem::replace(&mut holder.is_logged, true) {
                let most = self.each_max;
                // No finding: one client is over its limit.
                tracing::warn!(%of, most, "an address has as many RTMP connections as live.rtmp_per_address allows; more are closed");
            }
            return None;
        }
        holder.count += 1;
        Some(ConnectionPermit { of, taken: Arc::clone(&self.taken) })
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        let mut taken = self.taken.lock();
        if let Some(holder) = taken.get_mut(&self.of) {
            holder.count -= 1;
            if holder.count == 0 {
                taken.remove(&self.of);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_address_takes_no_places_from_others_and_gets_its_own_back() {
        let places = ConnectionLimit::new(2);
        let [busy, other] = ["192.0.2.1", "192.0.2.2"].map(|text| text.parse().unwrap());
        let (first, _second) = (places.take(busy).unwrap(), places.take(busy).unwrap());
        assert!(places.take(busy).is_none());
        let _other = places.take(other).unwrap();
        drop(first);
        let third = places.take(busy);
        assert!(third.is_some() && places.take(busy).is_none());
    }

    #[test]
    fn nothing_is_kept_of_addresses_that_have_gone() {
        let places = ConnectionLimit::new(0);
        let address = "2001:db8::1".parse().unwrap();
        let all: Vec<ConnectionPermit> = (0..100).map(|_| places.take(address).unwrap()).collect();
        drop(all);
        assert!(places.taken.lock().is_empty());
    }
}

//! The table of SRT callers, with its limits in all and for each address.

use std::{
    collections::{BTreeMap, HashMap},
    net::SocketAddr,
};

use live_core::{srt::SocketId, url_signing::Network};
use tokio::sync::mpsc::{self, error::TrySendError};

/// Most callers: those that publish, those that wait for admission, and those that have just ended.
const CALLERS_MAX: usize = 4_096;
/// Most datagrams that wait for the task of one caller. SRT repairs the loss of further ones.
const QUEUE_MAX: usize = 1_024;

/// The queue to the task of each caller.
pub(super) struct Callers {
    queues: BTreeMap<(SocketAddr, SocketId), mpsc::Sender<Vec<u8>>>,
    counts: HashMap<Network, usize>,
    per_address_max: usize,
}

impl Callers {
    /// 0: any number from one address.
    pub(super) fn new(per_address_max: usize) -> Self {
        Self { queues: BTreeMap::new(), counts: HashMap::new(), per_address_max }
    }

    /// Adds a caller that is not in the table, and returns its queue. `None`: a limit is reached.
    pub(super) fn insert(
        &mut self,
        address: SocketAddr,
        socket: SocketId,
    ) -> Option<mpsc::Receiver<Vec<u8>>> {
        if self.queues.len() >= CALLERS_MAX {
            metrics::counter!("stoa_srt_refused_total").increment(1);
            return None;
        }
        let count = self.counts.entry(Network::of_subscriber(address.ip())).or_default();
        if self.per_address_max > 0 && *count >= self.per_address_max {
            metrics::counter!("stoa_srt_address_limited_total").increment(1);
            return None;
        }

        *count += 1;
        let (queue, datagrams) = mpsc::channel(QUEUE_MAX);
        self.queues.insert((address, socket), queue);
        Some(datagrams)
    }

    /// Queues a datagram for its caller's task. `false`: there is no such caller.
    pub(super) fn forward(&self, address: SocketAddr, socket: SocketId, datagram: &[u8]) -> bool {
        let Some(queue) = self.queues.get(&(address, socket)) else { return false };
        if let Err(TrySendError::Full(_)) = queue.try_send(datagram.to_vec()) {
            metrics::counter!("stoa_srt_packets_dropped_total").increment(1);
        }
        true
    }

    /// Forgets the callers whose tasks have ended, in whichever way.
    pub(super) fn remove_ended(&mut self) {
        for ((address, _), _) in self.queues.extract_if(.., |_, queue| queue.is_closed()) {
            let network = Network::of_subscriber(address.ip());
            match self.counts.get_mut(&network) {
                Some(count) if *count > 1 => *count -= 1,
                _ => drop(self.counts.remove(&network)),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> SocketAddr {
        text.parse().unwrap()
    }

    #[test]
    fn an_address_at_its_limit_holds_up_no_other_and_gets_its_places_back() {
        let mut callers = Callers::new(1);
        let first = callers.insert(address("[2001:db8::1]:1"), SocketId(1));

        assert!(callers.insert(address("[2001:db8::2]:2"), SocketId(2)).is_none());
        assert!(callers.insert(address("192.0.2.1:1"), SocketId(3)).is_some());

        drop(first);
        callers.remove_ended();
        assert!(callers.queues.is_empty() && callers.counts.is_empty());
    }

    #[test]
    fn a_datagram_reaches_a_caller_only_from_its_own_address() {
        let mut callers = Callers::new(0);
        let mut datagrams = callers.insert(address("192.0.2.1:1"), SocketId(1)).unwrap();

        assert!(!callers.forward(address("192.0.2.1:2"), SocketId(1), b"forged"));
        assert!(callers.forward(address("192.0.2.1:1"), SocketId(1), b"own"));
        assert_eq!(datagrams.try_recv().unwrap(), b"own");
    }
}

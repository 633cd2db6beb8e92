//! The shares that guests have of a node's sockets. Calls and chat count together.

use std::{collections::HashMap, net::IpAddr, sync::Arc};

use parking_lot::Mutex;

use super::network_of;
use crate::Error;

/// Most sockets of one identity in one room. Lost ones count until they time out.
const SOCKETS_OF_GUEST_MAX: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Holder {
    Guest {
        room: String,
        identity: String,
    },
    /// Links and passes give one person as many identities as they ask for.
    Network(IpAddr),
}

/// The open sockets of guests, by holder.
#[derive(Debug, Default)]
pub(super) struct GuestShares(Mutex<HashMap<Holder, usize>>);

/// Counts as one socket of a guest until it is dropped.
#[derive(Debug)]
pub(super) struct GuestPermit {
    shares: Arc<GuestShares>,
    holders: [Holder; 2],
}

impl GuestShares {
    /// Room for one more socket. The guests of one network get half of the node's `sockets_max`.
    pub(super) fn take(
        self: &Arc<Self>,
        room: &str,
        identity: &str,
        address: IpAddr,
        sockets_max: usize,
    ) -> Result<GuestPermit, Error> {
        let person = Holder::Guest { room: room.to_owned(), identity: identity.to_owned() };
        let network = Holder::Network(network_of(address));

        let mut open = self.0.lock();
        let count = |holder| open.get(holder).copied().unwrap_or_default();
        if count(&person) >= SOCKETS_OF_GUEST_MAX || count(&network) >= sockets_max.div_ceil(2) {
            return Err(Error::Overloaded);
        }

        let holders = [person, network];
        for holder in &holders {
            *open.entry(holder.clone()).or_default() += 1;
        }
        Ok(GuestPermit { shares: Arc::clone(self), holders })
    }
}

impl Drop for GuestPermit {
    fn drop(&mut self) {
        let mut open = self.shares.0.lock();
        for holder in &self.holders {
            match open.get_mut(holder) {
                Some(count) if *count > 1 => *count -= 1,
                _ => drop(open.remove(holder)),
            }
        }
    }
}

//! Idempotency of `SendData`: deduplication by recent nonces, so that a back end can retry safely.

use std::collections::{HashSet, VecDeque};

use parking_lot::Mutex;
use proto::id::RoomName;

/// Length of a nonce that is looked at, in bytes; others are not remembered.
pub(super) const NONCE_BYTES: usize = 16;
/// Most nonces remembered; the oldest is forgotten first.
pub(super) const NONCES_MAX: usize = 8192;

type Key = (RoomName, [u8; NONCE_BYTES]);

#[derive(Debug, Default)]
struct Window {
    seen: HashSet<Key>,
    order: VecDeque<Key>,
}

/// The last [`NONCES_MAX`] nonces.
#[derive(Debug, Default)]
pub(super) struct RecentNonces {
    window: Mutex<Window>,
}

impl RecentNonces {
    /// Whether the nonce is new; it is remembered from here on. One of another length always is.
    pub(super) fn claim(&self, room: &RoomName, nonce: &[u8]) -> bool {
        let Ok(nonce) = <[u8; NONCE_BYTES]>::try_from(nonce) else { return true };
        let key = (room.clone(), nonce);
        let mut window = self.window.lock();
        if !window.seen.insert(key.clone()) {
            return false;
        }
        window.order.push_back(key);
        if window.order.len() > NONCES_MAX {
            let Window { seen, order } = &mut *window;
            if let Some(oldest) = order.pop_front() {
                seen.remove(&oldest);
            }
        }
        true
    }

    /// Forgets a nonce whose message was not sent, so that it may be tried again.
    pub(super) fn release(&self, room: &RoomName, nonce: &[u8]) {
        let Ok(nonce) = <[u8; NONCE_BYTES]>::try_from(nonce) else { return };
        let key = (room.clone(), nonce);
        let mut window = self.window.lock();
        if window.seen.remove(&key) {
            window.order.retain(|other| *other != key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{NONCES_MAX, RecentNonces, RoomName};

    #[test]
    fn nonces_are_bounded_and_may_be_released() {
        let nonces = RecentNonces::default();
        let room = RoomName::from("a");
        let nonce = |n: usize| (n as u128).to_be_bytes();
        assert!((0..=NONCES_MAX).all(|n| nonces.claim(&room, &nonce(n))));
        assert!(nonces.claim(&room, &nonce(0)), "the oldest was forgotten");
        assert!(!nonces.claim(&room, &nonce(NONCES_MAX)));
        assert!(nonces.claim(&RoomName::from("b"), &nonce(NONCES_MAX)), "rooms are apart");
        nonces.release(&room, &nonce(NONCES_MAX));
        assert!(nonces.claim(&room, &nonce(NONCES_MAX)));
        assert!(nonces.claim(&room, b"") && nonces.claim(&room, b""), "no nonce is never the same");
    }
}

//! Retransmission of the final DTLS handshake flight until the client shows that it arrived.
//!
//! A server that has sent its final flight has no timer; the client retransmits with backoff until
//! it gets it (RFC 6347, 4.2.4). At 40 % loss that takes browsers ten seconds or more. Copies cost
//! a hundred bytes each, and a client that already has the flight drops them as replays.

use std::time::{Duration, Instant};

/// Between copies.
const RETRANSMIT_AFTER: Duration = Duration::from_millis(100);
/// Copies for clients that never send data over DTLS.
const COPIES_MAX: u32 = 20;
/// `ChangeCipherSpec` and `Finished`, if each has a packet of its own. Clients that ask again make
/// no more of them.
const PACKETS_MAX: usize = 2;

/// Types of DTLS records (RFC 5246, 6.2.1).
const CHANGE_CIPHER_SPEC: u8 = 20;
const HANDSHAKE: u8 = 22;
const APPLICATION_DATA: u8 = 23;

/// The final flight and its retransmission state.
#[derive(Debug, Default)]
pub(super) struct FinalFlight {
    packets: Vec<Vec<u8>>,
    /// The packet that leaves next; beyond the last while none is due.
    next: usize,
    copies_left: u32,
    /// `None` before the handshake is over, and once the client knows it.
    again_at: Option<Instant>,
}

impl FinalFlight {
    /// The handshake is over for us; its last packets leave now.
    pub(super) fn begin(&mut self, now: Instant) {
        (self.copies_left, self.again_at) = (COPIES_MAX, Some(now + RETRANSMIT_AFTER));
    }

    /// A record leaves.
    pub(super) fn on_sent(&mut self, packet: &[u8]) {
        let is_meant = matches!(packet.first(), Some(&CHANGE_CIPHER_SPEC | &HANDSHAKE));
        if is_meant && self.again_at.is_some() && self.packets.len() < PACKETS_MAX {
            self.packets.push(packet.to_vec());
            self.next = self.packets.len();
        }
    }

    /// Handles a received record. Application data shows that the client completed the handshake.
    pub(super) fn on_received(&mut self, packet: &[u8]) {
        if packet.first() == Some(&APPLICATION_DATA) {
            *self = Self::default();
        }
    }

    pub(super) fn on_time(&mut self, now: Instant) {
        if self.again_at.is_none_or(|at| at > now) {
            return;
        }
        if self.copies_left == 0 {
            *self = Self::default();
            return;
        }
        self.copies_left -= 1;
        (self.next, self.again_at) = (0, Some(now + RETRANSMIT_AFTER));
    }

    /// When [`Self::on_time`] is to be called.
    pub(super) const fn due_at(&self) -> Option<Instant> {
        self.again_at
    }

    /// The next packet of a copy.
    pub(super) fn poll(&mut self) -> Option<&[u8]> {
        let packet = self.packets.get(self.next)?;
        self.next += 1;
        Some(packet)
    }
}

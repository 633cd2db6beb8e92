//! Data channel flow control by rewriting SCTP SACKs (RFC 9260, sections 3.3.4 and 6.2).
//!
//! str0m delivers every message at once, so its receive window never closes. Messages queued for
//! slow receivers must count as unread: once there are too many, outgoing SACKs are rewritten
//! between str0m's SCTP and DTLS to acknowledge nothing new and advertise a zero window. A zero
//! window alone is not enough: a sender may always have one packet in flight (section 6.1), and
//! continues packet by packet as long as each is acknowledged.

#[cfg(test)]
mod tests;

/// Layout of a packet that holds one SACK chunk: common header, chunk header, cumulative TSN,
/// window, numbers of gaps and duplicates.
const CHECKSUM_AT: usize = 8;
const CHUNK_AT: usize = 12;
const ACKED_AT: usize = 16;
const WINDOW_AT: usize = 20;
const GAPS_AT: usize = 24;
const SHORTEST: usize = 28;

/// The chunk's type.
const SACK: u8 = 3;
/// Type, flags and length of a chunk that lists no gaps.
const CHUNK: u32 = (SACK as u32) << 24 | 16;

/// The SCTP acknowledgement state as the client sees it.
#[derive(Debug, Default)]
pub(crate) struct Acks {
    is_shut: bool,
    /// The last TSN that the client knows to have arrived.
    acked_tsn: Option<u32>,
    /// str0m's latest acknowledgement, when the client has not heard it.
    held: Option<Vec<u8>>,
}

impl Acks {
    /// Closes the window or opens it. Returns whether the client waits for a window update, see
    /// [`Self::released`].
    pub(crate) const fn shut(&mut self, is_shut: bool) -> bool {
        self.is_shut = is_shut;
        !is_shut && self.held.is_some()
    }

    /// What is to be sent in place of a packet of str0m; `None`: the packet itself.
    pub(crate) fn on_sent(&mut self, packet: &[u8]) -> Option<Vec<u8>> {
        if packet.get(CHUNK_AT) != Some(&SACK) || packet.len() < SHORTEST {
            return None;
        }
        if let (true, Some(reported)) = (self.is_shut, self.acked_tsn) {
            self.held = Some(packet.to_vec());
            return Some(closed(packet, reported));
        }
        self.acked_tsn = packet
            .get(ACKED_AT..)
            .and_then(|rest| rest.first_chunk())
            .copied()
            .map(u32::from_be_bytes);
        self.held = None;
        None
    }

    /// The acknowledgement that was held back, once the window is open.
    pub(crate) fn released(&mut self) -> Option<Vec<u8>> {
        if self.is_shut {
            return None;
        }
        let packet = self.held.take()?;
        // It is noted as any other, and not changed.
        self.on_sent(&packet);
        Some(packet)
    }
}

/// An acknowledgement up to `acked`, without a window.
fn closed(packet: &[u8], acked: u32) -> Vec<u8> {
    let mut packet: Vec<u8> = packet.iter().copied().take(SHORTEST).collect();
    let fields =
        [(CHECKSUM_AT, 0), (CHUNK_AT, CHUNK), (ACKED_AT, acked), (WINDOW_AT, 0), (GAPS_AT, 0)];
    for (at, value) in fields {
        put(&mut packet, at, value);
    }
    // The checksum (section 6.8 and appendix A) is written with its lowest byte first.
    let checksum = crc32c(&packet).swap_bytes();
    put(&mut packet, CHECKSUM_AT, checksum);
    packet
}

fn put(packet: &mut [u8], at: usize, value: u32) {
    if let Some(place) = packet.get_mut(at..).and_then(|rest| rest.first_chunk_mut()) {
        *place = value.to_be_bytes();
    }
}

/// CRC-32C, bit by bit: what is sealed here is short and rare.
fn crc32c(bytes: &[u8]) -> u32 {
    const POLYNOMIAL: u32 = 0x82f6_3b78;
    !bytes.iter().fold(u32::MAX, |crc, byte| {
        (0..8).fold(crc ^ u32::from(*byte), |crc, _| (crc >> 1) ^ (POLYNOMIAL * (crc & 1)))
    })
}

//! Faulty client: an authenticated participant that sends corrupt media and false feedback, which a
//! server must tolerate beside the others. It needs only its own keys.

/// One in so many packets jumps to another number, and to another time.
const JUMPS: u32 = 40;
/// The largest sequence number jump; beyond it the rollover counter is ambiguous.
const JUMP_MAX: u32 = 30_000;
/// One in so many packets has a payload descriptor of nonsense: layers, picture ids and key frames
/// that are none.
const NONSENSE: u32 = 3;
const DESCRIPTOR: usize = 6;
/// One in so many packets that came is reported lost.
const DENIED: u32 = 3;
/// Datagrams kept for replay.
const KEPT_MAX: usize = 200;

/// Generates faults, deterministically per client number.
#[derive(Debug)]
pub(super) struct FaultInjector {
    noise: u32,
    shift: u32,
    kept: Vec<Vec<u8>>,
}

impl FaultInjector {
    pub(super) const fn new(number: u32) -> Self {
        Self { noise: number, shift: 0, kept: Vec::new() }
    }

    /// A number below `end`.
    fn below(&mut self, end: u32) -> u32 {
        self.noise = self.noise.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (self.noise >> 8) % end.max(1)
    }

    /// Changes what is sent next: its number, its time and what it says of its frame.
    pub(super) fn corrupt(&mut self, seq: &mut u64, time: &mut u32, payload: &mut [u8]) {
        if self.below(JUMPS) == 0 {
            *seq += u64::from(self.below(JUMP_MAX));
        }
        if self.below(JUMPS) == 0 {
            self.shift = self.noise;
        }
        *time = time.wrapping_add(self.shift);
        if self.below(NONSENSE) == 0 {
            for byte in payload.iter_mut().take(DESCRIPTOR) {
                *byte = self.below(256).to_le_bytes()[0];
            }
        }
    }

    /// Whether a datagram that came is said not to have come. Reports and handshakes are believed.
    pub(super) fn reports_lost(&mut self, datagram: &[u8]) -> bool {
        is_media(datagram) && self.below(DENIED) == 0
    }

    /// Keeps a datagram that was sent; returns one from before, to be sent once more.
    pub(super) fn replay(&mut self, sent: &[u8]) -> Option<&[u8]> {
        if !is_media(sent) {
            return None;
        }
        if self.kept.len() < KEPT_MAX {
            self.kept.push(sent.to_vec());
        }
        let which = self.below(u32::try_from(self.kept.len()).unwrap_or(u32::MAX));
        self.kept.get(usize::try_from(which).unwrap_or(0)).map(Vec::as_slice)
    }
}

/// Whether it is RTP, and not RTCP (RFC 5761 section 4).
fn is_media(datagram: &[u8]) -> bool {
    matches!(datagram, [128..=191, kind, ..] if !(192..=223).contains(kind))
}

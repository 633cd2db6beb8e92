//! Redundant audio (RED, RFC 2198): a packet repeats earlier ones, so that a loss costs nothing but
//! bytes.
//!
//! Hot path: blocks are borrowed, and written without an intermediate copy.

use crate::packet::Malformed;

/// Earlier packets that a packet repeats at most. At 40 % loss eight leave three lost packets in
/// ten thousand.
pub const DEPTH_MAX: usize = 8;

/// Blocks that are read from one packet at most, as libwebrtc does.
const BLOCKS_MAX: usize = 32;

/// The longest block and the most ticks back that a header can say.
const LEN_MAX: usize = 0x3ff;
const TICKS_MAX: u32 = 0x3fff;

/// Set where another header follows.
const MORE: u8 = 0x80;

/// One packet within a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Block<'p> {
    /// Payload type, 0..=127.
    pub payload_type: u8,
    /// How much earlier it was sampled, in ticks of the packet's clock, 0..=16383; 0: it is the
    /// packet itself.
    pub ticks_back: u32,
    pub payload: &'p [u8],
}

/// The blocks of a packet: repeated ones as they were written, most often the oldest first, then
/// the packet itself.
#[derive(Clone, Copy, Debug)]
pub struct Blocks<'p> {
    headers: &'p [u8],
    payloads: &'p [u8],
}

/// Takes a redundant payload apart.
///
/// # Errors
/// [`Malformed`] when it ends before what its headers promise, or has more than 32 blocks.
pub fn read(payload: &[u8]) -> Result<Blocks<'_>, Malformed> {
    let mut rest = payload;
    let mut repeated = 0;
    for _ in 0..BLOCKS_MAX {
        if rest.first().ok_or(Malformed)? & MORE == 0 {
            let headers = payload.len() - rest.len() + 1;
            let (headers, payloads) = payload.split_at_checked(headers).ok_or(Malformed)?;
            let fits = payloads.len() >= repeated;
            return if fits { Ok(Blocks { headers, payloads }) } else { Err(Malformed) };
        }
        let ([_, _, high, low], next) = rest.split_first_chunk().ok_or(Malformed)?;
        repeated += usize::from(u16::from_be_bytes([*high, *low])) & LEN_MAX;
        rest = next;
    }
    Err(Malformed)
}

impl Blocks<'_> {
    /// How many blocks are repeated packets.
    #[must_use]
    pub const fn repeated(&self) -> usize {
        self.headers.len() / 4
    }
}

impl<'p> Iterator for Blocks<'p> {
    type Item = Block<'p>;

    fn next(&mut self) -> Option<Block<'p>> {
        if let Some(([kind, a, b, c], headers)) = self.headers.split_first_chunk() {
            let both = u32::from_be_bytes([0, *a, *b, *c]);
            let len = usize::try_from(both).unwrap_or(0) & LEN_MAX;
            let (payload, payloads) = self.payloads.split_at_checked(len)?;
            *self = Self { headers, payloads };
            return Some(Block { payload_type: kind & !MORE, ticks_back: both >> 10, payload });
        }
        let kind = self.headers.first()?;
        let payload = self.payloads;
        *self = Self { headers: &[], payloads: &[] };
        Some(Block { payload_type: *kind, ticks_back: 0, payload })
    }
}

/// Appends a redundant payload: `primary` with the `older` packets it repeats, the oldest first,
/// each with the ticks it lies back.
///
/// All have one payload type. At most [`DEPTH_MAX`] are repeated; those longer than 1023 bytes or
/// more than 16383 ticks back cannot be, and are left out.
pub fn write<'p>(
    out: &mut Vec<u8>,
    payload_type: u8,
    primary: &[u8],
    older: impl Iterator<Item = (u32, &'p [u8])>,
) {
    let mut repeated: [&[u8]; DEPTH_MAX] = [&[]; DEPTH_MAX];
    let fits = |(ticks, payload): &(u32, &[u8])| {
        (1..=TICKS_MAX).contains(ticks) && (1..=LEN_MAX).contains(&payload.len())
    };
    for ((ticks, payload), place) in older.filter(fits).zip(&mut repeated) {
        let len = u32::try_from(payload.len()).unwrap_or(0);
        let [_, a, b, c] = (ticks << 10 | len).to_be_bytes();
        out.extend_from_slice(&[MORE | payload_type, a, b, c]);
        *place = payload;
    }
    out.push(payload_type & !MORE);
    for payload in repeated {
        out.extend_from_slice(payload);
    }
    out.extend_from_slice(primary);
}

#[cfg(test)]
mod tests;

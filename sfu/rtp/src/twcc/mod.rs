//! Transport-wide congestion control (TWCC) feedback
//! (draft-holmer-rmcat-transport-wide-cc-extensions-01): arrival times for all SSRCs of a
//! connection. [`Reader`] parses feedback on our packets, [`Arrivals`] generates it for received
//! ones.
//!
//! Arrival times are on the receiver's clock: only their differences are meaningful.

mod arrivals;
mod stalls;
mod write;

use proto::media::Ssrc;

pub use self::arrivals::Arrivals;
pub(crate) use self::{
    arrivals::ArrivalCounts,
    stalls::{LossWatch, StallFilter},
};
use crate::packet::{Malformed, be16, be32, extend16};

/// Numbers behind the newest that reports are made of: more than a sender remembers. It bounds what
/// a short feedback can cost.
pub const REPORTS_MAX: u64 = 8_192;

/// One tick of arrival times.
const TICK_US: i64 = 250;

/// The unit of a feedback's own time: 64 ms.
const REFERENCE_TICKS: i64 = 256;

/// A feedback's time has 24 bits and wraps after twelve days.
const REFERENCE_BITS: u32 = 24;

/// Bytes before the statuses of packets.
const HEADER_LEN: usize = 8;

/// The fate of a packet as two bits say it.
const LOST: u8 = 0;
const SMALL: u8 = 1;
const LARGE: u8 = 2;

/// One feedback, borrowed from its packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Feedback<'p> {
    /// An SSRC it covers; the numbers are of all together.
    pub media: Ssrc,
    /// The first packet it covers.
    pub first: u16,
    /// How many packets it covers.
    pub count: u16,
    /// Counts feedbacks, wrapping: a gap is a lost one.
    pub number: u8,
    /// The time that the first arrival counts from, in units of 64 ms, 24 bits.
    reference: u32,
    /// Statuses, then times.
    body: &'p [u8],
}

impl<'p> Feedback<'p> {
    pub(crate) fn read(media: Ssrc, body: &'p [u8]) -> Result<Self, Malformed> {
        let time = be32(body, 4).ok_or(Malformed)?;
        let [.., number] = time.to_be_bytes();
        Ok(Self {
            media,
            first: be16(body, 0).ok_or(Malformed)?,
            count: be16(body, 2).ok_or(Malformed)?,
            number,
            reference: time >> 8,
            body: body.get(HEADER_LEN..).ok_or(Malformed)?,
        })
    }

    /// Splits the body: chunks of statuses until every packet has one, and times.
    fn parts(&self) -> Result<(&'p [[u8; 2]], &'p [u8]), Malformed> {
        let (chunks, _) = self.body.as_chunks::<2>();
        let mut covered = 0;
        let mut used = 0;
        while covered < usize::from(self.count) {
            let chunk = Chunk::read(*chunks.get(used).ok_or(Malformed)?);
            covered += usize::from(chunk.len);
            used += 1;
        }
        let times = self.body.get(2 * used..).ok_or(Malformed)?;
        Ok((chunks.get(..used).ok_or(Malformed)?, times))
    }
}

/// Statuses of some packets in a row.
#[derive(Clone, Copy)]
struct Chunk {
    /// Number of statuses.
    len: u16,
    /// Bits of each status in `statuses`; 0: all are the same one.
    width: u16,
    statuses: u16,
}

impl Chunk {
    const fn read(bytes: [u8; 2]) -> Self {
        let value = u16::from_be_bytes(bytes);
        match value >> 14 {
            0 | 1 => Self { len: value & 0x1fff, width: 0, statuses: value >> 13 & 3 },
            2 => Self { len: 14, width: 1, statuses: value & 0x3fff },
            _ => Self { len: 7, width: 2, statuses: value & 0x3fff },
        }
    }

    /// The status of the packet `at`, below `len`.
    fn status(self, at: u16) -> u8 {
        let status = match self.width {
            0 => self.statuses,
            1 => self.statuses >> (13_u16.saturating_sub(at)) & 1,
            _ => self.statuses >> (12_u16.saturating_sub(2 * at)) & 3,
        };
        u8::try_from(status).unwrap_or(LOST)
    }
}

/// The fate of one packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Report {
    /// Its number on the connection, extended.
    pub seq: u64,
    /// When it arrived, in microseconds of the receiver's clock and in steps of 250; `None`: not
    /// so far.
    pub arrived_us: Option<i64>,
}

/// Reads the feedback of one receiver.
#[derive(Clone, Copy, Debug, Default)]
pub struct Reader {
    /// The last feedback's time, in units of 64 ms, without wraps.
    reference: Option<i64>,
}

impl Reader {
    /// Appends what a feedback says, in order of numbers. Packets more than [`REPORTS_MAX`] before
    /// the newest are left out.
    ///
    /// # Errors
    /// [`Malformed`] when it is cut off or speaks of packets after `newest_sent`; nothing is
    /// appended then.
    pub fn read(
        &mut self,
        feedback: &Feedback<'_>,
        newest_sent: u64,
        out: &mut Vec<Report>,
    ) -> Result<(), Malformed> {
        let reference = self.unwrap(feedback.reference);
        let start = out.len();
        let read = read_reports(feedback, reference, newest_sent, out);
        match read {
            Ok(()) => self.reference = Some(reference),
            Err(Malformed) => out.truncate(start),
        }
        read
    }

    /// The time nearest to the last one: feedbacks may come in another order.
    fn unwrap(&self, reference: u32) -> i64 {
        let Some(last) = self.reference else { return i64::from(reference) };
        let free = 64 - REFERENCE_BITS;
        let ahead = i64::from(reference).wrapping_sub(last) << free >> free;
        last.wrapping_add(ahead)
    }
}

fn read_reports(
    feedback: &Feedback<'_>,
    reference: i64,
    newest_sent: u64,
    out: &mut Vec<Report>,
) -> Result<(), Malformed> {
    let (chunks, mut times) = feedback.parts()?;
    let mut seq = extend16(newest_sent, feedback.first).ok_or(Malformed)?;
    let end = seq + u64::from(feedback.count);
    if end > newest_sent + 1 {
        return Err(Malformed);
    }
    let oldest = newest_sent.saturating_sub(REPORTS_MAX);
    // A receiver that keeps falsifying its clock can make this wrap.
    let mut ticks = reference.wrapping_mul(REFERENCE_TICKS);
    for chunk in chunks {
        let chunk = Chunk::read(*chunk);
        let chunk_end = end.min(seq + u64::from(chunk.len));
        if chunk.width == 0 && chunk.statuses == u16::from(LOST) {
            let lost = seq.max(oldest)..chunk_end;
            out.extend(lost.map(|seq| Report { seq, arrived_us: None }));
            seq = chunk_end;
            continue;
        }
        for at in 0..chunk.len {
            if seq == chunk_end {
                break;
            }
            let arrived_us = match chunk.status(at) {
                LOST => None,
                status => {
                    ticks = ticks.wrapping_add(take_delta(status, &mut times)?);
                    Some(ticks.wrapping_mul(TICK_US))
                }
            };
            if seq >= oldest {
                out.push(Report { seq, arrived_us });
            }
            seq += 1;
        }
    }
    Ok(())
}

/// Ticks since the arrival before.
fn take_delta(status: u8, times: &mut &[u8]) -> Result<i64, Malformed> {
    let (delta, rest) = match status {
        SMALL => times.split_first().map(|(delta, rest)| (i64::from(*delta), rest)),
        LARGE => times
            .split_first_chunk()
            .map(|(delta, rest)| (i64::from(i16::from_be_bytes(*delta)), rest)),
        _ => None,
    }
    .ok_or(Malformed)?;
    *times = rest;
    Ok(delta)
}

#[cfg(test)]
mod tests;

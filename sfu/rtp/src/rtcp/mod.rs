//! RTCP (RFC 3550 section 6, RFC 4585, RFC 5104): a reader over a compound packet, and a writer.
//!
//! Both borrow: nothing is allocated beyond the caller's buffer. Reduced-size packets (RFC 5506)
//! are read as any other.

mod read;
mod write;

use proto::media::{RtpTime, Ssrc};

pub use self::{
    read::{Blocks, FirEntries, NackItems, Packet, Reader, Ssrcs, read},
    write::Writer,
};
pub(crate) use crate::transport_feedback::{NACK, TRANSPORT_FEEDBACK, TWCC};

/// Report blocks in one packet at most: their count has five bits.
pub const BLOCKS_MAX: usize = 31;

/// Types of packets.
const SENDER_REPORT: u8 = 200;
const RECEIVER_REPORT: u8 = 201;
const SDES: u8 = 202;
const GOODBYE: u8 = 203;
const PAYLOAD_FEEDBACK: u8 = 206;

/// Payload-specific feedback formats: PLI, FIR and application-defined.
const PLI: u8 = 1;
const FIR: u8 = 4;
const APPLICATION: u8 = 15;

/// What marks the estimate of a receiver among application feedback
/// (draft-alvestrand-rmcat-remb-03).
const REMB: &[u8; 4] = b"REMB";

/// Sender information (RFC 3550 section 6.4.1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SenderInfo {
    /// Its wall clock: seconds since 1900 in the upper half, their fractions in the lower.
    pub ntp: u64,
    /// The same moment in the clock of its packets.
    pub time: RtpTime,
    /// Packets sent so far, wrapping.
    pub packets: u32,
    /// Bytes of payload sent so far, wrapping.
    pub bytes: u32,
}

/// A report block for one SSRC (RFC 3550 section 6.4.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Block {
    /// The SSRC it covers.
    pub ssrc: Ssrc,
    /// Packets lost since the last report, in 256ths.
    pub fraction_lost: u8,
    /// Packets lost so far, 24 bits; less than none when some came twice.
    pub lost: i32,
    /// Highest sequence number that came, with its rollovers in the upper half.
    pub highest: u32,
    /// Interarrival jitter in ticks of the packets' clock.
    pub jitter: u32,
    /// The middle 32 bits of the last sender report's wall clock; 0: none came.
    pub last_report: u32,
    /// Time since that report came, in 65536ths of a second.
    pub delay: u32,
}

#[cfg(test)]
mod tests;

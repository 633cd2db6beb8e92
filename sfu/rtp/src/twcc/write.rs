//! TWCC feedback packet writer.

use proto::{media::Ssrc, time::Instant};

use super::{HEADER_LEN, LARGE, LOST, REFERENCE_TICKS, SMALL, TICK_US};
use crate::transport_feedback::{TRANSPORT_FEEDBACK, TWCC};

/// A feedback packet stays below this: it shares a datagram with other reports.
const BYTES_MAX: usize = 1_100;

/// Bytes before the statuses: the header of RTCP, two SSRCs, and ours.
const START_LEN: usize = 12 + HEADER_LEN;

/// Packets one status chunk can cover when all have the same fate.
const RUN_MAX: usize = 0x1fff;

/// From so many on a run is shorter than a list of statuses.
const RUN_MIN: usize = 14;

/// The numbers that a feedback should cover, both included, and its own.
pub(super) struct Span {
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) number: u8,
}

/// Writes one packet about as many numbers of `span` as it holds; returns how many. `statuses` is
/// memory to work in.
pub(super) fn write_feedback(
    (sender, media): (Ssrc, Ssrc),
    span: &Span,
    time: impl Fn(u64) -> Option<Instant>,
    statuses: &mut Vec<u8>,
    out: &mut Vec<u8>,
) -> u64 {
    let start = out.len();
    let ticks = |at: Instant| i64::try_from(at.0).unwrap_or(i64::MAX) / TICK_US;
    let first = (span.from..=span.to).find_map(&time).map_or(0, ticks);
    let reference = first / REFERENCE_TICKS;
    out.extend_from_slice(&[0x80 | TWCC, TRANSPORT_FEEDBACK, 0, 0]);
    out.extend_from_slice(&sender.0.to_be_bytes());
    out.extend_from_slice(&media.0.to_be_bytes());
    let [.., s0, s1] = span.from.to_be_bytes();
    let [.., r0, r1, r2] = reference.to_be_bytes();
    out.extend_from_slice(&[s0, s1, 0, 0, r0, r1, r2, span.number]);

    statuses.clear();
    let mut last = reference * REFERENCE_TICKS;
    let mut times_len = 0;
    for number in span.from..=span.to {
        let status = match time(number).map(|time| ticks(time) - last) {
            None => LOST,
            Some(0..=255) => SMALL,
            Some(delta) if i16::try_from(delta).is_ok() => LARGE,
            // Further apart than a feedback can say: the next one has its own time.
            Some(_) => break,
        };
        let len = START_LEN + 2 * (statuses.len() / 7 + 1) + times_len + 5;
        if len > BYTES_MAX {
            break;
        }
        times_len += usize::from(status);
        last = time(number).map_or(last, ticks);
        statuses.push(status);
    }
    write_statuses(statuses, out);

    last = reference * REFERENCE_TICKS;
    for (number, status) in (span.from..).zip(statuses.iter()) {
        let Some(time) = time(number).map(ticks) else { continue };
        let [.., high, low] = (time - last).to_be_bytes();
        if *status == LARGE {
            out.push(high);
        }
        out.push(low);
        last = time;
    }
    finish(out, start, statuses.len());
    u64::try_from(statuses.len()).unwrap_or(0)
}

/// Writes statuses as runs where they are long, else as lists of 14 or 7.
fn write_statuses(statuses: &[u8], out: &mut Vec<u8>) {
    let mut rest = statuses;
    while let Some(first) = rest.first() {
        let run = rest.iter().take(RUN_MAX).take_while(|status| *status == first).count();
        let list = rest.get(..14).unwrap_or(rest);
        let (chunk, used) = if run >= RUN_MIN || run == rest.len() {
            (u16::from(*first) << 13 | u16::try_from(run).unwrap_or(0), run)
        } else if list.iter().all(|status| *status != LARGE) {
            (0x8000 | pack(list, 14, 1), list.len())
        } else {
            let list = rest.get(..7).unwrap_or(rest);
            (0xc000 | pack(list, 7, 2), list.len())
        };
        out.extend_from_slice(&chunk.to_be_bytes());
        rest = rest.get(used..).unwrap_or_default();
    }
}

/// Puts statuses of `width` bits side by side, the first one highest, as if there were `count`.
fn pack(statuses: &[u8], count: usize, width: u32) -> u16 {
    let padded = statuses.iter().copied().chain(std::iter::repeat(LOST)).take(count);
    padded.fold(0, |bits, status| bits << width | u16::from(status))
}

/// Pads the packet to whole words and writes the lengths that are known now.
fn finish(out: &mut Vec<u8>, start: usize, count: usize) {
    let zeros = (out.len() - start).next_multiple_of(4) - (out.len() - start);
    if zeros > 0 {
        out.resize(out.len() + zeros, 0);
        if let Some(last) = out.last_mut() {
            *last = u8::try_from(zeros).unwrap_or(0);
        }
    }
    let words = (out.len() - start) / 4 - 1;
    let Some(packet) = out.get_mut(start..) else { return };
    if let [first, _, w0, w1, ..] = packet {
        *first |= if zeros > 0 { 0x20 } else { 0 };
        [*w0, *w1] = low_bytes(words);
    }
    if let Some([c0, c1]) = packet.get_mut(14..16) {
        [*c0, *c1] = low_bytes(count);
    }
}

const fn low_bytes(value: usize) -> [u8; 2] {
    let [.., high, low] = value.to_be_bytes();
    [high, low]
}

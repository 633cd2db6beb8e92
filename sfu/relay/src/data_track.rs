//! Packets of data tracks, cut into fragments that fit a datagram. Nothing is retransmitted, as on
//! the clients' own channels. Hot path.
//!
//! | bytes | content |
//! |---|---|
//! | 0-7 | the track's id |
//! | 8-9 | number of the packet on the link |
//! | 10-11, 12-13 | offset of the fragment in its packet, and the packet's length |
//! | 14.. | the fragment |

use std::{collections::VecDeque, time::Duration};

use bytes::Bytes;
use proto::{id::DataTrackId, time::Instant};

use crate::reader::Reader;

/// Bytes of a packet in one datagram, which is then no longer than one with video.
const FRAGMENT_LEN: usize = 1_150;

/// Bytes that wait for one link at most; the oldest packets give way.
const QUEUED_BYTES_MAX: usize = 4 << 20;

/// Older packets are not sent: a newer value is of more use than a late one.
const AGE_MAX: Duration = Duration::from_millis(200);

/// While packets wait longer than this, each track may have only a few in the queue. So the tracks
/// that send more than the link has left lose packets, and the others do not.
const BEHIND_AFTER: Duration = Duration::from_millis(20);
const PACKETS_WHILE_BEHIND_MAX: usize = 4;

/// A part of a packet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Fragment<'a> {
    track: DataTrackId,
    number: u16,
    offset: u16,
    packet_len: u16,
    bytes: &'a [u8],
}

impl<'a> Fragment<'a> {
    pub(crate) fn read(body: &'a [u8]) -> Option<Self> {
        let mut reader = Reader(body);
        let fragment = Self {
            track: DataTrackId(reader.u64()?),
            number: reader.u16()?,
            offset: reader.u16()?,
            packet_len: reader.u16()?,
            bytes: reader.0,
        };
        let end = usize::from(fragment.offset) + fragment.bytes.len();
        (end <= usize::from(fragment.packet_len)).then_some(fragment)
    }

    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        out.extend(self.track.0.to_be_bytes());
        for field in [self.number, self.offset, self.packet_len] {
            out.extend(field.to_be_bytes());
        }
        out.extend_from_slice(self.bytes);
    }
}

#[derive(Debug)]
struct QueuedPacket {
    track: DataTrackId,
    packet: Bytes,
    queued_at: Instant,
}

/// The packets that wait for a link.
#[derive(Debug, Default)]
pub(crate) struct DataQueue {
    packets: VecDeque<QueuedPacket>,
    queued_bytes: usize,
    /// The number of the first packet, and how much of it was sent.
    number: u16,
    offset: usize,
    pub(crate) dropped: u64,
}

impl DataQueue {
    pub(crate) fn is_empty(&self) -> bool {
        self.packets.is_empty()
    }

    pub(crate) fn push(&mut self, now: Instant, track: DataTrackId, packet: Bytes) {
        if u16::try_from(packet.len()).is_err() || self.exceeds_share(now, track) {
            self.dropped += 1;
            return;
        }
        self.queued_bytes += packet.len();
        self.packets.push_back(QueuedPacket { track, packet, queued_at: now });
        self.expire(now);
    }

    /// Drops what is too old or too much.
    pub(crate) fn expire(&mut self, now: Instant) {
        while self.queued_bytes > QUEUED_BYTES_MAX
            || self.packets.front().is_some_and(|first| now.since(first.queued_at) > AGE_MAX)
        {
            self.pop();
            self.dropped += 1;
        }
    }

    /// Hands the next fragment to `send`; `None` if there is none.
    pub(crate) fn send_next<T>(&mut self, send: impl FnOnce(Fragment<'_>) -> T) -> Option<T> {
        let QueuedPacket { track, packet, .. } = self.packets.front()?;
        let end = packet.len().min(self.offset + FRAGMENT_LEN);
        let sent = send(Fragment {
            track: *track,
            number: self.number,
            offset: u16::try_from(self.offset).ok()?,
            packet_len: u16::try_from(packet.len()).ok()?,
            bytes: packet.get(self.offset..end)?,
        });

        self.offset = end;
        if end == packet.len() {
            self.pop();
        }
        Some(sent)
    }

    fn exceeds_share(&self, now: Instant, track: DataTrackId) -> bool {
        let mut own = self.packets.iter().filter(|queued| queued.track == track);
        self.packets.front().is_some_and(|first| now.since(first.queued_at) > BEHIND_AFTER)
            && own.nth(PACKETS_WHILE_BEHIND_MAX - 1).is_some()
    }

    fn pop(&mut self) {
        self.queued_bytes -= self.packets.pop_front().map_or(0, |first| first.packet.len());
        self.number = self.number.wrapping_add(1);
        self.offset = 0;
    }
}

/// Joins fragments. Those of a packet are sent in a row, so one packet at most is incomplete.
#[derive(Debug, Default)]
pub(crate) struct Reassembly {
    number: u16,
    packet: Vec<u8>,
}

impl Reassembly {
    /// The packet that a fragment completes. A gap loses the whole packet.
    pub(crate) fn push(&mut self, fragment: Fragment<'_>) -> Option<(DataTrackId, Bytes)> {
        let packet_len = usize::from(fragment.packet_len);
        if fragment.offset == 0 {
            self.number = fragment.number;
            self.packet = Vec::with_capacity(packet_len);
        }
        if fragment.number != self.number || usize::from(fragment.offset) != self.packet.len() {
            return None;
        }

        self.packet.extend_from_slice(fragment.bytes);
        let is_whole = self.packet.len() == packet_len;
        is_whole.then(|| (fragment.track, std::mem::take(&mut self.packet).into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_track_that_floods_a_link_takes_no_packet_from_another() {
        let (flood, quiet) = (DataTrackId(1), DataTrackId(2));
        let mut queue = DataQueue::default();
        let mut sent = Vec::new();
        // The link takes one packet in a millisecond, and is offered five.
        for ms in 0..2_000 {
            let now = Instant(ms * 1_000);
            (0..5).for_each(|_| queue.push(now, flood, Bytes::from_static(&[0; 1_000])));
            if ms % 50 == 0 && ms < 1_500 {
                queue.push(now, quiet, Bytes::from_static(&[0; 1_000]));
            }
            sent.extend(queue.send_next(|fragment| fragment.track));
        }
        assert_eq!(sent.iter().filter(|track| **track == quiet).count(), 30);
        assert_eq!(sent.len(), 2_000);
    }
}

//! The channel that carries a client's data tracks. A client that is behind loses whole frames, so
//! that what it does get is recent and of use.

use std::{
    collections::{BTreeSet, VecDeque},
    time::Duration,
};

use proto::time::Instant;
use str0m::{Rtc, channel::ChannelId};

use crate::data_track::DataTrackHeader;

/// No frame starts while the client has not acknowledged what was written this long ago.
const BEHIND_AFTER: Duration = Duration::from_millis(500);

/// Packets that are written within this time share a [`Mark`].
const MARK_EVERY: Duration = Duration::from_millis(50);

/// Bytes that SCTP holds of data tracks at most, also within a frame. The reliable channel shares
/// its buffer of 2 MiB, and needs the rest.
const BUFFERED_BYTES_MAX: usize = 768 * 1024;

/// The channel, and how far the client is behind.
#[derive(Debug, Default)]
pub(in crate::peer) struct DataTrackChannel {
    pub(in crate::peer) id: Option<ChannelId>,
    /// Bytes written since the beginning.
    written: u64,
    /// When the unacknowledged bytes were written, oldest first.
    marks: VecDeque<Mark>,
    /// Handles of the tracks whose current frame has lost a packet.
    broken: BTreeSet<u16>,
}

/// The bytes up to `end` that no earlier mark covers were written from `at` on.
#[derive(Debug)]
struct Mark {
    at: Instant,
    end: u64,
}

impl DataTrackChannel {
    /// Writes a packet; `false` if it is dropped.
    pub(in crate::peer) fn send(
        &mut self,
        rtc: &mut Rtc,
        now: Instant,
        header: DataTrackHeader,
        packet: &[u8],
    ) -> bool {
        let Some(mut channel) = self.id.and_then(|id| rtc.channel(id)) else { return false };
        self.admit(now, channel.buffered_amount(), header, packet.len())
            && matches!(channel.write(true, packet), Ok(true))
    }

    /// Whether a packet of `len` bytes is sent while SCTP holds `buffered`.
    fn admit(
        &mut self,
        now: Instant,
        buffered: usize,
        header: DataTrackHeader,
        len: usize,
    ) -> bool {
        let acknowledged = self.written.saturating_sub(buffered as u64);
        while self.marks.front().is_some_and(|mark| mark.end <= acknowledged) {
            self.marks.pop_front();
        }
        let is_behind = self.marks.front().is_some_and(|mark| now.since(mark.at) > BEHIND_AFTER);

        let was_broken = self.broken.remove(&header.handle);
        let is_of_use = if header.starts_frame { !is_behind } else { !was_broken };
        let is_admitted = is_of_use && buffered + len <= BUFFERED_BYTES_MAX;
        if is_admitted {
            self.mark(now, len);
        } else if !header.ends_frame {
            self.broken.insert(header.handle);
        }
        is_admitted
    }

    fn mark(&mut self, now: Instant, len: usize) {
        self.written += len as u64;
        match self.marks.back_mut() {
            Some(last) if now.since(last.at) < MARK_EVERY => last.end = self.written,
            _ => self.marks.push_back(Mark { at: now, end: self.written }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LEN: usize = 16_000;

    /// How many packets of a frame are sent while `waiting` earlier ones are not acknowledged.
    fn sent(channel: &mut DataTrackChannel, at_ms: u64, waiting: usize, packets: usize) -> usize {
        let mut sent = 0;
        for index in 1..=packets {
            let header = DataTrackHeader {
                handle: 1,
                starts_frame: index == 1,
                ends_frame: index == packets,
            };
            let buffered = (waiting + sent) * LEN;
            sent += usize::from(channel.admit(Instant(at_ms * 1_000), buffered, header, LEN));
        }
        sent
    }

    #[test]
    fn a_client_that_is_behind_loses_whole_frames_until_it_has_caught_up() {
        let mut channel = DataTrackChannel::default();
        assert_eq!(sent(&mut channel, 0, 0, 10), 10);
        assert_eq!(sent(&mut channel, 400, 10, 10), 10);
        assert_eq!(sent(&mut channel, 600, 11, 10), 0);
        assert_eq!(sent(&mut channel, 700, 10, 10), 10);
    }

    #[test]
    fn a_frame_right_behind_a_large_one_is_sent() {
        let mut channel = DataTrackChannel::default();
        for at_ms in (0..10_000).step_by(1_000) {
            assert_eq!(sent(&mut channel, at_ms, 0, 20), 20);
            assert_eq!(sent(&mut channel, at_ms, 20, 1), 1);
        }
    }

    #[test]
    fn an_endless_frame_does_not_fill_the_buffer_of_reliable_messages() {
        assert_eq!(sent(&mut DataTrackChannel::default(), 0, 0, 1_000), BUFFERED_BYTES_MAX / LEN);
    }
}

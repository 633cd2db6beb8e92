//! The channel that carries a client's data tracks. A client that is behind loses whole frames, so
//! that what it does get is recent and of use.

use std::{collections::BTreeSet, time::Duration};

use proto::time::Instant;
use str0m::{Rtc, channel::ChannelId};

use super::allowance::AdaptiveWindow;
use crate::data_track::DataTrackHeader;

/// A frame starts only if the client takes what is buffered within this time, which includes the
/// round trip of its acknowledgements.
const BUFFERED_FOR_MAX: Duration = Duration::from_millis(500);

/// Bytes that SCTP holds of data tracks at most, also within a frame. The reliable channel shares
/// its buffer of 2 MiB, and needs the rest.
const BUFFERED_BYTES_MAX: usize = 768 * 1024;

/// The channel, and what is known of the client's pace.
#[derive(Debug)]
pub(in crate::peer) struct DataTrackChannel {
    pub(in crate::peer) id: Option<ChannelId>,
    may_buffer: AdaptiveWindow,
    /// What SCTP held after the last packet.
    buffered: usize,
    /// Handles of the tracks whose current frame has lost a packet.
    broken: BTreeSet<u16>,
}

impl Default for DataTrackChannel {
    fn default() -> Self {
        let may_buffer = AdaptiveWindow::of(BUFFERED_FOR_MAX);
        Self { id: None, may_buffer, buffered: 0, broken: BTreeSet::new() }
    }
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
        self.may_buffer.on_passed(now, self.buffered.saturating_sub(buffered));
        if buffered == 0 {
            self.may_buffer.rest();
        }
        self.may_buffer.begin(now);

        let was_broken = self.broken.remove(&header.handle);
        let is_of_use =
            if header.starts_frame { buffered < self.may_buffer.bytes() } else { !was_broken };
        let is_admitted = is_of_use && buffered + len <= BUFFERED_BYTES_MAX;
        if !is_admitted && !header.ends_frame {
            self.broken.insert(header.handle);
        }
        self.buffered = if is_admitted { buffered + len } else { buffered };
        is_admitted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LEN: usize = 16_000;

    /// How many packets of a frame are sent to a client that takes nothing meanwhile.
    fn sent_of_frame(channel: &mut DataTrackChannel, mut buffered: usize, packets: usize) -> usize {
        let before = buffered;
        for index in 1..=packets {
            let header = DataTrackHeader {
                handle: 1,
                starts_frame: index == 1,
                ends_frame: index == packets,
            };
            if channel.admit(Instant(0), buffered, header, LEN) {
                buffered += LEN;
            }
        }
        (buffered - before) / LEN
    }

    #[test]
    fn a_client_that_is_behind_loses_whole_frames_until_it_has_caught_up() {
        let mut channel = DataTrackChannel::default();
        assert_eq!(sent_of_frame(&mut channel, 0, 20), 20);
        assert_eq!(sent_of_frame(&mut channel, 20 * LEN, 20), 0);
        assert_eq!(sent_of_frame(&mut channel, 0, 20), 20);
    }

    #[test]
    fn an_endless_frame_does_not_fill_the_buffer_of_reliable_messages() {
        let sent = sent_of_frame(&mut DataTrackChannel::default(), 0, 1_000);
        assert_eq!(sent, BUFFERED_BYTES_MAX / LEN);
    }
}

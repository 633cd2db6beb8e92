//! The sending half of a link: queues, pacing, and the history for retransmission. Hot path.

use std::{collections::VecDeque, time::Duration};

use proto::{id::TrackKey, time::Instant, unit::Bitrate};

use crate::media::{Alias, RelayedPacket};

/// Packets in the history at most, and for how long.
const HISTORY_MAX: usize = 16_384;
const HISTORY_AGE_MAX: Duration = Duration::from_secs(1);

/// Packets in each queue at most.
const QUEUE_MAX: usize = 8_192;

/// Older packets are neither sent nor retransmitted: players have given up on them.
const PACKET_AGE_MAX: Duration = Duration::from_millis(500);

/// Unused sending time that the pacer keeps, because timers are coarse.
const CREDIT_MAX: Duration = Duration::from_millis(5);

/// Video packets are padded by at most this many bytes to the length of their neighbours, so that
/// a frame leaves as one GSO run.
const PADDING_MAX: usize = 16;
const LOOKAHEAD: usize = 16;

/// Entries that queues and history keep room for when they are empty.
const CAPACITY_IDLE: usize = 64;

/// A media packet on its way.
#[derive(Clone, Debug)]
pub(crate) struct Queued {
    pub(crate) track: TrackKey,
    pub(crate) alias: Alias,
    pub(crate) media: RelayedPacket,
    pub(crate) queued_at: Instant,
    /// A redundant copy, which is not retransmitted.
    pub(crate) is_copy: bool,
}

/// What waits to be sent, and what was sent.
#[derive(Debug, Default)]
pub(crate) struct Sender {
    audio: VecDeque<Queued>,
    retransmissions: VecDeque<Queued>,
    video: VecDeque<Queued>,
    /// Every packet up to `newest`, with its sending time.
    history: VecDeque<(Instant, Option<Queued>)>,
    /// The last packet number used.
    pub(crate) newest: u64,
    /// When the pacer lets the next video packet go.
    pub(crate) free_at: Instant,
    /// Body length of the current run of video packets.
    run_len: usize,
    pub(crate) dropped: u64,
}

impl Sender {
    pub(crate) fn push(&mut self, packet: Queued, is_retransmission: bool) {
        let queue = match (packet.media.is_audio(), is_retransmission) {
            (true, _) => &mut self.audio,
            (false, true) => &mut self.retransmissions,
            (false, false) => &mut self.video,
        };
        if queue.len() < QUEUE_MAX {
            queue.push_back(packet);
        } else {
            self.dropped += 1;
        }
    }

    /// The next packet that may leave, and its padding. Audio never waits.
    pub(crate) fn pop(&mut self, now: Instant) -> Option<(Queued, usize)> {
        if let Some(packet) = self.audio.pop_front() {
            return Some((packet, 0));
        }
        let run_len = std::mem::take(&mut self.run_len);
        if self.free_at > now {
            return None;
        }
        let packet = self.retransmissions.pop_front().or_else(|| self.video.pop_front())?;
        let len = packet.media.len();
        self.run_len = if (len..=len + PADDING_MAX).contains(&run_len) {
            run_len
        } else {
            let next = self.video.iter().take(LOOKAHEAD).map(|next| next.media.len());
            next.take_while(|next| next.abs_diff(len) <= PADDING_MAX).fold(len, usize::max)
        };
        Some((packet, self.run_len - len))
    }

    /// Records the packet with the next number, and charges it to the pacer.
    pub(crate) fn on_sent(
        &mut self,
        now: Instant,
        len: usize,
        rate: Option<Bitrate>,
        packet: Option<Queued>,
    ) {
        self.newest += 1;
        if self.history.len() >= HISTORY_MAX {
            self.history.pop_front();
        }
        self.history.push_back((now, packet.filter(|packet| !packet.is_copy)));
        if let Some(us) = rate.and_then(|rate| (len as u64 * 8_000_000).checked_div(rate.as_bps()))
        {
            let free_at = self.free_at.max(now - CREDIT_MAX) + Duration::from_micros(us.max(1));
            self.free_at = free_at.min(now + PACKET_AGE_MAX);
        }
    }

    pub(crate) fn sent_at(&self, number: u64) -> Option<Instant> {
        Some(self.history.get(self.index(number)?)?.0)
    }

    /// Takes a lost media packet out of the history, so that it is retransmitted once.
    pub(crate) fn take(&mut self, number: u64) -> Option<Queued> {
        let index = self.index(number)?;
        self.history.get_mut(index)?.1.take()
    }

    /// How long the oldest video packet has waited; `None` if there is none.
    pub(crate) fn backlog(&self, now: Instant) -> Option<Duration> {
        let oldest = self.video.front().or_else(|| self.retransmissions.front())?;
        Some(now.since(oldest.queued_at))
    }

    /// Drops what is too old or no longer wanted, and returns spare memory.
    pub(crate) fn expire(&mut self, now: Instant, is_wanted: impl Fn(&Queued) -> bool) {
        while self.history.front().is_some_and(|(at, _)| now.since(*at) > HISTORY_AGE_MAX) {
            self.history.pop_front();
        }
        let capacity = CAPACITY_IDLE.max(4 * self.history.len());
        self.history.shrink_to(capacity.next_power_of_two());
        for queue in [&mut self.audio, &mut self.retransmissions, &mut self.video] {
            queue.retain(&is_wanted);
            let wanted = queue.len();
            queue.retain(|packet| packet.is_fresh(now));
            self.dropped += (wanted - queue.len()) as u64;
            queue.shrink_to(capacity.next_power_of_two());
        }
    }

    fn index(&self, number: u64) -> Option<usize> {
        let behind = usize::try_from(self.newest.checked_sub(number)?).ok()?;
        self.history.len().checked_sub(behind + 1)
    }
}

impl Queued {
    pub(crate) fn is_fresh(&self, now: Instant) -> bool {
        now.since(self.queued_at) <= PACKET_AGE_MAX
    }
}

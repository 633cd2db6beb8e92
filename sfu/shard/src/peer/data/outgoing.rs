//! Send queue of reliable data messages to one client.
//!
//! A sender waits for its receivers, except that a broadcast does not wait for a slow one. The
//! queue keeps copies for such a client. If the queue overflows, it takes no more messages and the
//! client is disconnected, so a client that stays never has a gap in its messages.

use std::{collections::VecDeque, time::Duration};

use proto::{time::Instant, unit::Bitrate};
use str0m::channel::Channel;

use super::{Payload, allowance::AdaptiveWindow};
use crate::metrics::{DropReason, ShardMetrics};

/// str0m holds what a client takes in this time: more than any round trip, and no more than that,
/// because what it has cannot be taken back.
const BUFFERED_MAX: Duration = Duration::from_millis(500);

/// Bytes that wait for one client at most. What clients send is limited where it comes from; this
/// is for messages of other nodes and of the server's API.
const BYTES_MAX: usize = 16 * 1024 * 1024;

/// Messages that wait for one client at most.
const MESSAGES_MAX: usize = 65_536;

/// Bytes of broadcasts that are kept for a client whose senders have stopped waiting for it.
const KEPT_BYTES_MAX: usize = 512 * 1024;

/// How long a client is watched before it counts as slow. Senders wait meanwhile: a client that
/// changes networks loses nothing.
const JUDGED_AFTER: Duration = Duration::from_secs(5);

/// The queue of one client.
#[derive(Debug)]
pub(super) struct SendQueue {
    queue: VecDeque<QueuedMessage>,
    queued_bytes: usize,
    /// The part of `queued_bytes` that is [`Claim::Kept`].
    kept_bytes: usize,
    /// Whether messages were dropped because the queue was full.
    has_overflowed: bool,
    /// What str0m held when it was asked last.
    buffered: usize,
    may_buffer: AdaptiveWindow,
    /// Since when something waits or the client is judged slow, and how much it took since.
    watched: Option<(Instant, u64)>,
    is_slow: bool,
}

#[derive(Debug)]
struct QueuedMessage {
    payload: Payload,
    claim: Claim,
}

impl QueuedMessage {
    /// Replaces a broadcast with a copy, for which its sender does not wait. Returns the bytes that
    /// were copied.
    fn release_sender(&mut self) -> usize {
        if self.claim != Claim::Weak {
            return 0;
        }
        *self = Self { payload: Payload::copy_from_slice(&self.payload), claim: Claim::Kept };
        self.payload.len()
    }
}

/// Whether the sender waits until the client has a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Claim {
    /// As long as it takes.
    Firm,
    /// Unless the client is slow.
    Weak,
    /// No longer: this is a copy, which does not count against its sender.
    Kept,
}

impl Default for SendQueue {
    fn default() -> Self {
        Self {
            queue: VecDeque::new(),
            queued_bytes: 0,
            kept_bytes: 0,
            has_overflowed: false,
            buffered: 0,
            may_buffer: AdaptiveWindow::of(BUFFERED_MAX),
            watched: None,
            is_slow: false,
        }
    }
}

impl SendQueue {
    /// Queues a message. The sender of a broadcast does not wait for a slow client.
    pub(super) fn push(
        &mut self,
        now: Instant,
        (payload, is_broadcast): (&Payload, bool),
        counters: &ShardMetrics,
    ) {
        let claim = if is_broadcast { Claim::Weak } else { Claim::Firm };
        let mut message = QueuedMessage { payload: payload.clone(), claim };
        if self.is_slow {
            self.kept_bytes += message.release_sender();
        }
        self.queued_bytes += payload.len();
        self.queue.push_back(message);
        self.watched.get_or_insert((now, 0));
        self.check_limits(counters);
    }

    /// Whether the client has lost messages, and must therefore be disconnected.
    pub(super) const fn has_overflowed(&self) -> bool {
        self.has_overflowed
    }

    fn check_limits(&mut self, counters: &ShardMetrics) {
        self.has_overflowed |= self.kept_bytes > KEPT_BYTES_MAX
            || self.queued_bytes > BYTES_MAX
            || self.queue.len() > MESSAGES_MAX;
        if self.has_overflowed {
            counters.drop_many(DropReason::DataSlow, self.queue.len() as u64);
            self.queue = VecDeque::new();
            self.queued_bytes = 0;
            self.kept_bytes = 0;
        }
    }

    /// Hands to str0m what it may hold.
    pub(super) fn write(
        &mut self,
        channel: &mut Channel<'_>,
        now: Instant,
        counters: &ShardMetrics,
    ) {
        self.look(channel, now);
        let most = self.may_buffer.bytes();
        while let Some(next) = self.queue.front() {
            let len = next.payload.len();
            // str0m signals when it has less than half: a message that is larger than the rest must
            // not wait for more.
            if self.buffered > most / 2 && self.buffered + len > most {
                break;
            }
            match channel.write(true, &next.payload) {
                Ok(true) => self.buffered += len,
                Ok(false) if self.buffered > 0 => break,
                // It never fits, or the client takes none of this size.
                Ok(false) | Err(_) => counters.drop_one(DropReason::Data),
            }
            if next.claim == Claim::Kept {
                self.kept_bytes -= len;
            }
            self.queue.pop_front();
            self.queued_bytes -= len;
        }
        channel.set_buffered_amount_low_threshold(most / 2);
        if self.buffered > 0 {
            self.may_buffer.begin(now);
        }
        if !self.is_slow && self.queue.is_empty() {
            self.watched = None;
        }
    }

    /// Learns how much the client has taken.
    fn look(&mut self, channel: &mut Channel<'_>, now: Instant) {
        let buffered = channel.buffered_amount();
        let taken = self.buffered.saturating_sub(buffered);
        self.buffered = buffered;
        self.may_buffer.on_passed(now, taken);
        if buffered == 0 {
            self.may_buffer.rest();
        }
        if let Some((_, sum)) = &mut self.watched {
            *sum += taken as u64;
        }
    }

    /// Whether something waits, or the client is slow.
    pub(super) const fn is_watched(&self) -> bool {
        self.watched.is_some()
    }

    /// Periodically checks whether the client is below the minimum data rate.
    pub(super) fn check_slow(
        &mut self,
        channel: &mut Channel<'_>,
        (now, waited_for): (Instant, Bitrate),
        counters: &ShardMetrics,
    ) {
        self.look(channel, now);
        let Some((since, taken)) = self.watched else { return };
        if self.buffered == 0 && self.queue.is_empty() {
            (self.watched, self.is_slow) = (None, false);
            return;
        }
        let watched = now.since(since);
        if watched < JUDGED_AFTER {
            return;
        }
        self.is_slow = Bitrate::from_bytes(taken, watched) < waited_for;
        self.watched = Some((now, 0));
        if self.is_slow {
            self.release_senders(counters);
        }
    }

    /// The channel is not open: senders wait no longer for it than for a slow client.
    pub(super) fn check_unopened(&mut self, now: Instant, counters: &ShardMetrics) {
        if self.watched.is_some_and(|(since, _)| now.since(since) >= JUDGED_AFTER) {
            self.release_senders(counters);
        }
    }

    /// Lets the senders of all queued broadcasts go on.
    fn release_senders(&mut self, counters: &ShardMetrics) {
        self.kept_bytes += self.queue.iter_mut().map(QueuedMessage::release_sender).sum::<usize>();
        self.check_limits(counters);
    }
}

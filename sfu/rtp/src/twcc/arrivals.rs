//! Receive side of TWCC: arrival times and feedback scheduling.

use std::time::Duration;

use proto::{media::Ssrc, time::Instant};

use super::write::{Span, write_feedback};
use crate::packet::extend16;

/// Packets that are remembered at first, and at most. The register doubles while it would forget
/// what came within [`KEEP`].
const LEN_MIN: usize = 256;
const LEN_MAX: usize = 8_192;

/// How long arrivals are remembered, for those that come late between them.
const KEEP: Duration = Duration::from_millis(1_500);

/// Feedback is not more frequent than this, and not less while packets come: what libwebrtc does,
/// and its estimator expects.
const EVERY_MIN: Duration = Duration::from_millis(50);
const EVERY_MAX: Duration = Duration::from_millis(250);

/// After silence this long is waited for more packets before the first is reported.
const GATHER: Duration = Duration::from_millis(20);

/// Feedback takes one part of this many of what came: 5 %.
const SHARE: u64 = 20;

/// Bytes that a datagram of feedback costs beside its content: UDP, IP and SRTCP.
const OVERHEAD: usize = 48;

/// Markers for a packet that did not arrive, and for one whose loss is also masked.
const ABSENT: Instant = Instant(u64::MAX);
const MASKED: Instant = Instant(u64::MAX - 1);

/// Loss is masked at the baseline rate; this much credit, in thousandths of a packet, may
/// accumulate for bursts.
const CREDIT_MAX: u32 = 8_000;

/// The packets of a connection that arrived here, by their transport-wide number.
#[derive(Debug, Default)]
pub struct Arrivals {
    /// Arrival times; the place is the number modulo the length, a power of two.
    times: Vec<Instant>,
    /// The highest number that came, extended; it starts at its second round, so that earlier ones
    /// may follow.
    newest: u64,
    /// The first number that the next feedback covers.
    next: u64,
    /// When the first packet came that was not reported.
    waiting_since: Option<Instant>,
    /// Bytes that came since then.
    bytes: u64,
    last_at: Instant,
    every: Duration,
    /// Feedbacks so far, wrapping.
    number: u8,
    statuses: Vec<u8>,
    /// Loss that is left out of feedback, in permille of all packets, and the remaining credit.
    masked: u32,
    credit: u32,
    /// Limit on reported loss, if any, in permille of all packets, and the remaining credit.
    reported_loss_max: Option<u32>,
    sayable: u32,
    /// What became of packets below this is counted.
    counted: u64,
    fates: ArrivalCounts,
}

/// Counts of received and lost packets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ArrivalCounts {
    pub(crate) arrived: u32,
    /// Declared lost, and those of them that came after all.
    pub(crate) lost: u32,
    pub(crate) found: u32,
    /// Bytes of those that arrived.
    pub(crate) bytes: u64,
}

impl Arrivals {
    /// Notes a packet of `bytes` that came; what came before or is too old to place changes
    /// nothing.
    pub fn on_packet(&mut self, now: Instant, seq: u16, bytes: usize) {
        self.on_stalled_packet(now, Duration::ZERO, seq, bytes);
    }

    /// The same for a packet that is reported as if it had come earlier by `stalled`.
    pub(crate) fn on_stalled_packet(
        &mut self,
        now: Instant,
        stalled: Duration,
        seq: u16,
        bytes: usize,
    ) {
        if self.times.is_empty() {
            self.times = vec![ABSENT; LEN_MIN];
            self.newest = (1 << 16) + u64::from(seq);
            self.next = self.newest;
            self.counted = self.newest;
            self.every = EVERY_MIN;
        }
        let Some(number) = extend16(self.newest, seq) else { return };
        let reported_at = now - stalled;
        if number > self.newest {
            self.advance(reported_at, number);
        } else if self.newest - number >= self.len() {
            return;
        }
        let place = self.place(number);
        let Some(time) = self.times.get_mut(place).filter(|time| **time >= MASKED) else { return };
        *time = reported_at;
        self.fates.arrived += 1;
        self.fates.found += u32::from(number < self.counted);
        self.fates.bytes += u64::try_from(bytes).unwrap_or(0);
        self.next = self.next.min(number);
        self.waiting_since.get_or_insert(now);
        self.bytes += u64::try_from(bytes).unwrap_or(0);
    }

    fn len(&self) -> u64 {
        u64::try_from(self.times.len()).unwrap_or(u64::MAX)
    }

    fn place(&self, number: u64) -> usize {
        usize::try_from(number & self.len().saturating_sub(1)).unwrap_or(0)
    }

    /// When the packet of a number within the register came.
    fn time(&self, number: u64) -> Option<Instant> {
        self.times.get(self.place(number)).copied().filter(|time| *time < MASKED)
    }

    fn is_masked(&self, number: u64) -> bool {
        self.times.get(self.place(number)) == Some(&MASKED)
    }

    /// Sets how much loss is left out of feedback and how much is reported at most, both in
    /// permille of all packets. The sender counts an omitted packet as neither lost nor delivered;
    /// it can still be NACKed.
    pub(crate) const fn mask_loss(&mut self, permille: u32, said_max: Option<u32>) {
        (self.masked, self.reported_loss_max) = (permille, said_max);
    }

    /// Packet counts since the last call.
    pub(crate) fn take_counts(&mut self) -> ArrivalCounts {
        std::mem::take(&mut self.fates)
    }

    /// Counts losses, and masks the first packets of each gap, so that the next feedback ends with
    /// a received packet.
    fn count(&mut self) {
        let mut missing = 0;
        let oldest = (self.newest + 1).saturating_sub(self.len());
        for number in self.counted.max(oldest)..=self.newest {
            self.credit = (self.credit + self.masked).min(CREDIT_MAX);
            self.sayable = (self.sayable + self.reported_loss_max.unwrap_or(1_000)).min(CREDIT_MAX);
            if self.time(number).is_none() {
                missing += 1;
                continue;
            }
            let usual = missing.min(self.credit / 1_000);
            let excused = match self.reported_loss_max {
                Some(_) => usual.max(missing.saturating_sub(self.sayable / 1_000)),
                None => usual,
            };
            self.sayable = self.sayable.saturating_sub((missing - excused) * 1_000);
            let gap = number - u64::from(missing);
            for lost in gap..gap + u64::from(excused) {
                let place = self.place(lost);
                if let Some(time) = self.times.get_mut(place) {
                    *time = MASKED;
                }
            }
            self.credit -= usual * 1_000;
            self.fates.lost += std::mem::take(&mut missing);
        }
        self.counted = self.newest + 1;
    }

    /// Makes room for numbers up to `to`.
    fn advance(&mut self, now: Instant, to: u64) {
        while self.times.len() < LEN_MAX && self.forgets(now, to) {
            let mut times = vec![ABSENT; 2 * self.times.len()];
            let len = self.len();
            for number in self.newest.saturating_sub(len - 1)..=self.newest {
                let place = usize::try_from(number & (2 * len - 1)).unwrap_or(0);
                if let (Some(time), Some(new)) = (self.time(number), times.get_mut(place)) {
                    *new = time;
                }
            }
            self.times = times;
        }
        let len = self.len();
        for number in (self.newest + 1).max((to + 1).saturating_sub(len))..=to {
            let place = self.place(number);
            if let Some(time) = self.times.get_mut(place) {
                *time = ABSENT;
            }
        }
        self.newest = to;
        self.next = self.next.max((to + 1).saturating_sub(len));
    }

    /// Whether going on to `to` would forget what is not reported, or came a short time ago.
    fn forgets(&self, now: Instant, to: u64) -> bool {
        to.checked_sub(self.len()).is_some_and(|last| {
            let is_recent = |time| now.since(time) < KEEP;
            last >= self.next || self.time(last.min(self.newest)).is_some_and(is_recent)
        })
    }

    /// When to write feedback; `None` while there is nothing to say.
    #[must_use]
    pub fn due_at(&self) -> Option<Instant> {
        self.waiting_since.map(|since| (since + GATHER).max(self.last_at + self.every))
    }

    /// Appends what arrived since the last feedback, with packets that came late; one or more
    /// packets of at most 1100 bytes. Each goes in a datagram of its own: libwebrtc reads one
    /// in each.
    pub fn write(&mut self, now: Instant, sender: Ssrc, media: Ssrc, out: &mut Vec<u8>) {
        let Some(since) = self.waiting_since.take() else { return };
        self.count();
        let start = out.len();
        let mut statuses = std::mem::take(&mut self.statuses);
        let mut datagrams = 0;
        while self.next <= self.newest {
            if self.is_masked(self.next) {
                self.next += 1;
                continue;
            }
            let mut said = self.next..=self.newest;
            let to = said.find(|number| self.is_masked(*number)).map_or(self.newest, |at| at - 1);
            let span = Span { from: self.next, to, number: self.number };
            datagrams += 1;
            let time = |number| self.time(number);
            let said = write_feedback((sender, media), &span, time, &mut statuses, out);
            self.next += said.max(1);
            self.number = self.number.wrapping_add(1);
        }
        self.statuses = statuses;
        let cost = out.len() - start + datagrams * OVERHEAD;
        let cost = u64::try_from(cost).unwrap_or(0) * SHARE;
        let took = u64::try_from(now.since(since).as_micros()).unwrap_or(u64::MAX);
        let every = took.saturating_mul(cost).checked_div(self.bytes);
        self.every = every.map_or(EVERY_MAX, Duration::from_micros).clamp(EVERY_MIN, EVERY_MAX);
        self.bytes = 0;
        self.last_at = now;
    }
}

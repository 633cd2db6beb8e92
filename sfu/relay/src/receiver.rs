//! The receiving half of a link: replay window, loss detection and reports. Hot path.
//!
//! A retransmission has a new packet number, so its loss is a new gap. A gap is therefore reported
//! a fixed number of times, against the loss of reports, and the sender serves it once.

use std::{collections::VecDeque, time::Duration};

use proto::time::Instant;

use crate::message::{ControlPacket, ITEMS_MAX, ReceiverTotals};

/// Words of the replay window (RFC 6479): about 8 000 packets.
const WINDOW_WORDS: usize = 128;

/// Missing packets that are tracked at most.
const MISSING_MAX: u64 = 4_096;

const REPORT_EVERY: Duration = Duration::from_millis(20);

/// A gap that is younger may be reordering.
const NACK_AFTER: Duration = Duration::from_millis(2);
const NACK_EVERY: Duration = Duration::from_millis(15);
const NACKS_MAX: u8 = 6;

/// Without media for this long, gaps are lost control packets and not worth a report.
const IDLE_AFTER: Duration = Duration::from_millis(500);

#[derive(Debug)]
struct Missing {
    number: u64,
    due_at: Instant,
    nacks: u8,
}

/// What arrived on a link. Packet numbers begin at 1.
#[derive(Debug)]
pub(crate) struct Receiver {
    seen: [u64; WINDOW_WORDS],
    totals: ReceiverTotals,
    missing: VecDeque<Missing>,
    active_until: Instant,
    pub(crate) report_at: Option<Instant>,
    /// Missing packets beyond [`MISSING_MAX`].
    pub(crate) overflows: u64,
}

impl Receiver {
    pub(crate) fn new() -> Self {
        Self {
            seen: [0; WINDOW_WORDS],
            totals: ReceiverTotals::default(),
            missing: VecDeque::new(),
            active_until: Instant(0),
            report_at: None,
            overflows: 0,
        }
    }

    /// Records an authenticated packet; `false` if it is a replay.
    pub(crate) fn accept(&mut self, now: Instant, number: u64, len: usize) -> bool {
        let (newest, bit) = (self.totals.newest, 1 << (number % 64));
        for block in (newest / 64 + 1..=number / 64).take(WINDOW_WORDS) {
            *self.word(block) = 0;
        }
        if number / 64 + WINDOW_WORDS as u64 <= newest / 64 || *self.word(number / 64) & bit != 0 {
            return false;
        }
        *self.word(number / 64) |= bit;
        self.totals.packets += 1;
        self.totals.bytes += len as u64;
        if number > newest {
            (self.totals.newest, self.totals.arrived_at) = (number, now);
            if number > newest + 1 {
                self.on_gap(now, newest + 1, number);
            }
        } else if let Ok(at) = self.missing.binary_search_by_key(&number, |m| m.number) {
            self.missing.remove(at);
        }
        true
    }

    /// The packet just accepted is one that the sender expects a report for.
    pub(crate) fn elicit_report(&mut self, now: Instant) {
        self.active_until = now + IDLE_AFTER;
        let has_new_gap = self.missing.back().is_some_and(|missing| missing.nacks == 0);
        self.report_by(now + if has_new_gap { NACK_AFTER } else { REPORT_EVERY });
    }

    /// The report that is due, if any.
    pub(crate) fn poll_report(&mut self, now: Instant) -> Option<ControlPacket> {
        self.report_at.take_if(|at| *at <= now)?;
        let mut ranges: Vec<(u64, u16)> = Vec::new();
        for missing in self.missing.iter_mut().filter(|missing| missing.due_at <= now) {
            let is_full = ranges.len() >= ITEMS_MAX;
            match ranges.last_mut() {
                Some((first, count)) if *first + u64::from(*count) == missing.number => *count += 1,
                _ if is_full => {
                    self.report_at = Some(now);
                    break;
                }
                _ => ranges.push((missing.number, 1)),
            }
            (missing.due_at, missing.nacks) = (now + NACK_EVERY, missing.nacks + 1);
        }
        self.missing.retain(|missing| missing.nacks < NACKS_MAX);
        if self.missing.is_empty() {
            self.missing.shrink_to(ITEMS_MAX);
        } else {
            self.report_by(now + NACK_EVERY);
        }
        Some(ControlPacket::Report(self.totals, ranges))
    }

    fn on_gap(&mut self, now: Instant, first: u64, end: u64) {
        if now < self.active_until {
            self.report_by(now + NACK_AFTER);
        } else {
            self.missing.retain(|missing| now.since(missing.due_at) < IDLE_AFTER);
        }
        let kept = (end - first).min(MISSING_MAX - self.missing.len() as u64);
        self.overflows += end - first - kept;
        let due_at = now + NACK_AFTER;
        self.missing.extend((end - kept..end).map(|number| Missing { number, due_at, nacks: 0 }));
    }

    fn report_by(&mut self, at: Instant) {
        self.report_at = Some(self.report_at.map_or(at, |planned| planned.min(at)));
    }

    #[expect(
        clippy::indexing_slicing,
        clippy::cast_possible_truncation,
        reason = "the remainder is below the length"
    )]
    const fn word(&mut self, block: u64) -> &mut u64 {
        &mut self.seen[(block % WINDOW_WORDS as u64) as usize]
    }
}

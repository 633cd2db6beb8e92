//! Receive state of one media stream, across original, RTX, RED and FEC packets.

use std::time::Duration;

use proto::{
    media::{MediaKind, RtpTime},
    time::Instant,
};

use super::{
    Stats,
    nack::{NackTracker, Recovery, RecoveryMethod},
    replay_window::{PacketStatus, ReplayWindow},
};
use crate::fec::FecDecoder;

/// After silence this long, with as many packets missing, nothing is NACKed: a key frame is here
/// before them.
const OUTAGE: Duration = Duration::from_millis(500);
const OUTAGE_PACKETS: u64 = 30;

/// Between two requests for a key frame, and between copies of one.
const KEYFRAME_EVERY: Duration = Duration::from_millis(100);
const COPY_AFTER: Duration = Duration::from_millis(25);

/// The longest packet of audio: 120 ms at 48 kHz. A longer step was silence.
const TICKS_MAX: u32 = 5_760;

#[derive(Debug)]
pub(super) struct ReceiveTrack {
    pub(super) kind: MediaKind,
    have: ReplayWindow,
    pub(super) missing: NackTracker,
    /// When the last packet came.
    pub(super) last_at: Instant,
    pub(super) keyframe: PendingKeyframeRequest,
    /// Keeps packets once FEC for them has come.
    pub(super) fec: Option<Box<FecDecoder>>,
    /// The newest packet, and the ticks from one to the next.
    newest: (u64, RtpTime),
    ticks: Option<u32>,
}

impl ReceiveTrack {
    /// A track that begins at `number`; nothing below `floor` is taken.
    pub(super) fn new(now: Instant, kind: MediaKind, number: u64, floor: u64) -> Self {
        Self {
            kind,
            have: ReplayWindow::starting_at(number, floor),
            missing: NackTracker::default(),
            last_at: now,
            keyframe: PendingKeyframeRequest::default(),
            fec: None,
            newest: (number, RtpTime(0)),
            ticks: None,
        }
    }

    /// One after the highest number that came.
    pub(super) const fn next(&self) -> u64 {
        self.have.next()
    }

    /// Goes on at `number`, far ahead: what is missed before is of no use.
    pub(super) fn restart(&mut self, number: u64, stats: &mut Stats) {
        self.missing.clear(stats);
        self.have.advance(number);
        self.want_keyframe();
    }

    /// Notes a packet; `None` when it is of no use, because it came before or is too old.
    pub(super) fn arrive(
        &mut self,
        now: Instant,
        number: u64,
        via: RecoveryMethod,
        stats: &mut Stats,
    ) -> Option<Recovery> {
        let closed = match self.have.status(number) {
            PacketStatus::Ahead => {
                let gap = self.next()..number;
                let len = number - self.next();
                stats.expected += len + 1;
                stats.skipped += len;
                if len > OUTAGE_PACKETS && now.since(self.last_at) > OUTAGE {
                    stats.missed += len;
                    stats.lost += len;
                    self.missing.clear(stats);
                    self.want_keyframe();
                } else {
                    self.missing.open(now, gap, stats);
                }
                Recovery { was_repaired: via != RecoveryMethod::Wire, round_trip: None }
            }
            PacketStatus::Missing => self.missing.close(now, number, via, stats),
            PacketStatus::Duplicate => {
                stats.duplicates += 1;
                if via == RecoveryMethod::Wire {
                    self.missing.on_needless_repair();
                }
                return None;
            }
            PacketStatus::Old => return None,
        };
        self.have.note(number);
        self.last_at = now;
        Some(closed)
    }

    /// Learns how much time lies between two packets.
    pub(super) fn on_time(&mut self, number: u64, time: RtpTime) {
        let (newest, before) = self.newest;
        if number <= newest {
            return;
        }
        let ticks = time.0.wrapping_sub(before.0);
        if number == newest + 1 && (1..=TICKS_MAX).contains(&ticks) {
            self.ticks = Some(ticks);
        }
        self.newest = (number, time);
    }

    /// The sequence number of a RED block in packet `number`: it is `ticks_back` older, and the
    /// `position`th redundant block before the primary.
    pub(super) fn older(&self, number: u64, ticks_back: u32, position: usize) -> Option<u64> {
        let by_time = self.ticks.filter(|ticks| ticks_back.is_multiple_of(*ticks));
        let back = by_time.map(|ticks| u64::from(ticks_back / ticks));
        number.checked_sub(back.or_else(|| u64::try_from(position).ok())?)
    }

    pub(super) fn want_keyframe(&mut self) {
        if self.kind == MediaKind::Video && self.keyframe.due.is_none() {
            self.keyframe.due = Some(Instant(0));
            self.keyframe.copies_sent = 0;
        }
    }
}

/// A request for a key frame that waits to be sent.
#[derive(Debug, Default)]
pub(super) struct PendingKeyframeRequest {
    due: Option<Instant>,
    /// Copies that went out.
    copies_sent: u32,
    last_at: Option<Instant>,
}

impl PendingKeyframeRequest {
    pub(super) fn due_at(&self) -> Option<Instant> {
        let free_at = self.last_at.filter(|_| self.copies_sent == 0).map(|at| at + KEYFRAME_EVERY);
        self.due.map(|due| due.max(free_at.unwrap_or(due)))
    }

    /// Notes that one of `copies` requests went out.
    pub(super) fn on_request_sent(&mut self, now: Instant, copies: u32) {
        self.copies_sent += 1;
        self.last_at = Some(now);
        self.due = (self.copies_sent < copies).then(|| now + COPY_AFTER);
    }
}

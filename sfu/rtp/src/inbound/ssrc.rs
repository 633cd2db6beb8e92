//! Per-SSRC receive state: sequence number extension and validation.

use proto::{media::Ssrc, time::Instant};

use super::{
    ReceiveError, SsrcRoute, Stats,
    reception::Reception,
    replay_window::{PacketStatus, ReplayWindow},
    track::ReceiveTrack,
};
use crate::packet::extend16;

/// A jump of numbers that one packet alone does not prove: what comes next may go on where it was
/// before.
const JUMP_MAX: u64 = 3_000;

/// A second packet so near to the first proves the jump.
const PROOF: u64 = 64;

#[derive(Debug)]
pub(super) struct SsrcState {
    pub(super) ssrc: Ssrc,
    pub(super) route: Option<SsrcRoute>,
    /// The route was resolved since the last negotiation.
    pub(super) is_resolved: bool,
    /// No other SSRC has superseded it.
    pub(super) is_current: bool,
    /// When its last packet came.
    pub(super) last_at: Instant,
    /// Below this nothing is taken.
    pub(super) floor: u64,
    /// Numbers that came on the wire: none is taken twice.
    wire: ReplayWindow,
    jumped: Option<u64>,
    pub(super) reception: Reception,
    /// Only of media.
    pub(super) track: Option<ReceiveTrack>,
}

impl SsrcState {
    /// An SSRC whose first packet has `number`; what lies below `floor` came already.
    pub(super) fn new(now: Instant, ssrc: Ssrc, number: u64, floor: u64) -> Self {
        Self {
            ssrc,
            route: None,
            is_resolved: false,
            is_current: true,
            last_at: now,
            floor,
            wire: ReplayWindow::starting_at(number, floor),
            jumped: None,
            reception: Reception::starting_at(number),
            track: None,
        }
    }

    /// The extended number that `seq` most likely stands for (RFC 3711 section 3.3.1).
    pub(super) fn number(&self, seq: u16) -> Result<u64, ReceiveError> {
        let number = extend16(self.wire.next(), seq).ok_or(ReceiveError::Late)?;
        match self.wire.status(number) {
            PacketStatus::Ahead | PacketStatus::Missing => Ok(number),
            PacketStatus::Duplicate => Err(ReceiveError::Duplicate),
            PacketStatus::Old => Err(ReceiveError::Late),
        }
    }

    /// One after the highest number that came.
    pub(super) const fn next(&self) -> u64 {
        self.wire.next()
    }

    /// Takes a packet that was authenticated.
    pub(super) fn admit(
        &mut self,
        now: Instant,
        number: u64,
        stats: &mut Stats,
    ) -> Result<(), ReceiveError> {
        self.last_at = now;
        if number > self.wire.next() + JUMP_MAX {
            let before = self.jumped.replace(number);
            let before = before.filter(|at| *at != number && at.abs_diff(number) <= PROOF);
            let start = before.ok_or(ReceiveError::Jumped)?.min(number);
            self.wire.advance(start);
            self.reception.restart(start);
            if let Some(track) = &mut self.track {
                track.restart(start, stats);
            }
        }
        self.jumped = None;
        self.wire.note(number);
        self.reception.on_packet(number);
        Ok(())
    }
}

//! Who has just left, so that leaving in time does not save a token from a removal.
//!
//! Every node sees all departures, and keeps them in memory only. Those who were never there are
//! not revoked: back ends remove an identity as a precaution before it joins.

use std::{collections::VecDeque, time::Duration};

use proto::{
    grant::ParticipantKind,
    id::{Identity, RoomName},
    room::{LeaveReason, Participant},
    time::LogTime,
};

/// How long after a departure a removal still revokes tokens.
const KEPT_FOR: Duration = Duration::from_mins(10);
/// Of all rooms. Beyond it, the oldest makes room.
const LEAVERS_MAX: usize = 16_384;

/// The oldest first.
#[derive(Debug, Default)]
pub(super) struct RecentLeavers(VecDeque<Leaver>);

#[derive(Debug)]
struct Leaver {
    room: RoomName,
    identity: Identity,
    /// `None` after a removal, which a second one must not extend to newer tokens.
    joined_at: Option<LogTime>,
    left_at: LogTime,
}

impl RecentLeavers {
    pub(super) fn note(
        &mut self,
        now: LogTime,
        room: &RoomName,
        who: &Participant,
        reason: LeaveReason,
    ) {
        // Removing a telephone or an ingress is how a back end hangs up, often too late.
        if who.kind != ParticipantKind::Standard {
            return;
        }
        while self.0.front().is_some_and(|oldest| oldest.left_at + KEPT_FOR <= now) {
            self.0.pop_front();
        }
        if self.0.len() == LEAVERS_MAX {
            self.0.pop_front();
            metrics::counter!("stoa_recent_leavers_dropped_total").increment(1);
        }

        let joined_at = (reason != LeaveReason::Removed).then_some(who.joined_at);
        let identity = who.identity.clone();
        self.0.push_back(Leaver { room: room.clone(), identity, joined_at, left_at: now });
    }

    /// When somebody joined who has just left a room, or one of its meeting.
    pub(super) fn joined_at(
        &self,
        now: LogTime,
        room: &RoomName,
        identity: &Identity,
    ) -> Option<LogTime> {
        let mut recent = self.0.iter().rev().take_while(|leaver| now < leaver.left_at + KEPT_FOR);
        let is_meant = |leaver: &&Leaver| {
            leaver.identity == *identity && leaver.room.main_room() == room.main_room()
        };
        recent.find(is_meant)?.joined_at
    }
}

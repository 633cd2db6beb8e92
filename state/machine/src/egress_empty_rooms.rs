//! The empty rooms that stay open beyond their timeout for an egress.
//!
//! An egress ends when its room closes, so that it never takes in the next call of that name. But a
//! show must survive the restart of its host's app, and a recording the failure of its speakers'
//! node. So their room stays open for [`ROOM_GRACE`] longer, with its chat and its bans, and tells
//! whoever joins that it is recorded. All of this needs [`Rule::EgressEndsWithMeeting`].

use proto::{
    egress::{Egress, model::ROOM_GRACE},
    id::RoomName,
    level::Rule,
    room::{LeaveReason, RoomEvent, event::EventKind},
};

use crate::{Table, Tick, Transaction, egress_room_table::TAG, mix_room::is_mix_room};

/// The open rooms that were last emptied by a node that failed or stopped, by name.
const CUT_OFF: Table<()> = Table::with_tag(TAG, 5);

/// Whether an egress keeps an empty room open just now.
pub(crate) fn keeps_open(tick: &Tick<'_>, room: &RoomName) -> bool {
    let expires_at = tick.state.rooms.expires_at(room);
    let is_in_grace = expires_at.is_some_and(|at| tick.now < at + ROOM_GRACE);
    // A mix of streams is over when its inputs are.
    if !tick.level.has(Rule::EgressEndsWithMeeting) || !is_in_grace || is_mix_room(room) {
        return false;
    }

    let was_cut_off = || CUT_OFF.get(tick.rows, room.as_str().as_bytes()).is_some();
    let mut waiting = tick.state.egresses.of_room(room).filter(|egress| waits(egress));
    waiting.any(|egress| egress.is_broadcast() || was_cut_off())
}

/// Notes how each room was emptied.
pub(crate) fn follow(tx: &mut Transaction<'_>, events: &[RoomEvent]) {
    if !tx.level.has(Rule::EgressEndsWithMeeting) {
        return;
    }
    for RoomEvent { room, kind } in events {
        let is_cut_off = match kind {
            EventKind::ParticipantLeft(who, reason)
                if who.keeps_open() && tx.state().rooms.keepers(room) == 0 =>
            {
                matches!(reason, LeaveReason::NodeLost | LeaveReason::ServerShutdown)
                    && tx.state().egresses.of_room(room).any(waits)
            }
            EventKind::RoomClosed(..) => false,
            _ => continue,
        };

        let key = room.as_str().as_bytes();
        if is_cut_off {
            CUT_OFF.put(tx, key, &());
        } else if CUT_OFF.get(tx, key).is_some() {
            CUT_OFF.remove(tx, key);
        }
    }
}

fn waits(egress: &Egress) -> bool {
    egress.runs() && egress.waits_for_speakers()
}

//! The list of a room's breakout rooms, and who belongs into which.

use alloc::{format, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    level::Level,
    room::{
        LeaveReason, Participant, Reject, RoomCommand,
        command::{ParticipantAction, RoomAction},
    },
};
use state_machine::{
    Domain, Transaction, egress, ingress,
    rooms::Rooms,
    standing_table::{self, Share},
};

use super::{Breakout, RoomAdmission, announce_change, check_length, check_open, visitors};

/// Most breakout rooms of one room.
pub const BREAKOUTS_MAX: usize = 50;

pub(super) fn open(
    tx: &Transaction<'_>,
    admission: &mut RoomAdmission,
    breakouts: Vec<Breakout>,
) -> Result<(), NodeError> {
    check_open(tx, admission)?;
    if !(1..=BREAKOUTS_MAX).contains(&breakouts.len()) {
        let count = breakouts.len();
        let message = format!("titles has {count} entries, and may have 1 to {BREAKOUTS_MAX}");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    for Breakout { room, title } in &breakouts {
        check_length("a title", title, 1)?;
        check_length("the name of a breakout room", room.as_str(), 1)?;
    }
    if admission.room.main_room() != admission.room.as_str() {
        let message = "a breakout room cannot have breakout rooms";
        return Err(NodeError::new(ErrorCode::NotPermitted, message));
    }

    if admission.breakouts.is_empty() {
        admission.breakouts = breakouts;
        return Ok(());
    }
    // A repeated request has the same titles, and other names.
    let titles = breakouts.iter().map(|breakout| &breakout.title);
    if titles.eq(admission.breakouts.iter().map(|breakout| &breakout.title)) {
        return Ok(());
    }
    let message = "the room has other breakout rooms; close them first";
    Err(NodeError::new(ErrorCode::RoomExists, message))
}

pub(super) fn assign(
    tx: &mut Transaction<'_>,
    admission: &mut RoomAdmission,
    identity: &Identity,
    destination: &RoomName,
) -> Result<(), NodeError> {
    check_length("identity", identity.as_str(), 1)?;
    check_length("room", destination.as_str(), 1)?;
    if !admission.rooms().any(|room| room == destination) {
        return Err(Reject::RoomNotFound { room: destination.clone() }.into());
    }

    let mut visitor = visitors::visitor(tx, admission, identity);
    visitor.breakout = (*destination != admission.room).then(|| destination.clone());
    visitors::check_room_for_standing(tx, admission, identity)?;
    visitors::remember(tx, admission, &visitor)?;
    standing_table::change(tx, &admission.room, identity, Share::Removal, |standing| {
        standing.breakout = visitor.breakout;
    });
    Ok(())
}

pub(super) fn close(tx: &mut Transaction<'_>, admission: &mut RoomAdmission) -> Vec<Breakout> {
    // Afterwards, announcements no longer reach those who are still in a breakout room.
    announce_change(tx, admission);
    end(tx, admission)
}

/// Takes the breakout rooms off the list. [`wind_up`] follows when the admission record is saved.
pub(super) fn end(tx: &mut Transaction<'_>, admission: &mut RoomAdmission) -> Vec<Breakout> {
    let ended = core::mem::take(&mut admission.breakouts);
    let rooms: Vec<&RoomName> = ended.iter().map(|breakout| &breakout.room).collect();
    ingress::end_with_breakouts(tx, &rooms);
    if !ended.is_empty() {
        standing_table::announce_change(tx, &admission.room, None);
    }
    ended
}

/// Deletes the breakout rooms of a deleted room, which would go on without its hosts' decisions.
pub(super) fn delete_rooms(tx: &mut Transaction<'_>, breakouts: &[Breakout]) {
    for Breakout { room, .. } in breakouts {
        act(tx, room, RoomAction::Close);
    }
}

/// Ends what goes on in breakout rooms that have ended, where no host could stop it any more.
pub(super) fn wind_up(tx: &mut Transaction<'_>, ended: &[Breakout]) {
    if tx.level < Level::RELEASE_0_4 {
        return;
    }

    for Breakout { room, .. } in ended {
        // Somebody who was moved in at the last moment is about to be moved back.
        if tx.state().rooms.participants(room).any(is_person) {
            end_forwardings(tx, room);
        } else {
            act(tx, room, RoomAction::Close);
        }
        // A broadcast would wait for its room to open again.
        egress::stop_all(tx, room);
    }
}

/// Agents, recorders and forwarded participants belong to the room that they are in.
pub(super) fn is_person(participant: &Participant) -> bool {
    participant.keeps_open() && !participant.kind.is_forwarded()
}

/// They leave as removed, or a link between rooms would bring them back.
fn end_forwardings(tx: &mut Transaction<'_>, room: &RoomName) {
    let forwarded = tx.state().rooms.participants(room).filter(|who| who.kind.is_forwarded());
    let identities: Vec<Identity> = forwarded.map(|who| who.identity.clone()).collect();
    for identity in identities {
        let action = ParticipantAction::Leave { reason: LeaveReason::Removed };
        act(tx, room, RoomAction::Participant { identity, sid: None, action });
    }
}

fn act(tx: &mut Transaction<'_>, room: &RoomName, action: RoomAction) {
    // Other domains may have yet to follow the main room's events.
    let connecting = core::mem::take(&mut tx.connecting);
    // A room that nobody has entered is not open.
    let _ = Rooms::apply(tx, RoomCommand { room: room.clone(), action });
    tx.connecting = connecting;
}

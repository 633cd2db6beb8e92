//! What happens in the rooms of a meeting, as far as it changes somebody's standing.

use alloc::vec::Vec;

use proto::{
    id::{Identity, RoomName},
    room::{
        self, LeaveReason, Participant,
        command::{Action, ParticipantAction},
        event::EventKind,
    },
};

use super::{Admission, Door, visitors};
use crate::{
    Domain as _, Transaction, door_table, ingress,
    rooms::Rooms,
    standing_table::{self, Share},
};

pub(super) fn update_standings(tx: &mut Transaction<'_>, event: &room::Event) {
    let room = &event.room;
    let is_person = |who: &Participant| who.keeps_open() && !who.kind.is_forwarded();
    match &event.kind {
        EventKind::TokensRevoked(identity) => put_out(tx, room, identity),
        EventKind::ParticipantLeft(who, LeaveReason::Removed) if is_person(who) => {
            put_out(tx, room, &who.identity);
        }
        EventKind::ParticipantLeft(who, reason) if is_person(who) => {
            note_departure(tx, room, &who.identity, *reason);
        }
        EventKind::ParticipantJoined(who) if is_person(who) => note_join(tx, room, &who.identity),
        EventKind::ParticipantChanged(who) if who.identity.is_minted() => {
            if tx.sets_permission {
                note_permission(tx, room, who);
            }
            note_fixed_name(tx, room, who);
        }
        EventKind::ParticipantChanged(who) if tx.sets_permission => {
            let meeting = tx.state().meeting_of(room).clone();
            standing_table::announce_change(tx, &meeting, Some(&who.identity));
        }
        _ => {}
    }
}

/// A removal from one room is one from the whole meeting.
fn put_out(tx: &mut Transaction<'_>, room: &RoomName, identity: &Identity) {
    let meeting = tx.state().meeting_of(room).clone();
    standing_table::end(tx, &meeting, identity);
    ingress::end_with_makers(tx, &meeting);
    let Some(mut door) = tx.state().doors.of(room).cloned() else { return };

    let mut visitor = visitors::visitor(tx, &door, identity);
    if visitor.admission == Admission::Admitted {
        visitor.admission = Admission::Undecided;
        let _has_a_row_already = visitors::remember(tx, &mut door, &visitor);
    }
    if door.breakouts.is_empty() {
        return;
    }

    let tokens = tx.state().rooms.revoked_tokens(room, identity);
    standing_table::change(tx, &meeting, identity, Share::Removal, |standing| {
        standing.revoked = standing.revoked.union(tokens);
    });
    // After the revocation for somebody present comes their removal, which must still find them.
    if tx.state().rooms.participant(room, identity).is_none() {
        let leave = ParticipantAction::Leave { reason: LeaveReason::Removed };
        act_in_other_rooms(tx, &door, room, identity, &leave);
    }
}

/// With two tabs or devices, a person can be in several rooms of a meeting.
fn act_in_other_rooms(
    tx: &mut Transaction<'_>,
    door: &Door,
    room: &RoomName,
    identity: &Identity,
    action: &ParticipantAction,
) {
    let rooms = door.appearances(tx.state(), identity).map(|(other, _)| other.clone());
    let others: Vec<RoomName> = rooms.filter(|other| other != room).collect();

    // Other domains have yet to follow the event.
    let connecting = core::mem::take(&mut tx.connecting);
    for room in others {
        let action =
            Action::Participant { identity: identity.clone(), sid: None, action: action.clone() };
        let _has_left_already = Rooms::apply(tx, room::Command { room, action });
    }
    tx.connecting = connecting;
}

fn note_join(tx: &mut Transaction<'_>, room: &RoomName, identity: &Identity) {
    let meeting = tx.state().meeting_of(room);
    if meeting != room {
        let meeting = meeting.clone();
        standing_table::change(tx, &meeting, identity, Share::Visit, |standing| {
            standing.breakout = Some(room.clone());
        });
    }
}

fn note_departure(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    identity: &Identity,
    reason: LeaveReason,
) {
    let meeting = tx.state().meeting_of(room);
    let inside_until = identity.is_minted().then(|| tx.state().standings.last_ending());
    let is_moved_out = reason == LeaveReason::Moved && meeting != room;
    if inside_until.is_none() && meeting == room {
        return;
    }

    let meeting = meeting.clone();
    standing_table::change(tx, &meeting, identity, Share::Visit, |standing| {
        standing.inside_until = inside_until;
        standing.breakout.take_if(|breakout| is_moved_out && breakout == room);
    });
    // Some tokens held only while they were inside: that for a breakout room, and those from the
    // link of a former operator, which a host may have passed on.
    let bearer = Some(identity).filter(|identity| !standing_table::may_have_made_links(identity));
    standing_table::announce_change(tx, &meeting, bearer);
}

/// A link gives the same token again and again, so what a host has changed must be kept here.
fn note_permission(tx: &mut Transaction<'_>, room: &RoomName, who: &Participant) {
    let kept = tx.state().standing(room, &who.identity).and_then(|own| own.permission.as_ref());
    if kept == Some(&who.permission) {
        return;
    }

    // As a decision of the door, it ends with the meeting.
    let mut door = tx.state().doors.of(room).cloned().unwrap_or_else(|| Door::new(room.clone()));
    let visitor = visitors::visitor(tx, &door, &who.identity);
    if !tx.state().standings.has_room(&door.room, &who.identity, Share::Decision)
        || visitors::remember(tx, &mut door, &visitor).is_err()
    {
        return;
    }
    standing_table::change(tx, &door.room, &who.identity, Share::Decision, |standing| {
        standing.permission = Some(who.permission.clone());
    });
    door_table::save(tx, door.clone());

    let change = ParticipantAction::SetPermission { permission: who.permission.clone() };
    act_in_other_rooms(tx, &door, room, &who.identity, &change);
}

/// A guest who may not change their name gets it again at a knock. A host may have changed it.
fn note_fixed_name(tx: &mut Transaction<'_>, room: &RoomName, who: &Participant) {
    let kept = tx.state().standing(room, &who.identity).and_then(|own| own.permission.as_ref());
    let is_fixed = kept.is_some_and(|permission| !permission.can_update_metadata);
    let Some(mut door) = tx.state().doors.of(room).filter(|_| is_fixed).cloned() else { return };

    let mut visitor = visitors::visitor(tx, &door, &who.identity);
    if visitor.name != who.name {
        visitor.name.clone_from(&who.name);
        let _has_a_row_already = visitors::remember(tx, &mut door, &visitor);
    }
}

//! What happens in the rooms of a meeting, as far as it changes somebody's standing.

use alloc::vec::Vec;

use proto::{
    grant::ParticipantKind,
    id::{Identity, RoomName},
    room::{
        self, LeaveReason, Participant,
        command::{ParticipantAction, RevokedTokens, RoomAction},
        event::EventKind,
    },
};
use state_machine::{
    Transaction, admission_table, ingress,
    standing_table::{self, StandingTier},
};
use state_telephony::sip_calls::{self, IdentityDecision};

use super::{
    breakouts::act, hosting::forget_token, telephone_arrivals::has_come_by_pin, telephones,
    visitors,
};

/// The identity under which the guests' links of a room are revoked.
const GUEST_LINK: &str = "stoa:guest-link";

pub(super) fn update_standings(tx: &mut Transaction<'_>, event: &room::RoomEvent) {
    let room = &event.room;
    match &event.kind {
        EventKind::TokensRevoked(identity) => {
            put_out(tx, room, identity);
            if identity.as_str() == GUEST_LINK {
                visitors::withdraw_guests(tx, room);
            }
        }
        EventKind::ParticipantLeft(who, LeaveReason::Removed) if is_dismissal(tx, room, who) => {}
        // What the owner's other logins have got goes on.
        EventKind::ParticipantLeft(_, LeaveReason::Removed) if tx.ends_login => {}
        EventKind::ParticipantLeft(who, LeaveReason::Removed) if who.is_person() => {
            put_out(tx, room, &who.identity);
        }
        EventKind::ParticipantLeft(who, reason) if who.is_person() => {
            note_cut_off(tx, room, &who.identity, *reason);
            note_departure(tx, room, &who.identity, *reason);
        }
        EventKind::ParticipantJoined(who) if who.is_person() => note_join(tx, room, who),
        EventKind::RoomClosed(..) => end_sparing(tx, room),
        EventKind::ParticipantChanged(who)
            if who.identity.is_minted() || is_caller_of_meeting(tx, room, who) =>
        {
            if tx.sets_permission {
                note_permission(tx, room, who);
            }
            note_fixed_name(tx, room, who);
        }
        EventKind::ParticipantChanged(who) if tx.sets_permission => {
            let meeting = tx.state().meeting(room).main_room().clone();
            standing_table::announce_change(tx, &meeting, Some(&who.identity));
        }
        _ => {}
    }
}

/// A telephone has no token that could carry a change. The PIN by which it came may have ended.
fn is_caller_of_meeting(tx: &Transaction<'_>, room: &RoomName, who: &Participant) -> bool {
    who.kind == ParticipantKind::Sip
        && (has_come_by_pin(who) || sip_calls::is_meeting(tx.state(), tx, room))
}

/// Whether a stream leaves only because its ingress has changed, ended or reconnected. That must
/// not reach others of its identity in the meeting. A moderator's removal revokes tokens first,
/// unless the room can keep no more revocations: so the guest of a link never counts.
fn is_dismissal(tx: &Transaction<'_>, room: &RoomName, who: &Participant) -> bool {
    who.kind == ParticipantKind::Ingress
        && !who.identity.is_minted()
        && tx.state().rooms.revoked_tokens(room, &who.identity) == RevokedTokens::default()
}

/// A removal from one room is one from the whole meeting.
fn put_out(tx: &mut Transaction<'_>, room: &RoomName, identity: &Identity) {
    let meeting = tx.state().meeting(room).main_room().clone();
    standing_table::end(tx, &meeting, identity);
    telephones::follow_decision(tx, &meeting, identity, IdentityDecision::Removed);
    ingress::end_with_makers(tx, &meeting);
    let Some(mut admission) = tx.state().admissions.of(room).cloned() else { return };

    visitors::revoke_admission(tx, &mut admission, identity);
    if admission.breakouts.is_empty() {
        return;
    }

    let tokens = tx.state().rooms.revoked_tokens(room, identity);
    standing_table::change(tx, &meeting, identity, StandingTier::Removal, |standing| {
        standing.revoked = standing.revoked.union(tokens);
    });
    // After the revocation for somebody present comes their removal, which must still find them.
    if tx.state().rooms.participant(room, identity).is_none() {
        let leave = ParticipantAction::Leave { reason: LeaveReason::Removed };
        act_in_other_rooms(tx, room, identity, &leave);
    }
}

/// With two tabs or devices, a person can be in several rooms of a meeting.
fn act_in_other_rooms(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    identity: &Identity,
    action: &ParticipantAction,
) {
    let rooms = tx.state().meeting(room).appearances(identity).map(|(other, _)| other.clone());
    let others: Vec<RoomName> = rooms.filter(|other| other != room).collect();

    for room in others {
        let action = RoomAction::Participant {
            identity: identity.clone(),
            sid: None,
            action: action.clone(),
        };
        act(tx, &room, action);
    }
}

/// Those whose source has ended were spared because the hosts could see them. In a room that they
/// open again, nobody would.
fn end_sparing(tx: &mut Transaction<'_>, closed: &RoomName) {
    let is_main_room = tx.state().meeting(closed).main_room() == closed;
    if is_main_room && tx.state().standings.has_meeting(closed) {
        standing_table::forget_visits(tx, closed);
        ingress::end_with_makers(tx, closed);
    }
}

fn note_join(tx: &mut Transaction<'_>, room: &RoomName, who: &Participant) {
    let meeting = tx.state().meeting(room).main_room().clone();
    if meeting != *room {
        change_assignment(tx, room, &who.identity, |assigned| *assigned = Some(room.clone()));
    }

    // What a guest brings from another meeting is newer than what was decided here.
    let Some(former) = tx.moving_from.take().filter(|former| *former != meeting) else { return };
    forget_token(tx, &former, &who.identity);
    let has_changed = |meeting: &RoomName| {
        tx.state().standings.get(meeting, &who.identity).is_some_and(|own| own.permission.is_some())
    };
    if who.identity.is_minted() && (has_changed(&former) || has_changed(&meeting)) {
        note_permission(tx, room, who);
        note_fixed_name(tx, room, who);
    }
}

/// Changes both records of where somebody belongs: the standing, by which their tokens are judged,
/// and the admission record's, by which they find back after a reload.
fn change_assignment(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    identity: &Identity,
    edit: impl Fn(&mut Option<RoomName>),
) {
    let Some(mut admission) = tx.state().admissions.of(room).cloned() else { return };
    standing_table::change(tx, &admission.room, identity, StandingTier::Visit, |own| {
        edit(&mut own.breakout);
    });

    let mut visitor = visitors::visitor(tx, &admission, identity);
    let before = visitor.breakout.clone();
    edit(&mut visitor.breakout);
    // A full admission record has no row about them that could be out of date.
    if visitor.breakout != before && visitors::remember(tx, &mut admission, &visitor).is_ok() {
        standing_table::announce_change(tx, &admission.room, Some(identity));
        admission_table::save(tx, admission);
    }
}

/// A room also closes when the node of all its participants goes away. That ends no role.
fn note_cut_off(tx: &mut Transaction<'_>, room: &RoomName, identity: &Identity, why: LeaveReason) {
    if tx.state().host_roles(room, identity).is_co_host {
        let meeting = tx.state().meeting(room).main_room().clone();
        standing_table::change(tx, &meeting, identity, StandingTier::Visit, |standing| {
            standing.was_cut_off =
                matches!(why, LeaveReason::NodeLost | LeaveReason::ServerShutdown);
        });
    }
}

fn note_departure(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    identity: &Identity,
    reason: LeaveReason,
) {
    let meeting = tx.state().meeting(room).main_room().clone();
    let is_moved = reason == LeaveReason::Moved;
    // A second tab in the destination leaves between the two halves of a move.
    if is_moved {
        tx.moving_from = Some(meeting.clone());
    }
    let inside_until = identity.is_minted().then(|| tx.state().standings.last_ending());
    if inside_until.is_none() && meeting == *room {
        return;
    }

    let is_stepping_out =
        tx.state().standing(room, identity).is_some_and(|own| own.is_stepping_out);
    if is_moved && meeting != *room && !is_stepping_out {
        change_assignment(tx, room, identity, |assigned| {
            assigned.take_if(|assigned| assigned == room);
        });
    }
    standing_table::change(tx, &meeting, identity, StandingTier::Visit, |standing| {
        standing.inside_until = inside_until;
        standing.is_stepping_out = false;
    });
    // Some tokens held only while they were inside: that for a breakout room, and those from the
    // link of a former operator, which a host may have passed on.
    let bearer = Some(identity).filter(|identity| !standing_table::may_have_made_links(identity));
    standing_table::announce_change(tx, &meeting, bearer);
}

/// A link gives the same token again and again, so what a host has changed must be kept here.
fn note_permission(tx: &mut Transaction<'_>, room: &RoomName, who: &Participant) {
    if who.kind == ParticipantKind::Sip {
        let decision = IdentityDecision::Permission(&who.permission);
        telephones::follow_decision(tx, room, &who.identity, decision);
    }

    let kept = tx.state().standing(room, &who.identity).and_then(|own| own.permission.as_ref());
    if kept == Some(&who.permission) {
        return;
    }

    // As a decision about admission, it ends with the meeting.
    let mut admission = tx.state().meeting(room).to_admission();
    let visitor = visitors::visitor(tx, &admission, &who.identity);
    if !tx.state().standings.has_capacity(&admission.room, &who.identity, StandingTier::Decision)
        || visitors::remember(tx, &mut admission, &visitor).is_err()
    {
        return;
    }
    standing_table::change(tx, &admission.room, &who.identity, StandingTier::Decision, |own| {
        own.permission = Some(who.permission.clone());
    });
    admission_table::save(tx, admission);

    let change = ParticipantAction::SetPermission { permission: who.permission.clone() };
    act_in_other_rooms(tx, room, &who.identity, &change);
}

/// A guest who may not change their name gets it again at a knock. A host may have changed it.
fn note_fixed_name(tx: &mut Transaction<'_>, room: &RoomName, who: &Participant) {
    let kept = tx.state().standing(room, &who.identity).and_then(|own| own.permission.as_ref());
    let is_fixed = kept.is_some_and(|permission| !permission.can_update_metadata);
    let Some(mut admission) = tx.state().admissions.of(room).filter(|_| is_fixed).cloned() else {
        return;
    };

    let mut visitor = visitors::visitor(tx, &admission, &who.identity);
    if visitor.name != who.name {
        visitor.name.clone_from(&who.name);
        let _has_a_row_already = visitors::remember(tx, &mut admission, &visitor);
    }
}

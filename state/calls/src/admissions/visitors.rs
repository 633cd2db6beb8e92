//! Who waits for admission, and what was decided about whom.

use alloc::{format, string::String, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    room::{LeaveReason, Participant},
    store::View,
    time::LogTime,
};
use serde_json::json;
use state_machine::{
    State, Table, Transaction, ingress, key,
    meeting::Meeting,
    outbox,
    standing_table::{self, STANDINGS_OF_MEETING_MAX, StandingTier},
};

use super::{
    AdmissionVerdict, Admissions, RoomAdmission, Visitor, VisitorStatus, WaitingVisitor,
    announce_change, check_length, with_sound,
};

/// Most people in one waiting room.
pub const WAITING_MAX: usize = 500;
/// Most people whom one room remembers.
pub const VISITORS_MAX: usize = 10_000;
/// An owned room that lets everybody in notes a few who have left, to know later that its meeting
/// had guests. More would only take the room that decisions need.
const UNGUARDED_VISITORS_MAX: usize = 64;
/// Whoever has not knocked for this long has gone. Browsers run a hidden tab's timers once a
/// minute.
pub const KNOCK_LASTS: Duration = Duration::from_secs(90);

/// By main room and identity.
const VISITORS: Table<Visitor> = Table::of::<Admissions>(1);
/// By main room and identity. Rows that have run out stay until the next knock.
const WAITING: Table<WaitingVisitor> = Table::of::<Admissions>(2);

/// The verdict on somebody. `is_host` passes lock and waiting room, but not a refusal.
#[must_use]
pub fn verdict(
    state: &State,
    rows: &dyn View,
    now: LogTime,
    admission: &RoomAdmission,
    identity: &Identity,
    is_host: bool,
) -> AdmissionVerdict {
    match visitor(rows, admission, identity).status {
        VisitorStatus::Denied => return AdmissionVerdict::Denied,
        VisitorStatus::Removed => return AdmissionVerdict::Removed,
        VisitorStatus::Admitted => return AdmissionVerdict::Enter,
        VisitorStatus::Undecided => {}
    }

    let meeting = state.meeting(&admission.room);
    let is_host = is_host || state.host_roles(&admission.room, identity).is_co_host;
    if is_host || meeting.session(identity).is_some() {
        return AdmissionVerdict::Enter;
    }

    match waiting_visitor(rows, now, admission, identity).map(|waiting| waiting.until) {
        // Those who waited before the room was locked can still be admitted.
        until @ Some(_) => AdmissionVerdict::Wait { until },
        None if admission.locked => AdmissionVerdict::Locked,
        None if lacks_host(meeting) => AdmissionVerdict::AwaitHost,
        None if admission.waiting_room => AdmissionVerdict::Wait { until: None },
        None => AdmissionVerdict::Enter,
    }
}

fn lacks_host(meeting: Meeting<'_>) -> bool {
    let needs_host = meeting.rules().wait_for_host || meeting.is_ended_for_all();
    needs_host && meeting.present_hosts().next().is_none()
}

/// What a room remembers about somebody, which may be nothing.
#[must_use]
pub fn visitor(rows: &dyn View, admission: &RoomAdmission, identity: &Identity) -> Visitor {
    VISITORS.get(rows, &row_key(&admission.room, identity)).unwrap_or_else(|| Visitor {
        identity: identity.clone(),
        name: String::new(),
        status: VisitorStatus::Undecided,
        muted: false,
        breakout: None,
    })
}

/// Whether a room has a decision about somebody, or has them on its waiting list.
pub(super) fn is_listed(rows: &dyn View, room: &RoomName, identity: &Identity) -> bool {
    let row = row_key(room, identity);
    VISITORS.get(rows, &row).is_some() || WAITING.get(rows, &row).is_some()
}

/// All whom a room remembers.
#[must_use]
pub fn visitors(rows: &dyn View, admission: &RoomAdmission) -> Vec<Visitor> {
    VISITORS.list(rows, &key(&[admission.room.as_str()]), VISITORS_MAX)
}

/// Those who wait, the first to knock first.
#[must_use]
pub fn waiting(rows: &dyn View, now: LogTime, admission: &RoomAdmission) -> Vec<WaitingVisitor> {
    let mut waiting = waiting_rows(rows, &admission.room);
    waiting.retain(|waiting| waiting.until > now);
    waiting.sort_by_key(|waiting| waiting.since);
    waiting
}

/// Somebody's place on the waiting list.
#[must_use]
pub fn waiting_visitor(
    rows: &dyn View,
    now: LogTime,
    admission: &RoomAdmission,
    identity: &Identity,
) -> Option<WaitingVisitor> {
    WAITING.get(rows, &row_key(&admission.room, identity)).filter(|waiting| waiting.until > now)
}

pub(super) fn knock(
    tx: &mut Transaction<'_>,
    admission: &RoomAdmission,
    identity: Identity,
    name: String,
) -> Result<(), NodeError> {
    check_length("identity", identity.as_str(), 1)?;
    check_length("name", &name, 0)?;
    // A host may have decided while the command was under way.
    let AdmissionVerdict::Wait { until } =
        verdict(tx.state(), tx, tx.at, admission, &identity, false)
    else {
        return Ok(());
    };

    let key = row_key(&admission.room, &identity);
    if let Some(known) = WAITING.get(tx, &key).filter(|_| until.is_some()) {
        let until = tx.at + KNOCK_LASTS;
        WAITING.put(tx, &key, &WaitingVisitor { until, ..known });
        return Ok(());
    }

    let now = tx.at;
    let (present, gone): (Vec<_>, Vec<_>) =
        waiting_rows(tx, &admission.room).into_iter().partition(|waiting| waiting.until > now);
    if present.len() >= WAITING_MAX {
        let message = format!("the waiting room is full: {WAITING_MAX} people wait");
        return Err(NodeError::new(ErrorCode::RoomFull, message));
    }
    for waiting in gone {
        WAITING.remove(tx, &row_key(&admission.room, &waiting.identity));
    }

    let json = format!("{}", json!({ "identity": identity, "name": name }));
    WAITING.put(tx, &key, &WaitingVisitor { identity, name, since: now, until: now + KNOCK_LASTS });
    outbox::on_announcement(tx, &admission.room, "visitor_waiting", "visitor", &json);
    announce_change(tx, admission);
    Ok(())
}

pub(super) fn withdraw(tx: &mut Transaction<'_>, admission: &RoomAdmission, identity: &Identity) {
    let key = row_key(&admission.room, identity);
    if WAITING.get(tx, &key).is_some() {
        WAITING.remove(tx, &key);
        announce_change(tx, admission);
    }
}

/// Takes the guests of links off the waiting list, when a link has ended. The list does not say who
/// came by which, so the guests of other links are back on it with their next knock.
pub(crate) fn withdraw_guests(tx: &mut Transaction<'_>, room: &RoomName) {
    let Some(admission) = tx.state().admissions.of(room).cloned() else { return };
    let mut guests = waiting_rows(tx, &admission.room);
    guests.retain(|waiting| is_guest_of_link(&waiting.identity));
    for guest in &guests {
        WAITING.remove(tx, &row_key(&admission.room, &guest.identity));
    }
    if !guests.is_empty() {
        announce_change(tx, &admission);
    }
}

/// Whether a guests' link has given this identity.
#[must_use]
pub fn is_guest_of_link(identity: &Identity) -> bool {
    identity.is_minted() && identity.as_str().starts_with("guest-")
}

pub(super) fn decide(
    tx: &mut Transaction<'_>,
    admission: &mut RoomAdmission,
    identity: &Identity,
    admitted: Option<bool>,
    muted: Option<bool>,
) -> Result<(), NodeError> {
    check_length("identity", identity.as_str(), 1)?;
    let key = row_key(&admission.room, identity);
    let present = tx.state().meeting(&admission.room).session(identity).map(|who| who.name.clone());
    let waiting = WAITING.get(tx, &key).map(|waiting| waiting.name);

    let mut visitor = visitor(tx, admission, identity);
    let before = visitor.status;
    visitor.status = match admitted {
        None => before,
        Some(true) => VisitorStatus::Admitted,
        Some(false) if present.is_some() || before == VisitorStatus::Removed => {
            VisitorStatus::Removed
        }
        Some(false) => VisitorStatus::Denied,
    };
    visitor.muted = muted.unwrap_or(visitor.muted);
    if let Some(name) = present.or(waiting) {
        visitor.name = name;
    }
    if admitted == Some(false) {
        check_room_for_standing(tx, admission, identity)?;
    }
    remember(tx, admission, &visitor)?;

    if admitted == Some(false) {
        standing_table::end(tx, &admission.room, identity);
        ingress::end_with_makers(tx, &admission.room);
    }
    standing_table::change(tx, &admission.room, identity, StandingTier::Removal, |standing| {
        standing.is_kept_out = admitted.map_or(standing.is_kept_out, |admitted| !admitted);
        if muted == Some(false) {
            standing.permission = standing.permission.as_ref().map(with_sound);
        }
    });

    if visitor.status != before {
        WAITING.remove(tx, &key);
        let event = if admitted == Some(true) { "visitor_admitted" } else { "visitor_denied" };
        let json = format!("{}", json!({ "identity": identity, "name": visitor.name }));
        outbox::on_announcement(tx, &admission.room, event, "visitor", &json);
    }
    Ok(())
}

/// Refuses a decision that would not reach somebody's tokens.
pub(super) fn check_room_for_standing(
    tx: &Transaction<'_>,
    admission: &RoomAdmission,
    identity: &Identity,
) -> Result<(), NodeError> {
    let is_present = tx.state().meeting(&admission.room).session(identity).is_some();
    let tier = if is_present { StandingTier::Removal } else { StandingTier::Decision };
    if tx.state().standings.has_capacity(&admission.room, identity, tier) {
        return Ok(());
    }
    let message = format!(
        "the meeting, or the cluster, remembers too many people: a meeting has {STANDINGS_OF_MEETING_MAX} at most"
    );
    Err(NodeError::new(ErrorCode::TooMany, message))
}

/// Whoever is inside is admitted. When they leave, they are noted so that they can come back.
pub(super) fn note_departure(
    tx: &mut Transaction<'_>,
    admission: &mut RoomAdmission,
    participant: &Participant,
    reason: LeaveReason,
) {
    let mut visitor = visitor(tx, admission, &participant.identity);
    let is_guarded = tx.state().meeting(&admission.room).is_guarded();
    let is_evidence = tx.state().is_owned(&admission.room)
        && participant.is_person()
        && admission.visitors < UNGUARDED_VISITORS_MAX;
    visitor.status = match (visitor.status, reason == LeaveReason::Removed) {
        (VisitorStatus::Admitted, true) => VisitorStatus::Undecided,
        (VisitorStatus::Undecided, false) if is_guarded => VisitorStatus::Admitted,
        (VisitorStatus::Undecided, _) if is_evidence => VisitorStatus::Undecided,
        _ => return,
    };
    visitor.name.clone_from(&participant.name);
    // Somebody for whom there is no place comes back as a newcomer.
    remember(tx, admission, &visitor).ok();
}

/// Makes somebody who was admitted knock again.
pub(super) fn revoke_admission(
    tx: &mut Transaction<'_>,
    admission: &mut RoomAdmission,
    identity: &Identity,
) {
    let mut visitor = visitor(tx, admission, identity);
    if visitor.status == VisitorStatus::Admitted {
        visitor.status = VisitorStatus::Undecided;
        let _has_a_row_already = remember(tx, admission, &visitor);
    }
}

/// Stores a visitor, and counts a new one in `admission`.
pub(super) fn remember(
    tx: &mut Transaction<'_>,
    admission: &mut RoomAdmission,
    visitor: &Visitor,
) -> Result<(), NodeError> {
    let key = row_key(&admission.room, &visitor.identity);
    if VISITORS.get(tx, &key).is_none() {
        if admission.visitors >= VISITORS_MAX {
            let message = format!("the room remembers {VISITORS_MAX} people already");
            return Err(NodeError::new(ErrorCode::TooMany, message));
        }
        admission.visitors += 1;
    }
    VISITORS.put(tx, &key, visitor);
    Ok(())
}

/// Forgets every decision.
pub(super) fn clear(tx: &mut Transaction<'_>, admission: &mut RoomAdmission) {
    for visitor in visitors(tx, admission) {
        VISITORS.remove(tx, &row_key(&admission.room, &visitor.identity));
    }
    admission.visitors = 0;
}

pub(super) fn clear_waiting(tx: &mut Transaction<'_>, room: &RoomName) {
    for waiting in waiting_rows(tx, room) {
        WAITING.remove(tx, &row_key(room, &waiting.identity));
    }
}

fn waiting_rows(rows: &dyn View, room: &RoomName) -> Vec<WaitingVisitor> {
    WAITING.list(rows, &key(&[room.as_str()]), WAITING_MAX)
}

fn row_key(room: &RoomName, identity: &Identity) -> Vec<u8> {
    key(&[room.as_str(), identity.as_str()])
}

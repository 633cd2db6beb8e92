//! Who waits at a door, and what was decided about whom.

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
    State, Table, Transaction, ingress, key, outbox,
    standing_table::{self, STANDINGS_OF_MEETING_MAX, Share},
};

use super::{
    Admission, Door, Doors, Verdict, Visitor, Waiting, announce_change, check_length, with_sound,
};

/// Most people in one waiting room.
pub const WAITING_MAX: usize = 500;
/// Most people whom one door remembers.
pub const VISITORS_MAX: usize = 10_000;
/// Whoever has not knocked for this long has gone. Browsers run a hidden tab's timers once a
/// minute.
pub const KNOCK_LASTS: Duration = Duration::from_secs(90);

/// By main room and identity.
const VISITORS: Table<Visitor> = Table::of::<Doors>(1);
/// By main room and identity. Rows that have run out stay until the next knock.
const WAITING: Table<Waiting> = Table::of::<Doors>(2);

/// What a door says to somebody. `is_host` passes lock and waiting room, but not a refusal.
#[must_use]
pub fn verdict(
    state: &State,
    rows: &dyn View,
    now: LogTime,
    door: &Door,
    identity: &Identity,
    is_host: bool,
) -> Verdict {
    match visitor(rows, door, identity).admission {
        Admission::Denied => return Verdict::Denied,
        Admission::Removed => return Verdict::Removed,
        Admission::Admitted => return Verdict::Enter,
        Admission::Undecided => {}
    }
    if is_host || door.participant(state, identity).is_some() {
        return Verdict::Enter;
    }

    let until = WAITING.get(rows, &row_key(&door.room, identity)).map(|waiting| waiting.until);
    match until.filter(|until| *until > now) {
        // Those who waited before the room was locked can still be admitted.
        until @ Some(_) => Verdict::Wait { until },
        None if door.locked => Verdict::Locked,
        None if door.waiting_room => Verdict::Wait { until: None },
        None => Verdict::Enter,
    }
}

/// What a door remembers about somebody, which may be nothing.
#[must_use]
pub fn visitor(rows: &dyn View, door: &Door, identity: &Identity) -> Visitor {
    VISITORS.get(rows, &row_key(&door.room, identity)).unwrap_or_else(|| Visitor {
        identity: identity.clone(),
        name: String::new(),
        admission: Admission::Undecided,
        muted: false,
        breakout: None,
    })
}

/// All whom a door remembers.
#[must_use]
pub fn visitors(rows: &dyn View, door: &Door) -> Vec<Visitor> {
    VISITORS.list(rows, &key(&[door.room.as_str()]), VISITORS_MAX)
}

/// Those who wait, the first to knock first.
#[must_use]
pub fn waiting(rows: &dyn View, now: LogTime, door: &Door) -> Vec<Waiting> {
    let mut waiting = waiting_rows(rows, &door.room);
    waiting.retain(|waiting| waiting.until > now);
    waiting.sort_by_key(|waiting| waiting.since);
    waiting
}

pub(super) fn knock(
    tx: &mut Transaction<'_>,
    door: &Door,
    identity: Identity,
    name: String,
) -> Result<(), NodeError> {
    check_length("identity", identity.as_str(), 1)?;
    check_length("name", &name, 0)?;
    // A host may have decided while the command was under way.
    let Verdict::Wait { until } = verdict(tx.state(), tx, tx.at, door, &identity, false) else {
        return Ok(());
    };

    let key = row_key(&door.room, &identity);
    if let Some(known) = WAITING.get(tx, &key).filter(|_| until.is_some()) {
        let until = tx.at + KNOCK_LASTS;
        WAITING.put(tx, &key, &Waiting { until, ..known });
        return Ok(());
    }

    let now = tx.at;
    let (present, gone): (Vec<_>, Vec<_>) =
        waiting_rows(tx, &door.room).into_iter().partition(|waiting| waiting.until > now);
    if present.len() >= WAITING_MAX {
        let message = format!("the waiting room is full: {WAITING_MAX} people wait");
        return Err(NodeError::new(ErrorCode::RoomFull, message));
    }
    for waiting in gone {
        WAITING.remove(tx, &row_key(&door.room, &waiting.identity));
    }

    let json = format!("{}", json!({ "identity": identity, "name": name }));
    WAITING.put(tx, &key, &Waiting { identity, name, since: now, until: now + KNOCK_LASTS });
    outbox::on_announcement(tx, &door.room, "visitor_waiting", "visitor", &json);
    announce_change(tx, door);
    Ok(())
}

pub(super) fn withdraw(tx: &mut Transaction<'_>, door: &Door, identity: &Identity) {
    let key = row_key(&door.room, identity);
    if WAITING.get(tx, &key).is_some() {
        WAITING.remove(tx, &key);
        announce_change(tx, door);
    }
}

pub(super) fn decide(
    tx: &mut Transaction<'_>,
    door: &mut Door,
    identity: &Identity,
    admitted: Option<bool>,
    muted: Option<bool>,
) -> Result<(), NodeError> {
    check_length("identity", identity.as_str(), 1)?;
    let key = row_key(&door.room, identity);
    let present = door.participant(tx.state(), identity).map(|(_, who)| who.name.clone());
    let waiting = WAITING.get(tx, &key).map(|waiting| waiting.name);

    let mut visitor = visitor(tx, door, identity);
    let before = visitor.admission;
    visitor.admission = match admitted {
        None => before,
        Some(true) => Admission::Admitted,
        Some(false) if present.is_some() || before == Admission::Removed => Admission::Removed,
        Some(false) => Admission::Denied,
    };
    visitor.muted = muted.unwrap_or(visitor.muted);
    if let Some(name) = present.or(waiting) {
        visitor.name = name;
    }
    if admitted == Some(false) {
        check_room_for_standing(tx, door, identity)?;
    }
    remember(tx, door, &visitor)?;

    if admitted == Some(false) {
        standing_table::end(tx, &door.room, identity);
        ingress::end_with_makers(tx, &door.room);
    }
    standing_table::change(tx, &door.room, identity, Share::Removal, |standing| {
        standing.is_kept_out = admitted.map_or(standing.is_kept_out, |admitted| !admitted);
        if muted == Some(false) {
            standing.permission = standing.permission.as_ref().map(with_sound);
        }
    });

    if visitor.admission != before {
        WAITING.remove(tx, &key);
        let event = if admitted == Some(true) { "visitor_admitted" } else { "visitor_denied" };
        let json = format!("{}", json!({ "identity": identity, "name": visitor.name }));
        outbox::on_announcement(tx, &door.room, event, "visitor", &json);
    }
    Ok(())
}

/// Refuses a decision that would not reach somebody's tokens.
pub(super) fn check_room_for_standing(
    tx: &Transaction<'_>,
    door: &Door,
    identity: &Identity,
) -> Result<(), NodeError> {
    let is_present = door.participant(tx.state(), identity).is_some();
    let share = if is_present { Share::Removal } else { Share::Decision };
    if tx.state().standings.has_room(&door.room, identity, share) {
        return Ok(());
    }
    let message = format!(
        "the meeting, or the cluster, remembers too many people: a meeting has {STANDINGS_OF_MEETING_MAX} at most"
    );
    Err(NodeError::new(ErrorCode::TooMany, message))
}

/// Whoever is inside passes the door. When they leave, they are noted so that they can come back.
pub(super) fn note_departure(
    tx: &mut Transaction<'_>,
    door: &mut Door,
    participant: &Participant,
    reason: LeaveReason,
) {
    let mut visitor = visitor(tx, door, &participant.identity);
    let is_guarded = door.locked || door.waiting_room;
    visitor.admission = match (visitor.admission, reason == LeaveReason::Removed) {
        (Admission::Admitted, true) => Admission::Undecided,
        (Admission::Undecided, false) if is_guarded => Admission::Admitted,
        _ => return,
    };
    visitor.name.clone_from(&participant.name);
    // Somebody for whom there is no place comes back as a newcomer.
    remember(tx, door, &visitor).ok();
}

/// Stores a visitor, and counts a new one in `door`.
pub(super) fn remember(
    tx: &mut Transaction<'_>,
    door: &mut Door,
    visitor: &Visitor,
) -> Result<(), NodeError> {
    let key = row_key(&door.room, &visitor.identity);
    if VISITORS.get(tx, &key).is_none() {
        if door.visitors >= VISITORS_MAX {
            let message = format!("the room remembers {VISITORS_MAX} people already");
            return Err(NodeError::new(ErrorCode::TooMany, message));
        }
        door.visitors += 1;
    }
    VISITORS.put(tx, &key, visitor);
    Ok(())
}

/// Forgets every decision.
pub(super) fn clear(tx: &mut Transaction<'_>, door: &mut Door) {
    for visitor in visitors(tx, door) {
        VISITORS.remove(tx, &row_key(&door.room, &visitor.identity));
    }
    door.visitors = 0;
}

pub(super) fn clear_waiting(tx: &mut Transaction<'_>, room: &RoomName) {
    for waiting in waiting_rows(tx, room) {
        WAITING.remove(tx, &row_key(room, &waiting.identity));
    }
}

fn waiting_rows(rows: &dyn View, room: &RoomName) -> Vec<Waiting> {
    WAITING.list(rows, &key(&[room.as_str()]), WAITING_MAX)
}

fn row_key(room: &RoomName, identity: &Identity) -> Vec<u8> {
    key(&[room.as_str(), identity.as_str()])
}

//! Calls and sessions, from the events of rooms.

use alloc::{collections::BTreeSet, vec};
use core::time::Duration;

use proto::{
    id::{Identity, NodeId, RoomName},
    room::{Device, LeaveReason, Participant, RoomEvent, event::EventKind},
};
use state_machine::Transaction;

use super::{
    Call, CallHistory, Departure, Evicted, NodeFate, ROOM_SESSIONS_MAX, Session, Stay, erasure,
    findings,
    model::SessionKey,
    rows::{self, SUMMARIES, SUSPECTS, Suspect},
    shares,
};

/// Clients notice a dead node sooner than the leader does, which may need an election first.
const SUSPECT_FOR: Duration = Duration::from_secs(15);
/// The webhook waits this long for the last reports of the nodes.
const SUMMARY_AFTER: Duration = Duration::from_secs(3);
/// The most stays of a session; the oldest gives way.
const STAYS_MAX: usize = 16;

pub(super) fn follow(tx: &mut Transaction<'_>, event: &RoomEvent) {
    let room = &event.room;
    match &event.kind {
        EventKind::ParticipantJoined(participant) => on_joined(tx, room, participant),
        EventKind::ParticipantActivated(identity) => on_activated(tx, room, identity),
        EventKind::ParticipantMigrated(participant, from) => {
            on_migrated(tx, room, participant, *from);
        }
        EventKind::ParticipantLeft(participant, reason) => on_left(tx, room, participant, *reason),
        EventKind::RoomClosed(..) => on_closed(tx, room),
        _ => {}
    }
}

fn on_joined(tx: &mut Transaction<'_>, room: &RoomName, participant: &Participant) {
    if !rows::head(tx).settings.is_enabled() {
        return;
    }
    let Some(mut call) = rows::open_call(tx, room).or_else(|| start_call(tx, room)) else { return };

    match rows::latest_session(tx, call.number, &participant.identity) {
        Some(earlier) => on_returned(tx, earlier, participant.node),
        None => call.participants = call.participants.saturating_add(1),
    }

    call.sessions = call.sessions.saturating_add(1);
    call.kept_sessions += 1;
    call.present_sessions += 1;
    call.peak = call.peak.max(call.present_sessions);
    call.nodes.insert(participant.node);
    rows::put_call(tx, &call);

    let session = Session {
        key: SessionKey { call: call.number, number: call.sessions },
        id: participant.sid.clone(),
        identity: participant.identity.clone(),
        name: participant.name.clone(),
        kind: participant.kind,
        device: Device::default(),
        joined_at: tx.at,
        connected_at: None,
        departure: None,
        returned_at: None,
        stays: vec![Stay { node: participant.node, since: tx.at, fate: NodeFate::Running }],
        is_troubled: false,
    };
    rows::add_session(tx, &session);
}

/// The caller writes the call's own row.
fn start_call(tx: &mut Transaction<'_>, room: &RoomName) -> Option<Call> {
    let call = Call {
        number: rows::head(tx).calls + 1,
        id: tx.state().rooms.room(room)?.sid,
        room: room.clone(),
        started_at: tx.at,
        ended_at: None,
        participants: 0,
        peak: 0,
        sessions: 0,
        troubled_sessions: 0,
        nodes: BTreeSet::new(),
        present_sessions: 0,
        kept_sessions: 0,
        last_left_at: tx.at,
    };
    rows::add_call(tx, &call);
    Some(call)
}

/// The identity of an earlier session has joined again, on `node`.
fn on_returned(tx: &mut Transaction<'_>, mut earlier: Session, node: NodeId) {
    earlier.returned_at = Some(tx.at);
    rows::put_session(tx, &earlier);

    let is_replaced = earlier.leave_cause() == Some(LeaveReason::DuplicateIdentity);
    if let Some(stay) = earlier.stays.last().filter(|stay| is_replaced && stay.node != node) {
        suspect(tx, stay.node, earlier.key);
    }
}

fn on_activated(tx: &mut Transaction<'_>, room: &RoomName, identity: &Identity) {
    let Some(call) = rows::open_call(tx, room) else { return };
    let latest = rows::latest_session(tx, call.number, identity);
    let Some(mut session) = latest.filter(|session| session.departure.is_none()) else { return };

    session.connected_at = Some(tx.at);
    rows::put_session(tx, &session);
}

fn on_migrated(tx: &mut Transaction<'_>, room: &RoomName, participant: &Participant, from: NodeId) {
    let Some((mut call, mut session)) = present(tx, room, participant) else { return };

    call.nodes.insert(participant.node);
    rows::put_call(tx, &call);

    if session.stays.len() >= STAYS_MAX {
        session.stays.remove(0);
    }
    session.stays.push(Stay { node: participant.node, since: tx.at, fate: NodeFate::Running });
    rows::put_session(tx, &session);
    suspect(tx, from, session.key);
}

fn suspect(tx: &mut Transaction<'_>, node: NodeId, session: SessionKey) {
    let suspect = Suspect { until: tx.at + SUSPECT_FOR, node, session };
    SUSPECTS.put(tx, &suspect.key(), &suspect);
}

fn on_left(tx: &mut Transaction<'_>, room: &RoomName, gone: &Participant, reason: LeaveReason) {
    let Some((mut call, mut session)) = present(tx, room, gone) else { return };

    call.present_sessions = call.present_sessions.saturating_sub(1);
    call.last_left_at = tx.at;
    rows::put_call(tx, &call);

    session.name.clone_from(&gone.name);
    session.departure = Some(Departure { at: tx.at, reason });
    if reason == LeaveReason::NodeLost {
        lose_node(tx, &mut session, gone.node);
    }
    if findings::lost_connection(&session).is_some() {
        rows::mark_troubled(tx, &mut session);
    }
    rows::put_session(tx, &session);

    shares::add_ended(tx, room, &session.identity, session.key);
    if rows::add_ended(tx, room, session.key) > ROOM_SESSIONS_MAX
        && let Some(oldest) = rows::first_ended_in(tx, room)
    {
        rows::remove_session(tx, oldest);
        tx.emit::<CallHistory>(vec![Evicted]);
    }
    erasure::on_ended(tx, &session);
}

/// Notes that a session's host is gone, unless it had said that it stops. The caller writes the
/// session.
pub(super) fn lose_node(tx: &mut Transaction<'_>, session: &mut Session, node: NodeId) {
    if let Some(stay) = session.latest_stay_on(node).filter(|it| it.fate == NodeFate::Running) {
        stay.fate = NodeFate::Lost;
        rows::mark_troubled(tx, session);
    }
}

fn on_closed(tx: &mut Transaction<'_>, room: &RoomName) {
    let Some(mut call) = rows::open_call(tx, room) else { return };

    // An empty room stays open for a while, which is no part of the call.
    call.ended_at = Some(call.last_left_at);
    rows::put_call(tx, &call);

    if rows::head(tx).settings.has_webhook {
        let due_at = tx.at + SUMMARY_AFTER;
        SUMMARIES.put(tx, &rows::summary_key(due_at, call.number), &(due_at, call.number));
    }
}

/// The call of a room, and the session of a participant if it is recorded and has not ended.
fn present(tx: &Transaction<'_>, room: &RoomName, who: &Participant) -> Option<(Call, Session)> {
    let call = rows::open_call(tx, room)?;
    let session = rows::session_by_sid(tx, call.number, who.sid.as_str())?;
    session.departure.is_none().then_some((call, session))
}

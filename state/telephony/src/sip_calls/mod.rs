//! Telephone calls: those under way, and the last that have ended.
//!
//! A call has its row before anything is dialled or answered, so the limits hold for the whole
//! cluster. No node ever takes a call over. One that finds the row of a lost node ends the call.

mod parties;
#[cfg(test)]
mod tests;

use alloc::{boxed::Box, format, string::String, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    grant::{ParticipantKind, Permission},
    id::{Identity, NodeId, ParticipantSid, RoomName},
    level::Rule,
    room::{
        LeaveReason, Participant, RoomCommand, RoomEvent,
        command::{ParticipantAction, RoomAction},
        event::EventKind,
    },
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Table, Transaction, application_limits::Demand, application_sweep::Sweep, key,
    rooms::Rooms,
};

pub use self::parties::{
    IdentityDecision, PARTIES_MAX, Party, PartyDecisions, forget_parties, is_meeting, known_number,
    note_decision, parties, parties_of_other_forms,
};
use crate::trunks::PhoneNumber;

/// Most calls of a cluster, whatever its configuration says.
pub const CALLS_MAX: usize = 2_000;
/// The ended calls that are kept.
pub const ENDED_MAX: u64 = 100;
const MINUTE_MS: u64 = 60_000;
const HOUR_MINUTES: u64 = 60;

/// By id.
const CALLS: Table<SipCall> = Table::of::<SipCalls>(0);
/// By the count of calls that ended before.
const ENDED: Table<EndedCall> = Table::of::<SipCalls>(1);
/// One row.
const COUNTS: Table<CallCounts> = Table::of::<SipCalls>(2);

/// Who called whom.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Direction {
    Inbound,
    Outbound,
}

/// A call under way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SipCall {
    /// Begins with `SCL_`.
    pub id: String,
    /// The node that has its dialog and its audio.
    pub node: NodeId,
    pub direction: Direction,
    /// Empty for a trunk that came with the request.
    pub trunk: String,
    pub from: String,
    pub to: String,
    /// `None` until a PIN has chosen the rule.
    pub placement: Option<Placement>,
    /// Where it was before its first move.
    pub moved_from: Option<Placement>,
    pub began_at: LogTime,
    pub answered_at: Option<LogTime>,
    /// What ends the call at the far end, for a node that has nothing but this row.
    pub hang_up: Option<StoredMessage>,
}

impl SipCall {
    /// The [`known_number`] of the far end.
    #[must_use]
    pub fn far_number(&self) -> Option<PhoneNumber> {
        known_number(if self.direction == Direction::Inbound { &self.from } else { &self.to })
    }
}

/// The participant of a call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placement {
    /// Empty for an outbound call.
    pub rule: String,
    pub room: RoomName,
    pub identity: Identity,
}

/// A SIP message that is ready to be sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredMessage {
    /// `UDP`, `TCP` or `TLS`.
    pub transport: String,
    /// The IP address with its port.
    pub address: String,
    /// The name in the peer's certificate.
    pub host: String,
    pub bytes: Vec<u8>,
    /// The user name and password for a challenge, sealed under `sip.secret`.
    pub sealed_credentials: Option<Vec<u8>>,
}

/// How a call went.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallOutcome {
    /// Why it ended, as a sentence.
    pub cause: String,
    /// The final response to its INVITE; 0 without one.
    pub status: u16,
    pub codec: String,
    pub is_encrypted: bool,
    pub packets_received: u64,
    pub packets_lost: u64,
}

/// A call that is over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndedCall {
    pub call: SipCall,
    pub ended_at: LogTime,
    pub outcome: CallOutcome,
}

/// The limits of the node that begins a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallLimits {
    pub calls_max: u32,
    pub outbound_calls_max: u32,
    pub outbound_per_hour: u32,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct CallCounts {
    ended: u64,
    /// The calls that were dialled in each minute of the last hour, by minutes since 1970.
    dialled: Vec<(u64, u32)>,
}

/// A change of a call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SipCallCommand {
    Begin {
        call: Box<SipCall>,
        limits: CallLimits,
    },
    /// Its participant has joined a room, or was moved.
    Place {
        id: String,
        placement: Placement,
    },
    /// Its dialog has changed.
    Dialog {
        id: String,
        is_answered: bool,
        hang_up: Option<StoredMessage>,
    },
    /// It is about to be transferred, which may cost as much as a call.
    Transfer {
        id: String,
        limits: CallLimits,
    },
    End {
        id: String,
        outcome: CallOutcome,
    },
    /// Gives its participant what its meeting has decided, unless its permission is no longer
    /// `seen`: a back end may set a newer one right after a move.
    Restrict {
        id: String,
        seat: Placement,
        sid: ParticipantSid,
        seen: Permission,
        permission: Permission,
    },
    /// Its INVITE is about to leave. Only now does it count against the hour, because its room may
    /// refuse a call that has begun.
    Dial {
        id: String,
        limits: CallLimits,
    },
}

/// The domain of telephone calls.
pub struct SipCalls;

impl Domain for SipCalls {
    const TAG: u8 = 66;
    const TRACE_NAME: &'static str = "state::sip_calls::SipCalls";
    type Command = SipCallCommand;
    /// The call after the command, or as it was when it ended.
    type Output = SipCall;
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: SipCallCommand) -> Result<SipCall, NodeError> {
        let call = match command {
            SipCallCommand::Begin { call, limits } => begin(tx, *call, limits)?,
            SipCallCommand::Place { id, placement } => {
                let call = find(tx, &id)?;
                // A host may decide about a caller who still waits.
                if call.placement.is_none() {
                    note_party(tx, &call, &placement.room, &placement.identity);
                }
                let moved_from = call.moved_from.clone().or_else(|| call.placement.clone());
                SipCall { placement: Some(placement), moved_from, ..call }
            }
            SipCallCommand::Dialog { id, is_answered, hang_up } => {
                let call = find(tx, &id)?;
                let answered_at = call.answered_at.or_else(|| is_answered.then_some(tx.at));
                let has_picked_up =
                    call.direction == Direction::Outbound && answered_at != call.answered_at;
                let call = SipCall { answered_at, hang_up, ..call };
                if has_picked_up && let Some(seat) = &call.placement {
                    parties::note_room(tx, &call, &seat.room);
                }
                call
            }
            SipCallCommand::Transfer { id, limits } => transfer(tx, &id, limits)?,
            SipCallCommand::Dial { id, limits } => {
                let call = find(tx, &id)?;
                count_dialled(tx, limits)?;
                call
            }
            SipCallCommand::Restrict { id, seat, sid, seen, permission } => {
                let call = find(tx, &id)?;
                let own = tx.state().rooms.participant(&seat.room, &seat.identity);
                let own = own.filter(|own| own.sid == sid);
                // A call that was moved on must not stay unrestricted.
                if own.ok_or(ErrorCode::ParticipantNotFound)?.permission == seen {
                    let action = ParticipantAction::SetPermission { permission };
                    let action =
                        RoomAction::Participant { identity: seat.identity, sid: None, action };
                    Rooms::apply(tx, RoomCommand { room: seat.room, action })?;
                }
                call
            }
            SipCallCommand::End { id, outcome } => return end(tx, &id, outcome),
        };
        CALLS.put(tx, &key(&[&call.id]), &call);
        Ok(call)
    }

    fn follow(tx: &mut Transaction<'_>, events: &[RoomEvent]) {
        if !tx.level.has(Rule::Telephone) {
            return;
        }
        for event in events {
            match &event.kind {
                EventKind::RoomClosed(..) => parties::forget_if_over(tx, &event.room),
                EventKind::ParticipantJoined(who) if who.kind == ParticipantKind::Sip => {
                    note_join(tx, &event.room, who);
                }
                // The move may lead out of the meeting, and then no join follows here.
                EventKind::ParticipantLeft(who, LeaveReason::Moved)
                    if who.kind == ParticipantKind::Sip =>
                {
                    if let Some(call) = call_of(tx, who) {
                        let meeting = tx.state().meeting(&event.room).main_room().clone();
                        parties::note_room(tx, &call, &meeting);
                    }
                }
                _ => {}
            }
        }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        let is_own = |call: &SipCall| {
            let room = call.placement.as_ref().map_or("", |seat| seat.room.as_str());
            application.owns(&call.trunk) || application.owns(room)
        };

        // A call that lasts is left to its node, which needs the row to hang up.
        sweep.visit(tx, &CALLS, |_, _, call| usize::from(is_own(&call)));
        sweep.visit(tx, &ENDED, |tx, key, ended| {
            if is_own(&ended.call) {
                ENDED.remove(tx, key);
            }
            usize::from(is_own(&ended.call))
        });
        parties::remove_owned(tx, sweep);
    }
}

impl Growth for SipCallCommand {
    /// Calls and parties are bounded, and go with their call or meeting, so the telephone works on
    /// a full disk.
    fn adds_data(&self) -> bool {
        false
    }
}

/// The calls under way, by id.
#[must_use]
pub fn current(rows: &dyn View) -> Vec<SipCall> {
    CALLS.list(rows, &[], CALLS_MAX)
}

/// The last calls that have ended, the oldest first.
#[must_use]
pub fn ended(rows: &dyn View) -> Vec<EndedCall> {
    ENDED.list(rows, &[], usize::MAX)
}

fn find(rows: &dyn View, id: &str) -> Result<SipCall, NodeError> {
    let missing = || NodeError::new(ErrorCode::ParticipantNotFound, "the call has ended");
    CALLS.get(rows, &key(&[id])).ok_or_else(missing)
}

fn begin(
    tx: &mut Transaction<'_>,
    call: SipCall,
    limits: CallLimits,
) -> Result<SipCall, NodeError> {
    let others = current(tx);
    let is_outbound = |call: &SipCall| call.direction == Direction::Outbound;
    // A back end that got no response asks again, perhaps at another node. The call may have been
    // moved meanwhile.
    let is_same = |other: &&SipCall| {
        let has_seat = call.placement == other.placement || call.placement == other.moved_from;
        other.id == call.id || (is_outbound(&call) && other.to == call.to && has_seat)
    };
    if let Some(same) = others.iter().find(is_same) {
        let message = format!("this call is under way already, as {}", same.id);
        return Err(NodeError::new(ErrorCode::SipCallExists, message));
    }

    if others.len() >= CALLS_MAX.min(limits.calls_max as usize) {
        return Err(limit_reached("sip.calls_max", limits.calls_max));
    }
    if is_outbound(&call) {
        let outbound = others.iter().filter(|other| is_outbound(other)).count();
        if outbound >= limits.outbound_calls_max as usize {
            return Err(limit_reached("sip.outbound_calls_max", limits.outbound_calls_max));
        }
        let row = match &call.placement {
            Some(seat) => parties::with_party(tx, &call, &seat.room, &seat.identity)?,
            None => None,
        };
        counts_with_another(tx, limits)?;
        // The join may still be refused, and the identity stays with its call until then.
        let is_taken = call
            .placement
            .as_ref()
            .is_some_and(|seat| parties::is_inside(tx.state(), &seat.room, &seat.identity));
        if let Some(row) = row.filter(|_| !is_taken) {
            parties::store(tx, &row);
        }
    }

    parties::sweep(tx);
    Ok(SipCall { began_at: tx.at, ..call })
}

fn transfer(tx: &mut Transaction<'_>, id: &str, limits: CallLimits) -> Result<SipCall, NodeError> {
    let call = find(tx, id)?;
    if let Some(seat) = &call.placement {
        tx.state().permit(seat.room.as_str(), Demand::TelephoneCall, tx.at)?;
    }
    count_dialled(tx, limits)?;
    Ok(call)
}

/// Within the join's own command, so that no decision can come between.
fn note_join(tx: &mut Transaction<'_>, room: &RoomName, who: &Participant) {
    if let Some(call) = call_of(tx, who) {
        note_party(tx, &call, room, &who.identity);
        parties::note_room(tx, &call, room);
    }
}

fn note_party(tx: &mut Transaction<'_>, call: &SipCall, room: &RoomName, identity: &Identity) {
    if let Ok(Some(row)) = parties::with_party(tx, call, room, identity) {
        parties::store(tx, &row);
    }
}

/// The call under way that a participant of the kind SIP stands for.
#[must_use]
pub fn call_of(rows: &dyn View, who: &Participant) -> Option<SipCall> {
    find(rows, who.attributes.get("sip.callID")?).ok()
}

fn count_dialled(tx: &mut Transaction<'_>, limits: CallLimits) -> Result<(), NodeError> {
    let counts = counts_with_another(tx, limits)?;
    COUNTS.put(tx, &[], &counts);
    Ok(())
}

/// The counts with one more dialled call, if the hour has room for it.
fn counts_with_another(tx: &Transaction<'_>, limits: CallLimits) -> Result<CallCounts, NodeError> {
    let now = tx.at.0 / MINUTE_MS;
    let mut counts = COUNTS.get(tx, &[]).unwrap_or_default();
    counts.dialled.retain(|(minute, _)| minute + HOUR_MINUTES > now);
    if counts.dialled.iter().map(|(_, calls)| calls).sum::<u32>() >= limits.outbound_per_hour {
        return Err(limit_reached("sip.outbound_per_hour", limits.outbound_per_hour));
    }

    match counts.dialled.last_mut() {
        Some((minute, calls)) if *minute == now => *calls += 1,
        _ => counts.dialled.push((now, 1)),
    }
    Ok(counts)
}

fn limit_reached(key: &str, limit: u32) -> NodeError {
    NodeError::new(ErrorCode::SipLimitReached, format!("{key} is reached, which is {limit}"))
}

fn end(tx: &mut Transaction<'_>, id: &str, outcome: CallOutcome) -> Result<SipCall, NodeError> {
    let call = find(tx, id)?;
    CALLS.remove(tx, &key(&[id]));

    let mut counts = COUNTS.get(tx, &[]).unwrap_or_default();
    let kept = SipCall { hang_up: None, ..call.clone() };
    let ended = EndedCall { call: kept, ended_at: tx.at, outcome };
    ENDED.put(tx, &counts.ended.to_be_bytes(), &ended);
    if let Some(oldest) = counts.ended.checked_sub(ENDED_MAX) {
        ENDED.remove(tx, &oldest.to_be_bytes());
    }
    counts.ended += 1;
    COUNTS.put(tx, &[], &counts);
    Ok(call)
}

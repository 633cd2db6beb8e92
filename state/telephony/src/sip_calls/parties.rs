//! The identities that numbers have had in a meeting, with what was decided about them.
//!
//! Hosts decide about identities. A number may come under several, and a back end may dial several
//! numbers under one. So each decision is kept with the number that had the identity at the time.

use alloc::{format, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    grant::Permission,
    id::{Identity, RoomName},
    level::Rule,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    State, Table, Transaction,
    admission_model::{RoomAdmission, with_sound},
    application_sweep::Sweep,
    key,
};

use super::{CALLS_MAX, Direction, SipCall, SipCalls};
use crate::{meeting_pins, trunks::PhoneNumber};

/// Most parties whom one meeting remembers.
pub const PARTIES_MAX: usize = 1_000;
/// Most parties of all meetings.
const PARTIES_OF_CLUSTER_MAX: usize = 100_000;
/// The rows that each call looks at, so that those which are over go faster than new ones come.
const SWEPT_MAX: usize = 4;
/// A call has its row before its participant opens the room.
const JOINS_WITHIN: Duration = Duration::from_mins(1);
/// What carriers show for a withheld number: ANONYMOUS, RESTRICTED, UNAVAILABLE, BLOCKED and
/// UNKNOWN on a keypad.
const WITHHELD: [&str; 5] = ["266696687", "7378742833", "86282452253", "2562533", "8656696"];
/// The digits of a national number. Fewer are an extension.
const NATIONAL_DIGITS_MIN: usize = 7;
/// The digits of a country code (E.164 section 6.2.1).
const COUNTRY_DIGITS_MAX: usize = 3;

/// By main room.
const PARTIES: Table<MeetingParties> = Table::of::<SipCalls>(3);
/// One row: the key at which the next sweep begins.
const SWEEP: Table<Vec<u8>> = Table::of::<SipCalls>(4);
/// One row: the number of parties of all meetings.
const PARTY_COUNT: Table<usize> = Table::of::<SipCalls>(5);

/// A number with an identity that it has had.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Party {
    pub number: PhoneNumber,
    pub identity: Identity,
    pub decisions: PartyDecisions,
    /// Another number has been dialled under the identity since.
    pub is_superseded: bool,
    /// The room of the meeting in which the number last spoke, or into which a host has put it
    /// since. All identities of a number have the same.
    pub room: Option<RoomName>,
}

/// What was decided about an identity while one number had it, and has not been undone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartyDecisions {
    removed_at: Option<LogTime>,
    pub is_kept_out: bool,
    /// `Some(false)`: the number was unmuted, perhaps under another identity.
    pub muted: Option<bool>,
    /// Of all identities of a number, only that with the latest has one.
    pub permission: Option<Permission>,
}

impl PartyDecisions {
    /// Whether the party was removed from a room that has been open since then.
    #[must_use]
    pub fn is_removed_since(&self, opened_at: LogTime) -> bool {
        self.removed_at.is_some_and(|at| at >= opened_at)
    }

    const fn has_more_than_removal(&self) -> bool {
        self.is_kept_out || matches!(self.muted, Some(true)) || self.permission.is_some()
    }
}

/// An explicit decision of a host, or of the server API, about an identity.
#[derive(Clone, Copy, Debug)]
pub enum IdentityDecision<'a> {
    Removed,
    Admitted(bool),
    Muted(bool),
    Permission(&'a Permission),
    /// It belongs into this room of the meeting.
    Assigned(&'a RoomName),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct MeetingParties {
    meeting: RoomName,
    noted_at: LogTime,
    /// The one who came last is last.
    parties: Vec<Party>,
}

/// The number by which a caller is known again. A word is none: carriers write `private`,
/// `withheld` and the like in every language.
#[must_use]
pub fn known_number(shown: &str) -> Option<PhoneNumber> {
    let number = PhoneNumber::new(shown);
    let digits = number.as_str();
    let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
    let is_withheld = digits.bytes().all(|byte| byte == b'0') || WITHHELD.contains(&digits);
    (is_number && !is_withheld).then_some(number)
}

/// Whether a room is a meeting to telephones. In other rooms, back ends remove a participant to
/// hang up and change its permission to park it, and expect the next call to begin afresh.
#[must_use]
pub fn is_meeting(state: &State, rows: &dyn View, room: &RoomName) -> bool {
    state.admissions.of(room).is_some() || !meeting_pins::of_meeting(rows, room).is_empty()
}

/// The identities that a number has had in a meeting, the latest first.
#[must_use]
pub fn parties(rows: &dyn View, meeting: &RoomName, number: &PhoneNumber) -> Vec<Party> {
    of_meeting(rows, meeting).into_iter().rev().filter(|party| party.number == *number).collect()
}

/// The parties of a meeting whose number seems to be this one in another form, the latest first.
/// That is enough to keep a caller out or muted, but not to let one in.
#[must_use]
pub fn parties_of_other_forms(
    rows: &dyn View,
    meeting: &RoomName,
    number: &PhoneNumber,
) -> Vec<Party> {
    let is_other_form =
        |party: &Party| party.number != *number && ends_alike(&party.number, number);
    of_meeting(rows, meeting).into_iter().rev().filter(is_other_form).collect()
}

/// Whether one number is the other behind a country code, as +49 30 123456 is 030 123456. No node
/// knows the country of a trunk, so it cannot convert one into the other.
fn ends_alike(one: &PhoneNumber, other: &PhoneNumber) -> bool {
    let [one, other] = [one, other].map(|number| number.as_str().trim_start_matches('0'));
    is_national_form(one, other) || is_national_form(other, one)
}

/// Both numbers are without their leading zeros.
fn is_national_form(national: &str, full: &str) -> bool {
    // Italy keeps the zero behind its code.
    let is_code = |code: &str| code.trim_end_matches('0').len() <= COUNTRY_DIGITS_MAX;
    // The countries of +7 dial an 8 where others dial a zero.
    let behind_eight = national.strip_prefix('8').filter(|digits| digits.len() == 10);
    (national.len() >= NATIONAL_DIGITS_MIN && full.strip_suffix(national).is_some_and(is_code))
        || behind_eight.is_some_and(|digits| full.strip_prefix('7') == Some(digits))
}

/// Keeps a decision with the number that has the identity now, and returns that number's other
/// identities. An admission and an unmute also undo what earlier numbers got under this identity,
/// since a host may have no other name for them.
pub fn note_decision(
    tx: &mut Transaction<'_>,
    meeting: &RoomName,
    identity: &Identity,
    decision: IdentityDecision<'_>,
) -> Vec<Identity> {
    let has_identity = |row: &MeetingParties| row.parties.iter().any(|it| it.identity == *identity);
    let Some(mut row) = stored(tx, meeting).filter(has_identity) else { return Vec::new() };
    let holder = row.parties.iter().find(|it| it.identity == *identity && !it.is_superseded);
    let number = holder.map(|it| it.number.clone());

    let heeds_forms = tx.level.has(Rule::NumberForms);
    let mut others = Vec::new();
    for party in &mut row.parties {
        let is_named = party.identity == *identity;
        let is_of_number = number.as_ref().is_some_and(|it| {
            party.number == *it || (heeds_forms && ends_alike(&party.number, it))
        });
        if is_of_number && !is_named && !party.is_superseded {
            others.push(party.identity.clone());
        }

        let own = &mut party.decisions;
        let is_holder = is_named && is_of_number;
        match decision {
            IdentityDecision::Admitted(true) if is_named || is_of_number => {
                own.removed_at = None;
                own.is_kept_out = false;
            }
            IdentityDecision::Muted(false) if is_named || is_of_number => {
                own.muted = Some(false);
                own.permission = own.permission.as_ref().map(with_sound);
            }
            IdentityDecision::Permission(changed) if is_of_number => {
                own.permission = is_named.then(|| changed.clone());
            }
            IdentityDecision::Assigned(room) if is_of_number => party.room = Some(room.clone()),
            IdentityDecision::Removed if is_holder => own.removed_at = Some(tx.at),
            IdentityDecision::Admitted(false) if is_holder => own.is_kept_out = true,
            IdentityDecision::Muted(true) if is_holder => own.muted = Some(true),
            _ => {}
        }
    }
    PARTIES.put(tx, &row_key(meeting), &row);
    others
}

/// Notes the room in which the far end of a call is. One who has not answered is in none.
pub(super) fn note_room(tx: &mut Transaction<'_>, call: &SipCall, room: &RoomName) {
    let is_there = call.direction == Direction::Inbound || call.answered_at.is_some();
    let Some(number) = call.far_number().filter(|_| is_there) else { return };
    let Some(mut row) = stored(tx, tx.state().meeting(room).main_room()) else { return };

    for party in row.parties.iter_mut().filter(|party| party.number == number) {
        party.room = Some(room.clone());
    }
    PARTIES.put(tx, &row_key(&row.meeting), &row);
}

/// Forgets the parties of a meeting that is over.
pub fn forget_parties(tx: &mut Transaction<'_>, meeting: &RoomName) {
    if let Some(row) = stored(tx, meeting) {
        PARTIES.remove(tx, &row_key(meeting));
        recount(tx, row.parties.len(), 0);
    }
}

/// The row of a room's meeting with the far end of a call, for [`store`]. `None`: there is nothing
/// to store.
///
/// # Errors
/// There is no room for it, except by forgetting a decision.
pub(super) fn with_party(
    tx: &Transaction<'_>,
    call: &SipCall,
    room: &RoomName,
    identity: &Identity,
) -> Result<Option<MeetingParties>, NodeError> {
    let meeting = tx.state().meeting(room).main_room().clone();
    let Some(number) = call.far_number() else {
        // It takes the identity from a number all the same.
        let mut row = stored(tx, &meeting);
        for other in row.iter_mut().flat_map(|row| &mut row.parties) {
            other.is_superseded |= other.identity == *identity;
        }
        return Ok(row);
    };
    let mut parties = of_meeting(tx, &meeting);
    let elsewhere = count(tx).saturating_sub(parties.len());

    let room = parties.iter().find(|it| it.number == number).and_then(|it| it.room.clone());
    let known = parties.iter().position(|it| it.identity == *identity && it.number == number);
    let decisions = known.map(|index| parties.remove(index).decisions).unwrap_or_default();
    // LiveKit's SDK for Node.js gives all callees one identity.
    for other in &mut parties {
        other.is_superseded |= other.identity == *identity;
    }
    parties.retain(|other| {
        !other.is_superseded
            || other.room.as_ref().is_some_and(|room| *room != meeting)
            || other.decisions.removed_at.is_some()
            || other.decisions.has_more_than_removal()
    });
    if parties.len() >= PARTIES_MAX
        && let Some(index) = dispensable(tx, &meeting, &parties)
    {
        parties.remove(index);
    }

    // Only dialling can be refused, so those who have called or were moved in have a reserve.
    let reserve = if super::find(tx, &call.id).is_ok() { CALLS_MAX } else { 0 };
    if parties.len() >= PARTIES_MAX + reserve {
        let message = format!("the meeting remembers decisions about {PARTIES_MAX} telephones");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    if elsewhere + parties.len() >= PARTIES_OF_CLUSTER_MAX + reserve {
        let message =
            format!("the cluster's meetings remember {PARTIES_OF_CLUSTER_MAX} telephones");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    parties.push(Party {
        number,
        identity: identity.clone(),
        decisions,
        is_superseded: false,
        room,
    });
    Ok(Some(MeetingParties { meeting, noted_at: tx.at, parties }))
}

pub(super) fn store(tx: &mut Transaction<'_>, row: &MeetingParties) {
    let before = of_meeting(tx, &row.meeting).len();
    PARTIES.put(tx, &row_key(&row.meeting), row);
    recount(tx, before, row.parties.len());
}

/// Forgets the parties of a closed room, unless the decisions of its meeting outlive it.
pub(super) fn forget_if_over(tx: &mut Transaction<'_>, meeting: &RoomName) {
    let state = tx.state();
    let goes_on = state.rooms.room(meeting).is_some()
        || state.admissions.of(meeting).is_some_and(RoomAdmission::has_meeting);
    if !goes_on {
        forget_parties(tx, meeting);
    }
}

/// Removes those of the next rows whose meeting has never begun.
pub(super) fn sweep(tx: &mut Transaction<'_>) {
    let from = SWEEP.get(tx, &[]).unwrap_or_default();
    let rows = PARTIES.page(tx, &[], &from, SWEPT_MAX + 1);
    let next = rows.get(SWEPT_MAX).map(|row| row_key(&row.meeting)).unwrap_or_default();
    if next != from {
        SWEEP.put(tx, &[], &next);
    }

    for row in rows.iter().take(SWEPT_MAX) {
        if row.noted_at + JOINS_WITHIN <= tx.at {
            forget_if_over(tx, &row.meeting);
        }
    }
}

/// Whether an identity is in any room of a room's meeting.
pub(super) fn is_inside(state: &State, room: &RoomName, identity: &Identity) -> bool {
    state.rooms.participant(room, identity).is_some()
        || state.meeting(room).session(identity).is_some()
}

/// The first party who has left, and for whom no decision holds.
fn dispensable(tx: &Transaction<'_>, meeting: &RoomName, parties: &[Party]) -> Option<usize> {
    let state = tx.state();
    let heeds_removals = is_meeting(state, tx, meeting);
    let opened_at = state.rooms.room(meeting).filter(|_| heeds_removals).map(|it| it.created_at);

    parties.iter().position(|Party { identity, decisions, is_superseded, .. }| {
        let is_inside = is_inside(state, meeting, identity);
        let is_removed = opened_at.is_some_and(|at| decisions.is_removed_since(at));
        (*is_superseded || !is_inside) && !is_removed && !decisions.has_more_than_removal()
    })
}

pub(super) fn count(rows: &dyn View) -> usize {
    PARTY_COUNT.get(rows, &[]).unwrap_or_default()
}

fn recount(tx: &mut Transaction<'_>, before: usize, after: usize) {
    let total = count(tx).saturating_sub(before) + after;
    PARTY_COUNT.put(tx, &[], &total);
}

fn stored(tx: &Transaction<'_>, meeting: &RoomName) -> Option<MeetingParties> {
    tx.level.has(Rule::Telephone).then(|| PARTIES.get(tx, &row_key(meeting)))?
}

fn of_meeting(rows: &dyn View, meeting: &RoomName) -> Vec<Party> {
    PARTIES.get(rows, &row_key(meeting)).map(|row| row.parties).unwrap_or_default()
}

fn row_key(meeting: &RoomName) -> Vec<u8> {
    key(&[meeting.as_str()])
}

/// Forgets the parties of an application's meetings.
pub(super) fn remove_owned(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
    sweep.remove_owned(
        tx,
        &PARTIES,
        |row| row.meeting.as_str(),
        |tx, _, row| forget_parties(tx, &row.meeting),
    );
}

//! Admission to a room: its lock, its waiting room, what hosts have decided about people, and its
//! breakout rooms.
//!
//! Most rooms have no admission record, and cost nothing here. The gateway asks [`verdict`] before
//! it lets anybody join. A breakout room has the admission record of the room that it belongs to.
//!
//! An admission record outlives its room by [`MEETING_KEPT_FOR`], because a room also closes when
//! the node of all its participants dies. After that only the waiting room and the rules stay, for
//! the next meeting.

mod accounts;
mod breakouts;
mod hosting;
mod names;
pub mod polls;
mod room_events;
mod telephone_arrivals;
mod telephones;
#[cfg(test)]
mod tests;
mod visitors;

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    level::Rule,
    room::{self, LeaveReason, Reject, event::EventKind, model::NAME_BYTES_MAX},
    store::View,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use state_machine::{
    Domain, Growth, Tick, Transaction, admission_table,
    application_sweep::{ROWS_EACH, Sweep},
    chat_table,
    chat_table::AccountEvent,
    hosting::{MeetingRules, forget_given_names, save_phase, save_rules},
    outbox, owned_room_table,
    restore::report,
    rooms::{RoomDomainEvent, Rooms},
    standing_table,
};
pub use state_machine::{
    admission_model::{
        AdmissionVerdict, Breakout, MEETING_KEPT_FOR, RoomAdmission, Visitor, VisitorStatus,
        WaitingVisitor, with_sound, without_sound,
    },
    admission_table::AdmissionTable,
};
use state_telephony::sip_calls::{self, IdentityDecision};

pub(crate) use self::{accounts::is_verified_as, visitors::withdraw_guests};
pub use self::{
    accounts::{knocking_identity, verified_identity},
    breakouts::BREAKOUTS_MAX,
    hosting::{BREAKOUT_TIMER_MAX, Hosting, HostingAction, HostingCommand, RulesChange},
    telephone_arrivals::{ArrivingTelephone, TelephoneDecisions},
    visitors::{
        KNOCK_LASTS, VISITORS_MAX, WAITING_MAX, is_guest_of_link, verdict, visitor, visitors,
        waiting, waiting_visitor,
    },
};

/// Most admission records of all rooms.
pub const ADMISSIONS_MAX: usize = 100_000;
/// Most breakout rooms of one meeting that get an admission record of their own after their end. A
/// host keeps a token for each that it has visited.
pub const STRAY_ADMISSIONS_MAX: usize = 8;
/// Admission records that expire in one tick at most.
const EXPIRIES_MAX: usize = 16;

/// A command about admission to a room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdmissionCommand {
    /// The room, or one of its breakout rooms. It need not be open.
    pub room: RoomName,
    /// The change.
    pub action: AdmissionAction,
}

/// A change of a room's admission. Each is harmless when it is repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AdmissionAction {
    /// Changes the settings that are given. Only an open room can be locked.
    Set {
        /// Whether newcomers are refused.
        locked: Option<bool>,
        /// Whether newcomers wait for a host.
        waiting_room: Option<bool>,
    },
    /// Puts somebody on the waiting list for [`KNOCK_LASTS`], or keeps them there.
    Knock {
        /// Who waits.
        identity: Identity,
        /// The name that hosts see.
        name: String,
    },
    /// Takes somebody off the waiting list who has given up.
    Withdraw(Identity),
    /// A host's decisions about one person, as far as they are given.
    Decide {
        /// About whom.
        identity: Identity,
        /// Whether they may come in.
        admitted: Option<bool>,
        /// Whether they may send no sound.
        muted: Option<bool>,
    },
    /// Gives an open room its breakout rooms.
    OpenBreakouts(Vec<Breakout>),
    /// Notes where somebody belongs, so that they find back after a reload.
    Assign {
        identity: Identity,
        /// A breakout room, or the main room.
        destination: RoomName,
    },
    /// Ends the breakout rooms. Whoever is still inside is moved back, or else disconnected.
    /// Without [`Rule::BreakoutsEndForGood`], moving them is up to the submitter.
    CloseBreakouts,
    /// Forgets what has run out.
    Expire,
    /// Ends the meeting and the chat of a room that has closed, as deleting it would have while it
    /// was open. Without either, the room is not found.
    EndMeeting,
}

/// The admission domain.
pub struct Admissions;

impl Domain for Admissions {
    const TAG: u8 = admission_table::TAG;
    const TRACE_NAME: &'static str = "state::doors::Doors";
    type Command = AdmissionCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: AdmissionCommand) -> Result<(), NodeError> {
        let AdmissionCommand { room, action } = command;
        check_length("room", room.as_str(), 1)?;
        // Departures change the admission record, so it is read after them.
        if action == AdmissionAction::CloseBreakouts {
            breakouts::vacate(tx, &room);
        }
        let mut admission = admission_or_new(tx, room)?;

        let mut ended = Vec::new();
        let mut decided = None;
        match action {
            AdmissionAction::Knock { identity, name } => {
                return visitors::knock(tx, &admission, identity, name);
            }
            AdmissionAction::Withdraw(identity) => {
                visitors::withdraw(tx, &admission, &identity);
                return Ok(());
            }
            AdmissionAction::Expire => {
                expire(tx, admission);
                return Ok(());
            }
            AdmissionAction::Set { locked, waiting_room } => {
                set(tx, &mut admission, locked, waiting_room)?;
            }
            AdmissionAction::Decide { identity, admitted, muted } => {
                visitors::decide(tx, &mut admission, &identity, admitted, muted)?;
                let decisions =
                    [admitted.map(IdentityDecision::Admitted), muted.map(IdentityDecision::Muted)];
                decided = Some((admission.room.clone(), identity, decisions));
            }
            AdmissionAction::OpenBreakouts(rooms) => breakouts::open(tx, &mut admission, rooms)?,
            AdmissionAction::Assign { identity, destination } => {
                breakouts::assign(tx, &mut admission, &identity, &destination)?;
            }
            AdmissionAction::EndMeeting => end_closed_meeting(tx, &mut admission)?,
            AdmissionAction::CloseBreakouts => ended = breakouts::close(tx, &mut admission),
        }

        // What a host does to a closed room counts as its latest use.
        admission.closed_at = tx.state().rooms.room(&admission.room).is_none().then_some(tx.at);
        announce_change(tx, &admission);
        admission_table::save(tx, admission);
        breakouts::wind_up(tx, &ended);
        if let Some((meeting, identity, decisions)) = decided {
            for decision in decisions.into_iter().flatten() {
                telephones::follow_decision(tx, &meeting, &identity, decision);
            }
        }
        Ok(())
    }

    fn screen_arrival(
        tx: &Transaction<'_>,
        room: &RoomName,
        who: &mut room::Participant,
    ) -> Result<(), Reject> {
        let kept_out = Reject::KeptOut { identity: who.identity.clone() };
        if let Some(telephone) = ArrivingTelephone::of_participant(tx, room, who) {
            let decisions = telephone.decisions(tx.state(), tx).ok_or(kept_out)?;
            who.permission = decisions.restrict(&who.permission);
        } else if tx.state().is_kept_out(room, &who.identity) {
            return Err(kept_out);
        }
        Ok(())
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        for event in events {
            let is_of_interest = matches!(
                event.kind,
                EventKind::ParticipantLeft(..)
                    | EventKind::RoomOpened(_)
                    | EventKind::RoomClosed(..)
            );
            if is_of_interest && let Some(admission) = followed_admission(tx, &event.room) {
                follow_event(tx, admission, event);
            }
            if tx.level.has(Rule::Standings) {
                room_events::update_standings(tx, event);
            }
        }
    }

    fn follow_accounts(tx: &mut Transaction<'_>, events: &[AccountEvent]) {
        if tx.level.has(Rule::VerifiedNames) {
            accounts::follow_accounts(tx, events);
        }
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        standing_table::is_standing_row(key)
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        let count = standing_table::repeat_endings(tx, later);
        report("revoked invite links and removed participants stay so", count)
    }

    fn due(tick: &Tick<'_>) -> Vec<AdmissionCommand> {
        let due = tick.state.admissions.due(tick.now).take(EXPIRIES_MAX);
        due.map(|room| AdmissionCommand { room: room.clone(), action: AdmissionAction::Expire })
            .collect()
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        sweep.visit(tx, &admission_table::ADMISSIONS, |tx, _, mut admission| {
            if !application.owns(admission.room.as_str()) {
                return 0;
            }
            let changed = ROWS_EACH + visitors(tx, &admission).len();
            forget_people(tx, &mut admission);
            visitors::clear_waiting(tx, &admission.room);
            save_rules(tx, &admission.room, MeetingRules::default());
            save_phase(tx, &admission.room, None);
            admission_table::save(tx, RoomAdmission::new(admission.room));
            changed
        });
        standing_table::sweep(tx, sweep);
    }
}

impl Growth for AdmissionCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// An owned room remembers who has been in its meeting, even if it lets everybody in.
fn followed_admission(tx: &Transaction<'_>, room: &RoomName) -> Option<RoomAdmission> {
    let of_owned_room = || tx.state().is_owned(room).then(|| RoomAdmission::new(room.clone()));
    tx.state().admissions.of(room).cloned().or_else(of_owned_room)
}

fn admission_or_new(tx: &Transaction<'_>, room: RoomName) -> Result<RoomAdmission, NodeError> {
    if let Some(admission) = tx.state().admissions.of(&room) {
        return Ok(admission.clone());
    }
    if tx.state().admissions.count() >= ADMISSIONS_MAX {
        let message = format!("{ADMISSIONS_MAX} rooms have a lock or a waiting room already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    let is_stray = room.main_room() != room.as_str();
    if is_stray
        && tx.level.has(Rule::MeetingQuotas)
        && tx.state().admissions.count_strays(&room) >= STRAY_ADMISSIONS_MAX
    {
        let message = format!(
            "this breakout room has ended, and {STRAY_ADMISSIONS_MAX} such rooms of its \
             meeting have a lock or a waiting room already"
        );
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    Ok(RoomAdmission::new(room))
}

fn set(
    tx: &mut Transaction<'_>,
    admission: &mut RoomAdmission,
    locked: Option<bool>,
    waiting_room: Option<bool>,
) -> Result<(), NodeError> {
    if locked == Some(true) {
        check_open(tx, admission)?;
    }

    let before = (admission.locked, admission.waiting_room);
    admission.locked = locked.unwrap_or(admission.locked);
    if let Some(is_on) = waiting_room {
        set_waiting_room(tx, admission, is_on);
    }
    if !admission.waiting_room {
        visitors::clear_waiting(tx, &admission.room);
    }
    if before != (admission.locked, admission.waiting_room) {
        let settings = json!({ "locked": admission.locked, "waitingRoom": admission.waiting_room });
        outbox::on_announcement(
            tx,
            &admission.room,
            "door_changed",
            "door",
            &format!("{settings}"),
        );
    }
    Ok(())
}

fn follow_event(tx: &mut Transaction<'_>, mut admission: RoomAdmission, event: &room::RoomEvent) {
    let is_main_room = event.room == admission.room;
    match &event.kind {
        EventKind::ParticipantLeft(participant, reason) if !participant.kind.is_forwarded() => {
            visitors::note_departure(tx, &mut admission, participant, *reason);
        }
        EventKind::RoomOpened(_) if is_main_room => admission.closed_at = None,
        EventKind::RoomClosed(_, reason) if is_main_room => {
            return follow_closure(tx, admission, *reason);
        }
        _ => return,
    }
    admission_table::save(tx, admission);
}

/// Between meetings only the waiting room keeps strangers out of the room's live chat. So what was
/// written there ends with it.
fn set_waiting_room(tx: &mut Transaction<'_>, admission: &mut RoomAdmission, is_on: bool) {
    let was_on = core::mem::replace(&mut admission.waiting_room, is_on);
    let is_closed = tx.state().rooms.room(&admission.room).is_none();
    if was_on && !is_on && is_closed && tx.level.has(Rule::ChatEndsWithWaitingRoom) {
        chat_table::end_live_chat(tx, &admission.room);
    }
}

fn follow_closure(tx: &mut Transaction<'_>, mut admission: RoomAdmission, reason: LeaveReason) {
    admission.closed_at = Some(tx.at);
    let ended = breakouts::end(tx, &mut admission);
    if reason == LeaveReason::RoomDeleted {
        end_meeting(tx, &mut admission);
        admission_table::save(tx, admission);
        breakouts::delete_rooms(tx, &ended);
    } else {
        admission_table::save(tx, admission);
    }
    breakouts::wind_up(tx, &ended);
}

fn expire(tx: &mut Transaction<'_>, mut admission: RoomAdmission) {
    if admission.expires_at().is_none_or(|at| at > tx.at) {
        return;
    }

    if admission.has_meeting() {
        end_meeting(tx, &mut admission);
    } else if tx.state().is_owned(&admission.room) {
        // Its settings last until it is deleted.
        admission.closed_at = Some(tx.at);
        visitors::clear_waiting(tx, &admission.room);
    } else {
        set_waiting_room(tx, &mut admission, false);
        save_rules(tx, &admission.room, MeetingRules::default());
        visitors::clear_waiting(tx, &admission.room);
    }
    admission_table::save(tx, admission);
}

fn end_closed_meeting(
    tx: &mut Transaction<'_>,
    admission: &mut RoomAdmission,
) -> Result<(), NodeError> {
    // The next meeting may have begun since the command was made.
    let is_closed = tx.state().rooms.room(&admission.room).is_none();
    let had_chat = is_closed && chat_table::end_live_chat(tx, &admission.room);
    if !(had_chat || (is_closed && admission.has_meeting())) {
        return Err(Reject::RoomNotFound { room: admission.room.clone() }.into());
    }
    end_meeting(tx, admission);
    Ok(())
}

/// Forgets all but the waiting room and the rules.
fn end_meeting(tx: &mut Transaction<'_>, admission: &mut RoomAdmission) {
    admission.locked = false;
    forget_people(tx, admission);
    sip_calls::forget_parties(tx, &admission.room);
    standing_table::forget_decisions(tx, &admission.room);
    owned_room_table::note_end_of_meeting(tx, &admission.room);
}

/// Removes the visitors of a meeting, with the names that they were given and their polls.
fn forget_people(tx: &mut Transaction<'_>, admission: &mut RoomAdmission) {
    visitors::clear(tx, admission);
    forget_given_names(tx, &admission.room);
    polls::clear(tx, &admission.room);
}

/// Makes sure that the meeting of an open room comes to [`end_meeting`], for the sake of rows that
/// end there. Only a meeting that remembers a visitor does.
fn track_meeting(
    tx: &mut Transaction<'_>,
    meeting: &RoomName,
    identity: &Identity,
) -> Result<(), NodeError> {
    let mut admission = admission_or_new(tx, meeting.clone())?;
    let visitor = visitor(tx, &admission, identity);
    visitors::remember(tx, &mut admission, &visitor)?;
    admission_table::save(tx, admission);
    Ok(())
}

/// Tells the participants of a room and of its breakout rooms to read the admission again. All of
/// them get the message, so it names nobody.
fn announce_change(tx: &mut Transaction<'_>, admission: &RoomAdmission) {
    let json =
        format!("{}", json!({ "locked": admission.locked, "waitingRoom": admission.waiting_room }));
    for room in admission.rooms() {
        let (room, json) = (room.clone(), json.clone());
        tx.emit::<Rooms>(vec![RoomDomainEvent::Announced { room, event: "door_changed", json }]);
    }
}

fn check_open(tx: &Transaction<'_>, admission: &RoomAdmission) -> Result<(), NodeError> {
    match tx.state().rooms.room(&admission.room) {
        Some(_) => Ok(()),
        None => Err(Reject::RoomNotFound { room: admission.room.clone() }.into()),
    }
}

fn check_length(field: &str, text: &str, min: usize) -> Result<(), NodeError> {
    state_machine::check_length(field, text, min, NAME_BYTES_MAX)
}

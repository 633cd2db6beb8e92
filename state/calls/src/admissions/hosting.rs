//! The hosts' tools: co-hosts, the rules of a meeting, its end for all, and the timer, message and
//! calls for help of its breakout rooms.

use alloc::{format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    room::{
        LeaveReason, Publication, Reject, RoomEvent,
        command::{ParticipantAction, RoomAction},
        event::EventKind,
    },
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Tick, Transaction, admission_table, egress,
    hosting::{self, BreakoutSession, MeetingPhase, MeetingRules},
    rooms::{RoomDomainEvent, Rooms},
    standing_table::{self, StandingTier},
};

use super::{
    AdmissionAction, AdmissionCommand, Admissions, EXPIRIES_MAX, MEETING_KEPT_FOR, RoomAdmission,
    VisitorStatus, admission_or_new, announce_change, breakouts::act, check_length, end_meeting,
    names, visitors,
};

/// The longest timer of breakout rooms.
pub const BREAKOUT_TIMER_MAX: Duration = Duration::from_secs(86_400);
/// The longest message to all breakout rooms, in characters.
const BREAKOUT_MESSAGE_CHARS_MAX: usize = 500;
/// The name of the video track in which a host's page shows the whiteboard to recordings.
const BOARD_TRACK: &str = "stoa.board";

/// A command about the hosting of a meeting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostingCommand {
    /// The room, or one of its breakout rooms.
    pub room: RoomName,
    /// The change.
    pub action: HostingAction,
}

/// A change of a meeting. Whether its sender may ask for it was checked before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HostingAction {
    /// Notes whether the token with which somebody joins has `roomAdmin`.
    NoteToken { identity: Identity, is_host: bool },
    /// Makes a co-host of somebody who is in the call, or ends that role.
    SetCoHost { identity: Identity, is_co_host: bool },
    /// Changes rules. The room need not be open.
    SetRules(RulesChange),
    /// Stops the egresses, closes all rooms, and keeps guests from opening them again.
    EndForAll,
    /// Has the breakout rooms close after this time, or not by themselves.
    SetTimer(Option<Duration>),
    /// Replaces the message to all breakout rooms.
    Broadcast(String),
    /// Begins or ends a breakout room's call for help.
    CallForHelp { breakout: RoomName, is_calling: bool },
    /// Lets somebody keep their breakout room through their next move out of it.
    StepOut(Identity),
    /// Ends a phase whose time is over.
    Expire,
    /// Ends a meeting that others than this host have been in, if they have all left.
    EndIfAbandoned { host: Option<Identity> },
    /// Notes the [login](standing_table::login_identity) with whose token a room's owner joins.
    NoteLogin { identity: Identity, login: Identity },
    /// Gives somebody who is in the call a name that they keep until the meeting ends.
    Rename { identity: Identity, name: String },
}

/// The [`MeetingRules`] to change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RulesChange {
    pub only_hosts_share: Option<bool>,
    pub only_hosts_write: Option<bool>,
    pub only_hosts_draw: Option<bool>,
    pub muted_on_entry: Option<bool>,
    pub wait_for_host: Option<bool>,
}

/// The hosting domain.
pub struct Hosting;

impl Domain for Hosting {
    const TAG: u8 = hosting::TAG;
    const TRACE_NAME: &'static str = "state::hosting::Hosting";
    type Command = HostingCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: HostingCommand) -> Result<(), NodeError> {
        let HostingCommand { room, action } = command;
        check_length("room", room.as_str(), 1)?;
        let meeting = tx.state().meeting(&room).main_room().clone();

        match action {
            HostingAction::NoteToken { identity, is_host } => {
                check_length("identity", identity.as_str(), 1)?;
                standing_table::change(tx, &meeting, &identity, StandingTier::Decision, |own| {
                    own.roles.by_token = is_host;
                });
                Ok(())
            }
            HostingAction::SetCoHost { identity, is_co_host: true } => {
                make_co_host(tx, meeting, &identity)
            }
            HostingAction::SetCoHost { identity, is_co_host: false } => {
                unmake_co_host(tx, &meeting, &identity);
                Ok(())
            }
            HostingAction::SetRules(change) => set_rules(tx, meeting, change),
            HostingAction::EndForAll => {
                let ended = MeetingPhase::Ended { until: tx.at + MEETING_KEPT_FOR };
                close_meeting(tx, meeting, Some(ended));
                Ok(())
            }
            HostingAction::SetTimer(lasts) => {
                let ends_at = lasts.map(|lasts| tx.at + lasts.min(BREAKOUT_TIMER_MAX));
                tell_breakouts(tx, &meeting, |session| session.ends_at = ends_at)
            }
            HostingAction::Broadcast(text) => broadcast(tx, &meeting, text),
            HostingAction::CallForHelp { breakout, is_calling } => {
                call_for_help(tx, &meeting, &breakout, is_calling)
            }
            HostingAction::StepOut(identity) => {
                standing_table::change(tx, &meeting, &identity, StandingTier::Visit, |standing| {
                    standing.is_stepping_out = standing.breakout.is_some();
                });
                Ok(())
            }
            HostingAction::Expire => expire(tx, meeting),
            HostingAction::EndIfAbandoned { host } => {
                if is_abandoned(tx, &meeting, host.as_ref()) {
                    close_meeting(tx, meeting, None);
                }
                Ok(())
            }
            HostingAction::NoteLogin { identity, login } => {
                check_length("identity", identity.as_str(), 1)?;
                standing_table::change(tx, &meeting, &identity, StandingTier::Decision, |own| {
                    own.logins.retain(|known| *known != login);
                    own.logins.push(login);
                });
                Ok(())
            }
            HostingAction::Rename { identity, name } => {
                names::rename(tx, &meeting, &identity, &name)
            }
        }
    }

    fn follow(tx: &mut Transaction<'_>, events: &[RoomEvent]) {
        for RoomEvent { room, kind } in events {
            match kind {
                EventKind::ParticipantJoined(who)
                    if who.counts() && tx.state().host_roles(room, &who.identity).is_any() =>
                {
                    follow_arrival_of_host(tx, room);
                    forget_displaced_logins(tx, room, &who.identity);
                }
                EventKind::ParticipantLeft(who, reason)
                    if *reason != LeaveReason::Moved
                        && tx.state().host_roles(room, &who.identity).by_token
                        && !tx.state().meeting(room).contains(&who.identity) =>
                {
                    let meeting = tx.state().meeting(room).main_room().clone();
                    forget_token(tx, &meeting, &who.identity);
                }
                _ => {}
            }
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<HostingCommand> {
        let due = tick.state.hosting.due(tick.now).take(EXPIRIES_MAX);
        due.map(|room| HostingCommand { room: room.clone(), action: HostingAction::Expire })
            .collect()
    }
}

impl Growth for HostingCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

impl RulesChange {
    fn applied_to(self, rules: MeetingRules) -> MeetingRules {
        MeetingRules {
            only_hosts_share: self.only_hosts_share.unwrap_or(rules.only_hosts_share),
            only_hosts_write: self.only_hosts_write.unwrap_or(rules.only_hosts_write),
            only_hosts_draw: self.only_hosts_draw.unwrap_or(rules.only_hosts_draw),
            muted_on_entry: self.muted_on_entry.unwrap_or(rules.muted_on_entry),
            wait_for_host: self.wait_for_host.unwrap_or(rules.wait_for_host),
        }
    }
}

/// Forgets that somebody who has left a meeting was there with a host's token.
pub(super) fn forget_token(tx: &mut Transaction<'_>, meeting: &RoomName, identity: &Identity) {
    if tx.state().host_roles(meeting, identity).by_token {
        standing_table::change(tx, meeting, identity, StandingTier::Visit, |standing| {
            standing.roles.by_token = false;
            standing.logins.clear();
        });
    }
}

/// A join displaces the owner's earlier session, unless that can be in another room.
fn forget_displaced_logins(tx: &mut Transaction<'_>, room: &RoomName, identity: &Identity) {
    let state = tx.state();
    let is_only_room = state.meeting(room).breakouts().is_empty();
    if is_only_room && state.standing(room, identity).is_some_and(|own| own.logins.len() > 1) {
        standing_table::change(tx, room, identity, StandingTier::Visit, |standing| {
            standing.logins = standing.logins.pop().into_iter().collect();
        });
    }
}

fn make_co_host(
    tx: &mut Transaction<'_>,
    meeting: RoomName,
    identity: &Identity,
) -> Result<(), NodeError> {
    let mut admission = admission_or_new(tx, meeting)?;
    let found = tx.state().meeting(&admission.room).session(identity);
    if !found.is_some_and(|who| who.is_person() && who.counts()) {
        return Err(Reject::ParticipantNotFound { identity: identity.clone() }.into());
    }

    // With a row about them, the role ends with the meeting like every other decision.
    visitors::check_room_for_standing(tx, &admission, identity)?;
    let visitor = visitors::visitor(tx, &admission, identity);
    visitors::remember(tx, &mut admission, &visitor)?;
    standing_table::change(tx, &admission.room, identity, StandingTier::Removal, |standing| {
        standing.roles.is_co_host = true;
    });
    announce_to_all(tx, &admission);
    admission_table::save(tx, admission);
    Ok(())
}

fn unmake_co_host(tx: &mut Transaction<'_>, meeting: &RoomName, identity: &Identity) {
    let roles = tx.state().host_roles(meeting, identity);
    let admission = tx.state().admissions.of(meeting).filter(|_| roles.is_co_host);
    let Some(admission) = admission.cloned() else { return };

    standing_table::change(tx, meeting, identity, StandingTier::Removal, |standing| {
        standing.roles.is_co_host = false;
    });
    end_forbidden_tracks(tx, meeting, (!roles.by_token).then_some(identity));
    announce_to_all(tx, &admission);
}

fn set_rules(
    tx: &mut Transaction<'_>,
    meeting: RoomName,
    change: RulesChange,
) -> Result<(), NodeError> {
    let mut admission = admission_or_new(tx, meeting)?;
    let rules = change.applied_to(tx.state().meeting(&admission.room).rules());
    hosting::save_rules(tx, &admission.room, rules);
    // What a host does to a closed room counts as its latest use.
    admission.closed_at = tx.state().rooms.room(&admission.room).is_none().then_some(tx.at);
    admission_table::save(tx, admission.clone());

    end_forbidden_tracks(tx, &admission.room, None);
    standing_table::announce_change(tx, &admission.room, None);
    announce_to_all(tx, &admission);
    Ok(())
}

/// Ends the shared screens that the rules forbid, and the board's track of a former co-host.
fn end_forbidden_tracks(
    tx: &mut Transaction<'_>,
    meeting: &RoomName,
    former_host: Option<&Identity>,
) {
    let state = tx.state();
    let mut endings = Vec::new();
    for (room, who) in state.meeting(meeting).all_sessions() {
        let is_forbidden = |track: &&Publication| {
            let is_board = track.name.trim_start_matches('\u{feff}') == BOARD_TRACK;
            (is_board && former_host == Some(&who.identity))
                || !state.rules_allow_source(room, &who.identity, track.source)
        };
        for track in who.publications.values().filter(is_forbidden) {
            let action = ParticipantAction::Unpublish { track: track.sid.clone() };
            let identity = who.identity.clone();
            endings.push((room.clone(), RoomAction::Participant { identity, sid: None, action }));
        }
    }

    for (room, action) in endings {
        act(tx, &room, action);
    }
}

/// A host who has been alone has nobody to keep out, and keeps their notes and their broadcast.
fn is_abandoned(tx: &Transaction<'_>, room: &RoomName, host: Option<&Identity>) -> bool {
    let meeting = tx.state().meeting(room);
    let is_other = |identity: &Identity| Some(identity) != host;

    // The host's own session may be that of a tab which is gone.
    if meeting.all_sessions().any(|(_, who)| who.is_person() && is_other(&who.identity)) {
        return false;
    }

    // Standings tell of visits while the room is open, and visitors of those to a guarded or
    // owned room.
    let mut standings = tx.state().standings.of_meeting(meeting.main_room());
    standings.any(|(identity, standing)| is_other(identity) && standing.inside_until.is_some())
        || visitors(tx, &meeting.to_admission())
            .iter()
            .any(|visitor| is_other(&visitor.identity) && visitor.status != VisitorStatus::Denied)
}

/// Ends a meeting with its rooms and egresses, and leaves it in a phase.
fn close_meeting(tx: &mut Transaction<'_>, meeting: RoomName, phase: Option<MeetingPhase>) {
    // Egresses would otherwise wait for their room to open again.
    egress::stop_all(tx, &meeting);
    act(tx, &meeting, RoomAction::Close);

    // A full list must not keep a meeting from ending.
    let Ok(mut admission) = admission_or_new(tx, meeting) else { return };
    end_meeting(tx, &mut admission);
    admission.closed_at = Some(tx.at);
    hosting::save_phase(tx, &admission.room, phase);
    admission_table::save(tx, admission);
}

fn expire(tx: &mut Transaction<'_>, meeting: RoomName) -> Result<(), NodeError> {
    // The timer may have been extended since the leader found it due.
    let is_over = |phase: &&MeetingPhase| phase.deadline().is_some_and(|at| at <= tx.at);
    match tx.state().meeting(&meeting).phase().filter(is_over) {
        Some(MeetingPhase::Breakouts(_)) => {
            let action = AdmissionAction::CloseBreakouts;
            Admissions::apply(tx, AdmissionCommand { room: meeting, action })
        }
        Some(MeetingPhase::Ended { .. }) => {
            forget_end(tx, &meeting);
            Ok(())
        }
        None => Ok(()),
    }
}

fn forget_end(tx: &mut Transaction<'_>, meeting: &RoomName) {
    hosting::save_phase(tx, meeting, None);
    if let Some(admission) = tx.state().admissions.of(meeting).cloned() {
        admission_table::save(tx, admission);
    }
}

/// A host begins the next meeting, or answers the call of the room that they enter.
fn follow_arrival_of_host(tx: &mut Transaction<'_>, room: &RoomName) {
    let meeting = tx.state().meeting(room).main_room().clone();
    if tx.state().meeting(room).is_ended_for_all() {
        forget_end(tx, &meeting);
    } else if meeting != *room {
        let _is_listed = call_for_help(tx, &meeting, room, false);
    }
}

fn broadcast(tx: &mut Transaction<'_>, meeting: &RoomName, text: String) -> Result<(), NodeError> {
    let length = text.chars().count();
    if !(1..=BREAKOUT_MESSAGE_CHARS_MAX).contains(&length) {
        let message =
            format!("text has {length} characters, and may have 1 to {BREAKOUT_MESSAGE_CHARS_MAX}");
        return Err(NodeError::new(ErrorCode::FieldLength, message));
    }

    let message = Some((text, tx.at));
    tell_breakouts(tx, meeting, |session| session.message = message)
}

fn call_for_help(
    tx: &mut Transaction<'_>,
    meeting: &RoomName,
    breakout: &RoomName,
    is_calling: bool,
) -> Result<(), NodeError> {
    check_length("room", breakout.as_str(), 1)?;
    let admission = with_breakouts(tx, meeting)?;
    if !tx.state().meeting(meeting).has_breakout(breakout) {
        return Err(Reject::RoomNotFound { room: breakout.clone() }.into());
    }

    let mut session = tx.state().meeting(meeting).breakout_session();
    if session.calling.contains(breakout) == is_calling {
        return Ok(());
    }
    session.calling.retain(|room| room != breakout);
    session.calling.extend(is_calling.then(|| breakout.clone()));
    hosting::save_phase(tx, meeting, Some(MeetingPhase::Breakouts(session)));
    // Only hosts read again at this, so that no guest can make everybody do so.
    announce_change(tx, &admission);
    Ok(())
}

/// Changes what all breakout rooms see.
fn tell_breakouts(
    tx: &mut Transaction<'_>,
    meeting: &RoomName,
    edit: impl FnOnce(&mut BreakoutSession),
) -> Result<(), NodeError> {
    let admission = with_breakouts(tx, meeting)?;
    let mut session = tx.state().meeting(meeting).breakout_session();
    edit(&mut session);
    hosting::save_phase(tx, meeting, Some(MeetingPhase::Breakouts(session)));
    announce_to_all(tx, &admission);
    Ok(())
}

fn with_breakouts(tx: &Transaction<'_>, meeting: &RoomName) -> Result<RoomAdmission, NodeError> {
    let admission = tx.state().admissions.of(meeting).filter(|own| !own.breakouts.is_empty());
    admission
        .cloned()
        .ok_or_else(|| NodeError::new(ErrorCode::RoomNotFound, "the room has no breakout rooms"))
}

/// Tells everybody in a meeting to read its hosts, rules and breakout rooms again.
pub(super) fn announce_to_all(tx: &mut Transaction<'_>, admission: &RoomAdmission) {
    for room in admission.rooms().cloned() {
        let event =
            RoomDomainEvent::Announced { room, event: "meeting_changed", json: "{}".into() };
        tx.emit::<Rooms>(vec![event]);
    }
}

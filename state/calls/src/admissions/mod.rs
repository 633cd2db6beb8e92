//! The door of a room: its lock, its waiting room, what hosts have decided about people, and its
//! breakout rooms.
//!
//! Most rooms have no door, and cost nothing here. The gateway asks [`verdict`] before it lets
//! anybody join. A breakout room has the door of the room that it belongs to.
//!
//! A door outlives its room by [`MEETING_KEPT_FOR`], because a room also closes when the node of
//! all its participants dies. After that only the waiting room stays, for the next meeting.

mod breakouts;
mod room_events;
#[cfg(test)]
mod tests;
mod visitors;

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    level::Level,
    room::{self, LeaveReason, Reject, event::EventKind, model::NAME_BYTES_MAX},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use state_machine::{
    Domain, Growth, Tick, Transaction, door_table, outbox,
    rooms::{RoomEvent, Rooms},
    standing_table,
};
pub use state_machine::{
    door_model::{
        Admission, Breakout, Door, MEETING_KEPT_FOR, Verdict, Visitor, Waiting, with_sound,
        without_sound,
    },
    door_table::DoorTable,
};

pub use self::{
    breakouts::BREAKOUTS_MAX,
    visitors::{KNOCK_LASTS, VISITORS_MAX, WAITING_MAX, verdict, visitor, visitors, waiting},
};

/// Most doors of all rooms.
pub const DOORS_MAX: usize = 100_000;
/// Most breakout rooms of one meeting that get a door of their own after their end. A host keeps a
/// token for each that it has visited.
pub const STRAY_DOORS_OF_MEETING_MAX: usize = 8;
/// Doors that expire in one tick at most.
const EXPIRIES_MAX: usize = 16;

/// A command about the door of a room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// The room, or one of its breakout rooms. It need not be open.
    pub room: RoomName,
    /// The change.
    pub action: Action,
}

/// A change of a door. Each is harmless when it is repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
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
        /// Who.
        identity: Identity,
        /// A breakout room, or the main room.
        destination: RoomName,
    },
    /// Ends the breakout rooms. Moving their participants is up to the submitter.
    CloseBreakouts,
    /// Forgets what has run out.
    Expire,
}

/// The door domain.
pub struct Doors;

impl Domain for Doors {
    const TAG: u8 = door_table::TAG;
    const TRACE_NAME: &'static str = "state::doors::Doors";
    type Command = Command;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn level(_: &Command) -> Level {
        Level::STORE
    }

    fn apply(tx: &mut Transaction<'_>, command: Command) -> Result<(), NodeError> {
        let Command { room, action } = command;
        check_length("room", room.as_str(), 1)?;
        let mut door = match tx.state().doors.of(&room) {
            Some(door) => door.clone(),
            None if tx.state().doors.count() >= DOORS_MAX => {
                let message = format!("{DOORS_MAX} rooms have a lock or a waiting room already");
                return Err(NodeError::new(ErrorCode::TooMany, message));
            }
            None => new_door(tx, room)?,
        };

        let mut ended = Vec::new();
        match action {
            Action::Knock { identity, name } => return visitors::knock(tx, &door, identity, name),
            Action::Withdraw(identity) => {
                visitors::withdraw(tx, &door, &identity);
                return Ok(());
            }
            Action::Expire => {
                expire(tx, door);
                return Ok(());
            }
            Action::Set { locked, waiting_room } => set(tx, &mut door, locked, waiting_room)?,
            Action::Decide { identity, admitted, muted } => {
                visitors::decide(tx, &mut door, &identity, admitted, muted)?;
            }
            Action::OpenBreakouts(rooms) => breakouts::open(tx, &mut door, rooms)?,
            Action::Assign { identity, destination } => {
                breakouts::assign(tx, &mut door, &identity, &destination)?;
            }
            Action::CloseBreakouts => ended = breakouts::close(tx, &mut door),
        }

        // What a host does to a closed room counts as its latest use.
        door.closed_at = tx.state().rooms.room(&door.room).is_none().then_some(tx.at);
        announce_change(tx, &door);
        door_table::save(tx, door);
        breakouts::wind_up(tx, &ended);
        Ok(())
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::Event]) {
        for event in events {
            let is_of_interest = matches!(
                event.kind,
                EventKind::ParticipantLeft(..)
                    | EventKind::RoomOpened(_)
                    | EventKind::RoomClosed(..)
            );
            if is_of_interest && let Some(door) = tx.state().doors.of(&event.room).cloned() {
                follow_event(tx, door, event);
            }
            if tx.level >= Level::RELEASE_0_4 {
                room_events::update_standings(tx, event);
            }
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<Command> {
        let due = tick.state.doors.due(tick.now).take(EXPIRIES_MAX);
        due.map(|room| Command { room: room.clone(), action: Action::Expire }).collect()
    }
}

impl Growth for Command {
    fn adds_data(&self) -> bool {
        false
    }
}

fn new_door(tx: &Transaction<'_>, room: RoomName) -> Result<Door, NodeError> {
    let is_stray = room.main_room() != room.as_str();
    if is_stray
        && tx.level >= Level::RELEASE_0_4
        && tx.state().doors.count_strays(&room) >= STRAY_DOORS_OF_MEETING_MAX
    {
        let message = format!(
            "this breakout room has ended, and {STRAY_DOORS_OF_MEETING_MAX} such rooms of its \
             meeting have a lock or a waiting room already"
        );
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    Ok(Door::new(room))
}

fn set(
    tx: &mut Transaction<'_>,
    door: &mut Door,
    locked: Option<bool>,
    waiting_room: Option<bool>,
) -> Result<(), NodeError> {
    if locked == Some(true) {
        check_open(tx, door)?;
    }

    let before = (door.locked, door.waiting_room);
    door.locked = locked.unwrap_or(door.locked);
    door.waiting_room = waiting_room.unwrap_or(door.waiting_room);
    if !door.waiting_room {
        visitors::clear_waiting(tx, &door.room);
    }
    if before != (door.locked, door.waiting_room) {
        let settings = json!({ "locked": door.locked, "waitingRoom": door.waiting_room });
        outbox::on_announcement(tx, &door.room, "door_changed", "door", &format!("{settings}"));
    }
    Ok(())
}

fn follow_event(tx: &mut Transaction<'_>, mut door: Door, event: &room::Event) {
    let is_main_room = event.room == door.room;
    match &event.kind {
        EventKind::ParticipantLeft(participant, reason) if !participant.kind.is_forwarded() => {
            visitors::note_departure(tx, &mut door, participant, *reason);
        }
        EventKind::RoomOpened(_) if is_main_room => door.closed_at = None,
        EventKind::RoomClosed(_, reason) if is_main_room => {
            return follow_closure(tx, door, *reason);
        }
        _ => return,
    }
    door_table::save(tx, door);
}

fn follow_closure(tx: &mut Transaction<'_>, mut door: Door, reason: LeaveReason) {
    door.closed_at = Some(tx.at);
    let ended = breakouts::end(tx, &mut door);
    if reason == LeaveReason::RoomDeleted {
        end_meeting(tx, &mut door);
        door_table::save(tx, door);
        breakouts::delete_rooms(tx, &ended);
    } else {
        door_table::save(tx, door);
    }
    breakouts::wind_up(tx, &ended);
}

fn expire(tx: &mut Transaction<'_>, mut door: Door) {
    if door.expires_at().is_none_or(|at| at > tx.at) {
        return;
    }

    if door.has_meeting() {
        end_meeting(tx, &mut door);
    } else {
        door.waiting_room = false;
        visitors::clear_waiting(tx, &door.room);
    }
    door_table::save(tx, door);
}

/// Forgets all but the waiting room.
fn end_meeting(tx: &mut Transaction<'_>, door: &mut Door) {
    door.locked = false;
    visitors::clear(tx, door);
    standing_table::forget_decisions(tx, &door.room);
}

/// Tells the participants of a room and of its breakout rooms to look at the door again. All of
/// them get the message, so it names nobody.
fn announce_change(tx: &mut Transaction<'_>, door: &Door) {
    let json = format!("{}", json!({ "locked": door.locked, "waitingRoom": door.waiting_room }));
    for room in door.rooms() {
        let (room, json) = (room.clone(), json.clone());
        tx.emit::<Rooms>(vec![RoomEvent::Announced { room, event: "door_changed", json }]);
    }
}

fn check_open(tx: &Transaction<'_>, door: &Door) -> Result<(), NodeError> {
    match tx.state().rooms.room(&door.room) {
        Some(_) => Ok(()),
        None => Err(Reject::RoomNotFound { room: door.room.clone() }.into()),
    }
}

fn check_length(field: &str, text: &str, min: usize) -> Result<(), NodeError> {
    if (min..=NAME_BYTES_MAX).contains(&text.len()) {
        return Ok(());
    }
    let bytes = text.len();
    let message = format!("{field} has {bytes} bytes, and may have {min} to {NAME_BYTES_MAX}");
    Err(NodeError::new(ErrorCode::FieldLength, message))
}

//! All doors, in memory: every join looks for one.

use proto::{
    id::{Identity, RoomName},
    room::Participant,
    store::View,
    time::LogTime,
};
use state_rooms::shared::{SharedMap, SharedSet};

use crate::{State, Table, Transaction, door_model::Door, key};

/// The tag of the door domain.
pub const TAG: u8 = 25;

/// By room.
const DOORS: Table<Door> = Table::with_tag(TAG, 0);

/// The doors of all rooms that have one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DoorTable {
    doors: SharedMap<RoomName, Door>,
    /// The first to expire first; derived from `doors`.
    expiries: SharedSet<(LogTime, RoomName)>,
}

impl Door {
    /// Somebody who is connected to the main room or to a breakout room, with that room.
    #[must_use]
    pub fn participant<'a>(
        &'a self,
        state: &'a State,
        identity: &Identity,
    ) -> Option<(&'a RoomName, &'a Participant)> {
        self.sessions(state, identity).next()
    }

    /// As [`Self::participant`], for every room: with two tabs or devices, one can be in several.
    pub fn sessions<'a>(
        &'a self,
        state: &'a State,
        identity: &Identity,
    ) -> impl Iterator<Item = (&'a RoomName, &'a Participant)> {
        self.appearances(state, identity).filter(|(_, who)| !who.kind.is_forwarded())
    }

    /// As [`Self::sessions`], and also where somebody is forwarded to.
    pub fn appearances<'a>(
        &'a self,
        state: &'a State,
        identity: &Identity,
    ) -> impl Iterator<Item = (&'a RoomName, &'a Participant)> {
        self.rooms().filter_map(move |room| Some((room, state.rooms.participant(room, identity)?)))
    }
}

impl DoorTable {
    pub(crate) fn read(rows: &dyn View) -> Self {
        let mut table = Self::default();
        for door in DOORS.list(rows, &[], usize::MAX) {
            table.insert(door);
        }
        table
    }

    /// The door of a room. For a breakout room, it is that of the main room.
    #[must_use]
    pub fn of(&self, room: &RoomName) -> Option<&Door> {
        if self.doors.is_empty() {
            return None;
        }
        let of_main_room = self.doors.get(room.main_room());
        let of_main_room = of_main_room.filter(|door| door.rooms().any(|own| own == room));
        of_main_room.or_else(|| self.doors.get(room))
    }

    /// Whether a room must stay open, because people will come back from its breakout rooms.
    pub(crate) fn keeps_open(&self, room: &RoomName, rooms: &state_rooms::Rooms) -> bool {
        let mut breakouts = self.doors.get(room).into_iter().flat_map(|door| &door.breakouts);
        breakouts.any(|breakout| rooms.room(&breakout.room).is_some())
    }

    /// Whether a room has the name of a breakout room, and its meeting does not list it.
    pub fn is_ended_breakout(&self, room: &RoomName) -> bool {
        room.is_breakout_name() && self.of(room).is_none_or(|door| door.room == *room)
    }

    /// The number of doors.
    pub fn count(&self) -> usize {
        self.doors.len()
    }

    /// How many rooms that are named like breakout rooms of this room's meeting have a door of
    /// their own.
    pub fn count_strays(&self, room: &RoomName) -> usize {
        let prefix = room.breakout_prefix();
        let from_prefix = self.doors.range(RoomName::from(prefix.as_str())..);
        from_prefix.take_while(|(name, _)| name.as_str().starts_with(&prefix)).count()
    }

    /// The rooms whose doors have expired.
    pub fn due(&self, now: LogTime) -> impl Iterator<Item = &RoomName> {
        self.expiries.iter().take_while(move |(at, _)| *at <= now).map(|(_, room)| room)
    }

    fn insert(&mut self, door: Door) {
        self.expiries.extend(door.expires_at().map(|at| (at, door.room.clone())));
        self.doors.insert(door.room.clone(), door);
    }

    fn remove(&mut self, room: &RoomName) {
        if let Some(at) = self.doors.remove(room).and_then(|door| door.expires_at()) {
            self.expiries.remove(&(at, room.clone()));
        }
    }
}

/// Stores a door, or forgets one that has nothing to remember.
pub fn save(tx: &mut Transaction<'_>, door: Door) {
    let key = key(&[door.room.as_str()]);
    tx.state_mut().doors.remove(&door.room);
    if door.waiting_room || door.has_meeting() {
        DOORS.put(tx, &key, &door);
        tx.state_mut().doors.insert(door);
    } else {
        DOORS.remove(tx, &key);
    }
}

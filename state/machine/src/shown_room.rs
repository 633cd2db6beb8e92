//! A room as it is shown to its participants, in the server API, in webhooks and to agents.
//!
//! The row of a room knows only of recorders among its participants. That an egress takes the room
//! is in the row of the egress.

use proto::{
    egress::{Egress, EgressState},
    id::RoomName,
    room::Room,
};

use crate::State;

impl State {
    /// An open room as it is shown.
    #[must_use]
    pub fn shown_room(&self, name: &RoomName) -> Option<Room> {
        self.rooms.room(name).map(|room| self.show_room(room))
    }

    /// A room as it is shown: it also counts as recorded while an egress takes it.
    #[must_use]
    pub fn show_room(&self, room: Room) -> Room {
        Room { recording: room.recording || self.has_live_egress(&room.name), ..room }
    }

    pub(crate) fn has_live_egress(&self, room: &RoomName) -> bool {
        let is_live =
            |egress: &Egress| matches!(egress.state, EgressState::Live | EgressState::Interrupted);
        self.egresses.of_room(room).any(is_live)
    }
}

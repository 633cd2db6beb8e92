//! The names of the rooms in which streams are mixed.

use proto::id::RoomName;

/// What the names of the mixes' rooms begin with. The rest is random, so that no client guesses it.
pub const MIX_ROOM_PREFIX: &str = "stoa-mix-";

/// Whether a room has the name of a mix's.
#[must_use]
pub fn is_mix_room(room: &RoomName) -> bool {
    room.as_str().starts_with(MIX_ROOM_PREFIX)
}

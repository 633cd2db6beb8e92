//! The tables of owned rooms, and their queries.

use alloc::vec::Vec;

use proto::{id::RoomName, im::UserId, store::View};
use state_machine::{
    Table, Transaction,
    endings::{self, Thing},
    key,
    owned_room_table::{BY_OWNER, names_of_owner},
};

use super::{LinkCode, OwnedRoom, OwnedRooms};

// 0, 1 and 3 are in `state_machine::owned_room_table`, 7 and 8 in `recordings`, 10 to 14 in
// `streams`, and 15 to 17 in `recording_links`.
/// By room.
pub(super) const ROOMS: Table<OwnedRoom> = Table::of::<OwnedRooms>(2);
/// By the code of the short link.
const BY_CODE: Table<RoomName> = Table::of::<OwnedRooms>(4);
/// By user: the marked accounts.
pub(super) const MARKS: Table<UserId> = Table::of::<OwnedRooms>(5);
/// One row, while rooms have yet to be held against a new policy: the key of the next.
pub(super) const POLICY_CURSOR: Table<Vec<u8>> = Table::of::<OwnedRooms>(6);
/// By room: the code that takes the place of a short link when its maker ends.
pub(super) const SPARE_CODES: Table<LinkCode> = Table::of::<OwnedRooms>(9);

/// The owned room with this name.
#[must_use]
pub fn get(rows: &dyn View, room: &RoomName) -> Option<OwnedRoom> {
    ROOMS.get(rows, room.as_str().as_bytes())
}

/// At most `limit` owned rooms whose names come after `after`.
#[must_use]
pub fn page(rows: &dyn View, prefix: &str, after: &str, limit: usize) -> Vec<OwnedRoom> {
    ROOMS.page(rows, prefix.as_bytes(), &[after.as_bytes(), &[0]].concat(), limit)
}

/// The rooms of an account, the newest first.
#[must_use]
pub fn of_owner(rows: &dyn View, owner: &UserId) -> Vec<OwnedRoom> {
    let names = names_of_owner(rows, owner);
    let mut rooms: Vec<OwnedRoom> = names.iter().filter_map(|room| get(rows, room)).collect();
    rooms.sort_by_key(|room| core::cmp::Reverse(room.created_at));
    rooms
}

/// The room whose short link has this code.
#[must_use]
pub fn of_code(rows: &dyn View, code: LinkCode) -> Option<RoomName> {
    BY_CODE.get(rows, &code.0)
}

/// Whether an account is marked as one that may own rooms.
#[must_use]
pub fn is_marked(rows: &dyn View, user: &UserId) -> bool {
    MARKS.get(rows, user.as_str().as_bytes()).is_some()
}

pub(super) fn insert(tx: &mut Transaction<'_>, owner: &UserId, room: &OwnedRoom) {
    save(tx, room);
    BY_OWNER.put(tx, &key(&[owner.as_str(), room.room.as_str()]), &room.room);
    BY_CODE.put(tx, &room.code.0, &room.room);
}

/// Writes a room whose code is unchanged.
pub(super) fn save(tx: &mut Transaction<'_>, room: &OwnedRoom) {
    ROOMS.put(tx, room.room.as_str().as_bytes(), room);
}

pub(super) fn change_owner(tx: &mut Transaction<'_>, room: &RoomName, from: &UserId, to: &UserId) {
    BY_OWNER.remove(tx, &key(&[from.as_str(), room.as_str()]));
    BY_OWNER.put(tx, &key(&[to.as_str(), room.as_str()]), room);
}

pub(super) fn erase(tx: &mut Transaction<'_>, owner: &UserId, room: &OwnedRoom) {
    ROOMS.remove(tx, room.room.as_str().as_bytes());
    BY_OWNER.remove(tx, &key(&[owner.as_str(), room.room.as_str()]));
    BY_CODE.remove(tx, &room.code.0);
    if SPARE_CODES.get(tx, room.room.as_str().as_bytes()).is_some() {
        SPARE_CODES.remove(tx, room.room.as_str().as_bytes());
        endings::forget(tx, &Thing::ShortLink(room.room.clone()));
    }
}

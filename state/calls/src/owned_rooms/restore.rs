//! What the restore of an older backup takes from owners. Rooms and streams that were deleted come
//! back, but without the keys, links and tokens that they had.

use alloc::{string::String, vec::Vec};

use aws_lc_rs::digest::{SHA256, digest};
use proto::{
    id::RoomName,
    im::{AccountState, UserId},
    store::View,
};
use state_machine::{Transaction, chat_table, owned_room_table, restore::report, standing_table};

use super::{
    LinkCode, OwnedRoom, Ownership, get, owners, recording_links,
    rows::{self, MARKS, ROOMS},
    set_code, streams, transfer,
};

/// Whether [`repeat`] reads this row of the later backup.
pub(super) fn needs_row(key: &[u8]) -> bool {
    key.starts_with(&ROOMS.prefix())
        || key.starts_with(&MARKS.prefix())
        || owned_room_table::is_ownership_row(key)
        || streams::is_stream_row(key)
        || recording_links::is_link_row(key)
        || chat_table::is_account_row(key)
}

pub(super) fn repeat(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
    let mut transfers = streams::repeat_transfers(tx, later);
    let mut links = streams::end_withdrawn(tx, later) + recording_links::remove_ended(tx, later);
    for room in ROOMS.list(tx, &[], usize::MAX) {
        let name = room.room.clone();
        links += usize::from(end_short_link(tx, later, room));
        transfers += usize::from(repeat_transfer(tx, later, &name));
        end_tokens(tx, later, &name);
    }

    // A deleted account has lost its mark too. It comes back disabled, and needs only be enabled.
    let mut unmarked = MARKS.list(tx, &[], usize::MAX);
    unmarked.retain(|user| has_account(later, user) && !rows::is_marked(later, user));
    unmarked.retain(|user| owners::mark(tx, user, false).is_ok());

    [
        report("owners' links and stream keys that were replaced or deleted stay ended", links),
        report("rooms and streams stay with their later owners", transfers),
        report("accounts that were unmarked may own no rooms and streams", unmarked.len()),
    ]
    .concat()
}

/// Whether a user has an account that is not deleted.
pub(super) fn has_account(rows: &dyn View, user: &UserId) -> bool {
    chat_table::account(rows, user).is_some_and(|account| account.state != AccountState::Deleted)
}

/// Gives a room its later code, or a new one if it was deleted. Returns whether that is a change.
fn end_short_link(tx: &mut Transaction<'_>, later: &dyn View, room: OwnedRoom) -> bool {
    let code = get(later, &room.room).map_or_else(|| new_code(tx, &room.room), |new| new.code);
    let own = owned_room_table::stored(tx, &room.room).filter(|_| code != room.code);
    let Some(own) = own else { return false };

    let code = if rows::of_code(tx, code).is_some() { new_code(tx, &room.room) } else { code };
    set_code(tx, &own.owner, room, code);
    true
}

/// A hash, so that the code of one room tells nothing about that of another.
fn new_code(tx: &Transaction<'_>, room: &RoomName) -> LinkCode {
    let input = [tx.restore_random.to_be_bytes().as_slice(), room.as_str().as_bytes()].concat();
    let hash = digest(&SHA256, &input);
    let bits =
        hash.as_ref().iter().take(16).fold(0_u128, |bits, byte| (bits << 8) | u128::from(*byte));
    LinkCode::from_random(bits)
}

fn repeat_transfer(tx: &mut Transaction<'_>, later: &dyn View, name: &RoomName) -> bool {
    let both = owned_room_table::stored(tx, name).zip(owned_room_table::stored(later, name));
    let (Some((own, new)), Some(room)) = (both, get(tx, name)) else { return false };
    if own.owner == new.owner || !has_account(tx, &new.owner) {
        return false;
    }

    let is_done = transfer(tx, own, room, new.owner).is_ok();
    // The new owner may have been marked only after this backup.
    owners::review(tx, name);
    is_done
}

/// Ends all that Stoa has signed for a room, if a deletion, a suspension or a transfer has done so.
fn end_tokens(tx: &mut Transaction<'_>, later: &dyn View, name: &RoomName) {
    let Some(own) = owned_room_table::stored(tx, name) else { return };
    if owned_room_table::stored(later, name).is_none_or(|new| new.ended_at > own.ended_at) {
        let ended_at = Some(standing_table::next_ending(tx));
        owned_room_table::save(tx, Ownership { ended_at, ..own });
        owners::end_meeting(tx, name);
    }
}

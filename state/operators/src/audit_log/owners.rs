//! Whose the entries of a share are, so that a full share loses those of whoever has the most.

use alloc::{string::String, vec::Vec};

use proto::store::View;
use state_machine::{Table, Transaction, key};

use super::{Position, Share, Trail};

/// An owner of at most this many entries in a share loses none for being the largest.
pub const ENTRIES_PER_OWNER_MIN: u32 = super::ENTRIES_PER_SHARE_MAX / 10;

/// By [`Position::key`]. Entries from before level 5 have none.
const OWNERS: Table<String> = Table::of::<Trail>(4);
/// By share, owner, then position.
const BY_OWNER: Table<Position> = Table::of::<Trail>(5);
/// By share, then owner.
const COUNTS: Table<u32> = Table::of::<Trail>(6);
/// The owners of more than [`ENTRIES_PER_OWNER_MIN`] entries, by share, count, then owner.
const LARGE_OWNERS: Table<String> = Table::of::<Trail>(7);

pub(super) fn add(tx: &mut Transaction<'_>, share: Share, owner: &str, position: Position) {
    OWNERS.put(tx, &position.key(), &owner.into());
    BY_OWNER.put(tx, &[owner_key(share, owner), position.key()].concat(), &position);
    recount(tx, share, owner, 1);
}

pub(super) fn remove(tx: &mut Transaction<'_>, share: Share, position: Position) {
    let Some(owner) = OWNERS.get(tx, &position.key()) else { return };
    OWNERS.remove(tx, &position.key());
    BY_OWNER.remove(tx, &[owner_key(share, &owner), position.key()].concat());
    recount(tx, share, &owner, -1);
}

/// The oldest entry of the owner who has the most, if that is more than
/// [`ENTRIES_PER_OWNER_MIN`].
pub(super) fn oldest_of_largest(rows: &dyn View, share: Share) -> Option<Position> {
    let owner = LARGE_OWNERS.last(rows, &[share as u8], None)?;
    BY_OWNER.list(rows, &owner_key(share, &owner), 1).pop()
}

fn recount(tx: &mut Transaction<'_>, share: Share, owner: &str, change: i32) {
    let key = owner_key(share, owner);
    let before = COUNTS.get(tx, &key).unwrap_or(0);
    let after = before.saturating_add_signed(change);
    if after == 0 {
        COUNTS.remove(tx, &key);
    } else {
        COUNTS.put(tx, &key, &after);
    }

    let rank = |count: u32| [&[share as u8][..], &count.to_be_bytes(), owner.as_bytes()].concat();
    if before > ENTRIES_PER_OWNER_MIN {
        LARGE_OWNERS.remove(tx, &rank(before));
    }
    if after > ENTRIES_PER_OWNER_MIN {
        LARGE_OWNERS.put(tx, &rank(after), &owner.into());
    }
}

fn owner_key(share: Share, owner: &str) -> Vec<u8> {
    [&[share as u8][..], &key(&[owner])].concat()
}

//! Whose the entries of a share are, so that a full share loses those of whoever has the most.

use alloc::{string::String, vec::Vec};

use proto::store::View;
use state_machine::{Table, Transaction, key};

use super::{AuditLog, AuditPosition, AuditShare};

/// An owner of at most this many entries in a share loses none for being the largest.
pub const ENTRIES_PER_OWNER_MIN: u32 = super::ENTRIES_PER_SHARE_MAX / 10;

/// By [`AuditPosition::key`]. Entries from before level 5 have none.
const OWNERS: Table<String> = Table::of::<AuditLog>(4);
/// By share, owner, then position.
const BY_OWNER: Table<AuditPosition> = Table::of::<AuditLog>(5);
/// By share, then owner.
const COUNTS: Table<u32> = Table::of::<AuditLog>(6);
/// The owners of more than [`ENTRIES_PER_OWNER_MIN`] entries, by share, count, then owner.
const LARGE_OWNERS: Table<String> = Table::of::<AuditLog>(7);

pub(super) fn add(
    tx: &mut Transaction<'_>,
    share: AuditShare,
    owner: &str,
    position: AuditPosition,
) {
    OWNERS.put(tx, &position.key(), &owner.into());
    BY_OWNER.put(tx, &[owner_key(share, owner), position.key()].concat(), &position);
    recount(tx, share, owner, 1);
}

pub(super) fn remove(tx: &mut Transaction<'_>, share: AuditShare, position: AuditPosition) {
    let Some(owner) = OWNERS.get(tx, &position.key()) else { return };
    OWNERS.remove(tx, &position.key());
    BY_OWNER.remove(tx, &[owner_key(share, &owner), position.key()].concat());
    recount(tx, share, &owner, -1);
}

/// The oldest entry of the owner who has the most, if that is more than
/// [`ENTRIES_PER_OWNER_MIN`].
pub(super) fn oldest_of_largest(rows: &dyn View, share: AuditShare) -> Option<AuditPosition> {
    let owner = LARGE_OWNERS.last(rows, &[share as u8], None)?;
    BY_OWNER.list(rows, &owner_key(share, &owner), 1).pop()
}

fn recount(tx: &mut Transaction<'_>, share: AuditShare, owner: &str, change: i32) {
    let key = owner_key(share, owner);
    let before = COUNTS.get(tx, &key).unwrap_or(0);
    let after = before.saturating_add_signed(change);
    COUNTS.put_or_remove(tx, &key, &after);

    let rank = |count: u32| [&[share as u8][..], &count.to_be_bytes(), owner.as_bytes()].concat();
    if before > ENTRIES_PER_OWNER_MIN {
        LARGE_OWNERS.remove(tx, &rank(before));
    }
    if after > ENTRIES_PER_OWNER_MIN {
        LARGE_OWNERS.put(tx, &rank(after), &owner.into());
    }
}

fn owner_key(share: AuditShare, owner: &str) -> Vec<u8> {
    [&[share as u8][..], &key(&[owner])].concat()
}

//! The rows of erasures and removals.

use alloc::vec::Vec;

use proto::{
    im::{GroupId, UserId},
    store::View,
};
use state_machine::{Table, erasure_table::ERASURES};

use super::{Erasure, Erasures, Removal};

/// By [`removal_key`].
pub(super) const REMOVALS: Table<Removal> = Table::of::<Erasures>(1);
// Table 2 is that of `purges`, and the others are in `erasure_table`.

/// At most `limit` erasures, by user.
#[must_use]
pub fn page(rows: &dyn View, prefix: &str, after: Option<&UserId>, limit: usize) -> Vec<Erasure> {
    ERASURES.page(rows, prefix.as_bytes(), &key_after(after), limit)
}

/// What the keys of the rows begin with that [`page`] reads.
#[must_use]
pub const fn row_prefix() -> [u8; 3] {
    ERASURES.prefix()
}

/// At most `limit` removals that wait in a group, or for everywhere, by user.
#[must_use]
pub fn removals(
    rows: &dyn View,
    group: Option<&GroupId>,
    after: Option<&UserId>,
    limit: usize,
) -> Vec<Removal> {
    let prefix = group_prefix(group);
    REMOVALS.page(rows, &prefix, &[prefix.clone(), key_after(after)].concat(), limit)
}

pub(super) fn removal_key(group: Option<&GroupId>, user: &UserId) -> Vec<u8> {
    [group_prefix(group).as_slice(), user.as_str().as_bytes()].concat()
}

/// No group has the empty id, and no id a zero byte.
fn group_prefix(group: Option<&GroupId>) -> Vec<u8> {
    [group.map_or("", GroupId::as_str).as_bytes(), &[0]].concat()
}

fn key_after(user: Option<&UserId>) -> Vec<u8> {
    user.map(|user| [user.as_str().as_bytes(), &[0]].concat()).unwrap_or_default()
}

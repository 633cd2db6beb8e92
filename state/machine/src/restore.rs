//! Repeating in an older backup what was withdrawn after it, before any node starts from it.
//!
//! Each domain compares its own rows, in [`Domain::repeat_withdrawals`]. So no list of revocations
//! is kept beside them, and the backups of earlier releases are covered too.
//!
//! [`Domain::repeat_withdrawals`]: crate::Domain::repeat_withdrawals

use alloc::{format, string::String, sync::Arc, vec::Vec};

use proto::{
    im::{GroupId, NewMember, UserId},
    level::Level,
    store::{Batch, Overlay, View},
    time::LogTime,
};

use crate::{Registry, RestoreError, State, Transaction};

/// The members that a group had before a restore closed it, as an import takes them.
#[derive(Debug)]
pub struct Roster {
    /// The group, community or private channel.
    pub group: GroupId,
    /// Who is to get it by a transfer, since an import makes no owner. A channel has none.
    pub owner: Option<UserId>,
    /// All but deleted accounts. The owner is an ordinary member here.
    pub members: Vec<NewMember>,
}

/// What [`repeat`] has done.
#[derive(Debug)]
pub struct Repeated {
    /// A sentence about each change.
    pub changes: Vec<String>,
    /// The former members of the groups that it has closed, each community before its channels.
    pub closed_groups: Vec<Roster>,
}

/// Whether [`repeat`] needs the row of a later backup that has this key.
#[must_use]
pub fn needs_row(domains: Registry, key: &[u8]) -> bool {
    domains.iter().any(|domain| (domain.shows_withdrawals)(key))
}

/// Adds to `batch` the changes that take from `rows` all rights that `later` lacks. `level` is that
/// of `rows`, `at` lies after both backups, and new links are made of `random`.
///
/// # Errors
/// The rows are damaged.
pub fn repeat(
    domains: Registry,
    rows: &dyn View,
    later: &dyn View,
    at: LogTime,
    level: Level,
    random: u128,
    batch: &mut Batch,
) -> Result<Repeated, RestoreError> {
    let mut state = Arc::new(State::read(&Overlay { base: rows, batch })?);
    let mut tx = Transaction::new(domains, rows, at, level, &mut state, batch);
    tx.restore_random = random;
    let changes =
        domains.iter().flat_map(|domain| (domain.repeat_withdrawals)(&mut tx, later)).collect();
    Ok(Repeated { changes, closed_groups: core::mem::take(&mut tx.closed_groups) })
}

/// The sentence about `count` changes of one kind, unless there are none.
#[must_use]
pub fn report(what: &str, count: usize) -> Vec<String> {
    Vec::from_iter((count > 0).then(|| format!("{what}: {count}")))
}

//! Erasing a person, and removing all that a user wrote.
//!
//! A request queues a [`Removal`]. A job for each group, and one for the whole cluster, works off
//! all that wait in a [`Round`]: it scans chat's rows outside `apply`, submits what it finds, and
//! then has every domain erase the people ([`Domain::erase`]). They are `erased` then, and `purged`
//! once every member has reported a later compaction of its files.
//!
//! `personal_data.txt` says of every table what it holds of a person.
//!
//! Codemap: `model` rows and commands; `rows` tables and queries; `removals` requests and their
//! ends; `round` the job's steps; `purges` the nodes' reports; `restore` erasing again.

mod model;
#[cfg(test)]
mod personal_data;
mod purges;
mod removals;
mod restore;
mod round;
mod rows;
#[cfg(test)]
mod tests;

use proto::{error::NodeError, level::Level};

pub use self::{
    model::{Command, Cursor, Erasure, Output, Removal, RemoveMessages},
    purges::{can_settle, is_purge_pending, last_erased, nodes_awaited, purge_owed_since},
    removals::GROUP_REMOVALS_MAX,
    restore::erase_again,
    round::Round,
    rows::{of_user, page, removals, row_prefix},
};
pub use crate::table::VISITED_ROWS_MAX as ROWS_MAX;
use crate::{Domain, Transaction, chat::apply_once};

/// The domain of erasures and removals.
pub struct Erasures;

impl Domain for Erasures {
    const TAG: u8 = 45;
    type Command = Command;
    type Output = Output;
    type Reject = NodeError;
    /// Somebody was erased, so the nodes owe a purge.
    type Event = ();

    fn level(_: &Command) -> Level {
        Level::RELEASE_0_4
    }

    fn apply(tx: &mut Transaction<'_>, command: Command) -> Result<Output, NodeError> {
        match command {
            Command::Erase { actor, user } => {
                return removals::erase(tx, actor, &user).map(Output::Erasure);
            }
            Command::RemoveMessages { actor, user, group } => {
                return removals::request(tx, &actor, user, group).map(Output::Removal);
            }
            Command::RemoveTraces { group, traces } => {
                removals::remove_traces(tx, group.as_ref(), traces);
            }
            Command::Finish { removals, from } => {
                return Ok(removals::finish(tx, removals, from).map_or(Output::Done, Output::GoOn));
            }
            Command::Purged { node, up_to } => purges::record(tx, node, up_to),
            Command::Settle { members } => purges::settle(tx, &members),
            Command::Once(request, command) => {
                return apply_once(tx, &request, |tx| Self::apply(tx, *command));
            }
        }
        Ok(Output::Done)
    }
}

//! Erasing a person, and removing all that a user wrote.
//!
//! A request queues a [`Removal`]. A job for each group, and one for the whole cluster, works off
//! all that wait in a [`Round`]: it scans chat's rows outside `apply`, submits what it finds, and
//! then has every domain erase the people ([`Domain::erase`]). They are `erased` then, and `purged`
//! once every member has reported a later compaction of its files.
//!
//! `state/registry/personal_data.txt` says of every table what it holds of a person.
//!
//! Codemap: `model` rows and commands; `rows` tables and queries; `removals` requests and their
//! ends; `round` the job's steps; `purges` the nodes' reports; `restore` erasing again.

mod model;
mod purges;
mod removals;
mod restore;
mod round;
mod rows;
#[cfg(test)]
mod tests;

use proto::error::NodeError;
use state_machine::{Domain, Growth, Transaction, erasure_table};
pub use state_machine::{
    erasure_table::{Erasure, of_user, purge_owed_since},
    table::VISITED_ROWS_MAX as ROWS_MAX,
};

pub use self::{
    model::{Cursor, ErasureCommand, Output, Removal, RemoveMessages},
    purges::{can_settle, is_purge_pending, last_erased, nodes_awaited},
    removals::GROUP_REMOVALS_MAX,
    restore::erase_again,
    round::Round,
    rows::{page, removals, row_prefix},
};
use crate::domain::apply_once;

/// The domain of erasures and removals.
pub struct Erasures;

impl Domain for Erasures {
    const TAG: u8 = erasure_table::TAG;
    const TRACE_NAME: &'static str = "state::erasures::Erasures";
    type Command = ErasureCommand;
    type Output = Output;
    type Reject = NodeError;
    /// Somebody was erased, so the nodes owe a purge.
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: ErasureCommand) -> Result<Output, NodeError> {
        match command {
            ErasureCommand::Erase { actor, user } => {
                return removals::erase(tx, actor, &user).map(Output::Erasure);
            }
            ErasureCommand::RemoveMessages { actor, user, group } => {
                return removals::request(tx, &actor, user, group).map(Output::Removal);
            }
            ErasureCommand::RemoveTraces { group, traces } => {
                removals::remove_traces(tx, group.as_ref(), traces);
            }
            ErasureCommand::Finish { removals, from } => {
                return Ok(removals::finish(tx, removals, from).map_or(Output::Done, Output::GoOn));
            }
            ErasureCommand::Purged { node, up_to } => purges::record(tx, node, up_to),
            ErasureCommand::Settle { members } => purges::settle(tx, &members),
            ErasureCommand::Once(request, command) => {
                return apply_once(tx, &request, |tx| Self::apply(tx, *command));
            }
        }
        Ok(Output::Done)
    }
}

impl Growth for ErasureCommand {
    fn adds_data(&self) -> bool {
        // It only deletes.
        false
    }
}

//! Erasing people again in the rows of an older backup, before any node starts from them.

use alloc::sync::Arc;

use proto::{
    error::{ErrorCode, NodeError},
    im::UserId,
    level::Rule,
    store::{Batch, View},
    time::LogTime,
};
use state_machine::{Domain as _, Registry, State, Transaction};

use super::{ErasureCommand, Erasures, Round};
use crate::{ChatRows, model::Actor};

/// Adds to `batch` the changes that erase `people` in the rows of a backup, whose log time is `at`.
/// An id that the backup does not know yet is kept from being given out.
///
/// This runs at the level of [`Rule::Erasure`], whatever the backup's level: the rows that it
/// adds are in tables which lower levels do not read.
///
/// # Errors
/// The rows are damaged.
pub fn erase_again(
    domains: Registry,
    rows: &dyn View,
    at: LogTime,
    people: &[UserId],
    mut batch: Batch,
) -> Result<Batch, NodeError> {
    if people.is_empty() {
        return Ok(batch);
    }
    let damaged = |_| NodeError::new(ErrorCode::Internal, "the rows of rooms cannot be read");
    let mut state = Arc::new(State::read(rows).map_err(damaged)?);
    let mut tx = Transaction::new(domains, rows, at, Rule::Erasure.level(), &mut state, &mut batch);

    for user in people {
        if ChatRows(&tx).account(user).is_none() {
            crate::retire_id(user, at, tx.batch);
        }
        let actor = Actor::Backend { user: None };
        Erasures::apply(&mut tx, ErasureCommand::Erase { actor, user: user.clone() })?;
    }

    let mut next = None;
    while let Some(mut round) = next.or_else(|| Round::begin(&tx, None)) {
        next = match round.step(&tx, tx.level) {
            Some(command) => round.on_applied(&command, Erasures::apply(&mut tx, command.clone())?),
            None => Some(round),
        };
    }
    Ok(batch)
}

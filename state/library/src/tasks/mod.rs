//! Tasks of the media library, their callbacks, templates and orchestrations.
//!
//! A task's status is replaced by compare-and-set on its version, together with its results in the
//! library, its events and its callbacks. The rules for the next status are in `media-tasks`. The
//! lease of a step is part of the status, so a node that has lost one cannot commit results.
//!
//! Codemap: `model` rows and commands; `records` tasks; `callbacks`; `definitions` templates and
//! orchestrations; `watches` what triggers have seen; `counts` the counters behind limits.

mod callbacks;
mod counts;
mod definitions;
mod model;
mod records;
#[cfg(test)]
mod tests;
mod watches;

use alloc::{vec, vec::Vec};

use proto::{error::NodeError, level::Level};
use state_machine::{Domain, Growth, Tick, Transaction, application_sweep::Sweep};

pub use self::{
    callbacks::{CALLBACKS_OF_KEY_MAX, CallbackDelivery, callback, queued_callbacks},
    definitions::{DEFINITIONS_OF_KIND_MAX, definition, definitions, has_definitions, last_number},
    model::{
        Callback, Definition, Document, Folder, Mark, NewTask, Notice, QueuedCallback, Status,
        TaskCommand, TaskEvent, TaskRecord, Update, Watch,
    },
    records::{KEEP_FOR, OPEN_TASKS_OF_KEY_MAX, listed, open_tasks, task},
    watches::{FolderWatch, mark, marks},
};

/// The domain.
pub struct Tasks;

impl Domain for Tasks {
    const TAG: u8 = 16;
    const TRACE_NAME: &'static str = "state::tasks::Tasks";
    type Command = TaskCommand;
    /// Whether the command took effect; `false`: it exists already, or its version is outdated.
    type Output = bool;
    type Reject = NodeError;
    type Event = TaskEvent;

    fn level(command: &TaskCommand) -> Level {
        let TaskCommand::Update(update) = command else { return Level::FLOOR };
        let Some(change) = &update.library else { return Level::FLOOR };
        change.level()
    }

    fn apply(tx: &mut Transaction<'_>, command: TaskCommand) -> Result<bool, NodeError> {
        match command {
            TaskCommand::Create(task) => records::create(tx, *task),
            TaskCommand::Update(update) => records::update(tx, *update),
            TaskCommand::CallBack(callback) => callbacks::queue(tx, *callback),
            TaskCommand::CallbackEnded { id } => Ok(callbacks::remove(tx, &id)),
            TaskCommand::Define(definition) => definitions::put(tx, *definition),
            TaskCommand::Undefine { library, kind, number } => {
                Ok(definitions::remove(tx, &library, &kind, number))
            }
            TaskCommand::Mark { watch, put, forget } => {
                Ok(watches::change(tx, watch, &put, &forget))
            }
            TaskCommand::Expire => {
                records::expire(tx);
                watches::sweep(tx);
                Ok(true)
            }
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<TaskCommand> {
        let is_due = records::has_expired(tick.rows, tick.now) || watches::has_retired(tick.rows);
        if is_due { vec![TaskCommand::Expire] } else { Vec::new() }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        records::sweep(tx, sweep);
        definitions::sweep(tx, sweep);
        callbacks::sweep(tx, sweep);
    }
}

impl Growth for TaskCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Create(_) | Self::Define(_) => true,
            Self::Update(_)
            | Self::CallBack(_)
            | Self::CallbackEnded { .. }
            | Self::Undefine { .. }
            | Self::Mark { .. }
            | Self::Expire => false,
        }
    }
}

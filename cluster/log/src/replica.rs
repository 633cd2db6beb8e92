//! The state machine as the apply thread runs it.

use std::sync::Arc;

use parking_lot::Mutex;
use proto::{
    level::Level,
    store::{Batch, View},
    time::LogTime,
};
use state_machine::{Applied, Machine, Registry, RestoreError, State, Unreadable};

/// A snapshot of the state, numbered so that readers never step back.
#[derive(Clone, Debug, Default)]
pub(crate) struct Versioned {
    pub(crate) version: u64,
    pub(crate) state: Arc<State>,
}

/// This node's only copy of the replicated state.
#[derive(Debug)]
pub struct Replica {
    pub(crate) machine: Machine,
    version: u64,
    pub(crate) latest: Arc<Mutex<Versioned>>,
}

/// The outcome of a command, on its way to the [`crate::Dispatcher`].
#[derive(Debug)]
pub struct Outcome {
    pub(crate) applied: Applied,
    pub(crate) version: u64,
}

impl Replica {
    /// An empty replica of these domains.
    #[must_use]
    pub fn new(domains: Registry) -> Self {
        Self { machine: Machine::new(domains), version: 0, latest: Arc::default() }
    }

    /// Loads the state, at startup or after a snapshot replaced the rows.
    ///
    /// # Errors
    /// A row is damaged, or was written by a later program.
    pub fn restore(&mut self, rows: &dyn View) -> Result<(), RestoreError> {
        self.machine = Machine::restore(self.machine.domains(), rows)?;
        self.publish();
        Ok(())
    }

    /// Applies a committed command.
    ///
    /// # Errors
    /// It cannot be read whole: the node must stop.
    pub fn apply(
        &mut self,
        rows: &dyn View,
        at: LogTime,
        level: Level,
        command: &[u8],
        batch: &mut Batch,
    ) -> Result<Outcome, Unreadable> {
        let applied = self.machine.apply(rows, at, level, command, batch)?;
        if applied.state.is_some() {
            self.publish();
        }
        Ok(Outcome { applied, version: self.version })
    }

    fn publish(&mut self) {
        self.version += 1;
        let state = Arc::clone(self.machine.state());
        *self.latest.lock() = Versioned { version: self.version, state };
    }
}

//! The sweep, which removes the rows of an application that is being deleted.
//!
//! Few tables have an index by application. So a *pass* shows the rows of every table that can have
//! one of its names to that table's domain ([`Domain::sweep`]), which removes the application's by
//! its usual code. Each such table is a *step* of the pass. One command does a bounded part of it,
//! and returns the cursor of the next.
//!
//! Removing a row can write others, and some rows go only when the leader or a node has reacted.
//! So the job [`DeleteApplication`](crate::applications::DeleteApplication) repeats passes, and **a
//! whole pass that finds nothing** is its proof. Groups, accounts and the files of recordings are
//! not swept: that job deletes them.

use alloc::vec::Vec;

use proto::{
    application::ApplicationState,
    error::{ErrorCode, NodeError},
    id::ApplicationName,
    store::{Direction, ScanControl, View as _, after_prefix},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{Domain, Growth, Table, Transaction, table};

/// About how many rows one command reads or removes. Other customers' commands wait meanwhile.
pub const SWEPT_ROWS_MAX: usize = 512;
/// What a row counts that is removed with its indexes and counters.
pub const ROWS_EACH: usize = 4;

/// Does the next part of a pass. It is harmless when it is applied twice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SweepCommand {
    pub application: ApplicationName,
    /// The default begins a pass.
    pub from: SweepCursor,
}

/// A place in a pass.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SweepCursor {
    /// Counts the steps of all domains.
    step: u32,
    /// The whole key of the next row.
    key: Vec<u8>,
}

/// What a [`SweepCommand`] did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SweepOutcome {
    /// The [`Domain::TRACE_NAME`] of a domain that had rows of the application.
    pub found_in: Option<&'static str>,
    /// `None`: the pass is over.
    pub next: Option<SweepCursor>,
}

/// The domain of sweeps. It has no rows of its own.
pub struct ApplicationSweeps;

impl Domain for ApplicationSweeps {
    const TAG: u8 = 80;
    const TRACE_NAME: &'static str = "state::application_sweep::ApplicationSweeps";
    type Command = SweepCommand;
    type Output = SweepOutcome;
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: SweepCommand) -> Result<SweepOutcome, NodeError> {
        let SweepCommand { application, from } = command;
        let known = tx.state().applications.get(application.as_str());
        if known.is_none_or(|known| known.administration.state != ApplicationState::Deleting) {
            let message = "the application is not being deleted";
            return Err(NodeError::new(ErrorCode::PreconditionFailed, message));
        }

        let mut sweep = Sweep {
            application: &application,
            from,
            step: 0,
            rows_left: SWEPT_ROWS_MAX,
            domain: "",
            outcome: SweepOutcome { found_in: None, next: None },
        };
        for domain in tx.domains {
            sweep.domain = domain.trace_name;
            (domain.sweep)(tx, &mut sweep);
        }
        Ok(sweep.outcome)
    }
}

impl Growth for SweepCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// Is shown a row with the rest of its key. Returns 0 if the row is not the application's, and
/// otherwise about how many rows it has changed. From [`SWEPT_ROWS_MAX`] on, the next command shows
/// the row again, so a large thing can go in parts.
type Visitor<'a> = &'a mut dyn FnMut(&mut Transaction<'_>, &[u8], &[u8]) -> usize;

/// One command's part of a pass. A domain takes the same steps in every command, and those outside
/// that part do nothing.
pub struct Sweep<'a> {
    /// Whose rows are removed.
    pub application: &'a ApplicationName,
    from: SweepCursor,
    step: u32,
    rows_left: usize,
    domain: &'static str,
    outcome: SweepOutcome,
}

impl Sweep<'_> {
    /// A step that calls `remove` for the rows of a table whose `name` the application owns.
    pub fn remove_owned<V: Serialize + DeserializeOwned>(
        &mut self,
        tx: &mut Transaction<'_>,
        table: &Table<V>,
        name: fn(&V) -> &str,
        remove: fn(&mut Transaction<'_>, &[u8], V),
    ) {
        let application = self.application;
        self.visit(tx, table, |tx, key, row| {
            if !application.owns(name(&row)) {
                return 0;
            }
            remove(tx, key, row);
            ROWS_EACH
        });
    }

    /// A step that shows all rows of a table with their keys. `visit` returns 0 for a row that is
    /// not the application's, and otherwise about how many rows it has changed. From
    /// [`SWEPT_ROWS_MAX`] on, the next command shows the row again.
    pub fn visit<V: Serialize + DeserializeOwned>(
        &mut self,
        tx: &mut Transaction<'_>,
        table: &Table<V>,
        mut visit: impl FnMut(&mut Transaction<'_>, &[u8], V) -> usize,
    ) {
        self.visit_bytes(tx, &table.prefix(), &mut |tx, key, row| {
            visit(tx, key, table::decode(row))
        });
    }

    /// As [`Self::visit`], for the rows whose keys begin with `prefix`.
    pub fn visit_bytes(&mut self, tx: &mut Transaction<'_>, prefix: &[u8], visit: Visitor<'_>) {
        self.step += 1;
        let step = self.step;
        if step < self.from.step || self.outcome.next.is_some() {
            return;
        }

        let start = if step == self.from.step { prefix.max(&self.from.key) } else { prefix };
        // One more is the cursor.
        for key in keys_from(tx, prefix, start, self.rows_left + 1) {
            if self.rows_left == 0 {
                self.outcome.next = Some(SweepCursor { step, key });
                return;
            }

            // It may have gone with an earlier row.
            let rest = key.get(prefix.len()..).unwrap_or_default();
            let changed = tx.get(&key).map_or(0, |row| visit(tx, rest, &row));
            self.rows_left = self.rows_left.saturating_sub(changed.max(1));
            if changed > 0 {
                self.outcome.found_in = Some(self.domain);
            }
            if changed >= SWEPT_ROWS_MAX {
                self.outcome.next = Some(SweepCursor { step, key });
                return;
            }
        }
    }
}

/// The first text of a key: all of it, or what [`key`](crate::key) has put first.
#[must_use]
pub fn first_text(key: &[u8]) -> &str {
    let first = key.split(|byte| *byte == 0xff).next().unwrap_or_default();
    str::from_utf8(first).unwrap_or_default()
}

fn keys_from(tx: &Transaction<'_>, prefix: &[u8], start: &[u8], limit: usize) -> Vec<Vec<u8>> {
    let (mut keys, end) = (Vec::new(), after_prefix(prefix));
    if start < end.as_slice() {
        tx.scan(start, &end, Direction::Up, &mut |key, _| {
            keys.push(key.to_vec());
            if keys.len() < limit { ScanControl::Continue } else { ScanControl::Stop }
        });
    }
    keys
}

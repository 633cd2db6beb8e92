//! The last backup that was stored. Only the command that made it knows, so it reports it.

use proto::{error::NodeError, level::Level, store::View, time::LogTime};
use serde::{Deserialize, Serialize};

use crate::{Domain, Table, Transaction};

/// One row.
const LAST: Table<StoredBackup> = Table::of::<Backups>(0);

/// A whole backup, which a leader has confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredBackup {
    /// When it was reported, by the wall clock: monitoring compares it with its own.
    pub at: LogTime,
    /// The last log entry in it.
    pub index: u64,
}

/// A command about backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Remembers a backup, unless one that goes further is known.
    Record(StoredBackup),
}

/// The domain of backups.
pub struct Backups;

impl Domain for Backups {
    const TAG: u8 = 36;
    type Command = Command;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn level(_: &Command) -> Level {
        Level::RELEASE_0_4
    }

    fn apply(tx: &mut Transaction<'_>, command: Command) -> Result<(), NodeError> {
        let Command::Record(backup) = command;
        if tx.state().last_backup.is_none_or(|last| last.index <= backup.index) {
            LAST.put(tx, &[], &backup);
            tx.state_mut().last_backup = Some(backup);
        }
        Ok(())
    }
}

pub(crate) fn last(rows: &dyn View) -> Option<StoredBackup> {
    LAST.get(rows, &[])
}

#[cfg(test)]
mod tests {
    use super::{Backups, Command, LogTime, StoredBackup};
    use crate::{State, tests::Replica};

    #[test]
    fn the_backup_that_goes_furthest_is_remembered_over_a_restart() {
        let mut replica = Replica::default();
        let backups = [(1, 10), (2, 30), (3, 20)];
        let backups = backups.map(|(at, index)| StoredBackup { at: LogTime(at), index });
        for backup in backups {
            replica.apply::<Backups>(&Command::Record(backup)).unwrap();
        }
        assert_eq!(State::read(&replica.rows).unwrap().last_backup, Some(backups[1]));
    }
}

//! The backups that were stored, and where. Only the command that made one knows, so it reports it.
//! Also the mark of a trial restore.

mod locations;

use alloc::{string::String, vec::Vec};

use proto::{
    error::NodeError,
    store::{Batch, View},
};
use serde::{Deserialize, Serialize};
pub use state_machine::backup_table::StoredBackup;
use state_machine::{
    Domain, Growth, Table, Transaction, backup_table, backup_table::LAST, table::encode,
};

pub use self::locations::{BackupLocation, LocatedBackup, failed_jobs, locations};

/// The newest backups, by index and sum.
const RECORDED: Table<BackupMark> = Table::of::<Backups>(1);
/// Hourly backups to one location leave room for a monthly one to another.
const RECORDED_MAX: usize = 1_024;

/// One row, in the trial of a restore. No command writes it, so it needs no level.
const TRIAL: Table<bool> = Table::of::<Backups>(3);

/// What the keys of the rows begin with that [`has_recorded`] reads.
pub const RECORDED_PREFIX: [u8; 3] = RECORDED.prefix();

/// Tells a backup from those of a clone, whose log may be just as long.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupMark {
    /// The last log entry in it.
    pub index: u64,
    /// The sum over its rows.
    pub sum: u64,
}

impl BackupMark {
    fn key(self) -> Vec<u8> {
        [self.index, self.sum].map(u64::to_be_bytes).concat()
    }
}

/// A command about backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupCommand {
    /// Remembers a backup, unless one that goes further is known.
    Record {
        /// Its time and its last entry.
        backup: StoredBackup,
        /// The sum over its rows.
        sum: u64,
        /// Only then is it the last backup.
        is_whole: bool,
    },
    /// Remembers a good backup as the last one of its location.
    RecordLocation(LocatedBackup),
    /// Expects no more backups in a location.
    ForgetLocation {
        /// Its path or URL.
        name: String,
        /// `None`: on every host.
        host: Option<String>,
    },
    /// Remembers that a backup of a job has failed.
    RecordFailure {
        /// As [`BackupLocation::name`].
        name: String,
        /// As [`BackupLocation::host`].
        host: Option<String>,
    },
}

/// The domain of backups.
pub struct Backups;

impl Domain for Backups {
    const TAG: u8 = backup_table::TAG;
    const TRACE_NAME: &'static str = "state::backups::Backups";
    type Command = BackupCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: BackupCommand) -> Result<(), NodeError> {
        match command {
            BackupCommand::Record { backup, sum, is_whole } => record(tx, backup, sum, is_whole),
            BackupCommand::RecordLocation(located) => locations::record(tx, located),
            BackupCommand::RecordFailure { name, host } => {
                locations::record_failure(tx, &name, host.as_deref());
            }
            BackupCommand::ForgetLocation { name, host } => {
                locations::forget(tx, &name, host.as_deref());
            }
        }
        Ok(())
    }
}

fn record(tx: &mut Transaction<'_>, backup: StoredBackup, sum: u64, is_whole: bool) {
    let mark = BackupMark { index: backup.index, sum };
    RECORDED.put(tx, &mark.key(), &mark);
    let recorded = RECORDED.list(tx, &[], RECORDED_MAX + 1);
    if let Some(oldest) = recorded.first().filter(|_| recorded.len() > RECORDED_MAX) {
        RECORDED.remove(tx, &oldest.key());
    }

    if is_whole && tx.state().last_backup.is_none_or(|last| last.index <= backup.index) {
        LAST.put(tx, &[], &backup);
        tx.state_mut().last_backup = Some(backup);
    }
}

impl Growth for BackupCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// Whether a backup is part of this history, or too old to tell.
#[must_use]
pub fn has_recorded(rows: &dyn View, backup: BackupMark) -> bool {
    let recorded = RECORDED.list(rows, &[], RECORDED_MAX);
    let is_forgotten =
        recorded.len() == RECORDED_MAX && recorded.iter().all(|kept| kept.index > backup.index);
    is_forgotten || recorded.contains(&backup)
}

/// What a restore changes in a backup's rows. The new cluster has stored nothing in the old one's
/// locations, and is a trial only if this restore is one.
pub fn amend_for_restore(rows: &dyn View, is_trial: bool, batch: &mut Batch) {
    locations::row_keys(rows).for_each(|key| batch.remove(key));
    if is_trial {
        batch.put(TRIAL.prefix().to_vec(), encode(&true));
    } else {
        batch.remove(TRIAL.prefix().to_vec());
    }
}

/// Whether these rows are those of a trial restore, whose nodes must reach nobody outside.
#[must_use]
pub fn is_trial(rows: &dyn View) -> bool {
    TRIAL.get(rows, &[]).is_some()
}

#[cfg(test)]
mod tests {
    use proto::time::LogTime;
    use state_machine::{State, testing::Replica};
    use state_registry::DOMAINS;

    use super::{
        BackupCommand, BackupMark, Backups, Batch, LocatedBackup, RECORDED_MAX, StoredBackup,
        amend_for_restore, failed_jobs, has_recorded, is_trial, locations,
    };

    #[test]
    fn each_restore_decides_whether_it_is_a_trial_and_knows_no_location() {
        let mut replica = Replica::new(DOMAINS);
        let located = LocatedBackup {
            name: "/backup".into(),
            host: None,
            former_host: None,
            backup: StoredBackup { at: LogTime(1), index: 1 },
            sum: 7,
            has_retention: true,
        };
        replica.apply::<Backups>(&BackupCommand::RecordLocation(located)).unwrap();
        let failure = BackupCommand::RecordFailure { name: "/far".into(), host: None };
        replica.apply::<Backups>(&failure).unwrap();

        for trial in [true, false] {
            let mut batch = Batch::new();
            amend_for_restore(&replica.rows, trial, &mut batch);
            replica.rows.write(batch);
            assert_eq!((is_trial(&replica.rows), locations(&replica.rows).len()), (trial, 0));
            assert!(failed_jobs(&replica.rows).is_empty());
        }
    }

    #[test]
    fn the_backup_that_goes_furthest_is_remembered_over_a_restart() {
        let mut replica = Replica::new(DOMAINS);
        let backups = [(1, 10), (2, 30), (3, 20)];
        let backups = backups.map(|(at, index)| StoredBackup { at: LogTime(at), index });
        for backup in backups {
            replica
                .apply::<Backups>(&BackupCommand::Record { backup, sum: 7, is_whole: true })
                .unwrap();
        }
        let backup = StoredBackup { at: LogTime(4), index: 40 };
        replica
            .apply::<Backups>(&BackupCommand::Record { backup, sum: 7, is_whole: false })
            .unwrap();
        assert_eq!(State::read(&replica.rows).unwrap().last_backup, Some(backups[1]));
    }

    #[test]
    fn a_later_backup_does_not_stand_for_one_that_a_copy_of_the_cluster_has_made() {
        let mut replica = Replica::new(DOMAINS);
        let record = |replica: &mut Replica, index| {
            let backup = StoredBackup { at: LogTime(1), index };
            replica
                .apply::<Backups>(&BackupCommand::Record { backup, sum: 7, is_whole: true })
                .unwrap();
        };
        record(&mut replica, 10);
        record(&mut replica, 30);
        let knows =
            |replica: &Replica, index| has_recorded(&replica.rows, BackupMark { index, sum: 7 });
        let recorded = [5, 10, 20, 30, 40].map(|index| knows(&replica, index));
        assert_eq!(recorded, [false, true, false, true, false]);
        assert!(!has_recorded(&replica.rows, BackupMark { index: 30, sum: 8 }));

        (100..).take(RECORDED_MAX).for_each(|index| record(&mut replica, index));
        assert!(knows(&replica, 20) && !knows(&replica, 5_000));
    }
}

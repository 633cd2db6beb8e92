//! The places that backups go to, each with its last success and its rhythm.

use alloc::{string::String, vec::Vec};

use proto::{store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction, table::key};

use super::{Backups, StoredBackup};

/// By name and machine.
const LOCATIONS: Table<BackupLocation> = Table::of::<Backups>(2);
/// The names of locations whose job has failed before it was known, until a backup there is good.
const FAILED_JOBS: Table<String> = Table::of::<Backups>(4);
/// A script may use a new folder each night. Those are forgotten first.
const LOCATIONS_MAX: usize = 64;
/// The pauses between backups that tell a location's rhythm.
const PAUSES_MAX: usize = 7;
/// A nightly job may be half a day late, and no job is expected sooner.
const OVERDUE_AFTER_MIN_MS: u64 = 36 * 3_600_000;

/// A folder, or a prefix in a bucket, that has had a good backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupLocation {
    /// Its absolute path, or its URL.
    pub name: String,
    /// The machine on which that path means this folder, or the store that has the bucket. `None`:
    /// it was reached from several.
    pub host: Option<String>,
    /// Its last good backup.
    pub last: StoredBackup,
    /// The sum over that backup's rows.
    pub sum: u64,
    /// Whether more backups are expected: it has had several, or one with a retention.
    pub is_recurring: bool,
    /// Whether an attempt has failed since its last good backup.
    pub has_failed: bool,
    /// The times between its latest backups, the oldest first.
    pauses_ms: Vec<u64>,
}

/// A good backup in a location.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocatedBackup {
    /// As [`BackupLocation::name`].
    pub name: String,
    /// As [`BackupLocation::host`].
    pub host: Option<String>,
    /// The host under which the location was known so far, if that is another.
    pub former_host: Option<String>,
    /// Its time and its last entry.
    pub backup: StoredBackup,
    /// The sum over its rows.
    pub sum: u64,
    /// Whether its command deletes older backups.
    pub has_retention: bool,
}

impl BackupLocation {
    /// When its backups count as stopped: after one and a half of its usual pauses. `None`: no
    /// further one is expected.
    #[must_use]
    pub fn overdue_at(&self) -> Option<LogTime> {
        // The median, which neither an outage nor a backup by hand moves.
        let mut pauses_ms = self.pauses_ms.clone();
        pauses_ms.sort_unstable();
        let usual_ms = pauses_ms.get(pauses_ms.len() / 2).copied().unwrap_or(0);

        let patience_ms = usual_ms.saturating_add(usual_ms / 2).max(OVERDUE_AFTER_MIN_MS);
        self.is_recurring.then_some(LogTime(self.last.at.0.saturating_add(patience_ms)))
    }

    /// Whether it has this name, and this host if one is given.
    #[must_use]
    pub fn is_named(&self, name: &str, host: Option<&str>) -> bool {
        self.name == name && host.is_none_or(|host| self.host.as_deref() == Some(host))
    }

    fn key(&self) -> Vec<u8> {
        key_of(&self.name, self.host.as_deref())
    }
}

/// All known locations, by name.
#[must_use]
pub fn locations(rows: &dyn View) -> Vec<BackupLocation> {
    LOCATIONS.list(rows, &[], LOCATIONS_MAX)
}

/// The names of the locations where a job has failed and never worked.
#[must_use]
pub fn failed_jobs(rows: &dyn View) -> Vec<String> {
    FAILED_JOBS.list(rows, &[], LOCATIONS_MAX)
}

/// The keys of the rows of both.
pub(super) fn row_keys(rows: &dyn View) -> impl Iterator<Item = Vec<u8>> {
    let known = locations(rows).into_iter().map(|known| (LOCATIONS.prefix(), known.key()));
    let failed = failed_jobs(rows).into_iter().map(|name| (FAILED_JOBS.prefix(), key(&[&name])));
    known.chain(failed).map(|(prefix, key)| [&prefix[..], &key].concat())
}

pub(super) fn record(tx: &mut Transaction<'_>, located: LocatedBackup) {
    let LocatedBackup { name, host, former_host, backup, sum, has_retention } = located;
    let former_key = key_of(&name, former_host.as_deref().or(host.as_deref()));
    let former = LOCATIONS.get(tx, &former_key);
    LOCATIONS.remove(tx, &former_key);
    FAILED_JOBS.remove(tx, &key(&[&name]));

    let is_recurring = has_retention || former.is_some();
    let pauses_ms = former.map_or_else(Vec::new, |mut former| {
        former.pauses_ms.push(backup.at.0.saturating_sub(former.last.at.0));
        former.pauses_ms.split_off(former.pauses_ms.len().saturating_sub(PAUSES_MAX))
    });

    let others = locations(tx);
    let least_needed = others.iter().min_by_key(|other| (other.is_recurring, other.last.at));
    if let Some(evicted) = least_needed.filter(|_| others.len() == LOCATIONS_MAX) {
        LOCATIONS.remove(tx, &evicted.key());
    }

    let last = backup;
    let has_failed = false;
    let location = BackupLocation { name, host, last, sum, is_recurring, has_failed, pauses_ms };
    LOCATIONS.put(tx, &location.key(), &location);
}

/// Notes a failed attempt of a job. Beyond the limit, the health has findings enough.
pub(super) fn record_failure(tx: &mut Transaction<'_>, name: &str, host: Option<&str>) {
    if let Some(known) = LOCATIONS.get(tx, &key_of(name, host)).filter(|known| known.is_recurring) {
        LOCATIONS.put(tx, &known.key(), &BackupLocation { has_failed: true, ..known });
    } else if failed_jobs(tx).len() < LOCATIONS_MAX {
        FAILED_JOBS.put(tx, &key(&[name]), &name.into());
    }
}

/// Forgets the locations of a name, on all hosts or on one.
pub(super) fn forget(tx: &mut Transaction<'_>, name: &str, host: Option<&str>) {
    FAILED_JOBS.remove(tx, &key(&[name]));
    for known in locations(tx) {
        if known.is_named(name, host) {
            LOCATIONS.remove(tx, &known.key());
        }
    }
}

fn key_of(name: &str, host: Option<&str>) -> Vec<u8> {
    key(&[name, host.unwrap_or_default()])
}

#[cfg(test)]
mod tests {
    use alloc::{format, vec::Vec};

    use proto::time::LogTime;
    use state_machine::testing::Replica;
    use state_registry::DOMAINS;

    use super::{LOCATIONS_MAX, LocatedBackup, failed_jobs, locations};
    use crate::backups::{BackupCommand, Backups, StoredBackup};

    const HOUR_MS: u64 = 3_600_000;

    fn backup(name: &str, hour: u64) -> LocatedBackup {
        LocatedBackup {
            name: name.into(),
            host: Some("one".into()),
            former_host: None,
            backup: StoredBackup { at: LogTime(hour * HOUR_MS), index: hour },
            sum: 7,
            has_retention: false,
        }
    }

    fn after(backups: impl IntoIterator<Item = LocatedBackup>) -> Replica {
        let mut replica = Replica::new(DOMAINS);
        for located in backups {
            replica.apply::<Backups>(&BackupCommand::RecordLocation(located)).unwrap();
        }
        replica
    }

    #[test]
    fn a_location_is_overdue_by_its_own_rhythm_and_a_single_backup_never() {
        let overdue_after = |hours: &[u64]| {
            let replica = after(hours.iter().map(|hour| backup("/a", *hour)));
            let at = locations(&replica.rows)[0].overdue_at()?;
            Some(at.0 / HOUR_MS - hours.last()?)
        };
        assert_eq!(overdue_after(&[0]), None);
        assert_eq!(overdue_after(&[0, 1, 2]), Some(36));
        assert_eq!(overdue_after(&[0, 24, 48, 480]), Some(36), "nightly, with an outage");
        assert_eq!(overdue_after(&[0, 168, 336, 337]), Some(252), "weekly, and one by hand");

        let kept = after([LocatedBackup { has_retention: true, ..backup("/a", 0) }]);
        assert_eq!(locations(&kept.rows)[0].overdue_at(), Some(LogTime(36 * HOUR_MS)));
    }

    #[test]
    fn a_path_is_one_location_on_each_host_until_it_proves_to_be_shared_or_is_forgotten() {
        let on = |host: &str| LocatedBackup { host: Some(host.into()), ..backup("/a", 1) };
        let shared = LocatedBackup { host: None, former_host: Some("two".into()), ..on("") };
        let mut replica = after([on("one"), on("two"), on("three"), shared]);
        let forget = BackupCommand::ForgetLocation { name: "/a".into(), host: Some("one".into()) };
        replica.apply::<Backups>(&forget).unwrap();

        let hosts: Vec<_> = locations(&replica.rows).into_iter().map(|it| it.host).collect();
        assert_eq!(hosts, [Some("three".into()), None]);
    }

    #[test]
    fn a_failure_marks_any_location_until_its_next_good_backup() {
        let mut replica = after([backup("/a", 0), backup("/a", 1), backup("/once", 1)]);
        let failed = |replica: &Replica| -> Vec<_> {
            let failed = locations(&replica.rows).into_iter().filter(|known| known.has_failed);
            failed.map(|known| known.name).collect()
        };
        for name in ["/a", "/once", "/unknown"] {
            let failure =
                BackupCommand::RecordFailure { name: name.into(), host: Some("one".into()) };
            replica.apply::<Backups>(&failure).unwrap();
        }
        assert_eq!(failed(&replica), ["/a"]);
        assert_eq!(failed_jobs(&replica.rows), ["/once", "/unknown"]);

        for name in ["/a", "/once", "/unknown"] {
            replica.apply::<Backups>(&BackupCommand::RecordLocation(backup(name, 2))).unwrap();
        }
        assert!(failed(&replica).is_empty() && failed_jobs(&replica.rows).is_empty());
    }

    #[test]
    fn folders_that_are_used_once_do_not_push_a_recurring_location_out() {
        let dated = (2..200).map(|hour| backup(&format!("/dated/{hour}"), hour));
        let replica = after([backup("/a", 0), backup("/a", 1)].into_iter().chain(dated));
        let known = locations(&replica.rows);
        assert_eq!((known.len(), known[0].name.as_str()), (LOCATIONS_MAX, "/a"));
        assert!(known.iter().any(|location| location.name == "/dated/199"));
    }
}

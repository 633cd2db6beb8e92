//! Whose a backup is and how new, and so which backup may follow which. Pure.

use std::{collections::BTreeMap, fmt};

use cluster_raft::BackupSummary;
use serde::{Deserialize, Serialize};
use state_cluster::backups::BackupMark;

/// A point in the history of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Position {
    /// The cluster's id; `None` in a backup from before the cluster had one.
    pub(super) cluster: Option<String>,
    /// The clusters that it descends from, with the last entry of the backup that was restored.
    restored_from: BTreeMap<String, u64>,
    /// The last entry of the log.
    pub(super) index: u64,
    /// The sum over the rows, in hexadecimal.
    pub(super) sum: String,
}

/// Why a backup does not continue an earlier one.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Break {
    /// It ends before the earlier one.
    Behind,
    /// Its cluster was restored from another backup of the earlier one's, which ends at this entry.
    Forked(u64),
    OtherCluster,
}

impl Position {
    pub(super) fn of(summary: &BackupSummary) -> Self {
        let origins = summary.identity.iter().flat_map(|identity| &identity.origins);
        Self {
            cluster: summary.identity.as_ref().map(|identity| identity.id.to_string()),
            restored_from: origins.map(|from| (from.cluster.to_string(), from.index)).collect(),
            index: summary.index.unwrap_or(0),
            sum: format!("{:016x}", summary.sum),
        }
    }

    /// Checks that this may follow `earlier` as the newest backup of a location.
    pub(super) fn continues(&self, earlier: &Self) -> Result<(), Break> {
        // The original still runs, so `earlier` is of a trial restore, which must not lock it out.
        if let Some(fork) = self.cluster.as_ref().and_then(|own| earlier.restored_from.get(own)) {
            return if self.index < *fork { Err(Break::Behind) } else { Ok(()) };
        }

        // A backup without an id can be told from another cluster's only by its index.
        if let Some(owner) = earlier.cluster.as_ref().filter(|_| self.cluster != earlier.cluster) {
            let fork = *self.restored_from.get(owner).ok_or(Break::OtherCluster)?;
            if fork != earlier.index {
                return Err(Break::Forked(fork));
            }
        }
        if self.index < earlier.index { Err(Break::Behind) } else { Ok(()) }
    }

    /// Whether `other` is a backup of this very cluster. One without an id is from before it got
    /// its own, unless it was restored from a cluster that had one.
    pub(super) fn owns(&self, other: &Self) -> bool {
        self.cluster == other.cluster || (other.cluster.is_none() && !self.was_restored())
    }

    /// Whether `cluster` is this one, or one that it was restored from. `None` is a cluster without
    /// an id.
    pub(super) fn is_of(&self, cluster: Option<&str>) -> bool {
        self.cluster.as_deref() == cluster
            || cluster.is_some_and(|id| self.restored_from.contains_key(id))
    }

    /// What the cluster records of a backup at this position.
    pub(super) fn mark(&self) -> Option<BackupMark> {
        Some(BackupMark { index: self.index, sum: u64::from_str_radix(&self.sum, 16).ok()? })
    }

    pub(super) fn was_restored(&self) -> bool {
        !self.restored_from.is_empty()
    }

    /// Such as "cluster 5c1f…".
    pub(super) fn owner(&self) -> String {
        let without_id = || "a cluster without an id (below feature level 5)".to_owned();
        self.cluster.as_ref().map_or_else(without_id, |id| format!("cluster {id}"))
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, up to entry {}, sum {}", self.owner(), self.index, self.sum)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::{Break, Position};

    pub(in crate::backup) fn at(cluster: Option<&str>, index: u64) -> Position {
        let cluster = cluster.map(Into::into);
        Position { cluster, restored_from: [].into(), index, sum: "0".to_owned() }
    }

    #[test]
    fn only_the_same_cluster_or_one_restored_from_that_very_backup_goes_on() {
        let newest = at(Some("a"), 50);
        let restored =
            |fork| Position { restored_from: [("a".into(), fork)].into(), ..at(Some("b"), 90) };

        for (next, verdict) in [
            (at(Some("a"), 50), Ok(())),
            (at(Some("a"), 49), Err(Break::Behind)),
            (at(Some("b"), 90), Err(Break::OtherCluster)),
            (at(None, 90), Err(Break::OtherCluster)),
            (restored(50), Ok(())),
            (restored(40), Err(Break::Forked(40))),
        ] {
            assert_eq!(next.continues(&newest), verdict, "{next}");
        }
    }

    #[test]
    fn a_trial_restore_neither_owns_the_backups_of_the_original_nor_locks_it_out() {
        let trial = Position { restored_from: [("a".into(), 50)].into(), ..at(Some("b"), 90) };
        let original = at(Some("a"), 60);
        assert_eq!(original.continues(&trial), Ok(()));
        assert_eq!(at(Some("a"), 49).continues(&trial), Err(Break::Behind));

        assert!(!trial.owns(&original) && !trial.owns(&at(None, 9)));
        assert!(!original.owns(&trial) && original.owns(&at(None, 9)));
    }

    #[test]
    fn a_backup_without_an_id_is_followed_by_any_that_goes_as_far() {
        for cluster in [None, Some("a")] {
            assert_eq!(at(cluster, 50).continues(&at(None, 50)), Ok(()));
            assert_eq!(at(cluster, 49).continues(&at(None, 50)), Err(Break::Behind));
        }
    }
}

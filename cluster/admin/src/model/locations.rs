//! JSON bodies about the locations of backups.

use std::fmt;

use proto::time::LogTime;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_cluster::backups::BackupLocation;

use super::LastBackup;

/// The path of their routes.
pub(crate) const PATH: &str = "/v1/backup/locations";

/// The locations of backups.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "BackupLocationList")]
pub(crate) struct KnownLocations {
    pub(crate) locations: Vec<KnownLocation>,
}

/// A folder, or a prefix in a bucket, that has had a good backup.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "BackupLocation")]
pub(crate) struct KnownLocation {
    /// Its absolute path, or its `s3://` URL.
    pub(crate) name: String,
    /// The machine that has the folder, or the store that has the bucket. A location that was
    /// reached from several has none.
    pub(crate) host: Option<String>,
    pub(crate) last_backup: LastBackup,
    /// The sum over that backup's rows, in hexadecimal.
    pub(crate) sum: String,
    /// When its backups count as stopped, in milliseconds since the Unix epoch. A location that
    /// was used once, without `--keep`, has no such time.
    pub(crate) overdue_at: Option<u64>,
    /// Whether that time has passed.
    pub(crate) overdue: bool,
    /// Whether an attempt or a check has failed since the last good backup.
    pub(crate) failed: bool,
}

/// A good backup that the command has stored in a location.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(rename = "BackupLocationReport")]
pub(crate) struct LocationReport {
    /// The id of its cluster.
    pub(crate) cluster: String,
    /// The last log entry in it.
    pub(crate) index: u64,
    /// The sum over its rows, in hexadecimal.
    #[serde(default)]
    pub(crate) sum: String,
    /// The location's absolute path, or its `s3://` URL.
    pub(crate) name: String,
    /// The machine that has the folder, or the store that has the bucket.
    pub(crate) host: Option<String>,
    /// The host under which the location was known so far, if that is another.
    pub(crate) former_host: Option<String>,
    /// Whether the command deletes older backups, which shows that it is run again and again.
    #[serde(default)]
    pub(crate) has_retention: bool,
    /// An attempt has failed. The backup is the location's last good one, if it has any.
    #[serde(default)]
    pub(crate) failed: bool,
}

impl KnownLocation {
    pub(crate) fn new(location: BackupLocation, now: LogTime) -> Self {
        let overdue_at = location.overdue_at();
        let BackupLocation { name, host, last, sum, has_failed, .. } = location;
        Self {
            name,
            host,
            last_backup: LastBackup::new(last, now),
            sum: format!("{sum:016x}"),
            overdue_at: overdue_at.map(|at| at.0),
            overdue: overdue_at.is_some_and(|at| at < now),
            failed: has_failed,
        }
    }

    pub(crate) fn last_time(&self) -> String {
        state_machine::dates::rfc3339(LogTime(self.last_backup.at))
    }
}

impl fmt::Display for KnownLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        self.host.as_ref().map_or(Ok(()), |host| write!(f, " on {host}"))
    }
}

//! `/v1/backup/locations`: where backups go, and when each place had its last good one.

use std::{fmt, sync::Arc};

use axum::{
    Json,
    extract::{Query, State, rejection::QueryRejection},
    http::StatusCode,
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Content, Endpoint, Endpoints, Unread},
};
use proto::{error::NodeError, time::LogTime};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_cluster::backups::{self, BackupCommand, BackupLocation, Backups, LocatedBackup};

use crate::{
    Admin,
    api::{AdminApi, nodes::malformed, read_body},
    model::LastBackup,
};

pub(crate) const PATH: &str = "/v1/backup/locations";
/// Of a location's name or host: the longest path of Linux.
const NAME_BYTES_MAX: usize = 4_096;

const LIST: Endpoint<Caller> = Endpoint::get(
    PATH,
    Caller::NODE_ADMIN,
    "Returns the locations of backups that the cluster remembers, each with its last good backup.",
)
.returns(Content::json::<KnownLocations>());
const RECORD: Endpoint<Caller> = Endpoint::post(
    PATH,
    Caller::NODE_ADMIN,
    "Records a good backup as the last one of its location, or that an attempt there has failed.",
)
.accepts(Content::json::<LocationReport>());
const FORGET: Endpoint<Caller> = Endpoint::delete(
    PATH,
    Caller::NODE_ADMIN,
    "Forgets the location `name`, on all hosts or on `host`. No backup is deleted.",
)
.query(&["name", "host"]);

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

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ForgetQuery {
    name: String,
    host: Option<String>,
}

impl KnownLocation {
    fn new(location: BackupLocation, now: LogTime) -> Self {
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

impl Admin {
    /// A sentence for each location whose backups have stopped, or whose last one has failed.
    /// `None`: the cluster knows no location.
    pub(crate) async fn stopped_locations(&self) -> Result<Option<Vec<String>>, NodeError> {
        let known = self.known_locations().await?;
        let failed_jobs = self.log.read(backups::failed_jobs).await?;
        if known.is_empty() && failed_jobs.is_empty() {
            return Ok(None);
        }

        let stopped = known.into_iter().filter(|known| known.overdue || known.failed);
        let sentence = |known: KnownLocation| {
            let hours = known.last_backup.age_seconds / 3_600;
            let failure = if known.failed {
                ", and a later one has failed, or a check has found damage"
            } else {
                ""
            };
            format!("The last good backup to {known} was stored {hours} hours ago{failure}.")
        };
        let failures = failed_jobs.iter().map(|name| {
            format!("The backup job for {name} fails, or a check has found damage there.")
        });
        Ok(Some(stopped.map(sentence).chain(failures).collect()))
    }

    async fn known_locations(&self) -> Result<Vec<KnownLocation>, NodeError> {
        let now = self.cluster.now();
        let locations = self.log.read(backups::locations).await?;
        Ok(locations.into_iter().map(|location| KnownLocation::new(location, now)).collect())
    }
}

pub(crate) fn endpoints() -> Endpoints<AdminApi> {
    Endpoints::default().serve(LIST, list).serve(RECORD, record).serve(FORGET, forget)
}

async fn list(
    State(admin): State<Arc<Admin>>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Json<KnownLocations>, Error> {
    Ok(Json(KnownLocations { locations: admin.known_locations().await? }))
}

async fn record(
    State(admin): State<Arc<Admin>>,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let body = read_body(request.into_http()).await?;
    let LocationReport { cluster, index, sum, name, host, former_host, has_retention, failed } =
        serde_json::from_slice(&body).map_err(malformed)?;
    let texts =
        [("name", Some(&name)), ("host", host.as_ref()), ("formerHost", former_host.as_ref())];
    for (field, text) in texts {
        if text.is_some_and(|text| !(1..=NAME_BYTES_MAX).contains(&text.len())) {
            return Err(malformed(format!("{field}: 1 to {NAME_BYTES_MAX} bytes are expected")));
        }
    }

    let (backup, sum) = admin.verify_report(&cluster, index, &sum).await?;
    let command = if failed {
        // Finding: backupStopped.
        tracing::warn!(
            location = name,
            host,
            "a backup or its check has failed; its command says why"
        );
        BackupCommand::RecordFailure { name, host }
    } else {
        let located = LocatedBackup { name, host, former_host, backup, sum, has_retention };
        BackupCommand::RecordLocation(located)
    };
    admin.log.submit::<Backups>(&command).await.map_err(Error::from)?;
    Ok(StatusCode::NO_CONTENT)
}

async fn forget(
    State(admin): State<Arc<Admin>>,
    query: Result<Query<ForgetQuery>, QueryRejection>,
    _: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let Query(ForgetQuery { name, host }) = query.map_err(|error| malformed(error.body_text()))?;
    admin.log.linearizable().await?;

    let known = admin.log.read(backups::locations).await?;
    let has_failed = admin.log.read(backups::failed_jobs).await?.contains(&name);
    if !has_failed && !known.iter().any(|location| location.is_named(&name, host.as_deref())) {
        return Err(malformed(
            "name: the cluster knows no such location; `stoa backup --list` shows those that it does",
        ));
    }
    admin.log.submit::<Backups>(&BackupCommand::ForgetLocation { name, host }).await?;
    Ok(StatusCode::NO_CONTENT)
}

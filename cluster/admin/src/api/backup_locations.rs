//! `/v1/backup/locations`: where backups go, and when each place had its last good one.

use std::sync::Arc;

use axum::{
    Json,
    extract::{Query, State, rejection::QueryRejection},
    http::StatusCode,
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Content, Endpoint, Endpoints, Unread},
};
use serde::Deserialize;
use state_cluster::backups::{self, BackupCommand, Backups, LocatedBackup};

use super::{AdminApi, malformed, read_body};
use crate::{
    Admin,
    model::locations::{KnownLocations, LocationReport, PATH},
};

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

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ForgetQuery {
    name: String,
    host: Option<String>,
}

pub(super) fn endpoints() -> Endpoints<AdminApi> {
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

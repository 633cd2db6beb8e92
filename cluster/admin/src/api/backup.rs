//! `GET /v1/backup` and `POST /v1/backup/stored`: the rows of a backup, and the record of the last.

use std::{
    io::{self, Read as _, Seek as _},
    sync::{Arc, Weak},
};

use axum::{
    body::{Body, Bytes},
    extract::{Query, State, rejection::QueryRejection},
    http::StatusCode,
    response::{IntoResponse as _, Response},
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Content, Endpoint, Endpoints, Unread},
};
use cluster_store::Collection;
use platform_files::disk::WithinReserve;
use platform_runtime::{
    background::{PacedWriter, ScratchFile},
    spawn,
};
use proto::error::{ErrorCode, Retry};
use serde::Deserialize;
use state_cluster::backups::{BackupCommand, Backups, StoredBackup};

use super::{
    AdminApi,
    cancellation::{WhileAwaited, run_while_awaited},
    malformed, read_body, refused,
};
use crate::{
    Admin,
    model::{BackupReport, CONFIRMED_HEADER, RETRY_AFTER},
};

/// A backup leaves so much of the disk, which is a file of the log and as much again.
const KEPT_FOR_LOG_BYTES: u64 = 128 << 20;
/// Bytes of one piece.
const PIECE_BYTES: usize = 1 << 18;

const ROWS: Endpoint<Caller> = Endpoint::get(
    "/v1/backup",
    Caller::NODE_ADMIN,
    "Returns the database for a backup. The status is 503 if no leader confirms that the node has \
     every write. With `withoutLeader=true` the node answers in any case, and the header \
     `X-Stoa-Backup-Confirmed` is `true` or `false`.",
)
.query(&["withoutLeader"])
.returns(Content::Bytes("application/octet-stream"));
const RECORD: Endpoint<Caller> = Endpoint::post(
    "/v1/backup/stored",
    Caller::NODE_ADMIN,
    "Records a stored backup of this cluster as its last backup.",
)
.accepts(Content::json::<BackupReport>());

/// The query of a backup.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct BackupQuery {
    /// Sends the rows even if no leader confirms them.
    #[serde(default)]
    without_leader: bool,
}

pub(super) fn endpoints() -> Endpoints<AdminApi> {
    Endpoints::default()
        .serve(ROWS, rows)
        .serve(RECORD, record)
        .merge(super::backup_locations::endpoints())
}

impl Admin {
    /// Checks that a reported backup can be one of this cluster, and returns it with its sum.
    pub(crate) async fn verify_report(
        &self,
        cluster: &str,
        index: u64,
        sum: &str,
    ) -> Result<(StoredBackup, u64), Error> {
        let sum = if sum.is_empty() { Ok(0) } else { u64::from_str_radix(sum, 16) };
        let sum = sum.map_err(|_| malformed("sum: up to 16 hexadecimal digits are expected"))?;
        self.log.linearizable().await?;

        if self.cluster.identity().is_none_or(|identity| identity.id.to_string() != cluster) {
            return Err(malformed("cluster: this is not the id of this cluster"));
        }
        // An index from the future would hide every later backup.
        if self.cluster.status().last.is_none_or(|last| last < index) {
            return Err(malformed(format!("index: the log has no entry {index}")));
        }
        Ok((StoredBackup { at: self.cluster.now(), index }, sum))
    }

    /// Catches up with the leader. The error says why this node's rows may lack something.
    async fn confirm_rows(&self) -> Result<(), String> {
        let caught_up = self.cluster.linearizable().await;

        // A leader also answers a node that it has removed.
        if !self.cluster.members().contains(&self.cluster.node()) {
            return Err("it is no member of a cluster".into());
        }
        if let Some(fault) = self.cluster.reason_to_stand_aside() {
            return Err(format!("it stands aside ({})", fault.to_string().trim_end_matches('.')));
        }
        caught_up.map_err(|_| "it has not caught up with a leader".into())
    }

    /// Writes a backup to a file without a name, at its beginning again.
    fn write_backup(&self, request: Weak<()>) -> anyhow::Result<ScratchFile> {
        let scratch = ScratchFile::new(tempfile::tempfile_in(&self.data)?);
        // A backup is most needed when the disk is nearly full, so it may use most of the reserve.
        let reserve_bytes = self.store.volume(Collection::Files).reserve_bytes() / 2;
        let reserve_bytes = reserve_bytes.min(KEPT_FOR_LOG_BYTES);
        let into = WithinReserve::new(PacedWriter::new(scratch.file()), &self.data, reserve_bytes);
        self.cluster.snapshot_to(WhileAwaited { into, request })?;
        scratch.file().rewind()?;
        Ok(scratch)
    }
}

/// The rows. They are written to disk first, as fast as the disk takes them, because the export
/// keeps every row that changes meanwhile: a reader that stalls must not fill the disk.
async fn rows(
    State(admin): State<Arc<Admin>>,
    query: Result<Query<BackupQuery>, QueryRejection>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Response, Error> {
    let Query(query) = query.map_err(|error| malformed(error.body_text()))?;
    let confirmed = admin.confirm_rows().await;
    if let (Err(cause), false) = (&confirmed, query.without_leader) {
        let message = format!(
            "a backup of node {} may lack writes, because {cause}. Ask another node, or take what this one has with `stoa backup --without-leader`",
            admin.cluster.node().0
        );
        return Err(refused(ErrorCode::NoLeader, message, Retry::After(RETRY_AFTER)));
    }

    let written = run_while_awaited(move |request| admin.write_backup(request)).await;
    let file = match written {
        Ok(Ok(file)) => file,
        Ok(Err(error)) => {
            let cause =
                format!("the node could not write its rows into its data folder: {error:#}");
            // No finding: the operator's command fails with it.
            tracing::error!(error = cause, "the backup could not be written");
            return Err(refused(ErrorCode::Internal, cause, Retry::Never));
        }
        Err(_) => return Err(Error::Internal),
    };
    let body = futures_util::stream::try_unfold(file, |file| async move {
        spawn::blocking(|| next_piece(file)).await.map_err(io::Error::other)?
    });

    let confirmed = if confirmed.is_ok() { "true" } else { "false" };
    let headers = [("content-type", "application/octet-stream"), (CONFIRMED_HEADER, confirmed)];
    Ok((headers, Body::from_stream(body)).into_response())
}

/// The next piece of a file, and the file, unless that is at its end.
fn next_piece(scratch: ScratchFile) -> io::Result<Option<(Bytes, ScratchFile)>> {
    let mut piece = Vec::with_capacity(PIECE_BYTES);
    let read = scratch.file().take(PIECE_BYTES as u64).read_to_end(&mut piece)?;
    Ok((read > 0).then(|| (Bytes::from(piece), scratch)))
}

/// Records that a backup of this cluster is whole and stored.
async fn record(
    State(admin): State<Arc<Admin>>,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let body = read_body(request.into_http()).await?;
    let BackupReport { cluster, index, sum, incomplete } =
        serde_json::from_slice(&body).map_err(malformed)?;
    let (backup, sum) = admin.verify_report(&cluster, index, &sum).await?;
    let record = BackupCommand::Record { backup, sum, is_whole: !incomplete };
    admin.log.submit::<Backups>(&record).await.map_err(Error::from)?;
    Ok(StatusCode::NO_CONTENT)
}

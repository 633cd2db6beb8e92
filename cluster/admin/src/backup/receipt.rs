//! Tells a cluster from a copy of itself, such as a cloned machine, which has the same id.
//!
//! A cluster records each backup in its rows, and the location then notes that it has. Rows
//! that lack that record are of a copy that was made before, or were rolled back.

use std::io::{self, Read as _};

use anyhow::{Context as _, ensure};
use state_cluster::backups::{self, BackupMark};

use super::{location::Location, position::Position, rows::Rows};

/// In the location: the cluster's id, and the last entry and the sum of the backup that it has
/// recorded.
pub(super) const RECEIPT: &str = "last-recorded";

/// Notes that the cluster has recorded a backup.
pub(super) async fn write(location: &Location, backup: &Position) -> anyhow::Result<()> {
    let Some(cluster) = &backup.cluster else { return Ok(()) };
    let text = format!("{cluster} {} {}\n", backup.index, backup.sum);
    location.put_bytes(RECEIPT, text.as_bytes()).await
}

/// Refuses the rows of a cluster that has not recorded the backup which the location has noted.
pub(super) async fn check(location: &Location, rows: &Rows) -> anyhow::Result<()> {
    let Some(noted) = read(location, &rows.position).await? else { return Ok(()) };
    let is_wanted = |key: &[u8]| key.starts_with(&backups::RECORDED_PREFIX);
    let recorded = cluster_raft::read_rows(rows.file.path(), is_wanted)?;
    ensure!(
        backups::has_recorded(&recorded, noted),
        "this cluster knows nothing of the last backup in {}, which has its id. It is a copy of another, or was rolled back, so use a new location. If it is the only one, delete {}",
        location.show(""),
        location.show(RECEIPT)
    );
    Ok(())
}

/// The noted backup, if that is one of this cluster's id.
pub(super) async fn read(
    location: &Location,
    own: &Position,
) -> anyhow::Result<Option<BackupMark>> {
    let shown = location.show(RECEIPT);
    let mut file = match location.open(RECEIPT).await {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened.with_context(|| format!("opening {shown}"))?,
    };
    let read = spawn::blocking(move || {
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).map(|_| bytes)
    });
    let bytes = read.await?.with_context(|| format!("reading {shown}"))?;

    let text = String::from_utf8_lossy(&bytes);
    let [cluster, index, sum] = text.split_whitespace().collect::<Vec<_>>()[..] else {
        return Ok(None);
    };
    let noted = index.parse().ok().zip(u64::from_str_radix(sum, 16).ok());
    let noted = noted.filter(|_| Some(cluster) == own.cluster.as_deref());
    Ok(noted.map(|(index, sum)| BackupMark { index, sum }))
}

//! Tells a cluster from a copy of itself, such as a cloned machine, which has the same id.
//!
//! A cluster records each backup in its rows, and the location then notes that it has. Rows
//! that lack that record are of a copy that was made before, or were rolled back.
//!
//! Nothing tells which of two copies is the original. So the one that is refused notes its own last
//! backup, which the other then never deletes.

use std::io::{self, Read as _};

use anyhow::{Context as _, bail};
use platform_runtime::spawn;
use state_cluster::backups::{self, BackupMark};

use super::{catalog::Catalog, location::Location, position::Position, rows::Rows, warn};

/// In the location: the cluster's id, and the last entry and the sum of the backup that it has
/// recorded.
pub(super) const RECEIPT: &str = "last-recorded";
/// Likewise, for the newest backup that a refused cluster has recorded.
pub(super) const CONTESTED: &str = "last-of-refused";

/// Writes a `note` of a backup that the cluster has recorded.
pub(super) async fn write(
    location: &Location,
    note: &str,
    backup: &Position,
) -> anyhow::Result<()> {
    let Some(cluster) = &backup.cluster else { return Ok(()) };
    let text = format!("{cluster} {} {}\n", backup.index, backup.sum);
    location.put_bytes(note, text.as_bytes()).await
}

/// Refuses the rows of a cluster that has not recorded the backup which the location has noted.
pub(super) async fn check(
    location: &Location,
    catalog: &Catalog,
    rows: &Rows,
) -> anyhow::Result<()> {
    let Some(noted) = read(location, RECEIPT, &rows.position).await? else { return Ok(()) };
    let is_wanted = |key: &[u8]| key.starts_with(&backups::RECORDED_PREFIX);
    let recorded = cluster_raft::read_rows(rows.file.path(), is_wanted)?;
    if backups::has_recorded(&recorded, noted) {
        return Ok(());
    }

    let manifests = catalog.backups.iter().filter_map(|backup| backup.sound_manifest());
    let is_own = |backup: &&Position| {
        backup.mark().is_some_and(|mark| backups::has_recorded(&recorded, mark))
    };
    if let Some(last_own) = manifests.map(|manifest| &manifest.position).rfind(is_own)
        && let Err(error) = write(location, CONTESTED, last_own).await
    {
        warn(&format!("this cluster's last backup there may be deleted: {error:#}"));
    }
    bail!(
        "this cluster knows nothing of the last backup in {}, which has its id. It is a copy of another, or was rolled back, so use a new location. If it is the original, stop the copy's backups and delete {}",
        location.show(""),
        location.show(RECEIPT)
    )
}

/// The backup in a `note`, if that is one of this cluster's id.
pub(super) async fn read(
    location: &Location,
    note: &str,
    own: &Position,
) -> anyhow::Result<Option<BackupMark>> {
    let shown = location.show(note);
    let mut file = match location.open(note).await {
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

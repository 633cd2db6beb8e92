//! Bytes without a row.
//!
//! Those of an object that is known to be deleted go at once. Others may mean that the node runs on
//! an old backup, so they are set aside, and come back if their rows do.

use std::{
    io,
    path::PathBuf,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use platform_files::disk;
use state_cluster::objects::{self, Object, ObjectId, Record};
use state_machine::erasure_table;
use tokio::fs;

use super::trash;
use crate::{Volume, stems_in};

/// How long unknown copies are kept.
const KEPT_FOR: Duration = Duration::from_hours(7 * 24);

/// Acts on what was deleted or restored while this node did not hear of it.
pub(super) async fn sweep(volume: &Volume) -> io::Result<()> {
    for id in ids_in(volume, volume.folder.orphans()).await? {
        match volume.find(&id).await.map_err(io::Error::other)? {
            Record::Stored(object) => bring_back(volume, &object).await?,
            Record::Deleted => volume.remove_copy(&id).await,
            Record::Unknown => remove_expired(volume, &id).await?,
            Record::Writing => {}
        }
    }

    for (id, _) in without_row(volume, volume.folder.damaged()).await? {
        for variant in id.collection().variants() {
            disk::remove(&volume.folder.damaged().join(id.part(*variant).to_string())).await?;
        }
    }

    let mut orphans = 0_u64;
    for shard in 0..=u8::MAX {
        for (id, record) in without_row(volume, volume.folder.shard(shard)).await? {
            if record == Record::Deleted {
                volume.remove_copy(&id).await;
            } else {
                set_aside(volume, &id).await?;
                orphans += 1;
            }
        }
        for (id, _) in without_row(volume, volume.folder.sums_of_shard(shard)).await? {
            for variant in id.collection().variants() {
                disk::remove(&volume.folder.sums(&id.part(*variant))).await?;
            }
        }
    }

    if orphans > 0 {
        let folder = volume.folder.orphans();
        // No finding: they are deleted in time.
        tracing::warn!(orphans, ?folder, "files that the log does not know are kept for 7 days");
    }
    Ok(())
}

impl Volume {
    /// Returns when the folder and the bucket have no bytes of an object that was deleted before
    /// the call. While an erasure waits for this node, the copies that the log does not know go
    /// too: they may be the person's, deleted so long ago that their tombstones have expired.
    ///
    /// # Errors
    /// Some are left.
    pub async fn erase_deleted(&self) -> io::Result<()> {
        let log = &self.node.log;
        let node = log.node();
        let owed = log.read(move |rows| erasure_table::purge_owed_since(rows, node));
        let is_owed = owed.await.map_err(io::Error::other)?.is_some();

        let shards = (0..=u8::MAX).map(|shard| self.folder.shard(shard));
        for folder in shards.chain([self.folder.orphans(), self.folder.damaged()]) {
            let ids = without_row(self, folder).await?;
            for (id, _) in ids.iter().filter(|(_, record)| is_owed || *record == Record::Deleted) {
                if !self.stamp_folder().await? {
                    let cause = format!("{} is another cluster's", self.folder.root().display());
                    return Err(io::Error::other(cause));
                }
                self.folder.remove(id).await?;
            }
        }
        trash::until_emptied(self).await
    }
}

/// The ids in a folder. Two collections may have been given the same one.
async fn ids_in(volume: &Volume, folder: PathBuf) -> io::Result<Vec<ObjectId>> {
    let mut ids: Vec<ObjectId> = stems_in(folder).await?;
    ids.retain(|id| id.collection() == volume.collection);
    Ok(ids)
}

/// The objects in a folder that the cluster has deleted, or does not know.
async fn without_row(volume: &Volume, folder: PathBuf) -> io::Result<Vec<(ObjectId, Record)>> {
    let has_no_row = |record: &Record| matches!(record, Record::Unknown | Record::Deleted);
    let mut ids = ids_in(volume, folder).await?;
    if ids.is_empty() {
        return Ok(Vec::new());
    }

    let candidates = volume.node.log.read(move |rows| {
        ids.retain(|id| has_no_row(&objects::record(rows, id)));
        ids
    });

    // This node may not have applied the row of a copy that it was asked to take.
    let mut confirmed = Vec::new();
    for id in candidates.await.map_err(io::Error::other)? {
        let record = volume.find(&id).await.map_err(io::Error::other)?;
        if has_no_row(&record) {
            confirmed.push((id, record));
        }
    }
    Ok(confirmed)
}

/// The time of modification records when that was.
async fn set_aside(volume: &Volume, id: &ObjectId) -> io::Result<()> {
    disk::create_folder(&volume.folder.orphans()).await?;
    for variant in id.collection().variants() {
        let name = id.part(*variant);
        let Ok(copy) = fs::File::open(volume.folder.copy(&name)).await else { continue };
        copy.into_std().await.set_modified(now(volume))?;
        fs::rename(volume.folder.copy(&name), volume.folder.orphan(&name)).await?;
    }
    Ok(())
}

async fn bring_back(volume: &Volume, object: &Object) -> io::Result<()> {
    for part in &object.parts {
        let name = object.id.part(part.variant);
        let orphan = volume.folder.orphan(&name);

        // Format 2 marked an unknown blob by an empty file here, and left the copy in its place.
        if fs::metadata(&orphan).await.is_ok_and(|orphan| orphan.len() == part.bytes) {
            volume.folder.keep(&orphan, &name).await?;
        }
        disk::remove(&orphan).await?;
    }
    Ok(())
}

async fn remove_expired(volume: &Volume, id: &ObjectId) -> io::Result<()> {
    for variant in id.collection().variants() {
        let orphan = volume.folder.orphan(&id.part(*variant));
        let since = fs::metadata(&orphan).await.and_then(|metadata| metadata.modified());
        if since.is_ok_and(|since| since + KEPT_FOR <= now(volume)) {
            disk::remove(&orphan).await?;
        }
    }
    Ok(())
}

fn now(volume: &Volume) -> SystemTime {
    UNIX_EPOCH + Duration::from_millis(volume.node.log.now().0)
}

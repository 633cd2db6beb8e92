//! Deletion from S3. The leader does it; it can be repeated, so two leaders do no harm.

use std::{collections::BTreeSet, io, time::Duration};

use futures_util::future::join_all;
use proto::error::NodeError;
use state_cluster::objects::{self, Collection, ObjectId};
use state_machine::{blobs, chat_files};
use tokio::time::{Instant, sleep};

use super::TICK;
use crate::{Operation, Volume};

/// Objects that leave S3 at once.
const PURGES_MAX: usize = 16;
/// The pause after S3 has failed.
const PURGE_AGAIN_AFTER: Duration = Duration::from_secs(10);
/// How long [`until_emptied`] waits for a trash that does not shrink.
const STUCK_AFTER: Duration = Duration::from_mins(1);

/// Empties the trash of a volume that has a bucket.
pub(super) async fn run(volume: &Volume) {
    while volume.bucket().is_some() {
        let pause = if volume.node.log.is_leader() { purge(volume).await } else { Ok(TICK) };
        sleep(pause.unwrap_or(PURGE_AGAIN_AFTER)).await;
    }
}

/// Waits until the leader has deleted all that is in the trash now.
pub(super) async fn until_emptied(volume: &Volume) -> io::Result<()> {
    if volume.bucket().is_none() {
        return Ok(());
    }

    let mut left = whole_trash(volume).await?;
    let mut shrunk_at = Instant::now();
    while !left.is_empty() {
        if shrunk_at.elapsed() > STUCK_AFTER {
            return Err(io::Error::other(format!("{} are still in the bucket", left.len())));
        }
        sleep(TICK).await;

        let still_there = &left & &whole_trash(volume).await?;
        if still_there.len() < left.len() {
            shrunk_at = Instant::now();
        }
        left = still_there;
    }
    Ok(())
}

async fn whole_trash(volume: &Volume) -> io::Result<BTreeSet<ObjectId>> {
    let collection = volume.collection;
    let trash = volume.node.log.read(move |rows| objects::trash(rows, collection, usize::MAX));
    Ok(trash.await.map_err(io::Error::other)?.into_iter().collect())
}

/// Deletes some objects from S3, and returns the pause before the next ones.
async fn purge(volume: &Volume) -> Result<Duration, NodeError> {
    let collection = volume.collection;
    let trash = volume.node.log.read(move |rows| objects::trash(rows, collection, PURGES_MAX));
    let trash = trash.await?;
    if trash.is_empty() {
        return Ok(TICK);
    }

    // The status tells of another's stamp or lease. The trash is kept for a take-over.
    if let Some(bucket) = volume.bucket()
        && bucket.check_deletable().await.is_err_and(|it| it.kind() == io::ErrorKind::ResourceBusy)
    {
        return Ok(PURGE_AGAIN_AFTER);
    }

    let remove = |id: ObjectId| async move { volume.remove_from_bucket(&id).await.then_some(id) };
    let removed = join_all(trash.into_iter().map(remove)).await;
    let removed: Vec<ObjectId> = removed.into_iter().flatten().collect();
    if removed.is_empty() {
        return Ok(PURGE_AGAIN_AFTER);
    }

    if collection == Collection::Files {
        let files = removed.iter().filter_map(ObjectId::file).collect();
        volume.submit_for_file(&chat_files::FileCommand::Purged { files }).await?;
    } else {
        let ids = removed.into_iter().map(String::from).collect();
        volume.submit::<blobs::Blobs>(&blobs::BlobCommand::Purged { ids }).await?;
    }
    Ok(Duration::ZERO)
}

impl Volume {
    /// Says whether the bucket has nothing of an object now.
    pub async fn remove_from_bucket(&self, id: &ObjectId) -> bool {
        let Some(bucket) = self.bucket() else { return false };
        for variant in id.collection().variants() {
            if let Err(error) = bucket.delete(&id.part(*variant).to_string()).await
                && error.kind() != io::ErrorKind::NotFound
            {
                self.record_failure(id, Operation::Delete, &error);
                return false;
            }
        }
        true
    }
}

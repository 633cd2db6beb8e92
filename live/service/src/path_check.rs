//! The look into a bucket that precedes an egress's first image or segment there.
//!
//! Keys that may only write see no file. They learn of one by a conditional write to each path: of
//! the first image, or of an empty file that the real one replaces. In a store without conditional
//! writes, every such path counts as occupied.

use std::{collections::HashSet, io, sync::Arc, time::Duration};

use bytes::Bytes;
use cluster_log::LogClient;
use platform_files::{Bucket, Creation, Presence};
use proto::egress::{Egress, EgressCommand, Exports, command::EgressAction, export::Suffix};
use state_machine::{
    egress::{Egresses, first_keys_of_series},
    path_claims::{self, PathHash},
};
use tokio::{sync::Mutex, time::timeout};

/// It outlasts an election, and a node without a majority can still stop.
const APPLIED_WITHIN: Duration = Duration::from_secs(10);

/// A look for older files at the paths of an egress. Any node may repeat it.
#[derive(Clone)]
pub(crate) struct PathCheck {
    log: LogClient,
    egress: Egress,
    /// The paths that a look has written, which its repetition must not take for occupied. Images
    /// and segments take turns by the lock.
    written: Arc<Mutex<HashSet<(String, String)>>>,
}

/// What a look has settled.
pub(crate) struct CheckedPaths {
    /// With the paths that the egress may write.
    pub(crate) exports: Exports,
    /// Whether the look has stored the image that it was given.
    pub(crate) has_stored_image: bool,
}

impl PathCheck {
    pub(crate) fn new(log: &LogClient, egress: &Egress) -> Self {
        Self { log: log.clone(), egress: egress.clone(), written: Arc::default() }
    }

    /// Reports the occupied paths in the bucket of this `name`. `image` is the key and the bytes of
    /// one that waits for the result.
    pub(crate) async fn run(
        &self,
        name: &str,
        bucket: &Bucket,
        image: Option<(&str, &Bytes)>,
    ) -> io::Result<CheckedPaths> {
        let Self { log, egress, written } = self;
        let mut has_stored_image = false;
        let mut written = written.lock().await;

        let mut occupied = Vec::new();
        for key in first_keys_of_series(egress, name) {
            let path = (name.to_owned(), key.clone());
            if written.contains(&path) {
                continue;
            }
            let is_free = match bucket.presence(&key).await? {
                Presence::Hidden if self.needs_write(name, &key).await? => {
                    let jpeg = image.filter(|(own, _)| *own == key).map(|(_, jpeg)| jpeg.clone());
                    let is_image = jpeg.is_some();
                    let mime = if is_image { "image/jpeg" } else { "application/octet-stream" };
                    let put = bucket.put_bytes(&key, jpeg.unwrap_or_default(), mime);
                    let is_written = bucket.if_absent(put).await? == Creation::Created;
                    has_stored_image |= is_image && is_written;
                    if is_written {
                        written.insert(path);
                    }
                    is_written
                }
                Presence::Hidden | Presence::Absent => true,
                Presence::Present(_) => false,
            };
            if !is_free {
                occupied.push(key);
            }
        }

        let action = EgressAction::PathsChecked { bucket: name.to_owned(), occupied };
        let command = EgressCommand { egress: egress.id.clone(), action };
        let applied = timeout(APPLIED_WITHIN, log.submit_until_applied::<Egresses>(&command));
        let checked = applied.await?.map_err(io::Error::other)?;
        let checked = checked.ok_or_else(|| io::Error::other("the egress is forgotten"))?;
        Ok(CheckedPaths { exports: *checked.spec.exports, has_stored_image })
    }

    /// Whether a key that the bucket hides is tried by a write.
    async fn needs_write(&self, bucket: &str, key: &str) -> io::Result<bool> {
        // No image has the time of the egress's creation, so the empty file would stay.
        let images = self.egress.spec.exports.images.as_ref();
        if key.ends_with(".jpeg") && images.is_some_and(|it| it.suffix == Suffix::Timestamp) {
            return Ok(false);
        }

        // After a look the file is the egress's own, and a store may ignore the condition.
        self.log.linearizable().await.map_err(io::Error::other)?;
        let path = PathHash::new(bucket, key);
        let id = self.egress.id.clone();
        let awaits = self.log.read(move |rows| path_claims::awaits_check(rows, path, id.as_str()));
        awaits.await.map_err(io::Error::other)
    }
}

//! S3 upload of finished recordings.
//!
//! The folder is the queue: every finished recording without a marker file is pending. Uploads
//! therefore survive restarts and S3 outages. Files that the catalog takes are uploaded from there.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Weak,
};

use live_core::{record::is_name, utc::Utc};
use platform_files::{Bucket, Creation, disk};
use platform_runtime::spawn;
use tokio::time::timeout;

use super::{
    Event, RecordedFile, RecordingsInner,
    claims::Claim,
    files::{entries, tagged},
};
use crate::clock::unix_ms;

/// Suffix of the empty marker file of an uploaded recording.
const STORED: &str = ".stored";

/// Uploads every finished recording, including existing ones, until the recordings handle is
/// dropped.
pub(super) async fn run(shared: Weak<RecordingsInner>, store: Bucket) {
    loop {
        let Some(shared) = shared.upgrade() else { return };
        let folder = shared.config.folder.clone();
        let waiting = spawn::blocking(move || waiting(&folder)).await;
        for name in waiting.ok().and_then(Result::ok).unwrap_or_default() {
            if let Some(catalog) = shared.catalog()
                && catalog.has_room(&name, 0).await.unwrap_or(true)
            {
                continue;
            }
            let Some(claim) = shared.claims.try_claim(&name) else { continue };
            match upload(&shared, &store, claim).await {
                Ok(there) => on_stored(&shared, &store, name, there),
                Err(error) => {
                    metrics::counter!("stoa_recording_upload_failures_total").increment(1);
                    // Finding: bucketFailing.
                    tracing::warn!(name, %error, "S3 upload failed; will retry");
                }
            }
        }
        let _ = timeout(shared.config.retry_every, shared.finished.notified()).await;
    }
}

/// Copies a recording; says what it is called there.
async fn upload(shared: &RecordingsInner, store: &Bucket, claim: Claim) -> io::Result<String> {
    let claim = put_under_own_name(shared, store, claim).await?;
    let name = claim.name.clone();
    let path = shared.config.folder.join(&name);
    if !tokio::fs::try_exists(&path).await? {
        // It was deleted meanwhile, and the deletion was acknowledged.
        shared.unstored().remove(&name);
        store.delete_after_challenge(&name).await?;
        return Err(io::ErrorKind::NotFound.into());
    }
    shared.store_listing.on_changed();
    let mark = mark(&path);
    // The marker comes first: a crash between the two steps causes no second upload.
    tokio::fs::write(&mark, []).await?;
    if !shared.config.store.as_ref().is_some_and(|store| store.keep) {
        tokio::fs::remove_file(&path).await?;
        tokio::fs::remove_file(&mark).await?;
    }
    Ok(name)
}

/// Stores a recording, and returns what it is called then. Where another one may have its name,
/// which has left this disk or is of another node, it gets one of its own: nothing there is ever
/// replaced.
async fn put_under_own_name(
    shared: &RecordingsInner,
    store: &Bucket,
    claim: Claim,
) -> io::Result<Claim> {
    let name = claim.name.clone();
    let path = shared.config.folder.join(&name);
    let sha256 = disk::sha256(&path).await?;

    let creation = store.put_new(&name, tokio::fs::File::open(&path).await?, &sha256).await?;
    let Some(other) = retry_name(creation, &name, &sha256, unix_ms()) else { return Ok(claim) };
    let other = shared.rename_finished(&path, &other, |_| {})?;
    let reported = shared.unstored().remove(&name);
    if let Some(file) = reported {
        shared.remember(&RecordedFile { name: other.name.clone(), ..file });
    }

    let file = tokio::fs::File::open(shared.config.folder.join(&other.name)).await?;
    if store.put_new(&other.name, file, &sha256).await? != Creation::Created {
        return Err(io::Error::new(io::ErrorKind::AlreadyExists, "its new name is taken too"));
    }
    Ok(other)
}

/// The name under which to upload a file again, if [`Bucket::put_new`] has not stored it as `name`.
#[must_use]
pub fn retry_name(result: Creation, name: &str, sha256: &[u8; 32], now_ms: u64) -> Option<String> {
    let time = Utc::from_unix_ms(now_ms).compact();
    match result {
        Creation::Created => None,
        Creation::Occupied => Some(tagged(name, &format!("_{time}"))),
        Creation::Unverifiable => Some(Bucket::content_name(name, sha256)),
    }
}

fn on_stored(shared: &RecordingsInner, store: &Bucket, was: String, name: String) {
    let location = store.location(&name);
    tracing::info!(name, location, "recording uploaded to S3");
    let reported = shared.unstored().remove(&name);
    let file = RecordedFile { name, location, ..reported.unwrap_or_default() };
    shared.emit(Event::Stored { was, file });
}

/// Names of the recordings that are to be copied, the first first. Marks without a recording are
/// removed.
fn waiting(folder: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for name in entries(folder, |_| true)?.into_keys() {
        if let Some(recording) = name.strip_suffix(STORED) {
            if !folder.join(recording).try_exists()? {
                fs::remove_file(folder.join(&name))?;
            }
        } else if is_name(&name) && !mark(&folder.join(&name)).try_exists()? {
            names.push(name);
        }
    }
    Ok(names)
}

/// The path of the upload marker of the recording at `path`.
pub(super) fn mark(path: &Path) -> PathBuf {
    let mut mark = path.as_os_str().to_owned();
    mark.push(STORED);
    mark.into()
}

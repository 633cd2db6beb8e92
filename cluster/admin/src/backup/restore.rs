//! Making the data of a new node from a backup.
//!
//! The objects go into the node's folders and buckets. Their rows still list the old nodes; the new
//! node lists itself when it starts, and nodes that join get their copies from it.

use std::{
    fs::File,
    io::{self, BufReader},
    os::unix::fs::FileTypeExt as _,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail, ensure};
use cluster_raft::{Member, StartError};
use proto::id::NodeId;
use state_machine::blobs::Place;
use storage_io::{Bucket, disk};
use storage_store::{Part, PartName, Settings, VolumeSettings, copy_path};
use tempfile::NamedTempFile;

use super::{
    folder::{Folder, Source, move_into_place},
    rows::Inventory,
    show_faults,
    uploaded::UploadedRecordings,
    warn,
};
use crate::output::{Progress, quantity, say};

/// The node that a backup becomes.
pub struct Restoration {
    /// The folder of its log, which must be empty.
    pub log: PathBuf,
    /// Its id, if one is configured.
    pub node: Option<NodeId>,
    /// Where others find it.
    pub member: Member,
    /// Its folders and buckets.
    pub store: Settings,
    /// The bucket of its `live.store`.
    pub recordings_bucket: Option<Bucket>,
    /// Whether to go on although the backup lacks bytes.
    pub is_forced: bool,
}

/// Restores the newest backup of a folder, an older one by its file of rows, or a file of rows
/// alone. The rows come last, so a restore that was interrupted can be repeated.
///
/// # Errors
/// The node has data, the backup is not whole, or a disk or bucket does not take it.
pub async fn restore(path: &Path, into: Restoration) -> anyhow::Result<()> {
    let Restoration { log, node, member, store, recordings_bucket, is_forced } = into;
    let piped = copy_of_pipe(path).with_context(|| format!("reading {}", path.display()))?;
    let path = piped.as_ref().map_or(path, NamedTempFile::path);
    let Source { rows, folder } = Source::find(path)?;
    if log.read_dir().is_ok_and(|mut entries| entries.next().is_some()) {
        return Err(StartError::NotEmpty(log)).context("restoring");
    }

    let node = cluster_raft::restored_id(&rows, node).context("restoring")?;
    let inventory = Inventory::read(&rows).context("restoring")?;
    if let Some(folder) = &folder {
        let uploaded = UploadedRecordings::read(&rows)
            .unwrap_or_else(|error| UploadedRecordings::unreadable(&error));
        let mut faults = uploaded.restore(folder, recordings_bucket.as_ref()).await?;
        faults.extend(restore_objects(folder, &inventory, &store).await?);

        show_faults(&faults)?;
        ensure!(
            faults.is_empty() || is_forced,
            "{} cannot be restored; with --force the rest is, and what is missing is lost",
            quantity(faults.len(), "file")
        );
        say(&format!("{inventory}{} are restored{}", uploaded.as_clause(), but_for(faults.len())))?;
    }

    let restored = format!("{} is restored as node {}; start it", log.display(), node.0);
    let backup = BufReader::new(File::open(&rows)?);
    let rows_restored =
        tokio::task::spawn_blocking(move || cluster_raft::restore(backup, &log, node, member));
    rows_restored.await?.context("restoring")?;

    if folder.is_none() && !inventory.objects().is_empty() {
        warn(&format!(
            "this backup has the rows only, and leaves out the bytes of {inventory}. They are lost unless they are in S3, or you copy the old nodes' stored/ folders into this node's"
        ));
    }
    say(&restored)
}

/// The rows are read several times, and a pipe gives them only once. `None`: it is no pipe.
fn copy_of_pipe(path: &Path) -> io::Result<Option<NamedTempFile>> {
    if !path.metadata().is_ok_and(|metadata| metadata.file_type().is_fifo()) {
        return Ok(None);
    }

    let mut copy = NamedTempFile::new()?;
    io::copy(&mut File::open(path)?, copy.as_file_mut())?;
    Ok(Some(copy))
}

fn but_for(faults: usize) -> String {
    if faults == 0 { String::new() } else { format!(", but for {}", quantity(faults, "file")) }
}

/// Returns a line for each part that the backup lacks.
async fn restore_objects(
    folder: &Folder,
    inventory: &Inventory,
    store: &Settings,
) -> anyhow::Result<Vec<String>> {
    let progress = Progress::default();
    let mut faults = Vec::new();

    for (done, (object, part, name)) in inventory.parts().enumerate() {
        progress.update(&format!("{} restored", quantity(done, "file")));
        let collection = object.id.collection();
        let volume = store.volume(collection);
        let from = folder.object(&name);

        let is_restored = match (&object.place, &volume.bucket) {
            (Place::Disks(_), _) => to_disk(&from, volume, &name, part).await,
            (Place::Bucket, Some(bucket)) => to_bucket(&from, bucket, &name, part).await,
            (Place::Bucket, None) => bail!(
                "the backup has {} that were in S3: configure a bucket for them, which may be a new one",
                collection.name()
            ),
        };
        // What was lost before the backup is no fault of it.
        if !is_restored.with_context(|| format!("restoring {name}"))? && !object.is_lost {
            faults.push(format!("{}: it is missing or damaged", from.display()));
        }
    }
    Ok(faults)
}

/// Says whether the node has a sound copy now.
async fn to_disk(
    from: &Path,
    volume: &VolumeSettings,
    name: &PartName,
    part: &Part,
) -> anyhow::Result<bool> {
    let to = copy_path(&volume.folder, name);
    if is_sound(&to, part).await {
        return Ok(true);
    }
    let Ok(source) = tokio::fs::File::open(from).await else { return Ok(false) };

    let space = disk::check_space(&to, part.bytes, volume.reserve_bytes).await;
    space.with_context(|| format!("{} has no room beside its reserve", volume.folder.display()))?;
    let scratch = volume.folder.join("scratch");
    disk::create_folder(&scratch).await?;

    let partial = scratch.join(name.to_string());
    let pieces = disk::read(source, 0..part.bytes).await?;
    match disk::write_verified(&partial, pieces, &part.sha256).await {
        Err(error) if error.kind() == io::ErrorKind::InvalidData => return Ok(false),
        written => written?,
    }
    move_into_place(&partial, &to).await?;
    Ok(true)
}

/// Says whether the bucket has the part now.
async fn to_bucket(
    from: &Path,
    bucket: &Bucket,
    name: &PartName,
    part: &Part,
) -> anyhow::Result<bool> {
    let key = name.to_string();
    if bucket.len(&key).await.is_ok_and(|bytes| bytes == part.bytes) {
        return Ok(true);
    }
    if !is_sound(from, part).await {
        return Ok(false);
    }

    bucket.put(&key, tokio::fs::File::open(from).await?).await?;
    Ok(true)
}

async fn is_sound(path: &Path, part: &Part) -> bool {
    disk::sha256(path).await.is_ok_and(|sha256| sha256 == part.sha256)
}

//! Making the data of a new node from a backup.
//!
//! The objects go into the node's folders and buckets. Their rows still list the old nodes; the new
//! node lists itself when it starts, and nodes that join get their copies from it.

use std::{
    collections::BTreeSet,
    fs::File,
    io::{self, BufReader},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail, ensure};
use cluster_raft::{Member, StartError};
use cluster_store::{Part, Settings, VolumeSettings, copy_path, own_folder};
use futures_util::future::LocalBoxFuture;
use platform_files::{Bucket, Ownership, Presence, disk};
use platform_runtime::spawn;
use proto::id::NodeId;
use state_chat::callbacks;
use state_cluster::{backups, objects::Collection};
use state_machine::{Registry, State, blobs::Place};

use super::{
    contents::{Contents, Source, introduce, read_rows_only},
    encoding::Identities,
    later::LaterBackup,
    local_file::LocalFile,
    location::move_into_place,
    reader::{Reader, SharedFile, Verified, cannot_restore},
    restore_mark::RestoreMark,
    rows::Inventory,
    show_faults,
    to_bucket::{lacks_bucket, to_bucket},
    uploaded_list::UploadedRecordings,
    warn,
};
use crate::output::{Progress, quantity, say};

const LOCKED_OUT: &str = "none of the configured API keys opens this backup's master key, so the node will refuse the stored API keys and all earlier links. Add a key that was in the files when the backup was made; its name does not matter";

/// The node that a backup becomes.
pub struct Restoration {
    /// Its domains, which repeat the erasures and revocations that came after the backup.
    pub domains: Registry,
    /// Its data folder.
    pub data: PathBuf,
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
    /// The keys of an encrypted backup.
    pub identities: Identities,
    /// Whether none of its API keys opens the master key of a state.
    pub is_locked_out: Box<dyn FnOnce(&State) -> bool + Send + Sync>,
    /// Whether to go on although the backup is not whole.
    pub is_forced: bool,
    /// Whether its cluster is to reach nobody outside, and to leave the original's buckets alone.
    pub is_trial: bool,
}

/// Restores the newest backup of a location, an older one by its file of rows, or a file of rows
/// alone. No node starts from the folder until that has finished, and it can be repeated.
///
/// # Errors
/// The node has data, the backup is not whole, or a disk or bucket does not take it.
pub fn restore(given: &Path, into: Restoration) -> LocalBoxFuture<'_, anyhow::Result<()>> {
    Box::pin(async move {
        let source = Source::find(given, &into.identities).await?;
        // The node would take the backup's files for its own, and delete those that it does not
        // need.
        for collection in Collection::ALL {
            let folder = &into.store.volume(collection).folder;
            ensure!(
                !cluster_store::is_part_of_backups(folder),
                "{} is part of a location of backups: give the node folders outside it",
                folder.display()
            );
        }
        if has_entries(&into.log) && !RestoreMark::is_in(&into.data) {
            let advice =
                format!("stop the node, move {} away, and restore again", into.data.display());
            bail!("restoring: {}; {advice}", StartError::NotEmpty(into.log));
        }
        let later = LaterBackup::find(&source, &into.identities, into.domains).await?;
        let (contents, reader) = open(source, &into).await?;
        let rows = &contents.rows;
        let node = cluster_raft::restored_id(rows.file.path(), into.node).context("restoring")?;

        let mark = RestoreMark::set(&into.data).await?;
        set_rows_aside(&into.log)?;
        super::rosters::remove(&into.data)?;
        if let Some(reader) = &reader {
            restore_files(reader, &contents, &into, node).await?;
        }

        let backup = BufReader::new(File::open(rows.file.path())?);
        let (log, member) = (into.log.clone(), into.member.clone());
        let Restoration { domains, data, is_trial, is_locked_out, .. } = into;
        let rows_restored = spawn::blocking(move || {
            cluster_raft::restore_amended(backup, &log, node, member, |rows, restoring| {
                if State::read(rows).is_ok_and(|state| is_locked_out(&state)) {
                    warn(LOCKED_OUT);
                }

                // First, because an erasure causes events.
                let mut batch = callbacks::skip_lost_numbers(rows, restoring.level, restoring.now);
                backups::amend_for_restore(rows, is_trial, &mut batch);
                match &later {
                    Some(later) => later.repeat(domains, rows, &restoring, &data, batch),
                    None => Ok(batch),
                }
            })
        });
        rows_restored.await?.context("restoring")?;
        mark.finish().await?;

        if reader.is_none() && !rows.inventory.objects().is_empty() {
            warn(&format!(
                "this backup has the rows only, and leaves out the bytes of {}. They are lost unless they are in S3, or you copy the old nodes' stored/ folders into this node's",
                rows.inventory
            ));
        }
        if is_trial {
            say("this is a trial: its nodes send nothing to the outside, and change no bucket")?;
        }
        say(&format!("{} is restored as node {}; start it", into.log.display(), node.0))
    })
}

/// Reads the rows and lists before anything is written. A file of rows alone has no reader.
async fn open(source: Source, into: &Restoration) -> anyhow::Result<(Contents, Option<Reader>)> {
    let stored = match source {
        Source::Stored(stored) => stored,
        Source::RowsOnly(path) => {
            let rows = read_rows_only(&path, &into.identities).await?;
            let confirmed = rows.is_unconfirmed.then_some(false);
            introduce(&path.display().to_string(), &rows.position, confirmed)?;
            let uploaded = UploadedRecordings::default();
            return Ok((Contents { rows, uploaded, faults: Vec::new() }, None));
        }
    };

    let contents = stored.open().await?;
    show_faults(&contents.faults)?;
    ensure!(
        contents.faults.is_empty() || into.is_forced,
        "the backup is not whole; with --force its rows are restored as they are"
    );
    stored.introduce(&contents.rows.position, contents.rows.is_unconfirmed)?;
    Ok((contents, Some(stored.reader)))
}

fn has_entries(folder: &Path) -> bool {
    folder.read_dir().is_ok_and(|mut entries| entries.next().is_some())
}

/// A restore that was interrupted at its very end has left whole rows. They are not deleted, since
/// an older program, which does not know the mark, may have served from the folder.
fn set_rows_aside(log: &Path) -> anyhow::Result<()> {
    if has_entries(log) {
        let aside = log.with_added_extension("set-aside");
        let moving = || format!("moving {} to {}", log.display(), aside.display());
        std::fs::rename(log, &aside).with_context(moving)?;
        warn(&format!("the rows that were there are in {}; delete it", aside.display()));
    }
    Ok(())
}

async fn restore_files(
    reader: &Reader,
    contents: &Contents,
    into: &Restoration,
    node: NodeId,
) -> anyhow::Result<()> {
    let (inventory, uploaded) = (&contents.rows.inventory, &contents.uploaded);
    let (spared, mut faults) = spared_buckets(contents, into).await?;
    faults.extend(match &into.recordings_bucket {
        Some(bucket) if spared.contains(&bucket.location("")) => uploaded.omissions.clone(),
        bucket => uploaded.restore(reader, bucket.as_ref()).await?,
    });
    faults.extend(restore_objects(reader, inventory, &into.store, node, &spared).await?);

    show_faults(&faults)?;
    let missing = quantity(faults.len(), "file");
    ensure!(
        faults.is_empty() || into.is_forced,
        "{missing} cannot be restored; with --force the rest is, and what is missing is lost"
    );
    let mut left_out: Vec<String> = spared.iter().map(|at| format!("those of {at}")).collect();
    left_out.extend((!faults.is_empty()).then_some(missing));
    let but_for = match left_out.join(" and ") {
        nothing if nothing.is_empty() => nothing,
        left_out => format!(", but for {left_out}"),
    };
    say(&format!("{inventory}{} are restored{but_for}", uploaded.as_clause()))
}

/// The folders in buckets that a trial leaves alone, because a cluster uses them. It would bring
/// back there what was deleted or erased since the backup. Also returns a line for each file that
/// the trial would miss in a folder that is not its original's.
async fn spared_buckets(
    contents: &Contents,
    into: &Restoration,
) -> anyhow::Result<(BTreeSet<String>, Vec<String>)> {
    let mut spared = BTreeSet::new();
    let mut faults = Vec::new();
    if !into.is_trial {
        return Ok((spared, faults));
    }

    let position = &contents.rows.position;
    let of_store = Collection::ALL.map(|collection| &into.store.volume(collection).bucket);
    for bucket in of_store.into_iter().chain([&into.recordings_bucket]).flatten() {
        let location = bucket.location("");
        let reading = || format!("reading {location}");
        let ownership = bucket.ownership().await.with_context(reading)?;
        // A cluster without an id has left no stamp.
        let is_unused = ownership == Ownership::Unstamped
            && (position.cluster.is_some()
                || bucket.list("", "", 1).await.with_context(reading)?.is_empty());
        if is_unused || !spared.insert(location.clone()) {
            continue;
        }

        warn(&format!(
            "{location} may be in use, so the trial reads the files that are there, and restores none. To test those too, configure an empty folder"
        ));
        let owner = match ownership {
            Ownership::Foreign(foreign) => foreign.owner.map(|id| id.to_string()),
            Ownership::Own | Ownership::Unstamped | Ownership::Unreadable => None,
        };
        // What the original's own folder lacks was deleted on purpose.
        if !position.is_of(owner.as_deref()) {
            faults.extend(missing_in(&location, contents, into).await.with_context(reading)?);
        }
    }
    Ok((spared, faults))
}

/// Returns a line for each file of the backup that belongs into the bucket's folder at `location`,
/// and is not there.
async fn missing_in(
    location: &str,
    contents: &Contents,
    into: &Restoration,
) -> io::Result<Vec<String>> {
    let is_meant = |bucket: &&Bucket| bucket.location("") == location;
    let mut wanted: Vec<(Bucket, String)> = Vec::new();
    for (object, _, name) in contents.rows.inventory.parts() {
        let bucket = into.store.volume(object.id.collection()).bucket.as_ref().filter(is_meant);
        if matches!(object.place, Place::Bucket) && !object.is_lost {
            wanted.extend(bucket.map(|bucket| (bucket.clone(), name.to_string())));
        }
    }
    if let Some(bucket) = into.recordings_bucket.as_ref().filter(is_meant) {
        let located = contents.uploaded.recordings.iter().map(|file| bucket.locate(&file.name));
        wanted.extend(located.map(|(folder, name)| (folder, name.to_owned())));
    }

    let mut missing = Vec::new();
    for (bucket, name) in wanted {
        if !matches!(bucket.presence(&name).await?, Presence::Present(_)) {
            missing.push(format!(
                "{}: it is missing, and a trial writes nothing into another cluster's folder. Configure an empty folder",
                bucket.location(&name)
            ));
        }
    }
    Ok(missing)
}

/// Returns a line for each part that the backup lacks.
async fn restore_objects(
    reader: &Reader,
    inventory: &Inventory,
    store: &Settings,
    node: NodeId,
    spared: &BTreeSet<String>,
) -> anyhow::Result<Vec<String>> {
    let progress = Progress::default();
    let mut faults = Vec::new();

    for (done, (object, part, name)) in inventory.parts().enumerate() {
        progress.update(&format!("{} restored", quantity(done, "file")));
        let collection = object.id.collection();
        let volume = store.volume(collection);
        let file = SharedFile::of_part(&name, part, &reader.encoding);
        let key = name.to_string();

        let restored = match (&object.place, &volume.bucket) {
            (Place::Disks(_), _) => {
                let to = copy_path(&own_folder(collection, volume, node), &name);
                to_disk(reader, &file, volume, &to, part).await
            }
            (Place::Bucket, Some(bucket)) if spared.contains(&bucket.location("")) => continue,
            (Place::Bucket, Some(bucket)) => {
                // An object never changes, so a file of another size is damaged.
                match bucket.presence(&key).await.with_context(|| format!("restoring {name}"))? {
                    Presence::Present(bytes) if bytes == part.bytes => continue,
                    presence => to_bucket(reader, &file, bucket, &key, presence).await,
                }
            }
            (Place::Bucket, None) => {
                faults.push(lacks_bucket(&key, &format!("the store of {}", collection.name())));
                continue;
            }
        };
        // What was lost before the backup is no fault of it.
        if let Err(flaw) = restored.with_context(|| format!("restoring {name}"))?
            && !object.is_lost
        {
            faults.push(cannot_restore(&reader.location.show(&file.key), &flaw));
        }
    }
    Ok(faults)
}

async fn to_disk(
    reader: &Reader,
    file: &SharedFile,
    volume: &VolumeSettings,
    to: &Path,
    part: &Part,
) -> Verified<()> {
    if disk::sha256(to).await.is_ok_and(|sha256| sha256 == part.sha256) {
        return Ok(Ok(()));
    }

    let space = disk::check_space(to, part.bytes, volume.reserve_bytes).await;
    space.with_context(|| format!("{} has no room beside its reserve", volume.folder.display()))?;
    let scratch = volume.folder.join("scratch");
    disk::create_folder(&scratch).await?;

    let partial = LocalFile::Partial(scratch.join(to.file_name().unwrap_or_default()));
    let (reading, copy) = match reader.read(&file.key, File::create(partial.path())?).await? {
        Ok(read) => read,
        Err(flaw) => return Ok(Err(flaw)),
    };
    let verdict = reader.judge(file, reading).await?;
    if verdict.is_ok() {
        copy.sync_data()?;
        move_into_place(partial.path(), to).await?;
    }
    Ok(verdict)
}

//! `stoa backup`: making a backup of a running cluster.

use std::{collections::BTreeMap, path::Path, time::Duration};

use anyhow::{Context as _, bail, ensure};
use futures_util::{future::LocalBoxFuture, stream};
use platform_files::disk;
use proto::level::Level;
use reqwest::Method;

use super::{
    UNCONFIRMED,
    catalog::{Catalog, OwnFile},
    contents::{Contents, Stored},
    encoding::{Checksum, Encoder, Identities, checksum_text},
    fetch::{self, Copied, Fault},
    leftovers,
    local_file::LocalFile,
    location::{Location, PARTIAL, is_url},
    lock::{Lock, Locked},
    manifest::Manifest,
    places::{self, Place},
    position::{Break, Position},
    prune::prune,
    reader::SharedFile,
    receipt::{self, RECEIPT},
    retention::Retention,
    rows::{self, Rows},
    show_faults,
    uploaded_list::UploadedRecordings,
    warn,
    writer::Writer,
};
use crate::{
    client::{ANSWER_WITHIN, Client},
    model::BackupReport,
    output::say,
};

/// How often the rows are taken before a backup settles for one that is not whole. Each time, only
/// the objects since the last are copied, so each is over sooner.
const ROUNDS_MAX: usize = 5;
/// The pause between two rounds, in which a node may come back.
const ROUND_AFTER: Duration = Duration::from_secs(1);

/// How a backup is made.
pub struct Options {
    /// Its compression and encryption.
    pub encoder: Encoder,
    /// Whether to go on if no leader confirms that the node's rows are current.
    pub without_leader: bool,
    /// After a whole backup, older ones are deleted, with the files that only those needed.
    pub retention: Option<Retention>,
    /// Whether the recordings in the bucket of `live.store` are left out.
    pub skips_uploaded: bool,
    /// Whether a backup is whole without that bucket's media in folders that no egress has used.
    pub skips_other_folders: bool,
    /// Whether a location that the cluster knows may be empty.
    pub is_new_location: bool,
}

/// Writes the rows of a running node to a new file, and says which bytes that leaves out.
///
/// # Errors
/// The node does not answer or refuses, the disk fails, or the backup broke off.
pub fn write_file<'a>(
    target: &'a Client,
    file: &'a Path,
    options: &'a Options,
) -> LocalBoxFuture<'a, anyhow::Result<()>> {
    Box::pin(async move {
        ensure!(!is_url(file), "the rows alone go to a local file: name a bucket with --to");
        ensure!(!file.exists(), "{} exists; a backup does not overwrite another", file.display());

        let partial = file.with_added_extension("part");
        let (rows, encoded) = if options.encoder.encoding().is_plain() {
            let into = LocalFile::Partial(partial.clone());
            (rows::download(target, into, options.without_leader).await?, None)
        } else {
            let rows =
                rows::download(target, LocalFile::anonymous()?, options.without_leader).await?;
            (rows, Some(LocalFile::Partial(partial.clone())))
        };
        if let Some(encoded) = &encoded {
            let written = encode_rows(&rows, &options.encoder, encoded).await;
            written.with_context(|| format!("making {}", partial.display()))?;
        }
        std::fs::File::open(&partial)?.sync_all()?;
        std::fs::rename(&partial, file)?;
        disk::sync_parent(file).await?;

        let (bytes, index) = (file.metadata()?.len(), rows.position.index);
        say(&format!("{}: {bytes} bytes, up to entry {index}", file.display()))?;
        if rows.is_unconfirmed {
            warn(UNCONFIRMED);
        }
        warn(&format!(
            "this file has the rows only, and leaves out the bytes of {}; `stoa backup --to FOLDER` takes everything",
            rows.inventory
        ));
        Ok(())
    })
}

/// Adds a backup of rows and bytes to a folder or a bucket, and copies only the objects that it
/// lacks.
///
/// # Errors
/// The node does not answer or refuses, the location fails, has turned up empty or is another
/// cluster's, or some objects could not be copied.
pub fn write_to<'a>(
    target: &'a Client,
    to: &'a Path,
    options: &'a Options,
) -> LocalBoxFuture<'a, anyhow::Result<()>> {
    Box::pin(async move {
        let written = add_backup(target, to, options).await;
        // Of the jobs that run at once on several machines, all but one find the location locked.
        if written.as_ref().is_err_and(|error| !error.is::<Locked>()) {
            let _is_overdue_in_the_end =
                places::report_failure(target, to, options.retention.is_some()).await;
        }
        written
    })
}

async fn add_backup(target: &Client, to: &Path, options: &Options) -> anyhow::Result<()> {
    let location = Location::parse(to)?;
    // The node's own files would pass for copies, and go when users delete them.
    ensure!(
        !to.join("cluster/log").is_dir(),
        "{} is the data folder of a node: back up to another one",
        to.display()
    );
    let status = target.status().await?;
    ensure!(
        status.level.current >= Level::FLOOR,
        "the cluster is below feature level {}: raise it first, or back it up with its own version of stoa",
        Level::FLOOR.0
    );
    places::refuse_trial(&location, &status).await?;
    places::refuse_clone(&location, &status).await?;
    let place = Place::of(&location)?;
    if !options.is_new_location {
        place.refuse_if_emptied(target, &location).await?;
    }

    let lock = Lock::take(&location, target.clock.now()).await?;
    let written = write_locked(target, &location, place, &lock, options).await;

    if let Location::Folder(folder) = &location {
        let _goes_with_the_next = disk::remove(&folder.join(PARTIAL)).await;
        places::warn_if_transient(folder);
    }
    lock.release().await;
    written
}

async fn write_locked(
    target: &Client,
    location: &Location,
    place: Place,
    lock: &Lock,
    options: &Options,
) -> anyhow::Result<()> {
    let catalog = Catalog::read(location).await?;
    let is_encrypted = catalog.backups.last().is_some_and(|last| last.encoding.is_encrypted());
    ensure!(
        !is_encrypted || options.encoder.encoding().is_encrypted(),
        "the newest backup in {} is encrypted: give --encrypt-to again, or use another location",
        location.show("")
    );
    let place = place.identify(target, &catalog).await?;
    catalog.delete_unfinished().await?;
    leftovers::abort_uploads(location).await;

    let writer = Writer::new(location, &catalog, &options.encoder).await?;
    let mut copied = Copied::default();
    let contents = gather(target, &catalog, &writer, options, &mut copied).await?;
    let name = catalog.next_name(target.clock.now());
    lock.confirm().await?;
    commit(&catalog, &writer, &name, &contents).await?;

    let Contents { rows, uploaded, faults } = contents;
    let shown = location.show(&OwnFile::Rows.key(&name, options.encoder.encoding()));
    let (index, inventory) = (rows.position.index, &rows.inventory);
    say(&format!("{shown}: rows up to entry {index}, and {inventory}{}", uploaded.as_clause()))?;
    let verb = if copied.files == 1 { "was" } else { "were" };
    say(&format!("{copied} {verb} new"))?;
    if rows.is_unconfirmed {
        warn(&format!("{UNCONFIRMED}. No older backup is deleted for it"));
    }

    show_faults(&faults)?;
    let is_whole = faults.is_empty();
    let is_recorded = !rows.is_unconfirmed && record(target, location, &rows.position).await;
    ensure!(
        is_whole,
        "the backup is not whole. It is stored with all other files, and `stoa restore --force` takes it"
    );
    // Under the old receipt, a copy of the cluster that was made since would pass for it.
    if !is_recorded {
        return Ok(());
    }

    if let Some(retention) = options.retention {
        prune(location, lock, &name, retention, !options.skips_uploaded).await?;
    }
    if let Err(error) = report_success(target, place, &rows.position, options).await {
        warn(&format!("the backup is stored, but not recorded as the last one: {error:#}"));
    }
    Ok(())
}

/// Makes a good backup the last one of the cluster, and of its location.
async fn report_success(
    target: &Client,
    place: Place,
    backup: &Position,
    options: &Options,
) -> anyhow::Result<()> {
    report(target, backup, true).await?;
    place.record(target, backup, options.retention.is_some()).await
}

/// Has cluster and location note a backup, and returns whether that worked. It is no success yet:
/// pruning reads it again, and may find it damaged.
async fn record(target: &Client, location: &Location, backup: &Position) -> bool {
    let recorded = async {
        report(target, backup, false).await?;
        receipt::write(location, RECEIPT, backup).await
    };
    let Err(error) = recorded.await else { return true };
    warn(&format!("the backup is stored, but not recorded, so no older one is deleted: {error:#}"));
    false
}

/// Takes the rows, and copies the shared files that the location lacks.
async fn gather(
    target: &Client,
    catalog: &Catalog,
    writer: &Writer<'_>,
    options: &Options,
    copied: &mut Copied,
) -> anyhow::Result<Contents> {
    let newest = newest_position(writer.location, catalog).await?;
    let has_unsaved = fetch::has_unsaved_recordings(target).await?;
    let mut round = 1;

    // An object may be deleted between the rows and its turn. Later rows do not name it.
    let (rows, faults) = loop {
        // Rows that are to be encrypted never touch the location as they are.
        let into = if writer.encoder.encoding().is_plain() {
            writer.location.stage("rows")?
        } else {
            LocalFile::anonymous()?
        };
        let rows = rows::download(target, into, options.without_leader).await?;
        if let Some((shown, newest)) = &newest {
            // An unconfirmed backup deletes nothing, and its node may be behind. The receipt is
            // checked in any case, because an original that is behind its copy must leave its note.
            let is_known = if rows.is_unconfirmed {
                Ok(())
            } else {
                receipt::check(writer.location, catalog, &rows).await
            };
            check_successor(&rows.position, newest, shown).and(is_known)?;
        }
        let faults = fetch::missing(target, writer, &rows.inventory, copied).await?;

        if round == ROUNDS_MAX || !faults.iter().any(Fault::may_pass) {
            break (rows, faults);
        }
        round += 1;
        tokio::time::sleep(ROUND_AFTER).await;
    };

    // Recordings move from the store to the bucket, so it is listed after the rows.
    let mut uploaded = UploadedRecordings::new();
    if !options.skips_uploaded {
        uploaded.back_up(target, writer, options.skips_other_folders, copied).await?;
    }
    if has_unsaved {
        let omission = "finished recordings may be missing: some were not in the store yet";
        uploaded.omissions.push(omission.to_owned());
    }

    let faults = faults.iter().map(ToString::to_string).chain(uploaded.omissions.clone()).collect();
    Ok(Contents { rows, uploaded, faults })
}

/// The newest backup that still tells whose it is. A damaged one must not prevent the next.
async fn newest_position(
    location: &Location,
    catalog: &Catalog,
) -> anyhow::Result<Option<(String, Position)>> {
    for backup in catalog.backups.iter().rev() {
        let stored = Stored::new(location, backup, &Identities::default());
        if let Some(position) = stored.position().await? {
            return Ok(Some((stored.show(OwnFile::Rows), position)));
        }
    }
    Ok(None)
}

/// Refuses rows that do not continue the newest backup. They would take its place in a restore, and
/// push the real backups out.
fn check_successor(next: &Position, newest: &Position, shown: &str) -> anyhow::Result<()> {
    let Err(cause) = next.continues(newest) else { return Ok(()) };
    let what = match cause {
        Break::Behind => format!(
            "the cluster is at entry {}, but {shown} goes up to entry {}. Did the node start without its data?",
            next.index, newest.index
        ),
        Break::OtherCluster => format!(
            "the node belongs to {}, but {shown} is a backup of {}. Did the node start without its data?",
            next.owner(),
            newest.owner()
        ),
        Break::Forked(index) => format!(
            "the cluster was restored from a backup up to entry {index}, and not from {shown}, which goes up to entry {}.",
            newest.index
        ),
    };
    bail!("{what} For another cluster, or after restoring an older backup, use a new folder")
}

/// Writes the backup's own files, after which it counts.
pub(super) async fn commit(
    catalog: &Catalog,
    writer: &Writer<'_>,
    name: &str,
    contents: &Contents,
) -> anyhow::Result<()> {
    let Contents { rows, uploaded, faults } = contents;
    let (location, encoding) = (writer.location, writer.encoder.encoding());
    let mut checksums = BTreeMap::new();
    writer.note_mended(catalog).await;
    catalog.begin(name).await?;

    let key = OwnFile::Uploaded.key(name, encoding);
    let staged = location.stage(&key)?;
    let json = stream::iter([Ok(serde_json::to_vec(uploaded)?.into())]);
    let encoded = writer.encoder.encode(json, staged.path()).await?;
    location.put(&key, &staged).await?;
    checksums.insert(key, hex::encode(encoded.stored));

    let key = OwnFile::Rows.key(name, encoding);
    if encoding.is_plain() {
        checksums.insert(key.clone(), hex::encode(disk::sha256(rows.file.path()).await?));
        location.put(&key, &rows.file).await?;
    } else {
        let staged = location.stage(&key)?;
        checksums
            .insert(key.clone(), hex::encode(encode_rows(rows, writer.encoder, &staged).await?));
        location.put(&key, &staged).await?;

        let key = OwnFile::Files.key(name, encoding);
        let files = contents.shared_files(encoding);
        let line = |file: &SharedFile| format!("{} {}\n", writer.stored_bytes(file), file.key);
        let list: String = files.iter().map(line).collect();
        location.put_bytes(&key, list.as_bytes()).await?;
        checksums.insert(key, checksum_text(list.as_bytes()));
    }

    let manifest = Manifest {
        name: name.to_owned(),
        position: rows.position.clone(),
        confirmed: !rows.is_unconfirmed,
        whole: faults.is_empty(),
        omissions: uploaded.omissions.len(),
        supersedes: catalog.names_after(name),
        checksums,
    };
    location.put_bytes(&OwnFile::Manifest.key(name, encoding), &manifest.to_bytes()?).await?;
    catalog.finish(name).await
}

async fn encode_rows(rows: &Rows, encoder: &Encoder, into: &LocalFile) -> anyhow::Result<Checksum> {
    let pieces = disk::read(tokio::fs::File::open(rows.file.path()).await?, 0..u64::MAX).await?;
    Ok(encoder.encode(pieces, into.path()).await.context("encoding the rows")?.stored)
}

/// Tells the cluster that it has a backup.
async fn report(target: &Client, position: &Position, is_whole: bool) -> anyhow::Result<()> {
    let Some(cluster) = position.cluster.clone() else { return Ok(()) };
    let report = BackupReport {
        cluster,
        index: position.index,
        sum: position.sum.clone(),
        incomplete: !is_whole,
    };
    let body = serde_json::to_vec(&report)?;
    target.ask(Method::POST, "/v1/backup/stored", Some(body), Some(ANSWER_WITHIN)).await?;
    Ok(())
}

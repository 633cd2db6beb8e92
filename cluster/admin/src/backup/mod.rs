//! Backups: of the rows alone in one file, or of rows and bytes in a folder.
//!
//! Codemap: `rows` the file of rows, and the objects that it names; `folder` the layout, its check
//! and its pruning; `fetch` copies what is new; `uploaded` recordings in their bucket; `restore`
//! puts the bytes back.

mod fetch;
mod folder;
mod restore;
mod rows;
mod uploaded;

use std::{io::Write as _, num::NonZeroUsize, path::Path, time::Duration};

use anyhow::{bail, ensure};

pub use self::restore::{Restoration, restore};
use self::{
    folder::{Folder, Source},
    rows::Inventory,
    uploaded::UploadedRecordings,
};
use crate::{client::Client, output::say};

/// How often the rows are taken before a backup settles for one that is not whole. Each time, only
/// the objects since the last are copied, so each is over sooner.
const ROUNDS_MAX: usize = 5;
/// The pause between two rounds, in which a node may come back.
const ROUND_AFTER: Duration = Duration::from_secs(1);
/// Faults that are printed one by one.
const FAULTS_SHOWN_MAX: usize = 20;

/// How a backup is added to a folder.
#[derive(Clone, Copy, Debug)]
pub struct FolderOptions {
    /// After a whole backup, all but so many are deleted, with the files that only those needed.
    pub keep: Option<NonZeroUsize>,
    /// Whether the recordings in the bucket of `live.store` are left out.
    pub skips_uploaded: bool,
}

/// Writes the rows of a running node to a new file, and says which bytes that leaves out.
///
/// # Errors
/// The node does not answer or refuses, the disk fails, or the backup broke off.
pub async fn write_file(target: &Client, file: &Path) -> anyhow::Result<()> {
    if file.exists() {
        bail!("{} exists; a backup does not overwrite another", file.display());
    }
    let partial = file.with_extension("part");
    let download = rows::download(target, &partial).await?;
    std::fs::rename(&partial, file)?;
    say(&format!("{}: {} bytes, {}", file.display(), download.bytes, download.extent()))?;

    let left_out = Inventory::read(file)?;
    warn(&format!(
        "this file has the rows only, and leaves out the bytes of {left_out}; `stoa backup --to FOLDER` takes everything"
    ));
    Ok(())
}

/// Adds a backup of rows and bytes to a folder, and copies only the objects that it lacks.
///
/// # Errors
/// The node does not answer or refuses, the disk fails, or some objects could not be copied.
pub async fn write_folder(
    target: &Client,
    path: &Path,
    options: FolderOptions,
) -> anyhow::Result<()> {
    let folder = Folder::new(path);
    let _only_one = folder.create_and_lock().await?;
    let has_unsaved = fetch::has_unsaved_recordings(target).await?;
    let partial = folder.partial_rows();
    let mut copied = fetch::Copied::default();
    let mut round = 1;

    // An object may be deleted between the rows and its turn. Later rows do not name it.
    let (download, inventory, faults) = loop {
        let download = rows::download(target, &partial).await?;
        folder.check_successor(download.index)?;
        let inventory = Inventory::read(&partial)?;
        let faults = fetch::missing(target, &folder, &inventory, &mut copied).await?;

        if round == ROUNDS_MAX || !faults.iter().any(fetch::Fault::may_pass) {
            break (download, inventory, faults);
        }
        round += 1;
        tokio::time::sleep(ROUND_AFTER).await;
    };
    let mut faults: Vec<String> = faults.iter().map(ToString::to_string).collect();

    // Recordings move from the store to the bucket, so it is listed after the rows.
    let mut uploaded = if options.skips_uploaded {
        UploadedRecordings::default()
    } else {
        UploadedRecordings::fetch(target, &folder, &mut copied).await?
    };
    if has_unsaved {
        let omission = "finished recordings may be missing: some were not in the store, as none are below feature level 4";
        uploaded.omissions.push(omission.to_owned());
    }
    faults.extend(uploaded.omissions.iter().cloned());

    let file = folder.keep_rows(target.clock.now(), &uploaded).await?;
    let extent = download.extent();
    say(&format!("{}: rows {extent}, and {inventory}{}", file.display(), uploaded.as_clause()))?;
    let verb = if copied.files == 1 { "was" } else { "were" };
    say(&format!("{copied} {verb} new"))?;

    show_faults(&faults)?;
    ensure!(faults.is_empty(), "the backup is not whole");
    match options.keep {
        Some(keep) => folder.prune(keep, file).await,
        None => Ok(()),
    }
}

/// Reads a backup whole, and compares every object with its checksum. Of a folder, that is the
/// newest one.
///
/// # Errors
/// It is damaged, or lacks bytes that its rows name.
pub async fn check(path: &Path) -> anyhow::Result<()> {
    let Source { rows, folder } = Source::find(path)?;
    let inventory = Inventory::read(&rows)?;

    let Some(folder) = folder else {
        let rows = rows.display();
        ensure!(
            inventory.objects().is_empty(),
            "{rows} has all its rows, but is not whole: it leaves out the bytes of {inventory}"
        );
        return say(&format!("{rows} is whole: its rows name no stored objects"));
    };

    let uploaded = UploadedRecordings::read(&rows)?;
    let mut faults = folder.verify(&inventory).await;
    faults.extend(uploaded.verify(&folder).await?);
    show_faults(&faults)?;
    ensure!(
        faults.is_empty(),
        "{} is not whole: delete any damaged files, and the next backup copies them again",
        rows.display()
    );
    say(&format!("{} is whole: its rows, and {inventory}{}", rows.display(), uploaded.as_clause()))
}

fn show_faults(faults: &[String]) -> anyhow::Result<()> {
    faults.iter().take(FAULTS_SHOWN_MAX).try_for_each(|fault| say(fault))?;
    match faults.len().saturating_sub(FAULTS_SHOWN_MAX) {
        0 => Ok(()),
        more => say(&format!("and {more} more")),
    }
}

fn warn(text: &str) {
    let _closed = writeln!(std::io::stderr(), "warning: {text}");
}

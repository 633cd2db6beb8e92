//! `stoa backup --check`.

use std::path::Path;

use anyhow::{Context as _, ensure};
use futures_util::future::LocalBoxFuture;

use super::{
    catalog::OwnFile,
    contents::{Source, Stored, WrongKey, introduce, read_rows_only},
    encoding::Identities,
    places, show_faults, warn,
};
use crate::{
    client::Client,
    output::{quantity, say},
};

/// Reads a backup whole, and compares every file with its checksum. Of a location, that is the
/// newest one. An encrypted one is also decrypted, if there are `identities`. A failure in a
/// location is reported to the health of the `node`, which is not needed otherwise.
///
/// # Errors
/// It is damaged, or lacks bytes that its rows name.
pub fn check<'a>(
    given: &'a Path,
    identities: &'a Identities,
    node: anyhow::Result<Client>,
) -> LocalBoxFuture<'a, anyhow::Result<()>> {
    Box::pin(async move {
        let stored = match Source::find(given, identities).await? {
            Source::RowsOnly(path) => return check_rows_only(&path, identities).await,
            Source::Stored(stored) => stored,
        };
        let checked = if identities.can_try(&stored.backup.encoding) {
            check_contents(&stored).await
        } else {
            check_without_key(&stored).await
        };

        // A wrong key says nothing about the backup.
        if checked.as_ref().is_err_and(|error| !error.is::<WrongKey>()) {
            let position = stored.backup.sound_manifest().map(|manifest| &manifest.position);
            let report =
                async { places::report_damage(&node?, &stored.reader.location, position).await };
            if let Err(error) = report.await {
                warn(&format!("the cluster's health does not show this damage: {error:#}"));
            }
        }
        checked
    })
}

async fn check_rows_only(path: &Path, identities: &Identities) -> anyhow::Result<()> {
    let rows = read_rows_only(path, identities).await?;
    let shown = path.display().to_string();
    introduce(&shown, &rows.position, rows.is_unconfirmed.then_some(false))?;

    let inventory = &rows.inventory;
    ensure!(
        inventory.objects().is_empty(),
        "{shown} has all its rows, but is not whole: it leaves out the bytes of {inventory}"
    );
    say(&format!("{shown} is whole: its rows name no stored objects"))
}

async fn check_contents(stored: &Stored) -> anyhow::Result<()> {
    let contents = stored.open().await?;
    stored.introduce(&contents.rows.position, contents.rows.is_unconfirmed)?;

    let files = contents.shared_files(&stored.backup.encoding);
    let damaged = stored.verify_shared(&stored.reader, &files).await?;
    let faults = [contents.faults, contents.uploaded.omissions.clone(), damaged].concat();
    let (inventory, uploaded) = (&contents.rows.inventory, contents.uploaded.as_clause());
    conclude(stored, &faults, &format!("its rows, and {inventory}{uploaded}"))
}

async fn check_without_key(stored: &Stored) -> anyhow::Result<()> {
    let files = stored.needs().await?;
    let manifest = stored.backup.sound_manifest().context("the backup has no manifest")?;
    stored.introduce(&manifest.position, false)?;
    warn("without --identity, nothing shows that you have a key that opens this backup");

    let mut faults = stored.verify_as_stored(&files).await?;
    if manifest.omissions > 0 {
        faults
            .push("some recordings were left out of it; a check with --identity names them".into());
    }
    let files = quantity(files.len(), "file");
    conclude(stored, &faults, &format!("its rows and {files} are as they were written"))
}

fn conclude(stored: &Stored, faults: &[String], what: &str) -> anyhow::Result<()> {
    let shown = stored.show(OwnFile::Rows);
    show_faults(faults)?;
    ensure!(faults.is_empty(), "{shown} is not whole");
    say(&format!("{shown} is whole: {what}"))
}

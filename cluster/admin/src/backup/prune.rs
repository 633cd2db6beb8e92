//! `--keep`: deleting older backups, and the files that only they needed. It needs no secret key.

use std::collections::BTreeSet;

use anyhow::{Context as _, ensure};

use super::{
    catalog::{Backup, Catalog},
    contents::Stored,
    encoding::Identities,
    leftovers,
    location::Location,
    lock::Lock,
    reader::{CHECKSUM_SUFFIX, SharedFile},
    receipt::{self, CONTESTED},
    retention::{Quota, Retention},
    show_faults,
    uploaded_list::UPLOADED,
    warn,
    writer::{is_shared_file, list_shared},
};
use crate::output::{quantity, say};

const NOT_WHOLE: &str = "the new backup is not whole, so no older one was deleted";

/// Deletes the backups that `retention` does not want. `newest` was just made. With
/// `expects_uploaded`, it was meant to have the recordings of the bucket.
pub(super) async fn prune(
    location: &Location,
    lock: &Lock,
    newest: &str,
    retention: Retention,
    expects_uploaded: bool,
) -> anyhow::Result<()> {
    let catalog = Catalog::read(location).await?;
    let stored = |backup: &Backup| Stored::new(location, backup, &Identities::default());
    let (new, earlier): (Vec<Stored>, Vec<Stored>) =
        catalog.backups.iter().map(stored).partition(|stored| stored.backup.name == newest);
    let new = new.first().context(NOT_WHOLE)?;
    let (mut kept, mut old) = split_kept(new, earlier, retention).await?;
    kept.extend(take_contested(location, new, &mut old).await?);

    let files = new.needs().await.context(NOT_WHOLE)?;
    if expects_uploaded && !has_uploaded(&files) && !location.list(UPLOADED).await?.is_empty() {
        kept.extend(take_last_with_uploaded(&mut old).await);
        warn_of_missing_uploaded(&kept).await;
    }
    let faults = new.verify_as_stored(&to_verify(location, &files, &old).await).await?;
    show_faults(&faults)?;
    ensure!(faults.is_empty(), NOT_WHOLE);

    // The rows go first, so that no backup is left that lacks its objects.
    lock.confirm().await?;
    for stored in &old {
        catalog.delete(&stored.backup.name).await?;
    }
    let deleted = match needed_by(&kept).await {
        Ok(mut needed) => {
            needed.extend(files.into_iter().map(|file| file.key));
            lock.confirm().await?;
            let deleted = delete_all_but(location, &needed).await?;
            let names = kept.iter().map(|stored| stored.backup.name.as_str());
            let names: BTreeSet<&str> = names.chain([newest]).collect();
            // Unless the retention leaves gaps, a backup that is missing between these is a mishap.
            let since = names.first().filter(|_| !retention.leaves_gaps());
            let is_wanted =
                |name: &str| names.contains(name) || since.is_some_and(|since| name >= *since);
            leftovers::free_versions(location, &needed, &is_wanted).await;
            deleted
        }
        Err(error) => {
            warn(&format!("no file is deleted while a kept backup cannot be read: {error:#}"));
            0
        }
    };

    let backups = quantity(old.len(), "older backup");
    say(&format!("{backups} and {} were deleted", quantity(deleted, "file")))
}

/// Splits the `earlier` backups into those that stay and those that go.
async fn split_kept(
    new: &Stored,
    earlier: Vec<Stored>,
    retention: Retention,
) -> anyhow::Result<(Vec<Stored>, Vec<Stored>)> {
    let own = new.position().await?.context(NOT_WHOLE)?;
    let (mut kept, mut old) = (Vec::new(), Vec::new());
    let mut quota = Quota::new(retention);
    quota.count(&new.backup.name);
    let mut foreign = 0;

    // `None`: it is too damaged to tell.
    let mut ownerships = Vec::new();
    for stored in &earlier {
        ownerships.push(stored.position().await?.map(|position| own.owns(&position)));
    }
    // Kept for ever, a damaged backup would keep every file that was ever deleted.
    let is_only_user = !own.was_restored() && !ownerships.contains(&Some(false));

    let may_delete =
        |is_own: Option<bool>| retention.prunes_other_clusters || is_own.unwrap_or(is_only_user);
    let is_good = |stored: &Stored| stored.backup.was_good() && stored.backup.damaged.is_empty();
    let oldest = (earlier.iter().zip(&ownerships))
        .position(|(stored, is_own)| may_delete(*is_own) && is_good(stored));

    for (index, (stored, is_own)) in earlier.into_iter().zip(ownerships).enumerate().rev() {
        let is_oldest = Some(index) == oldest;
        if !may_delete(is_own) {
            foreign += 1;
            kept.push(stored);
        } else if quota.wants(&stored.backup.name) || (is_oldest && quota.wants_oldest()) {
            if is_good(&stored) && is_readable(&stored).await {
                quota.count(&stored.backup.name);
            }
            kept.push(stored);
        } else {
            old.push(stored);
        }
    }

    if foreign > 0 {
        warn(&format!(
            "--keep leaves {} alone, of another cluster or too damaged to tell whose. If this is a trial restore, stop its backups to this location. If that cluster is gone for good, add --prune-other-clusters",
            quantity(foreign, "backup")
        ));
    }
    old.reverse();
    Ok((kept, old))
}

/// Whether a backup's own files are still sound. Its shared files are not read.
async fn is_readable(stored: &Stored) -> bool {
    // `needs` reads the rows of a plain backup only.
    stored.needs().await.is_ok()
        && (stored.backup.encoding.is_plain()
            || stored.verify_as_stored(&[]).await.is_ok_and(|faults| faults.is_empty()))
}

/// A copy of a cluster that has taken the location must not delete the original's last backup.
async fn take_contested(
    location: &Location,
    new: &Stored,
    old: &mut Vec<Stored>,
) -> anyhow::Result<Option<Stored>> {
    let own = new.position().await?.context(NOT_WHOLE)?;
    let Some(noted) = receipt::read(location, CONTESTED, &own).await? else { return Ok(None) };
    let is_noted = |stored: &Stored| {
        stored
            .backup
            .sound_manifest()
            .is_some_and(|manifest| manifest.position.mark() == Some(noted))
    };
    let Some(index) = old.iter().rposition(is_noted) else { return Ok(None) };

    let spared = old.remove(index);
    warn(&format!(
        "the backup {} is spared, as the last one of a cluster with the same id that was refused here. If this node is a copy, stop its backups. Otherwise delete {}",
        spared.backup.name,
        location.show(CONTESTED)
    ));
    Ok(Some(spared))
}

/// A wiped bucket, or a node without `live.store`, must not cost the last copy of the recordings.
async fn take_last_with_uploaded(old: &mut Vec<Stored>) -> Option<Stored> {
    for index in (0..old.len()).rev() {
        if old.get(index)?.needs().await.is_ok_and(|files| has_uploaded(&files)) {
            return Some(old.remove(index));
        }
    }
    None
}

/// Names the first of the `kept` backups that has recordings.
async fn warn_of_missing_uploaded(kept: &[Stored]) {
    for stored in kept {
        if stored.needs().await.is_ok_and(|files| has_uploaded(&files)) {
            warn(&format!(
                "the backup {} has recordings of the bucket, and the new one has none. It is spared only until a newer one has some. Check the node's live.store and its bucket. If they were deleted on purpose, back up with --skip-uploaded until that backup is gone",
                stored.backup.name
            ));
            return;
        }
    }
}

fn has_uploaded(files: &[SharedFile]) -> bool {
    files.iter().any(|file| file.key.starts_with(UPLOADED))
}

/// The files of the new backup that are read before the `old` ones go: in a folder, all.
///
/// Reading from a bucket is paid for. So there, a file that all old backups need too is left out:
/// if it is damaged, none of them is whole either.
async fn to_verify(location: &Location, files: &[SharedFile], old: &[Stored]) -> Vec<SharedFile> {
    if matches!(location, Location::Folder(_)) {
        return files.to_vec();
    }

    let mut common: BTreeSet<String> = files.iter().map(|file| file.key.clone()).collect();
    for stored in old {
        let needed = needed_by(std::slice::from_ref(stored)).await.unwrap_or_default();
        common.retain(|key| needed.contains(key));
    }
    files.iter().filter(|file| !common.contains(&file.key)).cloned().collect()
}

async fn needed_by(backups: &[Stored]) -> anyhow::Result<BTreeSet<String>> {
    let mut keys = BTreeSet::new();
    for stored in backups {
        keys.extend(stored.needs().await?.into_iter().map(|file| file.key));
    }
    Ok(keys)
}

/// Says how many files it has deleted, not counting their checksums. What no backup can have
/// written stays.
async fn delete_all_but(location: &Location, needed: &BTreeSet<String>) -> anyhow::Result<usize> {
    let mut deleted = 0;
    for key in list_shared(location).await?.into_keys() {
        let file = key.strip_suffix(CHECKSUM_SUFFIX).unwrap_or(&key);
        if is_shared_file(&key) && !needed.contains(file) {
            location.delete(&key).await?;
            deleted += usize::from(file == key);
        }
    }
    Ok(deleted)
}

//! What was erased or withdrawn after a backup, as far as the later backups of its location know.

use std::{fmt::Display, io, path::Path};

use cluster_raft::Restoring;
use proto::store::{Batch, Memory, View};
use state_chat::{erasures, erasures::erase_again};
use state_machine::{Registry, restore};

use super::{
    catalog::{Catalog, OwnFile},
    contents::{Source, Stored},
    encoding::Identities,
    rosters, warn,
};
use crate::output::{quantity, say};

/// "Withdrawals after an older backup" in docs/reference/operating.md has the same list.
const NOT_REPEATED: &[&str] = &[
    "all that were made after the newest backup",
    "those within an application or account that was deleted later, once you resume or enable it",
    "bans and blocks of accounts that this backup lacks",
    "transfers of rooms and streams that were deleted later",
    "transfers of rooms and streams to accounts that this backup lacks, or that are at their limit",
    "ended friendships, removed push targets, and deleted dispatch rules without a PIN",
    "mutes and bans in a live chat, and what hosts have decided for one meeting",
    "stricter settings of groups, rooms and accounts, and an asset's encryption, marks or new video",
    "deleted messages and chat files, whose links work again until they expire",
    "the use of a signed upload, a verification code or the setup link, until it expires",
];

/// The rows of a later backup that show its erasures and its rights.
pub(super) struct LaterBackup {
    /// Its file of rows, as it is shown to the operator.
    shown: String,
    rows: Memory,
}

impl LaterBackup {
    /// The newest backup that can be read, if that is later than `source`.
    pub(super) async fn find(
        source: &Source,
        identities: &Identities,
        domains: Registry,
    ) -> anyhow::Result<Option<Self>> {
        let Source::Stored(chosen) = source else { return Ok(None) };
        let location = &chosen.reader.location;
        let backups = Catalog::read(location).await?.backups;

        for backup in backups.iter().rev().take_while(|backup| backup.name != chosen.backup.name) {
            let later = Stored::new(location, backup, identities);
            match read_rows(&later, domains).await {
                Ok(rows) => return Ok(Some(Self { shown: later.show(OwnFile::Rows), rows })),
                // That is often why an older one is restored.
                Err(error) => warn(&format!(
                    "the erasures and revocations of a later backup cannot be read, so you must repeat them: {error:#}"
                )),
            }
        }
        Ok(None)
    }

    /// Adds to `batch` what repeats its erasures and withdrawals in `rows`, and prints that. The
    /// members of the groups that it closes are written into the folder `data`.
    pub(super) fn repeat(
        &self,
        domains: Registry,
        rows: &dyn View,
        restoring: &Restoring,
        data: &Path,
        batch: Batch,
    ) -> io::Result<Batch> {
        let erasures = erasures::page(&self.rows, "", None, usize::MAX);
        let people = Vec::from_iter(erasures.into_iter().map(|erasure| erasure.user));
        let mut batch = erase_again(domains, rows, restoring.backed_up_at, &people, batch)
            .map_err(io::Error::other)?;
        let shown = &self.shown;
        if !people.is_empty() {
            let count = quantity(people.len(), "erasure");
            say(&format!("{shown} has {count}, which this restore keeps"))
                .map_err(io::Error::other)?;
        }

        let Restoring { level, backed_up_at, now, random } = *restoring;
        let at = now.max(backed_up_at);
        let restore::Repeated { changes, closed_groups } =
            restore::repeat(domains, rows, &self.rows, at, level, random, &mut batch)
                .map_err(|_| io::Error::other("the rows of rooms cannot be read"))?;
        if !changes.is_empty() {
            say_list(&format!("{shown} has revocations, which this restore keeps:"), &changes)?;
        }
        if !closed_groups.is_empty() {
            let folder = rosters::write(data, &closed_groups)?;
            let heading = format!("the members of the closed groups are in {}:", folder.display());
            say_list(
                &heading,
                &[
                    format!("{} lists each group with its owner and its files", rosters::INDEX)
                        .as_str(),
                    "they include whoever was removed or banned after this backup, which no backup shows: have each group's owner check its list, because an imported member reads the group again",
                    "take those out, and send each file to POST /v1/groups/{group}/members/import, in that order",
                    "then transfer each group to its owner, and set its join rule",
                    "delete the folder afterwards: it holds personal data, which no erasure reaches",
                ],
            )?;
        }
        say_list("a restore does not repeat these withdrawals:", NOT_REPEATED)?;
        Ok(batch)
    }
}

/// [`say`] escapes line breaks, so each item needs a call of its own.
fn say_list(heading: &str, items: &[impl Display]) -> io::Result<()> {
    say(heading).map_err(io::Error::other)?;
    items.iter().try_for_each(|item| say(&format!("  {item}"))).map_err(io::Error::other)
}

async fn read_rows(backup: &Stored, domains: Registry) -> anyhow::Result<Memory> {
    let contents = backup.open().await?;
    let prefix = erasures::row_prefix();
    let is_wanted = |key: &[u8]| key.starts_with(&prefix) || restore::needs_row(domains, key);
    Ok(cluster_raft::read_rows(contents.rows.file.path(), is_wanted)?)
}

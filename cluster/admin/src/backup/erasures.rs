//! Who was erased after a backup was made, as far as the later backups of its location know.

use proto::im::UserId;
use state_chat_services::erasures;

use super::{
    catalog::{Catalog, OwnFile},
    contents::{Source, Stored},
    encoding::Identities,
    warn,
};
use crate::output::{quantity, say};

/// The erased people of the newest backup that can be read, if that is later than `source`.
pub(super) async fn in_later_backups(
    source: &Source,
    identities: &Identities,
) -> anyhow::Result<Vec<UserId>> {
    let Source::Stored(chosen) = source else { return Ok(Vec::new()) };
    let location = &chosen.reader.location;
    let backups = Catalog::read(location).await?.backups;

    for backup in backups.iter().rev().take_while(|backup| backup.name != chosen.backup.name) {
        let later = Stored::new(location, backup, identities);
        let shown = later.show(OwnFile::Rows);
        match erased_in(&later).await {
            Ok(people) if people.is_empty() => return Ok(people),
            Ok(people) => {
                let count = quantity(people.len(), "erasure");
                say(&format!("{shown} has {count}, which this restore keeps"))?;
                return Ok(people);
            }
            // That is often why an older one is restored.
            Err(error) => warn(&format!(
                "the erasures of a later backup cannot be read, so your back end must repeat them: {error:#}"
            )),
        }
    }
    Ok(Vec::new())
}

async fn erased_in(backup: &Stored) -> anyhow::Result<Vec<UserId>> {
    let contents = backup.open().await?;
    let prefix = erasures::row_prefix();
    let rows = cluster_raft::read_rows(contents.rows.file.path(), |key| key.starts_with(&prefix))?;

    let all = erasures::page(&rows, "", None, usize::MAX);
    Ok(all.into_iter().map(|erasure| erasure.user).collect())
}

//! A case in which a file of a backup folder is damaged.

use anyhow::{Context, Result, ensure};

use super::{
    Ending,
    damage::{Damage, DamagedFile, names_a_remedy},
    stage::{Copies, Stage, copy_folder, remove_folder},
};
use crate::rng::Rng;

pub(super) async fn run(
    stage: &mut Stage,
    damage: Damage,
    rng: &mut Rng,
) -> Result<(String, Ending)> {
    let key = stage.backup_key().display().to_string();
    let (backups, flags, owner) = if rng.chance(50) {
        (stage.single.plain_backups.clone(), vec![], "backup")
    } else {
        (stage.single.encrypted_backups.clone(), vec!["--identity", &key], "encrypted backup")
    };
    copy_folder(&Copies::of(&backups).newest, &backups).await?;
    let file = damage.inflict(&backups, rng)?;

    let folder = backups.display().to_string();
    let location = [&[&*folder], &flags[..]].concat();
    let ending = check(stage, &location, &file).await.with_context(|| file.to_string())?;
    Ok((format!("{owner}: {}", file.kind), ending))
}

/// `location` has the arguments that name the backup and open it.
async fn check(stage: &mut Stage, location: &[&str], file: &DamagedFile) -> Result<Ending> {
    let Stage { single, spare, .. } = stage;
    remove_folder(&spare.data)?;
    let checked = spare.run(&[&["backup", "--check"], location].concat()).await?;
    let restored = spare.run(&[&["restore"], location].concat()).await?;

    if !restored.is_success {
        ensure!(!checked.is_success, "--check passes what cannot be restored: {}", restored.text);
        let is_explained = file.is_named_in(&restored.text) && names_a_remedy(&restored.text);
        ensure!(is_explained, "refused without naming the file and a remedy: {}", restored.text);

        // What the restore has left must not serve as if it were the cluster.
        if spare.data.exists() && std::fs::read_dir(&spare.data)?.next().is_some() {
            spare.start(&[])?;
            ensure!(!spare.becomes_ready().await?, "a node serves from a restore that has failed");
        }
        return Ok(Ending::Refused);
    }

    spare.start(&[])?;
    spare.expect_ready().await?;
    single
        .content
        .check(spare)
        .await
        .with_context(|| format!("the restore said: {}", restored.text))?;
    Ok(if checked.is_success { Ending::Mended } else { Ending::Reported })
}

//! Putting a file of a backup back into a bucket.

use anyhow::ensure;
use platform_files::{Bucket, Creation, Presence};

use super::reader::{Reader, SharedFile, Verified};

/// Uploads a file of the backup as `name`, if it is sound. `presence` is what the bucket shows
/// there. A file that it hides is never replaced, since it may be newer.
pub(super) async fn to_bucket(
    reader: &Reader,
    file: &SharedFile,
    bucket: &Bucket,
    name: &str,
    presence: Presence,
) -> Verified<()> {
    let (reading, content) = match reader.read_to_file(&file.key).await? {
        Ok(read) => read,
        Err(flaw) => return Ok(Err(flaw)),
    };
    if let Err(flaw) = reader.judge(file, reading).await? {
        return Ok(Err(flaw));
    }

    let put = bucket.put(name, tokio::fs::File::open(content.path()).await?);
    if presence == Presence::Hidden {
        let creation = bucket.if_absent(put).await?;
        ensure!(
            creation != Creation::Unverifiable,
            "the keys cannot see whether {} exists, so the restore could replace a newer file: let them read and list in the bucket, and restore again",
            bucket.location(name)
        );
    } else {
        put.await?;
    }
    Ok(Ok(()))
}

/// The fault of a file that has no bucket to go to, because `store` is not configured.
pub(super) fn lacks_bucket(name: &str, store: &str) -> String {
    format!("{name}: its bytes were in S3: configure {store}, whose bucket may be a new one")
}

//! What a bucket keeps of backups out of sight: hidden versions, and the parts of killed uploads.
//! Both need the lock. Neither fails a backup, which is stored by then.

use std::collections::BTreeSet;

use cluster_store::Collection;
use platform_files::KeptVersions;

use super::{
    catalog::{ROWS, parse_key},
    location::Location,
    lock::{LEASES, is_lease},
    receipt::{CONTESTED, RECEIPT},
    uploaded_list::UPLOADED,
    warn,
    writer::is_shared_file,
};
use crate::output::megabytes;

/// Frees the bytes of deleted and replaced files, or says that they stay. The versions of what is
/// `needed`, and of the backups that are wanted, may be their only way back from a mishap.
pub(super) async fn free_versions(
    location: &Location,
    needed: &BTreeSet<String>,
    is_wanted: &(dyn Fn(&str) -> bool + Sync),
) {
    let Location::Bucket(bucket) = location else { return };
    let shared = Collection::ALL.map(Collection::name);
    let prefixes = [&shared[..], &[UPLOADED, ROWS, LEASES, RECEIPT, CONTESTED]].concat();

    let is_kept = |key: &str| {
        needed.contains(key) || parse_key(key).is_some_and(|(name, ..)| is_wanted(name))
    };
    match bucket.free_versions(&prefixes, &|key| is_own(key) && !is_kept(key)).await {
        Ok(None) => {}
        Ok(Some(KeptVersions { location, bytes, cause, will_expire })) => {
            let size = bytes.map(|bytes| format!(" ({})", megabytes(bytes))).unwrap_or_default();
            let outlook = if will_expire {
                "The bucket's lifecycle rule will delete them"
            } else {
                "Each run with --keep tries again, so Object Lock only delays it. Otherwise let the key list and delete versions, or give the bucket a lifecycle rule for them"
            };
            warn(&format!(
                "{location} keeps deleted files as hidden versions{size}, because {cause}. {outlook}"
            ));
        }
        Err(error) => warn(&format!(
            "deleted files stay as hidden versions until the next run with --keep: {error}"
        )),
    }
}

/// Aborts the uploads of earlier backups. Under the lock, none of those is still running.
pub(super) async fn abort_uploads(location: &Location) {
    let Location::Bucket(bucket) = location else { return };
    if let Err(error) = bucket.abort_uploads(&|key, _| is_own(key)).await {
        warn(&format!("the parts that a killed backup has uploaded stay in the bucket: {error}"));
    }
}

/// Whether a backup can have written a key. Other programs may use the same prefix.
fn is_own(key: &str) -> bool {
    [RECEIPT, CONTESTED].contains(&key)
        || is_lease(key)
        || parse_key(key).is_some()
        || is_shared_file(key)
}

#[cfg(test)]
mod tests {
    use super::is_own;

    #[test]
    fn only_what_a_backup_writes_is_its_own() {
        let recording = format!("uploaded/{}", "ab".repeat(32));
        for key in ["last-recorded", "rows/2027-01-09T030000Z.backup.zst", &recording] {
            assert!(is_own(key), "{key}");
        }
        let foreign = recording.replace("uploaded", "uploaded-by-others");
        for key in ["last-recorded.txt", "rows/notes.txt", "files/stored/a/plan.pdf", &foreign] {
            assert!(!is_own(key), "{key}");
        }
    }
}

//! The manual for the gateway, which would be compiled again after each edit of a page if it
//! embedded them itself.

use gateway::ManualFile;

/// The file at a path below `/docs/`.
pub(crate) fn find(path: &str) -> Option<ManualFile> {
    let &manual::File { media_type, hash, plain, gzip, .. } = manual::find(path)?;
    Some(ManualFile { media_type, hash, plain, gzip })
}

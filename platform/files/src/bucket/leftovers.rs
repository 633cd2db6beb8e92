//! Bytes that a store keeps and charges for, although no listing shows them.
//!
//! In a bucket with versioning, as all at Backblaze B2 are, a deletion only puts a *delete marker*
//! over the file, whose bytes stay as a *hidden version*. And the parts of an upload whose sender
//! was killed stay until the upload is aborted. The library has no calls for either.

use std::{collections::BTreeSet, io, sync::atomic::Ordering};

use hyper::Method;
use platform_runtime::conditions::Condition;

use super::{Bucket, failure::StoreError, xml};

/// Object Lock releases the oldest versions first, so after so many refusals the rest is spared.
const REFUSALS_MAX: usize = 8;

const VERSIONS_KEPT: Condition = Condition::new(
    "versionsKept",
    "Give the bucket a lifecycle rule that expires them, let the key read that, and restart the node.",
    "/docs/reference/operating.html#versioned-buckets",
);

/// Hidden versions that a store does not give up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeptVersions {
    /// The folder in the bucket.
    pub location: String,
    /// Their size; `None` if they may not be listed.
    pub bytes: Option<u64>,
    /// The store's refusal.
    pub cause: String,
    /// Whether a lifecycle rule of the bucket deletes them in time.
    pub will_expire: bool,
}

/// A version of a file that is not the current one, or a delete marker.
struct Hidden {
    key: String,
    id: String,
    /// RFC 3339, which sorts as text.
    written_at: String,
    /// `None`: it is a delete marker.
    bytes: Option<u64>,
}

impl Bucket {
    /// Deletes the hidden versions of the files whose names begin with one of `prefixes` and pass
    /// `is_own`, and returns those that stay. It asks nothing unless an earlier deletion has shown
    /// that the bucket has versions.
    ///
    /// # Errors
    /// The store does not answer.
    pub async fn free_versions(
        &self,
        prefixes: &[&str],
        is_own: &(dyn Fn(&str) -> bool + Sync),
    ) -> io::Result<Option<KeptVersions>> {
        let prefixes: Vec<String> = prefixes.iter().map(|name| self.key(name).into()).collect();
        self.free_keys(&prefixes, &|key| is_own(self.name_of(key))).await
    }

    /// Frees the bytes of a cluster's file that was just deleted. A refusal is no error, since the
    /// file is out of everybody's reach, but a finding.
    pub(super) async fn free_deleted(&self, key: &str) -> io::Result<()> {
        // Older versions in other people's buckets are theirs.
        if self.cluster.is_none() {
            return Ok(());
        }

        let kept = self.free_keys(&[key.to_owned()], &|other| other == key).await?;
        // A deletion that succeeds says nothing of the versions that others have left.
        if let Some(KeptVersions { location, cause, will_expire, .. }) = kept {
            let text =
                format!("{location} keeps deleted files as hidden versions, because {cause}");
            VERSIONS_KEPT.set(&location, (!will_expire).then_some(text));
        }
        Ok(())
    }

    /// Aborts the unfinished uploads in the folder that `is_abandoned` chooses, by their name and
    /// their beginning in RFC 3339. Returns how many those were.
    ///
    /// # Errors
    /// The store does not answer, or refuses to abort one. One that does not list them has none.
    pub async fn abort_uploads(
        &self,
        is_abandoned: &(dyn Fn(&str, &str) -> bool + Sync),
    ) -> io::Result<usize> {
        let folder = self.key("").to_string();
        let prefix = if folder.is_empty() { folder } else { format!("{folder}/") };
        // What a page of 1000 leaves out has its turn the next time.
        let query = [("uploads", ""), ("prefix", &prefix)];
        let page = match self.connection.call(Method::GET, "", &query).await {
            Err(error) if is_lasting(&error) => return Ok(0),
            page => page?,
        };

        let mut aborted = 0;
        for upload in xml::elements(&page, "Upload") {
            let fields = ["Key", "UploadId", "Initiated"].map(|name| xml::text(upload, name));
            if let [Some(key), Some(id), Some(begun_at)] = fields
                && key.starts_with(&prefix)
                && is_abandoned(self.name_of(&key), &begun_at)
            {
                self.check_deletable().await?;
                self.delete_with(&key, ("uploadId", &id)).await?;
                aborted += 1;
            }
        }
        Ok(aborted)
    }

    async fn free_keys(
        &self,
        prefixes: &[String],
        is_meant: &(dyn Fn(&str) -> bool + Sync),
    ) -> io::Result<Option<KeptVersions>> {
        if !self.connection.session.has_versions.load(Ordering::Relaxed) {
            return Ok(None);
        }

        let mut hidden = Vec::new();
        for prefix in prefixes {
            match self.list_hidden(prefix).await {
                Err(error) if is_lasting(&error) => return Ok(Some(self.kept(None, &error).await)),
                listed => hidden.extend(listed?.into_iter().filter(|one| is_meant(&one.key))),
            }
        }
        hidden.sort_by(|a, b| a.written_at.cmp(&b.written_at));
        self.delete_hidden(&hidden).await
    }

    async fn delete_hidden(&self, hidden: &[Hidden]) -> io::Result<Option<KeptVersions>> {
        let mut refusals = Vec::new();
        let (mut kept_keys, mut kept_bytes) = (BTreeSet::new(), 0);
        for version in hidden {
            let Some(bytes) = version.bytes else { continue };
            if refusals.len() < REFUSALS_MAX {
                match self.delete_with(&version.key, ("versionId", &version.id)).await {
                    Ok(()) => continue,
                    Err(error) if is_lasting(&error) => refusals.push(error),
                    Err(error) => return Err(error),
                }
            }
            kept_keys.insert(&version.key);
            kept_bytes += bytes;
        }

        // Without its marker, a file whose version has stayed would be back.
        for marker in hidden {
            if marker.bytes.is_none() && !kept_keys.contains(&marker.key) {
                let _holds_no_bytes =
                    self.delete_with(&marker.key, ("versionId", &marker.id)).await;
            }
        }

        let Some(refusal) = refusals.first() else { return Ok(None) };
        Ok(Some(self.kept(Some(kept_bytes), refusal).await))
    }

    async fn list_hidden(&self, prefix: &str) -> io::Result<Vec<Hidden>> {
        let mut hidden = Vec::new();
        let mut next: Option<(String, String)> = None;
        loop {
            let mut query = vec![("versions", ""), ("prefix", prefix)];
            if let Some((key, id)) = &next {
                query.extend([("key-marker", key.as_str()), ("version-id-marker", id.as_str())]);
            }
            let page = self.connection.call(Method::GET, "", &query).await?;
            hidden.extend(hidden_in(&page));

            let is_truncated = xml::text(&page, "IsTruncated").is_some_and(|is| is == "true");
            let id = xml::text(&page, "NextVersionIdMarker").unwrap_or_default();
            let after = xml::text(&page, "NextKeyMarker").map(|key| (key, id));
            if !is_truncated {
                return Ok(hidden);
            }
            if after.is_none() || after == next {
                return Err(io::Error::other("the store's list of versions does not go on"));
            }
            next = after;
        }
    }

    /// Deletes a version or an upload, if it is there.
    async fn delete_with(&self, key: &str, id: (&str, &str)) -> io::Result<()> {
        match self.connection.call(Method::DELETE, key, &[id]).await {
            Err(error) if StoreError::status_of(&error) != Some(404) => Err(error),
            _ => Ok(()),
        }
    }

    async fn kept(&self, bytes: Option<u64>, refusal: &io::Error) -> KeptVersions {
        let rules = self.connection.call(Method::GET, "", &[("lifecycle", "")]).await;
        let folder = format!("{}/", self.key(""));
        let will_expire = rules.is_ok_and(|rules| expires_versions(&rules, &folder));
        // The general remedy after the semicolon is not the one for versions.
        let refusal = refusal.to_string();
        let cause = refusal.rsplit_once("); ").map(|(cause, _)| format!("{cause})"));
        KeptVersions {
            location: self.location(""),
            bytes,
            cause: cause.unwrap_or(refusal),
            will_expire,
        }
    }
}

/// Whether the store would answer the same again.
fn is_lasting(error: &io::Error) -> bool {
    matches!(StoreError::status_of(error), Some(400..=407 | 409 | 501))
}

fn hidden_in(page: &str) -> Vec<Hidden> {
    let read = |entry: &str, bytes| {
        let written_at = xml::text(entry, "LastModified").unwrap_or_default();
        let (key, id) = (xml::text(entry, "Key")?, xml::text(entry, "VersionId")?);
        // Without an id, the request would delete the current file.
        (!id.is_empty()).then_some(Hidden { key, id, written_at, bytes })
    };
    let is_hidden = |entry: &&str| xml::text(entry, "IsLatest").is_some_and(|is| is == "false");
    let size = |entry: &str| xml::text(entry, "Size").and_then(|size| size.parse().ok());

    let versions = xml::elements(page, "Version").into_iter().filter(is_hidden);
    let versions = versions.filter_map(|entry| read(entry, Some(size(entry).unwrap_or(0))));
    let markers = xml::elements(page, "DeleteMarker").into_iter();
    versions.chain(markers.filter_map(|entry| read(entry, None))).collect()
}

/// Whether a bucket's lifecycle has a rule that deletes all hidden versions in a folder.
fn expires_versions(lifecycle: &str, folder: &str) -> bool {
    xml::elements(lifecycle, "Rule").into_iter().any(|rule| {
        rule.contains("<NoncurrentVersionExpiration>")
            && xml::text(rule, "Status").is_some_and(|status| status == "Enabled")
            && folder.starts_with(&xml::text(rule, "Prefix").unwrap_or_default())
            && !["<Tag>", "<ObjectSize", "<NewerNoncurrent"]
                .iter()
                .any(|limit| rule.contains(limit))
    })
}

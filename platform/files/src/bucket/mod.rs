//! S3 client for finished files.
//!
//! Codemap: `connection` from settings to clients; `addressing` where requests name the bucket;
//! `transport` their time limits; `signer` their checksums; `failure` their errors; `listing` keys
//! that are no paths; `stamp` which cluster may delete, and `lease` which copy of a single node;
//! `leftovers` hidden versions and unfinished uploads; `condition` writes that replace nothing;
//! `xml` the store's answers.

mod addressing;
mod condition;
mod connection;
mod failure;
mod lease;
mod leftovers;
mod listing;
mod signer;
mod stamp;
#[cfg(test)]
mod tests;
mod transport;
mod xml;

use std::{fmt, io, ops::Range, sync::Arc};

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _, TryStreamExt as _, stream};
use object_store::{
    Attribute, Attributes, ObjectMeta, ObjectStore, ObjectStoreExt as _, buffered::BufWriter,
    path::Path as Key,
};
use serde::{Deserialize, Serialize};

pub use self::{
    addressing::Addressing,
    condition::{Creation, Presence},
    lease::{LEASE_READ_EVERY, LeaseState, NodeRole},
    leftovers::KeptVersions,
    listing::ListingPage,
    stamp::{ForeignBucket, OwnCluster, Ownership},
};
use self::{connection::Connection, failure::StoreError};

/// Bytes sent at once, at least.
const PART_BYTES: usize = 8 * 1024 * 1024;
/// S3 takes at most 10 000 parts: longer files have longer ones.
const PARTS_OF_ONE_MAX: u64 = 9_000;
/// Parts in flight at the same time.
const PARTS_MAX: usize = 2;
/// Bytes read at once, so that no request stays open while a slow reader takes its answer.
const READ_BYTES: u64 = 2 * 1024 * 1024;
/// Precedes the names in a folder that is not percent-encoded. No other listed name begins so.
const AS_CONFIGURED: &str = "/";

/// Where finished files are copied to.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct S3 {
    /// The store's URL, such as `https://s3.example.org`. Empty means Amazon's for the region.
    pub endpoint: String,
    /// Where requests name the bucket: `path` is `ENDPOINT/BUCKET/KEY`, and `host` is
    /// `BUCKET.ENDPOINT/KEY`. `auto` takes the host for Tencent's COS, Alibaba's OSS and an
    /// endpoint that is plainly the bucket's own, and otherwise the path.
    pub addressing: Addressing,
    /// The bucket's region. Many stores take any.
    pub region: String,
    /// The bucket's name. If it is empty, S3 is not used.
    pub bucket: String,
    /// The folder in the bucket. Empty means its root.
    pub folder: String,
    /// The id of the access key. Empty means the key of `AWS_ACCESS_KEY_ID` and its companions, or
    /// the role of the pod, container or machine. If it is set, the environment's session token
    /// and endpoint are ignored.
    pub access_key: String,
    /// The secret of the access key.
    pub secret_key: String,
    /// Whether the local file is kept after its upload. Only `live.store` accepts `true`.
    pub keep: bool,
}

/// Omits the secret.
impl fmt::Debug for S3 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("S3");
        shown.field("endpoint", &self.endpoint).field("bucket", &self.bucket);
        shown.field("folder", &self.folder).finish_non_exhaustive()
    }
}

/// A folder in an S3 bucket. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Bucket {
    objects: Arc<dyn ObjectStore>,
    connection: Arc<Connection>,
    bucket: String,
    folder: String,
    has_exact_keys: bool,
    /// See [`Connection::may_have_nested_keys`]. Exact keys never are.
    may_have_nested_keys: bool,
    /// `None`: it holds no files of a cluster, and its stamp is not heeded.
    cluster: Option<OwnCluster>,
}

/// What a bucket says of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listed {
    /// Its key, without the bucket's folder.
    pub name: String,
    /// Its size.
    pub bytes: u64,
    /// Its entity tag; empty if the store has none.
    pub tag: String,
    /// When it was written, in milliseconds since the Unix epoch.
    pub modified_ms: u64,
}

impl Bucket {
    /// Whether an error of any method means that the store refuses the keys or the request, so that
    /// trying again does not help.
    #[must_use]
    pub fn is_refusal(error: &io::Error) -> bool {
        matches!(StoreError::status_of(error), Some(401 | 403 | 404))
    }

    /// Whether such a refusal is one of the keys, and so leaves open whether the file is there.
    #[must_use]
    pub fn is_denial(error: &io::Error) -> bool {
        matches!(StoreError::status_of(error), Some(401 | 403))
    }

    /// Whether an error is one of a store, or of the way to it, and not of a local file.
    #[must_use]
    pub fn has_caused(error: &io::Error) -> bool {
        error.get_ref().is_some_and(|cause| cause.is::<StoreError>())
    }

    /// Prepares requests; none is made.
    ///
    /// # Errors
    /// The S3 configuration is invalid.
    pub fn open(s3: &S3) -> io::Result<Self> {
        let (connection, objects) = Connection::open(s3, &std::env::vars_os().collect::<Vec<_>>())?;
        Ok(Self {
            objects: Arc::new(objects),
            may_have_nested_keys: connection.may_have_nested_keys,
            connection: Arc::new(connection),
            bucket: s3.bucket.clone(),
            folder: s3.folder.clone(),
            has_exact_keys: false,
            cluster: None,
        })
    }

    /// The same for names that others choose. They are keys letter by letter, where otherwise
    /// unusual characters are percent-encoded.
    #[must_use]
    pub fn with_exact_keys(self) -> Self {
        let folder = self.folder.trim_matches('/').to_owned();
        Self { folder, has_exact_keys: true, may_have_nested_keys: false, ..self }
    }

    /// The folder that has a file of [`Self::list_all`], and the file's exact name there.
    #[must_use]
    pub fn locate<'n>(&self, listed: &'n str) -> (Self, &'n str) {
        let Some(name) = listed.strip_prefix(AS_CONFIGURED) else {
            let folder = self.key("").to_string();
            return (Self { folder, has_exact_keys: true, ..self.clone() }, listed);
        };
        let parts: Vec<&str> = self.folder.split('/').filter(|part| !part.is_empty()).collect();
        (Self { folder: parts.join("/"), ..self.clone() }.with_exact_keys(), name)
    }

    /// Whether a folder is configured, all of which is then this cluster's. `/` names the root.
    #[must_use]
    pub const fn has_folder(&self) -> bool {
        !self.folder.is_empty()
    }

    /// Whether this process may change it, which the trial of a restore may not.
    #[must_use]
    pub fn is_writable(&self) -> bool {
        !platform_outbound::trial::is_on()
    }

    /// The host and port of its store.
    #[must_use]
    pub fn host(&self) -> &str {
        &self.connection.wording.host
    }

    fn key(&self, name: &str) -> Key {
        let key = format!("{}/{name}", self.folder);
        let exact = Key::parse(&key).ok().filter(|_| self.has_exact_keys);
        exact.unwrap_or_else(|| Key::from(key))
    }

    /// A key without the bucket's folder.
    fn name_of<'k>(&self, key: &'k str) -> &'k str {
        // The folder as keys have it, which may differ from how it is configured.
        let folder = self.key("");
        key.strip_prefix(folder.as_ref()).unwrap_or(key).trim_start_matches('/')
    }

    /// Every error of the library leaves through here.
    fn explain(&self, error: impl Into<io::Error>) -> io::Error {
        self.connection.wording.explain(error.into())
    }

    fn nested_key(&self, name: &str) -> Option<Key> {
        let key = || Key::from(format!("{}/{}/{name}", self.bucket, self.folder));
        self.may_have_nested_keys.then(key)
    }

    /// Makes a request about a file, under each key that it may have.
    async fn find<T, F>(&self, name: &str, request: impl Fn(Key) -> F) -> io::Result<T>
    where
        F: Future<Output = object_store::Result<T>>,
    {
        let (first, nested_key) = match (request(self.key(name)).await, self.nested_key(name)) {
            (Err(error), Some(key)) if may_be_absent(&error) => (error, key),
            (result, _) => return result.map_err(|error| self.explain(error)),
        };

        let found = request(nested_key).await;
        found.map_err(|error| self.explain(if may_be_absent(&error) { first } else { error }))
    }

    fn listed(&self, meta: ObjectMeta) -> Listed {
        Listed {
            name: self.name_of(meta.location.as_ref()).to_owned(),
            bytes: meta.size,
            modified_ms: meta.last_modified.timestamp_millis().try_into().unwrap_or(0),
            tag: meta.e_tag.unwrap_or_default(),
        }
    }

    /// What the store says of a file.
    ///
    /// # Errors
    /// As [`Self::len`].
    pub async fn describe(&self, name: &str) -> io::Result<Listed> {
        let meta = self.objects.head(&self.key(name)).await;
        Ok(self.listed(meta.map_err(|error| self.explain(error))?))
    }

    /// Up to `limit` files below a folder, at any depth, whose names come after `after`.
    ///
    /// # Errors
    /// The store does not answer, or refuses.
    pub async fn list(&self, folder: &str, after: &str, limit: usize) -> io::Result<Vec<Listed>> {
        let all = match after {
            "" => self.objects.list(Some(&self.key(folder))),
            after => self.objects.list_with_offset(Some(&self.key(folder)), &self.key(after)),
        };
        let listed = all.take(limit).map_ok(|meta| self.listed(meta));
        listed.try_collect().await.map_err(|error| self.explain(error))
    }

    /// Up to `limit` files after the name `after`, for [`Self::locate`]. A folder with unusual
    /// characters exists twice: percent-encoded, and as it is configured, where exact keys lead.
    ///
    /// # Errors
    /// As [`Self::list`].
    pub async fn list_all(&self, after: &str, limit: usize) -> io::Result<Vec<Listed>> {
        let (first, after) = self.locate(after);
        let (last, _) = self.locate(AS_CONFIGURED);
        let mut listed = first.list("", after, limit).await?;
        if self.key("") == last.key("") {
            return Ok(listed);
        }

        let mut encoded_files = 0;
        if first.key("") != last.key("") {
            encoded_files = listed.len();
            listed.extend(last.list("", "", limit - encoded_files).await?);
        }
        for file in listed.iter_mut().skip(encoded_files) {
            file.name.insert_str(0, AS_CONFIGURED);
        }
        Ok(listed)
    }

    /// The location of a file, for users and other programs.
    #[must_use]
    pub fn location(&self, name: &str) -> String {
        format!("s3://{}/{}", self.bucket, self.key(name))
    }

    /// Copies a file.
    ///
    /// # Errors
    /// It is not there as a whole.
    pub async fn put(&self, name: &str, file: tokio::fs::File) -> io::Result<()> {
        self.put_with(name, file, Attributes::new()).await
    }

    /// As [`Self::put`], with the `Content-Type` that the store is to serve it with.
    ///
    /// # Errors
    /// As [`Self::put`].
    pub async fn put_as(&self, name: &str, file: tokio::fs::File, mime: &str) -> io::Result<()> {
        let mut attributes = Attributes::new();
        attributes.insert(Attribute::ContentType, mime.to_owned().into());
        self.put_with(name, file, attributes).await
    }

    /// As [`Self::put_as`], for a small file in memory.
    ///
    /// # Errors
    /// As [`Self::put`].
    pub async fn put_bytes(&self, name: &str, bytes: Bytes, mime: &str) -> io::Result<()> {
        let mut attributes = Attributes::new();
        attributes.insert(Attribute::ContentType, mime.to_owned().into());
        let put = self.objects.put_opts(&self.key(name), bytes.into(), attributes.into()).await;
        put.map(drop).map_err(|error| self.explain(error))
    }

    async fn put_with(
        &self,
        name: &str,
        mut file: tokio::fs::File,
        attributes: Attributes,
    ) -> io::Result<()> {
        let (objects, len) = (Arc::clone(&self.objects), file.metadata().await?.len());
        let mut writer = BufWriter::with_capacity(objects, self.key(name), part_bytes(len))
            .with_attributes(attributes)
            .with_max_concurrency(PARTS_MAX);
        if let Err(error) = tokio::io::copy(&mut file, &mut writer).await {
            // The parts that were sent would be paid for.
            let _ = writer.abort().await;
            return Err(self.explain(error));
        }
        // Takes them back by itself when it fails; to abort after it would panic.
        tokio::io::AsyncWriteExt::shutdown(&mut writer).await.map_err(|error| self.explain(error))
    }

    /// How long a file is, in bytes.
    ///
    /// # Errors
    /// It is not there, or the store does not answer.
    pub async fn len(&self, name: &str) -> io::Result<u64> {
        Ok(self.find(name, |key| async move { self.objects.head(&key).await }).await?.size)
    }

    /// A part of a file, from a byte to the one before another, piece by piece.
    pub fn read(
        &self,
        name: &str,
        from: u64,
        until: u64,
    ) -> impl Stream<Item = io::Result<Bytes>> + Send + use<> {
        let file = (self.clone(), name.to_owned());
        stream::try_unfold((file, from), move |((bucket, name), at)| async move {
            let end = until.min(at.saturating_add(READ_BYTES));
            if at >= end {
                return Ok(None);
            }
            let piece = bucket.read_range(&name, at..end).await?;
            Ok::<_, io::Error>(Some((piece, ((bucket, name), end))))
        })
    }

    /// A small part of a file, in one request.
    ///
    /// # Errors
    /// As [`Self::len`].
    pub async fn read_range(&self, name: &str, range: Range<u64>) -> io::Result<Bytes> {
        let Range { start, end } = range;
        self.find(name, |key| async move { self.objects.get_range(&key, start..end).await }).await
    }

    /// Deletes a file, if it is there. A cluster's own file goes with all its versions, as far as
    /// the store allows.
    ///
    /// # Errors
    /// The store does not answer, or as [`Self::check_deletable`].
    pub async fn delete(&self, name: &str) -> io::Result<()> {
        self.check_deletable().await?;

        let key = self.key(name);
        match self.objects.delete(&key).await {
            // Stores differ in what they answer for a key that they do not have.
            Ok(()) | Err(object_store::Error::NotFound { .. }) => {}
            Err(error) => return Err(self.explain(error)),
        }

        if let Some(nested_key) = self.nested_key(name) {
            match self.objects.delete(&nested_key).await {
                Ok(()) => self.free_deleted(nested_key.as_ref()).await?,
                Err(error) if may_be_absent(&error) => {}
                Err(error) => return Err(self.explain(error)),
            }
        }
        self.free_deleted(key.as_ref()).await
    }

    /// Names and lengths of up to `limit` files, in order, whose names begin with `prefix`, come
    /// after `after` and pass `is_wanted`.
    ///
    /// # Errors
    /// The store does not answer.
    pub async fn names(
        &self,
        prefix: &str,
        after: &str,
        limit: usize,
        is_wanted: fn(&str) -> bool,
    ) -> io::Result<Vec<(String, u64)>> {
        // Names before the prefix are passed over where they can be: the last letter makes the
        // difference.
        let near = prefix.get(..prefix.len().saturating_sub(1)).unwrap_or_default();
        let from = after.max(near);
        let folder = Key::from(self.folder.as_str());
        let all = match from {
            "" => self.objects.list(Some(&folder)),
            from => self.objects.list_with_offset(Some(&folder), &self.key(from)),
        };
        let name = |meta: &ObjectMeta| meta.location.filename().unwrap_or_default().to_owned();
        // A file in a folder below could not be found again by its name.
        let is_own = |meta: &ObjectMeta| {
            let name = name(meta);
            let is_at = |key: Key| key == meta.location;
            is_at(self.key(&name)) || self.nested_key(&name).is_some_and(is_at)
        };
        let found = all
            .try_filter(|meta| std::future::ready(is_own(meta)))
            .map_ok(|meta| (name(&meta), meta.size))
            .try_take_while(|(name, _)| {
                let is_near = name.as_str() < prefix || name.starts_with(prefix);
                std::future::ready(Ok(is_near))
            })
            .try_filter(|(name, _)| {
                let is_meant = is_wanted(name) && name.starts_with(prefix) && name.as_str() > after;
                std::future::ready(is_meant)
            });
        found.take(limit).try_collect().await.map_err(|error| self.explain(error))
    }
}

/// S3 answers 403 for a missing key without the right to list, and for any key outside the folder
/// to which the rights are limited.
const fn may_be_absent(error: &object_store::Error) -> bool {
    use object_store::Error::{NotFound, PermissionDenied};
    matches!(error, NotFound { .. } | PermissionDenied { .. })
}

/// How many bytes of a file of `len` are sent at once.
fn part_bytes(len: u64) -> usize {
    usize::try_from(len / PARTS_OF_ONE_MAX).unwrap_or(usize::MAX).max(PART_BYTES)
}

//! The buckets and folders of the configuration, by name.

mod folder;
mod path;
mod store;

use std::{collections::BTreeMap, io, path::Path};

use futures_util::TryStreamExt as _;
use media_model::{Fault, FaultKind, FieldError, location::ObjectPath, unit::Timestamp};
use platform_files::{Bucket, Listed as Entry};
use tokio::sync::watch;

use self::{path::InnerPath, store::Store};
use crate::{
    api::Scope,
    sources::{
        config::{BucketConfig, Config},
        target::{Limits, Target, count_received, report},
    },
};

/// Most objects of a listing.
const OBJECTS_MAX: usize = 50_000;
/// The longest reason in the log; S3 may answer with a page.
const REASON_CHARS_MAX: usize = 400;

/// A file in a bucket or folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Object {
    pub path: ObjectPath,
    /// Its size.
    pub bytes: u64,
    /// Changes with its content.
    pub version: String,
    /// When it was written, or moved into its folder.
    pub modified_at: Timestamp,
}

/// What a listing lacks, because it cannot be read or named.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Skipped {
    /// The number of such files and folders.
    pub count: usize,
    /// One of them with the cause, as a sentence. It is the same in every listing that has them.
    pub example: String,
}

impl Skipped {
    fn add(&mut self, path: &str, cause: &str) {
        let path = path.trim_start_matches('/').replace(char::is_control, "?");
        let sentence = format!("\"{path}\" {cause}");
        if self.count == 0 || sentence < self.example {
            self.example = sentence;
        }
        self.count += 1;
    }
}

pub(crate) struct Locations {
    by_name: BTreeMap<String, Location>,
    buckets: Vec<BucketConfig>,
    settle_ms: u64,
}

struct Location {
    store: Store,
    /// The API keys that may use it; empty: all.
    keys: Vec<String>,
    is_read_only: bool,
}

/// What is done with an object.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Read,
    Write,
}

impl Locations {
    pub(crate) fn new(config: &Config) -> Result<Self, FieldError> {
        let mut by_name = BTreeMap::new();
        let mut add = |name: &str, store, keys: &[String], is_read_only| {
            by_name.insert(name.to_owned(), Location { store, keys: keys.to_vec(), is_read_only });
        };
        for folder in &config.folders {
            add(&folder.name, Store::Folder(folder.path.clone()), &folder.keys, folder.read_only);
        }
        for bucket in &config.buckets {
            add(&bucket.name, Store::Bucket(bucket.open()?), &bucket.keys, bucket.read_only);
        }
        let buckets = config.buckets.iter().map(BucketConfig::complete).collect();
        Ok(Self { by_name, buckets, settle_ms: config.settle_s.saturating_mul(1_000) })
    }

    /// Whether the cluster itself could write below a path.
    fn check_output(&self, folder: &ObjectPath) -> Result<(), FieldError> {
        match self.by_name.get(&folder.location) {
            None => Err(FieldError::new("location", "is no bucket or folder of library.sources")),
            Some(known) if known.is_read_only => Err(FieldError::new("location", "is read-only")),
            Some(_) => self.check(&Scope::default(), folder),
        }
    }

    pub(crate) fn buckets(&self) -> impl Iterator<Item = &BucketConfig> {
        self.buckets.iter()
    }

    /// A key does not learn of the locations that it may not use. The empty one is the cluster's.
    /// An application uses only those that list its key.
    pub(crate) fn check(&self, scope: &Scope, object: &ObjectPath) -> Result<(), FieldError> {
        let may_use = |location: &Location| {
            let is_common = location.keys.is_empty() && scope.application().is_none();
            scope.key.is_empty() || is_common || location.keys.contains(&scope.key)
        };
        if !self.by_name.get(&object.location).is_some_and(may_use) {
            let usable = self.by_name.iter().filter(|(_, location)| may_use(location));
            let usable: Vec<&str> = usable.map(|(name, _)| name.as_str()).collect();
            let usable = if usable.is_empty() { "none".to_owned() } else { usable.join(", ") };
            let cause =
                format!("is no bucket or folder of library.sources; this API key has {usable}");
            return Err(FieldError::new("location", cause));
        }
        InnerPath::parse(&object.path).map(drop).map_err(|cause| FieldError::new("path", cause))
    }

    pub(crate) async fn get(
        &self,
        object: &ObjectPath,
        to: &Path,
        limits: Limits,
        progress: &watch::Sender<f64>,
    ) -> Result<(), Fault> {
        let (store, path) = self.resolve(object, Access::Read)?;
        let failed = |error| fault(object, Access::Read, &error);
        let before = store.describe(&path).await.map_err(failed)?;
        let mut target = Target::create(to, limits).await?;
        target.admit(before.bytes).await?;
        let mut pieces = store.read(&path, before.bytes).await.map_err(failed)?;
        while let Some(piece) = pieces.try_next().await.map_err(failed)? {
            count_received(&piece);
            target.write(&piece).await?;
            report(progress, target.written(), before.bytes);
        }
        if store.describe(&path).await.map_err(failed)? != before {
            let message = format!("{} changed while it was read", name(object));
            return Err(Fault::new(FaultKind::Unreachable, message));
        }
        target.finish().await.map(drop)
    }

    pub(crate) async fn put(
        &self,
        file: tokio::fs::File,
        object: &ObjectPath,
        mime: &str,
        reserve_bytes: u64,
    ) -> Result<Object, Fault> {
        let (store, path) = self.resolve(object, Access::Write)?;
        let written = store.put(file, &path, mime, reserve_bytes).await;
        Ok(Object::new(
            &object.location,
            written.map_err(|error| fault(object, Access::Write, &error))?,
        ))
    }

    pub(crate) async fn exists(&self, object: &ObjectPath) -> Result<bool, Fault> {
        let (store, path) = self.resolve(object, Access::Read)?;
        match store.describe(&path).await.map_err(|error| fault(object, Access::Read, &error)) {
            Err(failure) if failure.kind == FaultKind::Unreachable => Err(failure),
            found => Ok(found.is_ok()),
        }
    }

    pub(crate) async fn check_writable(&self, folder: &ObjectPath) -> Result<(), Fault> {
        let (store, path) = self.resolve(folder, Access::Write)?;
        store.test_write(&path).await.map_err(|error| fault(folder, Access::Write, &error))
    }

    pub(crate) async fn list(
        &self,
        folder: &ObjectPath,
        now: Timestamp,
    ) -> Result<(Vec<Object>, Skipped), Fault> {
        let (store, path) = self.resolve(folder, Access::Read)?;
        let found = store.list(&path, now.0.saturating_sub(self.settle_ms)).await;
        let found = found.map_err(|error| fault(folder, Access::Read, &error))?;
        let Some((mut found, mut skipped)) = found else {
            let message = format!("{} has more than {OBJECTS_MAX} files", name(folder));
            return Err(Fault::new(FaultKind::TooLarge, message));
        };
        // Consoles of S3 keep a folder as an empty object.
        let is_hidden = |name: &String| name.starts_with('.');
        found.retain(|entry| {
            entry.bytes > 0
                && InnerPath::parse(&entry.name)
                    .inspect_err(|cause| skipped.add(&entry.name, cause))
                    .is_ok_and(|all| !all.names().iter().skip(path.names().len()).any(is_hidden))
        });
        found.sort_by(|one, other| one.name.cmp(&other.name));
        let objects = found.into_iter().map(|entry| Object::new(&folder.location, entry));
        Ok((objects.collect(), skipped))
    }

    fn resolve(&self, object: &ObjectPath, access: Access) -> Result<(&Store, InnerPath), Fault> {
        let refused =
            |cause| Fault::new(access.refusal(), format_args!("{} {cause}", name(object)));
        let location = self.by_name.get(&object.location);
        let location = location.ok_or_else(|| refused("is in no location of library.sources"))?;
        if access == Access::Write && location.is_read_only {
            return Err(refused("is read-only"));
        }
        Ok((&location.store, InnerPath::parse(&object.path).map_err(refused)?))
    }
}

impl Config {
    /// Checks a place that another section of the configuration writes to.
    ///
    /// # Errors
    /// The `location` is unknown or read-only, or the `path` leaves it.
    pub fn check_output(&self, location: &str, path: &str) -> Result<(), FieldError> {
        let folder = ObjectPath { location: location.into(), path: path.into() };
        Locations::new(self)?.check_output(&folder)
    }
}

impl Object {
    fn new(location: &str, Entry { name, bytes, tag, modified_ms }: Entry) -> Self {
        let version = match tag.trim_matches('"') {
            "" => format!("{bytes:x}-{:x}", modified_ms / 1_000),
            tag => tag.to_owned(),
        };
        let path = ObjectPath { location: location.to_owned(), path: name };
        Self { path, bytes, version, modified_at: Timestamp(modified_ms) }
    }
}

impl Access {
    const fn refusal(self) -> FaultKind {
        match self {
            Self::Read => FaultKind::SourceRefused,
            Self::Write => FaultKind::OutputRefused,
        }
    }
}

fn name(object: &ObjectPath) -> String {
    format!("{}:/{}", object.location, object.path.trim_start_matches('/'))
}

/// What callers may know of a failure. The rest, such as a bucket's endpoint, is for the log.
fn fault(object: &ObjectPath, access: Access, error: &io::Error) -> Fault {
    use io::ErrorKind::{
        InvalidFilename, IsADirectory, NotFound, PermissionDenied, QuotaExceeded,
        ReadOnlyFilesystem, StorageFull,
    };
    let (kind, cause) = match error.kind() {
        NotFound if access == Access::Read => (FaultKind::SourceGone, "does not exist"),
        StorageFull | QuotaExceeded => (FaultKind::DiskFull, "is on a disk that is full"),
        IsADirectory | InvalidFilename => (access.refusal(), "is not the name of a file"),
        PermissionDenied | ReadOnlyFilesystem => (access.refusal(), "is not open to the node"),
        _ if folder::is_link(error) => (access.refusal(), "leads through a link or a file"),
        _ if access == Access::Write && Bucket::is_denial(error) => {
            (access.refusal(), "is refused by its bucket, whose keys must write and read there")
        }
        _ if Bucket::is_refusal(error) => (access.refusal(), "is refused by its bucket"),
        _ => {
            let reason: String = error.to_string().chars().take(REASON_CHARS_MAX).collect();
            // Finding: bucketFailing. The task of a folder shows its fault.
            tracing::warn!(location = object.location, reason, "a bucket or folder failed");
            (FaultKind::Unreachable, "cannot be reached")
        }
    };
    Fault::new(kind, format_args!("{} {cause}", name(object)))
}

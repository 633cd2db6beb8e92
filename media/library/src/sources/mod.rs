//! Files outside the library: URLs, and the buckets and folders of the configuration.
//!
//! Callers name them, so nothing here trusts a name: a URL cannot lead to a private address, a path
//! cannot leave its folder, and every download has a limit of size and time. Faults never show a
//! URL, whose query is often a secret.
//!
//! Codemap: `http` the guard and resumed downloads; `hls` and `dash` manifests; `segments` what
//! they list, as one file; `omissions` what that lacks; `fetch` from a URL to a file; `locations`
//! buckets and folders; `target` the file that is written, within its limits.

mod config;
mod dash;
mod fetch;
mod hls;
mod http;
mod locations;
mod omissions;
mod segments;
mod target;

use std::{
    fs::File,
    io::{self, Seek as _, Write as _},
    path::Path,
    sync::Arc,
    time::Duration,
};

use media_model::{Fault, FaultKind, FieldError, location::ObjectPath};
use platform_runtime::spawn;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

pub(crate) use self::http::fault_of;
pub use self::{
    config::{BucketConfig, Config, FolderConfig},
    dash::{
        addressing::{Addressing, Part, Representation},
        manifest::{Presentation, read_manifest},
    },
    locations::{Object, Skipped},
    omissions::OfferedTracks,
    segments::mp4::{AudioJoiner, indexed_segments},
    target::Outline,
};
use self::{http::Clients, locations::Locations, target::Limits};
use crate::api::{MediaContext, Scope};

/// How long [`Sources::read`] takes at most; less than the gateway's limit for a request.
const READ_WITHIN: Duration = Duration::from_secs(15);

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Sources {
    context: MediaContext,
    clients: Arc<Clients>,
    locations: Arc<Locations>,
    limits: Limits,
}

impl Sources {
    /// Starts it.
    ///
    /// # Errors
    /// A bucket's settings are invalid.
    pub fn start(config: &Config, context: &MediaContext) -> io::Result<Self> {
        let locations = Locations::new(config).map_err(io::Error::other)?;
        let (bytes_max, time_max) = (config.bytes_max, Duration::from_secs(config.fetch_s_max));
        Ok(Self {
            context: context.clone(),
            clients: Arc::default(),
            locations: Arc::new(locations),
            limits: Limits { bytes_max, time_max, reserve_bytes: 0 },
        })
    }

    /// The same, whose downloads leave so many bytes of the disk free.
    #[must_use]
    pub const fn with_reserve(mut self, bytes: u64) -> Self {
        self.limits.reserve_bytes = bytes;
        self
    }

    /// Checks a URL before it is accepted. Requests are guarded again when they are made.
    ///
    /// # Errors
    /// It is not HTTP(S), or its host is or resolves to a private address.
    pub async fn check_url(&self, url: &str) -> Result<(), Fault> {
        http::check(url, self.allows_private()).await
    }

    /// A request to a caller's URL, guarded at every look-up and redirect: for callbacks and key
    /// servers. It has limits for connecting and for pauses, but none for its whole time.
    /// `fault_of` describes its errors without the URL.
    ///
    /// # Errors
    /// The URL is not HTTP(S), or its host is a private address.
    pub fn request(
        &self,
        method: reqwest::Method,
        url: &str,
    ) -> Result<reqwest::RequestBuilder, Fault> {
        let client = self.clients.get(self.allows_private())?;
        client.request(method, http::parse(url)?)
    }

    /// Downloads a URL to a file, resuming; a finished HLS or DASH stream becomes one file.
    /// `progress` goes from 0 to 1 if the size is known. After a fault there is no file.
    ///
    /// # Errors
    /// The source is refused, gone, too large or endless, or the disk is full.
    pub async fn fetch(
        &self,
        url: &str,
        to: &Path,
        progress: &watch::Sender<f64>,
        cancel: &CancellationToken,
    ) -> Result<Outline, Fault> {
        let (client, url) = (self.clients.get(self.allows_private())?, http::parse(url)?);
        let fetch = fetch::fetch(&client, url, to, self.limits, progress);
        cancel.run_until_cancelled(fetch).await.unwrap_or_else(|| Err(Fault::cancelled()))
    }

    /// Downloads a small file into memory, for a caller who waits.
    ///
    /// # Errors
    /// As [`Self::fetch`], or it has more than `bytes_max`.
    pub async fn read(&self, url: &str, bytes_max: usize) -> Result<Vec<u8>, Fault> {
        let (client, url) = (self.clients.get(self.allows_private())?, http::parse(url)?);
        let mut bytes = Vec::new();
        let reading = async {
            let mut download = http::download::Download::open(&client, url, None).await?;
            download.read_into(&mut bytes, bytes_max + 1).await
        };
        let too_slow = |_| Fault::new(FaultKind::Unreachable, "the server does not answer in time");
        tokio::time::timeout(READ_WITHIN, reading).await.map_err(too_slow)??;

        if bytes.len() > bytes_max {
            let cause = format_args!("the file has more than {bytes_max} bytes");
            return Err(Fault::new(FaultKind::TooLarge, cause));
        }
        Ok(bytes)
    }

    /// Checks a path that a caller gives.
    ///
    /// # Errors
    /// The location is unknown, `scope` may not use it, or the path leaves it.
    pub fn check_object(&self, scope: &Scope, object: &ObjectPath) -> Result<(), FieldError> {
        self.locations.check(&self.context.current_scope(scope), object)
    }

    /// Copies an object to a local file. After a fault there is no file.
    ///
    /// # Errors
    /// It is gone, refused or too large, it changes meanwhile, or the disk is full.
    pub async fn get(&self, object: &ObjectPath, to: &Path) -> Result<(), Fault> {
        self.get_with_progress(object, to, &watch::Sender::new(0.0)).await
    }

    /// As [`Self::get`], with a `progress` from 0 to 1.
    ///
    /// # Errors
    /// As [`Self::get`].
    pub(crate) async fn get_with_progress(
        &self,
        object: &ObjectPath,
        to: &Path,
        progress: &watch::Sender<f64>,
    ) -> Result<(), Fault> {
        self.locations.get(object, to, self.limits, progress).await
    }

    /// Writes an object whole or not at all, in place of one of its name.
    ///
    /// # Errors
    /// The location refuses it, is full, or does not answer.
    pub async fn put(
        &self,
        file: &Path,
        object: &ObjectPath,
        media_type: &str,
    ) -> Result<Object, Fault> {
        let file = tokio::fs::File::open(file).await?;
        self.locations.put(file, object, media_type, self.limits.reserve_bytes).await
    }

    /// As [`Self::put`], from memory.
    ///
    /// # Errors
    /// As [`Self::put`], or the node's disk is full.
    pub async fn put_bytes(
        &self,
        content: Vec<u8>,
        object: &ObjectPath,
        media_type: &str,
    ) -> Result<Object, Fault> {
        let path = self.context.data.join(format!(".outgoing-{:016x}", rand::random::<u64>()));
        let file = spawn::blocking(move || unnamed_file(&path, &content));
        let file = file.await.map_err(io::Error::other)??.into();
        self.locations.put(file, object, media_type, self.limits.reserve_bytes).await
    }

    /// Whether there is a file at a path. One that the node may not look at counts as absent.
    ///
    /// # Errors
    /// The location is unknown or does not answer, so the file may be there.
    pub async fn exists(&self, object: &ObjectPath) -> Result<bool, Fault> {
        self.locations.exists(object).await
    }

    /// Tries to write below a path, before any work is done.
    ///
    /// # Errors
    /// As [`Self::put`].
    pub async fn check_writable(&self, folder: &ObjectPath) -> Result<(), Fault> {
        self.locations.check_writable(folder).await
    }

    /// The objects below a path at any depth, by path, which has no leading `/`. Left out are empty
    /// files, names that begin with a dot, and in folders links and files that are still
    /// changing. What cannot be read or named is [`Skipped`].
    ///
    /// # Errors
    /// There are more than 50 000, or the location refuses or does not answer.
    pub async fn list(&self, folder: &ObjectPath) -> Result<(Vec<Object>, Skipped), Fault> {
        self.locations.list(folder, self.context.now()).await
    }

    /// Whether this node's configuration has the location.
    #[must_use]
    pub fn has_location(&self, location: &str) -> bool {
        self.locations
            .check(
                &Scope::default(),
                &ObjectPath { location: location.into(), path: String::new() },
            )
            .is_ok()
    }

    /// Whether the location is a bucket, which every node reaches, and not a folder of this node.
    #[must_use]
    pub fn is_bucket(&self, location: &str) -> bool {
        self.bucket_of_location(location).is_some()
    }

    /// The location that stands for a bucket of this name, or else is a bucket and has the name.
    /// Those that `scope` may use come first.
    #[must_use]
    pub fn location_of_bucket(&self, scope: &Scope, bucket: &str) -> Option<String> {
        let named = self.locations.buckets().filter(|it| it.bucket == bucket || it.name == bucket);
        let best = named.min_by_key(|known| {
            let root = ObjectPath { location: known.name.clone(), path: String::new() };
            (self.check_object(scope, &root).is_err(), known.bucket != bucket)
        });
        best.map(|known| known.name.clone())
    }

    /// The location of the bucket that `scope` may write to, if there is exactly one.
    #[must_use]
    pub fn only_writable_bucket(&self, scope: &Scope) -> Option<String> {
        let mut writable = self.locations.buckets().filter(|bucket| {
            let root = ObjectPath { location: bucket.name.clone(), path: String::new() };
            !bucket.read_only && self.check_object(scope, &root).is_ok()
        });
        let first = writable.next()?;
        writable.next().is_none().then(|| first.name.clone())
    }

    /// The name and the region of a location's bucket.
    #[must_use]
    pub fn bucket_of_location(&self, location: &str) -> Option<(String, String)> {
        let found = self.locations.buckets().find(|known| known.name == location)?;
        Some((found.bucket.clone(), found.region.clone()))
    }

    /// An object as its store knows it: by the bucket's own name and the whole key. An object in a
    /// folder stays as it is.
    #[must_use]
    pub fn in_store(&self, object: &ObjectPath) -> ObjectPath {
        let found = self.locations.buckets().find(|known| known.name == object.location);
        let Some(config) = found else { return object.clone() };
        let path = format!("{}/{}", config.folder, object.path);
        ObjectPath { location: config.bucket.clone(), path }
    }

    fn allows_private(&self) -> bool {
        self.context.access.get().private_networks
    }
}

/// A file to read `content` from, of which nothing stays when it is closed.
fn unnamed_file(path: &Path, content: &[u8]) -> io::Result<File> {
    let mut file = File::create_new(path)?;
    std::fs::remove_file(path)?;
    file.write_all(content)?;
    file.rewind()?;
    Ok(file)
}

//! The service on one node, and what its requests share.

use std::sync::{Arc, OnceLock};

use axum::extract::FromRef;
use bytes::Bytes;
use media_model::{
    Fault, FaultKind, FieldError, asset::PlaybackUrls, encryption::Encryption,
    step::StreamingFormat,
};
use media_package::{Protection, SegmentWriter, Stream};
use platform_auth::Reloadable;
use proto::error::ErrorCode;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::{
    AssetRecord, Embedded, Library, StoredFile,
    api::{Error, MediaContext},
    blobs::Blobs,
    playback::{
        Config,
        access::{Gate, Pass, Visit},
        cache::{self, Cache},
        encryption,
        keys::{self, KeySet},
        location::Redactor,
        refusal,
        shares::{AssetShare, AssetShares},
        source::Source,
        speke::KeyServers,
        urls::{self, StreamName},
    },
    sources::Sources,
};

/// Files that are indexed at once; each may need its whole `moov` in memory.
const INDEXING_MAX: usize = 4;
/// Segments that are being made, cached or sent.
const SEGMENTS_KIB_MAX: usize = 1 << 20;

/// The streams of a file, or why it cannot have any.
type Indexed = Result<Arc<[Arc<Stream>]>, Fault>;

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Playback {
    pub(crate) context: MediaContext,
    pub(crate) library: Library,
    pub(crate) blobs: Blobs,
    pub(crate) config: Reloadable<Config>,
    pub(crate) key_servers: KeyServers,
    pub(crate) redactor: Redactor,
    shares: Arc<OnceLock<Box<dyn AssetShares>>>,
    indexes: Cache<Indexed>,
    indexing: Arc<Semaphore>,
    segments: Cache<Bytes>,
    segment_kib: Arc<Semaphore>,
}

/// A segment, which counts against [`SEGMENTS_KIB_MAX`] until its last user drops it.
struct CountedSegment {
    bytes: Vec<u8>,
    _memory: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for CountedSegment {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl FromRef<Playback> for MediaContext {
    fn from_ref(playback: &Playback) -> Self {
        playback.context.clone()
    }
}

impl Playback {
    /// Starts it. It works only for requests.
    ///
    /// # Errors
    /// The configuration is invalid.
    pub fn start(
        config: &Config,
        context: &MediaContext,
        library: &Library,
        blobs: &Blobs,
        sources: &Sources,
    ) -> std::io::Result<Self> {
        config.check().map_err(std::io::Error::other)?;
        metrics::counter!("stoa_library_sent_bytes_total").increment(0);
        metrics::counter!("stoa_library_refused_total", "reason" => cache::REFUSAL).increment(0);
        let config = Reloadable::new(config.clone());
        let in_force = config.clone();
        library.check_encryption_by(encryption::check);
        library.restrict_frames(Embedded::Asset, move || in_force.get().referers.clone());
        Ok(Self {
            context: context.clone(),
            library: library.clone(),
            blobs: blobs.clone(),
            config,
            key_servers: KeyServers::new(sources),
            redactor: Redactor::new(blobs),
            shares: Arc::default(),
            indexes: Cache::new(),
            indexing: Arc::new(Semaphore::new(INDEXING_MAX)),
            segments: Cache::new(),
            segment_kib: Arc::new(Semaphore::new(SEGMENTS_KIB_MAX)),
        })
    }

    /// Applies a checked configuration.
    pub fn reload(&self, config: &Config) {
        self.config.set(config.clone());
    }

    /// Refuses to index further files.
    #[expect(clippy::unused_async, reason = "all services are stopped alike")]
    pub async fn stop(&self) {
        self.indexing.close();
    }

    /// Checks the parameters of an asset's encryption.
    ///
    /// # Errors
    /// Names the field, and the cause.
    pub fn check_encryption(encryption: &Encryption) -> Result<(), FieldError> {
        encryption::check(encryption)
    }

    /// Checks the parameters of an export's encryption.
    ///
    /// # Errors
    /// Names the field, and the cause.
    pub fn check_export_encryption(
        encryption: &Encryption,
        format: StreamingFormat,
    ) -> Result<(), FieldError> {
        encryption::check_export(encryption, format)
    }

    pub(crate) fn gate(&self) -> Gate {
        Gate::new(&self.config.get(), &self.context.access.get().links, self.context.is_dev)
    }

    pub(crate) fn now_s(&self) -> u64 {
        self.context.log.now().as_secs()
    }

    /// The keys of files that are played together.
    pub(crate) async fn keys(
        &self,
        record: &AssetRecord,
        files: &[&StoredFile],
    ) -> Result<Arc<KeySet>, Error> {
        let Some(encryption) = &record.encryption else { return Ok(Arc::new(KeySet::Clear)) };
        let Some(server) = &encryption.key_server else {
            let access = self.context.access.get();
            let secret = record.content_secret.as_ref().unwrap_or(&access.secrets.current);
            return Ok(Arc::new(KeySet::own(encryption, &record.asset.id, secret)));
        };
        let members: Vec<_> = files
            .iter()
            .map(|stored| (stored.file.id.as_str(), stored.file.info.as_ref()))
            .collect();
        self.key_servers.remembered(encryption, server, &members).await
    }

    /// The tracks of a file.
    pub(crate) async fn streams(
        &self,
        stored: &StoredFile,
        segment_s: u32,
    ) -> Result<Arc<[Arc<Stream>]>, Error> {
        let (source, file_bytes) = (self.source(stored), stored.file.bytes);
        let indexing = Arc::clone(&self.indexing);
        let index = async move {
            let _turn = indexing.acquire().await.map_err(|_| Error::Draining)?;
            match source.streams(file_bytes, segment_s * 1_000).await {
                Ok(streams) => {
                    let bytes = streams.iter().map(|stream| stream.memory_bytes()).sum();
                    Ok((Ok(streams.into()), bytes))
                }
                // The file will be no better next time.
                Err(fault)
                    if matches!(
                        fault.kind,
                        FaultKind::Truncated | FaultKind::Unsupported | FaultKind::TooLarge
                    ) =>
                {
                    Ok((Err(fault), 0))
                }
                Err(fault) => Err(refusal(fault)),
            }
        };
        let (key, bytes_max) =
            (format!("{}/{segment_s}", stored.blob), self.config.get().index_cache_mib << 20);
        self.indexes.get(key, bytes_max, index).await?.map_err(refusal)
    }

    /// A media segment of the stream with this name.
    pub(crate) async fn segment(
        &self,
        stored: &StoredFile,
        name: &StreamName,
        stream: &Arc<Stream>,
        protection: Option<Protection>,
        number: u32,
    ) -> Result<Bytes, Error> {
        let bytes = stream.segment(number).ok_or(Error::NotFound)?.bytes;
        let (source, salt) = (self.source(stored), keys::salt(&stored.file.id, name.track));
        let (stream, segment_kib) = (Arc::clone(stream), Arc::clone(&self.segment_kib));
        let make = async move {
            let kib = u32::try_from(bytes.div_ceil(1 << 10)).unwrap_or(u32::MAX);
            let memory =
                segment_kib.try_acquire_many_owned(kib).map_err(|_| cache::overloaded())?;
            let writer = SegmentWriter::new(stream, number).ok_or(Error::NotFound)?;
            let bytes = source.segment(writer, protection, salt).await.map_err(refusal)?;
            let size = bytes.capacity();
            Ok((Bytes::from_owner(CountedSegment { bytes, _memory: memory }), size))
        };
        let key = format!("{}/{name}/{number}", stored.file.id);
        self.segments.get(key, self.config.get().segment_cache_mib << 20, make).await
    }

    /// Whether segments that are being made or sent hold over half of what the cache leaves them.
    pub(crate) fn is_short_of_memory(&self) -> bool {
        let cache_kib = self.config.get().segment_cache_mib << 10;
        self.segment_kib.available_permits() < SEGMENTS_KIB_MAX.saturating_sub(cache_kib) / 2
    }

    fn source(&self, stored: &StoredFile) -> Source {
        Source::Blob(self.blobs.clone(), stored.blob.clone())
    }

    /// Sets what is asked about signatures that no key of the library has made. Only the first call
    /// counts.
    pub fn set_shares(&self, shares: Box<dyn AssetShares>) {
        self.shares.get_or_init(|| shares);
    }

    /// As [`Self::own_urls`], for the holder of a link.
    ///
    /// # Errors
    /// As [`Self::urls`].
    pub fn shared_urls(
        &self,
        record: &AssetRecord,
        share: &AssetShare,
        seconds: u64,
    ) -> Result<PlaybackUrls, Error> {
        let pass = self.gate().of_share(share).sign(&record.asset.id, self.now_s() + seconds, None);
        urls::playback_urls(record, &pass, &cluster_http::path_prefix::current())
    }

    /// Admits a visit by the library's keys, or else by a link of its asset.
    pub(crate) async fn admit(&self, gate: &Gate, visit: &Visit<'_>) -> Result<Pass, Error> {
        let now_s = self.now_s();
        let refusal = match gate.admit(visit, now_s) {
            Err(refusal) if refusal.code() == ErrorCode::LinkInvalid => refusal,
            decided => return decided,
        };
        let Some(shares) = self.shares.get().filter(|_| !visit.query.is_empty()) else {
            return Err(refusal);
        };

        // A wrong signature does not learn whether the asset exists.
        let Ok(record) = self.library.record(visit.asset).await else { return Err(refusal) };
        let admit_by = |shares: &[AssetShare]| {
            shares.iter().find_map(|share| gate.of_share(share).admit(visit, now_s).ok())
        };
        if let Some(pass) = admit_by(&shares.of(&record.asset).await?) {
            return Ok(pass);
        }
        admit_by(&shares.of_hosts(&record.asset).await?).ok_or(refusal)
    }
}

//! Encodes slates, and shares each among the streams of this node that have its format.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
    time::Duration,
};

use bytes::Bytes;
use live_core::{
    failover::{Format, Slate, VideoFormat},
    media::{Frame, Time, Unit, VideoCodec, VideoConfig},
};
use media_library::{
    Library, StoredFile,
    api::{Error, Scope},
};
use media_model::{Fault, FaultKind};
use media_package::Demuxer;
use media_sandbox::Sandbox;
use media_steps::{SLATE_AUDIO, SLATE_FPS, SLATE_VIDEO};
use parking_lot::Mutex;
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    media::MediaKind,
};
use tokio::{fs, sync::Semaphore, time::sleep};
use tokio_util::sync::CancellationToken;

use super::model::SlateSource;

/// The largest file that a slate is made of. A node may have to download it during an outage.
const SOURCE_BYTES_MAX: u64 = 1 << 30;
/// Slates that a node encodes at once.
const ENCODINGS_MAX: usize = 2;
/// A node that holds so many bytes of slates makes no more.
const HELD_BYTES_MAX: usize = 512 << 20;
/// How often the source of a slate that is in use is looked up again.
const CHECK_EVERY: Duration = Duration::from_secs(2);
/// The header of an IVF file, and that of each frame, which begins with the frame's size.
const IVF_HEADER_BYTES: usize = 32;
const IVF_FRAME_HEADER_BYTES: usize = 12;

/// The slates of one node.
pub(super) struct Slates {
    sandbox: Sandbox,
    library: Library,
    turns: Semaphore,
    /// By blob and format, for as long as a stream uses them.
    held: Mutex<BTreeMap<(String, Format), Weak<Slate>>>,
    /// By stream: the source of the last slate that its switcher has got.
    supplied: Mutex<BTreeMap<StreamName, Weak<ScopedSource>>>,
}

/// The source of a slate, with its library.
pub(super) type ScopedSource = (Scope, SlateSource);

impl Slates {
    pub(super) fn new(sandbox: Sandbox, library: Library) -> Self {
        metrics::counter!("stoa_live_slate_failures_total").increment(0);
        Self {
            sandbox,
            library,
            turns: Semaphore::new(ENCODINGS_MAX),
            held: Mutex::default(),
            supplied: Mutex::default(),
        }
    }

    /// Notes the source of the slate that a stream's switcher gets, for as long as the caller
    /// holds it.
    pub(super) fn note_supplied(&self, stream: &StreamName, source: &Arc<ScopedSource>) {
        let mut supplied = self.supplied.lock();
        supplied.retain(|_, source| source.strong_count() > 0);
        supplied.insert(stream.clone(), Arc::downgrade(source));
    }

    /// The source of the last slate that a stream's switcher on this node has got.
    pub(super) fn last_supplied(&self, stream: &str) -> Option<ScopedSource> {
        self.supplied.lock().get(stream)?.upgrade().map(Arc::unwrap_or_clone)
    }

    /// Refuses a source of which no slate can be made. `is_alone`: no other node could make it.
    pub(super) async fn check(
        &self,
        scope: &Scope,
        source: &SlateSource,
        is_alone: bool,
    ) -> Result<(), Error> {
        let StoredFile { file, .. } = self.find(scope, source).await?;
        if file.info.is_some_and(|info| info.video.is_empty()) {
            return Err(Error::field("slate", "it is neither an image nor a video"));
        }
        if file.bytes > SOURCE_BYTES_MAX {
            return Err(Error::field("slate", "its file is larger than 1 GiB"));
        }
        if is_alone {
            self.sandbox.find("ffmpeg").map_err(NodeError::from)?;
        }
        Ok(())
    }

    /// The slate of a source for a stream of this format.
    pub(super) async fn get(
        &self,
        scope: &Scope,
        source: &SlateSource,
        format: Format,
    ) -> Result<Arc<Slate>, Fault> {
        let key = (self.find(scope, source).await?.blob, format);
        let held = || self.held.lock().get(&key).and_then(Weak::upgrade);
        if let Some(slate) = held() {
            return Ok(slate);
        }

        let _turn = self.turns.acquire().await.map_err(|_| Fault::cancelled())?;
        if let Some(slate) = held() {
            return Ok(slate);
        }
        self.check_memory()?;
        let slate = Arc::new(self.encode(&key.0, format).await?);
        self.held.lock().insert(key, Arc::downgrade(&slate));
        Ok(slate)
    }

    /// Waits until viewers may no longer see a source, and says why.
    pub(super) async fn withdrawal(&self, scope: &Scope, source: &SlateSource) -> Fault {
        loop {
            sleep(CHECK_EVERY).await;
            if let Some(refusal) = self.refusal(scope, source).await {
                return refusal.into();
            }
        }
    }

    /// Why viewers may not see a source, if that is so. A log that cannot be read refuses nothing,
    /// because an outage is what a slate is for.
    pub(super) async fn refusal(&self, scope: &Scope, source: &SlateSource) -> Option<NodeError> {
        self.find(scope, source).await.err().filter(|error| {
            matches!(
                error.code,
                ErrorCode::AssetNotFound
                    | ErrorCode::FileNotFound
                    | ErrorCode::AssetWithheld
                    | ErrorCode::MalformedRequest
            )
        })
    }

    async fn find(&self, scope: &Scope, source: &SlateSource) -> Result<StoredFile, NodeError> {
        let (asset, named) = match source {
            SlateSource::Asset(id) => (self.library.find(scope, id).await?, None),
            SlateSource::File(id) => {
                let file = self.library.find_file(scope, id).await?;
                (self.library.record(&file.asset).await?, Some(file))
            }
        };

        // A library may keep only the files that play.
        let playable = || asset.files.iter().find(|stored| stored.file.playable);
        let shown = asset.played_version().or_else(|| asset.originals().next()).or_else(playable);
        // A file that is named is the caller's choice.
        asset.check_broadcast(shown.filter(|_| named.is_none()).as_slice())?;
        self.library.check_stream_ban(&asset.asset).await?;

        let file = named.or_else(|| shown.cloned());
        file.ok_or_else(|| NodeError::new(ErrorCode::FileNotFound, "the asset has no file yet"))
    }

    fn check_memory(&self) -> Result<(), Fault> {
        let mut held = self.held.lock();
        held.retain(|_, slate| slate.strong_count() > 0);
        let bytes: usize = held.values().filter_map(Weak::upgrade).map(|it| it.bytes()).sum();
        if bytes >= HELD_BYTES_MAX {
            return Err(Fault::new(FaultKind::OutOfMemory, "this node holds 512 MiB of slates"));
        }
        Ok(())
    }

    async fn encode(&self, blob: &str, format: Format) -> Result<Slate, Fault> {
        let workspace = self.sandbox.workspace(CancellationToken::new())?.short(true);
        let file = workspace.path("stored");
        self.library.blobs().materialise(blob, &file).await?;
        let source = media_steps::probe(&workspace, &file, "source").await?;
        workspace.run(&media_steps::slate(&source, format)?).await?;

        let mut units = Vec::new();
        if let Some(video) = format.video {
            let file = Bytes::from(fs::read(workspace.path(SLATE_VIDEO)).await?);
            if video.codec == VideoCodec::Vp8 {
                read_ivf(&file, video, &mut units);
            } else {
                read_mp4(&file, &mut units)?;
            }
        }
        if format.audio.is_some() {
            read_mp4(&fs::read(workspace.path(SLATE_AUDIO)).await?.into(), &mut units)?;
        }
        Slate::new(units).ok_or_else(|| Fault::new(FaultKind::NoVideo, "it has too few frames"))
    }
}

/// Appends the units of an MP4 file. Their frames share its bytes.
fn read_mp4(file: &Bytes, units: &mut Vec<Unit>) -> Result<(), Fault> {
    let mut demuxer = Demuxer::open(file.len() as u64);
    while let Some(wanted) = demuxer.wanted() {
        let within = |at: u64| usize::try_from(at).unwrap_or(usize::MAX).min(file.len());
        let end = within(wanted.end);
        let bytes = file.slice(within(wanted.start).min(end)..end);
        demuxer.feed(bytes, units).map_err(|error| Fault::new(FaultKind::Unsupported, error))?;
    }
    Ok(())
}

/// Appends the units of VP8 in an IVF file, as far as it is whole.
fn read_ivf(
    file: &Bytes,
    VideoFormat { codec, width, height, .. }: VideoFormat,
    units: &mut Vec<Unit>,
) {
    units.push(Unit::Video(Arc::new(VideoConfig { codec, record: Bytes::new(), width, height })));
    let mut rest = file.get(IVF_HEADER_BYTES..).unwrap_or_default();
    let mut number = 0;
    while let Some(([a, b, c, d, ..], body)) = rest.split_first_chunk::<IVF_FRAME_HEADER_BYTES>()
        && let Ok(size) = usize::try_from(u32::from_le_bytes([*a, *b, *c, *d]))
        && let Some((data, after)) = body.split_at_checked(size)
    {
        // The lowest bit of the frame tag is 0 in a key frame (RFC 6386 section 9.1).
        let keyframe = data.first().is_some_and(|tag| tag & 1 == 0);
        let dts = Time::from_ticks(number, SLATE_FPS);
        let data = file.slice_ref(data);
        units.push(Unit::Frame(Frame { kind: MediaKind::Video, dts, pts: dts, keyframe, data }));
        rest = after;
        number += 1;
    }
}

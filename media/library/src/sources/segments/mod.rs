//! The segments of an HLS or DASH source as one file: decrypted, and one after the other.

mod continuity;
pub(crate) mod mp4;

use std::sync::Arc;

use live_core::hls::{Key, Resource};
use media_model::{Fault, FaultKind};
use reqwest::Url;
use tokio::sync::watch;

use self::{continuity::Continuity, mp4::AudioJoiner};
use crate::sources::{
    http::{Client, download::Download},
    target::{Target, report},
};

/// The longest manifest: a day of segments with signed URLs.
const MANIFEST_BYTES_MAX: usize = 8 << 20;
/// The largest segment; it is held in memory.
const SEGMENT_BYTES_MAX: usize = 128 << 20;

/// The files of one rendition.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Segments {
    /// The initialization segment of fragmented MP4.
    pub(crate) map: Option<Resource>,
    /// The media segments, each with its start in seconds.
    pub(crate) media: Vec<(f64, Resource)>,
    /// Whether their number follows from a rounded duration, so that the last may not exist.
    pub(crate) is_count_estimated: bool,
}

/// The text of a playlist or an MPD, and the URL that its own are relative to.
pub(crate) struct Manifest {
    pub(crate) base: Url,
    pub(crate) text: String,
    /// With a byte order mark and leading blanks, which `text` lacks.
    pub(crate) verbatim: String,
}

/// Segments, and the URL that theirs are relative to.
pub(crate) struct Track<'a> {
    pub(crate) base: &'a Url,
    pub(crate) segments: Segments,
}

/// Reads the files of one track.
pub(crate) struct Reader<'a> {
    client: &'a Client,
    base: &'a Url,
    /// The last key, by its URI.
    secret: Option<(Arc<str>, Vec<u8>)>,
}

impl Manifest {
    /// Finishes a download that began with `head`.
    pub(crate) async fn read(mut download: Download, head: Vec<u8>) -> Result<Self, Fault> {
        let bytes = read_all(&mut download, head, MANIFEST_BYTES_MAX).await?;
        let verbatim = String::from_utf8_lossy(&bytes).into_owned();
        Ok(Self { base: download.url().clone(), text: without_bom(&verbatim).to_owned(), verbatim })
    }
}

pub(crate) fn without_bom(text: &str) -> &str {
    text.trim_start_matches('\u{feff}').trim_start()
}

/// Writes a track, interleaved with its separate audio.
pub(crate) async fn write(
    client: &Client,
    main: &Track<'_>,
    audio: Option<&Track<'_>>,
    target: &mut Target,
    progress: &watch::Sender<f64>,
) -> Result<(), Fault> {
    let (mut of_main, mut of_audio) =
        (Reader::new(client, main.base), Reader::new(client, audio.unwrap_or(main).base));
    let (joiner, head) = match (&main.segments.map, audio.map(|audio| &audio.segments.map)) {
        (None, None) => (None, Vec::new()),
        (Some(map), None) => (None, of_main.read(map).await?),
        (Some(one), Some(Some(other))) => {
            let joined = AudioJoiner::new(&of_main.read(one).await?, &of_audio.read(other).await?);
            let (joiner, head) = joined.ok_or_else(|| damaged("initialization segment"))?;
            (Some(joiner), head)
        }
        (_, Some(_)) => {
            let message = "the source has separate audio, and is not fragmented MP4";
            return Err(Fault::new(FaultKind::Unsupported, message));
        }
    };
    target.write(&head).await?;
    let mut all = Vec::new();
    for (track, joiner) in [(main, None)].into_iter().chain(audio.map(|audio| (audio, joiner))) {
        let Segments { media, is_count_estimated, .. } = &track.segments;
        all.extend(media.iter().zip(1..).map(|((start, resource), number)| {
            (start, resource, joiner, *is_count_estimated && number > 1 && number == media.len())
        }));
    }
    all.sort_by(|(one, ..), (other, ..)| one.total_cmp(other));
    let count = all.len() as u64;
    let mut continuity = Continuity::default();
    for (done, (_, resource, joiner, is_optional)) in (1..).zip(all) {
        let reader = if joiner.is_some() { &mut of_audio } else { &mut of_main };
        let mut segment = match reader.read(resource).await {
            Err(Fault { kind: FaultKind::SourceGone, .. }) if is_optional => continue,
            Ok(answer) if is_optional && continuity::is_page(&answer) => continue,
            read => read?,
        };
        if main.segments.map.is_some() {
            mp4::blank_indexes(&mut segment);
        }
        if let Some(joiner) = joiner {
            joiner.renumber(&mut segment).ok_or_else(|| damaged("segment"))?;
        }
        if !is_optional && target.outline.defect.is_none() {
            target.outline.defect = continuity.check(&segment).err();
        }
        let start = target.written();
        target.write(&segment).await?;
        let end = target.written();
        target.outline.segments.extend(joiner.is_none().then_some(start..end));
        report(progress, done, count);
    }
    Ok(())
}

impl<'a> Reader<'a> {
    pub(crate) const fn new(client: &'a Client, base: &'a Url) -> Self {
        Self { client, base, secret: None }
    }

    pub(crate) async fn read(&mut self, resource: &Resource) -> Result<Vec<u8>, Fault> {
        let url = join(self.base, &resource.uri)?;
        let mut download = Download::open(self.client, url, resource.range.clone()).await?;
        let bytes = read_all(&mut download, Vec::new(), SEGMENT_BYTES_MAX).await?;
        let Some(key) = &resource.key else { return Ok(bytes) };

        let secret = match self.secret.take() {
            Some((uri, secret)) if uri == key.uri => secret,
            Some(_) | None => {
                let url = join(self.base, &key.uri)?;
                let mut download = Download::open(self.client, url, None).await?;
                let mut secret = Vec::new();
                download.read_into(&mut secret, Key::BYTES + 1).await.map(|()| secret)?
            }
        };
        let clear = key.decrypt(&secret, bytes).ok_or_else(|| damaged("key or segment"))?;
        self.secret = Some((Arc::clone(&key.uri), secret));
        Ok(clear)
    }
}

async fn read_all(
    download: &mut Download,
    mut bytes: Vec<u8>,
    max: usize,
) -> Result<Vec<u8>, Fault> {
    download.read_into(&mut bytes, max + 1).await?;
    if bytes.len() > max {
        let message = format!("a file of the source has more than {max} bytes");
        return Err(Fault::new(FaultKind::TooLarge, message));
    }
    Ok(bytes)
}

pub(crate) fn join(base: &Url, uri: &str) -> Result<Url, Fault> {
    base.join(uri).map_err(|_| damaged("URI"))
}

pub(crate) fn damaged(what: &str) -> Fault {
    Fault::new(FaultKind::Truncated, format_args!("the source has a damaged {what}"))
}

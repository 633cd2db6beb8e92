//! An MP4 file on a web server, as the source of an ingress.

use std::{convert::Infallible, sync::Arc};

use live_core::{media::Unit, mp4::OpenDemuxer};
use reqwest::Url;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, mpsc},
    task::JoinSet,
};

use super::{remote_file::RemoteFile, source::PullError};

/// Units that are read ahead, so that a request does not stall the stream: more than a second.
const AHEAD_MAX: usize = 128;
/// And their bytes.
const AHEAD_BYTES_MAX: u32 = 8 << 20;
/// What the path of such a file ends with.
const EXTENSIONS: [&str; 4] = ["mp4", "m4a", "m4v", "mov"];

/// Reads a file until this is dropped.
pub(super) struct Mp4Reader {
    units: mpsc::Receiver<Result<QueuedUnit, PullError>>,
    _task: JoinSet<()>,
}

struct QueuedUnit {
    unit: Unit,
    _bytes: OwnedSemaphorePermit,
}

impl Mp4Reader {
    /// Whether a URL names such a file.
    pub(super) fn takes(url: &Url) -> bool {
        let extension = url.path().rsplit_once('.').map_or("", |(_, extension)| extension);
        EXTENSIONS.iter().any(|known| known.eq_ignore_ascii_case(extension))
    }

    pub(super) fn start(url: Url, allows_private: bool, open_demuxer: OpenDemuxer) -> Self {
        let (out, units) = mpsc::channel(AHEAD_MAX);
        let mut task = JoinSet::new();
        task.spawn(spawn::boxed(async move {
            let Err(end) = read(url, allows_private, open_demuxer, &out).await;
            let _ = out.send(Err(end)).await;
        }));
        Self { units, _task: task }
    }

    /// The next unit, as soon as it is read. The end of the file is [`PullError::Ended`].
    pub(super) async fn next(&mut self) -> Result<Unit, PullError> {
        self.units.recv().await.ok_or(PullError::CutOff)?.map(|queued| queued.unit)
    }
}

async fn read(
    url: Url,
    allows_private: bool,
    open_demuxer: OpenDemuxer,
    out: &mpsc::Sender<Result<QueuedUnit, PullError>>,
) -> Result<Infallible, PullError> {
    let mut file = RemoteFile::open(url, allows_private).await?;
    let mut demuxer = open_demuxer(file.file_bytes());
    let room = Arc::new(Semaphore::new(AHEAD_BYTES_MAX as usize));
    let mut units = Vec::new();
    loop {
        let range = demuxer.wanted().ok_or(PullError::Ended)?;
        let bytes = file.read(range).await?;
        demuxer.feed(bytes, &mut units)?;
        for unit in units.drain(..) {
            let bytes = if let Unit::Frame(frame) = &unit { frame.data.len() } else { 0 };
            let bytes = u32::try_from(bytes).unwrap_or(u32::MAX).min(AHEAD_BYTES_MAX);
            let permit = Arc::clone(&room).acquire_many_owned(bytes).await;
            let queued = QueuedUnit { unit, _bytes: permit.map_err(|_| PullError::CutOff)? };
            out.send(Ok(queued)).await.map_err(|_| PullError::Ended)?;
        }
    }
}

//! An MP4 file as the source of a stream.

use std::{
    convert::Infallible,
    sync::{Arc, OnceLock},
};

use live_core::{media::Unit, mp4::OpenDemuxer};
use platform_runtime::spawn;
use proto::media::MediaKind;
use reqwest::Url;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, mpsc},
    task::JoinSet,
};

use super::{PullError, PullProgress, remote_file::RemoteFile};

/// Units that are read ahead, so that a request does not stall the stream: more than a second.
const AHEAD_MAX: usize = 128;
/// And their bytes.
const AHEAD_BYTES_MAX: u32 = 8 << 20;
/// What the path of such a file ends with.
const EXTENSIONS: [&str; 4] = ["mp4", "m4a", "m4v", "mov"];

/// Reads a file until this is dropped.
pub(super) struct Mp4Reader {
    units: mpsc::Receiver<Result<QueuedUnit, PullError>>,
    progress: PullProgress,
    /// The number of the first frame that is not passed over, and that of the next one to be read.
    first_frame: u64,
    next_frame: u64,
    /// The number of the frame that was given out last, and whether it is a key frame of video.
    frame_out: Option<(u64, bool)>,
    left_out: Arc<OnceLock<String>>,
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

    pub(super) fn start(
        file: RemoteFile,
        open_demuxer: OpenDemuxer,
        progress: &PullProgress,
    ) -> Self {
        let (out, units) = mpsc::channel(AHEAD_MAX);
        let left_out = Arc::new(OnceLock::new());
        let noted = Arc::clone(&left_out);
        let mut task = JoinSet::new();
        task.spawn(spawn::boxed(async move {
            let Err(end) = read(file, open_demuxer, &out, &noted).await;
            let _ = out.send(Err(end)).await;
        }));

        let mut shared = progress.lock();
        shared.has_unread = true;
        let first_frame = shared.resume();
        Self {
            units,
            progress: progress.clone(),
            first_frame,
            next_frame: 0,
            frame_out: None,
            left_out,
            _task: task,
        }
    }

    /// Why a track of the file is not played.
    pub(super) fn left_out(&self) -> Option<String> {
        self.left_out.get().cloned()
    }

    /// The next unit, as soon as it is read. The end of the file is [`PullError::Ended`].
    pub(super) async fn next(&mut self) -> Result<Unit, PullError> {
        // A frame counts as played when the next unit is asked for.
        if let Some((number, is_key_frame)) = self.frame_out.take() {
            self.progress.lock().note_played(number, is_key_frame);
        }
        loop {
            let unit = self.units.recv().await.ok_or(PullError::CutOff)??.unit;
            let Unit::Frame(frame) = &unit else { return Ok(unit) };
            let number = self.next_frame;
            self.next_frame += 1;
            if number >= self.first_frame {
                self.frame_out = Some((number, frame.keyframe && frame.kind == MediaKind::Video));
                return Ok(unit);
            }
        }
    }
}

async fn read(
    mut file: RemoteFile,
    open_demuxer: OpenDemuxer,
    out: &mpsc::Sender<Result<QueuedUnit, PullError>>,
    left_out: &OnceLock<String>,
) -> Result<Infallible, PullError> {
    let mut demuxer = open_demuxer(file.file_bytes());
    let room = Arc::new(Semaphore::new(AHEAD_BYTES_MAX as usize));
    let mut units = Vec::new();
    loop {
        let range = demuxer.wanted().ok_or(PullError::Ended)?;
        let bytes = file.read(range).await?;
        demuxer.feed(bytes, &mut units)?;
        if let Some(reason) = demuxer.left_out() {
            left_out.get_or_init(|| reason.to_string());
        }
        for unit in units.drain(..) {
            let bytes = if let Unit::Frame(frame) = &unit { frame.data.len() } else { 0 };
            let bytes = u32::try_from(bytes).unwrap_or(u32::MAX).min(AHEAD_BYTES_MAX);
            let permit = Arc::clone(&room).acquire_many_owned(bytes).await;
            let queued = QueuedUnit { unit, _bytes: permit.map_err(|_| PullError::CutOff)? };
            out.send(Ok(queued)).await.map_err(|_| PullError::Ended)?;
        }
    }
}

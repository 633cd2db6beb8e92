//! HLS pull: polls the playlist, fetches new segments and forwards them in real time. A separate
//! audio rendition is fetched alongside the video.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use live_core::{
    hls::{PLAYLIST_BYTES_MAX, Playlist, PlaylistError, PlaylistReader, read_playlist},
    media::{Demuxed, Unit},
    ts::Demuxer,
};
use live_origin::TsMonitor;
use parking_lot::Mutex;
use proto::media::MediaKind;
use reqwest::{Response, StatusCode, Url};
use tokio::{
    sync::mpsc,
    task::JoinSet,
    time::{Instant, sleep, sleep_until},
};

use super::source::{PullError, http_get};

/// Units that may wait between a rendition and the stream.
const WAITING_MAX: usize = 64;
/// Playlists are not read more often.
const LOOK_EVERY_MIN: Duration = Duration::from_millis(500);
/// A stream in whose playlist nothing is new for so long has gone.
const STILL_FOR_MAX: Duration = Duration::from_secs(30);
/// The waits before a failed request is repeated.
const RETRY_AFTER: [Duration; 2] = [Duration::from_millis(250), Duration::from_secs(1)];

/// The numbers of the segments that a pull fetches next. Its attempts share them.
#[derive(Clone, Default)]
pub(super) struct HlsPosition {
    main: Arc<Mutex<Option<u64>>>,
    /// In a separate audio rendition.
    audio: Arc<Mutex<Option<u64>>>,
}

/// A stream that is pulled by HLS.
pub struct Segments {
    playlist: Url,
    /// It was chosen of several.
    is_chosen: bool,
    /// Video and audio, where they are fetched apart.
    renditions: Option<Renditions>,
    inside: bool,
    follower: PlaylistReader,
    position: HlsPosition,
    began_at: Instant,
    waiting: VecDeque<Url>,
    segment: Option<Response>,
    demuxer: Demuxer,
    monitor: TsMonitor,
    look_at: Instant,
    news_at: Instant,
    ended: bool,
}

impl Segments {
    pub(super) fn new(playlist: Url, inside: bool) -> Self {
        let now = Instant::now();
        Self {
            playlist,
            is_chosen: false,
            renditions: None,
            inside,
            follower: PlaylistReader::default(),
            position: HlsPosition::default(),
            began_at: now,
            waiting: VecDeque::new(),
            segment: None,
            demuxer: Demuxer::default(),
            monitor: TsMonitor::default(),
            look_at: now,
            news_at: now,
            ended: false,
        }
    }

    /// Has a playlist that has ended played from its beginning. Called before the first unit.
    pub(super) fn play_whole(&mut self) {
        self.follower = PlaylistReader::playing_whole();
    }

    /// Leaves out what earlier attempts have fetched. Called before the first unit.
    pub(super) fn resume(&mut self, position: HlsPosition) {
        self.follower.resume(*position.main.lock());
        self.position = position;
    }

    /// Why some of the stream is left out, if it is.
    pub(super) fn left_out(&self) -> Option<String> {
        match &self.renditions {
            Some(Renditions { video_fault, audio_fault, .. }) => {
                audio_fault.as_ref().or(video_fault.as_ref()).cloned()
            }
            None => self.monitor.fault(),
        }
    }

    /// The next piece of the stream, when it is time for it.
    pub(super) async fn next(&mut self) -> Result<Demuxed, PullError> {
        loop {
            if let Some(renditions) = &mut self.renditions {
                return renditions.next().await;
            }
            if let Some(demuxed) = self.demuxer.poll() {
                self.wait(&demuxed).await;
                return Ok(demuxed);
            }
            if let Some(segment) = &mut self.segment {
                match segment.chunk().await? {
                    Some(bytes) => self.demuxer.handle_input(&bytes)?,
                    None => {
                        self.segment = None;
                        self.demuxer.end_segment()?;
                    }
                }
                self.monitor.check(&mut self.demuxer);
                continue;
            }
            match self.waiting.pop_front() {
                Some(url) => {
                    // First, so that a missing segment does not stop the next attempt too.
                    self.save_position();
                    self.segment = Some(get_with_retries(url, self.inside).await?);
                }
                None if self.ended => {
                    // Only now is it certain that the last frame is whole.
                    self.demuxer.finish()?;
                    return self.demuxer.poll().ok_or(PullError::Ended);
                }
                None => self.look().await?,
            }
        }
    }

    fn save_position(&self) {
        let waiting = self.waiting.len() as u64;
        let next = self.follower.next_number().map(|next| next.saturating_sub(waiting));
        *self.position.main.lock() = next;
    }

    /// The reader of one rendition, which keeps its position in `next`.
    fn rendition(&self, playlist: Url, next: &Arc<Mutex<Option<u64>>>) -> Self {
        let follower = self.follower;
        let mut reader = Self { is_chosen: true, follower, ..Self::new(playlist, self.inside) };
        reader.resume(HlsPosition { main: Arc::clone(next), audio: Arc::default() });
        reader
    }

    async fn wait(&mut self, demuxed: &Demuxed) {
        let Some(dts) = demuxed.dts() else { return };
        let now = u64::try_from(self.began_at.elapsed().as_micros()).unwrap_or(u64::MAX);
        let due = self.follower.due(proto::time::Instant(now), dts);
        sleep_until(self.began_at + Duration::from_micros(due.0)).await;
    }

    /// Reads the playlist when it may have changed.
    async fn look(&mut self) -> Result<(), PullError> {
        sleep_until(self.look_at).await;
        let mut response = get_with_retries(self.playlist.clone(), self.inside).await?;
        let (base, mut text) = (response.url().clone(), Vec::new());
        while let Some(bytes) = response.chunk().await? {
            text.extend_from_slice(&bytes);
            if text.len() > PLAYLIST_BYTES_MAX {
                return Err(PlaylistError::NotHls.into());
            }
        }
        let join = |address: &str| base.join(address).map_err(|_| PlaylistError::NotHls);
        match read_playlist(&String::from_utf8_lossy(&text))? {
            Playlist::Multivariant { .. } if self.is_chosen => Err(PlaylistError::NotHls.into()),
            Playlist::Multivariant { stream, audio } => {
                (self.playlist, self.is_chosen) = (join(&stream)?, true);
                if let Some(audio) = audio {
                    let video = self.rendition(self.playlist.clone(), &self.position.main);
                    let audio = self.rendition(join(&audio)?, &self.position.audio);
                    self.renditions = Some(Renditions::fetch(video, audio));
                }
                Ok(())
            }
            Playlist::Media(media) => {
                for address in self.follower.take(&media) {
                    self.waiting.push_back(join(address)?);
                }
                let now = Instant::now();
                if !self.waiting.is_empty() {
                    self.news_at = now;
                }
                self.ended = media.ended;
                self.look_at = now + (media.target / 2).max(LOOK_EVERY_MIN);
                let is_still = now - self.news_at > STILL_FOR_MAX;
                if is_still && !self.ended { Err(PullError::Stalled) } else { Ok(()) }
            }
        }
    }
}

/// Requests a playlist or a segment, and again if the server is busy or does not have it yet.
async fn get_with_retries(url: Url, inside: bool) -> Result<Response, PullError> {
    for wait in RETRY_AFTER {
        match http_get(url.clone(), inside).await {
            Err(PullError::Status(status))
                if status.is_server_error() || status == StatusCode::NOT_FOUND => {}
            Err(PullError::Http(error)) if !error.is_timeout() => {}
            answer => return answer,
        }
        sleep(wait).await;
    }
    http_get(url, inside).await
}

/// Video and audio of a stream that are fetched apart, until this is dropped.
struct Renditions {
    pieces: mpsc::Receiver<RenditionPiece>,
    video_fault: Option<String>,
    audio_fault: Option<String>,
    _tasks: JoinSet<()>,
}

/// What one rendition has read next, and why it leaves something out, if it does.
struct RenditionPiece {
    kind: MediaKind,
    demuxed: Result<Demuxed, PullError>,
    fault: Option<String>,
}

impl Renditions {
    fn fetch(video: Segments, audio: Segments) -> Self {
        let (out, pieces) = mpsc::channel(WAITING_MAX);
        let mut tasks = JoinSet::new();
        tasks.spawn(spawn::boxed(pass(video, MediaKind::Video, out.clone())));
        tasks.spawn(spawn::boxed(pass(audio, MediaKind::Audio, out)));
        Self { pieces, video_fault: None, audio_fault: None, _tasks: tasks }
    }

    async fn next(&mut self) -> Result<Demuxed, PullError> {
        loop {
            let RenditionPiece { kind, demuxed, fault } =
                self.pieces.recv().await.ok_or(PullError::Ended)?;
            match kind {
                MediaKind::Video => self.video_fault = fault,
                MediaKind::Audio => self.audio_fault = fault,
            }

            match demuxed {
                // It will never be readable; the video is.
                Err(error @ (PullError::Segment(_) | PullError::Playlist(_)))
                    if kind == MediaKind::Audio =>
                {
                    self.audio_fault = Some(format!("the audio cannot be fetched: {error}"));
                }
                demuxed => return demuxed,
            }
        }
    }
}

/// Passes on what a rendition has of one kind, until it ends.
async fn pass(mut from: Segments, kind: MediaKind, out: mpsc::Sender<RenditionPiece>) {
    loop {
        let demuxed = from.next().await;
        let is_wanted = match &demuxed {
            Ok(Demuxed::Unit(Unit::Video(_))) => kind == MediaKind::Video,
            Ok(Demuxed::Unit(Unit::Audio(_)) | Demuxed::LegacyAudio(_)) => kind == MediaKind::Audio,
            Ok(Demuxed::Unit(Unit::Frame(frame))) => frame.kind == kind,
            Ok(Demuxed::Unit(Unit::Data(_))) | Err(_) => true,
        };
        if !is_wanted {
            continue;
        }

        let ends = demuxed.is_err();
        let piece = RenditionPiece { kind, demuxed, fault: from.left_out() };
        if out.send(piece).await.is_err() || ends {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
        net::TcpListener,
    };

    use super::{HlsPosition, PullError, Segments};

    async fn answer(listener: &TcpListener, status: u16, body: &str) {
        let mut socket = BufReader::new(listener.accept().await.unwrap().0);
        let mut request = String::new();
        while !request.ends_with("\r\n\r\n") {
            assert_ne!(socket.read_line(&mut request).await.unwrap(), 0);
        }
        let text = format!("HTTP/1.1 {status} -\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        socket.write_all(text.as_bytes()).await.unwrap();
    }

    #[tokio::test]
    async fn a_busy_server_is_asked_again_and_the_next_attempt_repeats_no_segment() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/a.m3u8", listener.local_addr().unwrap());
        tokio::spawn(async move {
            let playlist = "#EXTM3U\n#EXTINF:2,\na.ts\n#EXT-X-ENDLIST\n";
            for (status, body) in [(200, playlist), (503, ""), (200, ""), (200, playlist)] {
                answer(&listener, status, body).await;
            }
        });

        let position = HlsPosition::default();
        for _ in 0..2 {
            let mut segments = Segments::new(url.parse().unwrap(), true);
            segments.resume(position.clone());
            let error = segments.next().await.err();
            assert!(matches!(error, Some(PullError::Ended)), "{error:?}");
        }
    }
}

//! HLS pull: demuxes downloaded segments and forwards them in real time. A separate audio rendition
//! is fetched alongside the video.

use std::{sync::Arc, time::Duration};

use live_core::{
    hls::{Pacer, PlaylistReader},
    media::{Demuxed, Time, Unit},
    ts::Demuxer,
};
use live_origin::TsMonitor;
use parking_lot::Mutex;
use proto::media::MediaKind;
use reqwest::Url;
use tokio::{
    sync::mpsc,
    task::JoinSet,
    time::{Instant, sleep_until, timeout_at},
};

use super::{
    downloader::{DOWNLOADS_MAX, Download, Downloader},
    source::PullError,
};

/// Units that may wait between a rendition and the stream.
const WAITING_MAX: usize = 64;
/// How long one rendition may go on after the other has ended, as the sound of a last slide does.
/// The pull then begins again, and so finds a source that has restarted.
const OUTLASTS_MAX: Duration = Duration::from_secs(30);
/// Missed segments are a fault for this long.
const MISSED_SHOWN_FOR: Duration = Duration::from_secs(30);
const MISSED: &str = "segments of the source were missed: it delivers them too slowly";

/// The numbers of the segments that a pull plays next. Its attempts share them.
#[derive(Clone, Default)]
pub(super) struct HlsPosition {
    main: Arc<Mutex<Option<u64>>>,
    /// In a separate audio rendition.
    audio: Arc<Mutex<Option<u64>>>,
}

/// A stream that is pulled by HLS.
pub(super) struct Segments {
    playlist: Url,
    /// It was chosen of several.
    is_chosen: bool,
    /// Video and audio, where they are fetched apart.
    renditions: Option<Renditions>,
    inside: bool,
    follower: PlaylistReader,
    /// It is played once, and each rendition to its own end.
    plays_whole: bool,
    position: HlsPosition,
    began_at: Instant,
    pace: Arc<Mutex<Pacer>>,
    /// The pace of the video, if this is its audio rendition.
    video_pace: Option<Arc<Mutex<Pacer>>>,
    /// `None` before the first unit is asked for.
    downloads: Option<mpsc::Receiver<Download>>,
    downloader: JoinSet<()>,
    demuxer: Demuxer,
    /// The demuxer has been told that nothing follows.
    has_ended: bool,
    monitor: TsMonitor,
    /// The number of the segment that is being played.
    playing: Option<u64>,
    missed_at: Option<Instant>,
}

impl Segments {
    pub(super) fn new(playlist: Url, inside: bool) -> Self {
        Self {
            playlist,
            is_chosen: false,
            renditions: None,
            inside,
            follower: PlaylistReader::default(),
            plays_whole: false,
            position: HlsPosition::default(),
            began_at: Instant::now(),
            pace: Arc::default(),
            video_pace: None,
            downloads: None,
            downloader: JoinSet::new(),
            demuxer: Demuxer::default(),
            has_ended: false,
            monitor: TsMonitor::default(),
            playing: None,
            missed_at: None,
        }
    }

    /// Has a playlist that has ended played from its beginning, and cuts no rendition short. Called
    /// before the first unit.
    pub(super) fn play_whole(&mut self) {
        self.follower = PlaylistReader::playing_whole();
        self.plays_whole = true;
    }

    /// Leaves out what earlier attempts have played. Called before the first unit.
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
            None if self.missed_at.is_some_and(|at| at.elapsed() < MISSED_SHOWN_FOR) => {
                Some(MISSED.to_owned())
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
                if let Some(dts) = demuxed.dts() {
                    let due = self.due(demuxed.kind(), dts);
                    sleep_until(due).await;
                }
                return Ok(demuxed);
            }

            let download = self.downloads().recv().await;
            match download {
                Some(Download::Renditions { video, audio }) => self.split(video, audio),
                Some(Download::SegmentStart { number, target }) => self.begin(number, target),
                Some(Download::Block(bytes)) => self.demuxer.handle_input(&bytes)?,
                Some(Download::SegmentEnd) => self.demuxer.end_segment()?,
                Some(Download::Failed(error)) => return Err(error),
                None if self.has_ended => return Err(PullError::Ended),
                None => {
                    // Only now is it certain that the last frame is whole.
                    self.demuxer.finish()?;
                    self.has_ended = true;
                }
            }
            self.monitor.check(&mut self.demuxer);
        }
    }

    /// The downloader's output. The first call starts it.
    fn downloads(&mut self) -> &mut mpsc::Receiver<Download> {
        self.downloads.get_or_insert_with(|| {
            let (out, downloads) = mpsc::channel(DOWNLOADS_MAX);
            let playlist = self.playlist.clone();
            let downloader =
                Downloader { playlist, is_chosen: self.is_chosen, follower: self.follower, out };
            self.downloader.spawn(spawn::boxed(downloader.run(self.inside)));
            downloads
        })
    }

    /// Notes that the segment of this number is played next.
    fn begin(&mut self, number: u64, target: Duration) {
        if self.playing.replace(number).is_some_and(|last| number.saturating_sub(last) > 1) {
            self.missed_at = Some(Instant::now());
        }
        *self.position.main.lock() = Some(number.saturating_add(1));
        self.pace.lock().set_target(target);
    }

    /// Goes on with separate playlists for video and audio, on one clock.
    fn split(&mut self, video: Url, audio: Url) {
        let video = self.rendition(video, &self.position.main);
        let mut audio = self.rendition(audio, &self.position.audio);
        audio.began_at = video.began_at;
        audio.video_pace = Some(Arc::clone(&video.pace));
        self.renditions = Some(Renditions::fetch(video, audio, self.plays_whole));
    }

    /// The reader of one rendition, which keeps its position in `next`.
    fn rendition(&self, playlist: Url, next: &Arc<Mutex<Option<u64>>>) -> Self {
        let follower = self.follower;
        let mut reader = Self { is_chosen: true, follower, ..Self::new(playlist, self.inside) };
        reader.resume(HlsPosition { main: Arc::clone(next), audio: Arc::default() });
        reader
    }

    /// When a frame is forwarded.
    fn due(&self, kind: MediaKind, dts: Time) -> Instant {
        let micros = u64::try_from(self.began_at.elapsed().as_micros()).unwrap_or(u64::MAX);
        let now = proto::time::Instant(micros);
        let with_video = self.video_pace.as_ref().and_then(|pace| pace.lock().due_beside(now, dts));
        let due = with_video.unwrap_or_else(|| self.pace.lock().due(now, kind, dts));
        self.began_at + Duration::from_micros(due.0)
    }
}

/// Video and audio of a stream that are fetched apart, until this is dropped.
struct Renditions {
    pieces: mpsc::Receiver<RenditionPiece>,
    video_fault: Option<String>,
    audio_fault: Option<String>,
    had_video: bool,
    had_audio: bool,
    plays_whole: bool,
    /// Set when one rendition has ended, unless they are played whole.
    ends_at: Option<Instant>,
    _tasks: JoinSet<()>,
}

/// What one rendition has read next, and why it leaves something out, if it does.
struct RenditionPiece {
    kind: MediaKind,
    demuxed: Result<Demuxed, PullError>,
    fault: Option<String>,
}

impl Renditions {
    fn fetch(video: Segments, audio: Segments, plays_whole: bool) -> Self {
        let (out, pieces) = mpsc::channel(WAITING_MAX);
        let mut tasks = JoinSet::new();
        tasks.spawn(spawn::boxed(pass(video, MediaKind::Video, out.clone())));
        tasks.spawn(spawn::boxed(pass(audio, MediaKind::Audio, out)));
        Self::new(pieces, tasks, plays_whole)
    }

    const fn new(
        pieces: mpsc::Receiver<RenditionPiece>,
        tasks: JoinSet<()>,
        plays_whole: bool,
    ) -> Self {
        Self {
            pieces,
            video_fault: None,
            audio_fault: None,
            had_video: false,
            had_audio: false,
            plays_whole,
            ends_at: None,
            _tasks: tasks,
        }
    }

    async fn next(&mut self) -> Result<Demuxed, PullError> {
        loop {
            let piece = match self.ends_at {
                Some(at) => {
                    timeout_at(at, self.pieces.recv()).await.map_err(|_| PullError::Outlasted)?
                }
                None => self.pieces.recv().await,
            };
            let RenditionPiece { kind, demuxed, fault } = piece.ok_or(PullError::Ended)?;
            let (own_fault, has_played) = match kind {
                MediaKind::Video => (&mut self.video_fault, &mut self.had_video),
                MediaKind::Audio => (&mut self.audio_fault, &mut self.had_audio),
            };
            *own_fault = fault;
            *has_played |= demuxed.is_ok();
            let has_played = *has_played;

            match demuxed {
                // The channel closes when both have ended.
                Err(PullError::Ended) if self.plays_whole => {}
                // One that ends with nothing new may be left from before a restart of the source,
                // and the next attempt must read it again.
                Err(PullError::Ended) if has_played && self.ends_at.is_none() => {
                    self.ends_at = Some(Instant::now() + OUTLASTS_MAX);
                }
                // Audio that was readable before is worth another attempt; this never was.
                Err(error @ (PullError::Segment(_) | PullError::Playlist(_)))
                    if kind == MediaKind::Audio && !has_played =>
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
    use live_core::media::Frame;
    use tokio::{
        io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
        net::TcpListener,
        time::{sleep, timeout},
    };

    use super::{
        Duration, HlsPosition, JoinSet, MISSED, MediaKind, PullError, RenditionPiece, Renditions,
        Segments, Time, Unit, mpsc,
    };

    /// A body that is shorter than its response says.
    const CUT_OFF: &str = "cut off";

    async fn answer(listener: &TcpListener, status: u16, body: &str) {
        let mut socket = BufReader::new(listener.accept().await.unwrap().0);
        let mut request = String::new();
        while !request.ends_with("\r\n\r\n") {
            assert_ne!(socket.read_line(&mut request).await.unwrap(), 0);
        }
        let length = if body == CUT_OFF { 188 } else { body.len() };
        let headers = format!("Connection: close\r\nContent-Length: {length}");
        let text = format!("HTTP/1.1 {status} -\r\n{headers}\r\n\r\n{body}");
        socket.write_all(text.as_bytes()).await.unwrap();
    }

    #[tokio::test]
    async fn downloads_run_ahead_of_playback_through_bad_answers_and_a_gap_is_a_fault() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/a.m3u8", listener.local_addr().unwrap());
        let first = "#EXTM3U\n#EXT-X-TARGETDURATION:1\n#EXTINF:1,\na.ts\n";
        let last = "#EXTM3U\n#EXT-X-MEDIA-SEQUENCE:5\n#EXTINF:1,\nf.ts\n#EXT-X-ENDLIST\n";
        let mut segments = Segments::new(url.parse().unwrap(), true);

        segments.downloads();
        // The second empty answer is a playlist; the others are segments.
        for body in [first, CUT_OFF, "", "", last, ""] {
            timeout(Duration::from_secs(20), answer(&listener, 200, body)).await.unwrap();
        }
        assert_eq!(*segments.position.main.lock(), None, "nothing is played yet");

        let error = segments.next().await.err();
        assert!(matches!(error, Some(PullError::Ended)), "{error:?}");
        assert_eq!(*segments.position.main.lock(), Some(6));
        assert_eq!(segments.left_out().as_deref(), Some(MISSED));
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

    const VIDEO: MediaKind = MediaKind::Video;
    const AUDIO: MediaKind = MediaKind::Audio;
    const FRAME: Option<PullError> = None;
    const END: Option<PullError> = Some(PullError::Ended);

    /// The kinds of the frames that are played, and the error after them. Each step of the script
    /// waits for its seconds first.
    async fn played<const N: usize>(
        plays_whole: bool,
        script: [(u64, MediaKind, Option<PullError>); N],
    ) -> (Vec<MediaKind>, PullError) {
        let (out, pieces) = mpsc::channel(N);
        let mut tasks = JoinSet::new();
        tasks.spawn(async move {
            for (seconds, kind, error) in script {
                sleep(Duration::from_secs(seconds)).await;
                let (dts, pts) = (Time(0), Time(0));
                let frame = Frame { kind, dts, pts, keyframe: true, data: "".into() };
                let demuxed = error.map_or_else(|| Ok(Unit::Frame(frame).into()), Err);
                assert!(out.send(RenditionPiece { kind, demuxed, fault: None }).await.is_ok());
            }
        });

        let mut renditions = Renditions::new(pieces, tasks, plays_whole);
        let mut kinds = Vec::new();
        loop {
            match renditions.next().await {
                Ok(demuxed) => kinds.push(demuxed.kind()),
                Err(error) => return (kinds, error),
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_rendition_outlasts_the_other_for_30_s_or_to_its_end_if_it_is_played_whole() {
        for (plays_whole, frames, end) in
            [(false, 2, PullError::Outlasted), (true, 3, PullError::Ended)]
        {
            let script = [
                (0, VIDEO, FRAME),
                (0, VIDEO, END),
                (29, AUDIO, FRAME),
                (2, AUDIO, FRAME),
                (0, AUDIO, END),
            ];
            let (kinds, error) = played(plays_whole, script).await;
            assert_eq!(kinds, [VIDEO, AUDIO, AUDIO][..frames]);
            assert_eq!(error.to_string(), end.to_string());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_rendition_with_nothing_new_ends_the_other_unless_that_is_played_whole() {
        for (plays_whole, frames) in [(false, 0), (true, 1)] {
            let script = [(0, VIDEO, END), (0, AUDIO, FRAME), (0, AUDIO, END)];
            let (kinds, error) = played(plays_whole, script).await;
            assert_eq!(kinds, [AUDIO][..frames]);
            assert!(matches!(error, PullError::Ended), "{error}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_rendition_that_fails_after_the_other_has_ended_is_no_normal_end() {
        for plays_whole in [false, true] {
            let stalls = Some(PullError::Stalled);
            let script =
                [(0, AUDIO, FRAME), (0, AUDIO, END), (1, VIDEO, FRAME), (1, VIDEO, stalls)];
            let (kinds, error) = played(plays_whole, script).await;
            assert_eq!(kinds, [AUDIO, VIDEO]);
            assert!(matches!(error, PullError::Stalled), "{error}");
        }
    }
}

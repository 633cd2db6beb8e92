//! HLS pull: polls the playlist, fetches new segments and forwards them in real time. A separate
//! audio rendition is fetched alongside the video.

use std::{collections::VecDeque, time::Duration};

use live_core::{
    hls::{PLAYLIST_BYTES_MAX, Playlist, PlaylistError, PlaylistReader, read_playlist},
    media::{Demuxed, Unit},
    ts::Demuxer,
};
use live_origin::TsMonitor;
use proto::media::MediaKind;
use reqwest::{Response, Url};
use tokio::{
    sync::mpsc,
    task::JoinSet,
    time::{Instant, sleep_until},
};

use super::source::{PullError, http_get};

/// Units that may wait between a rendition and the stream.
const WAITING_MAX: usize = 64;
/// Playlists are not read more often.
const LOOK_EVERY_MIN: Duration = Duration::from_millis(500);
/// A stream in whose playlist nothing is new for so long has gone.
const STILL_FOR_MAX: Duration = Duration::from_secs(30);

/// A stream that is pulled by HLS.
pub struct Segments {
    playlist: Url,
    /// It was chosen of several.
    is_chosen: bool,
    /// Video and audio, where they are fetched apart.
    renditions: Option<Renditions>,
    inside: bool,
    follower: PlaylistReader,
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
                Some(url) => self.segment = Some(http_get(url, self.inside).await?),
                None if self.ended => {
                    // Only now is it certain that the last frame is whole.
                    self.demuxer.finish()?;
                    return self.demuxer.poll().ok_or(PullError::Ended);
                }
                None => self.look().await?,
            }
        }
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
        let mut response = http_get(self.playlist.clone(), self.inside).await?;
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
                    let [video, audio] = [self.playlist.clone(), join(&audio)?].map(|playlist| {
                        let follower = self.follower;
                        Self { is_chosen: true, follower, ..Self::new(playlist, self.inside) }
                    });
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

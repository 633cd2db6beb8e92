//! An open source of any protocol, and the pace of those that have none of their own.

use std::time::Duration;

use live_core::{
    flv::Demuxer,
    hls::Pacer,
    ingest::{Ingest, IngestEvent},
    media::{Demuxed, Time, Unit},
    timeline::Timeline,
};
use live_origin::{clock::Clock, rtmp, rtsp};
use proto::media::MediaKind;
use reqwest::Response;
use tokio::time::{Instant, sleep, timeout};

use super::{
    PullError, PullProgress, hls::HlsReader, mp4_file::Mp4Reader, source::next_chunk,
    watchdog::FrameWatchdog,
};

/// How long a picture may stand in an FLV file without audio. A longer step is a jump.
const STILL_FOR_MAX: Duration = Duration::from_hours(1);

/// An open source stream.
pub struct PullReader {
    input: PullInput,
    progress: PullProgress,
    watchdog: FrameWatchdog,
    /// `None`: the source sends in real time.
    pacer: Option<Pacer>,
    /// Makes stream time for the pacer of FLV. Stored inputs give that anyway.
    timeline: Box<Timeline>,
    clock: Clock,
    /// For [`Self::next`], whose units pass no publisher. `end` follows what it still holds.
    ingest: Box<Ingest>,
    end: Option<PullError>,
}

/// The reader of a source's protocol.
pub(super) enum PullInput {
    /// By RTMP.
    Rtmp(Box<rtmp::Player>),
    /// By RTSP.
    Rtsp(Box<rtsp::Player>),
    /// By HTTP-FLV.
    Flv(Box<(Response, Demuxer)>),
    /// By HLS.
    Hls(Box<HlsReader>),
    /// An MP4 file, whose times have no jumps.
    Mp4(Mp4Reader),
}

impl PullReader {
    pub(super) fn new(input: PullInput, progress: PullProgress) -> Self {
        let watchdog = FrameWatchdog::new(matches!(input, PullInput::Rtsp(_)));
        let pacer = input.is_stored().then(Pacer::default);
        Self {
            input,
            progress,
            watchdog,
            pacer,
            timeline: Box::default(),
            clock: Clock::start(),
            ingest: Box::new(Ingest::new(Time(0))),
            end: None,
        }
    }

    /// Plays FLV in real time too, because it may be a file. Called before the first unit.
    pub(super) fn pace_flv(&mut self) {
        let PullInput::Flv(flv) = &self.input else { return };
        self.pacer = Some(Pacer::default());
        // A file's frames come at once, so only its audio could tell a pause from a jump.
        if flv.0.content_length().is_some() {
            self.timeline.allow_pauses_of(STILL_FOR_MAX);
        }
    }

    /// Why some of the stream is not passed on.
    pub(super) fn left_out(&self) -> Option<String> {
        match &self.input {
            PullInput::Rtmp(player) => player.left_out().map(|error| error.to_string()),
            PullInput::Flv(flv) => flv.1.left_out().map(|error| error.to_string()),
            PullInput::Hls(reader) => reader.left_out(),
            PullInput::Mp4(reader) => reader.left_out(),
            PullInput::Rtsp(player) => player.fault().map(str::to_owned),
        }
    }

    /// The next unit of the stream, for readers that transcode no audio. It is normalised as a
    /// publisher's would be, so the stream begins with both tracks, and its time has no jumps.
    ///
    /// # Errors
    /// It has ended, or is broken.
    pub async fn next(&mut self) -> Result<Unit, PullError> {
        loop {
            while let Some(event) = self.ingest.poll() {
                if let IngestEvent::Unit(unit) = event {
                    return Ok(unit);
                }
            }
            if let Some(end) = self.end.take() {
                return Err(end);
            }

            match self.next_demuxed().await {
                Ok(Demuxed::Unit(unit)) => self.ingest.push(self.clock.now(), unit),
                Ok(Demuxed::Discontinuity(kind)) => self.ingest.mark_discontinuity(kind),
                Ok(Demuxed::LegacyAudio(_)) => {}
                Err(end) => {
                    self.ingest.finish();
                    self.end = Some(end);
                }
            }
        }
    }

    /// The next piece of the stream, when it is time for it.
    pub(super) async fn next_demuxed(&mut self) -> Result<Demuxed, PullError> {
        let piece = loop {
            let read = self.read().await;
            let mut piece = read.inspect_err(|error| self.note_end(error))?;
            if self.pacer.is_none() || self.input.is_stored() {
                break piece;
            }
            if piece.kind() == MediaKind::Audio {
                self.timeline.allow_pauses_of(Duration::ZERO);
            }
            self.timeline.retime_unpaced(&mut piece);
            if !matches!(piece, Demuxed::Discontinuity(_)) {
                break piece;
            }
        };

        if let (Some(pacer), Some(dts)) = (&mut self.pacer, piece.dts()) {
            let now = self.clock.now();
            sleep(pacer.due(now, dts).since(now)).await;
        }
        Ok(piece)
    }

    fn note_end(&self, error: &PullError) {
        let mut progress = self.progress.lock();
        progress.has_ended = matches!(error, PullError::Ended);
        progress.has_unread =
            !progress.has_ended && (progress.has_unread || error.is_about_format());
    }

    async fn read(&mut self) -> Result<Demuxed, PullError> {
        // A segment or a file's index may take longer than the watchdog waits. Their downloads and
        // their playlist are watched instead.
        if self.input.is_stored() {
            return self.input.next().await;
        }

        let asked_at = Instant::now();
        let piece = timeout(self.watchdog.remaining(), self.input.next()).await;
        let piece = piece.map_err(|_| PullError::NoFrames)??;
        self.watchdog.handle_piece(&piece, asked_at.elapsed());
        Ok(piece)
    }
}

impl PullInput {
    /// Whether its frames come as fast as they are asked for.
    const fn is_stored(&self) -> bool {
        matches!(self, Self::Hls(_) | Self::Mp4(_))
    }

    async fn next(&mut self) -> Result<Demuxed, PullError> {
        match self {
            Self::Rtmp(player) => player.next().await?.ok_or(PullError::Ended),
            Self::Rtsp(player) => player.next().await?.ok_or(PullError::Ended),
            Self::Hls(reader) => reader.next().await,
            Self::Mp4(reader) => reader.next().await.map(Demuxed::Unit),
            Self::Flv(flv) => {
                let (response, demuxer) = &mut **flv;
                loop {
                    if let Some(demuxed) = demuxer.poll()? {
                        return Ok(demuxed);
                    }
                    demuxer.handle_input(&next_chunk(response).await?.ok_or(PullError::Ended)?);
                }
            }
        }
    }
}

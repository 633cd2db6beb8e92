//! The detector: takes a worker's log and a stream's packets, and gives findings.

use std::ops::Range;

use media_model::{
    FieldError,
    inspection::{Finding, Inspect, Severity},
};

use crate::inspect::{
    CodeSearch, Packet,
    arrival::ArrivalRules,
    audio,
    catalogue::Kind,
    episodes::Episodes,
    filters,
    log::{self, Entry, LogReader, Origin},
    packets::PacketRules,
    picture::PictureRules,
    settings::Settings,
    tracks::Tracks,
};

/// The faults that the worker's log marks.
const LOGGED: [Kind; 8] = [
    Kind::CrashScreen,
    Kind::VideoDecodeFailed,
    Kind::AudioDecodeFailed,
    Kind::StreamNALUError,
    Kind::StreamParseFailed,
    Kind::VideoResolutionChanged,
    Kind::AudioSampleRateChanged,
    Kind::AudioChannelsChanged,
];

/// Finds the faults of a file, or of one connection to a live stream. It has no I/O and no clock,
/// and its memory is bounded as long as [`Self::poll`] is drained after each input.
#[derive(Debug)]
pub struct Detector {
    pub(crate) episodes: Episodes,
    pub(crate) packets: PacketRules,
    pub(crate) tracks: Tracks,
    log: LogReader,
    pictures: PictureRules,
    arrival: ArrivalRules,
    /// What is added to the worker's times.
    origin: f64,
    /// The time and size of the last frame.
    frame: Option<(f64, [u32; 2])>,
    /// The time, sample rate and channels of the last window of audio.
    window: Option<(Range<f64>, u32, u32)>,
    /// The RMS of that window, in dBFS.
    level: f64,
    /// Why the container could not be read, the last time.
    pub(crate) container_error: Option<String>,
}

impl Detector {
    /// A detector that has seen nothing.
    ///
    /// # Errors
    /// As [`check`](crate::inspect::check).
    pub fn new(inspect: &Inspect) -> Result<Self, FieldError> {
        Ok(Self {
            episodes: Episodes::new(Settings::new(inspect)?),
            packets: PacketRules::default(),
            tracks: Tracks::default(),
            log: LogReader::default(),
            pictures: PictureRules::default(),
            arrival: ArrivalRules::default(),
            origin: 0.0,
            frame: None,
            window: None,
            level: f64::NEG_INFINITY,
            container_error: None,
        })
    }

    /// The arguments of the `ffmpeg` whose log is read from now on. `input` ends with `-i NAME`,
    /// and its time 0 is at `origin` seconds.
    pub fn begin_worker(&mut self, tracks: Tracks, input: Vec<String>, origin: f64) -> Vec<String> {
        (self.tracks, self.origin, self.log) = (tracks, origin, LogReader::default());
        let mut arguments = filters::arguments(&self.episodes.settings, &self.tracks, input);
        arguments.extend(self.code_search().iter().flat_map(CodeSearch::output));
        arguments
    }

    /// What must read the standard output of that worker, if codes are looked for.
    #[must_use]
    pub fn code_search(&self) -> Option<CodeSearch> {
        CodeSearch::new(&self.episodes.settings, self.tracks.video.as_ref()?, self.origin)
    }

    /// Takes a line of the worker's log.
    pub fn handle_log(&mut self, line: &str) {
        for record in log::records(line) {
            self.on_record(record);
        }
    }

    fn on_record(&mut self, record: &str) {
        match self.log.read(record, &self.tracks) {
            Some(Entry::Frame { at, size, is_first }) => {
                if is_first {
                    self.pictures.interrupt();
                }
                self.on_frame(at + self.origin, size);
            }
            Some(Entry::Samples { at, seconds, rate, channels }) => {
                self.on_samples(at + self.origin..at + self.origin + seconds, rate, channels);
            }
            Some(Entry::Picture(picture)) => {
                if let Some((at, _)) = self.frame {
                    self.pictures.judge(at, &picture, &mut self.episodes);
                }
            }
            Some(Entry::Window(window)) => {
                if let Some((time, ..)) = &self.window {
                    self.level = window.level;
                    audio::judge(time, &window, &mut self.episodes);
                }
            }
            Some(Entry::Flatness(flatness)) => {
                if let Some((time, ..)) = &self.window {
                    audio::judge_noise(time, flatness, self.level, &mut self.episodes);
                }
            }
            Some(Entry::Error(origin, text)) => self.on_error(origin, text),
            None => {}
        }
    }

    /// Takes a packet of a live stream when it arrives.
    pub fn handle_live_packet(&mut self, packet: Packet) {
        self.arrival.on_packet(packet.is_video, &mut self.episodes);
        self.packets.judge(packet, &self.tracks, &mut self.episodes);
    }

    /// Advances the clock of a live stream by `seconds`. It is called a few times a second.
    pub fn handle_time(&mut self, seconds: f64) {
        let has_video = self.tracks.video.is_some();
        self.arrival.on_time(seconds, self.packets.now(), has_video, &mut self.episodes);
        self.packets.keep_up(&mut self.episodes);
    }

    /// Reports that a live stream could not be opened at `at` seconds.
    pub fn handle_open_failure(&mut self, at: f64, reason: &str) {
        self.episodes.note(Kind::StreamOpenFailed, at..at, None, reason);
    }

    /// Reports that a live stream ended at `at` seconds.
    pub fn handle_stream_end(&mut self, at: f64) {
        self.episodes.note(Kind::StreamEnd, at..at, None, "");
    }

    /// Ends every fault: there is no more input.
    pub fn finish(&mut self) {
        self.packets.finish(&mut self.episodes);
        self.episodes.close_all();
    }

    /// The next finding. A fault gives one without an end when it has lasted long enough, and one
    /// with its end afterwards; a single fact gives the latter only.
    pub fn poll(&mut self) -> Option<Finding> {
        self.episodes.poll()
    }

    /// Reports the tracks of a file of which nothing could be decoded.
    pub(crate) fn note_undecoded(&mut self, duration: f64, reason: &str) {
        let video = self.tracks.video.is_some() && self.frame.is_none();
        let audio = self.tracks.audio.is_some() && self.window.is_none();
        for (is_lost, kind) in [(video, Kind::VideoDecodeFailed), (audio, Kind::AudioDecodeFailed)]
        {
            if is_lost {
                self.episodes.note(kind, 0.0..duration, Some(Severity::Fatal), reason);
            }
        }
    }

    /// How far the worker has decoded.
    pub(crate) fn decoded(&self) -> f64 {
        let audio = self.window.as_ref().map_or(self.origin, |(time, ..)| time.start);
        self.frame.map_or(audio, |(at, _)| at.max(audio))
    }

    fn on_frame(&mut self, at: f64, size: [u32; 2]) {
        if let Some((_, was)) = self.frame.replace((at, size)).filter(|(_, was)| *was != size) {
            let ([width, height], [new_width, new_height]) = (was, size);
            let detail = format!("from {width}x{height} to {new_width}x{new_height}");
            self.episodes.mark(Kind::VideoResolutionChanged, at..at, detail);
        }
        self.expire();
    }

    fn on_samples(&mut self, time: Range<f64>, rate: u32, channels: u32) {
        let at = time.start..time.start;
        if let Some((_, old_rate, old_channels)) = self.window.replace((time, rate, channels)) {
            for (kind, was, is) in [
                (Kind::AudioSampleRateChanged, old_rate, rate),
                (Kind::AudioChannelsChanged, old_channels, channels),
            ] {
                if was != is {
                    self.episodes.mark(kind, at.clone(), format!("from {was} to {is}"));
                }
            }
        }
        self.expire();
    }

    fn expire(&mut self) {
        let now = self.decoded();
        LOGGED.iter().for_each(|kind| self.episodes.expire(*kind, now));
    }

    fn on_error(&mut self, origin: Origin, text: String) {
        let kind = match origin {
            // Those before the first frame come from probing, or from a start between key frames.
            Origin::Video if self.frame.is_none() => return,
            Origin::Audio if self.window.is_none() => return,
            Origin::Video if text.contains("NAL") => Kind::StreamNALUError,
            Origin::Video if self.episodes.is_open(Kind::StreamNALUError) => Kind::StreamNALUError,
            Origin::Video => Kind::CrashScreen,
            Origin::Audio => Kind::AudioDecodeFailed,
            Origin::Container => {
                self.container_error = Some(text.clone());
                Kind::StreamParseFailed
            }
        };
        // Damaged video is reported once, under the first of its names that is on.
        let names = [kind, Kind::CrashScreen, Kind::VideoDecodeFailed];
        let is_on = |name: &Kind| origin == Origin::Video && self.episodes.settings.is_on(*name);
        let (kind, at) = (names.into_iter().find(is_on).unwrap_or(kind), self.decoded());
        self.episodes.mark(kind, at..at + self.episodes.settings.interval.min(1.0), text);
    }
}

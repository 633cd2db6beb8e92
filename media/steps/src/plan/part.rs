//! A stretch of an input, as streams that begin at time 0.

use media_model::{Fault, info::VideoStream, unit::Seconds};

use super::{
    command::{Chain, FfmpegCommand},
    frame::Size,
    sound::AudioCorrection,
    unfit,
};
use crate::input::{DUB_STREAM, DURATION_S_MAX, SLACK_S, Source, Timeline};

/// How long a still image is shown unless an end is given, in seconds.
const STILL_S: f64 = 5.0;
/// How much earlier an input without an index is read, to meet a key frame.
const PREROLL_S: f64 = 12.0;

/// A stretch of an input.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Part<'a> {
    pub(crate) source: &'a Source,
    /// In seconds of the input.
    pub(crate) start: f64,
    pub(crate) seconds: f64,
    /// Whether it ends before the input does.
    pub(crate) is_cut: bool,
    /// What is done to its first audio where that is encoded.
    pub(crate) correction: AudioCorrection,
}

/// A part that a command has opened.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Opened<'a> {
    part: Part<'a>,
    input: usize,
    /// The input of its source's dub, if that has one.
    dub: Option<usize>,
    /// The time of the part's start in the input's streams.
    skip: f64,
}

impl<'a> Part<'a> {
    pub(crate) fn whole(source: &'a Source) -> Self {
        let is_image = source.info.is_image();
        let seconds = if is_image { STILL_S } else { source.duration() };
        Self {
            source,
            start: 0.0,
            seconds,
            is_cut: is_image,
            correction: AudioCorrection::default(),
        }
    }

    /// An end beyond the input's is the input's.
    pub(crate) fn between(
        source: &'a Source,
        start: Option<Seconds>,
        end: Option<Seconds>,
    ) -> Result<Self, Fault> {
        let (all, start) = (Self::whole(source), start.unwrap_or_default().0);
        if source.info.is_image() {
            return Ok(Self { seconds: end.map_or(STILL_S, |end| end.0 - start), ..all });
        }
        if start >= all.seconds {
            return Err(unfit("start", format_args!("the input ends at {:.3} s", all.seconds)));
        }
        let end = end.map(|end| end.0).filter(|end| *end < all.seconds);
        let seconds = end.unwrap_or(all.seconds) - start;
        Ok(Self { start, seconds, is_cut: end.is_some(), ..all })
    }

    /// What of it lies between two times of the input. `None`: nothing.
    pub(crate) fn within(self, start: Option<Seconds>, end: Option<Seconds>) -> Option<Self> {
        let own_end = self.start + self.seconds;
        let start = self.start.max(start.unwrap_or_default().0);
        let end = end.map(|end| end.0).filter(|end| *end < own_end);

        let seconds = end.unwrap_or(own_end) - start;
        let is_cut = self.is_cut || end.is_some();
        (seconds > 0.0).then_some(Self { start, seconds, is_cut, ..self })
    }

    /// Opens it for decoding. Frames before its start arrive with negative times.
    pub(crate) fn open(&self, command: &mut FfmpegCommand, options: &str) -> Opened<'a> {
        let skip = match self.source.traits.timeline {
            Timeline::Discontinuous => self.start,
            _ if self.source.has_index() => 0.0,
            _ => self.start.min(PREROLL_S),
        };
        let input = Self { start: self.start - skip, ..*self }.open_at_key_frame(command, options);
        Opened { part: *self, skip, ..input }
    }

    /// Opens only its video, with the times that it has beside the audio. It adds an output, so the
    /// command must have none under way.
    pub(crate) fn open_video(
        &self,
        command: &mut FfmpegCommand,
        options: &str,
        stream: &VideoStream,
    ) -> Chain {
        let opened = self.open(command, options);
        if self.source.traits.video_delay > SLACK_S {
            // Under `-abort_on empty_output`, FFmpeg 9 wants a packet in each output.
            opened.use_both_tracks(command, "-copyinkf -frames 1");
        }
        opened.video(stream)
    }

    /// Opens it at the key frame before its start, for copying.
    pub(crate) fn open_at_key_frame(
        &self,
        command: &mut FfmpegCommand,
        options: &str,
    ) -> Opened<'a> {
        let seek = (self.start > 0.0).then(|| format!("-noaccurate_seek -ss {:.6}", self.start));
        // Otherwise all filters start over when the frames change their size. FFmpeg's own filters
        // for rotation come first, and could not follow such a change.
        let is_upright = self.source.video().is_some_and(|video| video.rotation == 0);
        let keep = if is_upright { "-reinit_filter:v 0" } else { "" };
        let seek = seek.unwrap_or_default();
        let input = command.input(self.source, &format!("{options} {keep} {seek}"));
        let dub = self.source.dub.as_ref().map(|dub| command.input(dub, &seek));
        Opened { part: *self, input, dub, skip: 0.0 }
    }
}

impl Opened<'_> {
    /// Whole frames, upright, and all of the size at which the first is displayed.
    pub(crate) fn video(self, stream: &VideoStream) -> Chain {
        Chain::of(self.input, stream.index)
            .turned(self.part.source.traits.picture.orientation)
            .then(format_args!("scale={}", Size::of(stream)))
            // `scale` would replace a palette by its own, which has no transparency.
            .then_if(stream.pixel_format == "pal8", "format=rgba")
            .then_if(self.skip > 0.0, format_args!("setpts=PTS-{:.6}/TB", self.skip))
            .then_if(stream.interlaced, "bwdif=send_frame")
    }

    /// The same, whose last frame stays for as long as the audio goes on.
    pub(crate) fn padded_video(self, stream: &VideoStream) -> Chain {
        let seconds = self.part.source.traits.video_shortfall;
        let padding = format!("tpad=stop_mode=clone:stop_duration={seconds:.3}");
        // A first frame that is late is displayed from the start.
        let delay = self.part.source.traits.video_delay - self.part.start;
        let advance = format!("setpts='if(eq(N,0)*between(T,0,{:.3}),0,PTS)'", delay + 1.0);
        self.video(stream).then_if(delay > SLACK_S, advance).then_if(seconds > 0.0, padding)
    }

    /// Audio without gaps, so that it stays with the video.
    pub(crate) fn audio(self, stream: u32) -> Chain {
        self.trimmed_audio(stream).then(self.part.source.gap_filters_from(self.part.start))
    }

    /// The same, followed by silence for as long as the video goes on.
    pub(crate) fn padded_audio(self, stream: u32) -> Chain {
        let seconds = self.part.source.traits.audio_shortfall;
        let padding = format!("apad=pad_dur={seconds:.3},atrim=end={:.6}", self.part.seconds);
        self.audio(stream).then_if(seconds > 0.0, padding)
    }

    /// Audio from the part's start on.
    pub(crate) fn trimmed_audio(self, stream: u32) -> Chain {
        let (input, stream) = self.locate(stream);
        Chain::of(input, stream)
            .into_audio()
            .then_if(self.skip > 0.0, format_args!("asetpts=PTS-{:.6}/TB", self.skip))
            .then("atrim=start=0")
    }

    /// Ends a command that only measures one track. In MPEG streams, FFmpeg counts time from the
    /// first of the tracks that it uses, so such a pass must use both, as the encoder does.
    pub(crate) fn keep_times(self, command: &mut FfmpegCommand) {
        self.use_both_tracks(command, &format!("-t {:.6}", self.part.seconds));
    }

    fn use_both_tracks(self, command: &mut FfmpegCommand, limit: &str) {
        let source = self.part.source;
        if let (Some(video), Some(audio)) = (source.video(), source.audio())
            && ["mpeg", "mpegts"].contains(&source.info.container.as_str())
        {
            let maps = [video.index, audio.index].map(|stream| self.map(stream)).join(" ");
            command.output(format_args!("{maps} -c copy {limit} -f null -"));
        }
    }

    /// The option that gives a stream to the output as it is.
    pub(crate) fn map(self, stream: u32) -> String {
        let (input, stream) = self.locate(stream);
        format!("-map {input}:{stream}")
    }

    /// The input that has a stream of the source, and its index there. A dub has only one.
    fn locate(self, stream: u32) -> (usize, u32) {
        self.dub.filter(|_| stream == DUB_STREAM).map_or((self.input, stream), |dub| (dub, 0))
    }
}

/// The most seconds to write for a part. Damaged times can make a short input last for days.
pub(crate) fn limit(part: &Part<'_>) -> f64 {
    match (part.is_cut, part.source.has_index()) {
        (true, _) => part.seconds,
        (false, true) => part.seconds.mul_add(2.0, 10.0),
        // Its times may jump, which makes its duration meaningless.
        (false, false) => DURATION_S_MAX,
    }
}

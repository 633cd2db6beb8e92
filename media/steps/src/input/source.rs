//! A probed file, and the bounds within which it is opened.

use media_model::{
    Fault, FaultKind,
    info::{AudioStream, MediaInfo, VideoStream},
};

use super::Traits;

/// The demuxers that may open a user's file. None of them opens another file: playlists, `concat`
/// and image patterns are absent, and `mov` follows no external references by default.
pub(super) const CONTAINERS: &str = "aac,ac3,aiff,amr,apng,ape,asf,au,avi,bmp_pipe,caf,dv,eac3,\
    flac,flv,gif,h264,hevc,ivf,jpeg_pipe,live_flv,m4v,matroska,mjpeg,mov,mp3,mpeg,mpegts,\
    mpegvideo,mxf,nut,obu,ogg,png_pipe,rm,tiff_pipe,w64,wav,webp_pipe,wv,yuv4mpegpipe";
/// The pixels of a frame: 8192 x 8192.
pub(super) const PIXELS_MAX: u64 = 1 << 26;
/// The duration of an input, and of a result: two days.
pub(crate) const DURATION_S_MAX: f64 = 48.0 * 3_600.0;
/// Only files, 64 streams, [`PIXELS_MAX`], and 1 GiB in one allocation.
pub(crate) const BOUNDS: &str =
    "-protocol_whitelist file -max_streams 64 -max_pixels 67108864 -max_alloc 1073741824";

/// Fills gaps in audio of a fixed format with silence, from time 0 on.
pub(crate) const FILL_GAPS: &str = "aresample=async=1:first_pts=0";

/// The index of a dub among the streams of its video. No file has so many.
pub(crate) const DUB_STREAM: u32 = 1_000;

/// A probed file that a workspace has admitted.
#[derive(Clone, Debug)]
pub struct Source {
    /// Its name in the workspace.
    pub name: String,
    /// What it holds.
    pub info: MediaInfo,
    /// For `prepare`: it was recorded from a stream, so its SEI has cues for viewers.
    pub is_recording: bool,
    pub(crate) traits: Traits,
    /// The file that has its audio, which `info` lists as [`DUB_STREAM`].
    pub(crate) dub: Option<Box<Self>>,
    /// What the admitted file holds, if this is a decoded copy of it.
    pub(crate) original: Option<Box<MediaInfo>>,
}

impl Source {
    /// An input that is known without a probe, such as a live stream.
    #[must_use]
    pub fn new(name: String, info: MediaInfo) -> Self {
        Self {
            name,
            info,
            is_recording: false,
            traits: Traits::default(),
            dub: None,
            original: None,
        }
    }

    /// What the admitted file holds, as its owner is told.
    #[must_use]
    pub fn description(&self) -> MediaInfo {
        self.original.as_deref().unwrap_or(&self.info).clone()
    }

    /// The same video with the audio of `dub` in place of its own. Only a transcode can read it.
    ///
    /// # Errors
    /// The dub has no audio.
    pub fn dubbed(&self, dub: Self) -> Result<Self, Fault> {
        let mute = || Fault::new(FaultKind::NoAudio, "audio.track: the dub has no audio");
        let stream = AudioStream { index: DUB_STREAM, ..dub.audio().ok_or_else(mute)?.clone() };

        let traits = Traits {
            audio_shortfall: (self.duration() - dub.duration()).max(0.0),
            audio_delay: 0.0,
            has_audio_gaps: false,
            has_changing_audio: false,
            has_misleading_audio_times: false,
            has_unreadable_audio: false,
            has_custom_channels: false,
            audio_streams: 1,
            ..self.traits
        };
        let info = MediaInfo { audio: vec![stream], ..self.info.clone() };
        Ok(Self { traits, dub: Some(Box::new(dub)), ..Self::new(self.name.clone(), info) })
    }

    /// The arguments of `ffmpeg` or `ffprobe` that open it within bounds, ending with `-i NAME`.
    #[must_use]
    pub fn arguments(&self) -> Vec<String> {
        let Self { name, info: MediaInfo { container, .. }, .. } = self;
        let window = window_options(self.traits.window_bytes);
        // Raw AAC has no timestamps. Without FFmpeg's guesses, its frames follow each other.
        let is_mistimed = self.traits.has_misleading_audio_times && container == "aac";
        let flags = if is_mistimed { "-fflags +nofillin" } else { "" };
        let options =
            format!("{BOUNDS} {window} {flags} -format_whitelist {container} -f {container} -i");
        options.split_whitespace().chain([name.as_str()]).map(String::from).collect()
    }

    /// The option of `ffmpeg`, if one is needed, that keeps it from closing the pause of a track.
    #[must_use]
    pub(crate) const fn pause_option(&self) -> &'static str {
        if self.traits.has_long_pause { "-dts_delta_threshold 172800" } else { "" }
    }

    /// Whether the probe has found that it ends before it should.
    #[must_use]
    pub const fn is_cut_off(&self) -> bool {
        self.traits.duration_before_cut > 0.0
    }

    /// The seconds that it would last if it had not been cut off.
    #[must_use]
    pub(crate) const fn intended_duration(&self) -> f64 {
        self.info.duration.0.max(self.traits.duration_before_cut)
    }

    /// The filters that give its first audio a sample for every moment from time 0 on, when it is
    /// read from its start.
    #[must_use]
    pub fn audio_gap_filters(&self) -> String {
        self.gap_filters_from(0.0)
    }

    /// FFmpeg rebuilds filters when the audio changes its format, and `first_pts` would then insert
    /// silence for all that came before. So only a first frame that is known to be late is moved.
    pub(crate) fn gap_filters_from(&self, start: f64) -> String {
        if self.has_fixed_audio_format() {
            return FILL_GAPS.into();
        }
        let latest = (self.traits.audio_delay - start).max(0.0) + 0.1;
        // The moved frame would be a click at the start.
        let mute = format!("volume=0:enable='eq(n,0)*between(t,0.1,{latest:.3})'");
        // Times that are wrong until the container's next timestamp are no gaps.
        let tolerance =
            if self.traits.has_misleading_audio_times { ":min_hard_comp=0.5" } else { "" };
        format!(
            "{mute},asetpts='if(eq(N,0)*between(T,0.1,{latest:.3}),0,PTS)',\
             aresample=async=1{tolerance}"
        )
    }

    /// Whether the audio keeps its rate and channels. A broadcast's changes between programmes.
    pub(crate) fn has_fixed_audio_format(&self) -> bool {
        if let Some(dub) = &self.dub {
            return dub.has_fixed_audio_format();
        }
        let has_header = ["avi", "matroska", "mov"].contains(&self.info.container.as_str());
        self.audio().is_none_or(|audio| match audio.codec.as_str() {
            "aac" | "opus" | "vorbis" => has_header,
            codec => codec.starts_with("pcm_") || ["alac", "flac"].contains(&codec),
        })
    }

    /// The video that steps use. Its size is the displayed one: upright, in square pixels.
    #[must_use]
    pub fn video(&self) -> Option<&VideoStream> {
        self.info.video.first()
    }

    /// The default audio.
    #[must_use]
    pub fn audio(&self) -> Option<&AudioStream> {
        self.info.audio.first()
    }

    /// The same as [`Self::video`].
    ///
    /// # Errors
    /// It has none.
    pub fn require_video(&self) -> Result<&VideoStream, Fault> {
        self.video().ok_or_else(|| Fault::new(FaultKind::NoVideo, "the input has no video"))
    }

    /// In seconds. Encoders pad audio a little, which does not count.
    #[must_use]
    pub fn duration(&self) -> f64 {
        let all = self.info.duration.0;
        let video = self.video().map(|video| video.duration.0);
        video.filter(|video| *video > 0.0 && (all - video).abs() < 0.2).unwrap_or(all)
    }

    /// Whether a seek lands on the key frame before the time, and not just anywhere near it.
    pub(crate) fn has_index(&self) -> bool {
        !["mpeg", "mpegts", "mpegvideo"].contains(&self.info.container.as_str())
    }

    /// Whether its duration is stated, so that a shorter result means that data is missing.
    pub(crate) fn states_duration(&self) -> bool {
        ["avi", "matroska", "mov"].contains(&self.info.container.as_str())
    }
}

/// Whether more is missing of `expected` seconds than encoders and containers account for.
pub(crate) fn is_far_shorter(seconds: f64, expected: f64) -> bool {
    seconds < expected.mul_add(0.9, -1.0)
}

/// The options by which FFmpeg analyses so many bytes, however long they play; none for 0.
pub(super) fn window_options(bytes: u64) -> String {
    if bytes == 0 {
        return String::new();
    }
    format!("-probesize {bytes} -analyzeduration {}", DURATION_S_MAX * 1e6)
}

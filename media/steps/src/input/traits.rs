//! What a probe finds beside [`MediaInfo`], and only plans need. Pure.

use media_model::info::MediaInfo;
use media_package::PackageError;
use serde_json::Value;

use super::{
    json::{list, number, text},
    picture::PictureTraits,
};

/// The longest configuration of AAC that names its channels by a number.
const AAC_CONFIG_BYTES_MAX: f64 = 7.0;

/// No frame of a moving picture lasts more seconds.
const USUAL_FRAME_S_MAX: f64 = 0.5;

/// Peculiarities of a file, its first video and its first audio.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Traits {
    /// The seconds by which the video ends before the file; 0: unknown, or hardly any.
    pub(crate) video_shortfall: f64,
    /// The same of the audio track that ends first.
    pub(crate) audio_shortfall: f64,
    /// The seconds by which the video begins after the file.
    pub(crate) video_delay: f64,
    /// The same of the audio track that begins last.
    pub(crate) audio_delay: f64,
    pub(crate) frame_durations: FrameDurations,
    /// Whether audio packets are missing midway.
    pub(crate) has_audio_gaps: bool,
    /// Whether an AAC track changes its sample rate or its channels midway.
    pub(crate) has_changing_audio: bool,
    /// Whether FFmpeg would time audio packets by a sample rate that they do not all have.
    pub(crate) has_misleading_audio_times: bool,
    /// Whether the video changes its parameter sets midway, and with them perhaps its size.
    pub(crate) has_changing_video: bool,
    /// Whether a track pauses for so long that FFmpeg would take it for a jump of the clock.
    pub(crate) has_long_pause: bool,
    /// Whether it has audio, but none that FFmpeg can read.
    pub(crate) has_unreadable_audio: bool,
    /// The seconds that a file states which was cut off; otherwise 0.
    pub(crate) duration_before_cut: f64,
    /// The bytes that FFmpeg must analyse to know all streams; 0: no more than by default.
    pub(crate) window_bytes: u64,
    /// The number of audio streams, also of those that `info` leaves out.
    pub(crate) audio_streams: usize,
    /// The same of subtitles.
    pub(crate) subtitle_streams: usize,
    /// The number of chapters.
    pub(crate) chapters: usize,
    pub(crate) packaging: Packaging,
    /// Whether an audio track is AAC with a program configuration element, which browsers refuse.
    pub(crate) has_custom_channels: bool,
    pub(crate) picture: PictureTraits,
    pub(crate) timeline: Timeline,
}

/// Whether HLS and DASH can be made of a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Packaging {
    /// Also of other containers, of which the packager is not asked.
    #[default]
    Exact,
    /// Its tracks would begin or end at other times than FFmpeg gives them.
    Mistimed,
    Refused(PackageError),
}

/// How long frames of the video last, in seconds; 0: unknown. Rates in headers hide that a screen
/// recording stands still.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct FrameDurations {
    pub(crate) longest: f64,
    pub(crate) last: f64,
}

/// How the timestamps of packets become the times at which they are presented.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Timeline {
    #[default]
    Continuous,
    /// An editor has joined parts, by an edit list or with their own codec parameters. Only
    /// decoding follows that exactly.
    Edited,
    /// They jump, as in joined recordings, so that seeking by them is meaningless.
    Discontinuous,
}

impl Traits {
    /// Whether some frames are far apart. An encoder that reorders those has them decoded seconds
    /// before they are shown, and muxers and players go by the earlier times.
    pub(crate) fn has_distant_frames(&self) -> bool {
        self.picture.is_sparse || self.frame_durations.longest > USUAL_FRAME_S_MAX
    }

    /// Whether the video may be much shorter without the duration of its last frame.
    pub(crate) fn may_end_on_a_still(&self) -> bool {
        self.picture.is_sparse || self.frame_durations.last > 2.0 * USUAL_FRAME_S_MAX
    }

    /// From the report that gave `info`.
    pub(super) fn read(report: &Value, info: &MediaInfo) -> Self {
        let stream = |index: Option<u32>| {
            let is_it = |it: &&Value| index.is_some_and(|at| index_of(it) == u64::from(at));
            list(report, "/streams").iter().find(is_it).unwrap_or(&Value::Null)
        };
        let video = stream(info.video.first().map(|it| it.index));
        let is_unknown = |stream, key| matches!(text(stream, key), "" | "unknown" | "reserved");
        let is_custom = |audio| {
            is_unknown(audio, "/channel_layout")
                || number(audio, "/extradata_size") > AAC_CONFIG_BYTES_MAX
        };
        let surround = info.audio.iter().filter(|it| it.codec == "aac" && it.channels > 2);
        let count = |kind: &str| {
            list(report, "/streams").iter().filter(|it| text(it, "/codec_type") == kind).count()
        };
        Self {
            audio_streams: count("audio"),
            subtitle_streams: count("subtitle"),
            chapters: list(report, "/chapters").len(),
            has_custom_channels: surround.map(|it| stream(Some(it.index))).any(is_custom),
            picture: PictureTraits::read(video, list(report, "/frames").first()),
            ..Self::default()
        }
    }
}

fn index_of(stream: &Value) -> u64 {
    stream.get("index").and_then(Value::as_u64).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::Traits;
    use crate::input::report::{Symptoms, read};

    fn traits(container: &str, video: Value, audio: Value) -> Traits {
        let stream = |mut usual: Value, more: Value| {
            usual.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
            usual
        };
        let usual_video = json!({"index": 0, "codec_type": "video", "codec_name": "h264",
            "pix_fmt": "yuv420p", "width": 320, "height": 180});
        let usual_audio = json!({"index": 1, "codec_type": "audio", "codec_name": "aac",
            "sample_rate": "48000", "channels": 6, "channel_layout": "5.1"});
        let report = json!({"format": {"format_name": container, "duration": "100"},
            "streams": [stream(usual_video, video), stream(usual_audio, audio)]});
        read(report.to_string().as_bytes(), Symptoms::default()).unwrap().1
    }

    #[test]
    fn surround_aac_is_custom_unless_a_number_names_its_channels() {
        let is_custom = |audio| traits("mov", json!({}), audio).has_custom_channels;
        assert!(!is_custom(json!({"extradata_size": 5})));
        assert!(is_custom(json!({"extradata_size": 26})));
    }
}

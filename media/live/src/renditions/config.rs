//! The section `[media.renditions]`.

use std::num::NonZero;

use media_model::FieldError;
use serde::{Deserialize, Serialize};

const RUNGS_MAX: usize = 8;

/// The section `[media.renditions]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// Whether this node makes renditions of the streams that are sent to it.
    pub enabled: bool,
    /// The renditions, at most 8. A stream gets those that are smaller than it is.
    pub ladder: Vec<Rung>,
    /// The seconds for which renditions outlast their last request, from 15 to 3600.
    pub idle_s: u64,
    /// For how many streams this node makes renditions at once. 0 means one for every two
    /// processors.
    pub streams_max: usize,
}

/// One rendition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rung {
    /// The length of the short side in pixels, which also names the rendition. It is an even
    /// number from 64 to 2160.
    pub height: u32,
    /// The highest bit rate of the video, from 20 to 50000 kbit/s.
    pub bitrate_kbps: u32,
    /// The codec of the video: `h264`, which is the default, or `h265`, which needs an `ffmpeg`
    /// with libx265 and several times as much processor time.
    #[serde(default)]
    pub codec: RungCodec,
}

/// The video codec of a rendition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RungCodec {
    /// H.264 in the main profile.
    #[default]
    H264,
    /// H.265 (HEVC) in the main profile.
    H265,
}

impl Default for Config {
    fn default() -> Self {
        let ladder = [(720, 2_500), (480, 1_200), (360, 700)];
        let codec = RungCodec::H264;
        let ladder =
            ladder.map(|(height, bitrate_kbps)| Rung { height, bitrate_kbps, codec }).into();
        Self { enabled: true, ladder, idle_s: 30, streams_max: 0 }
    }
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        // A request for the first playlist may wait for 12 s.
        if !(15..=3_600).contains(&self.idle_s) {
            return Err(FieldError::new("idle_s", "must be from 15 to 3600"));
        }
        if self.ladder.len() > RUNGS_MAX {
            return Err(FieldError::new(
                "ladder",
                format_args!("has more than {RUNGS_MAX} entries"),
            ));
        }
        for (index, rung) in self.ladder.iter().enumerate() {
            let wrong = |key, cause| Err(FieldError::new(format!("ladder[{index}].{key}"), cause));
            if !(64..=2_160).contains(&rung.height) || rung.height % 2 == 1 {
                return wrong("height", "must be even, and from 64 to 2160");
            }
            if self.ladder.iter().take(index).any(|other| other.height == rung.height) {
                return wrong("height", "is there twice");
            }
            if !(20..=50_000).contains(&rung.bitrate_kbps) {
                return wrong("bitrate_kbps", "must be from 20 to 50000");
            }
        }
        Ok(())
    }

    pub(crate) fn places(&self) -> usize {
        let processors = || std::thread::available_parallelism().map_or(1, NonZero::get);
        if self.streams_max == 0 { (processors() / 2).max(1) } else { self.streams_max }
    }
}

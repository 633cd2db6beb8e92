//! Reads the log of `ffmpeg`: the values that `filters` print, and errors.

use std::collections::BTreeMap;

use crate::inspect::{
    Tracks,
    audio::Window,
    filters::{GAIN_DB, SHORT_SIDE_MAX},
    picture::Picture,
};

/// More values than any stage prints.
const VALUES_MAX: usize = 64;
/// The stages that measure a frame.
const STAGES: u8 = 4;
/// The mean response of the noise filter to noise with a standard deviation of 1.
const NOISE_GAIN: f64 = 4.79;
/// The longest error text that a finding repeats.
const ERROR_BYTES_MAX: usize = 120;
/// Errors that sound H.264 streams cause too, after a cut.
const HARMLESS: [&str; 4] = ["mmco", "SEI", "co located POCs", "number of reference frames"];

/// What a line completes.
#[derive(Debug, PartialEq)]
pub(crate) enum Entry {
    /// A frame is about to be measured. `is_first` after the filters were set up again.
    Frame {
        at: f64,
        size: [u32; 2],
        is_first: bool,
    },
    Picture(Picture),
    /// A window of audio is about to be measured.
    Samples {
        at: f64,
        seconds: f64,
        rate: u32,
        channels: u32,
    },
    Window(Window),
    /// The spectral flatness of about the last window, from 0 to 1.
    Flatness(f64),
    Error(Origin, String),
}

/// What reported an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    Video,
    Audio,
    Container,
}

#[derive(Debug, Default)]
pub(crate) struct LogReader {
    /// Those of the stages that have not ended, without `lavfi.`.
    values: BTreeMap<String, f64>,
    picture: Picture,
    stages: u8,
    samples: f64,
}

impl LogReader {
    /// Takes one of the [`records`] of a line.
    pub(crate) fn read(&mut self, line: &str, tracks: &Tracks) -> Option<Entry> {
        if let Some((key, value)) = line.strip_prefix("lavfi.").and_then(|it| it.split_once('=')) {
            if self.values.len() < VALUES_MAX {
                self.values.insert(key.into(), value.parse().unwrap_or(f64::NAN));
            }
            return None;
        }
        if let Some(stage) = line.strip_prefix("stage=") {
            return self.end_stage(stage);
        }
        if is_frame_info(line) {
            let is_audio = line.contains(" nb_samples:");
            return if is_audio { self.begin_window(line) } else { self.begin_frame(line) };
        }

        let (source, level, text) = split(line)?;
        match level {
            "info" if text.starts_with("concealing ") => error(source, text, tracks),
            "error" | "fatal" => error(source, text, tracks),
            _ => None,
        }
    }

    fn begin_frame(&mut self, text: &str) -> Option<Entry> {
        let (width, height) = field(text, " s:")?.split_once('x')?;
        let size = [width.parse().ok()?, height.parse().ok()?];
        let is_first = field(text, "n:")? == "0";
        (self.picture, self.stages) =
            (Picture { size: size.map(f64::from), ..Picture::default() }, 0);
        Some(Entry::Frame { at: time(text)?, size, is_first })
    }

    fn begin_window(&mut self, text: &str) -> Option<Entry> {
        let number = |key| field(text, key)?.parse::<u32>().ok().filter(|number| *number > 0);
        let (rate, channels) = (number(" rate:")?, number(" channels:")?);
        self.samples = number(" nb_samples:")?.into();
        Some(Entry::Samples {
            at: time(text)?,
            seconds: self.samples / f64::from(rate),
            rate,
            channels,
        })
    }

    fn end_stage(&mut self, stage: &str) -> Option<Entry> {
        // Newer versions of `ffmpeg` print audio and video from two threads.
        let is_audio = matches!(stage, "audio" | "spectrum");
        let is_own = |key: &String, _: &mut f64| key.starts_with('a') == is_audio;
        let values: BTreeMap<_, _> = self.values.extract_if(.., is_own).collect();
        let value = |key: &str| values.get(key).copied().unwrap_or(f64::NAN);
        let level = |key: &str| value(&format!("signalstats.{key}"));
        let picture = &mut self.picture;
        match stage {
            "audio" => {
                return Some(Entry::Window(Window {
                    level: value("astats.Overall.RMS_level") - GAIN_DB,
                    peak: value("astats.Overall.Peak_level"),
                    at_peak: 100.0 * value("astats.Overall.Peak_count") / self.samples,
                    phase: value("aphasemeter.phase"),
                }));
            }
            "spectrum" => return Some(Entry::Flatness(value("aspectralstats.1.flatness"))),
            // The place with most steps, less the mean of the other seven.
            "blocks" => picture.block_steps = (level("YMAX") - level("YAVG")) * 8.0 / 7.0 / 2.55,
            "levels" => {
                let spread = |plane| level(&format!("{plane}HIGH")) - level(&format!("{plane}LOW"));
                picture.spread = spread('Y').max(spread('U')).max(spread('V'));
                (picture.luma_min, picture.luma_max) = (level("YMIN"), level("YMAX"));
                (picture.luma_mean, picture.difference) = (level("YAVG"), level("YDIF"));
                picture.edge_width = value("blur");
                picture.inside_black = inside(picture.size, value);
            }
            "negative" => picture.inside_white = inside(picture.size, value),
            "noise" => picture.noise = level("YLOW") / NOISE_GAIN,
            _ => return None,
        }
        self.stages = self.stages.saturating_add(1);
        (self.stages == STAGES).then(|| Entry::Picture(self.picture.clone()))
    }
}

/// Cuts a line before each value, stage and description of a frame.
///
/// From version 7 on, `ffmpeg` filters audio and video in two threads. It writes a line of its log
/// in several pieces, between which the other thread may write, with or without a source and level.
pub(crate) fn records(line: &str) -> Vec<&str> {
    let begins_record = |text: &str| {
        text.starts_with("lavfi.") || text.starts_with("stage=") || is_frame_info(text)
    };

    let mut records = Vec::new();
    let mut rest = line;
    for (at, _) in line.char_indices().rev() {
        let (before, record) = rest.split_at(at);
        if at == 0 || begins_record(record) {
            records.push(record);
            rest = before;
        }
    }
    records.reverse();
    records
}

/// Whether a text begins as that of `showinfo` and `ashowinfo` does: `n:   8 pts:`.
fn is_frame_info(text: &str) -> bool {
    text.strip_prefix("n:").is_some_and(|rest| {
        rest.trim_start()
            .trim_start_matches(|digit: char| digit.is_ascii_digit())
            .starts_with(" pts:")
    })
}

/// Source, level and text of a line such as `[h264 @ 0x55d0] [error] no frame!`.
fn split(line: &str) -> Option<(&str, &str, &str)> {
    let mut rest = line;
    loop {
        let (tag, text) = rest.strip_prefix('[')?.split_once("] ")?;
        if !tag.contains(" @ ") {
            return Some((line.strip_suffix(rest)?, tag, text));
        }
        rest = text;
    }
}

/// The text of a line that reports an error.
pub(crate) fn error_text(line: &str) -> Option<&str> {
    let (_, level, text) = split(line)?;
    matches!(level, "error" | "fatal" | "panic").then_some(text)
}

fn error(source: &str, text: &str, tracks: &Tracks) -> Option<Entry> {
    let names = || source.split('[').filter_map(|tag| Some(tag.split_once(" @ ")?.0));
    let is_of = |index: u32, codec: &str| {
        let decoder = if codec == "av1" { "dav1d" } else { codec };
        names().any(|name| name.contains(codec) || name.contains(decoder))
            || text.starts_with(&format!("Error while decoding stream #0:{index}:"))
    };
    // A demuxer is `matroska,webm`, and in the newest versions `in#0/matroska,webm`.
    let is_demuxer = |name: &str| name.split([',', '/']).any(|name| name == tracks.container);

    // An error whose text another thread has cut off may be a harmless one.
    let origin = if text.is_empty() || HARMLESS.iter().any(|words| text.contains(words)) {
        return None;
    } else if tracks.video.as_ref().is_some_and(|video| is_of(video.index, &video.codec)) {
        Origin::Video
    } else if tracks.audio.as_ref().is_some_and(|audio| is_of(audio.index, &audio.codec)) {
        Origin::Audio
    } else if names().any(is_demuxer) {
        Origin::Container
    } else {
        return None;
    };
    Some(Entry::Error(origin, text.split_at(text.floor_char_boundary(ERROR_BYTES_MAX)).0.into()))
}

/// The word after `key`.
fn field<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    text.split_once(key)?.1.split_whitespace().next()
}

/// `pts_time` has six digits only, so `pts` is read, which counts milliseconds.
fn time(text: &str) -> Option<f64> {
    let ms: f64 = field(text, " pts:")?.parse().ok()?;
    ms.is_finite().then_some(ms / 1_000.0)
}

/// The box of `cropdetect`, as shares of the scaled frame.
fn inside([width, height]: [f64; 2], value: impl Fn(&str) -> f64) -> [f64; 4] {
    let factor = (SHORT_SIDE_MAX / width.min(height)).min(1.0);
    let [width, height] =
        [width, height].map(|side| (2.0 * (side * factor / 2.0).trunc()).max(16.0));
    let edge = |key, past: f64, side: f64| (value(&format!("cropdetect.{key}")) + past) / side;
    [
        edge("x1", 0.0, width),
        edge("y1", 0.0, height),
        edge("x2", 1.0, width),
        edge("y2", 1.0, height),
    ]
    .map(|share| share.clamp(0.0, 1.0))
}

#[cfg(test)]
mod tests {
    use super::records;

    #[test]
    fn what_two_threads_have_written_into_one_line_is_taken_apart() {
        let pieces = [
            "[Parsed_ashowinfo_3 @ 0x2] [info] ",
            "n:9 pts:3900 channels:2 rate:48000 nb_samples:12000 plane_checksums: [ ",
            "n:   8 pts:   4000 pts_time:4 duration:     40 duration_time:0.04 s:320x180 \u{e4} ",
            "lavfi.signalstats.YMIN=16",
        ];
        assert_eq!(records(&pieces.concat()), pieces);
        assert_eq!(records("[info] stage=noise"), ["[info] ", "stage=noise"]);
        assert_eq!(records("stage=audio"), ["stage=audio"]);
        assert!(records("").is_empty());
    }
}

//! The audio tracks behind the first, such as dubbed languages and commentaries.

use media_model::{
    info::AudioStream,
    language::{mp4_language_code, track_language_tag},
    step::{AudioCodec, AudioEncoding, Container},
};

use super::{
    assembly::NO_METADATA,
    audio::AudioPlan,
    command::FfmpegCommand,
    container::Format,
    part::{Part, limit},
    sound::AudioCorrection,
};
use crate::input::Source;

/// An audio track behind the first.
#[derive(Clone, Debug)]
pub(crate) struct FurtherAudio {
    pub(crate) stream: AudioStream,
    pub(crate) correction: AudioCorrection,
}

impl FurtherAudio {
    /// Whether browsers have its codec.
    pub(crate) fn is_aac(&self) -> bool {
        self.stream.codec == "aac"
    }

    /// Its encoder.
    pub(crate) fn plan(&self, encoding: &AudioEncoding) -> AudioPlan {
        AudioPlan::new(encoding, AudioCodec::Aac, &self.stream, Container::Mp4)
    }

    /// Adds an output that holds only this track to a command whose first input is `source`.
    pub(crate) fn write_rendition(
        &self,
        command: &mut FfmpegCommand,
        source: &Source,
        encoding: &AudioEncoding,
        file: &str,
    ) {
        self.encode(command, source, encoding, 0);
        let seconds = limit(&Part::whole(source));
        let muxer = Format::of(Container::Mp4).muxer;
        command.output(format_args!("{NO_METADATA} -t {seconds:.6} {muxer} {file}"));
    }

    /// Encodes it as the audio track at `position` of the current output. Players stall where the
    /// chosen track has no samples, so silence fills it to the length of the file.
    fn encode(
        &self,
        command: &mut FfmpegCommand,
        source: &Source,
        encoding: &AudioEncoding,
        position: usize,
    ) {
        let mut alone = source.clone();
        alone.info.audio = vec![self.stream.clone()];
        let plan = self.plan(encoding);
        let mut filters = alone.audio_gap_filters();
        if self.correction != AudioCorrection::default() {
            filters = format!("{filters},{}", self.correction.filters(&plan));
        }
        let filters = format!("atrim=start=0,{filters},apad,atrim=end={:.6}", source.duration());

        // A graph of its own, which does not start over when another track changes its format.
        let AudioPlan { sample_rate, channels, .. } = plan;
        let kbps = encoding.bitrate_kbps.unwrap_or(64 * channels);
        command.output(format_args!(
            "-map 0:{} -filter:a:{position} {filters} -c:a:{position} aac -b:a:{position} {kbps}k \
             -ar:a:{position} {sample_rate} -ac:a:{position} {channels}",
            self.stream.index
        ));
    }
}

/// Adds the further tracks to an MP4 that a command makes of all of `source`, its first input, and
/// gives every track its language. `may_copy`: no track has a fault that only encoding mends.
pub(crate) fn add_to_mp4(
    command: &mut FfmpegCommand,
    source: &Source,
    further: &[FurtherAudio],
    may_copy: bool,
) {
    for (position, track) in (1..).zip(further) {
        if may_copy && track.is_aac() {
            command.output(format_args!("-map 0:{} -c:a:{position} copy", track.stream.index));
        } else {
            track.encode(command, source, &AudioEncoding::default(), position);
        }
    }

    for (position, stream) in all_streams(source, further).enumerate() {
        // Some players mix all tracks that are enabled.
        let disposition = if position == 0 { "default" } else { "0" };
        command.output(format_args!("-disposition:a:{position} {disposition}"));
        if let Some(code) = mp4_language_code(&stream.language) {
            command.output(format_args!("-metadata:s:a:{position} language={code}"));
        }
    }
}

/// Gives the audio tracks of FFmpeg's MPD their languages and roles.
pub(crate) fn label_in_dash(
    command: &mut FfmpegCommand,
    source: &Source,
    further: &[FurtherAudio],
) {
    for (position, stream) in all_streams(source, further).enumerate() {
        if let Some(tag) = track_language_tag(&stream.language) {
            command.output(format_args!("-metadata:s:a:{position} language={tag}"));
        }
        if !further.is_empty() {
            let role = if position == 0 { "main" } else { "alternate" };
            command.output(format_args!("-metadata:s:a:{position} role={role}"));
        }
    }
}

/// The first audio, and then the further tracks.
pub(crate) fn all_streams<'a>(
    source: &'a Source,
    further: &'a [FurtherAudio],
) -> impl Iterator<Item = &'a AudioStream> {
    source.audio().into_iter().chain(further.iter().map(|track| &track.stream))
}

/// The file of the further track at `index` among the renditions.
pub(crate) fn further_audio_file(index: usize) -> String {
    format!("audio-{}.m4a", index + 2)
}

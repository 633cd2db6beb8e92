//! How audio is encoded.

use media_model::{
    info::AudioStream,
    step::{AudioCodec, AudioEncoding, Container},
};

use super::command::{Chain, FfmpegCommand};

/// The sample rates of a codec in a container, the usual one first.
pub(crate) const fn sample_rates(codec: AudioCodec, container: Container) -> &'static [u32] {
    const ALL: &[u32] = &[
        48_000, 44_100, 8_000, 11_025, 12_000, 16_000, 22_050, 24_000, 32_000, 64_000, 88_200,
        96_000, 176_400, 192_000,
    ];
    match (codec, container) {
        (AudioCodec::Mp3, Container::Flv) => &[44_100, 22_050, 11_025],
        (AudioCodec::Mp3 | AudioCodec::Vorbis, _) => ALL.split_at(9).0,
        (AudioCodec::Opus, _) => &[48_000, 8_000, 12_000, 16_000, 24_000],
        (AudioCodec::Ac3, _) => &[48_000, 44_100, 32_000],
        (AudioCodec::Aac, _) => ALL.split_at(12).0,
        (AudioCodec::Flac | AudioCodec::Pcm | AudioCodec::Copy, _) => ALL,
    }
}

/// The most channels of a codec.
pub(crate) const fn channels_max(codec: AudioCodec) -> u32 {
    match codec {
        AudioCodec::Mp3 => 2,
        AudioCodec::Ac3 => 6,
        _ => 8,
    }
}

/// An encoder and what it is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AudioPlan {
    pub(crate) codec: AudioCodec,
    pub(crate) sample_rate: u32,
    pub(crate) channels: u32,
    bitrate_kbps: Option<u32>,
}

impl AudioPlan {
    /// Lossy codecs get stereo at most, unless the channels are given.
    pub(crate) fn new(
        encoding: &AudioEncoding,
        codec: AudioCodec,
        stream: &AudioStream,
        container: Container,
    ) -> Self {
        let rates = sample_rates(codec, container);
        let rate = rates.iter().find(|rate| **rate == stream.sample_rate).or_else(|| rates.first());
        let keeps_channels = matches!(codec, AudioCodec::Flac | AudioCodec::Pcm | AudioCodec::Ac3);
        let channels = stream.channels.min(if keeps_channels { channels_max(codec) } else { 2 });
        Self {
            codec,
            sample_rate: encoding.sample_rate.or_else(|| rate.copied()).unwrap_or(48_000),
            channels: encoding.channels.unwrap_or(channels),
            bitrate_kbps: encoding.bitrate_kbps,
        }
    }

    /// Brings audio to its rate and channels.
    pub(crate) fn resample(&self, audio: Chain) -> Chain {
        audio.then(self.format())
    }

    /// The filter that does so.
    pub(crate) fn format(&self) -> String {
        format!("aformat=r={}:cl={}", self.sample_rate, layout(self.channels))
    }

    pub(crate) fn silence(&self) -> Chain {
        Chain::generated(format_args!(
            "anullsrc=r={}:cl={}",
            self.sample_rate,
            layout(self.channels)
        ))
        .into_audio()
    }

    /// Gives `audio` to this encoder in the current output.
    pub(crate) fn encode(&self, command: &mut FfmpegCommand, audio: Chain) {
        let kbps = self.bitrate_kbps.unwrap_or(64 * self.channels);
        command.map(audio);
        // The muxer holds all video until late audio begins. The worker's memory bounds that.
        command.output("-max_muxing_queue_size 1000000");
        command.output(match self.codec {
            AudioCodec::Aac | AudioCodec::Copy => format!("-c:a aac -b:a {kbps}k"),
            AudioCodec::Mp3 => format!("-c:a libmp3lame -b:a {kbps}k"),
            AudioCodec::Opus => format!("-c:a libopus -b:a {}k", kbps.min(256 * self.channels)),
            AudioCodec::Vorbis if self.bitrate_kbps.is_none() => "-c:a libvorbis -q:a 4".into(),
            AudioCodec::Vorbis => format!("-c:a libvorbis -b:a {kbps}k"),
            AudioCodec::Ac3 => format!("-c:a ac3 -b:a {}k", kbps.clamp(32 * self.channels, 640)),
            AudioCodec::Flac => "-c:a flac".into(),
            AudioCodec::Pcm => "-c:a pcm_s16le".into(),
        });
    }
}

const fn layout(channels: u32) -> &'static str {
    match channels {
        0 | 1 => "mono",
        2 => "stereo",
        3 => "3.0",
        4 => "quad",
        5 => "5.0",
        6 => "5.1",
        7 => "6.1",
        _ => "7.1",
    }
}

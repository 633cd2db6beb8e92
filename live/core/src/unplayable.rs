//! What an output passes on, although its players will not show it or play it as it is meant.

use proto::media::MediaKind;

use crate::{
    aac::AudioSpecificConfig,
    gop_cache::GopChunk,
    media::{AudioCodec, AudioConfig, Unit, VideoCodec},
    mp4::Tracks,
    orientation::Orientation,
};

/// The players at the end of an output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Players {
    /// Those of HLS.
    Hls,
    /// Those of FLV and RTMP, and other servers.
    Flv {
        /// Whether the peer has declared that it takes VP8.
        knows_vp8: bool,
    },
}

/// What players cannot cope with. Its message follows the name of the output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unplayable {
    /// FLV and MP4 have a name for it, but players have no decoder behind that.
    #[error("gives players no picture: the video is VP8; publish H.264")]
    Vp8,
    /// FLV has no matrix, and few players read the SEI.
    #[error(
        "shows the picture on its side or mirrored in most players: the video only declares how \
         it is turned; have the encoder turn the pixels"
    )]
    Turned,
    /// Main, scalable sample rate, or long term prediction.
    #[error("gives browsers and phones no audio: they lack this profile of AAC; publish AAC-LC")]
    AacProfile,
}

/// A change of the tracks in HLS. Browsers cannot add or drop a track of what they play.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TrackChange {
    /// Nothing could stand in for the video.
    #[error("the video has paused")]
    VideoLeft,
    /// No silence could stand in for the audio.
    #[error("the audio has paused")]
    AudioLeft,
    /// Earlier segments lack a track.
    #[error("a track has begun after the other")]
    Joined,
}

impl TrackChange {
    /// `None`: both have the same kinds of tracks.
    pub(crate) const fn between(before: &Tracks, after: &Tracks) -> Option<Self> {
        let video = (before.video.is_some(), after.video.is_some());
        let audio = (before.audio.is_some(), after.audio.is_some());
        match (video, audio) {
            ((true, false), _) => Some(Self::VideoLeft),
            (_, (true, false)) => Some(Self::AudioLeft),
            ((false, true), _) | (_, (false, true)) => Some(Self::Joined),
            _ => None,
        }
    }
}

impl Players {
    /// What is wrong for them with the GOP that begins with this chunk.
    #[must_use]
    pub fn judge(self, start: &GopChunk) -> Option<Unplayable> {
        let tracks = start.tracks();
        let codec = tracks.video.as_ref().map(|video| video.codec);
        if codec == Some(VideoCodec::Vp8) && self != (Self::Flv { knows_vp8: true }) {
            return Some(Unplayable::Vp8);
        }
        match self {
            Self::Hls => {
                tracks.audio.as_deref().is_some_and(is_rare_aac).then_some(Unplayable::AacProfile)
            }
            Self::Flv { .. } => is_turned(codec?, start.units()).then_some(Unplayable::Turned),
        }
    }
}

fn is_rare_aac(config: &AudioConfig) -> bool {
    config.codec == AudioCodec::Aac
        && AudioSpecificConfig::read(&config.record)
            .is_some_and(|specific| matches!(specific.object_type, 1 | 3 | 4))
}

fn is_turned(codec: VideoCodec, units: &[Unit]) -> bool {
    let first = units.iter().find_map(|unit| match unit {
        Unit::Frame(frame) if frame.kind == MediaKind::Video => Some(frame),
        Unit::Frame(_) | Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => None,
    });
    let declared = first.and_then(|frame| Orientation::declared_in(codec, &frame.data));
    declared.is_some_and(|orientation| orientation != Orientation::UPRIGHT)
}

//! Removal of unknown enum values, which binary protobuf can carry but the JSON encoder cannot.

use livekit_protocol as pb;

/// A participant without unknown numbers.
#[must_use]
pub fn participant(mut info: pb::ParticipantInfo) -> pb::ParticipantInfo {
    info.capabilities.retain(|n| pb::client_info::Capability::try_from(*n).is_ok());
    info.tracks = info.tracks.into_iter().map(track).collect();
    info
}

/// A track without unknown numbers.
#[must_use]
pub fn track(mut info: pb::TrackInfo) -> pb::TrackInfo {
    info.audio_features.retain(|n| pb::AudioTrackFeature::try_from(*n).is_ok());
    info.packet_trailer_features.retain(|n| pb::PacketTrailerFeature::try_from(*n).is_ok());
    if pb::encryption::Type::try_from(info.encryption).is_err() {
        info.encryption = pb::encryption::Type::Custom.into();
    }
    info
}

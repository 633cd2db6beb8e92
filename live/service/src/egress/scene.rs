//! The part of a room's scene that an egress takes, and the channels of its audio tracks.

use live_core::mix::Channel;
use proto::{
    egress::{AudioMixing, Selection},
    media::{MediaKind, Source, TrackInfo},
};
use rooms_control::Scene;

/// Leaves only the selected tracks, and their participants.
pub(super) fn select(scene: &mut Scene, selection: &Selection) {
    let Scene { members, tracks, sids, .. } = scene;
    tracks.retain(|key, track| {
        sids.get(key).is_some_and(|sid| selection.takes(&track.identity, sid, track.source))
    });
    members.retain(|identity, _| tracks.values().any(|track| track.identity == *identity));

    // A passthrough looks for its track by source, which a publisher need not name.
    if matches!(selection, Selection::Track(_)) {
        for track in tracks.values_mut() {
            track.source = match track.kind {
                MediaKind::Audio => Source::Microphone,
                MediaKind::Video => Source::Camera,
            };
        }
    }
}

/// Gives audio tracks their channels as they come.
#[derive(Debug)]
pub(super) struct Channels {
    mixing: AudioMixing,
    was_left: bool,
}

impl Channels {
    pub(super) const fn new(mixing: AudioMixing) -> Self {
        Self { mixing, was_left: false }
    }

    /// The channel of a new track, unless it is heard on both.
    pub(super) fn assign(&mut self, scene: &Scene, track: &TrackInfo) -> Option<Channel> {
        self.was_left = match (self.mixing, track.kind) {
            (AudioMixing::Together, _) | (_, MediaKind::Video) => return None,
            (AudioMixing::AgentsLeft, MediaKind::Audio) => scene.agents.contains(&track.identity),
            (AudioMixing::Alternate, MediaKind::Audio) => !self.was_left,
        };
        Some(if self.was_left { Channel::Left } else { Channel::Right })
    }
}

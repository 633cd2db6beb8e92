//! The tracks of one connection: those it publishes, and the sections of those it receives.

use proto::{
    id::TrackKey,
    media::{Codec, MediaKind, PlayoutDelay},
};

use super::{connection::Connection, downlink::SectionTrack, uplink::Binding};

impl Connection {
    /// Binds what arrives on a section to a track.
    pub(crate) fn bind(&mut self, binding: Binding) {
        self.uplink.bind(binding);
    }

    /// How many tracks are bound.
    pub(crate) fn bindings(&self) -> usize {
        self.uplink.bindings.len()
    }

    /// Tracks that are published here.
    pub(crate) fn published(&self) -> Vec<TrackKey> {
        self.uplink.bindings.iter().map(|binding| binding.track).collect()
    }

    /// What arrives for a track is dropped from here on.
    pub(crate) fn unbind(&mut self, track: TrackKey) {
        self.uplink.unbind(track);
    }

    /// Puts a track into a section, see [`super::downlink::Downlink::assign`].
    pub(crate) fn assign(&mut self, kind: MediaKind, occupant: SectionTrack, grow: bool) -> bool {
        self.downlink.assign(kind, occupant, grow)
    }

    /// See [`super::downlink::Downlink::is_withdrawing`].
    pub(crate) fn is_withdrawing(&self, track: TrackKey) -> bool {
        self.downlink.is_withdrawing(track)
    }

    /// Takes a track out of its section.
    pub(crate) fn release(&mut self, track: TrackKey) {
        self.downlink.release(track);
    }

    /// The section a track can be sent on, when the client knows of it.
    pub(crate) fn ready(&self, track: TrackKey) -> Option<usize> {
        let open = self.link.up && !self.is_offering();
        if open { self.downlink.ready(track) } else { None }
    }

    /// Bounds the playout delay of all video that the client receives.
    pub(crate) fn bound_playout_delay(&mut self, bounds: Option<PlayoutDelay>) {
        self.session.outbound.bound_playout_delay(bounds);
    }

    /// Leaves packet trailers on the video that the client receives.
    pub(crate) const fn keep_packet_trailers(&mut self) {
        self.downlink.keeps_trailers = true;
    }

    /// Puts encrypted tracks only into sections that have carried no other.
    pub(crate) const fn avoid_used_sections(&mut self) {
        self.downlink.avoids_used = true;
    }

    /// Whether the client is known to lack the codec of a track.
    pub(crate) fn lacks(&self, track: TrackKey, codec: Codec) -> bool {
        self.downlink.lacks(track, codec)
    }
}

//! The connection quality of publishers, for their new subscribers. Shards report only changes, so
//! a latecomer would otherwise never learn of a steady connection.

use std::collections::BTreeSet;

use proto::{
    id::{ParticipantSid, TrackSid},
    media::ConnectionQuality,
};
use rooms_signal::node_api::SessionEvent;

use super::{Control, Track, session::Activation};

impl Control {
    /// The latest quality and score of a track's publisher, on whichever node it is.
    pub(super) fn publisher_quality(&self, track: &Track) -> Option<(ConnectionQuality, f32)> {
        let publisher = self.sessions.get(&track.publisher);
        publisher.map_or(track.remote_quality, |session| session.uplink.quality)
    }

    /// Keeps what a remote track's origin says of its publisher. The first report comes after the
    /// first subscriptions, which are therefore due again.
    pub(super) fn set_remote_quality(
        &mut self,
        sid: &TrackSid,
        quality: ConnectionQuality,
        score: f32,
    ) {
        let Some(key) = self.index.keys.get(sid) else { return };
        let Some(track) = self.index.tracks.get_mut(key) else { return };
        if track.remote_quality.replace((quality, score)).is_some() {
            return;
        }

        let room = track.room.clone();
        let publisher = track.publisher.clone();
        for subscriber in self.local_audience(&room, &publisher) {
            if let Some(session) = self.sessions.get_mut(&subscriber)
                && session.downlink.tracks.contains(sid)
            {
                session.downlink.qualities_due.insert(sid.clone());
            }
        }
    }

    /// Sends each session one event for all its new subscriptions: one for each track could
    /// overflow its queue when it joins a large room.
    pub(super) fn send_due_qualities(&mut self) {
        // SDKs drop the quality of a participant whom they do not know yet, as during their join.
        let due: Vec<(ParticipantSid, BTreeSet<TrackSid>)> = self
            .sessions
            .values_mut()
            .filter(|session| session.activation == Activation::Active)
            .filter(|session| !session.downlink.qualities_due.is_empty())
            .map(|session| {
                (session.sid.clone(), std::mem::take(&mut session.downlink.qualities_due))
            })
            .collect();

        let audience = due.len();
        for (subscriber, tracks) in due {
            let qualities = self.publisher_qualities(&tracks);
            if !qualities.is_empty() {
                self.notify_paced(&subscriber, SessionEvent::Quality(qualities), audience);
            }
        }
    }

    /// One entry for each publisher of `tracks` that has been measured.
    fn publisher_qualities(
        &self,
        tracks: &BTreeSet<TrackSid>,
    ) -> Vec<(ParticipantSid, ConnectionQuality, f32)> {
        let mut qualities: Vec<(ParticipantSid, ConnectionQuality, f32)> = Vec::new();
        for sid in tracks {
            if let Some(key) = self.index.keys.get(sid)
                && let Some(track) = self.index.tracks.get(key)
                && let Some((quality, score)) = self.publisher_quality(track)
                && qualities.iter().all(|(listed, _, _)| *listed != track.publisher)
            {
                qualities.push((track.publisher.clone(), quality, score));
            }
        }
        qualities
    }
}

//! What happens when a client is to receive more than [`SUBSCRIPTIONS_MAX`] tracks: the further
//! tracks wait, the client is told of each, and they arrive as other subscriptions end.

use std::collections::BTreeSet;

use proto::{
    error::ErrorCode,
    id::{ParticipantSid, TrackSid},
    media::SUBSCRIPTIONS_MAX,
};
use rooms_signal::node_api::{NodeError, SessionEvent};

use super::Control;

/// Waiting tracks that one client is told of in a tick. All at once would overflow its queue.
const REPORTS_PER_TICK_MAX: usize = 32;

/// The tracks that a session should receive, and for which it has no room. They are tracks of its
/// room, whose own limits bound these sets.
#[derive(Debug, Default)]
pub(crate) struct WaitingTracks {
    all: BTreeSet<TrackSid>,
    /// Those that the client has not been told of yet.
    unreported: BTreeSet<TrackSid>,
}

impl WaitingTracks {
    pub(crate) fn remove(&mut self, track: &TrackSid) {
        self.all.remove(track);
        self.unreported.remove(track);
    }
}

impl Control {
    /// Lets a track wait if the session is at its limit. Returns whether it waits.
    pub(super) fn wait_if_full(&mut self, subscriber: &ParticipantSid, track: &TrackSid) -> bool {
        let Some(session) = self.sessions.get_mut(subscriber) else { return false };
        let waiting = &mut session.downlink.waiting;
        if session.downlink.tracks.len() < SUBSCRIPTIONS_MAX {
            waiting.remove(track);
            return false;
        }

        if waiting.all.is_empty() {
            tracing::warn!(
                room = %session.room,
                identity = %session.identity,
                limit = SUBSCRIPTIONS_MAX,
                "a participant has reached the limit of subscriptions; further tracks wait"
            );
        }
        if waiting.all.insert(track.clone()) {
            waiting.unreported.insert(track.clone());
        }
        true
    }

    /// Gives free places to waiting tracks, and tells the clients of those that still wait.
    pub(super) fn serve_waiting_tracks(&mut self) {
        let limited = self.sessions.values().filter(|one| !one.downlink.waiting.all.is_empty());
        let limited: Vec<ParticipantSid> = limited.map(|session| session.sid.clone()).collect();
        for subscriber in limited {
            while let Some(track) = self.take_track_for_free_place(&subscriber) {
                self.reconcile_subscription(&subscriber, &track);
            }
            self.report_waiting_tracks(&subscriber);
        }
    }

    fn take_track_for_free_place(&mut self, subscriber: &ParticipantSid) -> Option<TrackSid> {
        let downlink = &mut self.sessions.get_mut(subscriber)?.downlink;
        if downlink.tracks.len() >= SUBSCRIPTIONS_MAX {
            return None;
        }
        let track = downlink.waiting.all.first()?.clone();
        downlink.waiting.remove(&track);
        Some(track)
    }

    fn report_waiting_tracks(&mut self, subscriber: &ParticipantSid) {
        for _ in 0..REPORTS_PER_TICK_MAX {
            let session = self.sessions.get_mut(subscriber);
            let next = session.and_then(|session| session.downlink.waiting.unreported.pop_first());
            let Some(track) = next else { return };
            let refusal = NodeError::from(ErrorCode::TooManyTracks);
            self.notify(subscriber, SessionEvent::SubscriptionRefused { track, refusal });
        }
    }
}

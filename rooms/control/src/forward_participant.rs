//! Forwarded participants, which `state_rooms` shows in further rooms under the same sids.
//!
//! The media plane knows nothing of them. A track has one key on a node and belongs to its source
//! room, and the sessions of every room subscribe to that key. So it crosses a link only once.

use std::collections::BTreeSet;

use proto::{
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    room::{RoomCommand, RoomEvent, command::RoomAction, event::EventKind},
};
use rooms_signal::node_api::{AdminAnswer, Reply};

use super::{Continuation, Control, calls::PendingAnswer};
use crate::mint;

impl Control {
    pub(super) fn forward_participant(
        &self,
        source: RoomName,
        identity: Identity,
        destination: RoomName,
        reply: Reply<AdminAnswer>,
    ) {
        // The log decides everything else: this node may not have applied the join yet.
        let state = self.log.state();
        if let Some(original) = state.rooms.participant(&source, &identity)
            && let Err(reject) = state.rooms.may_forward(&original.sid, &destination)
        {
            metrics::counter!("stoa_participant_forwards_refused_total").increment(1);
            let _ = reply.send(Err(reject.into()));
            return;
        }

        let settings = self.room_policy.get().defaults.clone();
        let action = RoomAction::Forward { source, identity, room_sid: mint::room_sid(), settings };
        let then = Continuation::Call { then: PendingAnswer::Done, reply };
        self.submit_opening(RoomCommand { room: destination, action }, then);
    }

    /// Acts on what a command did in one room. A forwarded participant's events change what the
    /// room's sessions see and receive. Its own session and its media follow the source room.
    pub(super) fn on_changes(&mut self, events: Vec<RoomEvent>, is_remote: bool) {
        self.unbind_tracks_of_moved(&events);
        let forwarded = forwarded_identities(&events);
        for event in events {
            if is_about_forwarded(&event.kind, &forwarded) {
                self.on_forwarded_event(event);
            } else {
                self.on_event(event, is_remote);
            }
        }
    }

    fn on_forwarded_event(&mut self, RoomEvent { room, kind }: RoomEvent) {
        self.taps.touch(&room);
        match kind {
            EventKind::ParticipantJoined(who) | EventKind::ParticipantChanged(who) => {
                self.show_participant(&room, who);
            }
            EventKind::ParticipantLeft(gone, reason) => {
                self.note_departure(&room, &gone, reason);
                self.notifications.left(&room, gone, reason);
            }
            EventKind::TrackPublished(_, track) => self.on_track_forwarded(&room, &track.sid),
            EventKind::TrackUnpublished(_, track) => self.on_track_withdrawn(&room, &track.sid),
            _ => {}
        }
    }

    fn on_track_forwarded(&mut self, room: &RoomName, sid: &TrackSid) {
        // Subscribers are told at once that it speaks, and ignore a speaker whom they do not know.
        let track = self.index.keys.get(sid).and_then(|key| self.index.tracks.get(key));
        if track.is_some_and(|track| track.speaking.is_some()) {
            self.flush_roster(room);
        }

        for subscriber in self.local(room) {
            self.reconcile_subscription(&subscriber, sid);
        }
    }

    fn on_track_withdrawn(&mut self, room: &RoomName, sid: &TrackSid) {
        // A later command may have forwarded it again.
        if self.rooms().track(room, sid).is_some() {
            return;
        }

        for subscriber in self.local(room) {
            self.reconcile_subscription(&subscriber, sid);
            if let Some(session) = self.sessions.get_mut(&subscriber) {
                session.downlink.views.remove(sid);
            }
        }
        let key = self.index.keys.get(sid);
        if let Some(track) = key.and_then(|key| self.index.tracks.get_mut(key)) {
            track.destinations.remove(room);
        }
    }

    /// The local sessions of every room that shows a participant of `room`.
    pub(super) fn local_audience(
        &self,
        room: &RoomName,
        publisher: &ParticipantSid,
    ) -> Vec<ParticipantSid> {
        let rooms = self.rooms().rooms_of(room, publisher);
        let sessions = rooms.filter_map(|room| self.index.rooms.get(room));
        sessions.flat_map(|sessions| sessions.values().cloned()).collect()
    }
}

/// A track's event names only an identity, but an event with its whole participant follows. The
/// state cannot tell instead, since the participant may have left.
fn forwarded_identities(events: &[RoomEvent]) -> BTreeSet<Identity> {
    let forwarded = events.iter().filter_map(|event| match &event.kind {
        EventKind::ParticipantChanged(who) | EventKind::ParticipantLeft(who, _) => {
            who.kind.is_forwarded().then(|| who.identity.clone())
        }
        _ => None,
    });
    forwarded.collect()
}

fn is_about_forwarded(event: &EventKind, forwarded: &BTreeSet<Identity>) -> bool {
    match event {
        EventKind::ParticipantJoined(who)
        | EventKind::ParticipantChanged(who)
        | EventKind::ParticipantMigrated(who, _)
        | EventKind::ParticipantLeft(who, _) => who.kind.is_forwarded(),
        EventKind::TrackPublished(owner, _)
        | EventKind::TrackChanged(owner, _)
        | EventKind::TrackUnpublished(owner, _) => forwarded.contains(owner),
        _ => false,
    }
}

//! Notification fan-out to sessions, coalesced per applied batch: three changes of a participant
//! give one update.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use proto::{
    grant::Permission,
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    room::{LeaveReason, Participant, Room},
    time::LogTime,
};
use rooms_signal::{
    livekit::data,
    node_api::{JoinedSession, RosterEntry, RosterUpdate, SessionEvent, Speaker},
};

use super::{
    Control,
    other_nodes::DataMessage,
    roster_feed::{RosterFeed, SMALL_ROOM_SESSIONS_MAX},
    track_timeout::as_seen,
};

/// Pending notifications.
#[derive(Debug, Default)]
pub(super) struct Notifications {
    /// The rosters of the rooms with local sessions.
    feeds: BTreeMap<RoomName, RosterFeed>,
    /// The feeds that have changed since the last flush.
    changed_feeds: BTreeSet<RoomName>,
    /// Changed participants as they see themselves. They hear of it at once in any room.
    own: BTreeMap<ParticipantSid, Participant>,
    rooms: BTreeMap<RoomName, Room>,
    permissions: HashMap<ParticipantSid, Permission>,
    simulated: Vec<(RoomName, LogTime)>,
    /// Tracks that have timed out, or whose node is unreachable.
    pub(super) silent: BTreeSet<TrackSid>,
    /// Sessions whose queue overflowed.
    pub(super) stuck: BTreeSet<ParticipantSid>,
    /// Subscriptions served by this node, kept as a running count.
    pub(super) subscriptions: usize,
}

impl Notifications {
    pub(super) fn participant(&mut self, room: &RoomName, participant: Participant) {
        // A forwarded participant has the sid of its session, but other permissions.
        if !participant.kind.is_forwarded() {
            let entry = self.permissions.entry(participant.sid.clone());
            entry.or_insert_with(|| participant.permission.clone());
            self.own.insert(participant.sid.clone(), participant.clone());
        }
        self.update_feed(room, as_seen(participant, &self.silent).into());
    }

    pub(super) fn left(&mut self, room: &RoomName, gone: Participant, reason: LeaveReason) {
        if !gone.kind.is_forwarded() {
            self.permissions.remove(&gone.sid);
            self.own.remove(&gone.sid);
        }
        self.update_feed(room, RosterEntry::departed(gone, reason));
    }

    fn update_feed(&mut self, room: &RoomName, entry: RosterEntry) {
        if let Some(feed) = self.feeds.get_mut(room) {
            feed.set_participant(entry);
            self.changed_feeds.insert(room.clone());
        }
    }

    /// Has a room's batch sent early if it holds the join of `identity`.
    fn hurry_newcomer(&mut self, room: &RoomName, identity: &Identity) {
        let Some(feed) = self.feeds.get_mut(room) else { return };
        if feed.newcomer(identity).is_some() {
            feed.hurry();
            self.changed_feeds.insert(room.clone());
        }
    }

    /// Rosters follow the log's events, so after a gap they must be read from the state again.
    pub(super) fn forget_rosters(&mut self) {
        self.feeds.clear();
    }

    pub(super) fn room(&mut self, room: Room) {
        self.rooms.insert(room.name.clone(), room);
    }

    pub(super) fn forget(&mut self, room: &RoomName) {
        self.rooms.remove(room);
        self.feeds.remove(room);
        self.simulated.retain(|(simulated, _)| simulated != room);
    }

    /// Whether a participant's rights differ from those last seen.
    pub(super) fn permission_changed(&mut self, participant: &Participant) -> bool {
        let new = participant.permission.clone();
        let old = self.permissions.insert(participant.sid.clone(), new);
        old.is_some_and(|old| old != participant.permission)
    }
}

impl Control {
    /// Passes on a change of a participant. Their tracks go and come when they are hidden or shown.
    pub(super) fn show_participant(&mut self, room: &RoomName, participant: Participant) {
        let feed = self.notifications.feeds.get(room);
        let was_listed = feed.map(|feed| feed.lists(&participant.identity));
        let mut tracks: Vec<TrackSid> = Vec::new();
        if was_listed == Some(participant.permission.hidden) {
            tracks.extend(participant.publications.keys().cloned());
        }
        self.notifications.participant(room, participant);
        if tracks.is_empty() {
            return;
        }

        // SDKs drop a track for good if they do not know its publisher by the offer.
        self.flush_roster(room);
        for subscriber in self.local(room) {
            for track in &tracks {
                self.reconcile_subscription(&subscriber, track);
            }
        }
    }

    /// Sends the notifications that do not wait for a batch.
    pub(super) fn flush_notifications(&mut self) {
        for (sid, participant) in std::mem::take(&mut self.notifications.own) {
            self.notify(&sid, SessionEvent::OwnParticipant(participant));
        }

        for (name, room) in std::mem::take(&mut self.notifications.rooms) {
            let room = self.updates.state().show_room(room);
            if let Some(feed) = self.notifications.feeds.get_mut(&name) {
                feed.set_room(room);
                self.notifications.changed_feeds.insert(name);
            }
        }

        for room in std::mem::take(&mut self.notifications.changed_feeds) {
            let feed = self.notifications.feeds.get(&room);
            if feed.is_some_and(|feed| feed.is_urgent(self.local_count(&room))) {
                self.flush_roster(&room);
            }
        }

        for sid in std::mem::take(&mut self.notifications.stuck) {
            if self.sessions.contains_key(&sid) {
                tracing::warn!(participant = %sid, "session event queue full; forcing a rejoin");
                self.end_session(&sid, LeaveReason::SignalLost, true);
            }
        }
    }

    /// Sends a room's batch. An offer that needs it takes it along, so it can be paced.
    pub(super) fn flush_roster(&mut self, room: &RoomName) {
        let Some(feed) = self.notifications.feeds.get_mut(room) else { return };
        let events = feed.take_batch();
        let audience = self.local(room);
        for sid in &audience {
            for event in &events {
                self.notify_paced(sid, event.clone(), audience.len());
            }
        }
    }

    /// Once a tick: sends the batches that are due, and forgets rosters without local sessions.
    pub(super) fn send_due_batches(&mut self) {
        let mut due = Vec::new();
        self.notifications.feeds.retain(|room, feed| {
            let Some(sessions) = self.index.rooms.get(room) else { return false };
            if feed.tick(sessions.len()) {
                due.push(room.clone());
            }
            true
        });

        for room in due {
            self.flush_roster(&room);
        }
    }

    /// Tells the receivers of a data message of its sender, if that join is still held back. SDKs
    /// would deliver the message as one of nobody. It takes another path, so it may still be first.
    pub(super) fn introduce_sender(&mut self, message: &DataMessage, receivers: &[ParticipantSid]) {
        if self.local_count(&message.room) <= SMALL_ROOM_SESSIONS_MAX {
            return;
        }
        let Some(sender) = data::sender_of(&message.payload) else { return };

        // Where everybody greets the room on joining, this must not undo batches and pacing.
        if receivers.len() > SMALL_ROOM_SESSIONS_MAX {
            return self.notifications.hurry_newcomer(&message.room, &sender);
        }

        let names_sender = |event: &SessionEvent| match event {
            SessionEvent::Roster(update) => update.contains(&sender),
            _ => false,
        };
        for sid in receivers {
            let session = self.sessions.get(sid);
            if session.is_some_and(|session| session.held_events.iter().any(names_sender)) {
                self.release_held_events(sid, None);
            }
        }

        let feed = self.notifications.feeds.get_mut(&message.room);
        let Some((entry, informed)) = feed.and_then(|feed| feed.newcomer(&sender)) else { return };
        if informed.len() > SMALL_ROOM_SESSIONS_MAX {
            return self.notifications.hurry_newcomer(&message.room, &sender);
        }
        let update = RosterUpdate::new([entry.clone()]);
        let mut uninformed = receivers.to_vec();
        uninformed.retain(|sid| informed.insert(sid.clone()));
        for sid in uninformed {
            self.notify(&sid, SessionEvent::Roster(update.clone()));
        }
    }

    /// The participants that `viewer` sees beside itself. A room's first session starts its feed.
    pub(super) fn visible_others(&mut self, room: &Room, viewer: &Identity) -> Vec<RosterEntry> {
        let Notifications { feeds, silent, .. } = &mut self.notifications;
        let feed = feeds.entry(room.name.clone()).or_insert_with(|| {
            let everybody = self.updates.state().rooms.participants(&room.name);
            RosterFeed::new(room.clone(), everybody.map(|who| as_seen(who.clone(), silent)))
        });
        feed.others(viewer)
    }

    /// What a session would find if it joined now.
    pub(super) fn current_view(&mut self, sid: &ParticipantSid) -> Option<JoinedSession> {
        let session = self.sessions.get(sid)?;
        let participant = self.rooms().participant(&session.room, &session.identity);
        let participant = participant.filter(|participant| participant.sid == *sid)?.clone();
        let room = self.updates.state().shown_room(&session.room)?;
        let others = self.visible_others(&room, &participant.identity);
        Some(JoinedSession { participant, room, others })
    }

    /// Sends the full state to a resumed session.
    pub(super) fn send_full_state(&mut self, sid: &ParticipantSid) {
        let Some(JoinedSession { participant, room, others }) = self.current_view(sid) else {
            return;
        };
        self.notify(sid, SessionEvent::Roster(RosterUpdate::new(others)));
        self.notify(sid, SessionEvent::OwnParticipant(participant));
        self.notify(sid, SessionEvent::Room(room.into()));

        let Some(session) = self.sessions.get(sid) else { return };
        // One entry per participant: a silent camera must not hide that its owner speaks.
        let mut levels: BTreeMap<&ParticipantSid, Option<f32>> = BTreeMap::new();
        for track in self.index.tracks.values() {
            if track.publisher == *sid || session.downlink.tracks.contains(&track.sid) {
                let level = levels.entry(&track.publisher).or_default();
                *level = level.or(track.speaking);
            }
        }
        let reported = |(sid, level): (&ParticipantSid, Option<f32>)| Speaker {
            sid: sid.clone(),
            level: level.unwrap_or(0.0),
            active: level.is_some(),
        };
        let speakers: Vec<Speaker> = levels.into_iter().map(reported).collect();
        if !speakers.is_empty() {
            self.notify(sid, SessionEvent::Speakers(speakers));
        }
    }

    /// Makes every participant in a room seem to speak until a time (a fault for demonstrations).
    pub(super) fn simulate_speakers(&mut self, room: &RoomName, until: LogTime) {
        self.notify_simulated(room, true);
        self.notifications.simulated.push((room.clone(), until));
    }

    pub(super) fn end_simulated_speakers(&mut self, now: LogTime) {
        let (over, on): (Vec<_>, Vec<_>) = std::mem::take(&mut self.notifications.simulated)
            .into_iter()
            .partition(|(_, until)| *until <= now);
        self.notifications.simulated = on;
        for (room, _) in over {
            self.notify_simulated(&room, false);
        }
    }

    fn notify_simulated(&mut self, room: &RoomName, active: bool) {
        let level = if active { 0.9 } else { 0.0 };
        let everybody = self.rooms().participants(room).filter(|p| !p.permission.hidden);
        let speakers: Vec<Speaker> =
            everybody.map(|p| Speaker { sid: p.sid.clone(), level, active }).collect();
        for sid in self.local(room) {
            self.notify(&sid, SessionEvent::Speakers(speakers.clone()));
        }
    }
}

#[cfg(test)]
mod tests {
    use proto::{
        media::{MediaKind, Source},
        room::Publication,
    };

    use super::*;

    #[test]
    fn a_publisher_does_not_see_its_own_silent_track_as_muted() {
        let track = TrackSid::from("TR_1");
        let camera = Publication::new(track.clone(), MediaKind::Video, Source::Camera);
        let mut ada = Participant::new("PA_ada".into(), "ada".into());
        ada.publications.insert(track.clone(), camera);

        let mut notifications = Notifications { silent: [track].into(), ..Default::default() };
        notifications.participant(&"hall".into(), ada.clone());
        assert_eq!(notifications.own[&ada.sid], ada);
    }
}

//! Notification fan-out to sessions, coalesced per applied batch: three changes of a participant
//! give one update.

use std::collections::{BTreeMap, BTreeSet};

use proto::{
    egress::{Egress, EgressState},
    grant::Permission,
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    room::{LeaveReason, Participant, Room},
    time::LogTime,
};
use rooms_signal::node_api::{SessionEvent, Speaker};

use super::{Control, track_timeout::as_seen};

/// Rooms with more local sessions than this are notified once a tick instead of at once: n joins
/// cost n, not n squared.
const PROMPT_SESSIONS_MAX: usize = 48;

/// Pending notifications.
#[derive(Debug, Default)]
pub(super) struct Notifications {
    /// Each with why it left, if it did.
    participants: BTreeMap<RoomName, BTreeMap<Identity, (Participant, Option<LeaveReason>)>>,
    rooms: BTreeMap<RoomName, Room>,
    permissions: BTreeMap<ParticipantSid, Permission>,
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
        }
        let room = self.participants.entry(room.clone()).or_default();
        room.insert(participant.identity.clone(), (participant, None));
    }

    pub(super) fn left(&mut self, room: &RoomName, gone: Participant, reason: LeaveReason) {
        if !gone.kind.is_forwarded() {
            self.permissions.remove(&gone.sid);
        }
        let room = self.participants.entry(room.clone()).or_default();
        room.insert(gone.identity.clone(), (gone, Some(reason)));
    }

    pub(super) fn room(&mut self, room: Room) {
        self.rooms.insert(room.name.clone(), room);
    }

    pub(super) fn forget(&mut self, room: &RoomName) {
        self.rooms.remove(room);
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
    /// Notifies the sessions of small rooms; large rooms wait for the tick.
    pub(super) fn flush_notifications(&mut self) {
        self.flush_notifications_of(|sessions| sessions <= PROMPT_SESSIONS_MAX);
    }

    /// Sends all pending notifications.
    pub(super) fn flush_all_notifications(&mut self) {
        self.flush_notifications_of(|_| true);
    }

    fn flush_notifications_of(&mut self, due: impl Fn(usize) -> bool) {
        let is_due = |control: &Self, room: &RoomName| {
            due(control.index.rooms.get(room).map_or(0, BTreeMap::len))
        };
        let rooms: Vec<RoomName> = self
            .notifications
            .participants
            .keys()
            .filter(|room| is_due(self, room))
            .cloned()
            .collect();
        for room in rooms {
            let Some(changed_or_left) = self.notifications.participants.remove(&room) else {
                continue;
            };
            let (mut changed, mut left) = (Vec::new(), Vec::new());
            for (participant, reason) in changed_or_left.into_values() {
                match reason {
                    Some(reason) => left.push((participant, reason)),
                    None => changed.push(participant),
                }
            }
            // Hidden participants are seen by themselves alone, and those who left see nothing any
            // more.
            left.retain(|(participant, _)| !participant.permission.hidden);
            for sid in self.local(&room) {
                if !left.is_empty() {
                    self.notify(&sid, SessionEvent::Left(left.clone()));
                }
                let reported = visible_to(&changed, &sid, &self.notifications.silent);
                if !reported.is_empty() {
                    self.notify(&sid, SessionEvent::Participants(reported));
                }
            }
        }
        let rooms: Vec<RoomName> =
            self.notifications.rooms.keys().filter(|room| is_due(self, room)).cloned().collect();
        for name in rooms {
            let Some(room) = self.notifications.rooms.remove(&name) else {
                continue;
            };
            let room = self.room_for_clients(room);
            for sid in self.local(&name) {
                self.notify(&sid, SessionEvent::Room(room.clone()));
            }
        }
        for sid in std::mem::take(&mut self.notifications.stuck) {
            if self.sessions.contains_key(&sid) {
                tracing::warn!(participant = %sid, "session event queue full; forcing a rejoin");
                self.end_session(&sid, LeaveReason::SignalLost, true);
            }
        }
    }

    /// Sends the full state to a resumed session.
    pub(super) fn send_full_state(&mut self, sid: &ParticipantSid) {
        let Some(session) = self.sessions.get(sid) else {
            return;
        };
        let name = session.room.clone();
        let everybody: Vec<Participant> = self.rooms().participants(&name).cloned().collect();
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
        let reported = visible_to(&everybody, sid, &self.notifications.silent);
        self.notify(sid, SessionEvent::Participants(reported));
        if let Some(room) = self.rooms().room(&name) {
            self.notify(sid, SessionEvent::Room(self.room_for_clients(room)));
        }
        if !speakers.is_empty() {
            self.notify(sid, SessionEvent::Speakers(speakers));
        }
    }

    /// A room as its participants see it: it counts as recorded while outside viewers can watch.
    pub(super) fn room_for_clients(&self, room: Room) -> Room {
        let is_out =
            |egress: &Egress| matches!(egress.state, EgressState::Live | EgressState::Interrupted);
        let is_watched = self.updates.state().egresses.of_room(&room.name).any(is_out);
        Room { recording: room.recording || is_watched, ..room }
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

/// Hidden participants are seen by themselves alone.
fn visible_to(
    participants: &[Participant],
    viewer: &ParticipantSid,
    silent: &BTreeSet<TrackSid>,
) -> Vec<Participant> {
    let visible = participants.iter().filter(|p| !p.permission.hidden || p.sid == *viewer);
    visible.map(|p| as_seen(p, viewer, silent)).collect()
}

//! A room's roster as its local sessions see it, and when they hear of its changes. Pure.
//!
//! Telling n sessions of each of n joins takes n squared frames. So a large room collects the
//! changes of listeners, for a time that grows with its sessions.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use proto::{
    grant::ParticipantKind,
    id::{Identity, ParticipantSid},
    room::{LeaveReason, Participant, ParticipantState, Room},
};
use rooms_signal::node_api::{RosterEntry, RosterUpdate, SessionEvent};

/// A room with at most so many local sessions is small: they hear of everything at once.
pub(super) const SMALL_ROOM_SESSIONS_MAX: usize = 48;
/// Most ticks that a batch is collected for: 3 s, as LiveKit's server does in rooms of any size.
const BATCH_TICKS_MAX: usize = 12;
/// Batches that a large room sends early within one tick. Further ones wait for the tick, so that a
/// publisher cannot turn each of its requests into thousands of frames.
const EARLY_BATCHES_MAX: usize = 2;

/// How soon a large room must hear of a change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// Listeners, and the room's counts.
    #[default]
    Batched,
    /// Publishers, agents, and the room's other fields.
    Early,
    /// A new track: SDKs drop its media if they do not know its publisher by the offer.
    Immediate,
}

/// The changes that the sessions have not heard of.
#[derive(Debug, Default)]
struct RosterBatch {
    entries: BTreeMap<Identity, RosterEntry>,
    /// The first departure of each identity that has come back, as after reloading a page.
    replaced: BTreeMap<Identity, RosterEntry>,
    /// Who has joined, with the sessions that were told so ahead of the batch.
    newcomers: HashMap<Identity, BTreeSet<ParticipantSid>>,
    has_room_changed: bool,
    urgency: Urgency,
    ticks: usize,
}

/// The roster of one room with local sessions.
#[derive(Debug)]
pub(super) struct RosterFeed {
    room: Room,
    /// Those that are present and not hidden, including the changes in `batch`.
    visible: BTreeMap<Identity, RosterEntry>,
    batch: RosterBatch,
    early_batches: usize,
    /// Who has published a track since the last tick.
    recent_publishers: BTreeSet<ParticipantSid>,
}

impl RosterFeed {
    pub(super) fn new(room: Room, participants: impl Iterator<Item = Participant>) -> Self {
        let visible = participants.filter(|participant| !participant.permission.hidden);
        let visible = visible.map(|participant| (participant.identity.clone(), participant.into()));
        Self {
            room,
            visible: visible.collect(),
            batch: RosterBatch::default(),
            early_batches: 0,
            recent_publishers: BTreeSet::new(),
        }
    }

    /// Everybody whom `viewer` sees beside itself.
    pub(super) fn others(&self, viewer: &Identity) -> Vec<RosterEntry> {
        let others = self.visible.iter().filter(|(identity, _)| *identity != viewer);
        others.map(|(_, entry)| entry.clone()).collect()
    }

    /// Whether a participant is present and not hidden.
    pub(super) fn lists(&self, identity: &Identity) -> bool {
        self.visible.contains_key(identity)
    }

    /// Notes that a participant has joined, changed or left.
    pub(super) fn set_participant(&mut self, entry: RosterEntry) {
        let identity = entry.identity.clone();
        let old = self.visible.remove(&identity);
        let is_visible = entry.leave_reason().is_none() && !entry.permission.hidden;

        // Applications must see both the leave and the join. A duplicate identity was never away.
        let is_replaced = |earlier: &&RosterEntry| {
            earlier.sid != entry.sid
                && earlier.leave_reason().is_some_and(|why| why != LeaveReason::DuplicateIdentity)
        };
        if is_visible && let Some(departure) = self.batch.entries.get(&identity).filter(is_replaced)
        {
            self.batch.replaced.entry(identity.clone()).or_insert_with(|| departure.clone());
            self.hurry();
        }

        if is_visible {
            self.visible.insert(identity.clone(), entry.clone());
            if old.is_none() && !self.batch.replaced.contains_key(&identity) {
                self.batch.newcomers.insert(identity.clone(), BTreeSet::new());
            }
        } else {
            self.batch.newcomers.remove(&identity);
        }

        if !entry.permission.hidden {
            let mut urgency = urgency_of(old.as_deref(), &entry);
            // Its further tracks can wait for the tick: by then the clients know the publisher.
            if urgency == Urgency::Immediate && !self.recent_publishers.insert(entry.sid.clone()) {
                urgency = Urgency::Early;
            }
            self.batch.urgency = self.batch.urgency.max(urgency);
            self.batch.entries.insert(identity, entry);
        } else if let Some(old) = old {
            // The protocol can only say that it left. At other reasons, agents end their sessions.
            let state = ParticipantState::Disconnected;
            let gone = Participant { state, version: entry.version, ..Participant::clone(&old) };
            self.batch.entries.insert(identity, RosterEntry::departed(gone, LeaveReason::Moved));
            // A batch that waits would reveal it to those who join meanwhile.
            self.batch.urgency = Urgency::Immediate;
        }
    }

    /// Notes that the room has changed.
    pub(super) fn set_room(&mut self, room: Room) {
        if room.settings != self.room.settings || room.recording != self.room.recording {
            self.hurry();
        }
        self.room = room;
        self.batch.has_room_changed = true;
    }

    /// Has the batch sent early, and by the next tick at the latest.
    pub(super) fn hurry(&mut self) {
        self.batch.urgency = self.batch.urgency.max(Urgency::Early);
    }

    /// Whether so many local sessions are to get the batch without waiting for a tick.
    pub(super) const fn is_urgent(&self, sessions: usize) -> bool {
        match self.batch.urgency {
            _ if sessions <= SMALL_ROOM_SESSIONS_MAX => true,
            Urgency::Batched => false,
            Urgency::Early => self.early_batches < EARLY_BATCHES_MAX,
            Urgency::Immediate => true,
        }
    }

    /// Counts a tick, and returns whether the batch is due for so many local sessions.
    pub(super) fn tick(&mut self, sessions: usize) -> bool {
        self.early_batches = 0;
        self.recent_publishers.clear();
        if self.batch.entries.is_empty()
            && self.batch.replaced.is_empty()
            && !self.batch.has_room_changed
        {
            return false;
        }

        self.batch.ticks += 1;
        let ticks_max = sessions.div_ceil(SMALL_ROOM_SESSIONS_MAX).min(BATCH_TICKS_MAX);
        self.batch.ticks >= ticks_max || self.is_urgent(sessions)
    }

    /// Takes the batch, as the events for every session.
    pub(super) fn take_batch(&mut self) -> Vec<SessionEvent> {
        let batch = std::mem::take(&mut self.batch);
        self.early_batches += usize::from(batch.urgency != Urgency::Batched);

        let mut events = Vec::new();
        if !batch.entries.is_empty() || !batch.replaced.is_empty() {
            let entries = batch.replaced.into_values().chain(batch.entries.into_values());
            events.push(SessionEvent::Roster(RosterUpdate::new(entries)));
        }
        if batch.has_room_changed {
            events.push(SessionEvent::Room(self.room.clone().into()));
        }
        events
    }

    /// The entry of a participant whose join waits in the batch, and the sessions that know it.
    pub(super) fn newcomer(
        &mut self,
        identity: &Identity,
    ) -> Option<(&RosterEntry, &mut BTreeSet<ParticipantSid>)> {
        let informed = self.batch.newcomers.get_mut(identity)?;
        Some((self.visible.get(identity)?, informed))
    }
}

fn urgency_of(old: Option<&Participant>, new: &Participant) -> Urgency {
    let was_published = |track| old.is_some_and(|old| old.publications.contains_key(track));
    let is_on_stage = |participant: &Participant| {
        participant.is_publisher() || participant.kind == ParticipantKind::Agent
    };

    if !new.publications.keys().all(was_published) {
        Urgency::Immediate
    } else if is_on_stage(new) || old.is_some_and(is_on_stage) {
        Urgency::Early
    } else {
        Urgency::Batched
    }
}

#[cfg(test)]
mod tests {
    use proto::{
        media::{MediaKind, Source},
        room::{Publication, RoomSettings},
        time::LogTime,
    };

    use super::*;

    const LARGE: usize = 5000;

    fn hall() -> Room {
        Room {
            sid: "RM_1".into(),
            name: "hall".into(),
            settings: RoomSettings::default(),
            created_at: LogTime(0),
            participants: 0,
            publishers: 0,
            recording: false,
        }
    }

    fn listener(identity: &str) -> Participant {
        Participant::new(format!("PA_{identity}").into(), identity.into())
    }

    fn speaker(identity: &str) -> Participant {
        let track = Publication::new("TR_1".into(), MediaKind::Audio, Source::Microphone);
        Participant { publications: [(track.sid.clone(), track)].into(), ..listener(identity) }
    }

    fn feed() -> RosterFeed {
        RosterFeed::new(hall(), [speaker("ada"), listener("bob")].into_iter())
    }

    #[test]
    fn listeners_wait_longer_the_larger_the_room_but_who_joins_sees_them() {
        for (sessions, ticks) in [(49, 2), (480, 10), (LARGE, BATCH_TICKS_MAX)] {
            let mut feed = feed();
            feed.set_participant(listener("eve").into());
            feed.set_participant(RosterEntry::departed(listener("bob"), LeaveReason::Removed));
            feed.set_room(Room { participants: 2, ..hall() });
            assert!(feed.is_urgent(SMALL_ROOM_SESSIONS_MAX) && !feed.is_urgent(sessions));
            assert!(feed.others(&"ada".into()).iter().map(|who| who.identity.as_str()).eq(["eve"]));

            assert_eq!((1..100).find(|_| feed.tick(sessions)), Some(ticks));
            assert_eq!(feed.take_batch().len(), 2);
            assert!(!(1..100).any(|_| feed.tick(sessions)));
        }
    }

    #[test]
    fn a_restless_publisher_waits_for_the_tick_but_a_new_one_never_does() {
        let mut feed = feed();
        for _ in 0..EARLY_BATCHES_MAX {
            feed.set_participant(speaker("ada").into());
            assert!(feed.is_urgent(LARGE));
            feed.take_batch();
        }
        feed.set_participant(speaker("bob").into());
        assert!(feed.is_urgent(LARGE));
        feed.take_batch();

        feed.set_participant(listener("bob").into());
        feed.set_participant(speaker("bob").into());
        assert!(!feed.is_urgent(LARGE));
        assert!(feed.tick(LARGE));
    }

    #[test]
    fn who_comes_back_within_a_batch_is_seen_to_leave_and_to_join() {
        let mut feed = feed();
        feed.set_participant(RosterEntry::departed(listener("bob"), LeaveReason::ClientInitiated));
        feed.set_participant(Participant::new("PA_new".into(), "bob".into()).into());

        let events = feed.take_batch();
        let [SessionEvent::Roster(update)] = events.as_slice() else { panic!("{events:?}") };
        assert!(update.departed().map(|who| who.sid.as_str()).eq(["PA_bob"]));
        assert!(update.present().map(|who| who.sid.as_str()).eq(["PA_new"]));
    }

    #[test]
    fn the_start_of_a_recording_does_not_wait() {
        let mut feed = feed();
        feed.set_room(Room { recording: true, ..hall() });
        assert!(feed.is_urgent(LARGE));
    }

    #[test]
    fn who_becomes_hidden_is_seen_to_leave_at_once() {
        let mut feed = feed();
        let mut eve = listener("eve");
        feed.set_participant(eve.clone().into());
        eve.permission.hidden = true;
        feed.set_participant(eve.into());

        assert!(feed.newcomer(&"eve".into()).is_none());
        assert!(feed.is_urgent(LARGE));
        let events = feed.take_batch();
        let [SessionEvent::Roster(update)] = events.as_slice() else { panic!("{events:?}") };
        let departed = update.departed().map(|who| (who.sid.as_str(), who.state));
        assert!(departed.eq([("PA_eve", ParticipantState::Disconnected)]));
        assert_eq!(update.present().count(), 0);
        assert_eq!(feed.others(&"ada".into()).len(), 1);
    }
}

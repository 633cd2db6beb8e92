//! Forwarded participants: one session that is shown in further rooms.
//!
//! A destination holds a member with the sids of the session and its tracks, and a forwarded
//! [`kind`](Participant::kind). So subscriptions, webhooks and egresses treat it like any other.
//! What the session does in its source room is repeated in each destination, by the same command.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec,
    vec::Vec,
};
use core::iter;

use proto::{
    grant::Permission,
    id::{Identity, ParticipantSid, RoomName, RoomSid},
    level::Level,
    room::{
        LeaveReason, Participant, ParticipantState, Reject, RoomCommand, RoomEvent, RoomSettings,
        command::{ParticipantAction, RoomAction},
        event::EventKind,
    },
    time::LogTime,
};

use crate::{Rooms, Violation, not_found, room::OpenRoom, shared::SharedMap, size};

/// Most rooms that one participant is forwarded to. Each of its changes is repeated in them all.
pub const DESTINATIONS_MAX: usize = 100;

/// The sessions that are forwarded. This follows from the rosters, and is not serialised.
pub(crate) type Forwards = SharedMap<ParticipantSid, Forward>;

/// The rooms of a session that is forwarded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Forward {
    source: RoomName,
    /// Never empty.
    destinations: BTreeSet<RoomName>,
}

impl Rooms {
    /// Every room that shows a session of `room`. The first is the one that it is connected to.
    pub fn rooms_of<'a>(
        &'a self,
        room: &'a RoomName,
        sid: &ParticipantSid,
    ) -> impl Iterator<Item = &'a RoomName> {
        let forward = self.forwards.get(sid);
        let source = forward.map_or(room, |forward| &forward.source);
        iter::once(source).chain(forward.into_iter().flat_map(|forward| &forward.destinations))
    }

    /// Checks a session against [`DESTINATIONS_MAX`].
    ///
    /// # Errors
    /// [`Reject::TooManyForwards`].
    pub fn may_forward(&self, sid: &ParticipantSid, destination: &RoomName) -> Result<(), Reject> {
        let Some(Forward { destinations, .. }) = self.forwards.get(sid) else { return Ok(()) };
        if destinations.len() >= DESTINATIONS_MAX && !destinations.contains(destination) {
            return Err(Reject::TooManyForwards { limit: DESTINATIONS_MAX });
        }
        Ok(())
    }

    /// Shows a participant of `source` in `destination`, which is opened if need be.
    pub(crate) fn forward(
        &mut self,
        level: Level,
        (source, identity): (&RoomName, &Identity),
        destination: &RoomName,
        (room_sid, settings): (&RoomSid, &RoomSettings),
    ) -> Result<Vec<EventKind>, Reject> {
        let source_room = self.rooms.get(source).ok_or_else(|| not_found(source))?;
        let original = source_room.roster.session(identity, None)?;
        check_not_forwarded(original)?;
        self.may_forward(&original.sid, destination)?;

        // A copy of the room is changed, so that a refusal at any step leaves no trace.
        let mut events = Vec::new();
        let mut room = if let Some(room) = self.rooms.get(destination) {
            room.clone()
        } else {
            self.check_room_for_another()?;
            let room = OpenRoom::open(destination, room_sid, settings, self.at)?;
            events.push(EventKind::RoomOpened(room.view()));
            room
        };
        if let Some(present) = room.roster.participant(identity) {
            let is_repeated = present.sid == original.sid && present.kind.is_forwarded();
            let taken = Reject::IdentityTaken { identity: identity.clone() };
            return if is_repeated { Ok(events) } else { Err(taken) };
        }
        let admit = |room: &mut OpenRoom| room.admit_forwarded(self.at, level, original);
        events.append(&mut room.change_within_size(level, identity, admit)?);

        let sid = original.sid.clone();
        let known = self.forwards.remove(&sid);
        let mut destinations = known.map(|forward| forward.destinations).unwrap_or_default();
        destinations.insert(destination.clone());
        self.forwards.insert(sid, Forward { source: source.clone(), destinations });
        self.rooms.insert(destination.clone(), room);
        Ok(events)
    }

    /// Repeats in the destinations what an accepted command did to sessions that are forwarded.
    /// The events of each room follow each other.
    pub(crate) fn follow_forwards(
        &mut self,
        level: Level,
        command: &RoomCommand,
        events: &[RoomEvent],
    ) -> Vec<RoomEvent> {
        if self.forwards.is_empty() || events.is_empty() {
            return Vec::new();
        }

        let mut repeated = Vec::new();
        for event in events {
            let EventKind::ParticipantLeft(gone, reason) = &event.kind else { continue };
            if gone.kind.is_forwarded() {
                self.forget_destination(&gone.sid, &command.room);
            } else if let Some(forward) = self.forwards.remove(&gone.sid) {
                let leave = ParticipantAction::Leave { reason: *reason };
                for room in &forward.destinations {
                    repeated.extend(self.repeat(level, room, (&gone.identity, &gone.sid), &leave));
                }
            }
        }

        if let RoomAction::Participant { identity, action, .. } = &command.action
            && let Some(sid) = self.participant(&command.room, identity).map(|who| who.sid.clone())
            && let Some(forward) = self.forwards.get(&sid).cloned()
            && let Some(action) = in_destination(action)
        {
            for room in &forward.destinations {
                repeated.extend(self.repeat(level, room, (identity, &sid), &action));
            }
        }
        repeated.sort_by(|a, b| a.room.cmp(&b.room));
        repeated
    }

    /// Applies an action to a forwarded participant. A destination that refuses it, for lack of
    /// bytes, loses the participant: no destination may hold up the source.
    fn repeat(
        &mut self,
        level: Level,
        name: &RoomName,
        (identity, sid): (&Identity, &ParticipantSid),
        action: &ParticipantAction,
    ) -> Vec<RoomEvent> {
        let at = self.at;
        let due_before = self.expires_at(name);
        let Some(room) = self.rooms.get_mut(name) else { return Vec::new() };

        let act = |room: &mut OpenRoom| room.act(at, level, identity, Some(sid), action);
        let outcome = if size::adds_data(action) {
            room.change_within_size(level, identity, act)
        } else {
            act(room)
        };
        let kinds = if let Ok(kinds) = outcome {
            kinds
        } else {
            let leave = ParticipantAction::Leave { reason: LeaveReason::Removed };
            let left = room.act(at, level, identity, Some(sid), &leave);
            self.forget_destination(sid, name);
            left.unwrap_or_default()
        };

        self.file_expiry(name, due_before);
        kinds.into_iter().map(|kind| RoomEvent { room: name.clone(), kind }).collect()
    }

    fn forget_destination(&mut self, sid: &ParticipantSid, room: &RoomName) {
        let Some(forward) = self.forwards.get_mut(sid) else { return };
        forward.destinations.remove(room);
        if forward.destinations.is_empty() {
            self.forwards.remove(sid);
        }
    }

    /// Reads from the rosters which sessions are forwarded, and where to.
    pub(crate) fn find_forwards(&self) -> Result<Forwards, Violation> {
        let everybody = || {
            let rooms = self.rooms.iter();
            rooms.flat_map(|(name, room)| room.roster.participants().map(move |who| (name, who)))
        };
        let mut shown: BTreeMap<&ParticipantSid, Vec<(&RoomName, &Participant)>> = BTreeMap::new();
        for (room, who) in everybody().filter(|(_, who)| who.kind.is_forwarded()) {
            shown.entry(&who.sid).or_default().push((room, who));
        }

        let mut forwards = Forwards::default();
        for (source, original) in everybody().filter(|(_, who)| !who.kind.is_forwarded()) {
            let Some(places) = shown.remove(&original.sid) else { continue };
            if !places.iter().all(|(_, who)| shows_same(who, original)) {
                return Err(Violation::ForwardMisfiled { sid: original.sid.clone() });
            }
            let destinations = places.into_iter().map(|(room, _)| room.clone()).collect();
            forwards.insert(original.sid.clone(), Forward { source: source.clone(), destinations });
        }
        match shown.into_keys().next() {
            Some(sid) => Err(Violation::ForwardMisfiled { sid: sid.clone() }),
            None => Ok(forwards),
        }
    }
}

impl OpenRoom {
    /// Refuses an action on a forwarded participant, unless it ends the forwarding.
    pub(crate) fn check_forwarded(
        &self,
        identity: &Identity,
        action: &ParticipantAction,
    ) -> Result<(), Reject> {
        match action {
            ParticipantAction::Leave { reason } | ParticipantAction::LeaveFrom { reason, .. }
                if *reason != LeaveReason::Moved =>
            {
                Ok(())
            }
            _ => self.roster.participant(identity).map_or(Ok(()), check_not_forwarded),
        }
    }

    /// Brings a forwarded participant in by the steps that its session has taken.
    fn admit_forwarded(
        &mut self,
        at: LogTime,
        level: Level,
        original: &Participant,
    ) -> Result<Vec<EventKind>, Reject> {
        let identity = &original.identity;
        let newcomer = Participant {
            name: original.name.clone(),
            metadata: original.metadata.clone(),
            attributes: original.attributes.clone(),
            kind: original.kind.forwarded(),
            permission: for_tracks_only(&original.permission),
            node: original.node,
            client: original.client.clone(),
            audience: original.audience.clone(),
            ..Participant::new(original.sid.clone(), identity.clone())
        };
        let mut events = self.join(at, level, &newcomer)?;

        let is_active = original.state == ParticipantState::Active;
        let mut steps = if is_active { vec![ParticipantAction::Activate] } else { Vec::new() };
        steps.extend(
            original
                .publications
                .values()
                .map(|publication| ParticipantAction::publish(publication.clone())),
        );
        for step in &steps {
            events.append(&mut self.act(at, level, identity, None, step)?);
        }

        // Clients ignore a version below one that they know from an earlier forwarding.
        let caught_up = self.roster.change(identity, |who| who.version = original.version)?;
        events.push(EventKind::ParticipantChanged(caught_up));
        Ok(events)
    }
}

/// Refuses a forwarded participant.
fn check_not_forwarded(participant: &Participant) -> Result<(), Reject> {
    if participant.kind.is_forwarded() {
        return Err(Reject::ParticipantForwarded { identity: participant.identity.clone() });
    }
    Ok(())
}

/// What a session's action is in a destination; `None` if it concerns the source room alone.
fn in_destination(action: &ParticipantAction) -> Option<ParticipantAction> {
    let mut action = action.clone();
    match &mut action {
        ParticipantAction::Update { by_self, .. } => *by_self = false,
        ParticipantAction::SetPermission { permission } => {
            *permission = for_tracks_only(permission);
        }
        ParticipantAction::Activate
        | ParticipantAction::Publish { .. }
        | ParticipantAction::PublishWithTrailers { .. }
        | ParticipantAction::Unpublish { .. }
        | ParticipantAction::SetMuted { .. }
        | ParticipantAction::UpdateTrack { .. }
        | ParticipantAction::SetAudience { .. }
        | ParticipantAction::Migrate { .. } => {}
        _ => return None,
    }
    Some(action)
}

/// A session's permission in a destination, where it receives nothing and sends no data.
fn for_tracks_only(permission: &Permission) -> Permission {
    Permission {
        can_subscribe: false,
        can_publish_data: false,
        can_update_metadata: false,
        recorder: false,
        ..permission.clone()
    }
}

fn shows_same(forwarded: &Participant, original: &Participant) -> bool {
    forwarded.identity == original.identity
        && forwarded.node == original.node
        && forwarded.publications == original.publications
        && forwarded.audience == original.audience
}

//! Ingress state machine: the stream, room, participant and status of each ingress.
//!
//! It runs beside [`Rooms`](crate::Rooms), on the same log and by the same rules. Presence in the
//! room is not reported: [`Ingresses::follow`] derives it from room events, regardless of which
//! node published the stream or how that node stopped.

#[cfg(test)]
mod tests;

use alloc::{vec, vec::Vec};

use proto::{
    grant::ParticipantKind,
    id::{IngressId, ParticipantSid, RoomName},
    ingress::{
        EventKind, INGRESSES_MAX, INGRESSES_OF_ROOM_MAX, Ingress, IngressAction, IngressCommand,
        IngressEvent, IngressFault, IngressParticipant, Input, KEY_BYTES_MAX, Reject, State,
    },
    room::{self, Participant},
    time::LogTime,
};

use crate::{
    RestoreError, limit,
    shared::SharedMap,
    snapshot::{read_row, write_row},
};

/// The layout of rows. Raised when rows of the last layout can no longer be read.
const LAYOUT: u16 = 1;

/// Every ingress.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ingresses(SharedMap<IngressId, Ingress>);

type Outcome = Result<Vec<IngressEvent>, Reject>;

impl Ingresses {
    /// Applies a committed command. `at` does not go back.
    ///
    /// # Errors
    /// A [`Reject`] says why the command was refused; nothing was changed by it.
    pub fn apply(&mut self, at: LogTime, command: &IngressCommand) -> Outcome {
        let id = &command.ingress;
        match &command.action {
            IngressAction::Create { input, guest } => self.create(at, id, (input, guest)),
            IngressAction::Update { guest } => self.update(at, id, guest),
            IngressAction::Delete => {
                let gone = self.0.remove(id).ok_or_else(|| not_found(id))?;
                let dismissed = session_of(&gone);
                Ok(vec![IngressEvent { kind: EventKind::Deleted, ingress: gone, dismissed }])
            }
            IngressAction::Report { fault } => Ok(self.report(at, id, *fault)),
            IngressAction::Finish { fault } => {
                Ok(self.finish(at, id, *fault).into_iter().collect())
            }
        }
    }

    /// Takes note of who came into rooms, and who left.
    pub fn follow(&mut self, at: LogTime, events: &[room::RoomEvent]) -> Vec<IngressEvent> {
        let mut all = Vec::new();
        for event in events {
            match &event.kind {
                room::event::EventKind::ParticipantJoined(who) if is_guest(who) => {
                    all.extend(self.enter(at, &event.room, who));
                }
                room::event::EventKind::ParticipantLeft(who, _) if is_guest(who) => {
                    all.extend(self.leave(at, &who.sid));
                }
                _ => {}
            }
        }
        all
    }

    /// Gives an ingress the session that a move has made of its last one, in whichever room.
    pub fn arrive(
        &mut self,
        at: LogTime,
        id: &IngressId,
        who: &Participant,
    ) -> Option<IngressEvent> {
        let ingress = self.0.get_mut(id)?;
        set_state(ingress, State::Live { participant: who.sid.clone() }, at);
        Some(IngressEvent { kind: EventKind::Started, ingress: ingress.clone(), dismissed: None })
    }

    /// The ingress that is live as this session.
    #[must_use]
    pub fn of_session(&self, sid: &ParticipantSid) -> Option<&Ingress> {
        self.0.values().find(|ingress| session_of(ingress).as_ref() == Some(sid))
    }

    /// An ingress.
    #[must_use]
    pub fn ingress(&self, id: &IngressId) -> Option<&Ingress> {
        self.0.get(id)
    }

    /// Every ingress, by id.
    pub fn ingresses(&self) -> impl Iterator<Item = &Ingress> {
        self.0.values()
    }

    /// Writes one ingress, as [`Self::from_rows`] reads it; `None` when there is none.
    #[must_use]
    pub fn row(&self, id: &IngressId) -> Option<Vec<u8>> {
        self.0.get(id).map(|ingress| write_row(LAYOUT, ingress))
    }

    /// Reads a state out of its rows.
    ///
    /// # Errors
    /// [`RestoreError`] says in which way the rows are not a state. Nothing in them is trusted.
    pub fn from_rows<'a>(rows: impl IntoIterator<Item = &'a [u8]>) -> Result<Self, RestoreError> {
        let mut all = SharedMap::default();
        for row in rows {
            let ingress: Ingress = read_row(LAYOUT, row)?;
            if all.insert(ingress.id.clone(), ingress).is_some() {
                return Err(RestoreError::Malformed);
            }
        }
        Ok(Self(all))
    }

    fn create(
        &mut self,
        at: LogTime,
        id: &IngressId,
        new: (&Input, &IngressParticipant),
    ) -> Outcome {
        if self.0.contains_key(id) {
            return Ok(Vec::new());
        }
        let (input, guest) = new;
        limit::check_id(id.as_str())?;
        check_guest(guest)?;
        let ingress = Ingress {
            id: id.clone(),
            input: input.clone(),
            guest: guest.clone(),
            state: State::Waiting,
            since: at,
            created_at: at,
        };
        let is_keyed = ingress.key().is_none_or(|key| (1..=KEY_BYTES_MAX).contains(&key.0.len()));
        if !is_keyed || ingress.stream().is_some_and(|name| !name.is_valid()) {
            return Err(Reject::StreamName);
        }
        self.check_identity(id, guest)?;
        if self.0.len() >= INGRESSES_MAX {
            return Err(Reject::TooMany { limit: INGRESSES_MAX });
        }
        let of_room = self.0.values().filter(|one| one.guest.room == guest.room).count();
        if of_room >= INGRESSES_OF_ROOM_MAX {
            return Err(Reject::TooMany { limit: INGRESSES_OF_ROOM_MAX });
        }
        self.0.insert(id.clone(), ingress.clone());
        Ok(vec![IngressEvent { kind: EventKind::Created, ingress, dismissed: None }])
    }

    fn update(&mut self, at: LogTime, id: &IngressId, guest: &IngressParticipant) -> Outcome {
        check_guest(guest)?;
        self.check_identity(id, guest)?;
        let ingress = self.0.get_mut(id).ok_or_else(|| not_found(id))?;
        if ingress.guest == *guest {
            return Ok(Vec::new());
        }
        // A label change does not affect the room.
        let before = IngressParticipant { label: guest.label.clone(), ..ingress.guest.clone() };
        let dismissed = session_of(ingress).filter(|_| before != *guest);
        ingress.guest = guest.clone();
        if dismissed.is_some() {
            set_state(ingress, State::Waiting, at);
        }
        Ok(vec![IngressEvent { kind: EventKind::Changed, ingress: ingress.clone(), dismissed }])
    }

    /// Two that are enabled cannot be the same participant.
    fn check_identity(&self, id: &IngressId, guest: &IngressParticipant) -> Result<(), Reject> {
        let is_same = |one: &&Ingress| {
            let IngressParticipant { room, identity, enabled, .. } = &one.guest;
            let is_rival = one.id != *id && *enabled && !one.is_finished();
            is_rival && *room == guest.room && *identity == guest.identity
        };
        match self.0.values().find(is_same).filter(|_| guest.enabled) {
            Some(other) => Err(Reject::IdentityTaken { ingress: other.id.clone() }),
            None => Ok(()),
        }
    }

    fn report(
        &mut self,
        at: LogTime,
        id: &IngressId,
        fault: Option<IngressFault>,
    ) -> Vec<IngressEvent> {
        let unfinished = self.0.get_mut(id).filter(|ingress| !ingress.is_finished());
        let Some(ingress) = unfinished else { return Vec::new() };
        let state = match (&ingress.state, fault) {
            // An ingress that is in the room is healthy, whatever another node reports about
            // another stream.
            (State::Live { .. } | State::Complete, _) => return Vec::new(),
            (State::Waiting | State::Failed(_), Some(fault)) => State::Failed(fault),
            (State::Waiting | State::Failed(_), None) => State::Waiting,
        };
        if !set_state(ingress, state, at) {
            return Vec::new();
        }
        vec![IngressEvent { kind: EventKind::Changed, ingress: ingress.clone(), dismissed: None }]
    }

    /// Its participant leaves when its stream ends, which follows.
    fn finish(
        &mut self,
        at: LogTime,
        id: &IngressId,
        fault: Option<IngressFault>,
    ) -> Option<IngressEvent> {
        let ingress = self.0.get_mut(id).filter(|ingress| !ingress.is_finished())?;
        set_state(ingress, fault.map_or(State::Complete, State::Failed), at);
        Some(IngressEvent { kind: EventKind::Ended, ingress: ingress.clone(), dismissed: None })
    }

    /// Handles a joined participant, which may be the stream of an ingress.
    fn enter(&mut self, at: LogTime, room: &RoomName, who: &Participant) -> Option<IngressEvent> {
        let is_it = |ingress: &Ingress| {
            let IngressParticipant { identity, enabled, .. } = &ingress.guest;
            let is_expected = *enabled && !ingress.is_finished();
            is_expected && ingress.guest.room == *room && *identity == who.identity
        };
        let ingress = self.0.find_mut(is_it)?;
        // The join has replaced an earlier session, unless that was moved to another room.
        let dismissed = session_of(ingress);
        set_state(ingress, State::Live { participant: who.sid.clone() }, at);
        Some(IngressEvent { kind: EventKind::Started, ingress: ingress.clone(), dismissed })
    }

    fn leave(&mut self, at: LogTime, who: &ParticipantSid) -> Option<IngressEvent> {
        let is_it = |ingress: &Ingress| matches!(&ingress.state, State::Live { participant } if participant == who);
        let ingress = self.0.find_mut(is_it)?;
        set_state(ingress, State::Waiting, at);
        Some(IngressEvent { kind: EventKind::Ended, ingress: ingress.clone(), dismissed: None })
    }
}

fn is_guest(who: &Participant) -> bool {
    who.kind == ParticipantKind::Ingress
}

fn session_of(ingress: &Ingress) -> Option<ParticipantSid> {
    match &ingress.state {
        State::Live { participant } => Some(participant.clone()),
        State::Waiting | State::Failed(_) | State::Complete => None,
    }
}

/// Whether it is another state.
fn set_state(ingress: &mut Ingress, state: State, at: LogTime) -> bool {
    let is_other = ingress.state != state;
    if is_other {
        (ingress.state, ingress.since) = (state, at);
    }
    is_other
}

fn check_guest(guest: &IngressParticipant) -> Result<(), Reject> {
    limit::check_id(guest.room.as_str())?;
    limit::check_id(guest.identity.as_str())?;
    limit::check_label(&guest.name)?;
    limit::check_label(&guest.label)?;
    Ok(limit::check_metadata(&guest.metadata)?)
}

fn not_found(id: &IngressId) -> Reject {
    Reject::NotFound { ingress: id.clone() }
}

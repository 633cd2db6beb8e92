//! Room state machine: participants, publications and subscriptions. Commands go in with the log's
//! time, events or a refusal come out, and every replica ends in the same state.
//!
//! It is *not* a server: it opens no sockets, moves no media, reads no clock, draws no random
//! numbers, logs nothing and does not know that it is replicated. It has no std, so it could not if
//! it wanted to.
//!
//! # The loop
//! 1. A node turns a request into a [`RoomCommand`], minting every id in it, and proposes it to the
//!    log.
//! 2. Each replica passes the committed command, with the leader's time stamp, to
//!    [`Rooms::apply_at_level`].
//! 3. Nodes act on the returned [`RoomEvent`]s, and read the state to reconcile (subscriptions
//!    above all).
//! 4. A node proposes [`RoomAction::Expire`] for the rooms that are [`Rooms::due`].
//!
//! ```
//! use proto::room::command::RoomAction;
//! use proto::room::event::EventKind;
//! use proto::room::{RoomCommand, Reject, RoomSettings};
//! use proto::time::LogTime;
//! use state_rooms::Rooms;
//!
//! let mut rooms = Rooms::new();
//! let action = RoomAction::Create { sid: "RM_1".into(), settings: RoomSettings::default() };
//! let events = rooms.apply(LogTime(1_000), &RoomCommand { room: "standup".into(), action })?;
//! assert!(matches!(events[0].kind, EventKind::RoomOpened(_)));
//!
//! let (due, room) = rooms.next_expiry().unwrap();
//! assert_eq!(due, LogTime(301_000));
//! let events = rooms.apply(due, &RoomCommand { room, action: RoomAction::Expire })?;
//! assert!(matches!(events[0].kind, EventKind::RoomClosed(..)));
//! assert_eq!(Rooms::restore(&rooms.snapshot()).unwrap(), rooms);
//! # Ok::<(), Reject>(())
//! ```
//!
//! # Invariants
//! - `apply` is total and deterministic: a bad command is a [`Reject`] that changed nothing but the
//!   time.
//! - A command applied twice in a row has the effect of one. The second time it returns no events
//!   when it asks for a state that holds already (`Create`, `Join` with the same sid, `Publish` of
//!   the same sid, every `Set..`, `Update`, `Activate`, `Expire`), and a "not found" when it ends
//!   something that is gone (`Close`, `Leave`, `Unpublish`). A `Join` repeated after its session
//!   left is a new join: proposers do not retry so late.
//! - An identity has at most one session in a room; a message of an older session is refused.
//! - A published track has one owner, who is allowed to publish it, and ends with that permission.
//! - A room stays open for standard, ingress and SIP participants; agents and recorders alone do
//!   not keep it open (with `Rule::AgentsKeepNoRoom`).
//! - A forwarded participant has the tracks of a session that is connected to another room.
//! - Every map has a limit ([`ROOMS_MAX`], [`MEMBERS_MAX`], [`EXCEPTIONS_MAX`],
//!   [`REVOCATIONS_MAX`], ..).
//! - A room has a limit in bytes ([`ROOM_SHARED_BYTES_MAX`], with `Rule::RoomSizeLimit`).
//! - A room and its breakout rooms share their limits (`meeting`, with `Rule::MeetingQuotas`).
//! - Equal histories give byte-identical snapshots.
//!
//! # Order of events
//! Causes precede effects: `RoomOpened`, then `ParticipantJoined`; `TrackPublished`, then its
//! publisher's `ParticipantChanged`; `TrackUnpublished` for each track, then `ParticipantLeft`;
//! `RoomChanged` after whatever changed the counts. A new track or participant implies the
//! subscriptions that follow from it: `SubscriptionsChanged` is emitted only when something else
//! changes them. The events of the command's own room come first, and then those of each room that
//! a participant is forwarded to.
//!
//! Codemap: `room` one open room; `roster` its members; `publication` tracks; `subscription`
//! derived subscriptions; `data_track` data tracks and their subscribers; `permission` permission
//! checks; `forward` participants in several rooms; `revocation` tokens that are refused; `limit`
//! and `size` bounds; [`shared`] persistent maps; `snapshot` bytes, with `extension` for newer
//! fields; `invariant` consistency checks; [`egress`] outgoing and [`ingress`] incoming streams,
//! beside the rooms.
#![no_std]
extern crate alloc;
#[cfg(test)]
extern crate std;

mod data_track;
pub mod egress;
mod extension;
mod forward;
pub mod ingress;
mod invariant;
mod limit;
mod meeting;
mod permission;
mod publication;
mod revocation;
mod room;
mod roster;
pub mod shared;
mod size;
mod snapshot;
mod subscription;

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec,
    vec::Vec,
};

use proto::{
    id::{Identity, NodeId, ParticipantSid, RoomName, RoomSid, TrackSid},
    level::Level,
    media::Source,
    room::{
        LeaveReason, Participant, Publication, Reject, Room, RoomCommand, RoomEvent, RoomSettings,
        command::RoomAction, event::EventKind,
    },
    time::LogTime,
};

pub use crate::{
    data_track::DataSubscription,
    forward::DESTINATIONS_MAX,
    invariant::Violation,
    limit::{
        AUDIENCE_ENTRIES_MAX, ENCODINGS_MAX, EXCEPTIONS_MAX, MEMBERS_MAX, OPAQUE_NUMBERS_MAX,
        ROOMS_MAX,
    },
    meeting::{MEETING_METADATA_BYTES_MAX, MEETING_ROOMS_MAX},
    revocation::{REVOCATIONS_MAX, REVOCATIONS_OF_ROOM_MAX},
    size::{
        AUDIENCE_BYTES_MAX, EXCEPTIONS_BYTES_MAX, LISTENER_AUDIENCE_BYTES_MAX,
        MEMBER_ALLOWANCE_BYTES, ROOM_SHARED_BYTES_MAX,
    },
    snapshot::{RestoreError, SNAPSHOT_LAYOUT},
};
use crate::{
    forward::Forwards,
    revocation::Revocations,
    room::OpenRoom,
    shared::{SharedSet, TrackedMap},
};

/// Every open room.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rooms {
    /// The latest time a command came with.
    at: LogTime,
    rooms: TrackedMap<RoomName, OpenRoom>,
    /// When each empty room closes; derived from `rooms` alone, so that a raise of the level
    /// leaves it valid. At a lower level, some of these rooms stay open.
    expiries: SharedSet<(LogTime, RoomName)>,
    revocations: Revocations,
    forwards: Forwards,
}

impl Rooms {
    /// No room is open.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Follows a log time that the operator has set back.
    pub const fn set_time_back(&mut self, to: LogTime) {
        self.at = to;
    }

    /// [`Rooms::apply_at_level`] with the rules of [`Level::MAX`].
    ///
    /// # Errors
    /// As [`Rooms::apply_at_level`].
    pub fn apply(&mut self, at: LogTime, command: &RoomCommand) -> Result<Vec<RoomEvent>, Reject> {
        self.apply_at_level(at, Level::MAX, command)
    }

    /// Applies a committed command. `at` is the log's time; should it go back, the latest time seen
    /// holds.
    ///
    /// # Errors
    /// A [`Reject`] says why the command was refused; nothing but the time was changed by it.
    pub fn apply_at_level(
        &mut self,
        at: LogTime,
        level: Level,
        command: &RoomCommand,
    ) -> Result<Vec<RoomEvent>, Reject> {
        self.forget_changes();
        self.at = self.at.max(at);
        let room = &command.room;
        let due_before = self.expires_at(room);
        let result = self.dispatch_within_meeting(level, room, &command.action);
        self.file_expiry(room, due_before);
        if cfg!(debug_assertions) {
            self.check_room(room);
        }
        let event = |kind| RoomEvent { room: room.clone(), kind };
        let mut events: Vec<RoomEvent> = result?.into_iter().map(event).collect();

        let repeated = self.follow_forwards(level, command, &events);
        events.extend(repeated);
        Ok(events)
    }

    /// The rooms that the last command may have opened, changed or closed.
    pub fn changed_rooms(&self) -> impl Iterator<Item = &RoomName> {
        self.rooms.changed()
    }

    /// The members of an open room that the last command may have added, changed or removed.
    pub fn changed_members(&self, room: &RoomName) -> impl Iterator<Item = &Identity> {
        self.rooms.get(room).into_iter().flat_map(|room| room.roster.changed())
    }

    /// The room of this name, if it is open.
    #[must_use]
    pub fn room(&self, name: &RoomName) -> Option<Room> {
        self.rooms.get(name).map(OpenRoom::view)
    }

    /// Every open room, by name.
    pub fn rooms(&self) -> impl Iterator<Item = Room> {
        self.rooms.values().map(OpenRoom::view)
    }

    /// The names of the open rooms that begin with `prefix`.
    pub fn names_with<'a>(&'a self, prefix: &str) -> impl Iterator<Item = &'a RoomName> + use<'a> {
        let prefix = RoomName::from(prefix);
        let names = self.rooms.range(prefix.clone()..).map(|(name, _)| name);
        names.take_while(move |name| name.as_str().starts_with(prefix.as_str()))
    }

    /// The names of the open rooms.
    pub fn names(&self) -> impl Iterator<Item = &RoomName> {
        self.rooms.keys()
    }

    /// The names of the rooms that have been open since a time or longer.
    pub fn open_since(&self, at: LogTime) -> impl Iterator<Item = &RoomName> {
        self.rooms.values().filter(move |room| room.created_at <= at).map(|room| &room.name)
    }

    /// How many rooms are open.
    #[must_use]
    pub fn count(&self) -> usize {
        self.rooms.len()
    }

    /// A room's participants, by identity; empty if it is not open.
    pub fn participants(&self, room: &RoomName) -> impl Iterator<Item = &Participant> {
        self.rooms.get(room).into_iter().flat_map(|room| room.roster.participants())
    }

    /// For how many participants a room stays open; see [`Participant::keeps_open`].
    #[must_use]
    pub fn keepers(&self, room: &RoomName) -> u32 {
        self.rooms.get(room).map_or(0, |room| room.roster.counts().keepers)
    }

    /// The nodes that host at least one participant.
    #[must_use]
    pub fn hosting_nodes(&self) -> BTreeSet<NodeId> {
        self.rooms.values().flat_map(|room| room.roster.hosts()).map(|(node, _)| node).collect()
    }

    /// The nodes that host a room's participants, and how many each.
    pub fn hosts(&self, room: &RoomName) -> impl Iterator<Item = (NodeId, usize)> {
        self.rooms.get(room).into_iter().flat_map(|room| room.roster.hosts())
    }

    /// Every published track of a room with its owner, by sid; none if it is not open.
    pub fn tracks(&self, room: &RoomName) -> impl Iterator<Item = (&Participant, &Publication)> {
        let roster = self.rooms.get(room).map(|room| &room.roster);
        roster
            .into_iter()
            .flat_map(|roster| roster.owners().keys().filter_map(|track| roster.track(track)))
    }

    /// The one of some nodes that carries most of a room's tracks; `None` when they carry none.
    #[must_use]
    pub fn home(&self, room: &RoomName, among: &BTreeSet<NodeId>) -> Option<NodeId> {
        let mut counts: BTreeMap<NodeId, u32> = BTreeMap::new();
        for (owner, _) in self.tracks(room).filter(|(owner, _)| among.contains(&owner.node)) {
            *counts.entry(owner.node).or_default() += 1;
        }
        // Among equals the one with the smallest id.
        counts.into_iter().rev().max_by_key(|(_, tracks)| *tracks).map(|(node, _)| node)
    }

    /// One command per room that removes the participants a node currently hosts.
    pub fn node_loss_commands(&self, node: NodeId) -> impl Iterator<Item = RoomCommand> {
        self.rooms.iter().filter_map(move |(name, room)| {
            let carried = room.roster.participants().filter(|who| who.node == node);
            let until = carried.map(|who| who.joined_at).max()?;
            Some(RoomCommand { room: name.clone(), action: RoomAction::Lose { node, until } })
        })
    }

    /// The participant of this identity.
    #[must_use]
    pub fn participant(&self, room: &RoomName, identity: &Identity) -> Option<&Participant> {
        self.rooms.get(room)?.roster.participant(identity)
    }

    /// Whose session this is.
    #[must_use]
    pub fn identity_of(&self, room: &RoomName, sid: &ParticipantSid) -> Option<Identity> {
        self.rooms.get(room)?.roster.identity_of(sid).cloned()
    }

    /// A published track and its owner.
    #[must_use]
    pub fn track(&self, room: &RoomName, sid: &TrackSid) -> Option<(&Participant, &Publication)> {
        self.rooms.get(room)?.roster.track(sid)
    }

    /// Whether `subscriber` receives `track`: it may subscribe, the track is another's, its owner's
    /// audience admits it, and it is subscribed by itself (`auto_subscribe`) or by
    /// `SetSubscribed`, whichever came last.
    #[must_use]
    pub fn is_subscribed(&self, room: &RoomName, subscriber: &Identity, track: &TrackSid) -> bool {
        self.rooms.get(room).is_some_and(|room| room.is_subscribed(subscriber, track))
    }

    /// Every track that `subscriber` receives, with its owner, by owner's identity and sid.
    #[must_use]
    pub fn subscriptions(
        &self,
        room: &RoomName,
        subscriber: &Identity,
    ) -> Vec<(ParticipantSid, Publication)> {
        let Some(room) = self.rooms.get(room) else {
            return Vec::new();
        };
        room.subscriptions(subscriber)
            .map(|(owner, track)| (owner.sid.clone(), track.clone()))
            .collect()
    }

    /// Whether a participant may join a room, which is opened for them if it must be and
    /// `may_create` says so.
    ///
    /// # Errors
    /// What a join would be refused for now.
    pub fn may_join(
        &self,
        room: &RoomName,
        newcomer: &Participant,
        may_create: bool,
    ) -> Result<(), Reject> {
        match self.rooms.get(room) {
            Some(open) => open.check_newcomer(newcomer),
            None if may_create => {
                limit::check_participant(newcomer)?;
                self.check_meeting_has_place(room)?;
                self.check_room_for_another()
            }
            None => Err(not_found(room)),
        }
    }

    /// Whether a participant may publish another track from `source`, before it is asked to
    /// negotiate one.
    ///
    /// # Errors
    /// `RoomNotFound`, `ParticipantNotFound`, `PublishNotPermitted` or `TooManyTracks`.
    pub fn may_publish(
        &self,
        room: &RoomName,
        identity: &Identity,
        source: Source,
    ) -> Result<(), Reject> {
        let open = self.rooms.get(room).ok_or_else(|| not_found(room))?;
        permission::check_publish(open.roster.session(identity, None)?, source)
    }

    /// The next time at which [`RoomAction::Expire`] closes a room at [`Level::MAX`], and which.
    #[must_use]
    pub fn next_expiry(&self) -> Option<(LogTime, RoomName)> {
        self.expiries.first().cloned()
    }

    /// The rooms that [`RoomAction::Expire`] closes at a time, the first to be due first.
    pub fn due(&self, at: LogTime, level: Level) -> impl Iterator<Item = &RoomName> {
        let filed = self.expiries.iter().take_while(move |(due, _)| *due <= at);
        filed.map(|(_, room)| room).filter(move |room| self.is_due(room, at, level))
    }

    /// Whether a room is among those that are [`Self::due`].
    #[must_use]
    pub fn is_due(&self, name: &RoomName, at: LogTime, level: Level) -> bool {
        self.rooms.get(name).is_some_and(|room| room.is_due(at, level))
    }

    fn forget_changes(&mut self) {
        for name in self.rooms.clone().changed() {
            if let Some(room) = self.rooms.get_mut(name) {
                room.roster.forget_changes();
            }
        }
        self.rooms.forget_changes();
    }

    fn dispatch(
        &mut self,
        level: Level,
        name: &RoomName,
        action: &RoomAction,
    ) -> Result<Vec<EventKind>, Reject> {
        match action {
            RoomAction::Create { sid, settings } => self.create(name, sid, settings),
            RoomAction::Close => self.close(name, LeaveReason::RoomDeleted),
            RoomAction::Expire if self.is_due(name, self.at, level) => {
                self.close(name, LeaveReason::RoomClosed)
            }
            RoomAction::Expire => Ok(Vec::new()),
            RoomAction::SetMetadata { metadata } => self.open(name)?.set_metadata(metadata),
            RoomAction::Join { participant, .. } if participant.kind.is_forwarded() => {
                Err(Reject::ParticipantForwarded { identity: participant.identity.clone() })
            }
            RoomAction::Join { room_sid, create, participant } => match create {
                Some(settings) if !self.rooms.contains_key(name) => {
                    self.open_with(level, name, room_sid, settings, participant)
                }
                Some(_) | None => {
                    let at = self.at;
                    let join = |room: &mut OpenRoom| room.join(at, level, participant);
                    self.open(name)?.change_within_size(level, &participant.identity, join)
                }
            },
            RoomAction::Participant { identity, sid, action } => {
                let at = self.at;
                let act = |room: &mut OpenRoom| room.act(at, level, identity, sid.as_ref(), action);
                let room = self.open(name)?;
                room.check_forwarded(identity, action)?;
                if size::adds_data(action) {
                    room.change_within_size(level, identity, act)
                } else {
                    act(room)
                }
            }
            RoomAction::Lose { node, until } => {
                let at = self.at;
                Ok(self.open(name)?.lose(at, level, *node, *until))
            }
            RoomAction::Forward { source, identity, room_sid, settings } => {
                self.forward(level, (source, identity), name, (room_sid, settings))
            }
            RoomAction::Revoke { identity, tokens } => self.revoke(level, name, identity, *tokens),
            RoomAction::SetPlayoutDelay { sid, delay } => {
                let room = self.open(name)?;
                if room.sid == *sid {
                    room.settings.playout_delay = Some(*delay);
                }
                Ok(Vec::new())
            }
        }
    }

    fn create(
        &mut self,
        name: &RoomName,
        sid: &RoomSid,
        settings: &RoomSettings,
    ) -> Result<Vec<EventKind>, Reject> {
        if self.rooms.contains_key(name) {
            return Ok(Vec::new());
        }
        self.check_room_for_another()?;
        let room = OpenRoom::open(name, sid, settings, self.at)?;
        let opened = EventKind::RoomOpened(room.view());
        self.rooms.insert(name.clone(), room);
        Ok(vec![opened])
    }

    /// Opens a room for its first participant; if that one is refused, the room stays closed.
    fn open_with(
        &mut self,
        level: Level,
        name: &RoomName,
        sid: &RoomSid,
        settings: &RoomSettings,
        first: &Participant,
    ) -> Result<Vec<EventKind>, Reject> {
        self.check_room_for_another()?;
        let mut room = OpenRoom::open(name, sid, settings, self.at)?;
        let mut whats = vec![EventKind::RoomOpened(room.view())];
        whats.append(&mut room.join(self.at, level, first)?);
        self.rooms.insert(name.clone(), room);
        Ok(whats)
    }

    fn close(&mut self, name: &RoomName, reason: LeaveReason) -> Result<Vec<EventKind>, Reject> {
        let room = self.rooms.remove(name).ok_or_else(|| not_found(name))?;
        Ok(room.close(reason))
    }

    fn open(&mut self, name: &RoomName) -> Result<&mut OpenRoom, Reject> {
        self.rooms.get_mut(name).ok_or_else(|| not_found(name))
    }

    fn check_room_for_another(&self) -> Result<(), Reject> {
        if self.rooms.len() >= ROOMS_MAX {
            return Err(Reject::TooManyRooms { limit: ROOMS_MAX });
        }
        Ok(())
    }

    /// When an empty room's timeout ends. `None`: it is closed, or a participant keeps it open.
    #[must_use]
    pub fn expires_at(&self, name: &RoomName) -> Option<LogTime> {
        self.rooms.get(name).and_then(OpenRoom::expires_at)
    }

    /// Brings the expiry index up to date with a room that was due at `before`.
    fn file_expiry(&mut self, name: &RoomName, before: Option<LogTime>) {
        let after = self.expires_at(name);
        if before == after {
            return;
        }
        if let Some(at) = before {
            self.expiries.remove(&(at, name.clone()));
        }
        self.expiries.extend(after.map(|at| (at, name.clone())));
    }
}

fn not_found(room: &RoomName) -> Reject {
    Reject::RoomNotFound { room: room.clone() }
}

#[cfg(test)]
mod tests;

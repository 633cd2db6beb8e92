//! The transaction of one command: its time and level, the rows, and the events it causes.

use alloc::{boxed::Box, string::String, sync::Arc, vec::Vec};
use core::any::Any;

use proto::{
    id::{IngressId, ParticipantSid, RoomName},
    level::Level,
    room::data_blob::DataBlob,
    store::{Batch, Direction, Overlay, ScanControl, View},
    time::LogTime,
};

use crate::{
    Applied, Domain, Registry, State, chat_table::AccountEvent, endings::Provenance,
    restore::Roster,
};

/// What a command reads and changes. As a [`View`] it shows its own writes.
pub struct Transaction<'a> {
    /// The log's time.
    pub at: LogTime,
    /// The cluster's level at this entry. A changed rule applies from its level on.
    pub level: Level,
    /// The domains that follow what the command does.
    pub domains: Registry,
    /// The rows before the command, for rules that take them beside [`Self::batch`].
    pub rows: &'a dyn View,
    /// The changed rows, for rules that write them without a [`Table`](crate::Table).
    pub batch: &'a mut Batch,
    /// The caller's text for the after-callbacks that the command causes.
    pub context: Option<String>,
    /// Of the participants that a room command may remove, those whose media has not come up.
    pub connecting: Vec<ParticipantSid>,
    /// The room command whose events are followed sets a permission, which they do not say.
    pub sets_permission: bool,
    /// The removal whose events are followed is for the end of one login, and ends no other token.
    pub ends_login: bool,
    /// The command whose events are followed passes a decision on to another call of a number.
    pub enforces_decision: bool,
    /// The join that is applied ends a move within one application, which no limit refuses.
    pub(crate) stays_in_application: bool,
    /// The data blobs of a participant who is moved, between its departure and its join.
    pub moving_data_blobs: Vec<DataBlob>,
    /// The meeting that a person is moved out of, between their departure and their join.
    pub moving_from: Option<RoomName>,
    /// The ingress whose participant is moved, between its departure and its join.
    pub(crate) moving_ingress: Option<IngressId>,
    /// Random bits of a restore. A command has none, since all replicas must apply it alike.
    pub restore_random: u128,
    /// The former members of the groups that a restore has closed.
    pub closed_groups: Vec<Roster>,
    /// The makers behind the request whose command this is, if it may make something lasting.
    pub(crate) provenance: Provenance,
    /// The domain of the log entry, as opposed to those that it calls.
    pub(crate) command_tag: Option<u8>,
    state: &'a mut Arc<State>,
    is_state_changed: bool,
    events: Vec<Events>,
    wakes_leader: bool,
}

/// The events of one command in one domain.
#[derive(Debug)]
pub struct Events {
    /// The domain's tag.
    pub tag: u8,
    /// Its `Vec<Event>`.
    pub events: Box<dyn Any + Send>,
}

impl<'a> Transaction<'a> {
    /// A transaction whose changes go into `state` and `batch`.
    pub fn new(
        domains: Registry,
        rows: &'a dyn View,
        at: LogTime,
        level: Level,
        state: &'a mut Arc<State>,
        batch: &'a mut Batch,
    ) -> Self {
        Self {
            at,
            level,
            domains,
            rows,
            batch,
            context: None,
            connecting: Vec::new(),
            sets_permission: false,
            ends_login: false,
            enforces_decision: false,
            stays_in_application: false,
            moving_data_blobs: Vec::new(),
            moving_from: None,
            moving_ingress: None,
            restore_random: 0,
            closed_groups: Vec::new(),
            provenance: Provenance::default(),
            command_tag: None,
            state,
            is_state_changed: false,
            events: Vec::new(),
            wakes_leader: false,
        }
    }

    /// The state in memory.
    #[must_use]
    pub fn state(&self) -> &State {
        self.state
    }

    /// The state in memory, to change. The caller also writes the rows it is restored from.
    pub fn state_mut(&mut self) -> &mut State {
        self.is_state_changed = true;
        Arc::make_mut(self.state)
    }

    /// Emits events to the subscribers of a domain.
    pub fn emit<D: Domain>(&mut self, mut events: Vec<D::Event>) {
        let earlier = self.events.iter_mut().find(|earlier| earlier.tag == D::TAG);
        match earlier.and_then(|earlier| earlier.events.downcast_mut::<Vec<D::Event>>()) {
            Some(earlier) => earlier.append(&mut events),
            None if events.is_empty() => {}
            None => self.events.push(Events { tag: D::TAG, events: Box::new(events) }),
        }
    }

    /// Has the domains follow an accepted chat command, in the order of the registry.
    pub fn announce_chat_change(&mut self, change: &dyn Any, accounts: &[AccountEvent]) {
        for domain in self.domains {
            if !accounts.is_empty() {
                (domain.follow_accounts)(self, accounts);
            }
            (domain.follow_chat)(self, change);
        }
    }

    /// Has the leader call [`Domain::due`] without waiting for its next tick.
    pub const fn wake_leader(&mut self) {
        self.wakes_leader = true;
    }

    /// Writes a row, or removes it for `None`.
    pub(crate) fn set_row(&mut self, prefix: &[u8], name: &[u8], row: Option<Vec<u8>>) {
        let key = [prefix, name].concat();
        match row {
            Some(row) => self.batch.put(key, row),
            None => self.batch.remove(key),
        }
    }

    pub(crate) fn finish(self, result: Box<dyn Any + Send>) -> Applied {
        let state = self.is_state_changed.then(|| Arc::clone(self.state));
        Applied { result, events: self.events, state, wakes_leader: self.wakes_leader }
    }
}

impl View for Transaction<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        Overlay { base: self.rows, batch: self.batch }.get(key)
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        Overlay { base: self.rows, batch: self.batch }.scan(from, to, direction, visit);
    }
}

//! Dispatch of log entries to their domains.

use alloc::{boxed::Box, collections::BTreeSet, string::String, sync::Arc, vec::Vec};
use core::any::Any;

use proto::{
    id::RoomName,
    im::UserId,
    level::Level,
    room,
    store::{Batch, View},
    time::LogTime,
};
use state_rooms::RestoreError;

use crate::{
    Domain, Events, State, Tick, Transaction, Unreadable,
    application_sweep::Sweep,
    chat_table::AccountEvent,
    domain,
    endings::{self, Thing},
    losses::Loss,
    snapshot::POSITION,
};

/// The domains of a machine, in the order in which they follow. The program's is in the crate
/// `state-registry`.
pub type Registry = &'static [Registration];
/// A domain's `Result<Output, Reject>`.
type AnyResult = Box<dyn Any + Send>;
/// A domain's [`Domain::erase`].
type Eraser = fn(&mut Transaction<'_>, &BTreeSet<UserId>, &[u8]) -> Option<Vec<u8>>;

/// All domains of one node.
#[derive(Debug)]
pub struct Machine {
    domains: Registry,
    state: Arc<State>,
}

/// The outcome of one command.
#[derive(Debug)]
pub struct Applied {
    /// The `Result<Output, Reject>` of the command's domain.
    pub result: AnyResult,
    /// The events it caused, in any domain.
    pub events: Vec<Events>,
    /// The state in memory after it, if that changed.
    pub state: Option<Arc<State>>,
    /// The leader should look for due commands at once.
    pub wakes_leader: bool,
}

impl Machine {
    /// A machine without state.
    #[must_use]
    pub fn new(domains: Registry) -> Self {
        Self { domains, state: Arc::default() }
    }

    /// Loads the state that is kept in memory.
    ///
    /// # Errors
    /// A row is damaged, or was written by a later program.
    pub fn restore(domains: Registry, rows: &dyn View) -> Result<Self, RestoreError> {
        Ok(Self { domains, state: Arc::new(State::read(rows)?) })
    }

    /// Applies a committed command; `batch` receives the changed rows.
    ///
    /// # Errors
    /// The command cannot be read whole. Nothing was changed, and the node must stop.
    pub fn apply(
        &mut self,
        rows: &dyn View,
        at: LogTime,
        level: Level,
        command: &[u8],
        batch: &mut Batch,
    ) -> Result<Applied, Unreadable> {
        let (provenance, command) = endings::unwrap(command)?;
        let (tag, command) = command.split_first().ok_or(Unreadable::Empty)?;
        let domain = self.domains.iter().find(|domain| domain.tag == *tag);
        let domain = domain.ok_or(Unreadable::UnknownDomain(*tag))?;

        let mut tx = Transaction::new(self.domains, rows, at, level, &mut self.state, batch);
        tx.provenance = provenance;
        domain.apply_to(tx, command)
    }

    /// Applies what follows a command's tag.
    pub(crate) fn apply_in(
        &mut self,
        domain: &Registration,
        rows: &dyn View,
        at: LogTime,
        level: Level,
        command: &[u8],
        batch: &mut Batch,
    ) -> Result<Applied, Unreadable> {
        let tx = Transaction::new(self.domains, rows, at, level, &mut self.state, batch);
        domain.apply_to(tx, command)
    }

    /// Its domains.
    #[must_use]
    pub const fn domains(&self) -> Registry {
        self.domains
    }

    /// The state in memory.
    #[must_use]
    pub const fn state(&self) -> &Arc<State> {
        &self.state
    }
}

/// Applies a command to a copy of the state, and returns its `Result<Output, Reject>` if it had no
/// effect. A rejection that has one, such as a wrong code that uses up an attempt, gives `None`.
#[must_use]
pub fn rehearse(
    domains: Registry,
    state: Arc<State>,
    rows: &dyn View,
    at: LogTime,
    level: Level,
    command: &[u8],
) -> Option<Box<dyn Any + Send>> {
    let mut batch = Batch::new();
    let applied = Machine { domains, state }.apply(rows, at, level, command, &mut batch).ok()?;
    // The position counts the commands of rooms, also those that are rejected.
    let is_unchanged = batch.iter().all(|(key, _)| key == POSITION);
    (is_unchanged && applied.events.is_empty()).then_some(applied.result)
}

/// The encoded commands that are due in any domain.
#[must_use]
pub fn due(domains: Registry, tick: &Tick<'_>) -> Vec<Vec<u8>> {
    domains.iter().flat_map(|domain| (domain.due)(tick)).collect()
}

/// A domain with its types erased.
#[derive(Clone, Copy, Debug)]
pub struct Registration {
    /// [`Domain::TAG`].
    pub tag: u8,
    /// [`Domain::TRACE_NAME`].
    pub trace_name: &'static str,
    apply: fn(&mut Transaction<'_>, &[u8]) -> Result<AnyResult, Unreadable>,
    pub(crate) screen_arrival:
        fn(&Transaction<'_>, &RoomName, &mut room::Participant) -> Result<(), room::Reject>,
    pub(crate) follow: fn(&mut Transaction<'_>, &[room::RoomEvent]),
    pub(crate) follow_chat: fn(&mut Transaction<'_>, &dyn Any),
    pub(crate) follow_accounts: fn(&mut Transaction<'_>, &[AccountEvent]),
    pub(crate) follow_egress: fn(&mut Transaction<'_>, &proto::egress::Egress),
    /// [`Domain::follow_loss`].
    pub follow_loss: fn(&mut Transaction<'_>, &Loss),
    pub(crate) follow_ending: fn(&mut Transaction<'_>, &Thing),
    pub(crate) follow_pause: fn(&mut Transaction<'_>, &Thing),
    /// [`Domain::erase`].
    pub erase: Eraser,
    pub(crate) sweep: fn(&mut Transaction<'_>, &mut Sweep<'_>),
    pub(crate) shows_withdrawals: fn(&[u8]) -> bool,
    pub(crate) repeat_withdrawals: fn(&mut Transaction<'_>, &dyn View) -> Vec<String>,
    due: fn(&Tick<'_>) -> Vec<Vec<u8>>,
}

impl Registration {
    fn apply_to(&self, mut tx: Transaction<'_>, command: &[u8]) -> Result<Applied, Unreadable> {
        tx.command_tag = Some(self.tag);
        let result = (self.apply)(&mut tx, command)?;
        endings::end_latecomers(&mut tx);
        Ok(tx.finish(result))
    }

    /// That of a domain.
    #[must_use]
    pub const fn of<D: Domain>() -> Self {
        Self {
            tag: D::TAG,
            trace_name: D::TRACE_NAME,
            apply: |tx, bytes| Ok(Box::new(D::apply(tx, domain::decode::<D>(bytes)?))),
            screen_arrival: D::screen_arrival,
            follow: D::follow,
            follow_chat: D::follow_chat,
            follow_accounts: D::follow_accounts,
            follow_egress: D::follow_egress,
            follow_loss: D::follow_loss,
            follow_ending: D::follow_ending,
            follow_pause: D::follow_pause,
            erase: D::erase,
            sweep: D::sweep,
            shows_withdrawals: D::shows_withdrawals,
            repeat_withdrawals: D::repeat_withdrawals,
            due: |tick| {
                let due = D::due(tick).into_iter().filter(|due| D::level(due) <= tick.level);
                due.filter_map(|due| domain::encode::<D>(&due).ok()).collect()
            },
        }
    }
}

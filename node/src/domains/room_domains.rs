//! The room, egress and ingress state machines, which apply commands in one shared order.

use proto::{
    egress, ingress,
    room::{self, event::EventKind},
    store::{Batch, Direction, ScanControl, View, space},
    time::LogTime,
};
use rooms::{RestoreError, Rooms, egress::Egresses, ingress::Ingresses};
use serde::{Deserialize, Serialize};

/// Row of [`Position`].
const POSITION: &[u8] = &[space::ROOMS, 0];
/// Prefix of the rows of open rooms; the name follows.
const OPEN: &[u8] = &[space::ROOMS, 1];
/// Row of what belongs to no single egress.
const EGRESSES: &[u8] = &[space::ROOMS, 2];
/// Prefix of the rows of egresses; the id follows.
const EGRESS: &[u8] = &[space::ROOMS, 3];
/// Prefix of the rows of ingresses; the id follows.
const INGRESS: &[u8] = &[space::ROOMS, 8];
/// Prefix of the rows of revoked tokens; room and identity follow, with a byte between them that no
/// text has.
const REVOKED: &[u8] = &[space::ROOMS, 9];

/// A command about a room, an egress or an ingress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DomainCommand {
    /// About a room.
    Room(Box<room::Command>),
    /// About an egress.
    Egress(Box<egress::Command>),
    /// About an ingress.
    Ingress(Box<ingress::Command>),
}

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DomainOutput {
    /// A room command's result, with the egress and ingress events it caused.
    Room(Result<Vec<room::Event>, room::Reject>, Vec<egress::Event>, Vec<ingress::Event>),
    /// An egress command's result.
    Egress(Result<Vec<egress::Event>, egress::Reject>),
    /// An ingress command's result.
    Ingress(Result<Vec<ingress::Event>, ingress::Reject>),
}

/// How far all of them have come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    /// The latest time a command came with.
    pub(super) at: LogTime,
    /// How many commands were applied.
    pub(crate) count: u64,
}

/// Rooms, egresses and ingresses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct RoomDomains {
    pub(crate) rooms: Rooms,
    pub(crate) egresses: Egresses,
    pub(crate) ingresses: Ingresses,
    pub(crate) position: Position,
}

impl RoomDomains {
    /// What the rows of a view hold.
    ///
    /// # Errors
    /// A row is damaged.
    pub(crate) fn read(view: &dyn View) -> Result<Self, RestoreError> {
        let position = match view.get(POSITION) {
            None => Position::default(),
            Some(row) => postcard::from_bytes(&row).map_err(|_| RestoreError::Malformed)?,
        };
        let rows = |prefix: &[u8]| {
            let mut rows = Vec::new();
            view.scan_prefix(prefix, Direction::Up, &mut |_, row| {
                rows.push(row.to_vec());
                ScanControl::Continue
            });
            rows
        };
        let (open, mixes, head) = (rows(OPEN), rows(EGRESS), view.get(EGRESSES));
        let ingresses = rows(INGRESS);
        let revoked = rows(REVOKED);
        let rooms = Rooms::from_rows(position.at, open.iter().map(Vec::as_slice))?
            .with_revocations(revoked.iter().map(Vec::as_slice))?;
        let mixes = mixes.iter().map(Vec::as_slice);
        let egresses = Egresses::from_rows(position.at, head.as_deref(), mixes)?;
        let ingresses = Ingresses::from_rows(ingresses.iter().map(Vec::as_slice))?;
        Ok(Self { rooms, egresses, ingresses, position })
    }

    /// Applies a command.
    pub(crate) fn apply(&mut self, at: LogTime, asked: &DomainCommand) -> DomainOutput {
        // One clock for both, so that it does not matter which of them a replica read from its
        // rows.
        let at = self.position.at.max(at);
        self.position = Position { at, count: self.position.count + 1 };
        match asked {
            DomainCommand::Room(command) => {
                let result = self.rooms.apply(at, command);
                let events = result.as_deref().unwrap_or_default();
                let egresses = self.egresses.follow(at, events);
                let ingresses = self.ingresses.follow(at, events);
                DomainOutput::Room(result, egresses, ingresses)
            }
            DomainCommand::Egress(command) => {
                DomainOutput::Egress(self.egresses.apply(at, &self.rooms, command))
            }
            DomainCommand::Ingress(command) => {
                DomainOutput::Ingress(self.ingresses.apply(at, command))
            }
        }
    }

    /// Writes the rows that a command changed.
    pub(super) fn write(&self, asked: &DomainCommand, became: &DomainOutput, batch: &mut Batch) {
        put(batch, POSITION.to_vec(), &self.position);
        if let DomainCommand::Room(command) = asked {
            set(batch, (OPEN, command.room.as_str()), self.rooms.row(&command.room));
        }
        if let DomainOutput::Room(Ok(events), ..) = became {
            for event in events {
                let (room, identity) = match &event.kind {
                    EventKind::TokensRevoked(identity) => (&event.room, identity),
                    EventKind::RevocationEnded(room, identity) => (room, identity),
                    _ => continue,
                };
                let name = [room.as_str().as_bytes(), identity.as_str().as_bytes()].join(&0xff);
                put_or_remove(batch, REVOKED, &name, self.rooms.revocation_row(room, identity));
            }
        }
        let (egresses, ingresses): (&[egress::Event], &[ingress::Event]) = match became {
            DomainOutput::Room(_, egresses, ingresses) => (egresses, ingresses),
            DomainOutput::Egress(Ok(egresses)) => (egresses, &[]),
            DomainOutput::Ingress(Ok(ingresses)) => (&[], ingresses),
            DomainOutput::Egress(Err(_)) | DomainOutput::Ingress(Err(_)) => return,
        };
        for event in egresses {
            let id = &event.egress.id;
            set(batch, (EGRESS, id.as_str()), self.egresses.row(id));
        }
        if !egresses.is_empty() {
            batch.put(EGRESSES.to_vec(), self.egresses.head());
        }
        for event in ingresses {
            let id = &event.ingress.id;
            set(batch, (INGRESS, id.as_str()), self.ingresses.row(id));
        }
    }
}

/// Writes a row, or removes it when there is none any more.
fn set(batch: &mut Batch, (prefix, name): (&[u8], &str), row: Option<Vec<u8>>) {
    put_or_remove(batch, prefix, name.as_bytes(), row);
}

fn put_or_remove(batch: &mut Batch, prefix: &[u8], name: &[u8], row: Option<Vec<u8>>) {
    let key = [prefix, name].concat();
    match row {
        Some(row) => batch.put(key, row),
        None => batch.remove(key),
    }
}

#[expect(clippy::expect_used, reason = "a replica that cannot write its state must stop")]
fn put(batch: &mut Batch, key: Vec<u8>, value: &impl Serialize) {
    batch.put(key, postcard::to_stdvec(value).expect("plain numbers are serialisable"));
}

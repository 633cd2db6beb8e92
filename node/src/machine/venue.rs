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
const MIXES: &[u8] = &[space::ROOMS, 2];
/// Prefix of the rows of egresses; the id follows.
const MIX: &[u8] = &[space::ROOMS, 3];
/// Prefix of the rows of ingresses; the id follows.
const INGRESS: &[u8] = &[space::ROOMS, 8];
/// Prefix of the rows of revoked tokens; room and identity follow, with a byte between them that no
/// text has.
const REVOKED: &[u8] = &[space::ROOMS, 9];

/// A command about a room, an egress or an ingress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Asked {
    /// About a room.
    Room(Box<room::Command>),
    /// About an egress.
    Mix(Box<egress::Command>),
    /// About an ingress.
    Ingress(Box<ingress::Command>),
}

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Became {
    /// A room command's result, with the egress and ingress events it caused.
    Room(Result<Vec<room::Event>, room::Reject>, Vec<egress::Event>, Vec<ingress::Event>),
    /// An egress command's result.
    Mix(Result<Vec<egress::Event>, egress::Reject>),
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
pub(crate) struct Venue {
    pub(crate) rooms: Rooms,
    pub(crate) mixes: Egresses,
    pub(crate) ingresses: Ingresses,
    pub(crate) position: Position,
}

impl Venue {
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
        let (open, mixes, head) = (rows(OPEN), rows(MIX), view.get(MIXES));
        let ingresses = rows(INGRESS);
        let revoked = rows(REVOKED);
        let rooms = Rooms::from_rows(position.at, open.iter().map(Vec::as_slice))?
            .with_revocations(revoked.iter().map(Vec::as_slice))?;
        let mixes = mixes.iter().map(Vec::as_slice);
        let mixes = Egresses::from_rows(position.at, head.as_deref(), mixes)?;
        let ingresses = Ingresses::from_rows(ingresses.iter().map(Vec::as_slice))?;
        Ok(Self { rooms, mixes, ingresses, position })
    }

    /// Applies a command.
    pub(crate) fn apply(&mut self, at: LogTime, asked: &Asked) -> Became {
        // One clock for both, so that it does not matter which of them a replica read from its
        // rows.
        let at = self.position.at.max(at);
        self.position = Position { at, count: self.position.count + 1 };
        match asked {
            Asked::Room(command) => {
                let result = self.rooms.apply(at, command);
                let events = result.as_deref().unwrap_or_default();
                let mixes = self.mixes.follow(at, events);
                let ingresses = self.ingresses.follow(at, events);
                Became::Room(result, mixes, ingresses)
            }
            Asked::Mix(command) => Became::Mix(self.mixes.apply(at, &self.rooms, command)),
            Asked::Ingress(command) => Became::Ingress(self.ingresses.apply(at, command)),
        }
    }

    /// Writes the rows that a command changed.
    pub(super) fn write(&self, asked: &Asked, became: &Became, batch: &mut Batch) {
        put(batch, POSITION.to_vec(), &self.position);
        if let Asked::Room(command) = asked {
            set(batch, (OPEN, command.room.as_str()), self.rooms.row(&command.room));
        }
        if let Became::Room(Ok(events), ..) = became {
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
        let (mixes, ingresses): (&[egress::Event], &[ingress::Event]) = match became {
            Became::Room(_, mixes, ingresses) => (mixes, ingresses),
            Became::Mix(Ok(mixes)) => (mixes, &[]),
            Became::Ingress(Ok(ingresses)) => (&[], ingresses),
            Became::Mix(Err(_)) | Became::Ingress(Err(_)) => return,
        };
        for event in mixes {
            let id = &event.egress.id;
            set(batch, (MIX, id.as_str()), self.mixes.row(id));
        }
        if !mixes.is_empty() {
            batch.put(MIXES.to_vec(), self.mixes.head());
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

//! The ingress domain. Its rules are in `state_rooms::ingress`.

use alloc::{boxed::Box, vec::Vec};

use proto::{
    ingress::{Command, Event, Ingress, Reject},
    level::Level,
    room,
};

use crate::{
    Domain, Transaction, outbox,
    rooms::{RoomEvent, Rooms},
    snapshot::{self, INGRESS},
};

/// Streams published into rooms.
pub struct Ingresses;

impl Domain for Ingresses {
    const TAG: u8 = 3;
    type Command = Command;
    /// The ingress after the command, unless it is unknown or deleted.
    type Output = Option<Box<Ingress>>;
    type Reject = Reject;
    type Event = Event;

    fn level(_: &Command) -> Level {
        Level::BASE
    }

    fn apply(tx: &mut Transaction<'_>, command: Command) -> Result<Self::Output, Reject> {
        let at = snapshot::advance(tx);
        let events = tx.state_mut().ingresses.apply(at, &command)?;
        commit(tx, events);
        Ok(tx.state().ingresses.ingress(&command.ingress).cloned().map(Box::new))
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::Event]) {
        let at = tx.at;
        let events = tx.state_mut().ingresses.follow(at, events);
        commit(tx, events);
    }
}

/// Writes the rows that events changed, and emits them.
fn commit(tx: &mut Transaction<'_>, events: Vec<Event>) {
    for event in &events {
        let id = &event.ingress.id;
        tx.set_row(INGRESS, id.as_str().as_bytes(), tx.state().ingresses.row(id));
        tx.emit::<Rooms>(event.dismissed.iter().cloned().map(RoomEvent::Dismissed).collect());
        outbox::on_ingress(tx, event);
    }
    tx.emit::<Ingresses>(events);
}

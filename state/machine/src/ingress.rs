//! The ingress domain. Its rules are in `state_rooms::ingress`.

use alloc::{boxed::Box, vec::Vec};
use core::time::Duration;

use proto::{
    egress::Target,
    ingress::{Action, Command, Event, EventKind, Ingress, IngressParticipant, Input, Reject},
    level::Level,
    room,
};

use crate::{
    Domain, Transaction,
    jobs::{self, JOBS_OF_KIND_MAX, JobKind, Jobs, Policy},
    outbox,
    rooms::{RoomEvent, Rooms},
    snapshot::{self, INGRESS},
};

/// The pull of an ingress's URL. It is named as the ingress, and exists while that is to come in.
pub struct UrlJob;

impl JobKind for UrlJob {
    const KIND: &'static str = "ingress_url";
    /// The sealed URL.
    type Spec = Target;
    type Checkpoint = ();
    type Output = ();
}

/// Streams published into rooms.
pub struct Ingresses;

impl Domain for Ingresses {
    const TAG: u8 = 3;
    type Command = Command;
    /// The ingress after the command, unless it is unknown or deleted.
    type Output = Option<Box<Ingress>>;
    type Reject = Reject;
    type Event = Event;

    fn level(command: &Command) -> Level {
        match command.action {
            Action::Create { input: Input::Url { .. }, .. } | Action::Finish { .. } => Level::STORE,
            _ => Level::BASE,
        }
    }

    fn apply(tx: &mut Transaction<'_>, command: Command) -> Result<Self::Output, Reject> {
        let at = snapshot::advance(tx);
        let before = tx.state().ingresses.ingress(&command.ingress).map(|one| one.guest.clone());
        let events = tx.state_mut().ingresses.apply(at, &command)?;
        commit(tx, events, before.as_ref());
        Ok(tx.state().ingresses.ingress(&command.ingress).cloned().map(Box::new))
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::Event]) {
        let at = tx.at;
        let events = tx.state_mut().ingresses.follow(at, events);
        commit(tx, events, None);
    }
}

/// Writes the rows that events changed, and emits them. `before` is the participant of the ingress
/// before their command.
fn commit(tx: &mut Transaction<'_>, events: Vec<Event>, before: Option<&IngressParticipant>) {
    for event in &events {
        let id = &event.ingress.id;
        tx.set_row(INGRESS, id.as_str().as_bytes(), tx.state().ingresses.row(id));
        tx.emit::<Rooms>(event.dismissed.iter().cloned().map(RoomEvent::Dismissed).collect());

        let mut announced = event.clone();
        // The broadcast that an update ends was in the old room, under the old identity.
        if let Some(before) =
            before.filter(|_| event.dismissed.is_some() && tx.level >= Level::STORE)
        {
            announced.ingress.guest.room = before.room.clone();
            announced.ingress.guest.identity = before.identity.clone();
        }
        outbox::on_ingress(tx, &announced);
        follow_url(tx, event);
    }
    tx.emit::<Ingresses>(events);
}

// Every ingress can have the job that pulls its URL.
const _: () = assert!(proto::ingress::INGRESSES_MAX <= JOBS_OF_KIND_MAX);

/// Queues or removes the job of an ingress with a URL.
fn follow_url(tx: &mut Transaction<'_>, Event { kind, ingress, .. }: &Event) {
    let Input::Url { source } = &ingress.input else { return };
    let name = ingress.id.as_str();
    let is_wanted = *kind != EventKind::Deleted && ingress.guest.enabled && !ingress.is_finished();
    let policy = Policy { keep_for: Duration::ZERO, ..Policy::default() };
    let command = if is_wanted {
        jobs::create::<UrlJob>(name, source, policy)
    } else {
        jobs::remove::<UrlJob>(name)
    };
    // Never rejected: the ingress was promised its job.
    let _ = Jobs::apply(tx, command);
}

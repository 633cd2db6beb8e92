//! The egress domain. Its rules are in `state_rooms::egress`.
//!
//! An egress is a job whose lease is part of its own row, where level 0 keeps it.
//!
//! Codemap: `auto` the egresses that rooms start by themselves; `jobs` those that egresses queue;
//! `applications` their limits and names; `paths` their claims in buckets; `predicted_paths` what
//! older feature levels have instead.

mod applications;
mod auto;
mod jobs;
mod paths;
mod predicted_paths;

use alloc::{boxed::Box, vec, vec::Vec};

use proto::{
    egress::{
        Egress, EgressCommand, EgressEvent, ExportFault, Exports, File, PendingOutput, Reject,
        Target, command::EgressAction, event::EventKind, export::Exported, reject::Fault,
    },
    id::{EgressId, NodeId, RoomName},
    lease::Lease,
    level::Rule,
    room,
};

pub use self::{
    auto::is_automated,
    jobs::{ExportJob, WebhookJob},
    paths::first_keys_of_series,
};
use crate::{
    Domain, State, Tick, Transaction,
    application_sweep::{ROWS_EACH, Sweep, first_text},
    egress_empty_rooms, egress_room_table,
    endings::{self, Thing},
    jobs::Leased,
    outbox,
    rooms::{RoomDomainEvent, Rooms},
    snapshot::{self, EGRESS, EGRESS_HEAD},
};

/// Most egresses of a meeting, ended ones included, that its participants can cause. It is a
/// fiftieth of the cluster's table.
pub const KEPT_OF_MEETING_MAX: usize = 200;
/// Egresses ended or forgotten in one tick at most.
const EXPIRIES_MAX: usize = 64;

/// Rooms sent out as streams.
pub struct Egresses;

impl Domain for Egresses {
    const TAG: u8 = egress_room_table::TAG;
    const TRACE_NAME: &'static str = "state::egress::Egresses";
    type Command = EgressCommand;
    /// The egress after the command, unless it is unknown or forgotten.
    type Output = Option<Box<Egress>>;
    type Reject = Reject;
    type Event = EgressEvent;

    fn apply(tx: &mut Transaction<'_>, command: EgressCommand) -> Result<Self::Output, Reject> {
        snapshot::advance(tx);
        if !tx.level.has(Rule::SealedStreamKeys) && has_long_target(&command.action) {
            return Err(Reject::SpecInvalid(Fault::Targets));
        }

        let requested = match &command.action {
            EgressAction::Start(start) => Some(&*start.spec.exports),
            _ => None,
        };
        let is_makers_work = makes_or_adds_target(tx.state(), &command);
        change(tx, &command, requested)?;
        if is_makers_work && tx.state().egresses.egress(&command.egress).is_some_and(Egress::runs) {
            endings::note_addition(tx, &Thing::Egress(command.egress.clone()));
        }
        if let EgressAction::Automate(auto) = &command.action {
            auto::begin(tx, &command.egress, auto)?;
        }
        if let EgressAction::PathsChecked { bucket, occupied } = &command.action {
            let events = paths::on_checked(tx, &command.egress, bucket, occupied);
            commit(tx, events);
        }
        Ok(tx.state().egresses.egress(&command.egress).cloned().map(Box::new))
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        let at = tx.at;
        let level = tx.level;
        let State { rooms, egresses, .. } = tx.state_mut();
        let mut changes = egresses.end_orphans(at, level, rooms, events);
        changes.extend(egresses.follow(at, events));
        commit(tx, changes);
        auto::follow(tx, events);
        egress_empty_rooms::follow(tx, events);
    }

    fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::Egress(id) = thing {
            let stop = EgressCommand { egress: id.clone(), action: EgressAction::Stop };
            let _is_over_already = Self::apply(tx, stop);
        } else if let Thing::AutoEgress(room) = thing {
            auto::end(tx, room);
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<EgressCommand> {
        let State { rooms, egresses, applications, .. } = tick.state;
        let expire = |egress: &EgressId| EgressCommand {
            egress: egress.clone(),
            action: EgressAction::Expire,
        };
        let assignments = egresses.assignments(rooms, tick.leader, tick.reachable);
        let mut commands: Vec<_> =
            egresses.due(tick.now).take(EXPIRIES_MAX).map(expire).chain(assignments).collect();

        // At older levels, an egress would wait for its closed room to come back.
        if applications.has_shut_out() {
            let must_stop =
                |egress: &&Egress| egress.runs() && applications.is_shut_out(egress.room.as_str());
            for Egress { id, .. } in egresses.egresses().filter(must_stop).take(EXPIRIES_MAX) {
                commands.push(EgressCommand { egress: id.clone(), action: EgressAction::Stop });
            }
        }
        commands
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        sweep.visit_bytes(tx, EGRESS, &mut |tx, key, _| {
            let id = EgressId::from(first_text(key));
            let known = tx.state().egresses.egress(&id);
            let own = known.filter(|egress| application.owns(egress.room.as_str()));
            let Some(egress) = own.cloned() else { return 0 };

            let stop = EgressCommand { egress: id, action: EgressAction::Stop };
            let _exists = Self::apply(tx, stop);
            let forgotten = tx.state_mut().egresses.discard(&egress.id);
            commit(tx, forgotten.into_iter().collect());
            jobs::cancel(tx, &egress);
            4 * ROWS_EACH
        });
    }
}

impl Leased for Egresses {
    type Id = EgressId;
    type Scope = ();

    fn leases(state: &State, (): (), node: NodeId) -> impl Iterator<Item = (&EgressId, Lease)> {
        let running = state.egresses.egresses().filter(|egress| egress.runs());
        let leases = running.filter_map(|egress| Some((&egress.id, egress.holder?)));
        leases.filter(move |(_, lease)| lease.node == node)
    }

    fn claim(egress: EgressId, node: NodeId, instead_of: Option<u64>) -> EgressCommand {
        EgressCommand { egress, action: EgressAction::Claim { node, instead_of } }
    }

    fn release(egress: EgressId, epoch: u64) -> EgressCommand {
        EgressCommand { egress, action: EgressAction::Release { epoch } }
    }
}

/// Applies a command at the time of the transaction. `requested` has the exports of an egress that
/// a caller starts, as opposed to a room.
fn change(
    tx: &mut Transaction<'_>,
    command: &EgressCommand,
    requested: Option<&Exports>,
) -> Result<(), Reject> {
    if let EgressAction::Start(start) = &command.action {
        jobs::check_room(tx.state(), &start.spec)?;
    }
    let of_application = applications::confine(tx, command)?;
    let command = of_application.as_ref().unwrap_or(command);
    let (at, level) = (tx.at, tx.level);
    let State { rooms, egresses, .. } = tx.state_mut();
    let mut events = egresses.apply_at_level(at, level, rooms, command)?;

    // Only an accepted start claims paths, and its event must already have them.
    for EgressEvent { kind, egress } in &mut events {
        if *kind == EventKind::Started && level.has(Rule::PathClaims) {
            *egress.spec.exports = paths::claim(tx, egress, requested);
            tx.state_mut().egresses.set_paths(&egress.id, &egress.spec.exports, &[]);
        }
    }
    commit(tx, events);
    Ok(())
}

/// Whether a command starts an egress or has it push to a further place. Other changes, such as
/// that of its layout, do not make it end with their caller.
fn makes_or_adds_target(state: &State, command: &EgressCommand) -> bool {
    match (&command.action, state.egresses.egress(&command.egress)) {
        (EgressAction::Start(_), None) => true,
        (EgressAction::Update { spec, .. }, Some(before)) => {
            spec.targets.iter().any(|target| !before.spec.targets.contains(target))
        }
        _ => false,
    }
}

/// Stops the running egresses of a room.
pub fn stop_all(tx: &mut Transaction<'_>, room: &RoomName) {
    let running = tx.state().egresses.of_room(room).filter(|egress| egress.runs());
    let ids: Vec<EgressId> = running.map(|egress| egress.id.clone()).collect();
    for egress in ids {
        // Never rejected: the egress exists.
        let _ = Egresses::apply(tx, EgressCommand { egress, action: EgressAction::Stop });
    }
}

/// Whether an action has a target that is valid only because it is sealed.
fn has_long_target(action: &EgressAction) -> bool {
    let spec = match action {
        EgressAction::Start(start) => &start.spec,
        EgressAction::Update { spec, .. } => &**spec,
        _ => return false,
    };
    spec.targets.iter().any(|target| target.url.len() > Target::URL_BYTES_MAX)
}

/// Gives an egress the result of its export, and returns whether it has waited for that.
pub fn finish_export(
    tx: &mut Transaction<'_>,
    egress: EgressId,
    result: Result<Box<Exported>, ExportFault>,
) -> bool {
    snapshot::advance(tx);
    let waits = tx.state().egresses.egress(&egress).and_then(|egress| egress.outputs.waits);
    let command = EgressCommand { egress, action: EgressAction::Exported(result) };
    change(tx, &command, None).is_ok() && waits == Some(PendingOutput::Export)
}

/// Changes the file list of an egress, unless the egress is forgotten.
pub fn edit_files(tx: &mut Transaction<'_>, id: &EgressId, edit: impl FnOnce(&mut Vec<File>)) {
    let at = snapshot::advance(tx);
    let events = tx.state_mut().egresses.edit_files(at, id, edit);
    commit(tx, events);
}

/// Writes the rows that events changed, and emits them.
fn commit(tx: &mut Transaction<'_>, events: Vec<EgressEvent>) {
    for event in &events {
        let Egress { id, room, .. } = &event.egress;
        tx.set_row(EGRESS, id.as_str().as_bytes(), tx.state().egresses.row(id));
        tx.emit::<Rooms>(vec![RoomDomainEvent::EgressChanged(room.clone())]);
        if !event.egress.runs() {
            endings::forget(tx, &Thing::Egress(id.clone()));
        }
        egress_room_table::follow(tx, event);
        outbox::on_egress(tx, event);
        jobs::follow(tx, event);
        tx.domains.iter().for_each(|domain| (domain.follow_egress)(tx, &event.egress));
        if event.kind == EventKind::Started {
            tx.wake_leader();
        }
    }
    if !events.is_empty() {
        tx.set_row(EGRESS_HEAD, &[], Some(tx.state().egresses.head()));
    }
    tx.emit::<Egresses>(events);
}

//! The ingress domain. Its rules are in `state_rooms::ingress`.

use alloc::{boxed::Box, string::String, vec, vec::Vec};
use core::{slice, time::Duration};

use proto::{
    egress::Target,
    grant::ParticipantKind,
    id::{IngressId, RoomName, StreamName},
    ingress::{
        EventKind, Ingress, IngressAction, IngressCommand, IngressEvent, IngressFault,
        IngressParticipant, Input, Reject, SHARED_BYTES_MAX, State as IngressState, ViewerAccess,
    },
    level::Rule,
    room,
    store::View,
};

use crate::{
    Domain, Tick, Transaction,
    application_sweep::{ROWS_EACH, Sweep, first_text},
    endings::{self, Thing},
    ingress_sessions,
    jobs::{self, JOBS_OF_KIND_MAX, JobKind, JobPolicy, Jobs},
    makers::{INGRESS_MAKERS, INGRESSES_TAG},
    outbox,
    restore::report,
    rooms::{RoomDomainEvent, Rooms},
    snapshot::{self, INGRESS},
    standings::Derivation,
};

/// Ingresses whose access expires in one tick at most.
const EXPIRIES_MAX: usize = 64;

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
    const TAG: u8 = ingress_sessions::TAG;
    const TRACE_NAME: &'static str = "state::ingress::Ingresses";
    type Command = IngressCommand;
    /// The ingress after the command, unless it is unknown or deleted.
    type Output = Option<Box<Ingress>>;
    type Reject = Reject;
    type Event = IngressEvent;

    fn apply(tx: &mut Transaction<'_>, command: IngressCommand) -> Result<Self::Output, Reject> {
        let at = snapshot::advance(tx);
        let before = tx.state().ingresses.ingress(&command.ingress).map(|one| one.guest.clone());
        if tx.level.has(Rule::IngressSizeLimit) {
            check_shared_bytes(tx, &command.action, before.as_ref())?;
        }
        let events = tx.state_mut().ingresses.apply(at, &command)?;
        // The inputs of a mix end with the mix.
        let is_requested = matches!(tx.command_tag, Some(Self::TAG | INGRESSES_TAG));
        if is_requested
            && before.is_none()
            && matches!(command.action, IngressAction::Create { .. })
        {
            endings::note(tx, &Thing::Ingress(command.ingress.clone()));
        }
        commit(tx, events, before.as_ref());
        Ok(tx.state().ingresses.ingress(&command.ingress).cloned().map(Box::new))
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        let at = tx.at;
        for event in events {
            let changes = match follow_move(tx, event).or_else(|| finish_url(tx, event)) {
                Some(change) => vec![change],
                None => tx.state_mut().ingresses.follow(at, slice::from_ref(event)),
            };
            for change in &changes {
                ingress_sessions::follow_room(tx, &change.ingress, event);
            }
            // The end of a session is announced before the next one replaces it.
            commit(tx, changes, None);
            finish_loading_urls(tx, event);
        }
    }

    fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::Ingress(id) = thing {
            delete_all(tx, vec![id.clone()]);
        }
    }

    fn follow_pause(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::Ingress(id) = thing {
            announce_pause_or_resume(tx, id);
        }
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        key.starts_with(INGRESS)
    }

    /// One that was deleted is only disabled, so that a deletion by mistake can be undone.
    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        let rows = snapshot::rows_with(later, INGRESS);
        // If they cannot be read, no ingress is known to be still wanted.
        let later = state_rooms::ingress::Ingresses::from_rows(rows.iter().map(Vec::as_slice))
            .unwrap_or_default();
        let has_ended = |own: &&Ingress| {
            own.guest.enabled && !later.ingress(&own.id).is_some_and(|new| new.guest.enabled)
        };
        let ended: Vec<Ingress> =
            tx.state().ingresses.ingresses().filter(has_ended).cloned().collect();

        let mut count = 0;
        for Ingress { id, guest, .. } in ended {
            let guest = Box::new(IngressParticipant { enabled: false, ..guest });
            let command = IngressCommand { ingress: id, action: IngressAction::Update { guest } };
            count += usize::from(Self::apply(tx, command).is_ok());
        }
        report("ingresses that were disabled or deleted are disabled", count)
    }

    fn due(tick: &Tick<'_>) -> Vec<IngressCommand> {
        let has_expired = |ingress: &&Ingress| {
            let until = ingress.viewed_stream().and_then(|(_, access)| access.until);
            until.is_some_and(|until| until <= tick.now)
        };
        let expired = tick.state.ingresses.ingresses().filter(has_expired);
        expired.take(EXPIRIES_MAX).map(end_access).collect()
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        sweep.visit_bytes(tx, INGRESS, &mut |tx, key, _| {
            let ingress = IngressId::from(first_text(key));
            let known = tx.state().ingresses.ingress(&ingress);
            if !known.is_some_and(|known| application.owns(known.guest.room.as_str())) {
                return 0;
            }
            let _exists =
                Self::apply(tx, IngressCommand { ingress, action: IngressAction::Delete });
            ROWS_EACH
        });
    }
}

/// Keeps track of a participant who is moved, so that it still ends with its ingress. Returns the
/// event of its arrival.
fn follow_move(tx: &mut Transaction<'_>, event: &room::RoomEvent) -> Option<IngressEvent> {
    match &event.kind {
        room::event::EventKind::ParticipantLeft(who, room::LeaveReason::Moved)
            if who.kind == ParticipantKind::Ingress && tx.level.has(Rule::IngressFollowsMove) =>
        {
            tx.moving_ingress = tx.state().ingresses.of_session(&who.sid).map(|one| one.id.clone());
            None
        }
        room::event::EventKind::ParticipantJoined(who) if who.kind == ParticipantKind::Ingress => {
            let id = tx.moving_ingress.take()?;
            let at = tx.at;
            tx.state_mut().ingresses.arrive(at, &id, who)
        }
        _ => None,
    }
}

/// Finishes the ingress of a URL whose participant is put out, and returns that event. It has no
/// encoder that could reconnect, so its source would play on for nobody, and end it a second time.
fn finish_url(tx: &mut Transaction<'_>, event: &room::RoomEvent) -> Option<IngressEvent> {
    use room::LeaveReason::{Removed, RoomClosed, RoomDeleted};

    let room::event::EventKind::ParticipantLeft(who, Removed | RoomClosed | RoomDeleted) =
        &event.kind
    else {
        return None;
    };
    if who.kind != ParticipantKind::Ingress || !tx.level.has(Rule::UrlEndsWithRoom) {
        return None;
    }

    let found = tx.state().ingresses.of_session(&who.sid);
    let ingress = found.filter(|ingress| matches!(ingress.input, Input::Url { .. }))?.id.clone();
    let command = IngressCommand { ingress, action: IngressAction::Finish { fault: None } };
    let at = tx.at;
    tx.state_mut().ingresses.apply(at, &command).ok()?.pop()
}

/// Finishes the ingresses of URLs that have yet to join a room which is deleted, and would open it
/// again.
fn finish_loading_urls(tx: &mut Transaction<'_>, event: &room::RoomEvent) {
    let room::event::EventKind::RoomClosed(_, room::LeaveReason::RoomDeleted) = &event.kind else {
        return;
    };
    if !tx.level.has(Rule::UrlEndsWithRoom) {
        return;
    }

    let is_loading = |one: &&Ingress| {
        one.guest.room == event.room
            && one.guest.enabled
            && matches!(one.input, Input::Url { .. })
            && !matches!(one.state, IngressState::Live { .. })
            && !one.is_finished()
    };
    let loading = tx.state().ingresses.ingresses().filter(is_loading);
    let ids: Vec<IngressId> = loading.map(|one| one.id.clone()).collect();
    for ingress in ids {
        let action = IngressAction::Finish { fault: None };
        Ingresses::apply(tx, IngressCommand { ingress, action }).ok();
    }
}

/// Ends the ingresses that play a stream with the right of a viewer who is banned from it.
pub fn follow_ban(
    tx: &mut Transaction<'_>,
    ban_names: &dyn Fn(&StreamName, &ViewerAccess) -> bool,
) {
    let is_banned = |ingress: &&Ingress| {
        ingress.viewed_stream().is_some_and(|(stream, access)| ban_names(stream, access))
    };
    let banned = tx.state().ingresses.ingresses().filter(is_banned);
    for command in banned.map(end_access).collect::<Vec<_>>() {
        // Finishing is never rejected.
        let _ = Ingresses::apply(tx, command);
    }
}

fn end_access(ingress: &Ingress) -> IngressCommand {
    let action = IngressAction::Finish { fault: Some(IngressFault::AccessEnded) };
    IngressCommand { ingress: ingress.id.clone(), action }
}

/// Deletes the ingresses that participants made for breakout rooms which have ended. No later room
/// has their names.
pub fn end_with_breakouts(tx: &mut Transaction<'_>, ended: &[&RoomName]) {
    if ended.is_empty() {
        return;
    }

    let of_rooms = tx.state().ingresses.ingresses().filter(|one| ended.contains(&&one.guest.room));
    let of_participants =
        of_rooms.filter(|one| INGRESS_MAKERS.maker_of(tx, one.id.as_str()).is_some());
    let ids: Vec<IngressId> = of_participants.map(|one| one.id.clone()).collect();
    delete_all(tx, ids);
}

/// Deletes the ingresses of a meeting that were made with a token which an ending has reached.
/// Their keys would pass any lock or waiting room.
pub fn end_with_makers(tx: &mut Transaction<'_>, meeting: &RoomName) {
    let has_maker_ended = |id: &IngressId| {
        let maker = INGRESS_MAKERS.maker_of(tx, id.as_str());
        let lineage = INGRESS_MAKERS.lineage_of(tx, id.as_str());
        maker.zip(lineage).is_some_and(|(maker, lineage)| {
            // A key is meant to outlast the expiry of a link.
            let derivation = Derivation {
                seen: lineage.seen,
                overruled: lineage.overruled,
                sources: &lineage.sources,
                has_issuer_ended: false,
                has_offer_lapsed: false,
            };
            tx.state().check_derivation(meeting, &maker.identity, derivation).is_err()
        })
    };
    let all = tx.state().ingresses.ingresses();
    let of_meeting = all.filter(|one| one.guest.room.shares_meeting_with(meeting));
    let ids: Vec<IngressId> =
        of_meeting.map(|one| one.id.clone()).filter(has_maker_ended).collect();
    delete_all(tx, ids);
}

/// Tells the nodes that an ingress is paused or resumed, and puts a paused one out of its room.
fn announce_pause_or_resume(tx: &mut Transaction<'_>, id: &IngressId) {
    let Some(ingress) = tx.state().ingresses.ingress(id).cloned() else { return };
    if let IngressState::Live { participant } = &ingress.state
        && tx.state().withdrawn_keys.has_paused_ingress(id)
    {
        tx.emit::<Rooms>(vec![RoomDomainEvent::Dismissed(participant.clone())]);
    }
    tx.emit::<Ingresses>(vec![IngressEvent { kind: EventKind::Changed, ingress, dismissed: None }]);
}

fn delete_all(tx: &mut Transaction<'_>, ids: Vec<IngressId>) {
    for ingress in ids {
        // Never rejected: the ingress exists.
        let _ = Ingresses::apply(tx, IngressCommand { ingress, action: IngressAction::Delete });
    }
}

/// Refuses metadata for which the cluster has no bytes left. An ingress that does not grow passes.
fn check_shared_bytes(
    tx: &Transaction<'_>,
    action: &IngressAction,
    before: Option<&IngressParticipant>,
) -> Result<(), Reject> {
    let added_bytes = match (action, before) {
        (IngressAction::Create { guest, .. }, None) => guest.shared_bytes(),
        (IngressAction::Update { guest }, Some(before)) => {
            guest.shared_bytes().saturating_sub(before.shared_bytes())
        }
        _ => 0,
    };
    let taken = tx.state().ingresses.ingresses().map(|ingress| ingress.guest.shared_bytes());
    if added_bytes > 0 && taken.sum::<usize>() + added_bytes > SHARED_BYTES_MAX {
        return Err(Reject::SharedBytesUsedUp);
    }
    Ok(())
}

/// Writes the rows that events changed, and emits them. `before` is the participant of the ingress
/// before their command.
fn commit(
    tx: &mut Transaction<'_>,
    events: Vec<IngressEvent>,
    before: Option<&IngressParticipant>,
) {
    for event in &events {
        let id = &event.ingress.id;
        tx.set_row(INGRESS, id.as_str().as_bytes(), tx.state().ingresses.row(id));
        if event.kind == EventKind::Deleted {
            INGRESS_MAKERS.forget(tx, id.as_str());
            endings::forget(tx, &Thing::Ingress(id.clone()));
        }
        tx.emit::<Rooms>(event.dismissed.iter().cloned().map(RoomDomainEvent::Dismissed).collect());
        dismiss_moved(tx, event);

        let mut announced = event.clone();
        // The broadcast that an update ends was in the old room, under the old identity.
        if let Some(before) =
            before.filter(|_| event.dismissed.is_some() && tx.level.has(Rule::IngressEndsInOldRoom))
        {
            announced.ingress.guest.room = before.room.clone();
            announced.ingress.guest.identity = before.identity.clone();
        }
        ingress_sessions::follow_ingress(tx, event);
        outbox::on_ingress(tx, &announced);
        if event.kind == EventKind::Deleted {
            ingress_sessions::forget(tx, id);
        }
        follow_url(tx, event);
    }
    tx.emit::<Ingresses>(events);
}

/// Ends the participant of a deleted or disabled ingress in the other rooms of its meeting. The
/// ingress has lost track of it if it was moved there before [`Rule::IngressFollowsMove`].
fn dismiss_moved(tx: &mut Transaction<'_>, event: &IngressEvent) {
    let IngressEvent { kind, ingress, .. } = event;
    let IngressParticipant { room, identity, enabled, .. } = &ingress.guest;
    let is_disabled = *kind == EventKind::Changed && !*enabled;
    if *kind != EventKind::Deleted && !is_disabled {
        return;
    }

    let state = tx.state();
    let mut dismissed = Vec::new();
    for (other, who) in state.meeting(room).sessions(identity) {
        let live = IngressState::Live { participant: who.sid.clone() };
        let is_moved = other != room && who.kind == ParticipantKind::Ingress;
        let is_dismissed = event.dismissed.as_ref() == Some(&who.sid);
        if is_moved && !is_dismissed && !state.ingresses.ingresses().any(|one| one.state == live) {
            dismissed.push(RoomDomainEvent::Dismissed(who.sid.clone()));
        }
    }
    tx.emit::<Rooms>(dismissed);
}

// Every ingress can have the job that pulls its URL.
const _: () = assert!(proto::ingress::INGRESSES_MAX <= JOBS_OF_KIND_MAX);

/// Queues or removes the job of an ingress with a URL.
fn follow_url(tx: &mut Transaction<'_>, IngressEvent { kind, ingress, .. }: &IngressEvent) {
    let Input::Url { source } = &ingress.input else { return };
    let name = ingress.id.as_str();
    let is_wanted = *kind != EventKind::Deleted && ingress.guest.enabled && !ingress.is_finished();
    let policy = JobPolicy { keep_for: Duration::ZERO, ..JobPolicy::default() };
    let command = if is_wanted {
        jobs::create::<UrlJob>(name, source, policy)
    } else {
        jobs::remove::<UrlJob>(name)
    };
    // Never rejected: the ingress was promised its job.
    let _ = Jobs::apply(tx, command);
}

//! The transactional outbox of webhooks.
//!
//! A webhook is stored for every registered receiver in the transaction of its cause, and stays
//! until the receiver has answered. Each receiver has a [`Delivery`] job, which the crate
//! `rooms-webhooks` runs. Registration needs [`Rule::WebhookOutbox`], so no row is written without
//! it.
//!
//! Codemap: `model` types; `kind` event names; `payloads` which event gives which webhook; `queues`
//! rows and their limits; [`set_aside`] webhooks that left their queues undelivered; `erasure` what
//! webhooks keep of an erased person. `owners` has the receivers of applications. Its tests are in
//! `state-registry`, because any domain may add a webhook.

mod erasure;
mod kind;
mod model;
mod owners;
mod payloads;
mod queues;
pub mod set_aside;

use alloc::{boxed::Box, collections::BTreeSet, string::String, sync::Arc, vec, vec::Vec};
use core::time::Duration;

use proto::{
    egress, error::NodeError, id::RoomName, im::UserId, ingress, level::Rule, room, time::LogTime,
};

use self::queues::{Head, Receiver};
pub use self::{
    kind::WebhookKind,
    model::{
        Ack, Cause, Delivery, Entry, OutboxCommand, OutboxEvent, Payload, ReceiverId, Subject,
        Webhook,
    },
    queues::{BACKLOG_MAX, Backlog, QUEUE_MAX, backlog, front, oldest, queues},
};
use crate::{
    Domain, Growth, State, Tick, Transaction,
    application_sweep::Sweep,
    jobs::{self, JobKind as _, JobPolicy, JobStatus, Jobs},
};

/// Most receivers of a cluster.
pub const RECEIVERS_MAX: usize = 64;
/// An entry is dropped after this long, and a receiver that no node has served is forgotten.
pub const AGE_MAX: Duration = Duration::from_hours(24);
/// Entries that one command expires at most, so that it does not hold up calls.
pub const EXPIRIES_MAX: usize = 2_048;
/// The sequence numbers below it are those of imported entries.
const APPENDED_FROM: u64 = 1 << 55;

/// Events that back ends are owed.
pub struct Outbox;

impl Domain for Outbox {
    const TAG: u8 = 5;
    const TRACE_NAME: &'static str = "state::outbox::Outbox";
    type Command = OutboxCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = OutboxEvent;

    fn apply(tx: &mut Transaction<'_>, command: OutboxCommand) -> Result<(), NodeError> {
        let mut head = Head::read(tx);
        match command {
            OutboxCommand::Register { receivers, seed } => {
                head.seed = seed;
                receivers.into_iter().for_each(|id| register(tx, &mut head, id));
            }
            OutboxCommand::RegisterOfApplications { receivers } => {
                receivers.iter().for_each(|(id, _)| register(tx, &mut head, *id));
                owners::add(tx, &head, receivers);
            }
            OutboxCommand::Append { webhooks, except } => {
                for mut webhook in webhooks {
                    if tx.level.has(Rule::EgressInWebhooks) {
                        webhook.payload.update_egress(tx.state());
                    }
                    append(tx, &mut head, webhook, &except);
                }
            }
            OutboxCommand::Import { receiver, entries } => {
                import(tx, &mut head, receiver, &entries);
            }
            OutboxCommand::Acknowledge { receiver, acks } => {
                if let Some(receiver) = head.receiver(receiver) {
                    acks.into_iter().for_each(|ack| receiver.remove(tx, ack));
                }
            }
            OutboxCommand::Expire(receiver) => expire(tx, &mut head, receiver),
            OutboxCommand::SetAside { receiver, sequence, status } => {
                if let Some(receiver) = head.receiver(receiver) {
                    set_aside::add(tx, receiver, sequence, status);
                }
            }
            OutboxCommand::RemoveSetAside { receiver, sequence } => {
                set_aside::remove(tx, receiver, sequence);
            }
            OutboxCommand::ResendSetAside => tx.emit::<Self>(vec![OutboxEvent::ResendAsked]),
        }
        head.write(tx);
        Ok(())
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        let cause = Cause::of_room(events, &tx.connecting);
        record(tx, cause);
    }

    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, from: &[u8]) -> Option<Vec<u8>> {
        erasure::erase(tx, people, from)
    }

    fn due(tick: &Tick<'_>) -> Vec<OutboxCommand> {
        let has_expired = |receiver: &Receiver| {
            let oldest = || queues::index(tick.rows, receiver.id, 1).pop();
            receiver.backlog.entries > 0
                && oldest().is_some_and(|oldest| oldest.stored_at + AGE_MAX <= tick.now)
        };
        let is_due = |it: &Receiver| {
            is_abandoned(tick.state, it, tick.now)
                || has_expired(it)
                || set_aside::has_expired(tick.rows, it.id, tick.now)
        };
        let due = Head::read(tick.rows).receivers.into_iter().filter(is_due);
        due.map(|receiver| OutboxCommand::Expire(receiver.id)).collect()
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        queues::sweep(tx, sweep);
        set_aside::sweep(tx, sweep);
    }
}

impl Growth for OutboxCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// Which events receivers do not get at the moment, as far as their jobs say.
#[must_use]
pub fn failures(state: &State) -> Vec<String> {
    let deliveries = state.jobs.of_kind(Delivery::KIND);
    deliveries.filter_map(|job| job.checkpoint::<Delivery>().flatten()).collect()
}

pub(crate) fn on_egress(tx: &mut Transaction<'_>, event: &egress::EgressEvent) {
    let cause = Cause::of_egress(tx, event);
    record(tx, cause);
}

pub(crate) fn on_ingress(tx: &mut Transaction<'_>, event: &ingress::IngressEvent) {
    let cause = Cause::of_ingress(tx, event);
    record(tx, cause);
}

/// Records the webhook `event` of a room, open or not, with `json` under `field`.
pub fn on_announcement(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    event: &str,
    field: &str,
    json: &str,
) {
    let subject = match tx.state().rooms.room(room) {
        Some(room) => Subject::room(&room, None, None, None),
        None => Subject::RoomName(room.clone()),
    };
    let fields = vec![(field.into(), json.into())];
    let payload = Payload { event: event.into(), queue: room.clone(), subject, fields };
    record(tx, Some(Cause::Other(Box::new(payload))));
}

/// Records the webhook `event` of something other than a room, in order for `queue`, with `json`
/// under `field`.
pub fn on_event(tx: &mut Transaction<'_>, queue: &str, event: &str, field: &str, json: &str) {
    let fields = vec![(field.into(), json.into())];
    let payload =
        Payload { event: event.into(), queue: queue.into(), subject: Subject::None, fields };
    record(tx, Some(Cause::Other(Box::new(payload))));
}

fn record(tx: &mut Transaction<'_>, cause: Option<Cause>) {
    let Some(cause) = cause else { return };
    let mut head = if tx.level.has(Rule::WebhookOutbox) { Head::read(tx) } else { Head::default() };
    let at = tx.at;
    if !head.receivers.is_empty() {
        cause.for_each_payload(&tx.state().clone(), |payload| {
            // The time keeps apart two clusters that were restored from one backup.
            let id = mix(mix(head.seed ^ at.0).wrapping_add(head.count));
            append(tx, &mut head, Webhook { id, created_at: at, payload }, &[]);
        });
        head.write(tx);
    }
    let registered = head.receivers.iter().map(|receiver| receiver.id).collect();
    tx.emit::<Outbox>(vec![OutboxEvent::Caused { at, cause: Arc::new(cause), registered }]);
}

/// The finaliser of SplitMix64, a bijection.
pub const fn mix(value: u64) -> u64 {
    let value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}

fn register(tx: &mut Transaction<'_>, head: &mut Head, id: ReceiverId) {
    if let Some(known) = head.receiver(id) {
        known.registered_at = tx.at;
    } else if head.receivers.len() < RECEIVERS_MAX {
        head.receivers.push(Receiver { id, registered_at: tx.at, backlog: Backlog::default() });
    } else {
        return;
    }
    create_job(tx, id);
}

fn append(tx: &mut Transaction<'_>, head: &mut Head, mut webhook: Webhook, except: &[ReceiverId]) {
    if tx.state().applications.is_deleted(owners::name_of(&webhook.payload)) {
        return;
    }
    if tx.level.has(Rule::EgressInWebhooks) {
        webhook.payload.complete_room(tx.state());
    }
    head.count += 1;
    let except = [except, &owners::foreign_receivers(tx, &webhook.payload)].concat();
    for receiver in head.receivers.iter_mut().filter(|receiver| !except.contains(&receiver.id)) {
        receiver.push(tx, APPENDED_FROM + head.count, 0, &webhook);
    }
}

fn import(tx: &mut Transaction<'_>, head: &mut Head, id: ReceiverId, entries: &[Entry]) {
    let first = head.count + 1;
    head.count += entries.len() as u64;
    let Some(receiver) = head.receiver(id) else {
        return tx.emit::<Outbox>(vec![OutboxEvent::Dropped(entries.len() as u64)]);
    };
    for (sequence, entry) in (first..).zip(entries) {
        receiver.push(tx, sequence, entry.dropped_before, &entry.webhook);
    }
    // Followers leave a new job to the leader, so it stays new while a long import goes on.
    if tx.state().jobs.get(&id.job()).is_some_and(|job| job.attempts == 0) {
        remove_job(tx, id);
        create_job(tx, id);
    }
}

fn expire(tx: &mut Transaction<'_>, head: &mut Head, id: ReceiverId) {
    let Some(receiver) = head.receiver(id) else { return };
    let is_abandoned = is_abandoned(tx.state(), receiver, tx.at);
    let mut expired = queues::index(tx, id, EXPIRIES_MAX);
    expired.retain(|entry| is_abandoned || entry.stored_at + AGE_MAX <= tx.at);
    for entry in &expired {
        receiver.remove(tx, Ack { sequence: entry.sequence, is_accepted: false });
    }
    let dropped = expired.len() + set_aside::expire(tx, id, is_abandoned);
    if dropped > 0 {
        tx.emit::<Outbox>(vec![OutboxEvent::Dropped(dropped as u64)]);
    }
    if is_abandoned && receiver.backlog.entries == 0 && set_aside::size(tx, id).entries == 0 {
        head.receivers.retain(|receiver| receiver.id != id);
        remove_job(tx, id);
    }
}

fn is_abandoned(state: &State, receiver: &Receiver, now: LogTime) -> bool {
    let served_until = match state.jobs.get(&receiver.id.job()).map(|job| &job.status) {
        Some(JobStatus::Running(_)) => return false,
        Some(JobStatus::Queued { not_before }) => receiver.registered_at.max(*not_before),
        Some(JobStatus::Finished { .. }) | None => receiver.registered_at,
    };
    served_until + AGE_MAX <= now
}

fn create_job(tx: &mut Transaction<'_>, id: ReceiverId) {
    // Never rejected: the spec is small, and there is room for every receiver's job.
    const { assert!(RECEIVERS_MAX <= jobs::JOBS_OF_KIND_LEGACY_MAX) };
    let _ = Jobs::apply(tx, jobs::create::<Delivery>(&id.job().name, &id, JobPolicy::default()));
}

fn remove_job(tx: &mut Transaction<'_>, id: ReceiverId) {
    // A removal is never rejected.
    let _ = Jobs::apply(tx, jobs::remove::<Delivery>(&id.job().name));
}

//! The outbox of a subscription: a queue for each conversation, and an index of all entries by age.
//!
//! Entries leave a queue at its front only, so the missing ones are those between the last that was
//! acknowledged and the first that is left.

use alloc::{string::String, vec, vec::Vec};

use proto::{
    im::{ConversationId, Sequence},
    level::{Level, Rule},
    store::{Batch, View},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Table, Transaction,
    application_sweep::{ROWS_EACH, SWEPT_ROWS_MAX, Sweep},
    key,
    table::encode,
};

use super::{CallbackQueueEvent, Callbacks, Kind, Subscription, SubscriptionId, name_in};

/// Most entries of one request, and so of one acknowledgement.
pub const BATCH_EVENTS_MAX: usize = 100;
/// Most entries or queues that one command drops.
const DROPS_MAX: usize = 1_000;

/// By subscription.
const BACKLOGS: Table<Backlog> = Table::of::<Callbacks>(1);
/// By subscription and name. The row outlasts its entries, for the next one's `previous`.
const QUEUES: Table<Queue> = Table::of::<Callbacks>(2);
/// By subscription, queue and position.
const ENTRIES: Table<Entry> = Table::of::<Callbacks>(3);
/// By subscription and number.
const BY_AGE: Table<Waiting> = Table::of::<Callbacks>(4);
/// What is added to the numbers of new entries, under the empty key. Only a restore writes it.
const NUMBERS_FROM: Table<u64> = Table::of::<Callbacks>(5);

/// What an event says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Payload {
    /// What happened.
    pub kind: Kind,
    /// The message that it is about. It is read when the event is sent, so that the outbox keeps
    /// no text that was deleted.
    pub message: Option<(ConversationId, Sequence)>,
    /// Its other fields, as a JSON object.
    pub fields: String,
}

/// An event that waits for one subscription.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Counts the subscription's events from 1, and jumps ahead after a restore.
    pub number: u64,
    /// Counts the queue's events from 1.
    pub position: u64,
    /// The number of the queue's event before it.
    pub previous: Option<u64>,
    /// When it happened.
    pub at: LogTime,
    /// What it says.
    pub payload: Payload,
}

/// Where an entry is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Waiting {
    /// [`Entry::number`].
    pub number: u64,
    pub queue: String,
    /// [`Entry::at`].
    pub at: LogTime,
    position: u64,
}

/// The counts of a subscription.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backlog {
    /// Events that wait.
    pub waiting: u64,
    /// Events that were acknowledged.
    pub delivered: u64,
    /// Events that were dropped.
    pub dropped: u64,
    /// No waiting entry has a lower number. Scans start here, behind the removed rows.
    floor: u64,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Queue {
    name: String,
    last_number: Option<u64>,
    last_position: u64,
    acknowledged: u64,
}

/// The first entries of a queue.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Front {
    /// How many were dropped just before them.
    pub dropped: u64,
    /// The entries, without gaps.
    pub entries: Vec<Entry>,
}

/// The back end has a queue's events up to a position.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ack {
    pub queue: String,
    /// [`Entry::position`].
    pub position: u64,
}

/// The counts of a subscription.
#[must_use]
pub fn backlog(rows: &dyn View, id: SubscriptionId) -> Backlog {
    BACKLOGS.get(rows, &prefix(id)).unwrap_or_default()
}

/// At most `limit` entries of any queue, from the number `from` on.
#[must_use]
pub fn waiting(rows: &dyn View, id: SubscriptionId, from: u64, limit: usize) -> Vec<Waiting> {
    BY_AGE.page(rows, &prefix(id), &age_key(id, from), limit)
}

/// The entry that has waited longest.
#[must_use]
pub fn oldest(rows: &dyn View, id: SubscriptionId) -> Option<Waiting> {
    let backlog = backlog(rows, id);
    (backlog.waiting > 0).then(|| waiting(rows, id, backlog.floor, 1).pop())?
}

/// At most `limit` entries of a queue.
#[must_use]
pub fn front(rows: &dyn View, id: SubscriptionId, queue: &str, limit: usize) -> Front {
    let key = queue_key(id, queue);
    let next = QUEUES.get(rows, &key).unwrap_or_default().acknowledged + 1;
    let entries = ENTRIES.page(rows, &key, &entry_key(id, queue, next), limit);
    Front { dropped: entries.first().map_or(0, |first| first.position - next), entries }
}

/// The change that keeps a cluster which is restored at `now` from giving out the numbers, and so
/// the ids, of the events that came after its backup. Entries that wait keep theirs.
#[must_use]
pub fn skip_lost_numbers(rows: &dyn View, level: Level, now: LogTime) -> Batch {
    let mut batch = Batch::new();
    if level.has(Rule::RestoreSkipsEventIds) {
        // No cluster has an event in every microsecond. Numbers must not fall with a wrong clock.
        let from = now.0.saturating_mul(1_000).max(numbers_from(rows));
        batch.put(NUMBERS_FROM.prefix().to_vec(), encode(&from));
    }
    batch
}

fn numbers_from(rows: &dyn View) -> u64 {
    NUMBERS_FROM.get(rows, &[]).unwrap_or(0)
}

/// Whether the oldest entry exceeds a limit of its subscription.
pub(super) fn is_over_limit(rows: &dyn View, subscription: &Subscription, now: LogTime) -> bool {
    let Subscription { id, terms, .. } = subscription;
    backlog(rows, *id).waiting > terms.events_max.into()
        || oldest(rows, *id).is_some_and(|oldest| oldest.at + terms.keep_for <= now)
}

pub(super) fn push(tx: &mut Transaction<'_>, to: &Subscription, name: &str, payload: Payload) {
    let (id, at, mut backlog) = (to.id, tx.at, backlog(tx, to.id));
    if backlog.waiting >= to.terms.events_max.into() {
        let oldest = waiting(tx, id, backlog.floor, 1);
        drop_entries(tx, id, &mut backlog, &oldest);
    }
    backlog.waiting += 1;
    let number = numbers_from(tx) + backlog.waiting + backlog.delivered + backlog.dropped;
    let queue = QUEUES.get(tx, &queue_key(id, name)).unwrap_or_default();
    let position = queue.last_position + 1;
    let entry = Entry { number, position, previous: queue.last_number, at, payload };
    ENTRIES.put(tx, &entry_key(id, name, position), &entry);
    BY_AGE.put(tx, &age_key(id, number), &Waiting { number, queue: name.into(), at, position });
    let queue =
        Queue { name: name.into(), last_number: Some(number), last_position: position, ..queue };
    QUEUES.put(tx, &queue_key(id, name), &queue);
    BACKLOGS.put(tx, &prefix(id), &backlog);
    tx.emit::<Callbacks>(vec![CallbackQueueEvent::Queued(id, queue.name)]);
}

pub(super) fn acknowledge(tx: &mut Transaction<'_>, id: SubscriptionId, ack: &Ack) {
    let key = queue_key(id, &ack.queue);
    let is_news =
        |queue: &Queue| queue.acknowledged < ack.position && ack.position <= queue.last_position;
    let Some(mut queue) = QUEUES.get(tx, &key).filter(is_news) else { return };
    let mut backlog = backlog(tx, id);
    let unacknowledged = usize::try_from(ack.position - queue.acknowledged).unwrap_or(usize::MAX);
    let entries = front(tx, id, &ack.queue, unacknowledged.min(BATCH_EVENTS_MAX)).entries;
    // Entries that were dropped while they were under way are not missing.
    queue.acknowledged =
        entries.last().map_or(ack.position, |last| last.position.min(ack.position));
    for entry in entries.iter().filter(|entry| entry.position <= ack.position) {
        ENTRIES.remove(tx, &entry_key(id, &ack.queue, entry.position));
        BY_AGE.remove(tx, &age_key(id, entry.number));
        backlog.waiting -= 1;
        backlog.delivered += 1;
    }
    if backlog.waiting == 0 {
        backlog.floor = numbers_from(tx) + backlog.delivered + backlog.dropped;
    }
    QUEUES.put(tx, &key, &queue);
    BACKLOGS.put(tx, &prefix(id), &backlog);
}

/// Drops entries that exceed a limit of their subscription.
pub(super) fn trim(tx: &mut Transaction<'_>, subscription: &Subscription) {
    let (id, terms, mut backlog) =
        (subscription.id, &subscription.terms, backlog(tx, subscription.id));
    let excess = backlog.waiting.saturating_sub(terms.events_max.into());
    let mut oldest = waiting(tx, id, backlog.floor, DROPS_MAX);
    let is_over =
        |(index, one): &(u64, &Waiting)| *index < excess || one.at + terms.keep_for <= tx.at;
    oldest.truncate((0..).zip(&oldest).take_while(is_over).count());
    drop_entries(tx, id, &mut backlog, &oldest);
    BACKLOGS.put(tx, &prefix(id), &backlog);
    if oldest.len() == DROPS_MAX {
        tx.wake_leader();
    }
}

/// Removes rows of a subscription that was removed; returns whether none are left.
pub(super) fn purge(tx: &mut Transaction<'_>, id: SubscriptionId) -> bool {
    let (entries, queues) =
        (waiting(tx, id, 0, DROPS_MAX), QUEUES.list(tx, &prefix(id), DROPS_MAX));
    entries.iter().for_each(|entry| remove(tx, id, entry));
    queues.iter().for_each(|queue| QUEUES.remove(tx, &queue_key(id, &queue.name)));
    BACKLOGS.remove(tx, &prefix(id));
    entries.len().max(queues.len()) < DROPS_MAX
}

/// Replaces the fields of those entries of a page for which `rewrite` gives others. Returns the key
/// of the next entry.
pub(super) fn rewrite_fields(
    tx: &mut Transaction<'_>,
    from: &[u8],
    rewrite: impl Fn(&str) -> Option<String>,
) -> Option<Vec<u8>> {
    ENTRIES.visit_page(tx, from, |tx, key, mut entry| {
        if let Some(fields) = rewrite(&entry.payload.fields) {
            entry.payload.fields = fields;
            ENTRIES.put(tx, key, &entry);
        }
    })
}

fn drop_entries(
    tx: &mut Transaction<'_>,
    id: SubscriptionId,
    backlog: &mut Backlog,
    oldest: &[Waiting],
) {
    for entry in oldest {
        remove(tx, id, entry);
        backlog.waiting -= 1;
        backlog.dropped += 1;
        backlog.floor = entry.number + 1;
    }
    if !oldest.is_empty() {
        tx.emit::<Callbacks>(vec![CallbackQueueEvent::Dropped(id, oldest.len())]);
    }
}

fn remove(tx: &mut Transaction<'_>, id: SubscriptionId, entry: &Waiting) {
    ENTRIES.remove(tx, &entry_key(id, &entry.queue, entry.position));
    BY_AGE.remove(tx, &age_key(id, entry.number));
}

const fn prefix(id: SubscriptionId) -> [u8; 8] {
    id.0.to_be_bytes()
}

fn age_key(id: SubscriptionId, number: u64) -> Vec<u8> {
    [prefix(id), number.to_be_bytes()].concat()
}

fn queue_key(id: SubscriptionId, queue: &str) -> Vec<u8> {
    [prefix(id).as_slice(), &key(&[queue])].concat()
}

fn entry_key(id: SubscriptionId, queue: &str, position: u64) -> Vec<u8> {
    [queue_key(id, queue).as_slice(), &position.to_be_bytes()].concat()
}

/// Removes an application's queues, also those of the cluster's own subscriptions.
pub(super) fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
    let application = sweep.application;
    sweep.visit(tx, &QUEUES, |tx, key, queue| {
        let id = key.first_chunk().map(|id| SubscriptionId(u64::from_be_bytes(*id)));
        // The rows of a removed subscription are being purged.
        let id = id.filter(|id| tx.state().callbacks.get(*id).is_some());
        let Some(id) = id.filter(|_| application.owns(name_in(&queue.name))) else { return 0 };

        let limit = SWEPT_ROWS_MAX / ROWS_EACH;
        let entries = ENTRIES.list(tx, key, limit);
        // The floor stays, since older entries of other queues may wait.
        let mut backlog = backlog(tx, id);
        for entry in &entries {
            ENTRIES.remove(tx, &entry_key(id, &queue.name, entry.position));
            BY_AGE.remove(tx, &age_key(id, entry.number));
            backlog.waiting -= 1;
            backlog.dropped += 1;
        }
        BACKLOGS.put(tx, &prefix(id), &backlog);

        if entries.len() < limit {
            QUEUES.remove(tx, key);
        }
        (1 + entries.len()) * ROWS_EACH
    });
}

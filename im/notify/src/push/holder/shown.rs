//! The notifications that devices are believed to show. Only the holder knows them, by hashes.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher as _},
    ops::RangeInclusive,
    time::Duration,
};

use proto::{
    im::{Sequence, UserId},
    time::LogTime,
};
use state_chat::push::TargetId;

use crate::{
    providers::CLOSED_MAX,
    push::model::{Class, Topic},
};

/// Most notifications that are remembered, at about 70 bytes each.
const SHOWN_MAX: usize = 500_000;
/// Most devices whose withdrawals are remembered.
const DEVICES_MAX: usize = 50_000;
/// Apple delivers two or three background pushes an hour.
const BACKGROUND_WINDOW: Duration = Duration::from_hours(1);

/// Hashes of topic, user and device.
type Key = (u64, u64, u64);

/// A notification on a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    /// Its message, or 0.
    pub(super) seq: Sequence,
    pub(super) at: LogTime,
    /// `None` if it shows no message's text, as in a summary or after a recall.
    pub(super) message: Option<ShownMessage>,
}

impl Entry {
    /// Whether it shows a reply, which is read by the cursor of its thread.
    pub(super) fn is_reply(&self) -> bool {
        self.message.is_some_and(|message| message.thread.is_some())
    }

    /// Whether the conversation's cursor outdates it. That of a user who has left is `u64::MAX`.
    pub(super) fn is_outdated(&self, read: Sequence) -> bool {
        if self.is_reply() { read == Sequence(u64::MAX) } else { self.seq <= read }
    }
}

/// How a notification shows its message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ShownMessage {
    pub(super) class: Class,
    /// The root of its thread, if it is a reply.
    pub(super) thread: Option<Sequence>,
    /// The last edit that the holder knows of.
    pub(super) edits: u16,
    /// The unread messages that it stands for; 0 until it is composed.
    pub(super) count: u32,
    pub(super) staleness: Option<Staleness>,
}

/// What became of a message after its notification was made. The greater outweighs the lesser.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Staleness {
    Edited,
    /// The recipient has deleted it for itself.
    Hidden,
}

/// An entry that was made ahead of its push, and what it replaced.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mark {
    key: Key,
    entry: Entry,
    replaced: Option<Entry>,
}

/// What a device that cannot always be told at once has yet to remove.
#[derive(Debug, Default)]
struct Withdrawn {
    topics: Vec<Topic>,
    /// When the last two background pushes were sent.
    background_at: [Option<LogTime>; 2],
    at: LogTime,
}

/// When it is full, it forgets the older part. That costs withdrawals, and sounds once too often.
#[derive(Debug, Default)]
pub(super) struct Shown {
    entries: BTreeMap<Key, Entry>,
    withdrawn: BTreeMap<TargetId, Withdrawn>,
}

pub(super) fn hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn key(topic: &Topic, id: &TargetId) -> Key {
    (hash(topic), hash(&id.user), hash(&id.device))
}

/// The keys of a topic: those of one user, or of all.
fn keys(topic: &Topic, user: Option<&UserId>) -> RangeInclusive<Key> {
    let topic = hash(topic);
    let user = user.map(hash);
    (topic, user.unwrap_or(0), 0)..=(topic, user.unwrap_or(u64::MAX), u64::MAX)
}

impl Shown {
    pub(super) fn get(&self, topic: &Topic, id: &TargetId) -> Option<Entry> {
        self.entries.get(&key(topic, id)).copied()
    }

    /// Whether a device of the user shows what the conversation's cursor `read` outdates.
    pub(super) fn is_outdated(&self, topic: &Topic, user: &UserId, read: Sequence) -> bool {
        self.entries.range(keys(topic, Some(user))).any(|(_, entry)| entry.is_outdated(read))
    }

    /// Whether any device shows this message.
    pub(super) fn has_message(&self, topic: &Topic, seq: Sequence) -> bool {
        self.entries.range(keys(topic, None)).any(|(_, entry)| entry.seq == seq)
    }

    /// Whether a device shows this topic: one of this user, if one is given.
    pub(super) fn has_topic(&self, topic: &Topic, user: Option<&UserId>) -> bool {
        self.entries.range(keys(topic, user)).next().is_some()
    }

    /// Notes that a message has had so many edits. Returns whether a device shows an earlier text.
    pub(super) fn note_edits(&mut self, topic: &Topic, seq: Sequence, edits: u16) -> bool {
        let mut is_stale = false;
        for message in self.showing(topic, None, seq).filter(|message| message.edits < edits) {
            message.edits = edits;
            message.staleness = message.staleness.max(Some(Staleness::Edited));
            is_stale = true;
        }
        is_stale
    }

    pub(super) fn note_hidden(&mut self, topic: &Topic, user: &UserId, seq: Sequence) {
        for message in self.showing(topic, Some(user), seq) {
            message.staleness = Some(Staleness::Hidden);
        }
    }

    pub(super) fn get_mut(&mut self, topic: &Topic, id: &TargetId) -> Option<&mut Entry> {
        self.entries.get_mut(&key(topic, id))
    }

    fn showing(
        &mut self,
        topic: &Topic,
        user: Option<&UserId>,
        seq: Sequence,
    ) -> impl Iterator<Item = &mut ShownMessage> {
        let entries = self.entries.range_mut(keys(topic, user)).map(|(_, entry)| entry);
        entries.filter(move |entry| entry.seq == seq).filter_map(|entry| entry.message.as_mut())
    }

    pub(super) fn mark(&mut self, topic: &Topic, id: &TargetId, entry: Entry) -> Mark {
        make_room(&mut self.entries, SHOWN_MAX, |entry| entry.at);
        let key = key(topic, id);
        Mark { key, entry, replaced: self.entries.insert(key, entry) }
    }

    /// Whether a later push has taken the place of the mark's.
    pub(super) fn is_superseded(&self, mark: &Mark) -> bool {
        self.entries.get(&mark.key).is_some_and(|entry| entry.seq > mark.entry.seq)
    }

    /// The mark's push was not delivered.
    pub(super) fn undo(&mut self, mark: &Mark) {
        let is_marked = |entry: &Entry| entry.seq == mark.entry.seq && entry.at == mark.entry.at;
        if self.entries.get(&mark.key).is_some_and(is_marked) {
            self.entries.remove(&mark.key);
            self.entries.extend(mark.replaced.map(|entry| (mark.key, entry)));
        }
    }

    pub(super) fn remove(&mut self, topic: &Topic, id: &TargetId) {
        self.entries.remove(&key(topic, id));
    }

    /// Has the device's next push remove a notification.
    pub(super) fn close_later(&mut self, topic: Topic, id: &TargetId, now: LogTime) {
        make_room(&mut self.withdrawn, DEVICES_MAX, |device| device.at);
        let device = self.withdrawn.entry(id.clone()).or_default();
        device.topics.retain(|other| *other != topic);
        device.topics.insert(0, topic);
        device.topics.truncate(CLOSED_MAX);
        device.at = now;
    }

    /// What the device's next push removes: all of the above that was not shown again.
    pub(super) fn closed(&self, id: &TargetId) -> Vec<Topic> {
        let topics = self.withdrawn.get(id).into_iter().flat_map(|device| &device.topics);
        topics.filter(|topic| self.get(topic, id).is_none()).cloned().collect()
    }

    pub(super) fn forget_closed(&mut self, id: &TargetId, closed_topics: &[Topic]) {
        if let Some(device) = self.withdrawn.get_mut(id) {
            device.topics.retain(|topic| !closed_topics.contains(topic));
        }
    }

    /// Takes one of an Apple device's background pushes of this hour, if one is left.
    pub(super) fn take_background_push(&mut self, id: &TargetId, now: LogTime) -> bool {
        let Some(device) = self.withdrawn.get_mut(id) else { return true };
        let [older, newer] = device.background_at;
        let is_left = older.is_none_or(|at| now.since(at) >= BACKGROUND_WINDOW);
        if is_left {
            device.background_at = [newer, Some(now)];
        }
        is_left
    }
}

/// Removes from a full map what is not newer than the average.
pub(super) fn make_room<K: Ord, V>(
    map: &mut BTreeMap<K, V>,
    limit: usize,
    at: impl Fn(&V) -> LogTime,
) {
    if map.len() >= limit {
        let sum: u128 = map.values().map(|value| u128::from(at(value).0)).sum();
        let average = sum / map.len() as u128;
        map.retain(|_, value| u128::from(at(value).0) > average);
    }
}

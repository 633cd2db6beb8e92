//! When each callback is attempted: in order for its subject, with growing pauses.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, VecDeque},
    time::Duration,
};

use proto::{backoff::Backoff, time::LogTime};
use state_library::tasks::QueuedCallback;

/// The attempts under way for one API key, so that its dead receiver holds up no other key.
pub(crate) const SENDING_OF_KEY_MAX: usize = 16;
const RETRIES: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_mins(10));

/// The undelivered callbacks.
#[derive(Debug, Default)]
pub(crate) struct Outbox {
    /// By API key.
    keys: BTreeMap<String, Lines>,
    /// The sequence of the newest.
    newest: u64,
}

#[derive(Debug, Default)]
struct Lines {
    /// By subject: the failures of its first callback, and its callbacks.
    subjects: HashMap<String, (u32, VecDeque<QueuedCallback>)>,
    /// The subjects without an attempt under way. First attempts come first.
    due: BTreeSet<(LogTime, u64, String)>,
}

impl Outbox {
    /// Adds a callback, unless it was added before.
    pub(crate) fn add(&mut self, callback: QueuedCallback) {
        if callback.sequence <= self.newest {
            return;
        }
        self.newest = callback.sequence;
        let lines = self.keys.entry(callback.key.clone()).or_default();
        let (_, line) = lines.subjects.entry(callback.subject.clone()).or_default();
        if line.is_empty() {
            lines.due.insert((LogTime(0), callback.sequence, callback.subject.clone()));
        }
        line.push_back(callback);
    }

    /// A callback to attempt now. [`Self::on_attempt`] must follow.
    pub(crate) fn next(&mut self, now: LogTime) -> Option<QueuedCallback> {
        self.keys.values_mut().find_map(|lines| {
            lines.due_at().filter(|at| *at <= now)?;
            let (_, _, subject) = lines.due.pop_first()?;
            lines.subjects.get(&subject)?.1.front().cloned()
        })
    }

    /// When [`Self::next`] has another.
    pub(crate) fn due_at(&self) -> Option<LogTime> {
        self.keys.values().filter_map(Lines::due_at).min()
    }

    /// Takes the end of an attempt; `has_ended`: there is to be no other.
    pub(crate) fn on_attempt(&mut self, callback: &QueuedCallback, has_ended: bool, now: LogTime) {
        let Some(lines) = self.keys.get_mut(&callback.key) else { return };
        let Some((failures, line)) = lines.subjects.get_mut(&callback.subject) else { return };
        let at = if has_ended {
            line.pop_front();
            *failures = 0;
            LogTime(0)
        } else {
            let pause = RETRIES.delay(*failures);
            *failures += 1;
            now + pause
        };
        match line.front() {
            Some(first) => _ = lines.due.insert((at, first.sequence, callback.subject.clone())),
            None => _ = lines.subjects.remove(&callback.subject),
        }
    }
}

impl Lines {
    fn due_at(&self) -> Option<LogTime> {
        let has_room = self.subjects.len() - self.due.len() < SENDING_OF_KEY_MAX;
        self.due.first().map(|(at, ..)| *at).filter(|_| has_room)
    }
}

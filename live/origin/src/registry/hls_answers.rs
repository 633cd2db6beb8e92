//! The back end's answers about HLS viewers, who would otherwise cause a question for each file.

use std::{cmp::Reverse, collections::BTreeMap, sync::Arc, time::Duration};

use live_core::url_signing::Network;
use proto::{id::StreamName, time::Instant};
use tokio::sync::OnceCell;

use super::{Verdict, ViewerId};

/// Most answers. A viewer whose answer is dropped is asked about again.
const ANSWERS_MAX: usize = 65_536;
/// How many remain when room is made, which takes a pass over all.
const ANSWERS_KEPT: usize = ANSWERS_MAX / 8 * 7;
/// A viewer without a request for this long has left.
const IDLE_MAX: Duration = Duration::from_secs(60);
/// How long a refusal stands. Players repeat a failed request within it.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// How long a viewer plays whom a failure has let pass. Each question stalls it for the timeout.
const UNREVIEWED_FOR: Duration = Duration::from_secs(30);

/// A viewer: its address, and a hash of the stream and the query that it asks for.
pub(super) type ViewerKey = (Option<Network>, u64);

/// The verdict about a viewer, and when it came. Its requests wait here for one question.
pub(super) type Slot = Arc<OnceCell<(Verdict, Instant)>>;

/// The answers of one node.
#[derive(Default)]
pub(super) struct HlsAnswers {
    entries: BTreeMap<ViewerKey, Entry>,
    swept_at: Option<Instant>,
}

struct Entry {
    /// The stream that the viewer asks for.
    requested: StreamName,
    slot: Slot,
    used_at: Instant,
}

impl HlsAnswers {
    /// The slot of a viewer. It is empty if the back end must be asked.
    pub(super) fn slot(&mut self, now: Instant, key: ViewerKey, stream: &str) -> Slot {
        if let Some(entry) = self.entries.get_mut(&key).filter(|entry| entry.is_valid(now)) {
            entry.used_at = now;
            return Arc::clone(&entry.slot);
        }

        self.make_room(now);
        let slot = Slot::default();
        let entry = Entry { requested: stream.into(), slot: Arc::clone(&slot), used_at: now };
        self.entries.insert(key, entry);
        slot
    }

    /// Has the back end asked again about some viewers of a stream, or about all for `None`.
    pub(super) fn forget(&mut self, stream: &StreamName, viewer: Option<&ViewerId>) {
        self.entries.retain(|(address, _), entry| {
            let grant = match entry.slot.get() {
                Some((Verdict::Allowed(grant), _)) => Some(grant),
                Some(_) | None => None,
            };
            let watched = grant.and_then(|grant| grant.stream.as_ref()).unwrap_or(&entry.requested);
            let label = grant.and_then(|grant| grant.viewer.as_deref());
            watched != stream || viewer.is_some_and(|viewer| !viewer.matches(*address, label))
        });
    }

    fn make_room(&mut self, now: Instant) {
        let is_full = self.entries.len() >= ANSWERS_MAX;
        if is_full || self.swept_at.is_none_or(|at| now.since(at) >= IDLE_MAX) {
            self.entries.retain(|_, entry| entry.is_valid(now));
            self.swept_at = Some(now);
        }
        if is_full {
            self.trim_to(ANSWERS_KEPT);
        }
    }

    /// Drops the oldest answers of the addresses that have the most, so that one client cannot push
    /// out those of others.
    fn trim_to(&mut self, kept: usize) {
        let mut keys: Vec<_> = self.entries.iter().map(|(key, it)| (*key, it.used_at)).collect();
        keys.sort_unstable_by_key(|((address, _), used_at)| (*address, Reverse(*used_at)));

        let by_address = keys.chunk_by(|((a, _), _), ((b, _), _)| a == b);
        let mut ranked: Vec<_> = by_address.flat_map(|keys| keys.iter().enumerate()).collect();
        ranked.sort_unstable_by_key(|(rank, (_, used_at))| (*rank, Reverse(*used_at)));

        for (_, (key, _)) in ranked.into_iter().skip(kept) {
            self.entries.remove(key);
            metrics::counter!("stoa_hls_answers_dropped_total").increment(1);
        }
    }
}

impl Entry {
    fn is_valid(&self, now: Instant) -> bool {
        let is_current = self.slot.get().is_none_or(|(verdict, answered_at)| {
            let valid_for = match verdict {
                Verdict::Allowed(grant) if grant.is_provisional => {
                    grant.lifetime.unwrap_or(Duration::MAX).min(UNREVIEWED_FOR)
                }
                Verdict::Allowed(grant) => grant.lifetime.unwrap_or(Duration::MAX),
                Verdict::FailedOpen => UNREVIEWED_FOR,
                Verdict::Refused(_) | Verdict::FailedClosed => RETRY_AFTER,
            };
            now.since(*answered_at) < valid_for
        });
        is_current && now.since(self.used_at) < IDLE_MAX
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use proto::time::Instant;

    use super::{
        ANSWERS_MAX, HlsAnswers, IDLE_MAX, RETRY_AFTER, UNREVIEWED_FOR, Verdict, ViewerKey,
    };
    use crate::registry::Grant;

    const START: Instant = Instant(0);
    const SECOND: Duration = Duration::from_secs(1);

    fn key(address: &str, hash: u64) -> ViewerKey {
        (address.parse().ok(), hash)
    }

    /// The age at which a viewer that requests a file every second is asked about again.
    fn asked_again_after(verdict: Verdict) -> Option<Duration> {
        let mut answers = HlsAnswers::default();
        let viewer = key("192.0.2.1", 0);
        answers.slot(START, viewer, "show").set((verdict, START)).unwrap();

        let mut ages = (1..1_000).map(|seconds| SECOND * seconds);
        ages.find(|age| !answers.slot(START + *age, viewer, "show").initialized())
    }

    #[test]
    fn an_approval_lasts_for_its_lifetime_and_anything_else_for_seconds() {
        let lifetime = Some(SECOND * 90);
        let limited = Grant { lifetime, ..Grant::default() };

        assert_eq!(asked_again_after(Verdict::Allowed(Grant::default())), None);
        assert_eq!(asked_again_after(Verdict::Allowed(limited)), lifetime);
        assert_eq!(asked_again_after(Verdict::Refused(String::new())), Some(RETRY_AFTER));
        assert_eq!(asked_again_after(Verdict::FailedOpen), Some(UNREVIEWED_FOR));

        let provisional = Grant { lifetime, is_provisional: true, ..Grant::default() };
        assert_eq!(asked_again_after(Verdict::Allowed(provisional)), Some(UNREVIEWED_FOR));
    }

    #[test]
    fn the_answers_of_viewers_that_have_left_are_freed() {
        let mut answers = HlsAnswers::default();
        answers.slot(START, key("192.0.2.1", 0), "show");
        answers.slot(START + IDLE_MAX, key("192.0.2.2", 0), "show");

        assert_eq!(answers.entries.len(), 1);
    }

    #[test]
    fn a_flood_from_one_address_leaves_the_answers_of_others() {
        let mut answers = HlsAnswers::default();
        let viewer = key("192.0.2.1", 0);
        let allowed = Verdict::Allowed(Grant::default());
        answers.slot(START, viewer, "show").set((allowed, START)).unwrap();

        for hash in 0..=ANSWERS_MAX as u64 {
            answers.slot(START + SECOND, key("192.0.2.66", hash), "show");
        }

        assert!(answers.entries.len() <= ANSWERS_MAX);
        assert!(answers.slot(START + SECOND, viewer, "show").initialized());
    }
}

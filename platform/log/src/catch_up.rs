//! Catching up with the log before an answer, as far as that is possible.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use tokio::{sync::Mutex, time::timeout};

use crate::LogClient;

/// How long a reader waits to see what other nodes have changed, before it does with what it knows.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(2);

impl LogClient {
    /// As [`crate::Log::linearizable`], for answers that must come also without a majority. A node
    /// that has no leader, or does not catch up within two seconds, goes on with what it knows.
    pub async fn try_catch_up(&self) {
        let caught_up = self.0.catch_ups.share(|| async { self.linearizable().await.is_ok() });
        let is_current = self.has_leader() && timeout(CATCH_UP_WITHIN, caught_up).await == Ok(true);
        if !is_current {
            metrics::counter!("stoa_log_stale_reads_total").increment(1);
        }
    }
}

/// Rounds of catching up, one at a time. Each takes a stream to the leader, so callers share them.
#[derive(Default)]
pub(crate) struct CatchUpRounds {
    /// How many have started.
    started: AtomicU64,
    /// The number of the last one that succeeded, from 1. The round in flight holds the lock.
    succeeded: Mutex<u64>,
}

impl CatchUpRounds {
    /// Whether a round succeeds that starts after this call; an earlier one could miss a write. It
    /// runs `round` unless another caller's has done so. Cancel safe.
    async fn share<F: Future<Output = bool>>(&self, round: impl FnOnce() -> F) -> bool {
        let started_before = self.started.load(Ordering::SeqCst);
        let mut succeeded = self.succeeded.lock().await;
        if *succeeded > started_before {
            return true;
        }

        let number = self.started.fetch_add(1, Ordering::SeqCst) + 1;
        let is_success = round().await;
        if is_success {
            *succeeded = number;
        }
        is_success
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;

    use super::*;

    /// The outcomes of callers who come at once, and how many rounds they took.
    async fn call_at_once(callers: usize, is_success: bool) -> (Vec<bool>, u64) {
        let rounds = CatchUpRounds::default();
        let round = || async move {
            tokio::task::yield_now().await;
            is_success
        };
        let outcomes = join_all((0..callers).map(|_| rounds.share(round))).await;
        (outcomes, rounds.started.into_inner())
    }

    #[tokio::test]
    async fn those_who_come_during_a_round_share_the_next() {
        assert_eq!(call_at_once(10, true).await, (vec![true; 10], 2));
    }

    #[tokio::test]
    async fn a_round_that_fails_serves_nobody_else() {
        assert_eq!(call_at_once(3, false).await, (vec![false; 3], 3));
    }
}

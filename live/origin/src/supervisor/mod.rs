//! The supervisor of work that is started again when it fails: connections and child processes.
//!
//! Codemap: `process` starts and watches a child process; `transcoder` keeps one running for a
//! track; this file counts failures and backs off.

mod process;
mod transcoder;

use std::time::Duration;

use metrics::Counter;
use proto::backoff::Backoff;
use tokio::time::{Instant, sleep_until};

pub use self::{
    process::{PipeEvent, WorkerProcess},
    transcoder::{Transcoder, TranscoderFault, TranscoderPool},
};

/// How soon work that failed is started again.
#[derive(Clone, Copy, Debug)]
pub struct RestartPolicy {
    /// The delay after failures in a row.
    pub backoff: Backoff,
    /// An attempt that worked and lasted this long has recovered: its failure is a first one.
    pub steady_after: Duration,
}

impl RestartPolicy {
    /// For connections to other servers.
    pub const NETWORK: Self = Self {
        backoff: Backoff::new(Duration::from_secs(1), Duration::from_secs(30)),
        steady_after: Duration::from_secs(30),
    };
}

/// Decides when the next attempt at one piece of work may start.
#[derive(Debug)]
pub struct Supervisor {
    policy: RestartPolicy,
    counter: Counter,
    failures: u32,
    started_at: Instant,
    retry_at: Instant,
}

impl Supervisor {
    /// A supervisor that adds each failure to `counter`.
    #[must_use]
    pub fn new(policy: RestartPolicy, counter: Counter) -> Self {
        let now = Instant::now();
        Self { policy, counter, failures: 0, started_at: now, retry_at: now }
    }

    /// Waits out the back-off and starts an attempt. `false`: `stop` came first.
    pub async fn start(&mut self, stop: impl Future) -> bool {
        tokio::select! {
            biased;
            _ = stop => false,
            () = async { while !self.try_start() { sleep_until(self.retry_at).await } } => true,
        }
    }

    /// Starts an attempt, unless the back-off still lasts.
    pub fn try_start(&mut self) -> bool {
        self.started_at = Instant::now();
        self.started_at >= self.retry_at
    }

    /// Ends an attempt that did its work.
    pub const fn succeeded(&mut self) {
        self.failures = 0;
    }

    /// Ends an attempt that failed, after it had worked or before. Returns the failures in a row.
    pub fn failed(&mut self, had_worked: bool) -> u32 {
        if had_worked && self.started_at.elapsed() >= self.policy.steady_after {
            self.failures = 0;
        }
        self.failures = self.failures.saturating_add(1);
        self.counter.increment(1);
        self.retry_at = Instant::now() + self.policy.backoff.delay(self.failures - 1);
        self.failures
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::{Counter, RestartPolicy, Supervisor};

    #[tokio::test(start_paused = true)]
    async fn only_an_attempt_that_worked_for_long_resets_the_back_off() {
        let mut supervisor = Supervisor::new(RestartPolicy::NETWORK, Counter::noop());
        for (had_worked, is_long, failures) in
            [(false, false, 1), (true, false, 2), (false, true, 3), (true, true, 1)]
        {
            assert!(supervisor.start(pending::<()>()).await);
            tokio::time::advance(RestartPolicy::NETWORK.steady_after * u32::from(is_long)).await;
            assert_eq!(supervisor.failed(had_worked), failures);
            assert!(!supervisor.try_start());
        }
        assert!(!supervisor.start(ready(())).await);
    }
}

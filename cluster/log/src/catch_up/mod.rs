//! Catching up with the log before an answer, so that it includes what any node has acknowledged.

use std::{
    sync::{
        Arc, OnceLock, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError, Retry};
use tokio::{
    sync::watch,
    time::{Instant, sleep, sleep_until, timeout_at},
};

use crate::LogClient;

/// How long a reader waits before it does with what the node knows. That outlasts an election, and
/// a node that was cut off knows by then that it has no leader.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(2);
/// How long a reader waits before it is refused, as long as there is a leader.
const REFUSE_AFTER: Duration = Duration::from_secs(4);
/// For so long after a node has started or last seen a leader, its readers expect an election.
const ELECTION_WITHIN: Duration = Duration::from_secs(5);
/// How often such a reader looks for the new leader.
const LOOK_FOR_LEADER_EVERY: Duration = Duration::from_millis(20);
/// When a refused reader may ask again.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// A node starts one round in this time on average, for all readers: each makes the leader send a
/// heartbeat to every member.
const ROUND_EVERY: Duration = Duration::from_millis(2);
/// Rounds that need not wait for [`ROUND_EVERY`] after a quiet time.
const ROUNDS_BURST: u32 = 16;

/// Whether a node's state has all that was acknowledged before a reader came.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Freshness {
    /// It has.
    Current,
    /// Nobody can tell, because the node has no leader.
    NoLeader,
    /// The node has a leader, and did not catch up in time.
    Behind,
    /// The node [stands aside](crate::Log::reason_to_stand_aside).
    StandsAside,
}

/// What derives something from the state that requests depend on.
pub trait CatchUpFollower: Send + Sync {
    /// Brings that up to the state. Most requests call it, so it must be cheap if nothing is new.
    fn on_caught_up(&self);
}

impl LogClient {
    /// As [`crate::Log::linearizable`], for a client's request. A node without a leader goes on
    /// with what it knows, and the caller should say so.
    ///
    /// # Errors
    /// `NodeOverloaded`: this node is behind its leader or stands aside, so another has a better
    /// answer. `NoLeader`: it has started without data, and knows nothing yet.
    pub async fn catch_up_or_refuse(&self) -> Result<Freshness, NodeError> {
        let message = match self.freshness_within(REFUSE_AFTER).await {
            Freshness::Behind => "this node is behind its cluster: ask another",
            Freshness::StandsAside => {
                "this node stands aside, and its status says why: ask another"
            }
            freshness @ (Freshness::Current | Freshness::NoLeader) => {
                self.require_floor()?;
                return Ok(counted(freshness));
            }
        };

        metrics::counter!("stoa_log_reads_refused_total").increment(1);
        let retry = Retry::After(RETRY_AFTER);
        Err(NodeError { retry, ..NodeError::new(ErrorCode::NodeOverloaded, message) })
    }

    /// As [`Self::catch_up_or_refuse`], for answers that every node must give. After two seconds at
    /// most, it goes on with what it knows.
    pub async fn try_catch_up(&self) -> Freshness {
        counted(self.freshness_within(CATCH_UP_WITHIN).await)
    }

    /// Whether this node is the whole cluster, and so has nothing to catch up with.
    #[must_use]
    pub fn is_single_node(&self) -> bool {
        self.0.catch_ups.was_single_node.load(Ordering::Relaxed) && self.leads_alone()
    }

    fn leads_alone(&self) -> bool {
        self.is_leader() && self.members().len() == 1
    }

    /// Has `follower` called at the end of every catch-up, before its reader goes on. So what a
    /// node derives from the state, such as its API keys, is as current as the state itself.
    /// Only the first call counts.
    pub fn follow_catch_ups(&self, follower: Weak<dyn CatchUpFollower>) {
        self.0.catch_ups.follower.get_or_init(|| follower);
    }

    async fn freshness_within(&self, patience: Duration) -> Freshness {
        let freshness = self.wait_for_round(patience).await;
        if let Some(follower) = self.0.catch_ups.follower.get().and_then(Weak::upgrade) {
            follower.on_caught_up();
        }
        freshness
    }

    async fn wait_for_round(&self, patience: Duration) -> Freshness {
        if self.is_single_node() {
            return Freshness::Current;
        }

        let give_up_at = Instant::now() + patience;
        self.wait_for_election().await;

        let mut round = None;
        while self.has_leader() && Instant::now() < give_up_at {
            let round = round.get_or_insert_with(|| {
                let log = self.clone();
                self.0.catch_ups.join(move || log.clone().run_round())
            });
            let look_again_at = give_up_at.min(Instant::now() + CATCH_UP_WITHIN);
            if let Ok(outcome) = timeout_at(look_again_at, round.outcome()).await {
                return outcome;
            }
        }
        self.why_not_current()
    }

    /// Ends at once if the node has a leader, or has long been without one.
    async fn wait_for_election(&self) {
        self.note_leader();
        let seen_at = self.0.catch_ups.leader_seen_at.lock().unwrap_or(self.0.started_at);
        let until = (seen_at + ELECTION_WITHIN).min(Instant::now() + CATCH_UP_WITHIN);
        while !self.has_leader() && Instant::now() < until {
            sleep(LOOK_FOR_LEADER_EVERY).await;
        }
    }

    /// Remembers when the node last had a leader. The timers call it too, since readers may be
    /// rare.
    pub(crate) fn note_leader(&self) {
        if self.has_leader() {
            *self.0.catch_ups.leader_seen_at.lock() = Some(Instant::now());
        }
    }

    async fn run_round(self) -> Freshness {
        // Such a node may well reach the leader's index, with other rows than the leader's.
        if self.reason_to_stand_aside().is_some() {
            return Freshness::StandsAside;
        }

        let leads_alone = self.leads_alone();
        if self.linearizable().await.is_err() {
            return self.why_not_current();
        }
        self.0.catch_ups.was_single_node.store(leads_alone, Ordering::Relaxed);
        Freshness::Current
    }

    fn why_not_current(&self) -> Freshness {
        if self.reason_to_stand_aside().is_some() {
            Freshness::StandsAside
        } else if self.has_leader() {
            Freshness::Behind
        } else {
            Freshness::NoLeader
        }
    }
}

fn counted(freshness: Freshness) -> Freshness {
    if freshness != Freshness::Current {
        metrics::counter!("stoa_log_stale_reads_total").increment(1);
    }
    freshness
}

/// Rounds of catching up, one at a time. Each takes a stream to the leader, so readers share them.
#[derive(Default)]
pub(crate) struct CatchUpRounds {
    schedule: Arc<Mutex<Schedule>>,
    /// The last round that succeeded found no other member. Before that, even a single node may
    /// have entries to apply.
    was_single_node: AtomicBool,
    follower: OnceLock<Weak<dyn CatchUpFollower>>,
    leader_seen_at: Mutex<Option<Instant>>,
}

#[derive(Default)]
struct Schedule {
    /// The round that has readers and has not started.
    next: Option<watch::Sender<Option<Freshness>>>,
    /// A task runs rounds, and will find `next`.
    is_running: bool,
    /// When the rounds so far would have ended, had each taken [`ROUND_EVERY`].
    paced_until: Option<Instant>,
}

/// A reader's part in a round.
struct Round(watch::Receiver<Option<Freshness>>);

impl CatchUpRounds {
    /// Joins a round that starts after this call; an earlier one could miss a write. Rounds have a
    /// task of their own, so that a reader who hangs up neither ends one nor causes another.
    fn join<F>(&self, run: impl Fn() -> F + Send + 'static) -> Round
    where
        F: Future<Output = Freshness> + Send + 'static,
    {
        let mut schedule = self.schedule.lock();
        let round = Round(schedule.next.get_or_insert_default().subscribe());
        let was_running = std::mem::replace(&mut schedule.is_running, true);
        drop(schedule);

        if !was_running {
            spawn::task(run_rounds(Arc::clone(&self.schedule), run));
        }
        round
    }
}

/// Runs rounds until no reader waits.
async fn run_rounds<F>(schedule: Arc<Mutex<Schedule>>, run: impl Fn() -> F)
where
    F: Future<Output = Freshness>,
{
    loop {
        let Some(start_at) = schedule.lock().next_start(Instant::now()) else { return };
        // A timer that is due would still wait for the runtime's next millisecond.
        if start_at > Instant::now() {
            sleep_until(start_at).await;
        }

        let readers = schedule.lock().next.take();
        if let Some(readers) = readers {
            let round = run();
            readers.send_replace(Some(round.await));
        }
    }
}

impl Schedule {
    /// When the next round may start. `None`: nobody waits for one, and the task must end.
    fn next_start(&mut self, now: Instant) -> Option<Instant> {
        if self.next.is_none() {
            self.is_running = false;
            return None;
        }

        let paced_until = self.paced_until.map_or(now, |until| until.max(now)) + ROUND_EVERY;
        self.paced_until = Some(paced_until);
        Some(now + (paced_until - now).saturating_sub(ROUND_EVERY * ROUNDS_BURST))
    }
}

impl Round {
    /// Cancel safe.
    async fn outcome(&mut self) -> Freshness {
        let outcome = self.0.wait_for(Option::is_some).await;
        outcome.ok().and_then(|outcome| *outcome).unwrap_or(Freshness::Behind)
    }
}

#[cfg(test)]
mod tests;

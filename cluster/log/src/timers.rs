//! The leader's timer: submits the commands that domains declare due. They follow from the state,
//! so the next leader finds the same ones. Also the ticks that a node's services share.

use std::{
    collections::BTreeSet,
    ops::Range,
    pin::pin,
    sync::{Arc, Weak, atomic::Ordering},
    time::Duration,
};

use futures_util::{FutureExt as _, future::join_all};
use proto::{id::NodeId, level::Level, time::LogTime};
use state_machine::Tick;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at, timeout_at};

use crate::{Dispatcher, LogClient, client::Inner};

/// The resolution of expiries, and part of the time that a takeover takes.
pub(crate) const TICK: Duration = Duration::from_millis(250);
/// How soon an idle node that is alone notices what no event announces: another node that joins, a
/// new level, or a step that the cluster's clock has followed.
pub(crate) const IDLE_TICK: Duration = Duration::from_secs(2);

impl LogClient {
    /// Ticks at once, and then in step with all other ticks of this client, so that the node wakes
    /// once for them all. Missed ticks are skipped. `period` must not be zero.
    #[must_use]
    pub fn ticks(&self, period: Duration) -> Interval {
        ticks_from(self.0.started_at, period)
    }

    /// Slow ticks in step with [`Self::ticks`]. A loop that has nothing to look after uses them in
    /// place of its own while the node [is alone](Self::is_alone).
    #[must_use]
    pub fn idle_ticks(&self) -> Interval {
        idle_ticks_from(self.0.started_at)
    }

    /// Whether this node leads a cluster of one and has no link. Then it can lose neither a peer
    /// nor an election, and need not watch for either.
    #[must_use]
    pub fn is_alone(&self) -> bool {
        self.is_leader() && self.reachable().len() <= 1 && self.members().len() <= 1
    }

    /// Ends when a command is applied after this call.
    pub fn until_applied(&self) -> impl Future<Output = ()> + Send {
        self.0.dispatcher.dispatched.notified()
    }

    /// Ends when a command is applied after this call, or the node is not [alone](Self::is_alone).
    /// A loop calls it before it looks for work, and awaits it if it has found none.
    pub fn until_active(&self) -> impl Future<Output = ()> + Send {
        let dispatched = self.until_applied();
        async move {
            let mut dispatched = pin!(dispatched);
            let mut idle_ticks = self.idle_ticks();
            while self.is_alone() {
                tokio::select! {
                    () = dispatched.as_mut() => return,
                    _ = idle_ticks.tick() => {}
                }
            }
        }
    }
}

fn idle_ticks_from(started_at: Instant) -> Interval {
    ticks_from(started_at + IDLE_TICK, IDLE_TICK)
}

fn ticks_from(start: Instant, period: Duration) -> Interval {
    let mut ticks = interval_at(start, period);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    ticks
}

/// Runs until the client is dropped.
pub(crate) async fn run(client: Weak<Inner>, dispatcher: Arc<Dispatcher>, started_at: Instant) {
    let mut idle_ticks = idle_ticks_from(started_at);
    let upgrade = || client.upgrade().map(LogClient);
    let mut lookout = Lookout::default();
    loop {
        // It sees every round from here on, also before it is polled.
        let mut dispatched = pin!(dispatcher.dispatched.notified());

        let Some(tick_at) = upgrade().map(|log| log.next_tick(TICK)) else { return };
        let _ = timeout_at(tick_at, dispatcher.due.notified()).await;
        let Some(log) = upgrade() else { return };
        log.note_leader();
        if log.is_leader() {
            // What is refused is still due at the next tick.
            let commands = lookout.due(&log).into_iter();
            join_all(commands.map(|command| log.submit_encoded(Ok(command)))).await;
        }
        drop(log);

        // A node that has applied commands since the last tick does not pay for looking ahead.
        if dispatched.as_mut().now_or_never().is_some() {
            continue;
        }
        while upgrade().is_some_and(|log| is_idle(&log)) {
            tokio::select! {
                () = dispatched.as_mut() => break,
                _ = idle_ticks.tick() => {}
            }
        }
    }
}

/// Spares the leader of an idle cluster most of its searches for due commands, each of which scans
/// dozens of tables.
#[derive(Default)]
struct Lookout {
    inputs: Option<DueInputs>,
    /// With those inputs, nothing is due at these times.
    quiet: Option<Range<LogTime>>,
}

/// What due commands depend on, beside the time.
#[derive(PartialEq)]
struct DueInputs {
    rounds: u64,
    level: Level,
    reachable: BTreeSet<NodeId>,
}

impl Lookout {
    fn due(&mut self, log: &LogClient) -> Vec<Vec<u8>> {
        let rounds = log.0.dispatcher.rounds.load(Ordering::Acquire);
        let inputs = Some(DueInputs { rounds, level: log.level(), reachable: log.reachable() });
        let is_unchanged = inputs == self.inputs;
        let now = log.log_time();
        if is_unchanged && self.quiet.as_ref().is_some_and(|quiet| quiet.contains(&now)) {
            return Vec::new();
        }

        let commands = due(log, now);
        let until = now + IDLE_TICK;
        // A busy leader does not pay for looking ahead.
        let is_quiet = is_unchanged && commands.is_empty() && due(log, until).is_empty();
        *self = Self { inputs, quiet: is_quiet.then_some(now..until) };
        commands
    }
}

/// Whether only a command can make anything due before the tick that follows the next idle tick.
fn is_idle(log: &LogClient) -> bool {
    if !log.is_alone() {
        return false;
    }
    let now = log.log_time();
    due(log, now + (IDLE_TICK + TICK)).is_empty() && due(log, now).is_empty()
}

fn due(log: &LogClient, now: LogTime) -> Vec<Vec<u8>> {
    let level = log.level();
    let leader = log.node();
    let (reachable, state) = (&log.reachable(), &*log.state());
    let mut due = Vec::new();
    // Unreadable rows stop the node.
    let _ = log.view(&mut |rows| {
        due =
            state_machine::due(log.domains(), &Tick { now, level, leader, reachable, state, rows });
    });
    due
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use proto::id::NodeId;
    use state_machine::jobs::{self, JobKind, JobPolicy, Jobs};
    use state_registry::DOMAINS;

    use super::*;
    use crate::tests::{pass, start};

    struct Chore;

    impl JobKind for Chore {
        const KIND: &'static str = "chore";
        type Spec = ();
        type Checkpoint = ();
        type Output = ();
    }

    /// Adds a job that nobody runs, and that fails at its deadline.
    async fn put_job(log: &LogClient, lasts: Duration) {
        let policy = JobPolicy { deadline: Some(log.log_time() + lasts), ..JobPolicy::default() };
        log.submit::<Jobs>(&jobs::put::<Chore>("dishes", &(), policy)).await.unwrap();
    }

    fn has_expired(log: &LogClient) -> bool {
        log.state().jobs.all().any(jobs::Job::is_finished)
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_node_looks_only_at_idle_ticks() {
        let looks = Arc::new(AtomicU64::new(0));
        let counter = Arc::clone(&looks);
        let _log = LogClient::in_memory(DOMAINS, NodeId(1), move || {
            counter.fetch_add(1, Ordering::Relaxed);
            LogTime(0)
        });
        pass(IDLE_TICK + TICK).await;

        looks.store(0, Ordering::Relaxed);
        pass(IDLE_TICK * 10).await;
        assert_eq!(looks.load(Ordering::Relaxed), 10);
    }

    #[tokio::test(start_paused = true)]
    async fn what_falls_due_between_idle_ticks_does_not_wait_for_the_next() {
        // The first needs the command to wake the timer, and the second needs it to look ahead.
        for lasts in [TICK, IDLE_TICK * 3 + TICK] {
            let (_, log) = start();
            pass(IDLE_TICK + TICK).await;

            put_job(&log, lasts).await;
            assert!(!has_expired(&log));
            pass(lasts + TICK * 2).await;
            assert!(has_expired(&log), "{lasts:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_quiet_spell_ends_with_a_command_and_before_a_deadline() {
        let now = Arc::new(AtomicU64::new(0));
        let clock = Arc::clone(&now);
        let log = LogClient::in_memory(DOMAINS, NodeId(1), move || {
            LogTime(clock.load(Ordering::Relaxed))
        });
        let mut lookout = Lookout::default();
        let mut is_due_at = |ms| {
            now.store(ms, Ordering::Relaxed);
            (!lookout.due(&log).is_empty(), lookout.quiet.is_some())
        };
        assert_eq!([0, 0].map(&mut is_due_at), [(false, false), (false, true)]);

        put_job(&log, Duration::from_secs(3)).await;
        let expected = [(false, false), (false, true), (false, false), (true, false)];
        assert_eq!([0, 500, 2_500, 3_000].map(is_due_at), expected);
    }

    #[tokio::test(start_paused = true)]
    async fn a_command_ends_the_wait_for_activity_also_before_it_is_awaited() {
        let (_, log) = start();
        let long = IDLE_TICK * 10;
        pass(long).await;
        assert!(tokio::time::timeout(long, log.until_active()).await.is_err());

        let active = log.until_active();
        put_job(&log, long * 10).await;
        assert!(tokio::time::timeout(long, active).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_node_notices_a_step_of_its_clock() {
        let now = Arc::new(AtomicU64::new(0));
        let clock = Arc::clone(&now);
        let log = LogClient::in_memory(DOMAINS, NodeId(1), move || {
            LogTime(clock.load(Ordering::Relaxed))
        });
        put_job(&log, Duration::from_secs(60)).await;
        pass(IDLE_TICK + TICK).await;

        now.store(60_000, Ordering::Relaxed);
        pass(IDLE_TICK + TICK).await;
        assert!(has_expired(&log));
    }
}

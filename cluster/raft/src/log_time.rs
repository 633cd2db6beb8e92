//! Cluster clock for entry timestamps: the leader's system clock, unless it jumped or most other
//! nodes disagree.
//!
//! Log time is monotonic. A leader whose clock runs ahead would expire logins, mutes and histories
//! early, on every node and irreversibly. So a clock jump is not trusted until the other nodes have
//! been polled.
//!
//! A single node has no others to ask, so its log time can end up ahead of a corrected clock. It
//! then runs on at half speed until the clock has caught up: what waits for it takes twice as long,
//! where it would never happen if log time stood still.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicI64, Ordering},
    },
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use mesh::{Peers, RpcClient, Service};
use proto::id::NodeId;
use tokio::{sync::Notify, time::sleep};

use crate::clock::TimeSource;

/// Clocks that differ by less agree, in milliseconds.
const AGREE_MS: u64 = 1_000;
/// The others are asked this often.
const ASK_EVERY: Duration = Duration::from_secs(10);
/// Other nodes in one poll. With this node's they are seven clocks, of which three may be wrong.
const ASKED_MAX: usize = 6;
/// While the own clock is wrong they are asked no more often than this.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(1);
/// A node that does not answer by then is not heard.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);
/// Log time that is ahead of the clock runs this many times slower than the clock.
const SLOWDOWN: i64 = 2;
/// Log time that is further ahead of the clock than this is worth a warning, in milliseconds.
const LEAD_WARNED_MS: u64 = 10 * AGREE_MS;

/// The best estimate of the current time, in milliseconds.
#[derive(Debug)]
pub(crate) struct ClusterClock {
    source: TimeSource,
    start: Instant,
    /// What is believed to have been the time since the Unix epoch at `start`.
    began: AtomicI64,
    /// Log time at `start`, had it run slowly from there to the latest applied entry.
    slow_began: AtomicI64,
    /// The others' clocks say that this one is wrong.
    is_wrong: AtomicBool,
    doubted: Notify,
}

impl ClusterClock {
    /// The node's own clock, until others were heard.
    pub(crate) fn new(source: TimeSource) -> Self {
        Self {
            source,
            start: source.monotonic(),
            began: AtomicI64::new(signed(source.unix_ms())),
            slow_began: AtomicI64::new(0),
            is_wrong: AtomicBool::new(false),
            doubted: Notify::new(),
        }
    }

    fn running(&self) -> i64 {
        let running = self.source.monotonic().saturating_duration_since(self.start);
        i64::try_from(running.as_millis()).unwrap_or(i64::MAX)
    }

    /// Milliseconds since the Unix epoch by this node's clock alone, right or wrong.
    pub(crate) fn own_time(&self) -> u64 {
        self.source.unix_ms()
    }

    /// Milliseconds since the Unix epoch.
    pub(crate) fn now(&self) -> u64 {
        let own = self.own_time();
        let believed = self.began.load(Ordering::Relaxed).saturating_add(self.running());
        let believed = u64::try_from(believed).unwrap_or_default();
        if own.abs_diff(believed) <= AGREE_MS {
            return own;
        }
        self.doubted.notify_one();
        believed
    }

    /// The stamp of an entry that is written now: [`Self::now`], unless the log is ahead of that.
    pub(crate) fn log_time(&self) -> u64 {
        self.now().max(self.slow_time_in(0))
    }

    /// The log time at which [`Self::now`] will read `wall`. A time in the past stays as it is.
    pub(crate) fn log_time_at(&self, wall: u64) -> u64 {
        wall.checked_sub(self.now()).map_or(wall, |left_ms| wall.max(self.slow_time_in(left_ms)))
    }

    /// Notes the time of an applied entry.
    pub(crate) fn on_applied(&self, at: u64) {
        let slow_began = signed(at).saturating_sub(self.running() / SLOWDOWN);
        self.slow_began.fetch_max(slow_began, Ordering::Relaxed);
    }

    /// Where log time is in so many milliseconds, if it runs on slowly from the latest entry.
    fn slow_time_in(&self, ms: u64) -> u64 {
        let passed = self.running().saturating_add(signed(ms)) / SLOWDOWN;
        let time = self.slow_began.load(Ordering::Relaxed).saturating_add(passed);
        u64::try_from(time).unwrap_or_default()
    }

    /// Asks the first of the other members now and then, and when the own clock has jumped.
    pub(crate) async fn run_sync(
        self: Arc<Self>,
        other_members: impl Fn() -> Vec<NodeId>,
        links: Arc<RpcClient>,
    ) {
        let mut peers = links.transport.peers();
        let mut was_log_ahead = false;
        loop {
            let others = nodes_to_ask(other_members(), &peers.borrow());
            let reported = join_all(others.iter().map(|node| self.ask(&links, *node))).await;
            let reported: Vec<i64> = reported.into_iter().flatten().collect();
            if reported.is_empty() && !others.is_empty() {
                // Cut off, and no leader for long: what was believed will do.
                tracing::debug!("no other node answered the clock poll");
            } else {
                self.settle(reported);
            }
            was_log_ahead = self.report_lead(was_log_ahead);
            tokio::select! {
                () = sleep(ASK_EVERY) => {}
                () = self.doubted.notified() => sleep(ASK_AGAIN_AFTER).await,
                // A node that has just come up may soon be leader.
                Ok(()) = peers.changed() => {}
            }
        }
    }

    /// Logs when log time gets ahead of the clock, and when that ends. Returns whether it is ahead.
    fn report_lead(&self, was_ahead: bool) -> bool {
        let ahead_ms = self.slow_time_in(0).saturating_sub(self.now());
        let is_ahead = ahead_ms > LEAD_WARNED_MS;
        match (was_ahead, is_ahead) {
            (false, true) => tracing::warn!(
                ahead_s = ahead_ms / 1_000,
                "log time is ahead of the clock; it runs at half speed until the clock catches up"
            ),
            (true, false) => tracing::info!("the clock has caught up with log time"),
            (false, false) | (true, true) => {}
        }
        is_ahead
    }

    /// When another node's clock says that this one started.
    async fn ask(&self, links: &RpcClient, node: NodeId) -> Option<i64> {
        let before = self.running();
        let reported: u64 = links.call(node, Service::Time, &(), ANSWER_WITHIN).await.ok()?;
        let between = before.saturating_add(self.running()) / 2;
        Some(signed(reported).saturating_sub(between))
    }

    fn settle(&self, others: Vec<i64>) {
        let own = signed(self.own_time()).saturating_sub(self.running());
        let began = majority_time(own, self.began.load(Ordering::Relaxed), others);
        self.began.store(began, Ordering::Relaxed);
        let ahead_ms = own.saturating_sub(began);
        match (self.is_wrong.swap(ahead_ms != 0, Ordering::Relaxed), ahead_ms != 0) {
            (false, true) => tracing::warn!(
                ahead_ms,
                "this machine's clock is wrong; using the other nodes' time"
            ),
            (true, false) => tracing::info!("this machine's clock is right again"),
            (false, false) | (true, true) => {}
        }
    }
}

/// The first members that have a link, filled up with those that have none.
fn nodes_to_ask(mut members: Vec<NodeId>, peers: &Peers) -> Vec<NodeId> {
    members.sort_by_key(|node| !peers.contains_key(node));
    members.truncate(ASKED_MAX);
    members
}

/// The median of the clocks; of two middle values, the one that agrees with the estimate `before`.
/// Returns the local clock if it agrees with that median.
fn majority_time(own: i64, before: i64, mut all: Vec<i64>) -> i64 {
    all.push(own);
    all.sort_unstable();
    let middle = |index: usize| all.get(index).copied().unwrap_or(own);
    let (low, high) = (middle((all.len() - 1) / 2), middle(all.len() / 2));
    let said = if before.abs_diff(low) <= before.abs_diff(high) { low } else { high };
    if said.abs_diff(own) <= AGREE_MS { own } else { said }
}

fn signed(ms: u64) -> i64 {
    i64::try_from(ms).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use std::{sync::atomic::Ordering, time::Duration};

    use super::{AGREE_MS, ClusterClock, NodeId, TimeSource, majority_time, nodes_to_ask};

    const HOUR: i64 = 3_600_000;

    #[test]
    fn a_poll_asks_six_nodes_however_many_there_are_and_prefers_linked_ones() {
        let peers = (3..100).map(|id| (NodeId(id), 1)).collect();
        let asked = |members: u16| nodes_to_ask((1..=members).map(NodeId).collect(), &peers);
        assert_eq!(asked(99), [3, 4, 5, 6, 7, 8].map(NodeId));
        assert_eq!(asked(3), [3, 1, 2].map(NodeId));
    }

    #[test]
    fn one_clock_of_three_does_not_decide() {
        let right = 1_800_000_000_000;
        assert_eq!(majority_time(right + HOUR, right, vec![right, right + 3]), right + 3);
        assert_eq!(majority_time(right - HOUR, right, vec![right, right + 3]), right);
        assert_eq!(majority_time(right, right, vec![right + HOUR, right + 3]), right);
        // Also where it was wrong from the beginning.
        assert_eq!(majority_time(right + HOUR, right + HOUR, vec![right, right]), right);
    }

    #[test]
    fn of_two_clocks_the_one_that_did_not_jump_is_believed() {
        let right = 1_800_000_000_000;
        assert_eq!(majority_time(right + HOUR, right, vec![right]), right);
        assert_eq!(majority_time(right, right, vec![right + HOUR]), right);
    }

    #[test]
    fn a_node_by_itself_has_its_own_clock_alone() {
        assert_eq!(majority_time(HOUR, 0, Vec::new()), HOUR);
    }

    #[test]
    fn a_clock_that_jumped_is_not_followed() {
        let clock = ClusterClock::new(TimeSource::Machine);
        let right = clock.now();
        assert!(right.abs_diff(crate::clock::unix_ms()) < AGREE_MS);
        // As if the machine's clock had gone an hour ahead.
        clock.began.fetch_sub(HOUR, Ordering::Relaxed);
        assert!(clock.now().abs_diff(right - HOUR.unsigned_abs()) < AGREE_MS);
        clock.settle(Vec::new());
        assert!(clock.now().abs_diff(right) < AGREE_MS);
    }

    #[test]
    fn log_time_that_is_ahead_runs_at_half_speed_until_the_clock_catches_up() {
        let mut clock = ClusterClock::new(TimeSource::Machine);
        let now = clock.now();
        let hour = HOUR.unsigned_abs();
        let minutes = |time: u64| (time - now + 30_000) / 60_000;
        assert_eq!(clock.log_time_at(now + hour), now + hour);

        clock.on_applied(now + hour);
        clock.on_applied(now);
        assert_eq!(minutes(clock.log_time()), 60);
        assert_eq!(minutes(clock.log_time_at(now + hour)), 90);
        assert_eq!(clock.log_time_at(now + 3 * hour), now + 3 * hour);
        assert_eq!(clock.log_time_at(now - hour), now - hour);

        // As if four minutes had passed.
        clock.start -= Duration::from_mins(4);
        assert_eq!(minutes(clock.log_time()), 62);
    }
}

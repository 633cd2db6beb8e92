//! The cluster's clock, which dates the entries of the log.
//!
//! Log time does not go back by itself. A leader whose clock runs ahead would expire logins, mutes
//! and histories early, on every node and irreversibly. So time passes by the clock that never
//! jumps, and polls of the nodes' wall clocks correct it; `belief` has their rules. A node dates no
//! entry before its first poll.
//!
//! A single node has no others to ask, so its log time can end up ahead of a corrected clock. It
//! then runs on at half speed until the clock has caught up: what waits for it takes twice as long,
//! where it would never happen if log time stood still. `reset` is the operator's shorter way.

mod belief;
mod findings;
mod reset;

use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use cluster_mesh::{Peers, RpcClient, Service};
use futures_util::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;
use proto::id::NodeId;
use tokio::{
    sync::{Mutex, MutexGuard, Notify, watch},
    time::sleep,
};

pub(crate) use self::reset::reset;
use self::{
    belief::{AGREE_MS, Belief, Poll},
    findings::ClockFindings,
};
use crate::{clock::TimeSource, member::Role, membership, raft::Raft};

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
/// Log time that is further ahead of the clock than this is a finding.
const LOG_AHEAD_MAX: Duration = Duration::from_secs(10);

/// The best estimate of the current time, in milliseconds.
#[derive(Debug)]
pub(crate) struct ClusterClock {
    source: TimeSource,
    start: Instant,
    belief: watch::Sender<Belief>,
    /// [`Belief::clock`], which every command reads.
    began: AtomicI64,
    /// The time of the latest applied entry.
    applied_at: AtomicU64,
    /// Log time at `start`, had it run slowly from there to the latest applied entry.
    slow_began: AtomicI64,
    doubted: Notify,
    was_reset: Notify,
    dating: Mutex<()>,
}

impl ClusterClock {
    /// The node's own clock, until others were heard.
    pub(crate) fn new(source: TimeSource) -> Self {
        let own = signed(source.unix_ms());
        Self {
            source,
            start: source.monotonic(),
            belief: watch::Sender::new(Belief::new(own)),
            began: AtomicI64::new(own),
            applied_at: AtomicU64::new(0),
            slow_began: AtomicI64::new(0),
            doubted: Notify::new(),
            was_reset: Notify::new(),
            dating: Mutex::default(),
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

    /// Waits until the clock was checked, and no reset is under way. An entry is dated and handed
    /// to raft within such a turn.
    pub(crate) async fn turn_to_date(&self) -> MutexGuard<'_, ()> {
        if !self.belief.borrow().is_checked() {
            let _never_closed = self.belief.subscribe().wait_for(Belief::is_checked).await.is_ok();
        }
        self.dating.lock().await
    }

    /// The log time at which [`Self::now`] will read `wall`. A time in the past stays as it is.
    pub(crate) fn log_time_at(&self, wall: u64) -> u64 {
        wall.checked_sub(self.now()).map_or(wall, |left_ms| wall.max(self.slow_time_in(left_ms)))
    }

    /// Notes the time of an applied entry.
    pub(crate) fn on_applied(&self, at: u64) {
        let slow_began = signed(at).saturating_sub(self.running() / SLOWDOWN);
        let was_reset = at < self.applied_at.swap(at, Ordering::Relaxed);
        if was_reset {
            self.slow_began.store(slow_began, Ordering::Relaxed);
            self.was_reset.notify_one();
        } else {
            self.slow_began.fetch_max(slow_began, Ordering::Relaxed);
        }
    }

    /// Where log time is in so many milliseconds, if it runs on slowly from the latest entry.
    fn slow_time_in(&self, ms: u64) -> u64 {
        let passed = self.running().saturating_add(signed(ms)) / SLOWDOWN;
        let time = self.slow_began.load(Ordering::Relaxed).saturating_add(passed);
        u64::try_from(time).unwrap_or_default()
    }

    /// How far log time is ahead of the clock, if that matters.
    fn log_ahead(&self) -> Option<Duration> {
        let ahead = Duration::from_millis(self.slow_time_in(0).saturating_sub(self.now()));
        (ahead > LOG_AHEAD_MAX).then_some(ahead)
    }

    /// Asks the first of the other members now and then, and when the own clock has jumped.
    pub(crate) async fn run_sync(self: Arc<Self>, raft: Raft, links: Arc<RpcClient>) {
        let (mut peers, mut metrics) = (links.transport.peers(), raft.server_metrics());
        let mut findings = ClockFindings::default();
        let mut suspended = self.source.suspended_ms(self.start);
        loop {
            let (me, nodes) = {
                let metrics = metrics.borrow_and_update();
                (metrics.id, membership::nodes(&metrics.membership_config))
            };
            let mut members: Vec<_> =
                nodes.iter().map(|(node, (_, role))| (*node, *role)).collect();
            let voters = members.iter().filter(|(_, role)| *role == Role::Voter);
            let is_only_voter = voters.map(|(node, _)| u64::from(node.0)).eq([me]);
            members.retain(|(node, _)| u64::from(node.0) != me);

            let asked = nodes_to_ask(members, &peers.borrow_and_update());
            let others = join_all(asked.iter().map(|node| self.ask(&links, *node))).await;
            let before = std::mem::replace(&mut suspended, self.source.suspended_ms(self.start));
            let slept = suspended.zip(before).map_or(0, |(now, before)| now - before);
            self.settle(others.into_iter().flatten().collect(), slept, is_only_voter);

            let belief = *self.belief.borrow();
            let found = ClockFindings::new(&belief, self.log_ahead());
            found.log_changes_since(&findings);
            found.publish(me);
            findings = found;

            // Entries may wait for the first check, so nothing delays that.
            let is_checked = belief.is_checked();
            tokio::select! {
                () = sleep(if is_checked { ASK_EVERY } else { ASK_AGAIN_AFTER }) => {}
                () = self.doubted.notified(), if is_checked => sleep(ASK_AGAIN_AFTER).await,
                () = self.was_reset.notified() => {}
                // A node that has just come up, or stands for election, may soon be leader.
                Ok(()) = peers.changed() => {}
                Ok(()) = metrics.changed() => {}
            }
        }
    }

    /// When another node's clock says that this one started.
    async fn ask(&self, links: &RpcClient, node: NodeId) -> Option<i64> {
        let before = self.running();
        let reported: u64 = links.call(node, Service::Time, &(), ANSWER_WITHIN).await.ok()?;
        let between = before.saturating_add(self.running()) / 2;
        Some(signed(reported).saturating_sub(between))
    }

    fn settle(&self, others: Vec<i64>, slept: i64, is_only_voter: bool) {
        let running = self.running();
        let own = signed(self.own_time()).saturating_sub(running);
        let log = signed(self.slow_time_in(0)).saturating_sub(running);
        let mut belief = *self.belief.borrow();
        belief.on_poll(&Poll { running, slept, own, others, log, is_only_voter });
        self.began.store(belief.clock, Ordering::Relaxed);
        self.belief.send_replace(belief);
    }
}

/// The first members that have a link, voters first. One without a link would hold up the poll, so
/// those are asked only if there is no other.
fn nodes_to_ask(mut members: Vec<(NodeId, Role)>, peers: &Peers) -> Vec<NodeId> {
    if members.iter().any(|(node, _)| peers.contains_key(node)) {
        members.retain(|(node, _)| peers.contains_key(node));
    }
    members.sort_by_key(|(_, role)| *role == Role::Learner);
    members.into_iter().take(ASKED_MAX).map(|(node, _)| node).collect()
}

fn signed(ms: u64) -> i64 {
    i64::try_from(ms).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use std::{sync::atomic::Ordering, time::Duration};

    use super::{AGREE_MS, ClusterClock, NodeId, Role, TimeSource, nodes_to_ask};

    const HOUR: i64 = 3_600_000;

    #[test]
    fn a_poll_asks_six_nodes_however_many_there_are_and_prefers_linked_ones() {
        let peers = (3..100).map(|id| (NodeId(id), 1)).collect();
        let member = |id| (NodeId(id), if id == 4 { Role::Learner } else { Role::Voter });
        let asked = |members: u16| nodes_to_ask((1..=members).map(member).collect(), &peers);
        assert_eq!(asked(99), [3, 5, 6, 7, 8, 9].map(NodeId));
        assert_eq!(asked(4), [3, 4].map(NodeId));
        assert_eq!(asked(2), [1, 2].map(NodeId));
    }

    #[test]
    fn a_clock_that_jumped_is_not_followed() {
        let clock = ClusterClock::new(TimeSource::Machine);
        let right = clock.now();
        assert!(right.abs_diff(crate::clock::unix_ms()) < AGREE_MS);
        // As if the machine's clock had gone an hour ahead.
        clock.began.fetch_sub(HOUR, Ordering::Relaxed);
        assert!(clock.now().abs_diff(right - HOUR.unsigned_abs()) < AGREE_MS);
        clock.settle(Vec::new(), 0, true);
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
        assert_eq!(minutes(clock.log_time()), 60);
        assert_eq!(minutes(clock.log_time_at(now + hour)), 90);
        assert_eq!(clock.log_time_at(now + 3 * hour), now + 3 * hour);
        assert_eq!(clock.log_time_at(now - hour), now - hour);

        // As if four minutes had passed.
        clock.start -= Duration::from_mins(4);
        assert_eq!(minutes(clock.log_time()), 62);

        clock.on_applied(clock.now());
        assert_eq!(clock.log_ahead(), None);
    }
}

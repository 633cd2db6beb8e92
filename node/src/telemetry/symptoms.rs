//! The findings that follow from how a node's metrics move: overload, slow writes and the like.

use std::{collections::VecDeque, time::Duration};

use parking_lot::Mutex;
use platform_runtime::conditions::Condition;
use tokio::time::Instant;

use super::exposition::Exposition;

/// Rates are taken over at least this long, however often the metrics are read.
const STRETCH_MIN: Duration = Duration::from_secs(30);
/// Load comes in bursts, which are no findings.
const SUSTAINED: Duration = Duration::from_mins(5);
const ELECTIONS_WITHIN: Duration = Duration::from_mins(15);
/// More than a restart of all voters in turn takes.
const ELECTIONS_MAX: f64 = 5.0;
const SLOW_WRITES_SHARE_MAX: f64 = 0.01;
const SHARD_LOAD_MAX: f64 = 0.8;
const SMS_BUDGET_SHARE_MAX: f64 = 0.5;

/// The counters of work that was refused for lack of room.
const REFUSALS: [&str; 9] = [
    "stoa_descriptors_refused_total",
    "stoa_gateway_connections_refused_total",
    "stoa_gateway_sockets_refused_total",
    "stoa_gateway_requests_refused_total",
    "stoa_im_requests_refused_total",
    "stoa_im_reads_refused_total",
    "stoa_shard_commands_refused_total",
    "stoa_live_streams_refused_total",
    "stoa_live_viewers_refused_total",
];

const OVERLOADED: Condition = Condition::new(
    "overloaded",
    "Raise the limit, or add a node.",
    "/docs/operating/sizing.html#raise-the-connection-limits",
)
.after(SUSTAINED);
const SHARD_BUSY: Condition = Condition::new(
    "shardBusy",
    "Add cores or nodes.",
    "/docs/operating/sizing.html#scale-up-or-out",
)
.after(SUSTAINED);
const WRITES_SLOW: Condition = Condition::new(
    "writesSlow",
    "Check the voters' disks and CPUs, and the network between them.",
    "/docs/operating/on-call.html#high-cpu-load-or-memory-use",
)
.after(SUSTAINED);
const LEADER_FLAPPING: Condition = Condition::new(
    "leaderFlapping",
    "Check the network between the voters, and their disks.",
    "/docs/operating/on-call.html#no-quorum",
);
const COPY_DAMAGED: Condition = Condition::new(
    "copyDamaged",
    "The node replaces it. Run `stoa cluster scrub`, and replace the disk if this recurs.",
    "/docs/operating/on-call.html#stored-files-and-backups",
);
const SMS_BUDGET: Condition = Condition::new(
    "smsBudgetHalfSpent",
    "Look for pumping on the console's SMS page.",
    "/docs/chat/sms.html",
);
const LEVEL_HELD: Condition = Condition::new(
    "levelHeld",
    "`stoa cluster status` says what the next level waits for.",
    "/docs/operating/upgrade.html#feature-level",
)
.after(Duration::from_hours(14 * 24));

/// Compares each scrape with an earlier one, and raises and clears conditions.
#[derive(Default)]
pub(super) struct Symptoms(Mutex<Past>);

#[derive(Default)]
struct Past {
    scrape: Option<(Instant, Exposition)>,
    /// The counter of leader changes at each look within [`ELECTIONS_WITHIN`].
    elections: VecDeque<(Instant, f64)>,
}

/// The time between two scrapes.
struct Stretch<'s> {
    before: &'s Exposition,
    after: &'s Exposition,
    seconds: f64,
}

impl Symptoms {
    pub(super) fn look_at(&self, scrape: &Exposition) {
        let now = Instant::now();
        let mut past = self.0.lock();
        if past.scrape.as_ref().is_some_and(|(at, _)| now.duration_since(*at) < STRETCH_MIN) {
            return;
        }

        look_at_gauges(scrape);
        past.look_at_elections(now, scrape.sum("stoa_cluster_leader_changes_total", ""));
        if let Some((at, before)) = past.scrape.replace((now, scrape.clone())) {
            let seconds = now.duration_since(at).as_secs_f64();
            Stretch { before: &before, after: scrape, seconds }.look();
        }
    }
}

impl Past {
    fn look_at_elections(&mut self, now: Instant, total: f64) {
        self.elections.retain(|(at, _)| now.duration_since(*at) <= ELECTIONS_WITHIN);
        let recent = self.elections.front().map_or(0.0, |(_, earlier)| total - earlier);
        self.elections.push_back((now, total));

        let text = || format!("The leader has changed {recent} times within a quarter of an hour");
        LEADER_FLAPPING.set("", (recent > ELECTIONS_MAX).then(text));
    }
}

impl Stretch<'_> {
    fn growth(&self, name: &str, label: &str) -> f64 {
        self.after.sum(name, label) - self.before.sum(name, label)
    }

    fn look(&self) {
        for name in REFUSALS.into_iter().filter(|name| self.growth(name, "") > 0.0) {
            OVERLOADED.occurred(name, format_args!("Work keeps being refused, as {name} counts"));
        }
        if self.growth("stoa_storage_damaged_copies_total", "") > 0.0 {
            COPY_DAMAGED.occurred("", "A copy of a stored file had a wrong checksum");
        }

        let cpu = |shard| self.growth("stoa_media_thread_cpu_seconds_total", shard);
        let mut shards = self.after.labels("stoa_peers");
        let is_busy = shards.any(|shard| cpu(shard) > SHARD_LOAD_MAX * self.seconds);
        SHARD_BUSY.set("", is_busy.then_some("A media thread uses over 80 % of a core"));

        let writes = self.growth("stoa_raft_write_seconds_count", "");
        let quick = self.growth("stoa_raft_write_seconds_bucket", "le=\"0.5\"");
        let is_slow = writes - quick > SLOW_WRITES_SHARE_MAX * writes;
        WRITES_SLOW.set("", is_slow.then_some("Over one write in a hundred takes over 500 ms"));
    }
}

fn look_at_gauges(scrape: &Exposition) {
    let is_half_spent = scrape.sum("stoa_sms_budget_spent_ratio", "") >= SMS_BUDGET_SHARE_MAX;
    SMS_BUDGET.set("", is_half_spent.then_some("Half of a daily SMS budget is spent"));

    let is_held =
        scrape.sum("stoa_feature_level", "") < scrape.sum("stoa_feature_level_supported", "");
    LEVEL_HELD.set("", is_held.then_some("New features have waited for 14 days"));
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use platform_runtime::{conditions, conditions::Board};

    use super::{Exposition, STRETCH_MIN, Symptoms};

    /// What is raised after `minutes`, in which each series grows by its amount in every 30 s.
    async fn raised(minutes: u32, growths: &[(&str, f64)]) -> Vec<&'static str> {
        Arc::new(Board::default()).use_on_this_thread();
        let symptoms = Symptoms::default();
        for step in 0..=minutes * 2 {
            let line = |(name, by): &(&str, f64)| format!("{name} {}\n", by * f64::from(step));
            let text: String = growths.iter().map(line).collect();
            symptoms.look_at(&Exposition::from_recorder(&text));
            tokio::time::advance(STRETCH_MIN).await;
        }
        conditions::current().into_iter().map(|(condition, _)| condition.name).collect()
    }

    fn load(slow_writes: f64, cpu_seconds: f64, refusals: f64) -> [(&'static str, f64); 8] {
        [
            ("stoa_raft_write_seconds_count", 1_000.0),
            ("stoa_raft_write_seconds_bucket{le=\"0.5\"}", 1_000.0 - slow_writes),
            ("stoa_peers{shard=\"0\"}", 0.0),
            ("stoa_peers{shard=\"1\"}", 0.0),
            ("stoa_media_thread_cpu_seconds_total{shard=\"0\",mode=\"user\"}", 20.0),
            ("stoa_media_thread_cpu_seconds_total{shard=\"1\",mode=\"user\"}", 20.0),
            ("stoa_media_thread_cpu_seconds_total{shard=\"1\",mode=\"system\"}", cpu_seconds),
            ("stoa_im_requests_refused_total", refusals),
        ]
    }

    #[tokio::test(start_paused = true)]
    async fn load_is_a_finding_only_beyond_its_limits_and_when_it_lasts() {
        assert!(raised(10, &load(9.0, 3.0, 0.0)).await.is_empty());
        assert!(raised(3, &load(11.0, 5.0, 1.0)).await.is_empty());
        assert_eq!(
            raised(6, &load(11.0, 5.0, 1.0)).await,
            ["overloaded", "shardBusy", "writesSlow"]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn only_frequent_elections_are_a_finding() {
        let every_half_minute = |count| [("stoa_cluster_leader_changes_total", count)];
        assert!(raised(60, &every_half_minute(0.1)).await.is_empty());
        assert_eq!(raised(5, &every_half_minute(1.0)).await, ["leaderFlapping"]);
    }
}

//! When a node scrubs by itself, and whose turn it is.

use std::{
    collections::BTreeMap,
    io,
    path::{Path, PathBuf},
    sync::{Arc, Weak},
    time::Duration,
};

use futures_util::future::join_all;
use parking_lot::Mutex;
use proto::{id::NodeId, time::LogTime};
use tokio::{fs, time::sleep};

use super::{
    Upkeep,
    model::{UpkeepStatus, UpkeepTask},
};

/// In the data folder: when the last whole scrub began, in milliseconds since the Unix epoch.
const FILE: &str = "last-scrub";
/// Also the time that a node has for better things after its start.
const LOOK_EVERY: Duration = Duration::from_mins(10);
const RETRY_AFTER: Duration = Duration::from_hours(6);
/// A run that takes longer is taken to be stuck, and holds up no other node.
const TURN_MAX: Duration = Duration::from_hours(6);

/// The time of this node's next scrub, which outlasts restarts.
pub(super) struct ScrubSchedule {
    path: PathBuf,
    every: Option<Duration>,
    /// `None` until the file is read, and if the node scrubs only on request.
    due_at: Mutex<Option<LogTime>>,
}

impl ScrubSchedule {
    pub(super) fn new(data: &Path, every: Option<Duration>) -> Self {
        Self { path: data.join(FILE), every, due_at: Mutex::default() }
    }

    pub(super) fn is_due(&self, now: LogTime) -> bool {
        self.due_at.lock().is_some_and(|at| at <= now)
    }

    pub(super) async fn on_scrubbed(&self, at: LogTime) {
        *self.due_at.lock() = self.every.map(|every| at + every);
        if let Err(error) = fs::write(&self.path, format!("{}\n", at.0)).await {
            // No finding: the next scrub only comes sooner.
            tracing::warn!(%error, "the time of the scrub was not saved");
        }
    }

    /// A restart forgets what a scrub has found. A file without a time makes it look again.
    pub(super) async fn on_damage_left(&self) {
        if let Err(error) = fs::write(&self.path, "damage is left\n").await {
            // Finding: dataFault, until then.
            tracing::warn!(%error, "the next start will not know that a scrub has left damage");
        }
    }

    /// Lets the other nodes have their turns before this one tries again.
    pub(super) fn on_failed(&self, now: LogTime) {
        *self.due_at.lock() = self.every.map(|_| now + RETRY_AFTER);
    }

    async fn load(&self, now: LogTime) {
        let text = match fs::read_to_string(&self.path).await {
            // The files of a new node are new, so the first period begins now.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return self.on_scrubbed(now).await;
            }
            text => text.ok(),
        };

        // A damaged file must not put the scrub off.
        let last = text.and_then(|text| text.trim().parse().ok()).map(LogTime);
        let last = last.filter(|last| *last <= now);
        *self.due_at.lock() = self.every.map(|every| last.map_or(now, |last| last + every));
    }
}

/// Ends with the upkeep.
pub(super) async fn scrub_when_due(upkeep: Weak<Upkeep>) -> Option<()> {
    let first = upkeep.upgrade()?;
    first.schedule.load(first.cluster.now()).await;
    drop(first);

    loop {
        sleep(LOOK_EVERY).await;
        let upkeep = upkeep.upgrade()?;
        let now = upkeep.cluster.now();
        if upkeep.schedule.is_due(now)
            && is_turn_of(upkeep.cluster.node(), &upkeep.of_others().await, now)
        {
            let _is_busy = Arc::clone(&upkeep).begin(UpkeepTask::Scrub, "storage.scrub_days");
        }
    }
}

impl Upkeep {
    /// The upkeep of the other members that answer.
    pub(crate) async fn of_others(&self) -> BTreeMap<NodeId, UpkeepStatus> {
        let mut nodes = self.cluster.members();
        nodes.remove(&self.cluster.node());

        let answers = join_all(nodes.iter().map(|node| self.process.upkeep_of(*node))).await;
        nodes.into_iter().zip(answers).filter_map(|(node, status)| Some((node, status?))).collect()
    }
}

impl UpkeepStatus {
    /// What the node is doing, if the others are to wait for it.
    pub(crate) fn awaited_task(&self, now: LogTime) -> Option<UpkeepTask> {
        let run = self.run.as_ref().filter(|run| run.outcome.is_none())?;
        (self.obstacle.is_none() && now < run.started_at + TURN_MAX).then_some(run.task)
    }

    pub(super) fn is_running(&self) -> bool {
        self.run.as_ref().is_some_and(|run| run.outcome.is_none())
    }

    fn waits_for_turn(&self) -> bool {
        self.is_scrub_due && self.obstacle.is_none() && !self.is_running()
    }
}

/// Nodes that were started together look at the same moment, so the lowest id goes first.
fn is_turn_of(node: NodeId, others: &BTreeMap<NodeId, UpkeepStatus>, now: LogTime) -> bool {
    !others.iter().any(|(other, status)| {
        status.awaited_task(now).is_some() || (*other < node && status.waits_for_turn())
    })
}

#[cfg(test)]
mod tests {
    use super::{super::model::UpkeepRun, *};

    const DAY: Duration = Duration::from_hours(24);
    const NOW: LogTime = LogTime(1_800_000_000_000);

    async fn started(data: &Path, now: LogTime) -> ScrubSchedule {
        let schedule = ScrubSchedule::new(data, Some(DAY * 14));
        schedule.load(now).await;
        schedule
    }

    #[tokio::test]
    async fn a_node_that_restarts_daily_is_scrubbed_every_fortnight() {
        let data = tempfile::tempdir().unwrap();
        let mut scrubbed_on = Vec::new();
        for day in 0..30 {
            let now = NOW + DAY * day;
            let schedule = started(data.path(), now).await;
            if schedule.is_due(now) {
                schedule.on_scrubbed(now).await;
                scrubbed_on.push(day);
            }
        }
        assert_eq!(scrubbed_on, [14, 28]);
    }

    #[tokio::test]
    async fn a_scrub_that_leaves_damage_is_repeated_after_a_restart() {
        let data = tempfile::tempdir().unwrap();
        let schedule = started(data.path(), NOW).await;
        schedule.on_damage_left().await;

        assert!(!schedule.is_due(NOW));
        assert!(started(data.path(), NOW).await.is_due(NOW));
    }

    #[tokio::test]
    async fn a_damaged_time_makes_the_scrub_due() {
        let data = tempfile::tempdir().unwrap();
        for text in [&b""[..], b"18000\xff0000000\n", b"9800000000000\n"] {
            fs::write(data.path().join(FILE), text).await.unwrap();
            assert!(started(data.path(), NOW).await.is_due(NOW), "{text:?}");
        }
    }

    #[test]
    fn nodes_take_turns_and_none_waits_for_one_that_is_stuck() {
        let due = UpkeepStatus { is_scrub_due: true, ..UpkeepStatus::default() };
        let task = UpkeepTask::Scrub;
        let run = UpkeepRun { task, started_at: NOW, steps: Vec::new(), outcome: None };
        let busy = UpkeepStatus { run: Some(run), ..due.clone() };
        let hung = UpkeepStatus { obstacle: Some("its disk hangs".to_owned()), ..busy.clone() };

        for (other, status, now, is_turn) in [
            (1, &UpkeepStatus::default(), NOW, true),
            (1, &due, NOW, false),
            (3, &due, NOW, true),
            (3, &busy, NOW, false),
            (1, &busy, NOW + TURN_MAX, true),
            (1, &hung, NOW, true),
        ] {
            let others = [(NodeId(other), status.clone())].into();
            assert_eq!(is_turn_of(NodeId(2), &others, now), is_turn, "{other} {status:?}");
        }
    }
}

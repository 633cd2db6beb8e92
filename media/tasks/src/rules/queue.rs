//! The open tasks of the cluster, and which step a node takes next.
//!
//! Within an API key, steps go by priority and then by age, and [`AGEING`] of waiting counts as one
//! step of priority. Between keys the priority of each one's first step decides, aged only by the
//! time since that key last began a step, so that a long backlog does not shut others out. Then the
//! key that had the least running time lately goes first.
//!
//! An off-peak step is for a node that runs nothing and has no other step to take. After
//! [`OFF_PEAK_WAIT_MAX`] it is a step like any other.
//!
//! A step that can do without an engine is left to the nodes that have it, so that its result does
//! not depend on which node was free.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use media_model::task::TaskState;
use proto::{id::NodeId, time::LogTime};

use super::{
    spec::{Need, Needs, PRIORITY_MAX, TaskSpec},
    status::{StepLease, TaskStatus},
};

/// The waiting that counts as one step of priority.
pub(crate) const AGEING: Duration = Duration::from_mins(10);
/// How long an off-peak task waits for an idle node: it should be done by the next day.
pub(crate) const OFF_PEAK_WAIT_MAX: Duration = Duration::from_hours(12);
/// How long other nodes leave a step to those that have its input.
pub(crate) const HEAD_START: Duration = Duration::from_secs(1);
/// The time in which a key's running time loses all but 1/e of its weight.
const USAGE_DECAY: Duration = Duration::from_hours(1);
/// A step that has had the place for short ones for so long makes room for the next.
const SHORT_STEP: Duration = Duration::from_secs(10);
/// The steps that a node runs beyond its slots.
const BEYOND_SLOTS_MAX: usize = 3;

/// What the queue keeps of an open task.
#[derive(Clone, Debug)]
pub(crate) struct QueuedTask {
    key: String,
    sequence: u64,
    priority: i8,
    /// From when it competes with others: its creation, unless it is off-peak.
    competes_at: LogTime,
    is_off_peak: bool,
    /// The asset that it reads.
    asset: Option<String>,
    is_preparation: bool,
    holders: Vec<NodeId>,
    steps: Vec<StepSummary>,
}

#[derive(Clone, Debug)]
struct StepSummary {
    state: TaskState,
    attempts: u32,
    node: Option<NodeId>,
    has_failed: bool,
    ready_at: LogTime,
    /// `None`: it is not ready.
    lane: Option<Lane>,
}

/// The ready steps of one key that the same nodes and slots can take.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Lane {
    key: String,
    needs: Needs,
    wishes: Needs,
    is_short: bool,
}

/// A step in a lane.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct QueuedStep {
    /// When its task began to compete, postponed by [`AGEING`] for each step of priority below the
    /// highest.
    rank: LogTime,
    sequence: u64,
    step: usize,
    task: String,
}

#[derive(Clone, Copy, Debug, Default)]
struct Usage {
    seconds: f64,
    running: u32,
    began_at: LogTime,
}

/// What a node has room for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeCapacity {
    Any,
    Short,
}

/// A node that looks for work.
pub(crate) struct ClaimingNode<'a> {
    pub(crate) node: NodeId,
    pub(crate) now: LogTime,
    pub(crate) room: NodeCapacity,
    /// Whether it runs no step.
    pub(crate) is_idle: bool,
    pub(crate) reachable: &'a BTreeSet<NodeId>,
    pub(crate) can_run: &'a dyn Fn(&Needs) -> bool,
    /// Whether another node meets these needs, and more of these wishes.
    pub(crate) is_outdone: &'a dyn Fn(&Needs, &Needs) -> bool,
    /// Whether it is busy with a step of a task already.
    pub(crate) is_busy_with: &'a dyn Fn(&str, usize) -> bool,
}

/// The open tasks of the cluster.
#[derive(Debug, Default)]
pub(crate) struct Queue {
    tasks: BTreeMap<String, QueuedTask>,
    lanes: BTreeMap<Lane, BTreeSet<QueuedStep>>,
    /// By task and step.
    leases: BTreeMap<(String, usize), StepLease>,
    /// The number of open preparations, by asset.
    preparing: BTreeMap<String, usize>,
    usage: BTreeMap<String, Usage>,
    charged_at: LogTime,
}

impl NodeCapacity {
    /// The room of a node whose steps began at these times, and got these kinds of room.
    pub(crate) fn of(slots: usize, running: &[(LogTime, Self)], now: LogTime) -> Option<Self> {
        let is_short =
            |(since, room): &&(LogTime, Self)| *room == Self::Short && now < *since + SHORT_STEP;
        let short = running.iter().filter(is_short).count();
        if running.len() - short < slots {
            return Some(Self::Any);
        }
        (short == 0 && running.len() < slots + BEYOND_SLOTS_MAX).then_some(Self::Short)
    }
}

impl QueuedTask {
    pub(crate) fn new(
        (key, sequence, created_at): (&str, u64, LogTime),
        spec: &TaskSpec,
        status: &TaskStatus,
    ) -> Self {
        let steps = spec.steps.iter().zip(&status.steps).enumerate();
        let steps = steps.map(|(index, (step, progress))| StepSummary {
            state: progress.state,
            attempts: progress.attempts,
            node: progress.node,
            has_failed: progress.fault.is_some(),
            ready_at: progress.ready_at.into(),
            lane: status.is_ready(spec, index).then(|| Lane {
                key: key.to_owned(),
                needs: spec.needs(step),
                wishes: step.wishes(),
                is_short: step.is_short(),
            }),
        });
        Self {
            key: key.to_owned(),
            sequence,
            priority: spec.priority,
            competes_at: if spec.off_peak { created_at + OFF_PEAK_WAIT_MAX } else { created_at },
            is_off_peak: spec.off_peak,
            asset: status.asset.clone(),
            is_preparation: spec.is_preparation(),
            holders: status.holders.clone(),
            steps: steps.collect(),
        }
    }

    fn places<'a>(&'a self, task: &'a str) -> impl Iterator<Item = (&'a Lane, QueuedStep)> {
        let rank = self.competes_at + AGEING * u32::from(PRIORITY_MAX.abs_diff(self.priority));
        self.steps.iter().enumerate().filter_map(move |(index, step)| {
            let place =
                QueuedStep { rank, sequence: self.sequence, step: index, task: task.to_owned() };
            Some((step.lane.as_ref()?, place))
        })
    }

    fn leases(&self) -> impl Iterator<Item = StepLease> {
        self.steps.iter().enumerate().filter_map(|(index, step)| {
            let node = step.node.filter(|_| step.state == TaskState::Running)?;
            Some(StepLease { step: index, node, epoch: step.attempts })
        })
    }

    fn prepared_asset(&self) -> Option<&String> {
        self.asset.as_ref().filter(|_| self.is_preparation)
    }

    /// Whether other nodes get a head start: those with the input, or after a failure here any.
    /// They also get one to report whether they have an engine that this node lacks.
    fn has_rival(&self, step: &StepSummary, taker: &ClaimingNode<'_>) -> bool {
        if step.lane.as_ref().is_some_and(|lane| !(taker.can_run)(&lane.wishes)) {
            return taker.reachable.len() > 1;
        }
        if step.has_failed {
            return step.node == Some(taker.node) && taker.reachable.len() > 1;
        }
        !self.holders.contains(&taker.node)
            && self.holders.iter().any(|holder| taker.reachable.contains(holder))
    }
}

impl Queue {
    /// Follows a task; `None`: it is not open.
    pub(crate) fn set(&mut self, task: &str, summary: Option<QueuedTask>, now: LogTime) {
        self.charge(now);
        let attempts = |it: &QueuedTask| it.steps.iter().map(|step| step.attempts).sum::<u32>();
        let attempts_before = self.remove(task).as_ref().map_or(0, attempts);
        let Some(summary) = summary else { return };
        for (lane, place) in summary.places(task) {
            self.lanes.entry(lane.clone()).or_default().insert(place);
        }
        let usage = self.usage.entry(summary.key.clone()).or_default();
        if attempts(&summary) > attempts_before {
            (usage.began_at, usage.seconds) = (now, usage.seconds + 1.0);
        }
        for lease in summary.leases() {
            self.leases.insert((task.to_owned(), lease.step), lease);
            usage.running += 1;
        }
        if let Some(asset) = summary.prepared_asset() {
            *self.preparing.entry(asset.clone()).or_default() += 1;
        }
        self.tasks.insert(task.to_owned(), summary);
    }

    pub(crate) fn tasks(&self) -> impl Iterator<Item = &String> {
        self.tasks.keys()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.tasks.is_empty()
    }

    /// The assets whose preparation is open.
    pub(crate) fn preparing(&self) -> impl Iterator<Item = &String> {
        self.preparing.keys()
    }

    /// The number of steps that wait for a node.
    pub(crate) fn waiting(&self) -> usize {
        self.lanes.values().map(BTreeSet::len).sum()
    }

    /// The leases of all nodes, with their tasks.
    pub(crate) fn leases(&self) -> impl Iterator<Item = (&str, StepLease)> {
        self.leases.iter().map(|((task, _), lease)| (task.as_str(), *lease))
    }

    /// Whether a lease is held, or may yet be granted.
    pub(crate) fn may_hold(&self, task: &str, lease: StepLease) -> bool {
        let step = self.tasks.get(task).and_then(|summary| summary.steps.get(lease.step));
        step.is_some_and(|step| step.attempts < lease.epoch)
            || self.leases.get(&(task.to_owned(), lease.step)) == Some(&lease)
    }

    /// What waiting steps need.
    pub(crate) fn needs(&self) -> BTreeSet<&Needs> {
        self.lanes.keys().map(|lane| &lane.needs).collect()
    }

    /// What waiting steps need or wish for, perhaps repeatedly.
    pub(crate) fn demands(&self) -> impl Iterator<Item = &Need> {
        self.lanes.keys().flat_map(|lane| lane.needs.union(&lane.wishes))
    }

    /// The waiting steps with these needs, with their tasks.
    pub(crate) fn needing<'a>(
        &'a self,
        needs: &'a Needs,
    ) -> impl Iterator<Item = (&'a str, usize)> {
        let lanes = self.lanes.iter().filter(move |(lane, _)| lane.needs == *needs);
        lanes.flat_map(|(_, places)| places).map(|place| (place.task.as_str(), place.step))
    }

    /// The lease that a node should claim, with its task.
    pub(crate) fn next(&mut self, taker: &ClaimingNode<'_>) -> Option<(String, StepLease)> {
        self.charge(taker.now);
        let competes = |task: &QueuedTask| !task.is_off_peak || task.competes_at <= taker.now;
        let off_peak = || taker.is_idle.then(|| self.first(taker, |_| true))?;
        let place = self.first(taker, competes).or_else(off_peak)?;
        let epoch = self.tasks.get(&place.task)?.steps.get(place.step)?.attempts + 1;
        Some((place.task.clone(), StepLease { step: place.step, node: taker.node, epoch }))
    }

    /// The step whose turn it is, among those of the tasks that count.
    fn first(
        &self,
        taker: &ClaimingNode<'_>,
        counts: impl Fn(&QueuedTask) -> bool,
    ) -> Option<&QueuedStep> {
        let is_open = |place: &&QueuedStep| {
            self.tasks.get(&place.task).is_some_and(&counts) && self.is_open_to(place, taker)
        };
        let mut firsts = BTreeMap::<&str, &QueuedStep>::new();
        for (lane, places) in &self.lanes {
            if (lane.is_short || taker.room == NodeCapacity::Any)
                && (taker.can_run)(&lane.needs)
                && !(taker.is_outdone)(&lane.needs, &lane.wishes)
                && let Some(place) = places.iter().find(is_open)
            {
                let first = firsts.entry(&lane.key).or_insert(place);
                *first = place.min(*first);
            }
        }
        firsts.into_values().min_by_key(|place| self.turn(place, taker.now))
    }

    fn is_open_to(&self, place: &QueuedStep, taker: &ClaimingNode<'_>) -> bool {
        let Some(task) = self.tasks.get(&place.task) else { return false };
        let Some(step) = task.steps.get(place.step) else { return false };
        let awaits_asset = !task.is_preparation
            && task.asset.as_ref().is_some_and(|asset| self.preparing.contains_key(asset));
        let wait = if task.has_rival(step, taker) { HEAD_START } else { Duration::ZERO };
        // Without a pause the claim does not wait for this node's clock to reach another's.
        let is_due = (wait.is_zero() && !step.has_failed) || step.ready_at + wait <= taker.now;
        is_due && !awaits_asset && !(taker.is_busy_with)(&place.task, place.step)
    }

    /// Orders the first steps of different keys.
    fn turn(&self, place: &QueuedStep, now: LogTime) -> Option<(Reverse<i64>, Duration, u64)> {
        let task = self.tasks.get(&place.task)?;
        let usage = self.usage.get(&task.key).copied().unwrap_or_default();
        let aged = now.since(task.competes_at.max(usage.began_at)).as_secs() / AGEING.as_secs();
        let priority = i64::from(task.priority).saturating_add_unsigned(aged);
        let used = Duration::try_from_secs_f64(usage.seconds).unwrap_or(Duration::MAX);
        Some((Reverse(priority), used, task.sequence))
    }

    /// Adds the time since the last call to the keys whose steps run.
    fn charge(&mut self, now: LogTime) {
        let passed = now.since(self.charged_at);
        self.charged_at = now;
        let kept = (-passed.div_duration_f64(USAGE_DECAY)).exp();
        for usage in self.usage.values_mut() {
            usage.seconds = usage.seconds * kept + passed.as_secs_f64() * f64::from(usage.running);
        }
    }

    fn remove(&mut self, task: &str) -> Option<QueuedTask> {
        let summary = self.tasks.remove(task)?;
        for (lane, place) in summary.places(task) {
            if self.lanes.get_mut(lane).is_some_and(|it| it.remove(&place) && it.is_empty()) {
                self.lanes.remove(lane);
            }
        }
        for lease in summary.leases() {
            self.leases.remove(&(task.to_owned(), lease.step));
            self.usage.entry(summary.key.clone()).and_modify(|usage| usage.running -= 1);
        }
        if let Some(asset) = summary.prepared_asset()
            && let Some(count @ 2..) = self.preparing.remove(asset)
        {
            self.preparing.insert(asset.clone(), count - 1);
        }
        Some(summary)
    }
}

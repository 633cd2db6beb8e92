//! The decisions of a rolling upgrade, as pure functions of the cluster's status.

use std::{collections::BTreeSet, time::Duration};

use proto::level::Level;

use crate::{
    build_info::release,
    model::{Node, ProcessStatus, Status, Supervisor},
};

/// Which nodes are to be restarted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Goal {
    /// Those that have another program on their disk.
    Upgrade,
    /// Those that still run one of these instances.
    Restart(BTreeSet<String>),
}

impl Goal {
    /// The restart of all processes that run now.
    pub(super) fn restart_all(status: &Status) -> Self {
        let processes = status.nodes.iter().filter_map(|node| node.process.as_ref());
        Self::Restart(processes.map(|process| process.instance.clone()).collect())
    }

    fn is_met_by(&self, process: &ProcessStatus) -> bool {
        match self {
            Self::Upgrade => process.version_on_disk.as_ref() == Some(&process.version),
            Self::Restart(instances) => !instances.contains(&process.instance),
        }
    }
}

/// The restart of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) node: u16,
    pub(super) leads: bool,
    pub(super) from: String,
    pub(super) to: String,
    /// The process that is to end.
    pub(super) instance: String,
    /// The entry that its successor must have applied.
    pub(super) catch_up_to: Option<u64>,
    pub(super) drain: Duration,
}

/// Why a restart cannot begin, or is not complete.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Obstacle {
    #[error("node {0} is not part of the cluster")]
    NoSuchNode(u16),
    #[error("the cluster has no leader")]
    NoLeader,
    #[error("a change of voters is in progress")]
    VotersChange,
    #[error("node {0} is not reached")]
    Unreached(u16),
    #[error("node {0} is linked but does not answer")]
    Silent(u16),
    #[error("node {node} is not ready: {reason}")]
    NotReady { node: u16, reason: String },
    /// The node ends this wait by itself, also if the copies stall.
    #[error("node {node} is not ready: {reason}")]
    AwaitsCopies { node: u16, reason: String },
    #[error("node {0} has not stopped yet")]
    StillRuns(u16),
    #[error("node {0} is catching up")]
    Behind(u16),
    #[error("node {node} came back with {version}: does its supervisor start another file?")]
    WrongVersion { node: u16, version: String },
    #[error("the program on the disk of node {node} does not run: {reason}")]
    Unusable { node: u16, reason: String },
    #[error("the program on the disk of node {node} refuses its configuration: {reason}")]
    Misconfigured { node: u16, reason: String },
    #[error(
        "the program on the disk of node {node} knows level {highest}, and the cluster has level {current}: only a backup leads back"
    )]
    LevelTooLow { node: u16, highest: Level, current: Level },
    #[error(
        "the cluster is at feature level {0}, and a rolling upgrade starts from level {floor}. If its nodes know that level, run `stoa cluster level release` and `stoa cluster level raise` first. Otherwise stop all nodes, install the new program on each, and start them again",
        floor = Level::FLOOR
    )]
    BelowFloor(Level),
    #[error("the nodes have different programs on disk; install the same on all: {0}")]
    DisksDiffer(String),
    #[error(
        "node {0} is no systemd service and might stay down; if something else starts it again, pass --supervised (HTTP: ?supervised=true)"
    )]
    Unsupervised(u16),
    #[error("without node {0}, too few voters are ready for a quorum")]
    Quorum(u16),
}

impl Obstacle {
    /// Whether it may rightly take hours, so that no timeout applies.
    pub(super) const fn is_work(&self) -> bool {
        matches!(self, Self::AwaitsCopies { .. })
    }

    /// Whether waiting cannot help.
    pub(super) const fn is_permanent(&self) -> bool {
        matches!(
            self,
            Self::WrongVersion { .. }
                | Self::Misconfigured { .. }
                | Self::LevelTooLow { .. }
                | Self::BelowFloor(_)
                | Self::DisksDiffer(_)
                | Self::Unsupervised(_)
        )
    }
}

/// The restarts that remain: a node that drains already, learners, followers, then the leader.
pub(super) fn plan(
    status: &Status,
    goal: &Goal,
    is_supervised: bool,
) -> Result<Vec<Step>, Vec<Obstacle>> {
    if *goal == Goal::Upgrade && status.level.current < Level::FLOOR {
        return Err(vec![Obstacle::BelowFloor(status.level.current)]);
    }

    let mut nodes: Vec<_> = status.nodes.iter().collect();
    let drains = |node: &Node| node.process.as_ref().is_some_and(|process| process.draining);
    nodes.sort_by_key(|node| (!drains(node), node.leads, is_voter(node), node.node));
    let (mut steps, mut obstacles) = (Vec::new(), Vec::new());
    obstacles.extend(status.leader.is_none().then_some(Obstacle::NoLeader));
    obstacles.extend(status.change.is_some().then_some(Obstacle::VotersChange));
    obstacles.extend(compare_disks(status));
    for node in nodes {
        match step(status, node, goal, is_supervised) {
            Ok(step) => steps.extend(step),
            Err(obstacle) => obstacles.push(obstacle),
        }
    }
    if obstacles.is_empty() { Ok(steps) } else { Err(obstacles) }
}

fn step(
    status: &Status,
    node: &Node,
    goal: &Goal,
    is_supervised: bool,
) -> Result<Option<Step>, Obstacle> {
    let process = process(node)?;
    if goal.is_met_by(process) {
        return check_ready(status, node.node, process).map(|()| None);
    }
    if !process.draining {
        check_ready(status, node.node, process)?;
    }
    check_comes_back(status, node.node, process, is_supervised)?;
    Ok(process.version_on_disk.clone().map(|to| Step {
        node: node.node,
        leads: node.leads,
        from: process.version.clone(),
        to,
        instance: process.instance.clone(),
        catch_up_to: status.nodes.iter().filter_map(|node| node.applied).max(),
        drain: Duration::from_secs(process.drain_seconds),
    }))
}

fn compare_disks(status: &Status) -> Option<Obstacle> {
    let program = |node: &Node| {
        let process = node.process.as_ref()?;
        let release = release(process.version_on_disk.as_ref()?);
        Some((node.node, format!("{release} ({})", process.commit_on_disk.as_ref()?)))
    };
    let programs: Vec<_> = status.nodes.iter().filter_map(program).collect();
    let (_, first) = programs.first()?;
    programs.iter().any(|(_, program)| program != first).then(|| {
        let each = programs.iter().map(|(node, program)| format!("node {node} has {program}"));
        Obstacle::DisksDiffer(each.collect::<Vec<_>>().join(", "))
    })
}

/// The process of a node, if it is safe to restart it now.
pub(crate) fn check_restart(
    status: &Status,
    id: u16,
    is_supervised: bool,
) -> Result<&ProcessStatus, Obstacle> {
    let node = member(status, id)?;
    let process = process(node)?;
    if process.draining {
        return Ok(process);
    }
    check_comes_back(status, id, process, is_supervised)?;
    if status.change.is_some() {
        return Err(Obstacle::VotersChange);
    }
    let others = status.nodes.iter().filter(|other| other.node != id && is_voter(other));
    let keeps_quorum = others.filter(|other| serves(other)).count() * 2 > voters(status);
    // Fewer than three voters have no quorum during any restart.
    if is_voter(node) && voters(status) >= 3 && !keeps_quorum {
        return Err(Obstacle::Quorum(id));
    }
    Ok(process)
}

/// The new instance of a step's node, once it has the new version, is ready and has caught up.
pub(super) fn check_done(status: &Status, step: &Step) -> Result<String, Obstacle> {
    let node = member(status, step.node)?;
    let process = process(node)?;
    if process.instance == step.instance {
        return Err(Obstacle::StillRuns(step.node));
    }
    if process.version != step.to {
        return Err(Obstacle::WrongVersion { node: step.node, version: process.version.clone() });
    }
    check_ready(status, step.node, process)?;
    if node.applied < step.catch_up_to {
        return Err(Obstacle::Behind(step.node));
    }
    Ok(process.instance.clone())
}

fn check_comes_back(
    status: &Status,
    node: u16,
    process: &ProcessStatus,
    is_supervised: bool,
) -> Result<(), Obstacle> {
    let Some(highest) = process.level_on_disk else {
        let reason = process.error_on_disk.clone().unwrap_or_default();
        return Err(Obstacle::Unusable { node, reason });
    };
    let current = status.level.current;
    if highest < current {
        return Err(Obstacle::LevelTooLow { node, highest, current });
    }
    if let Some(reason) = process.configuration_error.clone() {
        return Err(Obstacle::Misconfigured { node, reason });
    }
    if process.supervisor == Supervisor::Unknown && !is_supervised {
        return Err(Obstacle::Unsupervised(node));
    }
    Ok(())
}

fn check_ready(status: &Status, node: u16, process: &ProcessStatus) -> Result<(), Obstacle> {
    let Some(reason) = failure_to_serve(process).cloned() else { return Ok(()) };

    let mut stores = status.storage.nodes.iter();
    let report = stores.find(|store| store.node == node).and_then(|store| store.report.as_ref());
    let awaits_copies = report.is_some_and(|report| report.awaits > Some(0));
    if awaits_copies && status.leader.is_some() {
        return Err(Obstacle::AwaitsCopies { node, reason });
    }
    Err(Obstacle::NotReady { node, reason })
}

fn member(status: &Status, id: u16) -> Result<&Node, Obstacle> {
    status.nodes.iter().find(|node| node.node == id).ok_or(Obstacle::NoSuchNode(id))
}

const fn process(node: &Node) -> Result<&ProcessStatus, Obstacle> {
    match &node.process {
        Some(process) => Ok(process),
        None if !node.linked => Err(Obstacle::Unreached(node.node)),
        None => Err(Obstacle::Silent(node.node)),
    }
}

pub(super) fn serves(node: &Node) -> bool {
    node.process.as_ref().is_some_and(|process| failure_to_serve(process).is_none())
}

/// Why a node is not ready, unless it only lacks room for files. It votes and serves then, and no
/// wait would help.
fn failure_to_serve(process: &ProcessStatus) -> Option<&String> {
    process.not_ready.as_ref().filter(|reason| !reason.ends_with(cluster_store::AT_RESERVE))
}

pub(super) fn voters(status: &Status) -> usize {
    status.nodes.iter().filter(|node| is_voter(node)).count()
}

fn is_voter(node: &Node) -> bool {
    node.role == "voter"
}

//! What nodes tell each other outside the log: the progress of their steps, and what they lack.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use media_model::{Fault, FaultKind, task::WaitReason};
use parking_lot::{Mutex, MutexGuard};
use proto::id::NodeId;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::rules::spec::{Need, Needs};

/// A node that has been silent for so long has nothing to report.
const REPORT_LIFETIME: Duration = Duration::from_secs(5);

/// What one node tells. It crosses between different programs, so it is JSON.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ProgressReport {
    pub(crate) progress: Vec<Progress>,
    /// What waiting steps need and it lacks, with the reason.
    pub(crate) lacks: Vec<(Need, String)>,
    /// Whether it takes no step, because calls need its processor.
    pub(crate) yields_to_calls: bool,
}

/// How far an attempt is.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Progress {
    pub(crate) task: String,
    pub(crate) step: usize,
    pub(crate) epoch: u32,
    /// From 0 to 1.
    pub(crate) done: f64,
    pub(crate) waiting_for: Option<WaitReason>,
}

/// The last report of each node, this one included.
#[derive(Debug, Default)]
pub(crate) struct ProgressBoard {
    reports: Mutex<BTreeMap<NodeId, (Instant, ProgressReport)>>,
    /// The assets that are being prepared, as this node knows them.
    preparing: Mutex<BTreeSet<String>>,
}

impl ProgressBoard {
    pub(crate) fn post(&self, node: NodeId, report: ProgressReport) {
        self.reports().insert(node, (Instant::now(), report));
    }

    pub(crate) fn progress(&self, task: &str, step: usize, epoch: u32) -> Option<Progress> {
        let reports = self.reports();
        let mut all = reports.values().flat_map(|(_, report)| &report.progress);
        all.find(|it| (it.task.as_str(), it.step, it.epoch) == (task, step, epoch)).cloned()
    }

    pub(crate) fn set_preparing(&self, assets: BTreeSet<String>) {
        *self.preparing.lock() = assets;
    }

    pub(crate) fn is_preparing(&self, asset: &str) -> bool {
        self.preparing.lock().contains(asset)
    }

    /// Whether all nodes that could run a step leave their processors to calls.
    pub(crate) fn yields_to_calls(&self, needs: &Needs) -> bool {
        let reports = self.reports();
        let is_able =
            |report: &&ProgressReport| report.lacks.iter().all(|(need, _)| !needs.contains(need));
        let mut able = reports.values().map(|(_, report)| report).filter(is_able).peekable();
        able.peek().is_some() && able.all(|report| report.yields_to_calls)
    }

    /// How many of a step's wishes the best of these nodes meets, of those that can run it. A
    /// report from before the step names no lack, so the figure is too high until the next.
    pub(crate) fn most_wishes_met<'a>(
        &self,
        needs: &Needs,
        wishes: &Needs,
        nodes: impl Iterator<Item = &'a NodeId>,
    ) -> usize {
        let reports = self.reports();
        let met = |node| {
            let (_, report) = reports.get(node)?;
            let has = |need: &Need| report.lacks.iter().all(|(lacked, _)| lacked != need);
            needs.iter().all(has).then(|| wishes.iter().filter(|wish| has(wish)).count())
        };
        nodes.filter_map(met).max().unwrap_or(0)
    }

    /// Why none of these nodes can run a step, if all have said so.
    pub(crate) fn obstacle(&self, needs: &Needs, nodes: &BTreeSet<NodeId>) -> Option<Fault> {
        let reports = self.reports();
        let reason = |node: &NodeId| {
            let (_, report) = reports.get(node)?;
            let (_, reason) = report.lacks.iter().find(|(need, _)| needs.contains(need))?;
            Some(format!("node {}: {reason}", node.0))
        };
        let reasons = nodes.iter().map(reason).collect::<Option<Vec<_>>>()?.join("; ");
        Some(Fault::new(FaultKind::NotInstalled, format!("no node can run the step ({reasons})")))
    }

    fn reports(&self) -> MutexGuard<'_, BTreeMap<NodeId, (Instant, ProgressReport)>> {
        let mut reports = self.reports.lock();
        reports.retain(|_, (at, _)| at.elapsed() < REPORT_LIFETIME);
        reports
    }
}

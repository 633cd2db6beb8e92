//! The life of a task's steps. Its JSON is stored.
//!
//! ```text
//! waiting -> running -> done | failed | cancelled
//!    ^---------'  a transient fault, a lost node, or a node that stops
//! ```

use std::time::Duration;

use media_model::{
    Fault, FaultKind,
    findings::Findings,
    info::MediaInfo,
    inspection::InspectionReport,
    passage::Scenes,
    review::ReviewReport,
    step::ErasedArea,
    summary::Summary,
    task::{StepFile, TaskState},
    unit::Timestamp,
};
use proto::{id::NodeId, time::LogTime};
use serde::{Deserialize, Serialize};

use super::spec::TaskSpec;

/// The pauses after a step's first, second and third failure. The fourth is final.
const PAUSES: [Duration; 3] =
    [Duration::from_secs(5), Duration::from_secs(30), Duration::from_mins(3)];
/// The JSON of the files that all steps of a task list.
const FILES_BYTES_MAX: usize = 160 << 10;

/// How far a task is.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct TaskStatus {
    /// The asset that it reads.
    pub(crate) asset: Option<String>,
    /// The asset that it made last.
    pub(crate) made_asset: Option<String>,
    /// Keeps the ids of its assets apart from those of an earlier task with its id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) asset_seed: Option<String>,
    pub(crate) info: Option<MediaInfo>,
    /// The nodes that have its input.
    pub(crate) holders: Vec<NodeId>,
    pub(crate) started_at: Option<Timestamp>,
    pub(crate) steps: Vec<StepStatus>,
}

/// How far a step is.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct StepStatus {
    pub(crate) state: TaskState,
    /// It only rises, and is the epoch of the step's lease.
    pub(crate) attempts: u32,
    /// Failed and lost attempts since the task was created or restarted.
    pub(crate) failures: usize,
    pub(crate) node: Option<NodeId>,
    /// From when it may be claimed.
    pub(crate) ready_at: Timestamp,
    pub(crate) fault: Option<Fault>,
    pub(crate) files: Vec<StepFile>,
    pub(crate) files_omitted: u32,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) warnings: Vec<String>,
    /// Whether it has default parameters in place of those of the step that it repeats.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_lost_parameters: bool,
    pub(crate) report: Option<InspectionReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) summary: Option<Summary>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) scenes: Option<Scenes>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) review: Option<ReviewReport>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) erased: Vec<ErasedArea>,
    #[serde(skip_serializing_if = "Findings::is_empty")]
    pub(crate) found: Findings,
    pub(crate) started_at: Option<Timestamp>,
    pub(crate) finished_at: Option<Timestamp>,
}

/// The right of one node to run a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StepLease {
    pub(crate) step: usize,
    pub(crate) node: NodeId,
    pub(crate) epoch: u32,
}

/// What a step that succeeded made.
#[derive(Clone, Debug, Default)]
pub(crate) struct StepProducts {
    pub(crate) files: Vec<StepFile>,
    pub(crate) report: Option<InspectionReport>,
    pub(crate) summary: Option<Summary>,
    pub(crate) scenes: Option<Scenes>,
    pub(crate) review: Option<ReviewReport>,
    pub(crate) erased: Vec<ErasedArea>,
    pub(crate) found: Findings,
    pub(crate) warnings: Vec<String>,
    pub(crate) asset: Option<String>,
}

/// How an attempt ends.
#[derive(Clone, Debug)]
pub(crate) enum Ending {
    Done(Box<StepProducts>),
    Failed(Fault),
    /// Its node died, or was cut off.
    Lost,
    /// Its node stops.
    Released,
}

/// Whether a task or step has ended.
pub(crate) const fn has_ended(state: TaskState) -> bool {
    matches!(state, TaskState::Done | TaskState::Failed | TaskState::Cancelled)
}

impl TaskStatus {
    pub(crate) fn new(spec: &TaskSpec, now: LogTime) -> Self {
        let step = StepStatus { ready_at: now.into(), ..StepStatus::default() };
        Self { steps: vec![step; spec.steps.len()], ..Self::default() }
    }

    pub(crate) fn state(&self) -> TaskState {
        let any = |state| self.steps.iter().any(|step| step.state == state);
        if any(TaskState::Waiting) || any(TaskState::Running) {
            if self.started_at.is_some() { TaskState::Running } else { TaskState::Waiting }
        } else if any(TaskState::Cancelled) {
            TaskState::Cancelled
        } else if any(TaskState::Failed) {
            TaskState::Failed
        } else {
            TaskState::Done
        }
    }

    pub(crate) fn finished_at(&self) -> Option<Timestamp> {
        let last = self.steps.iter().filter_map(|step| step.finished_at).max();
        last.filter(|_| has_ended(self.state()))
    }

    /// Whether a step waits, and the result that it reads is there.
    pub(crate) fn is_ready(&self, spec: &TaskSpec, index: usize) -> bool {
        let has = |index: usize, state| self.steps.get(index).is_some_and(|it| it.state == state);
        let Some(step) = spec.steps.get(index) else { return false };
        let mut open = spec.steps.iter().zip(&self.steps).filter(|(_, it)| !has_ended(it.state));

        has(index, TaskState::Waiting)
            && step.predecessor().is_none_or(|it| has(it, TaskState::Done))
            && !open.any(|(other, _)| spec.awaits_version(step, other))
    }

    pub(crate) fn lease(&self, index: usize) -> Option<StepLease> {
        let step = self.steps.get(index).filter(|step| step.state == TaskState::Running)?;
        Some(StepLease { step: index, node: step.node?, epoch: step.attempts })
    }

    pub(crate) fn is_held(&self, lease: StepLease) -> bool {
        self.lease(lease.step) == Some(lease)
    }

    /// Grants a lease if its step is ready and its epoch is the next one.
    pub(crate) fn claim(&mut self, spec: &TaskSpec, lease: StepLease, now: LogTime) {
        let is_ready = self.is_ready(spec, lease.step);
        let Some(step) = self.steps.get_mut(lease.step) else { return };
        if is_ready && step.attempts + 1 == lease.epoch {
            (step.state, step.node) = (TaskState::Running, Some(lease.node));
            (step.attempts, step.started_at) = (lease.epoch, Some(now.into()));
            self.started_at = self.started_at.or(step.started_at);
            self.holders = vec![lease.node];
        }
    }

    /// Ends an attempt, if its lease is still held.
    pub(crate) fn end(&mut self, spec: &TaskSpec, lease: StepLease, ending: Ending, now: LogTime) {
        if !self.is_held(lease) {
            return;
        }
        let files_bytes_max = FILES_BYTES_MAX / self.steps.len();
        let Some(step) = self.steps.get_mut(lease.step) else { return };
        match ending {
            Ending::Done(made) => {
                let StepProducts {
                    files,
                    report,
                    summary,
                    scenes,
                    review,
                    erased,
                    found,
                    warnings,
                    asset,
                } = *made;
                (step.files, step.files_omitted) = listed(files, files_bytes_max);
                (step.report, step.summary) = (report, summary);
                (step.scenes, step.review, step.erased) = (scenes, review, erased);
                step.found = found;
                step.warnings = warnings;
                step.finish(TaskState::Done, None, now);
                self.made_asset = asset.or_else(|| self.made_asset.take());
            }
            Ending::Failed(fault) => {
                let pause = pause_after(fault.kind, step.failures);
                step.fail(fault, pause, now);
            }
            Ending::Lost => {
                let cause = format!("node {} was lost while it ran the step", lease.node.0);
                let pause = PAUSES.get(step.failures).map(|_| Duration::ZERO);
                step.fail(Fault::new(FaultKind::WorkerDied, cause), pause, now);
                self.holders.clear();
            }
            Ending::Released => {
                (step.state, step.ready_at) = (TaskState::Waiting, now.into());
                self.holders.clear();
            }
        }
        self.tell_successors(spec, lease.step, now);
    }

    /// Fails a step that waits.
    pub(crate) fn give_up(&mut self, spec: &TaskSpec, index: usize, fault: Fault, now: LogTime) {
        if let Some(step) = self.steps.get_mut(index).filter(|it| it.state == TaskState::Waiting) {
            step.finish(TaskState::Failed, Some(fault), now);
            self.tell_successors(spec, index, now);
        }
    }

    pub(crate) fn cancel(&mut self, now: LogTime) {
        for step in self.steps.iter_mut().filter(|step| !has_ended(step.state)) {
            step.finish(TaskState::Cancelled, Some(Fault::cancelled()), now);
        }
    }

    /// Has the steps that failed or were cancelled wait again.
    pub(crate) fn restart(&mut self, now: LogTime) {
        for step in self.steps.iter_mut().filter(|step| step.state != TaskState::Done) {
            let (attempts, ready_at) = (step.attempts, now.into());
            let has_lost_parameters = step.has_lost_parameters;
            *step = StepStatus { attempts, ready_at, has_lost_parameters, ..StepStatus::default() };
        }
        self.started_at = None;
    }

    fn tell_successors(&mut self, spec: &TaskSpec, index: usize, now: LogTime) {
        let state = self.steps.get(index).map(|step| step.state);
        let steps = spec.steps.iter().enumerate();
        for (successor, _) in steps.filter(|(_, step)| step.predecessor() == Some(index)) {
            match (state, self.steps.get_mut(successor)) {
                (Some(TaskState::Done), Some(step)) => step.ready_at = now.into(),
                (Some(TaskState::Failed), _) => {
                    let cause = format!("step {index}, whose result it reads, failed");
                    self.give_up(spec, successor, Fault::new(FaultKind::SourceGone, cause), now);
                }
                _ => {}
            }
        }
    }
}

impl StepStatus {
    fn finish(&mut self, state: TaskState, fault: Option<Fault>, now: LogTime) {
        (self.state, self.fault, self.finished_at) = (state, fault, Some(now.into()));
    }

    fn fail(&mut self, fault: Fault, pause: Option<Duration>, now: LogTime) {
        self.failures += 1;
        let Some(pause) = pause else { return self.finish(TaskState::Failed, Some(fault), now) };
        (self.state, self.fault) = (TaskState::Waiting, Some(fault));
        self.ready_at = (now + pause).into();
    }
}

/// The pause before the next attempt of a step that had failed so often before; `None`: there is
/// none.
fn pause_after(kind: FaultKind, failures: usize) -> Option<Duration> {
    // Waiting brings no memory and no disk, but another node may have them.
    let is_lack = matches!(kind, FaultKind::OutOfMemory | FaultKind::DiskFull);
    PAUSES.get(failures).copied().filter(|_| kind.is_transient() && (!is_lack || failures == 0))
}

/// The files that fit into `bytes_max` of JSON, and the number of the others. The first always
/// fits, because a later step may read it.
fn listed(mut files: Vec<StepFile>, bytes_max: usize) -> (Vec<StepFile>, u32) {
    let bytes = |file: &StepFile| serde_json::to_vec(file).map_or(0, |json| json.len());
    if files.iter().map(bytes).sum::<usize>() > bytes_max {
        files.iter_mut().skip(1).for_each(|file| file.info = None);
    }
    let (all, mut sum) = (files.len(), 0);
    files.retain(|file| {
        let is_first = sum == 0;
        sum += bytes(file);
        is_first || sum <= bytes_max
    });
    let omitted = u32::try_from(all - files.len()).unwrap_or(u32::MAX);
    (files, omitted)
}

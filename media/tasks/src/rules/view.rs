//! A task in the API's form.

use media_model::{
    step::Step,
    task::{Task, TaskState, TaskStep},
    unit::Timestamp,
};
use serde_json::{Map, Value};

use super::{
    spec::{StepSpec, TaskSpec},
    status::{StepStatus, TaskStatus, has_ended},
};

/// Longer texts among a step's parameters are not shown.
const TEXT_BYTES_MAX: usize = 4_096;
const LOST_PARAMETERS: &str = "the task that made these files of the old video is forgotten, so \
    this step has default parameters; if that task had others, run the step again with them";

/// A task as the log knows it: without the progress of its running steps.
pub(crate) fn task(id: &str, created_at: Timestamp, spec: &TaskSpec, status: &TaskStatus) -> Task {
    let steps: Vec<_> = spec.steps.iter().zip(&status.steps).map(step).collect();
    Task {
        id: id.to_owned(),
        state: status.state(),
        input: spec.input.clone(),
        asset: status.made_asset.as_ref().or(status.asset.as_ref()).cloned(),
        info: status.info.clone(),
        orchestration: spec.orchestration,
        priority: spec.priority,
        off_peak: spec.off_peak,
        context: spec.context.clone(),
        labels: spec.labels.clone(),
        progress: progress(&steps),
        steps,
        created_at,
        started_at: status.started_at,
        finished_at: status.finished_at(),
    }
}

/// The mean over the steps, of which those that have ended count whole.
pub(crate) fn progress(steps: &[TaskStep]) -> f64 {
    let share = |step: &TaskStep| if has_ended(step.state) { 1.0 } else { step.progress };
    steps.iter().map(share).sum::<f64>() / steps.len().max(1) as f64
}

/// A step's parameters, as requests give them.
pub(crate) fn parameters(step: &Step) -> Map<String, Value> {
    let tagged = serde_json::to_value(step).unwrap_or_default();
    let parameters = tagged.as_object().and_then(|tagged| tagged.values().next()?.as_object());
    parameters.cloned().unwrap_or_default()
}

/// The name of the list of tasks in a state: of all, or of those of an asset.
pub(crate) fn list_name(is_preparation: bool, asset: Option<&str>, state: TaskState) -> String {
    let state = match state {
        TaskState::Waiting => "waiting",
        TaskState::Running => "running",
        TaskState::Done => "done",
        TaskState::Failed => "failed",
        TaskState::Cancelled => "cancelled",
    };
    let class = if is_preparation { "prepare" } else { "task" };
    format!("{class}/{state}/{}", asset.unwrap_or_default())
}

/// The lists that show a task.
pub(crate) fn lists(spec: &TaskSpec, status: &TaskStatus) -> Vec<String> {
    let assets = status.asset.iter().chain(&status.made_asset).map(|asset| Some(asset.as_str()));
    let name = |asset| list_name(spec.is_preparation(), asset, status.state());
    assets.chain([None]).map(name).collect()
}

/// Shortens inline images, which events would otherwise repeat.
fn abridge(value: &mut Value) {
    match value {
        Value::String(text) if text.len() > TEXT_BYTES_MAX => {
            *text = format!("({} bytes)", text.len());
        }
        Value::Array(items) => items.iter_mut().for_each(abridge),
        Value::Object(fields) => fields.values_mut().for_each(abridge),
        _ => {}
    }
}

fn step((spec, status): (&StepSpec, &StepStatus)) -> TaskStep {
    let mut parameters = parameters(&spec.step);
    parameters.values_mut().for_each(abridge);
    let lost = status.has_lost_parameters.then(|| LOST_PARAMETERS.to_owned());
    TaskStep {
        kind: spec.step.kind(),
        template: spec.template,
        parameters,
        output: spec.output.clone(),
        names: spec.names.clone(),
        input_step: spec.input_step,
        state: status.state,
        progress: if status.state == TaskState::Done { 1.0 } else { 0.0 },
        waiting_for: None,
        attempts: status.attempts,
        node: status.node.map(|node| node.0.into()),
        fault: status.fault.clone(),
        files: status.files.clone(),
        files_omitted: status.files_omitted,
        warnings: lost.into_iter().chain(status.warnings.iter().cloned()).collect(),
        report: status.report.clone(),
        summary: status.summary.clone(),
        scenes: status.scenes.clone(),
        review: status.review.clone(),
        erased: status.erased.clone(),
        found: status.found,
        started_at: status.started_at,
        finished_at: status.finished_at,
    }
}

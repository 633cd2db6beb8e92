//! The parts of the node that tasks on live streams work with, and how they send events.

use std::time::Duration;

use live_origin::StreamRegistry;
use media_library::{
    Library,
    api::{Error, MediaContext},
    sources::Sources,
};
use media_model::{Fault, FaultKind};
use media_sandbox::Sandbox;
use media_speech::Speech;
use media_steps::review::Classifier;
use media_tasks::{CallbackEvent, Tasks};
use proto::error::{NodeError, Retry};
use serde::Serialize;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{Audience, task::job::Spec};

/// How often an event is offered to the log.
const TRIES_MAX: u32 = 60;
/// The label of `stoa_library_refused_total` for whatever a live task has over its limit.
const REFUSAL: &str = "live_tasks";

/// The name of an event, and the field that holds its body.
pub(crate) type Event = (&'static str, &'static str);

pub(crate) const FAULT: Event = ("inspection_fault", "inspection");
pub(crate) const RECORDED: Event = ("live_task_recorded", "recording");
pub(crate) const SNAPSHOT: Event = ("live_task_snapshot", "snapshot");
pub(crate) const CAPTIONS: Event = ("live_task_captions", "transcript");
pub(crate) const PASSAGES: Event = ("live_task_passages", "passages");
pub(crate) const REVIEW: Event = ("live_task_review", "review");
pub(crate) const FINISHED: Event = ("live_task_finished", "liveTask");

pub(crate) struct Node {
    pub(crate) context: MediaContext,
    pub(crate) registry: StreamRegistry,
    pub(crate) sandbox: Sandbox,
    pub(crate) library: Library,
    pub(crate) sources: Sources,
    pub(crate) speech: Speech,
    pub(crate) tasks: Tasks,
    pub(crate) classifier: Classifier,
    pub(crate) audience: Audience,
    /// Deliveries of recorded files, which outlive their attempts.
    pub(crate) deliveries: TaskTracker,
    /// Ends them.
    pub(crate) stopped: CancellationToken,
}

impl Node {
    /// Checks that this node has the programs and the engine that a task needs.
    pub(crate) fn require_tools(&self, spec: &Spec) -> Result<(), Fault> {
        if spec.needs_ffmpeg() {
            self.sandbox.find("ffmpeg")?;
        }
        if spec.review_every.is_some() {
            self.classifier.require()?;
        }
        spec.captions.as_ref().map_or(Ok(()), |_| self.speech.require_engine(&self.sandbox))
    }

    /// Sends an event to the webhook receivers and to the task's callback.
    pub(crate) async fn announce(&self, spec: &Spec, (name, field): Event, body: &impl Serialize) {
        self.publish(spec, (name, field), body).await;
        let (id, body) = (&spec.task.id, serde_json::to_value(body).unwrap_or_default());
        if let Some(callback) = spec.secrets(&self.context).and_then(|secrets| secrets.callback) {
            let event = CallbackEvent { name: name.into(), field: field.into(), body };
            persist(id, || self.tasks.call_back(&spec.scope, &callback, id, event.clone())).await;
        }
    }

    /// Sends an event to the webhook receivers and the library's list.
    pub(crate) async fn publish(&self, spec: &Spec, (name, field): Event, body: &impl Serialize) {
        let (id, body) = (&spec.task.id, serde_json::to_value(body).unwrap_or_default());
        persist(id, || self.library.announce(&spec.scope.library, id, name, field, &body)).await;
    }

    /// Offers a frequent event to the task's callback, once: other events wait behind it.
    pub(crate) async fn offer(&self, spec: &Spec, (name, field): Event, body: &impl Serialize) {
        if let Some(callback) = spec.secrets(&self.context).and_then(|secrets| secrets.callback) {
            let body = serde_json::to_value(body).unwrap_or_default();
            let event = CallbackEvent { name: name.into(), field: field.into(), body };
            let _is_counted =
                self.tasks.call_back(&spec.scope, &callback, &spec.task.id, event).await;
        }
    }
}

async fn persist<F: Future<Output = Result<(), NodeError>>>(task: &str, send: impl Fn() -> F) {
    for tries in 1..=TRIES_MAX {
        match send().await {
            Ok(()) => return,
            Err(error) if error.retry == Retry::Never || tries == TRIES_MAX => {
                return tracing::warn!(
                    task,
                    %error,
                    "an event of a live task is lost"
                );
            }
            Err(_) => tokio::time::sleep(Duration::from_secs(1)).await,
        }
    }
}

pub(crate) fn refusals() -> metrics::Counter {
    metrics::counter!("stoa_library_refused_total", "reason" => REFUSAL)
}

/// The refusal of a request to the tasks of the library, as a fault that says whether it may pass.
pub(crate) fn fault(error: Error) -> Fault {
    let may_pass = error.status().is_server_error() || error.retry() != Retry::Never;
    Fault::new(if may_pass { FaultKind::Unreachable } else { FaultKind::OutputRefused }, error)
}

//! The webhooks `agent_job_started` and `agent_job_ended`, with LiveKit's `Job` as JSON.
//!
//! The outbox stores that JSON, and replay must give the same rows, so it is written here. It has
//! the fields that `rooms-routes` gives a job in `ListDispatch`, and a scenario compares the two.

use alloc::string::{String, ToString as _};

use proto::{level::Rule, time::LogTime};
use serde_json::{Value, json};
use state_machine::{Transaction, outbox};

use super::{Job, JobType, Outcome};

pub(super) fn started(tx: &mut Transaction<'_>, job: &Job) {
    record(tx, "agent_job_started", job, None);
}

/// Only a job that runs has a webhook for its end.
pub(super) fn ended(tx: &mut Transaction<'_>, job: &Job, outcome: &Outcome) {
    record(tx, "agent_job_ended", job, Some(outcome));
}

/// LiveKit's released SDKs know no status for a cancelled job.
pub(super) fn cancelled(tx: &mut Transaction<'_>, job: &Job) {
    ended(tx, job, &Outcome::Succeeded);
}

fn record(tx: &mut Transaction<'_>, event: &str, job: &Job, outcome: Option<&Outcome>) {
    let Some(assignment) = job.running() else { return };
    let (status, error) = match outcome {
        None => ("JS_RUNNING", ""),
        Some(Outcome::Succeeded | Outcome::Cancelled(_)) => ("JS_SUCCESS", ""),
        Some(Outcome::Failed(error)) => ("JS_FAILED", error.as_str()),
    };
    let job_type = match job.pool.job_type {
        JobType::Room => "JT_ROOM",
        JobType::Publisher => "JT_PUBLISHER",
        JobType::Participant => "JT_PARTICIPANT",
    };
    let nanoseconds = |at: LogTime| at.0.saturating_mul(1_000_000).to_string();

    let mut json = json!({
        "id": job.key.id,
        "dispatchId": job.dispatch,
        "type": job_type,
        "room": { "name": job.key.room },
        "participant": job.participant.as_ref().map(|identity| json!({ "identity": identity })),
        "agentName": job.pool.agent_name,
        "deployment": job.pool.deployment,
        "state": {
            "status": status,
            "error": error,
            "startedAt": nanoseconds(assignment.since),
            "endedAt": nanoseconds(outcome.map_or(LogTime(0), |_| tx.at)),
            "participantIdentity": assignment.identity,
            "workerId": assignment.worker,
        },
    });
    if tx.level.has(Rule::AgentWebhookFields) {
        let updated_at = outcome.map_or(assignment.since, |_| tx.at);
        add_field(Some(&mut json), "namespace", job.pool.namespace.clone());
        add_field(json.get_mut("state"), "updatedAt", nanoseconds(updated_at));
    }
    outbox::on_announcement(tx, &job.key.room, event, "job", &json.to_string());
}

fn add_field(object: Option<&mut Value>, name: &str, text: String) {
    if let Some(Value::Object(fields)) = object {
        fields.insert(name.into(), text.into());
    }
}

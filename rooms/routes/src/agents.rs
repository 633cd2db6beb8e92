//! The operator's view of agents: `/v1/agents`.

use axum::extract::{FromRef, State};
use cluster_http::{
    ApiState, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{id::RoomName, time::LogTime};
use state_calls::agents::{Dispatch, Job, Outcome, Presence, Status, WorkerSocket};

use crate::agent_workers::{AgentService, WaitReason, Worker};

/// Most jobs in one response.
const JOBS_MAX: usize = 1_000;

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/agents",
    ApiCaller::NODE_ADMIN,
    "Lists the agent workers of all nodes, and the jobs of open rooms with the reason why one \
     waits.",
);

#[derive(Clone)]
struct AgentsState {
    api: ApiState,
    service: AgentService,
}

impl FromRef<AgentsState> for ApiState {
    fn from_ref(state: &AgentsState) -> Self {
        state.api.clone()
    }
}

pub(super) fn endpoints(api: ApiState, service: AgentService) -> Endpoints<()> {
    Endpoints::<AgentsState>::default().serve(LIST, list).with_state(AgentsState { api, service })
}

async fn list(
    State(AgentsState { api, service }): State<AgentsState>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Agents>, Error> {
    let workers = service.workers().await?;
    let state = api.log.state();
    let agents = &state.agents;
    let now = api.log.log_time();

    let unserved: Vec<_> = agents.unserved(&state.applications).collect();
    let job_count = unserved.len() + agents.jobs().count();
    let started = agents.jobs().filter(|job| !job.is_waiting());
    let jobs = agents.waiting().chain(started).map(|job| job_to_wire(job, &workers, now));
    let unserved = unserved.into_iter().map(|(room, dispatch)| unserved_to_wire(room, dispatch));
    Ok(ProtoJson(pb::Agents {
        workers: workers.iter().map(worker_to_wire).collect(),
        jobs: unserved.chain(jobs).take(JOBS_MAX).collect(),
        job_count: u32::try_from(job_count).unwrap_or(u32::MAX),
    }))
}

fn worker_to_wire(worker: &Worker) -> pb::AgentWorker {
    pb::AgentWorker {
        id: worker.id.clone(),
        node: worker.node.0.into(),
        agent_name: worker.pool.agent_name.clone(),
        deployment: worker.pool.deployment.clone(),
        namespace: worker.pool.namespace.clone(),
        job_type: worker.pool.job_type.name().to_owned(),
        version: worker.version.clone(),
        load: worker.load,
        full: worker.is_full,
        jobs: worker.jobs,
        registered_at: worker.registered_at.0,
    }
}

fn unserved_to_wire(room: &RoomName, dispatch: &Dispatch) -> pb::AgentJob {
    pb::AgentJob {
        dispatch_id: dispatch.id.clone(),
        room: room.to_string(),
        agent_name: dispatch.spec.agent_name.clone(),
        deployment: dispatch.spec.deployment.clone(),
        state: "waiting".to_owned(),
        wait_reason: WaitReason::NoWorker.name().to_owned(),
        since: dispatch.created_at.0,
        ..pb::AgentJob::default()
    }
}

fn job_to_wire(job: &Job, workers: &[Worker], now: LogTime) -> pb::AgentJob {
    let earlier = job.last_error.as_str();
    let (state, since, detail) = match &job.status {
        Status::Waiting { .. } => ("waiting", job.created_at, earlier),
        Status::Running(assignment) => match assignment.presence {
            Presence::Expected => ("starting", assignment.since, earlier),
            Presence::Present(_) => ("running", assignment.since, earlier),
            Presence::Lost(at) => ("reconnecting", at, earlier),
        },
        Status::Stopping { assignment, .. } => ("stopping", assignment.since, ""),
        Status::Ended { at, outcome, .. } => match outcome {
            Outcome::Succeeded => ("succeeded", *at, ""),
            Outcome::Failed(error) => ("failed", *at, error.as_str()),
            Outcome::Cancelled(cause) => ("cancelled", *at, cause.as_str()),
        },
    };
    let assignment = job.assignment();
    let connected = assignment.filter(|run| run.socket == WorkerSocket::Open);
    pb::AgentJob {
        id: job.key.id.clone(),
        dispatch_id: job.dispatch.clone(),
        room: job.key.room.to_string(),
        agent_name: job.pool.agent_name.clone(),
        deployment: job.pool.deployment.clone(),
        job_type: job.pool.job_type.name().to_owned(),
        participant: job.participant.as_ref().map(ToString::to_string).unwrap_or_default(),
        state: state.to_owned(),
        wait_reason: WaitReason::of(job, workers, now).map_or("", WaitReason::name).to_owned(),
        since: since.0,
        worker: connected.map(|run| run.worker.clone()).unwrap_or_default(),
        identity: assignment.map(|run| run.identity.to_string()).unwrap_or_default(),
        restarts: job.failures,
        detail: detail.to_owned(),
    }
}

//! LiveKit's agent protocol (`livekit_agent.proto`, `livekit_agent_dispatch.proto`): the messages
//! of workers, and jobs and dispatches as its SDKs know them.

use livekit_protocol as pb;
use pb::{server_message::Message as ServerMessage, worker_message::Message as WorkerMessage};
use platform_auth::{Description, JOB_CLAIM, Token};
use prost::Message as _;
use proto::{
    grant::Permission,
    id::RoomName,
    room::model::{ATTRIBUTES_BYTES_MAX, METADATA_BYTES_MAX, NAME_BYTES_MAX},
    time::LogTime,
};
use rooms_signal::livekit::{
    convert::{self, nanoseconds},
    unknown_enums,
};
use state_calls::agents::{
    AgentTable, Assignment, Dispatch, DispatchSpec, Job, JobType, Outcome, Pool, RestartPolicy,
    Status,
};
use state_machine::State;

use crate::agent_workers::host::Report;

/// The version of the worker protocol.
pub const AGENT_PROTOCOL: i32 = 1;
/// The attribute by which front ends tell agents apart.
const AGENT_NAME_ATTRIBUTE: &str = "lk.agent_name";
/// How long the token of a job can be used to join. The session refreshes it.
const TOKEN_VALID_FOR_S: u64 = 3_600;
/// Versions are cut to this length.
const VERSION_BYTES_MAX: usize = 64;
/// Errors are cut to this length.
const ERROR_BYTES_MAX: usize = 1_024;
/// Most jobs that a worker brings to a new socket.
const RUNNING_JOBS_MAX: usize = 2_048;

/// How a worker writes its messages. It is answered in the same way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// Protobuf, in binary frames.
    Protobuf,
    /// ProtoJSON, in text frames.
    Json,
}

/// A message of a worker.
#[derive(Clone, Debug, PartialEq)]
pub enum Incoming {
    /// Its first.
    Register(Registration),
    /// It wants a `pong` with this timestamp.
    Ping(i64),
    /// For the agent service.
    Report(Report),
    /// It asks for its agent in this room.
    SimulateJob(RoomName),
    /// Nothing to act on.
    Ignored,
}

/// What a worker says about itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Registration {
    /// Which jobs it takes.
    pub pool: Pool,
    /// The version of its SDK.
    pub version: String,
    /// What its agents may do in rooms.
    pub permission: Permission,
}

/// Reads a frame; `None` if it is malformed.
#[must_use]
pub fn decode(frame: &[u8], encoding: Encoding) -> Option<Incoming> {
    let message: pb::WorkerMessage = match encoding {
        Encoding::Protobuf => pb::WorkerMessage::decode(frame).ok()?,
        Encoding::Json => serde_json::from_slice(frame).ok()?,
    };
    Some(match message.message {
        Some(WorkerMessage::Register(request)) => Incoming::Register(registration(request)?),
        Some(WorkerMessage::Ping(ping)) => Incoming::Ping(ping.timestamp),
        Some(WorkerMessage::Availability(answer)) => Incoming::Report(availability(answer)),
        Some(WorkerMessage::UpdateWorker(update)) => Incoming::Report(load(&update)),
        Some(WorkerMessage::UpdateJob(update)) => {
            job_status(update).map_or(Incoming::Ignored, Incoming::Report)
        }
        Some(WorkerMessage::MigrateJob(mut request)) => {
            request.job_ids.truncate(RUNNING_JOBS_MAX);
            Incoming::Report(Report::Running(request.job_ids))
        }
        Some(WorkerMessage::SimulateJob(request)) => {
            request.room.map_or(Incoming::Ignored, |room| Incoming::SimulateJob(room.name.into()))
        }
        Some(WorkerMessage::CreateJobToken(_)) | None => Incoming::Ignored,
    })
}

/// Writes a frame; `None` if the message has no JSON form.
#[must_use]
pub fn encode(message: ServerMessage, encoding: Encoding) -> Option<Vec<u8>> {
    let message = pb::ServerMessage { message: Some(message) };
    match encoding {
        Encoding::Protobuf => Some(message.encode_to_vec()),
        Encoding::Json => serde_json::to_vec(&message).ok(),
    }
}

/// A job for its worker: with the data of its dispatch, and its room and person as they are now.
#[must_use]
pub fn job_with_room(state: &State, job: &Job) -> pb::Job {
    let room = &job.key.room;
    let info = job_info(job);
    let spec = state.agents.dispatch(room, &job.dispatch).map(|dispatch| &*dispatch.spec);
    let DispatchSpec { metadata, attributes, .. } = spec.cloned().unwrap_or_default();
    let person = job.participant.as_ref().and_then(|who| state.rooms.participant(room, who));
    let person = person.map(convert::participant_info).map(unknown_enums::participant);
    pb::Job {
        room: state.shown_room(room).as_ref().map(convert::room),
        participant: person.or(info.participant),
        metadata,
        attributes: attributes.into_iter().collect(),
        ..info
    }
}

/// The token with which the agent of a job joins.
#[must_use]
pub fn job_token(
    job: &Job,
    assignment: &Assignment,
    permission: &Permission,
    mut description: Description,
    now: LogTime,
) -> Token {
    let expires_at_s = now.as_secs() + TOKEN_VALID_FOR_S;
    let mut token = Token::join(assignment.identity.as_str(), job.key.room.as_str(), expires_at_s);
    token.kind = Some("agent".to_owned());
    token.nbf = Some(now.as_secs());
    token.other.insert(JOB_CLAIM.to_owned(), job.key.id.as_str().into());
    if let Some(video) = &mut token.video {
        video.other.insert("agent".to_owned(), true.into());
    }
    description.attributes.insert(AGENT_NAME_ATTRIBUTE.to_owned(), job.pool.agent_name.clone());
    token.refreshed(permission, &description, expires_at_s)
}

/// A dispatch with its jobs.
#[must_use]
pub fn dispatch_info(
    agents: &AgentTable,
    room: &RoomName,
    dispatch: &Dispatch,
) -> pb::AgentDispatch {
    let spec = &dispatch.spec;
    let jobs = agents.jobs_of(room).filter(|job| job.dispatch == dispatch.id);
    let restart_policy = match spec.restart_policy {
        RestartPolicy::OnFailure => pb::JobRestartPolicy::JrpOnFailure,
        RestartPolicy::Never => pb::JobRestartPolicy::JrpNever,
    };
    pb::AgentDispatch {
        id: dispatch.id.clone(),
        agent_name: spec.agent_name.clone(),
        room: room.to_string(),
        metadata: spec.metadata.clone(),
        state: Some(pb::AgentDispatchState {
            jobs: jobs.map(job_info).collect(),
            created_at: nanoseconds(dispatch.created_at),
            ..pb::AgentDispatchState::default()
        }),
        restart_policy: restart_policy.into(),
        deployment: spec.deployment.clone(),
        attributes: spec.attributes.clone().into_iter().collect(),
        ..pb::AgentDispatch::default()
    }
}

/// What a dispatch asks for; `None` if its restart policy is unknown.
#[must_use]
pub fn dispatch_spec(request: pb::RoomAgentDispatch) -> Option<DispatchSpec> {
    let restart_policy = match pb::JobRestartPolicy::try_from(request.restart_policy).ok()? {
        pb::JobRestartPolicy::JrpOnFailure => RestartPolicy::OnFailure,
        pb::JobRestartPolicy::JrpNever => RestartPolicy::Never,
    };
    Some(DispatchSpec {
        agent_name: request.agent_name,
        deployment: request.deployment,
        metadata: request.metadata,
        attributes: request.attributes.into_iter().collect(),
        restart_policy,
    })
}

/// A job that only names its room and its person. The data of its dispatch is left to
/// [`job_with_room`], or a listing would repeat it for each job.
#[expect(deprecated, reason = "workers with a namespace read it")]
fn job_info(job: &Job) -> pb::Job {
    let job_type = match job.pool.job_type {
        JobType::Room => pb::JobType::JtRoom,
        JobType::Publisher => pb::JobType::JtPublisher,
        JobType::Participant => pb::JobType::JtParticipant,
    };
    let participant = job.participant.as_ref().map(|identity| pb::ParticipantInfo {
        identity: identity.to_string(),
        ..pb::ParticipantInfo::default()
    });
    pb::Job {
        id: job.key.id.clone(),
        dispatch_id: job.dispatch.clone(),
        r#type: job_type.into(),
        room: Some(convert::room_of_name(&job.key.room)),
        participant,
        namespace: job.pool.namespace.clone(),
        agent_name: job.pool.agent_name.clone(),
        deployment: job.pool.deployment.clone(),
        state: Some(job_state(job)),
        ..pb::Job::default()
    }
}

fn job_state(job: &Job) -> pb::JobState {
    let (status, error, ended_at) = match &job.status {
        Status::Waiting { .. } => (pb::JobStatus::JsPending, job.last_error.as_str(), None),
        Status::Running(_) | Status::Stopping { .. } => (pb::JobStatus::JsRunning, "", None),
        Status::Ended { outcome: Outcome::Failed(error), at, .. } => {
            (pb::JobStatus::JsFailed, error.as_str(), Some(*at))
        }
        Status::Ended { at, .. } => (pb::JobStatus::JsSuccess, "", Some(*at)),
    };
    let assignment = job.assignment();
    let started_at = assignment.map(|assignment| assignment.since);
    pb::JobState {
        status: status.into(),
        error: error.to_owned(),
        started_at: started_at.map_or(0, nanoseconds),
        ended_at: ended_at.map_or(0, nanoseconds),
        updated_at: nanoseconds(ended_at.or(started_at).unwrap_or(job.created_at)),
        participant_identity: assignment.map(|run| run.identity.to_string()).unwrap_or_default(),
        worker_id: assignment.map(|run| run.worker.clone()).unwrap_or_default(),
        ..pb::JobState::default()
    }
}

fn registration(request: pb::RegisterWorkerRequest) -> Option<Registration> {
    let job_type = match pb::JobType::try_from(request.r#type).ok()? {
        pb::JobType::JtRoom => JobType::Room,
        pb::JobType::JtPublisher => JobType::Publisher,
        pb::JobType::JtParticipant => JobType::Participant,
    };
    let permission = match &request.allowed_permissions {
        Some(allowed) => convert::permission_from(allowed),
        None => Permission { can_update_metadata: true, ..Permission::default() },
    };
    let pool = Pool {
        agent_name: request.agent_name,
        deployment: request.deployment,
        namespace: request.namespace.unwrap_or_default(),
        job_type,
    };
    Some(Registration { pool, version: shortened(request.version, VERSION_BYTES_MAX), permission })
}

fn availability(answer: pb::AvailabilityResponse) -> Report {
    let job = answer.job_id;
    if answer.terminate {
        let outcome = Outcome::Cancelled("a worker rejected the job for good".to_owned());
        return Report::Finished { job, outcome };
    }
    if !answer.available {
        return Report::Declined { job };
    }

    let identity = match answer.participant_identity {
        chosen if chosen.is_empty() => format!("agent-{job}"),
        chosen => chosen,
    };
    let description = Description {
        name: answer.participant_name,
        metadata: answer.participant_metadata,
        attributes: answer.participant_attributes.into_iter().collect(),
    };
    match oversized_field(&identity, &description) {
        Some(error) => Report::Finished { job, outcome: Outcome::Failed(error) },
        None => Report::Accepted { job, identity: identity.into(), description },
    }
}

/// Says why a room would refuse such a participant, if it would.
fn oversized_field(identity: &str, description: &Description) -> Option<String> {
    let attributes = description.attributes.iter().map(|(name, value)| name.len() + value.len());
    let sizes = [
        ("participant_identity", identity.len(), NAME_BYTES_MAX),
        ("participant_name", description.name.len(), NAME_BYTES_MAX),
        ("participant_metadata", description.metadata.len(), METADATA_BYTES_MAX),
        ("participant_attributes", attributes.sum(), ATTRIBUTES_BYTES_MAX),
    ];
    let (field, bytes, max) = sizes.into_iter().find(|(_, bytes, max)| bytes > max)?;
    Some(format!("{field} has {bytes} bytes, and may have {max}"))
}

fn load(update: &pb::UpdateWorkerStatus) -> Report {
    let is_full = update.status.map(|status| status == i32::from(pb::WorkerStatus::WsFull));
    Report::Load {
        load: if update.load.is_nan() { 1.0 } else { update.load.clamp(0.0, 1.0) },
        is_full: if update.draining { Some(true) } else { is_full },
    }
}

fn job_status(update: pb::UpdateJobStatus) -> Option<Report> {
    let outcome = match pb::JobStatus::try_from(update.status).ok()? {
        // Only a job that no worker has is cancelled.
        pb::JobStatus::JsPending | pb::JobStatus::JsRunning | pb::JobStatus::JsCancelled => {
            return None;
        }
        pb::JobStatus::JsSuccess => Outcome::Succeeded,
        pb::JobStatus::JsFailed if update.error.is_empty() => {
            Outcome::Failed("the worker reports that the job failed".to_owned())
        }
        pb::JobStatus::JsFailed => Outcome::Failed(shortened(update.error, ERROR_BYTES_MAX)),
    };
    Some(Report::Finished { job: update.job_id, outcome })
}

fn shortened(mut text: String, bytes_max: usize) -> String {
    text.truncate(text.floor_char_boundary(bytes_max));
    text
}

//! The endpoint `/agent`, where agent workers register, and what joins have to do with agents.
//!
//! Codemap: `socket` one task per worker; [`dispatch`] dispatches by tokens and by the server API;
//! [`orphans`] sessions of agents that died with their worker.

pub(crate) mod dispatch;
pub(crate) mod orphans;
mod socket;

use axum::{
    Extension, Router,
    extract::{FromRequestParts as _, Request, State, ws::WebSocketUpgrade},
    http::request::Parts,
    response::Response,
    routing::get,
};
use cluster_http::{Caller, Error, Names, client_address::address, overloaded};
use platform_auth::{AuthError, JOB_CLAIM, KeyGrant, KeySnapshot};
use proto::id::RoomName;
use state_calls::agents::{Job, JobKey, Presence};
use tokio::time::{Instant, timeout};

use self::socket::WorkerSocket;
use crate::{agent_workers::AgentService, state::CallState};

/// The route of workers.
pub(crate) fn router(shared: CallState, service: AgentService) -> Router {
    Router::new()
        .route("/agent", get(enter))
        .route_layer(Extension(Names::InHandler))
        .with_state((shared, service))
}

/// Whether a request is the first join of an agent that has been assigned a job.
pub(crate) fn is_expected_agent(shared: &CallState, parts: &Parts) -> bool {
    let state = shared.log.state();
    if state.agents.is_empty() {
        return false;
    }
    let Ok(caller) = shared.authenticator.authenticate(parts) else { return false };
    let (Some(room), Some(identity)) = (&caller.grant.room, &caller.identity) else { return false };
    let mut running = state.agents.jobs_of(room).filter_map(Job::running);
    running.any(|run| run.identity == *identity && run.presence == Presence::Expected)
}

/// Refuses the join of an agent without a job in that room. One that was moved there keeps its
/// other rights while its session lasts.
pub(crate) fn check_job(shared: &CallState, caller: &Caller, room: &RoomName) -> Result<(), Error> {
    let Some(id) = caller.token.other.get(JOB_CLAIM).and_then(|claim| claim.as_str()) else {
        return Ok(());
    };
    let key = JobKey { room: room.clone(), id: id.to_owned() };
    shared.log.state().agents.job(&key).map(drop).ok_or_else(|| AuthError::JobOver.into())
}

async fn enter(
    State((shared, service)): State<(CallState, AgentService)>,
    request: Request,
) -> Response {
    let (mut parts, _) = request.into_parts();
    let Ok(upgrade) = WebSocketUpgrade::from_request_parts(&mut parts, &()).await else {
        return Error::NotFound.plain();
    };
    admit(shared, service, &parts, upgrade).await.unwrap_or_else(|error| {
        tracing::info!(%error, code = %error.code(), "agent worker refused");
        error.plain()
    })
}

async fn admit(
    shared: CallState,
    service: AgentService,
    parts: &Parts,
    upgrade: WebSocketUpgrade,
) -> Result<Response, Error> {
    shared.limiter.join(Instant::now(), address(&parts.extensions))?;
    let keys = KeySnapshot::of(&shared.keys);
    let caller = shared.authenticator.authenticate(parts)?;
    require_worker(&shared, &caller)?;
    if shared.draining() {
        return Err(Error::Draining);
    }
    let permit = shared.limiter.socket()?;

    // A node that lags would not know the jobs that the worker brings along, and end them.
    let caught_up = timeout(shared.limits.answer_after_max, shared.log.linearizable()).await;
    caught_up.map_err(|_| overloaded())??;

    let limit = shared.limits.frame_bytes_max;
    let upgrade = upgrade.max_message_size(limit).max_frame_size(limit);
    Ok(upgrade.on_upgrade(async move |socket| {
        WorkerSocket::new(shared, socket, caller.0.key, keys).run(service).await;
        drop(permit);
    }))
}

/// A worker gets tokens for any room, signed with its own key. The tokens of agents have the grant
/// `agent` too, and must not reach beyond their room by it. Authentication has checked that the key
/// may sign [`KeyGrant::Agent`].
fn require_worker(shared: &CallState, caller: &Caller) -> Result<(), Error> {
    if !caller.token.video.as_ref().is_some_and(|video| video.flag("agent")) {
        return Err(Error::GrantMissing("agent"));
    }
    if caller.grant.room.is_some() {
        return Err(Error::GrantMissing("agent for all rooms"));
    }
    Ok(shared.keys.require_grant(&caller.key, KeyGrant::RoomJoin)?)
}

//! Dispatches that come with a room, by `roomConfig.agents` of a token and by `CreateRoom.agents`,
//! and those that workers ask for.

use cluster_http::{Caller, Error};
use livekit_protocol as pb;
use proto::{
    error::ErrorCode,
    id::{Identity, RoomName},
    room::RoomSettings,
};
use rooms_signal::node_api::ControlLoopRequest;
use serde::Deserialize as _;
use state_calls::agents::{
    AgentCommand, Agents, DispatchSpec, Opening, Pool, id_from, missing_specs,
};

use crate::{agent_workers::livekit::dispatch_spec, state::CallState};

const CLAIM: &str = "roomConfig.agents";

/// Dispatches the agents that a token names and its room lacks. This precedes the join and opens
/// the room, so that the unnamed agent does not come in their place.
pub(crate) async fn for_token(
    shared: &CallState,
    caller: &Caller,
    room: &RoomName,
    identity: &Identity,
) -> Result<(), Error> {
    let claim = caller.token.room_config.as_ref().and_then(|config| config.other.get("agents"));
    let Some(claim) = claim else { return Ok(()) };
    let listed = Option::<Vec<pb::RoomAgentDispatch>>::deserialize(claim);
    let listed = listed.map_err(|error| Error::field(CLAIM, error))?.unwrap_or_default();
    let specs = specs(CLAIM, listed)?;
    if missing_specs(&shared.log.state().agents, room, specs.clone()).is_empty() {
        return Ok(());
    }

    // A join that will be refused must not start an agent.
    let validate = |reply| ControlLoopRequest::Validate {
        room: room.clone(),
        identity: identity.clone(),
        grant: Box::new(caller.grant.clone()),
        token: caller.dates(),
        reply,
    };
    shared.rooms.ask(validate).await?;

    let opening = opening_for(shared, caller);
    let command = AgentCommand::EnsureDispatches { room: room.clone(), opening, specs };
    shared.submit::<Agents>(&command).await.inspect_err(count_refusal)
}

/// Counts a dispatch that the limit of its room or its meeting has refused.
pub(crate) fn count_refusal(error: &Error) {
    if error.code() == ErrorCode::TooMany {
        metrics::counter!("stoa_agent_refusals_total", "limit" => "dispatches").increment(1);
    }
}

/// Dispatches a worker's agent to an open room that lacks it, for the worker's `simulate_job`. The
/// protocol has no answer to that message.
pub(super) async fn for_worker(shared: &CallState, pool: &Pool, room: RoomName) {
    if !shared.log.state().applications.have_same_owner(&pool.namespace, room.as_str()) {
        tracing::info!(agent = pool.agent_name, %room, "simulate_job refused: another application");
        return;
    }

    let spec = DispatchSpec {
        agent_name: pool.agent_name.clone(),
        deployment: pool.deployment.clone(),
        ..DispatchSpec::default()
    };
    let specs = missing_specs(&shared.log.state().agents, &room, vec![spec]);
    if specs.is_empty() {
        tracing::info!(agent = pool.agent_name, %room, "simulate_job ignored: already dispatched");
        return;
    }

    let command = AgentCommand::EnsureDispatches { room, opening: None, specs };
    if let Err(error) = shared.submit::<Agents>(&command).await {
        tracing::info!(agent = pool.agent_name, code = %error.code(), "simulate_job refused");
    }
}

/// What the list under `field` asks for.
pub(crate) fn specs(
    field: &str,
    listed: Vec<pb::RoomAgentDispatch>,
) -> Result<Vec<DispatchSpec>, Error> {
    let specs: Option<Vec<DispatchSpec>> = listed.into_iter().map(dispatch_spec).collect();
    specs.ok_or_else(|| Error::field(field, "the restart policy is unknown"))
}

/// How a caller opens a room, if a join with its token would.
pub(crate) fn opening_for(shared: &CallState, caller: &Caller) -> Option<Opening> {
    let policy = shared.config.rooms.get();
    let settings =
        || caller.room_settings(&policy.defaults).unwrap_or_else(|| policy.defaults.clone());
    (policy.auto_create || caller.grant.room_create).then(|| opening(settings()))
}

/// An opening with a new sid.
pub(crate) fn opening(settings: RoomSettings) -> Opening {
    let sid = id_from("RM_", rand::random()).into();
    Opening { sid, playout_delay: settings.playout_delay, settings }
}

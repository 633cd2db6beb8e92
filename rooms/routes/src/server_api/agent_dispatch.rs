//! Twirp `AgentDispatchService` methods.

use cluster_http::twirp::{Call, Outcome, TwirpError};
use livekit_protocol as pb;
use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    room::Reject,
};
use rooms_signal::livekit::convert::nanoseconds;
use state_calls::agents::{AgentCommand, Agents, id_from};

use super::Rpc;
use crate::{
    agent_workers::livekit::{dispatch_info, dispatch_spec},
    livekit::agents::dispatch,
};

impl Rpc<'_> {
    /// Reads the body for the call's method, and does it.
    pub(super) async fn call_agent_dispatch(&self) -> Outcome {
        let Call { method, form, body, .. } = *self.call;
        match method {
            "CreateDispatch" => self.create_dispatch(form.read(body)?).await,
            "ListDispatch" => self.list_dispatch(form.read(body)?).await,
            "DeleteDispatch" => self.delete_dispatch(form.read(body)?).await,
            _ => Err(TwirpError::bad_route("there is no such method")),
        }
    }

    async fn create_dispatch(&self, request: pb::CreateAgentDispatchRequest) -> Outcome {
        let shared = self.shared;
        let room = self.administered(&request.room)?;
        let spec = dispatch_spec(pb::RoomAgentDispatch {
            agent_name: request.agent_name,
            metadata: request.metadata,
            restart_policy: request.restart_policy,
            deployment: request.deployment,
            attributes: request.attributes,
            ..pb::RoomAgentDispatch::default()
        });
        let spec = spec.ok_or_else(|| TwirpError::invalid("restart_policy is unknown"))?;

        let id = id_from("AD_", rand::random());
        let opening = dispatch::opening_for(shared, &self.caller);
        let command =
            AgentCommand::CreateDispatch { room: room.clone(), opening, id: id.clone(), spec };
        shared.submit::<Agents>(&command).await.inspect_err(dispatch::count_refusal)?;
        self.form.write(&self.find_dispatch(&room, &id)?)
    }

    async fn list_dispatch(&self, request: pb::ListAgentDispatchRequest) -> Outcome {
        let room = self.administered(&request.room)?;
        self.require_open(&room).await?;

        let agent_dispatches = if request.dispatch_id.is_empty() {
            let state = self.shared.log.state();
            let dispatches = state.agents.dispatches(&room).iter();
            dispatches.map(|dispatch| dispatch_info(&state.agents, &room, dispatch)).collect()
        } else {
            vec![self.find_dispatch(&room, &request.dispatch_id)?]
        };
        self.form.write(&pb::ListAgentDispatchResponse { agent_dispatches })
    }

    async fn delete_dispatch(&self, request: pb::DeleteAgentDispatchRequest) -> Outcome {
        let shared = self.shared;
        let room = self.administered(&request.room)?;
        self.require_open(&room).await?;
        let mut deleted = self.find_dispatch(&room, &request.dispatch_id)?;

        shared
            .submit::<Agents>(&AgentCommand::DeleteDispatch { room, id: request.dispatch_id })
            .await?;
        if let Some(state) = &mut deleted.state {
            state.deleted_at = nanoseconds(shared.log.log_time());
        }
        self.form.write(&deleted)
    }

    /// Catches up with what other nodes have acknowledged, and refuses a room that is not open.
    async fn require_open(&self, room: &RoomName) -> Result<(), NodeError> {
        let log = &self.shared.log;
        log.linearizable().await?;
        match log.state().rooms.room(room) {
            Some(_) => Ok(()),
            None => Err(Reject::RoomNotFound { room: room.clone() }.into()),
        }
    }

    fn find_dispatch(&self, room: &RoomName, id: &str) -> Result<pb::AgentDispatch, NodeError> {
        let state = self.shared.log.state();
        let dispatch = state.agents.dispatch(room, id).ok_or(ErrorCode::DispatchNotFound)?;
        Ok(dispatch_info(&state.agents, room, dispatch))
    }
}

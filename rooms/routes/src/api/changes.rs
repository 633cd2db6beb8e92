//! The calls of the server API and of hosts that only change rooms. Each is one command, which goes
//! straight to the log.
//!
//! The log orders such a command after every join that is already proposed. Its caller is answered
//! only when this node's control loop has handled its events, so whatever the caller does next
//! meets the change there too, unless that loop is overloaded or has stopped.

use std::sync::Arc;

use cluster_http::overloaded;
use cluster_log::{CommandSender, Demand, Screening};
use proto::{
    application::LimitReached,
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    room::{
        Reject, Room, RoomCommand,
        command::{ParticipantAction, RoomAction},
    },
};
use rooms_signal::node_api::AdminCall;
use state_calls::agents::{AgentCommand, Agents, DispatchSpec, Opening};
use state_machine::{
    Domain, State,
    rooms::{RoomTransactions, Rooms},
};
use tokio::time::timeout;

use super::RoomsApi;

impl RoomsApi {
    /// Opens a room, or finds the open one, and dispatches those of `agents` that it lacks.
    pub(crate) async fn open_room(
        &self,
        room: &RoomName,
        opening: Opening,
        agents: Vec<DispatchSpec>,
    ) -> Result<Room, NodeError> {
        let state = if agents.is_empty() {
            let Opening { sid, settings, playout_delay } = opening;
            let create = RoomAction::Create { sid: sid.clone(), settings };
            let delay = playout_delay.map(|delay| RoomAction::SetPlayoutDelay { sid, delay });
            self.change_room(room, [create].into_iter().chain(delay).collect()).await?
        } else {
            let opening = Some(opening);
            let specs = agents;
            let command = AgentCommand::EnsureDispatches { room: room.clone(), opening, specs };
            let state = self.apply::<Agents, Agents>(room, &command).await?;
            // The command checks the room's application only if it opens the room.
            state.permit(room.as_str(), Demand::Unmetered, self.log.now())?;
            state
        };
        shown_room(&state, room)
    }

    /// Applies actions to a participant, all or none, and returns the state right after them.
    pub(crate) async fn change_participant(
        &self,
        room: &RoomName,
        identity: &Identity,
        actions: Vec<ParticipantAction>,
    ) -> Result<Arc<State>, NodeError> {
        let of = |action| RoomAction::Participant { identity: identity.clone(), sid: None, action };
        self.change_room(room, actions.into_iter().map(of).collect()).await
    }

    /// Applies actions to a room, all or none, and returns the state right after them.
    pub(crate) async fn change_room(
        &self,
        room: &RoomName,
        actions: Vec<RoomAction>,
    ) -> Result<Arc<State>, NodeError> {
        let commands: Vec<_> =
            actions.into_iter().map(|action| RoomCommand { room: room.clone(), action }).collect();
        match commands.as_slice() {
            [command] => self.apply::<Rooms, Rooms>(room, command).await,
            _ => self.apply::<Rooms, RoomTransactions>(room, &commands).await,
        }
    }

    /// Submits a command of `C`, which traces attribute to `S`. These commands keep their order
    /// within a room, but a removal or a mute, which the control loop submits, may overtake one.
    async fn apply<S, C>(
        &self,
        room: &RoomName,
        command: &C::Command,
    ) -> Result<Arc<State>, NodeError>
    where
        S: Domain,
        C: Domain<Output = S::Output, Reject = S::Reject>,
    {
        let sender = CommandSender::new(room, Screening::AfterRejection);
        let applied = self.submitter.submit::<S, C>(sender, command);
        let outcome = timeout(self.limits.answer_after_max, applied).await;
        let outcome = outcome.map_err(|_| overloaded())?.map_err(NodeError::from);
        let state = outcome.inspect_err(count_limit_refusal)?;

        // The change is made, so a control loop that is busy or has stopped cannot refuse it.
        let _not_yet_handled = self.rooms.call(AdminCall::CatchUp).await;
        Ok(state)
    }
}

/// A room as clients see it.
pub(crate) fn shown_room(state: &State, room: &RoomName) -> Result<Room, NodeError> {
    state.shown_room(room).ok_or_else(|| Reject::RoomNotFound { room: room.clone() }.into())
}

fn count_limit_refusal(error: &NodeError) {
    if error.code == ErrorCode::ApplicationLimitReached
        && let Some(reached) = LimitReached::from_message(&error.message)
    {
        cluster_log::count_limit_refusal(&reached);
    }
}

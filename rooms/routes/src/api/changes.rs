//! The calls of the server API and of hosts that only change rooms. Each is one command, which goes
//! straight to the log.
//!
//! Two things order such a command against joins and sessions. It is screened, and a rejection
//! counts only after the node has caught up, so it finds a participant whose join is still on its
//! way. And its caller is answered only when this node's control loop has handled its events, so
//! whatever the caller does next meets the change there too.

use cluster_http::overloaded;
use cluster_log::{CommandSender, Screening, Subscription, Update};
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
            let (opening, specs) = (Some(opening), agents);
            let command = AgentCommand::EnsureDispatches { room: room.clone(), opening, specs };
            self.apply::<Agents, Agents>(room, &command).await?
        };
        shown_room(&state, room)
    }

    /// Applies actions to a participant, all or none, and returns the state right after them.
    pub(crate) async fn change_participant(
        &self,
        room: &RoomName,
        identity: &Identity,
        actions: Vec<ParticipantAction>,
    ) -> Result<State, NodeError> {
        let of = |action| RoomAction::Participant { identity: identity.clone(), sid: None, action };
        self.change_room(room, actions.into_iter().map(of).collect()).await
    }

    /// Applies actions to a room, all or none, and returns the state right after them.
    pub(crate) async fn change_room(
        &self,
        room: &RoomName,
        actions: Vec<RoomAction>,
    ) -> Result<State, NodeError> {
        let commands: Vec<_> =
            actions.into_iter().map(|action| RoomCommand { room: room.clone(), action }).collect();
        match commands.as_slice() {
            [command] => self.apply::<RoomTransactions, Rooms>(room, command).await,
            _ => self.apply::<RoomTransactions, RoomTransactions>(room, &commands).await,
        }
    }

    /// Submits a command of `C`. Only a subscription learns the state right after a command, so
    /// this takes one of `S`, which should have few events: transactions have none of their
    /// own.
    async fn apply<S, C>(&self, room: &RoomName, command: &C::Command) -> Result<State, NodeError>
    where
        S: Domain,
        C: Domain<Output = S::Output, Reject = S::Reject>,
    {
        let mut updates = Subscription::<S, ()>::new(&self.log);
        let sender = CommandSender::new(room, Screening::Always);
        updates.submitter().submit_from::<C>(sender, command, ());
        let applied = async {
            loop {
                if let Update::Done((), outcome) = updates.next().await {
                    return outcome.map(drop).map_err(NodeError::from);
                }
            }
        };
        let outcome = timeout(self.limits.answer_after_max, applied).await;
        outcome.map_err(|_| overloaded())?.inspect_err(count_limit_refusal)?;

        self.rooms.call(AdminCall::CatchUp).await?;
        Ok(updates.state().clone())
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

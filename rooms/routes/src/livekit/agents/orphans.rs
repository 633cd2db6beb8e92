//! Sessions of agents that died with their worker. A session waits 15 s for its client to resume,
//! and so would the person for another agent.

use std::time::Duration;

use platform_runtime::spawn;
use proto::{
    id::{ParticipantSid, RoomName},
    room::LeaveReason,
};
use rooms_signal::node_api::{ControlLoopRequest, SessionMessage};
use state_calls::agents::{Job, Presence, WorkerSocket};
use tokio_util::task::AbortOnDropHandle;

use crate::state::CallState;

/// An agent that is alive has resumed by then, or its worker has reconnected.
const CHECK_EVERY: Duration = Duration::from_secs(3);

/// Ends an agent's session, which has just lost its socket, if its worker's socket is gone too.
/// Dropping the handle calls that off.
pub(crate) fn watch(
    shared: CallState,
    room: RoomName,
    session: ParticipantSid,
) -> AbortOnDropHandle<()> {
    AbortOnDropHandle::new(spawn::task(async move {
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            if is_orphan(&shared, &room, &session) {
                break;
            }
        }
        let message = SessionMessage::Leave { reason: LeaveReason::SignalLost };
        // A node that takes no more requests ends all sessions.
        let _ = shared.requests.send(ControlLoopRequest::Session { session, message }).await;
    }))
}

fn is_orphan(shared: &CallState, room: &RoomName, session: &ParticipantSid) -> bool {
    let state = shared.log.state();
    let present = Presence::Present(session.clone());
    let mut running = state.agents.jobs_of(room).filter_map(Job::running);
    running.any(|run| run.presence == present && matches!(run.socket, WorkerSocket::Closed(_)))
}

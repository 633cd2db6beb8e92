//! Carries out a host's decision about somebody who may be moved to another room meanwhile.

use std::time::Duration;

use cluster_http::Error;
use proto::{
    error::{ErrorCode, NodeError},
    grant::Permission,
    id::{Identity, RoomName},
    room::{Participant, command::ParticipantAction},
};
use rooms_signal::node_api::AdminCall;

use crate::RoomsApi;

/// How often a decision is carried out, if a move overtakes each attempt.
pub(super) const ATTEMPTS_MAX: usize = 4;
/// A moved participant arrives without tracks, and its node takes one write to publish them again.
pub(super) const TRACKS_RETURN_WITHIN: Duration = Duration::from_millis(500);

/// What carries out a decision in one room.
pub(super) enum Step {
    /// A call of the control loop.
    Call(AdminCall),
    /// A new permission for the participant in this room.
    Permit(RoomName, Permission),
}

/// Takes the step that `step_for` gives for each room of a meeting that shows somebody.
pub(super) async fn call_wherever(
    api: &RoomsApi,
    meeting: &RoomName,
    identity: &Identity,
    step_for: &(dyn Fn(&RoomName, &Participant) -> Option<Step> + Sync),
) -> Result<(), Error> {
    // The room by which the host has named the meeting may be a breakout room that ends meanwhile.
    let main_room = api.log.state().meeting(meeting).main_room().clone();
    for attempt in 1..=ATTEMPTS_MAX {
        let steps: Vec<Step> = {
            let state = api.log.state();
            let appearances = state.meeting(&main_room).appearances(identity);
            appearances.filter_map(|(room, who)| step_for(room, who)).collect()
        };

        let mut has_reached_all = true;
        for step in steps {
            match take(api, identity, step).await.map_err(Error::from) {
                Err(error) if attempt == ATTEMPTS_MAX => return Err(error),
                outcome => has_reached_all &= has_reached(outcome)?,
            }
        }
        if has_reached_all {
            break;
        }
    }
    Ok(())
}

async fn take(api: &RoomsApi, identity: &Identity, step: Step) -> Result<(), NodeError> {
    match step {
        Step::Call(call) => api.rooms.call(call).await.map(drop),
        Step::Permit(room, permission) => {
            let action = ParticipantAction::SetPermission { permission };
            api.change_participant(&room, identity, vec![action]).await.map(drop)
        }
    }
}

/// Whether a command found its participant and track where they were expected.
pub(super) fn has_reached<T>(outcome: Result<T, Error>) -> Result<bool, Error> {
    use ErrorCode::{ParticipantNotFound, RoomNotFound, TrackNotFound};
    match outcome {
        Err(error)
            if matches!(error.code(), ParticipantNotFound | RoomNotFound | TrackNotFound) =>
        {
            Ok(false)
        }
        outcome => outcome.map(|_| true),
    }
}

/// Whether a participant may have tracks that are still on their way from another room.
pub(super) fn is_arriving(api: &RoomsApi, who: &Participant) -> bool {
    api.log.log_time() < who.joined_at + TRACKS_RETURN_WITHIN
}

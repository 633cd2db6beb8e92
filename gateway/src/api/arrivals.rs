//! Waiting for the participants and tracks that a caller knows of before this node does.
//!
//! Another node may have admitted a participant a moment ago. And a client learns the sid of its
//! track when it announces it, while the room gets the track only with the client's next offer.
//! Nothing here fails: the call that follows finds what is still missing, and says so.

use std::time::Duration;

use proto::{
    egress::Selection,
    id::{Identity, RoomName, TrackSid},
};
use rooms_signal::node_api::Call;
use state_machine::State;
use tokio::time::{sleep, timeout};

use super::GatewayState;

/// The longest wait. It is half of the time after which LiveKit's JavaScript SDK gives up a call.
const WAIT_MAX: Duration = Duration::from_secs(5);
/// A subscription would copy the events of all rooms for each waiting call.
const LOOK_EVERY: Duration = Duration::from_millis(20);

impl GatewayState {
    /// Waits for the participant or the track that a call is about.
    pub(crate) async fn await_subject(&self, call: &Call) {
        match call {
            Call::MuteTrack { room, identity, track, .. } => {
                let is_settled = |state: &State| {
                    state.rooms.track(room, track).is_some()
                        || state.rooms.participant(room, identity).is_none()
                };
                self.await_participant(room, identity).await;
                self.await_state(is_settled).await;
            }
            // These are answered, at least in part, from this node's state and not by the log.
            Call::Participant { room, identity }
            | Call::RemoveParticipant { room, identity, .. }
            | Call::MoveParticipant { room, identity, .. } => {
                self.await_participant(room, identity).await;
            }
            _ => {}
        }
    }

    /// Waits for what an egress is to take of its room.
    pub(super) async fn await_selection(&self, room: &RoomName, selection: &Selection) {
        let tracks: Vec<&TrackSid> = match selection {
            Selection::Participant { identity, .. } => {
                return self.await_participant(room, identity).await;
            }
            Selection::Tracks { audio, video } => audio.iter().chain(video).collect(),
            Selection::Track(track) => vec![track],
        };
        let is_deserted = |state: &State| state.rooms.participants(room).next().is_none();
        let are_published =
            |state: &State| tracks.iter().all(|track| state.rooms.track(room, track).is_some());

        if is_deserted(&self.log.state()) {
            self.catch_up().await;
        }
        self.await_state(|state| are_published(state) || is_deserted(state)).await;
    }

    /// A join is in the log before its client hears of it, so catching up is enough.
    async fn await_participant(&self, room: &RoomName, identity: &Identity) {
        if self.log.state().rooms.participant(room, identity).is_none() {
            self.catch_up().await;
        }
    }

    async fn catch_up(&self) {
        // A node without a leader answers from what it knows.
        if self.log.has_leader() {
            let _ = timeout(WAIT_MAX, self.log.linearizable()).await;
        }
    }

    async fn await_state(&self, is_settled: impl Fn(&State) -> bool) {
        let settled = async {
            while !is_settled(&self.log.state()) {
                sleep(LOOK_EVERY).await;
            }
        };
        let _ = timeout(WAIT_MAX, settled).await;
    }
}

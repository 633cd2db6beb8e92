//! Waiting for the tracks that a caller knows of before the room does.
//!
//! A client learns the sid of its track when it announces it, while the room gets the track only
//! with the client's next offer. Nothing here fails: the call that follows finds what is still
//! missing, and says so. The server API has caught up with the log before, so it knows who has
//! joined.

use std::time::Duration;

use proto::{
    egress::Selection,
    id::{RoomName, TrackSid},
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
    /// Waits for the track that a call needs, if it needs one.
    pub(crate) async fn await_subject(&self, call: &Call) {
        let Call::MuteTrack { room, identity, track, .. } = call else { return };
        let is_settled = |state: &State| {
            state.rooms.track(room, track).is_some()
                || state.rooms.participant(room, identity).is_none()
        };
        self.await_state(is_settled).await;
    }

    /// Waits for the tracks that an egress is to take.
    pub(super) async fn await_selection(&self, room: &RoomName, selection: &Selection) {
        let tracks: Vec<&TrackSid> = match selection {
            Selection::Participant { .. } => return,
            Selection::Tracks { audio, video } => audio.iter().chain(video).collect(),
            Selection::Track(track) => vec![track],
        };
        let is_settled = |state: &State| {
            tracks.iter().all(|track| state.rooms.track(room, track).is_some())
                || state.rooms.participants(room).next().is_none()
        };
        self.await_state(is_settled).await;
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

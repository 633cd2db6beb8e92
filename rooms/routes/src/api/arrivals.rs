//! Waiting for the tracks that a caller knows of before the room does.
//!
//! A client learns the sid of its track when it announces it, while the room gets the track only
//! with the client's next offer. Nothing here fails: the call that follows finds what is still
//! missing, and says so. The server API has caught up with the log before, so it knows who has
//! joined.

use std::{collections::BTreeMap, time::Duration};

use parking_lot::Mutex;
use proto::{
    egress::Selection,
    id::{RoomName, TrackSid},
};
use rooms_signal::node_api::AdminCall;
use state_machine::State;
use tokio::time::{sleep, timeout};

use super::RoomsApi;

/// The longest wait. It is half of the time after which LiveKit's JavaScript SDK gives up a call.
const WAIT_MAX: Duration = Duration::from_secs(5);
/// A subscription would copy the events of all rooms for each waiting call.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// Calls that wait for the tracks of one room. Further ones go on at once.
const WAITING_OF_ROOM_MAX: usize = 100;

/// How many calls wait on this node, for each room that has any.
#[derive(Debug, Default)]
pub(super) struct WaitingCalls(Mutex<BTreeMap<RoomName, usize>>);

/// One of them, until this is dropped.
struct WaitingCall<'a> {
    calls: &'a WaitingCalls,
    room: &'a RoomName,
}

impl RoomsApi {
    /// Waits for the track that a call needs, if it needs one.
    pub async fn await_subject(&self, call: &AdminCall) {
        let AdminCall::MuteTrack { room, identity, track, .. } = call else { return };
        let is_settled = |state: &State| {
            state.rooms.track(room, track).is_some()
                || state.rooms.participant(room, identity).is_none()
        };
        self.await_state(room, is_settled).await;
    }

    /// Waits for the tracks that an egress is to take.
    pub async fn await_selection(&self, room: &RoomName, selection: &Selection) {
        let tracks: Vec<&TrackSid> = match selection {
            Selection::Participant { .. } => return,
            Selection::Tracks { audio, video } => audio.iter().chain(video).collect(),
            Selection::Track(track) => vec![track],
        };
        let is_settled = |state: &State| {
            tracks.iter().all(|track| state.rooms.track(room, track).is_some())
                || state.rooms.participants(room).next().is_none()
        };
        self.await_state(room, is_settled).await;
    }

    async fn await_state(&self, room: &RoomName, is_settled: impl Fn(&State) -> bool) {
        // Without a leader no track arrives.
        let is_over = || is_settled(&self.log.state()) || !self.log.has_leader();
        if is_over() {
            return;
        }
        let Some(_waiting) = self.waiting_calls.enter(room) else {
            return metrics::counter!("stoa_gateway_track_waits_refused_total").increment(1);
        };

        let settled = async {
            while !is_over() {
                sleep(LOOK_EVERY).await;
            }
        };
        let _ = timeout(WAIT_MAX, settled).await;
    }
}

impl WaitingCalls {
    fn enter<'a>(&'a self, room: &'a RoomName) -> Option<WaitingCall<'a>> {
        let mut counts = self.0.lock();
        let count = counts.entry(room.clone()).or_default();
        if *count == WAITING_OF_ROOM_MAX {
            return None;
        }
        *count += 1;
        Some(WaitingCall { calls: self, room })
    }
}

impl Drop for WaitingCall<'_> {
    fn drop(&mut self) {
        let mut counts = self.calls.0.lock();
        match counts.get_mut(self.room) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = counts.remove(self.room),
        }
    }
}

#[cfg(test)]
mod tests {
    use proto::id::RoomName;

    use super::{WAITING_OF_ROOM_MAX, WaitingCalls};

    #[test]
    fn a_room_whose_calls_wait_takes_no_places_from_another() {
        let calls = WaitingCalls::default();
        let hall = RoomName::from("hall");
        let yard = RoomName::from("yard");

        let waiting: Vec<_> =
            (0..=WAITING_OF_ROOM_MAX).filter_map(|_| calls.enter(&hall)).collect();
        assert_eq!(waiting.len(), WAITING_OF_ROOM_MAX);
        assert!(calls.enter(&yard).is_some());

        drop(waiting);
        assert!(calls.0.lock().is_empty());
    }
}

//! A session that has ended, for as long as its key says why.

use std::time::Duration;

use cluster_log::LogClient;
use proto::{
    id::{Identity, ParticipantSid, RoomName},
    room::LeaveReason,
};
use rooms_signal::node_api::Leave;
use tokio::{
    sync::watch,
    time::{Instant, sleep, sleep_until},
};

use super::{keys::SessionKey, view::RtmpSession};

/// A client that was suspended can learn for this long why its session has ended.
const KEPT_FOR: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(250);

pub(super) struct EndedSession {
    pub(super) key: SessionKey,
    pub(super) view: watch::Sender<RtmpSession>,
    pub(super) room: RoomName,
    pub(super) identity: Identity,
    pub(super) sid: ParticipantSid,
}

impl EndedSession {
    /// Keeps the key valid. A lost client is asked to join again only while its call goes on and no
    /// other device has taken its place.
    pub(super) async fn linger(self, log: &LogClient, may_rejoin: bool) {
        let until = Instant::now() + KEPT_FOR;
        if may_rejoin && let Some(reason) = self.reason_to_stay_away(log, until).await {
            self.view.send_modify(|view| {
                view.version += 1;
                view.token.clear();
                view.ended = Some(Leave { reason, rejoin: false }.into());
            });
        }
        sleep_until(until).await;
        drop(self.key);
    }

    async fn reason_to_stay_away(&self, log: &LogClient, until: Instant) -> Option<LeaveReason> {
        let main_room = RoomName::from(self.room.main_room());
        let call = log.state().rooms.room(&main_room)?.sid.clone();
        while Instant::now() < until {
            sleep(LOOK_EVERY).await;
            let rooms = &log.state().rooms;
            if rooms.room(&main_room).is_none_or(|room| room.sid != call) {
                return Some(LeaveReason::RoomClosed);
            }
            let mut sessions = rooms
                .rooms_of_meeting(&main_room)
                .filter_map(|room| rooms.participant(room, &self.identity));
            if sessions.any(|who| who.sid != self.sid) {
                return Some(LeaveReason::DuplicateIdentity);
            }
        }
        None
    }
}

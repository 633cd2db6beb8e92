//! Chat's view of media rooms: open rooms, and participants removed by moderators.
//!
//! The control loop updates it and never blocks.

use std::{collections::BTreeSet, sync::Arc};

use parking_lot::{Mutex, MutexGuard};
use proto::{
    id::{Identity, RoomName},
    im::LiveChatId,
};
use rooms_signal::node_api::RoomObserver;
use tokio::sync::Notify;

/// A room event that affects the room's live chat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OpenRoomEvent {
    /// The room opened: live chat members without its token must leave.
    Opened(LiveChatId),
    /// A moderator removed a participant.
    Removed(LiveChatId, Identity),
    /// Tokens for the meeting of this room may have ended: those of one bearer, or any.
    RightsChanged(RoomName, Option<Identity>),
}

/// The open rooms of the cluster, as this node sees them. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct OpenRooms(Arc<Inner>);

#[derive(Debug, Default)]
struct Inner {
    state: Mutex<State>,
    changed: Notify,
}

#[derive(Debug, Default)]
struct State {
    open: BTreeSet<LiveChatId>,
    /// Drained as soon as it is non-empty, so it stays short.
    events: Vec<OpenRoomEvent>,
}

impl OpenRooms {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }

    /// Whether the room of a live chat's name is open.
    pub fn is_open(&self, room: &LiveChatId) -> bool {
        self.state().open.contains(room)
    }

    /// Waits for events and returns all since the last call.
    pub async fn next(&self) -> Vec<OpenRoomEvent> {
        loop {
            let news = std::mem::take(&mut self.state().events);
            if !news.is_empty() {
                return news;
            }
            self.0.changed.notified().await;
        }
    }
}

impl RoomObserver for OpenRooms {
    fn opened(&self, room: &RoomName) {
        // A room whose name is not a valid live chat id has no live chat.
        let Ok(room) = LiveChatId::try_from(room.as_str()) else { return };
        let mut state = self.state();
        if state.open.insert(room.clone()) {
            state.events.push(OpenRoomEvent::Opened(room));
            self.0.changed.notify_one();
        }
    }

    fn closed(&self, room: &RoomName) {
        if let Ok(room) = LiveChatId::try_from(room.as_str()) {
            self.state().open.remove(&room);
        }
    }

    fn removed(&self, room: &RoomName, identity: &Identity) {
        let Ok(room) = LiveChatId::try_from(room.as_str()) else { return };
        self.state().events.push(OpenRoomEvent::Removed(room, identity.clone()));
        self.0.changed.notify_one();
    }

    fn rights_changed(&self, room: &RoomName, bearer: Option<Identity>) {
        let event = OpenRoomEvent::RightsChanged(room.main_room().into(), bearer);
        let mut state = self.state();
        if state.events.last() != Some(&event) {
            state.events.push(event);
            self.0.changed.notify_one();
        }
    }

    fn replace_all(&self, open: Vec<RoomName>) {
        let open: BTreeSet<LiveChatId> =
            open.iter().filter_map(|room| LiveChatId::try_from(room.as_str()).ok()).collect();
        let mut state = self.state();
        let fresh = open.difference(&state.open).cloned().map(OpenRoomEvent::Opened);
        let fresh: Vec<OpenRoomEvent> = fresh.collect();
        state.events.extend(fresh);
        state.open = open;
        self.0.changed.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use proto::im::LiveChatId;

    use super::{OpenRoomEvent, OpenRooms, RoomObserver as _};

    fn room(name: &str) -> LiveChatId {
        LiveChatId::try_from(name).unwrap()
    }

    #[tokio::test]
    async fn a_call_is_told_once_however_often_it_is_said_to_be_open() {
        let calls = OpenRooms::default();
        calls.opened(&"hall".into());
        calls.replace_all(vec!["hall".into(), "yard".into()]);
        assert_eq!(
            calls.next().await,
            [OpenRoomEvent::Opened(room("hall")), OpenRoomEvent::Opened(room("yard"))]
        );
        calls.removed(&"hall".into(), &"ada".into());
        assert_eq!(calls.next().await, [OpenRoomEvent::Removed(room("hall"), "ada".into())]);
        calls.replace_all(vec!["yard".into()]);
        assert!(!calls.is_open(&room("hall")) && calls.is_open(&room("yard")));
        calls.closed(&"yard".into());
        assert!(!calls.is_open(&room("yard")));
    }
}

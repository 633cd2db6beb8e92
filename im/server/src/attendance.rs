//! Follows who enters and leaves calls, because their guests read the chat only from inside.

use cluster_log::Update;
use platform_auth::Claims;
use proto::{
    id::{Identity, RoomName},
    im::LiveChatId,
    room::{RoomEvent, event::EventKind},
};
use state_machine::rooms::{RoomDomainEvent, Rooms};
use tokio::time::Instant;

use crate::chat::Chat;

impl Chat {
    /// Stops or resumes the live chats of the guests who have left or entered a call.
    pub(crate) fn follow_attendance(&self, update: Update<Rooms>) {
        match update {
            Update::Events { events, .. } => {
                for event in events {
                    match event {
                        RoomDomainEvent::Changed(changes) => {
                            changes.iter().for_each(|change| self.follow_room_event(change));
                        }
                        RoomDomainEvent::Announced { room, event: "door_changed", .. } => {
                            self.follow_admission(&room);
                        }
                        _ => {}
                    }
                }
            }
            Update::Gap => self.check_attendance(None, None),
            Update::Done(never, _) => match never {},
        }
    }

    /// A closed room may have got a waiting room, which guards its chat.
    fn follow_admission(&self, room: &RoomName) {
        let room = LiveChatId::try_from(room.as_str());
        if let Some(room) = room.ok().filter(|room| self.is_for_its_call(room)) {
            self.live(|live| live.require_room_token(Instant::now(), &room));
        }
    }

    fn follow_room_event(&self, event: &RoomEvent) {
        let bearer = match &event.kind {
            EventKind::ParticipantJoined(who) => Some(&who.identity),
            EventKind::ParticipantLeft(gone, _) => Some(&gone.identity),
            EventKind::RoomClosed(..) => {
                if let Ok(room) = LiveChatId::try_from(event.room.as_str()) {
                    self.live(|live| live.forget_missed(&room));
                }
                None
            }
            _ => return,
        };
        self.check_attendance(Some(&RoomName::from(event.room.main_room())), bearer);
    }

    /// `None` stands for all meetings, or all bearers.
    fn check_attendance(&self, meeting: Option<&RoomName>, bearer: Option<&Identity>) {
        let is_absent = |token: &Claims| {
            let is_meant = bearer.is_none() || bearer == token.identity.as_ref();
            is_meant.then(|| self.shared.authenticator.is_absent_guest(token))
        };
        self.live(|live| live.follow_attendance(meeting, &is_absent));
    }
}

//! Webhooks for room events. Every node sees every event; only the leader sends it, so it goes out
//! once per cluster and in log order.

use gateway::webhook::WebhookKind;
use proto::{
    id::Identity,
    room::{Event, Participant, Room, event::EventKind},
};

use super::{Control, Replica};

impl<R: Replica> Control<R> {
    /// Sends webhooks for the events of one command, all of one room. The state is already as it
    /// was after the last of them.
    pub(super) fn send_webhooks(&self, events: &[Event]) {
        let Some(first) = events.first().filter(|_| self.replica.is_leader()) else { return };
        let state = self.replica.state();
        let closed = events.iter().find_map(|event| match &event.kind {
            EventKind::RoomClosed(last, _) => Some(empty(last)),
            _ => None,
        });
        let Some(after) = closed.or_else(|| state.room(&first.room)) else { return };
        let present = |identity: &Identity| state.participant(&first.room, identity);
        for (at, event) in events.iter().enumerate() {
            let later = events.get(at + 1..).unwrap_or_default();
            let room = || before(&after, later);
            let notify = |kind, participant: Option<&Participant>, track| {
                self.webhooks.notify(kind, &room(), participant, track);
            };
            match &event.kind {
                EventKind::RoomOpened(opened) => {
                    self.webhooks.notify(WebhookKind::RoomStarted, opened, None, None);
                }
                EventKind::RoomClosed(..) => notify(WebhookKind::RoomFinished, None, None),
                EventKind::ParticipantActivated(identity) => {
                    notify(WebhookKind::ParticipantJoined, present(identity), None);
                }
                EventKind::ParticipantLeft(gone, reason) => {
                    self.webhooks.notify_left(&room(), gone, *reason);
                }
                EventKind::TrackPublished(identity, track) => {
                    notify(WebhookKind::TrackPublished, present(identity), Some(track));
                }
                EventKind::TrackUnpublished(identity, track) => {
                    let owner = leaving(later, identity).or_else(|| present(identity));
                    notify(WebhookKind::TrackUnpublished, owner, Some(track));
                }
                _ => {}
            }
        }
    }
}

/// The participant who ends a track by leaving: the same identity may be back already, with another
/// session.
fn leaving<'a>(later: &'a [Event], identity: &Identity) -> Option<&'a Participant> {
    later.iter().find_map(|event| match &event.kind {
        EventKind::ParticipantLeft(gone, _) if gone.identity == *identity => Some(gone),
        _ => None,
    })
}

/// A room as it was before the joins and leaves among `events`.
fn before(after: &Room, events: &[Event]) -> Room {
    let mut room = after.clone();
    for event in events {
        match &event.kind {
            EventKind::ParticipantLeft(gone, _) => {
                room.participants += u32::from(gone.counts());
                room.publishers += u32::from(!gone.publications.is_empty());
            }
            EventKind::ParticipantJoined(newcomer) => {
                room.participants = room.participants.saturating_sub(u32::from(newcomer.counts()));
            }
            _ => {}
        }
    }
    room
}

/// A closed room, without participants.
fn empty(last: &Room) -> Room {
    Room { participants: 0, publishers: 0, recording: false, ..last.clone() }
}

#[cfg(test)]
mod tests {
    use proto::{
        media::{MediaKind, Source},
        room::{LeaveReason, Publication, RoomSettings},
        time::LogTime,
    };

    use super::*;

    fn room(participants: u32) -> Room {
        Room {
            sid: "RM_1".into(),
            name: "standup".into(),
            settings: RoomSettings::default(),
            created_at: LogTime(1),
            participants,
            publishers: 0,
            recording: false,
        }
    }

    fn ada(sid: &str) -> Participant {
        Participant::new(sid.into(), "ada".into())
    }

    fn events(whats: Vec<EventKind>) -> Vec<Event> {
        whats.into_iter().map(|kind| Event { room: "standup".into(), kind }).collect()
    }

    #[test]
    fn the_count_goes_down_with_each_who_leaves_a_closing_room() {
        let left = |who: &str| {
            let gone = Participant::new(format!("PA_{who}").into(), who.into());
            EventKind::ParticipantLeft(gone, LeaveReason::RoomDeleted)
        };
        let closed = EventKind::RoomClosed(room(2), LeaveReason::RoomDeleted);
        let events = events(vec![left("ada"), left("bob"), closed]);
        let counts = (0..3).map(|at| before(&empty(&room(2)), &events[at + 1..]).participants);
        assert_eq!(counts.collect::<Vec<_>>(), [1, 0, 0]);
    }

    #[test]
    fn a_track_that_ends_by_a_second_join_was_the_first_sessions() {
        let camera = Publication::new("TR_1".into(), MediaKind::Video, Source::Camera);
        let events = events(vec![
            EventKind::TrackUnpublished("ada".into(), camera),
            EventKind::ParticipantLeft(ada("PA_old"), LeaveReason::DuplicateIdentity),
            EventKind::ParticipantJoined(ada("PA_new")),
        ]);
        let owner = leaving(&events[1..], &"ada".into()).unwrap();
        assert_eq!(owner.sid, "PA_old".into());
        assert_eq!(before(&room(1), &events[2..]).participants, 0, "nobody, between the two");
    }
}

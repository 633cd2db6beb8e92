//! A move loses nothing that overlaps it.

use std::collections::BTreeMap;

use proto::{
    grant::Permission,
    id::{ParticipantSid, RoomName},
    media::{Delivery, MediaKind, Source},
    room::{
        LeaveReason, Participant, RoomCommand, RoomSettings,
        command::{ParticipantAction, RoomAction},
    },
};
use rooms_signal::node_api::{SessionEvent, SessionMessage};
use state_machine::rooms::RoomTransactions;
use tokio::{sync::oneshot, time::timeout};

use super::{ELSEWHERE, House, WITHIN, house, house_with, room, with_somebody_elsewhere};
use crate::{IngressRequest, other_nodes::DataMessage};

/// The loop takes a waiting request and a waiting move in a random order, so each case is repeated.
const ROUNDS: usize = 24;

fn lounge() -> RoomName {
    "lounge".into()
}

impl House {
    fn participant(&self, room: &RoomName, identity: &str) -> Participant {
        self.log.state().rooms.participant(room, &identity.into()).unwrap().clone()
    }

    /// Applies a move as another node proposes it, before the loop gets to run.
    fn move_from_elsewhere(&self, seen: Participant, from: RoomName, to: RoomName) {
        let departure = RoomAction::Participant {
            identity: seen.identity.clone(),
            sid: Some(seen.sid.clone()),
            action: ParticipantAction::Leave { reason: LeaveReason::Moved },
        };
        let sid = crate::mint::participant_sid();
        let arrival = RoomAction::Join {
            room_sid: crate::mint::room_sid(),
            create: Some(RoomSettings::default()),
            participant: Box::new(Participant { sid, publications: BTreeMap::new(), ..seen }),
        };
        drop(self.log.submit::<RoomTransactions>(&vec![
            RoomCommand { room: from, action: departure },
            RoomCommand { room: to, action: arrival },
        ]));
    }

    async fn set_status(&self, session: &ParticipantSid, status: &str) {
        let (reply, answer) = oneshot::channel();
        let attributes = BTreeMap::from([("status".to_owned(), status.to_owned())]);
        let request = IngressRequest::SetAttributes { session: session.clone(), attributes, reply };
        self.brings.try_send(request).unwrap();
        timeout(WITHIN, answer).await.unwrap().unwrap().unwrap();
    }
}

#[tokio::test]
async fn a_change_that_overtakes_a_move_arrives_with_the_participant() {
    let house = house();
    let _ada = house.join("ada").await;
    let seen = house.participant(&room(), "ada");
    let parked = Permission { can_subscribe: false, ..Permission::default() };
    house.update_ada(Some("Parked"), parked.clone()).await;

    house.move_from_elsewhere(seen, room(), lounge());
    let arrived = house.participant(&lounge(), "ada");
    assert_eq!((arrived.name.as_str(), arrived.permission), ("Parked", parked));
}

#[tokio::test]
async fn what_a_session_asks_during_moves_holds_in_its_last_room() {
    let house = house();
    for round in 0..ROUNDS {
        let who = format!("caller {round}");
        let carrier = house.enter(&who).await;
        let session = carrier.joined.participant.sid.clone();
        let move_on =
            |from, to| house.move_from_elsewhere(house.participant(&from, &who), from, to);

        move_on(room(), lounge());
        house.publish(&session, MediaKind::Audio, Source::Microphone).await;
        house.set_status(&session, "ringing").await;
        let (track, _) = house.participant(&lounge(), &who).publications.pop_first().unwrap();

        // The second move overtakes the track's return after the first.
        move_on(lounge(), room());
        move_on(room(), lounge());
        let message = SessionMessage::Mute { track: track.clone(), muted: true };
        house
            .brings
            .try_send(IngressRequest::Message { session: session.clone(), message })
            .unwrap();
        house.set_status(&session, "active").await;

        let arrived = house.participant(&lounge(), &who);
        assert_eq!(arrived.attributes["status"], "active");
        assert!(arrived.publications[&track].muted);
    }
}

#[tokio::test]
async fn data_that_was_sent_before_a_move_goes_to_the_old_room() {
    let mut house = house_with(with_somebody_elsewhere(ELSEWHERE));
    let mut ada = house.join("ada").await;
    house.move_from_elsewhere(house.participant(&room(), "ada"), room(), lounge());
    ada.hears(|event| matches!(event, SessionEvent::Moved(_)).then_some(())).await;

    let (delivery, payload) = (Delivery::Reliable, "bye".into());
    house
        .say(&ada, SessionMessage::Data { delivery, to: Vec::new(), to_sids: Vec::new(), payload })
        .await;
    let (_, frame) = timeout(WITHIN, house.relayed.recv()).await.unwrap().unwrap();
    assert_eq!(postcard::from_bytes::<DataMessage>(&frame).unwrap().room, room());
}

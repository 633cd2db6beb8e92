//! Tests of rooms whose notifications are batched and paced.

use std::collections::BTreeSet;

use proto::{
    media::{Mid, SUBSCRIPTIONS_MAX},
    room::command::ParticipantAction,
};
use rooms_signal::livekit::data;

use super::*;
use crate::roster_feed::SMALL_ROOM_SESSIONS_MAX;

/// The guests of a room that has just become large, with empty queues.
async fn crowd(house: &House) -> Vec<Guest> {
    let mut guests = Vec::new();
    for number in 0..=SMALL_ROOM_SESSIONS_MAX {
        guests.push(house.join(&format!("guest{number}")).await);
        for guest in &mut guests {
            while guest.events.try_recv().is_ok() {}
        }
    }
    guests
}

fn roster_of(event: &SessionEvent) -> Option<RosterUpdate> {
    let SessionEvent::Roster(update) = event else { return None };
    Some(update.clone())
}

#[tokio::test]
async fn everybody_in_a_large_room_hears_of_every_listener() {
    let house = house();
    let mut guests = crowd(&house).await;
    let late = [house.join("ada").await, house.join("bob").await];
    assert_eq!(late[1].joined.others.len(), guests.len() + 1);

    for guest in &mut guests {
        let mut unknown = BTreeSet::from(["ada", "bob"]);
        while !unknown.is_empty() {
            let update = guest.hears(roster_of).await;
            unknown.retain(|identity| !update.contains(&(*identity).into()));
        }
    }
}

#[tokio::test]
async fn a_message_to_one_participant_queues_the_entry_of_its_sender_ahead_of_the_batch() {
    let house = house();
    let mut guests = crowd(&house).await;

    let newcomer = house.join("ada").await;
    let identity = "ada".into();
    let to = vec!["guest7".into()];
    let sender =
        data::Sender { sid: &newcomer.sid, identity: &identity, hidden: false, agent: false };
    let delivery = Delivery::Reliable;
    let packet = data::from_server("greeting", b"hello");
    let payload = data::rewrite(&packet, delivery, sender).unwrap().payload;
    house.say(&newcomer, SessionMessage::Data { delivery, to, to_sids: Vec::new(), payload }).await;
    // Requests are handled in order.
    house.call(AdminCall::Ready).await.unwrap();

    let events = std::iter::from_fn(|| guests[7].events.try_recv().ok());
    let mut updates = events.filter_map(|event| roster_of(&event));
    assert!(updates.any(|update| update.contains(&identity)));
}

#[tokio::test]
async fn tracks_beyond_the_limit_are_reported_and_arrive_when_others_end() {
    const BEYOND: usize = 40;
    const TRACKS_EACH: usize = 46;
    let house = house();
    let mut publishers = Vec::new();
    for number in 0..(SUBSCRIPTIONS_MAX + BEYOND) / TRACKS_EACH {
        let permission = Permission { can_subscribe: false, ..Permission::default() };
        let mut guest = house.try_join(&format!("guest{number}"), permission).await.unwrap();
        let cids = (0..TRACKS_EACH).map(|track| track.to_string());
        let section = |cid: String| (Mid::new(&cid).unwrap(), cid, MediaKind::Audio);
        let sending = cids.clone().map(section).collect();
        let offer =
            SessionMessage::Offer { request: 1, sdp: String::new(), sending, codecs: vec![] };
        house.say(&guest, offer).await;
        for cid in cids {
            let publication = Publication::new("".into(), MediaKind::Audio, Source::Unknown);
            let intent = PublishIntent { publication, ..camera(&cid) };
            house.say(&guest, SessionMessage::Publish(Box::new(intent))).await;
            guest.hears(|it| matches!(it, SessionEvent::Published { .. }).then_some(())).await;
        }
        publishers.push(guest.joined.participant.identity.clone());
        tokio::spawn(async move { while guest.events.recv().await.is_some() {} });
    }

    let mut ada = house.join("ada").await;
    let mut refused = BTreeSet::new();
    while refused.len() < BEYOND {
        let track = ada.hears(|event| match event {
            SessionEvent::SubscriptionRefused { track, refusal } => {
                assert_eq!(refusal.code, ErrorCode::TooManyTracks);
                Some(track.clone())
            }
            _ => None,
        });
        assert!(refused.insert(track.await), "a track is reported once");
    }
    let mut gauges = house.gauges.clone();
    let full = gauges.wait_for(|now| now.subscriptions == SUBSCRIPTIONS_MAX);
    tokio::time::timeout(WITHIN, full).await.unwrap().unwrap();

    // The first publisher takes more tracks away than are waiting.
    let action = ParticipantAction::Leave { reason: LeaveReason::ClientInitiated };
    let action = RoomAction::Participant { identity: publishers[0].clone(), sid: None, action };
    drop(house.log.submit::<Rooms>(&RoomCommand { room: room(), action }));
    let all = gauges.wait_for(|now| now.subscriptions == (publishers.len() - 1) * TRACKS_EACH);
    tokio::time::timeout(WITHIN, all).await.unwrap().unwrap();
}

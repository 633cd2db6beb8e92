//! Tests of rooms whose notifications are batched and paced.

use std::collections::BTreeSet;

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

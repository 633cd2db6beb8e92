//! Tests of moving participants between rooms.

use proto::{
    error::ErrorCode,
    room::{RoomSettings, command::RoomAction},
};
use rooms_signal::node_api::{AdminCall, SessionEvent};
use state_calls::admissions::{AdmissionAction, AdmissionCommand, Admissions, Breakout};

use super::{ELSEWHERE, house, house_with, room, with_somebody_elsewhere};

fn to_lounge(identity: &str) -> AdminCall {
    AdminCall::MoveParticipant {
        room: room(),
        identity: identity.into(),
        destination: "lounge".into(),
    }
}

#[tokio::test]
async fn a_moved_participant_is_in_the_other_room_under_a_new_sid() {
    let house = house();
    let mut ada = house.join("ada").await;
    house.call(to_lounge("ada")).await.unwrap();
    let moved = |event: &SessionEvent| match event {
        SessionEvent::Moved(moved) => Some(moved.clone()),
        _ => None,
    };
    let (moved, state) = (ada.hears(moved).await, house.log.state());
    assert_eq!(moved.room.name, "lounge".into());
    let found = state.rooms.participant(&moved.room.name, &"ada".into()).unwrap();
    assert_eq!(found.sid, moved.participant.sid);
    assert_ne!(found.sid, ada.sid);
}

#[tokio::test]
async fn any_node_moves_a_participant_and_a_full_room_leaves_it_where_it_was() {
    let house = house_with(with_somebody_elsewhere(ELSEWHERE));
    let settings = RoomSettings { participants_max: 1, ..RoomSettings::default() };
    house.change("lounge".into(), [RoomAction::Create { sid: "RM_2".into(), settings }]).await;
    let ada = house.join("ada").await;
    house.call(to_lounge("eve")).await.unwrap();
    assert_eq!(house.call(to_lounge("ada")).await.unwrap_err().code, ErrorCode::RoomFull);
    let state = house.log.state();
    assert_eq!(state.rooms.participant(&"lounge".into(), &"eve".into()).unwrap().node, ELSEWHERE);
    assert_eq!(state.rooms.participant(&room(), &"ada".into()).unwrap().sid, ada.sid);
}

#[tokio::test]
async fn every_session_follows_when_the_end_of_the_breakout_rooms_moves_it_back() {
    let house = house();
    let mut guests = [house.join("ada").await, house.join("ben").await];
    let red = room().breakout(1);
    let to_red = |identity: &str| AdminCall::MoveParticipant {
        room: room(),
        identity: identity.into(),
        destination: red.clone(),
    };
    let change = |action| {
        drop(house.log.submit::<Admissions>(&AdmissionCommand { room: room(), action }));
    };
    let breakouts = vec![Breakout { room: red.clone(), title: "Red".into() }];
    change(AdmissionAction::OpenBreakouts(breakouts));
    for identity in ["ada", "ben"] {
        house.call(to_red(identity)).await.unwrap();
    }

    change(AdmissionAction::CloseBreakouts);
    for guest in &mut guests {
        let is_back = |event: &SessionEvent| {
            matches!(event, SessionEvent::Moved(moved) if moved.room.name == room()).then_some(())
        };
        guest.hears(is_back).await;
    }
    assert_eq!(house.call(to_red("ada")).await.unwrap_err().code, ErrorCode::RoomNotFound);
}

#[tokio::test]
async fn a_revocation_for_a_forwarded_copy_removes_the_person_from_the_same_meeting() {
    let house = house_with(with_somebody_elsewhere(ELSEWHERE));
    let red = room().breakout(1);
    let breakouts = vec![Breakout { room: red.clone(), title: "Red".into() }];
    let action = AdmissionAction::OpenBreakouts(breakouts);
    drop(house.log.submit::<Admissions>(&AdmissionCommand { room: room(), action }));
    let forward = AdminCall::ForwardParticipant {
        room: room(),
        identity: "eve".into(),
        destination: red.clone(),
    };
    house.call(forward).await.unwrap();

    let removal = AdminCall::RemoveParticipant {
        room: red,
        identity: "eve".into(),
        revoke_before_s: Some(1),
    };
    house.call(removal).await.unwrap();
    assert!(!house.log.state().meeting(&room()).contains(&"eve".into()));
}

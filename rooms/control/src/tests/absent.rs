//! Tests of removing somebody whose visit the node does not remember.

use proto::{
    error::ErrorCode,
    grant::Permission,
    room::{
        LeaveReason, RoomCommand,
        command::{ParticipantAction, RevokedTokens, RoomAction, TokenDates},
    },
};
use state_machine::rooms::Rooms;

use super::{ELSEWHERE, NOW, house, house_with, remove, room, with_somebody_elsewhere};

fn leave(identity: &str) -> RoomCommand {
    let action = ParticipantAction::Leave { reason: LeaveReason::ClientInitiated };
    let action = RoomAction::Participant { identity: identity.into(), sid: None, action };
    RoomCommand { room: room(), action }
}

#[tokio::test]
async fn a_node_that_has_just_started_revokes_the_fresh_token_of_a_visit_that_it_has_missed() {
    let (memory, log) = with_somebody_elsewhere(ELSEWHERE);
    log.submit::<Rooms>(&leave("eve")).await.unwrap();
    let house = house_with((memory, log));

    let answer = house.call(remove("eve", None)).await.unwrap_err();
    assert_eq!(answer.code, ErrorCode::ParticipantNotFound);
    let join = async |issued_at_s| {
        let token = TokenDates { issued_at_s: Some(issued_at_s), expires_at_s: u64::MAX };
        house.join_with("eve", Permission::default(), Some(token)).await
    };
    assert_eq!(join(NOW.as_secs() - 5).await.unwrap_err().code, ErrorCode::TokenExpired);
    join(NOW.as_secs() + 1).await.unwrap();
}

#[tokio::test]
async fn strangers_leave_revocations_for_those_who_have_been_in_the_call() {
    let house = house();
    let _ada = house.join("ada").await;
    let is_revoked = |who: &str| {
        house.log.state().rooms.revoked_tokens(&room(), &who.into()) != RevokedTokens::default()
    };

    let spare = state_rooms::REVOCATIONS_OF_ROOM_MAX / 4;
    for number in 0..=spare {
        let stranger = format!("stranger {number}");
        let answer = house.call(remove(&stranger, None)).await.unwrap_err();
        assert_eq!(answer.code, ErrorCode::ParticipantNotFound);
        assert_eq!(is_revoked(&stranger), number < spare);
        assert_eq!(answer.message.contains("no token was revoked"), number == spare);
    }

    house.log.submit::<Rooms>(&leave("ada")).await.unwrap();
    house.call(remove("ada", None)).await.unwrap_err();
    assert!(is_revoked("ada"));
}

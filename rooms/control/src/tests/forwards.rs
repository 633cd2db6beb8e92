//! Tests of forwarding participants to further rooms.

use proto::{error::ErrorCode, grant::Permission, room::command::RevokedTokens};
use rooms_signal::node_api::{AdminCall, SessionEvent};
use state_rooms::DESTINATIONS_MAX;

use super::{house, room};

fn forward_ada(destination: &str) -> AdminCall {
    let destination = destination.into();
    AdminCall::ForwardParticipant { room: room(), identity: "ada".into(), destination }
}

#[tokio::test]
async fn removal_from_the_destination_leaves_the_session_and_the_tokens_alone() {
    let house = house();
    let mut ada = house.join("ada").await;
    house.call(forward_ada("lounge")).await.unwrap();

    let identity = "ada".into();
    let remove =
        AdminCall::RemoveParticipant { room: "lounge".into(), identity, revoke_before_s: None };
    house.call(remove).await.unwrap();
    let state = house.log.state();
    assert_eq!(state.rooms.participants(&"lounge".into()).count(), 0);
    let revoked = state.rooms.revoked_tokens(&"lounge".into(), &"ada".into());
    assert_eq!(revoked, RevokedTokens::default());

    house.update_ada(None, Permission { can_publish: false, ..Permission::default() }).await;
    ada.hears(|event| matches!(event, SessionEvent::Permission(_)).then_some(())).await;
}

#[tokio::test]
async fn a_forwarding_is_refused_beyond_the_limit() {
    let house = house();
    let _ada = house.join("ada").await;
    for number in 0..DESTINATIONS_MAX {
        house.call(forward_ada(&format!("lounge {number}"))).await.unwrap();
    }
    let refusal = house.call(forward_ada("lounge")).await.unwrap_err();
    assert_eq!(refusal.code, ErrorCode::TooManyForwards);
}

//! Participants that a back end moves to another room.

use serde_json::json;

use super::{HALL, manage, present};
use crate::harness::{SECOND, SignalSocket, join_token, pass, simulate};

#[test]
fn a_participant_without_media_keeps_the_deadline_of_its_join() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let ada = SignalSocket::join(&node, &join_token(HALL, "ada")).await;
        pass(SECOND * 30).await;

        let video = json!({ "roomAdmin": true, "room": HALL, "destinationRoom": "annex" });
        let back_end = node.anonymous().with_claims(json!({ "video": video }));
        let whereto = json!({ "room": HALL, "identity": "ada", "destinationRoom": "annex" });
        back_end.twirp("RoomService/MoveParticipant", whereto).ok().await;
        pass(SECOND * 20).await;
        assert_eq!(present(&node, "annex", "state").await, ["JOINED"]);

        pass(SECOND * 15).await;
        assert!(ada.is_closed());
    });
}

#[test]
fn a_removal_and_a_move_at_once_do_not_both_succeed() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _ada = SignalSocket::join(&node, &join_token(HALL, "ada")).await;

        let video = json!({ "roomAdmin": true, "room": HALL, "destinationRoom": "annex" });
        let back_end = node.anonymous().with_claims(json!({ "video": video }));
        let who = json!({ "room": HALL, "identity": "ada" });
        let whereto = json!({ "room": HALL, "identity": "ada", "destinationRoom": "annex" });
        let (moved, removed) = tokio::join!(
            back_end.twirp("RoomService/MoveParticipant", whereto).into_future(),
            back_end.twirp("RoomService/RemoveParticipant", who).into_future(),
        );

        let (moved, removed) = (moved.status, removed.status);
        assert!(matches!((moved, removed), (200, 404) | (404, 200)), "{moved}, {removed}");
        assert_eq!(present(&node, "annex", "identity").await.len(), usize::from(moved == 200));
    });
}

#[test]
fn nobody_is_moved_or_forwarded_into_a_meeting_that_keeps_them_out() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _teacher = SignalSocket::join(&node, &join_token(HALL, "teacher")).await;
        let _ada = SignalSocket::join(&node, &join_token("annex", "ada")).await;
        let video = json!({ "roomAdmin": true, "room": "annex", "destinationRoom": HALL });
        let back_end = node.anonymous().with_claims(json!({ "video": video }));
        let whereto = json!({ "room": "annex", "identity": "ada", "destinationRoom": HALL });

        manage(&node, "PATCH", "visitors/ada", json!({ "admitted": false })).await;
        for method in ["RoomService/MoveParticipant", "RoomService/ForwardParticipant"] {
            let refusal = back_end.twirp(method, whereto.clone()).await;
            assert_eq!(refusal.json["code"], "permission_denied", "{}", refusal.text());
        }
        assert_eq!(present(&node, HALL, "identity").await, ["teacher"]);
        assert_eq!(present(&node, "annex", "identity").await, ["ada"]);

        manage(&node, "PATCH", "visitors/ada", json!({ "admitted": true })).await;
        back_end.twirp("RoomService/MoveParticipant", whereto).ok().await;
    });
}

#[test]
fn a_knock_names_the_breakout_room_in_which_somebody_belongs() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let token = join_token(HALL, "ada");
        let _ada = SignalSocket::join(&node, &token).await;
        let knock = || node.anonymous().with_token(&token).post("/v1/rooms/hall/knock", json!({}));

        let opened = manage(&node, "PUT", "breakouts", json!({ "titles": ["Red"] })).await;
        let red = &opened["rooms"][0]["room"];
        manage(&node, "PUT", "breakouts/participants/ada", json!({ "room": red })).await;
        assert_eq!(knock().ok().await["assigned"], *red);

        manage(&node, "DELETE", "breakouts", json!({})).await;
        assert!(knock().ok().await["assigned"].is_null());
    });
}

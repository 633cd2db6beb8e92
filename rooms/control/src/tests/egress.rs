//! Tests of egress in the control loop: the recording flag and scenes.

use proto::{
    egress::{
        self, EgressSpec,
        command::{EgressAction, EgressHealth, Quota, Start, StreamNaming},
    },
    id::ShardId,
    media::{MediaKind, Mid, Quality, Source},
};
use rooms_signal::node_api::{AdminAnswer, AdminCall, SessionEvent, SessionMessage};
use sfu_shard::api::{ShardEvent, TapId};
use state_machine::egress::Egresses;
use tokio::{
    sync::{mpsc, watch},
    time::timeout,
};

use super::{HERE, TapRequest, WITHIN, camera, house, room};
use crate::Scene;

fn start() -> EgressAction {
    EgressAction::Start(Box::new(Start {
        room: room(),
        stream: StreamNaming::Again { or: "show".into() },
        account: "shop".to_owned(),
        spec: EgressSpec::default(),
        quota: Quota { egresses: 1, minutes: 0 },
    }))
}

#[tokio::test]
async fn those_in_a_room_are_told_while_participants_outside_can_watch() {
    let house = house();
    let mut ada = house.join("ada").await;
    assert!(!ada.joined.room.recording);
    let submit = |action| {
        house.log.submit::<Egresses>(&egress::EgressCommand { egress: "MX_1".into(), action })
    };
    submit(start()).await.unwrap();
    let held = submit(EgressAction::Claim { node: HERE, instead_of: None }).await.unwrap().unwrap();
    let (epoch, health) = (held.holder.unwrap().epoch, EgressHealth::Live);
    submit(EgressAction::Report { epoch, health, version: 1, pushes: Vec::new() }).await.unwrap();
    let reported = |recording| {
        move |event: &SessionEvent| match event {
            SessionEvent::Room(room) if room.recording == recording => Some(()),
            _ => None,
        }
    };
    ada.hears(reported(true)).await;
    assert!(house.join("bob").await.joined.room.recording, "who comes later, too");
    let listed = house.call(AdminCall::ListRooms { names: Vec::new() }).await;
    assert!(matches!(&listed, Ok(AdminAnswer::Rooms(rooms)) if rooms[0].recording), "{listed:?}");
    submit(EgressAction::Stop).await.unwrap();
    ada.hears(reported(false)).await;
}

#[tokio::test]
async fn a_mixer_is_shown_who_publishes_who_fell_silent_and_no_longer_who_left() {
    let house = house();
    let ada = house.join("ada").await;
    let (scene_out, mut scene) = watch::channel(Scene::default());
    let (packets, _taken) = mpsc::channel(1);
    let enter = TapRequest::Attach { tap: TapId(1), room: room(), scene: scene_out, packets };
    house.asks.send(enter).await.unwrap();

    house.say(&ada, SessionMessage::Publish(Box::new(camera("cam")))).await;
    let sending = vec![(Mid::new("0").unwrap(), "cam".to_owned(), MediaKind::Video)];
    house
        .say(
            &ada,
            SessionMessage::Offer { request: 1, sdp: String::new(), sending, codecs: Vec::new() },
        )
        .await;
    let shown = timeout(WITHIN, scene.wait_for(|scene| !scene.tracks.is_empty())).await;
    let shown = shown.expect("the track is shown").unwrap().clone();
    let track = shown.tracks.values().next().unwrap();
    assert_eq!((&track.identity, track.source), (&"ada".into(), Source::Camera));
    assert_eq!(shown.members["ada"], "ada");
    let view =
        TapRequest::View { tap: TapId(1), track: track.track, quality_max: Some(Quality::High) };
    house.asks.send(view).await.unwrap();

    // A mixer shows a muted participant's name without a notification: packets just stop.
    for is_silent in [true, false] {
        let silence = ShardEvent::TrackTimeout { track: track.track, is_silent };
        house.media.send((ShardId(0), silence)).await.unwrap();
        let muted = |scene: &Scene| scene.tracks.values().all(|track| track.muted == is_silent);
        timeout(WITHIN, scene.wait_for(muted)).await.expect("the mixer is told").unwrap();
    }

    let leave = AdminCall::RemoveParticipant {
        room: room(),
        identity: "ada".into(),
        revoke_before_s: None,
    };
    house.call(leave).await.unwrap();
    let gone = timeout(WITHIN, scene.wait_for(|scene| *scene == Scene::default())).await;
    gone.expect("who left is not shown").unwrap();
}

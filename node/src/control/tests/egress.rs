//! Tests of egress in the control loop: assignment and scenes.

use std::sync::{Arc, atomic::Ordering};

use gateway::node_api::{Answer, Call, Message, NodeError, SessionEvent};
use proto::{
    egress::{
        self, Egress, EgressSpec, EgressState,
        command::{Action, EgressHealth, Quota, Start, StreamNaming},
    },
    error::ErrorCode,
    id::ShardId,
    media::{MediaKind, Mid, Quality, Source},
    room::RoomSettings,
};
use sfu_shard::api::{Event, TapId};
use tokio::{
    sync::{mpsc, watch},
    time::timeout,
};

use super::{House, WITHIN, WorkerRequest, camera, house, house_with, room};
use crate::{control::Scene, room_log::LocalReplica};

fn start() -> Action {
    Action::Start(Box::new(Start {
        room: room(),
        stream: StreamNaming::Again { or: "show".into() },
        account: "shop".to_owned(),
        spec: EgressSpec::default(),
        quota: Quota { egresses: 1, minutes: 0 },
    }))
}

impl House {
    async fn egress(&self, action: Action) -> Result<Egress, NodeError> {
        let command = egress::Command { egress: "MX_1".into(), action };
        match self.call(Call::Egress(Box::new(command))).await? {
            Answer::Egress(egress) => Ok(*egress),
            answer => panic!("{answer:?} is no mix"),
        }
    }

    /// Waits until the egress that this node is to run is as wanted.
    async fn held(&mut self, is: impl Fn(&Egress) -> bool) -> Egress {
        let found = self.held.wait_for(|held| held.get("MX_1").is_some_and(&is));
        let held = timeout(WITHIN, found).await.expect("it comes to that").unwrap();
        held["MX_1"].clone()
    }
}

#[tokio::test]
async fn an_egress_is_run_here_and_what_is_said_of_it_is_seen() {
    let mut house = house();
    house.call(Call::CreateRoom { room: room(), settings: RoomSettings::default() }).await.unwrap();
    let begun = house.egress(start()).await.unwrap();
    assert_eq!(begun.stream, "show".into());
    let held = house.held(|mix| mix.holder.is_some()).await;
    let epoch = held.holder.unwrap().epoch;
    let (egress, health) = (held.id, EgressHealth::Live);
    let report = WorkerRequest::Report { egress, epoch, health, version: 1, pushes: Vec::new() };
    house.asks.send(report).await.unwrap();
    house.held(|mix| mix.state == EgressState::Live).await;
    let Ok(Answer::Egresses(egresses)) = house.call(Call::Egresses { room: Some(room()) }).await
    else {
        panic!("mixes are listed");
    };
    assert_eq!(egresses[0].state, EgressState::Live);
    house.egress(Action::Stop).await.unwrap();
    house.held(|mix| !mix.runs()).await;
}

#[tokio::test]
async fn those_in_a_room_are_told_while_participants_outside_can_watch() {
    let mut house = house();
    let mut ada = house.join("ada").await;
    assert!(!ada.joined.room.recording);
    house.egress(start()).await.unwrap();
    let held = house.held(|mix| mix.holder.is_some()).await;
    let (egress, epoch, health) = (held.id, held.holder.unwrap().epoch, EgressHealth::Live);
    let report = WorkerRequest::Report { egress, epoch, health, version: 1, pushes: Vec::new() };
    house.asks.send(report).await.unwrap();
    let reported = |recording| {
        move |event: &SessionEvent| match event {
            SessionEvent::Room(room) if room.recording == recording => Some(()),
            _ => None,
        }
    };
    ada.hears(reported(true)).await;
    assert!(house.join("bob").await.joined.room.recording, "who comes later, too");
    house.egress(Action::Stop).await.unwrap();
    ada.hears(reported(false)).await;
}

#[tokio::test]
async fn a_mixer_is_shown_who_publishes_who_fell_silent_and_no_longer_who_left() {
    let house = house();
    let ada = house.join("ada").await;
    let (scene_out, mut scene) = watch::channel(Scene::default());
    let (packets, _taken) = mpsc::channel(1);
    let enter = WorkerRequest::Attach { tap: TapId(1), room: room(), scene: scene_out, packets };
    house.asks.send(enter).await.unwrap();

    house.say(&ada, Message::Publish(Box::new(camera("cam")))).await;
    let sending = vec![(Mid::new("0").unwrap(), "cam".to_owned(), MediaKind::Video)];
    house
        .say(&ada, Message::Offer { request: 1, sdp: String::new(), sending, codecs: Vec::new() })
        .await;
    let shown = timeout(WITHIN, scene.wait_for(|scene| !scene.tracks.is_empty())).await;
    let shown = shown.expect("the track is shown").unwrap().clone();
    let track = shown.tracks.values().next().unwrap();
    assert_eq!((&track.identity, track.source), (&"ada".into(), Source::Camera));
    assert_eq!(shown.members["ada"], "ada");
    let view =
        WorkerRequest::View { tap: TapId(1), track: track.track, quality_max: Some(Quality::High) };
    house.asks.send(view).await.unwrap();

    // A mixer shows a muted participant's name without a notification: packets just stop.
    for is_silent in [true, false] {
        let silence = Event::TrackTimeout { track: track.track, is_silent };
        house.media.send((ShardId(0), silence)).await.unwrap();
        let muted = |scene: &Scene| scene.tracks.values().all(|track| track.muted == is_silent);
        timeout(WITHIN, scene.wait_for(muted)).await.expect("the mixer is told").unwrap();
    }

    let leave =
        Call::RemoveParticipant { room: room(), identity: "ada".into(), revoke_before_s: None };
    house.call(leave).await.unwrap();
    let gone = timeout(WITHIN, scene.wait_for(|scene| *scene == Scene::default())).await;
    gone.expect("who left is not shown").unwrap();
}

#[tokio::test]
async fn a_stopping_node_gives_its_egresses_up() {
    let mut house = house();
    house.call(Call::CreateRoom { room: room(), settings: RoomSettings::default() }).await.unwrap();
    house.egress(start()).await.unwrap();
    house.held(|egress| egress.holder.is_some()).await;
    house.stop.send_replace(true);
    let given_up = house.held.wait_for(|held| held.is_empty());
    timeout(WITHIN, given_up).await.expect("nothing is run here").unwrap();
    let Ok(Answer::Egresses(egresses)) = house.call(Call::Egresses { room: None }).await else {
        panic!("mixes are listed");
    };
    assert_eq!(egresses[0].holder, None);
}

#[tokio::test]
async fn a_room_that_is_not_open_is_not_mixed() {
    let refusal = house().egress(start()).await.unwrap_err();
    assert_eq!(refusal.code, ErrorCode::RoomNotFound);
}

#[tokio::test]
async fn a_node_that_knows_no_leader_makes_nothing_until_the_log_gives_it_back() {
    let replica = LocalReplica::default();
    let leaderless = Arc::clone(&replica.leaderless);
    let mut house = house_with(replica);
    house.call(Call::CreateRoom { room: room(), settings: RoomSettings::default() }).await.unwrap();
    house.egress(start()).await.unwrap();
    let before = house.held(|egress| egress.holder.is_some()).await.holder.unwrap();
    leaderless.store(true, Ordering::Relaxed);
    let given_up = house.held.wait_for(|held| held.is_empty());
    timeout(WITHIN, given_up).await.expect("it steps down").unwrap();
    leaderless.store(false, Ordering::Relaxed);
    let again = house.held(|egress| egress.holder.is_some()).await.holder.unwrap();
    assert!(again.epoch > before.epoch, "it was given anew: {again:?} after {before:?}");
}

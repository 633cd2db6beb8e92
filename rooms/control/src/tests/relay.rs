//! Tests of tracks across two nodes, each with a log of its own that the test keeps in step.

use proto::{
    id::{PeerId, TrackKey},
    media::{ConnectionQuality, Mid},
    room::command::ParticipantAction,
};
use sfu_shard::api::{SpeakerChange, TapId};
use state_registry::DOMAINS;
use tokio::time::timeout;

use super::*;
use crate::Scene;

/// The first key on either node.
const TRACK: TrackKey = TrackKey(0);

/// Ada publishes at `far`; an egress watches her room at `near`.
struct Span {
    network: MemoryNetwork,
    near: House,
    far: House,
    ada: Guest,
    scene: watch::Receiver<Scene>,
}

impl Span {
    async fn start() -> Self {
        let network = MemoryNetwork::default();
        network.cut_off(ELSEWHERE, true);
        let near = house_in(&network, new_log());
        let far = house_in(&network, MemoryLog::start(DOMAINS, ELSEWHERE, || NOW));
        // As leaders they would remove each other's participants.
        near.peers.send_replace([(ELSEWHERE, 1)].into());
        let mut ada = far.join("ada").await;
        let publication = Publication::new("".into(), MediaKind::Audio, Source::Microphone);
        far.say(
            &ada,
            SessionMessage::Publish(Box::new(PublishIntent { publication, ..camera("mic") })),
        )
        .await;
        let sending = vec![(Mid::new("0").unwrap(), "mic".to_owned(), MediaKind::Audio)];
        far.say(
            &ada,
            SessionMessage::Offer { request: 1, sdp: String::new(), sending, codecs: Vec::new() },
        )
        .await;
        let publication = Box::new(ada.hears(first_publication).await);
        let participant = Box::new(ada.joined.participant.clone());
        let create = Some(RoomSettings::default());
        apply(&near, RoomAction::Join { room_sid: "RM_1".into(), create, participant });
        apply(&near, of_ada(ParticipantAction::Publish { publication }));
        let ((out, scene), (packets, _)) = (watch::channel(Scene::default()), mpsc::channel(1));
        let attach = TapRequest::Attach { tap: TapId(1), room: room(), scene: out, packets };
        near.asks.send(attach).await.unwrap();
        Self { network, near, far, ada, scene }
    }

    async fn link(&mut self) {
        self.network.cut_off(ELSEWHERE, false);
        self.shows_muted(false).await;
    }

    async fn shows_muted(&mut self, muted: bool) {
        let is_shown = |scene: &Scene| scene.tracks.get(&TRACK).is_some_and(|t| t.muted == muted);
        timeout(WITHIN, self.scene.wait_for(is_shown)).await.unwrap().unwrap();
    }

    async fn at_origin(&self, event: ShardEvent) {
        self.far.media.send((ShardId(0), event)).await.unwrap();
    }
}

fn apply(house: &House, action: RoomAction) {
    drop(house.log.submit::<Rooms>(&RoomCommand { room: room(), action }));
}

fn of_ada(action: ParticipantAction) -> RoomAction {
    RoomAction::Participant { identity: "ada".into(), sid: None, action }
}

fn first_publication(event: &SessionEvent) -> Option<Publication> {
    let SessionEvent::Roster(list) = event else { return None };
    list.present().find_map(|participant| participant.publications.values().next()).cloned()
}

#[tokio::test]
async fn a_remote_track_is_muted_while_it_has_timed_out_or_its_node_is_unreachable() {
    let mut span = Span::start().await;
    span.link().await;
    for is_silent in [true, false] {
        span.at_origin(ShardEvent::TrackTimeout { track: TRACK, is_silent }).await;
        span.shows_muted(is_silent).await;
    }
    let mut bob = span.near.join("bob").await;
    for is_cut in [true, false] {
        span.network.cut_off(ELSEWHERE, is_cut);
        bob.hears(|event| first_publication(event).filter(|track| track.muted == is_cut)).await;
    }
}

#[tokio::test]
async fn speakers_quality_and_the_first_subscriber_cross_a_link_that_comes_after_the_join() {
    let mut span = Span::start().await;
    let mut bob = span.near.join("bob").await;
    span.far.peers.send_replace([(HERE, 1)].into());
    let participant = Box::new(bob.joined.participant.clone());
    apply(&span.far, RoomAction::Join { room_sid: "RM_1".into(), create: None, participant });
    span.link().await;
    // Bob has no media connection, so a tap makes the demand.
    let ((scene, _shown), (packets, _taken)) = (watch::channel(Scene::default()), mpsc::channel(1));
    let attach = TapRequest::Attach { tap: TapId(2), room: room(), scene, packets };
    span.near.asks.send(attach).await.unwrap();
    for active in [true, false] {
        let changes = vec![SpeakerChange { track: TRACK, level: 0.5, active }];
        span.at_origin(ShardEvent::Speakers { changes }).await;
        bob.hears(|e| {
            matches!(e, SessionEvent::Speakers(s) if s[0].active == active).then_some(())
        })
        .await;
    }
    let (peer, quality) = (PeerId(0), ConnectionQuality::Poor);
    span.at_origin(ShardEvent::Quality { peer, quality, score: 2.0 }).await;
    let expected = [(span.ada.sid.clone(), quality, 2.0)];
    bob.hears(|e| matches!(e, SessionEvent::Quality(all) if *all == expected).then_some(())).await;
    span.near
        .media
        .send((ShardId(0), ShardEvent::Subscribed { peer, track: TRACK }))
        .await
        .unwrap();
    span.ada.hears(|e| matches!(e, SessionEvent::FirstSubscriber { .. }).then_some(())).await;
}

#[tokio::test]
async fn a_late_subscriber_on_either_node_learns_the_publishers_connection_quality() {
    let mut span = Span::start().await;
    span.link().await;
    let quality = ConnectionQuality::Poor;
    let expected = [(span.ada.sid.clone(), quality, 2.0)];
    let adas_quality = |event: &SessionEvent| {
        matches!(event, SessionEvent::Quality(all) if *all == expected).then_some(())
    };
    span.at_origin(ShardEvent::Quality { peer: PeerId(0), quality, score: 2.0 }).await;
    span.ada.hears(adas_quality).await;
    // No media flows here, so a timeout makes the origin send the track's status.
    span.at_origin(ShardEvent::TrackTimeout { track: TRACK, is_silent: true }).await;

    for house in [&span.far, &span.near] {
        let mut bob = house.join("bob").await;
        let action = ParticipantAction::Activate;
        apply(house, RoomAction::Participant { identity: "bob".into(), sid: None, action });
        bob.hears(adas_quality).await;
    }
}

#[tokio::test]
async fn a_track_keeps_its_key_when_its_publisher_migrates_from_an_unreachable_node() {
    let mut span = Span::start().await;
    let node = NodeId(8);
    let _third = house_in(&span.network, MemoryLog::start(DOMAINS, node, || NOW));
    span.link().await;
    span.network.cut_off(ELSEWHERE, true);
    span.shows_muted(true).await;
    apply(&span.near, of_ada(ParticipantAction::Migrate { node }));
    span.shows_muted(false).await;
}

/// Offers to receive audio, and returns whether the answer names a track.
async fn is_offered_a_track(house: &House, guest: &mut Guest) -> bool {
    let sdp = format!(
        "v=0\r\no=- 1 1 IN IP4 127.0.0.1\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0\r\n\
         m=audio 9 UDP/TLS/RTP/SAVPF 111\r\nc=IN IP4 0.0.0.0\r\na=mid:0\r\na=recvonly\r\n\
         a=rtcp-mux\r\na=ice-ufrag:abcd\r\na=ice-pwd:0123456789012345678901\r\na=setup:actpass\r\n\
         a=fingerprint:sha-256 {}\r\na=rtpmap:111 opus/48000/2\r\n",
        ["AA"; 32].join(":")
    );
    let offer = SessionMessage::Offer { request: 1, sdp, sending: Vec::new(), codecs: Vec::new() };
    house.say(guest, offer).await;
    let names_track = |event: &SessionEvent| match event {
        SessionEvent::Answer { sdp, .. } => Some(sdp.contains("TR_")),
        _ => None,
    };
    guest.hears(names_track).await
}

#[tokio::test]
async fn a_track_ends_also_on_shards_that_never_took_its_packets() {
    let mut span = Span::start().await;
    span.link().await;
    let mut guests = [span.near.join("bob").await, span.near.join("eve").await];
    for guest in &mut guests {
        assert!(is_offered_a_track(&span.near, guest).await);
    }
    apply(&span.near, of_ada(ParticipantAction::Leave { reason: LeaveReason::SignalLost }));
    for guest in &mut guests {
        guest.hears(first_departure).await;
        assert!(!is_offered_a_track(&span.near, guest).await);
    }
}

//! Tests of ingress workers.

use std::sync::Arc;

use bytes::Bytes;
use cluster_log::LogClient;
use live_core::{
    media::{Frame, Time, Unit, VideoCodec, VideoConfig},
    url_signing::{self, AccessRequest, Protocol},
};
use live_origin::{
    StreamRegistry,
    registry::{self, Publisher},
};
use platform_auth::stream_keys;
use proto::{
    id::ParticipantSid,
    ingress::{
        IngressAction, IngressCommand, IngressFault, IngressParticipant, Input, State, StreamKey,
    },
    media::{Codec, MediaKind},
    room::{LeaveReason, Participant, Publication, Room, RoomSettings},
    time::LogTime,
};
use rooms_control::IngressRequest;
use rooms_signal::node_api::{JoinedSession, Leave, SessionEvent, SessionMessage};
use state_machine::ingress::Ingresses;
use tokio::{sync::mpsc, time::timeout};

use super::{start, targets};
use crate::{
    live_to_rtp::Transcoders,
    testing::{WITHIN, memory_log, until},
};

struct House {
    registry: StreamRegistry,
    log: LogClient,
    asks: mpsc::Receiver<IngressRequest>,
}

impl House {
    fn new() -> Self {
        let mut config = registry::Config { key_digest: stream_keys::digest, ..Default::default() };
        config.access.push.keys.push("a key that signs pushes".into());
        let registry = StreamRegistry::new(config);
        let ((_, log), (queue, asks)) = (memory_log(), mpsc::channel(16));
        start(&log, registry.clone(), Transcoders::new(None), &[], queue);
        Self { registry, log, asks }
    }

    fn submit(&self, action: IngressAction) {
        drop(self.log.submit::<Ingresses>(&IngressCommand { ingress: "IN_1".into(), action }));
    }

    fn state(&self) -> Option<State> {
        self.log.state().ingresses.ingress(&"IN_1".into()).map(|ingress| ingress.state.clone())
    }

    fn plan(&self, identity: &str) {
        self.plan_input(identity, Input::Stream { name: "film".into() });
    }

    fn plan_input(&self, identity: &str, input: Input) {
        let guest = IngressParticipant {
            room: "hall".into(),
            identity: identity.into(),
            name: "Stage".to_owned(),
            metadata: String::new(),
            label: String::new(),
            enabled: true,
        };
        let guest = Box::new(guest);
        self.submit(match self.state() {
            None => IngressAction::Create { input, guest },
            Some(_) => IngressAction::Update { guest },
        });
    }

    /// Publishes a frame every 40 ms; with `delay`, not in presentation order.
    fn send(&self, delay: u64) -> Publisher {
        let publisher = self.registry.publish_as(&"film".into()).unwrap();
        let (codec, record) = (VideoCodec::Vp8, Bytes::new());
        let config = VideoConfig { codec, record, width: 640, height: 360 };
        publisher.push(Unit::Video(Arc::new(config)));
        for number in 0..10 {
            let dts = Time::from_ms(number * 40);
            let pts = Time::from_ms(number * 40 + delay * (number % 2));
            let (kind, keyframe, data) = (MediaKind::Video, number == 0, Bytes::from_static(&[9]));
            publisher.push(Unit::Frame(Frame { kind, dts, pts, keyframe, data }));
        }
        publisher
    }

    async fn ask(&mut self) -> IngressRequest {
        timeout(WITHIN, self.asks.recv()).await.expect("something is asked").unwrap()
    }

    /// Admits the next join request.
    async fn admit(&mut self) -> (ParticipantSid, mpsc::Sender<SessionEvent>) {
        let IngressRequest::Join { join, reply, .. } = self.ask().await else {
            panic!("it enters")
        };
        let sid = ParticipantSid::from("PA_1");
        let participant = Participant::new(sid.clone(), join.identity);
        let room = Room {
            sid: "RM_1".into(),
            name: join.room,
            settings: RoomSettings::default(),
            created_at: LogTime(0),
            participants: 1,
            publishers: 0,
            recording: false,
        };
        reply.send(Ok(JoinedSession { participant, room, others: Vec::new() })).unwrap();
        (sid, join.events)
    }

    async fn published(&mut self) -> Publication {
        match self.ask().await {
            IngressRequest::Message { message: SessionMessage::Publish(intent), .. } => {
                intent.publication
            }
            other => panic!("{other:?} publishes nothing"),
        }
    }

    async fn leaves(&mut self) {
        let left = self.ask().await;
        assert!(
            matches!(left, IngressRequest::Message { message: SessionMessage::Leave { .. }, .. }),
            "{left:?}"
        );
    }
}

#[tokio::test]
async fn a_key_lets_its_encoder_in_before_it_has_reached_the_registry() {
    let house = House::new();
    let key = "twentyfourlettersofakey1";
    let visit = |stream| AccessRequest {
        action: url_signing::Action::Push,
        protocol: Protocol::Rtmp,
        app: None,
        stream,
        query: "",
        referer: None,
        address: None,
    };

    house.plan_input("stage", Input::Encoder { key: StreamKey(key.to_owned()) });
    assert_eq!(house.registry.publish(&visit(key)).await.unwrap().name().as_str(), "IN_1");
    house.registry.publish(&visit("twentyfourlettersofnokey")).await.unwrap_err();
}

#[tokio::test]
async fn a_stream_is_in_its_room_while_it_is_sent_and_comes_back() {
    let mut house = House::new();
    house.plan("stage");
    for _ in 0..2 {
        let publisher = house.send(0);
        let _room = house.admit().await;
        let camera = house.published().await;
        assert_eq!((camera.codec, camera.encodings[0].width), (Some(Codec::Vp8), 640));
        publisher.end();
        house.leaves().await;
    }
}

#[tokio::test]
async fn one_that_is_sent_out_stays_out_until_it_is_sent_again() {
    let mut house = House::new();
    house.plan("stage");
    let publisher = house.send(0);
    let (_, events) = house.admit().await;
    house.published().await;
    let leave = Leave { reason: LeaveReason::Removed, rejoin: false };
    events.send(SessionEvent::Leave(leave)).await.unwrap();
    events.closed().await;
    // A change that wakes all tasks still causes no request.
    let other = house.registry.publish_as(&"other".into()).unwrap();
    tokio::task::yield_now().await;
    assert!(house.asks.try_recv().is_err());
    drop((publisher, other));
    let _publisher = house.send(0);
    house.admit().await;
}

#[tokio::test]
async fn a_changed_plan_has_it_come_in_as_somebody_else() {
    let mut house = House::new();
    house.plan("stage");
    let _publisher = house.send(0);
    let _room = house.admit().await;
    house.published().await;
    house.plan("hall");
    let mut identities = Vec::new();
    while identities.is_empty() {
        if let IngressRequest::Join { join, .. } = house.ask().await {
            identities.push(join.identity);
        }
    }
    assert_eq!(identities, ["hall".into()]);
}

#[tokio::test]
async fn what_cannot_be_brought_in_is_reported_until_it_ends() {
    let house = House::new();
    house.plan("stage");
    let publisher = house.send(80);
    until("the fault", || house.state() == Some(State::Failed(IngressFault::Reordered))).await;
    publisher.end();
    until("its end", || house.state() == Some(State::Waiting)).await;
}

#[tokio::test]
async fn a_deleted_ingress_leaves_its_room() {
    let mut house = House::new();
    house.plan("stage");
    let _publisher = house.send(0);
    let _room = house.admit().await;
    house.published().await;
    house.submit(IngressAction::Delete);
    house.leaves().await;
}

#[tokio::test]
async fn a_track_that_was_taken_away_comes_back_with_the_permission() {
    let mut house = House::new();
    house.plan("stage");
    let publisher = house.send(0);
    let (sid, events) = house.admit().await;
    let publication = Publication { sid: "TR_1".into(), ..house.published().await };

    events.try_send(SessionEvent::Published { cid: "pictures".into(), publication }).unwrap();
    events.try_send(SessionEvent::Unpublished { track: "TR_1".into() }).unwrap();
    events.try_send(SessionEvent::Permission(Participant::new(sid, "stage".into()))).unwrap();
    until("the events to be read", || events.capacity() == events.max_capacity()).await;

    let dts = Time::from_ms(400);
    let data = Bytes::from_static(&[9]);
    let frame = Frame { kind: MediaKind::Video, dts, pts: dts, keyframe: true, data };
    publisher.push(Unit::Frame(frame));
    assert_eq!(house.published().await.kind, MediaKind::Video);
}

#[tokio::test]
async fn a_new_label_changes_no_target() {
    let house = House::new();
    house.plan("stage");
    until("the ingress", || house.state().is_some()).await;
    let before = targets::all(&house.log.state());

    let stored = || house.log.state().ingresses.ingress(&"IN_1".into()).unwrap().guest.clone();
    let guest = Box::new(IngressParticipant { label: "Camera".into(), ..stored() });
    house.submit(IngressAction::Update { guest });
    until("the label", || stored().label == "Camera").await;
    assert_eq!(targets::all(&house.log.state()), before);
}

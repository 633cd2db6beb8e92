//! Tests of WHEP playback.

use std::sync::Arc;

use bytes::Bytes;
use live_core::media::{AudioCodec, AudioConfig, Frame, Time, Unit, VideoCodec, VideoConfig};
use live_origin::{StreamRegistry, registry};
use proto::{
    error::ErrorCode,
    id::{PeerId, ShardId, TrackKey},
    media::MediaKind,
};
use rooms_signal::node_api::ViewerMessage;
use sfu_shard::api::{ShardCommand, ShardConfig, ShardEvent, Timeouts};
use tokio::sync::{mpsc, oneshot};

use super::{FIRST, Whep};
use crate::{
    live_to_rtp::Transcoders,
    testing::{until, within},
};

/// Parameter sets of 640x360, baseline.
const RECORD: &[u8] = &[
    1, 66, 192, 30, 255, 225, 0, 9, 103, 66, 192, 30, 217, 0, 160, 47, 249, 1, 0, 4, 104, 203, 131,
    203,
];

fn video(codec: VideoCodec) -> Unit {
    let record = Bytes::from_static(RECORD);
    Unit::Video(Arc::new(VideoConfig { codec, record, width: 640, height: 360 }))
}

fn frame(dts: u64, pts: u64) -> Unit {
    let (dts, pts) = (Time::from_ms(dts), Time::from_ms(pts));
    let data = Bytes::from_static(&[0, 0, 0, 2, 0x65, 0x88]);
    Unit::Frame(Frame { kind: MediaKind::Video, dts, pts, keyframe: dts.0 == 0, data })
}

struct World {
    registry: StreamRegistry,
    whep: Whep,
    shards: Vec<sfu_shard::ShardHandle>,
    /// Events passed on to the control loop.
    rest: sfu_shard::Events,
    events: mpsc::Sender<(ShardId, ShardEvent)>,
}

impl World {
    fn new() -> Self {
        let registry = StreamRegistry::new(registry::Config::default());
        let config = ShardConfig {
            shard: ShardId(0),
            shards: 1,
            udp: ([127, 0, 0, 1], 0).into(),
            announce: Vec::new(),
            announce_tcp: Vec::new(),
            bwe_start: None,
            timeouts: Timeouts::default(),
        };
        let shards = sfu_shard::start(vec![config], None).unwrap();
        let (events, incoming) = mpsc::channel(64);
        let (whep, rest) =
            Whep::start(registry.clone(), Transcoders::new(None), &shards.handles, incoming);
        Self { registry, whep, shards: shards.handles, rest, events }
    }

    /// The answer to a viewer of a stream with these units.
    async fn watch(&self, name: &str, units: Vec<Unit>) -> Result<String, ErrorCode> {
        let publisher = self.registry.publish_as(&name.into()).unwrap();
        units.into_iter().for_each(|unit| assert!(publisher.push(unit)));
        let seat = self.registry.watch_as(&name.into()).unwrap();
        let viewer = self.whep.watch(seat, "").map_err(|refusal| refusal.code)?;
        let (reply, answer) = oneshot::channel();
        let sdp = "this is no description".to_owned();
        viewer.send(ViewerMessage::Offer { sdp, reply }).await.unwrap();
        let answered = async {
            // The media thread's own words do not come through the test's queue.
            let event = ShardEvent::Answer {
                peer: PeerId(self.whep.0.next.load(std::sync::atomic::Ordering::Relaxed) - 1),
                request: 1,
                sdp: "an answer".to_owned(),
                sections: Vec::new(),
            };
            loop {
                self.events.send((ShardId(0), event_again(&event))).await.unwrap();
                tokio::task::yield_now().await;
            }
        };
        tokio::select! {
            answer = answer => answer.unwrap().map_err(|refusal| refusal.code),
            () = answered => unreachable!(),
        }
    }
}

fn event_again(event: &ShardEvent) -> ShardEvent {
    let ShardEvent::Answer { peer, request, sdp, .. } = event else { unreachable!() };
    ShardEvent::Answer { peer: *peer, request: *request, sdp: sdp.clone(), sections: Vec::new() }
}

impl Drop for World {
    fn drop(&mut self) {
        self.shards.iter().for_each(|shard| {
            let _ = shard.send(ShardCommand::Stop);
        });
    }
}

#[tokio::test]
async fn a_viewer_is_answered_when_it_is_known_that_the_stream_can_be_sent() {
    let world = World::new();
    let plain = [frame(0, 0), frame(40, 40), frame(80, 80)];
    let h264 = [vec![video(VideoCodec::H264)], plain.to_vec()].concat();
    assert_eq!(world.watch("plain", h264).await, Ok("an answer".to_owned()));
    let reordered = [frame(0, 80), frame(40, 200), frame(80, 120), frame(120, 160)];
    let reordered = [vec![video(VideoCodec::H264)], reordered.to_vec()].concat();
    assert_eq!(world.watch("reordered", reordered).await, Err(ErrorCode::UnsupportedRequest));
    let hevc = [vec![video(VideoCodec::Hevc)], plain.to_vec()].concat();
    assert_eq!(world.watch("hevc", hevc).await, Err(ErrorCode::UnsupportedRequest));
    let faults = world.registry.info(&"hevc".into()).unwrap().faults;
    assert!(faults.concat().ends_with("stoa-mixer is not installed"), "{faults:?}");
    let record = Bytes::from_static(&[0x11, 0x90]);
    let aac = AudioConfig { codec: AudioCodec::Aac, record, rate_hz: 48_000, channels: 2 };
    let aac = vec![Unit::Audio(Arc::new(aac))];
    assert_eq!(world.watch("aac", aac).await, Err(ErrorCode::UnsupportedRequest));
}

#[tokio::test]
async fn a_viewer_is_disconnected_when_a_track_begins_that_it_has_asked_for() {
    let world = World::new();
    let publisher = world.registry.publish_as(&"show".into()).unwrap();
    for unit in [video(VideoCodec::H264), frame(0, 0), frame(40, 40), frame(80, 80)] {
        assert!(publisher.push(unit));
    }
    let connect = async |sdp: &str| {
        let viewer = world.whep.watch(world.registry.watch_as(&"show".into()).unwrap(), "");
        let viewer = viewer.unwrap();
        // The second offer ends the wait for the first's answer, once the peer is open.
        let (reply, first) = oneshot::channel();
        for reply in [reply, oneshot::channel().0] {
            viewer.send(ViewerMessage::Offer { sdp: sdp.to_owned(), reply }).await.unwrap();
        }
        assert!(within("the peer", first).await.is_err());
        viewer
    };
    let of_both = connect("m=video 9\r\nm=audio 9\r\n").await;
    let of_video = connect("m=video 9\r\n").await;

    publisher.push(Unit::Audio(live_core::rtp::opus_config().into()));
    let (kind, dts, data) = (MediaKind::Audio, Time::from_ms(100), Bytes::from_static(&[0xF8]));
    publisher.push(Unit::Frame(Frame { kind, dts, pts: dts, keyframe: true, data }));
    until("the session ends", || of_both.is_closed()).await;
    assert!(!of_video.is_closed());
}

#[tokio::test]
async fn the_control_loop_hears_nothing_of_viewers_and_everything_else() {
    let mut world = World::new();
    for track in [FIRST + 5, 7] {
        let event = ShardEvent::InjectedKeyframeRequest { track: TrackKey(track) };
        world.events.send((ShardId(0), event)).await.unwrap();
    }
    let (_, event) = world.rest.recv().await.unwrap();
    assert!(
        matches!(event, ShardEvent::InjectedKeyframeRequest { track: TrackKey(7) }),
        "{event:?}"
    );
}
